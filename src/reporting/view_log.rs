//! Records who saw the contents of messages. Any code that outputs a body reports it here first.
//!
//! If a view cannot be recorded, the command warns and shows the contents anyway.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use crate::domain::change::ChangeAction;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::session::context::Context;
use crate::store::OperationSpec;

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
