//! The quoting of bash, zsh and other POSIX shells.

use crate::base::text::escape_terminal;

pub fn quote(value: &str) -> String {
    if escape_terminal(value) == value {
        format!("'{}'", value.replace('\'', r"'\''"))
    } else {
        // Control characters are never printed literally, and only `$'..'` makes the shell decode
        // their escapes.
        format!("$'{}'", value.bytes().map(escape_byte).collect::<String>())
    }
}

fn escape_byte(byte: u8) -> String {
    match byte {
        b'\t' => r"\t".to_owned(),
        b'\n' => r"\n".to_owned(),
        b'\\' => r"\\".to_owned(),
        b' '..=b'~' if byte != b'\'' => char::from(byte).to_string(),
        _ => format!("\\{byte:03o}"),
    }
}

/// This relies on [`quote`] never putting a `'` inside a quoted string.
pub fn split_words(text: &str) -> Vec<&str> {
    let mut in_quotes = false;
    let mut is_escaped = false;
    let is_separator = |c: char| {
        if c == '\'' && !is_escaped {
            in_quotes = !in_quotes;
        }
        is_escaped = c == '\\' && !in_quotes;
        c == ' ' && !in_quotes
    };

    text.split(is_separator)
        .filter(|word| !word.is_empty())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(quote("a\tb\n'\\\u{1b}1"), r"$'a\tb\n\047\\\0331'");
    }
}
