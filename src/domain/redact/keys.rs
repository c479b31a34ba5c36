//! Recognizes sensitive keys in any naming convention.

use crate::base::text::split_words;

/// Names up to this length must match a whole word, because `card` is also part of `discard`, and
/// `ssn` of `classname`.
const MAX_SHORT_NAME_LENGTH: usize = 4;
/// Words that are often joined to a short name without a separator.
const COMPOUND_PARTS: [&str; 22] = [
    "credit", "debit", "payment", "bank", "gift", "id", "user", "client", "customer", "employee",
    "member", "number", "num", "no", "nr", "holder", "data", "details", "info", "expiry", "hash",
    "value",
];

/// Names of sensitive keys, lower-case, without separators.
#[derive(Clone, Debug)]
pub(super) struct KeyRules {
    names: Vec<String>,
}

impl KeyRules {
    pub(super) fn new(names: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let names = names
            .into_iter()
            .map(|name| split_words(name.as_ref()).concat())
            .filter(|name| !name.is_empty())
            .collect();
        Self { names }
    }

    pub(super) fn matches(&self, key: &str) -> bool {
        let words = split_words(key);
        let joined = words.concat();
        self.names.iter().any(|name| {
            if name.chars().count() > MAX_SHORT_NAME_LENGTH {
                joined.contains(name.as_str())
            } else {
                joined == *name || words.iter().any(|word| is_form_of(word, name))
            }
        })
    }

    /// Whether a sensitive name occurs anywhere in free text.
    pub(super) fn occur_in(&self, text: &str) -> bool {
        let lower = text.to_lowercase();
        if self.names.iter().any(|name| lower.contains(name.as_str())) {
            return true;
        }

        // Also find names that are split by punctuation, such as `e-mail` and `pass_word`.
        let joined: String = lower.chars().filter(|c| c.is_alphanumeric()).collect();
        self.names.iter().any(|name| {
            name.chars().count() > MAX_SHORT_NAME_LENGTH && joined.contains(name.as_str())
        })
    }
}

/// Whether `word` is `name`, its plural, or `name` joined to one of [`COMPOUND_PARTS`], as in
/// `creditcard` and `cardno`.
fn is_form_of(word: &str, name: &str) -> bool {
    let singular = word.strip_suffix('s').unwrap_or(word);
    [word, singular].into_iter().any(|word| {
        let begins_with_name = word
            .strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || COMPOUND_PARTS.contains(&rest));
        let ends_with_name = word
            .strip_suffix(name)
            .is_some_and(|rest| COMPOUND_PARTS.contains(&rest));
        begins_with_name || ends_with_name
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::redact::DEFAULT_KEYS;

    #[test]
    fn sensitive_keys_are_found_in_every_spelling() {
        let rules = KeyRules::new(DEFAULT_KEYS);
        for key in [
            "password",
            "PASSWORD",
            "userPassword",
            "password_hash",
            "x-access-token",
            "accesstoken",
            "clientSecret",
            "Proxy-Authorization",
            "ssn",
            "customerSSN",
            "SSNs",
            "card",
            "Cards",
            "cardNumber",
            "CARD_NUMBER",
            "IDCard",
            "creditcard",
            "cardno",
            "card2",
            "e-mail",
            "eMail",
            "emailAddress",
            "useremail",
        ] {
            assert!(rules.matches(key), "{key}");
        }
    }

    #[test]
    fn similar_words_are_not_redacted() {
        let rules = KeyRules::new(DEFAULT_KEYS);
        for key in [
            "",
            "discard",
            "discarded",
            "cardinality",
            "wildcard",
            "scorecard",
            "cardiology",
            "className",
            "classname",
            "sessionId",
            "mail",
            "order",
            "pass",
        ] {
            assert!(!rules.matches(key), "{key}");
        }
    }

    #[test]
    fn configured_names_match_in_any_spelling_and_empty_ones_are_ignored() {
        let rules = KeyRules::new(["card-number", "Tax_ID", "  "]);
        assert!(rules.matches("cardNumber"));
        assert!(rules.matches("taxid"));
        assert!(!rules.matches(""));
        assert!(!rules.matches("other"));
    }
}
