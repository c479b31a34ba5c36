//! Detects the Unicode encoding of input and converts it to UTF-8.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use encoding_rs::{Decoder, DecoderResult, UTF_16BE, UTF_16LE};

/// The UTF-8 byte-order mark.
pub const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The hint for input in an unsupported encoding.
pub const SAVE_AS_UTF8_HINT: &str = "save it as UTF-8 (`CSV UTF-8` in a spreadsheet)";

/// The magic bytes and descriptions of formats that are often mistaken for plain text.
const UNSUPPORTED_FORMATS: [(&[u8], &str); 6] = [
    (b"PK\x03\x04", "a workbook or another zip archive"),
    (b"\xd0\xcf\x11\xe0", "an old workbook"),
    (b"\x1f\x8b", "compressed with gzip"),
    (b"%PDF", "a PDF"),
    (b"\xff\xfe\0\0", "UTF-32"),
    (b"\0\0\xfe\xff", "UTF-32"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8, with or without a byte-order mark.
    Utf8,
    Utf16Le,
    Utf16Be,
}

impl Encoding {
    /// Detects the encoding from the first four bytes, or fewer if the input is shorter. An error
    /// says what the file is instead.
    pub fn detect(head: &[u8]) -> Result<Self, String> {
        if let Some((_, description)) = UNSUPPORTED_FORMATS
            .iter()
            .find(|(magic, _)| head.starts_with(magic))
        {
            return Err(format!(
                "it is {description}, not plain text; {SAVE_AS_UTF8_HINT}"
            ));
        }

        // Text never contains NUL, so alternating NULs indicate UTF-16.
        Ok(match head {
            [0xff, 0xfe, ..] | [1..=0xff, 0, 1..=0xff, 0, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] | [0, 1..=0xff, 0, 1..=0xff, ..] => Self::Utf16Be,
            _ => Self::Utf8,
        })
    }
}

pub fn without_byte_order_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// Converts the source to UTF-8. A UTF-8 byte-order mark and invalid UTF-8 pass through, so that
/// the line reader can report positions.
pub fn utf8_reader<'r>(source: impl Read + 'r) -> io::Result<Box<dyn BufRead + 'r>> {
    let mut source = BufReader::new(source);
    let head = source.fill_buf()?;

    // Reading a terminal again after EOF would block.
    if head.is_empty() {
        return Ok(Box::new(io::empty()));
    }

    let utf16 = match Encoding::detect(head) {
        Ok(Encoding::Utf8) => return Ok(Box::new(source)),
        Ok(Encoding::Utf16Le) => UTF_16LE,
        Ok(Encoding::Utf16Be) => UTF_16BE,
        Err(description) => return Err(io::Error::new(io::ErrorKind::InvalidData, description)),
    };

    Ok(Box::new(BufReader::new(Utf16Reader {
        source,
        decoder: Some(utf16.new_decoder_with_bom_removal()),
        text: Cursor::default(),
    })))
}

/// Converts UTF-16 input to UTF-8.
struct Utf16Reader<R> {
    source: BufReader<R>,
    /// The decoder, or `None` once the input has ended.
    decoder: Option<Decoder>,
    /// Buffers decoded text, because the caller may have room for less than one character.
    text: Cursor<String>,
}

impl<R: Read> Read for Utf16Reader<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.text.position() == self.text.get_ref().len() as u64 {
            let Some(decoder) = &mut self.decoder else {
                return Ok(0);
            };

            let bytes = self.source.fill_buf()?;
            let is_last = bytes.is_empty();
            let mut text = std::mem::take(&mut self.text).into_inner();
            text.clear();
            text.reserve(8 * 1024);

            let (result, bytes_read) =
                decoder.decode_to_string_without_replacement(bytes, &mut text, is_last);
            self.source.consume(bytes_read);

            match result {
                DecoderResult::Malformed(..) => {
                    let message = format!("it is invalid UTF-16; {SAVE_AS_UTF8_HINT}");
                    return Err(io::Error::new(io::ErrorKind::InvalidData, message));
                }
                DecoderResult::InputEmpty if is_last => self.decoder = None,
                DecoderResult::InputEmpty | DecoderResult::OutputFull => {}
            }

            self.text = Cursor::new(text);
        }
        self.text.read(out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str, little_endian: bool) -> Vec<u8> {
        let bytes = |unit: u16| {
            if little_endian {
                unit.to_le_bytes()
            } else {
                unit.to_be_bytes()
            }
        };

        text.encode_utf16().flat_map(bytes).collect()
    }

    fn read(bytes: &[u8]) -> io::Result<String> {
        let mut text = String::new();
        utf8_reader(bytes)?.read_to_string(&mut text)?;
        Ok(text)
    }

    #[test]
    fn every_unicode_encoding_gives_the_same_text() {
        let text = "saga_id;Betrag\r\n7;12,50 € 🧦\r\n".repeat(1_000);
        for little_endian in [true, false] {
            assert_eq!(read(&utf16(&text, little_endian)).unwrap(), text);
            assert_eq!(
                read(&utf16(&format!("\u{feff}{text}"), little_endian)).unwrap(),
                text
            );
        }

        for short in ["", "a", "ab\n", &text] {
            assert_eq!(read(short.as_bytes()).unwrap(), short);
        }
    }

    #[test]
    fn binary_formats_are_identified() {
        for (bytes, description) in [
            (&b"PK\x03\x04rest"[..], "workbook"),
            (b"\x1f\x8b\x08\0", "gzip"),
            (b"\xff\xfe\0\0a\0\0\0", "UTF-32"),
            (b"\xff\xfea\0\0\xd8a\0", "invalid UTF-16"),
        ] {
            let message = read(bytes).unwrap_err().to_string();
            assert!(
                message.contains(description) && message.contains("UTF-8"),
                "{message}"
            );
        }
    }
}
