//! Previews what a replay would do, for read-only commands. It uses the replay's own plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::options::ReplayOptions;
use super::plan::ReplayItem;
use super::verb::ReplayVerb;
use crate::base::sentences::Sentences;
use crate::changes::engine::guards;
use crate::changes::{ConfiguredGuards, ItemBatch};
use crate::domain::advice::Hazard;
use crate::domain::change::PlannedItem;
use crate::domain::effect;
use crate::domain::objection::SuggestedFlags;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadTx;

/// The timeout of each statement. It is short, because read-only commands must answer at once.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(2);

/// The previewed result of replaying a dead letter without override flags.
#[derive(Clone, Debug)]
pub struct ReplayPreview {
    pub hazards: BTreeSet<Hazard>,
    pub is_replayable: bool,
    /// The effect, or the reasons for the refusal, as whole sentences.
    pub explanation: String,
    /// Whether the dead letter has to wait for an earlier one of its stream.
    pub follows_dead_letter: bool,
    /// The flags that a replay needs, or `None` if no flag helps.
    flags: Option<SuggestedFlags>,
    /// Whether a retry by the service would fail for the same reason that a replay is refused.
    pub is_futile: bool,
    /// Whether an edited copy has replaced it, so that a replay would send the uncorrected body.
    was_edited: bool,
}

impl ReplayPreview {
    fn new(item: &PlannedItem<ReplayItem>) -> Self {
        // Judge each dead letter as if it were replayed alone, even if another one in the batch has
        // the same message.
        let applies_alone = |objection: &&Objection| objection.code != ObjectionCode::Twice;
        let mut decisive = item.decisive_objections(&[]);
        decisive.retain(applies_alone);

        let reasons = decisive.iter().flat_map(|known| known.about_one.iter());
        let explanation = match decisive[..] {
            [] => effect::describe_one(&item.effects),
            _ => reasons.collect(),
        };
        let flag = |known: &&Objection| known.suggested_flag.or(known.flag.map(Into::into));
        let objections = item.remaining_objections(&[]).filter(applies_alone);

        Self {
            hazards: objections.map(Hazard::of_objection).collect(),
            is_replayable: decisive.is_empty(),
            explanation: explanation.to_string(),
            follows_dead_letter: decisive.iter().any(|known| known.lapses_with.is_some()),
            flags: decisive.iter().map(flag).collect(),
            is_futile: item.has_objection(ObjectionCode::BodyMissing)
                || item.has_objection(ObjectionCode::StreamMixed),
            was_edited: item.has_objection(ObjectionCode::Edited),
        }
    }

    /// The most decisive hazard.
    pub fn hazard(&self) -> Option<Hazard> {
        self.hazards.first().copied()
    }

    /// Whether a prompt could allow the replay, by asking about order.
    pub fn is_only_order_unknown(&self) -> bool {
        self.hazards.iter().eq([&Hazard::OrderUnknown])
    }

    /// Describes the preview in whole sentences.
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
    fn format_remedy(&self) -> String {
        match &self.flags {
            Some(flags) if !flags.is_empty() && !self.was_edited => {
                format!("Use {flags} to replay it anyway.")
            }
            _ => String::new(),
        }
    }
}

/// Previews the replay of each dead letter in its service.
///
/// The dead letters of a service are left out if the role lacks privileges, the schema is too old,
/// the configuration is unreadable, or the check times out.
pub async fn preview_replays(
    context: &mut Context<'_>,
    dead_letter_ids: &[(String, Uuid)],
) -> Result<BTreeMap<Uuid, ReplayPreview>> {
    let mut ids_by_service: BTreeMap<&str, Vec<Uuid>> = BTreeMap::new();
    for (service, id) in dead_letter_ids {
        ids_by_service.entry(service).or_default().push(*id);
    }

    let options = ReplayOptions::default().including_outage();
    let guards = ConfiguredGuards::new(&context.settings, context.reader());
    let mut previews = BTreeMap::new();
    for (service, dead_letter_ids) in ids_by_service {
        let plan_replay = async |tx: &mut ReadTx<'_>| {
            tx.set_timeout(STATEMENT_TIMEOUT).await?;
            let verb = ReplayVerb::new(options, &context.settings)?;
            let batch = ItemBatch::from_ids(&dead_letter_ids);
            let planned = guards::plan(tx, &verb, batch, Some(&guards)).await?;

            let previews = planned.iter();
            let previews = previews.map(|item| (item.requested_id, ReplayPreview::new(item)));
            Ok(Vec::from_iter(previews))
        };

        match context.store.read_service(service, plan_replay).await {
            Ok(previewed) => previews.extend(previewed),
            Err(error) if prevents_preview(error.status()) => {}
            Err(error) => return Err(error),
        }
    }

    Ok(previews)
}

fn prevents_preview(status: ExitStatus) -> bool {
    matches!(
        status,
        ExitStatus::Forbidden | ExitStatus::Schema | ExitStatus::Config | ExitStatus::Timeout
    )
}
