//! The store's entry points for reading, and the choice of the service's schema.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use super::schema::capabilities::Capabilities;
use super::schema::{columns, shapes};
use crate::domain::scope::Scope;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::settings::ConnectTarget;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::{Access, Limits, Probe, Store, Wanted};

queries! {
    SESSION_PROBE = [include_str!("read/probe.sql")];
}

/// The first query of every transaction.
pub(in crate::store) const PROBE: Probe = Probe {
    question: SESSION_PROBE,
    choose: |rows, wanted| {
        let relations: Result<Vec<Relation>, _> = rows.iter().map(Relation::from_row).collect();
        Ok(choose(relations?, wanted))
    },
    fit: shapes::fit,
};

impl Store {
    /// A store that connects when it is first used.
    pub fn new(target: ConnectTarget, limits: Limits, scope: Scope) -> Self {
        Self::asking(target, limits, scope, PROBE)
    }

    /// Runs `work` in a read transaction on the single service in scope.
    ///
    /// Fails with a usage error if the scope is not a single service, and with a schema error if
    /// there is no service.
    pub async fn read<T>(
        &mut self,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let schema = self.scope().single()?.map(str::to_owned);
        self.read_in(schema.as_deref(), work).await
    }

    /// Runs `work` once for each service of the scope, each in a transaction of its own, in the
    /// order of their names.
    pub async fn read_each<T>(
        &mut self,
        mut work: impl AsyncFnMut(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<Vec<T>> {
        if !self.scope().several() {
            return Ok(vec![self.read(async |tx| work(tx).await).await?]);
        }

        let mut schemas = match self.scope() {
            Scope::Named(schemas) => schemas.clone(),
            _ => {
                self.read_bare(async |tx| Ok(tx.capabilities().services.clone()))
                    .await?
            }
        };
        schemas.sort();
        schemas.dedup();

        if schemas.is_empty() {
            return Err(no_service());
        }

        let mut results = Vec::with_capacity(schemas.len());
        for schema in schemas {
            results.push(
                self.read_in(Some(&schema), async |tx| work(tx).await)
                    .await?,
            );
        }

        Ok(results)
    }

    /// Runs `work` in a read transaction on the named service, or on the only one if none is named.
    async fn read_in<T>(
        &mut self,
        schema: Option<&str>,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let mut tx = self.begin(schema, Access::Read).await?;
        let result = match require_service(&tx.capabilities, schema) {
            Ok(()) => work(&mut tx).await,
            Err(error) => Err(error),
        };
        self.end_read(result).await
    }

    /// Runs `work` in a read transaction on the named service, ignoring the scope. Fails with a
    /// schema error if there is no such service.
    pub async fn read_of<T>(
        &mut self,
        service: &str,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        self.read_in(Some(service), work).await
    }

    /// Runs `work` in a read transaction that needs no service, as doctor, migrate and the audit
    /// do. If a service can be chosen, the transaction has its capabilities.
    pub async fn read_bare<T>(
        &mut self,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let schema = self.scope().single().ok().flatten().map(str::to_owned);
        let mut tx = self.begin(schema.as_deref(), Access::Read).await?;
        let result = work(&mut tx).await;
        self.end_read(result).await
    }
}

pub(in crate::store) fn require_service(
    capabilities: &Capabilities,
    schema: Option<&str>,
) -> Result<()> {
    if capabilities.locked_out {
        let service = &capabilities.service;
        return Err(Error::new(
            ExitStatus::Forbidden,
            format!("this role is not allowed to use schema '{service}'"),
        )
        .hint(format!(
            "request the privileges listed by {}",
            command!("migrate grants --role NAME")
        )));
    }

    if !capabilities.service.is_empty() {
        return Ok(());
    }

    let services = &capabilities.services;
    match schema {
        _ if services.is_empty() => Err(no_service()),
        Some(schema) => Err(Error::schema(format!("schema '{schema}' has no wh_outbox"))
            .hint(format!("choose one of: {}", services.join(", ")))),
        None => Err(Error::usage(format!(
            "the database has several services: {}",
            services.join(", ")
        ))
        .hint("choose one with `--schema`; read-only commands also accept `--all-schemas`")),
    }
}

fn no_service() -> Error {
    Error::new(
        ExitStatus::Schema,
        "no schema in this database has a wh_outbox table that this role can see",
    )
    .hint(format!(
        "check the database name with {}",
        command!("config show --origin")
    ))
    .hint(format!(
        "run {} to create a Whizbang schema in an empty database",
        command!("migrate run --stand-alone")
    ))
}

/// Chooses among the schemas with wh_outbox. The service's relations include those that era B left
/// in public.
fn choose(
    relations: Vec<Relation>,
    Wanted {
        schema,
        search_path,
    }: Wanted<'_>,
) -> Capabilities {
    let services: BTreeSet<&str> = relations
        .iter()
        .filter(|relation| relation.relation == "wh_outbox" && !relation.schema.starts_with("pg_"))
        .map(|relation| relation.schema.as_str())
        .collect();
    let chosen = match (schema, services.first()) {
        (Some(schema), _) => services.get(schema).copied(),
        (None, Some(only)) if services.len() == 1 => Some(*only),
        _ => search_path
            .iter()
            .find_map(|schema| services.get(schema.as_str()).copied()),
    };

    let of = |schema: &str| -> BTreeMap<String, BTreeSet<String>> {
        relations
            .iter()
            .filter(|relation| relation.schema == schema)
            .map(|relation| (relation.relation.clone(), relation.columns.clone()))
            .collect()
    };
    let mut tables = chosen.map(of).unwrap_or_default();
    let shared = of("public");
    let dead_letters_in_public = chosen.is_some_and(|chosen| chosen != "public")
        && !tables.contains_key(DEAD_LETTERS)
        && shared.contains_key(DEAD_LETTERS);
    let dead_letters_left_in_public = chosen.is_some_and(|chosen| chosen != "public")
        && !dead_letters_in_public
        && shared.contains_key(DEAD_LETTERS);

    if dead_letters_in_public {
        for (relation, columns) in shared {
            tables.entry(relation).or_insert(columns);
        }
    }

    let home = |relation: &&Relation| {
        Some(relation.schema.as_str()) == chosen
            || (dead_letters_in_public
                && relation.schema == "public"
                && relation.relation == DEAD_LETTERS)
    };

    let ours = |name: &str| {
        relations
            .iter()
            .find(|one| one.schema == OPERATOR_SCHEMA && one.relation == name)
    };
    let is_ours = |name: &str| ours(name).is_some();
    let may_use = |name: &str| ours(name).is_some_and(|one| one.usable && one.readable);

    Capabilities {
        unknown: relations
            .iter()
            .filter(home)
            .flat_map(Relation::unknown)
            .collect(),
        estimated_rows: relations
            .iter()
            .filter(home)
            .map(|one| (one.relation.clone(), one.rows))
            .collect(),
        service: chosen.unwrap_or_default().to_owned(),
        services: services.iter().map(|&schema| schema.to_owned()).collect(),
        tables,
        dead_letters_in_public,
        dead_letters_left_in_public,
        locked_out: relations
            .iter()
            .any(|relation| Some(relation.schema.as_str()) == chosen && !relation.usable),
        operator_schema: is_ours("operations"),
        approvals: is_ours("approvals"),
        findings: is_ours("findings"),
        repairs: is_ours("repairs"),
        operator_retention: is_ours("pruned"),
        operator_erasure: is_ours("erase_items()"),
        granted: relations
            .iter()
            .filter(|relation| {
                Some(relation.schema.as_str()) == chosen && relation.usable && relation.readable
            })
            .map(|relation| relation.relation.clone())
            .collect(),
        operations_readable: may_use("operations") && may_use("items"),
        requests_readable: may_use("requests"),
        is_requester: may_use("submit_request()")
            && ours("operations").is_some_and(|one| !one.insertable),
        ..Capabilities::default()
    }
}

const DEAD_LETTERS: &str = "wh_dead_letters";
const OPERATOR_SCHEMA: &str = "whizbang_operator";

/// A table or view in a possible service schema. Columns are listed only if we adapt to them.
struct Relation {
    schema: String,
    relation: String,
    usable: bool,
    readable: bool,
    insertable: bool,
    columns: BTreeSet<String>,
    /// The columns that have a default or are NOT NULL.
    filled: BTreeSet<String>,
    triggers: Vec<String>,
    /// An estimate.
    rows: i64,
}

impl Relation {
    /// Lists unknown columns and triggers that could affect inserted rows.
    fn unknown(&self) -> Vec<String> {
        let Self {
            schema, relation, ..
        } = self;
        let columns = self
            .filled
            .iter()
            .filter(|column| !columns::is_known(relation, column));
        let triggers = self
            .triggers
            .iter()
            .filter(|trigger| !columns::TRIGGERS.contains(&trigger.as_str()));

        columns
            .map(|column| format!("column {schema}.{relation}.{column}"))
            .chain(triggers.map(|trigger| format!("trigger {trigger} on {schema}.{relation}")))
            .collect()
    }
}

impl FromRow<'_, PgRow> for Relation {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        // regnamespace quotes names that need it.
        let schema: &str = row.try_get("schema")?;
        let bare = schema
            .strip_prefix('"')
            .and_then(|rest| rest.strip_suffix('"'));
        let marked: Vec<String> = row.try_get::<Option<_>, _>("columns")?.unwrap_or_default();

        Ok(Self {
            filled: marked
                .iter()
                .filter_map(|column| column.strip_prefix('!'))
                .map(str::to_owned)
                .collect(),
            columns: marked.iter().map(|column| column[1..].to_owned()).collect(),
            triggers: row.try_get::<Option<_>, _>("triggers")?.unwrap_or_default(),
            schema: bare.map_or_else(|| schema.to_owned(), |bare| bare.replace("\"\"", "\"")),
            relation: row.try_get("relation")?,
            rows: row
                .try_get::<Option<f32>, _>("reltuples")?
                .unwrap_or_default() as i64,
            usable: row.try_get("usable")?,
            readable: row.try_get("readable")?,
            insertable: row.try_get("insertable")?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::postgres::session::search_path;

    fn named(schema: &str) -> Wanted<'_> {
        Wanted {
            schema: Some(schema),
            search_path: &[],
        }
    }

    fn relation(schema: &str, relation: &str) -> Relation {
        let schema = schema.to_owned();
        let relation = relation.to_owned();
        Relation {
            schema,
            relation,
            usable: true,
            readable: false,
            insertable: false,
            columns: BTreeSet::new(),
            filled: BTreeSet::new(),
            triggers: Vec::new(),
            rows: 0,
        }
    }

    #[test]
    fn the_only_service_is_chosen_and_several_are_not() {
        let one = choose(
            vec![
                relation("orders", "wh_outbox"),
                relation("public", "wh_dead_letters"),
            ],
            Wanted::default(),
        );
        assert_eq!(
            (one.service.as_str(), one.dead_letters_in_public),
            ("orders", true)
        );
        assert_eq!(search_path(&one), "pg_catalog, \"orders\", public");

        let two = choose(
            vec![
                relation("orders", "wh_outbox"),
                relation("stock", "wh_outbox"),
            ],
            Wanted::default(),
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
        let own = choose(relations(), named("o"));
        assert!(
            !own.dead_letters_in_public && own.dead_letters() && own.dead_letters_left_in_public
        );
        assert_eq!(choose(relations(), named("x")).service, "");
    }

    #[test]
    fn a_schema_name_with_quotes_stays_one_name() {
        let odd = choose(
            vec![relation("o\", pg_temp, \"", "wh_outbox")],
            Wanted::default(),
        );
        assert_eq!(search_path(&odd), "pg_catalog, \"o\"\", pg_temp, \"\"\"");
    }
}
