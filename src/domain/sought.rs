//! A text that somebody looks for inside of messages and errors, and the place where a message has it.
//!
//! Knows how an envelope is made (facts §3.6) and how PostgreSQL writes a regular expression; knows no table. Letters of
//! either case are the same, and a number is found as a whole: `4711` is no part of `14711`.

use serde_json::Value;
use uuid::Uuid;

use super::tools::json_path::path_text;

/// A text that is looked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sought {
    text: String,
    lower: String,
}

/// Where a message has the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Found {
    /// The place, as `--where` takes it: `payload.orderNumber`.
    pub path: String,
    /// The whole value at that place, if it is nothing but the text and `--where` can find it.
    pub value: Option<String>,
}

/// Stands in the place of an envelope, with the event that a projection was about.
const EVENT: &str = "event";

/// A document of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Document {
    /// The envelope, whose `p` is the payload.
    Envelope,
    /// The payload itself, as the event store keeps it.
    Payload,
    /// The metadata.
    Metadata,
    /// The scope: tenant and user.
    Scope,
}

impl Sought {
    /// The text without the blanks around it; `None` where nothing is left, or what no text of PostgreSQL holds.
    pub fn new(text: &str) -> Option<Self> {
        let text = text.trim();
        let usable = !text.is_empty() && !text.contains('\0');
        usable.then(|| Self { text: text.to_owned(), lower: text.to_lowercase() })
    }

    /// As it was typed.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The id that it is, if it is one.
    pub fn id(&self) -> Option<Uuid> {
        Uuid::try_parse(&self.text).ok()
    }

    /// What finds it with `~*`.
    pub fn pattern(&self) -> String {
        self.whole(&self.text)
    }

    /// What finds it with `~*` in a document that is written as JSON.
    pub fn pattern_in_json(&self) -> String {
        let written = Value::from(self.text.as_str()).to_string();
        self.whole(&written[1..written.len() - 1])
    }

    fn whole(&self, text: &str) -> String {
        let digit = |c: Option<char>| c.is_some_and(|c| c.is_ascii_digit());
        let mut pattern = if digit(self.text.chars().next()) { "(^|[^0-9])" } else { "" }.to_owned();
        for c in text.chars() {
            if c.is_ascii_punctuation() {
                pattern.push('\\');
            }
            pattern.push(c);
        }
        pattern + if digit(self.text.chars().next_back()) { "([^0-9]|$)" } else { "" }
    }

    /// Whether a text has it.
    pub fn is_in(&self, text: &str) -> bool {
        let text = text.to_lowercase();
        let digit = |c: Option<char>| c.is_some_and(|c| c.is_ascii_digit());
        text.match_indices(&self.lower).any(|(at, found)| {
            let (before, after) = (text[..at].chars().next_back(), text[at + found.len()..].chars().next());
            !(digit(found.chars().next()) && digit(before)
                || digit(found.chars().next_back()) && digit(after))
        })
    }

    /// The first place where a document has the text. Places that hold nothing else come before others.
    pub fn place(&self, document: Document, value: &Value) -> Option<Found> {
        let mut found = Vec::new();
        self.look(value, &mut Vec::new(), &mut found);
        found
            .into_iter()
            .filter_map(|(path, value)| {
                // The event of a dead letter stands in the event store, where `--where` does not look.
                let of_event = document == Document::Envelope && path.first().is_some_and(|key| key == EVENT);
                let value = value.filter(|_| !of_event);
                Some(Found { path: path_text(&named(document, path)?), value })
            })
            .min_by_key(|found| found.value.is_none())
    }

    fn look(&self, value: &Value, path: &mut Vec<String>, found: &mut Vec<(Vec<String>, Option<String>)>) {
        let mut below = |key: String, value: &Value| {
            path.push(key);
            self.look(value, path, found);
            path.pop();
        };
        match value {
            Value::Object(object) => object.iter().for_each(|(key, value)| below(key.clone(), value)),
            Value::Array(items) => {
                items.iter().enumerate().for_each(|(index, value)| below(index.to_string(), value));
            }
            Value::Null | Value::Bool(_) => {}
            leaf => {
                let text = leaf.as_str().map_or_else(|| leaf.to_string(), str::to_owned);
                let alone = text.to_lowercase() == self.lower;
                // A short number may stand in an id or a time by chance. Such places do not count.
                let by_chance = || Uuid::try_parse(&text).is_ok() || is_time(&text);
                if alone || self.is_in(&text) && !by_chance() {
                    found.push((path.clone(), alone.then_some(text)));
                }
            }
        }
    }
}

fn is_time(text: &str) -> bool {
    text.len() >= "2026-12-22T22:00:00".len() && text.parse::<super::tools::time_input::TypedTime>().is_ok()
}

/// The path as `--where` takes it; `None` for what repeats what another place says.
fn named(document: Document, path: Vec<String>) -> Option<Vec<String>> {
    let below = |name: &str, path: &[String]| [&[name.to_owned()], path].concat();
    let keys: Vec<&str> = path.iter().map(String::as_str).collect();
    Some(match (document, keys.as_slice()) {
        (Document::Envelope, ["p", ..]) => below("payload", &path[1..]),
        (Document::Envelope, ["h", _, "sc", "v", "Sc", ..]) => below("scope", &path[5..]),
        // The ids of the message itself, of its stream and of its service are columns, or of no use to anybody.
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

    fn sought(text: &str) -> Sought {
        Sought::new(text).unwrap()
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
    fn the_place_is_one_that_where_takes() {
        let envelope = json!({
            "id": "01890000-4711-7000-8000-000000000000",
            "h": [{"ts": "2026-12-22T22:00:00.4711Z", "sc": {"v": {"Sc": {"t": "acme"}}}}],
            "p": {"note": "for order 4711", "orderNumber": 4711, "items": [{"sku": "A-1"}]},
        });
        let place = |text: &str| {
            let found = sought(text).place(Document::Envelope, &envelope)?;
            Some((found.path, found.value))
        };
        let found = |path: &str, value: Option<&str>| Some((path.to_owned(), value.map(str::to_owned)));
        assert_eq!(place("4711"), found("payload.orderNumber", Some("4711")));
        assert_eq!(place("order 4711"), found("payload.note", None));
        assert_eq!(place("ACME"), found("scope.t", Some("acme")));
        assert_eq!(place("a-1"), found("payload.items.0.sku", Some("A-1")));
        assert_eq!(place("7000"), None);
        let of_projection = json!({"event": {"orderNumber": 4711}});
        let at = sought("4711").place(Document::Envelope, &of_projection).unwrap();
        assert_eq!((at.path.as_str(), at.value), ("event.orderNumber", None));
    }

    #[test]
    fn what_somebody_types_is_no_pattern() {
        assert_eq!(sought("a.b*").pattern(), r"a\.b\*");
        assert_eq!(sought("7\"").pattern_in_json(), "(^|[^0-9])7\\\\\\\"");
        assert_eq!(sought("47").pattern(), "(^|[^0-9])47([^0-9]|$)");
        assert_eq!(Sought::new(" \t"), None);
    }
}
