//! Renders the pending migrations as one script for a DBA. whizbang prints it, but never runs it.

use std::fmt::Write;

use sqlx::migrate::Migration as SqlxMigration;

use super::{MigrationState, MigrationStatus, StandAlonePlan, StandAloneTask, operator_migrator};
use crate::error::{Error, Result};
use crate::store::postgres::quoting::quote_identifier;
use crate::store::service::schema::whizbang_schema;

/// Builds a script equivalent to `migrate run`. It includes the bookkeeping, so that a later run
/// finds nothing to do.
///
/// Fails with schema (7) if a newer program migrated the database, and with conflict (exit code 6)
/// if the stand-alone schema is refused.
pub fn render_script(
    status: &MigrationStatus,
    stand_alone: Option<&StandAlonePlan>,
) -> Result<String> {
    status.require_known()?;
    debug_assert!(
        status
            .migrations
            .iter()
            .all(|migration| migration.state != MigrationState::Unknown)
    );

    let service_section = match stand_alone {
        Some(plan) => service_section(plan)?,
        None => String::new(),
    };
    let operator_section = operator_section(status);

    let mut text = format!("-- Migrations of whizbang {}.\n", env!("CARGO_PKG_VERSION"));
    if service_section.is_empty() && operator_section.is_empty() {
        text.push_str("-- Schema whizbang_operator is up to date: nothing to do.\n");
        return Ok(text);
    }

    text.push_str("-- Run it with: psql -v ON_ERROR_STOP=1 -f FILE\n\nBEGIN;\n\n");
    text.push_str(include_str!("lock.sql").trim_end());
    text.push_str(";\n");
    text.push_str(&service_section);
    text.push_str(&operator_section);
    text.push_str("\nCOMMIT;\n");
    Ok(text)
}

/// Renders the statements that create the stand-alone schema, unless it exists.
fn service_section(plan: &StandAlonePlan) -> Result<String> {
    match &plan.task {
        StandAloneTask::Create => {}
        StandAloneTask::Keep => return Ok(String::new()),
        StandAloneTask::Refuse { why } => {
            return Err(Error::conflict(why.clone()).hint(
                "remove --stand-alone; a live service only needs the whizbang_operator schema",
            ));
        }
    }

    let schema = quote_identifier(&plan.schema);
    let mut text = format!(
        "\n-- An empty Whizbang schema.\n\
         CREATE SCHEMA IF NOT EXISTS {schema};\n\
         SET LOCAL search_path = {schema}, pg_temp;\n"
    );
    for (name, sql) in whizbang_schema::FILES {
        let _ = write!(text, "\n-- {name}\n\n{}\n", sql.trim_end());
    }
    Ok(text)
}

/// Renders the statements that apply our pending migrations, if there are any.
fn operator_section(status: &MigrationStatus) -> String {
    let pending: Vec<i64> = status
        .pending()
        .map(|migration| migration.version)
        .collect();
    if pending.is_empty() {
        return String::new();
    }

    let mut text = String::new();
    if !status.schema_exists {
        let create_schema = include_str!("create_schema.sql").trim_end();
        let _ = write!(text, "\n{create_schema};\n");
    }
    text.push_str("\nSET LOCAL search_path = whizbang_operator, pg_temp;\n\n");
    text.push_str(include_str!("plan/bookkeeping.sql"));

    for migration in operator_migrator().iter() {
        if pending.contains(&migration.version) {
            text.push_str(&migration_section(migration));
        }
    }
    text
}

/// Renders a migration, followed by the statement that marks it as applied.
fn migration_section(migration: &SqlxMigration) -> String {
    let SqlxMigration {
        version,
        description,
        ..
    } = migration;
    let sql = migration.sql.as_str().trim_end();
    let escaped_description = description.replace('\'', "''");
    let checksum = hex::encode(&migration.checksum);

    format!(
        "\n-- Migration {version} ({description})\n\n{sql}\n\n\
         INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time)\n\
         VALUES ({version}, '{escaped_description}', true, '\\x{checksum}', 0);\n"
    )
}
