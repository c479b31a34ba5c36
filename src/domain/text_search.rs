//! Searches for text in errors and message envelopes (facts §3.6), and locates the match.
//!
//! The search ignores case, and numbers only match whole: `4711` does not match `14711`.

use serde_json::Value;
use uuid::Uuid;

use crate::base::json_path::path_text;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchText {
    text: String,
    lower: String,
}

/// What `find` searches for.
#[derive(Clone, Debug)]
pub struct Search {
    /// All words together.
    pub phrase: SearchText,
    /// A message that lacks the phrase still matches if it has all of these. Never empty.
    pub words: Vec<SearchText>,
    pub tenant: Option<String>,
}

impl Search {
    /// Returns `None` if there is nothing to search for.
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

/// The tenant in a message's saved scope, or else in the last current hop of its envelope
/// (facts §3.6).
pub fn tenant(scope: Option<&Value>, envelope: Option<&Value>) -> Option<String> {
    let hops = envelope
        .and_then(|envelope| envelope["h"].as_array())
        .into_iter()
        .flatten();
    let of_hops = hops
        .filter(|hop| hop["ty"] != 1)
        .filter_map(|hop| hop.pointer("/sc/v/Sc"))
        .next_back();

    Some(
        scope.filter(|scope| !scope.is_null()).or(of_hops)?["t"]
            .as_str()?
            .to_owned(),
    )
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TextMatch {
    /// The place, as `--where` takes it: `payload.orderNumber`.
    pub path: String,
    /// The value at that path, if it matches in full and `--where` can find it.
    pub value: Option<String>,
}

/// The key that holds a projection's event in place of an envelope.
const EVENT: &str = "event";

/// A document of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Document {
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
        let usable = !text.is_empty() && !text.contains('\0');
        usable.then(|| Self {
            text: text.to_owned(),
            lower: text.to_lowercase(),
        })
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    /// The text as a UUID, if it is one.
    pub fn id(&self) -> Option<Uuid> {
        Uuid::try_parse(&self.text).ok()
    }

    /// The pattern for `~*`.
    pub fn pattern(&self) -> String {
        self.whole(&self.text)
    }

    /// The pattern for `~*` on serialized JSON.
    pub fn pattern_in_json(&self) -> String {
        let written = Value::from(self.text.as_str()).to_string();
        self.whole(&written[1..written.len() - 1])
    }

    /// The longest part that every match contains, in JSON or not, once its ASCII letters are in
    /// lower case. It may be empty.
    pub fn plain_part(&self) -> String {
        let parts = self
            .text
            .split(|c: char| !c.is_ascii() || c.is_control() || matches!(c, '"' | '\\'));
        parts
            .max_by_key(|part| part.len())
            .unwrap_or_default()
            .to_ascii_lowercase()
    }

    fn whole(&self, text: &str) -> String {
        let digit = |c: Option<char>| c.is_some_and(|c| c.is_ascii_digit());
        let mut pattern = if digit(self.text.chars().next()) {
            "(^|[^0-9])"
        } else {
            ""
        }
        .to_owned();

        for c in text.chars() {
            if c.is_ascii_punctuation() {
                pattern.push('\\');
            }
            pattern.push(c);
        }

        pattern
            + if digit(self.text.chars().next_back()) {
                "([^0-9]|$)"
            } else {
                ""
            }
    }

    pub fn is_in(&self, text: &str) -> bool {
        let text = text.to_lowercase();
        let digit = |c: Option<char>| c.is_some_and(|c| c.is_ascii_digit());
        text.match_indices(&self.lower).any(|(at, found)| {
            let before = text[..at].chars().next_back();
            let after = text[at + found.len()..].chars().next();
            !(digit(found.chars().next()) && digit(before)
                || digit(found.chars().next_back()) && digit(after))
        })
    }

    /// Finds the first match in a document, preferring values that match in full.
    pub fn place(&self, document: Document, value: &Value) -> Option<TextMatch> {
        let mut found = Vec::new();
        self.look(value, &mut Vec::new(), &mut found);
        found
            .into_iter()
            .filter_map(|(path, value)| {
                // A dead letter's event is in the event store, which `--where` does not search.
                let of_event =
                    document == Document::Envelope && path.first().is_some_and(|key| key == EVENT);
                let value = value.filter(|_| !of_event);
                Some(TextMatch {
                    path: path_text(&named(document, path)?),
                    value,
                })
            })
            .min_by_key(|found| found.value.is_none())
    }

    fn look(
        &self,
        value: &Value,
        path: &mut Vec<String>,
        found: &mut Vec<(Vec<String>, Option<String>)>,
    ) {
        let mut below = |key: String, value: &Value| {
            path.push(key);
            self.look(value, path, found);
            path.pop();
        };

        match value {
            Value::Object(object) => object
                .iter()
                .for_each(|(key, value)| below(key.clone(), value)),
            Value::Array(items) => {
                items
                    .iter()
                    .enumerate()
                    .for_each(|(index, value)| below(index.to_string(), value));
            }
            Value::Null | Value::Bool(_) => {}
            leaf => {
                let text = leaf
                    .as_str()
                    .map_or_else(|| leaf.to_string(), str::to_owned);
                let alone = text.to_lowercase() == self.lower;

                // Ignore chance matches of a short number inside an id or a time.
                let by_chance = || Uuid::try_parse(&text).is_ok() || is_time(&text);
                if alone || self.is_in(&text) && !by_chance() {
                    found.push((path.clone(), alone.then_some(text)));
                }
            }
        }
    }
}

fn is_time(text: &str) -> bool {
    text.len() >= "2026-12-22T22:00:00".len()
        && text.parse::<crate::base::time_input::TypedTime>().is_ok()
}

/// The path in `--where` syntax, or `None` if it only duplicates another place.
fn named(document: Document, path: Vec<String>) -> Option<Vec<String>> {
    let below = |name: &str, path: &[String]| [&[name.to_owned()], path].concat();
    let keys: Vec<&str> = path.iter().map(String::as_str).collect();
    Some(match (document, keys.as_slice()) {
        (Document::Envelope, ["p", ..]) => below("payload", &path[1..]),
        (Document::Envelope, ["h", _, "sc", "v", "Sc", ..]) => below("scope", &path[5..]),
        // The message, stream and service ids are either columns already or not useful.
        (Document::Envelope, ["id" | "sid", ..]) => return None,
        (Document::Envelope, [EVENT, ..]) => path,
        (Document::Envelope, _) => below("body", &path),
        (Document::Payload, _) => below("payload", &path),
        (Document::Metadata, _) => below("metadata", &path),
        (Document::Scope, _) => below("scope", &path),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn sought(text: &str) -> SearchText {
        SearchText::new(text).unwrap()
    }

    #[test]
    fn a_number_is_found_as_a_whole_and_a_word_also_as_a_part() {
        for (text, inside, found) in [
            ("4711", "order 4711 failed", true),
            ("4711", "SO-4711", true),
            ("4711", "14711", false),
            ("4711", "47110", false),
            ("so-4711", "SO-4711", true),
            ("so-47", "SO-4711", false),
            ("CARD DECL", "402 card declined", true),
            ("é", "É", true),
        ] {
            assert_eq!(sought(text).is_in(inside), found, "{text} in {inside}");
        }
    }

    #[test]
    fn the_path_of_a_match_works_with_the_where_flag() {
        let envelope = json!({
            "id": "01890000-4711-7000-8000-000000000000",
            "h": [{"ts": "2026-12-22T22:00:00.4711Z", "sc": {"v": {"Sc": {"t": "acme"}}}}],
            "p": {"note": "for order 4711", "orderNumber": 4711, "items": [{"sku": "A-1"}]},
        });
        let place = |text: &str| {
            let found = sought(text).place(Document::Envelope, &envelope)?;
            Some((found.path, found.value))
        };
        let found =
            |path: &str, value: Option<&str>| Some((path.to_owned(), value.map(str::to_owned)));
        assert_eq!(place("4711"), found("payload.orderNumber", Some("4711")));
        assert_eq!(place("order 4711"), found("payload.note", None));
        assert_eq!(place("ACME"), found("scope.t", Some("acme")));
        assert_eq!(place("a-1"), found("payload.items.0.sku", Some("A-1")));
        assert_eq!(place("7000"), None);

        let of_projection = json!({"event": {"orderNumber": 4711}});
        let at = sought("4711")
            .place(Document::Envelope, &of_projection)
            .unwrap();
        assert_eq!((at.path.as_str(), at.value), ("event.orderNumber", None));
    }

    #[test]
    fn search_text_is_matched_literally() {
        assert_eq!(sought("a.b*").pattern(), r"a\.b\*");
        assert_eq!(sought("7\"").pattern_in_json(), "(^|[^0-9])7\\\\\\\"");
        assert_eq!(sought("47").pattern(), "(^|[^0-9])47([^0-9]|$)");
        assert_eq!(SearchText::new(" \t"), None);
    }
}
