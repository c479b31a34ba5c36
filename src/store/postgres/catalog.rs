//! Plain data about what a database's schemas contain. `store::service` interprets it.

use std::collections::{BTreeMap, BTreeSet};

use crate::domain::attempt_limit::AttemptLimits;
use crate::domain::release::{Release, Rules};

/// The tables, functions and grants of one service's schema, as detected at the start of a
/// transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// The service's schema.
    pub service: String,
    /// Every schema of the database that has wh_outbox.
    pub services: Vec<String>,
    /// The row of the table of releases that the catalog's marker has chosen.
    pub release: Release,
    /// The rules of that release, without those that its driver has broken or a trial has disproved.
    pub rules: Rules,
    /// Unqualified table names. Columns are listed only for tables whose columns whizbang adapts
    /// to.
    pub tables: BTreeMap<String, BTreeSet<String>>,
    /// The row count of each table according to the statistics, which may be outdated.
    pub estimated_rows: BTreeMap<String, i64>,
    /// Unrecognized triggers and columns with defaults, which may affect inserts into the service's
    /// tables.
    pub unknown_objects: Vec<String>,
    /// The dead letters are in `public`, shared by all services of the database, as before 0.1024.0.
    pub dead_letters_in_public: bool,
    /// The other services that keep their dead letters in the same table.
    pub shares_dead_letters_with: Vec<String>,
    /// `public` still has copies of dead letters from the time when all services kept them there
    /// (facts §0).
    pub dead_letters_left_in_public: bool,
    /// The services that still use the table of those copies.
    pub users_of_old_dead_letters: Vec<String>,
    /// The server is a standby. It may lag, and it has none of the primary's sessions and advisory
    /// locks.
    pub is_standby: bool,
    /// The role that has logged in, as the audit log records it.
    pub session_role: String,
    /// Row-level security applies to this transaction, so any result may be incomplete.
    pub has_partial_view: bool,
    /// The limits of attempts that the profile states, which no catalog shows.
    pub configured_limits: AttemptLimits,
    /// A policy would hide rows of the service's tables from this role.
    pub has_filtered_tables: bool,
    /// Row-level security hides items of the audit log from this role, which a DBA could arrange
    /// before migration 26.
    pub has_filtered_items: bool,
    pub may_read_masked_items: bool,
    /// The services whose saved rows this role can't see.
    pub hidden_services: Vec<String>,
    /// The role may not use the service's schema.
    pub is_locked_out: bool,
    pub audit_schema: AuditSchema,
    /// The services that are marked as production, if a statement before the probe has read them.
    pub marked_services: Option<Vec<String>>,
    /// The versions of the library that the service has recorded, under the same condition.
    pub recorded_versions: Option<Vec<String>>,
    /// This role may insert into the service's outbox.
    pub may_write_queues: bool,
    /// This role may record changes of its own.
    pub may_record_operations: bool,
    /// This role may read the operation records.
    pub operations_readable: bool,
    /// This role may read the requests and the runners.
    pub requests_readable: bool,
    /// Whether this role may read what monitoring jobs remember between runs.
    pub job_states_readable: bool,
    /// This role may submit requests to a runner, and can't make changes itself.
    pub is_requester: bool,
    /// The service's tables that this role may read, and the functions that it may call.
    pub granted_objects: BTreeSet<String>,
}

/// The state of our own schema, `whizbang_operator`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditSchema {
    #[default]
    Missing,
    /// It lacks migration 23, so it is treated like a log that the role may not read.
    Unreadable,
    /// It can be read, but lacks the triggers that guard most changes.
    Outdated,
    Current,
}

impl Capabilities {
    /// Whether our own statements run with `row_security` on only because the audit log needs it.
    /// Elsewhere it is off, so that a policy raises an error instead of hiding rows.
    pub(in crate::store) fn filters_only_audit_log(&self) -> bool {
        self.has_filtered_items && !self.has_filtered_tables && !self.has_partial_view
    }

    /// Whether the audit log hides the items of this service from this role.
    pub fn hides_items_of(&self, service: &str) -> bool {
        self.hidden_services.iter().any(|hidden| hidden == service)
    }

    /// Whether `public` has old copies of dead letters, in a table that no service uses.
    pub fn has_unused_old_dead_letters(&self) -> bool {
        self.dead_letters_left_in_public && self.users_of_old_dead_letters.is_empty()
    }
}
