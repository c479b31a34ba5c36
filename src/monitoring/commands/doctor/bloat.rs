//! Reports queues that are bloated because something has long held back their cleanup.
//!
//! Dead rows alone are no sign of trouble, because a busy queue has many between two vacuums.

use std::time::Duration;

use super::finding::DoctorFinding;
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::postgres::quoting::quote_literal;
use crate::store::service::health::bloat::{self, BloatedQueue, HolderKind, SnapshotHolder};

pub(super) const CHECK: &str = "queue-bloat";

/// A transaction of this age has outlasted several runs of autovacuum.
const LONG_TRANSACTION: Duration = Duration::from_mins(10);

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let queues = bloat::list_queues(tx).await?;
    if queues.is_empty() {
        return Ok(Vec::new());
    }

    let now = tx.now();
    let holders = bloat::list_holders(tx).await?;
    let is_to_blame =
        |holder: &&SnapshotHolder| queues.iter().any(|queue| has_held_back(holder, queue, now));
    let culprit = holders.iter().find(is_to_blame);
    Ok(Vec::from_iter(
        culprit.map(|holder| describe(&queues, holder, now)),
    ))
}

fn has_held_back(holder: &SnapshotHolder, queue: &BloatedQueue, now: Instant) -> bool {
    let Some(since) = holder.since else {
        return queue.has_survived_vacuum;
    };
    since.saturating_add(LONG_TRANSACTION) < now
        || queue.has_survived_vacuum && Some(since) < queue.vacuumed_at
}

fn describe(queues: &[BloatedQueue], holder: &SnapshotHolder, now: Instant) -> DoctorFinding {
    let describe_queue = |queue: &BloatedQueue| {
        let BloatedQueue {
            name,
            live_count,
            dead_count,
            ..
        } = queue;
        format!("{name} has about {dead_count} dead rows and {live_count} live ones")
    };
    let counts = list_in_prose(&Vec::from_iter(queues.iter().map(describe_queue)));
    let finding = DoctorFinding::warning(
        CHECK,
        format!("{counts}, which slows down the service. No vacuum has removed them yet"),
    );

    let name = &holder.name;
    let role = holder.role.as_deref().unwrap_or("unknown");
    let age = holder
        .since
        .and_then(|since| now.since(since))
        .map(format_coarse);
    let (advice, statement) = match (holder.kind, age) {
        (HolderKind::Session, Some(age)) => (
            format!(
                "session {name} (role {role}) has been in a transaction for {age}. See what it is \
                 doing, and ask its user to end it:"
            ),
            format!("SELECT state, query FROM pg_stat_activity WHERE pid = {name};"),
        ),
        // It may have just begun.
        (HolderKind::Session, None) => (
            "an old transaction may be the cause, but your role can't see when other roles' \
             transactions began. Run this as a member of pg_monitor:"
                .to_owned(),
            "SELECT pid, datname, xact_start FROM pg_stat_activity ORDER BY xact_start LIMIT 5;"
                .to_owned(),
        ),
        (HolderKind::Prepared, age) => (
            format!(
                "role {role} prepared the transaction {} {} ago. Ask its owner to commit it or \
                 roll it back.",
                quote_literal(name),
                age.unwrap_or_default()
            ),
            format!(
                "SELECT * FROM pg_prepared_xacts WHERE gid = {};",
                quote_literal(name)
            ),
        ),
        (HolderKind::Slot, _) => (
            format!(
                "the replication slot {name} has the oldest snapshot. End the long queries on its \
                 standby, or drop the slot if the standby is gone. To see whether it is in use, run:"
            ),
            format!(
                "SELECT active, age(xmin) FROM pg_replication_slots WHERE slot_name = {};",
                quote_literal(name)
            ),
        ),
    };
    finding.with_remedy(advice).with_code([statement])
}
