//! The entry point of `doctor`. A check that fails does not stop the others.

use std::cmp::Reverse;

use clap::Args;
use serde_json::json;

use super::finding::{DoctorFinding, DoctorStatus, KIND, recover_from_error};
use super::{locks, roles, screen, server, service};
use crate::base::text::counted;
use crate::domain::scope::ServiceScope;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::Summary;
use crate::session::context::Context;
use crate::settings::{ConfigRisk, list_risks};
use crate::store::LOCK_TIMEOUT_HINT;
use crate::store::operator::{audit, migrate};
use crate::store::service::schema::audit_log::migration_hint;

#[derive(Args, Clone, Debug)]
pub struct DoctorArgs {}

impl DoctorArgs {
    /// Prints all findings. Once connected, it exits with 0 whatever it finds.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut findings = server::check(context).await?;
        findings.extend(list_risks(&context.settings).into_iter().map(describe_risk));

        let capabilities = context
            .store
            .read_without_service(async |tx| Ok(tx.capabilities().clone()))
            .await?;
        let services = match context.store.scope() {
            ServiceScope::Named(schemas) => schemas.clone(),
            ServiceScope::Only | ServiceScope::All => capabilities.services.clone(),
        };
        findings.push(check_services(&capabilities.services));

        let schema_findings = context
            .store
            .read_without_service(async |tx| {
                let mut findings = vec![check_operator_schema(&migrate::fetch_status(tx).await?)];
                findings.extend(audit::fetch_size(tx).await?.map(describe_size));
                findings.extend(roles::check_saved_rows(tx).await?);
                findings.extend(roles::check_private_functions(tx).await?);
                findings.extend(roles::check_blanket_grants(tx).await?);
                Ok(findings)
            })
            .await;
        findings.extend(recover_from_error("operator-schema", schema_findings)?);

        let lock_findings = locks::check(&mut context.store).await;
        findings.extend(recover_from_error(locks::CHECK, lock_findings)?);

        for name in &services {
            let table_locks = locks::check_tables(&mut context.store, name).await;
            let is_locked = table_locks.as_ref().is_ok_and(|locks| !locks.is_empty());
            let mut service_findings = recover_from_error(locks::TABLES_CHECK, table_locks)?;
            service_findings.extend(service::check(context, name).await?);
            if is_locked {
                // A longer timeout would only wait longer for that lock.
                for finding in &mut service_findings {
                    finding.remove_remedy(LOCK_TIMEOUT_HINT);
                }
            }
            findings.extend(
                service_findings
                    .into_iter()
                    .map(|finding| finding.in_service(name)),
            );
        }

        context.console.layout_mut().has_several_services = services.len() > 1;
        findings.sort_by_key(|finding| Reverse(finding.status));
        context.show_or_emit(&KIND, &findings, &summary(&findings), |layout| {
            screen::draw(&findings, layout)
        })
    }
}

fn summary(findings: &[DoctorFinding]) -> Summary {
    let mut summary = Summary::new();
    for (key, status) in [
        ("ok", DoctorStatus::Ok),
        ("note", DoctorStatus::Note),
        ("warning", DoctorStatus::Warning),
        ("problem", DoctorStatus::Problem),
    ] {
        let count = findings
            .iter()
            .filter(|finding| finding.status == status)
            .count();
        summary.insert(key.to_owned(), json!(count));
    }
    summary
}

fn describe_risk(risk: ConfigRisk) -> DoctorFinding {
    DoctorFinding::warning("configuration", risk.message).with_remedy(risk.remedy)
}

fn check_services(services: &[String]) -> DoctorFinding {
    let list = services.join(", ");
    match services.len() {
        0 => DoctorFinding::problem(
            "services",
            "no Whizbang service found in this database (no schema has a wh_outbox table)",
        )
        .with_remedy(format!(
            "check which database you are connected to with {}",
            command!("config show --origin")
        ))
        .with_remedy(format!(
            "if no service will create its tables here, run {}",
            command!("migrate run --stand-alone")
        )),
        1 => DoctorFinding::ok("services", format!("one service: {list}")),
        count => DoctorFinding::note(
            "services",
            format!("this database has {count} services: {list}"),
        )
        .with_remedy("choose one with `--schema`, or use `--all-schemas` with read-only commands"),
    }
}

fn check_operator_schema(status: &migrate::MigrationStatus) -> DoctorFinding {
    const CHECK: &str = "operator-schema";

    if let Err(error) = status.require_known() {
        return DoctorFinding::problem(CHECK, error.to_string()).with_remedies(error.hints());
    }
    if !status.schema_exists {
        let text = "the whizbang_operator schema is missing, so all changes are refused";
        return DoctorFinding::warning(CHECK, text).with_remedy(migration_hint());
    }

    let pending_count = status.pending().count();
    if pending_count > 0 {
        let pending = counted(pending_count, "pending migration", "pending migrations");
        let text = format!("the whizbang_operator schema has {pending}");
        return DoctorFinding::warning(CHECK, text).with_remedy(migration_hint());
    }

    let version = status
        .migrations
        .iter()
        .map(|migration| migration.version)
        .max()
        .unwrap_or_default();
    DoctorFinding::ok(
        CHECK,
        format!("the whizbang_operator schema is at version {version}"),
    )
}

fn describe_size(bytes: i64) -> DoctorFinding {
    let megabytes = bytes.unsigned_abs().div_ceil(1_000_000);
    DoctorFinding::ok(
        "audit-size",
        format!("the size of the audit log is {megabytes} MB"),
    )
}
