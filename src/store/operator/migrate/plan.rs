//! The pending migrations as one script for a DBA. It is printed, never run by this program.

use std::fmt::Write;

use super::{StandAlone, State, Status, Task, operator};
use crate::error::{Error, Result};
use crate::store::postgres::quoting::quoted;
use crate::store::service::schema::whizbang_schema::{self, Shape};

/// Stops the script if an instance is alive. The service may have started since the script was
/// printed.
const NO_SERVICE: &str = "DO $$
BEGIN
    IF EXISTS (SELECT FROM wh_service_instances WHERE last_heartbeat_at > now() - interval '10 minutes') THEN
        RAISE EXCEPTION 'an instance of a service uses this schema: stop it first';
    END IF;
END $$;
";

/// Builds a script equivalent to `migrate run`. It includes the bookkeeping, so that a later run
/// finds nothing to do.
///
/// Fails with schema (7) if a newer program migrated the database, and with conflict (6) if the
/// stand-alone schema is refused.
pub fn script(status: &Status, stand_alone: Option<&StandAlone>) -> Result<String> {
    status.require_known()?;
    let pending: Vec<i64> = status
        .pending()
        .map(|migration| migration.version)
        .collect();
    let mut text = format!("-- Migrations of whizbang {}.\n", env!("CARGO_PKG_VERSION"));

    let service = match stand_alone.map(|wanted| (&wanted.task, quoted(&wanted.schema))) {
        None | Some((Task::Nothing, _)) => None,
        Some((Task::Create, schema)) => Some((
            None,
            format!(
                "-- An empty Whizbang schema.\nCREATE SCHEMA IF NOT EXISTS {schema};\n\
                 SET LOCAL search_path = {schema}, pg_temp;\n"
            ),
        )),
        Some((Task::TakeOver(from), schema)) => Some((
            Some(*from),
            format!(
                "-- Upgrade an older Whizbang schema, keeping its data.\n\
                 SET LOCAL search_path = {schema}, pg_temp;\n{NO_SERVICE}"
            ),
        )),
        Some((Task::Refuse { why, .. }, _)) => {
            return Err(Error::conflict(why.clone()).hint(
                "remove --stand-alone; a live service only needs the whizbang_operator schema",
            ));
        }
    };

    if pending.is_empty() && service.is_none() {
        text.push_str("-- Schema whizbang_operator is up to date: nothing to do.\n");
        return Ok(text);
    }

    text.push_str("-- Run it with: psql -v ON_ERROR_STOP=1 -f FILE\n\nBEGIN;\n\n");
    text.push_str(include_str!("lock.sql").trim_end());
    text.push_str(";\n");

    if let Some((from, enter)) = service {
        let _ = write!(text, "\n{enter}");
        for (name, sql) in whizbang_schema::files_between(from, Shape::NEWEST) {
            let _ = write!(text, "\n-- {name}\n\n{}\n", sql.trim_end());
        }
    }

    if !pending.is_empty() {
        if !status.schema_exists {
            let _ = write!(
                text,
                "\n{};\n",
                include_str!("create_schema.sql").trim_end()
            );
        }

        text.push_str("\nSET LOCAL search_path = whizbang_operator, pg_temp;\n\n");
        text.push_str(include_str!("plan/bookkeeping.sql"));
    }

    for migration in operator()
        .iter()
        .filter(|migration| pending.contains(&migration.version))
    {
        let checksum: String = migration
            .checksum
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect();

        let _ = write!(
            text,
            "\n-- Migration {} ({})\n\n{}\n\n\
             INSERT INTO _sqlx_migrations (version, description, success, checksum, \
             execution_time)\nVALUES ({}, '{}', true, '\\x{checksum}', 0);\n",
            migration.version,
            migration.description,
            migration.sql.as_str().trim_end(),
            migration.version,
            migration.description.replace('\'', "''"),
        );
    }

    text.push_str("\nCOMMIT;\n");
    debug_assert!(
        status
            .migrations
            .iter()
            .all(|migration| migration.state != State::Unknown)
    );

    Ok(text)
}
