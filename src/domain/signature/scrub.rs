//! Replaces the variable parts of an error message with placeholders.
//!
//! Users' rules name signatures, which depend on this module, so its results must not change.

use crate::domain::error_text::localized::is_east_asian;

/// How many characters of a message are read.
pub(super) const MAX_MESSAGE_CHARS: usize = 4_096;
/// How many characters of the result are kept.
const MAX_CHARS_KEPT: usize = 400;
const UUID_LENGTH: usize = 36;
/// A run of at least this many letters and digits counts as an id, if it has three digits or more.
const MIN_ID_LENGTH: usize = 16;

/// Each opening quotation mark, with the marks that can close it.
const QUOTES: [(char, &[char]); 11] = [
    ('\'', &['\'']),
    ('"', &['"']),
    ('`', &['`']),
    ('“', &['”']),
    ('‘', &['’']),
    ('«', &['»']),
    ('»', &['«']),
    ('„', &['“', '”', '"']),
    ('‚', &['‘', '’']),
    ('「', &['」']),
    ('『', &['』']),
];

/// Returns the message on one line. Numbers and ids become `<n>` or `<id>`. Quoted text, URLs,
/// network addresses, paths and e-mail addresses become `<quoted>`, `<url>`, `<address>`, `<path>`
/// and `<email>`.
pub(super) fn scrub(message: &str) -> String {
    let chars: Vec<char> = message.chars().take(MAX_MESSAGE_CHARS).collect();
    let mut result = String::new();

    // Remember unclosed quotes, because searching again from a later position would fail too.
    let mut unclosed_quotes = String::new();
    let mut at = 0;
    while at < chars.len() && result.len() < 4 * MAX_CHARS_KEPT {
        let c = chars[at];
        if c.is_whitespace() || c.is_control() {
            if !result.is_empty() && !result.ends_with(' ') {
                result.push(' ');
            }
            at += 1;
        } else if let Some(end) = end_of_quoted(&chars, at, &result, &mut unclosed_quotes) {
            result.push_str("<quoted>");
            at = end;
        } else if is_delimiter(c) {
            result.push(c);
            at += 1;
        } else {
            let end = end_of_word(&chars, at);
            scrub_word(&chars[at..end], &mut result);
            at = end;
        }
    }

    let end = result
        .char_indices()
        .nth(MAX_CHARS_KEPT)
        .map_or(result.len(), |(end, _)| end);
    result[..end].trim_end().to_owned()
}

/// Finds the end of the quoted text that starts at `at`. `scrubbed` is the result so far.
fn end_of_quoted(
    chars: &[char],
    at: usize,
    scrubbed: &str,
    unclosed_quotes: &mut String,
) -> Option<usize> {
    let (open, closing) = *QUOTES.iter().find(|(open, _)| *open == chars[at])?;
    let is_bracket = matches!(open, '「' | '『');
    let is_arrow = open == '»' && chars.get(at + 1).is_none_or(|c| c.is_whitespace());
    if (follows_word(chars, at) && !is_bracket) || is_arrow || unclosed_quotes.contains(open) {
        return None;
    }

    // An English message may have East Asian letters inside its quotes, but hardly before them.
    let may_be_unspaced = scrubbed.is_empty() || scrubbed.contains(is_east_asian);
    let continues_word = |c: char| c.is_alphanumeric() && !(may_be_unspaced && is_east_asian(c));
    let closes = |position: usize| {
        let mark = chars[position];
        // A doubled quote is part of the text.
        let is_continued = chars
            .get(position + 1)
            .is_some_and(|next| continues_word(*next) || *next == mark);
        closing.contains(&mark) && (is_bracket || !is_continued)
    };

    let end = (at + 1..chars.len()).find(|position| closes(*position));
    if end.is_none() {
        unclosed_quotes.push(open);
    }

    end.map(|end| end + 1)
}

/// Whether the mark at `at` is attached to the word before it, like an apostrophe.
fn follows_word(chars: &[char], at: usize) -> bool {
    let is_possessive = matches!(chars[at..], ['\'' | '’', 's', ' ', ..]);
    chars[..at]
        .last()
        .is_some_and(|c| c.is_alphanumeric() && (is_possessive || !is_east_asian(*c)))
}

fn is_delimiter(c: char) -> bool {
    if c.is_ascii() {
        !c.is_ascii_alphanumeric() && "()[]{}<>,;=|'\"`".contains(c)
    } else {
        QUOTES
            .iter()
            .any(|(open, close)| *open == c || close.contains(&c))
    }
}

/// Finds the end of a word. A URL runs to the next white space, quote or closing bracket, because
/// it may contain `=` and `;`. Commas between digits and inner apostrophes do not end a word.
fn end_of_word(chars: &[char], start: usize) -> usize {
    let mut end = start;
    let mut is_url = false;
    while end < chars.len() {
        let c = chars[end];
        if c.is_whitespace() || c.is_control() {
            break;
        }

        is_url = is_url || chars[end..].starts_with(&[':', '/', '/']);
        let is_between = |predicate: fn(&char) -> bool| {
            end > start && predicate(&chars[end - 1]) && chars.get(end + 1).is_some_and(predicate)
        };
        let joins = match c {
            '"' | '\'' | '>' | ')' | ']' if is_url => false,
            _ if is_url => true,
            ',' => is_between(char::is_ascii_digit),
            '\'' | '’' => is_between(|c| c.is_alphanumeric()) && follows_word(chars, end),
            c => !is_delimiter(c),
        };
        if !joins {
            break;
        }

        end += 1;
    }

    end.max(start + 1)
}

fn scrub_word(word: &[char], result: &mut String) {
    if word.iter().all(char::is_ascii_alphabetic) {
        result.extend(word);
        return;
    }

    let punctuation_length = word
        .iter()
        .rev()
        .take_while(|c| matches!(c, '.' | ':' | '!' | '?' | ','))
        .count();
    let (core, punctuation) = word.split_at(word.len() - punctuation_length);

    match placeholder(core) {
        Some(placeholder) => result.push_str(placeholder),
        None => scrub_runs(core, result),
    }
    result.extend(punctuation);
}

/// Returns the placeholder that replaces the whole word, if there is one.
fn placeholder(word: &[char]) -> Option<&'static str> {
    let text: String = word.iter().collect();
    if text.contains("://") {
        Some("<url>")
    } else if is_email(&text) {
        Some("<email>")
    } else if is_path(&text) {
        Some("<path>")
    } else if is_address(&text) {
        Some("<address>")
    } else {
        None
    }
}

fn is_email(text: &str) -> bool {
    text.split_once('@')
        .is_some_and(|(user, host)| !user.is_empty() && !host.is_empty())
}

fn is_path(text: &str) -> bool {
    let has_drive =
        matches!(text.as_bytes(), [letter, b':', b'/' | b'\\', ..] if letter.is_ascii_alphabetic());

    has_drive
        || (text.len() > 1 && text.starts_with('/'))
        || text.contains('\\')
        || ["~/", "./", "../"]
            .iter()
            .any(|start| text.starts_with(start))
        || (text.matches('/').count() >= 2 && text.contains(char::is_alphabetic))
}

/// Whether `text` is an IPv4 or IPv6 address, or a host with its port.
fn is_address(text: &str) -> bool {
    let colon_count = text.matches(':').count();
    match text.rsplit_once(':') {
        None => is_ipv4(text),
        Some((host, port)) if colon_count == 1 => {
            (is_host_name(host) && is_digits(port)) || is_ipv4(host)
        }
        Some(_) => is_ipv6(text),
    }
}

fn is_host_name(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_lowercase())
        && text
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'))
}

fn is_ipv4(text: &str) -> bool {
    text.split('.').count() == 4 && text.split('.').all(is_digits)
}

/// Whether a text with at least two colons is an IPv6 address.
fn is_ipv6(text: &str) -> bool {
    // Without `::` or a letter, this is a time of day.
    let has_marker = text.contains("::") || text.contains(|c: char| c.is_ascii_alphabetic());
    has_marker
        && text
            .bytes()
            .all(|byte| byte.is_ascii_hexdigit() || matches!(byte, b':' | b'.'))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Replaces numbers and ids inside a word.
fn scrub_runs(word: &[char], result: &mut String) {
    // A leading sign is part of the number.
    let has_sign = matches!(word, ['-' | '+', digit, ..] if digit.is_ascii_digit());
    let mut at = if has_sign { 1 } else { 0 };

    while at < word.len() {
        let c = word[at];
        if !c.is_ascii_alphanumeric() {
            result.push(c);
            at += 1;
            continue;
        }

        if is_uuid(&word[at..]) {
            result.push_str("<id>");
            at += UUID_LENGTH;
            continue;
        }

        let length = word[at..]
            .iter()
            .take_while(|c| c.is_ascii_alphanumeric())
            .count();
        let run = &word[at..at + length];
        at += length;

        let digit_count = run.iter().filter(|c| c.is_ascii_digit()).count();
        let is_hexadecimal = run.iter().all(char::is_ascii_hexdigit) && digit_count > 0;
        let is_number = digit_count == length
            || matches!(run, ['0', 'x' | 'X', _, ..])
            || (is_hexadecimal && length >= 8);

        if is_hexadecimal && length == 32 {
            result.push_str("<id>");
        } else if is_number {
            result.push_str("<n>");
            at = end_of_number(word, at);
        } else if length >= MIN_ID_LENGTH && digit_count >= 3 && !is_quantity(run) {
            result.push_str("<id>");
        } else {
            scrub_digits(run, result);
        }
    }
}

/// Replaces each sequence of digits in a name such as `Utf8Json`.
fn scrub_digits(run: &[char], result: &mut String) {
    let mut in_digits = false;
    for c in run {
        if !c.is_ascii_digit() {
            result.push(*c);
        } else if !in_digits {
            result.push_str("<n>");
        }
        in_digits = c.is_ascii_digit();
    }
}

/// Skips the remaining groups of digits in a number, so that `1.5`, `1,000` and `2026-11-30` are
/// one number each.
fn end_of_number(word: &[char], mut at: usize) -> usize {
    while let [separator, digit, ..] = word[at..]
        && matches!(separator, '.' | ',' | ':' | '-' | '/')
        && digit.is_ascii_digit()
    {
        let digit_count = word[at + 1..]
            .iter()
            .take_while(|c| c.is_ascii_digit())
            .count();
        at += 1 + digit_count;
    }
    at
}

fn is_uuid(word: &[char]) -> bool {
    let Some((uuid, rest)) = word.split_at_checked(UUID_LENGTH) else {
        return false;
    };

    let has_uuid_form = uuid.iter().enumerate().all(|(index, c)| match index {
        8 | 13 | 18 | 23 => *c == '-',
        _ => c.is_ascii_hexdigit(),
    });
    has_uuid_form && !rest.first().is_some_and(char::is_ascii_alphanumeric)
}

/// Whether `run` is a number of any length with a short unit, such as `10000000000000ms`.
fn is_quantity(run: &[char]) -> bool {
    let unit = run.iter().skip_while(|c| c.is_ascii_digit());
    unit.clone().count() <= 3 && unit.clone().all(|c| !c.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn variable_parts_become_placeholders() {
        for (message, expected) in [
            ("order 42 of 1,234.50 EUR", "order <n> of <n> EUR"),
            (
                "stream 01980c7e-3f5a-7c11-8a2b-0123456789ab.",
                "stream <id>.",
            ),
            ("stream-01980C7E-3F5A-7C11-8A2B-0123456789AB", "stream-<id>"),
            ("id=01980c7e3f5a7c118a2b0123456789ab;", "id=<id>;"),
            ("key (order_id)=(7) exists", "key (order_id)=(<n>) exists"),
            ("hash deadbee1 code 0x80004005", "hash <n> code <n>"),
            ("trace 01HZX3K5Q8W9E2R4T6Y8 lost", "trace <id> lost"),
            (
                "cannot find 'a b''s c' nor \"x\" nor “y”",
                "cannot find <quoted> nor <quoted> nor <quoted>",
            ),
            ("empty '' or (\"\")", "empty <quoted> or (<quoted>)"),
            (
                "can't read the customers' list",
                "can't read the customers' list",
            ),
            ("GET https://api.shop/x?a=1;b=2 failed", "GET <url> failed"),
            ("(http://api/x): 503", "(<url>): <n>"),
            (
                "connect to 10.0.0.7:5432, db.internal:5432 and [fe80::1]:80",
                "connect to <address>, <address> and [<address>]:<n>",
            ),
            (
                "no file /var/lib/x.json or C:\\temp\\x or tenants/7/orders",
                "no file <path> or <path> or <path>",
            ),
            ("mail ops@shop.example now", "mail <email> now"),
            (
                "at 2026-11-30 12:30:45.123 after -5 or 5ms",
                "at <n> <n> after <n> or <n>ms",
            ),
            (
                "after 10000000000000ms or 12345678901234567890MiB",
                "after <n>ms or <n>MiB",
            ),
            (
                "Int32 and Utf8Json and I/O",
                "Int<n> and Utf<n>Json and I/O",
            ),
            ("  two\r\n\t lines \u{0} ", "two lines"),
            ("größer 日本語 7個", "größer 日本語 <n>個"),
            ("", ""),
        ] {
            assert_eq!(scrub(message), expected, "{message}");
        }
    }

    #[test]
    fn long_messages_are_cut() {
        assert_eq!(scrub(&"word ".repeat(100_000)).chars().count(), 399);
        assert_eq!(scrub(&"é".repeat(1_000)).chars().count(), MAX_CHARS_KEPT);
    }

    proptest! {
        #[test]
        fn any_message_is_scrubbed_to_one_line(message in any::<String>()) {
            let scrubbed = scrub(&message);
            prop_assert!(!scrubbed.contains(['\n', '\r', '\t']));
            prop_assert!(scrubbed.chars().count() <= MAX_CHARS_KEPT);
        }

        #[test]
        fn numbers_and_ids_do_not_matter(n: u64, m: u64, a: u128, b: u128) {
            let text = |n: u64, id: u128| {
                format!("order {n} ({}) failed: {n}ms, '{n}'", uuid::Uuid::from_u128(id))
            };
            prop_assert_eq!(scrub(&text(n, a)), scrub(&text(m, b)));
        }

        #[test]
        fn quotes_and_separators_never_cause_a_panic(
            message in "[ '\"`“”«/\\\\:@.,=0-9a-fxé()\\[\\]-]{0,60}",
        ) {
            let _ = scrub(&message);
        }
    }
}
