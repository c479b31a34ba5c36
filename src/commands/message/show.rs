//! `whizbang message show`: shows where a message is, with a timeline of what happened to it.

use std::collections::BTreeMap;

use clap::Args;
use uuid::Uuid;

use super::report::read_full_error;
use super::screen;
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::domain::change::ChangeAction;
use crate::domain::correlation::Correlation;
use crate::domain::diagnosis::LaneAction;
use crate::domain::filter::MessageFilter;
use crate::domain::redact::RawErrors;
use crate::domain::tables::WorkTable;
use crate::domain::trace::{MessageTrace, StoredEvent, TimelineEntry};
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::{IdArgs, lookup_status};
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, ColumnLookup, Field, InService, NestedRows, NextStep, PayloadSource, ReportKind,
    ReportShape, Screen, Summary, fields, short_type,
};
use crate::reporting::answer::show_answer;
use crate::reporting::error_cells::field_text;
use crate::reporting::lanes::{fetch_lane_of, to_next_step};
use crate::reporting::other_ids;
use crate::reporting::payload::{PayloadArgs, PayloadFormatter};
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::damage;
use crate::store::service::messages::bodies::StoredBody;
use crate::store::service::messages::{self, FoundBody, journey, stored_events};
use crate::store::service::streams::{self, delays};
use crate::store::service::work_rows::parks;

/// The maximum number of messages shown for one operation.
const MAX_PER_OPERATION: usize = 50;

#[derive(Args, Clone, Debug)]
pub struct MessageShowArgs {
    /// Message, dead letter, event or operation ids; `-` reads them from standard input, one per
    /// line
    #[command(flatten)]
    pub(super) ids: IdArgs,
    #[command(flatten)]
    pub(super) payload: PayloadArgs,
}

/// A message and its history, as read from one service.
pub(super) struct TracedMessage {
    pub service: String,
    dead_letter_home: String,
    pub trace: MessageTrace,
    pub body: Option<FoundBody>,
    /// The full error of the newest dead letter. It is fetched only along with the body.
    pub full_error: Option<String>,
    pub trace_url: Option<String>,
    /// What the message's own rows don't show, such as the reason why it waits.
    remarks: Vec<String>,
}

impl MessageShowArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let input = self.ids.read_for_lookup(context.console)?;
        let payload = self.payload.formatter(context)?;
        let _raw_errors = self.payload.raw.then(RawErrors::show);

        let columns = context.console.layout().select_columns(&KIND)?;
        let mut events = BTreeMap::new();
        if !context.console.layout().shows_screen()
            && !columns.needs(HISTORY)
            && !context.console.layout().names_column("dead_letter_id")
            && !context.store.scope().covers_several()
            && payload.is_none()
        {
            let read = async |tx: &mut ReadTx<'_>| read_events_alone(tx, &input.ids).await;
            events = context.store.read(read).await?;
        }

        let mut warnings = describe_malformed(&input.malformed);
        let mut rows = Vec::new();
        let mut notes = Vec::new();
        let mut viewed = ViewedMessages::default();
        for id in input.ids {
            let MessageSearch {
                mut messages,
                audit_only,
            } = match events.remove(&id) {
                Some(event) => MessageSearch {
                    messages: vec![event],
                    audit_only: Vec::new(),
                },
                None => find_messages(context, id, payload.is_some()).await?,
            };
            if messages.is_empty() {
                match other_ids::explain_all(context, &[id]).await?.remove(&id) {
                    Some(other) => warnings.push(other),
                    None if !audit_only.is_empty() => messages = audit_only,
                    None => warnings.push(other_ids::not_found_message(id)),
                }
            }

            context.update_layout();
            for message in messages {
                notes.extend(message.notes().map(|note| as_sentence(note)));
                screen::abbreviate_ids(context.console, &message.trace);
                message.mark_viewed(&mut viewed);
                rows.push(message.into_row(payload.clone(), context.now()));
            }
        }
        notes.dedup();

        let steps = match rows.as_slice() {
            [only] => match find_decisions(context, only).await {
                Some(decisions) => decisions,
                None => screen::next_steps(only),
            },
            _ => Vec::new(),
        };

        viewed
            .record(
                context,
                &self.payload.view_reason.action_reason(&context.settings)?,
            )
            .await;
        let status = show_answer(context, &KIND, &rows, &Summary::new(), steps, |layout| {
            let mut all = Screen::default();
            for message in &rows {
                all.gap().append(screen::draw(message, layout));
            }
            all
        })?;

        for note in &notes {
            context.console.note(note);
        }
        for warning in &warnings {
            context.console.warn(warning);
        }

        Ok(lookup_status(
            status,
            !rows.is_empty(),
            !warnings.is_empty(),
        ))
    }
}

/// The decisions about a message that must run only once. `stream blocked` sends people here before
/// those, so a link back to it would be a circle.
async fn find_decisions(
    context: &mut Context<'_>,
    message: &InService<MessageDetails>,
) -> Option<Vec<NextStep>> {
    let mut rows = message.trace.work_rows.iter();
    let row = rows.find(|row| row.at_most_once_schedule.is_some())?;
    let rules = MessageFilter::default();
    let reader = context.reader();
    let read = async |tx: &mut ReadTx<'_>| fetch_lane_of(tx, row, &rules, &reader).await;
    let lane = context
        .store
        .read_service(&message.service, read)
        .await
        .ok()??;

    let (first, decisions) = lane.advice.steps.split_first()?;
    (first.action == LaneAction::Inspect).then(|| decisions.iter().map(to_next_step).collect())
}

/// Reads stored events without their histories, which take several queries for each.
async fn read_events_alone(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, TracedMessage>> {
    let events = stored_events::fetch(tx, ids).await?;
    let to_entry = |event: StoredEvent| {
        let id = event.event_id;
        let message = TracedMessage {
            service: tx.capabilities().service.clone(),
            dead_letter_home: tx.capabilities().dead_letter_schema().to_owned(),
            trace: MessageTrace {
                event: Some(event),
                ..MessageTrace::new(id, tx.rules())
            },
            body: None,
            full_error: None,
            trace_url: None,
            remarks: Vec::new(),
        };
        (id, message)
    };
    Ok(events.into_iter().map(to_entry).collect())
}

/// The warnings for arguments that are not ids.
pub(super) fn describe_malformed(words: &[String]) -> Vec<String> {
    words
        .iter()
        .map(|word| format!("'{word}' is not a valid id"))
        .collect()
}

impl TracedMessage {
    async fn read(
        tx: &mut ReadTx<'_>,
        id: Uuid,
        with_body: bool,
        url_template: Option<&str>,
    ) -> Result<Self> {
        let trace = messages::trace(tx, id).await?;
        let trace_url = match url_template {
            Some(template) if trace.is_found() => {
                Correlation::format_url(template, &journey::fetch_correlations(tx, &trace).await?)
            }
            _ => None,
        };

        let body = if with_body {
            messages::fetch_body(tx, &trace).await?
        } else {
            None
        };
        let full_error = match trace.dead_letters.first() {
            Some(newest) if with_body => read_full_error(tx, newest).await?,
            _ => None,
        };

        let service = tx.capabilities().service.clone();
        let mut remarks = describe_lost_parks(tx, &trace).await?;
        remarks.extend(read_indirect_delays(tx, &trace, &service).await?);
        if was_damaged(tx, &trace).await? {
            remarks.push(damage::WAS_DAMAGED.to_owned());
        }

        Ok(Self {
            service,
            dead_letter_home: tx.capabilities().dead_letter_schema().to_owned(),
            trace,
            body,
            full_error,
            trace_url,
            remarks,
        })
    }

    /// Adds the message to the audit log entry for this view, if its body was fetched.
    pub(super) fn mark_viewed(&self, viewed: &mut ViewedMessages) {
        if self.body.is_some() {
            let dead_letter_ids = self
                .trace
                .dead_letters
                .iter()
                .map(|row| row.letter.dead_letter_id);
            viewed.add(
                &self.service,
                std::iter::once(self.trace.message_id).chain(dead_letter_ids),
            );
        }
    }

    fn notes(&self) -> impl Iterator<Item = &String> {
        self.trace
            .read_errors()
            .chain(&self.trace.not_searched)
            .chain(&self.remarks)
    }

    fn into_row(
        self,
        payload: Option<PayloadFormatter>,
        now: Instant,
    ) -> InService<MessageDetails> {
        let details = MessageDetails {
            trace: self.trace,
            body: self.body,
            trace_url: self.trace_url,
            payload,
            now,
        };
        InService::new(self.service, details)
    }
}

/// The result of looking for an id in each service.
pub(super) struct MessageSearch {
    pub messages: Vec<TracedMessage>,
    /// Traces that have only audit log entries, such as a failed attempt to change the id.
    audit_only: Vec<TracedMessage>,
}

/// Looks for the message with this id, or else for the messages of the operation with this id.
pub(super) async fn find_messages(
    context: &mut Context<'_>,
    id: Uuid,
    with_body: bool,
) -> Result<MessageSearch> {
    let mut search = find_message(context, id, with_body).await?;
    if search.messages.is_empty() {
        for message_id in fetch_operation_message_ids(context, id).await? {
            let message_search = find_message(context, message_id, with_body).await?;
            search.messages.extend(message_search.messages);
        }
    }
    Ok(search)
}

async fn find_message(
    context: &mut Context<'_>,
    id: Uuid,
    with_body: bool,
) -> Result<MessageSearch> {
    let url_template = context
        .settings
        .trace_url
        .as_ref()
        .map(|setting| setting.value.as_str());
    let traced = context
        .store
        .read_each(async |tx| TracedMessage::read(tx, id, with_body, url_template).await)
        .await?;

    let (mut messages, mut audit_only): (Vec<_>, Vec<_>) = traced
        .into_iter()
        .partition(|message| message.trace.is_found());
    audit_only.retain(|message| !message.trace.operations.is_empty());

    // Every service that shares a dead-letter table finds the same dead letter. Show it only once,
    // under the shared schema, unless a service has other rows for the message.
    let mut is_shown = messages
        .iter()
        .any(|message| message.trace.has_more_than_dead_letters());
    messages.retain_mut(|message| {
        if message.trace.has_more_than_dead_letters() || message.dead_letter_home == message.service
        {
            return true;
        }
        if is_shown {
            return false;
        }
        message.service.clone_from(&message.dead_letter_home);
        is_shown = true;
        true
    });

    Ok(MessageSearch {
        messages,
        audit_only,
    })
}

/// Finds service-wide conditions that delay the message but are not visible in its own rows.
async fn read_indirect_delays(
    tx: &mut ReadTx<'_>,
    trace: &MessageTrace,
    service: &str,
) -> Result<Vec<String>> {
    let waiting: Vec<&WorkRow> = trace
        .work_rows
        .iter()
        .filter(|row| row.processed_at.is_none())
        .collect();
    let in_inbox = waiting.iter().any(|row| row.table == WorkTable::Inbox);
    let is_grouped = waiting.iter().any(|row| row.coalesce_group.is_some());
    let is_being_sent = waiting
        .iter()
        .any(|row| row.table == WorkTable::Outbox && row.instance_id.is_some());
    let may_be_delayed = in_inbox || is_grouped || is_being_sent;
    if waiting.is_empty() || !(may_be_delayed || delays::are_possible(tx).await?) {
        return Ok(Vec::new());
    }

    let mut circumstances = streams::fetch_circumstances(tx).await?;
    if is_being_sent {
        delays::try_to_look_for_outage(tx, &mut circumstances).await?;
    }

    let mut notes = Vec::new();
    if in_inbox {
        notes.extend(circumstances.starved_inbox_note(Some(service)));
    }

    let claims_stopped = !circumstances.idle_instances.is_empty()
        || circumstances.partition_map_valid == Some(false);
    if is_grouped
        || claims_stopped
        || circumstances.broker_outage.is_some()
        || circumstances.unstamped.first.is_some()
        || !circumstances.partitions.is_empty()
    {
        let ids: Vec<Uuid> = waiting.iter().map(|row| row.message_id).collect();
        let rows = streams::fetch_rows_with_context(tx, &ids, None).await?;
        notes.extend(
            rows.into_iter()
                .filter_map(|(_, row)| circumstances.explain_hidden_wait(&row.into_read()?)),
        );
    }

    Ok(notes)
}

/// Whether the service damaged the message when it retried its newest dead letter.
async fn was_damaged(tx: &mut ReadTx<'_>, trace: &MessageTrace) -> Result<bool> {
    let Some(newest) = trace.dead_letters.first() else {
        return Ok(false);
    };
    let damaged = damage::find_retried_by_service(tx, &[newest.letter.dead_letter_id]).await?;
    Ok(!damaged.is_empty())
}

/// Describes the parks of the message that should still last, but don't.
async fn describe_lost_parks(tx: &mut ReadTx<'_>, trace: &MessageTrace) -> Result<Vec<String>> {
    if !trace
        .operations
        .iter()
        .any(|item| item.action.is(ChangeAction::Park))
    {
        return Ok(Vec::new());
    }

    let mut ids = vec![trace.message_id];
    ids.extend(trace.work_rows.iter().map(|row| row.message_id));
    let mut descriptions = Vec::new();
    for park in parks::fetch_latest(tx, &ids).await? {
        let row = trace.work_rows.iter().find(|row| park.is_about(row));
        let is_unreadable = row.is_none() && trace.read_errors().next().is_some();
        if !is_unreadable && park.was_lost(row, tx.now()) {
            descriptions.push(park.to_parked_by().describe_loss(park.message_id, tx.now()));
        }
    }
    Ok(descriptions)
}

/// Fetches the message ids that the audit log has for an operation or a deleted dead letter.
pub async fn fetch_operation_message_ids(context: &mut Context<'_>, id: Uuid) -> Result<Vec<Uuid>> {
    let per_service = context
        .store
        .read_each(async |tx| {
            messages::find_ids_in_audit_log(tx, id, MAX_PER_OPERATION as i64 + 1).await
        })
        .await?;

    let mut message_ids: Vec<Uuid> = Vec::new();
    for message_id in per_service.into_iter().flatten() {
        if !message_ids.contains(&message_id) {
            message_ids.push(message_id);
        }
    }

    if message_ids.len() > MAX_PER_OPERATION {
        message_ids.truncate(MAX_PER_OPERATION);
        context.console.warn(&format!(
            "showing only {MAX_PER_OPERATION} of the operation's messages; to report on every \
             message it changed, run {} | {}",
            command!("audit show {id} --message-ids").line(),
            command!("message report -").line()
        ));
    }

    Ok(message_ids)
}

pub struct MessageDetails {
    pub(super) trace: MessageTrace,
    pub(super) body: Option<FoundBody>,
    pub(super) trace_url: Option<String>,
    payload: Option<PayloadFormatter>,
    pub(super) now: Instant,
}

impl MessageDetails {
    fn summary(&self) -> String {
        let name = self.trace.message_type();
        format!(
            "{}: {}",
            short_type(name.unwrap_or("Message")),
            self.trace.locations().join("; ")
        )
    }

    /// Returns the id of the underlying event, if it differs from the message id.
    pub(super) fn event_id(&self) -> Option<Uuid> {
        self.trace
            .event_id()
            .filter(|id| *id != self.trace.message_id)
    }

    /// One part of the stored message, redacted unless `--raw` was given.
    pub(super) fn stored_cell(&self, part: fn(&StoredBody) -> &Option<String>) -> Cell {
        match (&self.payload, &self.body) {
            (Some(payload), Some(body)) => payload.to_cell(part(&body.stored).clone()),
            _ => Cell::None,
        }
    }
}

const WORK_ROW_COLUMNS: &[Field<WorkRow>] = &fields!(|row| {
    /// outbox, inbox or perspective
    table: row.table.to_string(),
    /// the row (event_work_id of a perspective event)
    [wide_only] message_id,
    /// the projection
    perspective_name,
    /// status bits
    status: row.status.names(),
    /// number of times it has been claimed
    attempts,
    /// reported failures of a projection, if the service counts them
    failures,
    /// the latest failure reason
    failure_reason: row.failure_reason.map(|reason| reason.to_string()),
    /// earliest time it can run; infinity means parked
    [future_time] scheduled_for,
    /// the instance that holds the lease
    [wide_only] instance_id,
    /// when the lease expires
    [future_time] lease_expiry,
    /// its partition
    [wide_only] partition_number,
    /// the coalesce group it is waiting for
    [wide_only] coalesce_group,
    /// the at-most-once schedule it belongs to
    [wide_only] at_most_once: row.at_most_once_schedule,
    /// the latest error, truncated to 4,000 characters
    error: row.error.as_deref().map(field_text),
});

const TIMELINE_COLUMNS: &[Field<TimelineEntry>] = &fields!(|entry| {
    /// the time; infinity if it waits indefinitely
    time,
    /// what happened or is scheduled to happen
    what: entry.label,
    /// the related dead letter, operation, instance, event or row
    id,
    /// additional details
    [no_truncate] detail,
});

const HISTORY: ColumnLookup = ColumnLookup::MessageHistory;

pub static KIND: ReportKind<InService<MessageDetails>> = ReportKind {
    name: "message",
    version: 1,
    doc: "One message and its status in one service",
    columns: &fields!(|message| {
        InService::SERVICE,
        /// its type and where it is now
        [table_only, headline, requires_lookup(HISTORY)] summary: message.summary(),
        /// the message (event_work_id of a perspective event)
        [locates_payload(PayloadSource::Service)] message_id: message.trace.message_id,
        /// its newest dead letter
        [wide_only, locates_payload(PayloadSource::Service)]
        dead_letter_id: message.trace.dead_letters.first().map(|it| it.letter.dead_letter_id),
        /// message type
        message_type: message.trace.message_type(),
        /// its stream
        stream_id: message.trace.stream_id(),
        /// the event that a perspective event refers to
        event_id: message.event_id(),
        /// description of where it is now
        [wide_only, requires_lookup(HISTORY)] now: message.trace.locations().join("; "),
        /// description of what happens to it next
        [leading, with_label("What's next"), requires_lookup(HISTORY)]
        next: message.trace.describe_outlook(message.now, &message.service),
        /// link to its trace; null without `trace_url` in the profile, or without a trace id
        [with_label("Trace"), requires_lookup(HISTORY)] trace_url,
        /// its work rows, including projection rows if it is an event
        [rows_of(&WORK_ROW_COLUMNS), requires_lookup(HISTORY)]
        work_rows: NestedRows::new(WORK_ROW_COLUMNS, &message.trace.work_rows),
        /// what happened and what is planned, oldest first
        [rows_of(&TIMELINE_COLUMNS), requires_lookup(HISTORY)]
        timeline: NestedRows::new(TIMELINE_COLUMNS, message.trace.timeline()),
        /// where the body was found; only with --payload or --raw
        body_from: message.body.as_ref().map(|body| body.place),
        /// the body; only with --payload (redacted) or --raw (as stored)
        body: message.stored_cell(|stored| &stored.body),
        /// its metadata; only with --payload or --raw
        metadata: message.stored_cell(|stored| &stored.metadata),
        /// its tenant and user scope; only with --payload or --raw
        scope: message.stored_cell(|stored| &stored.scope),
    }),
    id: "message_id",
    shape: ReportShape::Record,
    summary: &[],
};
