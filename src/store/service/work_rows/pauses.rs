//! Finds the messages that a circuit breaker has parked.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;

use super::WorkItemRow;
use crate::base::instant::Instant;
use crate::domain::circuit_breaker::PausedType;
use crate::domain::filter::WorkFilter;
use crate::domain::signature::{ErrorSignature, SignatureCache};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement_if};
use crate::store::service::filters::bind_work_filter;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::on_work_rows;

queries! {
    // Returns a row if any pause has yet to end. The other statements take much longer to plan.
    ANY_PAUSE = ["
        SELECT true FROM whizbang_operator.operations AS o
        WHERE o.service = $service AND is_pause(o) AND park_end_of(o) > now()
        LIMIT 1"];

    ROWS = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        "SELECT p.source_table, p.message_id FROM paused AS p"
    ));

    GROUPS = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        "SELECT queued_type_of(p) AS name, left(p.tenant, 200) AS tenant,
                error_start(p.error) AS error, count(*) AS count, max(p.scheduled_for) AS until,
                coalesce(max(p.tries), 0) AS max_attempts
         FROM paused AS p
         GROUP BY 1, 2, 3"
    ));
}

const ERROR_CONTEXT: &str = "look for paused types";

/// The paused messages that have the same type, tenant and error text.
#[derive(FromRow)]
struct PausedGroup {
    name: String,
    #[sqlx(try_from = "LossyText")]
    tenant: Option<String>,
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    count: i64,
    until: Instant,
    max_attempts: i32,
}

/// Lists the paused types. Those whose messages have used the most attempts come first. The list is
/// empty if this role may not read the audit log.
pub async fn list_types(tx: &mut ReadTx<'_>) -> Result<Vec<PausedType>> {
    let [pauses] = tx.batch(ERROR_CONTEXT, [any_pause_query(tx)]).await?;
    if pauses.is_empty() {
        return Ok(Vec::new());
    }

    let query = bind_work_filter(GROUPS, &WorkFilter::default(), &AdmittedRows::ANY, tx.now())
        .param("service", tx.service());
    let mut tallies: BTreeMap<String, PauseTally> = BTreeMap::new();
    let mut signatures = SignatureCache::default();
    tx.for_each_row(ERROR_CONTEXT, query, |group: PausedGroup| {
        let signature = signatures.get(group.error.as_deref());
        let tally = tallies.entry(group.name.clone());
        tally
            .or_insert_with(|| PauseTally::new(&group))
            .add(group, signature);
    })
    .await?;

    let mut types = Vec::from_iter(tallies.into_values().map(PauseTally::finish));
    types.sort_by_key(|paused| Reverse(paused.max_attempts));
    Ok(types)
}

/// The first query of [`list_types`], for prefetching.
pub fn any_pause_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.capabilities().operations_readable, ANY_PAUSE).param("service", tx.service())
}

/// Narrows the `admitted` rows to those that are paused.
pub(in crate::store) async fn admit(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
) -> Result<AdmittedRows> {
    tx.capabilities().require_operator_schema()?;
    tx.capabilities().forbid_hidden_audit_log()?;

    let query = bind_work_filter(ROWS, filter, admitted, tx.now()).param("service", tx.service());
    let rows: Vec<WorkItemRow> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    Ok(rows.into_iter().map(|row| row.0).collect())
}

/// Adds up the groups of one type.
struct PauseTally {
    paused: PausedType,
    /// An example of each error, and how many messages have it.
    errors: BTreeMap<ErrorSignature, (String, i64)>,
}

impl PauseTally {
    fn new(first: &PausedGroup) -> Self {
        let paused = PausedType {
            name: first.name.clone(),
            tenants: BTreeSet::new(),
            parked_count: 0,
            until: first.until,
            max_attempts: 0,
            error: None,
        };
        Self {
            paused,
            errors: BTreeMap::new(),
        }
    }

    fn add(&mut self, group: PausedGroup, signature: Option<ErrorSignature>) {
        let paused = &mut self.paused;
        paused.tenants.insert(group.tenant);
        paused.parked_count += group.count;
        paused.until = paused.until.max(group.until);
        paused.max_attempts = paused.max_attempts.max(group.max_attempts);

        if let Some((signature, error)) = signature.zip(group.error) {
            let (_, count) = self.errors.entry(signature).or_insert((error, 0));
            *count += group.count;
        }
    }

    fn finish(self) -> PausedType {
        PausedType {
            error: self.errors.into_values().max_by_key(|(_, count)| *count),
            ..self.paused
        }
    }
}
