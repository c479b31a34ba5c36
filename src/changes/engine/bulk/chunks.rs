//! Applies an operation in chunks, one transaction each.

use std::time::Duration;

use uuid::Uuid;

use super::flags::DEFAULT_CHUNK_SIZE;
use super::pace::BulkPace;
use super::pacer::{ChunkLimits, EarlyStop, Pacer, PacerStep, Resumption};
use super::second_connection::SecondConnection;
use crate::changes::engine::any_verb::{AnyVerb, BatchTerms};
use crate::changes::engine::locks::OnLocked;
use crate::changes::engine::sequel::Sequel;
use crate::changes::report::recorded_items::RecordedItemReport;
use crate::changes::report::remarks::RunRemarks;
use crate::changes::report::totals::{groups_from_totals, warn_about_missing_details};
use crate::changes::report::{RunResults, report_run};
use crate::domain::change::{ItemOutcome, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::operator::bulk::{
    Attribution, ChunkResult, MemberClaim, OrdinalWindow, fetch_results, fetch_totals,
};
use crate::store::{AuditedTx, OperationSpec, Store, UnfinishedWork};

/// How many times a chunk that ran into another session's locks is retried.
const MAX_RETRIES: u32 = 10;
const RETRY_DELAY: Duration = Duration::from_millis(300);

/// What the report of a run has besides the results in the audit log.
#[derive(Default)]
pub struct RunReporting<'a> {
    pub unrecorded_skips: &'a [ItemOutcome],
    /// Whether it has a row for each item, instead of groups.
    pub lists_items: bool,
    /// The items that the confirmed preview has left out. Only a list of items has them.
    pub not_agreed: Vec<ItemOutcome>,
}

/// Applies the pending items of an operation. Other sessions may do so at the same time.
///
/// Fails if the operation has ended or rows stay locked: with exit code 6 if no item was done in the
/// meantime, and otherwise with 3. After any error, committed chunks stay and the operation can be
/// resumed.
pub async fn apply(
    context: &mut Context<'_>,
    verb: &dyn AnyVerb,
    terms: BatchTerms<'_>,
    spec: &OperationSpec,
    requested_chunk_size: Option<u32>,
    pace: BulkPace,
    reporting: RunReporting<'_>,
) -> Result<Conclusion> {
    let operation = spec.operation_id;
    let mut sequel = verb.sequel(context, spec);
    let chunks = OperationChunks {
        verb,
        terms,
        spec,
        attribution: attribution_with_pace(spec, pace),
        keeps_item_warnings: reporting.lists_items,
        size: resolve_chunk_size(context, verb, requested_chunk_size, pace).await?,
    };

    context
        .store
        .progress()
        .set_unfinished(Some(UnfinishedWork::Items(operation)));
    let summary = apply_on_all_connections(context, &chunks, pace, sequel.as_mut()).await;
    let taken_back = sequel.finish(context).await;
    let mut summary = summary.map_err(|error| with_resume_hints(error, operation))?;
    let taken_back = taken_back?;
    context.store.progress().set_unfinished(None);
    context.update_layout();

    let result_groups = context
        .store
        .read_without_service(async |tx| fetch_results(tx, operation).await)
        .await;
    // The change is made, so it must be reported even if the connection has been lost since.
    let result_groups = result_groups.unwrap_or_else(|error| {
        warn_about_missing_details(context.console, operation, &error);
        groups_from_totals(summary.tally, summary.remarks.handed_over_count)
    });
    let mut run = RunResults {
        action: spec.action,
        operation: Some(operation),
        groups: result_groups,
        tally: summary.tally,
    };
    run.add_skips(reporting.unrecorded_skips);
    run.take_back(&taken_back.to_outcomes());
    summary.remarks.done_count = summary
        .remarks
        .done_count
        .saturating_sub(taken_back.own_count);
    // How to continue matters more than the usual next steps.
    if let Some(stop) = &summary.early_stop {
        suggest_after_stop(context.console, operation, stop);
    }
    let conclusion = if reporting.lists_items {
        let report = RecordedItemReport {
            action: spec.action,
            operation,
            overrides: terms.overrides,
            unrecorded: [reporting.unrecorded_skips, &reporting.not_agreed].concat(),
            taken_back: &taken_back,
        };
        report.print_run(context, &run, &summary.remarks).await
    } else {
        report_run(context, run, &summary.remarks)
    };
    if let Some(stop) = &summary.early_stop {
        // A runbook decides whether that is a failure, and cron would mail a warning every time.
        let text = format!("stopped: {}", stop.reason);
        if context.is_runbook_step() {
            context.console.note(&text);
        } else {
            context.console.warn(&text);
        }
    }
    Ok(taken_back.conclude(context, conclusion?))
}

/// Adds the pace to the record of each chunk, because flags can override the one in the plan.
fn attribution_with_pace(spec: &OperationSpec, pace: BulkPace) -> Attribution {
    let attribution = super::attribution(spec);
    let unpaced = BulkPace::default();
    if pace == unpaced && BulkPace::from_recorded(&spec.parameters) == unpaced {
        return attribution;
    }
    attribution.with_field("pace", pace.parameters())
}

async fn resolve_chunk_size(
    context: &mut Context<'_>,
    verb: &dyn AnyVerb,
    requested: Option<u32>,
    pace: BulkPace,
) -> Result<u32> {
    match requested {
        Some(size) => Ok(size),
        None if pace.has_back_pressure() => Ok(DEFAULT_CHUNK_SIZE),
        None => {
            context
                .store
                .read(async |tx| Ok(verb.default_chunk_size(tx.capabilities())))
                .await
        }
    }
}

/// Applies the chunks, with the help of a second connection if the verb and the pace allow it.
async fn apply_on_all_connections(
    context: &mut Context<'_>,
    chunks: &OperationChunks<'_>,
    pace: BulkPace,
    sequel: &mut dyn Sequel,
) -> Result<ChunkSummary> {
    let tally = fetch_tally(context, chunks.spec.operation_id).await?;
    if tally.done > 0 {
        sequel.take_over(context).await?;
    }
    let second = SecondConnection::default();
    if !chunks.verb.supports_concurrency() || pace != BulkPace::default() {
        return apply_chunks(context, chunks, pace, tally, &second, sequel).await;
    }

    let second_store = context.store.new_connection();
    let first = async {
        let summary = apply_chunks(context, chunks, pace, tally, &second, sequel).await;
        second.stop();
        summary
    };
    let (summary, second_remarks) = tokio::join!(first, second.run(second_store, chunks, tally));

    let mut summary = summary?;
    summary.remarks.merge(second_remarks);
    Ok(summary)
}

/// Suggests how to continue an operation that the pacer has stopped.
fn suggest_after_stop(console: &mut Console, operation: Uuid, stop: &EarlyStop) {
    let resume = match stop.resumption {
        Resumption::NextChunk => "continue",
        Resumption::NewCanary => "continue with a new canary",
        Resumption::SameCanary => "wait for the canary again",
    };

    for (command, purpose) in [
        (
            command!("operation show {operation} --outcomes"),
            "see what happened",
        ),
        (command!("operation resume {operation}"), resume),
        (command!("operation cancel {operation}"), "leave the rest"),
    ] {
        console.suggest_in_any_format(NextStep::new(&command, purpose));
    }
}

/// The chunks of one operation.
pub(super) struct OperationChunks<'a> {
    verb: &'a dyn AnyVerb,
    terms: BatchTerms<'a>,
    spec: &'a OperationSpec,
    attribution: Attribution,
    keeps_item_warnings: bool,
    pub size: u32,
}

impl OperationChunks<'_> {
    pub fn operation(&self) -> Uuid {
        self.spec.operation_id
    }

    /// Applies the next chunk within `window`, if there is one, and adds its remarks once it is
    /// committed.
    pub async fn apply_next(
        &self,
        store: &mut Store,
        window: OrdinalWindow,
        on_locked: OnLocked,
        remarks: &mut RunRemarks,
    ) -> Result<Option<ChunkResult>> {
        let mut chunk_remarks = RunRemarks::default();
        let work = async |tx: &mut AuditedTx<'_>, claim: &MemberClaim| {
            let terms = self.terms;
            let outcomes = self.verb.change(tx, claim, terms, on_locked).await?;
            chunk_remarks = RunRemarks::from_outcomes(&outcomes);
            if self.keeps_item_warnings {
                chunk_remarks.keep_item_warnings(&outcomes);
            }
            Ok(outcomes)
        };

        let chunk = store
            .process_chunk(self.spec, &self.attribution, window, work)
            .await?;
        // Only a committed chunk has a tally.
        if chunk.as_ref().is_some_and(|chunk| chunk.tally.is_some()) {
            remarks.merge(chunk_remarks);
        }

        Ok(chunk)
    }
}

/// The state of an operation after this session has applied all the chunks that it could.
struct ChunkSummary {
    tally: ItemTally,
    remarks: RunRemarks,
    early_stop: Option<EarlyStop>,
}

/// Applies chunks until none is left or the pacer stops.
async fn apply_chunks(
    context: &mut Context<'_>,
    chunks: &OperationChunks<'_>,
    pace: BulkPace,
    tally: ItemTally,
    second: &SecondConnection,
    sequel: &mut dyn Sequel,
) -> Result<ChunkSummary> {
    let spec = chunks.spec;
    let total = tally.pending;
    let is_continuation = context
        .prior_consent()
        .is_some_and(|consent| consent.is_continuation);
    let mut pacer = Pacer::new(pace, spec, is_continuation, sequel);
    let progress = context
        .console
        .start_progress(spec.action.name(), Some(total));
    let mut scan = ChunkScan::new(spec.operation_id, tally);
    let mut remarks = RunRemarks::default();
    let mut early_stop = None;

    while scan.tally.pending > 0 {
        let ChunkLimits { size, below } = match pacer
            .wait_for_next_chunk(context, chunks.size, scan.tally)
            .await?
        {
            PacerStep::Chunk(limits) => limits,
            PacerStep::Stop(stop) => {
                early_stop = Some(stop);
                break;
            }
            PacerStep::Ended => {
                scan.tally = fetch_tally(context, spec.operation_id).await?;
                break;
            }
        };

        let window = OrdinalWindow {
            from: scan.from,
            below,
            size,
        };
        let result = chunks
            .apply_next(&mut context.store, window, scan.on_locked, &mut remarks)
            .await;
        match result {
            Ok(Some(chunk)) => scan.advance(&chunk, &mut pacer),
            Ok(None) if scan.made_progress => scan.start_over(),
            Ok(None) => {
                let conflict = Error::conflict("another session is working on the remaining items");
                scan.back_off(context, second, conflict).await?;
            }
            Err(error) => match error.status() {
                // A deploy may have changed the schema after the chunk had read the catalog. The
                // next try reads it again.
                ExitStatus::Schema if scan.retries == 0 => scan.retries += 1,
                ExitStatus::Conflict => scan.back_off(context, second, error).await?,
                _ => return Err(error),
            },
        }

        progress.set_position(total.saturating_sub(scan.tally.pending));
        if let Some(refailed) = pacer.refailed_count {
            progress.set_detail(&format!("{refailed} failed again"));
        }
    }

    if early_stop.is_none() {
        pacer.warn_about_refailures(context).await;
    }
    Ok(ChunkSummary {
        tally: scan.tally,
        remarks,
        early_stop,
    })
}

/// The position of the first connection in its passes over the pending items.
struct ChunkScan {
    operation: Uuid,
    tally: ItemTally,
    done_at_start: u64,
    /// The ordinal at which the next chunk starts.
    from: i32,
    /// Whether a chunk was committed since the scan last reached the end.
    made_progress: bool,
    /// How many consecutive attempts have changed nothing.
    retries: u32,
    on_locked: OnLocked,
}

impl ChunkScan {
    fn new(operation: Uuid, tally: ItemTally) -> Self {
        Self {
            operation,
            tally,
            done_at_start: tally.done,
            from: i32::MIN,
            made_progress: false,
            retries: 0,
            on_locked: OnLocked::Defer,
        }
    }

    fn advance(&mut self, chunk: &ChunkResult, pacer: &mut Pacer<'_>) {
        self.from = chunk.next_ordinal;
        if let Some(tally) = chunk.tally {
            pacer.advance(self.tally.pending.saturating_sub(tally.pending));
            self.tally = tally;
            self.retries = 0;
            self.made_progress = true;
        }
    }

    /// Begins another pass, because rows that were locked may be free now.
    fn start_over(&mut self) {
        self.from = i32::MIN;
        self.made_progress = false;
    }

    /// Waits for a worker or another operator that holds locks. Fails with `conflict` once the
    /// retries are used up.
    async fn back_off(
        &mut self,
        context: &mut Context<'_>,
        second: &SecondConnection,
        conflict: Error,
    ) -> Result<()> {
        self.from = i32::MIN;

        // A session that shares the operation may have finished it. Our own second connection is
        // no conflict, however long its chunk takes.
        let tally = fetch_tally(context, self.operation).await?;
        if tally == self.tally && !second.is_applying() {
            self.retries += 1;
        } else {
            self.retries = 0;
        }
        self.tally = tally;

        if self.retries > MAX_RETRIES {
            return Err(self.give_up(conflict));
        }
        // The last attempt skips the locked rows, so that the operation can finish.
        if self.retries == MAX_RETRIES {
            self.on_locked = OnLocked::Refuse;
        }
        if tally.pending > 0 {
            second.wait_for_chunk(RETRY_DELAY).await;
        }
        Ok(())
    }

    /// The exit code of a conflict says that nothing was changed, which is only true at first.
    fn give_up(&self, conflict: Error) -> Error {
        let done = self.tally.done;
        if done == self.done_at_start {
            return conflict;
        }
        conflict.with_status(ExitStatus::Partial).hint(format!(
            "the operation has changed {done} of its {} items so far",
            self.tally.matched()
        ))
    }
}

async fn fetch_tally(context: &mut Context<'_>, operation: Uuid) -> Result<ItemTally> {
    let totals = context
        .store
        .read_without_service(async |tx| fetch_totals(tx, operation).await)
        .await?;
    totals.ok_or_else(|| Error::bug("the operation no longer exists"))
}

pub(super) fn with_resume_hints(error: Error, operation: Uuid) -> Error {
    error
        .hint(format!(
            "resume with {}; changes that were already committed are kept",
            command!("operation resume {operation}")
        ))
        .hint(format!(
            "check its status with {}",
            command!("operation show {operation}")
        ))
}
