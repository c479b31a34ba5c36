//! The quoting of PowerShell, in the syntax that versions 5.1 and 7 share.

use crate::base::text::escape_terminal;

/// PowerShell treats typographic quotes like plain ones.
const SINGLE_QUOTES: [char; 5] = ['\'', '‘', '’', '‚', '‛'];
const DOUBLE_QUOTES: [char; 4] = ['"', '“', '”', '„'];

/// The beginning of the expression for a UTF-16 code unit, as in `$([char]27)`.
const CODE_UNIT_START: &str = "$([char]";

pub fn quote(value: &str) -> String {
    if escape_terminal(value) != value {
        // Control characters are never printed literally, and only double quotes decode escapes.
        return format!("\"{}\"", value.chars().map(escape).collect::<String>());
    }

    let mut quoted = String::from('\'');
    for c in value.chars() {
        if SINGLE_QUOTES.contains(&c) {
            quoted.push(c);
        }
        quoted.push(c);
    }
    quoted.push('\'');
    quoted
}

fn escape(c: char) -> String {
    match c {
        '\t' => "`t".to_owned(),
        '\n' => "`n".to_owned(),
        '\r' => "`r".to_owned(),
        '`' | '$' | '"' => format!("`{c}"),
        ' '..='~' => c.to_string(),
        _ => {
            let mut buffer = [0; 2];
            let units = c.encode_utf16(&mut buffer).iter();
            units
                .map(|unit| format!("{CODE_UNIT_START}{unit})"))
                .collect()
        }
    }
}

pub fn split_words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let after = read_word(rest).map_or("", |(_, after)| after);
        words.push(&rest[..rest.len() - after.len()]);
        rest = after.trim_start();
    }
    words
}

pub fn parse_arguments(line: &str) -> Option<Vec<String>> {
    let values = split_words(line).into_iter().map(read_word);
    values.map(|word| Some(word?.0)).collect()
}

/// Returns the value of the first word, and the text after it. Returns `None` if a quote is not
/// closed.
fn read_word(mut text: &str) -> Option<(String, &str)> {
    let mut value = Vec::new();
    // The characters that would end the quoted string that we are in.
    let mut closing: Option<&[char]> = None;

    while let Some(c) = text.chars().next() {
        if closing.is_none() && c.is_whitespace() {
            break;
        }

        let has_escapes = closing != Some(&SINGLE_QUOTES);
        if has_escapes && let Some((unit, after)) = read_code_unit(text) {
            value.push(unit);
            text = after;
            continue;
        }

        take_char(&mut text);
        let literal = match closing {
            // Two quotes in a row stand for one.
            Some(quotes) if quotes.contains(&c) && text.starts_with(quotes) => take_char(&mut text),
            Some(quotes) if quotes.contains(&c) => {
                closing = None;
                None
            }
            None if SINGLE_QUOTES.contains(&c) => {
                closing = Some(&SINGLE_QUOTES);
                None
            }
            None if DOUBLE_QUOTES.contains(&c) => {
                closing = Some(&DOUBLE_QUOTES);
                None
            }
            _ if has_escapes && c == '`' => take_char(&mut text).map(unescape),
            _ => Some(c),
        };
        if let Some(literal) = literal {
            value.extend_from_slice(literal.encode_utf16(&mut [0; 2]));
        }
    }

    closing
        .is_none()
        .then(|| (String::from_utf16_lossy(&value), text))
}

fn take_char(text: &mut &str) -> Option<char> {
    let mut chars = text.chars();
    let first = chars.next();
    *text = chars.as_str();
    first
}

fn read_code_unit(text: &str) -> Option<(u16, &str)> {
    let (digits, after) = text.strip_prefix(CODE_UNIT_START)?.split_once(')')?;
    Some((digits.parse().ok()?, after))
}

fn unescape(c: char) -> char {
    match c {
        't' => '\t',
        'n' => '\n',
        'r' => '\r',
        _ => c,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn quotes_are_doubled_and_nothing_else_is_special() {
        assert_eq!(quote("Can't"), "'Can''t'");
        assert_eq!(quote("Can’t"), "'Can’’t'");
        assert_eq!(quote(r"$env:x `n C:\"), r"'$env:x `n C:\'");
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(
            quote("a\tb $x \"'\u{1b}é"),
            "\"a`tb `$x `\"'$([char]27)$([char]233)\""
        );
    }

    #[test]
    fn a_typed_line_keeps_its_backslashes() {
        assert_eq!(
            parse_arguments(r#"dlq export --to C:\tmp\x.json --tenant="a ""b""" ''"#).unwrap(),
            [
                "dlq",
                "export",
                "--to",
                r"C:\tmp\x.json",
                r#"--tenant=a "b""#,
                ""
            ]
        );
        assert_eq!(parse_arguments("find 'it''s"), None);
    }

    proptest! {
        #[test]
        fn quoted_values_are_read_back(
            values in prop::collection::vec("[a \t\n\u{1b}'\"`$\\\\’“é😀()-]{0,8}", 0..4),
        ) {
            let words: Vec<String> = values.iter().map(|value| quote(value)).collect();
            let line = words.join(" ");

            prop_assert_eq!(split_words(&line), words);
            prop_assert_eq!(parse_arguments(&line), Some(values));
        }
    }
}
