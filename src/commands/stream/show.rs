//! `whizbang stream show`: the messages of a stream in their order, with its dead letters.

use std::collections::BTreeSet;

use clap::Args;
use uuid::Uuid;

use crate::base::cursor::CursorKey;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::base::text::first_line;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::diagnosis::{ServiceCircumstances, WaitCause, blocks, cause};
use crate::domain::tables::table_name;
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::with_tenant;
use crate::flags::ids::lookup_status;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Column, ColumnSelection, InService, ReportKind, ReportShape, TimedStatus,
};
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::other_ids;
use crate::session::context::Context;
use crate::store::service::streams::{
    self, DiagnosisSubject, EntryContent, EntryKey, StreamTimelineEntry,
};
use crate::store::{DecodedRow, ReadTx};

/// How many matches of `--where` are followed to their streams.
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
    /// `payload.orderNumber=4711`; without ID, show each matching stream in full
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
            notes: BTreeSet::new(),
            known: false,
            blocking: None,
        };
        let status = listing::run(context, &mut list, &self.page).await?;

        if let Some(id) = list.blocking {
            context.next_step(
                "to see why messages are waiting and what you can do",
                &command!("stream blocked {id}"),
            );
        }

        if let Some(id) = list.id
            && !list.known
            && list.conditions.is_empty()
        {
            let instead = other_ids::explain(context, id).await?;
            context.console.warn(&instead);
            let any_found = false;
            let any_unknown = true;
            return Ok(lookup_status(status, any_found, any_unknown));
        }
        Ok(status)
    }
}

struct StreamRows {
    id: Option<Uuid>,
    conditions: Vec<WhereClause>,
    notes: BTreeSet<String>,
    /// Whether any service knows the id.
    known: bool,
    /// The first stream shown that has a blocking message.
    blocking: Option<Uuid>,
}

impl StreamRows {
    /// The streams to show and, if only some of their messages are wanted, those messages.
    async fn selection(&mut self, tx: &mut ReadTx<'_>) -> Result<(Vec<Uuid>, Option<Vec<Uuid>>)> {
        let mut stream = None;
        if let Some(id) = self.id {
            let resolved = streams::resolve(tx, id).await?;
            self.known |= resolved.is_found();

            let DiagnosisSubject::Stream(stream_id) = resolved.subject(id) else {
                let blocked = command!("stream blocked {id}");
                let note = format!("{id} has no stream; run {blocked} to see its status");
                self.notes.insert(note);
                return Ok((Vec::new(), None));
            };
            if stream_id != id {
                self.notes.insert(format!("{id} is in stream {stream_id}"));
            }
            stream = Some(stream_id);
        }
        if self.conditions.is_empty() {
            return Ok((stream.into_iter().collect(), None));
        }

        let matches = streams::matching(tx, &self.conditions, stream, MAX_MATCHES).await?;
        if matches.more {
            self.notes.insert(truncation_note(MAX_MATCHES));
        }

        // Without an id, each matching stream is shown in full.
        let (messages, streams): (Vec<Uuid>, BTreeSet<Uuid>) = matches.messages.into_iter().unzip();
        let messages = stream.is_some().then_some(messages);
        Ok((streams.into_iter().collect(), messages))
    }
}

/// The note that `--where` matched more messages than were followed.
pub(super) fn truncation_note(limit: i64) -> String {
    format!(
        "more than {limit} messages have this value; only the first {limit} were checked, so some \
         streams may be missing"
    )
}

impl CursorKey for EntryKey {
    fn parts(&self) -> Vec<String> {
        vec![
            self.stream_id.to_string(),
            self.table_number.to_string(),
            self.perspective.clone(),
            self.at.to_pg_micros().to_string(),
            self.tie.to_string(),
            self.dead_letter_id.to_string(),
        ]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [stream, table, perspective, at, tie, dead_letter] = parts else {
            return None;
        };

        Some(Self {
            stream_id: parse_uuid(stream).ok()?,
            table_number: table.parse().ok()?,
            perspective: (*perspective).to_owned(),
            at: Instant::from_pg_micros(at.parse().ok()?),
            tie: parse_uuid(tie).ok()?,
            dead_letter_id: parse_uuid(dead_letter).ok()?,
        })
    }
}

pub(in crate::commands) struct EntryStatus {
    /// The state, as a word.
    pub state: String,
    /// When something next happens to the entry automatically.
    pub next_at: Option<Instant>,
    /// Whether it blocks later messages.
    pub blocks: bool,
}

pub(in crate::commands) fn entry_status(
    entry: &StreamTimelineEntry,
    circumstances: &ServiceCircumstances,
) -> EntryStatus {
    match &entry.content {
        Some(DecodedRow::Read(EntryContent::Row(facts))) => {
            let cause = cause(facts, circumstances);
            let blocks = blocks(&facts.row, circumstances);
            let waits_for_earlier =
                !blocks && entry.before > 0 && !matches!(cause, WaitCause::LiveLease { .. });
            let state = match &cause {
                _ if facts.row.was_refused() => "refused",
                WaitCause::NotBlocked if facts.row.processed_at.is_some() => "done",
                WaitCause::AwaitsStreamHead => "blocked",
                _ if waits_for_earlier => "blocked",
                WaitCause::NotBlocked => "claimable",
                cause => cause.name(),
            };
            EntryStatus {
                state: state.to_owned(),
                next_at: cause.next_at(),
                blocks,
            }
        }
        Some(DecodedRow::Read(EntryContent::DeadLetter(letter))) => EntryStatus {
            state: format!("dead-letter-{}", letter.recovery_status),
            next_at: letter.next_recovery_at,
            blocks: false,
        },
        _ => EntryStatus {
            state: "unknown".to_owned(),
            next_at: None,
            blocks: false,
        },
    }
}

/// A row of the report.
pub struct ExplainedEntry {
    entry: StreamTimelineEntry,
    status: EntryStatus,
}

impl ExplainedEntry {
    /// `None` if the entry vanished between two statements. Only its stream is shown then.
    fn content(&self) -> Option<&EntryContent> {
        self.entry.content.as_ref()?.as_read()
    }

    fn work(&self) -> Option<&WorkRow> {
        match self.content()? {
            EntryContent::Row(facts) => Some(&facts.row),
            EntryContent::DeadLetter(_) => None,
        }
    }

    /// Takes a value from the work row or the dead letter, whichever the entry is.
    fn either<'a, T>(
        &'a self,
        from_work_row: impl FnOnce(&'a WorkRow) -> T,
        from_dead_letter: impl FnOnce(&'a DeadLetter) -> T,
    ) -> Option<T> {
        Some(match self.content()? {
            EntryContent::Row(facts) => from_work_row(&facts.row),
            EntryContent::DeadLetter(letter) => from_dead_letter(letter),
        })
    }

    fn table(&self) -> Option<String> {
        self.either(
            |work| work.table.name().to_owned(),
            |letter| table_name(&letter.source_table),
        )
    }

    fn perspective_name(&self) -> Option<&str> {
        self.either(
            |work| &work.perspective_name,
            |letter| &letter.perspective_name,
        )?
        .as_deref()
    }

    fn message_id(&self) -> Option<Uuid> {
        self.either(|work| work.message_id, |letter| letter.source_id)
    }

    fn dead_letter_id(&self) -> Option<Uuid> {
        self.either(|_| None, |letter| Some(letter.dead_letter_id))?
    }

    fn message_type(&self) -> Option<&str> {
        self.either(
            |work| work.message_type.as_deref(),
            |letter| Some(letter.message_type.as_str()),
        )?
    }

    fn attempts(&self) -> Option<i32> {
        self.either(|work| work.attempts, |letter| letter.attempts)
    }

    fn stored_at(&self) -> Option<Instant> {
        self.either(|work| work.created_at, |letter| letter.dead_lettered_at)
    }

    fn error(&self) -> Option<&str> {
        self.either(|work| &work.error, |letter| &letter.error_text)?
            .as_deref()
            .map(first_line)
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

    async fn page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<EntryKey>>,
        limit: i64,
        _shown: &ColumnSelection,
    ) -> Result<Vec<ExplainedEntry>> {
        let (streams, messages) = self.selection(tx).await?;
        if streams.is_empty() {
            return Ok(Vec::new());
        }

        let circumstances = streams::circumstances(tx).await?;
        let after = after.map(|after| (&after.key, after.inclusive));
        let entries = streams::timeline(tx, &streams, messages.as_deref(), after, limit).await?;
        self.known |= !entries.is_empty();

        let rows = entries.into_iter().map(|entry| ExplainedEntry {
            status: entry_status(&entry, &circumstances),
            entry,
        });
        Ok(rows.collect())
    }

    fn key(&self, row: &ExplainedEntry) -> EntryKey {
        row.entry.key.clone()
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        WhereClause::note_when_nothing_found(&self.conditions)
    }

    fn known_cells(&self, row: &ExplainedEntry) -> Vec<(&'static str, Cell)> {
        let key = &row.entry.key;
        let mut known = vec![
            ("stream_id", key.stream_id.into()),
            ("message_id", row.entry.message_id.into()),
        ];
        if !key.dead_letter_id.is_nil() {
            known.push(("dead_letter_id", key.dead_letter_id.into()));
        }
        if !key.perspective.is_empty() {
            known.push(("perspective_name", key.perspective.clone().into()));
        }

        known
    }

    fn note_shown(&mut self, row: &ExplainedEntry) {
        if row.status.blocks && self.blocking.is_none() {
            self.blocking = Some(row.entry.key.stream_id);
        }
    }

    fn line(&self, row: ExplainedEntry) -> DecodedRow<ExplainedEntry> {
        match &row.entry.content {
            Some(DecodedRow::Unreadable(unreadable)) => DecodedRow::Unreadable(unreadable.clone()),
            _ => DecodedRow::Read(row),
        }
    }

    fn notes(&self) -> Vec<String> {
        self.notes.iter().cloned().collect()
    }
}

pub static KIND: ReportKind<InService<ExplainedEntry>> = ReportKind {
    name: "stream-rows",
    version: 1,
    doc: "One of a stream's messages or dead letters, in order",
    columns: &[
        InService::SERVICE,
        Column::new("stream_id", "stream id")
            .wide_only()
            .with_cell(|row| row.entry.key.stream_id.into()),
        Column::new(
            "table",
            "outbox, inbox, perspective, or broker (for a dead letter from the broker)",
        )
        .low_priority()
        .with_cell(|row| row.table().into()),
        Column::new("perspective_name", "perspective name, for projections")
            .strip_namespace()
            .low_priority()
            .with_cell(|row| row.perspective_name().into()),
        Column::new(
            "position",
            "position among the waiting messages, starting at 1; null if the message isn't waiting",
        )
        .align_right()
        .wide_only()
        .with_cell(|row| row.work().and(row.entry.position).into()),
        Column::new(
            "state",
            "claimable (ready to run), blocked (waiting for an earlier message), done, refused (by \
             its stream), a cause from stream-diagnosis, or dead-letter- followed by its status",
        )
        .with_cell(|row| row.state_cell()),
        Column::new("blocks", "whether it blocks later messages")
            .wide_only()
            .with_cell(|row| row.content().map(|_| row.status.blocks).into()),
        Column::new(
            "message_id",
            "message id (event_work_id for a perspective event)",
        )
        .with_cell(|row| row.message_id().into()),
        Column::new("dead_letter_id", "dead letter id, if it is a dead letter")
            .low_priority()
            .with_cell(|row| row.dead_letter_id().into()),
        Column::new("message_type", "message type")
            .strip_namespace()
            .medium_priority()
            .with_cell(|row| row.message_type().into()),
        Column::new("attempts", "number of attempts")
            .align_right()
            .low_priority()
            .with_cell(|row| row.attempts().into()),
        Column::new("at", "when the message was stored or dead-lettered")
            .low_priority()
            .with_cell(|row| row.stored_at().into()),
        Column::new(
            "next_at",
            "when the next automatic action is due; infinity means never",
        )
        .future_time()
        .low_priority()
        .with_cell(|row| row.status.next_at.into()),
        Column::new("error", "first line of the last error")
            .overflow_below()
            .with_cell(|row| row.error().into()),
        Column::new("instance_id", "instance that holds the lease")
            .wide_only()
            .with_cell(|row| row.work().and_then(|work| work.instance_id).into()),
        Column::new("lease_expiry", "when the lease expires")
            .future_time()
            .wide_only()
            .with_cell(|row| row.work().and_then(|work| work.lease_expiry).into()),
        Column::new("scheduled_for", "earliest time it can run")
            .future_time()
            .wide_only()
            .with_cell(|row| row.work().and_then(|work| work.scheduled_for).into()),
        Column::new("event_id", "event id, for projections")
            .wide_only()
            .with_cell(|row| row.work().and_then(|work| work.event_id).into()),
        Column::new("processed_at", "when it finished")
            .wide_only()
            .with_cell(|row| row.work().and_then(|work| work.processed_at).into()),
    ],
    id: "message_id",
    shape: ReportShape::List,
    summary: &[],
};
