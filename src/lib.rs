//! `whizbang`: dead-letter and poison-message administration for Whizbang services on PostgreSQL.
//!
//! One command in six steps: [`run`] parses the command line into a `cli::Cli` and builds a
//! `context::Context`; the command reads through `store::Store::read` into `domain` values, or
//! changes rows through `store::Store::mutate`; the values become cells of a `view::Kind`; the
//! console prints them; the exit code is an `error::ExitStatus`.

mod changes;
mod checks;
mod cli;
mod commands;
mod context;
mod demo;
mod domain;
pub mod error;
mod flags;
mod fleet;
mod globals;
mod help;
mod input;
mod launch;
mod notify;
mod run;
mod sagas;
mod settings;
mod store;
mod ui;
mod view;

pub use run::run;
pub use settings::Env;
pub use ui::Streams;

/// The few internals that this repository's tests and benchmarks use. They may change at any time.
///
/// Items are named one by one, because the compiler does not report dead code in a module that is
/// exported whole.
pub mod testing {
    pub use crate::cli::Cli;
    pub use crate::commands::kinds;
    pub use crate::demo::{packages, server, worker};
    pub use crate::domain::change::{Action, Actor, ItemResult, Outcome};
    pub use crate::domain::printed::Command;
    pub use crate::domain::recovery_policy::{PolicyStep, next_step};
    pub use crate::domain::scope::Scope;
    pub use crate::help::{examples, with_pages};
    pub use crate::settings::{SettingsFlags, VARIABLES, resolve};
    pub use crate::store::record::approvals::Decision;
    pub use crate::store::record::bulk::Attribution;
    pub use crate::store::service::capabilities::Capabilities;
    pub use crate::store::service::whizbang_schema;
    pub use crate::store::{AuditedTx, Limits, Query, ReadTx, Request, Store};
    pub use crate::view::{Column, Outline, fields_markdown};

    /// The scripts for shells.
    pub mod completions {
        pub use crate::commands::completions::{FILES, script};
    }

    /// The manual pages.
    pub mod man {
        pub use crate::commands::man::pages;
    }

    /// The names of all metrics.
    pub mod metrics {
        pub use crate::commands::metrics::names;
    }

    /// Creates our schema and the stand-alone schema of the service.
    pub mod migrate {
        pub use crate::store::record::migrate::{apply, apply_whizbang};
    }

    /// Asks whether other instances work on rows.
    pub mod instances {
        pub use crate::store::service::instances::others_work;
    }

    /// A function that writes, for the doctest which shows that a reader cannot call it.
    pub mod work_rows {
        pub use crate::store::service::work_rows::lock;
    }

    /// The work tables.
    pub mod tables {
        pub use crate::domain::tables::WorkTable;
    }
}
