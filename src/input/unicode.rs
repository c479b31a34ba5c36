//! Turns bytes into text. Input is UTF-8, unless a byte-order mark says that it is UTF-16.

use std::borrow::Cow;
use std::io::{self, BufRead, BufReader, Read};

use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytesBuilder;

/// The hint for input in an unsupported encoding.
pub const SAVE_AS_UTF8_HINT: &str = "save it as UTF-8 (`CSV UTF-8` in a spreadsheet)";

/// Decodes the whole input. A NUL shows that it is a workbook, an archive or UTF-16 without a mark.
pub fn decode(bytes: &[u8]) -> io::Result<Cow<'_, str>> {
    let (text, _, has_errors) = UTF_8.decode(bytes);
    if has_errors || text.contains('\0') {
        let message = "it isn't saved as UTF-8, or as UTF-16 with a byte-order mark";
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }
    Ok(text)
}

/// Decodes a stream. Invalid UTF-8 passes through, so that the line reader can report its position.
/// Invalid UTF-16 is replaced, so use [`decode`] for text that will be stored.
pub fn utf8_reader(source: impl Read) -> impl BufRead {
    let mut decoder = DecodeReaderBytesBuilder::new();
    BufReader::new(decoder.strip_bom(true).utf8_passthru(true).build(source))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_marked_encoding_gives_the_same_text() {
        let text = "saga_id;Betrag\r\n7;12,50 € 🧦\r\n".repeat(1_000);
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.clone().into_bytes(),
            marked.clone().into_bytes(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ] {
            assert_eq!(decode(&bytes).unwrap(), text);
            assert_eq!(io::read_to_string(utf8_reader(&bytes[..])).unwrap(), text);
        }
    }

    #[test]
    fn what_is_not_text_is_refused() {
        for bytes in [
            &b"PK\x03\x04\x14\0"[..],
            b"a\0b\0",
            b"M\xfcller",
            b"\xff\xfea\0\0\xd8a\0",
        ] {
            assert!(decode(bytes).is_err(), "{bytes:?}");
        }
    }
}
