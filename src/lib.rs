//! `whizbang`: dead-letter and poison-message administration for Whizbang services on PostgreSQL.
//!
//! [`run`] is the entry point. A command passes through these modules:
//!
//! 1. `cli` parses the arguments, and `session` resolves the settings and connects.
//! 2. The command, in `commands` or in a product such as `sagas`, reads `domain` values through
//!    `store`. If it changes something, it hands a verb to the engine in `changes`, which records
//!    the change in the audit log.
//! 3. `output` formats the report and prints it.
//! 4. `cli` turns the result into an [`error::ExitStatus`].
//!
//! CONTRIBUTING.md describes the layers, and how to add a command.

mod base;
mod changes;
mod cli;
mod commands;
mod demo;
mod domain;
pub mod error;
mod flags;
mod input;
mod invocation;
mod jobs;
mod monitoring;
mod output;
mod platform;
mod report;
mod reporting;
mod runner;
mod sagas;
mod session;
mod settings;
mod store;
mod triage;

pub use cli::run;
pub use output::terminal::StandardStreams;
pub use platform::process::run_main;
pub use settings::Env;

/// The few internals that this repository's tests and benchmarks use. They may change at any time.
///
/// Items are named one by one, because the compiler does not report dead code in a module that is
/// exported whole.
#[doc(hidden)]
pub mod testing {
    pub use crate::cli::args::Cli;
    pub use crate::cli::help::{code_sections, examples, with_flag_headings, with_pages};
    pub use crate::cli::report_kinds::all_report_kinds;
    pub use crate::demo::worker;
    #[cfg(unix)]
    pub use crate::demo::{packages, server};
    pub use crate::domain::change::{Actor, ChangeAction, ItemOutcome, ItemResult};
    pub use crate::domain::operation::ApprovalDecision;
    pub use crate::domain::recovery_policy::{PolicyStep, next_step};
    pub use crate::domain::saga::repair::{RepairKey, SagaRepair};
    pub use crate::domain::scope::ServiceScope;
    pub use crate::invocation::suggest::SuggestedCommand;
    pub use crate::monitoring::health::checks::CHECKS;
    pub use crate::output::format::{Column, ReportOutline, fields_markdown};
    pub use crate::settings::{ConnectionArgs, VARIABLES, resolve};
    pub use crate::store::operator::bulk::Attribution;
    pub use crate::store::postgres::sql_text::replace_parameters;
    pub use crate::store::service::schema::audit_log::AuditSchema;
    pub use crate::store::service::schema::capabilities::Capabilities;
    pub use crate::store::service::schema::whizbang_schema;
    pub use crate::store::{AuditedTx, OperationSpec, Query, ReadTx, Store, StoreTimeouts};

    /// The scripts for shells.
    pub mod completions {
        pub use crate::commands::completions::{SCRIPT_FILES, render_script};
    }

    /// The manual pages.
    pub mod man {
        pub use crate::commands::man::render_pages;
    }

    /// The names of all metrics.
    pub mod metrics {
        pub use crate::monitoring::commands::metrics::names;
    }

    /// Creates our schema and the stand-alone schema of the service.
    pub mod migrate {
        pub use crate::store::operator::migrate::{apply, apply_whizbang};
    }

    /// Asks whether other instances work on rows.
    pub mod instances {
        pub use crate::store::service::health::instances::others_are_active;
    }

    /// Reads and locks work rows. A doctest shows that a reader cannot lock them.
    pub mod work_rows {
        pub use crate::store::service::streams::fetch_rows_with_context;
        pub use crate::store::service::work_rows::lock;
    }

    /// The work tables.
    pub mod tables {
        pub use crate::domain::tables::WorkTable;
    }
}
