//! Stores the findings that invariant checks record and operators resolve.
//!
//! A check is not an operation, because it decides nothing and only stores what its query saw. It
//! has its own write path, limited to these tables. Resolving a finding is an ordinary audited
//! change.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::lock_holders::LockWaiter;
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::domain::finding::{FindingChange, InvariantFinding};
use crate::domain::invariant::{Invariant, InvariantVerdict, Violation};
use crate::domain::sort_order::TimeOrder;
use crate::error::{Error, Result};
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::failure::convert_error;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, columns, read};
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters::non_empty;

queries! {
    // Keeps other checks from writing an invariant's findings until this transaction ends.
    LOCK_INVARIANT = ["
        SELECT pg_advisory_xact_lock(hashtext('whizbang-cli findings'),
                                     hashtext($service || ' ' || $invariant))"];

    RECORD_CHECK = [include_str!("findings/checked.sql")];
    RECORD_FINDINGS = [include_str!("findings/record.sql")];
    LIST = [include_str!("findings/list.sql")];

    // Looks up findings by id, key or saga.
    LOOK_UP = ["
        SELECT f.*, whizbang_operator.money_at_risk(f.details) AS needs_approval
        FROM whizbang_operator.findings AS f
        WHERE ($services::text[] IS NULL OR f.service = ANY ($services))
          AND (f.finding_id = ANY ($ids) OR f.key = ANY ($keys_or_sagas)
               OR f.saga_id = ANY ($keys_or_sagas))
        ORDER BY f.first_seen_at, f.finding_id"];

    // The history of some findings, oldest first.
    HISTORY = ["
        SELECT c.finding_id, c.at, c.change, c.details, c.operation_id, o.actor, o.reason
        FROM whizbang_operator.finding_changes AS c
        LEFT JOIN whizbang_operator.operations AS o ON o.operation_id = c.operation_id
        WHERE c.finding_id = ANY ($findings)
        ORDER BY c.finding_id, c.at, c.change"];

    LAST_CHECKS = [include_str!("findings/last_checks.sql")];

    // Locks findings.
    LOCK = ["
        SELECT f.finding_id AS id
        FROM whizbang_operator.findings AS f
        WHERE f.finding_id = ANY ($findings)
        ORDER BY f.finding_id
        FOR UPDATE"];

    // Records the before-images of findings.
    RECORD_BEFORE = ["
        INSERT INTO whizbang_operator.items (operation_id, ordinal, named, source_table, message_id, before)
        SELECT $operation, item.ordinal, item.id::text, 'finding', f.finding_id, to_jsonb(f)
        FROM unnest($ordinals::int[], $findings::uuid[]) AS item (ordinal, id)
        JOIN whizbang_operator.findings AS f ON f.finding_id = item.id"];

    RESOLVE = [include_str!("findings/resolve.sql")];
}

/// The result of checking an invariant.
#[derive(Clone, Debug)]
pub struct InvariantCheck<'c> {
    pub invariant: &'c Invariant,
    pub verdict: InvariantVerdict,
    pub violations: &'c [Violation],
    /// Whether `violations` is the full list.
    pub is_complete: bool,
    pub coverage: CheckCoverage<'c>,
    /// The time of the query's snapshot.
    pub checked_at: Instant,
    /// Why the verdict is unknown.
    pub error: Option<&'c str>,
}

/// The keys that a check has looked at. The findings of others stay as they are.
#[derive(Clone, Copy, Debug)]
pub enum CheckCoverage<'c> {
    All,
    /// Those whose turn it was.
    Due(&'c [String]),
    /// Those that were just repaired, which says nothing about the invariant as a whole.
    Repaired(&'c [String]),
}

/// A finding after a check.
#[derive(Clone, Debug, FromRow)]
pub struct RecordedFinding {
    pub finding_id: Uuid,
    pub key: String,
    pub state: String,
    /// `opened`, `reopened` or `closed`. `None` if the check only saw the finding again.
    pub change: Option<String>,
}

impl Store {
    /// Records a check in its own transaction, and returns the findings that it changed or saw
    /// again.
    ///
    /// A check never overwrites a later check's results, so any number may run at once. Fails with
    /// conflict (exit code 6) if another one outlasts the lock timeout.
    pub async fn record_check(
        &mut self,
        service: &str,
        check: &InvariantCheck<'_>,
    ) -> Result<Vec<RecordedFinding>> {
        self.write_findings(service, async |tx| record(tx, service, check).await)
            .await
    }

    /// Writes what a check has seen, in a transaction of its own that is no operation.
    pub(super) async fn write_findings<T>(
        &mut self,
        service: &str,
        write: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        self.require_full_view()?;
        let mut tx = self.begin(Some(service), TxAccess::Write).await?;
        let written = match write(&mut tx).await {
            Ok(written) => written,
            Err(error) => {
                // The connection itself may be what failed.
                let _ = self.rollback().await;
                return Err(self.with_lock_holders(LockWaiter::AnyChange, error).await);
            }
        };

        let committed = tx.channel.execute("COMMIT").await;
        self.progress().mark_closed();
        committed.map(|_| written).map_err(|error| {
            self.forget_connection();
            convert_error("record the findings", error)
        })
    }
}

async fn record(
    tx: &mut ReadTx<'_>,
    service: &str,
    check: &InvariantCheck<'_>,
) -> Result<Vec<RecordedFinding>> {
    tx.capabilities().require_audit_log()?;
    let InvariantCheck {
        invariant,
        violations,
        ..
    } = check;

    let lock = statement(LOCK_INVARIANT)
        .param("service", service.to_owned())
        .param("invariant", invariant.name.clone());
    tx.fetch_raw("wait for a concurrent check of the invariant", lock)
        .await?;

    let record_run = statement(RECORD_CHECK)
        .param("service", service.to_owned())
        .param("invariant", invariant.name.clone())
        .param("checked_at", check.checked_at)
        .param("verdict", check.verdict.name())
        .param(
            "violation_count",
            i64::try_from(violations.len()).unwrap_or(i64::MAX),
        )
        .param("error", check.error.map(str::to_owned));
    if !matches!(check.coverage, CheckCoverage::Repaired(_)) {
        tx.fetch_raw("record the check", record_run).await?;
    }

    if check.verdict == InvariantVerdict::Unknown {
        return Ok(Vec::new());
    }

    let only_keys = match check.coverage {
        CheckCoverage::All => None,
        CheckCoverage::Due(keys) | CheckCoverage::Repaired(keys) => Some(keys.to_vec()),
    };
    let record = statement(RECORD_FINDINGS)
        .param("service", service.to_owned())
        .param("invariant", invariant.name.clone())
        .param("saga", invariant.saga.clone())
        .param("severity", invariant.severity.name())
        .param("repair", invariant.repair.name())
        .param("checked_at", check.checked_at)
        .param("is_complete", check.is_complete)
        .param("only_keys", only_keys)
        .param("new_ids", column(violations, |_| Uuid::now_v7()))
        .param(
            "keys",
            column(violations, |violation| violation.key.clone()),
        )
        .param(
            "saga_ids",
            column(violations, |violation| violation.saga_id.clone()),
        )
        .param(
            "details",
            column(violations, |violation| violation.details.to_string()),
        )
        .param("digests", column(violations, Violation::digest));
    tx.fetch_all("record the findings", record).await
}

/// Selects findings. An empty list matches everything.
#[derive(Clone, Debug, Default)]
pub struct FindingFilter {
    pub services: Vec<String>,
    pub invariants: Vec<String>,
    pub states: Vec<String>,
    pub severities: Vec<String>,
    /// Saga names or ids.
    pub sagas: Vec<String>,
    /// Selects findings that were first seen since this time.
    pub since: Option<TimeBound>,
    /// Selects findings that were first seen before this time.
    pub until: Option<TimeBound>,
}

#[derive(FromRow)]
struct FindingRow {
    finding_id: Uuid,
    service: String,
    invariant: String,
    key: String,
    saga: Option<String>,
    saga_id: Option<String>,
    severity: String,
    repair: String,
    details: Json<Value>,
    digest: String,
    state: String,
    occurrences: i64,
    reopened: i32,
    first_seen_at: Instant,
    last_seen_at: Instant,
    checked_at: Instant,
    changed_at: Instant,
    evidence: Option<String>,
    operation_id: Option<Uuid>,
    needs_approval: bool,
}

impl From<FindingRow> for InvariantFinding {
    fn from(row: FindingRow) -> Self {
        Self {
            finding_id: row.finding_id,
            service: row.service,
            invariant: row.invariant,
            key: row.key,
            saga: row.saga,
            saga_id: row.saga_id,
            severity: row.severity,
            repair: row.repair,
            details: row.details.0,
            digest: row.digest,
            state: row.state,
            occurrences: row.occurrences,
            reopened: row.reopened,
            first_seen_at: row.first_seen_at,
            last_seen_at: row.last_seen_at,
            checked_at: row.checked_at,
            changed_at: row.changed_at,
            evidence: row.evidence,
            operation_id: row.operation_id,
            needs_approval: row.needs_approval,
        }
    }
}

/// Lists matching findings, ordered by when they were first seen.
pub async fn list(
    tx: &mut ReadTx<'_>,
    filter: &FindingFilter,
    order: TimeOrder,
    after: Option<(Instant, Uuid)>,
    limit: i64,
) -> Result<Vec<InvariantFinding>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(LIST)
        .param("after_time", after.map(|(time, _)| time))
        .param("after_id", after.map(|(_, id)| id))
        .param("limit", limit)
        .param("services", non_empty(filter.services.clone()))
        .param("invariants", non_empty(filter.invariants.clone()))
        .param("states", non_empty(filter.states.clone()))
        .param("severities", non_empty(filter.severities.clone()))
        .param("sagas", non_empty(filter.sagas.clone()))
        .param(
            "since",
            filter.since.as_ref().map(|bound| bound.resolve(tx.now())),
        )
        .param(
            "until",
            filter.until.as_ref().map(|bound| bound.resolve(tx.now())),
        )
        .param("newest_first", order == TimeOrder::Newest);
    let rows: Vec<FindingRow> = tx.fetch_all("list the findings", query).await?;

    Ok(rows.into_iter().map(InvariantFinding::from).collect())
}

/// Looks up findings by id, key or saga.
pub async fn look_up(
    tx: &mut ReadTx<'_>,
    services: &[String],
    ids: &[Uuid],
    keys: &[String],
) -> Result<Vec<InvariantFinding>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(LOOK_UP)
        .param("services", non_empty(services.to_vec()))
        .param("ids", ids.to_vec())
        .param("keys_or_sagas", keys.to_vec());
    let rows: Vec<FindingRow> = tx.fetch_all("look up the findings", query).await?;
    Ok(rows.into_iter().map(InvariantFinding::from).collect())
}

/// Fetches the history of these findings, oldest first.
pub async fn fetch_history(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<FindingChange>> {
    let query = statement(HISTORY).param("findings", ids.to_vec());
    tx.fetch_all("read the findings' history", query).await
}

columns!(FindingChange {
    finding_id,
    at,
    change,
    details,
    operation_id,
    actor,
    reason
});

/// Fetches a saga's findings and their history. Both are empty if our schema has no findings table.
pub async fn fetch_for_saga(
    tx: &mut ReadTx<'_>,
    saga: &str,
    saga_id: &str,
) -> Result<(Vec<InvariantFinding>, Vec<FindingChange>)> {
    if !tx.capabilities().has_audit_log() {
        return Ok((Vec::new(), Vec::new()));
    }

    let service = tx.capabilities().service.clone();
    let mut findings = look_up(tx, &[service], &[], &[saga_id.to_owned()]).await?;
    // Two kinds of saga may have the same ids.
    findings.retain(|finding| finding.saga.as_deref().is_none_or(|name| name == saga));

    let ids: Vec<Uuid> = findings.iter().map(|finding| finding.finding_id).collect();
    let changes = fetch_history(tx, &ids).await?;
    Ok((findings, changes))
}

/// The result of an invariant's last check.
#[derive(Clone, Debug, FromRow)]
pub struct LastCheck {
    pub invariant: String,
    pub checked_at: Instant,
    /// `holds`, `violated` or `unknown`.
    pub verdict: String,
    /// The number of keys that violated the invariant.
    pub violations: i64,
    /// Why the verdict is unknown.
    pub error: Option<String>,
    /// When a check last found that the invariant holds.
    pub held_at: Option<Instant>,
    /// The number of open findings.
    pub open: i64,
    /// The number of open findings that are critical.
    pub critical: i64,
}

/// Fetches the latest recorded check of each of the service's invariants.
pub async fn fetch_last_checks(tx: &mut ReadTx<'_>) -> Result<Vec<LastCheck>> {
    const ERROR_CONTEXT: &str = "read the last checks";

    if !tx.capabilities().has_audit_log() {
        return Ok(Vec::new());
    }
    let [checks] = tx.batch(ERROR_CONTEXT, [last_checks_query(tx)]).await?;
    read(ERROR_CONTEXT, &checks)
}

/// The query of [`fetch_last_checks`], for prefetching.
pub fn last_checks_query(tx: &ReadTx<'_>) -> Statement {
    if !tx.capabilities().has_audit_log() {
        return statement(NOTHING);
    }
    statement(LAST_CHECKS).param("service", tx.service())
}

/// Locks findings and returns the ids that exist.
pub async fn lock(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    tx.fetch_ids(
        "lock the findings",
        statement(LOCK).param("findings", ids.to_vec()),
    )
    .await
}

/// Records the findings' before-images, then resolves those that are open and unchanged. Returns
/// the resolved ids.
pub async fn resolve(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &InvariantFinding)],
    evidence: &str,
) -> Result<BTreeSet<Uuid>> {
    let ids = column(items, |(_, finding)| finding.finding_id);
    let save_before = statement(RECORD_BEFORE)
        .param("operation", tx.operation_id())
        .param("ordinals", column(items, |&(ordinal, _)| ordinal))
        .param("findings", ids.clone());
    let saved_count = tx
        .execute("save the findings' previous state", save_before)
        .await?;
    if saved_count != items.len() as u64 {
        return Err(Error::bug("a locked finding no longer exists"));
    }

    let resolve = statement(RESOLVE)
        .param("operation", tx.operation_id())
        .param("evidence", evidence.to_owned())
        .param("findings", ids)
        .param(
            "expected_digests",
            column(items, |(_, finding)| finding.digest.clone()),
        );
    tx.fetch_ids("resolve the findings", resolve).await
}

/// Drops the violations whose findings a person has resolved.
pub fn without_resolved(
    mut violations: Vec<Violation>,
    recorded: &[RecordedFinding],
) -> Vec<Violation> {
    let resolved = recorded.iter().filter(|it| it.state == "resolved");
    let resolved = BTreeSet::from_iter(resolved.map(|finding| &finding.key));
    violations.retain(|violation| !resolved.contains(&violation.key));
    violations
}

/// Does what [`without_resolved`] does, for violations that were not recorded.
pub async fn without_resolved_earlier(
    tx: &mut ReadTx<'_>,
    invariant: &str,
    mut violations: Vec<Violation>,
) -> Result<Vec<Violation>> {
    let filter = FindingFilter {
        services: vec![tx.capabilities().service.clone()],
        invariants: vec![invariant.to_owned()],
        states: vec!["resolved".to_owned()],
        ..FindingFilter::default()
    };
    let resolved = list(tx, &filter, TimeOrder::Oldest, None, i64::MAX).await?;
    let digests = BTreeMap::from_iter(resolved.into_iter().map(|it| (it.key, it.digest)));

    violations.retain(|violation| {
        let resolved_digest = digests.get(&violation.key);
        resolved_digest.is_none_or(|digest| *digest != violation.digest())
    });
    Ok(violations)
}
