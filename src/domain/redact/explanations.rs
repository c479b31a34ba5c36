//! Tells the explanation in `Could not charge card: insufficient funds` from the value in
//! `Invalid password: hunter2`. Both follow a sensitive word, so only the text itself can show which
//! it is, and one that isn't recognized counts as a value.

/// Words with which explanations begin, and secrets and personal data don't.
const OPENING_WORDS: &str = "
    a access already an authentication bad broken can't cannot certificate connection could couldn't
    database deadline declined denied empty error expired failed failure forbidden host http
    insufficient internal invalid it malformed missing network no none not operation permission pool
    quota rate refused rejected remote request resource response server service ssl status temporary
    the there this timed timeout tls too unable unauthorized unavailable unexpected unknown
    unsupported upstream";

/// Keys whose values are never several words.
const ONE_WORD_KEYS: [&str; 3] = ["card", "email", "token"];

/// Whether `key` is the last word of a clause that `rest` explains.
pub(super) fn is_explained(before: &str, key: &str, rest: &str) -> bool {
    let follows_word = before
        .strip_suffix(' ')
        .is_some_and(|clause| clause.ends_with(char::is_alphanumeric));
    let mut words = rest.lines().next().unwrap_or_default().split(' ');
    let mut next_word = || Some(words.next()?.trim_end_matches(['.', ',', ':', ';']));
    let (Some(first), second) = (next_word(), next_word()) else {
        return false;
    };

    let is_phrase = is_plain_word(first)
        && second.is_some_and(|word| is_plain_word(word) && word.starts_with(char::is_lowercase));
    follows_word
        && (is_opening_word(first)
            || first.ends_with("Exception")
            || (is_phrase && ONE_WORD_KEYS.contains(&key)))
}

fn is_opening_word(word: &str) -> bool {
    let mut openings = OPENING_WORDS.split_whitespace();
    openings.any(|opening| opening.eq_ignore_ascii_case(word))
}

fn is_plain_word(word: &str) -> bool {
    const MAX_LENGTH: usize = 14;
    let mut letters = word.chars();
    word.len() <= MAX_LENGTH
        && letters.next().is_some_and(char::is_alphabetic)
        && letters.all(char::is_lowercase)
        && !word.eq_ignore_ascii_case("bearer")
}
