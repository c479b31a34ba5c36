//! Parses UUIDs in their common formats, and extracts the timestamp from a UUIDv7.

use std::fmt;

use uuid::{Uuid, Variant};

use super::text::{abbreviate, escape_terminal, truncate_width};

/// The number of hexadecimal digits in a UUID.
const UUID_DIGITS: usize = 32;
/// The length of a UUID with its four dashes.
const HYPHENATED_LENGTH: usize = 36;
const URN_PREFIX: &str = "urn:uuid:";
/// The maximum width of a malformed word in an error message.
const MAX_QUOTED_WIDTH: usize = 80;

/// A word that is not a UUID. The error shows the word, escaped and cut to a readable length.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an id: `{0}`")]
pub struct MalformedId(String);

impl MalformedId {
    /// The malformed word, escaped for a terminal.
    pub fn word(&self) -> &str {
        &self.0
    }
}

/// Parses a UUID in either case, with or without dashes, in braces, or with the prefix `urn:uuid:`.
pub fn parse_uuid(word: &str) -> Result<Uuid, MalformedId> {
    let malformed = || {
        MalformedId(
            truncate_width(&escape_terminal(&abbreviate(word)), MAX_QUOTED_WIDTH).into_owned(),
        )
    };

    let mut text = word.trim();
    if let Some((prefix, rest)) = text.split_at_checked(URN_PREFIX.len())
        && prefix.eq_ignore_ascii_case(URN_PREFIX)
    {
        text = rest;
    }

    if let Some(inner) = text
        .strip_prefix('{')
        .and_then(|text| text.strip_suffix('}'))
    {
        text = inner;
    }

    // Accept only the two plain forms here, so that prefix and braces cannot nest.
    if !matches!(text.len(), UUID_DIGITS | HYPHENATED_LENGTH) {
        return Err(malformed());
    }

    Uuid::try_parse(text).map_err(|_| malformed())
}

/// A set of ids in which a [`ShortId`] can be looked up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum IdSpace {
    /// Dead letters, their messages and their streams.
    DeadLetters,
    /// Queued messages and their streams, and everything in [`DeadLetters`](Self::DeadLetters).
    Messages,
    Operations,
    Findings,
    Sagas,
}

/// The beginning or the end of a UUID: at least eight hexadecimal digits, with or without dashes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ShortId {
    /// The hexadecimal digits in lower case, without dashes.
    digits: String,
}

impl ShortId {
    const MIN_DIGITS: usize = 8;

    /// Parses a short id. Returns `None` for any other word, including a complete UUID.
    pub fn parse(word: &str) -> Option<Self> {
        let digits = word.replace('-', "").to_ascii_lowercase();
        let is_hex = digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_short = (Self::MIN_DIGITS..UUID_DIGITS).contains(&digits.len());
        (is_hex && is_short && !word.starts_with('-')).then_some(Self { digits })
    }

    /// Abbreviates an id to its last digits. The first ones are a timestamp, which many ids share.
    pub fn of(id: Uuid) -> Self {
        let digits = id.simple().to_string();
        Self {
            digits: digits[UUID_DIGITS - Self::MIN_DIGITS..].to_owned(),
        }
    }

    /// Returns two `LIKE` patterns for a hyphenated UUID: one that begins with these digits, and
    /// one that ends with them.
    pub fn like_patterns(&self) -> [String; 2] {
        let digits = &self.digits;
        [format!("{digits:_<32}"), format!("{digits:_>32}")].map(|mut pattern| {
            // Insert the dashes from the right, so that the remaining indexes stay valid.
            for index in [20, 16, 12, 8] {
                pattern.insert(index, '-');
            }
            pattern
        })
    }

    pub fn matches(&self, id: Uuid) -> bool {
        let all_digits = id.simple().to_string();
        all_digits.starts_with(&self.digits) || all_digits.ends_with(&self.digits)
    }
}

impl fmt::Display for ShortId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.digits)
    }
}

/// Extracts the timestamp of a version 7 UUID, in milliseconds since 1970. Returns `None` for other
/// versions.
///
/// This is when the id was generated, not when the row was stored (facts §6.23).
pub fn uuid_v7_millis(id: Uuid) -> Option<i64> {
    if id.get_version_num() != 7 || id.get_variant() != Variant::RFC4122 {
        return None;
    }
    // The timestamp is the top 48 of the 128 bits.
    i64::try_from(id.as_u128() >> 80).ok()
}

/// Makes a UUIDv7 that sorts directly beside `original`, or a new one if that is no UUIDv7.
///
/// It differs by less than 2^31, and those bits of a generated id are random (facts §18.10). It is
/// lower if possible, so that it also precedes the later ids of a numbered sequence. The next
/// lower id won't do, because it may belong to a message that receivers have already seen.
pub fn uuid_v7_beside(original: Uuid) -> Uuid {
    let fresh = Uuid::now_v7();
    if uuid_v7_millis(original).is_none() {
        return fresh;
    }

    let distance = (fresh.as_u128() & 0x7fff_ffff).max(1);
    let lower = Uuid::from_u128(original.as_u128() - distance);
    if uuid_v7_millis(lower).is_some() {
        lower
    } else {
        Uuid::from_u128(original.as_u128() + distance)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_copy_sorts_beside_its_original_and_has_its_own_short_id() {
        let id = |text| Uuid::try_parse(text).unwrap();
        let before = id("019b0000-0000-7000-8001-ffffffffffff");
        let original = id("019b0000-0000-7000-8002-200000000001");
        let copy = uuid_v7_beside(original);
        let second_copy = uuid_v7_beside(copy);

        assert!(before < second_copy && second_copy < copy && copy < original);
        assert_ne!(ShortId::of(copy), ShortId::of(original));

        for original in [id("019b0000-0000-7000-8000-000000000000"), Uuid::max()] {
            let copy = uuid_v7_beside(original);
            assert!(copy != original && uuid_v7_millis(copy).is_some());
        }
    }

    const ID: &str = "01980c7e-3f5a-7c11-8a2b-0123456789ab";

    #[test]
    fn all_common_formats_are_parsed() {
        let id = Uuid::parse_str(ID).unwrap();
        for text in [
            "01980C7E-3F5A-7C11-8A2B-0123456789AB",
            "01980c7e3f5a7c118a2b0123456789ab",
            "{01980c7e-3f5a-7c11-8a2b-0123456789ab}",
            "urn:uuid:01980c7e-3f5a-7c11-8a2b-0123456789ab",
            "URN:UUID:01980c7e-3f5a-7c11-8a2b-0123456789ab",
            "  01980c7e-3f5a-7c11-8a2b-0123456789ab\r",
        ] {
            assert_eq!(parse_uuid(text), Ok(id), "{text}");
        }
    }

    #[test]
    fn other_words_are_refused_and_shown_escaped() {
        for text in [
            "",
            "x",
            "01980c7e-3f5a-7c11-8a2b-0123456789a",
            "{{01980c7e3f5a7c118a2b0123456789ab}}",
        ] {
            assert!(parse_uuid(text).is_err(), "{text}");
        }

        let error = parse_uuid("\u{1b}[2J\0").unwrap_err();
        assert_eq!(error.to_string(), "not an id: `\\u{1b}[2J\\0`");
    }

    #[test]
    fn a_short_id_has_at_least_eight_digits_from_either_end() {
        let id = Uuid::parse_str(ID).unwrap();
        for word in ["01980c7e", "01980C7E-3f5a", "456789ab", "8a2b-0123456789ab"] {
            assert!(ShortId::parse(word).unwrap().matches(id), "{word}");
        }

        assert!(!ShortId::parse("3f5a7c11").unwrap().matches(id));

        for word in ["56789ab", "-456789ab", "456789ag", ID] {
            assert_eq!(ShortId::parse(word), None, "{word}");
        }

        assert_eq!(
            ShortId::parse("0123456789").unwrap().like_patterns(),
            [
                "01234567-89__-____-____-____________",
                "________-____-____-____-__0123456789"
            ]
        );
    }

    #[test]
    fn the_time_is_read_from_version_7_only() {
        assert_eq!(
            uuid_v7_millis(Uuid::parse_str(ID).unwrap()),
            Some(0x0198_0c7e_3f5a)
        );
        assert_eq!(uuid_v7_millis(Uuid::nil()), None);
        assert_eq!(uuid_v7_millis(Uuid::max()), None);
        assert_eq!(
            uuid_v7_millis(Uuid::parse_str("01980c7e-3f5a-4c11-8a2b-0123456789ab").unwrap()),
            None
        );
    }

    proptest! {
        #[test]
        fn parsing_never_panics(word in any::<String>()) {
            let _ = parse_uuid(&word);
        }

        #[test]
        fn display_and_parse_round_trip(bits: u128) {
            let id = Uuid::from_u128(bits);
            prop_assert_eq!(parse_uuid(&id.to_string()), Ok(id));
            let _ = uuid_v7_millis(id);
        }
    }
}
