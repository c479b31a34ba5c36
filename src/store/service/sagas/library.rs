//! Finds the Whizbang library's built-in sagas among the service's read models, and reads them.
//!
//! Nothing in the catalog marks a table as holding sagas, so the first row of each read model is
//! examined.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::{SavepointResult, in_savepoint};
use crate::base::instant::Instant;
use crate::domain::saga::SagaDefinition;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::query::Query;
use crate::store::postgres::quoting::quote_identifier;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

const CLAIMS_TABLE: &str = "wh_unique_emission_claims";

const ROWS: &str = include_str!("library/rows.sql");

queries! {
    TABLES = [include_str!("library/tables.sql")];
    SAGAS = [ROWS, include_str!("library/sagas.sql")];
    ITEMS = [ROWS, include_str!("library/items.sql")];
    STREAMS = [ROWS, include_str!("library/streams.sql")];
    OWNERS = [ROWS, include_str!("library/owners.sql")];
    NAMES = [ROWS, "SELECT DISTINCT s.name FROM saga AS s WHERE s.name IS NOT NULL ORDER BY 1"];

    // Determines from its first row what a table holds. The table replaces the placeholder
    // subquery.
    SAMPLE = ["
        (SELECT 'table' AS name,
                q.data ?& '{Status,TotalItems}'
                    AND q.data ?| '{SagaName,CompletionEventDispatched}' AS sagas,
                q.data ?& '{SagaId,ItemIdentifier,State}' AS items
         FROM (SELECT NULL::jsonb AS data) AS q LIMIT 1)"];
}

/// The timeout for each query when the sagas are only a part of the report.
pub const QUICK_TIMEOUT: Duration = Duration::from_secs(2);

/// A table that a projection writes to.
#[derive(FromRow)]
pub struct ReadModel {
    pub name: String,
    /// Whether this role may select from it.
    pub granted: bool,
    /// Whether row-level security hides rows from this role.
    filtered: bool,
}

/// Whether the first row of a read model looks like a saga, and whether it looks like an item.
#[derive(FromRow)]
struct TableSample {
    name: String,
    sagas: Option<bool>,
    items: Option<bool>,
}

/// The tables that hold sagas and items.
#[derive(Clone, Debug, Default)]
pub struct SagaTables {
    sagas: Vec<String>,
    items: Vec<String>,
    /// Tables that this role can't read. They may hold sagas, or a part of their state.
    unreadable: Vec<String>,
}

#[derive(Default)]
pub struct LibrarySagas {
    pub definitions: Vec<SagaDefinition>,
    /// See [`SagaTables::unreadable`].
    pub unreadable: Vec<String>,
}

#[derive(FromRow)]
pub struct LibrarySagaItem {
    pub stream_id: Uuid,
    pub identifier: Option<String>,
    pub state: String,
    /// When it last changed.
    pub since: Instant,
    pub error: Option<String>,
    /// The number of the saga's items in this state.
    pub in_state: i64,
}

impl LibrarySagaItem {
    pub fn is_hook(&self) -> bool {
        self.state == "hook-failed"
    }
}

/// The saga that a stream belongs to.
#[derive(FromRow)]
pub struct OwningSaga {
    pub stream_id: Uuid,
    pub saga_id: String,
    pub name: String,
    pub state: Option<String>,
}

/// The query behind [`list_read_models`], for prefetching.
pub fn read_models_query(tx: &ReadTx<'_>) -> Statement {
    statement(TABLES).param("service", tx.service())
}

pub async fn list_read_models(tx: &mut ReadTx<'_>) -> Result<Vec<ReadModel>> {
    let query = read_models_query(tx);
    tx.fetch_all("list the read models", query).await
}

/// Finds the saga tables and passes them to `work`. Returns the default value instead if no table
/// holds sagas and none is unreadable.
///
/// It runs in a savepoint, which releases the locks on the read models.
pub async fn with_tables<T: Default>(
    tx: &mut ReadTx<'_>,
    timeout: Option<Duration>,
    work: impl AsyncFnOnce(&mut ReadTx<'_>, SagaTables) -> Result<T>,
) -> Result<SavepointResult<T>> {
    let models = list_read_models(tx).await?;
    if models.is_empty() {
        return Ok(Ok(T::default()));
    }

    in_savepoint(tx, async |tx| {
        if let Some(timeout) = timeout {
            tx.set_timeout(timeout).await?;
        }

        let tables = SagaTables::from_read_models(tx, models).await?;
        if tables.sagas.is_empty() && tables.unreadable.is_empty() {
            return Ok(T::default());
        }
        work(tx, tables).await
    })
    .await
}

/// Returns a definition for each saga name, except those that are `configured`. Unreadable tables
/// are added to the transaction's denied objects.
pub async fn discover_definitions(
    tx: &mut ReadTx<'_>,
    configured: &[SagaDefinition],
    timeout: Option<Duration>,
) -> Result<SavepointResult<LibrarySagas>> {
    with_tables(tx, timeout, async |tx, tables| {
        for table in &tables.unreadable {
            tx.denied_objects.insert(table.clone());
        }

        let names: Vec<(String,)> = tx
            .fetch_all(
                "list the library's sagas",
                tables.build_statement(tx, NAMES),
            )
            .await?;
        let definitions = names
            .into_iter()
            .map(|(name,)| name)
            .filter(|name| configured.iter().all(|definition| definition.name != *name))
            .map(|name| SagaDefinition {
                query: tables.sagas_sql(tx, &name),
                timeout,
                ..SagaDefinition::for_library(name)
            })
            .collect();

        Ok(LibrarySagas {
            definitions,
            unreadable: tables.unreadable,
        })
    })
    .await
}

impl SagaTables {
    /// Finds the tables for a saga that is known to be one of the library's. Fails with forbidden
    /// (9) if they may be among the unreadable tables.
    pub async fn require(tx: &mut ReadTx<'_>) -> Result<Self> {
        let models = list_read_models(tx).await?;
        let tables = Self::from_read_models(tx, models).await?;

        if tables.sagas.is_empty()
            && let Some(table) = tables.unreadable.first()
        {
            let message = format!("this role can't read {table}, which may hold the sagas");
            let grants = command!("migrate grants --role NAME");
            return Err(Error::new(ExitStatus::Forbidden, message)
                .hint(format!("request the privileges listed by {grants}")));
        }
        Ok(tables)
    }

    async fn from_read_models(tx: &mut ReadTx<'_>, models: Vec<ReadModel>) -> Result<Self> {
        let partial_view = tx.capabilities().has_partial_view;
        let (readable, unreadable): (Vec<_>, Vec<_>) = models
            .into_iter()
            .partition(|model| model.granted && (partial_view || !model.filtered));
        let mut tables = Self {
            unreadable: unreadable.into_iter().map(|model| model.name).collect(),
            ..Self::default()
        };
        if readable.is_empty() {
            return Ok(tables);
        }

        let samples: Vec<String> = readable.iter().map(sample_sql).collect();
        let query = Statement::from_configured_sql(samples.join(" UNION ALL "));
        let sampled: Vec<TableSample> = tx.fetch_all("look for the library's sagas", query).await?;
        for sample in sampled {
            if sample.sagas == Some(true) {
                tables.sagas.push(sample.name.clone());
            }
            if sample.items == Some(true) {
                tables.items.push(sample.name);
            }
        }

        // Treat the sagas as unreadable if a part of their state is. Without the claims, an
        // abandoned saga would seem to be running. Without the items, a busy one would seem stuck.
        let lacks_claims =
            tx.capabilities().has_table(CLAIMS_TABLE) && !tx.capabilities().can_read(CLAIMS_TABLE);
        let lacks_items = tables.items.is_empty() && !tables.unreadable.is_empty();
        if !tables.sagas.is_empty() && (lacks_claims || lacks_items) {
            tables.sagas.clear();
            if lacks_claims {
                tables.unreadable.push(CLAIMS_TABLE.to_owned());
            }
        }

        Ok(tables)
    }

    /// Builds the SQL that reads the sagas of one name.
    pub fn sagas_sql(&self, tx: &ReadTx<'_>, name: &str) -> String {
        self.expand_placeholders(tx, SAGAS)
            .replace("'saga name'", &quote_string(name))
    }

    /// Substitutes these tables for the placeholders of `query`.
    ///
    /// A placeholder is a condition that is never true, so that the declared query is valid SQL:
    /// `WHERE 'saga tables' IS NULL` becomes `WHERE false UNION ALL SELECT .. FROM a_table`.
    fn expand_placeholders(&self, tx: &ReadTx<'_>, query: Query) -> String {
        let mut sql = query.sql_for(tx.capabilities(), None);
        for (placeholder, tables) in [
            ("'saga tables' IS NULL", &self.sagas),
            ("'item tables' IS NULL", &self.items),
        ] {
            let selects = tables.iter().map(|table| {
                format!(
                    " UNION ALL SELECT id, data, created_at, updated_at, {}::text FROM {}",
                    quote_string(table),
                    quote_identifier(table)
                )
            });
            sql = sql.replacen(
                placeholder,
                &format!("false{}", selects.collect::<String>()),
                1,
            );
        }
        sql
    }

    fn build_statement(&self, tx: &ReadTx<'_>, query: Query) -> Statement {
        Statement::from_configured_sql(self.expand_placeholders(tx, query))
    }

    /// Reads up to `limit` of a saga's items in each state.
    pub async fn fetch_items(
        &self,
        tx: &mut ReadTx<'_>,
        saga_id: &str,
        limit: i64,
    ) -> Result<Vec<LibrarySagaItem>> {
        let query = self
            .build_statement(tx, ITEMS)
            .param("saga_id", saga_id.to_owned())
            .param("max_per_state", limit);
        tx.fetch_all("read the saga's items", query).await
    }

    /// Finds the streams of a saga's items that still have messages. With `only_in_trouble`, only
    /// streams with a failed, parked or dead-lettered message count.
    pub(super) async fn fetch_streams(
        &self,
        tx: &mut ReadTx<'_>,
        saga_id: &str,
        limit: i64,
        only_in_trouble: bool,
    ) -> Result<Vec<Uuid>> {
        let find = self
            .build_statement(tx, STREAMS)
            .param("saga_id", saga_id.to_owned())
            .param("limit", limit)
            .param("only_in_trouble", only_in_trouble);
        tx.fetch_ids("find messages for the saga's items", find)
            .await
    }

    /// Finds the sagas that these streams belong to.
    pub async fn fetch_owners(
        &self,
        tx: &mut ReadTx<'_>,
        streams: Vec<Uuid>,
    ) -> Result<Vec<OwningSaga>> {
        let query = self.build_statement(tx, OWNERS).param("streams", streams);
        tx.fetch_all("find the messages' sagas", query).await
    }
}

fn sample_sql(model: &ReadModel) -> String {
    SAMPLE
        .text()
        .replace("'table'", &quote_string(&model.name))
        .replace(
            "(SELECT NULL::jsonb AS data)",
            &quote_identifier(&model.name),
        )
}

/// Quotes `text` as a string constant. Every transaction turns `standard_conforming_strings` on.
fn quote_string(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}
