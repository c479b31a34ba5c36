//! Predicts what a replay would do, for read-only commands. It uses the replay's own plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::options::ReplayOptions;
use super::verb::ReplayVerb;
use crate::base::sentences::Sentences;
use crate::changes::{ItemBatch, Verb};
use crate::domain::change::PlannedItem;
use crate::error::{ExitStatus, Result};
use crate::settings::Settings;
use crate::store::{ReadTx, Store};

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
}

impl ReplayOutlook {
    fn from_planned<F>(item: &PlannedItem<F>) -> Self {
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
    store: &mut Store,
    settings: &Settings,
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
            ReplayVerb::new(ReplayOptions::default(), settings)?
                .plan(tx, ItemBatch::from_ids(&dead_letter_ids))
                .await
        };

        match store.read_service(service, plan_replay).await {
            Ok(planned) => {
                outlooks.extend(
                    planned
                        .iter()
                        .map(|item| (item.requested_id, ReplayOutlook::from_planned(item))),
                );
            }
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
