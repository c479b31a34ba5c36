//! Predicts what a replay would do, for read-only commands. It uses the replay's own plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::options::ReplayOptions;
use super::plan::ReplayItem;
use super::verb::ReplayVerb;
use crate::base::sentences::Sentences;
use crate::changes::{ItemBatch, Verb};
use crate::domain::change::PlannedItem;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadTx;

/// The timeout of each statement. It is short, because read-only commands must answer at once.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(2);

/// The predicted result of replaying a dead letter without override flags.
#[derive(Clone, Debug)]
pub struct ReplayOutlook {
    pub is_replayable: bool,
    /// The effect, or the reasons for the refusal, as whole sentences.
    pub explanation: String,
    /// Whether the dead letter could be replayed together with the earlier ones of its stream.
    pub is_replayable_in_bulk: bool,
    /// The flags that a replay needs, or `None` if no flag helps.
    pub flags: Option<Vec<&'static str>>,
    /// Whether the message is in its queue already, whatever the dead letter's status says.
    pub is_back_in_queue: bool,
    /// Whether the message was requeued before, and has left its queue without failing.
    pub has_probably_run: bool,
    /// Whether a replay would only ask the service for a recovery that is already due.
    pub is_redundant: bool,
}

impl ReplayOutlook {
    fn new(item: &PlannedItem<ReplayItem>, is_due: bool) -> Self {
        let is_handover = item
            .facts
            .as_ref()
            .is_some_and(|replay| replay.message.is_delegated_to_service);
        let is_redundant = is_handover && is_due;
        let has_objection = |code| item.objections.iter().any(|known| known.code == code);
        let is_back_in_queue = has_objection("already-back");
        let has_probably_run = has_objection("ran-since") || has_objection("already-handled");

        // Judge each dead letter as if it were replayed alone, even if another one in the batch has
        // the same message.
        let mut decisive = item.decisive_objections(&[]);
        decisive.retain(|objection| objection.code != "twice");
        if decisive.is_empty() {
            return Self {
                is_replayable: true,
                explanation: item.effect.to_string(),
                is_replayable_in_bulk: true,
                flags: Some(Vec::new()),
                is_back_in_queue,
                has_probably_run,
                is_redundant,
            };
        }

        let reasons: Sentences = decisive
            .iter()
            .map(|objection| objection.message.as_str())
            .collect();
        let flags: Option<BTreeSet<&str>> = decisive
            .iter()
            .map(|objection| objection.suggested_flag())
            .collect();
        let replayable_in_bulk = decisive
            .iter()
            .all(|objection| objection.lapses_with.is_some());

        Self {
            is_replayable: false,
            explanation: reasons.to_string(),
            is_replayable_in_bulk: replayable_in_bulk,
            flags: flags.map(Vec::from_iter),
            is_back_in_queue,
            has_probably_run,
            is_redundant,
        }
    }

    /// Describes the outlook in whole sentences.
    pub fn describe(&self) -> String {
        let verdict = if self.is_replayable {
            "It can be replayed."
        } else if self.flags.is_some() {
            "A replay would skip it."
        } else {
            "It can't be replayed."
        };
        let parts = [verdict, &self.explanation, &self.format_remedy()];
        Sentences::from_iter(parts).to_string()
    }

    /// The sentence that names the override flags. It is empty if none would help.
    pub fn format_remedy(&self) -> String {
        match self.flags.as_deref() {
            None | Some([]) => String::new(),
            Some(flags) => format!("Use {} to replay it anyway.", flags.join(" ")),
        }
    }
}

/// Predicts the replay of each dead letter in its service.
///
/// The dead letters of a service are left out if the role lacks privileges, the schema is too old,
/// the configuration is unreadable, or the check times out.
pub async fn predict_replays(
    context: &mut Context<'_>,
    dead_letter_ids: &[(String, Uuid)],
) -> Result<BTreeMap<Uuid, ReplayOutlook>> {
    let mut ids_by_service: BTreeMap<&str, Vec<Uuid>> = BTreeMap::new();
    for (service, id) in dead_letter_ids {
        ids_by_service.entry(service).or_default().push(*id);
    }

    let mut outlooks = BTreeMap::new();
    for (service, dead_letter_ids) in ids_by_service {
        let plan_replay = async |tx: &mut ReadTx<'_>| {
            tx.set_timeout(STATEMENT_TIMEOUT).await?;
            let verb = ReplayVerb::new(ReplayOptions::default(), &context.settings)?;
            let planned = verb.plan(tx, ItemBatch::from_ids(&dead_letter_ids)).await?;

            let predict = |item: &PlannedItem<ReplayItem>| {
                let due_at = verb.happens_anyway_at(item, tx.capabilities());
                let is_due = due_at.is_some_and(|at| at <= tx.now());
                (item.requested_id, ReplayOutlook::new(item, is_due))
            };
            Ok(Vec::from_iter(planned.iter().map(predict)))
        };

        match context.store.read_service(service, plan_replay).await {
            Ok(predicted) => outlooks.extend(predicted),
            Err(error) if prevents_prediction(error.status()) => {}
            Err(error) => return Err(error),
        }
    }

    Ok(outlooks)
}

fn prevents_prediction(status: ExitStatus) -> bool {
    matches!(
        status,
        ExitStatus::Forbidden | ExitStatus::Schema | ExitStatus::Config | ExitStatus::Timeout
    )
}
