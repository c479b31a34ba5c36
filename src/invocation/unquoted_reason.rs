//! Detects an unquoted reason. The shell passes only its first word to `--reason`, and the rest
//! look like ids.

use super::suggest::quote;
use crate::base::ids::parse_uuid;
use crate::error::Error;

/// Builds the error for `--reason customer called`, where `called` was taken for an id or a
/// command.
///
/// `is_wrong` says whether a word is invalid in its position.
pub fn reason(argv: &[String], is_wrong: impl Fn(&str) -> bool) -> Option<Error> {
    let at = argv
        .iter()
        .position(|word| word == "--reason" || word.starts_with("--reason="))?;
    let (first, behind) = match argv[at].strip_prefix("--reason=") {
        Some(first) => (first, &argv[at + 1..]),
        None => argv[at + 1..]
            .split_first()
            .map(|(first, behind)| (first.as_str(), behind))?,
    };

    // Ids may be given as a list or as a file.
    let has_id = |word: &str| {
        word.split([',', ';', '|', ' ', '\n'])
            .any(|part| parse_uuid(part).is_ok())
    };
    let is_lost = |word: &&str| !word.starts_with(['-', '@']) && !has_id(word);
    let lost: Vec<&str> = behind
        .iter()
        .map(String::as_str)
        .take_while(is_lost)
        .collect();
    let wrong = lost
        .first()
        .filter(|word| !first.contains(char::is_whitespace) && is_wrong(word))?;

    // A word with digits is probably a truncated id, which has its own error.
    if wrong.contains(|letter: char| letter.is_ascii_digit()) {
        return None;
    }

    let whole = quote(&format!("{first} {}", lost.join(" ")));
    Some(
        Error::usage(format!(
            "'{wrong}' looks like part of the reason, which must be quoted"
        ))
        .hint(format!("use `--reason {whole}`")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_words_after_a_one_word_reason_count_as_unquoted() {
        const ID: &str = "01980c7e-3f5a-7c11-8a2b-0123456789ab";

        let hint_for = |line: &[&str]| {
            let argv: Vec<String> = line.iter().map(|word| (*word).to_owned()).collect();
            reason(&argv, |word| word == "called").map(|error| error.hints().concat())
        };
        let hint = Some("use `--reason 'customer called twice'`".to_owned());
        assert_eq!(
            hint_for(&[
                "replay", ID, "--reason", "customer", "called", "twice", "--yes"
            ]),
            hint
        );
        assert_eq!(
            hint_for(&["replay", "--reason", "customer", "called", "twice", ID]),
            hint
        );
        assert_eq!(
            hint_for(&["replay", "--reason", "the customer", "called"]),
            None
        );
        assert_eq!(
            hint_for(&["replay", "called", "--reason", "customer", ID]),
            None
        );
        assert_eq!(hint_for(&["replay", "--reason"]), None);
        assert_eq!(
            hint_for(&["replay", "--reason=customer", "called", "twice", ID]),
            hint
        );

        let list = format!("{ID},{ID}");
        for ids in [
            &["called", "@ids.txt"][1..],
            &[&list],
            &[&list, "called"],
            &["01980c7e-3f5a", "called"],
        ] {
            assert_eq!(
                hint_for(&[&["replay", "--reason", "customer"], ids].concat()),
                None,
                "{ids:?}"
            );
        }
    }
}
