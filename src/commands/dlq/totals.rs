//! The totals of dead letters, which the lists count and word alike.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::base::text::counted;
use crate::domain::dead_letter_status::DeadLetterTotals;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::status_filter::StatusFilter;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::Store;
use crate::store::service::dead_letters::counts;

/// The size up to which a table is counted without a noticeable delay.
const MAX_ROWS_TO_COUNT: i64 = 50_000;
/// Statistics lag behind a sudden flood, so a table can be much larger than its estimate.
const COUNT_TIMEOUT: Duration = Duration::from_secs(1);

/// The counts that a report already has, for when it would be slow to count each status.
#[derive(Clone, Copy)]
pub(super) struct DecisionCounts {
    pub total: i64,
    pub needs_decision: i64,
}

impl DecisionCounts {
    /// The beginning of [`DeadLetterTotals::describe`].
    pub fn describe(self) -> String {
        let total = counted(self.total, "dead letter", "dead letters");
        let decisions = counted(self.needs_decision, "needs a decision", "need a decision");

        match self.needs_decision {
            0 => format!("{total}: none needs a decision."),
            count if count == self.total => counted(
                count,
                "dead letter needs a decision.",
                "dead letters need a decision.",
            ),
            _ => format!("{total}: {decisions}."),
        }
    }
}

/// Tells people how many of the matching dead letters have each status.
pub(super) async fn print(
    context: &mut Context<'_>,
    filter: &DeadLetterFilter,
    known: Option<DecisionCounts>,
) -> Result<()> {
    if !context.console.layout().shows_screen() {
        return Ok(());
    }

    let sentence = match (count_if_cheap(&mut context.store, filter).await?, known) {
        (Some(totals), _) if totals.total() == 0 => return Ok(()),
        (Some(totals), _) => totals.describe(),
        (None, Some(known)) if context.store.omissions().is_empty() => known.describe(),
        (None, Some(known)) if known.needs_decision > 0 => {
            let letters = counted(
                known.needs_decision,
                "dead letter needs",
                "dead letters need",
            );
            format!("At least {letters} a decision.")
        }
        (None, _) => return Ok(()),
    };
    context.console.note(&sentence);
    Ok(())
}

/// Tells people about the closed dead letters, which a filter without a status has left out.
pub(super) async fn mention_closed(
    context: &mut Context<'_>,
    filter: &DeadLetterFilter,
) -> Result<()> {
    if !context.console.layout().shows_screen() {
        return Ok(());
    }

    let closed = DeadLetterFilter {
        statuses: vec![StatusFilter::Closed],
        ..filter.clone()
    };
    let totals = count_if_cheap(&mut context.store, &closed).await?;
    let subject = match totals.map(DeadLetterTotals::total) {
        Some(0) => return Ok(()),
        Some(count) => counted(count, "closed dead letter is", "closed dead letters are"),
        None => "Closed dead letters are".to_owned(),
    };
    context
        .console
        .note(&format!("{subject} left out. See --status closed."));
    Ok(())
}

/// Counts the matching dead letters with each status. Returns `None` if that would be slow.
pub(super) async fn count_if_cheap(
    store: &mut Store,
    filter: &DeadLetterFilter,
) -> Result<Option<DeadLetterTotals>> {
    if store.estimated_rows("wh_dead_letters") > MAX_ROWS_TO_COUNT || !store.omissions().is_empty()
    {
        return Ok(None);
    }

    let mut totals = DeadLetterTotals::default();
    let mut seen_schemas = BTreeSet::new();
    let outcome = store
        .read_each(async |tx| {
            // On 0.962.0, every service of the database reads the same table.
            if seen_schemas.insert(tx.capabilities().dead_letter_schema().to_owned()) {
                tx.set_timeout(COUNT_TIMEOUT).await?;
                totals.merge(counts::count_statuses(tx, filter).await?);
            }
            Ok(())
        })
        .await;

    match outcome {
        Ok(_) => Ok(Some(totals)),
        Err(error) if error.status() == ExitStatus::Timeout => Ok(None),
        Err(error) => Err(error),
    }
}
