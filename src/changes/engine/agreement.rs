//! The exact change that the operator agreed to, whether at this command's prompt or elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use super::any_verb::AnyVerb;
use super::interference::{Baseline, GuardedVerb};
use super::preview::RiskOffer;
use crate::base::text::counted;
use crate::changes::report::wording::ActionWording;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::domain::consent::ConfirmedPreview;
use crate::error::ExitStatus;
use crate::flags::recorded;
use crate::output::terminal::Console;
use crate::store::AuditedTx;

pub(super) struct Consent {
    /// The override flags that were given, or granted at the prompt.
    pub overrides: Vec<&'static str>,
    /// What the operator saw, or `None` if they agreed without a preview.
    pub preview: Option<ConfirmedPreview>,
    /// The items that were shown as refused. A change in one transaction skips them even if their
    /// objections have since gone away.
    pub left_out: Vec<ItemOutcome>,
    /// The outcomes that a prompt previewed for the other items, which the result need not repeat.
    /// This is `None` if there was no prompt, and empty if it was shown elsewhere.
    pub previewed: Option<Vec<ItemOutcome>>,
    /// The declined dead letters that the service would retry anyway, by the ids of their items.
    pub retried_anyway: BTreeMap<Uuid, Uuid>,
}

impl Consent {
    /// Consent to whatever the command line selects, as with `--yes`.
    pub fn without_preview(verb: &dyn AnyVerb) -> Self {
        Self {
            overrides: verb.overrides(),
            preview: None,
            left_out: Vec::new(),
            previewed: None,
            retried_anyway: BTreeMap::new(),
        }
    }

    /// Consent that was given elsewhere. Those of `named_ids` that its preview lacks are left out.
    pub fn given_elsewhere(
        verb: &dyn AnyVerb,
        preview: Option<ConfirmedPreview>,
        named_ids: &[Uuid],
    ) -> Self {
        let Some(preview) = preview else {
            return Self::without_preview(verb);
        };

        let mut unseen_ids = BTreeSet::from_iter(named_ids);
        for (_, id) in &preview.shown {
            unseen_ids.remove(id);
        }
        let skipped = |id: &Uuid| {
            let message = "The preview showed it as skipped.";
            ItemOutcome::new(id.to_string(), ItemResult::Skipped, message)
        };

        Self {
            left_out: preview
                .refused
                .iter()
                .chain(unseen_ids)
                .map(skipped)
                .collect(),
            preview: Some(preview),
            previewed: Some(Vec::new()),
            ..Self::without_preview(verb)
        }
    }

    /// Includes the items that the prompt offered despite a risk.
    pub fn accept(&mut self, offer: RiskOffer) {
        self.overrides.extend(&offer.flags);
        if let Some(confirmed) = &mut self.preview {
            confirmed.granted_at_prompt = offer.flags.into_iter().map(str::to_owned).collect();
        }
    }

    /// Leaves those items out. A plan then neither counts nor reserves them.
    pub fn decline(&mut self, offer: RiskOffer) {
        let declined = |id: &Uuid| {
            let message = "It may run after newer messages of its stream.";
            ItemOutcome::new(id.to_string(), ItemResult::Skipped, message)
        };
        self.left_out.extend(offer.ids.iter().map(declined));
        self.retried_anyway = offer.retried_anyway;
        if let Some(confirmed) = &mut self.preview {
            confirmed.refused.extend(offer.ids);
        }
    }

    /// Makes a verb skip the items that other operations have changed since the preview.
    pub fn restrict<'v>(&self, verb: &'v dyn AnyVerb) -> GuardedVerb<'v> {
        let previewed_at = self.preview.as_ref().and_then(|seen| seen.previewed_at);
        GuardedVerb {
            verb,
            baseline: Baseline {
                previewed_at,
                plan: None,
            },
        }
    }

    /// How many items the preview had, including those that it refused.
    pub fn shown_count(&self) -> u64 {
        self.preview
            .as_ref()
            .map_or(0, |seen| seen.shown.len() as u64)
    }

    /// The ids that the preview refused, or that the operator declined.
    pub fn refused_ids(&self) -> &[Uuid] {
        self.preview.as_ref().map_or(&[], |seen| &seen.refused)
    }

    /// Records `parameters` together with the overrides that were granted at the prompt, if any.
    pub fn record_granted_flags(&self, tx: &mut AuditedTx<'_>, parameters: Value) {
        // A requester can claim anything, so only the flags that are in effect are recorded.
        let claimed = self.preview.iter().flat_map(|seen| &seen.granted_at_prompt);
        let granted: BTreeSet<&String> = claimed
            .filter(|flag| self.overrides.contains(&flag.as_str()))
            .collect();

        if !granted.is_empty() {
            let flags = json!({"overrides": self.overrides, "granted_at_prompt": granted});
            tx.resolve_parameters(recorded::merge([parameters, flags]));
        }
    }
}

/// The items of a preview that are not part of the operation, so that its totals lack them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct OmittedItems {
    /// How many the preview showed as refused.
    pub refused_count: u64,
    /// How many no longer match the filter.
    pub vanished_count: u64,
}

impl OmittedItems {
    /// Reports the items as if they had been skipped.
    pub fn report(
        self,
        console: &mut Console,
        action: ChangeAction,
        conclusion: Conclusion,
    ) -> Conclusion {
        if self.refused_count + self.vanished_count == 0 {
            return conclusion;
        }

        if self.refused_count > 0 {
            console.note(&ActionWording::of(action).omission(self.refused_count));
        }
        if self.vanished_count > 0 {
            let items = counted(
                self.vanished_count,
                "item that has changed",
                "items that have changed",
            );
            console.warn(&format!("skipped {items} since the preview"));
        }

        match (conclusion.status, conclusion.operation_id) {
            (ExitStatus::Ok, Some(_)) => conclusion.with_status(ExitStatus::Partial),
            (ExitStatus::Ok, None) => conclusion.with_status(ExitStatus::Conflict),
            _ => conclusion,
        }
    }
}
