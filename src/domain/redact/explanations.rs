//! Tells the explanation in `Could not charge card: insufficient funds` from the value in
//! `Invalid password: hunter2`. Both follow a sensitive word, so only the text itself can show which
//! it is, and one that isn't recognized counts as a value.

use crate::base::text::split_words;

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

/// Keys whose values could be any text, or are too harmful to risk.
const NEVER_EXPLAINED_KEYS: [&str; 6] = ["pass", "pwd", "psw", "ssn", "cvv", "cvc"];

/// Whether `key` is the last word of a clause that `rest` explains.
pub(super) fn is_explained(before: &str, key: &str, rest: &str) -> bool {
    let follows_word = before
        .strip_suffix(' ')
        .is_some_and(|clause| clause.ends_with(char::is_alphanumeric));
    if names_message(before, key) && begins_sentence(rest) {
        return true;
    }

    let key = key.to_lowercase();
    if NEVER_EXPLAINED_KEYS.iter().any(|part| key.contains(part)) {
        return false;
    }

    // FluentValidation lists each failure after the name of its field, and a parser's token is no
    // secret.
    if before.ends_with("\n -- ") || (key == "token" && before.ends_with("nexpected ")) {
        return true;
    }
    if !follows_word {
        return false;
    }

    // A value would end at these too.
    let line = rest.split(['\n', ';']).next().unwrap_or_default();
    let line = line.split(" ---> ").next().unwrap_or_default();
    // An AggregateException lists its errors in parentheses.
    let line = line.split(") (").next().unwrap_or_default();
    let words = line.split_whitespace();
    let words = Vec::from_iter(words.map(|word| word.trim_matches(['(', ')', '.', ',', ':'])));
    let Some((first, others)) = words.split_first() else {
        return false;
    };

    // No card number, email address or token begins like a server's reply.
    if ONE_WORD_KEYS.contains(&key.as_str()) && is_status_code(first) && !others.is_empty() {
        return true;
    }

    if key == "token" && others.is_empty() && is_oauth_error(first) {
        return true;
    }

    // A token is no person, so these capitals are those of a product, as in `Key Vault`.
    if key == "token" && begins_sentence(line) {
        let mut words = words.iter();
        return words.all(|word| is_capitalized(word) || is_prose(word, ""));
    }

    let is_phrase =
        !others.is_empty() && (first.chars().all(char::is_lowercase) || is_capitalized(first));
    let may_begin = is_opening_word(first)
        || first.ends_with("Exception")
        || key == "address" && has_port(first)
        || is_phrase && ONE_WORD_KEYS.contains(&key.as_str());
    may_begin && words.windows(2).all(|pair| is_prose(pair[1], pair[0]))
}

/// Whether `key` is the type of a message, as in `Failed to apply PasswordResetRequested`.
fn names_message(before: &str, key: &str) -> bool {
    const VERBS: [&str; 7] = [
        "appl", "dispatch", "execut", "handl", "process", "project", "publish",
    ];
    const NOUNS: [&str; 3] = ["command", "event", "message"];

    let previous = before.split_whitespace().next_back().unwrap_or_default();
    let previous = previous.to_lowercase();
    let is_introduced =
        VERBS.iter().any(|stem| previous.starts_with(stem)) || NOUNS.contains(&previous.as_str());
    is_introduced && key.starts_with(char::is_uppercase) && split_words(key).len() > 1
}

/// Whether the text has several words, of which the first is capitalized, or a label such as an
/// exception or an SQLSTATE.
fn begins_sentence(text: &str) -> bool {
    let first = text.split_once(' ').map(|(first, _)| first);
    first.is_some_and(|word| is_capitalized(word) || word.ends_with(':'))
}

fn is_capitalized(word: &str) -> bool {
    let mut letters = word.chars();
    letters.next().is_some_and(char::is_uppercase) && letters.all(char::is_lowercase)
}

/// Whether a word in the middle of a sentence can't be a name, a number or a secret.
fn is_prose(word: &str, previous: &str) -> bool {
    const MAX_LENGTH: usize = 14;
    const STATUS_WORDS: &str = "Bad Error Forbidden Found Gateway Internal Many Not Request Requests Server Service \
         Timeout Too Unauthorized Unavailable";

    let is_word = word.len() <= MAX_LENGTH
        && (word.chars().all(|c| c.is_lowercase() || c == '-')
            || word.len() <= 5 && word.chars().all(|c| c.is_ascii_uppercase())
            || word.ends_with("n't"));
    let is_code = is_status_code(word) || (previous == "error" && word.parse::<u16>().is_ok());

    // An email address is redacted by its form.
    is_word
        || is_code
        || STATUS_WORDS.split(' ').any(|known| known == word)
        || has_port(word)
        || word.contains('@')
}

fn is_status_code(word: &str) -> bool {
    word.parse::<u16>()
        .is_ok_and(|code| (400..600).contains(&code))
}

/// Recognizes codes such as `invalid_grant`.
fn is_oauth_error(word: &str) -> bool {
    let mut parts = word.split('_');
    parts.next().is_some_and(is_opening_word) && parts.all(|part| is_prose(part, ""))
}

fn has_port(word: &str) -> bool {
    word.split_once(':')
        .is_some_and(|(_, port)| port.parse::<u16>().is_ok())
}

fn is_opening_word(word: &str) -> bool {
    let mut openings = OPENING_WORDS.split_whitespace();
    openings.any(|opening| opening.eq_ignore_ascii_case(word))
}
