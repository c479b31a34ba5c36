//! The messages between a requester and a runner. The runner trusts nothing that it receives.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::consent::ConfirmedPreview;
use super::saga::repair::RepairPreview;
use super::status_filter::{RecordedStatus, StatusFilter};
use crate::invocation::catalog::CommandEffect;
use crate::invocation::suggest::ConnectionFlags;
use crate::invocation::{CommandId, Flag, Invocation};

/// The most words that a request may have. Longer lists of ids travel as its standard input, which
/// takes far less memory to read.
pub const MAX_REQUEST_WORDS: usize = 10_000;

/// The delivery of a request. What became of its change is recorded in its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum RequestState {
    Waiting,
    /// A runner has claimed it.
    Running,
    /// It has a reply.
    Finished,
    /// Its requester withdrew it.
    Cancelled,
    Expired,
}

/// Names the command or flag for which a role needs direct access, if there is one.
pub fn find_unrequestable(invocation: &Invocation) -> Option<&'static str> {
    let path = invocation.command.path();
    match invocation.command {
        command if !command.spec().can_be_requested => Some(path),
        CommandId::Check if invocation.effect() == CommandEffect::Answers => Some(path),
        CommandId::Reconcile if invocation.is_change() => Some("reconcile --apply"),
        _ => [Flag::BreakGlass, Flag::Reserve, Flag::Ledger]
            .into_iter()
            .find(|flag| invocation.has(*flag))
            .map(Flag::name),
    }
}

/// Removes the flags that the requester handles itself.
pub fn without_local_flags(mut invocation: Invocation) -> Invocation {
    for flag in [Flag::Yes, Flag::Follow, Flag::Report] {
        invocation.remove(flag);
    }

    // A requester can preview everything but repairs, whose probes may need the runner's keys.
    let previews_repairs = matches!(
        invocation.command,
        CommandId::SagaCompensate | CommandId::SagaComplete | CommandId::Reconcile
    );
    if !previews_repairs {
        invocation.remove(Flag::DryRun);
    }
    invocation
}

/// A command that a requester asks a runner to run.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct RunnerSubmission {
    /// The command's arguments, from [`Invocation::to_args`].
    pub words: Vec<String>,
    /// The command's standard input.
    pub input: String,
    /// The name that the requester claims. Only their database role is known for certain.
    pub actor: Option<String>,
    /// Whether that is the name of their login. Versions before 0.7 don't say.
    pub has_default_actor: bool,
    /// Whether `--status on-hold` means that status. Otherwise it leaves out the holds until a
    /// deploy, and includes promotions.
    pub has_exact_statuses: bool,
    /// The preview that the requester confirmed, or `None` if there was no prompt.
    pub confirmed: Option<ConfirmedPreview>,
    pub presentation: ReplyPresentation,
}

impl RunnerSubmission {
    /// The words that select today what the requester meant.
    pub fn current_words(&self) -> Vec<String> {
        let translate = |word: &String| {
            let status = word
                .strip_prefix("--status=")
                .and_then(|it| it.parse().ok());
            if status == Some(StatusFilter::ON_HOLD) && !self.has_exact_statuses {
                format!(
                    "--status={}",
                    StatusFilter::Recorded(RecordedStatus::HeldIndefinitely)
                )
            } else {
                word.clone()
            }
        };
        self.words.iter().map(translate).collect()
    }
}

/// How to format the result for the requester.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct ReplyPresentation {
    pub format: String,
    pub columns: Option<Vec<String>>,
    pub width: Option<u16>,
    pub wide: bool,
    pub exact: bool,
    pub absolute: bool,
    pub fail_if_empty: bool,
    /// The connection flags to include in suggested commands.
    pub connection: ConnectionFlags,
}

/// The output and exit code of a command that ran on the runner.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct RunnerReply {
    pub exit_code: u8,
    pub output: String,
    pub warnings: Vec<String>,
    pub notes: Vec<String>,
    /// The suggested command lines, each with its purpose.
    pub next_steps: Vec<(String, String)>,
    /// The operation that the command recorded, if it changed anything.
    pub made: Option<Uuid>,
    /// The result of a repair's dry run.
    #[serde(rename = "forecast")]
    pub repair: Option<RepairPreview>,
    pub error: Option<String>,
    pub hints: Vec<String>,
}
