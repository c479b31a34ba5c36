//! Reports the sessions that keep a lock. In the `whizbang_operator` schema it blocks changes, and
//! on a service's table it blocks the service.

use super::finding::{DoctorFinding, DoctorStatus};
use crate::error::Result;
use crate::store::Store;
use crate::store::operator::lock_holders::{LockHolder, LockWaiter, STANDBY_HINT};
use crate::store::service::health::table_locks::TableLock;

pub(super) const CHECK: &str = "operator-locks";

pub(super) async fn check(store: &mut Store) -> Result<Vec<DoctorFinding>> {
    let holders = store.find_lock_holders(LockWaiter::AnyChange).await?;
    if holders.is_empty() {
        let text = "no session is blocking changes with a lock in the whizbang_operator schema";
        return Ok(vec![DoctorFinding::ok(CHECK, text)]);
    }

    Ok(holders.iter().map(holder_finding).collect())
}

pub(super) const TABLES_CHECK: &str = "table-locks";

/// Finds nothing unless a table of the service is locked.
pub(super) async fn check_tables(store: &mut Store, service: &str) -> Result<Vec<DoctorFinding>> {
    let to_finding = |lock: &TableLock| {
        let (remedy, function) = match lock.blocker_pid {
            Some(_) => ("cancel the statement that is waiting", "pg_cancel_backend"),
            None => (
                "end the session, which rolls its transaction back",
                "pg_terminate_backend",
            ),
        };
        DoctorFinding::problem(TABLES_CHECK, lock.describe_effect())
            .with_remedy(lock.describe_cause())
            .with_remedy(format!(
                "if the service can't wait, {remedy}, as that role or a member of pg_signal_backend:"
            ))
            .with_code([format!("SELECT {function}({});", lock.pid)])
    };
    Ok(store
        .find_table_locks(service)
        .await?
        .iter()
        .map(to_finding)
        .collect())
}

fn holder_finding(holder: &LockHolder) -> DoctorFinding {
    let (status, effect) = if holder.blocks_every_change() {
        (DoctorStatus::Problem, "blocks every change")
    } else {
        (DoctorStatus::Warning, "can block changes")
    };

    let finding = DoctorFinding::new(status, CHECK, format!("{holder}, which {effect}"));
    if holder.awaits_standby {
        return finding.with_remedy(STANDBY_HINT);
    }
    finding
        .with_remedy(
            "ask its user to end the transaction, or end the session as that role or a member of \
             pg_signal_backend:",
        )
        .with_code([format!(
            "SELECT pg_terminate_backend({});",
            holder.session.pid
        )])
}
