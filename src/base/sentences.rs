//! Builds the sentences of screens. A screen gives each sentence a line, while JSON and the audit
//! log store several as one string.

use std::borrow::Borrow;
use std::fmt;

/// How the name of this program begins. It is never capitalized.
const PROGRAM: &str = "whizbang";

/// Capitalizes the first word, unless it is a name such as `wh_outbox` that must keep its spelling.
pub fn capitalize(phrase: &str) -> String {
    let first_word = phrase
        .split([' ', ',', ':', ';', '.'])
        .next()
        .unwrap_or_default();
    let is_ordinary = |c: char| c.is_ascii_lowercase() || c == '-' || c == '\'';

    let mut text = phrase.to_owned();
    if first_word.chars().all(is_ordinary)
        && !first_word.starts_with(PROGRAM)
        && let Some(initial) = text.get_mut(..1)
    {
        initial.make_ascii_uppercase();
    }
    text
}

/// Gives a clause in the style of a warning a capital and a full stop. One that ends in
/// `: whizbang ..` gets no full stop, because that would be copied with the command.
pub fn as_sentence(clause: &str) -> String {
    let ends_in_command = clause.contains(&format!(": {PROGRAM}"));

    let mut sentence = capitalize(clause);
    if !ends_in_command && !sentence.ends_with(['.', ':', '?', '!', '…']) {
        sentence.push('.');
    }
    sentence
}

/// Words sentences in the style of a warning: without the first capital and, if there is only one,
/// without its full stop.
pub fn as_clause(sentences: &str) -> String {
    let mut clause = sentences.to_owned();
    if !clause.contains(". ") && clause.ends_with('.') {
        clause.pop();
    }

    let first_word = clause.split(' ').next().unwrap_or_default();
    if !first_word.chars().skip(1).any(char::is_uppercase)
        && let Some(initial) = clause.get_mut(..1)
    {
        initial.make_ascii_lowercase();
    }
    clause
}

/// Joins items as in `a, b and c`.
pub fn list_in_prose(items: &[impl Borrow<str>]) -> String {
    match items {
        [] => String::new(),
        [only] => only.borrow().to_owned(),
        [others @ .., last] => format!("{} and {}", others.join(", "), last.borrow()),
    }
}

/// Several sentences, each of which states one fact.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sentences(Vec<String>);

impl Sentences {
    /// Splits a stored string. A mistake only puts a line break in the wrong place.
    pub fn split(text: &str) -> Self {
        let mut sentences = Self::default();
        let mut start = 0;
        for (index, _) in text.match_indices(". ") {
            if text[index + 2..].starts_with(char::is_uppercase) {
                sentences.push(&text[start..=index]);
                start = index + 2;
            }
        }
        sentences.push(&text[start..]);
        sentences
    }

    /// Adds a sentence. A clause in the style of a warning gets a capital and a full stop.
    pub fn push(&mut self, sentence: impl AsRef<str>) {
        let sentence = sentence.as_ref();
        if !sentence.is_empty() {
            self.0.push(as_sentence(sentence));
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }
}

impl<S: AsRef<str>> Extend<S> for Sentences {
    fn extend<I: IntoIterator<Item = S>>(&mut self, sentences: I) {
        for sentence in sentences {
            self.push(sentence);
        }
    }
}

impl<S: AsRef<str>> FromIterator<S> for Sentences {
    fn from_iter<I: IntoIterator<Item = S>>(sentences: I) -> Self {
        let mut collected = Self::default();
        collected.extend(sentences);
        collected
    }
}

impl From<&str> for Sentences {
    fn from(text: &str) -> Self {
        Self::split(text)
    }
}

impl From<String> for Sentences {
    fn from(text: String) -> Self {
        Self::split(&text)
    }
}

impl From<Sentences> for String {
    fn from(sentences: Sentences) -> Self {
        sentences.to_string()
    }
}

impl fmt::Display for Sentences {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_keep_their_spelling() {
        assert_eq!(as_sentence("row-level security"), "Row-level security.");
        assert_eq!(as_sentence("it's parked"), "It's parked.");
        for unchanged in [
            "wh_outbox is empty.",
            "ab12-cd is parked.",
            "whizbang found:",
            "é.",
        ] {
            assert_eq!(as_sentence(unchanged), unchanged);
        }
    }

    #[test]
    fn a_command_gets_no_full_stop() {
        assert_eq!(as_sentence("run: whizbang doctor"), "Run: whizbang doctor");
    }

    #[test]
    fn only_the_last_item_of_a_list_follows_an_and() {
        assert_eq!(list_in_prose(&["a"]), "a");
        assert_eq!(list_in_prose(&["a", "b"]), "a and b");
        assert_eq!(list_in_prose(&["a", "b", "c"]), "a, b and c");
    }

    #[test]
    fn sentences_survive_being_stored_as_one_string() {
        let sentences = Sentences::from_iter(["it is parked", "received_at is 1.5 h old. really"]);
        let stored = sentences.to_string();
        assert_eq!(stored, "It is parked. received_at is 1.5 h old. really.");

        let stored = "It is on hold. The 2 messages behind it can run.";
        assert_eq!(Sentences::split(stored).iter().count(), 2);
        assert_eq!(Sentences::split(stored).to_string(), stored);
    }
}
