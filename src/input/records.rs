//! Reads lines or table records one at a time, tracking their positions.

use std::io::{self, BufRead, Read};

use encoding_rs::Encoding;

use super::limits::describe_exceeded_limit;
use super::unicode::SAVE_AS_UTF8_HINT;
use crate::base::text::abbreviate;
use crate::error::{Error, Result};

/// Reads text one record at a time and skips blank lines. A record is a line, or a table row whose
/// quoted fields may span lines.
pub struct RecordReader<R> {
    name: String,
    source: R,
    /// The maximum size of a record in bytes, with its line end.
    limit: usize,
    /// The line terminator: LF, or CR if the first CR is not followed by LF.
    terminator: u8,
    /// The record, with its line end.
    buffer: Vec<u8>,
    /// The byte offset of the record.
    start: u64,
    /// The record's first line, counted from 1.
    line: u64,
    /// The number of lines that the record spans.
    line_count: u64,
}

impl<R: BufRead> RecordReader<R> {
    /// `name` identifies the source in error messages. A record of more than `limit` bytes is an
    /// error. The first read of `source` must return a whole line, whose ending is then expected.
    pub fn new(name: &str, mut source: R, limit: usize) -> Result<Self> {
        let head = source.fill_buf().map_err(|error| read_error(name, error))?;
        let terminator = detect_terminator(head);
        // An import reads records again by their offsets, so its file keeps the mark of UTF-8.
        let start = Encoding::for_bom(head).map_or(0, |(_, length)| length);
        source.consume(start);

        Ok(Self {
            name: name.to_owned(),
            source,
            limit,
            terminator,
            buffer: Vec::new(),
            start: start as u64,
            line: 1,
            line_count: 0,
        })
    }

    /// Advances to the next line. Returns `false` at the end.
    pub fn next_line(&mut self) -> Result<bool> {
        // Quotes are not counted, so they never continue a line.
        self.advance(|_| 0)
    }

    /// Advances to the next record, which may span lines. Returns `false` at the end.
    pub fn next_record(&mut self) -> Result<bool> {
        self.advance(|line| line.iter().filter(|byte| **byte == b'"').count())
    }

    fn advance(&mut self, count_quotes: impl Fn(&[u8]) -> usize) -> Result<bool> {
        loop {
            self.start += self.buffer.len() as u64;
            self.line += self.line_count;
            self.line_count = 0;
            self.buffer.clear();

            self.read_record(&count_quotes)?;
            if self.buffer.is_empty() {
                return Ok(false);
            }
            if !self.buffer.trim_ascii().is_empty() {
                return Ok(true);
            }
        }
    }

    /// Reads lines until all quotes are closed or the input ends.
    fn read_record(&mut self, count_quotes: impl Fn(&[u8]) -> usize) -> Result<()> {
        let mut quote_count = 0;
        loop {
            let line_start = self.buffer.len();
            let max_bytes = (self.limit + 1 - line_start) as u64;
            let bytes_read = self
                .source
                .by_ref()
                .take(max_bytes)
                .read_until(self.terminator, &mut self.buffer)
                .map_err(|error| read_error(&self.name, error))?;
            if bytes_read == 0 {
                return Ok(());
            }

            if self.buffer.len() > self.limit {
                let subject = if line_start == 0 {
                    "the line"
                } else {
                    "a quotation mark is missing, or the row"
                };
                return Err(self.error(None, &describe_exceeded_limit(subject, self.limit)));
            }

            self.line_count += 1;
            quote_count += count_quotes(&self.buffer[line_start..]);

            // An odd count means that a quoted field continues on the next line. Escaped quotes
            // come in pairs.
            if quote_count % 2 == 0 {
                return Ok(());
            }
        }
    }

    /// Peeks at the next byte that is not white space.
    pub fn peek_non_whitespace(&mut self) -> Result<Option<u8>> {
        loop {
            let head = self
                .source
                .fill_buf()
                .map_err(|error| read_error(&self.name, error))?;
            let whitespace_length = head
                .iter()
                .take_while(|byte| byte.is_ascii_whitespace())
                .count();
            if whitespace_length < head.len() || head.is_empty() {
                return Ok(head.get(whitespace_length).copied());
            }

            // The whole buffer was white space.
            let blank_line_count = head.iter().filter(|byte| **byte == self.terminator).count();
            self.line_count += blank_line_count as u64;
            self.start += whitespace_length as u64;
            self.source.consume(whitespace_length);
        }
    }

    /// The record with its line end.
    pub fn record(&self) -> &[u8] {
        &self.buffer
    }

    /// The record without its line ending.
    pub fn text(&self) -> Result<&str, String> {
        text(&self.buffer)
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// The 1-based number of the record's first line.
    pub fn line(&self) -> u64 {
        self.line
    }

    /// The record's offset and length in bytes.
    pub fn byte_span(&self) -> (u64, usize) {
        (self.start, self.buffer.len())
    }

    /// The remaining input, starting with the current record.
    pub fn into_remaining(self) -> impl BufRead {
        io::Cursor::new(self.buffer).chain(self.source)
    }

    /// Builds an error that points at the current record.
    pub fn error(&self, column: Option<&str>, reason: &str) -> Error {
        error_at(&self.name, self.line, column, reason)
    }
}

/// Returns CR if the first line ends with a lone CR, and LF otherwise.
fn detect_terminator(head: &[u8]) -> u8 {
    let Some(line_end) = head.iter().position(|byte| matches!(byte, b'\r' | b'\n')) else {
        return b'\n';
    };
    match head[line_end..] {
        [b'\r', next, ..] if next != b'\n' => b'\r',
        _ => b'\n',
    }
}

/// Decodes a record and strips its line ending.
pub fn text(bytes: &[u8]) -> Result<&str, String> {
    if bytes.contains(&0) {
        return Err(format!(
            "it contains a NUL character, so it isn't text; {SAVE_AS_UTF8_HINT}"
        ));
    }

    let text = std::str::from_utf8(bytes).map_err(|error| {
        let byte = bytes[error.valid_up_to()];
        format!(
            "the byte 0x{byte:02X} is not UTF-8: the file uses another encoding, such as \
             Windows-1252; {SAVE_AS_UTF8_HINT}"
        )
    })?;

    Ok(text.trim_end_matches(['\r', '\n']))
}

/// Builds an error that points at a line and, optionally, a column.
pub fn error_at(name: &str, line: u64, column: Option<&str>, reason: &str) -> Error {
    let column = column
        .map(|column| format!(", column {column}"))
        .unwrap_or_default();
    Error::usage(format!(
        "{name}, line {line}{column}: {}",
        abbreviate(reason)
    ))
}

pub fn read_error(name: &str, error: io::Error) -> Error {
    Error::usage(format!("cannot read {name}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reading_stops_at_a_record_that_exceeds_the_limit() {
        let mut endless =
            RecordReader::new("x", io::BufReader::new(b"abc\n".chain(io::repeat(b'a'))), 4)
                .unwrap();
        assert!(endless.next_line().unwrap());
        assert!(endless.next_line().is_err());
        assert_eq!((endless.line(), endless.record().len()), (2, 5));
        assert!(
            RecordReader::new("x", &b"\"a\nb\"\n"[..], 4)
                .unwrap()
                .next_record()
                .is_err()
        );
    }

    #[test]
    fn lines_may_end_with_lf_crlf_or_cr() {
        for end in ["\n", "\r\n", "\r"] {
            let text = format!("\u{feff}a{end}{end} {end}\"b{end}c\"{end}d");
            let mut records = RecordReader::new("x", text.as_bytes(), 100).unwrap();
            let mut actual = Vec::new();
            while records.next_record().unwrap() {
                let (start, length) = records.byte_span();
                let start = usize::try_from(start).unwrap();
                assert_eq!(
                    super::text(&text.as_bytes()[start..start + length]),
                    records.text()
                );

                actual.push((records.line(), records.text().unwrap().to_owned()));
            }

            let expected = [
                (1, "a".to_owned()),
                (4, format!("\"b{end}c\"")),
                (6, "d".to_owned()),
            ];
            assert_eq!(actual, expected, "{end:?}");
        }
    }

    #[test]
    fn invalid_utf8_is_reported_with_its_line() {
        let mut records = RecordReader::new("letters.csv", &b"a\nM\xfcller\n"[..], 100).unwrap();
        assert!(records.next_line().unwrap());
        assert!(records.next_line().unwrap());

        let message = records
            .error(None, &records.text().unwrap_err())
            .to_string();
        assert!(
            message.starts_with("letters.csv, line 2: the byte 0xFC"),
            "{message}"
        );
        assert!(message.contains("Windows-1252"), "{message}");
    }
}
