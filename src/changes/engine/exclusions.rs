//! Checks the exclusions of a change, and says what they remove. A mistyped exclusion widens the
//! change, and nothing else would show that.

use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::domain::exclusion::{Exclusion, ExclusionKind, Exclusions, NearMiss};
use crate::error::{Error, Result};
use crate::invocation::suggest::quote;
use crate::output::format::Format;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberList, MemberSelection, list_members};
use crate::store::service::filters::names;
use crate::store::service::filters::verdict_filter::AdmittedRows;

/// How many of a change's matches its exclusions remove. A match can count toward several.
#[derive(Debug, Default)]
pub(super) struct ExclusionCounts {
    by_value: Vec<(Exclusion, u64)>,
    /// The exclusions that remove nothing.
    unmatched: Vec<Exclusion>,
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
    /// it. An exclusion that is empty or misspelled is a usage error.
    pub async fn count(&self, tx: &mut ReadTx<'_>) -> Result<ExclusionCounts> {
        self.exclusions.values.iter().try_for_each(refuse_empty)?;

        let admitted = self.unrestricted.find_admitted(tx).await?;
        let all = self.list_with(tx, Exclusions::default(), &admitted).await?;

        let mut counts = ExclusionCounts::default();
        for value in &self.exclusions.values {
            let mut only = Exclusions::from_iter([value.clone()]);
            let rest = self.list_with(tx, only.clone(), &admitted).await?.count();
            match all.count().saturating_sub(rest) {
                0 => {
                    // A type that another exclusion leaves out is in no danger.
                    let reached = self.list_with(tx, self.exclusions.clone(), &admitted);
                    let reached = reached.await?;
                    refuse_near_miss(tx, value, &reached).await?;
                    counts.unmatched.push(value.clone());
                }
                removed => counts.by_value.push((value.clone(), removed)),
            }

            let kind = value.kind();
            let is_counted = counts.unknown.iter().any(|(counted, _)| *counted == kind);
            if kind != ExclusionKind::Group && !is_counted {
                only.covers_unknown = true;
                let known = self.list_with(tx, only, &admitted).await?.count();
                counts.unknown.push((kind, rest.saturating_sub(known)));
            }
        }
        Ok(counts)
    }

    async fn list_with(
        &self,
        tx: &mut ReadTx<'_>,
        exclusions: Exclusions,
        admitted: &AdmittedRows,
    ) -> Result<MemberList> {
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
        list_members(tx, &selection, admitted, self.action).await
    }
}

/// Checks the exclusions of a list of ids, because a change that reads the list can't.
pub async fn check_exclusions_of_list(
    context: &mut Context<'_>,
    selection: &MemberSelection,
) -> Result<()> {
    if context.console.layout().format != Format::Ids {
        return Ok(());
    }
    // The action only decides the order of the members.
    let Some(counter) = ExclusionCounter::new(selection, ChangeAction::Note) else {
        return Ok(());
    };

    let count = async |tx: &mut ReadTx<'_>| counter.count(tx).await;
    let mut counts = context.store.read(count).await?;
    counts.warn_about_unmatched(context.console);
    Ok(())
}

fn format_flag(kind: ExclusionKind, value: &impl ToString) -> String {
    format!("--except-{kind} {}", quote(&value.to_string()))
}

fn refuse_empty(exclusion: &Exclusion) -> Result<()> {
    if !exclusion.to_string().trim().is_empty() {
        return Ok(());
    }

    let kind = exclusion.kind();
    Err(Error::usage(format!(
        "`--except-{kind}` is empty, so it would leave out nothing"
    ))
    .hint("check the variable that supplies the name, or leave out the flag"))
}

/// Fails if an exclusion that matches none of the `members` was probably meant to.
async fn refuse_near_miss(
    tx: &mut ReadTx<'_>,
    exclusion: &Exclusion,
    members: &MemberList,
) -> Result<()> {
    let kind = exclusion.kind();
    if kind == ExclusionKind::Group {
        return Ok(());
    }

    let mut selected = Vec::new();
    for claim in &members.claims {
        selected.extend(names::list(tx, kind, claim.table, &claim.ids).await?);
    }

    let refusal = |spellings: &[String]| {
        let flags = Vec::from_iter(spellings.iter().map(|name| format_flag(kind, name)));
        Error::usage(format!(
            "`{}` leaves out nothing, which seems to be a mistake",
            format_flag(kind, exclusion)
        ))
        .hint(format!("did you mean `{}`?", flags.join(" ")))
    };

    match (exclusion.find_near_miss(&selected), exclusion) {
        (Some(NearMiss::Misread(spellings)), _) => Err(refusal(&spellings)),
        (Some(NearMiss::Similar(spellings)), Exclusion::Type(name))
            if !names::is_known_type(tx, name).await? =>
        {
            let pattern = format_flag(kind, &exclusion.unchecked_pattern());
            Err(refusal(&spellings).hint(format!(
                "this type wasn't found in the service. If the name is correct, `{pattern}` skips \
                 this check"
            )))
        }
        _ => Ok(()),
    }
}

impl ExclusionCounts {
    /// Warns about the exclusions that remove nothing, unless that was done already.
    pub fn warn_about_unmatched(&mut self, console: &mut Console) {
        for value in self.unmatched.drain(..) {
            let flag = format_flag(value.kind(), &value);
            console.warn(&format!("`{flag}` leaves out nothing; check its spelling"));
        }
    }

    pub fn print(mut self, console: &mut Console) {
        self.warn_about_unmatched(console);
        for (value, count) in &self.by_value {
            let flag = format_flag(value.kind(), value);
            let matches = counted(*count, "match", "matches");
            console.note(&format!("`{flag}` leaves out {matches}."));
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
