//! Tries the service's functions on rows of our own, and rolls back. `domain/release/trial.rs` says
//! which change relies on which rule.
//!
//! The only existing row that a trial locks is the one that limits an instance's wake-ups. The
//! inbox's store skips it if it is locked, and the rollback frees it three statements later.

mod dead_letters;
mod fetch;

use serde_json::Value;
use uuid::Uuid;

use super::rows::INSERT_NAMED;
use crate::domain::change::ChangeAction;
use crate::domain::release::trial::{TrialResults, TrialRule, TrialVerdict};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::statement;
use crate::store::postgres::trial_memory::TrialMemory;
use crate::store::service::read::require_service;
use crate::store::service::schema::version;

impl AuditedTx<'_> {
    /// Fails if a trial disproves a rule that this change relies on. Call this before changing the
    /// service's tables.
    pub async fn require_usable_schema(&mut self) -> Result<()> {
        let action = self.action();
        let memory = self.trial_memory.clone();
        verify_rules(self, &memory, action).await
    }
}

impl Store {
    /// Does what [`AuditedTx::require_usable_schema`] does, but ahead of the change, so that its
    /// preview promises nothing that the trial disproves.
    pub async fn verify_rules_of(&mut self, action: ChangeAction) -> Result<()> {
        let memory = self.trial_memory();
        if memory.lock().is_known_release {
            return Ok(());
        }

        let schema = self.scope().single_schema()?.map(str::to_owned);
        let mut tx = self.begin(schema.as_deref(), TxAccess::Write).await?;
        let result = match require_service(&tx.capabilities, schema.as_deref()) {
            Ok(()) => verify_rules(&mut tx, &memory, action).await,
            // The change reports this, and records its failure.
            Err(_) => Ok(()),
        };
        self.end_read(result).await
    }

    /// Tries every rule. Returns `None` if this session can't write to the service's queues.
    pub async fn run_trial(&mut self, service: &str) -> Result<Option<TrialResults>> {
        let mut tx = self.begin(Some(service), TxAccess::Write).await?;
        let results = if can_try(&tx) {
            try_rules(&mut tx, TrialRule::ALL).await.map(Some)
        } else {
            Ok(None)
        };
        self.end_read(results).await
    }
}

async fn verify_rules(
    tx: &mut ReadTx<'_>,
    memory: &TrialMemory,
    action: ChangeAction,
) -> Result<()> {
    if memory.lock().is_known_release && tx.capabilities().unknown_objects.is_empty() {
        return Ok(());
    }

    let known_version = memory.lock().version.clone();
    let version = match known_version {
        Some(version) => version,
        None => version::fetch(tx).await?,
    };
    memory.lock().version = Some(version.clone());
    if !tx.capabilities().needs_trial(&version) || !can_try(tx) {
        return Ok(());
    }

    let rules = tx.rules();
    let mut untried = TrialRule::ALL.to_vec();
    untried.retain(|rule| rule.is_used_by(action, rules) && !memory.has_verdict(*rule));
    let results = try_rules(tx, &untried).await?;

    let mut findings = memory.lock();
    findings.results.extend(results);
    let problem = findings.results.iter().find_map(|(rule, it)| match it {
        TrialVerdict::Disproved(problem) if rule.is_required_by(action, rules) => Some(problem),
        _ => None,
    });

    match problem {
        Some(problem) if !findings.is_overridden => Err(disproved_error(problem)),
        _ => Ok(()),
    }
}

fn disproved_error(problem: &str) -> Error {
    let doctor = command!("doctor");
    Error::schema(format!(
        "the service doesn't behave as this command expects: in a trial, {problem}"
    ))
    .hint(format!(
        "{doctor} lists the affected commands, if its role may make changes"
    ))
    .hint("if you know that the difference is harmless, use `--allow-unknown-schema`")
}

/// Spares the server's log the errors of a trial that can't begin.
fn can_try(tx: &ReadTx<'_>) -> bool {
    let capabilities = tx.capabilities();
    capabilities.may_write_queues && !capabilities.is_standby && !capabilities.has_partial_view
}

async fn try_rules(tx: &mut ReadTx<'_>, rules: &[TrialRule]) -> Result<TrialResults> {
    let mut results = TrialResults::new();
    for &rule in rules {
        tx.run_control("set a savepoint", "SAVEPOINT trial").await?;
        let verdict = try_rule(tx, rule).await;

        // This also reports a connection that was lost during the trial.
        let rollback = "ROLLBACK TO SAVEPOINT trial; RELEASE SAVEPOINT trial";
        tx.run_control("roll back to the savepoint", rollback)
            .await?;
        results.insert(rule, verdict);
    }
    Ok(results)
}

async fn try_rule(tx: &mut ReadTx<'_>, rule: TrialRule) -> TrialVerdict {
    let verdict = match rule {
        TrialRule::DeadLettering => dead_letters::try_dead_lettering(tx).await,
        TrialRule::Recovery => dead_letters::try_recovery(tx).await,
        TrialRule::Notes => dead_letters::try_notes(tx).await,
        TrialRule::SendOrder => fetch::try_send_order(tx).await,
        TrialRule::StreamHold => fetch::try_stream_hold(tx).await,
    };

    // No change calls the workers' fetch, so its errors prove nothing. Nor does a missing grant or
    // a timeout.
    let is_called_by_changes = matches!(rule, TrialRule::DeadLettering | TrialRule::Recovery);
    verdict.unwrap_or_else(|error| match error.status() {
        ExitStatus::Failed | ExitStatus::Schema if is_called_by_changes => {
            TrialVerdict::Disproved(format!("the service {}", error.message_with_causes()))
        }
        _ => TrialVerdict::NotTried,
    })
}

/// Inserts a row with those of these values that its table has columns for.
async fn insert_row(tx: &mut ReadTx<'_>, table: &str, id: Uuid, values: &Value) -> Result<()> {
    let mut image = values.as_object().cloned().unwrap_or_default();
    image.retain(|column, _| tx.capabilities().has_column(table, column));

    let insert = statement(INSERT_NAMED)
        .for_table(table)
        .with_columns("", image.keys().map(String::as_str))
        .param("keys", vec![id])
        .param("images", vec![Value::Object(image)]);
    tx.fetch_ids::<Vec<_>>("insert a trial row", insert)
        .await
        .map(drop)
}
