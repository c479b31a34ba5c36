//! Corrects the result of a replay for the messages that its waves didn't send.

use std::collections::BTreeMap;

use serde_json::Value;
use uuid::Uuid;

use super::Waves;
use crate::base::text::counted;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::domain::objection::ObjectionCode;
use crate::domain::replay::waves::WaveEnd;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::waves::{WaveItem, fetch_items};

#[derive(Default)]
pub struct WavesResult {
    /// The dead letters that have returned, each with the reason.
    returned: BTreeMap<Uuid, WaveEnd>,
    /// How many of them this process had requeued.
    pub own_count: u64,
    overtaking_count: u64,
    unordered_count: u64,
}

impl Waves {
    /// The audit log also knows what someone else has undone or cancelled.
    pub(super) async fn read_result(&self, context: &mut Context<'_>) -> Result<WavesResult> {
        let read = async |tx: &mut ReadTx<'_>| fetch_items(tx, self.replay.operation_id).await;
        let recorded = context.store.read(read).await?;
        let returned = recorded.iter().filter(|it| it.is_undone).map(|it| {
            let WaveItem {
                dead_letter_id,
                stream_id,
                ..
            } = it.item;
            let end = match self.ends.get(&stream_id) {
                Some(end) => *end,
                None if self.inherited.contains(&dead_letter_id) => WaveEnd::Earlier,
                None => WaveEnd::Changed,
            };
            (dead_letter_id, end)
        });
        let returned = BTreeMap::from_iter(returned);

        Ok(WavesResult {
            own_count: returned
                .keys()
                .filter(|id| !self.inherited.contains(id))
                .count() as u64,
            returned,
            overtaking_count: self.overtaking.len() as u64,
            unordered_count: self.unordered.len() as u64,
        })
    }
}

impl WavesResult {
    pub fn returned_count(&self) -> u64 {
        self.returned.len() as u64
    }

    /// The outcomes of the dead letters that have returned.
    pub fn to_outcomes(&self) -> Vec<ItemOutcome> {
        let outcome = |(id, end): (&Uuid, &WaveEnd)| {
            ItemOutcome::new(id.to_string(), ItemResult::Skipped, explain(*end))
                .unchanged(ItemResult::Skipped, ObjectionCode::Returned)
        };
        self.returned.iter().map(outcome).collect()
    }

    /// Turns the outcomes of the dead letters that have returned into skips.
    pub fn correct(&self, outcomes: &mut [ItemOutcome]) {
        for outcome in outcomes
            .iter_mut()
            .filter(|it| it.result == ItemResult::Done)
        {
            let id = outcome
                .target
                .as_ref()
                .and_then(|target| target.dead_letter_id);
            if let Some(end) = id.and_then(|id| self.returned.get(&id)) {
                *outcome = ItemOutcome {
                    requested_id: outcome.requested_id.clone(),
                    target: outcome.target.take(),
                    after: Value::Null,
                    ..ItemOutcome::new(String::new(), ItemResult::Skipped, explain(*end))
                }
                .unchanged(ItemResult::Skipped, ObjectionCode::Returned);
            }
        }
    }

    /// Says what the end of the waves means, and sets the exit code.
    pub fn conclude(&self, context: &mut Context<'_>, conclusion: Conclusion) -> Conclusion {
        for warning in self.list_warnings() {
            context.console.warn(&warning);
        }

        match context.store.progress().postponed_stop() {
            Some(status) => conclusion.with_status(status),
            None if self.returned.is_empty() => conclusion,
            None => conclusion.with_status(ExitStatus::Partial),
        }
    }

    fn list_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();

        let mut by_reason: BTreeMap<&str, u64> = BTreeMap::new();
        for end in self.returned.values() {
            *by_reason.entry(end.reason()).or_default() += 1;
        }
        // A result in groups has room for only one reason.
        if by_reason.len() > 1 {
            for (reason, count) in by_reason {
                let messages = counted(count, "message was", "messages were");
                warnings.push(format!("{messages} not sent, because {reason}"));
            }
        }

        if self.overtaking_count > 0 {
            let messages = counted(self.overtaking_count, "newer message", "newer messages");
            warnings.push(format!("{messages} can now overtake the unsent ones"));
        }
        if self.unordered_count > 0 {
            let messages = counted(self.unordered_count, "newer message", "newer messages");
            warnings.push(format!(
                "the service may send {messages} out of order, because there was no time for \
                 more waves"
            ));
        }
        warnings
    }
}

fn explain(end: WaveEnd) -> String {
    format!(
        "The waves ended early, because {}. The unsent messages are dead letters again. {}",
        end.reason(),
        end.advice()
    )
}
