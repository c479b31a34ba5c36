//! Draws the messages that `find` has found as one story, in the order in which they happened.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use uuid::Uuid;

use super::group::{GroupKind, HitState};
use super::sagas::StuckSagaHit;
use super::screen::{Line, name_state};
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::diagnosis::describe_queue;
use crate::domain::outcome::THROWN_ONLY_IN_LOG;
use crate::domain::work_row::WorkState;
use crate::output::format::{Entry, Layout, Screen, Text, Tone, short_type};
use crate::reporting::error_cells::short_headline;
use crate::store::service::messages::search::{MatchedField, SearchHit, SearchPlace};

/// With more streams or messages, the text is not about one thing, and counts say more.
pub(super) const MAX_STREAMS: usize = 3;
pub(super) const MAX_MESSAGES: usize = 60;

struct Moment<'l> {
    hit: &'l SearchHit,
    place: SearchPlace,
    state: HitState,
}

/// What a search has found besides the messages.
#[derive(Clone, Copy)]
pub(super) struct SearchResult<'s> {
    /// The earliest time at which a message is known to have been dead-lettered or parked.
    pub stuck_since: Option<Instant>,
    pub stuck_saga: Option<&'s StuckSagaHit>,
    /// Whether every place was searched to its end. Only then can a verdict reassure.
    pub is_complete: bool,
    pub has_blocked_stream: bool,
}

pub(super) struct Timeline<'l>(Vec<Moment<'l>>);

impl<'l> Timeline<'l> {
    /// Returns `None` if the hits are not about one thing.
    pub fn new(lines: &'l [Line], layout: &Layout) -> Option<Self> {
        let mut moments = Vec::new();
        for line in lines {
            if let GroupKind::Rows(place, _) = line.group.kind {
                let hits = line.group.hits().iter().zip(&line.group.states);
                moments.extend(hits.map(|(hit, &state)| Moment { hit, place, state }));
            }
        }

        let streams = BTreeSet::from_iter(moments.iter().map(|moment| moment.hit.stream_id));
        let is_one_thing = moments.len() <= MAX_MESSAGES
            && streams.len() <= MAX_STREAMS
            && !layout.has_several_services;

        // A waiting message is often a stored event too.
        let queued = moments.iter().filter(|it| it.place != SearchPlace::Events);
        let queued: BTreeSet<Uuid> = queued.map(|moment| moment.hit.id).collect();
        moments.retain(|it| it.place != SearchPlace::Events || !queued.contains(&it.hit.id));
        moments.sort_by_key(|moment| (moment.hit.created_at, moment.hit.id));
        is_one_thing.then_some(Self(moments))
    }

    /// Whether the order of the messages says more than their groups would.
    pub fn is_story(&self) -> bool {
        self.0.len() > 1 && self.0.iter().all(|it| it.hit.stream_id.is_some())
    }

    pub fn message_count(&self) -> usize {
        self.0.len()
    }

    /// Says whether `subject` is held up, since when and why. Returns `None` if it is only a part
    /// of an error or a note.
    pub fn draw_verdict(
        &self,
        subject: &str,
        search: SearchResult<'_>,
        layout: &Layout,
    ) -> Option<Screen> {
        let names_subject = |it: &Moment<'_>| match &it.hit.field {
            MatchedField::At(found) => found.is_in_payload() || self.is_story(),
            MatchedField::Stream => true,
            MatchedField::Id => self.is_story(),
            MatchedField::Error | MatchedField::Notes => false,
        };
        if !self.0.iter().any(names_subject) {
            let verdict = search.stuck_saga?.describe(subject, layout);
            return self.0.is_empty().then(|| Screen::with_headline(verdict));
        }

        let count = |is_wanted: fn(HitState) -> bool, one, many| {
            let count = self.0.iter().filter(|it| is_wanted(it.state)).count();
            (count > 0).then(|| counted(count, one, many))
        };
        let reasons = [
            count(
                is_open_letter,
                "message is a dead letter",
                "messages are dead letters",
            ),
            count(is_failing, "message keeps failing", "messages keep failing"),
            count(is_parked, "message is parked", "messages are parked"),
            count(
                is_scheduled,
                "message is postponed",
                "messages are postponed",
            )
            // A saga's own reminder doesn't explain why it is stuck.
            .filter(|_| search.stuck_saga.is_none()),
        ];
        let reasons = Vec::from_iter(reasons.into_iter().flatten());

        let mut caveat = None;
        let verdict = if !reasons.is_empty() {
            let needs_person = self.0.iter().any(Moment::needs_person);
            let state = if needs_person { "stuck" } else { "held up" };
            // It may have been failing for an unknown time before that.
            let state = match search.stuck_since {
                Some(first) if layout.absolute_times => {
                    format!(
                        "has been {state} since {} or earlier",
                        layout.format_past(first)
                    )
                }
                Some(first) => {
                    format!("has been {state} for at least {}", layout.format_age(first))
                }
                None => format!("is {state}"),
            };
            format!("{subject} {state}, because {}.", list_in_prose(&reasons))
        } else if let Some(lost) = count(is_lost, "message", "messages") {
            format!("{subject} has {lost} that will never run.")
        } else if search.has_blocked_stream {
            format!("{subject} is held up, because one of its streams is blocked.")
        } else if let Some(saga) = search.stuck_saga {
            saga.describe(subject, layout)
        } else if !search.is_complete {
            format!("The search is incomplete, so {subject} may or may not be stuck.")
        } else if let Some(edited) = count(is_edited, "message that was", "messages that were") {
            format!("{subject} has {edited} replaced by an edited copy.")
        } else if let Some(queued) = count(is_queued, "queued message", "queued messages") {
            format!("{subject} has {queued}, and none is failing.")
        } else {
            caveat = Some(THROWN_ONLY_IN_LOG);
            format!("{subject} has no queued or failed messages in this service.")
        };

        let mut screen = Screen::with_headline(verdict);
        screen.lines(caveat);
        let error = self.main_error();
        screen.indented(|reason| {
            reason.lines(error.map(|error| Text::data(error).one_line()));
        });
        Some(screen)
    }

    /// The error for the verdict: the first that needs a person, or else the first.
    fn main_error(&self) -> Option<String> {
        let stuck = self.0.iter().filter(|it| it.needs_person());
        stuck.chain(&self.0).find_map(Moment::error)
    }

    /// Draws at most `max_lines` lines. What needs attention is left out last.
    pub fn draw(&self, max_lines: usize, layout: &Layout) -> Screen {
        let mut shown = Vec::from_iter(self.0.iter().enumerate());
        let is_open = |(_, it): &(usize, &Moment<'_>)| {
            it.importance() != Importance::Finished || is_lost(it.state)
        };
        if layout.width.is_some() && !layout.wide && shown.iter().any(is_open) {
            shown.retain(is_open);
        }

        let main_error = self.main_error();
        let own_error = |it: &Moment<'_>| it.error().filter(|it| Some(it) != main_error.as_ref());
        shown.sort_by_key(|(index, moment)| Reverse((moment.importance(), *index)));
        let mut line_count = 0;
        shown.retain(|(_, moment)| {
            line_count += 1 + usize::from(own_error(moment).is_some());
            // The last line counts the others.
            line_count < max_lines
        });
        shown.sort_by_key(|(index, _)| *index);

        let mut screen = Screen::default();
        let to_entry = |(_, moment): &(usize, &Moment<'_>)| {
            moment
                .to_entry(layout)
                .details(own_error(moment).map(|it| Text::data(it).one_line()))
        };
        screen.entries(shown.iter().map(to_entry));
        let omitted_count = self.0.len() - shown.len();
        if omitted_count > 0 {
            let omitted = counted(omitted_count, "other message is", "other messages are");
            screen.line(Text::muted(format!(
                "{omitted} not shown. Use --wide to see all."
            )));
        }
        screen
    }
}

pub(super) fn is_open_letter(state: HitState) -> bool {
    state == HitState::Overdue || matches!(state, HitState::DeadLetter(state) if !state.is_closed())
}

fn is_failing(state: HitState) -> bool {
    matches!(
        state,
        HitState::Failing | HitState::Queued(WorkState::Retrying)
    )
}

fn is_parked(state: HitState) -> bool {
    state == HitState::Queued(WorkState::Parked)
}

/// The row doesn't show whether a person or the application has chosen its time.
fn is_scheduled(state: HitState) -> bool {
    state == HitState::Queued(WorkState::Scheduled)
}

pub(super) fn needs_attention(state: HitState) -> bool {
    is_open_letter(state) || is_failing(state) || is_parked(state)
}

fn is_queued(state: HitState) -> bool {
    matches!(state, HitState::Queued(state) if state != WorkState::Done)
}

fn is_edited(state: HitState) -> bool {
    state == HitState::Edited
}

fn is_lost(state: HitState) -> bool {
    matches!(
        state,
        HitState::DeadLetter(DeadLetterStatus::GivenUp) | HitState::NeverRan
    )
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    Finished,
    Waiting,
    NeedsAttention,
}

impl Moment<'_> {
    fn importance(&self) -> Importance {
        match self.state {
            state if needs_attention(state) || is_scheduled(state) => Importance::NeedsAttention,
            state if is_queued(state) => Importance::Waiting,
            _ => Importance::Finished,
        }
    }

    fn needs_person(&self) -> bool {
        match self.state {
            HitState::DeadLetter(DeadLetterStatus::WillBeRetried) => false,
            state => is_open_letter(state) || is_parked(state),
        }
    }

    /// The headline of its error, if that still matters.
    fn error(&self) -> Option<String> {
        let error = self.hit.error.as_deref()?;
        (self.importance() == Importance::NeedsAttention).then(|| short_headline(error).to_string())
    }

    fn to_entry(&self, layout: &Layout) -> Entry {
        let hit = self.hit;
        let state = name_state(self.state, 1);
        let status = match self.place.table() {
            Some(table) => format!("{state} in {}", describe_queue(table, None)),
            None if self.place == SearchPlace::Events => state.to_owned(),
            None => format!("dead letter {}, {state}", hit.id),
        };

        let tone = match self.importance() {
            Importance::Finished => Some(Tone::Muted),
            Importance::Waiting => None,
            Importance::NeedsAttention => Some(Tone::Warning),
        };

        let name = hit.message_type.as_deref().map(short_type);
        Entry::new(Text::muted(layout.format_past(hit.created_at)))
            .cell(Text::data(name.unwrap_or_default()))
            .cell(Text::from(status).toned(tone))
    }
}
