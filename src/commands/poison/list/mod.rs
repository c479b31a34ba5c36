//! `whizbang poison list`: lists unprocessed rows with many attempts, whether or not a failure was
//! ever reported.

mod cursor;
mod table;

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use uuid::Uuid;

use self::cursor::PoisonCursor;
use self::table::{PoisonTotals, TABLE};
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::changes::check_exclusions_of_list;
use crate::changes::engine::declined::MAX_SUGGESTED_IDS;
use crate::domain::attempt_limit::{AttemptLimit, PoisonThreshold, RetryEnd};
use crate::domain::backoff::time_until_dead_lettered;
use crate::domain::crash_loop::CrashSuspects;
use crate::domain::diagnosis::{BrokerOutage, diagnose_row};
use crate::domain::filter::WorkFilter;
use crate::domain::rejection::{BrokerFault, PARK_PURPOSE, park_rejected};
use crate::domain::sort_order::CandidateOrder;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::{WorkRow, WorkState};
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::filters::WorkFilterArgs;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, ColumnLookup, ColumnSelection, InService, NextStep, PayloadSource, ReportKind,
    ReportShape, fields,
};
use crate::reporting::error_cells::{error_cell, signature_cell};
use crate::reporting::listing::FirstLines;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::message_fields::{
    EVENT_ID, EVENT_TYPE, HEADLINE, MESSAGE_TYPE, PageContents, TENANT, TYPE, headline_cell,
    type_cell,
};
use crate::reporting::verdicts::{
    ATTEMPTS_USED_UP, CAUSE, RULE, RowJudgement, VERDICT, attempts_used_up_cell, cause_cell,
    judge_rows, rule_cell, verdict_cell,
};
use crate::session::context::Context;
use crate::store::Store;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::messages::contents::MessageContents;
use crate::store::service::streams::{self, delays};
use crate::store::service::work_rows::poison::{self, CandidateKey, PoisonSelection};
use crate::store::service::work_rows::{RowKey, crash_loop, pauses, retry_ends};
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("min_attempts", |arg| arg.help(
    "Minimum number of attempts, or of failures for projections \
     [default: the profile's `max_attempts`, or 10]"
)))]
pub struct PoisonListArgs {
    /// Number of attempts after which the service dead-letters a row; used to calculate `dies_in`
    /// [default: the profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(1_i32))]
    max_attempts: Option<i32>,
    /// List rows that repeatedly failed with the same error, instead of rows with many attempts
    #[arg(long, conflicts_with_all = ["min_attempts", "attempts", "never_attempted"])]
    by_signature: bool,
    /// List the rows that have failed at least once, which `poison histogram` counts
    #[arg(long, conflicts_with = "by_signature")]
    has_failed: bool,
    #[command(flatten)]
    filter: WorkFilterArgs,
    /// Sort order
    #[arg(
        long,
        value_enum,
        default_value_t,
        value_name = "ORDER",
        help_heading = "Page"
    )]
    sort: CandidateOrder,
    #[command(flatten)]
    page: PageArgs,
}

impl PoisonListArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        self.filter.messages.warn_about_mistakes(context.console);

        let is_filtered = self.filter.is_selective();
        let mut filter = self.filter.into_filter(&context.settings)?;
        check_exclusions_of_list(context, &MemberSelection::work_rows(filter.clone())).await?;

        let mut hidden_note = None;
        // Earlier failures of the same message count too, so `--by-signature` sets no minimum of
        // attempts.
        if self.by_signature {
            // A row without an error has no signature. Matching the empty string lets the database
            // skip those rows.
            if filter.messages.error_contains.is_empty() {
                filter.messages.error_contains.push(String::new());
            }
        } else if self.has_failed {
            filter.has_failed = true;
        } else if !filter.messages.has_attempt_conditions() {
            let threshold = context.settings.max_attempts.value.poison_threshold(None);
            if is_filtered && context.console.layout().is_human_readable() {
                hidden_note = Some(format!(
                    "This list shows only messages with {}, but a change with this filter may \
                     include others. Add --min-attempts 0 to list all.",
                    threshold.describe()
                ));
            }
            filter.poison_threshold = Some(threshold);
            filter.messages.attempts.min = threshold.as_flag();
        }

        let mut list = PoisonListing {
            filter,
            max_attempts: self.max_attempts,
            by_signature: self.by_signature,
            order: self.sort,
            hidden_note,
            ..PoisonListing::default()
        };
        listing::run(context, &mut list, &self.page).await
    }
}

/// Fetches the messages with the most attempts, of those that reach `threshold`.
pub async fn fetch_candidates(
    store: &mut Store,
    threshold: PoisonThreshold,
    limit: usize,
) -> Result<FirstLines<PoisonRow>> {
    let filter = WorkFilter {
        poison_threshold: Some(threshold),
        ..WorkFilter::default()
    };

    let mut list = PoisonListing {
        filter,
        order: CandidateOrder::Attempts,
        ..PoisonListing::default()
    };
    listing::fetch_first(store, &mut list, limit).await
}

#[derive(Default)]
struct PoisonListing {
    filter: WorkFilter,
    max_attempts: Option<i32>,
    /// Lists only rows whose error repeats.
    by_signature: bool,
    order: CandidateOrder,
    /// Says that the default minimum of attempts may hide some matches of the filter.
    hidden_note: Option<String>,
    shown: PoisonTotals,
    /// Set if it explains the attempts of some messages.
    broker_outage: Option<BrokerOutage>,
    /// Why the broker rejects publishes, if it does.
    broker_fault: Option<BrokerFault>,
    suspects: CrashSuspects,
}

/// A poison candidate, as of the transaction's snapshot.
pub struct PoisonRow {
    pub work: WorkRow,
    state: WorkState,
    /// Whether it is due, but no instance will claim or finish it.
    is_stuck: bool,
    is_paused: bool,
    is_crash_suspect: bool,
    /// The time of the snapshot.
    now: Instant,
    /// Whether it has no error, and its attempts are only leases that ran out during an outage.
    awaits_broker: bool,
    retry_end: RetryEnd,
    /// Assumes that the limit of attempts is right.
    dead_lettered_in: Option<Duration>,
    judged: RowJudgement,
    contents: MessageContents,
}

impl PoisonRow {
    /// The time until the service dead-letters it, unless its attempts put their limit in doubt.
    pub fn dies_in(&self) -> Option<Duration> {
        if self.retry_end.limit.is_doubted_by(&self.work) {
            return None;
        }
        self.dead_lettered_in
    }
}

impl PoisonListing {
    /// Also returns the ids of the messages that may be crashing the service.
    async fn fetch_with_suspects(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<PoisonCursor>>,
        limit: i64,
    ) -> Result<(Vec<poison::PoisonCandidate>, Vec<Uuid>)> {
        let suspects = crash_loop::find_suspects(tx).await?;
        let ids = suspects.ids();
        if self.filter.poison_threshold.is_some() {
            self.filter.crash_suspects.clone_from(&ids);
        }

        let rows = self.fetch_sorted(tx, after, limit).await?;
        if rows.iter().any(|(key, _)| ids.contains(&key.message_id)) {
            self.suspects = suspects;
        }
        Ok((rows, ids))
    }

    async fn fetch_sorted(
        &self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<PoisonCursor>>,
        limit: i64,
    ) -> Result<Vec<poison::PoisonCandidate>> {
        // Without a minimum of attempts every waiting row is a candidate, and most never failed. It
        // is then faster to filter by signature and verdict before paging.
        let judged = self.filter.messages.has_client_side_conditions()
            && self.filter.min_attempts(WorkTable::Outbox) <= Some(0);
        let candidates = PoisonSelection {
            filter: &self.filter,
            judge_up_front: judged,
            order: self.order,
        };
        let start = after.map(|PageStart { key, inclusive }| key.to_page_start(*inclusive));
        let mut rows = poison::list(tx, candidates, start.as_ref(), limit).await?;
        rows.sort_by_cached_key(|(key, _)| PoisonCursor::new(key, self.order));
        rows.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        Ok(rows)
    }
}

impl listing::PagedList for PoisonListing {
    type Row = (CandidateKey, DecodedRow<PoisonRow>);
    type Line = PoisonRow;
    type Key = PoisonCursor;

    fn kind(&self) -> &'static ReportKind<InService<PoisonRow>> {
        &KIND
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<PoisonCursor>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<Self::Row>> {
        let (rows, suspect_ids) = self.fetch_with_suspects(tx, after, limit).await?;

        let messages = &self.filter.messages;
        let now = tx.now();
        let Obstacles {
            stalled,
            paused,
            broker_outage,
        } = read_obstacles(tx, &rows).await?;
        let readable: Vec<&WorkRow> = rows.iter().filter_map(|(_, row)| row.as_read()).collect();
        if let Some(row) = readable.iter().find(|row| row.is_losing_messages(tx.now())) {
            self.broker_fault = row.broker_fault();
        }
        let mut retry_ends = retry_ends::fetch(tx, &readable).await?;
        for table in WorkTable::ALL {
            let limit = retry_ends.limits.of(table);
            retry_ends
                .limits
                .set(table, limit.overridden_by(self.max_attempts));
        }
        let needs_verdicts = columns.needs(ColumnLookup::Verdict)
            || !messages.classes.is_empty()
            || self.by_signature;
        let mut judgements = judge_rows(tx, messages, needs_verdicts, &readable)
            .await?
            .into_iter();

        let ids = readable.iter().map(|row| row.message_id);
        let contents = PageContents::fetch(tx, columns, [], ids).await?;

        let mut page = Vec::new();
        for (key, row) in rows {
            let row_key = RowKey {
                table: key.table,
                message_id: key.message_id,
            };
            let is_stuck = stalled.contains(&row_key);
            let is_paused = paused.contains(&row_key);
            let awaits_broker = broker_outage.is_some()
                && row.as_read().is_some_and(|row| row.may_await_broker(now));
            if awaits_broker {
                self.broker_outage.clone_from(&broker_outage);
            }

            let can_be_dead_lettered = !is_stuck && !is_paused && !awaits_broker;
            let candidate = row.map(|work| PoisonRow {
                state: work.state(now),
                is_stuck,
                is_paused,
                is_crash_suspect: suspect_ids.contains(&work.message_id),
                now,
                awaits_broker,
                retry_end: retry_ends.of(&work),
                dead_lettered_in: if can_be_dead_lettered {
                    time_to_dead_letter(&work, retry_ends.of(&work).limit, now)
                } else {
                    None
                },
                contents: contents.of(work.message_id),
                judged: judgements.next().unwrap_or_default(),
                work,
            });
            page.push((key, candidate));
        }
        Ok(page)
    }

    fn matches_filter(&self, (_, candidate): &Self::Row) -> bool {
        match candidate {
            DecodedRow::Read(PoisonRow { work, judged, .. }) => {
                self.filter
                    .messages
                    .admits(work.error.as_deref(), judged.judgement.as_ref())
                    && (!self.by_signature || judged.is_repeating)
            }
            DecodedRow::Unreadable(_) => {
                !self.filter.messages.has_client_side_conditions() && !self.by_signature
            }
        }
    }

    fn key(&self, (key, _): &Self::Row) -> PoisonCursor {
        PoisonCursor::new(key, self.order)
    }

    fn matches_sort_order(&self, cursor: &PoisonCursor) -> bool {
        cursor.order() == self.order
    }

    fn known_cells(&self, (key, _): &Self::Row) -> Vec<(&'static str, Cell)> {
        vec![
            ("table", key.table.name().into()),
            ("created_at", key.created_at.into()),
        ]
    }

    fn on_row_shown(&mut self, (_, candidate): &Self::Row) {
        self.shown.add(candidate.as_read());
    }

    fn headline(&self) -> Option<String> {
        let crash = self.suspects.summarize().map(|it| as_sentence(&it));
        let sentences = Vec::from_iter(crash.into_iter().chain(self.shown.describe()));
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    fn partial_headline(&self) -> Option<String> {
        self.shown.describe_as_minimum()
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = self.filter.messages.local_time_notes();
        notes.extend(self.hidden_note.clone());
        if !self.suspects.queued.is_empty() {
            notes.push(self.suspects.describe_other_cause());
        }
        notes.extend(self.shown.describe_open_end());
        notes.extend(self.shown.describe_overtaking());
        if let Some(outage) = &self.broker_outage {
            notes.push(format!(
                "The unsent messages haven't failed. {}",
                outage.explain()
            ));
        }
        notes.extend(self.broker_fault.map(BrokerFault::describe_alarm));
        notes
    }

    fn next_steps(&self, (key, _): &Self::Row, service: &str) -> Vec<NextStep> {
        let id = key.message_id;
        let mut steps = vec![
            (command!("message show {id}"), "look at the first one"),
            (command!("stream blocked {id}"), "see what its stream needs"),
        ];
        let purpose = match self.suspects.queued.len() {
            1 => Some("take it out of the queue"),
            2..=MAX_SUGGESTED_IDS => Some("take them out, then replay them one by one"),
            _ => None,
        };
        if let Some(purpose) = purpose {
            steps.insert(0, (self.suspects.promote(), purpose));
        }
        // Messages are being lost, so this can't wait for another screen.
        if self.broker_fault.is_some() {
            steps.insert(0, (command!("{}", park_rejected()), PARK_PURPOSE));
        }

        steps
            .into_iter()
            .map(|(command, purpose)| NextStep::new(&command.for_service(service), purpose))
            .collect()
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.filter.messages.note_when_nothing_found()
    }

    fn to_line(&self, (_, candidate): Self::Row) -> DecodedRow<PoisonRow> {
        candidate
    }
}

/// What keeps candidates from running, other than their own failures.
#[derive(Default)]
struct Obstacles {
    /// The rows that are due, but that no instance will claim or finish. They are never
    /// dead-lettered, because the service dead-letters only what it claims.
    stalled: BTreeSet<RowKey>,
    /// The rows that a circuit breaker has paused, and may pause again.
    paused: BTreeSet<RowKey>,
    broker_outage: Option<BrokerOutage>,
}

async fn read_obstacles(
    tx: &mut ReadTx<'_>,
    rows: &[poison::PoisonCandidate],
) -> Result<Obstacles> {
    let now = tx.now();
    let readable = rows.iter().filter_map(|(_, row)| row.as_read());
    let has_pause = pauses::is_any_active(tx).await?;
    let waiting_ids: Vec<Uuid> = readable
        .clone()
        .filter(|row| has_pause || row.state(now) == WorkState::Waiting)
        .map(|row| row.message_id)
        .collect();
    let has_unsent = readable.clone().any(|row| row.may_await_broker(now));
    if waiting_ids.is_empty() && !has_unsent {
        return Ok(Obstacles::default());
    }

    let mut circumstances = streams::fetch_circumstances(tx).await?;
    if has_unsent {
        delays::try_to_look_for_outage(tx, &mut circumstances).await?;
    }

    let mut stalled = BTreeSet::new();
    let mut paused = BTreeSet::new();
    for (key, facts) in streams::fetch_rows_with_context(tx, &waiting_ids, None).await? {
        let DecodedRow::Read(facts) = facts else {
            continue;
        };
        if facts.wait.is_paused() {
            paused.insert(key);
        } else if facts.row.state(now) == WorkState::Waiting
            && diagnose_row(&facts, &circumstances).is_stalled()
        {
            stalled.insert(key);
        }
    }
    Ok(Obstacles {
        stalled,
        paused,
        broker_outage: circumstances.broker_outage,
    })
}

/// Estimates the shortest time until the service dead-letters the row, if it keeps failing.
fn time_to_dead_letter(row: &WorkRow, limit: AttemptLimit, now: Instant) -> Option<Duration> {
    // A row that was never tried may well succeed.
    if row.tries() == 0 {
        return None;
    }

    match row.state(now) {
        WorkState::Waiting | WorkState::Retrying | WorkState::Scheduled => {
            time_until_dead_lettered(
                row.retry_counter(),
                row.tries(),
                limit.max()?,
                row.scheduled_for,
                now,
            )
        }
        // The fate of a leased row is unknown until its worker reports.
        _ => None,
    }
}

fn failure_reason(row: &WorkRow) -> Option<String> {
    row.failure_reason.map(|reason| reason.to_string())
}

pub static KIND: ReportKind<InService<PoisonRow>> = ReportKind {
    name: "poison-candidates",
    version: 1,
    doc: "One unprocessed work row with many attempts",
    columns: &fields!(|row| {
        InService::SERVICE,
        /// the message (event_work_id of a perspective event)
        [locates_payload(PayloadSource::Service)] message_id: row.work.message_id,
        /// outbox, inbox or perspective
        table: row.work.table.name(),
        MESSAGE_TYPE: row.work.subject_name(),
        /// the count used for sorting and dead-lettering: attempts, or failures for a projection
        [table_only] tries: row.work.tries(),
        /// number of times it has been claimed
        attempts: row.work.attempts,
        /// failures of a perspective event; null if the service doesn't count them
        failures: row.work.failures,
        /// whether a failure was ever reported (Failed bit)
        failed: row.work.status.is_failed(),
        /// whether it may be crashing the service
        crash_suspect: row.is_crash_suspect,
        /// the latest failure reason; new rows also start as unknown
        failure_reason: failure_reason(&row.work),
        /// waiting, leased, retrying, scheduled, parked or coalescing
        state: row.state.name(),
        /// earliest time it can be claimed; infinity if parked
        [future_time] scheduled_for: row.work.scheduled_for,
        /// minimum time until the service dead-letters it and later messages run without it; null
        /// if it is parked, leased or coalescing, was never attempted, will never be claimed, or
        /// has no known limit
        dies_in: row.dies_in(),
        /// the error signature
        signature: signature_cell(row.work.error.as_deref()),
        /// the latest error, truncated to 4,000 characters
        error: error_cell(row.work.error.as_deref()),
        /// when it was stored
        created_at: row.work.created_at,
        /// the stream
        stream_id: row.work.stream_id,
        /// the destination of an outbox row
        destination: row.work.destination,
        /// the handler of an inbox row
        handler_name: row.work.handler_name,
        /// perspective name, for perspective events
        perspective_name: row.work.perspective_name,
        /// the instance that holds or last held the lease
        instance_id: row.work.instance_id,
        /// when the lease expires
        [future_time] lease_expiry: row.work.lease_expiry,
        /// the at-most-once schedule it belongs to
        at_most_once: row.work.at_most_once_schedule,
        VERDICT: verdict_cell(row.judged.judgement.as_ref()),
        RULE: rule_cell(row.judged.judgement.as_ref()),
        ATTEMPTS_USED_UP: attempts_used_up_cell(row.judged.judgement.as_ref()),
        CAUSE: cause_cell(row.judged.judgement.as_ref()),
        TENANT: row.contents.tenant,
        TYPE: type_cell(row.work.subject_name()),
        HEADLINE: headline_cell(row.work.error.as_deref()),
        EVENT_ID: row.contents.event_id,
        EVENT_TYPE: type_cell(row.contents.event_type.as_deref()),
    }),
    id: "message_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
