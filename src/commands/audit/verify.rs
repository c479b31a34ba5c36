//! `whizbang audit verify`: recomputes the chain, record by record, and compares it with what is there.

use clap::Args;
use uuid::Uuid;

use crate::context::Context;
use crate::domain::audit_chain::{Break, Chain};
use crate::domain::printed::command;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::store::Store;
use crate::store::record::audit::{self, Difference, Record};
use crate::ui::Progress;
use crate::view::{Cell, Column, Kind, Shape, Summary};

/// Records that are read at once: their bodies may be long.
const CHUNK: i64 = 100;

#[derive(Args, Clone, Debug)]
pub struct Verify {}

/// What is wrong, and where.
struct Broken {
    /// The record; none for an operation without one.
    sequence: Option<i64>,
    operation_id: Option<Uuid>,
    code: String,
    problem: String,
}

/// The records that were found whole.
#[derive(Default)]
struct Whole {
    count: i64,
    first: Option<(i64, Instant)>,
    last: Option<(i64, Instant)>,
}

impl Verify {
    /// Verifies the audit as it was when the command began.
    ///
    /// # Errors
    /// Failed (1) when it is broken; schema (7) without our own schema.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut whole = Whole::default();
        let progress = context.console.progress("verifying records", None);
        let broken = verify(&mut context.store, &mut whole, &progress).await?;
        drop(progress);
        context.emit(&KIND, vec![cells(&whole, broken.as_ref())], &Summary::new())?;
        match broken {
            None => Ok(ExitStatus::Ok),
            Some(Broken { sequence, operation_id, problem, .. }) => {
                let place = match (sequence, operation_id) {
                    (Some(sequence), Some(operation)) => format!("record {sequence} (operation {operation})"),
                    (Some(sequence), None) => format!("record {sequence}"),
                    (None, Some(operation)) => format!("operation {operation}"),
                    (None, None) => "its end".to_owned(),
                };
                Err(Error::new(ExitStatus::Failed, format!("the record was altered at {place}: {problem}"))
                    .hint(format!(
                        "compare the record with a backup, or with a copy that {} made; only the owner of the schema whizbang_operator can have done this",
                        command!("audit export")
                    )))
            }
        }
    }
}

async fn verify(store: &mut Store, whole: &mut Whole, progress: &Progress) -> Result<Option<Broken>> {
    let Some(head) = store.read_bare(async |tx| audit::head(tx).await).await? else {
        return Ok(Some(Broken {
            sequence: None,
            operation_id: None,
            code: Break::Head.code().to_owned(),
            problem: "the row that says where the record ends is gone".to_owned(),
        }));
    };
    progress.begin(head.sequence.unsigned_abs());
    progress.say("step 1 of 2");
    let mut chain = Chain::default();
    let mut broken = None;
    while broken.is_none() {
        // What was added since the head was read is left to the next verification.
        let read =
            store.read_bare(async |tx| audit::records(tx, chain.sequence(), None, CHUNK).await).await?;
        let records: Vec<Record> =
            read.into_iter().filter(|record| record.sequence <= head.sequence).collect();
        if records.is_empty() {
            break;
        }
        broken = follow(&mut chain, &records, whole);
        progress.set(whole.count.unsigned_abs());
    }
    // What is pruned is proved by records that come later, so the chain is followed first.
    let right = broken.is_some().then_some(chain.sequence());
    progress.begin(chain.sequence().unsigned_abs());
    progress.say("step 2 of 2");
    for first in (1..=chain.sequence()).step_by(CHUNK as usize) {
        let range = (first, chain.sequence().min(first + CHUNK - 1));
        if let Some(found) = store.read_bare(async |tx| audit::difference(tx, range, right).await).await? {
            return Ok(Some(broken_content(found)));
        }
        progress.set(range.1.unsigned_abs());
    }
    if broken.is_some() {
        return Ok(broken);
    }
    let last_there = head.last.unwrap_or(0);
    let end = if last_there > head.sequence {
        Err((head.sequence + 1, Break::Head))
    } else {
        chain.finish(head.sequence, &head.hash)
    };
    if let Err((sequence, found)) = end {
        return Ok(Some(broken_link(sequence, found, None)));
    }
    let unrecorded = store.read_bare(async |tx| audit::unrecorded(tx).await).await?;
    Ok(unrecorded.map(|operation| Broken {
        sequence: None,
        operation_id: Some(operation),
        code: "unrecorded".to_owned(),
        problem: "the record does not mention it".to_owned(),
    }))
}

/// Follows the chain through the records that come next, and counts those that are right. Gives what is wrong with the
/// first that is not.
fn follow(chain: &mut Chain, records: &[Record], whole: &mut Whole) -> Option<Broken> {
    for record in records {
        if let Err((sequence, found)) = chain.follow(&record.link()) {
            let operation = (record.sequence == sequence).then_some(record.operation_id);
            return Some(broken_link(sequence, found, operation));
        }
        let place = (record.sequence, record.recorded_at);
        whole.first.get_or_insert(place);
        whole.last = Some(place);
        whole.count += 1;
    }
    None
}

fn broken_link(sequence: i64, found: Break, operation_id: Option<Uuid>) -> Broken {
    Broken {
        sequence: Some(sequence),
        operation_id,
        code: found.code().to_owned(),
        problem: found.to_string(),
    }
}

fn broken_content(difference: Difference) -> Broken {
    let problem = match difference.code.as_str() {
        "columns" => "its columns differ from its text".to_owned(),
        "operation-missing" => "its operation is missing".to_owned(),
        "items" => "items of its operation were changed, added or removed".to_owned(),
        _ => format!(
            "its operation was changed in: {}",
            difference.columns.as_deref().unwrap_or("an unknown column")
        ),
    };
    Broken {
        sequence: Some(difference.sequence),
        operation_id: Some(difference.operation_id),
        code: difference.code,
        problem,
    }
}

fn cells(whole: &Whole, broken: Option<&Broken>) -> Vec<Cell> {
    vec![
        if broken.is_some() { "broken" } else { "whole" }.into(),
        whole.count.into(),
        whole.first.map(|(sequence, _)| sequence).into(),
        whole.last.map(|(sequence, _)| sequence).into(),
        whole.first.map(|(_, time)| time).into(),
        whole.last.map(|(_, time)| time).into(),
        broken.and_then(|broken| broken.sequence).into(),
        broken.and_then(|broken| broken.operation_id).into(),
        broken.map(|broken| broken.code.clone()).into(),
        broken.map(|broken| broken.problem.clone()).into(),
    ]
}

/// The report of `audit verify`.
pub static KIND: Kind = Kind {
    name: "audit-verification",
    version: 1,
    doc: "Whether somebody altered the record",
    columns: &[
        Column::new("result", "whole (nobody altered it) or broken"),
        Column::new("records", "how many records were checked"),
        Column::new("first", "the first of them"),
        Column::new("last", "the last of them"),
        Column::new("first_recorded_at", "when the first was written"),
        Column::new("last_recorded_at", "when the last was written"),
        Column::new("broken_record", "the first record that was altered"),
        Column::new("operation_id", "the operation that this record is about, where that is known"),
        Column::new(
            "code",
            "record-missing, previous-hash, hash, body, head, columns, operation-missing, operation, items or unrecorded",
        ),
        Column::new("problem", "what is wrong with it"),
    ],
    id: "operation_id",
    shape: Shape::Record,
    summary: &[],
};
