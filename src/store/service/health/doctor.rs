//! The queries behind `doctor`: server, session, functions, indexes and inconsistent rows.

use std::collections::BTreeSet;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::index_advice::{ExistingIndex, RECOMMENDED_INDEXES, RecommendedIndex};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    SERVER = [include_str!("doctor/server.sql")];
    FUNCTIONS = [include_str!("doctor/functions.sql")];
    FUNCTION_OWNER = [include_str!("doctor/function_owner.sql")];
    PUBLICATIONS = [include_str!("doctor/publications.sql")];
    INDEXES = [include_str!("doctor/indexes.sql")];
    UNSTORED_EVENTS = [include_str!("doctor/unstored_events.sql")],
        needs: ["wh_dead_letters", "wh_message_associations"];
    DEAD_LETTER_ATTEMPTS = [include_str!("doctor/dead_letter_attempts.sql")],
        needs: ["wh_dead_letters"];

    // Dead letters that are in the service's schema and in public (facts §0, migration 105).
    TWIN_DEAD_LETTERS = ["
        SELECT count(*) AS twins,
               count(*) FILTER (WHERE twin.recovered_at IS NULL) AS unrecovered_in_public
        FROM wh_dead_letters AS d
        JOIN public.wh_dead_letters AS twin USING (dead_letter_id)"],
        needs: ["wh_dead_letters", "public.wh_dead_letters"];

    // Inbox rows that can never be claimed, because they have no state row (facts §1.3): how many,
    // and the earliest.
    STATELESS_INBOX = ["
        WITH stateless AS (
            SELECT i.message_id, i.received_at FROM stateless_inbox AS i
        )
        SELECT (SELECT count(*) FROM stateless) AS count,
               ARRAY(SELECT s.message_id FROM stateless AS s
                     ORDER BY s.received_at, s.message_id LIMIT 5) AS earliest"],
        needs: ["wh_inbox_state"];

    // Counts waiting outbox rows without a position and returns the earliest. A comparison with the
    // last published position never shows them as published, so they may be published twice
    // (facts §4).
    UNPLACED_OUTBOX = ["
        WITH unplaced AS (
            SELECT w.message_id, w.created_at FROM outbox_part AS w
            WHERE w.processed_at IS NULL AND w.emission_position IS NULL
        )
        SELECT (SELECT count(*) FROM unplaced) AS count,
               ARRAY(SELECT u.message_id FROM unplaced AS u
                     ORDER BY u.created_at, u.message_id LIMIT 5) AS earliest"],
        needs: ["wh_outbox.emission_position"];
}

/// The server and the session.
#[derive(Clone, Debug, FromRow)]
pub struct ServerInfo {
    pub version: String,
    /// 150014 for 15.14.
    pub version_number: i32,
    pub tls: bool,
    /// For example `TLSv1.3`.
    pub tls_version: Option<String>,
    pub tls_cipher: Option<String>,
    /// Whether the connection uses a Unix socket.
    pub local: bool,
    /// The role that the session acts as.
    pub role: String,
    pub superuser: bool,
    /// Whether the server is a standby.
    pub in_recovery: bool,
    /// Whether transactions of this session refuse changes by default.
    pub read_only: bool,
    /// Whether this role can see the sessions of other roles.
    pub sees_sessions: bool,
    /// The server's clock when it answered.
    pub clock: Instant,
}

pub async fn fetch_server_info(tx: &mut ReadTx<'_>) -> Result<ServerInfo> {
    tx.fetch_one("read the server settings", statement(SERVER))
        .await
}

/// The limit of attempts that a table's latest dead letters show, if that is quickly found.
pub async fn find_applied_limit(tx: &mut ReadTx<'_>, table: WorkTable) -> Result<Option<i32>> {
    let query = statement(DEAD_LETTER_ATTEMPTS).param("source_table", table.wh_name());
    let rows: Option<Vec<(Option<i32>,)>> = tx
        .fetch_if_quick("read the attempts of dead letters", query)
        .await?;
    Ok(rows.and_then(|rows| rows.first()?.0))
}

/// Finds the publications that make PostgreSQL refuse changes to the service's tables, each with
/// such a table.
pub async fn find_blocking_publications(tx: &mut ReadTx<'_>) -> Result<Vec<(String, String)>> {
    let query = statement(PUBLICATIONS).param("service", tx.service());
    tx.fetch_all("read the publications", query).await
}

/// A function of the service with the arguments of each overload.
#[derive(Clone, Debug, FromRow)]
pub struct ServiceFunction {
    pub name: String,
    pub overloads: Vec<String>,
}

/// Functions that commands call, directly or indirectly (facts §3).
const CALLED_FUNCTIONS: [&str; 14] = [
    "_notify_debounced",
    "calculate_instance_rank",
    "compute_dead_letter_fingerprint",
    "compute_partition",
    "current_dead_letter_fingerprint_version",
    "fetch_dead_letters_due",
    "mark_dead_letter_holding",
    "mark_dead_letter_permanently_failed",
    "move_to_dead_letters",
    "notify_instance_owners",
    "notify_instance_owners_with_payload",
    "recover_dead_letter",
    "reset_dead_letters_for_generation",
    "schedule_next_dead_letter_attempt",
];

/// Functions required for changing dead letters.
pub const REQUIRED_FUNCTIONS: [&str; 5] = [
    "compute_partition",
    "mark_dead_letter_holding",
    "mark_dead_letter_permanently_failed",
    "move_to_dead_letters",
    "schedule_next_dead_letter_attempt",
];

/// Lists the service's existing functions with their overloads.
pub async fn fetch_functions(tx: &mut ReadTx<'_>) -> Result<Vec<ServiceFunction>> {
    let service = tx.capabilities().service.clone();
    let dead_letters_are_shared = tx.capabilities().dead_letters_in_public;
    let functions = statement(FUNCTIONS)
        .param("names", CALLED_FUNCTIONS.map(str::to_owned).to_vec())
        .param("service", service)
        .param("shares_public", dead_letters_are_shared);
    tx.fetch_all("read the service's functions", functions)
        .await
}

#[derive(FromRow)]
struct SchemaRow {
    name: String,
}

/// Finds the other schema that the service's functions work on, if they don't work on their own.
/// Its name is quoted if SQL needs that.
pub async fn find_function_owner(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    let query = statement(FUNCTION_OWNER)
        .param("names", CALLED_FUNCTIONS.map(str::to_owned).to_vec())
        .param("service", tx.capabilities().service.clone());
    let mut rows: Vec<SchemaRow> = tx.fetch_all("read the service's functions", query).await?;
    Ok(rows.pop().map(|row| row.name))
}

/// The problems with the service's indexes.
#[derive(Clone, Debug, Default)]
pub struct IndexReport {
    /// Missing indexes that our queries would use, each with its table's quoted name.
    pub missing: Vec<(RecommendedIndex, String)>,
    /// Indexes left by a failed build. They have a cost but are never used.
    pub invalid: Vec<String>,
}

#[derive(FromRow)]
struct IndexRow {
    table: String,
    relation: String,
    index: Option<String>,
    columns: Vec<String>,
    predicate: Option<String>,
    valid: bool,
}

impl IndexRow {
    fn serves(&self, wanted: &RecommendedIndex) -> bool {
        self.valid
            && wanted.is_covered_by(&ExistingIndex {
                table: self.table.clone(),
                columns: self.columns.clone(),
                predicate: self.predicate.clone(),
            })
    }
}

/// Compares the existing indexes with those that our queries need.
pub async fn check_indexes(tx: &mut ReadTx<'_>) -> Result<IndexReport> {
    let wanted: Vec<RecommendedIndex> = RECOMMENDED_INDEXES
        .into_iter()
        .filter(|wanted| is_applicable(tx, wanted))
        .collect();
    let tables: BTreeSet<&str> = wanted.iter().map(|wanted| wanted.table).collect();
    let tables: Vec<String> = tables.into_iter().map(str::to_owned).collect();
    let rows: Vec<IndexRow> = tx
        .fetch_all(
            "read the indexes",
            statement(INDEXES).param("tables", tables),
        )
        .await?;

    let mut missing = Vec::new();
    for index in wanted {
        let is_served = rows.iter().any(|row| row.serves(&index));
        if !is_served && let Some(row) = rows.iter().find(|row| row.table == index.table) {
            missing.push((index, row.relation.clone()));
        }
    }

    let invalid = rows
        .iter()
        .filter(|row| !row.valid)
        .filter_map(|row| row.index.clone())
        .collect();
    Ok(IndexReport { missing, invalid })
}

/// Whether the index applies to this schema. The table must have its columns, and an index on
/// `attempts` is not needed if projections count `failures` (facts §1.4).
fn is_applicable(tx: &ReadTx<'_>, wanted: &RecommendedIndex) -> bool {
    let has_column = |column| tx.capabilities().has_column(wanted.table, column);
    let is_superseded = wanted.columns == ["attempts"] && has_column("failures");
    wanted.columns.iter().all(|column| has_column(column))
        && !is_superseded
        && (!wanted.unprocessed_only || has_column("processed_at"))
}

/// Dead letters that are in the service's schema and in public.
#[derive(Clone, Debug, FromRow)]
pub struct TwinDeadLetters {
    pub twins: i64,
    /// How many are still unrecovered in public.
    pub unrecovered_in_public: i64,
}

/// Counts the dead letters that are in both schemas. Returns `None` if dead letters are stored in
/// only one schema.
pub async fn count_twins(tx: &mut ReadTx<'_>) -> Result<Option<TwinDeadLetters>> {
    if !tx.capabilities().dead_letters_left_in_public {
        return Ok(None);
    }

    let error_context = "compare the service's dead letters with those in public";
    tx.fetch_one(error_context, statement(TWIN_DEAD_LETTERS))
        .await
        .map(Some)
}

#[derive(Clone, Debug, FromRow)]
pub struct InconsistentRows {
    pub count: i64,
    /// The earliest few of them.
    pub earliest: Vec<Uuid>,
}

/// Finds inbox rows without a state row. Returns `None` if the inbox is a single table.
pub async fn find_stateless_inbox_rows(tx: &mut ReadTx<'_>) -> Result<Option<InconsistentRows>> {
    if !tx.capabilities().has_split_inbox() {
        return Ok(None);
    }
    let find = statement(STATELESS_INBOX);
    tx.fetch_one("look for inbox rows without a state row", find)
        .await
        .map(Some)
}

/// Finds waiting outbox rows without an emission position. Returns `None` if the schema has no
/// positions, or if only a part of the table was read and no such row was in it.
pub async fn find_unplaced_outbox_rows(tx: &mut ReadTx<'_>) -> Result<Option<InconsistentRows>> {
    if !tx
        .capabilities()
        .has_column("wh_outbox", "emission_position")
    {
        return Ok(None);
    }

    let is_partial = partial_reads::narrow(tx, TablePart::Outbox).await;
    let find = statement(UNPLACED_OUTBOX)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::Outbox));
    let rows: InconsistentRows = tx
        .fetch_one("look for outbox rows without a position", find)
        .await?;
    if rows.count == 0 && is_partial {
        return Ok(None);
    }
    Ok(Some(rows))
}

/// Finds the dead letters of events that the service has recovered without storing them. Returns
/// `None` if there are none, or if the schema or the role's grants don't reveal them.
pub async fn find_unstored_events(tx: &mut ReadTx<'_>) -> Result<Option<InconsistentRows>> {
    if !tx.can_check("wh_message_associations") {
        return Ok(None);
    }

    partial_reads::narrow(tx, TablePart::DeadLetters).await;
    let find = statement(UNSTORED_EVENTS)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::DeadLetters));
    let rows: InconsistentRows = tx
        .fetch_one("look for recovered events that were never stored", find)
        .await?;
    Ok((rows.count > 0).then_some(rows))
}
