//! Finds the messages that a circuit breaker has parked.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use super::WorkItemRow;
use crate::base::instant::Instant;
use crate::domain::circuit_breaker::renewal::{ParkEvent, PausedMessage};
use crate::domain::circuit_breaker::{PauseStage, PausedType, QueuedType};
use crate::domain::filter::WorkFilter;
use crate::domain::signature::{ErrorSignature, SignatureCache};
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement_if};
use crate::store::service::filters::bind_work_filter;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::on_work_rows;

queries! {
    // Returns a row if any pause has yet to end. The other statements take much longer to plan.
    ANY_PAUSE = ["
        SELECT true FROM whizbang_operator.operations AS o
        WHERE o.service = $service AND is_pause(o) AND park_end_of(o) > now() - trial_time()
        LIMIT 1"];

    ORDER_RISKS = [include_str!("pauses/order_risks.sql")], needs: ["wh_dead_letters"];

    ROWS = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        "SELECT p.source_table, p.message_id FROM paused AS p"
    ));

    GROUPS = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        "SELECT queued_type_of(p) AS name, left(p.tenant, 200) AS tenant,
                error_start(p.error) AS error, count(*) AS count, max(p.scheduled_for) AS until,
                coalesce(max(p.tries), 0) AS max_attempts,
                bool_or(p.source_table = 'wh_inbox') AS is_in_inbox
         FROM paused AS p
         GROUP BY 1, 2, 3"
    ));

    STAGES = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        "SELECT p.source_table, queued_type_of(p) AS type, bool_or(p.is_renewed) AS is_renewed
         FROM paused AS p
         GROUP BY 1, 2"
    ));

    LEFT_BY_UNDO = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        include_str!("pauses/left_by_undo.sql")
    ));

    PAUSED_BEFORE = on_work_rows("
        SELECT DISTINCT p.source_table, queued_type_of(p) AS type
        FROM passing AS p
        WHERE p.message_id = ANY ($parked_ids) AND (first_pause_end_of(p, $service)) IS NOT NULL");

    RENEWABLE = on_work_rows(concat!(
        include_str!("pauses/paused.sql"),
        include_str!("pauses/renewable.sql")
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
    is_in_inbox: bool,
}

impl FromRow<'_, PgRow> for QueuedType {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            table: super::decode_table(row)?,
            name: row.try_get("type")?,
        })
    }
}

#[derive(FromRow)]
struct StageRow {
    #[sqlx(flatten)]
    queued_type: QueuedType,
    is_renewed: bool,
}

#[derive(FromRow)]
struct RenewableRow {
    #[sqlx(flatten)]
    queued_type: QueuedType,
    message_id: Uuid,
    /// `None` unless this transaction has parked it.
    has_failed_again: Option<bool>,
    stream_id: Option<Uuid>,
    attempts: i32,
    is_blocked: bool,
    until: Instant,
    first_pause_end: Instant,
}

/// What may have cost the recently paused messages their order.
#[derive(Default, FromRow)]
pub struct OrderRisks {
    pub has_dead_letter: bool,
    /// Whether one was stored at the same moment as another message of its stream.
    pub has_tie: bool,
}

pub async fn find_order_risks(tx: &mut ReadTx<'_>) -> Result<OrderRisks> {
    let schema = tx.capabilities();
    let query = statement_if(schema.operations_readable, ORDER_RISKS)
        .param("service", tx.service())
        .param("keeps_order", schema.rules.stops_stream_at_failure);
    let [risks] = tx.batch(ERROR_CONTEXT, [query]).await?;
    Ok(read(ERROR_CONTEXT, &risks)?.pop().unwrap_or_default())
}

/// Whether any message may be paused.
pub async fn is_any_active(tx: &mut ReadTx<'_>) -> Result<bool> {
    let [pauses] = tx.batch(ERROR_CONTEXT, [any_pause_query(tx)]).await?;
    Ok(!pauses.is_empty())
}

/// Lists the paused types. Those whose messages have used the most attempts come first. The list is
/// empty if this role may not read the audit log.
pub async fn list_types(tx: &mut ReadTx<'_>) -> Result<Vec<PausedType>> {
    if !is_any_active(tx).await? {
        return Ok(Vec::new());
    }

    let query = on_all_rows(GROUPS, tx);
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

/// Finds the types of which messages stay paused if `operation` is undone.
pub async fn find_left_by_undo(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<QueuedType>> {
    if !is_any_active(tx).await? {
        return Ok(Vec::new());
    }
    let query = on_all_rows(LEFT_BY_UNDO, tx).param("operation", operation);
    tx.fetch_all(ERROR_CONTEXT, query).await
}

/// Finds the paused types, each with how far its pause has come.
pub(super) async fn fetch_stages(tx: &mut ReadTx<'_>) -> Result<BTreeMap<QueuedType, PauseStage>> {
    if !is_any_active(tx).await? {
        return Ok(BTreeMap::new());
    }

    let rows: Vec<StageRow> = tx.fetch_all(ERROR_CONTEXT, on_all_rows(STAGES, tx)).await?;
    let to_stage = |row: StageRow| {
        if row.is_renewed {
            (row.queued_type, PauseStage::Renewed)
        } else {
            (row.queued_type, PauseStage::First)
        }
    };
    Ok(rows.into_iter().map(to_stage).collect())
}

/// Finds the paused messages of each type whose pause is renewed already, or of which one has just
/// been parked for a second time.
pub async fn find_renewable(
    tx: &mut ReadTx<'_>,
    parked_ids: &[Uuid],
) -> Result<BTreeMap<QueuedType, Vec<PausedMessage>>> {
    let query = on_all_rows(PAUSED_BEFORE, tx).param("parked_ids", parked_ids);
    let mut types: Vec<QueuedType> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    for (queued_type, stage) in fetch_stages(tx).await? {
        if stage == PauseStage::Renewed && !types.contains(&queued_type) {
            types.push(queued_type);
        }
    }

    let mut by_type: BTreeMap<QueuedType, Vec<PausedMessage>> = BTreeMap::new();
    if types.is_empty() {
        return Ok(by_type);
    }

    let query = on_all_rows(RENEWABLE, tx)
        .param("parked_ids", parked_ids)
        .param(
            "paused_tables",
            column(&types, |queued| queued.table.wh_name()),
        )
        .param("paused_types", column(&types, |queued| queued.name.clone()));
    tx.for_each_row(ERROR_CONTEXT, query, |row: RenewableRow| {
        let message = PausedMessage {
            id: row.message_id,
            event: match row.has_failed_again {
                Some(true) => Some(ParkEvent::FailedAgain),
                Some(false) => Some(ParkEvent::Joined),
                None => None,
            },
            stream_id: row.stream_id,
            attempts: row.attempts,
            is_blocked: row.is_blocked,
            until: row.until,
            first_pause_end: row.first_pause_end,
        };
        by_type.entry(row.queued_type).or_default().push(message);
    })
    .await?;
    Ok(by_type)
}

fn on_all_rows(query: Query, tx: &ReadTx<'_>) -> Statement {
    bind_work_filter(query, &WorkFilter::default(), &AdmittedRows::ANY, tx.now())
        .param("service", tx.service())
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
    tx.capabilities().require_audit_log()?;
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
            is_in_inbox: false,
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
        paused.is_in_inbox |= group.is_in_inbox;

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
