//! Detects an unquoted reason. The shell passes only its first word to `--reason`, and the rest
//! look like ids.

use super::suggest::quote;
use crate::base::ids::parse_uuid;
use crate::error::Error;

/// Builds the error for `--reason customer called`, where `called` was taken for an id or a
/// command.
///
/// `is_invalid` tells whether a word would be rejected as an id or command.
pub fn detect(argv: &[String], is_invalid: impl Fn(&str) -> bool) -> Option<Error> {
    let flag_index = argv
        .iter()
        .position(|word| word == "--reason" || word.starts_with("--reason="))?;
    let (reason, following) = match argv[flag_index].strip_prefix("--reason=") {
        Some(reason) => (reason, &argv[flag_index + 1..]),
        None => (argv.get(flag_index + 1)?.as_str(), &argv[flag_index + 2..]),
    };
    if reason.contains(char::is_whitespace) {
        return None;
    }

    // The stray words end at the next flag, `@file` or id.
    let stray_words: Vec<&str> = following
        .iter()
        .map(String::as_str)
        .take_while(|word| !word.starts_with(['-', '@']) && !contains_id(word))
        .collect();
    let first_stray = stray_words.first()?;

    // A word with digits is probably a truncated id, which has its own error.
    if !is_invalid(first_stray) || first_stray.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }

    let message = format!("'{first_stray}' looks like part of the reason, which must be quoted");
    let quoted = quote(&format!("{reason} {}", stray_words.join(" ")));
    Some(Error::usage(message).hint(format!("use `--reason {quoted}`")))
}

fn contains_id(word: &str) -> bool {
    word.split([',', ';', '|', ' ', '\n'])
        .any(|part| parse_uuid(part).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_words_after_a_one_word_reason_count_as_unquoted() {
        const ID: &str = "01980c7e-3f5a-7c11-8a2b-0123456789ab";

        let hint_for = |line: &[&str]| {
            let argv: Vec<String> = line.iter().map(|word| (*word).to_owned()).collect();
            detect(&argv, |word| word == "called").map(|error| error.hints().concat())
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
