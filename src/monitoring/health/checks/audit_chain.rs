//! Checks that the latest audit records link up and match the data they describe.
//!
//! Verifying the whole chain gets slower as it grows, so that is left to `audit verify`. The
//! message names the range checked.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::domain::audit_chain::{AuditChain, AuditChainBreak};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::audit::{self, AuditRecord};

/// How many of the latest records are verified.
const TAIL_LENGTH: i32 = 200;
const COMMAND: &str = "audit verify";

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::AuditChain,
    measures: &[MeasureDefinition::count(
        "audit-chain",
        "",
        "0",
        "1 if the last 200 audit records fail verification. `audit verify` checks them all.",
    )],
    prefetch: |tx, _| audit::chain_end_queries(tx, TAIL_LENGTH),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, _: &mut ServiceCache) -> Result<CheckReading> {
    tx.capabilities().forbid_hidden_audit_log()?;
    let mut reading = verify_tail(tx).await?;

    // A monitor doesn't read the warning on standard error. The state stays as it is, or an upgrade
    // of whizbang would page somebody.
    if tx.capabilities().require_current_audit_log().is_err() {
        reading.message += ". Most changes and jobs are refused until the owner runs `migrate run`";
    }
    Ok(reading)
}

async fn verify_tail(tx: &mut ReadTx<'_>) -> Result<CheckReading> {
    let Some((head, records)) = audit::fetch_tail(tx, TAIL_LENGTH).await? else {
        return Ok(broken_reading(
            "the head of the audit chain is missing".to_owned(),
        ));
    };

    let last_trusted = (head.sequence - i64::from(TAIL_LENGTH)).max(0);
    let last_sequence = head.sequence;
    if head.last.unwrap_or(0) > last_sequence {
        return Ok(broken_reading_at(last_sequence + 1, AuditChainBreak::Head));
    }

    if let Err((sequence, kind)) = verify_records(last_trusted, &records)
        .and_then(|chain| chain.verify_head(last_sequence, &head.hash))
    {
        return Ok(broken_reading_at(sequence, kind));
    }
    if records.is_empty() {
        return Ok(intact_reading("the audit log is empty".to_owned()));
    }

    let verdict = match audit::find_mismatch_in_tail(tx, TAIL_LENGTH).await? {
        Some(Some(difference)) => {
            return Ok(broken_reading(format!(
                "entry {} doesn't match the data it records",
                difference.sequence
            )));
        }
        Some(None) => "intact and match the data they record",
        None => "intact, but were not compared with the data they record before the timeout",
    };
    let first_sequence = last_trusted + 1;
    Ok(intact_reading(format!(
        "entries {first_sequence} to {last_sequence} of {last_sequence} are {verdict}"
    )))
}

/// Verifies the records that follow record `last_trusted`, trusting the chain up to that point.
fn verify_records(
    last_trusted: i64,
    records: &[AuditRecord],
) -> Result<AuditChain, (i64, AuditChainBreak)> {
    let mut chain = match records.first() {
        Some(first) if last_trusted > 0 => {
            AuditChain::resume_after(last_trusted, &first.previous_hash)
        }
        _ => AuditChain::default(),
    };
    for record in records {
        chain.verify_next(&record.link())?;
    }
    Ok(chain)
}

fn intact_reading(message: String) -> CheckReading {
    CheckReading::new([MeasuredValue::Known(0.0)], message, COMMAND)
}

fn broken_reading_at(sequence: i64, kind: AuditChainBreak) -> CheckReading {
    broken_reading(format!("broken at entry {sequence}: {kind}"))
}

fn broken_reading(message: String) -> CheckReading {
    CheckReading::new([MeasuredValue::Known(1.0)], message, COMMAND)
        .with_advice("the audit log was tampered with", None)
}
