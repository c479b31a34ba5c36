//! `whizbang message report`: everything a developer needs to know about a message, as text to
//! paste into a ticket.

use std::fmt::Write;

use clap::Args;
use uuid::Uuid;

use super::show::{TracedMessage, find, of_operation};
use crate::base::text::counted;
use crate::domain::incarnation::Incarnation;
use crate::domain::redact::{Redactor, redact_formats};
use crate::domain::signature::signature;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::output::format::{Cell, Format, markdown};
use crate::reporting::other_ids;
use crate::reporting::payload::{Payload, redactor};
use crate::reporting::view_log::{LookFlags, ViewedMessages};
use crate::session::context::Context;
use crate::store::service::dead_letters::incarnations;
use crate::store::{Decoded, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct Report {
    /// Message, dead letter, event or operation ids; `-` reads them from standard input, one per
    /// line
    #[command(flatten)]
    ids: IdArgs,
    #[command(flatten)]
    look: LookFlags,
}

impl Report {
    /// A report on the messages of an operation, recorded with that operation's reason and ticket.
    pub fn of(operation: Uuid, change: &ChangeFlags) -> Self {
        let look = LookFlags {
            reason: change.reason.clone(),
            ticket: change.ticket.clone(),
        };

        Self {
            ids: IdArgs {
                ids: vec![operation.to_string()],
            },
            look,
        }
    }

    /// Prints a report for each message in Markdown, which trackers and chats understand.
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

        let named = self.ids.read(context.console)?;
        let payload = Payload::new(context, false)?;
        let redactor = redactor(&context.settings)?;
        let mut texts = Vec::new();
        let mut unknown = named.malformed;
        let mut seen = ViewedMessages::default();
        for id in named.ids {
            let mut found = find(context, id, true).await?.0;
            if found.is_empty() {
                for message in of_operation(context, id).await? {
                    found.extend(find(context, message, true).await?.0);
                }
            }

            if found.is_empty() {
                let other = other_ids::sentences(context, &[id]).await?.remove(&id);
                unknown.push(other.unwrap_or_else(|| other_ids::nothing_known(id)));
            }

            found.iter().for_each(|found| found.mark_seen(&mut seen));
            texts.extend(
                found
                    .into_iter()
                    .map(|found| text(found, &payload, &redactor)),
            );
        }

        let any_known = !texts.is_empty();
        seen.record(context, &self.look.why(&context.settings))
            .await;
        context.console.print(&texts.join("\n---\n\n"))?;
        unknown
            .iter()
            .for_each(|warning| context.console.warn(warning));

        Ok(status_of_shown(
            ExitStatus::Ok,
            any_known,
            !unknown.is_empty(),
        ))
    }
}

/// The full error of a message's newest dead letter, followed by the stack that the service stored
/// separately.
pub(super) async fn whole_error(
    tx: &mut ReadTx<'_>,
    newest: &Incarnation,
) -> Result<Option<String>> {
    let id = newest.letter.dead_letter_id;
    let found = incarnations::of_messages(tx, &[id], true).await?;
    let own = |row: &Incarnation| row.letter.dead_letter_id == id;
    let Some(row) = found.into_iter().filter_map(Decoded::read).find(own) else {
        return Ok(None);
    };

    let stack = match &row.stack_id {
        Some(stack) => incarnations::stack(tx, stack).await?,
        None => Vec::new(),
    };

    Ok(row.whole_error.map(|error| {
        [error]
            .into_iter()
            .chain(stack)
            .collect::<Vec<_>>()
            .join("\n")
    }))
}

fn text(found: TracedMessage, payload: &Payload, redactor: &Redactor) -> String {
    let TracedMessage {
        service,
        trace,
        body,
        whole_error,
        trace_url,
        ..
    } = found;

    let mut text = String::new();
    let mut fact = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            let _ = writeln!(text, "- {name}: {}", redactor.redact_text(&value));
        }
    };
    fact("message", Some(trace.message_id.to_string()));
    fact("type", trace.message_type().map(str::to_owned));
    fact("service", Some(service));
    fact("stream", trace.stream_id().map(|id| id.to_string()));

    fact(
        "event",
        trace
            .event_id()
            .filter(|id| *id != trace.message_id)
            .map(|id| id.to_string()),
    );

    fact("location", Some(trace.places().join("; ")));
    let newest = trace.dead.first();
    if let Some(Incarnation { letter, .. }) = newest {
        fact("dead letter", Some(letter.dead_letter_id.to_string()));
        fact(
            "dead-lettered",
            Some(format!(
                "{} after {}",
                letter.dead_lettered_at.rfc3339(),
                counted(letter.attempts, "attempt", "attempts")
            )),
        );

        fact("service build", Some(letter.generation.clone()));
        fact("reason", Some(letter.failure_reason.to_string()));
    }

    let dead = newest.and_then(|row| whole_error.or_else(|| row.letter.error_text.clone()));
    fact(
        "error signature",
        dead.as_deref()
            .and_then(signature)
            .map(|signature| signature.to_string()),
    );

    // The link is not redacted, because a trace id looks like a secret.
    text.extend(trace_url.map(|url| format!("- trace: <{url}>\n")));
    let redacted = |error: Option<&str>| error.map(|error| redactor.redact_text(error));
    block(&mut text, "Error", "", redacted(dead.as_deref()).as_deref());

    for row in &trace.work {
        block(
            &mut text,
            &format!("Error ({})", place(row)),
            "",
            redacted(row.error.as_deref()).as_deref(),
        );
    }

    let stored = body.map(|body| body.stored).unwrap_or_default();
    for (title, document) in [
        ("Body", stored.body),
        ("Metadata", stored.metadata),
        ("Scope", stored.scope),
    ] {
        match payload.cell(document) {
            Cell::Json(value) => {
                let pretty = serde_json::to_string_pretty(&value).unwrap_or_default();
                // Keys and numbers can be email addresses and card numbers too.
                block(&mut text, title, "json", Some(&redact_formats(&pretty)));
            }
            Cell::Text(notice) => block(&mut text, title, "", Some(&notice)),
            _ => {}
        }
    }

    let history = trace.timeline().into_iter().map(|entry| {
        let time = entry
            .time
            .map_or_else(|| "-".to_owned(), |time| time.rfc3339());
        format!(
            "{time}  {}: {}\n",
            entry.what,
            redactor.redact_text(&entry.detail)
        )
    });

    block(
        &mut text,
        "History (UTC)",
        "",
        Some(&history.collect::<String>()),
    );

    text
}

/// `projection OrderSummary, 23 attempts`.
fn place(row: &WorkRow) -> String {
    let name = row
        .perspective_name
        .as_ref()
        .map(|name| format!("projection {name}"));

    format!(
        "{}, {}",
        name.unwrap_or_else(|| row.table.name().to_owned()),
        counted(row.attempts, "attempt", "attempts")
    )
}

fn block(text: &mut String, title: &str, language: &str, content: Option<&str>) {
    text.push_str(&markdown::block(
        title,
        language,
        content.unwrap_or_default(),
    ));
}
