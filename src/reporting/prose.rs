//! Turns the lower-case phrases of checks, errors and hints into the sentences of a screen.

use crate::invocation::suggest::PROGRAM_NAMES;

/// Capitalizes the first word, unless it is a name such as `wh_outbox` that must keep its spelling.
pub fn capitalize(phrase: &str) -> String {
    let first_word = phrase.split(' ').next().unwrap_or_default();
    let first_word = first_word.trim_end_matches([',', ':']);
    let is_ordinary_word = first_word
        .chars()
        .all(|c| c.is_ascii_lowercase() || c == '-' || c == '\'');

    let mut text = phrase.to_owned();
    if is_ordinary_word
        && !PROGRAM_NAMES.contains(&first_word)
        && let Some(initial) = text.get_mut(..1)
    {
        initial.make_ascii_uppercase();
    }
    text
}

/// Capitalizes a phrase, and ends it with a full stop unless it has its own punctuation. A
/// phrase that ends in `: whizbang ..` gets none, because it would be copied with the command.
pub fn to_sentence(phrase: &str) -> String {
    let ends_in_command = PROGRAM_NAMES
        .iter()
        .any(|name| phrase.contains(&format!(": {name} ")));

    let mut sentence = capitalize(phrase);
    if !ends_in_command && !sentence.ends_with(['.', ':', '?']) {
        sentence.push('.');
    }
    sentence
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_keep_their_spelling() {
        assert_eq!(to_sentence("row-level security"), "Row-level security.");
        assert_eq!(to_sentence("wh_outbox is empty."), "wh_outbox is empty.");
        assert_eq!(
            to_sentence("whizbang found these:"),
            "whizbang found these:"
        );
        assert_eq!(capitalize("é"), "é");
    }

    #[test]
    fn a_command_gets_no_full_stop() {
        assert_eq!(to_sentence("run: whizbang doctor"), "Run: whizbang doctor");
    }
}
