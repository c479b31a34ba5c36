//! Keeps passwords out of all output.

use std::fmt;

use crate::base::text::escape_terminal;
use crate::domain::redact::passwords::find_passwords;

pub(super) const MASK: &str = "***";

/// A string that is never printed: `Debug` and `Display` show `***`.
#[derive(Clone, PartialEq, Eq, serde::Deserialize)]
#[serde(transparent)]
pub struct Secret(String);

impl Secret {
    pub fn new(secret: impl Into<String>) -> Self {
        Self(secret.into())
    }

    /// Returns the secret itself. The result must never be printed.
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(MASK)
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(MASK)
    }
}

/// Masks the passwords in external text, such as a command's output, and everything between `://`
/// and the last `@` of a word.
fn mask_passwords(text: &str) -> String {
    let words = text.split_inclusive(char::is_whitespace);
    let mut masked: String = words.map(mask_url).collect();

    for password in find_passwords(&masked).into_iter().rev() {
        masked.replace_range(password, MASK);
    }
    masked
}

fn mask_url(word: &str) -> String {
    let Some((before, after)) = word.split_once("://") else {
        return word.to_owned();
    };

    // Without an `@`, this may be a webhook, or a truncated URL that ends in the password.
    match after.rsplit_once('@') {
        Some((_, host)) => format!("{before}://{MASK}@{host}"),
        None => format!("{before}://{MASK}{}", trailing_space(word)),
    }
}

fn trailing_space(word: &str) -> &str {
    &word[word.trim_end().len()..]
}

/// Masks external text and makes it one terminal-safe line of at most `max_chars` characters.
pub(super) fn sanitize(text: &str, max_chars: usize) -> String {
    let masked = mask_passwords(text.trim());
    let truncated: String = masked.chars().take(max_chars).collect();
    let ellipsis = if truncated.len() < masked.len() {
        "…"
    } else {
        ""
    };

    format!("{}{ellipsis}", escape_terminal(&truncated))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_in_external_text_are_masked() {
        for (text, expected) in [
            (
                "cannot use postgres://ann:s3cret@db/orders now",
                "cannot use postgres://***@db/orders now",
            ),
            (
                "postgres://ann:s3@cret@db/orders\nx",
                "postgres://***@db/orders\nx",
            ),
            ("postgres://ann:s3cret", "postgres://***"),
            ("Host=db;Password=s3cret;Database=x", "Host=db;Password=***"),
            ("postgres://db/x?password=s3cret", "postgres://***"),
            ("nothing to hide", "nothing to hide"),
        ] {
            assert_eq!(mask_passwords(text), expected);
        }
    }

    #[test]
    fn a_secret_is_not_shown() {
        let secret = Secret::new("s3cret");
        assert_eq!(format!("{secret} {secret:?}"), "*** ***");
        assert_eq!(secret.reveal(), "s3cret");
    }

    #[test]
    fn escape_sequences_are_made_visible() {
        assert_eq!(
            sanitize("a\u{1b}[31mb\u{202e}", 80),
            "a\\u{1b}[31mb\\u{202e}"
        );
        assert_eq!(sanitize("abcdef", 3), "abc…");
    }
}
