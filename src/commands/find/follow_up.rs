//! Links a group of hits to the commands that explain it.

use super::group::{GroupKind, HitGroup};
use super::timeline::is_open_letter;
use crate::base::sentences::as_sentence;
use crate::domain::diagnosis::describe_queue;
use crate::domain::text_search::{ContentSearch, TextMatch};
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::NextStep;
use crate::store::service::messages::search::{MatchedField, SearchHit, SearchPlace};

/// The maximum number of ids that one suggested command names.
const MAX_NAMED_IDS: usize = 3;

#[derive(Clone)]
pub enum FollowUp {
    Run(NextStep),
    /// Something that might change the operator's decision.
    Caveat(String),
}

impl FollowUp {
    pub fn run(command: SuggestedCommand, service: &str, purpose: &str) -> Self {
        Self::Run(NextStep::new(&command.for_service(service), purpose))
    }
}

impl HitGroup {
    /// The lines of the field `next`.
    pub fn next_lines(&self, service: &str, search: &ContentSearch) -> Vec<String> {
        let to_line = |follow_up| match follow_up {
            FollowUp::Run(step) => step.line,
            FollowUp::Caveat(text) => as_sentence(&text),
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
        if !self.blockers.is_empty() {
            return self.blocker_follow_ups(service);
        }

        let id = self.most_failed_hit().unwrap_or(newest).id;
        let filter = if self.hits().len() > 1 {
            self.to_filter(field, search)
        } else {
            None
        };

        let run = |command, purpose| FollowUp::run(command, service, purpose);
        match place {
            SearchPlace::DeadLetters => vec![self.link_to_dead_letters(service, filter.as_ref())],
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

    fn blocker_follow_ups(&self, service: &str) -> Vec<FollowUp> {
        let mut follow_ups = Vec::new();
        for blocker in &self.blockers {
            let explain = command!("stream blocked {}", blocker.stream_id);
            follow_ups.push(FollowUp::run(
                explain,
                service,
                "see what you can do about it",
            ));
            follow_ups.extend(blocker.alarm.clone().map(FollowUp::Caveat));
        }
        follow_ups
    }

    fn link_to_dead_letters(&self, service: &str, filter: Option<&SuggestedFilter>) -> FollowUp {
        let named_hits = self.hits().iter().take(MAX_NAMED_IDS);
        let ids: Vec<String> = named_hits.map(|hit| hit.id.to_string()).collect();
        let ids = ids.join(" ");
        let purpose = match self.hits().len() {
            1 => "look at the dead letter",
            _ => "look at the dead letters",
        };

        let inspect = match filter {
            Some(filter) if !self.states.iter().copied().any(is_open_letter) => {
                command!("dlq list{filter} --status closed")
            }
            Some(filter) => command!("dlq list{filter}"),
            None => command!("dlq show {ids}"),
        };
        FollowUp::run(inspect, service, purpose)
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
