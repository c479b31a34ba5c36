//! Text that states one fact per sentence. Screens give each sentence a line, while JSON and the
//! audit log store them as one string.

use std::fmt;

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
        if sentence.is_empty() {
            return;
        }

        // A name such as `received_at` must keep its spelling.
        let first_word = sentence.split([' ', ',']).next().unwrap_or_default();
        let is_word = |c: char| c.is_ascii_lowercase() || c == '\'';
        let mut sentence = sentence.to_owned();
        if !first_word.is_empty() && first_word.chars().all(is_word) {
            sentence[..1].make_ascii_uppercase();
        }
        if !sentence.ends_with(['.', '?', '!', '…']) {
            sentence.push('.');
        }
        self.0.push(sentence);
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
    fn sentences_survive_being_stored_as_one_string() {
        let sentences = Sentences::from_iter(["it is parked", "received_at is 1.5 h old. really"]);
        let stored = sentences.to_string();
        assert_eq!(stored, "It is parked. received_at is 1.5 h old. really.");

        let stored = "It is on hold. The 2 messages behind it can run.";
        assert_eq!(Sentences::split(stored).iter().count(), 2);
        assert_eq!(Sentences::split(stored).to_string(), stored);
    }
}
