//! The messages between a requester and a runner. The runner trusts nothing that it receives.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::tables::WorkTable;
use crate::invocation::suggest::ConnectionFlags;

/// A command line in parts, without the flags that all commands share.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandParts {
    /// The subcommand, such as `dlq hold`.
    pub path: String,
    /// The options, each as `--name` or `--name=value`.
    pub options: Vec<String>,
    pub positionals: Vec<String>,
}

impl CommandParts {
    /// Joins the parts into arguments, without the program's name. A `--` keeps positionals from
    /// being mistaken for options.
    pub fn to_args(&self) -> Vec<String> {
        let mut args: Vec<String> = self.path.split(' ').map(str::to_owned).collect();
        args.extend_from_slice(&self.options);
        if !self.positionals.is_empty() {
            args.push("--".to_owned());
            args.extend_from_slice(&self.positionals);
        }
        args
    }

    pub fn has_flag(&self, flag: &str) -> bool {
        self.options
            .iter()
            .any(|option| option.split('=').next() == Some(flag))
    }
}

/// A command that a requester asks a runner to run.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct RunnerSubmission {
    /// The command's arguments, from [`CommandParts::to_args`].
    pub words: Vec<String>,
    /// The command's standard input.
    pub input: String,
    /// The name that the requester claims. Only their database role is known for certain.
    pub actor: Option<String>,
    /// The preview that the requester confirmed, or `None` if there was no prompt.
    pub confirmed: Option<ConfirmedPreview>,
    pub presentation: ReplyPresentation,
}

/// The preview that the requester confirmed. It can only narrow the change.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct ConfirmedPreview {
    /// Each id with its work table, if a filter selected it there. An id can be in two tables.
    pub shown: Vec<(Option<WorkTable>, Uuid)>,
    /// The ids in `shown` that would not have been changed.
    pub refused: Vec<Uuid>,
    /// The revision of the saga to repair.
    pub revision: Option<String>,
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
    pub error: Option<String>,
    pub hints: Vec<String>,
}
