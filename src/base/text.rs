//! Makes untrusted text from the database safe, short and single-line for a terminal.

use std::borrow::Cow;

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Marks truncated text. One column wide.
const ELLIPSIS: char = '…';
/// Caps the characters per column, so that combining marks cannot pile up without limit.
const CHARS_PER_COLUMN: usize = 8;

/// Escapes characters that could control a terminal, reorder text or hide: controls, line
/// separators, bidirectional marks and invisible characters become `\n`, `\t`, `\u{1b}` and so on.
///
/// Backslashes are not escaped, so the result is not reversible.
pub fn escape_terminal(text: &str) -> Cow<'_, str> {
    let Some(first_unsafe) = text.find(is_unsafe) else {
        return Cow::Borrowed(text);
    };

    let (clean, rest) = text.split_at(first_unsafe);
    let mut escaped = String::with_capacity(text.len() + 16);
    escaped.push_str(clean);
    for c in rest.chars() {
        match c {
            '\0' => escaped.push_str("\\0"),
            '\n' => escaped.push_str("\\n"),
            '\r' => escaped.push_str("\\r"),
            '\t' => escaped.push_str("\\t"),
            c if is_unsafe(c) => escaped.extend(c.escape_unicode()),
            c => escaped.push(c),
        }
    }

    Cow::Owned(escaped)
}

/// Like [`escape_terminal`], but keeps line ends and tabs. It uses JSON escapes (`\u001b`), so JSON
/// keeps its meaning.
pub fn escape_lines(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut characters = text.chars().peekable();
    while let Some(c) = characters.next() {
        let is_harmless = match c {
            '\n' | '\t' => true,
            '\r' => characters.peek() == Some(&'\n'),
            c => !is_unsafe(c),
        };

        if is_harmless {
            escaped.push(c);
        } else {
            for unit in c.encode_utf16(&mut [0; 2]) {
                escaped.push_str(&format!("\\u{unit:04x}"));
            }
        }
    }

    escaped
}

/// Whether an operator's text (a reason, a note) has characters that [`escape_terminal`] would
/// escape.
///
/// The two joiners are allowed, because Persian and Indic words need them.
pub fn contains_control(text: &str) -> bool {
    text.chars()
        .any(|c| is_unsafe(c) && !matches!(c, '\u{200c}' | '\u{200d}'))
}

/// Truncates `text` to `max_width` columns. If anything was removed, the last column is an
/// ellipsis.
///
/// The caller must escape the text first. Only the beginning is scanned, so long text is cheap.
pub fn truncate_width(text: &str, max_width: usize) -> Cow<'_, str> {
    let max_chars = max_width.saturating_mul(CHARS_PER_COLUMN);
    let mut width = 0_usize;
    let mut overflow_index = None;
    for (count, (start, c)) in text.char_indices().enumerate() {
        width += c.width().unwrap_or(1);
        if width > max_width || count >= max_chars {
            overflow_index = Some(start);
            break;
        }
    }

    // Sequences can be wider than their characters (an emoji with its variation selector).
    let end = match overflow_index {
        None if text.width() <= max_width => return Cow::Borrowed(text),
        None => text.len(),
        Some(start) => start,
    };

    if max_width == 0 {
        return Cow::Borrowed("");
    }

    let mut truncated = text[..end].to_owned();
    while truncated.width() > max_width - 1 {
        truncated.pop();
    }

    truncated.push(ELLIPSIS);
    Cow::Owned(truncated)
}

/// Replaces the middle of a long message with an ellipsis, for messages that quote input of any
/// length.
pub fn abbreviate(message: &str) -> Cow<'_, str> {
    const BYTES_AT_EACH_END: usize = 300;
    if message.len() <= 2 * BYTES_AT_EACH_END {
        return Cow::Borrowed(message);
    }

    let head = &message[..message.floor_char_boundary(BYTES_AT_EACH_END)];
    let tail = &message[message.ceil_char_boundary(message.len() - BYTES_AT_EACH_END)..];
    Cow::Owned(format!("{head}{ELLIPSIS}{tail}"))
}

/// Returns the first non-blank line, trimmed.
pub fn first_line(text: &str) -> &str {
    text.split(['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}'])
        .map(str::trim)
        .find(|line| !line.is_empty())
        .unwrap_or_default()
}

/// Like [`str::find`], but several times faster if the text usually lacks `needle`.
pub fn find_rare(text: &str, needle: &str) -> Option<usize> {
    if text.contains(needle) {
        text.find(needle)
    } else {
        None
    }
}

/// Like [`str::match_indices`], but several times faster if the text usually lacks `needle`.
pub fn rare_matches(text: &str, needle: &str) -> impl Iterator<Item = usize> {
    let matches = text.contains(needle).then(|| text.match_indices(needle));
    matches.into_iter().flatten().map(|(at, _)| at)
}

/// Returns the first `count` characters of a text.
pub fn first_chars(text: &str, count: usize) -> &str {
    if text.len() <= count {
        return text;
    }

    text.char_indices()
        .nth(count)
        .map_or(text, |(end, _)| &text[..end])
}

fn is_unsafe(c: char) -> bool {
    if c.is_ascii() {
        return c.is_ascii_control();
    }

    matches!(c,
        // C1 controls; an 8-bit terminal takes U+009B for ESC [
        '\u{80}'..='\u{9f}'
        // soft hyphen, grapheme joiner, Arabic letter mark
        | '\u{ad}' | '\u{34f}' | '\u{61c}'
        // fillers that look like nothing
        | '\u{115f}' | '\u{1160}' | '\u{17b4}' | '\u{17b5}' | '\u{3164}' | '\u{ffa0}'
        // Mongolian selectors and vowel separator
        | '\u{180b}'..='\u{180f}'
        // zero-width space and joiners, left-to-right and right-to-left marks
        | '\u{200b}'..='\u{200f}'
        // line and paragraph separator, bidirectional embeddings and overrides
        | '\u{2028}'..='\u{202e}'
        // word joiner, invisible operators, bidirectional isolates, deprecated format characters
        | '\u{2060}'..='\u{206f}'
        // byte order mark, interlinear annotation, noncharacters
        | '\u{feff}' | '\u{fff0}'..='\u{fffb}' | '\u{fffe}' | '\u{ffff}'
        // shorthand and musical format characters
        | '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}'
        // tags and the supplementary variation selectors
        | '\u{e0000}'..='\u{e0fff}')
}

/// Formats a count with its noun: `1 row`, `2 rows`.
pub fn counted<N: std::fmt::Display + PartialEq + From<u8>>(
    count: N,
    singular: &str,
    plural: &str,
) -> String {
    let noun = if count == N::from(1) {
        singular
    } else {
        plural
    };
    format!("{count} {noun}")
}

/// Splits a name into lower-case words, at non-letters and at camel-case boundaries.
pub fn split_words(name: &str) -> Vec<String> {
    let chars: Vec<char> = name.chars().collect();
    let is_lowercase_at = |index: usize| chars.get(index).is_some_and(|c| c.is_lowercase());

    let mut words = Vec::new();
    let mut word = String::new();
    let mut previous = ' ';
    for (index, &c) in chars.iter().enumerate() {
        // The last capital of a run starts the next word (`IDCard`), unless only a plural `s`
        // follows (`SSNs`).
        let is_plural = chars.get(index + 1) == Some(&'s') && !is_lowercase_at(index + 2);
        let begins_word = c.is_uppercase()
            && (previous.is_lowercase()
                || (previous.is_uppercase() && is_lowercase_at(index + 1) && !is_plural));

        if (begins_word || !c.is_alphabetic()) && !word.is_empty() {
            words.push(std::mem::take(&mut word));
        }
        if c.is_alphabetic() {
            word.extend(c.to_lowercase());
        }
        previous = c;
    }

    if !word.is_empty() {
        words.push(word);
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn clean_text_is_borrowed() {
        for text in ["", "plain", "größer, 日本語, עברית, \\n as typed, 👩"] {
            assert!(matches!(escape_terminal(text), Cow::Borrowed(same) if same == text));
        }
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(
            escape_terminal("a\u{1b}[31mb\r\n\tc\0"),
            "a\\u{1b}[31mb\\r\\n\\tc\\0"
        );
        assert_eq!(
            escape_terminal("\u{9b}2J\u{7f}\u{8}"),
            "\\u{9b}2J\\u{7f}\\u{8}"
        );
    }

    #[test]
    fn bidirectional_and_invisible_characters_are_escaped() {
        let hidden = "\u{202a}\u{202e}\u{2066}\u{2069}\u{200e}\u{200f}\u{61c}\u{200b}\u{200d}\
                      \u{2028}\u{2029}\u{feff}\u{e0041}";
        let escaped = escape_terminal(hidden);
        assert!(escaped.is_ascii());
        assert_eq!(escaped.matches("\\u{").count(), hidden.chars().count());
    }

    #[test]
    fn reasons_may_contain_joiners_but_no_controls() {
        assert!(!contains_control("stuck since the deploy, می\u{200c}خواهم"));

        for text in [
            "two\nlines",
            "tab\there",
            "\0",
            "\u{1b}[2J",
            "\u{202e}txt",
            "\u{feff}",
        ] {
            assert!(contains_control(text), "{text:?}");
        }
    }

    #[test]
    fn truncation_counts_columns() {
        assert_eq!(truncate_width("abcdef", 6), "abcdef");
        assert_eq!(truncate_width("abcdefg", 6), "abcde…");
        assert_eq!(truncate_width("日本語", 6), "日本語");
        assert_eq!(truncate_width("日本語", 5), "日本…");
        assert_eq!(truncate_width("日本語", 4), "日…");
        assert_eq!(truncate_width("日本語", 1), "…");
        assert_eq!(truncate_width("abc", 0), "");
    }

    #[test]
    fn combining_marks_cannot_pile_up() {
        let pile = format!("a{}", "\u{301}".repeat(1_000_000));
        assert!(truncate_width(&pile, 10).chars().count() <= 81);
    }

    #[test]
    fn first_line_skips_blank_lines() {
        assert_eq!(first_line("\r\n  \n  boom \r\n at x"), "boom");
        assert_eq!(first_line("one"), "one");
        assert_eq!(first_line("\n"), "");
    }

    proptest! {
        #[test]
        fn escaped_text_needs_no_escaping(text in any::<String>()) {
            let once = escape_terminal(&text).into_owned();
            prop_assert!(!once.chars().any(is_unsafe));
            prop_assert!(!once.chars().any(char::is_control));
            let twice = escape_terminal(&once).into_owned();
            prop_assert_eq!(twice, once);
        }

        #[test]
        fn truncated_text_fits(text in any::<String>(), max in 0_usize..40) {
            let escaped = escape_terminal(&text);
            prop_assert!(truncate_width(&escaped, max).width() <= max);
            let _ = truncate_width(&text, max);
            let _ = first_line(&text);
        }
    }
}
