//! Reports sessions that keep a lock in the `whizbang_operator` schema, where it blocks changes.

use super::finding::{DoctorFinding, DoctorStatus};
use crate::error::Result;
use crate::store::Store;
use crate::store::operator::lock_holders::{LockHolder, LockWaiter};

pub(super) const CHECK: &str = "operator-locks";

pub(super) async fn check(store: &mut Store) -> Result<Vec<DoctorFinding>> {
    let holders = store.find_lock_holders(LockWaiter::AnyChange).await?;
    if holders.is_empty() {
        let text = "no session is blocking changes with a lock in the whizbang_operator schema";
        return Ok(vec![DoctorFinding::ok(CHECK, text)]);
    }

    Ok(holders.iter().map(holder_finding).collect())
}

fn holder_finding(holder: &LockHolder) -> DoctorFinding {
    let (status, effect) = if holder.blocks_every_change() {
        (DoctorStatus::Problem, "blocks every change")
    } else {
        (DoctorStatus::Warning, "can block changes")
    };

    DoctorFinding::new(status, CHECK, format!("{holder}, which {effect}"))
        .with_remedy(
            "ask its user to end the transaction, or end the session as that role or a member of \
             pg_signal_backend:",
        )
        .with_code([format!("SELECT pg_terminate_backend({});", holder.pid)])
}
