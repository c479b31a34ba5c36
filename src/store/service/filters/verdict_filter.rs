//! Evaluates the parts of a filter that SQL cannot: signatures and verdicts.
//!
//! Rows with the same error, reason, attempts and type form a case. Each case is judged once, and
//! the keys of the matching cases are passed to `passing*.sql`, so lists, counts and changes agree.
//! If other incarnations of a message change a row's verdict, that row is passed as an exception:
//! the case key followed by the row's key.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use super::FilterContext;
use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::judgement::{FailureCase, Judge, Judgement, Verdict, VerdictProspects};
use crate::domain::message::at_most_once_schedule;
use crate::domain::signature::{ErrorSignature, ErrorTemplateCache, signature};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::lenient::{DeepJson, LossyText};
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters::ERROR_TEXT_LENGTH;
use crate::store::service::dead_letters::replay_facts::FORMER_DEATHS;
use crate::store::service::filters;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, on_work_rows};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    DEAD_LETTERS = [FILTERED_DEAD_LETTERS, include_str!("verdict_filter/dead_letters.sql")],
        needs: ["wh_dead_letters"];

    // Lists the dead letters of the given cases, with their case keys, so that each can be judged
    // by its message's history.
    WHICH_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, "
        SELECT concat(md5(left(d.error_text, 4000)), ' ', d.failure_reason, ' ',
                      d.attempts_when_dlq, ' ',
                      coalesce(d.perspective_name, d.message_type)) AS key,
               d.dead_letter_id AS id, d.source_table, d.source_id AS message_id
        FROM passing AS d"],
        needs: ["wh_dead_letters"];

    // Lists dead letters that belong to a schedule, with their case keys. The caller checks their
    // metadata for an at-most-once guarantee. Occurrences only go through the outbox.
    ONCE_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, "
        SELECT concat(md5(left(d.error_text, 4000)), ' ', d.failure_reason, ' ',
                      d.attempts_when_dlq, ' ',
                      coalesce(d.perspective_name, d.message_type)) AS key,
               d.dead_letter_id AS id, d.source_table,
               jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
        FROM passing AS d
        WHERE d.source_table = 'wh_outbox'
          AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'"],
        needs: ["wh_dead_letters"];

    WORK_ROWS = on_work_rows(include_str!("verdict_filter/work_rows.sql"));

    // Lists one work table's schedule occurrences that are parked forever, with their case keys.
    // The caller checks their metadata for an at-most-once guarantee.
    ONCE_WORK_ROWS = on_work_rows("
        SELECT concat(md5(left(p.error, 4000)), ' ', p.failure_reason, ' ', p.tries, ' ',
                      coalesce(p.message_type, p.perspective_name)) AS key,
               p.message_id AS id, p.source_table, p.metadata
        FROM passing AS p
        WHERE p.scheduled_for = 'infinity' AND p.metadata::text ILIKE '%scheduleid%'");

    // Lists one work table's rows of the given cases, with their case keys, so that each can be
    // judged by its message's history.
    WHICH_WORK_ROWS = on_work_rows("
        SELECT concat(md5(left(p.error, 4000)), ' ', p.failure_reason, ' ', p.tries, ' ',
                      coalesce(p.message_type, p.perspective_name)) AS key,
               p.message_id AS id, p.source_table, p.message_id
        FROM passing AS p");

    // Reads the dead letters of some messages. The source tables are listed because the index
    // starts with that column.
    // $1 messages
    PAST_FAILURES = ["
        SELECT d.source_table, d.source_id AS message_id, d.dead_letter_id,
               left(d.error_text, 4000) AS error_text,
               d.attempts_when_dlq AS attempts
        FROM wh_dead_letters AS d
        WHERE d.source_id = ANY ($1)
          AND d.source_table = ANY ('{wh_outbox,wh_inbox,wh_perspective_events,broker}')"],
        needs: ["wh_dead_letters"];

    // Finds which of these dead letters belong to a schedule. The caller checks their metadata for
    // an at-most-once guarantee.
    // $1 ids
    SCHEDULES = ["
        SELECT d.dead_letter_id AS id,
               jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($1)
          AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'"],
        needs: ["wh_dead_letters"];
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

/// Row counts by signature and verdict.
pub type VerdictCounts = BTreeMap<Option<ErrorSignature>, BTreeMap<Verdict, i64>>;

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
    verdict: Option<Verdict>,
    changed_verdict: Option<Verdict>,
}

impl VerdictException {
    /// Whether the exception changes the result of the filter.
    fn changes_match(&self, filter: &MessageFilter) -> bool {
        filter.admits_verdict(self.verdict) != filter.admits_verdict(self.changed_verdict)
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

/// A row that belongs to a schedule.
#[derive(FromRow)]
struct OccurrenceRow {
    id: Uuid,
    metadata: DeepJson,
}

impl OccurrenceRow {
    fn runs_once(&self) -> bool {
        at_most_once_schedule(&self.metadata.0).is_some()
    }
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
        row: CaseRow,
        prospects: VerdictProspects,
        options: &JudgingOptions<'_>,
    ) {
        let VerdictProspects {
            signature,
            verdict,
            if_at_most_once: if_once,
            if_repeated,
        } = prospects;

        let filter = options.filter;
        if !filter.admits_signature(signature) {
            return;
        }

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

        if filter.has_client_side_conditions() && filter.admits_verdict(verdict) {
            self.keys.push(row.key);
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
    /// Whether the verdicts are counted as well.
    count_verdicts: bool,
    /// Whether the rows are dead letters rather than work rows.
    is_dead_lettered: bool,
}

impl JudgingOptions<'_> {
    fn needs_verdicts(&self) -> bool {
        self.count_verdicts || !self.filter.verdicts.is_empty()
    }
}

/// Judges the dead letters that pass the rest of the filter. With `count_verdicts`, it also counts
/// the verdicts.
pub(in crate::store) async fn judge_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    count_verdicts: bool,
) -> Result<(AdmittedCases, VerdictCounts)> {
    let context = FilterContext::from_tx(tx);
    let query =
        |sql, keys: AdmittedCases| filters::bind_dead_letter_filter(sql, filter, &keys, context);
    let options = JudgingOptions {
        filter: &filter.messages,
        count_verdicts,
        is_dead_lettered: true,
    };

    let cases = query(DEAD_LETTERS, AdmittedCases::ANY);
    let members = |keys| query(WHICH_DEAD_LETTERS, keys);
    let scheduled = query(ONCE_DEAD_LETTERS, AdmittedCases::ANY);
    let judged = judge_all(tx, &options, cases, members, scheduled).await?;
    Ok((judged.admitted(&filter.messages), judged.verdicts))
}

/// Like [`judge_dead_letters`], without counting the verdicts.
pub(in crate::store) async fn admitted_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<AdmittedCases> {
    let count_verdicts = false;
    let (admitted, _) = judge_dead_letters(tx, filter, count_verdicts).await?;
    Ok(admitted)
}

/// Judges the work rows that pass the rest of the filter.
pub(in crate::store) async fn admitted_work_rows(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
) -> Result<AdmittedCases> {
    let now = tx.now();
    let cutoff = partial_reads::scan_cutoff(tx, TablePart::Outbox);
    let query = |sql, keys: AdmittedCases| {
        filters::bind_work_filter_with_cutoff(sql, filter, &keys, now, cutoff)
    };
    let options = JudgingOptions {
        filter: &filter.messages,
        count_verdicts: false,
        is_dead_lettered: false,
    };

    let cases = query(WORK_ROWS, AdmittedCases::ANY);
    let members = |keys| query(WHICH_WORK_ROWS, keys);
    let scheduled = query(ONCE_WORK_ROWS, AdmittedCases::ANY);
    let judged = judge_all(tx, &options, cases, members, scheduled).await?;
    Ok(judged.admitted(&filter.messages))
}

/// Judges the cases, and then the rows that may be exceptions to them.
///
/// `cases` lists the cases, `members` the rows of some cases, and `scheduled` the rows that belong
/// to a schedule.
async fn judge_all(
    tx: &mut ReadTx<'_>,
    options: &JudgingOptions<'_>,
    cases: Statement,
    members: impl FnOnce(AdmittedCases) -> Statement,
    scheduled: Statement,
) -> Result<JudgedCases> {
    if !options.filter.has_client_side_conditions() && !options.count_verdicts {
        return Ok(JudgedCases::default());
    }

    let mut judged = judge_cases(tx, options, cases).await?;

    if !judged.repeated.is_empty() {
        let keys = AdmittedCases(Some(judged.repeated.keys().cloned().collect()));
        apply_repeat_exceptions(tx, options, members(keys), &mut judged).await?;
    }

    judged
        .once
        .retain(|_, exception| options.count_verdicts || exception.changes_match(options.filter));
    if !judged.once.is_empty() {
        apply_once_exceptions(tx, options, scheduled, &mut judged).await?;
    }

    Ok(judged)
}

async fn judge_cases(
    tx: &mut ReadTx<'_>,
    options: &JudgingOptions<'_>,
    cases: Statement,
) -> Result<JudgedCases> {
    let now = tx.now();
    let judge = &options.filter.judge;
    let mut cache = ErrorTemplateCache::default();
    let mut judged = JudgedCases::default();

    tx.for_each_row("read the errors", cases, |row: CaseRow| {
        let error = row.error.as_deref().unwrap_or_default();
        let context = (
            row.failure_reason,
            row.attempts,
            row.message_type.clone(),
            judge.evaluate_text_conditions(error),
        );
        let prospects = cache.get_or_insert_with(error, context, || {
            if options.needs_verdicts() {
                judge.prospects(&row.case(options.is_dead_lettered, now))
            } else {
                VerdictProspects {
                    signature: signature(error),
                    ..VerdictProspects::default()
                }
            }
        });
        judged.add_case(row, prospects, options);
    })
    .await?;

    Ok(judged)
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

#[derive(FromRow)]
struct PastFailureRow {
    source_table: Option<String>,
    message_id: Uuid,
    dead_letter_id: Option<Uuid>,
    #[sqlx(try_from = "LossyText")]
    error_text: Option<String>,
    attempts: Option<i32>,
}

/// The known earlier dead-letterings of messages. They come from dead letters, and from the audit
/// log of replayed dead letters that the service has since deleted.
#[derive(Debug, Default)]
pub struct PastFailures(HashMap<Uuid, Vec<PastFailure>>);

#[derive(Debug)]
struct PastFailure {
    table: String,
    dead_letter_id: Option<Uuid>,
    signature: Option<ErrorSignature>,
    tries: i64,
}

impl PastFailures {
    /// Counts a message's tries in incarnations from the same table that ended with this signature,
    /// excluding the dead letter `excluded`.
    pub fn earlier_tries(
        &self,
        table: &str,
        message_id: Uuid,
        excluded: Option<Uuid>,
        signature: Option<ErrorSignature>,
    ) -> i64 {
        self.0
            .get(&message_id)
            .into_iter()
            .flatten()
            .filter(|failure| {
                failure.table == table && (excluded.is_none() || failure.dead_letter_id != excluded)
            })
            .filter(|failure| signature.is_some() && failure.signature == signature)
            .map(|failure| failure.tries)
            .sum()
    }
}

/// Reads the existing and deleted dead letters of these messages.
pub async fn fetch_past_failures(tx: &mut ReadTx<'_>, messages: &[Uuid]) -> Result<PastFailures> {
    let mut past_failures = PastFailures::default();
    if messages.is_empty() || !tx.capabilities().has_dead_letters() {
        return Ok(past_failures);
    }

    let error_context = "check for earlier dead letters";
    let existing = statement(PAST_FAILURES).bind(messages);
    let deleted = if tx.capabilities().operations_readable {
        statement(FORMER_DEATHS)
            .bind(messages)
            .bind(tx.service())
            .bind(ERROR_TEXT_LENGTH)
    } else {
        statement(NOTHING)
    };

    for rows in tx.batch(error_context, [existing, deleted]).await? {
        for row in read::<PastFailureRow>(error_context, &rows)? {
            let failure = PastFailure {
                table: row.source_table.unwrap_or_default(),
                dead_letter_id: row.dead_letter_id,
                signature: row.error_text.as_deref().and_then(signature),
                tries: i64::from(row.attempts.unwrap_or(1).max(1)),
            };
            past_failures
                .0
                .entry(row.message_id)
                .or_default()
                .push(failure);
        }
    }

    Ok(past_failures)
}

/// A row that is judged individually.
#[derive(Clone, Debug)]
pub struct JudgedRow<'r> {
    /// The row's own facts. [`judge`] adds those of other incarnations.
    pub case: FailureCase<'r>,
    /// The work table, or the source table of a dead letter.
    pub table: &'r str,
    pub message_id: Uuid,
    pub dead_letter_id: Option<Uuid>,
}

impl<'r> JudgedRow<'r> {
    pub fn from_dead_letter(letter: &'r DeadLetter, tx: &ReadTx<'_>) -> Self {
        Self {
            case: FailureCase {
                message_type: letter
                    .perspective_name
                    .as_deref()
                    .or(Some(&letter.message_type)),
                reason: Some(letter.failure_reason),
                attempts: Some(letter.attempts),
                is_dead_lettered: true,
                ..FailureCase::from_error(letter.error_text.as_deref(), tx.now())
            },
            table: &letter.source_table,
            message_id: letter.source_id,
            dead_letter_id: Some(letter.dead_letter_id),
        }
    }

    pub fn from_work_row(row: &'r WorkRow, tx: &ReadTx<'_>) -> Self {
        Self {
            case: FailureCase {
                message_type: row
                    .message_type
                    .as_deref()
                    .or(row.perspective_name.as_deref()),
                reason: row.failure_reason,
                attempts: Some(row.tries()),
                is_at_most_once: row.at_most_once_schedule.is_some() && row.is_parked(),
                ..FailureCase::from_error(row.error.as_deref(), tx.now())
            },
            table: row.table.wh_name(),
            message_id: row.message_id,
            dead_letter_id: None,
        }
    }
}

/// Marks at-most-once dead letters, checking only those whose judgement it would change.
pub async fn mark_at_most_once(
    tx: &mut ReadTx<'_>,
    judge: &Judge,
    rows: &mut [JudgedRow<'_>],
) -> Result<()> {
    let guarantee_matters = |case: &FailureCase<'_>| {
        let if_once = FailureCase {
            is_at_most_once: true,
            ..case.clone()
        };
        judge.judge(case) != judge.judge(&if_once)
    };
    let ids: Vec<Uuid> = rows
        .iter()
        .filter(|row| guarantee_matters(&row.case))
        .filter_map(|row| row.dead_letter_id)
        .collect();
    if ids.is_empty() {
        return Ok(());
    }

    let query = statement(SCHEDULES).bind(ids);
    let occurrences: Vec<OccurrenceRow> = tx
        .fetch_all("check for messages that must run only once", query)
        .await?;
    let once: BTreeSet<Uuid> = occurrences
        .iter()
        .filter(|row| row.runs_once())
        .map(|row| row.id)
        .collect();

    for row in rows {
        if row.dead_letter_id.is_some_and(|id| once.contains(&id)) {
            row.case.is_at_most_once = true;
        }
    }

    Ok(())
}

/// Judges rows in order. Other incarnations are looked up only if they could change the result.
pub async fn judge(
    tx: &mut ReadTx<'_>,
    judge: &Judge,
    rows: &mut [JudgedRow<'_>],
) -> Result<Vec<Option<Judgement>>> {
    mark_at_most_once(tx, judge, rows).await?;

    let messages: Vec<Uuid> = rows
        .iter()
        .filter(|row| judge.repeats_to_change_verdict(&row.case).is_some())
        .map(|row| row.message_id)
        .collect();
    let past_failures = fetch_past_failures(tx, &messages).await?;

    let mut judgements = Vec::new();
    for row in rows {
        row.case.earlier_attempts = past_failures.earlier_tries(
            row.table,
            row.message_id,
            row.dead_letter_id,
            row.case.signature,
        );
        judgements.push(judge.judge(&row.case));
    }
    Ok(judgements)
}
