//! Finds the values in a message that are neither quoted nor numbers.

use super::pattern::{MessageSpan, SpanMeaning};
use crate::base::text::find_rare;

/// Standard messages that contain a value, as the texts before and after it. An empty text stands
/// for the end of the message.
const VALUE_POSITIONS: [(&str, &str); 7] = [
    ("has already been added. Key: ", ""),
    ("The duplicate key value is ", ""),
    ("Could not convert string to integer: ", ". Path '"),
    ("Could not convert string to decimal: ", ". Path '"),
    ("Could not convert string to double: ", ". Path '"),
    ("Could not convert string to boolean: ", ". Path '"),
    ("Could not convert string to DateTime: ", ". Path '"),
];

/// Words after which several capitalized words are taken for the name of a person or company.
const NAME_INTRODUCTIONS: [&str; 5] = ["by", "customer", "for", "tenant", "user"];
/// Words in the name of a system, which does identify the cause.
const SYSTEM_WORDS: [&str; 14] = [
    "Api", "Bus", "Cache", "Client", "Database", "Gateway", "Manager", "Provider", "Queue",
    "Server", "Service", "Storage", "System", "Vault",
];

pub(super) fn find_all(message: &str) -> Vec<MessageSpan> {
    let mut spans = find_personal_names(message);
    spans.extend(find_standard_value(message));
    spans
}

fn find_standard_value(message: &str) -> Option<MessageSpan> {
    VALUE_POSITIONS.iter().find_map(|(before, after)| {
        let start = find_rare(message, before)? + before.len();
        let rest = &message[start..];
        Some(MessageSpan {
            range: start..start + rest.rfind(after)?,
            meaning: SpanMeaning::Value("<value>"),
        })
    })
}

fn find_personal_names(message: &str) -> Vec<MessageSpan> {
    let mut spans = Vec::new();
    let mut start = 0;
    for word in message.split(' ') {
        start += word.len() + 1;

        let introduces_name = NAME_INTRODUCTIONS
            .iter()
            .any(|introduction| word.eq_ignore_ascii_case(introduction));
        if introduces_name && let Some(length) = message.get(start..).and_then(name_length) {
            spans.push(MessageSpan {
                range: start..start + length,
                meaning: SpanMeaning::Value("<name>"),
            });
        }
    }
    spans
}

/// Measures the capitalized words at the start of `text`, if there are at least two.
fn name_length(text: &str) -> Option<usize> {
    let mut words = Vec::new();
    for word in text.split(' ') {
        let letters = word.trim_end_matches(['.', ',', ':', ';', ')', '!']);
        let is_capitalized = letters.starts_with(char::is_uppercase)
            && letters.contains(char::is_lowercase)
            && letters
                .chars()
                .all(|c| c.is_alphabetic() || "-'’".contains(c));
        if !is_capitalized {
            break;
        }

        words.push(letters);
        if letters.len() < word.len() {
            break;
        }
    }

    let is_system = words.iter().any(|word| SYSTEM_WORDS.contains(word));
    (words.len() >= 2 && !is_system).then(|| words.join(" ").len())
}

/// Replaces each run of letters and numbers such as `N<n>xq<n>z` in a scrubbed text with `<id>`.
pub(super) fn merge_mixed_ids(scrubbed: &str) -> String {
    const NUMBER: &str = "<n>";

    let mut merged = String::with_capacity(scrubbed.len());
    let mut rest = scrubbed;
    while let Some(first) = rest.chars().next() {
        let mut after = rest;
        let mut number_count = 0;
        loop {
            after = after.trim_start_matches(|c: char| c.is_ascii_alphabetic());
            let Some(after_number) = after.strip_prefix(NUMBER) else {
                break;
            };
            number_count += 1;
            after = after_number;
        }

        let length = (rest.len() - after.len()).max(first.len_utf8());
        let letter_count = length - number_count * NUMBER.len();
        // A single letter between two numbers is a date with a time, or a size.
        if number_count >= 2 && letter_count >= 2 {
            merged.push_str("<id>");
        } else {
            merged.push_str(&rest[..length]);
        }
        rest = &rest[length..];
    }
    merged
}
