//! Evaluates the parts of a filter that SQL cannot: signatures and verdicts.
//!
//! Rows with the same error, reason, attempts and type form a case. Each case is judged once, and
//! the keys of the matching cases are passed to `passing*.sql`, so lists, counts and changes agree.
//! If other incarnations of a message change a row's verdict, that row is passed as an exception:
//! the case key followed by the row's key.

mod case_judge;

use std::collections::{BTreeMap, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use self::case_judge::CaseJudge;
use super::FilterContext;
use super::row_verdicts::{OccurrenceRow, fetch_past_failures};
use crate::base::instant::Instant;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::judgement::{ErrorClass, FailureCase, VerdictProspects};
use crate::domain::signature::ErrorSignature;
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::Statement;
use crate::store::service::filters;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, on_work_rows};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    DEAD_LETTERS = [FILTERED_DEAD_LETTERS, include_str!("dead_letters.sql")],
        needs: ["wh_dead_letters"];

    // Lists the dead letters of the given cases, with their case keys, so that each can be judged
    // by its message's history.
    WHICH_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, "
        SELECT concat(md5(error_start(d.error_text)), ' ', d.failure_reason, ' ',
                      d.attempts_when_dlq, ' ',
                      coalesce(d.perspective_name, d.message_type)) AS key,
               d.dead_letter_id AS id, d.source_table, d.source_id AS message_id
        FROM passing AS d"],
        needs: ["wh_dead_letters"];

    // Lists dead letters that belong to a schedule, with their case keys. The caller checks their
    // metadata for an at-most-once guarantee. Occurrences only go through the outbox.
    ONCE_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, "
        SELECT concat(md5(error_start(d.error_text)), ' ', d.failure_reason, ' ',
                      d.attempts_when_dlq, ' ',
                      coalesce(d.perspective_name, d.message_type)) AS key,
               d.dead_letter_id AS id, d.source_table,
               jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
        FROM passing AS d
        WHERE d.source_table = 'wh_outbox'
          AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'"],
        needs: ["wh_dead_letters"];

    WORK_ROWS = on_work_rows(include_str!("work_rows.sql"));

    // Lists one work table's schedule occurrences that are parked forever, with their case keys.
    // The caller checks their metadata for an at-most-once guarantee.
    ONCE_WORK_ROWS = on_work_rows("
        SELECT concat(md5(error_start(p.error)), ' ', p.failure_reason, ' ', p.tries, ' ',
                      coalesce(p.message_type, p.perspective_name)) AS key,
               p.message_id AS id, p.source_table, p.metadata
        FROM passing AS p
        WHERE p.scheduled_for = 'infinity' AND p.metadata::text ILIKE '%scheduleid%'");

    // Lists one work table's rows of the given cases, with their case keys, so that each can be
    // judged by its message's history.
    WHICH_WORK_ROWS = on_work_rows("
        SELECT concat(md5(error_start(p.error)), ' ', p.failure_reason, ' ', p.tries, ' ',
                      coalesce(p.message_type, p.perspective_name)) AS key,
               p.message_id AS id, p.source_table, p.message_id
        FROM passing AS p");
}

/// How many messages to look up per query for earlier failures.
const BATCH_SIZE: usize = 2_000;

/// The keys of the matching cases and their exceptions. `None` admits every case.
#[derive(Clone, Debug, Default)]
pub struct AdmittedCases(pub(in crate::store) Option<Vec<String>>);

impl AdmittedCases {
    /// Admits every case. Lists use this, because they judge each page themselves.
    pub(in crate::store) const ANY: Self = Self(None);
}

/// Row counts by signature and class.
pub type VerdictCounts = BTreeMap<Option<ErrorSignature>, BTreeMap<ErrorClass, i64>>;

/// How the verdicts of the rows are counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum VerdictCounting {
    #[default]
    Skip,
    Exact,
}

#[derive(FromRow)]
struct CaseRow {
    #[sqlx(try_from = "LossyText")]
    key: String,
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    failure_reason: Option<i32>,
    attempts: Option<i32>,
    #[sqlx(try_from = "LossyText")]
    message_type: Option<String>,
    count: i64,
}

/// When an error text first appeared in a generation.
#[derive(FromRow)]
pub(in crate::store) struct ErrorSighting {
    pub hash: Option<i64>,
    pub generation: String,
    pub first_at: Instant,
}

#[derive(FromRow)]
struct DeadLetterCaseRow {
    #[sqlx(flatten)]
    case: CaseRow,
    #[sqlx(flatten)]
    sighting: ErrorSighting,
}

impl CaseRow {
    fn case(&self, is_dead_lettered: bool, now: Instant) -> FailureCase<'_> {
        FailureCase {
            message_type: self.message_type.as_deref(),
            reason: self.failure_reason.map(FailureReason::from_i32),
            attempts: self.attempts,
            is_dead_lettered,
            ..FailureCase::from_error(self.error.as_deref(), now)
        }
    }
}

/// A different verdict for some rows of a case, because of earlier incarnations or an at-most-once
/// guarantee.
#[derive(Clone, Copy)]
struct VerdictException {
    signature: Option<ErrorSignature>,
    /// How many additional tries with the same error change the verdict.
    extra_tries: i64,
    verdict: Option<ErrorClass>,
    changed_verdict: Option<ErrorClass>,
}

impl VerdictException {
    /// Whether the exception changes the result of the filter.
    fn changes_match(&self, filter: &MessageFilter) -> bool {
        filter.classes.admits(self.verdict) != filter.classes.admits(self.changed_verdict)
    }
}

/// The key of a row that is an exception to its case.
fn exception_key(case: &str, table: &str, id: Uuid) -> String {
    format!("{case} {table} {id}")
}

#[derive(FromRow)]
struct CaseMember {
    #[sqlx(try_from = "LossyText")]
    key: String,
    id: Uuid,
    source_table: String,
    message_id: Uuid,
}

#[derive(FromRow)]
struct ScheduledCaseRow {
    #[sqlx(try_from = "LossyText")]
    key: String,
    source_table: String,
    #[sqlx(flatten)]
    occurrence: OccurrenceRow,
}

#[derive(Default)]
struct JudgedCases {
    keys: Vec<String>,
    /// Cases whose verdict differs for messages that were dead-lettered with the same error before.
    repeated: HashMap<String, VerdictException>,
    /// Cases whose verdict differs for at-most-once rows.
    once: HashMap<String, VerdictException>,
    verdicts: VerdictCounts,
}

impl JudgedCases {
    fn add_case(
        &mut self,
        row: &CaseRow,
        prospects: VerdictProspects,
        options: &JudgingOptions<'_>,
    ) {
        let VerdictProspects {
            signature,
            class: verdict,
            if_at_most_once: if_once,
            if_repeated,
        } = prospects;

        let filter = options.filter;
        if let Some(verdict) = verdict {
            *self
                .verdicts
                .entry(signature)
                .or_default()
                .entry(verdict)
                .or_default() += row.count;
        }

        let exception = |extra_tries, changed_verdict| VerdictException {
            signature,
            extra_tries,
            verdict,
            changed_verdict,
        };
        if if_once != verdict {
            self.once.insert(row.key.clone(), exception(0, if_once));
        }
        if let Some((extra_tries, changed_verdict)) = if_repeated
            && changed_verdict != verdict
        {
            self.repeated
                .insert(row.key.clone(), exception(extra_tries, changed_verdict));
        }

        if filter.has_client_side_conditions() && filter.classes.admits(verdict) {
            self.keys.push(row.key.clone());
        }
    }

    fn admitted(&self, filter: &MessageFilter) -> AdmittedCases {
        if filter.has_client_side_conditions() {
            AdmittedCases(Some(self.keys.clone()))
        } else {
            AdmittedCases::ANY
        }
    }

    /// Gives one row the exception's verdict instead of that of its case.
    fn apply_exception(
        &mut self,
        exception: VerdictException,
        row: String,
        filter: &MessageFilter,
    ) {
        if exception.changes_match(filter) {
            self.keys.push(row);
        }

        let counts = self.verdicts.entry(exception.signature).or_default();
        if let Some(verdict) = exception.verdict {
            *counts.entry(verdict).or_default() -= 1;
        }
        if let Some(verdict) = exception.changed_verdict {
            *counts.entry(verdict).or_default() += 1;
        }
    }
}

/// The filter that cases are judged by, and the kind of rows that they consist of.
struct JudgingOptions<'f> {
    filter: &'f MessageFilter,
    counting: VerdictCounting,
    /// Whether the rows are dead letters rather than work rows.
    is_dead_lettered: bool,
}

impl JudgingOptions<'_> {
    /// Whether every case has to be judged.
    fn needs_verdicts(&self) -> bool {
        self.counting == VerdictCounting::Exact || !self.filter.classes.is_empty()
    }
}

/// Judges the dead letters that pass the rest of the filter, and counts their verdicts.
///
/// `on_error` gets each error text that was read, with its signature.
pub(in crate::store) async fn judge_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    counting: VerdictCounting,
    mut on_error: impl FnMut(Option<&str>, Option<ErrorSignature>, ErrorSighting),
) -> Result<(AdmittedCases, VerdictCounts)> {
    let context = FilterContext::from_tx(tx);
    let query =
        |sql, keys: AdmittedCases| filters::bind_dead_letter_filter(sql, filter, &keys, context);
    let options = JudgingOptions {
        filter: &filter.messages,
        counting,
        is_dead_lettered: true,
    };

    let mut judge = CaseJudge::new(&options, tx.now());
    let needs_keys = options.needs_verdicts() || filter.messages.has_client_side_conditions();
    let cases = query(DEAD_LETTERS, AdmittedCases::ANY).bind(needs_keys);
    tx.for_each_row("read the errors", cases, |row: DeadLetterCaseRow| {
        let signature = judge.add(&row.case);
        on_error(row.case.error.as_deref(), signature, row.sighting);
    })
    .await?;

    let mut judged = judge.judged;
    let members = |keys| query(WHICH_DEAD_LETTERS, keys);
    let scheduled = query(ONCE_DEAD_LETTERS, AdmittedCases::ANY);
    apply_exceptions(tx, &options, members, scheduled, &mut judged).await?;
    Ok((judged.admitted(&filter.messages), judged.verdicts))
}

/// Finds the cases of dead letters that pass the conditions on signatures and verdicts.
pub(in crate::store) async fn admitted_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<AdmittedCases> {
    super::require_evaluable(tx, filter)?;
    if !filter.messages.has_client_side_conditions() {
        return Ok(AdmittedCases::ANY);
    }

    let (admitted, _) = judge_dead_letters(tx, filter, VerdictCounting::Skip, |_, _, _| {}).await?;
    Ok(admitted)
}

/// Finds the cases of work rows that pass the conditions on signatures and verdicts.
pub(in crate::store) async fn admitted_work_rows(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
) -> Result<AdmittedCases> {
    if !filter.messages.has_client_side_conditions() {
        return Ok(AdmittedCases::ANY);
    }

    let (admitted, _) = judge_work_rows(tx, filter, VerdictCounting::Skip).await?;
    Ok(admitted)
}

/// Like [`judge_dead_letters`], for work rows.
pub(in crate::store) async fn judge_work_rows(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    counting: VerdictCounting,
) -> Result<(AdmittedCases, VerdictCounts)> {
    let now = tx.now();
    let cutoff = partial_reads::scan_cutoff(tx, TablePart::Outbox);
    let query = |sql, keys: AdmittedCases| {
        filters::bind_work_filter_with_cutoff(sql, filter, &keys, now, cutoff)
    };
    let options = JudgingOptions {
        filter: &filter.messages,
        counting,
        is_dead_lettered: false,
    };

    let mut judge = CaseJudge::new(&options, now);
    let cases = query(WORK_ROWS, AdmittedCases::ANY);
    tx.for_each_row("read the errors", cases, |row: CaseRow| {
        judge.add(&row);
    })
    .await?;

    let mut judged = judge.judged;
    let members = |keys| query(WHICH_WORK_ROWS, keys);
    let scheduled = query(ONCE_WORK_ROWS, AdmittedCases::ANY);
    apply_exceptions(tx, &options, members, scheduled, &mut judged).await?;
    Ok((judged.admitted(&filter.messages), judged.verdicts))
}

/// Judges the rows that may be exceptions to their cases.
///
/// `members` lists the rows of some cases, and `scheduled` the rows that belong to a schedule.
async fn apply_exceptions(
    tx: &mut ReadTx<'_>,
    options: &JudgingOptions<'_>,
    members: impl FnOnce(AdmittedCases) -> Statement,
    scheduled: Statement,
    judged: &mut JudgedCases,
) -> Result<()> {
    if !judged.repeated.is_empty() {
        let keys = AdmittedCases(Some(judged.repeated.keys().cloned().collect()));
        apply_repeat_exceptions(tx, options, members(keys), judged).await?;
    }

    let counts_verdicts = options.counting != VerdictCounting::Skip;
    judged
        .once
        .retain(|_, exception| counts_verdicts || exception.changes_match(options.filter));
    if !judged.once.is_empty() {
        apply_once_exceptions(tx, options, scheduled, judged).await?;
    }
    Ok(())
}

/// Changes the verdict of rows whose message has failed with the same error often enough before.
async fn apply_repeat_exceptions(
    tx: &mut ReadTx<'_>,
    options: &JudgingOptions<'_>,
    members: Statement,
    judged: &mut JudgedCases,
) -> Result<()> {
    let rows: Vec<CaseMember> = tx
        .fetch_all("find the rows with repeated errors", members)
        .await?;
    for batch in rows.chunks(BATCH_SIZE) {
        let messages: Vec<Uuid> = batch.iter().map(|row| row.message_id).collect();
        let past_failures = fetch_past_failures(tx, &messages).await?;

        for row in batch {
            let Some(&exception) = judged.repeated.get(&row.key) else {
                continue;
            };

            let own_dead_letter = options.is_dead_lettered.then_some(row.id);
            let earlier_tries = past_failures.earlier_tries(
                &row.source_table,
                row.message_id,
                own_dead_letter,
                exception.signature,
            );
            if earlier_tries >= exception.extra_tries {
                let key = exception_key(&row.key, &row.source_table, row.id);
                judged.apply_exception(exception, key, options.filter);
            }
        }
    }
    Ok(())
}

/// Changes the verdict of rows that must run at most once.
async fn apply_once_exceptions(
    tx: &mut ReadTx<'_>,
    options: &JudgingOptions<'_>,
    scheduled: Statement,
    judged: &mut JudgedCases,
) -> Result<()> {
    // Few rows belong to a schedule, whereas there may be as many cases as rows. So the keys are
    // compared here.
    let rows: Vec<ScheduledCaseRow> = tx
        .fetch_all("check for messages that must run only once", scheduled)
        .await?;
    for row in rows {
        if row.occurrence.runs_once()
            && let Some(&exception) = judged.once.get(&row.key)
        {
            let key = exception_key(&row.key, &row.source_table, row.occurrence.id);
            judged.apply_exception(exception, key, options.filter);
        }
    }
    Ok(())
}
