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
use crate::domain::judgement::{Case, Judge, Judgement, Prospects, Verdict};
use crate::domain::message::at_most_once;
use crate::domain::signature::{ErrorSignature, ShapeCache, signature};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::lenient::{AnyDepth, LossyText};
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters::ERROR_TEXT;
use crate::store::service::dead_letters::replay_facts::FORMER_DEATHS;
use crate::store::service::filters;
use crate::store::service::fragments::{PASSING, on_work_rows};
use crate::store::service::partial_reads::{self, Part};

queries! {
    DEAD_LETTERS = [PASSING, include_str!("verdict_filter/dead_letters.sql")], needs: ["wh_dead_letters"];

    // Lists the dead letters of the given cases, with their case keys, so that each can be judged
    // by its message's history.
    WHICH_DEAD_LETTERS = [PASSING, "
        SELECT concat(md5(left(d.error_text, 4000)), ' ', d.failure_reason, ' ', d.attempts_when_dlq, ' ',
                      coalesce(d.perspective_name, d.message_type)) AS key,
               d.dead_letter_id AS id, d.source_table, d.source_id AS message_id
        FROM passing AS d"],
        needs: ["wh_dead_letters"];

    // Lists dead letters that belong to a schedule, with their case keys. The caller checks their
    // metadata for an at-most-once guarantee. Occurrences only go through the outbox.
    ONCE_DEAD_LETTERS = [PASSING, "
        SELECT concat(md5(left(d.error_text, 4000)), ' ', d.failure_reason, ' ', d.attempts_when_dlq, ' ',
                      coalesce(d.perspective_name, d.message_type)) AS key,
               d.dead_letter_id AS id, d.source_table, jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
        FROM passing AS d
        WHERE d.source_table = 'wh_outbox' AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'"],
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
    // starts with that column. $1 messages
    DEATHS = ["
        SELECT d.source_table, d.source_id AS message_id, d.dead_letter_id, left(d.error_text, 4000) AS error_text,
               d.attempts_when_dlq AS attempts
        FROM wh_dead_letters AS d
        WHERE d.source_id = ANY ($1) AND d.source_table = ANY ('{wh_outbox,wh_inbox,wh_perspective_events,broker}')"],
        needs: ["wh_dead_letters"];

    // Finds which of these dead letters belong to a schedule. The caller checks their metadata for
    // an at-most-once guarantee.
    // $1 ids
    SCHEDULES = ["
        SELECT d.dead_letter_id AS id, jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($1) AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'"],
        needs: ["wh_dead_letters"];
}

/// How many messages to look up per query for earlier deaths.
const BATCH_SIZE: usize = 2_000;

/// The keys of the matching cases and their exceptions. `None` admits every case.
#[derive(Clone, Debug, Default)]
pub struct Admitted(pub(in crate::store) Option<Vec<String>>);

impl Admitted {
    /// For lists, which judge each page themselves.
    pub(in crate::store) const ANY: Self = Self(None);
}

/// Row counts by signature and verdict.
pub type Verdicts = BTreeMap<Option<ErrorSignature>, BTreeMap<Verdict, i64>>;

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
    fn case(&self, dead: bool, now: Instant) -> Case<'_> {
        Case {
            message_type: self.message_type.as_deref(),
            reason: self.failure_reason.map(FailureReason::from_i32),
            attempts: self.attempts,
            dead,
            ..Case::of(self.error.as_deref(), now)
        }
    }
}

/// A different verdict for some rows of a case, because of earlier incarnations or an at-most-once
/// guarantee.
#[derive(Clone, Copy)]
struct Exception {
    signature: Option<ErrorSignature>,
    /// How many additional tries with the same error change the verdict.
    more: i64,
    verdict: Option<Verdict>,
    turned: Option<Verdict>,
}

impl Exception {
    /// Whether the exception changes the result of the filter.
    fn changes_match(&self, filter: &MessageFilter) -> bool {
        filter.admits_verdict(self.verdict) != filter.admits_verdict(self.turned)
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
struct Scheduled {
    #[sqlx(try_from = "LossyText")]
    key: String,
    source_table: String,
    #[sqlx(flatten)]
    occurrence: Occurrence,
}

/// A row that belongs to a schedule.
#[derive(FromRow)]
struct Occurrence {
    id: Uuid,
    metadata: AnyDepth,
}

impl Occurrence {
    fn runs_once(&self) -> bool {
        at_most_once(&self.metadata.0).is_some()
    }
}

#[derive(Default)]
struct JudgedCases {
    keys: Vec<String>,
    /// Cases whose verdict differs for messages that already died of the same error.
    repeated: HashMap<String, Exception>,
    /// Cases whose verdict differs for at-most-once rows.
    once: HashMap<String, Exception>,
    verdicts: Verdicts,
}

impl JudgedCases {
    fn take(&mut self, row: CaseRow, prospects: Prospects, asked: &CaseRequest<'_>) {
        let Prospects {
            signature,
            verdict,
            if_once,
            if_repeated,
        } = prospects;

        let filter = asked.filter;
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

        let exception = |(more, turned)| {
            (turned != verdict).then(|| {
                (
                    row.key.clone(),
                    Exception {
                        signature,
                        more,
                        verdict,
                        turned,
                    },
                )
            })
        };
        self.once.extend(exception((0, if_once)));
        self.repeated.extend(if_repeated.and_then(exception));

        if filter.is_judged() && filter.admits_verdict(verdict) {
            self.keys.push(row.key);
        }
    }

    fn admitted(&self, filter: &MessageFilter) -> Admitted {
        Admitted(filter.is_judged().then(|| self.keys.clone()))
    }

    /// Gives one row the exception's verdict instead of that of its case.
    fn apply_exception(&mut self, exception: Exception, row: String, filter: &MessageFilter) {
        self.keys
            .extend(exception.changes_match(filter).then_some(row));
        let of_signature = self.verdicts.entry(exception.signature).or_default();
        for (verdict, one) in [(exception.verdict, -1), (exception.turned, 1)] {
            if let Some(verdict) = verdict {
                *of_signature.entry(verdict).or_default() += one;
            }
        }
    }
}

struct CaseRequest<'f> {
    filter: &'f MessageFilter,
    /// Whether the verdicts are counted as well.
    counts: bool,
}

impl CaseRequest<'_> {
    fn judges(&self) -> bool {
        self.counts || !self.filter.verdicts.is_empty()
    }
}

/// Judges the dead letters that pass the rest of the filter. With `counts`, it also counts the
/// verdicts.
pub(in crate::store) async fn dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    counts: bool,
) -> Result<(Admitted, Verdicts)> {
    let seen = FilterContext::by(tx);
    let cases = |sql, keys: Admitted| filters::dead_letters(sql, filter, &keys, seen);
    let all = cases(DEAD_LETTERS, Admitted::ANY);
    let which = |keys| cases(WHICH_DEAD_LETTERS, keys);
    let once = cases(ONCE_DEAD_LETTERS, Admitted::ANY);
    let found = judged(
        tx,
        CaseRequest {
            filter: &filter.messages,
            counts,
        },
        true,
        all,
        which,
        once,
    )
    .await?;
    let admitted = found.admitted(&filter.messages);

    Ok((admitted, found.verdicts))
}

/// Judges the work rows that pass the rest of the filter.
pub(in crate::store) async fn work_rows(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
) -> Result<Admitted> {
    let now = tx.now();
    let cut = partial_reads::cut(tx, Part::Outbox);
    let cases = |sql, keys: Admitted| filters::work_rows_up_to(sql, filter, &keys, now, cut);
    let all = cases(WORK_ROWS, Admitted::ANY);
    let once = cases(ONCE_WORK_ROWS, Admitted::ANY);
    let which = |keys| cases(WHICH_WORK_ROWS, keys);
    let asked = CaseRequest {
        filter: &filter.messages,
        counts: false,
    };
    let found = judged(tx, asked, false, all, which, once).await?;

    Ok(found.admitted(&filter.messages))
}

async fn judged(
    tx: &mut ReadTx<'_>,
    asked: CaseRequest<'_>,
    dead: bool,
    all: Statement,
    which: impl FnOnce(Admitted) -> Statement,
    once: Statement,
) -> Result<JudgedCases> {
    let mut found = JudgedCases::default();
    if !asked.filter.is_judged() && !asked.counts {
        return Ok(found);
    }

    let now = tx.now();
    let judge = &asked.filter.judge;
    let mut cache = ShapeCache::default();
    tx.each("read the errors", all, |row: CaseRow| {
        let error = row.error.as_deref().unwrap_or_default();
        let context = (
            row.failure_reason,
            row.attempts,
            row.message_type.clone(),
            judge.text_conditions(error),
        );

        let prospects = cache.get(error, context, || {
            if asked.judges() {
                judge.prospects(&row.case(dead, now))
            } else {
                Prospects {
                    signature: signature(error),
                    ..Prospects::default()
                }
            }
        });

        found.take(row, prospects, &asked);
    })
    .await?;

    if !found.repeated.is_empty() {
        let keys = Admitted(Some(found.repeated.keys().cloned().collect()));
        let rows: Vec<CaseMember> = tx
            .rows("find the rows with repeated errors", which(keys))
            .await?;

        for rows in rows.chunks(BATCH_SIZE) {
            let messages: Vec<Uuid> = rows.iter().map(|row| row.message_id).collect();
            let deaths = deaths(tx, &messages).await?;
            for CaseMember {
                key,
                id,
                source_table,
                message_id,
            } in rows
            {
                let Some(&exception) = found.repeated.get(key) else {
                    continue;
                };

                let before = deaths.before(
                    source_table,
                    *message_id,
                    dead.then_some(*id),
                    exception.signature,
                );

                if before >= exception.more {
                    found.apply_exception(
                        exception,
                        exception_key(key, source_table, *id),
                        asked.filter,
                    );
                }
            }
        }
    }

    found
        .once
        .retain(|_, exception| asked.counts || exception.changes_match(asked.filter));

    if !found.once.is_empty() {
        // Few rows belong to a schedule, whereas there may be as many cases as rows. So the keys
        // are compared here.
        let rows: Vec<Scheduled> = tx
            .rows("check for messages that must run only once", once)
            .await?;

        for Scheduled {
            key,
            source_table,
            occurrence,
        } in rows.iter().filter(|row| row.occurrence.runs_once())
        {
            if let Some(&exception) = found.once.get(key) {
                found.apply_exception(
                    exception,
                    exception_key(key, source_table, occurrence.id),
                    asked.filter,
                );
            }
        }
    }

    Ok(found)
}

#[derive(FromRow)]
struct Death {
    source_table: Option<String>,
    message_id: Uuid,
    dead_letter_id: Option<Uuid>,
    #[sqlx(try_from = "LossyText")]
    error_text: Option<String>,
    attempts: Option<i32>,
}

/// The known deaths of messages. They come from dead letters, and from the audit log of replayed
/// dead letters that the service has since deleted.
#[derive(Debug, Default)]
pub struct DeadLetterSeries(HashMap<Uuid, Vec<PastDeath>>);

#[derive(Debug)]
struct PastDeath {
    table: String,
    dead_letter_id: Option<Uuid>,
    signature: Option<ErrorSignature>,
    tries: i64,
}

impl DeadLetterSeries {
    /// Counts a message's tries in incarnations from the same table that ended with this signature,
    /// excluding the dead letter `own`.
    pub fn before(
        &self,
        table: &str,
        message_id: Uuid,
        own: Option<Uuid>,
        signature: Option<ErrorSignature>,
    ) -> i64 {
        let known = self.0.get(&message_id).into_iter().flatten();
        known
            .filter(|death| death.table == table && (own.is_none() || death.dead_letter_id != own))
            .filter(|death| signature.is_some() && death.signature == signature)
            .map(|death| death.tries)
            .sum()
    }
}

pub async fn deaths(tx: &mut ReadTx<'_>, messages: &[Uuid]) -> Result<DeadLetterSeries> {
    let mut deaths = DeadLetterSeries::default();
    if messages.is_empty() || !tx.capabilities().dead_letters() {
        return Ok(deaths);
    }

    let mut known = |death: Death| {
        let known = PastDeath {
            table: death.source_table.unwrap_or_default(),
            dead_letter_id: death.dead_letter_id,
            signature: death.error_text.as_deref().and_then(signature),
            tries: i64::from(death.attempts.unwrap_or(1).max(1)),
        };
        deaths.0.entry(death.message_id).or_default().push(known);
    };

    let doing = "check for earlier dead letters";
    let there = statement(DEATHS).bind(messages);
    let gone = if tx.capabilities().operations_readable {
        statement(FORMER_DEATHS)
            .bind(messages)
            .bind(tx.service())
            .bind(ERROR_TEXT)
    } else {
        statement(NOTHING)
    };
    let [there, gone] = tx.batch(doing, [there, gone]).await?;
    read(doing, &there)?
        .into_iter()
        .chain(read(doing, &gone)?)
        .for_each(&mut known);

    Ok(deaths)
}

/// A row that is judged individually.
#[derive(Clone, Debug)]
pub struct Subject<'r> {
    /// The row's own facts. [`judge`] adds those of other incarnations.
    pub case: Case<'r>,
    /// The work table, or the source table of a dead letter.
    pub table: &'r str,
    pub message_id: Uuid,
    pub dead_letter_id: Option<Uuid>,
}

impl<'r> Subject<'r> {
    pub fn of_letter(letter: &'r DeadLetter, tx: &ReadTx<'_>) -> Self {
        Self {
            case: Case {
                message_type: letter
                    .perspective_name
                    .as_deref()
                    .or(Some(&letter.message_type)),
                reason: Some(letter.failure_reason),
                attempts: Some(letter.attempts),
                dead: true,
                ..Case::of(letter.error_text.as_deref(), tx.now())
            },
            table: &letter.source_table,
            message_id: letter.source_id,
            dead_letter_id: Some(letter.dead_letter_id),
        }
    }

    pub fn of_row(row: &'r WorkRow, tx: &ReadTx<'_>) -> Self {
        Self {
            case: Case {
                message_type: row
                    .message_type
                    .as_deref()
                    .or(row.perspective_name.as_deref()),
                reason: row.failure_reason,
                attempts: Some(row.tries()),
                once: row.at_most_once.is_some() && row.parked(),
                ..Case::of(row.error.as_deref(), tx.now())
            },
            table: row.table.wh_name(),
            message_id: row.message_id,
            dead_letter_id: None,
        }
    }
}

/// Marks at-most-once dead letters, checking only those whose judgement it would change.
pub async fn note_guarantees(
    tx: &mut ReadTx<'_>,
    judge: &Judge,
    subjects: &mut [Subject<'_>],
) -> Result<()> {
    let matters = |case: &Case<'_>| {
        judge.judge(case)
            != judge.judge(&Case {
                once: true,
                ..case.clone()
            })
    };

    let asked: Vec<Uuid> = subjects
        .iter()
        .filter(|one| matters(&one.case))
        .filter_map(|one| one.dead_letter_id)
        .collect();
    if asked.is_empty() {
        return Ok(());
    }

    let look = statement(SCHEDULES).bind(asked);
    let found: Vec<Occurrence> = tx
        .rows("check for messages that must run only once", look)
        .await?;
    let once: BTreeSet<Uuid> = found
        .iter()
        .filter(|one| one.runs_once())
        .map(|one| one.id)
        .collect();

    for subject in subjects
        .iter_mut()
        .filter(|one| one.dead_letter_id.is_some_and(|id| once.contains(&id)))
    {
        subject.case.once = true;
    }

    Ok(())
}

/// Judges rows in order. Other incarnations are looked up only if they could change the result.
pub async fn judge(
    tx: &mut ReadTx<'_>,
    judge: &Judge,
    subjects: &mut [Subject<'_>],
) -> Result<Vec<Option<Judgement>>> {
    note_guarantees(tx, judge, subjects).await?;
    let history_matters = |subject: &&mut Subject<'_>| judge.turns_at(&subject.case).is_some();
    let messages: Vec<Uuid> = subjects
        .iter_mut()
        .filter(history_matters)
        .map(|subject| subject.message_id)
        .collect();
    let deaths = deaths(tx, &messages).await?;
    let judged = |subject: &mut Subject<'_>| {
        let Subject {
            case,
            table,
            message_id,
            dead_letter_id,
        } = subject;
        case.before = deaths.before(table, *message_id, *dead_letter_id, case.signature);
        judge.judge(case)
    };

    Ok(subjects.iter_mut().map(judged).collect())
}
