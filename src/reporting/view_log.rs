//! Records who saw the contents of messages. Any code that outputs a body reports it here first.
//!
//! If a view cannot be recorded, the command warns and shows the contents anyway.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::text::escape_terminal;
use crate::domain::change::ChangeAction;
use crate::domain::redact::redact_credentials;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::session::context::Context;
use crate::settings::Settings;
use crate::store::OperationSpec;

// These flags have their own argument ids, which keep them apart from the `--reason` that a change
// requires.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Body")]
pub struct ViewReasonArgs {
    /// Reason for viewing, for the audit log. Views are logged in production and as listed by
    /// `whizbang policy show` [env: WHIZBANG_REASON]
    #[arg(long = "reason", id = "look_reason", value_name = "TEXT")]
    pub reason: Option<String>,
    /// Incident ticket to record in the audit log [env: WHIZBANG_TICKET]
    #[arg(long = "ticket", id = "look_ticket", value_name = "TEXT")]
    pub ticket: Option<String>,
}

impl ViewReasonArgs {
    /// Returns the reason and the ticket to record, from the flags or else from the settings.
    pub fn action_reason(&self, settings: &Settings) -> Result<ActionReason> {
        let ticket = self
            .ticket
            .as_ref()
            .or(settings.ticket.as_ref().map(|setting| &setting.value));
        let reason = self
            .reason
            .as_ref()
            .or(settings.reason.as_ref().map(|setting| &setting.value));

        let action_reason = ActionReason {
            reason: reason
                .and_then(|text| to_single_line(text))
                .unwrap_or_else(|| "not given".to_owned()),
            ticket: ticket.and_then(|text| to_single_line(text)),
        };
        action_reason.check_length()?;
        Ok(action_reason)
    }
}

/// Escapes the text to one plain line. Returns `None` if it is empty or only dots, like the `..` in
/// a pasted command.
fn to_single_line(text: &str) -> Option<String> {
    let text = text.trim();
    if text.chars().all(|c| c == '.') {
        return None;
    }
    Some(redact_credentials(&escape_terminal(text)))
}

/// The messages whose bodies are about to be shown, by service.
#[derive(Debug, Default)]
pub struct ViewedMessages {
    by_service: BTreeMap<String, ServiceView>,
}

#[derive(Debug, Default)]
struct ServiceView {
    message_count: u64,
    ids: BTreeSet<Uuid>,
}

impl ViewedMessages {
    /// Adds a message under every id by which the audit log may later be searched for it.
    pub fn add(&mut self, service: &str, ids: impl IntoIterator<Item = Uuid>) {
        let view = self.by_service.entry(service.to_owned()).or_default();
        view.message_count += 1;
        view.ids.extend(ids);
    }

    /// Records one view for each service.
    pub async fn record(self, context: &mut Context<'_>, reason: &ActionReason) {
        for (service, view) in self.by_service {
            let selection = json!({"ids": view.ids});
            record(
                context,
                reason,
                &service,
                selection,
                Some(view.message_count),
            )
            .await;
        }
    }
}

/// Records a view if the policy requires it, and warns if that fails.
///
/// `selection` holds the requested `ids` or `filter`. `message_count` is `None` if it is unknown.
pub async fn record(
    context: &mut Context<'_>,
    reason: &ActionReason,
    service: &str,
    mut selection: Value,
    message_count: Option<u64>,
) {
    selection["messages"] = json!(message_count);
    if context.settings.is_production() {
        // This view may mark the service. Recording it reports any error.
        let _ = context.load_session_facts().await;
    }
    let result = match build_spec(context, reason, selection) {
        Ok(spec) => {
            context
                .store
                .record_view(service, &spec, message_count)
                .await
        }
        Err(error) => Err(error),
    };
    context.announce_production_mark().await;
    let Err(error) = result else { return };

    // Without the `whizbang_operator` schema the default policy applies, which records views only
    // in production.
    if error.status() == ExitStatus::Schema && !context.settings.is_production() {
        return;
    }

    let hint = error
        .hints()
        .first()
        .map(|hint| format!("; {hint}"))
        .unwrap_or_default();
    context.console.warn(&format!(
        "this view was not recorded in the audit log: {}{hint}",
        error.message_with_causes()
    ));
}

fn build_spec(
    context: &Context<'_>,
    reason: &ActionReason,
    selection: Value,
) -> Result<OperationSpec> {
    Ok(OperationSpec {
        operation_id: Uuid::now_v7(),
        action: ChangeAction::Look,
        actor: context.actor()?,
        reason: reason.reason.clone(),
        ticket: reason.ticket.clone(),
        selection,
        parameters: json!({}),
        argv: context.recorded_argv(),
        requested_ids: Vec::new(),
    })
}

/// Describes how many messages a recorded view covered.
pub fn describe_count(selection: &Value) -> String {
    match selection["messages"].as_u64() {
        Some(message_count) => format!("{message_count} seen"),
        None => "seen".to_owned(),
    }
}
