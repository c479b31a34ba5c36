//! `whizbang dlq diff`: compares two dead letters, or a dead letter with its stored event.

mod screen;

use clap::Args;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use crate::base::ids::{IdSpace, parse_uuid};
use crate::base::json_diff::{DiffSide, JsonDifference, NumberComparison, differences};
use crate::base::json_path::format_path;
use crate::domain::envelope::EnvelopeKeys;
use crate::domain::incarnation::Incarnation;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::view_reason::ViewReasonArgs;
use crate::invocation::suggest::command;
use crate::output::format::{ReportKind, ReportShape, Summary, fields};
use crate::reporting::payload::PayloadFormatter;
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::service::dead_letters::incarnations;
use crate::store::service::messages::bodies::{self, StoredBody};
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct DlqDiffArgs {
    /// Dead letter ID, or a message ID to use its newest dead letter
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    left: Uuid,
    /// Dead letter to compare with; defaults to the event in the event store
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    right: Option<Uuid>,
    /// Show values as stored, including secrets
    #[arg(long)]
    raw: bool,
    #[command(flatten)]
    view_reason: ViewReasonArgs,
}

struct ComparedDeadLetter {
    service: String,
    incarnation: Incarnation,
    stored: StoredBody,
    /// The number of dead letters that the same message has, including this one.
    incarnation_count: usize,
}

impl DlqDiffArgs {
    /// Compares body and metadata by value.
    ///
    /// Fails with [`ExitStatus::Conflict`] if an id matches no dead letter or a body is missing.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let payload = PayloadFormatter::new(context, self.raw)?;
        let mut viewed = ViewedMessages::default();
        let left = fetch_dead_letter(context, self.left).await?;
        left.mark_viewed(&mut viewed);

        let mut notes = Vec::from_iter(ambiguity_note(&left, self.left));
        let left_name = display_name(&left);
        let mut left_document = to_document(&left)?;
        let (right_name, right_document) = match self.right {
            Some(id) => {
                let right = fetch_dead_letter(context, id).await?;
                right.mark_viewed(&mut viewed);
                notes.extend(ambiguity_note(&right, id));
                (display_name(&right), to_document(&right)?)
            }
            None => {
                // The event store has only body and metadata, so the other parts cannot be
                // compared.
                left_document.retain(|part, _| matches!(part.as_str(), BODY | METADATA));
                left_document.entry(BODY).and_modify(strip_envelope);
                fetch_event_document(context, &left.incarnation).await?
            }
        };

        let differences = compare(left_document, right_document, &payload);
        let summary = Summary::from_iter([
            ("left".to_owned(), json!(left_name)),
            ("right".to_owned(), json!(right_name)),
            ("differences".to_owned(), json!(differences.len())),
        ]);

        viewed
            .record(context, &self.view_reason.action_reason(&context.settings)?)
            .await;
        let status = context.show_or_emit(&KIND, &differences, &summary, |_| {
            screen::draw(&left_name, &right_name, &differences)
        })?;

        for note in &notes {
            context.console.note(note);
        }
        if !context.console.layout().shows_screen() {
            context.console.note(&format!(
                "The left side is {left_name}, and the right side is {right_name}."
            ));
        }

        Ok(status)
    }
}

impl ComparedDeadLetter {
    fn mark_viewed(&self, viewed: &mut ViewedMessages) {
        let letter = &self.incarnation.letter;
        viewed.add(&self.service, [letter.source_id, letter.dead_letter_id]);
    }
}

fn compare(
    left: Map<String, Value>,
    right: Map<String, Value>,
    payload: &PayloadFormatter,
) -> Vec<JsonDifference> {
    let left = Value::Object(left);
    let right = Value::Object(right);
    differences(
        DiffSide {
            value: &left,
            redacted: &payload.format_document(&left),
        },
        DiffSide {
            value: &right,
            redacted: &payload.format_document(&right),
        },
        NumberComparison::ByValue,
    )
}

/// Fetches the dead letter for `id` from the first service that has one.
async fn fetch_dead_letter(context: &mut Context<'_>, id: Uuid) -> Result<ComparedDeadLetter> {
    let per_service = context
        .store
        .read_each(async |tx| read_dead_letter(tx, id).await)
        .await?;

    let found = per_service
        .into_iter()
        .flatten()
        .next()
        .ok_or_else(|| Error::conflict(format!("no dead letter found for {id}")))?;

    let letter_id = found.incarnation.letter.dead_letter_id;
    context
        .console
        .abbreviate(IdSpace::DeadLetters, [letter_id]);
    Ok(found)
}

async fn read_dead_letter(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<ComparedDeadLetter>> {
    let with_full_errors = false;
    let rows = incarnations::fetch_for_messages(tx, &[id], with_full_errors).await?;
    let incarnation_count = rows.len();
    let (readable, unreadable) = DecodedRow::split(rows);
    if let Some(row) = unreadable
        .into_iter()
        .find(|row| row.id == id || readable.is_empty())
    {
        return Err(Error::new(ExitStatus::Failed, row.to_string()));
    }

    // The dead letters come newest first, so a message id picks its newest one.
    let index = readable
        .iter()
        .position(|row| row.letter.dead_letter_id == id)
        .unwrap_or(0);
    let Some(incarnation) = readable.into_iter().nth(index) else {
        return Ok(None);
    };

    let letter_id = incarnation.letter.dead_letter_id;
    let mut bodies = incarnations::fetch_envelopes(tx, &[letter_id]).await?;
    let stored = bodies.remove(&letter_id).unwrap_or_default();
    Ok(Some(ComparedDeadLetter {
        service: tx.capabilities().service.clone(),
        incarnation,
        stored,
        incarnation_count,
    }))
}

/// Returns a note naming the chosen dead letter, if `id` is a message that has several.
fn ambiguity_note(letter: &ComparedDeadLetter, id: Uuid) -> Option<String> {
    let chosen = letter.incarnation.letter.dead_letter_id;
    let count = letter.incarnation_count;
    if count <= 1 || chosen == id {
        return None;
    }
    Some(format!(
        "Message {id} has {count} dead letters. The newest, {chosen}, was compared."
    ))
}

fn display_name(letter: &ComparedDeadLetter) -> String {
    format!("dead letter {}", letter.incarnation.letter.dead_letter_id)
}

const BODY: &str = "body";
const METADATA: &str = "metadata";

/// Converts a dead letter to a JSON object for comparison. The keys are those that `--where` uses,
/// plus `envelope` for the remaining fields and `own_metadata`.
fn to_document(letter: &ComparedDeadLetter) -> Result<Map<String, Value>> {
    let mut document = Map::new();

    let mut envelope = parse_body(letter.stored.body.as_deref())?;
    if let Value::Object(fields) = &mut envelope {
        for (part, key) in [(BODY, "event_data"), (METADATA, "metadata")] {
            if let Some(value) = fields.shift_remove(key) {
                document.insert(part.to_owned(), value);
            }
        }
    }
    document.insert("envelope".to_owned(), envelope);

    let own_metadata = parse_body(letter.stored.metadata.as_deref())?;
    document.insert("own_metadata".to_owned(), own_metadata);

    Ok(document)
}

/// Reduces a message to its payload, which is all that the event store keeps (facts §3.6).
fn strip_envelope(message: &mut Value) {
    if let Some(keys) = EnvelopeKeys::of(message) {
        *message = message[keys.payload].take();
    }
}

/// Fetches a dead letter's event from the first service that has it. Returns the event's display
/// name and its contents.
async fn fetch_event_document(
    context: &mut Context<'_>,
    incarnation: &Incarnation,
) -> Result<(String, Map<String, Value>)> {
    if incarnation.event_id.is_some() {
        return Err(
            Error::conflict("a projection's dead letter has no body of its own").hint(format!(
                "compare it with another dead letter, or view the event with {}",
                command!("message show ID --payload")
            )),
        );
    }

    let id = incarnation.letter.source_id;
    let per_service = context
        .store
        .read_each(async |tx| bodies::fetch_from_event(tx, id).await)
        .await?;
    let Some(stored) = per_service.into_iter().flatten().next() else {
        let message = format!("event {id} was not found in the event store");
        return Err(Error::conflict(message).hint("specify a second dead letter to compare with"));
    };

    if stored.body.is_none() {
        return Err(Error::conflict(format!(
            "the body of event {id} is no longer in the event store"
        )));
    }

    let mut document = Map::new();
    for (part, text) in [(BODY, &stored.body), (METADATA, &stored.metadata)] {
        if text.is_some() {
            document.insert(part.to_owned(), parse_body(text.as_deref())?);
        }
    }

    Ok((format!("event {id}"), document))
}

fn parse_body(stored: Option<&str>) -> Result<Value> {
    let Some(text) = stored else {
        return Ok(Value::Null);
    };

    serde_json::from_str(text).map_err(|error| {
        Error::new(
            ExitStatus::Failed,
            "the body is too deeply nested to compare",
        )
        .because(error)
    })
}

pub static KIND: ReportKind<JsonDifference> = ReportKind {
    name: "dead-letter-diff",
    version: 1,
    doc: "One difference between two dead letters, or between a dead letter and its event",
    columns: &fields!(|difference| {
        /// path in `--where` syntax, starting with body, metadata, envelope (its other fields) or
        /// own_metadata (the dead letter's own metadata)
        path: format_path(&difference.path),
        /// added (right only), removed (left only) or changed
        change: difference.kind.name(),
        /// left value; secrets are redacted unless --raw is used
        left,
        /// right value; secrets are redacted unless --raw is used
        right,
    }),
    id: "path",
    shape: ReportShape::List,
    summary: &[
        ("left", "the left side of the comparison"),
        ("right", "the right side of the comparison"),
        ("differences", "number of differences"),
    ],
};
