//! Plain data about what a database's schemas contain. `store::service` interprets it.

use std::collections::{BTreeMap, BTreeSet};

use crate::domain::attempt_limit::AttemptLimits;

/// The tables, functions and grants of one service's schema, as detected at the start of a
/// transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// The service's schema.
    pub service: String,
    /// Every schema of the database that has wh_outbox.
    pub services: Vec<String>,
    /// Unqualified table names. Columns are listed only for tables whose columns whizbang adapts
    /// to.
    pub tables: BTreeMap<String, BTreeSet<String>>,
    /// The row count of each table according to the statistics, which may be outdated.
    pub estimated_rows: BTreeMap<String, i64>,
    /// Unrecognized triggers and columns with defaults, which may affect inserts into the service's
    /// tables.
    pub unknown_objects: Vec<String>,
    /// Era B: the dead letters are in `public`, shared by all services of the database.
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
    /// Our schema has the views that keep the saved rows of services apart (migration 26).
    pub has_service_boundary: bool,
    pub may_read_masked_items: bool,
    /// The services whose saved rows this role can't see.
    pub hidden_services: Vec<String>,
    /// The role may not use the service's schema.
    pub is_locked_out: bool,
    /// Our own schema `whizbang_operator` exists.
    pub has_operator_schema: bool,
    /// Our schema has `approvals`, and therefore everything this version requires.
    pub has_approvals: bool,
    /// Our schema has `findings`, which invariant checks maintain.
    pub has_findings: bool,
    /// Our schema has `repairs`, which ensures that a saga repair runs only once.
    pub has_repairs: bool,
    /// Our schema has `pruned`, which records the row images that each prune removed.
    pub has_operator_retention: bool,
    /// Our schema has `erase_items`, which deletes the saved rows of purged streams.
    pub has_operator_erasure: bool,
    /// Our schema records what an operation waits for, and lets a repair's approval cover its
    /// holds (migration 18).
    pub has_operation_lifecycle: bool,
    /// Our schema records the messages of a compensated saga, and the version of each runner
    /// (migration 20).
    pub has_repaired_messages: bool,
    /// Whether quiet runs can be left out of the audit log, and jobs watched (migration 21).
    pub may_track_jobs: bool,
    /// Our schema records since when a saga has been quiet (migration 22).
    pub has_quiet_sagas: bool,
    /// Our schema records what the probes of a saga have said (migration 23).
    pub has_probed_sagas: bool,
    /// The services that are marked as production, if a statement before the probe has read them.
    pub marked_services: Option<Vec<String>>,
    /// This role may record changes of its own.
    pub may_record_operations: bool,
    /// This role may read the operation records.
    pub operations_readable: bool,
    /// Our schema has `requests`, and this role may read it.
    pub requests_readable: bool,
    /// Whether this role may read what monitoring jobs remember between runs.
    pub job_states_readable: bool,
    /// This role may submit requests to a runner, and can't make changes itself.
    pub is_requester: bool,
    /// The service's tables that this role may read, and the functions that it may call.
    pub granted_objects: BTreeSet<String>,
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
