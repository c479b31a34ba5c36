//! Cursors: the position of a row in a list, as text that needs no quotes in a shell.

use std::fmt;
use std::str::FromStr;

use percent_encoding::{percent_decode_str, utf8_percent_encode};

use super::percent::CURSOR_PART;

/// A list's sort key, convertible to and from text parts.
pub trait CursorKey: Ord + Clone {
    fn to_parts(&self) -> Vec<String>;
    /// Rebuilds the key from its parts. Returns `None` if the parts belong to another list.
    fn from_parts(parts: &[&str]) -> Option<Self>;
}

/// The position after which a list continues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageCursor(String);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the cursor doesn't belong to this list")]
pub struct ForeignCursor;

impl PageCursor {
    /// Creates a cursor that continues after the row of `service` that has this key.
    pub fn encode<K: CursorKey>(key: &K, service: &str) -> Self {
        let parts: Vec<String> = key.to_parts().iter().map(|part| escape(part)).collect();
        Self(format!("{}~{}", parts.join("~"), escape(service)))
    }

    /// Returns the key and the service.
    pub fn decode<K: CursorKey>(&self) -> Result<(K, String), ForeignCursor> {
        let mut parts = self
            .0
            .split('~')
            .map(unescape)
            .collect::<Option<Vec<String>>>()
            .ok_or(ForeignCursor)?;
        let service = parts.pop().ok_or(ForeignCursor)?;

        let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
        Ok((K::from_parts(&parts).ok_or(ForeignCursor)?, service))
    }
}

/// The names of projections and schemas can contain any character.
fn escape(part: &str) -> String {
    utf8_percent_encode(part, CURSOR_PART).to_string()
}

fn unescape(part: &str) -> Option<String> {
    Some(percent_decode_str(part).decode_utf8().ok()?.into_owned())
}

impl fmt::Display for PageCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for PageCursor {
    type Err = ForeignCursor;

    fn from_str(text: &str) -> Result<Self, ForeignCursor> {
        if text.is_empty() || text.chars().any(char::is_control) {
            return Err(ForeignCursor);
        }
        Ok(Self(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
    struct Name(String);

    impl CursorKey for Name {
        fn to_parts(&self) -> Vec<String> {
            vec![self.0.clone(), "-5".to_owned()]
        }

        fn from_parts(parts: &[&str]) -> Option<Self> {
            let [name, "-5"] = parts else { return None };
            Some(Self((*name).to_owned()))
        }
    }

    #[test]
    fn any_cursor_round_trips_and_is_one_shell_word() {
        for name in [
            "",
            "Orders",
            "a~b%7E",
            "List`1[Ä\u{1b}\n]",
            "$(x) \u{202e}\0'\"",
            "%",
            "~~",
        ] {
            let key = Name(name.to_owned());
            let cursor = PageCursor::encode(&key, name).to_string();
            assert!(
                !cursor.contains(|c: char| c.is_control() || " `$'\"[\\\u{202e}".contains(c)),
                "{cursor}"
            );

            let parsed: PageCursor = cursor.parse().unwrap();
            assert_eq!(parsed.decode::<Name>(), Ok((key, name.to_owned())));
        }

        assert_eq!(
            "a%ff~-5~s".parse::<PageCursor>().unwrap().decode::<Name>(),
            Err(ForeignCursor)
        );
    }
}
