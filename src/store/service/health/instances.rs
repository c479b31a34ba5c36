//! The service's instances. This is the only place that decides which are alive.

use std::collections::BTreeSet;
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::diagnosis::InstanceFacts;
use crate::error::Result;
use crate::store::postgres::failure::LIVENESS_FUNCTION;
use crate::store::postgres::read::{ReadTx, columns, read};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    ALIVE_BY_RULE = [include_str!("instances/alive_by_rule.sql")],
        needs: ["function wh_instance_is_live"];
    ALIVE_BY_SIGNS = [include_str!("instances/alive_by_signs.sql")];
    NEVER_RAN = [include_str!("instances/never_ran.sql")],
        needs: [
            "wh_dead_letters", "wh_instance_evictions", "wh_log", "wh_schema_migrations",
            "wh_schema_versions"
        ];
    OTHERS_WORK = [include_str!("instances/others_work.sql")];
}

columns!(InstanceFacts {
    instance_id,
    host_name,
    live,
    has_stopped,
    is_probably_dead,
    started_at,
    last_heartbeat_at,
    liveness_window_seconds
});

/// Lists all registered instances, latest heartbeat first.
pub async fn list(tx: &mut ReadTx<'_>) -> Result<Vec<InstanceFacts>> {
    let [instances] = tx.batch(ERROR_CONTEXT, [list_query(tx)]).await?;
    read(ERROR_CONTEXT, &instances)
}

pub(in crate::store) const ERROR_CONTEXT: &str = "list the instances";

/// The query behind [`list`], for batching. If the service has a liveness function, that function
/// alone decides.
pub fn list_query(tx: &ReadTx<'_>) -> Statement {
    if tx.capabilities().has_function(LIVENESS_FUNCTION) {
        statement(ALIVE_BY_RULE)
    } else {
        statement(ALIVE_BY_SIGNS)
    }
}

/// Fetches the earliest time at which one of the live instances started.
pub async fn fetch_running_since(tx: &mut ReadTx<'_>) -> Result<Option<Instant>> {
    let live = list(tx).await?.into_iter().filter(|instance| instance.live);
    Ok(live.map(|instance| instance.started_at).min())
}

/// Fetches the ids of the instances that are alive.
pub async fn fetch_live_ids(tx: &mut ReadTx<'_>) -> Result<BTreeSet<Uuid>> {
    Ok(live_ids(list(tx).await?).collect())
}

pub(in crate::store) fn live_ids(instances: Vec<InstanceFacts>) -> impl Iterator<Item = Uuid> {
    instances
        .into_iter()
        .filter(|instance| instance.live)
        .map(|instance| instance.instance_id)
}

/// The query behind [`has_none_ever_run`], for prefetching. Returns `None` if the role can't read
/// all the evidence.
pub fn never_ran_query(tx: &ReadTx<'_>) -> Option<Statement> {
    let tables = [
        "wh_instance_evictions",
        "wh_log",
        "wh_schema_migrations",
        "wh_schema_versions",
    ];
    let can_read = |table: &&str| tx.capabilities().can_read(table);
    tables.iter().all(can_read).then(|| statement(NEVER_RAN))
}

/// Whether `migrate run --stand-alone` created the tables, and no instance has left a trace in them.
pub async fn has_none_ever_run(tx: &mut ReadTx<'_>) -> Result<bool> {
    let Some(query) = never_ran_query(tx) else {
        return Ok(false);
    };
    let (never_ran,) = tx
        .fetch_one("check whether an instance has ever run", query)
        .await?;
    Ok(never_ran)
}

#[derive(FromRow)]
struct OthersWorkRow {
    others_work: bool,
}

/// Whether other programs may have used this server within the last `period`. Sessions of other
/// roles count as active if we cannot inspect them.
pub async fn others_are_active(tx: &mut ReadTx<'_>, period: Duration) -> Result<bool> {
    let query = statement(OTHERS_WORK).param("period_millis", period.as_secs_f64() * 1000.0);
    let row: OthersWorkRow = tx
        .fetch_one("check whether other instances are working", query)
        .await?;
    Ok(row.others_work)
}
