//! `whizbang audit verify`: recomputes the hash chain and compares each record with the data it
//! describes.

use clap::Args;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::audit_chain::{AuditChain, AuditChainBreak};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Column, ReportKind, ReportShape, Summary};
use crate::output::terminal::ProgressIndicator;
use crate::session::context::Context;
use crate::store::Store;
use crate::store::operator::audit::{self, AuditMismatch, AuditRecord};

/// Records per query. This is small because record bodies can be long.
const CHUNK: i64 = 100;

#[derive(Args, Clone, Debug)]
pub struct AuditVerifyArgs {}

struct Alteration {
    /// `None` if the problem is not in a record, such as an operation that was never recorded.
    sequence: Option<i64>,
    operation_id: Option<Uuid>,
    code: String,
    problem: String,
}

impl Alteration {
    fn in_chain(sequence: i64, kind: AuditChainBreak, operation_id: Option<Uuid>) -> Self {
        Self {
            sequence: Some(sequence),
            operation_id,
            code: kind.code().to_owned(),
            problem: kind.to_string(),
        }
    }

    fn in_contents(difference: AuditMismatch) -> Self {
        let problem = match difference.code.as_str() {
            "columns" => "its columns don't match its body".to_owned(),
            "operation-missing" => "its operation is missing".to_owned(),
            "items" => "its operation's items were changed, added or removed".to_owned(),
            _ => format!(
                "its operation was modified: {}",
                difference.columns.as_deref().unwrap_or("an unknown column")
            ),
        };

        Self {
            sequence: Some(difference.sequence),
            operation_id: Some(difference.operation_id),
            code: difference.code,
            problem,
        }
    }

    fn to_error(&self) -> Error {
        let location = match (self.sequence, self.operation_id) {
            (Some(sequence), Some(operation)) => {
                format!("record {sequence} (operation {operation})")
            }
            (Some(sequence), None) => format!("record {sequence}"),
            (None, Some(operation)) => format!("operation {operation}"),
            (None, None) => "the end".to_owned(),
        };

        let message = format!("the audit log was altered at {location}: {}", self.problem);
        Error::new(ExitStatus::Failed, message).hint(format!(
            "compare the audit log with a backup or a copy from {}; only the owner of the \
             whizbang_operator schema could have altered it",
            command!("audit export")
        ))
    }
}

#[derive(Default)]
struct VerifiedRecords {
    count: i64,
    first: Option<(i64, Instant)>,
    last: Option<(i64, Instant)>,
}

impl AuditVerifyArgs {
    /// Verifies the audit log as it was when the command began, and exits with 1 if it was altered.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut verified = VerifiedRecords::default();
        let progress = context.console.progress("verifying audit log", None);
        let broken = verify(&mut context.store, &mut verified, &progress).await?;
        drop(progress);

        let verification = Verification { verified, broken };
        context.emit(&KIND, std::slice::from_ref(&verification), &Summary::new())?;

        match verification.broken {
            None => Ok(ExitStatus::Ok),
            Some(alteration) => Err(alteration.to_error()),
        }
    }
}

async fn verify(
    store: &mut Store,
    verified: &mut VerifiedRecords,
    progress: &ProgressIndicator,
) -> Result<Option<Alteration>> {
    let Some(head) = store.read_bare(async |tx| audit::head(tx).await).await? else {
        return Ok(Some(Alteration {
            sequence: None,
            operation_id: None,
            code: AuditChainBreak::Head.code().to_owned(),
            problem: "the row that marks the end of the audit log is missing".to_owned(),
        }));
    };

    progress.begin(head.sequence.unsigned_abs());
    progress.set_detail("step 1 of 2");
    let mut chain = AuditChain::default();
    let mut broken = None;
    while broken.is_none() {
        // Records added after the head was read are left to the next verification.
        let mut records = store
            .read_bare(async |tx| audit::records(tx, chain.sequence(), None, CHUNK).await)
            .await?;
        records.retain(|record| record.sequence <= head.sequence);
        if records.is_empty() {
            break;
        }

        broken = follow(&mut chain, &records, verified);
        progress.set(verified.count.unsigned_abs());
    }

    // Later records vouch for pruned images, so the chain must be verified before the contents.
    progress.begin(chain.sequence().unsigned_abs());
    progress.set_detail("step 2 of 2");
    let valid_up_to = broken.is_some().then_some(chain.sequence());
    if let Some(difference) =
        first_difference(store, chain.sequence(), valid_up_to, progress).await?
    {
        return Ok(Some(Alteration::in_contents(difference)));
    }
    if broken.is_some() {
        return Ok(broken);
    }

    let last_stored = head.last.unwrap_or(0);
    let end = if last_stored > head.sequence {
        Err((head.sequence + 1, AuditChainBreak::Head))
    } else {
        chain.verify_head(head.sequence, &head.hash)
    };
    if let Err((sequence, kind)) = end {
        return Ok(Some(Alteration::in_chain(sequence, kind, None)));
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
    chain: &mut AuditChain,
    records: &[AuditRecord],
    verified: &mut VerifiedRecords,
) -> Option<Alteration> {
    for record in records {
        if let Err((sequence, kind)) = chain.verify_next(&record.link()) {
            let operation = (record.sequence == sequence).then_some(record.operation_id);
            return Some(Alteration::in_chain(sequence, kind, operation));
        }

        let position = (record.sequence, record.recorded_at);
        verified.first.get_or_insert(position);
        verified.last = Some(position);
        verified.count += 1;
    }
    None
}

/// Compares the records up to `last_sequence` with the operations and items that they describe.
async fn first_difference(
    store: &mut Store,
    last_sequence: i64,
    valid_up_to: Option<i64>,
    progress: &ProgressIndicator,
) -> Result<Option<AuditMismatch>> {
    for first in (1..=last_sequence).step_by(CHUNK as usize) {
        let last = last_sequence.min(first + CHUNK - 1);
        let difference = store
            .read_bare(async |tx| audit::difference(tx, first, last, valid_up_to).await)
            .await?;
        if difference.is_some() {
            return Ok(difference);
        }
        progress.set(last.unsigned_abs());
    }
    Ok(None)
}

pub struct Verification {
    verified: VerifiedRecords,
    broken: Option<Alteration>,
}

impl Verification {
    fn broken_record(&self) -> Option<i64> {
        self.broken.as_ref()?.sequence
    }

    fn broken_operation(&self) -> Option<Uuid> {
        self.broken.as_ref()?.operation_id
    }

    fn problem(&self) -> Option<String> {
        self.broken.as_ref().map(|broken| broken.problem.clone())
    }
}

pub static KIND: ReportKind<Verification> = ReportKind {
    name: "audit-verification",
    version: 1,
    doc: "The result of verifying the audit log",
    columns: &[
        Column::new("result", "whole (unaltered) or broken")
            .with_cell(|row| row.broken.as_ref().map_or("whole", |_| "broken").into()),
        Column::new("records", "number of entries checked")
            .with_cell(|row| row.verified.count.into()),
        Column::new("first", "sequence number of the first entry checked")
            .with_cell(|row| row.verified.first.map(|(sequence, _)| sequence).into()),
        Column::new("last", "sequence number of the last entry checked")
            .with_cell(|row| row.verified.last.map(|(sequence, _)| sequence).into()),
        Column::new("first_recorded_at", "when the first entry was written")
            .with_cell(|row| row.verified.first.map(|(_, time)| time).into()),
        Column::new("last_recorded_at", "when the last entry was written")
            .with_cell(|row| row.verified.last.map(|(_, time)| time).into()),
        Column::new(
            "broken_record",
            "sequence number of the first altered entry",
        )
        .with_cell(|row| row.broken_record().into()),
        Column::new(
            "operation_id",
            "the operation that the altered entry belongs to, if known",
        )
        .with_cell(|row| row.broken_operation().into()),
        Column::new(
            "code",
            "record-missing, previous-hash, hash, body, head, columns, operation-missing, \
             operation, items or unrecorded",
        )
        .with_cell(|row| row.broken.as_ref().map(|broken| broken.code.clone()).into()),
        Column::new("problem", "description of the problem").with_cell(|row| row.problem().into()),
    ],
    id: "operation_id",
    shape: ReportShape::Record,
    summary: &[],
};
