//! Gives each test its own database, which is copied from an era's template and dropped afterwards.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use sqlx::postgres::{PgConnectOptions, PgConnection, Postgres};
use sqlx::{Connection, Executor};
use tokio::runtime::{self, Handle};
use url::Url;
use uuid::Uuid;

use super::cluster::Cluster;
use super::command::Output;
use super::era::Era;
use super::operator::{self, Grants, OPERATOR};
use super::release::Release;
use super::row::Row;
use super::template;

/// The schema of the service that is administered in tests.
pub const SCHEMA: &str = "orders_svc";

/// Resets the role and settings of a cached connection before it is reused.
const RESET_SESSION: &str = "RESET ROLE; RESET ALL; SET search_path = orders_svc, public";

/// A fresh database. Its methods reconnect, so a test may restart the server or cut connections.
pub struct TestDatabase {
    name: String,
    era: Era,
    cluster: Arc<Cluster>,
    roles: Mutex<Vec<String>>,
    grants: Arc<Grants>,
    /// A cached connection and its runtime. Connecting costs more than most queries.
    idle_connection: Mutex<Option<(runtime::Id, PgConnection)>>,
}

impl TestDatabase {
    /// Creates a copy of the template of `era`.
    pub async fn new(era: Era) -> Self {
        Self::on_cluster(Cluster::shared(), era).await
    }

    /// Like [`TestDatabase::new`], but on a dedicated server that the test may stop.
    pub async fn on_private_server(era: Era) -> Self {
        Self::on_cluster(Cluster::private(), era).await
    }

    async fn on_cluster(cluster: Arc<Cluster>, era: Era) -> Self {
        let mut maintenance = connect_for_maintenance(&cluster).await;
        let template = template::ensure(&cluster, &mut maintenance, era).await;
        Self::create(cluster, maintenance, era, &template).await
    }

    /// Restores the database that a release left behind: a service in the schema `orders`, and its
    /// audit log.
    pub async fn from_release(release: Release) -> Self {
        let cluster = Cluster::shared();
        let mut maintenance = connect_for_maintenance(&cluster).await;
        let template = template::ensure_for_release(&cluster, &mut maintenance, release).await;
        let era = if release == Release::FIRST {
            Era::V0_1024
        } else {
            Era::StandAlone
        };
        let db = Self::create(cluster, maintenance, era, &template).await;
        db.grants.expire();
        db
    }

    /// Creates an empty database, for commands that create their own schemas.
    pub async fn empty() -> Self {
        let cluster = Cluster::shared();
        let maintenance = connect_for_maintenance(&cluster).await;
        Self::create(cluster, maintenance, Era::V0_1024, "template0").await
    }

    async fn create(
        cluster: Arc<Cluster>,
        mut maintenance: PgConnection,
        era: Era,
        template: &str,
    ) -> Self {
        cluster.touch();
        let name = format!("test_{}", Uuid::now_v7().simple());

        // With fsync off, copying files is faster than WAL-logging pages. Before PostgreSQL 15 it
        // is the only strategy.
        let has_strategies = maintenance
            .server_version_num()
            .is_some_and(|version| version >= 150_000);
        let strategy = if has_strategies {
            "STRATEGY file_copy"
        } else {
            ""
        };
        maintenance
            .execute(sqlx::AssertSqlSafe(format!(
                "CREATE DATABASE {name} TEMPLATE {template} {strategy}"
            )))
            .await
            .unwrap_or_else(|error| panic!("cannot copy {template}: {error}"));

        let grants = Arc::new(Grants::new(Arc::clone(&cluster), &name));
        Self {
            name,
            era,
            cluster,
            grants,
            roles: Mutex::default(),
            idle_connection: Mutex::default(),
        }
    }

    pub fn era(&self) -> Era {
        self.era
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    pub fn grants(&self) -> &Arc<Grants> {
        &self.grants
    }

    /// The operator's URL, which [`Whizbang::new`](super::command::Whizbang::new) uses.
    pub fn operator_url(&self) -> String {
        url_with_role(&self.url(), OPERATOR)
    }

    pub fn operator_tcp_url(&self) -> String {
        self.tcp_url_of(OPERATOR)
    }

    pub fn tcp_url_of(&self, role: &str) -> String {
        url_with_role(&self.tcp_url(), role)
    }

    /// The owner's URL, which uses the Unix socket if the server is local. The owner is a
    /// superuser.
    pub fn url(&self) -> String {
        self.cluster.url(&self.name)
    }

    pub fn tcp_url(&self) -> String {
        self.cluster.tcp_url(&self.name)
    }

    /// Creates an unprivileged role that is dropped with the database. Returns its name and login
    /// URL.
    pub async fn create_role(&self) -> (String, String) {
        let role = format!("role_{}", Uuid::now_v7().simple());
        self.execute(&format!("CREATE ROLE {role} LOGIN PASSWORD '{role}'"))
            .await;
        self.roles.lock().unwrap().push(role.clone());
        let url = url_with_role(&self.url(), &role);
        (role, url)
    }

    /// Runs a script as the owner with `psql -1`.
    pub fn psql(&self, script: &str) -> Output {
        operator::psql(&self.cluster, &self.name, script)
    }

    /// Opens a new connection with the service's schema in its search_path.
    pub async fn connect(&self) -> PgConnection {
        let mut connection = connect(&self.url()).await;
        connection
            .execute(sqlx::AssertSqlSafe(format!(
                "SET search_path = {SCHEMA}, public"
            )))
            .await
            .unwrap();
        connection
    }

    /// Takes the cached connection or opens one. See [`TestDatabase::return_connection`].
    pub(super) async fn take_connection(&self) -> PgConnection {
        let idle_connection = self.idle_connection.lock().unwrap().take();
        if let Some((runtime, mut connection)) = idle_connection
            && runtime == Handle::current().id()
            && connection
                .execute(sqlx::raw_sql(RESET_SESSION))
                .await
                .is_ok()
        {
            return connection;
        }
        self.connect().await
    }

    /// Closes the idle connection, which makes the server flush that session's statistics.
    pub fn close_idle_connection(&self) {
        self.idle_connection.lock().unwrap().take();
    }

    pub(super) fn return_connection(&self, connection: PgConnection) {
        *self.idle_connection.lock().unwrap() = Some((Handle::current().id(), connection));
    }

    /// Runs statements as the owner. If they create or rename objects, the operator gets the
    /// printed grants again.
    pub async fn execute(&self, sql: &str) {
        if may_need_new_grants(sql) {
            self.grants.expire();
        }

        let mut connection = self.take_connection().await;
        connection
            .execute(sqlx::raw_sql(sqlx::AssertSqlSafe(sql)))
            .await
            .unwrap_or_else(|error| panic!("{sql}: {error}"));
        self.return_connection(connection);
    }

    pub async fn scalar<T>(&self, sql: &str) -> T
    where
        T: for<'row> sqlx::Decode<'row, Postgres> + sqlx::Type<Postgres> + Send + Unpin,
    {
        let mut connection = self.take_connection().await;
        let value = sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
            .persistent(false)
            .fetch_one(&mut connection)
            .await
            .unwrap_or_else(|error| panic!("{sql}: {error}"));
        self.return_connection(connection);
        value
    }

    /// Waits until a query returns true.
    pub async fn wait_until(&self, sql: &str) {
        let deadline = Instant::now() + Duration::from_secs(20);
        while !self.scalar::<bool>(sql).await {
            assert!(Instant::now() < deadline, "{sql}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Inserts a row and returns its key.
    pub async fn insert(&self, row: Row) -> Uuid {
        let mut connection = self.take_connection().await;
        let key = row.insert(&mut connection).await;
        self.return_connection(connection);
        key
    }

    /// Computes a digest of each wh_* table in any schema, so that a test can assert that nothing
    /// changed. The queue of notifications is left out, because any command may send them.
    pub async fn checksum_wh_tables(&self) -> BTreeMap<String, String> {
        let mut connection = self.take_connection().await;
        let tables: Vec<String> = sqlx::query_scalar(
            r"SELECT format('%I.%I', n.nspname, c.relname)
                FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
               WHERE c.relkind IN ('r', 'p') AND c.relname LIKE 'wh\_%'
                 AND c.relname <> 'wh_doorbell_queue'",
        )
        .fetch_all(&mut connection)
        .await
        .unwrap();

        let selects: Vec<String> = tables
            .iter()
            .enumerate()
            .map(|(index, table)| {
                format!(
                    "SELECT {index}, count(*) || ':' || coalesce(md5(string_agg(r::text, E'\\n' \
                     ORDER BY r::text)), '') FROM {table} r"
                )
            })
            .collect();
        let rows: Vec<(i32, String)> =
            sqlx::query_as(sqlx::AssertSqlSafe(selects.join(" UNION ALL ")))
                .fetch_all(&mut connection)
                .await
                .unwrap();
        let digests = rows
            .into_iter()
            .map(|(index, digest)| (tables[index as usize].clone(), digest))
            .collect();

        self.return_connection(connection);
        digests
    }
}

impl Drop for TestDatabase {
    fn drop(&mut self) {
        self.cluster.touch();
        let url = self.cluster.url("postgres");
        let mut statements = vec![format!(
            "DROP DATABASE IF EXISTS {} WITH (FORCE)",
            self.name
        )];
        let roles = self
            .roles
            .get_mut()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        statements.extend(roles.iter().map(|role| format!("DROP ROLE {role}")));

        // Use a thread, because the test's runtime cannot block. Best effort: the server is
        // temporary anyway.
        let _ = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .ok()?;

            runtime.block_on(async {
                let options = PgConnectOptions::from_str(&url).ok()?;
                let mut connection = PgConnection::connect_with(&options).await.ok()?;
                for sql in &statements {
                    connection
                        .execute(sqlx::AssertSqlSafe(sql.as_str()))
                        .await
                        .ok()?;
                }
                Some(())
            })
        })
        .join();
    }
}

/// Whether statements create or rename an object that the operator could need. Trigger functions
/// run without a grant.
fn may_need_new_grants(sql: &str) -> bool {
    let keywords = [
        "CREATE TABLE",
        "CREATE VIEW",
        "CREATE SCHEMA",
        "SEQUENCE",
        "RENAME TO",
    ];
    let harmless_functions = sql.matches("RETURNS trigger").count()
        + sql.matches("DROP FUNCTION").count()
        + sql.matches("EXECUTE FUNCTION").count();

    keywords.iter().any(|keyword| sql.contains(keyword))
        || sql.matches("FUNCTION").count() > harmless_functions
}

/// Changes the role in a URL. Every role's password is its name.
fn url_with_role(url: &str, role: &str) -> String {
    if url.contains("user=postgres") {
        return url.replace("user=postgres", &format!("user={role}"));
    }
    let mut url = Url::parse(url).unwrap();
    url.set_username(role).unwrap();
    url.set_password(Some(role)).unwrap();
    url.into()
}

async fn connect_for_maintenance(cluster: &Cluster) -> PgConnection {
    let mut maintenance = connect(&cluster.url("postgres")).await;
    template::create_operator(cluster, &mut maintenance).await;
    maintenance
}

async fn connect(url: &str) -> PgConnection {
    let options = PgConnectOptions::from_str(url).unwrap();
    PgConnection::connect_with(&options)
        .await
        .unwrap_or_else(|error| panic!("cannot connect: {error}"))
}
