//! Runs every check of `doctor`, each on its own.

use std::cmp::Reverse;

use clap::Args;
use serde_json::json;

use super::finding::{Finding, KIND, Status, isolated};
use super::{server, service};
use crate::base::text::counted;
use crate::domain::scope::Scope;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::Summary;
use crate::session::context::Context;
use crate::store::operator::migrate;
use crate::store::service::schema::capabilities::run_migrations;

#[derive(Args, Clone, Debug)]
pub struct Doctor {}

impl Doctor {
    /// Prints all findings. Once connected, it exits with 0 whatever it finds.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut findings = server::check(context).await?;
        let capabilities = context
            .store
            .read_bare(async |tx| Ok(tx.capabilities().clone()))
            .await?;
        let services = match context.store.scope() {
            Scope::Named(schemas) => schemas.clone(),
            Scope::Only | Scope::All => capabilities.services.clone(),
        };
        findings.push(found_services(&capabilities.services));

        let ours = context
            .store
            .read_bare(async |tx| migrate::status(tx).await)
            .await;
        findings.extend(isolated(
            "operator-schema",
            ours.map(|status| vec![our_schema(&status)]),
        )?);

        for name in &services {
            findings.extend(
                service::check(context, name)
                    .await?
                    .into_iter()
                    .map(|finding| finding.of(name)),
            );
        }

        context.console.layout_mut().several_services = services.len() > 1;
        findings.sort_by_key(|finding| Reverse(finding.status));
        let mut summary = Summary::new();
        for (key, status) in [
            ("ok", Status::Ok),
            ("note", Status::Note),
            ("warning", Status::Warning),
            ("problem", Status::Problem),
        ] {
            let count = findings
                .iter()
                .filter(|finding| finding.status == status)
                .count();
            summary.insert(key.to_owned(), json!(count));
        }

        context.emit(&KIND, &findings, &summary)
    }
}

fn found_services(services: &[String]) -> Finding {
    let list = services.join(", ");
    match services.len() {
        0 => Finding::new(
            Status::Problem,
            "services",
            "no Whizbang service found in this database (no schema has a wh_outbox table)",
        )
        .remedy(format!(
            "check which database you are connected to with {}",
            command!("config show --origin")
        ))
        .remedy(format!(
            "run {} to create a Whizbang schema in an empty database",
            command!("migrate run --stand-alone")
        )),
        1 => Finding::ok("services", format!("one service: {list}")),
        count => Finding::new(
            Status::Note,
            "services",
            format!("{count} services: {list}"),
        )
        .remedy("choose one with `--schema`; read-only commands also accept `--all-schemas`"),
    }
}

fn our_schema(status: &migrate::Status) -> Finding {
    const CHECK: &str = "operator-schema";

    let pending = status.pending().count();
    if let Err(error) = status.require_known() {
        return error.hints().iter().fold(
            Finding::new(Status::Problem, CHECK, error.to_string()),
            |finding, hint| finding.remedy(hint),
        );
    }

    let version = status
        .migrations
        .iter()
        .map(|migration| migration.version)
        .max()
        .unwrap_or_default();

    let remedy = run_migrations();
    match (status.schema_exists, pending) {
        (true, 0) => Finding::ok(
            CHECK,
            format!("the whizbang_operator schema is at version {version}"),
        ),
        (false, _) => Finding::new(
            Status::Warning,
            CHECK,
            "the whizbang_operator schema is missing, so all changes are refused",
        )
        .remedy(remedy),
        (true, _) => Finding::new(
            Status::Warning,
            CHECK,
            format!(
                "the whizbang_operator schema has {}",
                counted(pending, "pending migration", "pending migrations")
            ),
        )
        .remedy(remedy),
    }
}
