//! `whizbang dlq list --work`: every message that is in trouble, whether it is dead or queued.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::{DeadLetterListRow, DeadLetterListing};
use crate::base::cursor::CursorKey;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::judgement::Judgement;
use crate::domain::sort_order::{DeadLetterPosition, TimePosition};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, ColumnLookup, ColumnSelection, Field, InService, NextStep, PayloadSource, ReportKind,
    ReportShape, fields,
};
use crate::reporting::columns::{ERROR, MESSAGE, status_cell};
use crate::reporting::error_cells::{error_cell, signature_cell};
use crate::reporting::listing::{self, PageArgs, PageStart, PagedList};
use crate::reporting::message_fields::{
    EVENT_ID, EVENT_TYPE, HEADLINE, MESSAGE_TYPE, PageContents, TENANT, TYPE, headline_cell,
    type_cell,
};
use crate::reporting::verdicts::{CAUSE, cause_cell, judge_rows};
use crate::session::context::Context;
use crate::store::service::messages::contents::MessageContents;
use crate::store::service::work_rows::poison;
use crate::store::service::work_rows::troubled::{self, Trouble};
use crate::store::{DecodedRow, ReadTx};

/// The fewest queued messages to read at once, because a filter may pass few of them.
const MIN_BATCH: usize = 2_000;

pub(super) async fn run(
    context: &mut Context<'_>,
    dead_letters: DeadLetterListing,
    page: &PageArgs,
) -> Result<ExitStatus> {
    let mut list = TroubleListing {
        dead_letters,
        queued: BTreeMap::new(),
        readers: BTreeMap::new(),
        shown: BTreeMap::new(),
    };
    listing::run(context, &mut list, page).await
}

struct TroubleListing {
    dead_letters: DeadLetterListing,
    /// The queued messages of each service, which are looked for only once.
    queued: BTreeMap<String, BTreeMap<Position, Trouble>>,
    /// The service that lists the dead letters of each schema, which several may share.
    readers: BTreeMap<String, String>,
    /// How many rows have each status, or `None` for dead letters.
    shown: BTreeMap<Option<&'static str>, u64>,
}

type Position = TimePosition<MessageKey>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct MessageKey {
    at: Instant,
    id: Uuid,
    /// `None` for a dead letter. Two queues can have the same id.
    queue: Option<WorkTable>,
}

impl CursorKey for MessageKey {
    fn to_parts(&self) -> Vec<String> {
        let mut parts = (self.at, self.id).to_parts();
        parts.extend(self.queue.map(|table| table.wh_name().to_owned()));
        parts
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let (position, queue) = parts.split_at_checked(2)?;
        let (at, id) = CursorKey::from_parts(position)?;
        let queue = match queue {
            [] => None,
            [name] => Some(WorkTable::from_wh_name(name)?),
            _ => return None,
        };
        Some(Self { at, id, queue })
    }
}

/// What dead letters and queued messages have in common.
pub struct TroubledMessage {
    dead_letter_id: Option<Uuid>,
    message_id: Uuid,
    stream_id: Option<Uuid>,
    table: String,
    name: Option<String>,
    status: Cell,
    trouble: Option<Trouble>,
    since: Instant,
    attempts: i32,
    error: Option<String>,
    judgement: Option<Judgement>,
    contents: MessageContents,
}

impl TroubledMessage {
    fn from_dead_letter(row: DeadLetterListRow) -> Self {
        let letter = row.letter;
        Self {
            dead_letter_id: Some(letter.dead_letter_id),
            message_id: letter.source_id,
            stream_id: letter.stream_id,
            table: letter.source_table.short_name().to_owned(),
            name: Some(letter.subject_name().to_owned()),
            status: status_cell(letter.status),
            trouble: None,
            since: letter.dead_lettered_at,
            attempts: letter.attempts,
            error: letter.error_text,
            judgement: row.judgement,
            contents: row.contents,
        }
    }

    fn from_work_row(
        row: WorkRow,
        trouble: Trouble,
        judgement: Option<Judgement>,
        contents: &PageContents,
    ) -> Self {
        Self {
            dead_letter_id: None,
            message_id: row.message_id,
            stream_id: row.stream_id,
            table: row.table.name().to_owned(),
            name: row.subject_name().map(str::to_owned),
            status: <&str>::from(trouble).into(),
            trouble: Some(trouble),
            since: row.created_at,
            attempts: row.tries(),
            contents: contents.of(row.message_id),
            error: row.error,
            judgement,
        }
    }
}

type ListedMessage = (Position, DecodedRow<TroubledMessage>);

impl TroubleListing {
    fn position(&self, at: Instant, id: Uuid, queue: Option<WorkTable>) -> Position {
        TimePosition::new(self.dead_letters.order, MessageKey { at, id, queue })
    }

    async fn fetch_dead_letters(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<Position>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<ListedMessage>> {
        let service = &tx.capabilities().service;
        let reader = self
            .readers
            .entry(self.dead_letters.source_schema(tx.capabilities()));
        if reader.or_insert_with(|| service.clone()) != service {
            return Ok(Vec::new());
        }

        let after = after.map(|PageStart { key, inclusive }| {
            let MessageKey { at, id, .. } = *key.key();
            let position = DeadLetterPosition {
                dead_lettered_at: at,
                id,
            };
            PageStart {
                key: TimePosition::new(key.order(), position),
                inclusive: *inclusive,
            }
        });
        let rows = self
            .dead_letters
            .fetch_page(tx, after.as_ref(), limit, columns)
            .await?;
        let listed = rows.into_iter().map(|(key, row)| {
            let position = self.position(key.dead_lettered_at, key.id, None);
            (position, row.map(TroubledMessage::from_dead_letter))
        });
        Ok(listed.collect())
    }

    async fn fetch_queued(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<Position>>,
        limit: usize,
        columns: &ColumnSelection,
    ) -> Result<Vec<ListedMessage>> {
        use std::ops::Bound::{Excluded, Included, Unbounded};

        let Some(filter) = self.dead_letters.filter.to_work_filter() else {
            return Ok(Vec::new());
        };
        let service = tx.capabilities().service.clone();
        if !self.queued.contains_key(&service) {
            let rows = troubled::list(tx).await?.into_iter();
            let rows = rows.map(|row| {
                let queue = Some(row.key.table);
                (
                    self.position(row.created_at, row.key.message_id, queue),
                    row.trouble,
                )
            });
            self.queued.insert(service.clone(), rows.collect());
        }

        let start = match after {
            None => Unbounded,
            Some(after) if after.inclusive => Included(&after.key),
            Some(after) => Excluded(&after.key),
        };
        let mut candidates = self.queued[&service].range((start, Unbounded));
        let mut rows = BTreeMap::new();
        while rows.len() < limit {
            let batch = BTreeMap::from_iter(candidates.by_ref().take(limit.max(MIN_BATCH)));
            if batch.is_empty() {
                break;
            }
            let ids = Vec::from_iter(batch.keys().map(|position| position.key().id));
            for (key, row) in poison::list_by_id(tx, &filter, &ids).await? {
                let position = self.position(key.created_at, key.message_id, Some(key.table));
                if let Some(&&trouble) = batch.get(&position) {
                    rows.insert(position, (trouble, row));
                }
            }
        }

        let rows = Vec::from_iter(rows.into_iter().take(limit));
        let readable = Vec::from_iter(rows.iter().filter_map(|(_, (_, row))| row.as_read()));
        let needs_verdicts =
            columns.needs(ColumnLookup::Verdict) || !filter.messages.classes.is_empty();
        let judged = judge_rows(tx, &filter.messages, needs_verdicts, &readable).await?;
        let ids = readable.iter().map(|row| row.message_id);
        let contents = PageContents::fetch(tx, columns, [], ids).await?;

        let mut judgements = judged.into_iter().map(|it| it.judgement);
        let listed = rows.into_iter().map(|(position, (trouble, row))| {
            let describe = |row| {
                TroubledMessage::from_work_row(row, trouble, judgements.next().flatten(), &contents)
            };
            (position, row.map(describe))
        });
        Ok(listed.collect())
    }
}

impl PagedList for TroubleListing {
    type Row = ListedMessage;
    type Line = TroubledMessage;
    type Key = Position;

    fn kind(&self) -> &'static ReportKind<InService<TroubledMessage>> {
        &KIND
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<Position>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<ListedMessage>> {
        let count = usize::try_from(limit).unwrap_or(usize::MAX);
        let mut rows = self.fetch_dead_letters(tx, after, limit, columns).await?;
        rows.extend(self.fetch_queued(tx, after, count, columns).await?);
        rows.sort_by(|(a, _), (b, _)| a.cmp(b));
        rows.truncate(count);
        Ok(rows)
    }

    fn matches_filter(&self, (_, row): &ListedMessage) -> bool {
        let filter = &self.dead_letters.filter.messages;
        match row.as_read() {
            // The group `none` is for messages that have failed without an error.
            Some(row) if row.trouble == Some(Trouble::Blocked) && !filter.groups.is_empty() => {
                false
            }
            Some(row) => filter.admits(row.error.as_deref(), row.judgement.as_ref()),
            None => !filter.has_client_side_conditions(),
        }
    }

    fn key(&self, (position, _): &ListedMessage) -> Position {
        position.clone()
    }

    fn matches_sort_order(&self, cursor: &Position) -> bool {
        cursor.order() == self.dead_letters.order
    }

    fn to_line(&self, (_, row): ListedMessage) -> DecodedRow<TroubledMessage> {
        row
    }

    fn on_row_shown(&mut self, (_, row): &ListedMessage) {
        if let Some(row) = row.as_read() {
            *self.shown.entry(row.trouble.map(<&str>::from)).or_default() += 1;
        }
    }

    fn headline(&self) -> Option<String> {
        let describe = |(status, count): (&Option<&str>, &u64)| {
            format!("{count} {}", status.unwrap_or("dead-lettered"))
        };
        let parts = Vec::from_iter(self.shown.iter().map(describe));
        let total = counted(
            self.shown.values().sum::<u64>(),
            "message is",
            "messages are",
        );
        Some(format!("{total} in trouble: {}.", list_in_prose(&parts)))
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = self.dead_letters.notes();
        if self.dead_letters.filter.messages.newer_than.is_some() {
            let note = "--since leaves out the messages that were queued earlier, even if they are \
                        failing now.";
            notes.push(note.to_owned());
        }
        notes
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.dead_letters.note_when_empty()
    }

    fn next_steps(&self, (position, _): &ListedMessage, service: &str) -> Vec<NextStep> {
        let show = match position.key() {
            MessageKey {
                id, queue: None, ..
            } => command!("dlq show {id}"),
            MessageKey { id, .. } => command!("stream blocked {id}"),
        };
        vec![NextStep::new(
            &show.for_service(service),
            "look at the first one",
        )]
    }
}

const TABLE: &[Field<InService<TroubledMessage>>] = &fields!(|row| {
    [showing("id"), short_ids(IdSpace::Messages)] "ID": row.dead_letter_id.unwrap_or(row.message_id),
    [medium_priority] "Age": Cell::Age(row.since),
    MESSAGE: row.name,
    "Status": row.status.clone(),
    ERROR: error_cell(row.error.as_deref()),
});

pub static KIND: ReportKind<InService<TroubledMessage>> = ReportKind {
    name: "troubled-messages",
    version: 1,
    doc: "An open dead letter, or a queued message that is failing, parked or behind such a one",
    columns: &fields!(|row| {
        InService::SERVICE,
        /// the id of the dead letter, or else of the queued message
        [locates_payload(PayloadSource::Service)] id: row.dead_letter_id.unwrap_or(row.message_id),
        /// failing, parked, blocked, or the status of the dead letter
        status: row.status.clone(),
        /// when it was dead-lettered, or else when it was stored
        since,
        TENANT: row.contents.tenant,
        TYPE: type_cell(row.name.as_deref()),
        CAUSE: cause_cell(row.judgement.as_ref()),
        HEADLINE: headline_cell(row.error.as_deref()),
        /// outbox, inbox, perspective or broker
        table,
        /// dead letter ID, if it is one
        dead_letter_id,
        /// message ID (event_work_id for a perspective event)
        message_id,
        /// stream ID
        stream_id,
        MESSAGE_TYPE: row.name,
        EVENT_ID: row.contents.event_id,
        EVENT_TYPE: type_cell(row.contents.event_type.as_deref()),
        /// number of attempts, or of failures for a projection
        attempts,
        /// error signature
        signature: signature_cell(row.error.as_deref()),
        /// first 4,000 characters of the error
        error: error_cell(row.error.as_deref()),
    }),
    id: "id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
