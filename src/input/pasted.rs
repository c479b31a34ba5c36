//! Removes what a chat adds to pasted text: Markdown code fences, and spaces at the ends of lines.
//! Both would hide the format of a list.

use std::io::{self, BufRead, Cursor, Read};

const FENCES: [&[u8]; 2] = [b"```", b"~~~"];
/// The length of the longest language that a fence is expected to name, such as `powershell`.
const MAX_LANGUAGE_LENGTH: usize = 10;
/// A longer line passes unchanged, so that memory stays bounded.
const MAX_LINE_BYTES: u64 = 1024 * 1024;

/// Cleans the lines of a source, and keeps their numbers.
pub struct PastedText<R> {
    source: R,
    line: Cursor<Vec<u8>>,
    /// Whether the last read ended within a line.
    is_cut: bool,
    /// Reading a terminal again after its end would block.
    has_ended: bool,
}

impl<R: BufRead> PastedText<R> {
    pub fn new(source: R) -> Self {
        Self {
            source,
            line: Cursor::default(),
            is_cut: false,
            has_ended: false,
        }
    }

    fn read_line(&mut self) -> io::Result<()> {
        let mut line = Vec::new();
        let mut source = self.source.by_ref().take(MAX_LINE_BYTES);
        let is_full = source.read_until(b'\n', &mut line)? as u64 == MAX_LINE_BYTES;

        let was_cut = self.is_cut;
        self.is_cut = !line.ends_with(b"\n");
        self.has_ended = self.is_cut && !is_full;
        if !was_cut && !is_full {
            // Old Macs end their lines with CR alone.
            let parts = line.split_inclusive(|byte| *byte == b'\r');
            line = parts.flat_map(clean).copied().collect();
        }
        self.line = Cursor::new(line);
        Ok(())
    }
}

impl<R: BufRead> Read for PastedText<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.line.fill_buf()?.is_empty() && !self.has_ended {
            self.read_line()?;
        }
        self.line.read(buffer)
    }
}

fn clean(line: &[u8]) -> impl Iterator<Item = &u8> {
    let has_ending = matches!(line.last(), Some(b'\r' | b'\n'));
    let (mut text, ending) = line.split_at(line.len() - usize::from(has_ending));

    // Tabs stay, because they separate empty fields.
    while let Some(rest) = text.strip_suffix(b" ") {
        text = rest;
    }
    for fence in FENCES {
        if let Some(rest) = text.trim_ascii_start().strip_prefix(fence) {
            let is_language =
                rest.len() <= MAX_LANGUAGE_LENGTH && rest.iter().all(u8::is_ascii_alphabetic);
            text = if is_language { b"" } else { rest };
        }
        text = text.strip_suffix(fence).unwrap_or(text);
    }
    text.iter().chain(ending)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cleaned(text: &str) -> String {
        io::read_to_string(PastedText::new(text.as_bytes())).unwrap()
    }

    #[test]
    fn fences_and_trailing_spaces_go_but_their_lines_stay() {
        assert_eq!(cleaned("```json \r\n{  \r\n}\r\n```"), "\r\n{\r\n}\r\n");
        assert_eq!(cleaned("~~~\rid \r~~~\r"), "\rid\r\r");
        assert_eq!(cleaned("```{\"id\": 1}```\n"), "{\"id\": 1}\n");
    }

    #[test]
    fn everything_else_stays() {
        for text in ["", "a\t\t\n", "  `a` ``` b\n\n", "~~struck~~"] {
            assert_eq!(cleaned(text), text);
        }
    }
}
