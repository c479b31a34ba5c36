//! Lists the items of a change by ids that was stored as a plan, in the same report as those of a
//! change in one transaction.
//!
//! They are read from the audit log in chunks, because other sessions may have applied some, and
//! there may be millions.

use std::collections::HashMap;

use uuid::Uuid;

use super::closing::{Subtotals, format_totals};
use super::groups::{RunResults, close_run};
use super::items::{item_summary, to_item_rows};
use super::remarks::RunRemarks;
use super::taken_back::TakenBack;
use super::{CHANGE, ReportStage};
use crate::changes::engine::outcome::mark_handed_over_as_pending;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::objection::Warning;
use crate::error::Result;
use crate::output::terminal::output_error;
use crate::session::context::Context;
use crate::store::operator::bulk::fetch_outcomes_from;
use crate::store::{OperationResult, ReadTx};

const CHUNK_SIZE: i64 = 2_000;

pub(in crate::changes) struct RecordedItemReport<'a> {
    pub action: ChangeAction,
    pub operation: Uuid,
    pub overrides: &'a [&'static str],
    /// The ids that were left out of the operation.
    pub unrecorded: Vec<ItemOutcome>,
    pub taken_back: &'a TakenBack,
}

impl RecordedItemReport<'_> {
    /// Like [`report_run`](super::report_run), with a row for each item.
    pub async fn print_run(
        self,
        context: &mut Context<'_>,
        run: &RunResults,
        remarks: &RunRemarks,
    ) -> Result<Conclusion> {
        let write_result = self.print(context, &remarks.item_warnings).await;
        close_run(context, run, remarks, write_result)
    }

    /// `warnings` are by the ids of their items, because the audit log doesn't have them.
    async fn print(
        self,
        context: &mut Context<'_>,
        warnings: &HashMap<String, Vec<Warning>>,
    ) -> Result<()> {
        let Context { console, store, .. } = context;
        let (format, stage) = (console.layout().format, ReportStage::Result);
        let mut writer = console.begin_report(&CHANGE)?;
        let mut tally = ItemTally::default();
        let mut subtotals = Subtotals::default();
        let mut write = |outcomes| {
            let result = OperationResult {
                operation_id: self.operation,
                outcomes,
            };
            let reported = mark_handed_over_as_pending(&result);
            for outcome in &reported.outcomes {
                tally.add(outcome.result);
                subtotals.add(outcome.code.as_deref(), 1);
            }
            let rows = to_item_rows(format, stage, self.action, reported.outcomes);
            let written = rows
                .iter()
                .try_for_each(|row| writer.write_row(&CHANGE, row));
            written.map_err(output_error)
        };

        let mut from = i32::MIN;
        loop {
            let read = async |tx: &mut ReadTx<'_>| {
                fetch_outcomes_from(tx, self.operation, from, CHUNK_SIZE).await
            };
            let (ordinals, mut outcomes): (Vec<_>, Vec<_>) =
                store.read_without_service(read).await?.into_iter().unzip();
            let Some(last) = ordinals.last() else {
                break;
            };
            from = last + 1;

            for outcome in &mut outcomes {
                outcome.warnings = warnings
                    .get(&outcome.requested_id)
                    .cloned()
                    .unwrap_or_default();
            }
            self.taken_back.correct(&mut outcomes);
            write(outcomes)?;
        }
        write(self.unrecorded)?;

        let summary = item_summary(
            stage,
            self.action,
            Some(self.operation),
            self.overrides,
            tally,
        );
        writer.finish(None, &summary).map_err(output_error)?;
        console.note(&format_totals(&self.action.into(), tally, subtotals, stage));
        Ok(())
    }
}
