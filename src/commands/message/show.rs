//! `whizbang message show`: a message wherever it is, as one timeline.

use clap::Args;
use uuid::Uuid;

use super::report::whole_error;
use crate::base::instant::Instant;
use crate::changes::verbs::replay::outlooks;
use crate::domain::correlation::Correlation;
use crate::domain::tables::WorkTable;
use crate::domain::trace::{Entry, MessageTrace};
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Column, Field, InService, Kind, Rows, Shape, Summary, short_type,
};
use crate::reporting::other_ids;
use crate::reporting::payload::{Payload, PayloadFlags};
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::messages::bodies::StoredBody;
use crate::store::service::messages::{self, FoundBody, journey};
use crate::store::service::streams::{self, delays};

/// The most messages shown for one operation.
const OF_OPERATION: usize = 50;

#[derive(Args, Clone, Debug)]
pub struct Show {
    /// Message, dead letter, event or operation ids; `-` reads them from standard input, one per
    /// line
    #[command(flatten)]
    pub(super) ids: IdArgs,
    #[command(flatten)]
    pub(super) payload: PayloadFlags,
}

/// What one service knows about a message.
pub(super) struct TracedMessage {
    pub service: String,
    dead_letter_home: String,
    pub trace: MessageTrace,
    pub body: Option<FoundBody>,
    /// The full error of the newest dead letter. It is fetched only along with the body.
    pub whole_error: Option<String>,
    pub trace_url: Option<String>,
    /// Reasons for waiting that the message's own rows do not show.
    held_up: Vec<String>,
}

impl Show {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let named = self.ids.read(context.console)?;
        let payload = self.payload.wanted(context)?;
        let mut rows = Vec::new();
        let mut warnings = Vec::new();
        let mut next = None;
        let mut open_letter = None;
        let mut seen = ViewedMessages::default();
        let mut unknown: Vec<String> = named
            .malformed
            .iter()
            .map(|word| format!("'{word}' is not a valid id"))
            .collect();

        for id in named.ids {
            let (mut found, attempts) = find(context, id, payload.is_some()).await?;
            if found.is_empty() {
                for message in of_operation(context, id).await? {
                    found.extend(find(context, message, payload.is_some()).await?.0);
                }
            }

            if found.is_empty() {
                match other_ids::sentences(context, &[id]).await?.remove(&id) {
                    Some(other) => unknown.push(other),
                    // All we know is that somebody tried to change it.
                    None if !attempts.is_empty() => found = attempts,
                    None => unknown.push(other_ids::nothing_known(id)),
                }
            }

            context.adopt_server_clock();
            for found in found {
                let notes = found
                    .trace
                    .unread()
                    .chain(&found.trace.not_searched)
                    .chain(&found.held_up);
                warnings.extend(notes.cloned());
                next = found.trace.next_command(&found.service);
                open_letter = found
                    .trace
                    .open_dead_letter()
                    .map(|letter| (found.service.clone(), letter));
                found.mark_seen(&mut seen);

                let TracedMessage {
                    service,
                    trace,
                    body,
                    trace_url,
                    ..
                } = found;

                let details = MessageDetails {
                    trace,
                    body,
                    trace_url,
                    payload: payload.clone(),
                    now: context.now(),
                };

                rows.push(InService::new(service, details));
            }
        }

        let any_known = !rows.is_empty();
        let next = match (next, open_letter) {
            _ if rows.len() != 1 => None,
            (None, Some(letter)) if context.console.layout().is_for_people() => {
                suggest_replay(context, letter).await?
            }
            (next, _) => next,
        };

        seen.record(context, &self.payload.look.why(&context.settings))
            .await;
        let status = context.emit(&KIND, &rows, &Summary::new())?;
        warnings.dedup();
        warnings
            .iter()
            .for_each(|warning| context.console.note(warning));
        unknown
            .iter()
            .for_each(|warning| context.console.warn(warning));
        next.iter().for_each(|next| context.console.note(next));

        Ok(status_of_shown(status, any_known, !unknown.is_empty()))
    }
}

/// Suggests the replay that would work for a dead letter of a service, or says why none would.
async fn suggest_replay(
    context: &mut Context<'_>,
    (service, id): (String, Uuid),
) -> Result<Option<String>> {
    let mut outlooks = outlooks(
        &mut context.store,
        &context.settings,
        &[(service.clone(), id)],
    )
    .await?;
    let Some(outlook) = outlooks.remove(&id) else {
        return Ok(None);
    };

    Ok(Some(match outlook.flags.as_deref() {
        Some([]) => {
            format!(
                "next: {} returns it to its original queue",
                command!("replay {id}").of(service.as_str())
            )
        }
        Some(flags) => {
            let replay = command!("replay {id} {}", flags.join(" ")).of(service.as_str());
            format!(
                "next: {replay} replays it despite this risk: {}",
                outlook.why
            )
        }
        None => outlook.sentence(),
    }))
}

impl TracedMessage {
    /// Adds the message to the audit log entry for this view, if its body was fetched.
    pub(super) fn mark_seen(&self, seen: &mut ViewedMessages) {
        if self.body.is_some() {
            let letters = self.trace.dead.iter().map(|row| row.letter.dead_letter_id);
            seen.add(
                &self.service,
                std::iter::once(self.trace.message_id).chain(letters),
            );
        }
    }
}

/// Looks for a message in each service.
///
/// The first list has the services that know the message, the second those where only our
/// operations mention it.
pub(super) async fn find(
    context: &mut Context<'_>,
    id: Uuid,
    with_body: bool,
) -> Result<(Vec<TracedMessage>, Vec<TracedMessage>)> {
    let template = context.settings.trace_url.as_ref();
    let found = context
        .store
        .read_each(async |tx| {
            let trace = messages::trace(tx, id).await?;
            let trace_url = match template.filter(|_| trace.found()) {
                Some(template) => {
                    Correlation::link(&template.value, &journey::correlations(tx, &trace).await?)
                }
                None => None,
            };

            let body = if with_body {
                messages::body(tx, &trace).await?
            } else {
                None
            };
            let whole_error = match trace.dead.first().filter(|_| with_body) {
                Some(newest) => whole_error(tx, newest).await?,
                None => None,
            };
            let service = tx.capabilities().service.clone();
            let held_up = held_up(tx, &trace, &service).await?;
            let dead_letter_home = tx.capabilities().dead_letter_home().to_owned();

            Ok(TracedMessage {
                service,
                dead_letter_home,
                trace,
                body,
                whole_error,
                trace_url,
                held_up,
            })
        })
        .await?;

    let (mut found, mut attempts): (Vec<TracedMessage>, Vec<TracedMessage>) =
        found.into_iter().partition(|found| found.trace.found());
    attempts.retain(|found| !found.trace.operations.is_empty());

    // A shared dead letter does not show that the message belongs to a service, so it is not
    // repeated for each.
    let known = found.iter().any(|found| found.trace.beyond_dead_letters());
    let mut shared = known;
    found.retain_mut(|found| {
        if found.trace.beyond_dead_letters() || found.dead_letter_home == found.service {
            return true;
        }
        found.service.clone_from(&found.dead_letter_home);
        !std::mem::replace(&mut shared, true)
    });

    Ok((found, attempts))
}

/// What keeps the message waiting although its own rows do not show it.
async fn held_up(tx: &mut ReadTx<'_>, trace: &MessageTrace, service: &str) -> Result<Vec<String>> {
    let waiting: Vec<&WorkRow> = trace
        .work
        .iter()
        .filter(|row| row.processed_at.is_none())
        .collect();
    let in_inbox = waiting.iter().any(|row| row.table == WorkTable::Inbox);
    let grouped = waiting.iter().any(|row| row.coalesce_group.is_some());
    if waiting.is_empty() || !(in_inbox || grouped || delays::are_possible(tx).await?) {
        return Ok(Vec::new());
    }

    let around = streams::circumstances(tx).await?;
    let mut notes = Vec::new();
    if in_inbox {
        notes.extend(around.starved(Some(service)));
    }

    let claims_stopped =
        !around.idle_instances.is_empty() || around.partition_map_valid == Some(false);
    if grouped
        || claims_stopped
        || around.unstamped.first.is_some()
        || !around.partitions.is_empty()
    {
        let ids: Vec<Uuid> = waiting.iter().map(|row| row.message_id).collect();
        let rows = streams::surrounded(tx, &ids, None).await?;
        notes.extend(
            rows.into_iter()
                .filter_map(|(_, row)| around.held_up(&row.read()?)),
        );
    }

    Ok(notes)
}

/// The messages behind an id that names one of our operations, or a deleted dead letter that is in
/// the audit log.
pub async fn of_operation(context: &mut Context<'_>, id: Uuid) -> Result<Vec<Uuid>> {
    let found = context
        .store
        .read_each(async |tx| messages::of_operation(tx, id, OF_OPERATION as i64 + 1).await)
        .await?;
    let mut messages: Vec<Uuid> = Vec::new();
    for message in found.into_iter().flatten() {
        if !messages.contains(&message) {
            messages.push(message);
        }
    }

    if messages.len() > OF_OPERATION {
        messages.truncate(OF_OPERATION);
        context.console.warn(&format!(
            "showing only {OF_OPERATION} of the operation's messages; to report on every message \
             it changed, run {} | {}",
            command!("audit show {id} --message-ids").line(),
            command!("message report -").line()
        ));
    }

    Ok(messages)
}

pub struct MessageDetails {
    trace: MessageTrace,
    body: Option<FoundBody>,
    trace_url: Option<String>,
    payload: Option<Payload>,
    now: Instant,
}

impl MessageDetails {
    fn summary(&self) -> String {
        let name = self.trace.message_type();
        format!(
            "{}: {}",
            name.map_or("Message", short_type),
            self.trace.places().join("; ")
        )
    }

    /// One part of the stored message, redacted unless `--raw` was given.
    fn stored_cell(&self, part: fn(&StoredBody) -> &Option<String>) -> Cell {
        match (&self.payload, &self.body) {
            (Some(payload), Some(body)) => payload.cell(part(&body.stored).clone()),
            _ => Cell::None,
        }
    }
}

const WORK_ROWS: &[Field<WorkRow>] = &[
    Column::new("table", "outbox, inbox or perspective").shows(|row| row.table.to_string().into()),
    Column::new(
        "message_id",
        "the row (event_work_id of a perspective event)",
    )
    .wide()
    .shows(|row| row.message_id.into()),
    Column::new("perspective_name", "the projection")
        .shows(|row| row.perspective_name.clone().into()),
    Column::new("status", "status bits").shows(|row| row.status.names().into()),
    Column::new("attempts", "number of times it has been claimed")
        .right()
        .shows(|row| row.attempts.into()),
    Column::new(
        "failures",
        "reported failures of a projection, if the service counts them",
    )
    .right()
    .shows(|row| row.failures.into()),
    Column::new("failure_reason", "the latest failure reason")
        .shows(|row| row.failure_reason.map(|reason| reason.to_string()).into()),
    Column::new(
        "scheduled_for",
        "earliest time it can run; infinity means parked",
    )
    .ahead()
    .shows(|row| row.scheduled_for.into()),
    Column::new("instance_id", "the instance that holds the lease")
        .wide()
        .shows(|row| row.instance_id.into()),
    Column::new("lease_expiry", "when the lease expires")
        .ahead()
        .shows(|row| row.lease_expiry.into()),
    Column::new("partition_number", "its partition")
        .wide()
        .right()
        .shows(|row| row.partition_number.into()),
    Column::new("coalesce_group", "the coalesce group it is waiting for")
        .wide()
        .shows(|row| row.coalesce_group.clone().into()),
    Column::new("at_most_once", "the at-most-once schedule it belongs to")
        .wide()
        .shows(|row| row.at_most_once.clone().into()),
    Column::new("error", "the latest error, truncated to 4,000 characters")
        .shows(|row| row.error.clone().into()),
];

const TIMELINE: &[Field<Entry>] = &[
    Column::new("time", "the time; infinity if it waits indefinitely")
        .shows(|entry| entry.time.into()),
    Column::new("what", "what happened or is scheduled to happen").shows(|entry| entry.what.into()),
    Column::new(
        "id",
        "the related dead letter, operation, instance, event or row",
    )
    .shows(|entry| entry.id.into()),
    Column::new("detail", "additional details")
        .whole()
        .shows(|entry| entry.detail.clone().into()),
];

pub static KIND: Kind<InService<MessageDetails>> = Kind {
    name: "message",
    version: 1,
    doc: "One message and its status in one service",
    columns: &[
        InService::SERVICE,
        Column::new("summary", "its type and where it is now")
            .drawn()
            .headline()
            .shows(|message| message.summary().into()),
        Column::new(
            "message_id",
            "the message (event_work_id of a perspective event)",
        )
        .shows(|message| message.trace.message_id.into()),
        Column::new("message_type", "message type")
            .shows(|message| message.trace.message_type().into()),
        Column::new("stream_id", "its stream").shows(|message| message.trace.stream_id().into()),
        Column::new("event_id", "the event that a perspective event refers to").shows(|message| {
            message
                .trace
                .event_id()
                .filter(|event| *event != message.trace.message_id)
                .into()
        }),
        Column::new("now", "description of where it is now")
            .wide()
            .shows(|message| message.trace.places().join("; ").into()),
        Column::new("next", "description of what happens to it next")
            .lead()
            .labelled("What's next")
            .shows(|message| {
                message
                    .trace
                    .next(message.now, &message.service)
                    .join("; ")
                    .into()
            }),
        Column::new(
            "trace_url",
            "link to its trace; null without `trace_url` in the profile, or without a trace id",
        )
        .labelled("Trace")
        .shows(|message| message.trace_url.clone().into()),
        Column::nested(
            "work_rows",
            "its work rows, including projection rows if it is an event",
            &WORK_ROWS,
        )
        .shows(|message| Rows::of(WORK_ROWS, &message.trace.work).into()),
        Column::nested(
            "timeline",
            "what happened and what is planned, oldest first",
            &TIMELINE,
        )
        .shows(|message| Rows::of(TIMELINE, message.trace.timeline()).into()),
        Column::new(
            "body_from",
            "where the body was found; only with --payload or --raw",
        )
        .shows(|message| message.body.as_ref().map(|body| body.place).into()),
        Column::new(
            "body",
            "the body; only with --payload (redacted) or --raw (as stored)",
        )
        .shows(|message| message.stored_cell(|stored| &stored.body)),
        Column::new("metadata", "its metadata; only with --payload or --raw")
            .shows(|message| message.stored_cell(|stored| &stored.metadata)),
        Column::new(
            "scope",
            "its tenant and user scope; only with --payload or --raw",
        )
        .shows(|message| message.stored_cell(|stored| &stored.scope)),
    ],
    id: "message_id",
    shape: Shape::Record,
    summary: &[],
};
