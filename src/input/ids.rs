//! Parses id lists from plain lines, JSON, tables and text pasted from chat.
//!
//! Every line with content yields an entry, so nothing is dropped silently.

use std::cell::Cell;
use std::io::{self, BufRead, Read};
use std::rc::Rc;

use serde::Deserializer;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use uuid::Uuid;

use super::blocking::interruptible;
use super::limits::{MAX_MALFORMED_IDS, MAX_MESSAGE_BYTES, describe_exceeded_limit};
use super::records::{RecordReader, error_at, read_error};
use super::table::{TableHeader, is_same_name};
use super::unicode::utf8_reader;
use crate::base::ids::parse_uuid;
use crate::error::{Error, Result};

/// The id fields of whizbang's reports. If a row has several, the first wins, as in `-o ids`.
pub const REPORT_ID_FIELDS: &[&str] = &[
    "id",
    "finding_id",
    "dead_letter_id",
    "message_id",
    "event_work_id",
    "operation_id",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdEntry<'e> {
    /// A line as it was written, or the value of an id field.
    Text(&'e str),
    /// A row or JSON value that contains no id.
    NoId,
}

/// Calls `on_entry` with each entry and its line number. `name` identifies the source in errors,
/// and `id_fields` names the fields that hold the id in JSON and tables.
pub fn for_each_entry(
    name: &str,
    source: impl Read,
    id_fields: &[&str],
    mut on_entry: impl FnMut(u64, IdEntry<'_>),
) -> Result<()> {
    interruptible(|| read_any_format(name, source, id_fields, &mut on_entry))
}

fn read_any_format(
    name: &str,
    source: impl Read,
    id_fields: &[&str],
    on_entry: &mut dyn FnMut(u64, IdEntry<'_>),
) -> Result<()> {
    let source = utf8_reader(source).map_err(|error| read_error(name, error))?;
    let mut records = RecordReader::new(name, source, MAX_MESSAGE_BYTES)?;
    if !records.next_line()? {
        return Ok(());
    }

    let first_line = records
        .text()
        .map_err(|reason| records.error(None, &reason))?;
    if is_json(first_line) {
        read_json(records, id_fields, on_entry)
    } else if let Some((header, id_column)) = TableHeader::parse_with_any_of(first_line, id_fields)
    {
        read_table(records, &header, id_column, on_entry)
    } else {
        read_lines(records, on_entry)
    }
}

/// Whether this first line starts JSON rather than an id in braces.
fn is_json(line: &str) -> bool {
    let mut chars = line.chars().filter(|c| !c.is_whitespace());
    matches!(
        (chars.next(), chars.next()),
        (Some('{' | '['), None | Some('"' | '{' | '[' | ']' | '}'))
    )
}

/// Reads the rows after the header.
fn read_table<R: BufRead>(
    mut records: RecordReader<R>,
    header: &TableHeader,
    id_column: usize,
    on_entry: &mut dyn FnMut(u64, IdEntry<'_>),
) -> Result<()> {
    while records.next_record()? {
        let row = records
            .text()
            .and_then(|text| header.parse_row(text))
            .map_err(|reason| records.error(None, &reason))?;
        if let Some(row) = row {
            let entry = row[id_column]
                .as_deref()
                .map_or(IdEntry::NoId, IdEntry::Text);
            on_entry(records.line(), entry);
        }
    }
    Ok(())
}

/// Reads the current line and all that follow.
fn read_lines<R: BufRead>(
    mut records: RecordReader<R>,
    on_entry: &mut dyn FnMut(u64, IdEntry<'_>),
) -> Result<()> {
    loop {
        let text = records
            .text()
            .map_err(|reason| records.error(None, &reason))?;
        on_entry(records.line(), IdEntry::Text(text));
        if !records.next_line()? {
            return Ok(());
        }
    }
}

/// Reads a sequence of JSON values that starts on the current line.
fn read_json<R: BufRead>(
    records: RecordReader<R>,
    id_fields: &[&str],
    on_entry: &mut dyn FnMut(u64, IdEntry<'_>),
) -> Result<()> {
    let name = records.name().to_owned();
    let first_line = records.line();
    let line = Rc::new(Cell::new(first_line));
    let source = LineCounter {
        source: records.into_remaining(),
        line: Rc::clone(&line),
        bytes_left: MAX_MESSAGE_BYTES,
    };
    let mut values = serde_json::Deserializer::from_reader(source);

    loop {
        // `end` skips white space, and fails with a syntax error if another value follows.
        match values.end() {
            Ok(()) => return Ok(()),
            Err(error) if error.is_io() => return Err(json_error(&name, first_line, &error)),
            Err(_) => {}
        }

        let visitor = IdVisitor {
            id_fields,
            line: &line,
            on_entry: &mut *on_entry,
        };
        visitor
            .deserialize(&mut values)
            .map_err(|error| json_error(&name, first_line, &error))?;
    }
}

fn json_error(name: &str, first_line: u64, error: &serde_json::Error) -> Error {
    let line = first_line - 1 + error.line().max(1) as u64;
    let problem = if error.is_io() {
        "cannot read the JSON"
    } else {
        "invalid JSON"
    };

    // Drop serde's position, which is relative to the start of the JSON.
    let message = error.to_string();
    let cause = message.split(" at line ").next().unwrap_or_default();
    error_at(name, line, None, &format!("{problem}: {cause}"))
}

/// Counts the lines that are read, and limits their length.
struct LineCounter<R> {
    source: R,
    line: Rc<Cell<u64>>,
    /// How many more bytes the current line may have.
    bytes_left: usize,
}

impl<R: Read> Read for LineCounter<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let bytes_read = self.source.read(out)?;
        let newline_count = out[..bytes_read]
            .iter()
            .filter(|byte| **byte == b'\n')
            .count();
        self.line.set(self.line.get() + newline_count as u64);

        if newline_count > 0 {
            self.bytes_left = MAX_MESSAGE_BYTES;
        } else if bytes_read <= self.bytes_left {
            self.bytes_left -= bytes_read;
        } else {
            return Err(io::Error::other(describe_exceeded_limit(
                "the line",
                MAX_MESSAGE_BYTES,
            )));
        }
        Ok(bytes_read)
    }
}

/// Streams a JSON value that is an id, an object with an id, or a list of those.
struct IdVisitor<'v> {
    id_fields: &'v [&'v str],
    line: &'v Cell<u64>,
    on_entry: &'v mut dyn FnMut(u64, IdEntry<'_>),
}

impl IdVisitor<'_> {
    fn reborrow(&mut self) -> IdVisitor<'_> {
        IdVisitor {
            id_fields: self.id_fields,
            line: self.line,
            on_entry: &mut *self.on_entry,
        }
    }

    fn emit<E>(self, entry: IdEntry<'_>) -> std::result::Result<(), E> {
        (self.on_entry)(self.line.get(), entry);
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for IdVisitor<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> std::result::Result<(), D::Error> {
        value.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for IdVisitor<'_> {
    type Value = ();

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an id")
    }

    fn visit_str<E>(self, text: &str) -> std::result::Result<(), E> {
        self.emit(IdEntry::Text(text))
    }

    fn visit_unit<E>(self) -> std::result::Result<(), E> {
        self.emit(IdEntry::NoId)
    }

    fn visit_bool<E>(self, _: bool) -> std::result::Result<(), E> {
        self.emit(IdEntry::NoId)
    }

    fn visit_u64<E>(self, _: u64) -> std::result::Result<(), E> {
        self.emit(IdEntry::NoId)
    }

    fn visit_i64<E>(self, _: i64) -> std::result::Result<(), E> {
        self.emit(IdEntry::NoId)
    }

    fn visit_f64<E>(self, _: f64) -> std::result::Result<(), E> {
        self.emit(IdEntry::NoId)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> std::result::Result<(), A::Error> {
        while list.next_element_seed(self.reborrow())?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut object: A) -> std::result::Result<(), A::Error> {
        let line = self.line.get();
        // The best id so far, and the index of its field in `self.id_fields`.
        let mut best: Option<(usize, String)> = None;
        let mut is_first_key = true;
        let mut is_report = false;

        while let Some(key) = object.next_key::<String>()? {
            // `-o json` has the rows of a report in `data`.
            if is_report && key == "data" {
                object.next_value_seed(self.reborrow())?;
                while object.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
                return Ok(());
            }
            if is_first_key && key == "kind" {
                is_report = true;
            }
            is_first_key = false;

            if let Some(rank) = self
                .id_fields
                .iter()
                .position(|field| is_same_name(field, &key))
                && best.as_ref().is_none_or(|(best_rank, _)| rank < *best_rank)
            {
                if let serde_json::Value::String(id) = object.next_value()? {
                    best = Some((rank, id));
                }
            } else {
                object.next_value::<IgnoredAny>()?;
            }
        }

        let entry = best
            .as_ref()
            .map_or(IdEntry::NoId, |(_, id)| IdEntry::Text(id));
        (self.on_entry)(line, entry);
        Ok(())
    }
}

/// Whether a word is a list number such as `1.` or `1)`.
fn is_list_number(word: &str) -> bool {
    let number = word.strip_suffix(['.', ')']).unwrap_or_default();
    !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
}

/// Ids given by an operator. There may be a million, so no per-id metadata is kept.
#[derive(Clone, Debug, Default)]
pub struct IdList {
    ids: Vec<Uuid>,
    /// The entries that are not ids, in input order.
    pub malformed: Vec<MalformedEntry>,
}

/// Text found where an id was expected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MalformedEntry {
    /// The line number, or `None` for a command-line argument.
    pub line: Option<u64>,
    /// The offending word, escaped for a terminal. Empty if the entry has no text.
    pub word: String,
}

impl IdList {
    /// Adds the ids in `source`. `name` identifies the source in errors.
    pub fn read(&mut self, name: &str, source: impl Read) -> Result<()> {
        for_each_entry(name, source, REPORT_ID_FIELDS, |line, entry| {
            self.add_entry(line, entry);
        })?;

        if self.has_too_many_malformed() {
            return Err(Error::usage(format!(
                "{name} has more than {MAX_MALFORMED_IDS} entries that are not ids"
            )));
        }
        Ok(())
    }

    fn add_entry(&mut self, line: u64, entry: IdEntry<'_>) {
        if self.has_too_many_malformed() {
            return;
        }

        if let IdEntry::Text(text) = entry {
            let count_before = self.ids.len() + self.malformed.len();
            self.add_text(Some(line), text);
            let has_words = self.ids.len() + self.malformed.len() > count_before;

            // A line of only bullets or separators is fine, but an empty string is a missing id.
            let may_be_empty = !text.is_empty() && !text.contains(['"', '\'']);
            if has_words || may_be_empty {
                return;
            }
        }

        self.malformed.push(MalformedEntry {
            line: Some(line),
            word: String::new(),
        });
    }

    fn has_too_many_malformed(&self) -> bool {
        self.malformed.len() > MAX_MALFORMED_IDS
    }

    /// Reads the ids in one argument or line, ignoring list punctuation and numbering.
    pub fn add_text(&mut self, line: Option<u64>, text: &str) {
        for (position, word) in text.split_whitespace().enumerate() {
            if self.has_too_many_malformed() {
                return;
            }
            if position == 0 && is_list_number(word) && text.trim() != word {
                continue;
            }

            let ids: Result<Vec<Uuid>, _> = word
                .split([',', ';', '|'])
                .map(|part| part.trim_matches(|c: char| !c.is_alphanumeric()))
                .filter(|part| !part.is_empty())
                .map(parse_uuid)
                .collect();
            match ids {
                Ok(ids) => self.ids.extend(ids),
                // This may be a table row without its header. It is unclear which of its ids are
                // meant, so none is used.
                Err(error) => self.malformed.push(MalformedEntry {
                    line,
                    word: error.word().to_owned(),
                }),
            }
        }
    }

    /// Returns each id once, in order of first occurrence, and the number of ids that were
    /// repeated.
    pub fn into_distinct(self) -> (Vec<Uuid>, usize) {
        let mut ids = self.ids;
        let mut indexes: Vec<usize> = (0..ids.len()).collect();
        indexes.sort_unstable_by_key(|&index| (ids[index], index));

        let mut is_repeat = vec![false; ids.len()];
        let mut repeated_count = 0;
        for occurrences in indexes.chunk_by(|&a, &b| ids[a] == ids[b]) {
            if occurrences.len() > 1 {
                repeated_count += 1;
            }
            for &index in &occurrences[1..] {
                is_repeat[index] = true;
            }
        }

        let mut is_repeat = is_repeat.into_iter();
        ids.retain(|_| is_repeat.next() == Some(false));
        (ids, repeated_count)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const A: &str = "01980c7e-3f5a-7c11-8a2b-0123456789ab";
    const B: &str = "01980c7e-3f5a-7c11-8a2b-000000000000";

    /// Returns the ids in `text`, and the numbers of the malformed lines.
    fn read(text: &[u8]) -> Result<(Vec<Uuid>, Vec<u64>)> {
        let mut list = IdList::default();
        list.read("ids.txt", text)?;
        let lines = list
            .malformed
            .iter()
            .filter_map(|malformed| malformed.line)
            .collect();

        Ok((list.into_distinct().0, lines))
    }

    #[test]
    fn too_many_malformed_entries_are_refused() {
        let (_, malformed_lines) = read("x\n".repeat(MAX_MALFORMED_IDS).as_bytes()).unwrap();
        assert_eq!(malformed_lines.len(), MAX_MALFORMED_IDS);
        assert!(read("x ".repeat(MAX_MALFORMED_IDS + 1).as_bytes()).is_err());
    }

    #[test]
    fn later_lines_of_json_are_limited_too() {
        let read = |text: &[u8]| {
            let mut source = LineCounter {
                source: text,
                line: Rc::default(),
                bytes_left: 3,
            };
            io::copy(&mut source, &mut io::sink())
        };
        assert!(read(b"abc").is_ok());
        assert!(read(b"abcd").is_err());
    }

    #[test]
    fn ids_are_read_as_commands_print_them_and_people_copy_them() {
        let a: Uuid = A.parse().unwrap();
        let b: Uuid = B.parse().unwrap();
        let upper = A.to_uppercase();
        for text in [
            format!("{A}\n{B}\n"),
            format!("\u{feff}{A}\r\n\r\n{B}\r\n"),
            format!("\"{A}\"\n\"{B}\"\n"),
            format!("'{A}', '{B}'"),
            format!("[\n  \"{A}\",\n  \"{B}\"\n]\n"),
            format!("[\"{A}\",\"{B}\"]"),
            format!(
                "{{\"stream_id\":\"{B}\",\"message_id\":\"{B}\",\"dead_letter_id\":\"{A}\"}}\n\
                 {{\"MessageId\":\"{B}\"}}\n"
            ),
            format!(
                "{{\n  \"message_id\": \"{A}\",\n  \"n\": 1.5\n}}\n\
                 {{\n  \"message_id\": \"{B}\"\n}}\n"
            ),
            format!(
                "{{\"kind\": \"x\", \"data\": [{{\"id\": \"{A}\"}}, {{\"id\": \"{B}\"}}], \
                 \"page\": null}}"
            ),
            format!("table,dead_letter_id,note\noutbox,{A},a\ninbox,{B},\n"),
            format!("Message ID\n{A}\n{B}\n"),
            format!("- {upper}\n\u{2022} {{{B}}}\n"),
            format!("1. {A}\n2) {B}\n---\n"),
            format!("{upper};{B};\n"),
            format!("* `{A}` | <{B}>."),
        ] {
            assert_eq!(
                read(text.as_bytes()).unwrap(),
                (vec![a, b], vec![]),
                "{text}"
            );
        }

        let utf16: Vec<u8> = format!("\u{feff}{A}\r\n{B}")
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        assert_eq!(read(&utf16).unwrap(), (vec![a, b], vec![]));
    }

    #[test]
    fn lines_without_an_id_are_reported() {
        for (text, lines) in [
            (format!("{A}\n\nnull\n{}\n", &A[..35]), vec![3, 4]),
            (format!("\"{A}\"\nnull\n"), vec![2]),
            (
                format!("[\n\"{A}\",\n null,\n7,\n{{\"stream_id\": \"{B}\"}}]"),
                vec![3, 4, 5],
            ),
            (format!("message_id,n\n{A},1\n,2\n"), vec![3]),
            (format!("{A}\n\"\"\n"), vec![2]),
            (format!("[\"{A}\",\n\"\"]"), vec![2]),
            (format!("{A} 12\n3.\n"), vec![1, 2]),
        ] {
            assert_eq!(
                read(text.as_bytes()).unwrap(),
                (vec![A.parse().unwrap()], lines),
                "{text}"
            );
        }

        for (text, reason) in [
            (
                format!("\n[\n\"{A}\",\n}}\n").into_bytes(),
                "ids.txt, line 4: invalid JSON: ",
            ),
            (b"a\nM\xfcller".to_vec(), "ids.txt, line 2: the byte 0xFC"),
        ] {
            let message = read(&text).unwrap_err().to_string();
            assert!(message.starts_with(reason), "{message}");
        }
    }

    #[test]
    fn arguments_keep_their_order_and_malformed_words_are_reported() {
        let mut list = IdList::default();
        for text in [&format!("{A} {B}"), "", &format!("{{{A}}}"), "junk"] {
            list.add_text(None, text);
        }

        assert_eq!(
            list.malformed,
            [MalformedEntry {
                line: None,
                word: "junk".to_owned()
            }]
        );
        assert_eq!(
            list.into_distinct(),
            (vec![A.parse().unwrap(), B.parse().unwrap()], 1)
        );
    }

    proptest! {
        #[test]
        fn parsing_a_list_never_panics(
            bytes: Vec<u8>,
            json_like in "([\\[\\]{}:,\"\n 1]|id|null){0,30}",
        ) {
            let _ = read(&bytes);
            let _ = read(json_like.as_bytes());
        }
    }
}
