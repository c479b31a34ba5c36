//! The privileges that each verb needs, and the GRANTs that give them.

pub mod assertion;
pub mod holders;
pub mod private_functions;
pub mod saved_rows;

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;

use super::capabilities::Capabilities;
use crate::domain::invariant::{Invariant, InvariantQuery};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::call::{SagaCall, SagaCallee};
use crate::error::Result;
use crate::store::postgres::failure::LIVENESS_FUNCTION;
use crate::store::postgres::quoting::quote_identifier;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::campaigns::RELEASE_FUNCTION;
use crate::store::service::health;
use crate::store::service::sagas::library;
use crate::store::service::streams::rebuilds;

queries! {
    NEEDED = [include_str!("needed.sql")];
    CONFIGURED = [include_str!("configured.sql")];

    // The current role, to name in suggested GRANT statements.
    ROLE = ["SELECT current_user::text AS role"];
}

/// A privilege that a verb needs on an existing object.
#[derive(Clone, Debug, FromRow, PartialEq, Eq)]
pub struct Privilege {
    /// `read`, `audit` (reading the audit log), or the verb of a change.
    pub verb: String,
    /// `schema`, `table`, `sequence` or `function`.
    pub kind: String,
    pub schema: String,
    /// The object with its schema, quoted; a function with its arguments.
    pub object: String,
    /// Like `object`, but without the names of arguments, as `has_function_privilege` requires.
    pub signature: String,
    /// The SQL keyword, such as `USAGE` or `SELECT`.
    pub privilege: String,
    /// Whether the session's role has the privilege.
    pub held: bool,
}

const WORK_TABLES: [&str; 4] = [
    "wh_outbox",
    "wh_inbox",
    "wh_inbox_state",
    "wh_perspective_events",
];
/// The functions that decide which instances are alive (facts §1.7).
const LIVENESS_FUNCTIONS: [&str; 2] = [LIVENESS_FUNCTION, "wh_live_instance_ids"];
/// The functions that put a dead letter's message back into its queue.
const RECOVERY_FUNCTIONS: [&str; 3] = [
    "recover_dead_letter",
    "wh_recover_dead_letter",
    "store_inbox_messages",
];
/// Functions that a replay's store call leads to, but that have nothing to do for it. They get
/// EXECUTE, which the server checks even for a call that it skips, but not what their bodies need.
const IDLE_FUNCTIONS: [&str; 3] = [
    // This reopens an archived stream, whose events a replay refuses.
    "_wh_start_new_generations",
    // These handle events that have a commit sequence or another origin. A replay stores only the
    // service's own events, which are stamped after the commit.
    "_wh_touch_sealed_epochs",
    "_wh_track_unsequenced_digest",
];
/// Verbs that update work rows in place.
const WORK_VERBS: [&str; 4] = ["park", "unpark", "retry", "release"];
/// Verbs that change dead letters without moving them to a work table.
const DEAD_LETTER_VERBS: [&str; 9] = [
    "hold",
    "unhold",
    "give-up",
    "retry-by-service",
    "note",
    "sweep",
    "release-cohort",
    "purge",
    "restore",
];

/// Verbs that repair sagas, after holding their messages.
const REPAIR_VERBS: [&str; 3] = ["compensate", "complete", "reconcile"];
/// Verbs that write findings.
const FINDING_VERBS: [&str; 2] = ["invariant check", "finding resolve"];
/// The remaining verbs that record an operation.
const OTHER_CHANGE_VERBS: [&str; 10] = [
    "promote",
    "replay",
    "redeliver",
    "rebuild",
    "undo",
    "import",
    "edit",
    "erase",
    "acknowledge",
    "finding resolve",
];

/// The verb for reading the service's tables, which all other verbs need too.
pub const READ: &str = "read";

/// The verb for approving plans. An approver needs no other verb.
pub const APPROVE: &str = "approve";

/// The verb for asking a runner to make changes.
pub const REQUEST: &str = "request";

/// The verb for executing requests. A runner also needs the verbs of the changes themselves.
pub const RUN: &str = "runner";

/// The verb for sending the notifications that the service's functions queue during a change.
/// Without its privileges, the service sends them a little later.
pub const RING: &str = "ring";

/// The verb for trying the service's functions in a transaction that is rolled back.
pub const TRIAL: &str = "trial";

/// A job that a database role can be set up for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RolePurpose {
    /// Reading only.
    Reading,
    /// Reading and making changes, but not approving them.
    Acting,
    /// Reading, and approving the plans of others.
    Approving,
    /// Reading, and asking a runner to make changes.
    Requesting,
    /// Making the changes that others request.
    Running,
}

impl RolePurpose {
    /// Infers the purposes that the session's role was set up for. Each purpose is recognized by
    /// one privilege that is unique to it.
    pub fn for_role(privileges: &[Privilege]) -> Vec<Self> {
        let held = || privileges.iter().filter(|privilege| privilege.held);
        let holds =
            |verb: &str, name: &str| held().any(|held| held.verb == verb && held.privilege == name);

        let mut purposes = vec![Self::Reading];
        if holds("park", "UPDATE") {
            purposes.push(Self::Acting);
        }
        if holds(APPROVE, "EXECUTE") {
            purposes.push(Self::Approving);
        }
        // Check for this function, because operators have the requester's other privileges too.
        if held().any(|held| held.object.contains(".submit_request(")) {
            purposes.push(Self::Requesting);
        }
        if holds(RUN, "INSERT") {
            purposes.push(Self::Running);
        }
        purposes
    }

    /// Whether a role with this purpose needs the privileges of `verb`.
    pub fn covers(self, verb: &str) -> bool {
        match verb {
            "read" | "audit" => true,
            APPROVE => self == Self::Approving,
            REQUEST => self == Self::Requesting,
            RUN => self == Self::Running,
            _ => matches!(self, Self::Acting | Self::Running),
        }
    }
}

/// A privilege that a verb needs on an object, if the schema has that object.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RequiredPrivilege {
    verb: &'static str,
    name: &'static str,
    privilege: &'static str,
}

#[derive(Default)]
struct RequiredPrivileges(BTreeSet<RequiredPrivilege>);

impl RequiredPrivileges {
    /// Lists the privileges needed beyond reading.
    ///
    /// It excludes what called functions need in turn. No verb needs direct write access to the
    /// audit log.
    fn for_schema(capabilities: &Capabilities) -> Self {
        let mut required = Self::default();
        required.add_service_tables();
        required.add_service_functions();
        required.add_operator_tables();
        required.add_operator_functions();
        required.add_trial(capabilities);
        required
    }

    fn add_service_tables(&mut self) {
        for verb in WORK_VERBS {
            for name in WORK_TABLES {
                self.add_table(verb, name, &["UPDATE"]);
            }
        }
        self.add_table("retry", "wh_inbox_state", &["INSERT"]);

        for verb in [
            "promote",
            "replay",
            "edit",
            "compensate",
            "reconcile",
            "undo",
        ] {
            for name in WORK_TABLES {
                self.add_table(verb, name, &["INSERT", "UPDATE", "DELETE"]);
            }
            self.add_table(verb, "wh_dead_letters", &["INSERT", "UPDATE"]);
        }

        self.add_table("replay", "wh_message_deduplication", &["UPDATE"]);
        self.add_table("redeliver", "wh_message_deduplication", &["DELETE"]);
        self.add_table("redeliver", "wh_inbox", &["DELETE"]);
        self.add_table("rebuild", "wh_perspective_snapshots", &["DELETE"]);
        self.add_table("undo", "wh_message_deduplication", &["UPDATE"]);
        self.add_table("undo", "wh_perspective_cursors", &["UPDATE"]);
        for verb in ["undo", "restore", "import"] {
            self.add_table(
                verb,
                "wh_collective_apply_progress",
                &["INSERT", "UPDATE", "DELETE"],
            );
        }

        // A purge needs UPDATE too, because it locks the rows before it deletes them.
        for verb in DEAD_LETTER_VERBS {
            self.add_table(verb, "wh_dead_letters", &["UPDATE"]);
        }
        for verb in ["import", "restore"] {
            self.add_table(verb, "wh_dead_letters", &["INSERT"]);
        }
        for verb in ["undo", "edit", "purge", "erase"] {
            self.add_table(verb, "wh_dead_letters", &["DELETE"]);
        }
    }

    fn add_service_functions(&mut self) {
        const GIVE_UP: &str = "mark_dead_letter_permanently_failed";
        const HOLD: &str = "mark_dead_letter_holding";
        const SCHEDULE: &str = "schedule_next_dead_letter_attempt";

        self.add_functions(READ, &LIVENESS_FUNCTIONS);
        self.add_functions(READ, &health::FUNCTIONS);
        self.add_functions(RING, &["ring_doorbells"]);

        for verb in ["promote", "compensate", "reconcile"] {
            self.add_functions(
                verb,
                &[
                    "move_to_dead_letters",
                    "compute_dead_letter_fingerprint",
                    "current_dead_letter_fingerprint_version",
                    HOLD,
                ],
            );
        }
        self.add_functions("promote", &[GIVE_UP, SCHEDULE]);

        self.add_functions("retry", &["compute_partition"]);
        self.add_functions("replay", &["compute_partition", GIVE_UP, SCHEDULE]);
        self.add_functions("replay", &RECOVERY_FUNCTIONS);
        self.add_functions(
            "redeliver",
            &["store_inbox_messages", "wh_event_body_wire_form"],
        );
        self.add_functions("rebuild", &[rebuilds::RECORD_FUNCTION]);
        self.add_functions("edit", &["compute_partition", GIVE_UP]);
        self.add_functions("hold", &[HOLD]);
        self.add_functions("give-up", &[GIVE_UP]);
        self.add_functions("unhold", &[SCHEDULE]);
        self.add_functions("retry-by-service", &[SCHEDULE]);
        self.add_functions("release-cohort", &[RELEASE_FUNCTION]);
    }

    fn add_trial(&mut self, capabilities: &Capabilities) {
        const ORDERED_FETCH: &str = "fetch_outbox_batch_in_stream_order";

        // The older fetch remains beside the newer one, but the workers no longer call it.
        let fetch = if capabilities.has_function(ORDERED_FETCH) {
            ORDERED_FETCH
        } else {
            "fetch_outbox_batch"
        };

        for name in WORK_TABLES {
            self.add_table(TRIAL, name, &["INSERT", "UPDATE"]);
        }
        self.add_functions(TRIAL, &RECOVERY_FUNCTIONS);
        self.add_functions(TRIAL, &["move_to_dead_letters", fetch]);
    }

    fn add_operator_tables(&mut self) {
        for verb in change_verbs() {
            self.add_table(verb, "operations", &["INSERT", "UPDATE"]);
            self.add_table(verb, "items", &["INSERT", "UPDATE"]);
            // A claim is a row lock, and locking requires UPDATE.
            self.add_table(verb, "members", &["INSERT", "UPDATE", "DELETE"]);
        }

        for verb in REPAIR_VERBS {
            self.add_table(verb, "repairs", &["INSERT", "UPDATE"]);
            self.add_table(verb, "findings", &["INSERT", "UPDATE"]);
            self.add_table(verb, "finding_changes", &["INSERT"]);
            self.add_table(verb, "invariant_checks", &["INSERT", "UPDATE"]);
        }

        for verb in FINDING_VERBS {
            self.add_table(verb, "findings", &["INSERT", "UPDATE"]);
            self.add_table(verb, "finding_changes", &["INSERT"]);
        }

        self.add_table("invariant check", "invariant_checks", &["INSERT", "UPDATE"]);
        self.add_table(RUN, "runners", &["INSERT", "UPDATE", "DELETE"]);
        self.add_table(RUN, "requests", &["UPDATE", "DELETE"]);
        self.add_table("prune", "operations", &["INSERT", "UPDATE"]);
        self.add_table("prune", "items", &["INSERT", "UPDATE"]);
    }

    fn add_operator_functions(&mut self) {
        for verb in change_verbs() {
            self.add_functions(
                verb,
                &["append_audit", "append_audit_of_chunk", "leave_undone"],
            );
        }
        for verb in REPAIR_VERBS {
            self.add_functions(verb, &["needs_approval", "use_approval"]);
        }

        self.add_functions("erase", &["erase_items"]);
        self.add_functions("prune", &["append_audit", "prune_items"]);
        self.add_functions(
            "audit",
            &[
                "is_approved",
                "money_at_risk",
                "record_look",
                "items_digest",
                "prunes_of",
                "notification_state",
                "finish_job_run",
                "retire_job",
            ],
        );
        self.add_functions(
            REQUEST,
            &[
                "submit_request",
                "cancel_request",
                "cancel_operation",
                "needs_approval",
            ],
        );
        self.add_functions(APPROVE, &["decide_operation"]);
    }

    fn add_table(&mut self, verb: &'static str, name: &'static str, privileges: &[&'static str]) {
        for &privilege in privileges {
            self.0.insert(RequiredPrivilege {
                verb,
                name,
                privilege,
            });
        }
    }

    fn add_functions(&mut self, verb: &'static str, names: &[&'static str]) {
        for &name in names {
            self.0.insert(RequiredPrivilege {
                verb,
                name,
                privilege: "EXECUTE",
            });
        }
    }

    /// Collects one field of every privilege, to bind as an array.
    fn column(&self, field: fn(&RequiredPrivilege) -> &'static str) -> Vec<&'static str> {
        self.0.iter().map(field).collect()
    }
}

/// The verbs that record an operation.
fn change_verbs() -> impl Iterator<Item = &'static str> {
    WORK_VERBS
        .into_iter()
        .chain(OTHER_CHANGE_VERBS)
        .chain(REPAIR_VERBS)
        .chain(DEAD_LETTER_VERBS)
}

/// SQL from the configuration file, with the verb that runs it.
pub type ConfiguredSql<'a> = (&'static str, &'a str);

/// Collects the SQL of sagas and invariants.
pub fn configured_sql<'a>(
    sagas: &'a [SagaDefinition],
    invariants: &'a [Invariant],
) -> Vec<ConfiguredSql<'a>> {
    let sql_of = |call: &'a SagaCall| match &call.callee {
        SagaCallee::Sql(sql) => Some(sql.as_str()),
        SagaCallee::Command(_) => None,
    };

    let mut statements = Vec::new();
    for saga in sagas {
        statements.push((READ, saga.query.as_str()));
        if let Some(sql) = saga.steps_query.as_deref() {
            statements.push((READ, sql));
        }
        for sql in saga.probes.iter().filter_map(|probe| sql_of(&probe.call)) {
            statements.push((READ, sql));
        }

        if let Some(sql) = saga.compensate.as_ref().and_then(sql_of) {
            statements.push(("compensate", sql));
        }
        if let Some(sql) = saga.complete.as_ref().and_then(sql_of) {
            statements.push(("complete", sql));
        }
    }

    for invariant in invariants {
        if let InvariantQuery::Configured(sql) = &invariant.query {
            statements.push((READ, sql));
        }
    }

    statements
}

/// Lists the privileges that each verb needs on this service, and whether the session's role has
/// them.
///
/// This clears the search path, so the service's tables can't be read in this transaction
/// afterwards.
pub async fn fetch_required(
    tx: &mut ReadTx<'_>,
    configured: &[ConfiguredSql<'_>],
) -> Result<Vec<Privilege>> {
    let error_context = "read the privileges";
    let service = tx.capabilities().service.clone();

    // NEEDED lists the tables with the library's prefix, but a read model may have any name.
    let models: Vec<Privilege> = library::list_read_models(tx)
        .await?
        .into_iter()
        .filter(|model| !model.name.starts_with("wh_"))
        .map(|model| {
            let object = format!(
                "{}.{}",
                quote_identifier(&service),
                quote_identifier(&model.name)
            );
            Privilege {
                verb: READ.to_owned(),
                kind: "table".to_owned(),
                signature: object.clone(),
                object,
                schema: service.clone(),
                privilege: "SELECT".to_owned(),
                held: model.granted,
            }
        })
        .collect();

    // With an empty search path, the catalog prints every name with its schema (facts §6.36).
    tx.run_control(error_context, "SET LOCAL search_path = pg_catalog")
        .await?;

    let required = RequiredPrivileges::for_schema(tx.capabilities());
    let needed = statement(NEEDED)
        .param("service", service.clone())
        .param("shares_public", tx.capabilities().dead_letters_in_public)
        .param(
            "erases_old_copies",
            tx.capabilities().has_unused_old_dead_letters(),
        )
        .param("idle_functions", IDLE_FUNCTIONS.to_vec())
        .param("verbs", required.column(|row| row.verb))
        .param("names", required.column(|row| row.name))
        .param("privileges", required.column(|row| row.privilege));
    let mut privileges: Vec<Privilege> = tx.fetch_all(error_context, needed).await?;
    privileges.extend(models);

    if !configured.is_empty() {
        let (verbs, sql): (Vec<String>, Vec<String>) = configured
            .iter()
            .map(|&(verb, sql)| (verb.to_owned(), sql.to_owned()))
            .unzip();
        let needed = statement(CONFIGURED)
            .param("service", service)
            .param("verbs", verbs)
            .param("statements", sql);
        privileges.extend(tx.fetch_all::<Privilege>(error_context, needed).await?);
    }

    Ok(privileges)
}

/// Whether any of the privileges are on our own schema.
pub fn include_operator_schema(privileges: &[Privilege]) -> bool {
    privileges
        .iter()
        .any(|privilege| privilege.schema == "whizbang_operator")
}

/// Builds the GRANT statements that a role needs for a purpose.
pub fn format_grants(privileges: &[Privilege], role: &str, purpose: RolePurpose) -> String {
    let role = quote_identifier(role);
    let needed = privileges
        .iter()
        .filter(|privilege| purpose.covers(&privilege.verb));

    let mut statements = String::new();
    for grant in grants_by_object(needed) {
        statements.push_str(&grant.to_sql(&role));
        statements.push('\n');
    }
    statements
}

#[derive(FromRow)]
struct CurrentRoleRow {
    role: String,
}

/// Reads the role that the session acts as.
pub async fn fetch_current_role(tx: &mut ReadTx<'_>) -> Result<String> {
    let row: CurrentRoleRow = tx
        .fetch_one("read the current role", statement(ROLE))
        .await?;
    Ok(row.role)
}

/// Returns the GRANT statements that the session's role still needs for a verb.
pub async fn fetch_missing_grants(tx: &mut ReadTx<'_>, verb: &str) -> Result<Vec<String>> {
    let role = fetch_current_role(tx).await?;
    let needed = fetch_required(tx, &[]).await?;
    let for_verb = needed
        .iter()
        .filter(|privilege| [verb, READ, "audit"].contains(&privilege.verb.as_str()));
    Ok(format_missing_grants(for_verb, &role))
}

/// Returns the GRANT statements for those of the privileges that the role lacks, in as few
/// statements as possible.
pub fn format_missing_grants<'a>(
    privileges: impl Iterator<Item = &'a Privilege>,
    role: &str,
) -> Vec<String> {
    let mut merged: Vec<GrantStatement<'_>> = Vec::new();
    for grant in grants_by_object(privileges.filter(|privilege| !privilege.held)) {
        let similar = merged
            .iter_mut()
            .find(|other| other.kind == grant.kind && other.privileges == grant.privileges);
        match similar {
            Some(similar) => similar.objects.extend(grant.objects),
            None => merged.push(grant),
        }
    }

    let role = quote_identifier(role);
    merged.iter().map(|grant| grant.to_sql(&role)).collect()
}

/// Returns the statement that lets a role read these tables, whose names are qualified.
pub fn format_select_grant(tables: &[String], role: &str) -> String {
    let (tables, role) = (tables.join(", "), quote_identifier(role));
    format!("GRANT SELECT ON {tables} TO {role}")
}

struct GrantStatement<'a> {
    privileges: Vec<&'static str>,
    kind: &'static str,
    objects: Vec<&'a str>,
}

impl GrantStatement<'_> {
    fn to_sql(&self, quoted_role: &str) -> String {
        let privileges = self.privileges.join(", ");
        let kind = self.kind.to_uppercase();
        let objects = self.objects.join(", ");
        format!("GRANT {privileges} ON {kind} {objects} TO {quoted_role};")
    }
}

/// Groups privileges into one GRANT for each object.
fn grants_by_object<'a>(
    privileges: impl Iterator<Item = &'a Privilege>,
) -> Vec<GrantStatement<'a>> {
    let mut by_object: BTreeMap<(usize, &str), BTreeSet<&str>> = BTreeMap::new();
    for privilege in privileges {
        let kind_index = KIND_ORDER
            .iter()
            .position(|kind| *kind == privilege.kind)
            .unwrap_or(KIND_ORDER.len() - 1);
        by_object
            .entry((kind_index, &privilege.object))
            .or_default()
            .insert(&privilege.privilege);
    }

    by_object
        .into_iter()
        .map(|((kind_index, object), names)| GrantStatement {
            privileges: PRIVILEGE_ORDER
                .into_iter()
                .filter(|name| names.contains(name))
                .collect(),
            kind: KIND_ORDER[kind_index],
            objects: vec![object],
        })
        .collect()
}

/// The order of the GRANTs. Schemas come first, because the other privileges are of no use without
/// them.
const KIND_ORDER: [&str; 4] = ["schema", "table", "sequence", "function"];

const PRIVILEGE_ORDER: [&str; 6] = ["USAGE", "SELECT", "INSERT", "UPDATE", "DELETE", "EXECUTE"];
