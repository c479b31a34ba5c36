//! The configured queries and commands of a saga, and the meaning of their answers.
//!
//! Anything but a clear yes or no is unknown, and never leads to a repair.

use std::fmt;
use std::time::Duration;

use serde_json::Value;

use super::repair::StepAnswer;
use crate::base::glob::Glob;

/// The placeholder for the saga's id in a command's arguments.
pub const SAGA_ID: &str = "{saga_id}";
/// The placeholder for a repair's key, which is the same on every try.
pub const REPAIR_KEY: &str = "{repair_key}";
/// The placeholder for the saga version that a repair is based on.
pub const VERSION: &str = "{version}";

/// A statement or a command, with its timeout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SagaCall {
    pub callee: SagaCallee,
    pub timeout: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SagaCallee {
    /// A single statement. `$1` is the saga's id as text, `$2` the repair key and `$3` the saga's
    /// version.
    Sql(String),
    /// A program and its arguments, run without a shell.
    Command(Vec<String>),
}

/// A call that asks a participant whether its step took effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SagaProbe {
    /// The probe's name, unique within the saga.
    pub name: String,
    pub call: SagaCall,
    /// The names of the values that a repair doesn't depend on.
    pub ignored: Vec<Glob>,
    pub reversibility: Reversibility,
}

/// What the configuration says about whether a compensation can undo a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reversibility {
    Reversible,
    Irreversible,
    /// Only a `captured` sum then shows a job that the step is a payment, and not a shipment.
    Unstated,
}

/// The reason why a saga's id cannot be passed to a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidSagaId {
    #[error("the saga id starts with a dash, so a command could mistake it for an option")]
    LeadingDash,
    #[error("the saga id contains a NUL character")]
    Nul,
}

/// Fills in a command's arguments for one saga. `extra_placeholders` holds the values of further
/// placeholders, such as [`REPAIR_KEY`].
///
/// Fails if the command could misread the id.
pub fn expand_arguments(
    command: &[String],
    saga_id: &str,
    extra_placeholders: &[(&str, &str)],
) -> Result<Vec<String>, InvalidSagaId> {
    if saga_id.contains('\0') {
        return Err(InvalidSagaId::Nul);
    }
    if saga_id.starts_with('-') && command.iter().any(|argument| argument.starts_with(SAGA_ID)) {
        return Err(InvalidSagaId::LeadingDash);
    }

    let placeholders = [&[(SAGA_ID, saga_id)], extra_placeholders].concat();
    Ok(command
        .iter()
        .map(|argument| fill_placeholders(argument, &placeholders))
        .collect())
}

/// Replaces the placeholders. Inserted values are not scanned again, because they may look like
/// placeholders.
fn fill_placeholders(argument: &str, placeholders: &[(&str, &str)]) -> String {
    let Some(((placeholder, value), others)) = placeholders.split_first() else {
        return argument.to_owned();
    };

    argument
        .split(placeholder)
        .map(|piece| fill_placeholders(piece, others))
        .collect::<Vec<_>>()
        .join(value)
}

/// A participant's answer about whether a saga's effect exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProbeAnswer {
    /// The effect exists, with no sign of a duplicate.
    Durable {
        /// The participant confirms that it exists exactly once.
        unique: bool,
    },
    /// The effect exists more than once.
    Repeated,
    NotDurable,
    /// There is no clear answer, for this reason.
    Unknown(String),
}

impl ProbeAnswer {
    /// The name used in machine-readable output.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Durable { .. } => "durable",
            Self::Repeated => "repeated",
            Self::NotDurable => "not-durable",
            Self::Unknown(_) => "unknown",
        }
    }

    /// The words for people.
    pub fn label(&self) -> &'static str {
        StepAnswer::from(self).label()
    }

    /// Whether the participant confirms that the effect exists.
    pub const fn is_done(&self) -> bool {
        matches!(self, Self::Durable { .. } | Self::Repeated)
    }

    /// The reason why the answer is unknown, if it is.
    pub fn unknown_reason(&self) -> Option<&str> {
        match self {
            Self::Unknown(why) => Some(why),
            Self::Durable { .. } | Self::Repeated | Self::NotDurable => None,
        }
    }

    /// Builds an answer from its `durable` and `unique` fields.
    pub fn from_flags(durable: Option<bool>, unique: Option<bool>) -> Self {
        match (durable, unique) {
            (Some(true), Some(false)) => Self::Repeated,
            (Some(true), unique) => Self::Durable {
                unique: unique.is_some(),
            },
            (Some(false), _) => Self::NotDurable,
            (None, _) => Self::Unknown("the participant doesn't know the outcome".to_owned()),
        }
    }

    /// Parses a command's output: a JSON object whose `durable` is true, false or null. Also
    /// returns the whole object if it is valid.
    pub fn from_json(text: &str) -> (Self, Option<Value>) {
        let unknown = |why: &str| (Self::Unknown(why.to_owned()), None);
        let Ok(value) = serde_json::from_str::<Value>(text) else {
            return unknown("its output is not JSON");
        };

        if value.get("durable").is_none() {
            return unknown("its output has no `durable` field");
        }

        // The outer `None` means that the field is not a valid flag.
        let flag = |name: &str| match value.get(name) {
            None | Some(Value::Null) => Some(None),
            Some(Value::Bool(flag)) => Some(Some(*flag)),
            Some(_) => None,
        };
        match (flag("durable"), flag("unique")) {
            (Some(durable), Some(unique)) => (Self::from_flags(durable, unique), Some(value)),
            _ => unknown("`durable` and `unique` must be true, false or null"),
        }
    }
}

impl fmt::Display for ProbeAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown(why) => write!(f, "unknown: {why}"),
            answer => f.write_str(answer.name()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_yes_or_no_is_an_answer() {
        for (text, expected) in [
            (r#"{"durable": true}"#, "durable"),
            (
                r#"{"durable": true, "unique": true, "captures": 1}"#,
                "durable",
            ),
            (r#"{"durable": false}"#, "not-durable"),
            (r#"{"durable": null}"#, "unknown"),
            (r#"{"durable": true, "unique": false}"#, "repeated"),
            (r#"{"durable": "true"}"#, "unknown"),
            (r#"{"durable": 1}"#, "unknown"),
            (r#"{"captured": true}"#, "unknown"),
            ("true", "unknown"),
            ("[true]", "unknown"),
            ("", "unknown"),
            (r#"{"durable": true} trailing"#, "unknown"),
        ] {
            assert_eq!(ProbeAnswer::from_json(text).0.name(), expected, "{text}");
        }
    }

    #[test]
    fn an_id_stays_one_argument_and_never_becomes_an_option() {
        let command = ["probe", "--saga={saga_id}", "{saga_id}"].map(str::to_owned);
        let expand = |id: &str| expand_arguments(&command, id, &[]);
        assert_eq!(
            expand("a b; $(c)").unwrap(),
            ["probe", "--saga=a b; $(c)", "a b; $(c)"]
        );
        assert_eq!(expand("--delete"), Err(InvalidSagaId::LeadingDash));
        assert_eq!(expand("a\0b"), Err(InvalidSagaId::Nul));
        assert_eq!(
            expand_arguments(&command[..2], "--delete", &[]).unwrap(),
            ["probe", "--saga=--delete"]
        );
    }

    #[test]
    fn placeholders_inside_an_id_are_not_expanded() {
        let command = ["undo", "{saga_id}", "{repair_key}"].map(str::to_owned);
        let filled =
            expand_arguments(&command, "{repair_key}", &[(REPAIR_KEY, "{saga_id}")]).unwrap();
        assert_eq!(filled, ["undo", "{repair_key}", "{saga_id}"]);
    }
}
