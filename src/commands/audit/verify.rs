//! `whizbang audit verify`: recomputes the hash chain and compares each record with the data it
//! describes.

use clap::Args;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::audit_chain::{Break, Chain};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Column, Kind, Shape, Summary};
use crate::output::terminal::Progress;
use crate::session::context::Context;
use crate::store::Store;
use crate::store::operator::audit::{self, Difference, Record};

/// Records per query. This is small because record bodies can be long.
const CHUNK: i64 = 100;

#[derive(Args, Clone, Debug)]
pub struct Verify {}

struct Alteration {
    /// `None` if the problem is not in a record, such as an operation that was never recorded.
    sequence: Option<i64>,
    operation_id: Option<Uuid>,
    code: String,
    problem: String,
}

#[derive(Default)]
struct VerifiedRecords {
    count: i64,
    first: Option<(i64, Instant)>,
    last: Option<(i64, Instant)>,
}

impl Verify {
    /// Verifies the audit as it was when the command began, and exits with 1 if it was altered.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut verified = VerifiedRecords::default();
        let progress = context.console.progress("verifying audit log", None);
        let broken = verify(&mut context.store, &mut verified, &progress).await?;
        drop(progress);

        let verification = Verification { verified, broken };
        context.emit(&KIND, std::slice::from_ref(&verification), &Summary::new())?;
        match verification.broken {
            None => Ok(ExitStatus::Ok),
            Some(Alteration {
                sequence,
                operation_id,
                problem,
                ..
            }) => {
                let place = match (sequence, operation_id) {
                    (Some(sequence), Some(operation)) => {
                        format!("record {sequence} (operation {operation})")
                    }
                    (Some(sequence), None) => format!("record {sequence}"),
                    (None, Some(operation)) => format!("operation {operation}"),
                    (None, None) => "the end".to_owned(),
                };

                Err(Error::new(
                    ExitStatus::Failed,
                    format!("the audit log was altered at {place}: {problem}"),
                )
                .hint(format!(
                    "compare the audit log with a backup or a copy from {}; only the owner of the \
                     whizbang_operator schema could have altered it",
                    command!("audit export")
                )))
            }
        }
    }
}

async fn verify(
    store: &mut Store,
    verified: &mut VerifiedRecords,
    progress: &Progress,
) -> Result<Option<Alteration>> {
    let Some(head) = store.read_bare(async |tx| audit::head(tx).await).await? else {
        return Ok(Some(Alteration {
            sequence: None,
            operation_id: None,
            code: Break::Head.code().to_owned(),
            problem: "the row that marks the end of the audit log is missing".to_owned(),
        }));
    };

    progress.begin(head.sequence.unsigned_abs());
    progress.say("step 1 of 2");
    let mut chain = Chain::default();
    let mut broken = None;
    while broken.is_none() {
        // Records added after the head was read are left to the next verification.
        let read = store
            .read_bare(async |tx| audit::records(tx, chain.sequence(), None, CHUNK).await)
            .await?;
        let records: Vec<Record> = read
            .into_iter()
            .filter(|record| record.sequence <= head.sequence)
            .collect();
        if records.is_empty() {
            break;
        }

        broken = follow(&mut chain, &records, verified);
        progress.set(verified.count.unsigned_abs());
    }

    // Later records vouch for pruned images, so the chain must be verified before the contents.
    let valid_up_to = broken.is_some().then_some(chain.sequence());
    progress.begin(chain.sequence().unsigned_abs());
    progress.say("step 2 of 2");

    for first in (1..=chain.sequence()).step_by(CHUNK as usize) {
        let last = chain.sequence().min(first + CHUNK - 1);
        if let Some(found) = store
            .read_bare(async |tx| audit::difference(tx, first, last, valid_up_to).await)
            .await?
        {
            return Ok(Some(broken_content(found)));
        }

        progress.set(last.unsigned_abs());
    }

    if broken.is_some() {
        return Ok(broken);
    }

    let last_stored = head.last.unwrap_or(0);
    let end = if last_stored > head.sequence {
        Err((head.sequence + 1, Break::Head))
    } else {
        chain.finish(head.sequence, &head.hash)
    };
    if let Err((sequence, found)) = end {
        return Ok(Some(broken_link(sequence, found, None)));
    }

    let unrecorded = store
        .read_bare(async |tx| audit::unrecorded(tx).await)
        .await?;
    Ok(unrecorded.map(|operation| Alteration {
        sequence: None,
        operation_id: Some(operation),
        code: "unrecorded".to_owned(),
        problem: "the operation has no audit log entry".to_owned(),
    }))
}

/// Extends the chain with `records`, counting the valid ones. Returns the first broken link.
fn follow(
    chain: &mut Chain,
    records: &[Record],
    verified: &mut VerifiedRecords,
) -> Option<Alteration> {
    for record in records {
        if let Err((sequence, found)) = chain.follow(&record.link()) {
            let operation = (record.sequence == sequence).then_some(record.operation_id);
            return Some(broken_link(sequence, found, operation));
        }

        let place = (record.sequence, record.recorded_at);
        verified.first.get_or_insert(place);
        verified.last = Some(place);
        verified.count += 1;
    }
    None
}

fn broken_link(sequence: i64, found: Break, operation_id: Option<Uuid>) -> Alteration {
    Alteration {
        sequence: Some(sequence),
        operation_id,
        code: found.code().to_owned(),
        problem: found.to_string(),
    }
}

fn broken_content(difference: Difference) -> Alteration {
    let problem = match difference.code.as_str() {
        "columns" => "its columns don't match its body".to_owned(),
        "operation-missing" => "its operation is missing".to_owned(),
        "items" => "its operation's items were changed, added or removed".to_owned(),
        _ => format!(
            "its operation was modified: {}",
            difference.columns.as_deref().unwrap_or("an unknown column")
        ),
    };

    Alteration {
        sequence: Some(difference.sequence),
        operation_id: Some(difference.operation_id),
        code: difference.code,
        problem,
    }
}

pub struct Verification {
    verified: VerifiedRecords,
    broken: Option<Alteration>,
}

pub static KIND: Kind<Verification> = Kind {
    name: "audit-verification",
    version: 1,
    doc: "The result of verifying the audit log",
    columns: &[
        Column::new("result", "whole (unaltered) or broken")
            .shows(|row| row.broken.as_ref().map_or("whole", |_| "broken").into()),
        Column::new("records", "number of entries checked").shows(|row| row.verified.count.into()),
        Column::new("first", "sequence number of the first entry checked")
            .shows(|row| row.verified.first.map(|(sequence, _)| sequence).into()),
        Column::new("last", "sequence number of the last entry checked")
            .shows(|row| row.verified.last.map(|(sequence, _)| sequence).into()),
        Column::new("first_recorded_at", "when the first entry was written")
            .shows(|row| row.verified.first.map(|(_, time)| time).into()),
        Column::new("last_recorded_at", "when the last entry was written")
            .shows(|row| row.verified.last.map(|(_, time)| time).into()),
        Column::new(
            "broken_record",
            "sequence number of the first altered entry",
        )
        .shows(|row| {
            row.broken
                .as_ref()
                .and_then(|broken| broken.sequence)
                .into()
        }),
        Column::new(
            "operation_id",
            "the operation that the altered entry belongs to, if known",
        )
        .shows(|row| {
            row.broken
                .as_ref()
                .and_then(|broken| broken.operation_id)
                .into()
        }),
        Column::new(
            "code",
            "record-missing, previous-hash, hash, body, head, columns, operation-missing, \
             operation, items or unrecorded",
        )
        .shows(|row| row.broken.as_ref().map(|broken| broken.code.clone()).into()),
        Column::new("problem", "description of the problem").shows(|row| {
            row.broken
                .as_ref()
                .map(|broken| broken.problem.clone())
                .into()
        }),
    ],
    id: "operation_id",
    shape: Shape::Record,
    summary: &[],
};
