//! Lists the messages of an operation with their types, tenants and outcomes, for `audit show` and
//! `operation show`.

mod kind;
mod message;
mod screen;

use std::collections::BTreeMap;

use strum::VariantArray;
use uuid::Uuid;

pub use self::kind::KIND;
use self::message::AffectedMessage;
use crate::base::ids::IdSpace;
use crate::changes::report::wording::ActionWording;
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::outcome::{MessageOutcome, OutcomeLabel};
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::output::format::{InService, Screen};
use crate::reporting::outcome_links;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::affected;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::outcomes::fetch_outcomes;

/// Looking up more messages than this takes too long for a screen. A part would mislead, because
/// the first messages are also the first to run.
const MAX_SUMMARIZED: u64 = 20_000;

/// How many messages one transaction looks up in the service's tables.
const LOOKUP_SIZE: usize = 2_000;

/// The lines of an operation's screen that are not rows, including the shell's prompts.
pub const OTHER_SCREEN_LINES: usize = 19;

/// Parses a value of `--outcome`, which has the words of that column, with hyphens or spaces.
pub fn parse_outcome(value: &str) -> Result<String, String> {
    let labels = OutcomeLabel::VARIANTS.iter().map(|label| label.words());
    let known = labels.chain(["undone", "skipped", "pending"]);
    let known = BTreeMap::from_iter(known.map(|words| (words.replace(' ', "-"), words)));

    match known.get(&value.replace(' ', "-")) {
        Some(words) => Ok((*words).to_owned()),
        None => Err(format!(
            "expected one of {}",
            Vec::from_iter(known.into_keys()).join(", ")
        )),
    }
}

/// The operation whose messages to list.
#[derive(Clone, Copy)]
pub struct MessageQuery<'a> {
    pub operation: Uuid,
    pub action: Option<ChangeAction>,
    pub service: &'a str,
    /// The results to include. Empty means all.
    pub results: &'a [ItemResult],
    /// How many items have those results.
    pub item_count: u64,
    /// How many messages will be listed.
    pub max_rows: usize,
    /// Whether they are selected by outcome, so that a list without outcomes would be wrong.
    pub needs_outcomes: bool,
}

/// The messages of one operation.
#[derive(Default)]
pub struct AffectedMessages {
    messages: Vec<AffectedMessage>,
    /// How many more there are, if there are too many to read.
    unread_count: u64,
    max_rows: usize,
}

impl AffectedMessages {
    /// Reads the messages. An operation on other things, such as sagas, has none.
    ///
    /// If the service can't be read, this warns, and has only what the audit log knows.
    pub async fn fetch(context: &mut Context<'_>, query: MessageQuery<'_>) -> Result<Self> {
        let action = query.action;
        if !action.is_some_and(|it| ActionWording::of(it).is_about_messages()) {
            return Ok(Self::default());
        }

        let limit = match query.item_count {
            count @ ..=MAX_SUMMARIZED => count,
            count => count.min(query.max_rows as u64),
        };
        let read = async |tx: &mut ReadTx<'_>| {
            affected::fetch_messages(tx, query.operation, query.results, limit.cast_signed()).await
        };
        let recorded = context.store.read_without_service(read).await?.into_iter();
        let mut affected = Self {
            messages: recorded
                .map(|recorded| AffectedMessage::new(query.operation, recorded))
                .collect(),
            unread_count: query.item_count - limit,
            max_rows: query.max_rows,
        };

        if let Err(error) = affected.ask_service(context, query).await {
            if query.needs_outcomes {
                return Err(error);
            }
            context
                .console
                .warn(&format!("could not look up the messages: {error}"));
        }
        context.update_layout();
        Ok(affected)
    }

    /// Adds what has become of the messages, and the types and tenants that the audit log lacks.
    async fn ask_service(
        &mut self,
        context: &mut Context<'_>,
        query: MessageQuery<'_>,
    ) -> Result<()> {
        for messages in self.messages.chunks_mut(LOOKUP_SIZE) {
            let read = async |tx: &mut ReadTx<'_>| message::look_up(tx, messages).await;
            context.store.read_service(query.service, read).await?;
        }

        let Some(last) = self.messages.iter().rfind(|it| it.is_in_effect()) else {
            return Ok(());
        };
        let below = Some(last.recorded.ordinal + 1);
        let read = async |tx: &mut ReadTx<'_>| fetch_outcomes(tx, query.operation, below).await;
        let outcomes = context.store.read_service(query.service, read).await?;

        let mut outcomes = BTreeMap::from_iter(outcomes.into_iter().map(|it| (it.ordinal, it)));
        for message in self.messages.iter_mut().filter(|it| it.is_in_effect()) {
            message.since = outcomes.remove(&message.recorded.ordinal);
        }
        Ok(())
    }

    fn outcomes(&self) -> impl Iterator<Item = &MessageOutcome> + Clone {
        self.messages.iter().filter_map(|it| it.since.as_ref())
    }

    /// Keeps the messages that have one of these values of `--outcome`, or all if there are none.
    pub fn keep_outcomes(&mut self, values: &[String]) {
        if !values.is_empty() {
            let is_wanted = |it: &AffectedMessage| values.iter().any(|value| it.has_outcome(value));
            self.messages.retain(is_wanted);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    pub fn has_changed_any(&self) -> bool {
        self.messages.iter().any(AffectedMessage::is_done)
    }

    fn omitted_count(&self) -> u64 {
        self.unread_count + self.messages.len().saturating_sub(self.max_rows) as u64
    }

    /// The rows of [`KIND`], in the order of the operation.
    pub fn into_rows(self, service: &str) -> impl Iterator<Item = InService<AffectedMessage>> {
        let messages = self.messages.into_iter();
        messages.map(move |message| InService::new(service, message))
    }

    /// Puts the worst outcomes first, but the messages that were asked about before those. Lets a
    /// terminal abbreviate the ids.
    pub fn prepare_screen(&mut self, context: &mut Context<'_>, asked_ids: &[Uuid]) {
        self.messages.sort_by_key(|message| {
            let recorded = &message.recorded;
            let mut ids = [recorded.dead_letter_id, recorded.stream_id]
                .into_iter()
                .flatten()
                .chain([recorded.message_id]);
            let is_asked = ids.any(|id| asked_ids.contains(&id));
            (
                !is_asked,
                !message.is_in_effect(),
                message.label(),
                !message.may_be_late(),
            )
        });

        // A short id finds only a row that exists, and a column of mixed ids is hard to read.
        let shown = self.messages.iter().take(self.max_rows);
        if !shown.clone().all(|message| message.is_stored) {
            return;
        }
        for message in shown {
            let space = match message.recorded.dead_letter_id {
                Some(_) => IdSpace::DeadLetters,
                None => IdSpace::Messages,
            };
            context.console.abbreviate(space, [message.recorded.id()]);
        }
    }

    /// Suggests the whole list if some were left out, and how to follow up on the outcomes.
    pub fn suggest_steps(&self, context: &mut Context<'_>, operation: Uuid) {
        if self.omitted_count() > 0 {
            let list = command!("audit show {operation} --each -o csv");
            context.suggest(&list, "get the whole list");
        }

        outcome_links::suggest(context.console, operation, self.outcomes());
    }
}

/// Sums up the messages that an operation changed, and lists as many as fit.
pub async fn show_summary(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<()> {
    const ROWS_IN_PIPE: usize = 20;

    let room = context.console.layout().room_for_rows(OTHER_SCREEN_LINES);
    show(context, id, operation, room.unwrap_or(ROWS_IN_PIPE)).await
}

/// Lists all messages that an operation changed.
pub async fn show_changed_messages(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<()> {
    show(context, id, operation, usize::MAX).await
}

async fn show(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    max_rows: usize,
) -> Result<()> {
    let query = MessageQuery {
        needs_outcomes: false,
        operation: id,
        action: operation.action.known(),
        service: &operation.service,
        results: &[ItemResult::Done],
        item_count: operation.tally().done,
        max_rows,
    };
    let mut affected = AffectedMessages::fetch(context, query).await?;
    if affected.is_empty() {
        return Ok(());
    }

    affected.prepare_screen(context, &[]);
    let mut screen = Screen::default();
    screen
        .lines(affected.summarize(context.console.layout()))
        .gap()
        .append(affected.draw_list());
    context.console.show(&screen)?;
    affected.suggest_steps(context, id);
    Ok(())
}
