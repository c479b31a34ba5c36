//! The store's entry points for reading, and the choice of the service's schema.

use std::collections::BTreeSet;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use super::schema::capabilities::Capabilities;
use super::schema::{columns, shapes};
use crate::domain::scope::ServiceScope;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::settings::ConnectTarget;
use crate::store::postgres::catalog::AuditSchema;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::{SchemaProbe, Store, StoreTimeouts, TxAccess, WantedService};

queries! {
    SESSION_PROBE = [include_str!("read/probe.sql")];
}

/// The first query of every transaction.
pub(in crate::store) const PROBE: SchemaProbe = SchemaProbe {
    query: SESSION_PROBE,
    choose_service: |rows, wanted| {
        let relations: Result<Vec<CatalogRelation>, _> =
            rows.iter().map(CatalogRelation::from_row).collect();
        Ok(choose_service(relations?, wanted))
    },
    rewrite: shapes::rewrite,
};

impl Store {
    /// A store that connects when it is first used.
    pub fn new(target: ConnectTarget, limits: StoreTimeouts, scope: ServiceScope) -> Self {
        Self::with_probe(target, limits, scope, PROBE)
    }

    /// Runs `work` in a read transaction on the single service in scope.
    ///
    /// Fails with a usage error if the scope is not a single service, and with a schema error if
    /// there is no service.
    pub async fn read<T>(
        &mut self,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let schema = self.scope().single_schema()?.map(str::to_owned);
        self.read_in(schema.as_deref(), work).await
    }

    /// Runs `work` once for each service of the scope, each in a transaction of its own, in the
    /// order of their names.
    pub async fn read_each<T>(
        &mut self,
        mut work: impl AsyncFnMut(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<Vec<T>> {
        if !self.scope().covers_several() {
            return Ok(vec![self.read(async |tx| work(tx).await).await?]);
        }

        let mut schemas = match self.scope() {
            ServiceScope::Named(schemas) => schemas.clone(),
            _ => {
                self.read_without_service(async |tx| Ok(tx.capabilities().services.clone()))
                    .await?
            }
        };
        schemas.sort();
        schemas.dedup();

        if schemas.is_empty() {
            return Err(no_service_error());
        }

        let mut results = Vec::with_capacity(schemas.len());
        for schema in schemas {
            let result = self
                .read_in(Some(&schema), async |tx| work(tx).await)
                .await?;
            results.push(result);
        }

        Ok(results)
    }

    /// Runs `work` in a read transaction on the named service, or on the only one if none is named.
    async fn read_in<T>(
        &mut self,
        schema: Option<&str>,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let mut tx = self.begin(schema, TxAccess::Read).await?;
        let result = match require_service(&tx.capabilities, schema) {
            Ok(()) => work(&mut tx).await,
            Err(error) => Err(error),
        };
        self.end_read(result).await
    }

    /// Runs `work` in a read transaction on the named service, ignoring the scope. Fails with a
    /// schema error if there is no such service.
    pub async fn read_service<T>(
        &mut self,
        service: &str,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        self.read_in(Some(service), work).await
    }

    /// Runs `work` in a read transaction that needs no service, as doctor, migrate and the audit
    /// do. If a service can be chosen, the transaction has its capabilities.
    pub async fn read_without_service<T>(
        &mut self,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let schema = self
            .scope()
            .single_schema()
            .ok()
            .flatten()
            .map(str::to_owned);
        let mut tx = self.begin(schema.as_deref(), TxAccess::Read).await?;
        let result = work(&mut tx).await;
        self.end_read(result).await
    }
}

pub(in crate::store) fn require_service(
    capabilities: &Capabilities,
    schema: Option<&str>,
) -> Result<()> {
    if capabilities.is_locked_out {
        let service = &capabilities.service;
        let message = format!("this role is not allowed to use schema '{service}'");
        let grants = command!("migrate grants --role NAME");
        return Err(Error::new(ExitStatus::Forbidden, message)
            .hint(format!("request the privileges listed by {grants}")));
    }

    if !capabilities.service.is_empty() {
        return capabilities.require_supported_schema();
    }

    if capabilities.services.is_empty() {
        return Err(no_service_error());
    }

    let services = capabilities.services.join(", ");
    match schema {
        Some(schema) => Err(Error::schema(format!("schema '{schema}' has no wh_outbox"))
            .hint(format!("choose one of: {services}"))),
        None => Err(
            Error::usage(format!("the database has several services: {services}"))
                .hint("choose one with `--schema`; read-only commands also accept `--all-schemas`"),
        ),
    }
}

fn no_service_error() -> Error {
    Error::new(
        ExitStatus::Schema,
        "no schema in this database has a wh_outbox table that this role can see",
    )
    .hint(format!(
        "check the database name with {}",
        command!("config show --origin")
    ))
    .hint(format!(
        "if no service will create its tables here, run {}",
        command!("migrate run --stand-alone")
    ))
}

/// Chooses a service, and returns its capabilities. Its relations include those that older releases
/// keep in public.
fn choose_service(relations: Vec<CatalogRelation>, wanted: WantedService<'_>) -> Capabilities {
    let schemas_with = |table: &str| -> BTreeSet<&str> {
        relations
            .iter()
            .filter(|relation| relation.relation == table && !relation.schema.starts_with("pg_"))
            .map(|relation| relation.schema.as_str())
            .collect()
    };

    // People keep copies of the outbox in other schemas. Such a schema has no instances, and is
    // used only if it is named or there is nothing else.
    let with_outbox = schemas_with("wh_outbox");
    let mut services = &with_outbox & &schemas_with("wh_service_instances");
    if services.is_empty() {
        services.clone_from(&with_outbox);
    }

    let chosen = match wanted.schema {
        Some(schema) => with_outbox.get(schema),
        None if services.len() == 1 => services.first(),
        None => wanted
            .search_path
            .iter()
            .find_map(|schema| services.get(schema.as_str())),
    };

    let mut capabilities = operator_capabilities(&relations);
    capabilities.services = services.iter().map(|&schema| schema.to_owned()).collect();
    if let Some(service) = chosen {
        add_service_relations(&mut capabilities, &relations, service);
        capabilities.detect_release();

        let with_dead_letters = schemas_with(DEAD_LETTERS);
        let uses_public_table = |schema: &str| {
            with_dead_letters.contains("public")
                && (schema == "public" || !with_dead_letters.contains(schema))
        };
        let other_users = services
            .iter()
            .filter(|other| *other != service && uses_public_table(other))
            .map(|&other| other.to_owned())
            .collect();
        if uses_public_table(service) {
            capabilities.shares_dead_letters_with = other_users;
        } else {
            capabilities.users_of_old_dead_letters = other_users;
        }
    }
    capabilities
}

/// Determines which objects our own schema has, and what this role may do in it.
fn operator_capabilities(relations: &[CatalogRelation]) -> Capabilities {
    let find = |name: &str| {
        relations
            .iter()
            .find(|relation| relation.schema == OPERATOR_SCHEMA && relation.relation == name)
    };
    let exists = |name: &str| find(name).is_some();
    let is_granted = |name: &str| find(name).is_some_and(CatalogRelation::is_granted);

    // Migration 23 creates this index, and the probe lists this function only as the newest one
    // defines it.
    let audit_schema = if !exists("operations") {
        AuditSchema::Missing
    } else if !exists("findings_probed_idx") {
        AuditSchema::Unreadable
    } else if !exists("needs_approval()") {
        AuditSchema::Outdated
    } else {
        AuditSchema::Current
    };
    let may_use = |name: &str| audit_schema >= AuditSchema::Outdated && is_granted(name);

    let has_filtered_items = find("items").is_some_and(|items| items.is_filtered);
    let is_confined = has_filtered_items || (exists("all_items") && !may_use("all_items"));
    let hidden_services = relations
        .iter()
        .filter(|it| is_confined && it.relation == "wh_outbox" && !it.is_granted())
        .map(|outbox| outbox.schema.clone());

    Capabilities {
        audit_schema,
        has_filtered_items,
        may_read_masked_items: may_use("masked_items"),
        hidden_services: hidden_services.collect(),
        may_record_operations: find("operations")
            .is_some_and(|operations| operations.is_insertable),
        operations_readable: may_use("operations") && may_use("items"),
        requests_readable: may_use("requests"),
        job_states_readable: may_use("notifications"),
        is_requester: may_use("submit_request()")
            && find("operations").is_some_and(|operations| !operations.is_insertable),
        ..Capabilities::default()
    }
}

/// Adds the service's relations with their grants, sizes and unknown objects, and determines where
/// its dead letters are.
fn add_service_relations(
    capabilities: &mut Capabilities,
    relations: &[CatalogRelation],
    service: &str,
) {
    let exists = |schema: &str, name: &str| {
        let mut relations = relations.iter();
        relations.any(|it| it.schema == schema && it.relation == name)
    };
    if service != "public" && exists("public", DEAD_LETTERS) {
        capabilities.dead_letters_left_in_public = exists(service, DEAD_LETTERS);
        capabilities.dead_letters_in_public = !capabilities.dead_letters_left_in_public;
    }
    capabilities.service = service.to_owned();

    for relation in relations {
        let name = &relation.relation;
        let is_own = relation.schema == service;
        let is_shared = capabilities.dead_letters_in_public
            && relation.schema == "public"
            && SHARED_TABLES.contains(&name.as_str())
            && !exists(service, name);
        if !is_own && !is_shared {
            continue;
        }

        let columns = relation.columns.clone();
        capabilities.tables.insert(name.clone(), columns);
        let row_count = relation.estimated_rows;
        capabilities.estimated_rows.insert(name.clone(), row_count);
        let unknown_objects = relation.unknown_objects();
        capabilities.unknown_objects.extend(unknown_objects);

        if relation.is_granted() {
            capabilities.granted_objects.insert(name.clone());
        }
        capabilities.is_locked_out |= is_own && !relation.is_usable;
        capabilities.has_filtered_tables |= relation.is_filtered;
        capabilities.may_write_queues |= name == "wh_outbox" && relation.is_insertable;
    }
}

const DEAD_LETTERS: &str = "wh_dead_letters";
/// The tables that all services keep in `public` before 0.1024.0. Any other table there belongs to
/// the service of that schema, which may run another release.
const SHARED_TABLES: [&str; 3] = [DEAD_LETTERS, "wh_settings", "wh_log"];
const OPERATOR_SCHEMA: &str = "whizbang_operator";

/// A table or view in a possible service schema. Columns are listed only if we adapt to them.
struct CatalogRelation {
    schema: String,
    relation: String,
    is_usable: bool,
    is_readable: bool,
    is_insertable: bool,
    /// Whether its row-level security applies to this role.
    is_filtered: bool,
    columns: BTreeSet<String>,
    /// The columns that have a default or are NOT NULL.
    non_null_or_defaulted: BTreeSet<String>,
    triggers: Vec<String>,
    /// The estimated row count.
    estimated_rows: i64,
}

impl CatalogRelation {
    fn is_granted(&self) -> bool {
        self.is_usable && self.is_readable
    }

    /// Lists unknown columns and triggers that could affect inserted rows.
    fn unknown_objects(&self) -> Vec<String> {
        let Self {
            schema, relation, ..
        } = self;
        let columns = self
            .non_null_or_defaulted
            .iter()
            .filter(|column| !columns::is_known(relation, column));
        let triggers = self
            .triggers
            .iter()
            .filter(|trigger| !columns::KNOWN_TRIGGERS.contains(&trigger.as_str()));

        columns
            .map(|column| format!("column {schema}.{relation}.{column}"))
            .chain(triggers.map(|trigger| format!("trigger {trigger} on {schema}.{relation}")))
            .collect()
    }
}

impl FromRow<'_, PgRow> for CatalogRelation {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        // regnamespace quotes names that need it.
        let schema: &str = row.try_get("schema")?;
        let unquoted = schema
            .strip_prefix('"')
            .and_then(|rest| rest.strip_suffix('"'));
        // Each column has a one-character prefix, which is `!` if it has a default or is NOT NULL.
        let prefixed_columns: Vec<String> =
            row.try_get::<Option<_>, _>("columns")?.unwrap_or_default();

        Ok(Self {
            non_null_or_defaulted: prefixed_columns
                .iter()
                .filter_map(|column| column.strip_prefix('!'))
                .map(str::to_owned)
                .collect(),
            columns: prefixed_columns
                .iter()
                .map(|column| column[1..].to_owned())
                .collect(),
            triggers: row.try_get::<Option<_>, _>("triggers")?.unwrap_or_default(),
            schema: unquoted.map_or_else(
                || schema.to_owned(),
                |unquoted| unquoted.replace("\"\"", "\""),
            ),
            relation: row.try_get("relation")?,
            estimated_rows: row
                .try_get::<Option<f32>, _>("reltuples")?
                .unwrap_or_default() as i64,
            is_usable: row.try_get("usable")?,
            is_readable: row.try_get("readable")?,
            is_insertable: row.try_get("insertable")?,
            is_filtered: row.try_get("filtered")?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::postgres::session::search_path;

    fn named(schema: &str) -> WantedService<'_> {
        WantedService {
            schema: Some(schema),
            search_path: &[],
        }
    }

    fn relation(schema: &str, relation: &str) -> CatalogRelation {
        CatalogRelation {
            schema: schema.to_owned(),
            relation: relation.to_owned(),
            is_usable: true,
            is_readable: false,
            is_insertable: false,
            is_filtered: false,
            columns: BTreeSet::new(),
            non_null_or_defaulted: BTreeSet::new(),
            triggers: Vec::new(),
            estimated_rows: 0,
        }
    }

    #[test]
    fn the_only_service_is_chosen_and_several_are_not() {
        let one = choose_service(
            vec![
                relation("orders", "wh_outbox"),
                relation("public", "wh_dead_letters"),
            ],
            WantedService::default(),
        );
        assert_eq!(
            (one.service.as_str(), one.dead_letters_in_public),
            ("orders", true)
        );
        assert_eq!(search_path(&one), "pg_catalog, \"orders\", public");

        let two = choose_service(
            vec![
                relation("orders", "wh_outbox"),
                relation("stock", "wh_outbox"),
            ],
            WantedService::default(),
        );
        assert_eq!((two.service.as_str(), two.services.len()), ("", 2));
    }

    #[test]
    fn a_services_own_dead_letters_win_over_those_in_public() {
        let relations = || {
            vec![
                relation("o", "wh_outbox"),
                relation("o", "wh_dead_letters"),
                relation("public", "wh_dead_letters"),
            ]
        };
        let own = choose_service(relations(), named("o"));
        assert!(!own.dead_letters_in_public);
        assert!(own.dead_letters_left_in_public);
        assert_eq!(choose_service(relations(), named("x")).service, "");
    }

    #[test]
    fn an_old_service_uses_only_the_shared_tables_of_public() {
        let readable = |name| CatalogRelation {
            is_readable: true,
            ..relation("public", name)
        };
        let relations = vec![
            relation("o", "wh_outbox"),
            readable("wh_dead_letters"),
            readable("wh_settings"),
            readable("wh_inbox_state"),
        ];

        let old = choose_service(relations, named("o"));

        assert!(old.can_read("wh_settings"));
        assert_eq!(old.release.name(), "0.958.0");
    }

    #[test]
    fn a_schema_name_with_quotes_stays_one_name() {
        let odd = choose_service(
            vec![relation("o\", pg_temp, \"", "wh_outbox")],
            WantedService::default(),
        );
        assert_eq!(search_path(&odd), "pg_catalog, \"o\"\", pg_temp, \"\"\"");
    }
}
