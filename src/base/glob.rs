//! Glob patterns for filters: `*` matches any characters, `?` one, and `\` escapes the next.
//!
//! They translate to SQL's LIKE, so that filters run in the database.

use std::fmt;
use std::str::FromStr;

/// The maximum length of a glob or a regular expression.
pub const MAX_PATTERN_BYTES: usize = 16 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum GlobToken {
    Literal(char),
    /// `?`
    AnyChar,
    /// `*`
    AnyText,
}

/// A pattern that must match a whole text, case-sensitively.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Glob {
    source: String,
    tokens: Vec<GlobToken>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidGlob {
    #[error("an empty pattern matches nothing")]
    Empty,
    #[error("a pattern cannot be longer than {MAX_PATTERN_BYTES} bytes")]
    TooLong,
    /// PostgreSQL text cannot contain NUL.
    #[error("a pattern cannot contain a NUL character")]
    Nul,
    #[error("a pattern cannot end with a single backslash; use two to match a backslash")]
    TrailingBackslash,
}

impl Glob {
    /// Converts the pattern for SQL's `LIKE`, with its default escape character, the backslash.
    pub fn to_like(&self) -> String {
        let mut like = String::with_capacity(self.source.len() + 8);
        for token in &self.tokens {
            match token {
                GlobToken::AnyText => like.push('%'),
                GlobToken::AnyChar => like.push('_'),
                GlobToken::Literal(c @ ('%' | '_' | '\\')) => like.extend(['\\', *c]),
                GlobToken::Literal(c) => like.push(*c),
            }
        }
        like
    }

    /// Returns this pattern and, if it has no wildcards, variants that match qualified .NET type
    /// names.
    ///
    /// `OrderPlaced` then also matches `Shop.Orders.OrderPlaced, Shop`.
    pub fn with_qualified_variants(&self) -> Vec<Self> {
        let has_wildcard = self
            .tokens
            .iter()
            .any(|token| !matches!(token, GlobToken::Literal(_)));
        if has_wildcard {
            return vec![self.clone()];
        }

        // Nothing, a namespace or an enclosing type.
        let prefixes: [&[GlobToken]; 3] = [
            &[],
            &[GlobToken::AnyText, GlobToken::Literal('.')],
            &[GlobToken::AnyText, GlobToken::Literal('+')],
        ];
        // Nothing, or an assembly name.
        let suffixes: [&[GlobToken]; 2] = [&[], &[GlobToken::Literal(','), GlobToken::AnyText]];

        let mut variants = Vec::new();
        for prefix in prefixes {
            for suffix in suffixes {
                variants.push(Self {
                    source: self.source.clone(),
                    tokens: [prefix, &self.tokens, suffix].concat(),
                });
            }
        }
        variants
    }

    pub fn matches_all(&self) -> bool {
        self.tokens == [GlobToken::AnyText]
    }

    /// Whether the whole `text` matches. The result is the same as that of `LIKE`.
    pub fn matches(&self, text: &str) -> bool {
        // On a mismatch it is enough to let the last `*` take one more character, so no deeper
        // backtracking is needed.
        let mut index = 0;
        let mut rest = text;
        let mut backtrack: Option<(usize, &str)> = None;
        loop {
            let mut chars = rest.chars();
            match (self.tokens.get(index), chars.next()) {
                (Some(GlobToken::AnyText), _) => {
                    index += 1;
                    backtrack = Some((index, rest));
                }
                (None, None) => return true,
                (Some(GlobToken::AnyChar), Some(_)) => {
                    index += 1;
                    rest = chars.as_str();
                }
                (Some(GlobToken::Literal(expected)), Some(c)) if *expected == c => {
                    index += 1;
                    rest = chars.as_str();
                }
                _ => {
                    let Some((after_star, unmatched)) = backtrack else {
                        return false;
                    };
                    let mut unmatched = unmatched.chars();
                    if unmatched.next().is_none() {
                        return false;
                    }

                    index = after_star;
                    rest = unmatched.as_str();
                    backtrack = Some((index, rest));
                }
            }
        }
    }
}

impl FromStr for Glob {
    type Err = InvalidGlob;

    fn from_str(source: &str) -> Result<Self, Self::Err> {
        if source.is_empty() {
            return Err(InvalidGlob::Empty);
        }
        if source.len() > MAX_PATTERN_BYTES {
            return Err(InvalidGlob::TooLong);
        }

        let mut tokens = Vec::with_capacity(source.len());
        let mut chars = source.chars();
        while let Some(c) = chars.next() {
            let token = match c {
                '\0' => return Err(InvalidGlob::Nul),
                // Consecutive stars mean the same as one.
                '*' if tokens.last() == Some(&GlobToken::AnyText) => continue,
                '*' => GlobToken::AnyText,
                '?' => GlobToken::AnyChar,
                '\\' => match chars.next().ok_or(InvalidGlob::TrailingBackslash)? {
                    '\0' => return Err(InvalidGlob::Nul),
                    c => GlobToken::Literal(c),
                },
                c => GlobToken::Literal(c),
            };
            tokens.push(token);
        }

        Ok(Self {
            source: source.to_owned(),
            tokens,
        })
    }
}

impl fmt::Display for Glob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.source)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn glob(text: &str) -> Glob {
        text.parse().unwrap()
    }

    #[test]
    fn the_length_of_a_pattern_is_limited() {
        assert!("a".repeat(MAX_PATTERN_BYTES).parse::<Glob>().is_ok());
        assert_eq!(
            "a".repeat(MAX_PATTERN_BYTES + 1).parse::<Glob>(),
            Err(InvalidGlob::TooLong)
        );
    }

    #[test]
    fn to_like_translates_wildcards_and_escapes_literals() {
        assert_eq!(glob("*.Orders.?laced").to_like(), "%.Orders._laced");
        assert_eq!(glob("100%_a").to_like(), "100\\%\\_a");
        assert_eq!(glob("a\\*b\\?c\\\\d").to_like(), "a*b?c\\\\d");
        assert_eq!(glob("**").to_like(), "%");
    }

    #[test]
    fn a_pattern_must_match_the_whole_text() {
        assert!(glob("*Placed*").matches("Shop.OrderPlaced, Shop"));
        assert!(glob("a*b*c").matches("a-b-b-c"));
        assert!(!glob("a*b*c").matches("a-b-b-cd"));
        assert!(!glob("Placed").matches("OrderPlaced"));
        assert!(glob("?é").matches("üé"));
        assert!(glob("\\*").matches("*"));
        assert!(!glob("\\*").matches("x"));
        assert!(!glob("placed").matches("Placed"));
    }

    #[test]
    fn a_plain_name_matches_qualified_type_names() {
        let finds = |pattern: &str, name: &str| {
            glob(pattern)
                .with_qualified_variants()
                .iter()
                .any(|pattern| pattern.matches(name))
        };

        for name in [
            "OrderPlaced",
            "Shop.OrderPlaced",
            "Shop.Orders+OrderPlaced",
            "Shop.OrderPlaced, Shop",
        ] {
            assert!(finds("OrderPlaced", name), "{name}");
        }

        assert!(finds("Orders.OrderPlaced", "Shop.Orders.OrderPlaced"));
        assert!(!finds("Placed", "Shop.OrderPlaced"));
        assert!(!finds("Order?laced", "Shop.OrderPlaced"));
    }

    #[test]
    fn invalid_patterns_are_rejected_with_a_reason() {
        assert_eq!("".parse::<Glob>(), Err(InvalidGlob::Empty));
        assert_eq!("a\0".parse::<Glob>(), Err(InvalidGlob::Nul));
        assert_eq!("\\\0".parse::<Glob>(), Err(InvalidGlob::Nul));
        assert_eq!("a\\".parse::<Glob>(), Err(InvalidGlob::TrailingBackslash));
    }

    /// A naive reference implementation of LIKE.
    fn like(pattern: &[char], text: &[char]) -> bool {
        match pattern {
            [] => text.is_empty(),
            ['%', rest @ ..] => (0..=text.len()).any(|skip| like(rest, &text[skip..])),
            ['_', rest @ ..] => !text.is_empty() && like(rest, &text[1..]),
            ['\\', c, rest @ ..] | [c, rest @ ..] => {
                text.first() == Some(c) && like(rest, &text[1..])
            }
        }
    }

    proptest! {
        #[test]
        fn matches_agrees_with_like(pattern in "[ab%_*?]{1,8}", text in "[ab%_*?]{0,10}") {
            let glob = glob(&pattern);
            let like_pattern: Vec<char> = glob.to_like().chars().collect();
            let characters: Vec<char> = text.chars().collect();
            prop_assert_eq!(glob.matches(&text), like(&like_pattern, &characters));
        }

        #[test]
        fn parsing_and_matching_never_panic(pattern in any::<String>(), text in any::<String>()) {
            if let Ok(glob) = pattern.parse::<Glob>() {
                let _ = (glob.matches(&text), glob.to_like());
            }
        }
    }
}
