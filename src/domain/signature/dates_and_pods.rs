//! Masks the parts of dates and pod names that are letters. Digits are masked anyway.

const DAYS: [&str; 7] = [
    "Monday",
    "Tuesday",
    "Wednesday",
    "Thursday",
    "Friday",
    "Saturday",
    "Sunday",
];
const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
/// The characters from which Kubernetes generates the end of a pod's name.
const POD_ALPHABET: &str = "bcdfghjklmnpqrstvwxz2456789";

/// Replaces names of days and months within a date, and the generated end of a pod's name, with a
/// zero. `PM` becomes `AM`.
pub(super) fn mask(message: &str) -> String {
    let words: Vec<&str> = message.split(' ').collect();
    let mut masked = String::with_capacity(message.len());

    for (index, word) in words.iter().enumerate() {
        let previous = index.checked_sub(1).map_or("", |index| words[index]);
        let next = words.get(index + 1).copied().unwrap_or_default();
        let core = word.trim_matches(|c: char| !c.is_alphanumeric());

        if index > 0 {
            masked.push(' ');
        }
        match replacement(previous, core, next) {
            Some(new) => masked.push_str(&word.replacen(core, &new, 1)),
            None => masked.push_str(word),
        }
    }
    masked
}

fn replacement(previous: &str, word: &str, next: &str) -> Option<String> {
    if word == "PM" && is_number(previous) {
        return Some("AM".to_owned());
    }

    let is_month = is_one_of(word, &MONTHS) && is_number(next);
    let is_day = is_one_of(word, &DAYS) && (is_number(next) || is_one_of(next, &MONTHS));
    if is_month || is_day {
        return Some("0".to_owned());
    }

    deployment_of_pod(word).map(|deployment| format!("{deployment}-0"))
}

/// Whether a word is a day, a year or a time. An id that happens to begin with a digit is not.
fn is_number(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_digit())
        && !word.contains(|c: char| c.is_alphabetic() || c == '-')
}

/// Whether a word is one of these names, in full or as its first three letters.
fn is_one_of(word: &str, names: &[&str]) -> bool {
    names.iter().any(|name| word == *name || word == &name[..3])
}

/// Returns `orders` for `orders-7d9c6b5f4-xkzwq`.
fn deployment_of_pod(word: &str) -> Option<&str> {
    let is_generated = |part: &str| part.chars().all(|c| POD_ALPHABET.contains(c));
    let (rest, suffix) = word.rsplit_once('-')?;
    let (deployment, template) = rest.rsplit_once('-')?;

    let has_lengths = suffix.len() == 5 && (8..=10).contains(&template.len());
    (has_lengths && is_generated(suffix) && is_generated(template)).then_some(deployment)
}

#[cfg(test)]
mod tests {
    use crate::domain::signature::signature;

    #[test]
    fn dates_and_pods_split_no_group() {
        for (one, other) in [
            ("on 12/28/2026 11:59:00 PM", "on 12/29/2026 12:01:00 AM"),
            (
                "on Mon, 30 Nov 2026 23:59:00 GMT",
                "on Tue, 01 Dec 2026 00:01:00 GMT",
            ),
            (
                "on Monday, November 30, 2026.",
                "on Tuesday, December 1, 2026.",
            ),
            ("by orders-7d9c6b5f4-xkzwq.", "by orders-5f6b8c7d9-b2m4n."),
        ] {
            assert_eq!(signature(one), signature(other), "{one}");
        }
    }

    #[test]
    fn other_words_still_tell_errors_apart() {
        for (one, other) in [
            ("closed on Monday", "closed on Sunday"),
            ("May not ship", "March not ship"),
            ("by orders-7d9c6b5f4-xkzwq", "by billing-7d9c6b5f4-xkzwq"),
        ] {
            assert_ne!(signature(one), signature(other), "{one}");
        }
    }
}
