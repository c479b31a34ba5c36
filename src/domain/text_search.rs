//! Searches for text in errors and message envelopes (facts §3.6), and locates the match.
//!
//! The search ignores case, and numbers only match whole: `4711` does not match `14711`. It also
//! matches text that is spelled with JSON escapes, such as `B\u00F6hm`.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use super::envelope::{self, EnvelopeKeys};
use crate::base::json_escape::escape_layers;
use crate::base::json_path::format_path;
use crate::base::time_input::TimeInput;

/// The printable ASCII characters that JSON serializers escape. The others are only matched as they
/// are, which keeps the search for ordinary words and ids cheap.
const ESCAPED_PUNCTUATION: &str = "\"&'+/<=>@\\`";

/// The number of hexadecimal digits in the id of a span, which is the shortest of a trace.
const MIN_TRACING_ID_LENGTH: usize = 16;

/// A text to search for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchText {
    text: String,
    lowercase: String,
}

/// The query of the `find` command.
#[derive(Clone, Debug)]
pub struct ContentSearch {
    /// All search words, joined by spaces.
    pub phrase: SearchText,
    /// A message that lacks the phrase still matches if it has all of these. Never empty.
    pub words: Vec<SearchText>,
    pub tenant: Option<String>,
}

impl ContentSearch {
    /// Whether a word begins or ends with a number, which doesn't match a part of a longer one.
    pub fn has_number_at_an_end(&self) -> bool {
        let mut words = self.words.iter().map(SearchText::text);
        words.any(|word| starts_with_digit(word) || ends_with_digit(word))
    }

    /// Whether this is a search for a tenant, or for what looks like a correlation or trace id. A
    /// message has those in its hops.
    pub fn may_be_in_hops(&self) -> bool {
        self.tenant.as_deref() == Some(self.phrase.text())
            || self.words.iter().any(|word| {
                let digits = word.text.replace('-', "");
                digits.len() >= MIN_TRACING_ID_LENGTH
                    && digits.chars().all(|c| c.is_ascii_hexdigit())
            })
    }

    /// Creates a search for `words`, or for the tenant's name if there are none. Returns `None` if
    /// there is nothing to search for.
    pub fn new(words: &[String], tenant: Option<String>) -> Option<Self> {
        let words = if words.is_empty() {
            tenant.as_slice()
        } else {
            words
        };
        let phrase = SearchText::new(&words.join(" "))?;
        let words = words
            .iter()
            .filter_map(|word| SearchText::new(word))
            .collect();

        Some(Self {
            phrase,
            words,
            tenant,
        })
    }

    pub fn admits_tenant(&self, tenant: Option<&str>) -> bool {
        self.tenant.is_none() || self.tenant.as_deref() == tenant
    }
}

/// Finds the tenant in a message's saved scope, or else in the last current hop of its envelope
/// (facts §3.6).
pub fn find_tenant(scope: Option<&Value>, envelope: Option<&Value>) -> Option<String> {
    let scope = match scope {
        Some(scope) if !scope.is_null() => scope,
        _ => envelope::scope(envelope?)?,
    };

    scope["t"].as_str().map(str::to_owned)
}

/// The location of a match in a message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TextMatch {
    /// The path in `--where` syntax, such as `payload.orderNumber`.
    pub path: String,
    /// The value at that path, if it matches in full and `--where` can find it.
    pub value: Option<String>,
}

impl TextMatch {
    pub fn is_in_payload(&self) -> bool {
        self.path.starts_with("payload") || self.path.starts_with(EVENT_KEY)
    }
}

/// The key that holds a projection's event in place of an envelope.
const EVENT_KEY: &str = "event";

/// One of the JSON documents that make up a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageDocument {
    /// The envelope, whose `p` is the payload.
    Envelope,
    /// The payload itself, as the event store keeps it.
    Payload,
    Metadata,
    /// The scope: tenant and user.
    Scope,
}

impl SearchText {
    /// Trims the text. Returns `None` if it is blank or PostgreSQL cannot store it.
    pub fn new(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.is_empty() || text.contains('\0') {
            return None;
        }

        Some(Self {
            text: text.to_owned(),
            lowercase: text.to_lowercase(),
        })
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    /// The text as a UUID, if it is one.
    pub fn to_uuid(&self) -> Option<Uuid> {
        Uuid::try_parse(&self.text).ok()
    }

    /// Builds the pattern for PostgreSQL's `~*` operator.
    pub fn pattern(&self) -> String {
        self.pattern_for(String::from)
    }

    /// Builds the pattern for `~*` on serialized JSON.
    pub fn pattern_in_json(&self) -> String {
        self.pattern_for(|c| {
            // Escape the character as JSON does, and drop the quotes.
            let quoted = Value::from(c.to_string()).to_string();
            quoted[1..quoted.len() - 1].to_owned()
        })
    }

    /// The parts that every match contains in this order, however it is escaped, once its ASCII
    /// letters are in lower case. There may be none.
    pub fn plain_parts(&self) -> Vec<String> {
        self.text
            .split(may_be_escaped)
            .filter(|part| !part.is_empty())
            .map(str::to_ascii_lowercase)
            .collect()
    }

    /// Matches each character as `spell` writes it or as an escape, and keeps a number at either
    /// end from matching within a longer one.
    fn pattern_for(&self, spell: impl Fn(char) -> String) -> String {
        let mut pattern = String::new();
        if starts_with_digit(&self.text) {
            // The digits of a preceding escape, such as `\u0022`, are not part of the number.
            pattern.push_str(r"(^|[^0-9]|\\u[0-9a-f]{4})");
        }

        for c in self.text.chars() {
            let literal = literal_pattern(&spell(c));
            if may_be_escaped(c) {
                pattern += &format!("(?:{literal}|{})", escape_patterns(c).join("|"));
            } else {
                pattern += &literal;
            }
        }

        if ends_with_digit(&self.text) {
            pattern.push_str("([^0-9]|$)");
        }
        pattern
    }

    /// Whether `text` contains the search text, as it is or under any layer of JSON escapes.
    pub fn is_in(&self, text: &str) -> bool {
        escape_layers(text).any(|layer| self.is_literally_in(layer.text()))
    }

    fn is_literally_in(&self, text: &str) -> bool {
        let text = text.to_lowercase();
        text.match_indices(&self.lowercase)
            .any(|(offset, matched)| {
                let before = &text[..offset];
                let after = &text[offset + matched.len()..];
                let is_inside_number = (starts_with_digit(matched) && ends_with_digit(before))
                    || (ends_with_digit(matched) && starts_with_digit(after));
                !is_inside_number
            })
    }

    /// Finds the first match in a document, preferring values that match in full.
    pub fn find_match(&self, document: MessageDocument, value: &Value) -> Option<TextMatch> {
        let mut leaves = Vec::new();
        self.collect_matches(value, &mut Vec::new(), &mut leaves);

        leaves
            .into_iter()
            .filter_map(|leaf| leaf.into_match(document))
            .min_by_key(|text_match| text_match.value.is_none())
    }

    /// Adds the matching strings and numbers within `value`, which is at `path`.
    fn collect_matches(
        &self,
        value: &Value,
        path: &mut Vec<String>,
        leaves: &mut Vec<MatchingLeaf>,
    ) {
        match value {
            Value::Object(object) => {
                for (key, child) in object {
                    path.push(key.clone());
                    self.collect_matches(child, path, leaves);
                    path.pop();
                }
            }
            Value::Array(items) => {
                for (index, child) in items.iter().enumerate() {
                    path.push(index.to_string());
                    self.collect_matches(child, path, leaves);
                    path.pop();
                }
            }
            Value::String(text) => leaves.extend(self.match_leaf(path, text)),
            Value::Number(number) => leaves.extend(self.match_leaf(path, &number.to_string())),
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn match_leaf(&self, path: &[String], text: &str) -> Option<MatchingLeaf> {
        let full_value = if text.to_lowercase() == self.lowercase {
            Some(text.to_owned())
        } else if self.is_in(text) && !is_id_or_time(text) {
            // A short number may occur inside an id or a time by chance.
            None
        } else {
            return None;
        };

        Some(MatchingLeaf {
            path: path.to_vec(),
            full_value,
        })
    }
}

/// A string or number of a document that contains the search text.
struct MatchingLeaf {
    path: Vec<String>,
    /// The value, if it matches in full.
    full_value: Option<String>,
}

impl MatchingLeaf {
    fn into_match(self, document: MessageDocument) -> Option<TextMatch> {
        // A dead letter's event is in the event store, which `--where` does not search.
        let is_in_event = document == MessageDocument::Envelope
            && self.path.first().is_some_and(|key| key == EVENT_KEY);

        Some(TextMatch {
            path: format_path(&where_path(document, self.path)?),
            value: if is_in_event { None } else { self.full_value },
        })
    }
}

fn may_be_escaped(c: char) -> bool {
    !c.is_ascii() || c.is_control() || ESCAPED_PUNCTUATION.contains(c)
}

fn literal_pattern(text: &str) -> String {
    let mut pattern = String::new();
    for c in text.chars() {
        if c.is_ascii_punctuation() {
            pattern.push('\\');
        }
        pattern.push(c);
    }
    pattern
}

/// Builds a pattern for each JSON escape of `c`. They accept any number of backslashes, because
/// each embedding in a JSON string doubles them.
fn escape_patterns(c: char) -> Vec<String> {
    // `~*` ignores the case of the hexadecimal digits, but not of the character that they encode.
    let cases = BTreeSet::from([
        c.to_string(),
        c.to_lowercase().to_string(),
        c.to_uppercase().to_string(),
    ]);

    // A case such as the `SS` of `ß` would never be written as escapes.
    let mut patterns: Vec<String> = cases
        .iter()
        .filter(|case| case.chars().count() == 1)
        .map(|case| {
            case.encode_utf16()
                .map(|unit| format!(r"\\+u{unit:04x}"))
                .collect()
        })
        .collect();

    if matches!(c, '"' | '/' | '\\') {
        patterns.push(format!(r"\\+\{c}"));
    }
    patterns
}

fn starts_with_digit(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit())
}

fn ends_with_digit(text: &str) -> bool {
    text.ends_with(|c: char| c.is_ascii_digit())
}

fn is_id_or_time(text: &str) -> bool {
    Uuid::try_parse(text).is_ok()
        || (text.len() >= "2026-12-22T22:00:00".len() && text.parse::<TimeInput>().is_ok())
}

/// Converts a path to `--where` syntax. Returns `None` for a value that is not worth reporting.
fn where_path(document: MessageDocument, path: Vec<String>) -> Option<Vec<String>> {
    let keys: Vec<&str> = path.iter().map(String::as_str).collect();
    let (root, rest) = match (document, keys.as_slice()) {
        (MessageDocument::Envelope, [key, ..]) if EnvelopeKeys::is_payload_key(key) => {
            ("payload", &path[1..])
        }
        (MessageDocument::Envelope, ["h", _, "sc", "v", "Sc", ..]) => ("scope", &path[5..]),
        // The message, stream and service ids are either columns already or not useful.
        (MessageDocument::Envelope, ["id" | "sid", ..]) => return None,
        (MessageDocument::Envelope, [EVENT_KEY, ..]) => return Some(path),
        (MessageDocument::Envelope, _) => ("body", &path[..]),
        (MessageDocument::Payload, _) => ("payload", &path[..]),
        (MessageDocument::Metadata, _) => ("metadata", &path[..]),
        (MessageDocument::Scope, _) => ("scope", &path[..]),
    };

    Some([&[root.to_owned()], rest].concat())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn search_text(text: &str) -> SearchText {
        SearchText::new(text).unwrap()
    }

    #[test]
    fn a_number_is_found_as_a_whole_and_a_word_also_as_a_part() {
        for (text, haystack, expected) in [
            ("4711", "order 4711 failed", true),
            ("4711", "SO-4711", true),
            ("4711", "14711", false),
            ("4711", "47110", false),
            ("so-4711", "SO-4711", true),
            ("so-47", "SO-4711", false),
            ("CARD DECL", "402 card declined", true),
            ("é", "É", true),
            ("böhm", r"B\u00D6HM", true),
            ("4711", r"\\u00224711\\u0022", true),
            ("4711", r"\u002214711\u0022", false),
            (r"B\u00F6hm", r"B\u00F6hm", true),
        ] {
            assert_eq!(
                search_text(text).is_in(haystack),
                expected,
                "{text} in {haystack}"
            );
        }
    }

    #[test]
    fn the_path_of_a_match_works_with_the_where_flag() {
        let envelope = json!({
            "id": "01890000-4711-7000-8000-000000000000",
            "h": [{"ts": "2026-12-22T22:00:00.4711Z", "sc": {"v": {"Sc": {"t": "acme"}}}}],
            "p": {"note": "for order 4711", "orderNumber": 4711, "items": [{"sku": "A-1"}]},
        });
        let locate = |text: &str| {
            let text_match = search_text(text).find_match(MessageDocument::Envelope, &envelope)?;
            Some((text_match.path, text_match.value))
        };
        let match_at =
            |path: &str, value: Option<&str>| Some((path.to_owned(), value.map(str::to_owned)));
        assert_eq!(
            locate("4711"),
            match_at("payload.orderNumber", Some("4711"))
        );
        assert_eq!(locate("order 4711"), match_at("payload.note", None));
        assert_eq!(locate("ACME"), match_at("scope.t", Some("acme")));
        assert_eq!(locate("a-1"), match_at("payload.items.0.sku", Some("A-1")));
        assert_eq!(locate("7000"), None);

        let of_projection = json!({"event": {"orderNumber": 4711}});
        let text_match = search_text("4711")
            .find_match(MessageDocument::Envelope, &of_projection)
            .unwrap();
        assert_eq!(
            (text_match.path.as_str(), text_match.value),
            ("event.orderNumber", None)
        );
    }

    #[test]
    fn search_text_is_matched_literally() {
        assert_eq!(search_text("a.b*").pattern(), r"a\.b\*");
        assert_eq!(search_text("a\tb").pattern_in_json(), r"a(?:\\t|\\+u0009)b");
        assert_eq!(
            search_text("47").pattern(),
            r"(^|[^0-9]|\\u[0-9a-f]{4})47([^0-9]|$)"
        );
        assert_eq!(SearchText::new(" \t"), None);
    }

    #[test]
    fn only_characters_that_may_be_escaped_are_left_out_of_the_plain_search() {
        assert_eq!(search_text("SO-47.1 a_b").plain_parts(), ["so-47.1 a_b"]);
        assert_eq!(
            search_text("Jörg+a@b.c").plain_parts(),
            ["j", "rg", "a", "b.c"]
        );
    }
}
