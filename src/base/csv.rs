//! Writes CSV (RFC 4180) that is safe to open in a spreadsheet.
//!
//! The `csv` crate can't tell NULL from an empty string, which an export must.

use std::borrow::Cow;

use super::amount::Amount;

/// The column that an export has if its formulas are escaped. In a file without it, every
/// apostrophe belongs to its text.
pub const ESCAPE_MARK_COLUMN: &str = "formulas_escaped";

/// Appends one record to `text`. `None` becomes an empty field, and an empty string is quoted.
pub fn push_record(fields: impl IntoIterator<Item = Option<impl AsRef<str>>>, text: &mut String) {
    let start = text.len();
    for (position, field) in fields.into_iter().enumerate() {
        if position > 0 {
            text.push(',');
        }
        let Some(field) = field else { continue };

        let field = field.as_ref();
        if field.is_empty() || field.contains(['"', ',', '\n', '\r']) {
            text.extend(["\"", &field.replace('"', "\"\""), "\""]);
        } else {
            text.push_str(field);
        }
    }

    // Readers skip an empty line.
    if text.len() == start {
        text.push_str("\"\"");
    }
    text.push_str("\r\n");
}

/// Stops spreadsheets from running text as a formula. An attacker may control an error text, and
/// could otherwise inject a formula that leaks the sheet.
pub fn escape_formula(text: &str) -> Cow<'_, str> {
    if needs_apostrophe(text) {
        format!("'{text}").into()
    } else {
        text.into()
    }
}

/// Reverses [`escape_formula`].
pub fn unescape_formula(text: &str) -> &str {
    let unescaped = text.strip_prefix('\'');
    unescaped.filter(|it| needs_apostrophe(it)).unwrap_or(text)
}

/// A text that looks like an escaped formula needs one too, so that it keeps its own.
fn needs_apostrophe(text: &str) -> bool {
    let is_number = || text == "-infinity" || text.parse::<Amount>().is_ok();
    text.trim_start_matches('\'')
        .trim_start_matches(|c: char| c.is_whitespace() || c.is_control())
        .starts_with(['=', '+', '-', '@'])
        && !is_number()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn null_differs_from_an_empty_string() {
        let mut text = String::new();
        let fields = [None, Some(""), Some("a"), Some("b,\"c\"\nd"), None];
        push_record(fields, &mut text);
        assert_eq!(text, ",\"\",a,\"b,\"\"c\"\"\nd\",\r\n");
    }

    proptest! {
        #[test]
        fn escaping_loses_no_character(text in "['=@+ \t5a-]{0,5}") {
            let escaped = escape_formula(&text);
            prop_assert!(!escaped.trim_start().starts_with(['=', '@']));
            prop_assert_eq!(unescape_formula(&escaped), &text);
        }
    }
}
