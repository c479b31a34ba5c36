//! `whizbang stream show`: lists a stream's messages and dead letters in order.

use std::collections::BTreeSet;

use clap::Args;
use uuid::Uuid;

use super::wait_cell::wait_cell;
use crate::base::cursor::CursorKey;
use crate::base::ids::{IdSpace, parse_uuid};
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::base::text::counted;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::{DeadLetterStatus, DeadLetterTotals};
use crate::domain::diagnosis::{
    ServiceCircumstances, WaitCause, WaitLabel, diagnose_row, is_blocking,
};
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::with_tenant;
use crate::flags::ids::lookup_status;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, ColumnSelection, Field, InService, PayloadSource, ReportKind, ReportShape, TimedStatus,
    Tone, fields,
};
use crate::reporting::columns::{ERROR, MESSAGE, status_cell};
use crate::reporting::error_cells::{error_cell, first_line_cell};
use crate::reporting::listing::FirstLines;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::message_fields::{
    EVENT_ID, EVENT_TYPE, HEADLINE, MESSAGE_TYPE, PageContents, TENANT, TYPE, headline_cell,
    type_cell,
};
use crate::reporting::other_ids;
use crate::session::context::Context;
use crate::store::Store;
use crate::store::service::messages::contents::MessageContents;
use crate::store::service::streams::{
    self, DiagnosisSubject, EntryContent, EntryKey, StreamTimelineEntry, delays,
};
use crate::store::{DecodedRow, ReadTx};

/// The maximum number of `--where` matches whose streams are looked up.
const MAX_MATCHES: i64 = 1_000;

#[derive(Args, Clone, Debug)]
pub struct StreamShowArgs {
    /// The stream, or a message, event or dead letter in it
    #[arg(
        value_name = "ID",
        value_parser = parse_uuid,
        required_unless_present_any = ["conditions", "tenant"]
    )]
    id: Option<Uuid>,
    /// Only messages with this value in their metadata, scope or body, such as
    /// `payload.OrderNumber=4711`; without ID, show each matching stream in full
    #[arg(long = "where", value_name = "PATH=VALUE")]
    conditions: Vec<WhereClause>,
    /// Only this tenant's messages; without ID, show each matching stream in full
    #[arg(long, value_name = "NAME")]
    tenant: Option<String>,
    #[command(flatten)]
    page: PageArgs,
}

impl StreamShowArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut list = StreamRows {
            id: self.id,
            conditions: with_tenant(self.conditions, self.tenant),
            ..StreamRows::default()
        };
        let status = listing::run(context, &mut list, &self.page).await?;

        if let Some(stream) = &list.first_blocked_stream {
            let id = stream.row;
            context.console.abbreviate(IdSpace::Messages, [id]);
            context.suggest(
                &command!("stream blocked {id}").for_service(stream.service.as_str()),
                "see why it is blocked",
            );
        }
        if let Some(letter) = &list.first_open_letter {
            let id = letter.row;
            context.console.abbreviate(IdSpace::DeadLetters, [id]);
            context.suggest(
                &command!("dlq show {id}").for_service(letter.service.as_str()),
                "look at its first open dead letter",
            );
        }

        if let Some(id) = list.id
            && !list.is_id_known
            && list.conditions.is_empty()
        {
            let explanation = other_ids::explain(context, id).await?;
            context.console.warn(&explanation);
            let any_found = false;
            let any_unknown = true;
            return Ok(lookup_status(status, any_found, any_unknown));
        }
        Ok(status)
    }
}

/// Fetches the first entries of the stream that `id` belongs to.
pub async fn fetch_entries(
    store: &mut Store,
    id: Uuid,
    limit: usize,
) -> Result<FirstLines<ExplainedEntry>> {
    let mut list = StreamRows {
        id: Some(id),
        ..StreamRows::default()
    };
    listing::fetch_first(store, &mut list, limit).await
}

#[derive(Default)]
struct StreamRows {
    id: Option<Uuid>,
    conditions: Vec<WhereClause>,
    notes: BTreeSet<String>,
    /// Whether any service has the id.
    is_id_known: bool,
    /// Whether the id leads to a stream.
    is_stream: bool,
    /// The first stream shown that has a blocking message.
    first_blocked_stream: Option<InService<Uuid>>,
    first_open_letter: Option<InService<Uuid>>,
    /// How many of the messages shown are waiting.
    waiting_count: u64,
    dead_letters: DeadLetterTotals,
    /// Whether the state of any row shown is unknown, so that the totals would be wrong.
    is_any_unknown: bool,
}

/// The entries to list.
#[derive(Default)]
struct StreamSelection {
    streams: Vec<Uuid>,
    /// The messages to show, or `None` to show the streams in full.
    messages: Option<Vec<Uuid>>,
}

impl StreamRows {
    /// Resolves the id and the conditions to the entries to list.
    async fn resolve_selection(&mut self, tx: &mut ReadTx<'_>) -> Result<StreamSelection> {
        let mut stream = None;
        if let Some(id) = self.id {
            let resolved = streams::resolve(tx, id).await?;
            self.is_id_known |= resolved.is_found();

            let DiagnosisSubject::Stream(stream_id) = resolved.subject(id) else {
                let blocked = command!("stream blocked {id}");
                let note = format!("This message has no stream. Run {blocked} to see its status.");
                self.notes.insert(note);
                return Ok(StreamSelection::default());
            };
            if stream_id != id {
                self.notes
                    .insert(format!("This id belongs to stream {stream_id}."));
            }
            self.is_stream = true;
            stream = Some(stream_id);
        }
        if self.conditions.is_empty() {
            return Ok(StreamSelection {
                streams: stream.into_iter().collect(),
                messages: None,
            });
        }

        let matches = streams::find_matching(tx, &self.conditions, stream, MAX_MATCHES).await?;
        if matches.is_truncated {
            self.notes.insert(truncation_note(MAX_MATCHES));
        }

        // Without an id, each matching stream is shown in full.
        let (messages, streams): (Vec<Uuid>, BTreeSet<Uuid>) = matches.messages.into_iter().unzip();
        Ok(StreamSelection {
            streams: streams.into_iter().collect(),
            messages: stream.is_some().then_some(messages),
        })
    }
}

/// Formats the note that `--where` matched more than `limit` messages.
pub(super) fn truncation_note(limit: i64) -> String {
    format!(
        "More than {limit} messages have this value. Only the first {limit} were checked, so some \
         streams may be missing."
    )
}

impl CursorKey for EntryKey {
    fn to_parts(&self) -> Vec<String> {
        let mut parts = vec![
            self.stream_id.to_string(),
            self.table_number.to_string(),
            self.perspective.clone(),
            self.at.to_pg_micros().to_string(),
            self.tiebreaker.to_string(),
            self.dead_letter_id.to_string(),
            self.sequence.to_string(),
        ];
        if !self.place_in_delivery.is_empty() {
            parts.push(self.place_in_delivery.clone());
        }
        parts
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [stream, table, perspective, at, tie, dead_letter, rest @ ..] = parts else {
            return None;
        };
        let (sequence, place_in_delivery) = match rest {
            [sequence] => (sequence, ""),
            [sequence, place] => (sequence, *place),
            _ => return None,
        };

        Some(Self {
            stream_id: parse_uuid(stream).ok()?,
            table_number: table.parse().ok()?,
            perspective: (*perspective).to_owned(),
            at: Instant::from_pg_micros(at.parse().ok()?),
            sequence: sequence.parse().ok()?,
            place_in_delivery: place_in_delivery.to_owned(),
            tiebreaker: parse_uuid(tie).ok()?,
            dead_letter_id: parse_uuid(dead_letter).ok()?,
        })
    }
}

pub struct EntryStatus {
    /// The value of the `state` column, such as `claimable`.
    pub state: String,
    /// `None` if the row is unreadable or gone.
    progress: Option<EntryProgress>,
    /// When the next automatic action on the entry is due.
    pub next_at: Option<Instant>,
    /// Whether it blocks later messages.
    pub blocks: bool,
}

pub fn entry_status(
    entry: &StreamTimelineEntry,
    circumstances: &ServiceCircumstances,
) -> EntryStatus {
    match entry.content.as_ref().and_then(DecodedRow::as_read) {
        Some(EntryContent::Row(facts)) => {
            let cause = diagnose_row(facts, circumstances);
            let next_at = cause.next_change_at();
            let blocks = is_blocking(&facts.row, circumstances);
            let is_in_line = !blocks && entry.earlier_blocker_count > 0 && !cause.is_with_worker();
            let (state, progress) = match cause {
                _ if facts.row.was_refused() => ("refused", EntryProgress::Refused),
                WaitCause::NotBlocked if facts.row.processed_at.is_some() => {
                    ("done", EntryProgress::Done)
                }
                WaitCause::AwaitsStreamHead => ("blocked", EntryProgress::InLine),
                _ if is_in_line => ("blocked", EntryProgress::InLine),
                cause => {
                    let state = match &cause {
                        WaitCause::NotBlocked => "claimable",
                        other => other.name(),
                    };
                    let label = WaitLabel::new(facts, &cause);
                    (state, EntryProgress::Waiting(cause, label))
                }
            };
            EntryStatus {
                state: state.to_owned(),
                progress: Some(progress),
                next_at,
                blocks,
            }
        }
        Some(EntryContent::DeadLetter(dead_letter)) => EntryStatus {
            state: "dead-letter".to_owned(),
            progress: Some(EntryProgress::DeadLetter(dead_letter.status)),
            next_at: dead_letter.next_recovery_at,
            blocks: false,
        },
        None => EntryStatus {
            state: "unknown".to_owned(),
            progress: None,
            next_at: None,
            blocks: false,
        },
    }
}

/// A row of the report.
pub struct ExplainedEntry {
    service: String,
    entry: StreamTimelineEntry,
    status: EntryStatus,
    /// Whether the list may cover several streams, so that each row must name its own.
    names_stream: bool,
    contents: MessageContents,
}

/// The state of an entry as people see it.
enum EntryProgress {
    Done,
    Refused,
    /// The message only waits for an earlier one.
    InLine,
    /// The message waits for a reason of its own.
    Waiting(WaitCause, WaitLabel),
    DeadLetter(DeadLetterStatus),
}

impl ExplainedEntry {
    pub fn progress_cell(&self) -> Cell {
        match (&self.status.progress, self.content()) {
            (Some(EntryProgress::Done), _) => Cell::text("done").toned(Tone::Muted),
            (Some(EntryProgress::Refused), _) => {
                Cell::text("refused, never ran").toned(Tone::Warning)
            }
            (Some(EntryProgress::InLine), _) => Cell::text("blocked"),
            (Some(EntryProgress::Waiting(cause, label)), Some(EntryContent::Row(facts))) => {
                wait_cell(facts, cause, *label)
            }
            (Some(EntryProgress::DeadLetter(status)), _) => status_cell(*status),
            _ => Cell::Absent("gone"),
        }
    }

    /// The queue that holds the entry now.
    fn queue(&self) -> Option<String> {
        self.map_content(
            |work_row| work_row.table.queue_name().to_owned(),
            |_| "dead letter".to_owned(),
        )
    }

    /// The entry's work row or dead letter. This is `None` if it was deleted between two
    /// statements, in which case only its stream is shown.
    pub fn content(&self) -> Option<&EntryContent> {
        self.entry.content.as_ref()?.as_read()
    }

    fn work_row(&self) -> Option<&WorkRow> {
        match self.content()? {
            EntryContent::Row(facts) => Some(&facts.row),
            EntryContent::DeadLetter(_) => None,
        }
    }

    /// Takes a value from the work row or the dead letter, whichever the entry is.
    fn map_content<'a, T>(
        &'a self,
        from_work_row: impl FnOnce(&'a WorkRow) -> T,
        from_dead_letter: impl FnOnce(&'a DeadLetter) -> T,
    ) -> Option<T> {
        Some(match self.content()? {
            EntryContent::Row(facts) => from_work_row(&facts.row),
            EntryContent::DeadLetter(dead_letter) => from_dead_letter(dead_letter),
        })
    }

    fn table(&self) -> Option<String> {
        self.map_content(
            |work_row| work_row.table.name().to_owned(),
            |dead_letter| dead_letter.source_table.short_name().to_owned(),
        )
    }

    fn perspective_name(&self) -> Option<&str> {
        self.map_content(
            |work_row| &work_row.perspective_name,
            |dead_letter| &dead_letter.perspective_name,
        )?
        .as_deref()
    }

    fn message_id(&self) -> Option<Uuid> {
        self.map_content(
            |work_row| work_row.message_id,
            |dead_letter| dead_letter.source_id,
        )
    }

    fn dead_letter_id(&self) -> Option<Uuid> {
        self.map_content(|_| None, |dead_letter| Some(dead_letter.dead_letter_id))?
    }

    fn message_type(&self) -> Option<&str> {
        self.map_content(WorkRow::subject_name, |dead_letter| {
            Some(dead_letter.subject_name())
        })?
    }

    fn attempts(&self) -> Option<i32> {
        self.map_content(
            |work_row| work_row.attempts,
            |dead_letter| dead_letter.attempts,
        )
    }

    fn stored_at(&self) -> Option<Instant> {
        self.map_content(
            |work_row| work_row.created_at,
            |dead_letter| dead_letter.dead_lettered_at,
        )
    }

    fn error(&self) -> Option<&str> {
        self.map_content(
            |work_row| &work_row.error,
            |dead_letter| &dead_letter.error_text,
        )?
        .as_deref()
    }

    fn dead_letter_status(&self) -> Option<DeadLetterStatus> {
        match self.status.progress {
            Some(EntryProgress::DeadLetter(status)) => Some(status),
            _ => None,
        }
    }

    fn state_cell(&self) -> Cell {
        match self.status.state.as_str() {
            "claimable" => TimedStatus {
                word: "claimable",
                label: "can run now",
                at: None,
            }
            .into(),
            state => self.content().map(|_| state).into(),
        }
    }
}

impl listing::PagedList for StreamRows {
    type Row = ExplainedEntry;
    type Line = ExplainedEntry;
    type Key = EntryKey;

    fn kind(&self) -> &'static ReportKind<InService<ExplainedEntry>> {
        &KIND
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<EntryKey>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<ExplainedEntry>> {
        let StreamSelection { streams, messages } = self.resolve_selection(tx).await?;
        if streams.is_empty() {
            return Ok(Vec::new());
        }

        let mut circumstances = streams::fetch_circumstances(tx).await?;
        delays::try_to_look_for_outage(tx, &mut circumstances).await?;
        let after = after.map(|after| (&after.key, after.inclusive));
        let entries =
            streams::fetch_timeline(tx, &streams, messages.as_deref(), after, limit).await?;
        self.is_id_known |= !entries.is_empty();

        let capabilities = tx.capabilities();
        let rows = entries.into_iter().map(|entry| ExplainedEntry {
            service: capabilities.service.clone(),
            status: entry_status(&entry, &circumstances),
            names_stream: self.id.is_none(),
            contents: MessageContents::default(),
            entry,
        });

        let mut rows = Vec::from_iter(rows);
        let letters = rows.iter().filter_map(ExplainedEntry::dead_letter_id);
        let queued = rows
            .iter()
            .filter_map(|row| Some(row.work_row()?.message_id));
        let contents = PageContents::fetch(tx, columns, letters, queued).await?;
        for row in &mut rows {
            if let Some(id) = row.dead_letter_id().or(row.message_id()) {
                row.contents = contents.of(id);
            }
        }
        Ok(rows)
    }

    fn key(&self, row: &ExplainedEntry) -> EntryKey {
        row.entry.key.clone()
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        WhereClause::empty_result_hint(&self.conditions)
    }

    fn headline_when_empty(&self) -> Option<&'static str> {
        (self.is_id_known && self.conditions.is_empty() && self.is_stream)
            .then_some("No messages are waiting, and the stream has no dead letters.")
    }

    fn known_cells(&self, row: &ExplainedEntry) -> Vec<(&'static str, Cell)> {
        let key = &row.entry.key;
        let mut cells = vec![
            ("stream_id", key.stream_id.into()),
            ("message_id", row.entry.message_id.into()),
        ];
        if !key.dead_letter_id.is_nil() {
            cells.push(("dead_letter_id", key.dead_letter_id.into()));
        }
        if !key.perspective.is_empty() {
            cells.push(("perspective_name", key.perspective.clone().into()));
        }

        cells
    }

    fn on_row_shown(&mut self, row: &ExplainedEntry) {
        if row.status.blocks && self.first_blocked_stream.is_none() {
            self.first_blocked_stream = Some(InService::new(&row.service, row.entry.key.stream_id));
        }

        match &row.status.progress {
            Some(EntryProgress::InLine | EntryProgress::Waiting(..)) => self.waiting_count += 1,
            Some(EntryProgress::DeadLetter(state)) => self.dead_letters.add(*state),
            Some(EntryProgress::Done | EntryProgress::Refused) => {}
            None => self.is_any_unknown = true,
        }
        if let Some(EntryContent::DeadLetter(letter)) = row.content() {
            self.dead_letters.overdue += u64::from(letter.overdue_since.is_some());
            if !letter.status.is_closed() && self.first_open_letter.is_none() {
                self.first_open_letter = Some(InService::new(&row.service, letter.dead_letter_id));
            }
        }
    }

    fn headline(&self) -> Option<String> {
        if self.is_any_unknown {
            return None;
        }

        let waiting = match self.waiting_count {
            0 => "No messages are waiting.".to_owned(),
            count => counted(count, "message is waiting.", "messages are waiting."),
        };
        Some(match self.dead_letters.total() {
            0 => waiting,
            _ => format!("{waiting} {}", self.dead_letters.describe()),
        })
    }

    fn to_line(&self, row: ExplainedEntry) -> DecodedRow<ExplainedEntry> {
        match &row.entry.content {
            Some(DecodedRow::Unreadable(unreadable)) => DecodedRow::Unreadable(unreadable.clone()),
            _ => DecodedRow::Read(row),
        }
    }

    fn notes(&self) -> Vec<String> {
        self.notes.iter().cloned().collect()
    }
}

const TABLE: &[Field<InService<ExplainedEntry>>] = &fields!(|row| {
    [short_ids(IdSpace::Messages)] "Stream": row.names_stream.then_some(row.entry.key.stream_id),
    [showing("message_id"), short_ids(IdSpace::Messages)]
    "ID": row.dead_letter_id().unwrap_or(row.entry.message_id),
    [low_priority] "Age": row.stored_at().map(Cell::Age),
    "Queue": row.queue(),
    MESSAGE: row.perspective_name().or(row.message_type()),
    "Status": row.progress_cell(),
    [low_priority] ERROR: error_cell(row.error()),
});

pub static KIND: ReportKind<InService<ExplainedEntry>> = ReportKind {
    name: "stream-rows",
    version: 3,
    doc: "One of a stream's messages or dead letters, in order",
    columns: &fields!(|row| {
        InService::SERVICE,
        /// stream id
        stream_id: row.entry.key.stream_id,
        /// outbox, inbox, perspective, or broker (for a dead letter from the broker)
        table: row.table(),
        /// perspective name, for projections
        [strip_namespace] perspective_name: row.perspective_name(),
        /// position among the waiting messages, starting at 1; null if the message isn't waiting
        position: row.work_row().and(row.entry.position),
        /// claimable (ready to run), blocked (waiting for an earlier message), done, refused (by
        /// its stream), a cause from stream-diagnosis, or dead-letter
        state: row.state_cell(),
        /// whether it blocks later messages
        blocks: row.content().map(|_| row.status.blocks),
        /// message id (event_work_id for a perspective event)
        [locates_payload(PayloadSource::Service)] message_id: row.message_id(),
        /// dead letter id, if it is a dead letter
        [locates_payload(PayloadSource::Service)] dead_letter_id: row.dead_letter_id(),
        MESSAGE_TYPE: row.message_type(),
        /// number of attempts
        attempts: row.attempts(),
        /// when the message was stored or dead-lettered
        at: row.stored_at(),
        /// when the next automatic action is due; infinity means never
        [future_time] next_at: row.status.next_at,
        /// first line of the last error
        error: first_line_cell(row.error()),
        /// instance that holds the lease
        instance_id: row.work_row().and_then(|work_row| work_row.instance_id),
        /// when the lease expires
        [future_time] lease_expiry: row.work_row().and_then(|work_row| work_row.lease_expiry),
        /// earliest time it can run
        [future_time] scheduled_for: row.work_row().and_then(|work_row| work_row.scheduled_for),
        EVENT_ID: row.contents.event_id,
        /// when it finished
        processed_at: row.work_row().and_then(|work_row| work_row.processed_at),
        /// the status of a dead letter, as in `dlq list`
        status: row.dead_letter_status().map(status_cell),
        TENANT: row.contents.tenant,
        TYPE: type_cell(row.message_type()),
        HEADLINE: headline_cell(row.error()),
        EVENT_TYPE: type_cell(row.contents.event_type.as_deref()),
    }),
    id: "message_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
