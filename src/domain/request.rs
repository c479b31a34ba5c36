//! What a requester sends to a runner, and what comes back. The runner trusts none of what it
//! receives.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::tables::WorkTable;
use crate::invocation::suggest::Connection;

/// A command line in parts, without the flags that all commands share.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandParts {
    /// Such as `dlq hold`.
    pub path: String,
    /// Each as `--name` or `--name=value`.
    pub options: Vec<String>,
    pub positionals: Vec<String>,
}

impl CommandParts {
    /// The command line without the program's name. A positional can't be mistaken for an option.
    pub fn words(&self) -> Vec<String> {
        let mut words: Vec<String> = self.path.split(' ').map(str::to_owned).collect();
        words.extend_from_slice(&self.options);
        if !self.positionals.is_empty() {
            words.push("--".to_owned());
            words.extend_from_slice(&self.positionals);
        }
        words
    }

    pub fn has(&self, flag: &str) -> bool {
        self.options
            .iter()
            .any(|option| option.split('=').next() == Some(flag))
    }
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct RunnerSubmission {
    /// See [`CommandParts::words`].
    pub words: Vec<String>,
    /// The command's standard input.
    pub input: String,
    /// The name that the requester claims. Only their database role is known for certain.
    pub actor: Option<String>,
    /// `None` if there was no prompt.
    pub confirmed: Option<ConfirmedPreview>,
    pub presentation: ReplyPresentation,
}

/// What the requester saw before saying yes. It can only narrow the change.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct ConfirmedPreview {
    /// Each id with its work table, if a filter selected it there. An id can be in two tables.
    pub shown: Vec<(Option<WorkTable>, Uuid)>,
    /// Those of `shown` that would not have been changed.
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
    /// For the commands that the result suggests.
    pub connection: Connection,
}

/// What the command printed on the runner, and how it ended.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct RunnerReply {
    pub exit_code: u8,
    pub output: String,
    pub warnings: Vec<String>,
    pub notes: Vec<String>,
    /// The operation, if it changed anything.
    pub made: Option<Uuid>,
    pub error: Option<String>,
    pub hints: Vec<String>,
}
