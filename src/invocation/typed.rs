//! Reads and edits a command line without the definitions of the commands.

use strum::VariantArray;

use super::{CommandId, Flag, Invocation, catalog};

/// The words after the program's name, in the order and spelling in which they were typed.
///
/// Nothing is validated, so the words may contain placeholders, short ids and mistakes.
#[derive(Clone, Debug)]
pub struct TypedCommand {
    arguments: Vec<TypedArgument>,
    /// A `--` and the operands after it.
    trailing_words: Vec<String>,
}

/// A [`Flag`] with its value, or any other word.
#[derive(Clone, Debug)]
struct TypedArgument {
    word: String,
    flag: Option<Flag>,
    /// The flag's value, if it is a word of its own.
    next_word: Option<String>,
}

impl TypedCommand {
    pub fn new(words: &[impl AsRef<str>]) -> Self {
        let mut words = words.iter().map(|word| word.as_ref().to_owned()).peekable();
        let mut arguments = Vec::new();
        while let Some(word) = words.next_if(|word| word != "--") {
            let (flag, attached_value) = split_flag(&word);
            let next_word = if flag.is_some_and(Flag::takes_value) && attached_value.is_none() {
                words.next_if(|next| !next.starts_with("--"))
            } else {
                None
            };
            arguments.push(TypedArgument {
                word,
                flag,
                next_word,
            });
        }

        Self {
            arguments,
            trailing_words: words.collect(),
        }
    }

    /// The command that the line names, and each [`Flag`] that it has.
    ///
    /// The result tells what the command does, but it can't be run: only the parser can tell the
    /// values of other options from operands, so both are left out.
    pub fn outline(&self) -> Option<Invocation> {
        let from_name = self.arguments[self.name_position()..].iter();
        let words = from_name.map(|argument| argument.word.as_str());
        let mut invocation = Invocation::new(CommandId::from_words(words)?);
        for argument in &self.arguments {
            if let (Some(flag), attached_value) = split_flag(&argument.word) {
                let value = attached_value.or(argument.next_word.as_deref());
                invocation.push_option(flag.name(), value.map(str::to_owned));
            }
        }
        Some(invocation)
    }

    /// Removes a flag with its value.
    pub fn remove(&mut self, flag: Flag) {
        self.arguments
            .retain(|argument| argument.flag != Some(flag));
    }

    /// Replaces a flag and its value with a flag that takes no value.
    pub fn replace(&mut self, flag: Flag, replacement: Flag) {
        for argument in &mut self.arguments {
            if argument.flag == Some(flag) {
                *argument = TypedArgument {
                    word: replacement.name().to_owned(),
                    flag: Some(replacement),
                    next_word: None,
                };
            }
        }
    }

    /// Moves the flags that were typed before the command's name behind the other flags.
    pub fn begin_with_name(&mut self) {
        let start = self.name_position();
        self.arguments.rotate_left(start);
    }

    fn name_position(&self) -> usize {
        let begins_name = |argument: &TypedArgument| {
            catalog::all_commands()
                .any(|command| command.id.path().split(' ').next() == Some(&argument.word))
        };
        self.arguments.iter().position(begins_name).unwrap_or(0)
    }

    pub fn into_words(self) -> Vec<String> {
        self.arguments
            .into_iter()
            .flat_map(|argument| std::iter::once(argument.word).chain(argument.next_word))
            .chain(self.trailing_words)
            .collect()
    }
}

/// Recognizes a flag, and returns its value too if the word is `--flag=value` or `-ovalue`.
fn split_flag(word: &str) -> (Option<Flag>, Option<&str>) {
    if let Some(value) = word.strip_prefix("-o") {
        return (Some(Flag::Output), (!value.is_empty()).then_some(value));
    }

    // Short flags can share a dash, as in `-qy`.
    let letters = word.strip_prefix('-').unwrap_or_default();
    if letters.trim_matches(['q', 'v']) == "y" {
        return (Some(Flag::Yes), None);
    }

    let (name, value) = match word.split_once('=') {
        Some((name, value)) => (name, Some(value)),
        None => (word, None),
    };
    let flag = Flag::VARIANTS.iter().find(|flag| flag.name() == name);
    (flag.copied(), value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invocation::catalog::CommandEffect;

    fn typed(line: &str) -> TypedCommand {
        TypedCommand::new(&line.split(' ').collect::<Vec<_>>())
    }

    #[test]
    fn options_decide_what_a_command_does() {
        for (line, effect) in [
            ("dlq export", CommandEffect::Reads),
            ("dlq export --to=a --dry-run", CommandEffect::Exports),
            ("find -- --to", CommandEffect::Reads),
            ("watch", CommandEffect::RunsCommands),
            ("watch --read-only", CommandEffect::Reads),
            ("check", CommandEffect::Answers),
            ("check --unack=poison", CommandEffect::Changes),
            ("check --ack poison --dry-run", CommandEffect::Previews),
            ("reconcile checkout", CommandEffect::Previews),
            ("reconcile checkout --apply", CommandEffect::Changes),
            (
                "reconcile checkout --apply --dry-run",
                CommandEffect::Previews,
            ),
            ("dlq note 1 -- --dry-run", CommandEffect::Changes),
            ("operation apply 1", CommandEffect::Continues),
            ("demo stop", CommandEffect::Local),
        ] {
            assert_eq!(typed(line).outline().unwrap().effect(), effect, "{line}");
        }
    }

    #[test]
    fn a_hidden_alias_means_its_long_form() {
        for (line, long_form) in [
            ("dlq ls", "dlq list"),
            ("park 1 -y", "park 1 --yes"),
            ("park 1 -qy", "park 1 --yes"),
            ("park 1 -yvv", "park 1 --yes"),
            ("find ls y", "find"),
            ("dlq note 1 -- -y", "dlq note"),
        ] {
            let expected = typed(long_form).outline().unwrap();
            assert_eq!(typed(line).outline(), Some(expected), "{line}");
        }
    }

    #[test]
    fn a_repeated_command_begins_with_its_name() {
        for (line, expected) in [
            ("stream --utc park 1", "stream --utc park 1"),
            ("--actor undo dlq hold --all", "dlq hold --all --actor undo"),
            ("-q dead-letter -- 1", "dead-letter -q -- 1"),
        ] {
            let mut command = typed(line);
            command.begin_with_name();
            assert_eq!(command.into_words().join(" "), expected);
        }
    }

    #[test]
    fn an_option_is_removed_with_its_value_in_every_spelling() {
        let mut command =
            typed("--fleet a replay --fleet=a -ojson -o json --fleets --dry-run 1 -- --dry-run");
        for flag in [Flag::DryRun, Flag::Fleet, Flag::Output] {
            command.remove(flag);
        }
        assert_eq!(
            command.into_words().join(" "),
            "replay --fleets 1 -- --dry-run"
        );
    }
}
