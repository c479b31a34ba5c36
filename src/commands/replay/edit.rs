//! `whizbang dlq edit`: a dead letter's message with another body, as a new message that supersedes it.

use std::collections::BTreeSet;
use std::path::Path;

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use super::args::Options;
use super::plan::Item;
use super::verb::{Replaying, replayed};
use crate::changes::bulk::BulkFlags;
use crate::changes::{self, Chosen, Verb, done, moved};
use crate::commands::looks::Seen;
use crate::commands::payload::redactor;
use crate::context::Context;
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::dead_letter::RecoveryRules;
use crate::domain::printed::command;
use crate::domain::redact::Redactor;
use crate::domain::replay::facts::Body;
use crate::domain::replay::objections::MAY_BE_DROPPED;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::WorkTable;
use crate::domain::tables::table_name;
use crate::domain::tools::ids::parse_uuid;
use crate::domain::tools::json_diff::{Difference, Numbers, Side, differences};
use crate::domain::tools::json_path::path_text;
use crate::domain::tools::text::{escape_terminal, truncate_width};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::NamedIds;
use crate::flags::reason::ChangeFlags;
use crate::store::service::writes::dispositions::{self, Decision, Entry};
use crate::store::service::writes::edits::{self, Sent};
use crate::store::service::writes::{compared, replay};
use crate::store::service::{dead_letters, ring};
use crate::store::{AuditedTx, ReadTx};
use crate::ui::{self, Draft};

/// How wide a value of a change is told.
const VALUE_WIDTH: usize = 60;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("reset_observations", |arg| arg.hide(true)))]
pub struct Edit {
    /// The dead letter, or its message
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Take the new body, or only its payload, from a file, `-` for standard input, rather than from the editor [env: VISUAL, EDITOR]
    #[arg(long, value_name = "FILE")]
    body: Option<String>,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Edit {
    /// Lets the body be edited, tells what changes, and sends the message with it.
    ///
    /// # Errors
    /// Usage (2) for a body that is no JSON, and without an editor or a terminal; conflict (6) for what has no body of its
    /// own; declined (5) when the editor fails; what every change may run into.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let why = changes::reason(context, &self.change)?;
        let ticket = why.ticket.as_ref().map(|ticket| format!(" [{ticket}]")).unwrap_or_default();
        let actor = context.actor()?.name;
        let redactor = redactor(&context.settings)?;
        // A new id was never seen.
        let options = Options { reset_observations: true, ..self.options };
        let (replay, id) = (Replaying::new(options, &context.settings)?, self.id);
        let look = async |tx: &mut ReadTx<'_>| {
            let mut planned = replay.plan(tx, &[id]).await?;
            object(&mut planned, tx.capabilities().recovery());
            let ready = planned.iter().any(|item| item.decisive(&replay.given()).iter().all(|one| one.ask));
            let target = planned.iter().filter(|_| ready).find_map(|item| item.target.as_ref());
            let Some((message, letter)) = target.and_then(|of| Some((of.message_id, of.dead_letter_id?)))
            else {
                return Ok(None);
            };
            let mut seen = Seen::default();
            seen.add(&tx.capabilities().service, [message, letter]);
            Ok(edits::body(tx, letter).await?.map(|body| (body, seen)))
        };
        let old = context.store.read(look).await?;
        let message_id = Uuid::now_v7();
        let mut edit = edits::Edit { message_id, old_body: String::new(), new_body: String::new() };
        let mut changed = Vec::new();
        // Without a body there is something that stands against it, and the change tells what.
        if let Some((old, seen)) = old {
            seen.record(context, &why).await;
            let before: Value = serde_json::from_str(&old).map_err(|error| {
                Error::new(ExitStatus::Conflict, "the body nests too deep to be edited").because(error)
            })?;
            let after = in_envelope(&before, self.new_body(context, &old)?)?;
            let (before_shown, after_shown) = (redacted(&before, &redactor), redacted(&after, &redactor));
            let found = differences(
                Side { value: &before, shown: &before_shown },
                Side { value: &after, shown: &after_shown },
                Numbers::AsWritten,
            );
            if found.is_empty() {
                context.console.note("the body is unchanged; nothing was done");
                return Ok(ExitStatus::Ok);
            }
            for difference in &found {
                context.console.note(&told(difference));
            }
            changed = found.iter().map(place).collect();
            edit = edits::Edit { message_id, old_body: old, new_body: after.to_string() };
        }
        let note = format!("edit: superseded by message {message_id}: {}{ticket}", why.reason);
        let verb = Editing { replay, options: self.options, edit, changed, actor, note };
        let named = NamedIds { ids: vec![self.id], malformed: Vec::new() };
        changes::run(context, &verb, &Chosen::named(named), &self.change, &BulkFlags::default()).await
    }

    /// The new body as it was given.
    fn new_body(&self, context: &mut Context<'_>, old: &str) -> Result<Value> {
        if let Some(file) = &self.body {
            let text = if file == "-" {
                let mut text = String::new();
                context.console.stdin().read_to_string(&mut text).map_err(|error| {
                    Error::usage("the body on standard input cannot be read").because(error)
                })?;
                text
            } else {
                std::fs::read_to_string(file).map_err(|error| {
                    Error::usage(format!("the file of --body cannot be read: {file}")).because(error)
                })?
            };
            return parse(&text).map_err(|why| Error::usage(format!("the body is no JSON: {why}")));
        }
        if !context.console.interactive() {
            return Err(Error::usage("an editor needs a terminal")
                .hint("give the new body with `--body FILE`, `-` for standard input"));
        }
        let editor = context.env.var("VISUAL").or(context.env.var("EDITOR")).map(str::to_owned);
        let Some(editor) = editor else {
            return Err(Error::usage("no editor is set")
                .hint("set VISUAL or EDITOR, or give the new body with `--body FILE`"));
        };
        let draft = Draft::new(Path::new(context.env.var("TMPDIR").unwrap_or("/tmp")), old)?;
        loop {
            let text = draft.edit(&editor)?;
            match parse(&text) {
                Ok(body) => return Ok(body),
                Err(why) => context.console.warn(&format!("the body is no JSON: {why}")),
            }
            if !ui::confirm("edit it again?")? {
                return Err(Error::new(ExitStatus::Declined, "declined; nothing was changed"));
            }
        }
    }
}

/// Reads a body.
fn parse(text: &str) -> Result<Value, String> {
    let body: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if has_nul(&body) { Err("a text in it holds a NUL character".to_owned()) } else { Ok(body) }
}

/// The whole new body. A payload by itself goes into the old envelope, without which no receiver reads it (facts §3.6).
fn in_envelope(before: &Value, after: Value) -> Result<Value> {
    const KEYS: [&str; 3] = ["id", "p", "h"];
    if KEYS.iter().any(|key| before.get(key).is_none()) {
        return Ok(after);
    }
    let missing: Vec<&str> = KEYS.into_iter().filter(|key| after.get(key).is_none()).collect();
    match missing.first() {
        None => Ok(after),
        Some(_) if missing.len() == KEYS.len() => {
            let mut whole = before.clone();
            whole["p"] = after;
            Ok(whole)
        }
        Some(key) => {
            Err(Error::usage(format!("the new body has no `{key}`, without which no receiver reads it"))
                .hint(format!(
                    "give the whole body, as {} shows it, or only the payload, its `p`",
                    command!("dlq show ID --payload")
                )))
        }
    }
}

/// PostgreSQL has no text with a NUL.
fn has_nul(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains('\0'),
        Value::Array(items) => items.iter().any(has_nul),
        Value::Object(fields) => fields.iter().any(|(key, value)| key.contains('\0') || has_nul(value)),
        _ => false,
    }
}

/// A body without what is sensitive.
fn redacted(body: &Value, redactor: &Redactor) -> Value {
    let mut body = body.clone();
    redactor.redact(&mut body);
    body
}

/// The place of a difference; `body` for the whole.
fn place(difference: &Difference) -> String {
    if difference.path.is_empty() { "body".to_owned() } else { path_text(&difference.path) }
}

/// A difference as a line.
fn told(difference: &Difference) -> String {
    let value = |value: &Option<Value>| match value {
        None => "nothing".to_owned(),
        Some(value) => truncate_width(&escape_terminal(&value.to_string()), VALUE_WIDTH).into_owned(),
    };
    let (before, after) = (value(&difference.left), value(&difference.right));
    format!("{}: {before} -> {after}", escape_terminal(&place(difference)))
}

struct Editing {
    replay: Replaying,
    options: Options,
    edit: edits::Edit,
    /// The places that differ.
    changed: Vec<String>,
    actor: String,
    /// The line for the notes of the dead letter.
    note: String,
}

impl Verb for Editing {
    type Facts = Item;

    fn action(&self) -> Action {
        Action::Edit
    }

    fn given(&self) -> Vec<&'static str> {
        self.replay.given()
    }

    fn parameters(&self) -> Value {
        let mut parameters = self.replay.parameters();
        parameters["message_id"] = json!(self.edit.message_id);
        parameters
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Item>>> {
        let mut planned = self.replay.plan(tx, ids).await?;
        object(&mut planned, tx.capabilities().recovery());
        for item in &mut planned {
            let Some(known) = &item.facts else { continue };
            item.warnings.retain(|warning| warning != MAY_BE_DROPPED);
            if known.facts.table == Some(WorkTable::Outbox) {
                item.warnings.push(
                    "to a receiver the new id is another message: one that took the old one runs this one as well"
                        .to_owned(),
                );
            }
            if known.facts.details.event.is_some() {
                item.warnings.push("its event in the event store keeps the old body".to_owned());
            }
            let places = self.changed.len();
            let places = if places == 1 { "1 place".to_owned() } else { format!("{places} places") };
            item.effect = format!("given up; with another body in {places} and a new id it {}", item.effect);
        }
        Ok(planned)
    }

    fn rows(&self, item: &Planned<Item>) -> Vec<Uuid> {
        self.replay.rows(item)
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, planned: &[Planned<Item>]) -> Result<BTreeSet<Uuid>> {
        self.replay.lock(tx, planned).await
    }

    async fn apply(&self, tx: &mut AuditedTx<'_>, items: &[(i32, &Planned<Item>)]) -> Result<Vec<Outcome>> {
        let mut outcomes = Vec::with_capacity(items.len());
        for (ordinal, item) in items {
            outcomes.push(self.send(tx, *ordinal, item).await?);
        }
        Ok(outcomes)
    }
}

impl Editing {
    async fn send(&self, tx: &mut AuditedTx<'_>, ordinal: i32, item: &Planned<Item>) -> Result<Outcome> {
        let Some((known, table)) = item.facts.as_ref().and_then(|known| Some((known, known.facts.table?)))
        else {
            return Ok(moved(item));
        };
        let choice = &known.facts.choice;
        let letter = &choice.chosen.letter;
        let image = (ordinal, letter.dead_letter_id, table_name(&letter.source_table));
        dead_letters::record_before(tx, &[image]).await?;
        match edits::send(tx, table, &replayed(known), &self.edit, self.options.restore_priority).await? {
            Sent::Done => {}
            Sent::Moved => return Ok(moved(item)),
        }
        let entry = Entry { actor: &self.actor, text: &self.note };
        let disposition = Disposition::MARK_PERMANENTLY_FAILED;
        let given_up =
            dispositions::decide(tx, Decision::GiveUp, &[(letter, None)], disposition, entry).await?;
        let Some(left) = given_up.get(&letter.dead_letter_id) else {
            return Err(Error::bug("the dead letter of an edited message could not be given up"));
        };
        let operation = tx.operation_id();
        compared::check_dead_letters(tx, operation, vec![(ordinal, left.state.clone())]).await?;
        let others: Vec<Uuid> = choice.others.iter().map(|other| other.letter.dead_letter_id).collect();
        let instead = vec![letter.dead_letter_id; others.len()];
        let superseded = replay::supersede(tx, &others, &instead).await?;
        let rung = ring::work(tx, table, &[known.facts.stream_id]).await?;
        let mut after = known.after(&superseded);
        after["status"] = json!(RecoveryStatus::GIVEN_UP.to_string());
        after["message_id"] = json!(self.edit.message_id);
        after["supersedes_message_id"] = json!(letter.source_id);
        after["left"] = left.state.clone();
        after["changed"] = json!(self.changed);
        after["event_data"] = serde_json::from_str(&self.edit.new_body).unwrap_or_default();
        let message = format!("message {}: {}; {}", self.edit.message_id, item.effect, rung.phrase());
        Ok(done(item, message, after))
    }
}

/// Objects to what has no body of its own, and to events that are history: the service would store the new one beside the old one.
fn object(planned: &mut [Planned<Item>], recovery: RecoveryRules) {
    for item in planned {
        let Some(known) = &item.facts else { continue };
        if known.facts.table == Some(WorkTable::Perspective) {
            let message = "a projection has no body of its own: it applies its event, which is history";
            item.objections.push(Objection::new("no-body", message));
        } else if recovery.follows_message && known.facts.table == Some(WorkTable::Inbox) {
            let message = "only the service itself can put an inbox message back whole, and it takes none with another body";
            item.objections.push(Objection::new("service-only", message));
        } else if known.facts.details.body == Body::InEventStore {
            let message = "its body is in the event store alone, and events are history";
            item.objections.push(Objection::new("no-body", message));
        } else if recovery.follows_message && known.facts.details.event.is_some() {
            let message = "its event is in the event store, and the service would store the edited one beside it: projections would apply both";
            item.objections.push(Objection::new("event-stored", message));
        }
    }
}
