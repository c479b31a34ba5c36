//! Wakes the service's instances so that a change takes effect before their next poll (facts §5).
//!
//! Our own notifications are part of the transaction, so they are delivered only if it commits. The service's functions
//! and triggers may only queue theirs, which we send after the commit.

use std::collections::BTreeSet;

use sqlx::FromRow;
use uuid::Uuid;

use super::instances;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::read;
use crate::store::postgres::session::Limits;
use crate::store::postgres::statement::statement;

/// Wakes instances that look for due dead letters.
pub const DEAD_LETTER: &str = "deadletter";

/// Who is woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notified {
    /// The owner of every stream.
    Owners,
    /// All live instances, with their count. Used if no live owner is known for a row.
    Everyone(usize),
    /// No instance is alive, so the rows wait until one starts and polls.
    Nobody,
}

impl Notified {
    /// A short phrase for reports. It must also be true of a dry run, which wakes nobody.
    pub fn phrase(self) -> String {
        match self {
            Self::Owners => "the instance that owns the stream is notified".to_owned(),
            Self::Everyone(1) => "the live instance is notified".to_owned(),
            Self::Everyone(live) => format!("all {live} live instances are notified"),
            Self::Nobody => "no instance of the service is alive: it runs once one is started".to_owned(),
        }
    }
}

/// Wakes the owners of these streams. Wakes every live instance if a row has no stream (`None`), a stream has no live
/// owner, or the service assigns partitions instead of streams.
pub async fn work(tx: &mut AuditedTx<'_>, table: WorkTable, streams: &[Option<Uuid>]) -> Result<Notified> {
    let owned: BTreeSet<Uuid> = streams.iter().copied().flatten().collect();
    let owned: Vec<Uuid> = owned.into_iter().collect();
    let doing = "notify the owners of the streams";
    let live: Vec<Uuid> = instances::live(tx).await?.into_iter().collect();
    let owners = Inline::new(sql!("service/notify/owners.sql")).name(table.name()).ids(&owned);
    let any_unowned = Inline::new(sql!("service/notify/any_unowned.sql")).ids(&owned).ids(&live);
    // With a partition map, a stream only records who claimed it last (facts §1.6).
    let may_have_map = tx.capabilities().table("wh_partition_ownership");
    let by_map = Inline::new(if may_have_map { sql!("service/notify/by_map.sql") } else { "" });
    let [_, any_unowned, by_map] = tx.batch(doing, [owners, any_unowned, by_map]).await?;
    if live.is_empty() {
        return Ok(Notified::Nobody);
    }
    let any_unowned =
        !by_map.is_empty() || read::<UnownedRow>(doing, &any_unowned)?.iter().any(|answer| answer.here);
    if streams.iter().all(Option::is_some) && !any_unowned {
        return Ok(Notified::Owners);
    }
    notify(tx, table.name(), &live).await?;
    Ok(Notified::Everyone(live.len()))
}

/// Wakes every live instance and returns how many there are.
pub async fn everyone(tx: &mut AuditedTx<'_>, payload: &str) -> Result<usize> {
    let live: Vec<Uuid> = instances::live(tx).await?.into_iter().collect();
    notify(tx, payload, &live).await?;
    Ok(live.len())
}

/// Sends the notifications that the service's functions queued in a committed transaction. Errors are ignored, because
/// the change succeeded and the next call by any instance sends them.
pub(in crate::store) async fn queued(committed: &mut AuditedTx<'_>, limits: Limits) {
    if committed.capabilities().function("ring_doorbells") {
        committed.settle_again(limits);
        let _ = committed
            .batch("send the queued notifications", [Inline::new(sql!("service/notify/queued.sql"))])
            .await;
    }
}

async fn notify(tx: &mut AuditedTx<'_>, payload: &str, instances: &[Uuid]) -> Result<()> {
    let notify =
        statement(sql!("service/notify/instances.sql")).bind(payload.to_owned()).bind(instances.to_vec());
    tx.execute("notify the instances", notify).await.map(drop)
}

#[derive(FromRow)]
struct UnownedRow {
    here: bool,
}
