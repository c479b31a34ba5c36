//! The keys that run commands, and the command that each of them builds for a selection.
//!
//! A key only builds an ordinary command line. It never adds `--yes` or an override.

use super::access::RoleAccess;
use super::item::{Item, ListedGroup, ListedLetter, ListedSaga, QueuedMessage};
use super::problem::{ProblemId, ProblemStanding};
use super::selection::{Selection, SelectionExtent};
use crate::changes::engine::bulk::pace::{MAX_REPLAY_WITHOUT_CANARY, SUGGESTED_CANARY};
use crate::domain::invariant::RepairPolicy;
use crate::domain::operation::OperationState;
use crate::domain::saga::SagaStatus;
use crate::domain::tables::WorkTable;
use crate::invocation::CommandId;
use crate::invocation::suggest::{SuggestedCommand, command, quote};
use crate::monitoring::health::checks::CheckName;
use crate::store::operator::activity::OpenOperation;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub enum ActionKey {
    Run,
    Promote,
    Pause,
    Abandon,
    Compensate,
    Approve,
    Acknowledge,
    Report,
    Undo,
}

/// The command that a key runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyCommand {
    /// A verb for the footer.
    pub label: &'static str,
    pub command: SuggestedCommand,
    /// What the screen has to ask first, because the command doesn't.
    pub question: Option<String>,
}

impl KeyCommand {
    pub fn new(label: &'static str, command: SuggestedCommand) -> Self {
        Self {
            label,
            command,
            question: None,
        }
    }
}

/// The command of a key, or a sentence that says why the key doesn't apply.
pub type KeyResult = Result<KeyCommand, String>;

impl ActionKey {
    pub const ALL: &[Self] = <Self as strum::VariantArray>::VARIANTS;

    pub fn from_char(key: char) -> Option<Self> {
        Self::ALL
            .iter()
            .copied()
            .find(|action| action.to_char() == key)
    }

    pub const fn to_char(self) -> char {
        match self {
            Self::Run => 'r',
            Self::Promote => 'd',
            Self::Pause => 'p',
            Self::Abandon => 'x',
            Self::Compensate => 'c',
            Self::Approve => 'A',
            Self::Acknowledge => 'a',
            Self::Report => 'm',
            Self::Undo => 'u',
        }
    }

    pub const fn help(self) -> &'static str {
        match self {
            Self::Run => "Replay dead letters, retry messages, or resume an operation",
            Self::Promote => "Move queued messages to the dead letters",
            Self::Pause => "Put dead letters on hold, or park or unpark messages",
            Self::Abandon => "Give up dead letters, or cancel an operation",
            Self::Compensate => "Compensate a saga, or repair several by their policy",
            Self::Approve => "Approve another person's operation",
            Self::Acknowledge => "Acknowledge the problem for 4 hours, unless it gets worse",
            Self::Report => "Write a report on a message, for a ticket",
            Self::Undo => "Undo the selected change, or else your last one",
        }
    }

    /// Whether the key can be offered only after its result has been previewed.
    pub fn needs_outlook(self, selection: &Selection) -> bool {
        match self {
            Self::Acknowledge | Self::Report | Self::Undo => false,
            Self::Run if selection.is_about_invariants() => false,
            _ => !selection.items.is_empty() && selection.problem.id != ProblemId::YourChanges,
        }
    }

    /// Builds the key's command. [`Self::Undo`] depends on the changes, so the board builds it.
    pub fn command(self, selection: &Selection, access: &RoleAccess) -> KeyResult {
        if mixes_part_with_unread_group(selection) && self != Self::Acknowledge {
            return Err(
                "The filter matches some of these groups only in part. Select one group."
                    .to_owned(),
            );
        }

        let command = match self {
            Self::Acknowledge => return acknowledge(selection),
            Self::Compensate => {
                return repair(selection).unwrap_or_else(|| Err(self.not_applicable()));
            }
            Self::Pause if selection.problem.id == ProblemId::OnHold => {
                return Err("These dead letters are already on hold.".to_owned());
            }
            Self::Pause if selection.problem.id.is_solved_by_pause() => {
                let command = selection.problem.command.clone();
                let is_park = selection.problem.id == ProblemId::REJECTED_PUBLISHES;
                command.map(|it| KeyCommand::new(if is_park { "park" } else { "hold" }, it))
            }
            Self::Report => report(selection),
            Self::Run if selection.problem.id == ProblemId::QUEUE_DELAY => {
                run_demo_worker(selection)
            }
            Self::Run if selection.is_about_invariants() => {
                Some(KeyCommand::new("check now", command!("invariant check")))
            }
            _ => match selection.single() {
                Some(Item::Operation(operation)) => self.for_operation(operation, access),
                _ => return self.for_items(selection, access),
            },
        };
        command.ok_or_else(|| self.not_applicable())
    }

    /// Whether the key could override a postponement. A park or a hold only extends one, and a
    /// filter unparks everyone's messages too.
    pub fn spares_postponed(self) -> bool {
        self != Self::Pause
    }

    /// Builds the command for messages or dead letters.
    fn for_items(self, selection: &Selection, access: &RoleAccess) -> KeyResult {
        let build = |selection| {
            let command = self.for_messages(selection);
            command.or_else(|| self.for_dead_letters(selection, access))
        };
        let for_all = build(selection).ok_or_else(|| self.not_applicable())?;
        if !self.spares_postponed() {
            return Ok(for_all);
        }

        build(&selection.without_spared()).ok_or_else(|| {
            "All of these were postponed by someone else. Select one to change it.".to_owned()
        })
    }

    fn not_applicable(self) -> String {
        let works_on = match self {
            Self::Run => "dead letters, queued messages and unfinished operations",
            Self::Promote => "queued messages",
            Self::Pause => "dead letters and queued messages",
            Self::Abandon => "dead letters and unfinished operations",
            Self::Compensate => "sagas",
            Self::Approve => "an operation that is waiting for approval",
            Self::Acknowledge => "a check that has found a problem",
            Self::Report => "a single message or dead letter",
            Self::Undo => "your changes",
        };
        format!("`{}` only works on {works_on}.", self.to_char())
    }

    fn for_messages(self, selection: &Selection) -> Option<KeyCommand> {
        let messages = selection.all(Item::as_message)?;
        let verb = match self {
            Self::Run => "retry",
            Self::Promote => "promote",
            Self::Pause if are_all_parked(&messages) => "unpark",
            Self::Pause => "park",
            _ => return None,
        };
        let ids = join(messages.iter().map(|message| message.row.message_id));

        // An id can be in two tables. Without `--table`, the command refuses such an id.
        let table = common_table(&messages).map(|table| format!(" --table {}", table.queue_name()));
        let table = table.unwrap_or_default();
        Some(KeyCommand::new(verb, command!("{verb} {ids}{table}")))
    }

    fn for_dead_letters(self, selection: &Selection, access: &RoleAccess) -> Option<KeyCommand> {
        let (label, verb) = match self {
            Self::Run => ("replay", "replay"),
            Self::Pause => ("hold", "dlq hold"),
            Self::Abandon => ("give up", "dlq give-up"),
            _ => return None,
        };
        let mut operands = match (
            selection.all(Item::as_dead_letter),
            selection.all(Item::as_group),
        ) {
            (Some(letters), _) => letter_ids(letters),
            (_, Some(groups)) if groups.iter().any(|group| group.unfiltered_count.is_some()) => {
                letter_ids(groups.iter().flat_map(|group| &group.members).collect())
            }
            (_, groups) => group_filter(self, &groups?, selection.extent)?,
        };

        let is_large = selection.count() > MAX_REPLAY_WITHOUT_CANARY;
        if self == Self::Run && is_large && access.is_production {
            operands += &format!(" --canary {SUGGESTED_CANARY}");
        }
        Some(KeyCommand::new(label, command!("{verb} {operands}")))
    }

    fn for_operation(self, operation: &OpenOperation, access: &RoleAccess) -> Option<KeyCommand> {
        let id = operation.operation_id;
        let cancel = KeyCommand {
            question: Some(format!(
                "Cancel the `{}` operation that {} planned? Changes it has already made are kept.",
                operation.action, operation.actor
            )),
            ..KeyCommand::new("cancel", command!("operation cancel {id}"))
        };
        let may_cancel = cancel
            .command
            .outline()
            .is_some_and(|invocation| access.refusal(&invocation).is_none());

        let (label, command) = match (self, &operation.state) {
            (Self::Run, OperationState::Planned) => ("apply", command!("operation apply {id}")),
            (Self::Run, OperationState::Running) => ("resume", command!("operation resume {id}")),
            (Self::Approve, OperationState::AwaitingApproval) => {
                ("approve", command!("operation approve {id}"))
            }
            (Self::Abandon, OperationState::AwaitingApproval) if !may_cancel => {
                ("reject", command!("operation reject {id}"))
            }
            (Self::Abandon, _) => return Some(cancel),
            _ => return None,
        };
        Some(KeyCommand::new(label, command))
    }
}

pub fn are_all_parked(messages: &[&QueuedMessage]) -> bool {
    messages.iter().all(|message| message.row.is_parked())
}

/// The table that all the messages are in, if they are in the same.
pub fn common_table(messages: &[&QueuedMessage]) -> Option<WorkTable> {
    let table = messages.first()?.row.table;
    let is_common = messages.iter().all(|message| message.row.table == table);
    is_common.then_some(table)
}

fn join(words: impl Iterator<Item = impl ToString>) -> String {
    let words: Vec<String> = words.map(|word| word.to_string()).collect();
    words.join(" ")
}

/// Part of a group is selected by its ids, which can't be combined with a group whose dead letters
/// were not all read.
fn mixes_part_with_unread_group(selection: &Selection) -> bool {
    let groups = selection.all(Item::as_group).unwrap_or_default();
    let is_unread = |group: &&ListedGroup| group.unread_count() > 0;
    groups.iter().any(|group| group.unfiltered_count.is_some()) && groups.iter().any(is_unread)
}

/// Lists dead letters oldest first, which keeps the order of their streams.
fn letter_ids(mut letters: Vec<&ListedLetter>) -> String {
    letters.sort_by_key(|listed| listed.letter.chronological_key());
    join(letters.iter().map(|listed| listed.letter.dead_letter_id))
}

/// Builds the flags that select exactly the dead letters that were counted in these groups.
fn group_filter(
    key: ActionKey,
    groups: &[&ListedGroup],
    extent: SelectionExtent,
) -> Option<String> {
    let first = groups.first()?;
    let mut flags = vec![format!("--status {}", first.letters)];
    if extent != SelectionExtent::WholeProblem {
        flags.extend(
            groups
                .iter()
                .map(|group| format!("--group {}", group.key())),
        );
    }

    flags.push(format!("--older-than {}", first.counted_at));
    if !first.is_count_partial {
        let count: i64 = groups.iter().map(|group| group.group.count).sum();
        // A replay takes only one of a message's dead letters, so it may match fewer.
        flags.push(match key {
            ActionKey::Run => format!("--max-items {count}"),
            _ => format!("--expect {count}"),
        });
    }
    Some(flags.join(" "))
}

/// Compensates one saga, and lets the policy choose the repair for several. Returns `None` if the
/// selection is not about sagas.
fn repair(selection: &Selection) -> Option<KeyResult> {
    if let Some(Item::Finding(finding)) = selection.single() {
        if finding.repair == RepairPolicy::Human.name() {
            return Some(Err(
                "This finding needs a person. Press `:` to resolve it.".to_owned()
            ));
        }
        let ids = [finding.saga_id.as_deref()?];
        return Some(Ok(reconcile(finding.saga.as_ref()?, &ids)));
    }

    let sagas = selection.all(Item::as_saga)?;
    let ListedSaga { definition, stuck } = sagas.first()?;
    let kind = &definition.name;
    let has_failed = |saga: &&ListedSaga| saga.stuck.status == SagaStatus::CompensationFailed;

    Some(if definition.is_library_saga() {
        Err("Only the service's own code can repair a library saga.".to_owned())
    } else if selection.single().is_some() {
        let id = quote(&stuck.saga.saga_id);
        let command = command!("saga compensate {id} --saga {}", quote(kind));
        Ok(KeyCommand::new("compensate", command))
    } else if sagas.iter().any(has_failed) {
        Err("Failed compensations are retried one at a time. Select one first.".to_owned())
    } else if sagas.iter().any(|saga| saga.definition.name != *kind) {
        Err("These sagas are of several kinds. Filter or mark those of one kind.".to_owned())
    } else {
        let ids = sagas.iter().map(|saga| saga.stuck.saga.saga_id.as_str());
        Ok(reconcile(kind, &Vec::from_iter(ids)))
    })
}

fn reconcile(kind: &str, ids: &[&str]) -> KeyCommand {
    let count = ids.len();
    let id_flags = join(ids.iter().map(|id| format!("--id={}", quote(id))));
    let command = command!(
        "reconcile {} --apply --max-repairs {count} {id_flags}",
        quote(kind)
    );
    KeyCommand::new("repair", command)
}

/// The demo's delay ends only when its worker runs.
fn run_demo_worker(selection: &Selection) -> Option<KeyCommand> {
    let command = selection.problem.command.clone()?;
    let is_demo = command.outline()?.command == CommandId::Demo;
    is_demo.then(|| KeyCommand::new("run the worker", command))
}

fn acknowledge(selection: &Selection) -> KeyResult {
    let problem = &selection.problem;
    if problem.standing == ProblemStanding::Acknowledged {
        return Err("This problem has already been acknowledged.".to_owned());
    }

    let check = match problem.id {
        ProblemId::Check(check) => check,
        ProblemId::UncheckedInvariants => CheckName::Invariants,
        ProblemId::ServiceNote(_) => {
            return Err(
                "A service warning raises no alert, so it needs no acknowledgement.".to_owned(),
            );
        }
        _ => return Err(ActionKey::Acknowledge.not_applicable()),
    };
    let command = command!("check --ack {check} --until +4h");
    Ok(KeyCommand::new("acknowledge", command))
}

fn report(selection: &Selection) -> Option<KeyCommand> {
    let item = selection.single()?;
    let id = item.id()?;
    matches!(item, Item::Message(_) | Item::DeadLetter(_))
        .then(|| KeyCommand::new("report", command!("message report {id}")))
}
