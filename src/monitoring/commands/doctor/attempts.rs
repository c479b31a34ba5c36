//! Compares the profile's limits of attempts with what the service does (facts §22.1).

use super::finding::DoctorFinding;
use crate::domain::attempt_limit::AttemptLimit;
use crate::domain::diagnosis::describe_queue;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::doctor;
use crate::store::service::work_rows::retry_ends;

pub(super) const CHECK: &str = "max-attempts";

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let limits = retry_ends::fetch_limits(tx, &WorkTable::ALL).await?;
    let mut findings = Vec::new();
    for table in WorkTable::ALL {
        // The attempts of a projection item aren't what its limit counts.
        let applied = match table {
            WorkTable::Perspective => None,
            _ => doctor::find_applied_limit(tx, table).await?,
        };
        // A message that was dead-lettered without an attempt shows no limit.
        let applied = applied.filter(|limit| *limit > 0);
        findings.extend(compare(table, limits.of(table), applied));
    }
    Ok(findings)
}

/// `applied` is the limit that the latest dead letters show.
fn compare(table: WorkTable, limit: AttemptLimit, applied: Option<i32>) -> Option<DoctorFinding> {
    let queue = describe_queue(table, None);
    let is_possible =
        |max: &i32| !matches!(limit, AttemptLimit::Disproved(passed) if *max <= passed);
    let example = applied.filter(is_possible);
    let remedy = format!(
        "look up the service's limit, and set `max_attempts` in the profile to it, such as \
         `max_attempts = {{ {} = {} }}`",
        table.name(),
        example.map_or_else(|| "\"unlimited\"".to_owned(), |max| max.to_string())
    );
    let letters = |applied| {
        format!("the latest dead letters of {queue} suggest a limit of {applied} attempts")
    };

    let finding = match (limit, applied) {
        (AttemptLimit::Disproved(max), _) => DoctorFinding::warning(
            CHECK,
            format!("the service retries messages in {queue} after more than {max} attempts"),
        ),
        (_, None) => return None,
        // An older publisher dead-letters a message after its last attempt, and not at the next claim.
        (_, Some(applied)) if [Some(applied), applied.checked_add(1)].contains(&limit.max()) => {
            return None;
        }
        // Claims count as attempts while the broker is down.
        (_, Some(applied))
            if table == WorkTable::Outbox && limit.max().is_some_and(|max| applied > max) =>
        {
            let text = format!("{}, unless they are from a broker outage", letters(applied));
            DoctorFinding::note(CHECK, text)
        }
        (_, Some(applied)) => {
            DoctorFinding::warning(CHECK, format!("{}, and not {limit}", letters(applied)))
        }
    };
    Some(finding.with_remedy(remedy))
}
