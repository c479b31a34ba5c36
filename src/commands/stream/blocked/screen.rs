//! The screen of `stream blocked ID`: which queues hold the stream up, and what to do about it.

use uuid::Uuid;

use super::explain::{LaneFilter, StreamDiagnosis};
use super::queue::{describe_lane, draw_lane_details, way_out_steps};
use crate::base::text::counted;
use crate::domain::diagnosis::{LaneCondition, LaneDiagnosis};
use crate::domain::judgement::ErrorCause;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::command;
use crate::output::format::{Layout, NextStep, Screen, Text};
use crate::reporting::answer::interleave_steps;
use crate::reporting::lanes::draw::{describe_backlog, draw_lane, subject_entry};
use crate::reporting::lanes::to_next_step;

/// The diagnosis of a stream in one service, arranged for people.
pub(super) struct StreamScreen<'a> {
    /// The id that the user asked about.
    id: Uuid,
    filter: &'a LaneFilter,
    diagnosis: &'a StreamDiagnosis,
    /// The lanes that answer the question, with the causes of their errors.
    drawn: Vec<(&'a LaneDiagnosis, Option<ErrorCause>)>,
    /// The other lanes in which messages are late. They get one sentence together.
    delayed: Vec<&'a LaneDiagnosis>,
}

impl<'a> StreamScreen<'a> {
    pub fn new(id: Uuid, filter: &'a LaneFilter, diagnosis: &'a StreamDiagnosis) -> Self {
        let mut lanes = Vec::from_iter(&diagnosis.lanes);
        lanes.sort_by_key(|&(lane, _)| (lane.condition, &lane.lane));

        let mut drawn = Vec::new();
        let mut delayed = Vec::new();
        for (index, (lane, judgement)) in lanes.into_iter().enumerate() {
            let is_worst = index == 0;
            if is_worst || lane.is_about(id) || lane.condition < LaneCondition::Delayed {
                drawn.push((lane, judgement.as_ref().map(|judgement| judgement.cause)));
            } else if lane.condition == LaneCondition::Delayed {
                delayed.push(lane);
            }
        }

        // The lane of the requested message replaces one that was chosen only for being the worst.
        if let [(worst, _), _, ..] = drawn[..]
            && worst.condition >= LaneCondition::Delayed
            && !worst.is_about(id)
        {
            drawn.remove(0);
            if worst.condition == LaneCondition::Delayed {
                delayed.insert(0, worst);
            }
        }

        Self {
            id,
            filter,
            diagnosis,
            drawn,
            delayed,
        }
    }

    pub fn draw(&self, layout: &Layout) -> Screen {
        let mut screen = Screen::default();
        if self.drawn.is_empty() {
            screen.heading(self.describe_empty_stream(&self.name(layout)));
        }

        for &(lane, cause) in &self.drawn {
            let name = self.name(layout);
            if self.is_flowing_everywhere() {
                screen.heading(format!("{name} is not blocked."));
            } else if self.may_hide_blocker(lane) {
                let queue = lane.lane.describe();
                screen.heading(format!(
                    "{name} is not blocked in {queue} by any row that was read."
                ));
            } else {
                screen.heading(describe_lane(&name, lane));
            }
            screen.lines(describe_backlog(lane, layout));
            screen.gap().append(draw_lane(lane, cause, layout));
            if layout.wide {
                screen.gap().append(draw_lane_details(lane, layout));
            }
        }
        if layout.wide {
            screen.append(self.draw_delays(layout));
        }

        // A drawn message needs no introduction.
        let origin = if self.is_message_drawn() {
            None
        } else {
            self.describe_id()
        };
        let asides = [
            origin,
            self.describe_delays().filter(|_| !layout.wide),
            self.describe_dead_letters(),
        ];
        screen
            .gap()
            .lines(asides.into_iter().flatten().map(Text::muted));
        screen
    }

    /// The facts of the screen that the fields of the report lack.
    pub fn notes_for_report(&self) -> Vec<String> {
        let name = self.name(&Layout::default());
        let emptiness = self
            .drawn
            .is_empty()
            .then(|| self.describe_empty_stream(&name));
        emptiness.into_iter().chain(self.describe_id()).collect()
    }

    pub fn next_steps(&self) -> Vec<NextStep> {
        let service = self.diagnosis.service.as_str();
        let mut steps = way_out_steps(&self.diagnosis.crowded_queues, service);
        steps.extend_from_slice(&self.diagnosis.rejection_steps);

        // The steps after a rejected publish begin with a park of their own.
        let has_park = !self.diagnosis.rejection_steps.is_empty();
        let lanes = self.drawn.iter().map(|(lane, _)| *lane);
        let lanes = lanes.filter(|lane| !(has_park && lane.is_losing_messages));
        steps.extend(interleave_steps(lanes.map(advised_steps)));
        steps.extend_from_slice(&self.diagnosis.wave_steps);

        if self.diagnosis.resolved.dead_letters > 0
            && let Some(stream) = self.diagnosis.stream(self.id)
        {
            let show = command!("stream show {stream}").for_service(service);
            steps.push(NextStep::new(&show, "list its messages and dead letters"));
        }
        let mut heads = self.drawn.iter().filter_map(|(lane, _)| lane.subject_row());
        if heads.any(|row| row.message_id == self.id) {
            let report = command!("message report {}", self.id).for_service(service);
            steps.push(NextStep::new(&report, "write it up for a ticket"));
        }
        steps
    }

    /// The subject of the headlines, such as `Stream 5f8c9d1b`.
    fn name(&self, layout: &Layout) -> String {
        let name = match self.diagnosis.stream(self.id) {
            Some(stream) => format!("Stream {stream}"),
            None => format!("Message {}", self.id),
        };

        if layout.has_several_services {
            format!("{name} of {}", self.diagnosis.service)
        } else {
            name
        }
    }

    fn is_message_drawn(&self) -> bool {
        self.drawn.iter().any(|(lane, _)| lane.is_about(self.id))
    }

    /// Whether every queue was examined, and nothing is wrong with any of them or the service.
    fn is_flowing_everywhere(&self) -> bool {
        let mut conditions = self.diagnosis.lanes.iter().map(|(lane, _)| lane.condition);

        self.filter.tables.is_empty()
            && self.filter.classes.is_empty()
            && self.diagnosis.gaps.is_empty()
            && self.diagnosis.problems.is_empty()
            && conditions.all(|condition| condition == LaneCondition::Flowing)
    }

    /// Whether the lane looks unblocked, but rows that were not read could still block it.
    fn may_hide_blocker(&self, lane: &LaneDiagnosis) -> bool {
        !self.diagnosis.gaps.is_empty()
            && lane.standstill.is_none()
            && lane.condition > LaneCondition::Unknown
            && !lane.is_blocked
    }

    fn describe_empty_stream(&self, name: &str) -> String {
        let tables = self.filter.tables.iter();
        let tables: Vec<&str> = tables.map(|table| table.queue_name()).collect();

        if self.is_flowing_everywhere() {
            format!("{name} is not blocked. No messages are waiting.")
        } else if !self.diagnosis.gaps.is_empty() {
            format!("{name} has no waiting messages in the rows that were searched.")
        } else if !self.filter.classes.is_empty() {
            format!("{name} is not waiting for a message with this cause.")
        } else if tables.is_empty() {
            format!("{name} has no waiting messages.")
        } else {
            format!("{name} has no waiting {} messages.", tables.join(" or "))
        }
    }

    /// Says what the id refers to. Returns `None` for a stream's id.
    fn describe_id(&self) -> Option<String> {
        let resolved = &self.diagnosis.resolved;
        if resolved.is_stream {
            return None;
        }

        let source = resolved.source_table.as_ref()?;
        let kind = match (resolved.dead_letter_id, source.as_str()) {
            (Some(dead_letter_id), _) if dead_letter_id == self.id => "a dead letter".to_owned(),
            (Some(_), _) => "a dead-lettered message".to_owned(),
            (None, "wh_event_store") => "an event".to_owned(),
            (None, _) => match source.work_table() {
                Some(WorkTable::Perspective) => "an event queued for a projection".to_owned(),
                Some(table) => format!("a message in the {}", table.name()),
                None => format!("a row in {source}"),
            },
        };

        Some(match resolved.stream_id {
            Some(stream) => format!("This id is {kind}, and belongs to stream {stream}."),
            None => format!(
                "This id is {kind}. It has no stream, so it neither waits for nor blocks other \
                 messages."
            ),
        })
    }

    fn describe_delays(&self) -> Option<String> {
        let queues = match self.delayed[..] {
            [] => return None,
            [only] => only.lane.describe(),
            _ => format!("{} other queues", self.delayed.len()),
        };
        Some(format!(
            "The stream is also delayed in {queues}. Use --wide to see why."
        ))
    }

    /// Draws the first message of each delayed lane. The lanes usually wait for the same reason.
    fn draw_delays(&self, layout: &Layout) -> Screen {
        let mut screen = Screen::default();
        let mut reasons: Vec<&String> = Vec::new();
        for lane in &self.delayed {
            screen.heading(format!("It is also delayed in {}.", lane.lane.describe()));
            screen.indented(|queue| {
                queue.entries(subject_entry(lane, layout));
            });
            for reason in &lane.reasons {
                if !reasons.contains(&reason) {
                    reasons.push(reason);
                }
            }
        }

        screen.gap().lines(reasons.into_iter().cloned());
        screen
    }

    fn describe_dead_letters(&self) -> Option<String> {
        let count = self.diagnosis.resolved.dead_letters;
        (count > 0).then(|| {
            let dead_letters = counted(count, "dead letter", "dead letters");
            format!("The stream has {dead_letters}.")
        })
    }
}

fn advised_steps(lane: &LaneDiagnosis) -> Vec<NextStep> {
    lane.advice.steps.iter().map(to_next_step).collect()
}
