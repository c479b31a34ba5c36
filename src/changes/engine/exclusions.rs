//! Says what the exclusions of a change remove. A mistyped exclusion widens the change, and nothing
//! else would show that.

use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::domain::exclusion::{Exclusion, ExclusionKind, Exclusions};
use crate::error::Result;
use crate::invocation::suggest::quote;
use crate::output::terminal::Console;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberSelection, list_members};
use crate::store::service::filters::verdict_filter::AdmittedRows;

/// How many of a change's matches its exclusions remove. A match can count toward several.
#[derive(Debug, Default)]
pub(super) struct ExclusionCounts {
    by_value: Vec<(Exclusion, u64)>,
    /// The matches whose type or tenant is unknown.
    unknown: Vec<(ExclusionKind, u64)>,
}

/// A selection whose exclusions have been taken out, so that they can be tried one at a time.
pub(super) struct ExclusionCounter {
    unrestricted: MemberSelection,
    exclusions: Exclusions,
    action: ChangeAction,
}

impl ExclusionCounter {
    /// Returns `None` if the selection has no exclusions.
    pub fn new(selection: &MemberSelection, action: ChangeAction) -> Option<Self> {
        let mut unrestricted = selection.clone();
        let exclusions = std::mem::take(unrestricted.exclusions_mut()?);

        (!exclusions.values.is_empty()).then_some(Self {
            unrestricted,
            exclusions,
            action,
        })
    }

    /// Runs the change's own selection for each exclusion, so that the counts can't disagree with
    /// it.
    pub async fn count(&self, tx: &mut ReadTx<'_>) -> Result<ExclusionCounts> {
        let admitted = self.unrestricted.find_admitted(tx).await?;
        let total = self
            .count_with(tx, Exclusions::default(), &admitted)
            .await?;

        let mut counts = ExclusionCounts::default();
        for value in &self.exclusions.values {
            let mut only = Exclusions::from_iter([value.clone()]);
            let rest = self.count_with(tx, only.clone(), &admitted).await?;
            let removed = total.saturating_sub(rest);
            counts.by_value.push((value.clone(), removed));

            let kind = value.kind();
            let is_counted = counts.unknown.iter().any(|(counted, _)| *counted == kind);
            if kind != ExclusionKind::Group && !is_counted {
                only.covers_unknown = true;
                let known = self.count_with(tx, only, &admitted).await?;
                counts.unknown.push((kind, rest.saturating_sub(known)));
            }
        }
        Ok(counts)
    }

    async fn count_with(
        &self,
        tx: &mut ReadTx<'_>,
        exclusions: Exclusions,
        admitted: &AdmittedRows,
    ) -> Result<u64> {
        let excludes_group = exclusions.has(ExclusionKind::Group);
        let mut selection = self.unrestricted.clone();
        if let Some(slot) = selection.exclusions_mut() {
            *slot = exclusions;
        }

        let admitted = if excludes_group {
            &selection.find_admitted(tx).await?
        } else {
            admitted
        };
        let members = list_members(tx, &selection, admitted, self.action).await?;
        Ok(members.count())
    }
}

impl ExclusionCounts {
    pub fn print(&self, console: &mut Console) {
        for (value, count) in &self.by_value {
            let flag = format!("--except-{} {}", value.kind(), quote(&value.to_string()));
            match *count {
                0 => console.warn(&format!("`{flag}` leaves out nothing; check its spelling")),
                count => {
                    let matches = counted(count, "match", "matches");
                    console.note(&format!("`{flag}` leaves out {matches}."));
                }
            }
        }

        for &(kind, count) in &self.unknown {
            if count > 0 {
                let matches = counted(count, "match", "matches");
                console.note(&format!(
                    "Also leaving out {matches} whose {kind} is unknown."
                ));
            }
        }
    }
}
