//! Judges individual rows, with what the database knows about their messages: earlier dead letters,
//! and at-most-once guarantees.

use std::collections::{BTreeSet, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::dead_letter::DeadLetter;
use crate::domain::judgement::{FailureCase, Judge, Judgement};
use crate::domain::message::at_most_once_schedule;
use crate::domain::recorded::Recorded;
use crate::domain::signature::{ErrorSignature, SignatureCache};
use crate::domain::tables::SourceTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::lenient::{DeepJson, LossyText};
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::replay_facts::FORMER_DEATHS;

queries! {
    // Reads the dead letters of some messages. The source tables are listed because the index
    // starts with that column.
    PAST_FAILURES = ["
        SELECT d.source_table, d.source_id AS message_id, d.dead_letter_id,
               error_start(d.error_text) AS error_text,
               d.attempts_when_dlq AS attempts
        FROM wh_dead_letters AS d
        WHERE d.source_id = ANY ($messages)
          AND d.source_table = ANY (source_tables())"],
        needs: ["wh_dead_letters"];

    // Finds which of these dead letters belong to a schedule. The caller checks their metadata for
    // an at-most-once guarantee.
    SCHEDULES = ["
        SELECT d.dead_letter_id AS id,
               jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($ids)
          AND (may_be_occurrence(d.metadata) OR may_be_occurrence(d.envelope -> 'metadata'))"],
        needs: ["wh_dead_letters"];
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

#[derive(FromRow)]
struct PastFailureRow {
    source_table: Option<Recorded<SourceTable>>,
    message_id: Uuid,
    dead_letter_id: Option<Uuid>,
    #[sqlx(try_from = "LossyText")]
    error_text: Option<String>,
    attempts: Option<i32>,
    /// Set for the rows from the audit log.
    #[sqlx(default)]
    is_deleted: Option<bool>,
}

/// The known earlier dead-letterings of messages. They come from dead letters, and from the audit
/// log of replayed dead letters that the service has since deleted.
#[derive(Debug, Default)]
pub struct PastFailures(HashMap<Uuid, Vec<PastFailure>>);

#[derive(Debug)]
struct PastFailure {
    table: Option<Recorded<SourceTable>>,
    dead_letter_id: Option<Uuid>,
    signature: Option<ErrorSignature>,
    tries: i64,
}

impl PastFailures {
    /// Counts a message's tries in incarnations from the same table that ended with this signature,
    /// excluding the dead letter `excluded`.
    pub fn earlier_tries(
        &self,
        table: &Recorded<SourceTable>,
        message_id: Uuid,
        excluded: Option<Uuid>,
        signature: Option<ErrorSignature>,
    ) -> i64 {
        self.0
            .get(&message_id)
            .into_iter()
            .flatten()
            .filter(|failure| {
                failure.table.as_ref() == Some(table)
                    && (excluded.is_none() || failure.dead_letter_id != excluded)
            })
            .filter(|failure| signature.is_some() && failure.signature == signature)
            .map(|failure| failure.tries)
            .sum()
    }
}

/// Reads the existing and deleted dead letters of these messages.
pub async fn fetch_past_failures(tx: &mut ReadTx<'_>, messages: &[Uuid]) -> Result<PastFailures> {
    let mut past_failures = PastFailures::default();
    if messages.is_empty() {
        return Ok(past_failures);
    }

    let error_context = "check for earlier dead letters";
    let existing = statement(PAST_FAILURES).param("messages", messages);
    let deleted = if tx.capabilities().operations_readable {
        statement(FORMER_DEATHS)
            .param("messages", messages)
            .param("service", tx.service())
    } else {
        statement(NOTHING)
    };

    let mut signatures = SignatureCache::default();
    for rows in tx.batch(error_context, [existing, deleted]).await? {
        for row in read::<PastFailureRow>(error_context, &rows)? {
            if row.is_deleted == Some(false) {
                continue;
            }

            let failure = PastFailure {
                table: row.source_table,
                dead_letter_id: row.dead_letter_id,
                signature: signatures.get(row.error_text.as_deref()),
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
    pub table: Recorded<SourceTable>,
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
            table: letter.source_table.clone(),
            message_id: letter.source_id,
            dead_letter_id: Some(letter.dead_letter_id),
        }
    }

    pub fn from_work_row(row: &'r WorkRow, tx: &ReadTx<'_>) -> Self {
        Self {
            case: FailureCase {
                message_type: row.subject_name(),
                reason: row.failure_reason,
                attempts: Some(row.tries()),
                is_at_most_once: row.at_most_once_schedule.is_some() && row.is_parked(),
                ..FailureCase::from_error(row.error.as_deref(), tx.now())
            },
            table: Recorded::Known(row.table.into()),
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

    let query = statement(SCHEDULES).param("ids", ids);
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
            &row.table,
            row.message_id,
            row.dead_letter_id,
            row.case.signature,
        );
        judgements.push(judge.judge(&row.case));
    }
    Ok(judgements)
}
