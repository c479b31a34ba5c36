//! Reads what lets an operator recognize a dead letter or a work row: its type, and its error with
//! the cause.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::domain::change::ItemRow;
use crate::domain::judgement::{ErrorCause, Judge};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::row_verdicts::{self, JudgedRow};
use crate::store::service::{dead_letters, work_rows};

#[derive(Clone, Debug, Default)]
pub struct ItemSubject {
    /// The message type, or the name of the projection.
    pub name: String,
    /// Where an outbox dead letter was to be sent.
    pub destination: Option<String>,
    pub error: Option<String>,
    /// `None` if the row has not failed, was not judged, or has nothing to judge it by.
    pub cause: Option<ErrorCause>,
}

/// Describes the rows that exist. Their errors are judged if there is a `judge`.
pub async fn fetch(
    tx: &mut ReadTx<'_>,
    rows: &[ItemRow],
    judge: Option<&Judge>,
) -> Result<BTreeMap<ItemRow, ItemSubject>> {
    let mut subjects = BTreeMap::new();
    for (table, ids) in ItemRow::by_table(rows) {
        let found = match table {
            Some(table) => of_work_rows(tx, table, &ids, judge).await?,
            None => of_dead_letters(tx, &ids, judge).await?,
        };
        subjects.extend(
            found
                .into_iter()
                .map(|(id, subject)| (ItemRow { table, id }, subject)),
        );
    }
    Ok(subjects)
}

pub async fn of_dead_letters(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    judge: Option<&Judge>,
) -> Result<Vec<(Uuid, ItemSubject)>> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }

    let matches = dead_letters::resolve_ids(tx, ids).await?;
    let letters = || {
        let resolved = matches.values().flat_map(|named| &named.resolved);
        resolved.map(|found| &found.letter)
    };
    let cases = letters().map(|letter| JudgedRow::from_dead_letter(letter, tx));
    let cases = cases.collect();
    let causes = find_causes(tx, judge, cases).await?;

    let subjects = letters().zip(causes).map(|(letter, cause)| {
        let subject = ItemSubject {
            name: letter.subject_name().to_owned(),
            destination: letter.destination.clone(),
            error: letter.error_text.clone(),
            cause: cause.and_then(|cause| cause.if_informative(letter.error_text.as_deref())),
        };
        (letter.dead_letter_id, subject)
    });
    Ok(subjects.collect())
}

async fn of_work_rows(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    ids: &[Uuid],
    judge: Option<&Judge>,
) -> Result<Vec<(Uuid, ItemSubject)>> {
    let found = work_rows::fetch_by_id(tx, ids).await?;
    let rows = || {
        let readable = found.iter().filter_map(|(_, row)| row.as_read());
        readable.filter(|row| row.table == table)
    };
    let cases = rows().map(|row| JudgedRow::from_work_row(row, tx));
    let cases = cases.collect();
    let causes = find_causes(tx, judge, cases).await?;

    let subjects = rows().zip(causes).map(|(row, cause)| {
        let name = row.perspective_name.as_ref().or(row.message_type.as_ref());
        let subject = ItemSubject {
            name: name.cloned().unwrap_or_default(),
            destination: None,
            error: row.error.clone(),
            cause: cause.and_then(|cause| cause.if_informative(row.error.as_deref())),
        };
        (row.message_id, subject)
    });
    Ok(subjects.collect())
}

async fn find_causes(
    tx: &mut ReadTx<'_>,
    judge: Option<&Judge>,
    mut cases: Vec<JudgedRow<'_>>,
) -> Result<Vec<Option<ErrorCause>>> {
    let Some(judge) = judge else {
        return Ok(vec![None; cases.len()]);
    };

    let judgements = row_verdicts::judge(tx, judge, &mut cases).await?;
    let causes = judgements
        .into_iter()
        .map(|judgement| Some(judgement?.cause));
    Ok(causes.collect())
}
