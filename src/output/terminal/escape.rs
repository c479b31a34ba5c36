//! Escapes control characters in standard output when it is a terminal, or is redacted.

use std::io::{self, Write};

use crate::base::text::escape_lines;

/// Wraps standard output. Tables escape their own cells, but CSV, ids and scripts rely on this.
pub(super) struct EscapingWriter<W: Write> {
    out: W,
    is_enabled: bool,
    /// Buffers the current line, because a character or line ending may be split across writes.
    line: Vec<u8>,
}

impl<W: Write> EscapingWriter<W> {
    pub(super) fn new(out: W, is_enabled: bool) -> Self {
        Self {
            out,
            is_enabled,
            line: Vec::new(),
        }
    }

    pub(super) fn enable(&mut self) {
        self.is_enabled = true;
    }

    /// Bypasses escaping for tables, which escape their cells before adding colours.
    pub(super) fn unescaped(&mut self) -> &mut W {
        &mut self.out
    }

    /// Writes whizbang's own styled text without escaping it.
    pub(super) fn write_styled(&mut self, text: &str) -> io::Result<()> {
        self.flush()?;
        self.out.write_all(text.as_bytes())?;
        self.out.flush()
    }

    fn write_escaped(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.out
            .write_all(escape_lines(&String::from_utf8_lossy(bytes)).as_bytes())
    }
}

impl<W: Write> Write for EscapingWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !self.is_enabled {
            return self.out.write(bytes);
        }

        self.line.extend_from_slice(bytes);
        if let Some(newline) = self.line.iter().rposition(|byte| *byte == b'\n') {
            let incomplete_line = self.line.split_off(newline + 1);
            let lines = std::mem::replace(&mut self.line, incomplete_line);
            self.write_escaped(&lines)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let line = std::mem::take(&mut self.line);
        self.write_escaped(&line)?;
        self.out.flush()
    }
}

impl<W: Write> Drop for EscapingWriter<W> {
    fn drop(&mut self) {
        // Print the incomplete last line of an interrupted report.
        let _ = self.flush();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write_to_terminal(parts: &[&[u8]]) -> String {
        write_parts(parts, true)
    }

    fn write_parts(parts: &[&[u8]], is_terminal: bool) -> String {
        let mut screen = Vec::new();
        let mut out = EscapingWriter::new(&mut screen, is_terminal);
        for part in parts {
            out.write_all(part).unwrap();
        }
        drop(out);
        String::from_utf8(screen).unwrap()
    }

    #[test]
    fn control_characters_are_escaped_as_in_json() {
        assert_eq!(
            write_to_terminal(&["é\u{9b}2J\u{1b}[2J\u{202e}\u{e0041}\n".as_bytes()]),
            "é\\u009b2J\\u001b[2J\\u202e\\udb40\\udc41\n"
        );
    }

    #[test]
    fn line_endings_are_kept_and_a_lone_carriage_return_is_escaped() {
        assert_eq!(
            write_to_terminal(&[b"a,b\r", b"\nc\rd\te\r\n"]),
            "a,b\r\nc\\u000dd\te\r\n"
        );
    }

    #[test]
    fn piped_output_is_unchanged() {
        assert_eq!(write_parts(&[b"\x1b[2J\r"], false), "\x1b[2J\r");
    }

    #[test]
    fn a_character_that_is_split_across_writes_stays_intact() {
        let [first, second] = "é".as_bytes() else {
            unreachable!("two bytes")
        };
        assert_eq!(write_to_terminal(&[&[*first], &[*second]]), "é");
    }
}
