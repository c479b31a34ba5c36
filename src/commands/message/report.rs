//! `whizbang message report`: prints a bug report about a message, to paste into a ticket.

use std::fmt::Write;

use clap::Args;
use uuid::Uuid;

use super::show::{TracedMessage, describe_malformed, find_messages};
use crate::base::text::counted;
use crate::domain::incarnation::Incarnation;
use crate::domain::redact::{Redactor, redact_formats};
use crate::domain::signature::signature;
use crate::domain::trace::MessageTrace;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::{IdArgs, lookup_status};
use crate::flags::reason::ChangeArgs;
use crate::flags::view_reason::ViewReasonArgs;
use crate::invocation::suggest::command;
use crate::output::format::{Cell, Format, markdown};
use crate::reporting::other_ids;
use crate::reporting::payload::{PayloadFormatter, load_redactor};
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::service::dead_letters::incarnations;
use crate::store::service::messages::bodies::StoredBody;
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct MessageReportArgs {
    /// Message, dead letter, event or operation ids; `-` reads them from standard input, one per
    /// line
    #[command(flatten)]
    ids: IdArgs,
    #[command(flatten)]
    view_reason: ViewReasonArgs,
}

impl MessageReportArgs {
    /// Creates the arguments to report on an operation's messages, reusing its reason and ticket.
    pub fn for_operation(operation: Uuid, change: &ChangeArgs) -> Self {
        let view_reason = ViewReasonArgs {
            reason: change.reason.clone(),
            ticket: change.ticket.clone(),
        };

        Self {
            ids: IdArgs {
                ids: vec![operation.to_string()],
            },
            view_reason,
        }
    }

    /// Prints a Markdown report for each message.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if !matches!(
            context.console.layout().format,
            Format::Table | Format::Markdown
        ) {
            return Err(
                Error::usage("`message report` has no machine-readable output").hint(format!(
                    "in scripts, use {}",
                    command!("message show ID --payload -o json")
                )),
            );
        }

        let input = self.ids.read_for_lookup(context.console)?;
        let raw = false;
        let payload = PayloadFormatter::new(context, raw)?;
        let redactor = load_redactor(&context.settings)?;

        let mut reports = Vec::new();
        let mut warnings = describe_malformed(&input.malformed);
        let mut viewed = ViewedMessages::default();
        for id in input.ids {
            let with_body = true;
            let messages = find_messages(context, id, with_body).await?.messages;
            if messages.is_empty() {
                warnings.push(other_ids::explain(context, id).await?);
            }

            for message in messages {
                message.mark_viewed(&mut viewed);
                reports.push(render(message, &payload, &redactor));
            }
        }

        viewed
            .record(context, &self.view_reason.action_reason(&context.settings)?)
            .await;
        context.console.print(&reports.join("\n---\n\n"))?;
        for warning in &warnings {
            context.console.warn(warning);
        }

        Ok(lookup_status(
            ExitStatus::Ok,
            !reports.is_empty(),
            !warnings.is_empty(),
        ))
    }
}

/// Reads the full error of a message's newest dead letter, followed by the stack trace that the
/// service stored separately.
pub(super) async fn read_full_error(
    tx: &mut ReadTx<'_>,
    newest: &Incarnation,
) -> Result<Option<String>> {
    let id = newest.letter.dead_letter_id;
    let with_full_errors = true;
    let rows = incarnations::fetch_for_messages(tx, &[id], with_full_errors).await?;
    let is_newest = |row: &Incarnation| row.letter.dead_letter_id == id;
    let Some(row) = rows
        .into_iter()
        .filter_map(DecodedRow::into_read)
        .find(is_newest)
    else {
        return Ok(None);
    };

    let stack = match &row.stack_id {
        Some(stack) => incarnations::fetch_stack(tx, stack).await?,
        None => Vec::new(),
    };

    let Some(mut error) = row.full_error else {
        return Ok(None);
    };
    for frame in stack {
        error.push('\n');
        error.push_str(&frame);
    }
    Ok(Some(error))
}

fn render(message: TracedMessage, payload: &PayloadFormatter, redactor: &Redactor) -> String {
    let trace = &message.trace;
    let error = trace.dead_letters.first().and_then(|newest| {
        message
            .full_error
            .as_deref()
            .or(newest.letter.error_text.as_deref())
    });

    let mut text = String::new();
    for (name, value) in summary_fields(&message, error) {
        let value = markdown::text(&redactor.redact_text(&value));
        let _ = writeln!(text, "- {name}: {value}");
    }
    // The link is not redacted, because a trace id looks like a secret.
    if let Some(url) = &message.trace_url {
        let _ = writeln!(text, "- trace: <{url}>");
    }

    text.push_str(&error_block("Error", error, redactor));
    for row in &trace.work_rows {
        let title = format!("Error ({})", describe_row(row));
        text.push_str(&error_block(&title, row.error.as_deref(), redactor));
    }

    let stored = message.body.map(|body| body.stored).unwrap_or_default();
    text.push_str(&body_blocks(stored, payload));
    text.push_str(&markdown::block(
        "History (UTC)",
        "",
        &format_history(trace, redactor),
    ));
    text
}

/// Builds the list at the top of the report. `error` is the error of the newest dead letter.
fn summary_fields(message: &TracedMessage, error: Option<&str>) -> Vec<(&'static str, String)> {
    let trace = &message.trace;

    let mut fields = vec![("message", trace.message_id.to_string())];
    if let Some(message_type) = trace.message_type() {
        fields.push(("type", message_type.to_owned()));
    }
    fields.push(("service", message.service.clone()));
    if let Some(id) = trace.stream_id() {
        fields.push(("stream", id.to_string()));
    }
    if let Some(id) = trace.event_id()
        && id != trace.message_id
    {
        fields.push(("event", id.to_string()));
    }
    fields.push(("location", trace.locations().join("; ")));

    if let Some(Incarnation { letter, .. }) = trace.dead_letters.first() {
        let time = letter.dead_lettered_at.rfc3339();
        let attempts = counted(letter.attempts, "attempt", "attempts");
        fields.extend([
            ("dead letter", letter.dead_letter_id.to_string()),
            ("dead-lettered", format!("{time} after {attempts}")),
            ("generation", letter.generation.clone()),
            ("reason", letter.failure_reason.to_string()),
        ]);
    }
    if let Some(signature) = error.and_then(signature) {
        fields.push(("error signature", signature.to_string()));
    }
    fields
}

fn error_block(title: &str, error: Option<&str>, redactor: &Redactor) -> String {
    let error = error
        .map(|error| redactor.redact_text(error))
        .unwrap_or_default();
    markdown::block(title, "", &error)
}

fn body_blocks(stored: StoredBody, payload: &PayloadFormatter) -> String {
    let mut text = String::new();
    for (title, document) in [
        ("Body", stored.body),
        ("Metadata", stored.metadata),
        ("Scope", stored.scope),
    ] {
        match payload.to_cell(document) {
            Cell::Json(value) => {
                let pretty = serde_json::to_string_pretty(&value).unwrap_or_default();
                // Keys and numbers can be email addresses and card numbers too.
                text.push_str(&markdown::block(title, "json", &redact_formats(&pretty)));
            }
            Cell::Text(notice) => text.push_str(&markdown::block(title, "", &notice)),
            _ => {}
        }
    }
    text
}

fn format_history(trace: &MessageTrace, redactor: &Redactor) -> String {
    let mut text = String::new();
    for entry in trace.timeline() {
        let time = entry
            .time
            .map_or_else(|| "-".to_owned(), |time| time.rfc3339());
        let detail = redactor.redact_text(&entry.detail);
        let _ = writeln!(text, "{time}  {}: {detail}", entry.label);
    }
    text
}

/// Describes a work row, as in `projection OrderSummary, 23 attempts`.
fn describe_row(row: &WorkRow) -> String {
    let attempts = counted(row.attempts, "attempt", "attempts");
    match &row.perspective_name {
        Some(name) => format!("projection {name}, {attempts}"),
        None => format!("{}, {attempts}", row.table.name()),
    }
}
