//! Reads and applies the migrations of our own schema, and creates the stand-alone Whizbang schema.
//!
//! A run is one transaction: the lock, the schemas, every migration, the bookkeeping and the audit
//! record.

mod plan;
mod stand_alone;

use std::collections::BTreeMap;

use sqlx::migrate::{MigrateError, Migrator};
use sqlx::postgres::PgConnection;
use sqlx::{Connection, FromRow, Postgres, Transaction};

use super::audited::{CommitFailure, OperationResult};
use super::lost_commit::CommitScope;
use super::operations;
use crate::base::instant::Instant;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::operation::OperationState;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::catalog::Capabilities;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::depth::ScanBounds;
use crate::store::postgres::failure::convert_error;
use crate::store::postgres::prefetch::PrefetchedResults;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::{self, Store, StoreTimeouts};
use crate::store::postgres::silence::Channel;
use crate::store::postgres::statement::{statement, unrewritten_query};
use crate::store::postgres::waits::ServerWait;
use crate::store::service::read::PROBE;
use crate::store::service::schema::whizbang_schema;

pub use plan::render_script;
pub use stand_alone::{StandAlonePlan, StandAloneTask, plan_stand_alone};

queries! {
    EXISTING_SCHEMAS = [include_str!("found.sql")];

    // The migrations that were applied, in their order.
    APPLIED_MIGRATIONS = ["
        SELECT version, description, success, checksum, installed_on
        FROM whizbang_operator._sqlx_migrations
        ORDER BY version"];

    LOCK = [include_str!("lock.sql")];
    CREATE_SCHEMA = [include_str!("create_schema.sql")];

    // Makes the migrations and their bookkeeping go into our schema. pg_temp comes last, so that a
    // function that keeps this path never finds a caller's temporary table first.
    ENTER_OPERATOR_SCHEMA =
        ["SELECT set_config('search_path', 'whizbang_operator, pg_temp', true)"];


    // Stores the name of the stand-alone schema for `CREATE_SERVICE` and `ENTER_SERVICE`.
    CHOOSE_SERVICE = ["SELECT set_config('whizbang.schema', $1, true)"];

    // Creates the schema that `CHOOSE_SERVICE` named. A DO block takes no parameters.
    CREATE_SERVICE = ["
        DO $$
        BEGIN
            EXECUTE format('CREATE SCHEMA IF NOT EXISTS %I', current_setting('whizbang.schema'));
        END $$"];

    // Makes sure that the stand-alone tables go into the schema that `CHOOSE_SERVICE` named.
    ENTER_SERVICE = ["
        SELECT set_config('search_path',
                          quote_ident(current_setting('whizbang.schema')) || ', pg_temp', true)"];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum MigrationState {
    /// Applied, with the same text as in this version of whizbang.
    Applied,
    Pending,
    /// Applied, but with a different text.
    Changed,
    /// Applied by a newer version of whizbang.
    Unknown,
}

impl MigrationState {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A migration of our own schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Migration {
    pub version: i64,
    pub description: String,
    pub state: MigrationState,
    pub applied_at: Option<Instant>,
}

/// The migration state of a database.
#[derive(Clone, Debug, Default)]
pub struct MigrationStatus {
    /// Whether schema `whizbang_operator` exists.
    pub schema_exists: bool,
    /// The role that owns its tables, unless this role has its privileges.
    pub other_owner: Option<String>,
    /// The role that owns a service's outbox, unless this role is a member of such an owner.
    pub service_owner: Option<String>,
    /// All migrations that whizbang or the database has, in their order.
    pub migrations: Vec<Migration>,
    /// Every Whizbang table of the database, with its schema, quoted.
    pub whizbang_tables: Vec<String>,
}

impl MigrationStatus {
    pub fn pending(&self) -> impl Iterator<Item = &Migration> {
        self.migrations
            .iter()
            .filter(|migration| migration.state == MigrationState::Pending)
    }

    /// Whether no migration has been applied yet.
    pub fn is_new(&self) -> bool {
        self.pending().count() == self.migrations.len()
    }

    /// Fails with schema (exit code 7) if a newer whizbang migrated the database or a migration was
    /// edited.
    pub fn require_known(&self) -> Result<()> {
        let first_in_state = |state| {
            self.migrations
                .iter()
                .find(|migration| migration.state == state)
        };

        if let Some(unknown) = first_in_state(MigrationState::Unknown) {
            return Err(Error::schema(format!(
                "migration {} of schema whizbang_operator was applied by a newer version of \
                 whizbang",
                unknown.version
            ))
            .hint("upgrade whizbang"));
        }

        if let Some(changed) = first_in_state(MigrationState::Changed) {
            return Err(Error::schema(format!(
                "migration {} of schema whizbang_operator differs from the one in this version of \
                 whizbang",
                changed.version
            ))
            .hint(
                "use the whizbang version that applied it, or find out who edited the migration",
            ));
        }

        Ok(())
    }
}

/// Creates the migrator for our schema. sqlx's session lock is off because we take a transaction
/// lock ourselves.
fn operator_migrator() -> Migrator {
    let mut migrator = sqlx::migrate!("migrations/operator");
    migrator.set_locking(false);
    migrator
}

pub async fn fetch_status(tx: &mut ReadTx<'_>) -> Result<MigrationStatus> {
    let schemas: ExistingSchemas = tx
        .fetch_one("look for the schemas", statement(EXISTING_SCHEMAS))
        .await?;
    let mut applied: BTreeMap<i64, AppliedMigration> = BTreeMap::new();
    if schemas.bookkeeping_exists {
        let rows: Vec<AppliedMigration> = tx
            .fetch_all("read the applied migrations", statement(APPLIED_MIGRATIONS))
            .await
            .map_err(|error| schemas.explain_wrong_owner(error))?;
        applied = rows.into_iter().map(|row| (row.version, row)).collect();
    }

    let mut migrations: Vec<Migration> = operator_migrator()
        .iter()
        .map(|migration| {
            let applied = applied.remove(&migration.version);
            let state = match &applied {
                None => MigrationState::Pending,
                Some(applied) if applied.success && applied.checksum == *migration.checksum => {
                    MigrationState::Applied
                }
                Some(_) => MigrationState::Changed,
            };

            Migration {
                version: migration.version,
                description: migration.description.to_string(),
                state,
                applied_at: applied.map(|applied| applied.installed_on),
            }
        })
        .collect();

    migrations.extend(applied.into_values().map(|applied| Migration {
        version: applied.version,
        description: applied.description,
        state: MigrationState::Unknown,
        applied_at: Some(applied.installed_on),
    }));
    migrations.sort_by_key(|migration| migration.version);

    Ok(MigrationStatus {
        schema_exists: schemas.schema_exists,
        other_owner: schemas.other_owner,
        service_owner: schemas.service_owner,
        migrations,
        whizbang_tables: schemas.whizbang_tables,
    })
}

#[derive(FromRow)]
struct ExistingSchemas {
    schema_exists: bool,
    bookkeeping_exists: bool,
    other_owner: Option<String>,
    service_owner: Option<String>,
    whizbang_tables: Vec<String>,
}

impl ExistingSchemas {
    /// More grants don't help the service's owner if another role has created our schema.
    fn explain_wrong_owner(&self, error: Error) -> Error {
        let is_denied_to_owner =
            error.status() == ExitStatus::Forbidden && self.service_owner.is_none();
        match &self.other_owner {
            Some(owner) if is_denied_to_owner => error.hint(format!(
                "role {owner} owns the audit log, so run the migrations and the grants as that \
                 role. But if it is an on-call role, transfer the ownership, as \
                 docs/tasks/access.md describes"
            )),
            _ => error,
        }
    }
}

#[derive(FromRow)]
struct AppliedMigration {
    version: i64,
    description: String,
    success: bool,
    checksum: Vec<u8>,
    installed_on: Instant,
}

/// Applies our pending migrations in one transaction, without an audit record. This is for
/// databases that are not in use yet. Operators use [`Store::migrate`].
pub async fn apply(connection: &mut PgConnection) -> Result<()> {
    let error_context = "create schema whizbang_operator";
    let mut transaction = connection
        .begin()
        .await
        .map_err(|error| convert_error(error_context, error))?;

    lock_migrations(&mut transaction).await?;
    let schema_exists = false;
    migrate_operator_schema(&mut transaction, schema_exists).await?;

    transaction
        .commit()
        .await
        .map_err(|error| convert_error(error_context, error))
}

/// Creates the stand-alone Whizbang schema in the first schema of the search path.
pub async fn apply_whizbang(connection: &mut PgConnection) -> Result<()> {
    for &(name, sql) in whizbang_schema::FILES {
        sqlx::raw_sql(sql)
            .execute(&mut *connection)
            .await
            .map_err(|error| convert_error(&format!("apply {name}"), error))?;
    }
    Ok(())
}

async fn execute_raw(connection: &mut PgConnection, error_context: &str, sql: Query) -> Result<()> {
    sqlx::raw_sql(sqlx::AssertSqlSafe(sql.text()))
        .execute(connection)
        .await
        .map(drop)
        .map_err(|error| convert_error(error_context, error))
}

async fn lock_migrations(connection: &mut PgConnection) -> Result<()> {
    execute_raw(connection, "wait for another `migrate run`", LOCK).await
}

/// Creates and migrates our schema inside the caller's transaction, where sqlx's own transactions
/// become savepoints.
async fn migrate_operator_schema(connection: &mut PgConnection, schema_exists: bool) -> Result<()> {
    let error_context = "create schema whizbang_operator";
    if !schema_exists {
        // Even IF NOT EXISTS requires the privilege to create the schema.
        execute_raw(connection, error_context, CREATE_SCHEMA).await?;
    }

    execute_raw(connection, error_context, ENTER_OPERATOR_SCHEMA).await?;
    operator_migrator()
        .run_direct(None, connection, false)
        .await
        .map_err(migration_failure)
}

/// Creates the stand-alone Whizbang schema inside the caller's transaction.
async fn create_whizbang(connection: &mut PgConnection, schema: &str) -> Result<()> {
    let error_context = format!("create schema {schema}");
    unrewritten_query(CHOOSE_SERVICE)
        .bind(schema.to_owned())
        .execute(&mut *connection)
        .await
        .map_err(|error| convert_error(&error_context, error))?;

    if schema != "public" {
        execute_raw(connection, &error_context, CREATE_SERVICE).await?;
    }

    execute_raw(connection, &error_context, ENTER_SERVICE).await?;
    apply_whizbang(connection).await
}

fn migration_failure(error: MigrateError) -> Error {
    match error {
        MigrateError::ExecuteMigration(error, version) => {
            convert_error(&format!("apply migration {version}"), error)
        }
        MigrateError::Execute(error) => convert_error("apply the migrations", error),
        other => Error::schema("could not migrate schema whizbang_operator")
            .hint(format!("run {}", command!("migrate status")))
            .because(other),
    }
}

impl Store {
    /// Atomically applies and records our pending migrations and, if `with_service`, creates a
    /// stand-alone Whizbang schema. Returns one outcome per pending migration, after that of the
    /// stand-alone schema if there is one.
    ///
    /// Fails with schema (7) if a newer program migrated the database, and with conflict (exit code
    /// 6) if another run outlasts the lock timeout.
    pub async fn migrate(
        &mut self,
        spec: &OperationSpec,
        with_service: bool,
    ) -> Result<OperationResult> {
        let timeouts = self.timeouts();
        let progress = self.progress();
        let service = self
            .scope()
            .single_schema()
            .ok()
            .flatten()
            .map(str::to_owned);
        let service = service.as_deref();
        let search_path = &self.target().search_path.clone();
        self.require_full_view()?;

        // The connection may have timed out at the prompt. Beginning a transaction replaces it.
        self.read_without_service(async |_| Ok(())).await?;
        let _wait = self.begin_wait("run the migrations");

        let mut transaction = self.begin_migration().await?;
        let wanted = session::WantedService {
            schema: service,
            search_path,
        };
        let (now, backend, capabilities) =
            session::probe_schema(Channel::unwatched(&mut transaction), "", PROBE, wanted).await?;
        progress.mark_opened(backend);
        progress.mark_changing(spec.operation_id);
        lock_migrations(&mut transaction).await?;

        let mut tx = to_read_tx(&mut transaction, now, capabilities, timeouts).await?;
        let status = fetch_status(&mut tx).await?;
        status.require_known()?;
        let stand_alone = if with_service {
            Some(plan_stand_alone(&mut tx, service, &status).await?)
        } else {
            None
        };

        let outcomes = apply_pending(&mut transaction, &status, stand_alone.as_ref()).await?;
        let result = OperationResult {
            operation_id: spec.operation_id,
            outcomes,
        };

        // After a refusal, our migrations are still pending, so the audit log may not exist.
        let cannot_record = result.tally().done == 0 && status.pending().next().is_some();
        if result.outcomes.is_empty() || cannot_record {
            let rolled_back = transaction.rollback().await;
            progress.mark_closed();
            rolled_back.map_err(|error| convert_error("end the transaction", error))?;
            return Ok(result);
        }

        let schema = stand_alone
            .as_ref()
            .map(|plan| plan.schema.as_str())
            .or(service);
        let wanted = session::WantedService {
            schema,
            search_path,
        };
        record_migration(&mut transaction, wanted, timeouts, spec, &result).await?;

        progress.mark_committing();
        if let Err(error) = transaction.commit().await {
            let CommitFailure { error, in_doubt } = CommitFailure::new(error);
            if in_doubt {
                let scope = CommitScope::Change;
                return Err(self.explain_lost_commit(spec, scope, &error).await);
            }
            return Err(error);
        }
        progress.mark_closed();

        Ok(result)
    }

    async fn begin_migration(&mut self) -> Result<Transaction<'_, Postgres>> {
        self.connection()
            .await?
            .unwatched()
            .begin_with("BEGIN ISOLATION LEVEL READ COMMITTED")
            .await
            .map_err(|error| convert_error("begin a transaction", error))
    }
}

/// Wraps the migration's open transaction, and applies the session's settings to it.
async fn to_read_tx(
    connection: &mut PgConnection,
    now: Instant,
    capabilities: Capabilities,
    timeouts: StoreTimeouts,
) -> Result<ReadTx<'_>> {
    let mut tx = ReadTx {
        is_read_only: false,
        bounds: ScanBounds::default(),
        denied_objects: Default::default(),
        remembered: None,
        queue: session::queue_settings(&capabilities, timeouts),
        channel: Channel::unwatched(connection),
        capabilities,
        rewrite: PROBE.rewrite,
        now,
        prefetched: PrefetchedResults::default(),
        is_aborted: false,
        // The migration's own wait covers this.
        wait: ServerWait::default(),
    };
    tx.flush("begin a transaction").await?;
    Ok(tx)
}

/// Writes the operation and its audit record.
async fn record_migration(
    connection: &mut PgConnection,
    wanted: session::WantedService<'_>,
    timeouts: StoreTimeouts,
    spec: &OperationSpec,
    result: &OperationResult,
) -> Result<()> {
    // The migrations have changed the schemas, so their capabilities must be read again.
    let (now, _, capabilities) =
        session::probe_schema(Channel::unwatched(connection), "", PROBE, wanted).await?;
    let read = to_read_tx(connection, now, capabilities, timeouts).await?;
    let mut tx = AuditedTx::new(read, spec, CommitMode::Apply);

    let state = if result.tally().done == 0 {
        &OperationState::Refused
    } else {
        &OperationState::Settled
    };
    operations::start(&mut tx, spec).await?;
    operations::settle(&mut tx, &result.outcomes, state, None).await?;
    operations::append_audit(&mut tx).await
}

/// Creates the stand-alone schema and then migrates ours. If the first is refused, neither changes.
async fn apply_pending(
    connection: &mut PgConnection,
    status: &MigrationStatus,
    stand_alone: Option<&StandAlonePlan>,
) -> Result<Vec<ItemOutcome>> {
    let mut outcomes = Vec::new();
    if let Some(plan) = stand_alone {
        if matches!(plan.task, StandAloneTask::Create) {
            create_whizbang(connection, &plan.schema).await?;
        }
        let is_done = true;
        outcomes.extend(plan.outcome(is_done));
    }

    if stand_alone.is_some_and(StandAlonePlan::is_refused) {
        outcomes.extend(status.pending().map(skipped_outcome));
    } else if status.pending().next().is_some() {
        migrate_operator_schema(connection, status.schema_exists).await?;
        outcomes.extend(status.pending().map(applied_outcome));
    }

    Ok(outcomes)
}

/// Formats the migration's name for the report.
pub fn item_name(migration: &Migration) -> String {
    format!("{:04} {}", migration.version, migration.description)
}

fn applied_outcome(migration: &Migration) -> ItemOutcome {
    ItemOutcome::new(item_name(migration), ItemResult::Done, "applied")
}

/// The outcome of a pending migration if the stand-alone schema is refused.
pub fn skipped_outcome(migration: &Migration) -> ItemOutcome {
    ItemOutcome {
        result: ItemResult::Skipped,
        code: Some("stand-alone-refused".to_owned()),
        explanation: "not applied, because --stand-alone was refused".to_owned(),
        ..applied_outcome(migration)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_probe_detects_the_newest_migration() {
        let newest = operator_migrator().iter().map(|it| it.version).max();
        let hint = "`operator_capabilities` must look for something that the new migration changes";
        assert_eq!(newest, Some(29), "{hint}");
    }
}
