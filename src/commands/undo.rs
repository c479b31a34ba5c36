//! `whizbang undo` and `whizbang operation undo`: take back what an operation did, item by item, where the row is still as it
//! left it.
//!
//! The record of each item says how: `before` is the row as it was, and `after` is all that the change left different. By `after` it is
//! seen whether somebody has changed the row since, the only thing that stands against an undo. A new verb gets its place in
//! `How::of`.

mod plan;
mod verb;

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use self::verb::Undoing;
use super::operation::show::find;
use crate::changes::bulk::BulkFlags;
use crate::changes::work::cap;
use crate::changes::{self, Chosen, Verb};
use crate::context::Context;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::Action;
use crate::domain::printed::command;
use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::reason::ChangeFlags;
use crate::flags::recorded::was_given;
use crate::store::ReadTx;
use crate::store::record::bulk::{Members, Operation};
use crate::store::record::undo::{Last, last_change, undone_by, unfinished};

// Arguments of `undo`; `operation undo` has the same, and has to be given the id.
#[derive(Args, Clone, Debug)]
pub struct Undo {
    /// The operation to take back [default: your last change that is not taken back yet]
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Option<Uuid>,
    /// Start counting attempts from zero
    #[arg(long, help_heading = "Guards")]
    reset_attempts: bool,
    /// How many attempts the service makes; it warns of messages that have none left
    #[arg(long, help_heading = "Guards", value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = at_least(1_i32))]
    max_attempts: i32,
    #[command(flatten)]
    needless: Needless,
    #[command(flatten)]
    bulk: BulkFlags,
    #[command(flatten)]
    change: ChangeFlags,
}

// Flags that scripts may give still: an undo leaves each row as it was, and nothing stands against that any more.
#[derive(Args, Clone, Copy, Debug)]
struct Needless {
    /// Keep the count, as it is kept anyway
    #[arg(long, hide = true, conflicts_with = "reset_attempts")]
    keep_attempts: bool,
    /// Changes nothing
    #[arg(long, hide = true)]
    accept_deletion: bool,
    /// Changes nothing
    #[arg(long, hide = true)]
    break_at_most_once: bool,
}

impl Undo {
    /// Takes it back.
    ///
    /// # Errors
    /// Conflict (6) when there is no such operation, something of it is left to do, or it is itself an undo; what every
    /// change may run into.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let Last { id, is_older } = match self.id {
            Some(id) => Last { id, is_older: false },
            None => find_last(context).await?,
        };
        let found = find(context, id).await?;
        let earlier = |error: Error| match self.id {
            Some(_) => error,
            None => error.hint(format!(
                "an earlier change is taken back by its id: {} has them",
                command!("audit list")
            )),
        };
        let (how, action) = check(id, &found).map_err(earlier)?;
        let what = format!(
            "{action} of {done}, {when} by {actor}: {reason} (operation {id})",
            action = found.action,
            done = items(found.tally().done),
            when = found.started_at.ago(context.now()),
            actor = found.actor,
            reason = found.reason,
        );
        if is_older && self.change.yes {
            let error = Error::new(
                ExitStatus::Declined,
                "your last change is taken back already; nothing was changed",
            );
            return Err(error.hint(format!("{} takes back the one before it: {what}", command!("undo {id}"))));
        }
        match is_older {
            true => context.console.warn(&format!(
                "your last change is taken back already; this takes back an older one: {what}"
            )),
            false => context.console.note(&format!("takes back: {what}")),
        }
        context.store.aim_at(&found.service)?;
        let (reset_attempts, max_attempts) = (self.reset_attempts, self.max_attempts);
        let verb = Undoing::new(Options { operation: id, action, how, reset_attempts, max_attempts });
        let members = Members::DoneBy { operation: id, by_message: how.by_message() };
        let chosen = Chosen::new(members, json!({"operation": id}));
        changes::run(context, &verb, &chosen, &self.change, &self.bulk).await
    }
}

fn items(count: u64) -> String {
    if count == 1 { "1 item".to_owned() } else { format!("{count} items") }
}

/// The last change of who runs this.
async fn find_last(context: &mut Context<'_>) -> Result<Last> {
    let actor = context.actor()?.name;
    let look =
        async |tx: &mut ReadTx<'_>| Ok((last_change(tx, &actor).await?, unfinished(tx, &actor).await?));
    let (last, unfinished) = context.store.read(look).await?;
    // Ids of operations sort by time. That one which was begun is the last change says the refusal to take it back.
    if let Some(later) = unfinished.filter(|id| last.is_none_or(|last| last.id < *id)) {
        context.console.warn(&format!(
            "a later operation of yours is not done yet: {} goes on with it",
            command!("operation resume {later}")
        ));
    }
    last.ok_or_else(|| {
        Error::conflict(format!("{actor} has changed nothing here, or has taken back all of it")).hint(
            format!(
                "{} shows who changed what, and {} takes back one of these",
                command!("audit list"),
                command!("undo OPERATION_ID")
            ),
        )
    })
}

/// How an operation is taken back, where it has ended and can be.
fn check(id: Uuid, found: &Operation) -> Result<(How, Action)> {
    if found.is_open() {
        return Err(Error::new(
            ExitStatus::Conflict,
            format!(
                "the {} has not ended yet: {} of {} are left to do",
                found.action,
                found.pending,
                items(found.tally().matched())
            ),
        )
        .hint(format!("{} goes on with it where it was interrupted", command!("operation resume {id}")))
        .hint(format!(
            "or end it with {}, and take back what it did with {}",
            command!("operation cancel {id}"),
            command!("undo {id}")
        )));
    }
    let action = found.action().ok_or_else(|| {
        Error::new(ExitStatus::Schema, format!("this program cannot take back '{}'", found.action))
            .hint("use the version of the program that did it")
    })?;
    let how = How::of(action).ok_or_else(|| no_way_back(action, id, &found.parameters))?;
    Ok((how, action))
}

/// The undo that was planned with these parameters.
///
/// # Errors
/// Schema (7) when this program does not know what is to be taken back.
pub fn undoing(parameters: &Value) -> Result<impl Verb + use<>> {
    let unknown = || Error::schema("this program does not know what the plan is to take back");
    let operation = undone_by(parameters).ok_or_else(unknown)?;
    let named = |action: &Action| parameters["undoes"] == action.name();
    let action = Action::ALL.iter().copied().find(named).ok_or_else(unknown)?;
    let cap = parameters["max_attempts"].as_i64().and_then(|cap| i32::try_from(cap).ok());
    Ok(Undoing::new(Options {
        operation,
        action,
        how: How::of(action).ok_or_else(unknown)?,
        reset_attempts: was_given(parameters, cap::RESET),
        max_attempts: cap.unwrap_or(DEFAULT_MAX_ATTEMPTS),
    }))
}

/// Why an operation has no undo, and what there is instead.
fn no_way_back(action: Action, id: Uuid, parameters: &Value) -> Error {
    let (why, instead) = match action {
        Action::Purge => (
            "what it deleted has a way back of its own",
            format!("{} brings it back from the record", command!("dlq restore {id}")),
        ),
        Action::Restore => (
            "it brought back what is finished, which a purge deletes",
            format!("delete it again with {}", command!("dlq purge --older-than ..")),
        ),
        Action::Undo => (
            "what it took back is done again by the command that did it first",
            undone_by(parameters).map_or_else(
                || format!("{} shows what was done", command!("audit list")),
                |first| {
                    let show = command!("audit show {first}");
                    format!("{show} tells what was done first: run that command again")
                },
            ),
        ),
        Action::Compensate | Action::Complete | Action::Reconcile => (
            "what it did is the service's own, and nothing here knows how that is taken back",
            format!("{} tells what was done", command!("audit show {id}")),
        ),
        Action::Policy => (
            "a rule holds until it is set anew",
            format!(
                "{} lists the rules, and {} changes them",
                command!("policy show"),
                command!("policy set replay --over 1000")
            ),
        ),
        Action::Look => {
            ("it changed nothing", format!("{} tells which messages were seen", command!("audit show {id}")))
        }
        Action::Prune => (
            "the images are gone; the record of what was done to which message is not",
            format!("{} tells what was done, by whom and why", command!("audit list")),
        ),
        _ => (
            "schema whizbang_operator holds the record of all changes, this one too, and is only built on",
            "restore a backup of the database where it has to go".to_owned(),
        ),
    };
    let name = action.name();
    Error::new(ExitStatus::Conflict, format!("'{name}' cannot be taken back: {why}")).hint(instead)
}

/// The way back of a kind of change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum How {
    /// Work rows that stayed where they are get what they had.
    Row,
    /// Promoted rows go back into their table.
    PutBack,
    /// Replayed rows go out of their table.
    TakeOut,
    /// Messages that an edit made go out of their table, and the dead letters that they superseded get what they had.
    Unsend,
    /// Dead letters that stayed dead letters get what they had.
    Letter,
    /// Dead letters that an import brought go again.
    Remove,
}

impl How {
    fn of(action: Action) -> Option<Self> {
        match action {
            Action::Park | Action::Unpark | Action::Retry | Action::Release => Some(Self::Row),
            Action::Promote => Some(Self::PutBack),
            Action::Replay => Some(Self::TakeOut),
            Action::Edit => Some(Self::Unsend),
            Action::Hold
            | Action::Unhold
            | Action::GiveUp
            | Action::RetryByService
            | Action::Note
            | Action::Sweep
            | Action::ReleaseCohort => Some(Self::Letter),
            Action::Import => Some(Self::Remove),
            Action::Purge
            | Action::Restore
            | Action::Resolve
            | Action::Compensate
            | Action::Complete
            | Action::Reconcile
            | Action::Undo
            | Action::Runbook
            | Action::Acknowledge
            | Action::Policy
            | Action::Look
            | Action::Prune
            | Action::Migrate => None,
        }
    }

    /// Whether the items of such a change are known by their message: their rows are, or were, work rows.
    fn by_message(self) -> bool {
        matches!(self, Self::Row | Self::PutBack)
    }

    /// Whether it changes, removes or makes a work row.
    fn has_row(self) -> bool {
        !matches!(self, Self::Letter | Self::Remove)
    }

    /// Whether a work row that the change put in goes out again.
    fn takes_out(self) -> bool {
        matches!(self, Self::TakeOut | Self::Unsend)
    }
}

/// What is taken back, and with which flags.
#[derive(Clone, Copy, Debug)]
struct Options {
    operation: Uuid,
    action: Action,
    how: How,
    reset_attempts: bool,
    max_attempts: i32,
}
