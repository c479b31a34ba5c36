//! `whizbang audit verify`: recomputes the hash chain and compares each record with the data it
//! describes.

mod screen;

use clap::Args;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::audit_chain::{AuditChain, AuditChainBreak};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{ReportKind, ReportShape, Summary, fields};
use crate::output::terminal::ProgressIndicator;
use crate::session::context::Context;
use crate::store::Store;
use crate::store::operator::audit::{self, AuditMismatch, AuditRecord};

/// Kept small because record bodies can be long.
const RECORDS_PER_QUERY: i64 = 100;

#[derive(Args, Clone, Debug)]
pub struct AuditVerifyArgs {}

/// Evidence that the audit log was altered.
struct Alteration {
    /// `None` if the problem is not in a record, such as an operation that was never recorded.
    sequence: Option<i64>,
    operation_id: Option<Uuid>,
    code: String,
    problem: String,
}

impl Alteration {
    fn from_chain_break(sequence: i64, kind: AuditChainBreak, operation_id: Option<Uuid>) -> Self {
        Self {
            sequence: Some(sequence),
            operation_id,
            code: kind.code().to_owned(),
            problem: kind.to_string(),
        }
    }

    fn from_mismatch(mismatch: AuditMismatch) -> Self {
        let problem = match mismatch.code.as_str() {
            "columns" => "its columns don't match its body".to_owned(),
            "operation-missing" => "its operation is missing".to_owned(),
            "items" => "its operation's items were changed, added or removed".to_owned(),
            _ => format!(
                "its operation was modified: {}",
                mismatch.columns.as_deref().unwrap_or("an unknown column")
            ),
        };

        Self {
            sequence: Some(mismatch.sequence),
            operation_id: Some(mismatch.operation_id),
            code: mismatch.code,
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
    first: Option<RecordPosition>,
    last: Option<RecordPosition>,
    last_hash: Vec<u8>,
}

#[derive(Clone, Copy)]
struct RecordPosition {
    sequence: i64,
    recorded_at: Instant,
}

impl AuditVerifyArgs {
    /// Verifies the audit log as it was when the command began, and exits with 1 if it was altered.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut verified = VerifiedRecords::default();
        let progress = context.console.start_progress("verifying audit log", None);
        let alteration = verify(&mut context.store, &mut verified, &progress).await?;
        drop(progress);

        let verification = Verification {
            verified,
            alteration,
        };
        let rows = std::slice::from_ref(&verification);
        context.show_or_emit(&KIND, rows, &Summary::new(), |layout| {
            screen::draw(&verification, layout)
        })?;

        match verification.alteration {
            None => Ok(ExitStatus::Ok),
            Some(alteration) => Err(alteration.to_error()),
        }
    }
}

/// Verifies the hash chain and then the contents. Returns the first alteration found.
async fn verify(
    store: &mut Store,
    verified: &mut VerifiedRecords,
    progress: &ProgressIndicator,
) -> Result<Option<Alteration>> {
    let Some(head) = store
        .read_without_service(async |tx| audit::fetch_head(tx).await)
        .await?
    else {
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
    let mut alteration = None;
    while alteration.is_none() {
        // Records added after the head was read are left to the next verification.
        let mut records = store
            .read_without_service(async |tx| {
                audit::fetch_records(tx, chain.sequence(), None, RECORDS_PER_QUERY).await
            })
            .await?;
        records.retain(|record| record.sequence <= head.sequence);
        if records.is_empty() {
            break;
        }

        alteration = extend_chain(&mut chain, &records, verified);
        progress.set_position(verified.count.unsigned_abs());
    }

    // Later records vouch for pruned images, so the chain must be verified before the contents.
    progress.begin(chain.sequence().unsigned_abs());
    progress.set_detail("step 2 of 2");
    let valid_up_to = alteration.is_some().then_some(chain.sequence());
    if let Some(mismatch) =
        find_first_mismatch(store, chain.sequence(), valid_up_to, progress).await?
    {
        return Ok(Some(Alteration::from_mismatch(mismatch)));
    }
    if alteration.is_some() {
        return Ok(alteration);
    }

    let last_stored_sequence = head.last.unwrap_or(0);
    let head_check = if last_stored_sequence > head.sequence {
        Err((head.sequence + 1, AuditChainBreak::Head))
    } else {
        chain.verify_head(head.sequence, &head.hash)
    };
    if let Err((sequence, kind)) = head_check {
        return Ok(Some(Alteration::from_chain_break(sequence, kind, None)));
    }

    let unrecorded = store
        .read_without_service(async |tx| audit::find_unrecorded_operation(tx).await)
        .await?;
    Ok(unrecorded.map(|operation| Alteration {
        sequence: None,
        operation_id: Some(operation),
        code: "unrecorded".to_owned(),
        problem: "the operation has no audit log entry".to_owned(),
    }))
}

/// Extends the chain with `records`, counting the valid ones. Returns the first broken link.
fn extend_chain(
    chain: &mut AuditChain,
    records: &[AuditRecord],
    verified: &mut VerifiedRecords,
) -> Option<Alteration> {
    for record in records {
        if let Err((sequence, kind)) = chain.verify_next(&record.link()) {
            let operation = (record.sequence == sequence).then_some(record.operation_id);
            return Some(Alteration::from_chain_break(sequence, kind, operation));
        }

        let position = RecordPosition {
            sequence: record.sequence,
            recorded_at: record.recorded_at,
        };
        verified.first.get_or_insert(position);
        verified.last = Some(position);
        verified.last_hash.clone_from(&record.hash);
        verified.count += 1;
    }
    None
}

/// Compares the records up to `last_sequence` with the operations and items that they describe.
async fn find_first_mismatch(
    store: &mut Store,
    last_sequence: i64,
    valid_up_to: Option<i64>,
    progress: &ProgressIndicator,
) -> Result<Option<AuditMismatch>> {
    for first in (1..=last_sequence).step_by(RECORDS_PER_QUERY as usize) {
        let last = last_sequence.min(first + RECORDS_PER_QUERY - 1);
        let mismatch = store
            .read_without_service(async |tx| {
                audit::find_mismatch(tx, first, last, valid_up_to).await
            })
            .await?;
        if mismatch.is_some() {
            return Ok(mismatch);
        }
        progress.set_position(last.unsigned_abs());
    }
    Ok(None)
}

pub struct Verification {
    verified: VerifiedRecords,
    alteration: Option<Alteration>,
}

impl Verification {
    /// The hash that vouches for the whole log, if that is intact.
    fn last_hash(&self) -> Option<String> {
        let is_whole = self.alteration.is_none() && self.verified.count > 0;
        is_whole.then(|| hex::encode(&self.verified.last_hash))
    }

    fn broken_record(&self) -> Option<i64> {
        self.alteration.as_ref()?.sequence
    }

    fn broken_operation(&self) -> Option<Uuid> {
        self.alteration.as_ref()?.operation_id
    }

    fn code(&self) -> Option<String> {
        self.alteration
            .as_ref()
            .map(|alteration| alteration.code.clone())
    }

    fn problem(&self) -> Option<String> {
        self.alteration
            .as_ref()
            .map(|alteration| alteration.problem.clone())
    }
}

pub static KIND: ReportKind<Verification> = ReportKind {
    name: "audit-verification",
    version: 1,
    doc: "The result of verifying the audit log",
    columns: &fields!(|row| {
        /// whole (unaltered) or broken
        result: row.alteration.as_ref().map_or("whole", |_| "broken"),
        /// number of entries checked
        records: row.verified.count,
        /// sequence number of the first entry checked
        first: row.verified.first.map(|first| first.sequence),
        /// sequence number of the last entry checked
        last: row.verified.last.map(|last| last.sequence),
        /// when the first entry was written
        first_recorded_at: row.verified.first.map(|first| first.recorded_at),
        /// when the last entry was written
        last_recorded_at: row.verified.last.map(|last| last.recorded_at),
        /// sequence number of the first altered entry
        broken_record: row.broken_record(),
        /// the operation that the altered entry belongs to, if known
        operation_id: row.broken_operation(),
        /// record-missing, previous-hash, hash, body, head, columns, operation-missing, operation,
        /// items or unrecorded
        code: row.code(),
        /// description of the problem
        problem: row.problem(),
        /// hash of the last entry, to keep outside the database; null unless the log is whole
        last_hash: row.last_hash(),
    }),
    id: "operation_id",
    shape: ReportShape::Record,
    summary: &[],
};
