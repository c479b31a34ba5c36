//! The privileges that each verb needs, and the GRANTs that give them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use sqlx::FromRow;

use crate::domain::invariant::{Invariant, Query};
use crate::domain::saga::Definition;
use crate::domain::saga::call::{Call, Callee};
use crate::error::Result;
use crate::store::postgres::failure::RULE;
use crate::store::postgres::quoting::quoted;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::campaigns::RELEASE;
use crate::store::service::sagas::library;

queries! {
    NEEDED = [include_str!("privileges/needed.sql")];
    CONFIGURED = [include_str!("privileges/configured.sql")];

    // The current role, to name in suggested GRANT statements.
    ROLE = ["SELECT current_user::text AS role"];
}

/// A privilege that a verb needs on an existing object.
#[derive(Clone, Debug, FromRow, PartialEq, Eq)]
pub struct Privilege {
    /// `read`, `audit` (reading the record), or the verb of a change.
    pub verb: String,
    /// `schema`, `table`, `sequence` or `function`.
    pub kind: String,
    pub schema: String,
    /// The object with its schema, quoted; a function with its arguments.
    pub object: String,
    /// `USAGE`, `SELECT`, ..
    pub privilege: String,
    /// Whether the role of the session has it.
    pub held: bool,
}

const WORK: [&str; 4] = [
    "wh_outbox",
    "wh_inbox",
    "wh_inbox_state",
    "wh_perspective_events",
];
/// The functions that decide which instances are alive (facts §1.7).
const ALIVE: [&str; 2] = [RULE, "wh_live_instance_ids"];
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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Reading only.
    Looking,
    /// Reading and making changes, but not approving them.
    Acting,
    /// Reading, and approving the plans of others.
    Approving,
    /// Reading, and asking a runner to make changes.
    Requesting,
    /// Making the changes that others request.
    Running,
}

impl Purpose {
    /// The purposes that the session's role was set up for, judging by one privilege that only each
    /// of them has.
    pub fn of_role(privileges: &[Privilege]) -> Vec<Self> {
        let holds = |verb: &str, privilege: &str| {
            privileges
                .iter()
                .any(|one| one.held && one.verb == verb && one.privilege == privilege)
        };

        // Operators share the requester's other privileges.
        let submits = privileges
            .iter()
            .any(|one| one.held && one.object.contains(".submit_request("));
        let further = [
            (Self::Acting, holds("park", "UPDATE")),
            (Self::Approving, holds(APPROVE, "EXECUTE")),
            (Self::Requesting, submits),
            (Self::Running, holds(RUN, "INSERT")),
        ];

        let further = further
            .into_iter()
            .filter_map(|(purpose, holds)| holds.then_some(purpose));
        [Self::Looking].into_iter().chain(further).collect()
    }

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

/// Lists the privileges needed beyond reading, as (verb, kind, name, privilege).
///
/// It excludes what called functions need in turn. No verb needs direct write access to the audit.
/// Dead letter verbs are omitted unless `dead_letters` is set.
fn needs(dead_letters: bool) -> BTreeSet<(&'static str, &'static str, &'static str, &'static str)> {
    let mut needs = BTreeSet::new();
    let mut table = |verb: &'static str, name: &'static str, privileges: &[&'static str]| {
        needs.extend(
            privileges
                .iter()
                .map(|privilege| (verb, "table", name, *privilege)),
        );
    };

    for verb in WORK_VERBS {
        WORK.iter().for_each(|name| table(verb, name, &["UPDATE"]));
    }

    table("retry", "wh_inbox_state", &["INSERT"]);
    for verb in REPAIR_VERBS {
        table(verb, "repairs", &["INSERT", "UPDATE"]);
        table(verb, "findings", &["INSERT", "UPDATE"]);
        table(verb, "finding_changes", &["INSERT"]);
        table(verb, "invariant_checks", &["INSERT", "UPDATE"]);
    }

    for verb in ["promote", "replay", "edit", "compensate", "reconcile"] {
        WORK.iter()
            .for_each(|name| table(verb, name, &["INSERT", "UPDATE", "DELETE"]));
        table(verb, "wh_dead_letters", &["INSERT", "UPDATE"]);
    }

    table("replay", "wh_message_deduplication", &["UPDATE"]);
    table("undo", "wh_perspective_cursors", &["UPDATE"]);
    for verb in ["undo", "restore", "import"] {
        table(
            verb,
            "wh_collective_apply_progress",
            &["INSERT", "UPDATE", "DELETE"],
        );
    }

    WORK.iter()
        .for_each(|name| table("undo", name, &["INSERT", "UPDATE", "DELETE"]));
    table("undo", "wh_dead_letters", &["INSERT", "UPDATE", "DELETE"]);
    table("undo", "wh_message_deduplication", &["UPDATE"]);

    // A purge needs UPDATE too, because it locks the rows before it deletes them.
    for verb in DEAD_LETTER_VERBS {
        table(verb, "wh_dead_letters", &["UPDATE"]);
    }

    table("edit", "wh_dead_letters", &["DELETE"]);
    table("import", "wh_dead_letters", &["INSERT"]);
    table("purge", "wh_dead_letters", &["DELETE"]);
    table("restore", "wh_dead_letters", &["INSERT"]);
    table("erase", "wh_dead_letters", &["DELETE"]);

    for verb in FINDING_VERBS {
        table(verb, "findings", &["INSERT", "UPDATE"]);
        table(verb, "finding_changes", &["INSERT"]);
    }

    table("invariant check", "invariant_checks", &["INSERT", "UPDATE"]);
    table(RUN, "runners", &["INSERT", "UPDATE", "DELETE"]);
    table(RUN, "requests", &["UPDATE", "DELETE"]);
    table("prune", "operations", &["INSERT", "UPDATE"]);
    table("prune", "items", &["INSERT", "UPDATE"]);

    let changes = WORK_VERBS
        .iter()
        .chain(&[
            "promote",
            "replay",
            "undo",
            "import",
            "edit",
            "erase",
            "acknowledge",
            "finding resolve",
        ])
        .chain(&REPAIR_VERBS)
        .chain(&DEAD_LETTER_VERBS);

    for &verb in changes.clone() {
        table(verb, "operations", &["INSERT", "UPDATE"]);
        table(verb, "items", &["INSERT", "UPDATE"]);
        // A claim is a row lock, and locking requires UPDATE.
        table(verb, "members", &["INSERT", "UPDATE", "DELETE"]);
    }

    let mut call = |verb: &'static str, names: &[&'static str]| {
        needs.extend(
            names
                .iter()
                .map(|name| (verb, "function", *name, "EXECUTE")),
        );
    };

    for &verb in changes {
        call(
            verb,
            &["append_audit", "append_audit_of_chunk", "leave_undone"],
        );
    }

    call("read", &ALIVE);
    call("read", &crate::store::service::health::FUNCTIONS);
    call(RING, &["ring_doorbells"]);
    call("erase", &["erase_items"]);
    call("prune", &["append_audit", "prune_items"]);

    for verb in ["promote", "compensate", "reconcile"] {
        call(
            verb,
            &["move_to_dead_letters", "compute_dead_letter_fingerprint"],
        );

        call(
            verb,
            &[
                "current_dead_letter_fingerprint_version",
                "mark_dead_letter_holding",
            ],
        );
    }

    for verb in REPAIR_VERBS {
        call(verb, &["needs_approval", "use_approval"]);
    }

    call(
        "audit",
        &[
            "is_approved",
            "money_at_risk",
            "record_look",
            "items_digest",
            "prunes_of",
        ],
    );

    call("audit", &["notification_state"]);
    call(
        REQUEST,
        &[
            "submit_request",
            "cancel_request",
            "abandon_request",
            "needs_approval",
        ],
    );

    call(APPROVE, &["decide_operation"]);
    call(
        "promote",
        &[
            "mark_dead_letter_permanently_failed",
            "schedule_next_dead_letter_attempt",
        ],
    );

    call("retry", &["compute_partition"]);
    call(
        "replay",
        &["compute_partition", "mark_dead_letter_permanently_failed"],
    );

    call(
        "replay",
        &[
            "schedule_next_dead_letter_attempt",
            "recover_dead_letter",
            "wh_recover_dead_letter",
        ],
    );

    call("replay", &["store_inbox_messages"]);
    call(
        "edit",
        &["compute_partition", "mark_dead_letter_permanently_failed"],
    );
    call("hold", &["mark_dead_letter_holding"]);
    call("give-up", &["mark_dead_letter_permanently_failed"]);
    call("unhold", &["schedule_next_dead_letter_attempt"]);
    call("retry-by-service", &["schedule_next_dead_letter_attempt"]);
    call("release-cohort", &[RELEASE]);

    needs.retain(|(verb, ..)| {
        dead_letters
            || matches!(
                *verb,
                "read" | "undo" | "prune" | "acknowledge" | "audit" | APPROVE | REQUEST | RUN
            )
            || WORK_VERBS.contains(verb)
            || FINDING_VERBS.contains(verb)
            || REPAIR_VERBS.contains(verb)
    });

    needs
}

/// SQL from the configuration file, with the verb that runs it.
pub type ConfiguredSql<'a> = (&'static str, &'a str);

/// Collects the SQL of sagas and invariants.
pub fn configured_sql<'a>(
    sagas: &'a [Definition],
    invariants: &'a [Invariant],
) -> Vec<ConfiguredSql<'a>> {
    let sql_of = |call: &'a Call| match &call.what {
        Callee::Sql(sql) => Some(sql.as_str()),
        Callee::Command(_) => None,
    };
    let mut found = Vec::new();
    for saga in sagas {
        let probes = saga.probes.iter().filter_map(|probe| sql_of(&probe.call));
        let queries = [saga.query.as_str()]
            .into_iter()
            .chain(saga.steps.as_deref())
            .chain(probes);
        found.extend(queries.map(|sql| (READ, sql)));

        for (verb, repair) in [
            ("compensate", &saga.compensate),
            ("complete", &saga.complete),
        ] {
            found.extend(repair.as_ref().and_then(sql_of).map(|sql| (verb, sql)));
        }
    }

    for invariant in invariants {
        if let Query::Configured(sql) = &invariant.query {
            found.push((READ, sql));
        }
    }

    found
}

/// Lists the privileges that each verb needs on this service, and whether the session's role has
/// them.
///
/// The service's tables can't be read in this transaction afterwards.
pub async fn needed(
    tx: &mut ReadTx<'_>,
    configured: &[ConfiguredSql<'_>],
) -> Result<Vec<Privilege>> {
    let doing = "read the privileges";
    // needed.sql lists the tables with the library's prefix, but a read model may have any name.
    let models = library::read_models(tx)
        .await?
        .into_iter()
        .filter(|model| !model.name.starts_with("wh_"));
    let schema = tx.capabilities().service.clone();
    let models = models.map(|model| Privilege {
        verb: READ.to_owned(),
        kind: "table".to_owned(),
        object: format!("{}.{}", quoted(&schema), quoted(&model.name)),
        schema: schema.clone(),
        privilege: "SELECT".to_owned(),
        held: model.granted,
    });
    let models: Vec<Privilege> = models.collect();

    // With an empty search path, the catalog prints every name with its schema (facts §6.36).
    tx.control(doing, "SET LOCAL search_path = pg_catalog")
        .await?;
    let needs = needs(tx.capabilities().dead_letters());
    let column =
        |pick: fn(&(&'static str, &'static str, &'static str, &'static str)) -> &'static str| {
            needs.iter().map(pick).collect::<Vec<_>>()
        };
    let service = tx.capabilities().service.clone();
    let shared = tx.capabilities().dead_letters_in_public;
    let needed = statement(NEEDED)
        .bind(service.clone())
        .bind(shared)
        .bind(column(|need| need.0))
        .bind(column(|need| need.1))
        .bind(column(|need| need.2))
        .bind(column(|need| need.3));
    let mut privileges: Vec<Privilege> = tx.rows(doing, needed).await?;
    privileges.extend(models);

    if !configured.is_empty() {
        let (verbs, sql): (Vec<String>, Vec<String>) = configured
            .iter()
            .map(|&(verb, sql)| (verb.to_owned(), sql.to_owned()))
            .unzip();
        let needed = statement(CONFIGURED).bind(service).bind(verbs).bind(sql);
        privileges.extend(tx.rows::<Privilege>(doing, needed).await?);
    }

    Ok(privileges)
}

/// Whether any of the privileges are on our own schema.
pub fn cover_our_schema(privileges: &[Privilege]) -> bool {
    privileges
        .iter()
        .any(|privilege| privilege.schema == "whizbang_operator")
}

/// Builds the GRANT statements that a role needs for a purpose.
pub fn grants(privileges: &[Privilege], role: &str, purpose: Purpose) -> String {
    let role = quoted(role);
    let needed = by_object(
        privileges
            .iter()
            .filter(|privilege| purpose.covers(&privilege.verb)),
    );

    needed.iter().fold(
        String::new(),
        |mut statements, (kind, object, privileges)| {
            let _ = writeln!(
                statements,
                "GRANT {privileges} ON {kind} {object} TO {role};"
            );
            statements
        },
    )
}

#[derive(FromRow)]
struct Role {
    role: String,
}

/// The role that the session acts as.
pub async fn role(tx: &mut ReadTx<'_>) -> Result<String> {
    let ask = statement(ROLE);
    Ok(tx.row::<Role>("read the current role", ask).await?.role)
}

/// Returns the GRANT statements that the session's role still needs for a verb.
pub async fn missing_for(tx: &mut ReadTx<'_>, verb: &str) -> Result<Vec<String>> {
    let role = role(tx).await?;
    let needed = needed(tx, &[]).await?;
    Ok(missing(
        needed
            .iter()
            .filter(|one| [verb, READ, "audit"].contains(&&*one.verb)),
        &role,
    ))
}

/// Returns the GRANT statements for those of the privileges that the role lacks, in as few
/// statements as possible.
pub fn missing<'a>(privileges: impl Iterator<Item = &'a Privilege>, role: &str) -> Vec<String> {
    let lacking = privileges.filter(|one| !one.held);
    let mut objects: Vec<(String, String, Vec<&str>)> = Vec::new();
    for (kind, object, privileges) in by_object(lacking) {
        match objects
            .iter_mut()
            .find(|(of, same, _)| *of == kind && *same == privileges)
        {
            Some((.., objects)) => objects.push(object),
            None => objects.push((kind, privileges, vec![object])),
        }
    }

    let role = quoted(role);
    objects
        .into_iter()
        .map(|(kind, privileges, objects)| {
            format!(
                "GRANT {privileges} ON {kind} {} TO {role};",
                objects.join(", ")
            )
        })
        .collect()
}

/// Groups privileges into (kind, object, privileges), spelled as in a GRANT.
fn by_object<'a>(
    privileges: impl Iterator<Item = &'a Privilege>,
) -> Vec<(String, &'a str, String)> {
    let mut objects: BTreeMap<(usize, &str), BTreeSet<&str>> = BTreeMap::new();
    for one in privileges {
        let kind = KINDS
            .iter()
            .position(|kind| *kind == one.kind)
            .unwrap_or(KINDS.len() - 1);

        objects
            .entry((kind, &one.object))
            .or_default()
            .insert(&one.privilege);
    }

    let named = |privileges: BTreeSet<&str>| {
        ORDER
            .into_iter()
            .filter(|one| privileges.contains(one))
            .collect::<Vec<_>>()
            .join(", ")
    };

    objects
        .into_iter()
        .map(|((kind, object), privileges)| (KINDS[kind].to_uppercase(), object, named(privileges)))
        .collect()
}

/// The order of the GRANTs. Schemas come first, because the other privileges are of no use without
/// them.
const KINDS: [&str; 4] = ["schema", "table", "sequence", "function"];

const ORDER: [&str; 6] = ["USAGE", "SELECT", "INSERT", "UPDATE", "DELETE", "EXECUTE"];
