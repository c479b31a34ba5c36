//! What to run next for a group of hits, and what to know before running it.

use super::group::{GroupKind, HitGroup, HitState};
use super::timeline::is_open_letter;
use crate::base::sentences::{Sentences, as_sentence};
use crate::changes::verbs::replay::ReplayPreview;
use crate::commands::dlq::show::LetterAdvice;
use crate::commands::stream::blocked::explain::{remedy_lines, useful_remedies};
use crate::commands::stream::blocked::queue::remedy_steps;
use crate::domain::diagnosis::{LaneDiagnosis, describe_queue};
use crate::domain::objection::SuggestedFlags;
use crate::domain::text_search::{ContentSearch, TextMatch};
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::NextStep;
use crate::store::service::messages::search::{MatchedField, SearchHit, SearchPlace};

/// The maximum number of ids that one suggested command names.
const MAX_NAMED_IDS: usize = 3;
const SEE_EACH: &str = "`dlq show` says what each one needs.";

#[derive(Clone)]
pub enum FollowUp {
    Run(NextStep),
    /// Something that might change the operator's decision.
    Caveat(String),
    /// A confirmation that nothing is wrong, which the screen leaves out.
    Reassurance(String),
}

impl FollowUp {
    pub fn run(command: SuggestedCommand, service: &str, purpose: &str) -> Self {
        Self::Run(NextStep::new(&command.for_service(service), purpose))
    }
}

impl HitGroup {
    /// The lines of the field `next`. If the messages are blocked, they explain how to free them.
    pub fn next_lines(&self, service: &str, search: &ContentSearch) -> Vec<String> {
        if !self.blocked_lanes.is_empty() {
            return self.blocked_lanes.iter().flat_map(lane_lines).collect();
        }

        let to_line = |follow_up| match follow_up {
            FollowUp::Run(step) => step.line,
            FollowUp::Caveat(text) | FollowUp::Reassurance(text) => as_sentence(&text),
        };
        self.follow_ups(service, search)
            .into_iter()
            .map(to_line)
            .collect()
    }

    pub fn follow_ups(&self, service: &str, search: &ContentSearch) -> Vec<FollowUp> {
        let (place, field) = match &self.kind {
            GroupKind::Other { follow_ups, .. } => return follow_ups.clone(),
            GroupKind::Rows(place, field) => (*place, field),
        };
        let Some(newest) = self.hits().first() else {
            return Vec::new();
        };
        if let Some(lane) = self.blocked_lanes.iter().min_by_key(|lane| lane.condition) {
            return lane_follow_ups(lane, service);
        }

        let id = self.most_failed_hit().unwrap_or(newest).id;
        let filter = if self.hits().len() > 1 {
            self.to_filter(field, search)
        } else {
            None
        };

        let run = |command, purpose| FollowUp::run(command, service, purpose);
        match place {
            SearchPlace::DeadLetters => self.dead_letter_follow_ups(service, filter.as_ref()),
            SearchPlace::Events => {
                vec![run(
                    command!("message show {id}"),
                    "see the history of the newest event",
                )]
            }
            _ => {
                let queue = place.table().map(|table| describe_queue(table, None));
                let purpose = format!("explain the wait in {}", queue.unwrap_or_default());
                let explain = FollowUp::run(command!("stream blocked {id}"), service, &purpose);
                let list = filter.map(|filter| {
                    let filter = filter.led_by(FilterFlag::MinAttempts, [0]);
                    run(command!("poison list{filter}"), "list the waiting messages")
                });
                [explain].into_iter().chain(list).collect()
            }
        }
    }

    fn dead_letter_follow_ups(
        &self,
        service: &str,
        filter: Option<&SuggestedFilter>,
    ) -> Vec<FollowUp> {
        let named_hits = self.hits().iter().take(MAX_NAMED_IDS);
        let ids: Vec<String> = named_hits.map(|hit| hit.id.to_string()).collect();
        let ids = ids.join(" ");
        let (look, replay) = match self.hits().len() {
            1 => ("look at the dead letter", "replay the dead letter"),
            _ => ("look at the dead letters", "replay the dead letters"),
        };

        let inspect = match filter {
            Some(filter) if !self.states.iter().copied().any(is_open_letter) => {
                command!("dlq list{filter} --status closed")
            }
            Some(filter) => command!("dlq list{filter}"),
            None => command!("dlq show {ids}"),
        };
        let mut follow_ups = vec![FollowUp::run(inspect, service, look)];
        match &self.advice[..] {
            [
                LetterAdvice {
                    sentence: Some(sentence),
                    obstacle,
                    ..
                },
            ] => {
                let parts = std::iter::once(sentence).chain(obstacle);
                follow_ups.push(FollowUp::Caveat(Sentences::from_iter(parts).to_string()));
            }
            _ => follow_ups.extend(self.describe_replay()),
        }

        let can_replay = self.replays.iter().any(|replay| {
            replay
                .flags_in_bulk
                .as_ref()
                .is_some_and(SuggestedFlags::is_empty)
        });
        let can_select_all = filter.is_some() || self.hits().len() <= MAX_NAMED_IDS;
        // A filter takes every dead letter that is left to an operator.
        let is_advised = self.advice.iter().any(|it| it.replay.is_some())
            && self
                .advice
                .iter()
                .all(|it| it.replay.is_some() || it.sentence.is_none());
        if can_replay && can_select_all && is_advised {
            let command = match filter {
                Some(filter) => command!("replay{filter}"),
                None => command!("replay {ids}"),
            };
            follow_ups.push(FollowUp::run(command, service, replay));
        }
        follow_ups
    }

    /// Describes what a replay of the group would do. Omitted if it would requeue several dead
    /// letters and skip none.
    fn describe_replay(&self) -> Option<FollowUp> {
        let replayable_count = self
            .replays
            .iter()
            .filter(|replay| replay.is_replayable)
            .count();

        let needs_flag = |(replay, state): (&ReplayPreview, &HitState)| {
            is_open_letter(*state)
                && replay
                    .flags_in_bulk
                    .as_ref()
                    .is_none_or(|it| !it.is_empty())
        };

        let can_be_allowed = |(replay, state): (&ReplayPreview, &HitState)| {
            is_open_letter(*state) && replay.flags_in_bulk.is_some()
        };

        Some(match &self.replays[..] {
            [only] if only.is_replayable => FollowUp::Reassurance(only.describe()),
            [only] => FollowUp::Caveat(only.describe()),
            all if replayable_count == all.len() => return None,
            all @ [first, ..] if replayable_count == 0 => {
                let is_shared = all.iter().all(|other| other.about_many == first.about_many);
                let verdict = if all.iter().zip(&self.states).any(can_be_allowed) {
                    "They can be replayed, but only after you have accepted a risk."
                } else {
                    "A replay would skip all of them."
                };
                FollowUp::Caveat(if is_shared {
                    format!("{verdict} {}", first.about_many)
                } else {
                    format!("{verdict} {SEE_EACH}")
                })
            }
            // A follower needs no flag if it is replayed together with those before it.
            all if all.iter().zip(&self.states).any(needs_flag) => FollowUp::Caveat(format!(
                "A plain replay would skip some of them. {SEE_EACH}"
            )),
            _ => return None,
        })
    }

    /// Builds the filter that selects exactly this group's rows, if that is possible.
    fn to_filter(&self, field: &MatchedField, search: &ContentSearch) -> Option<SuggestedFilter> {
        if self.hits().iter().any(|hit| hit.is_scattered) {
            return None;
        }

        let text = search.phrase.text();
        let contains_text = |hit: &SearchHit| {
            hit.error
                .as_deref()
                .is_some_and(|error| error.contains(text))
        };
        let (flag, value) = match field {
            MatchedField::Id | MatchedField::Notes => return None,
            MatchedField::Stream => (FilterFlag::Stream, self.first_stream_id()?.to_string()),
            MatchedField::At(TextMatch { path, value }) => {
                (FilterFlag::Where, format!("{path}={}", value.as_ref()?))
            }
            MatchedField::Error if self.hits().iter().all(contains_text) => {
                (FilterFlag::ErrorContains, text.to_owned())
            }
            MatchedField::Error => {
                let pattern = format!("(?i){}", search.phrase.pattern());
                (FilterFlag::ErrorMatches, pattern)
            }
        };

        let filter = SuggestedFilter::default().with(flag, [value]);
        Some(filter.with(FilterFlag::Tenant, &search.tenant))
    }
}

/// Explains a blocked lane and gives its best remedy.
fn lane_lines(lane: &LaneDiagnosis) -> Vec<String> {
    let best = useful_remedies(lane).find(|remedy| remedy.command.is_some());

    let mut lines = vec![lane.summary.clone()];
    lines.extend(lane.explanation());
    lines.extend(best.into_iter().flat_map(remedy_lines));
    lines
}

/// Suggests the full explanation first, because `find` doesn't show enough to choose a remedy.
fn lane_follow_ups(lane: &LaneDiagnosis, service: &str) -> Vec<FollowUp> {
    let explain = lane.subject_row().map(|row| {
        let command = command!("stream blocked {}", row.stream_id.unwrap_or(row.message_id));
        FollowUp::run(command, service, "see what you can do about it")
    });

    let remedy = if lane.condition.is_stuck() {
        remedy_steps(lane).into_iter().next()
    } else {
        None
    };
    explain
        .into_iter()
        .chain(remedy.map(FollowUp::Run))
        .collect()
}
