//! Decodes JSON's escapes, such as `\u0022`, in text that needn't be JSON.
//!
//! System.Text.Json escapes quotes, `+`, `&` and everything outside ASCII by default. Its output
//! ends up in errors and in other JSON strings, and each embedding adds a layer of escapes.

use std::borrow::Cow;
use std::ops::Range;

/// The most layers that are decoded. The limit keeps a long run of backslashes fast.
const MAX_LAYERS: usize = 8;
/// The length of `\uXXXX`.
const UNICODE_ESCAPE_LENGTH: usize = 6;

/// A text with some of its layers of escapes decoded.
pub struct EscapeLayer<'t> {
    text: Cow<'t, str>,
    /// The escapes that were decoded to get here, for each layer from the outermost.
    decoded: Vec<Vec<DecodedEscape>>,
}

/// Where an escape ends, before and after it was decoded.
#[derive(Clone, Copy)]
struct DecodedEscape {
    end_before: usize,
    end_after: usize,
}

/// Returns `text` as it is, and then with one more layer decoded each time, until none is left.
pub fn escape_layers(text: &str) -> impl Iterator<Item = EscapeLayer<'_>> {
    let original = EscapeLayer {
        text: Cow::Borrowed(text),
        decoded: Vec::new(),
    };
    std::iter::successors(Some(original), EscapeLayer::decode).take(1 + MAX_LAYERS)
}

impl EscapeLayer<'_> {
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Converts a range of this layer's text to the range of the original that spells it.
    pub fn original_range(&self, range: Range<usize>) -> Range<usize> {
        self.original_offset(range.start)..self.original_offset(range.end)
    }

    fn original_offset(&self, mut offset: usize) -> usize {
        for escapes in self.decoded.iter().rev() {
            let preceding = escapes.partition_point(|escape| escape.end_after <= offset);
            if let Some(last) = escapes[..preceding].last() {
                offset += last.end_before - last.end_after;
            }
        }
        offset
    }

    /// Decodes the next layer. Returns `None` if the text has no escapes.
    fn decode(&self) -> Option<Self> {
        let mut text = String::new();
        let mut escapes = Vec::new();
        let mut copied_until = 0;
        for (at, _) in self.text.match_indices('\\') {
            if at >= copied_until
                && let Some((c, length)) = parse_escape(&self.text[at..])
            {
                text.push_str(&self.text[copied_until..at]);
                text.push(c);
                copied_until = at + length;
                escapes.push(DecodedEscape {
                    end_before: copied_until,
                    end_after: text.len(),
                });
            }
        }
        if escapes.is_empty() {
            return None;
        }

        text.push_str(&self.text[copied_until..]);
        let mut decoded = self.decoded.clone();
        decoded.push(escapes);
        Some(Self {
            text: Cow::Owned(text),
            decoded,
        })
    }
}

/// Parses the escape at the start of `text`, and returns its character and its length.
fn parse_escape(text: &str) -> Option<(char, usize)> {
    let c = match text.strip_prefix('\\')?.chars().next()? {
        'u' => return parse_unicode_escape(text),
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'b' => '\u{8}',
        'f' => '\u{c}',
        c @ ('"' | '\\' | '/') => c,
        _ => return None,
    };
    Some((c, 2))
}

/// Parses `\uXXXX`, or two of them if they are a surrogate pair.
fn parse_unicode_escape(text: &str) -> Option<(char, usize)> {
    let units = (0..2).map_while(|index| {
        let escape = text.get(index * UNICODE_ESCAPE_LENGTH..)?;
        let digits = escape.strip_prefix("\\u")?.get(..4)?;

        // `from_str_radix` accepts a sign.
        u16::from_str_radix(digits, 16)
            .ok()
            .filter(|_| !digits.starts_with('+'))
    });

    let c = char::decode_utf16(units).next()?.ok()?;
    Some((c, c.len_utf16() * UNICODE_ESCAPE_LENGTH))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn layers(text: &str) -> Vec<String> {
        escape_layers(text)
            .map(|layer| layer.text().to_owned())
            .collect()
    }

    #[test]
    fn each_layer_is_decoded_separately() {
        assert_eq!(
            layers(r"\u0022B\\u00f6hm\u0022 \uD83D\ude00\/"),
            [
                r"\u0022B\\u00f6hm\u0022 \uD83D\ude00\/",
                r#""B\u00f6hm" 😀/"#,
                r#""Böhm" 😀/"#,
            ]
        );
    }

    #[test]
    fn malformed_escapes_stay_as_they_are() {
        for text in [r"C:\users", r"\u12", r"\u+123", r"\uD83D!", r"\u000é", r"\"] {
            assert_eq!(layers(text), [text]);
        }
    }

    #[test]
    fn a_range_leads_back_to_its_original_spelling() {
        let text = r"\u0022B\\u00F6hm\u0022";
        let layer = escape_layers(text).last().unwrap();
        assert_eq!(&text[layer.original_range(1..6)], r"B\\u00F6hm");
    }

    proptest! {
        #[test]
        fn every_character_leads_back_to_whole_characters(
            text in r"(\\|\\u|00e9|D83D|DE00|005C|n|é|x){0,16}",
        ) {
            for layer in escape_layers(&text) {
                for (at, c) in layer.text().char_indices() {
                    let original = text.get(layer.original_range(at..at + c.len_utf8()));
                    prop_assert!(original.is_some_and(|original| !original.is_empty()));
                }
            }
        }
    }
}
