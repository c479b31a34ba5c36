//! Describes whizbang's commands, and builds command lines that can be pasted into a shell.

pub mod catalog;
mod command_id;
mod flag;
mod parse;
pub mod shell;
pub mod short_ids;
pub mod suggest;
mod typed;
pub mod unquoted_reason;

use self::catalog::CommandEffect;
pub use self::command_id::CommandId;
pub use self::flag::Flag;
pub use self::typed::TypedCommand;
use crate::base::instant::Instant;
use crate::base::time_input::{LocalDay, TimeInput};

/// The flags with which a command that reads writes a file or posts to a webhook.
const EXPORT_FLAGS: [Flag; 4] = [Flag::To, Flag::Textfile, Flag::FailIfNew, Flag::Notify];

/// A parsed command with its own options and operands, but without the global flags.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    pub command: CommandId,
    options: Vec<GivenOption>,
    pub operands: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct GivenOption {
    /// The flag with its dashes.
    name: String,
    value: Option<String>,
    /// If the option takes a time, the day that a time without a date refers to.
    default_day: Option<LocalDay>,
}

impl Invocation {
    pub fn new(command: CommandId) -> Self {
        Self {
            command,
            options: Vec::new(),
            operands: Vec::new(),
        }
    }

    pub fn has(&self, flag: Flag) -> bool {
        self.has_option(flag.name())
    }

    /// Like [`has`](Self::has), for any flag by its name.
    pub fn has_option(&self, name: &str) -> bool {
        self.options.iter().any(|option| option.name == name)
    }

    pub fn value(&self, flag: Flag) -> Option<&str> {
        let option = self
            .options
            .iter()
            .find(|option| option.name == flag.name())?;
        option.value.as_deref()
    }

    pub fn push_option(&mut self, name: impl Into<String>, value: Option<String>) {
        self.options.push(GivenOption {
            name: name.into(),
            value,
            default_day: None,
        });
    }

    /// Adds a flag that takes no value, unless it is present.
    pub fn enable(&mut self, flag: Flag) {
        if !self.has(flag) {
            self.push_option(flag.name(), None);
        }
    }

    /// Gives a flag this value, in place of any other.
    pub fn set(&mut self, flag: Flag, value: impl Into<String>) {
        self.remove(flag);
        self.push_option(flag.name(), Some(value.into()));
    }

    pub fn remove(&mut self, flag: Flag) {
        self.options.retain(|option| option.name != flag.name());
    }

    /// Removes all options other than `flags`.
    pub fn keep_only(&mut self, flags: &[Flag]) {
        self.options
            .retain(|option| flags.iter().any(|flag| flag.name() == option.name));
    }

    /// Resolves wall-clock times, so that they mean the same in another time zone and on another day.
    #[must_use]
    pub fn with_absolute_times(mut self, now: Instant) -> Self {
        for option in &mut self.options {
            if let (Some(value), Some(default_day)) = (&mut option.value, option.default_day)
                && let Ok(time @ (TimeInput::Local(..) | TimeInput::Zoned(..))) = value.parse()
                && let Ok(time) = time.with_default_day(default_day).resolve(now)
            {
                *value = time.rfc3339();
            }
        }
        self
    }

    /// What the command does with these options.
    pub fn effect(&self) -> CommandEffect {
        let effect = match self.command {
            CommandId::Check if self.has(Flag::Ack) || self.has(Flag::Unack) => {
                CommandEffect::Changes
            }
            CommandId::Reconcile if !self.has(Flag::Apply) => CommandEffect::Previews,
            CommandId::Watch if !self.has(Flag::ReadOnly) => CommandEffect::RunsCommands,
            command => command.spec().effect,
        };

        let exports = EXPORT_FLAGS.into_iter().any(|flag| self.has(flag));
        match effect {
            CommandEffect::Reads if exports => CommandEffect::Exports,
            _ if effect.is_change() && self.has(Flag::DryRun) => CommandEffect::Previews,
            _ => effect,
        }
    }

    pub fn is_change(&self) -> bool {
        self.effect().is_change()
    }

    /// Whether the command does nothing but print. Viewing a payload is still audited.
    pub fn is_read_only(&self) -> bool {
        self.effect() == CommandEffect::Reads || self.command == CommandId::Help
    }

    /// Names the command or flag that reveals data exactly as it is stored, if there is one.
    pub fn find_unredacted_output(&self) -> Option<&'static str> {
        match self.command {
            CommandId::DlqExport | CommandId::DlqEdit | CommandId::AuditExport => {
                Some(self.command.path())
            }
            _ => self.has(Flag::Raw).then(|| Flag::Raw.name()),
        }
    }

    /// Whether the command needs `--yes` unless it has a terminal.
    pub fn needs_confirmation(&self) -> bool {
        // Scripts run these without it, and a runbook's file may confirm its steps.
        let is_exempt = matches!(
            self.command,
            CommandId::Check | CommandId::Reconcile | CommandId::Runbook
        );
        self.is_change() && self.command.spec().prompts && !is_exempt && !self.has(Flag::PlanOnly)
    }

    /// Whether the command is a change that has yet to be given its reason.
    pub fn lacks_reason(&self) -> bool {
        self.effect() == CommandEffect::Changes && !self.has(Flag::Reason)
    }

    /// The arguments after the program's name. Each option is one word, and a `--` keeps the
    /// operands from being mistaken for options.
    pub fn to_args(&self) -> Vec<String> {
        let mut args: Vec<String> = self.command.path().split(' ').map(str::to_owned).collect();
        args.extend(self.options.iter().map(|option| match &option.value {
            Some(value) => format!("{}={value}", option.name),
            None => option.name.clone(),
        }));

        if !self.operands.is_empty() {
            args.push("--".to_owned());
            args.extend_from_slice(&self.operands);
        }
        args
    }

    /// Like [`to_args`](Self::to_args), but with the program's name.
    pub fn to_argv(&self) -> Vec<String> {
        let mut argv = vec![suggest::program_name().to_owned()];
        argv.extend(self.to_args());
        argv
    }
}
