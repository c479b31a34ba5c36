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
    let line = rest.lines().next().unwrap_or_default();
    let words = Vec::from_iter(line.trim_end_matches('.').split(' '));
    if !follows_word || words.iter().any(|word| may_be_secret(word)) {
        return false;
    }

    // A name or an address continues with a capitalized word or a number.
    let continues_sentence = |word: &str| {
        let word = word.trim_end_matches([',', ':', ';']);
        let is_status = matches!(word.parse(), Ok(400..600_u16));
        is_status
            || word.starts_with(char::is_lowercase) && is_plain_word(word)
            || word.len() > 1 && word.chars().all(|c| c.is_ascii_uppercase())
    };
    match words[..] {
        [first, ..] if first.ends_with("Exception:") => true,
        [only] => is_opening_word(only),
        [first, second, ..] => {
            let may_begin =
                is_opening_word(first) || is_plain_word(first) && ONE_WORD_KEYS.contains(&key);
            may_begin && continues_sentence(second)
        }
        [] => false,
    }
}

fn may_be_secret(word: &str) -> bool {
    const MIN_LENGTH: usize = 12;
    word.split(|c: char| !c.is_ascii_alphanumeric())
        .any(|part| part.len() >= MIN_LENGTH && part.contains(|c: char| c.is_ascii_digit()))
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
