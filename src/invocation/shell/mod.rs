//! Quotes words for a shell, and arranges a command line so that no value is mistaken for a flag.

mod posix;
mod powershell;

use crate::platform::ShellSyntax;

fn is_plain(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.' | '/')
}

/// Quotes a value for the shell, if necessary.
///
/// A value that begins with `-` is always quoted, which is how [`CommandLine`] tells it from a
/// flag.
pub fn quote(value: &str) -> String {
    let looks_like_flag = value.starts_with('-') && value != "-";
    if !value.is_empty() && !looks_like_flag && value.chars().all(is_plain) {
        return value.to_owned();
    }

    match ShellSyntax::NATIVE {
        ShellSyntax::Posix => posix::quote(value),
        ShellSyntax::PowerShell => powershell::quote(value),
    }
}

/// Quotes an argument as the user typed it, which may be a flag.
pub fn quote_argument(argument: &str) -> String {
    if !argument.starts_with('-') {
        return quote(argument);
    }

    let flag_end = argument.find(|c| !is_plain(c)).unwrap_or(argument.len());
    let (flag, rest) = argument.split_at(flag_end);
    if rest.is_empty() {
        flag.to_owned()
    } else if let Some(value) = rest.strip_prefix('=') {
        format!("{flag}={}", quote(value))
    } else {
        format!("{flag}{}", quote(rest))
    }
}

/// The command that sets variables, given as `NAME=value` with values that need no quotes.
pub fn format_export(assignments: &[String]) -> String {
    match ShellSyntax::NATIVE {
        ShellSyntax::Posix => format!("export {}", assignments.join(" ")),
        ShellSyntax::PowerShell => {
            let pairs = assignments.iter().filter_map(|text| text.split_once('='));
            let statements: Vec<String> = pairs
                .map(|(name, value)| format!("$env:{name} = '{value}'"))
                .collect();
            statements.join("; ")
        }
    }
}

/// The command that removes a variable.
pub fn format_unset(name: &str) -> String {
    match ShellSyntax::NATIVE {
        ShellSyntax::Posix => format!("unset {name}"),
        ShellSyntax::PowerShell => format!("$env:{name} = $null"),
    }
}

/// The quoted words of a command.
#[derive(Debug, Default)]
pub struct CommandLine {
    words: Vec<String>,
    /// Operands that have to follow `--`.
    trailing_operands: Vec<String>,
}

impl CommandLine {
    /// Appends the words of `text`, whose values must be quoted with [`quote`].
    ///
    /// A value that begins with `-` is attached to the preceding flag with `=`, or moved after
    /// `--`. Such an operand must therefore not directly follow a flag that takes no value.
    pub fn push(&mut self, text: &str) {
        let mut words = split_words(text).into_iter();
        while let Some(word) = words.next() {
            let begins_with_dash = ["'-", "$'-", "\"-"]
                .iter()
                .any(|start| word.starts_with(start));
            if word == "--" {
                self.trailing_operands
                    .extend(words.by_ref().map(str::to_owned));
            } else if !begins_with_dash {
                self.words.push(word.to_owned());
            } else if let Some(flag) = self.words.last_mut()
                && flag.starts_with("--")
                && !flag.contains('=')
            {
                flag.push('=');
                flag.push_str(word);
            } else {
                self.trailing_operands.push(word.to_owned());
            }
        }
    }

    /// Inserts `text` before `flag`, or after the last word if `flag` is absent.
    pub fn insert_before(&mut self, flag: &str, text: &str) {
        let index = self.position(flag).unwrap_or(self.words.len());
        let rest = self.words.split_off(index);
        self.push(text);
        self.words.extend(rest);
    }

    fn position(&self, flag: &str) -> Option<usize> {
        self.words
            .iter()
            .position(|word| word.split('=').next() == Some(flag))
    }

    pub fn text(&self) -> String {
        if self.trailing_operands.is_empty() {
            self.words.join(" ")
        } else {
            format!(
                "{} -- {}",
                self.words.join(" "),
                self.trailing_operands.join(" ")
            )
        }
    }
}

/// Splits a line that we printed at the spaces outside quotes, and keeps the quotes.
pub fn split_words(text: &str) -> Vec<&str> {
    match ShellSyntax::NATIVE {
        ShellSyntax::Posix => posix::split_words(text),
        ShellSyntax::PowerShell => powershell::split_words(text),
    }
}

/// Returns the arguments that the shell would pass for a line, without expanding anything. Returns
/// `None` if a quote is not closed.
pub fn parse_arguments(line: &str) -> Option<Vec<String>> {
    match ShellSyntax::NATIVE {
        ShellSyntax::Posix => shlex::split(line),
        ShellSyntax::PowerShell => powershell::parse_arguments(line),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rearrange(text: &str) -> String {
        let mut line = CommandLine::default();
        line.push(text);
        line.insert_before("--reason", "--schema s");
        line.text()
    }

    #[test]
    fn a_value_is_never_read_as_a_flag() {
        let dash = quote("-1");
        assert_eq!(
            rearrange(&format!("list --tenant {dash}")),
            "list --tenant='-1' --schema s"
        );
        assert_eq!(
            rearrange(&format!("find {dash} --in work")),
            "find --in work --schema s -- '-1'"
        );
        assert_eq!(
            rearrange("find --in work -- -1"),
            "find --in work --schema s -- -1"
        );

        let text = quote("it's  --reason -- '-x");
        assert_eq!(
            rearrange(&format!("find {text} --reason r")),
            format!("find {text} --schema s --reason r")
        );
    }

    #[test]
    fn typed_flags_stay_flags() {
        let arguments = ["hold", "--yes", "--tenant=-1", "--type=a b"]
            .map(quote_argument)
            .join(" ");
        assert_eq!(
            rearrange(&arguments),
            "hold --yes --tenant='-1' --type='a b' --schema s"
        );
    }
}
