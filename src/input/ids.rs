//! Reads the entries of an id list from plain lines, JSON, a table or records of fields.
//!
//! Every line with content yields an entry, so nothing is dropped silently.

use std::cell::Cell;
use std::io::{self, BufRead, BufReader, Read};
use std::rc::Rc;

use serde::Deserializer;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use super::blocking::interruptible;
use super::comments::{
    block_comment_error, find_block_opener, is_comment, starts_with_number_sign,
};
use super::field_records::{Field, read_field_records};
use super::limits::{MAX_MESSAGE_BYTES, describe_exceeded_limit};
use super::pasted::PastedText;
use super::records::{RecordReader, error_at};
use super::report_rows::{ReportLine, has_word, mentions_id};
use super::table::{MAX_TITLE_LINES, TableHeader, is_same_name};
use super::unicode::utf8_reader;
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

/// The field in which an export has the body.
const BODY_FIELD: &str = "envelope";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdEntry<'e> {
    /// A line as it was written, or the value of an id field.
    Text(&'e str),
    /// The body that an export has for the id in the previous entry.
    Body(&'e str),
    /// A row or JSON value that contains no id.
    NoId,
    /// A line or row that is commented out.
    Comment(&'e str),
    /// A title above the list, or the `sep=` line of a spreadsheet.
    Title(&'e str),
    /// A single word above UUIDs. It is a heading, unless ids can be any text.
    Word(&'e str),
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
    let source = BufReader::new(PastedText::new(utf8_reader(source)));
    let mut records = RecordReader::new(name, source, MAX_MESSAGE_BYTES)?;

    // The first line that is neither a comment nor a title decides the format. What follows shows
    // whether a line is a title.
    let mut possible_titles = PossibleTitles::default();
    while records.next_line()? {
        let line = records
            .text()
            .map_err(|reason| records.error(None, &reason))?;

        if is_json(line) {
            possible_titles.emit(title_or_word, on_entry);
            return read_json(records, id_fields, on_entry);
        }
        // An id field without a value would pass for a header.
        let field = Field::parse(line);
        if field
            .as_ref()
            .is_some_and(|it| it.id_rank(id_fields).is_some())
        {
            possible_titles.emit_above_fields(on_entry);
            return read_field_records(records, id_fields, on_entry);
        }
        // This comes before comments, because a header may start with `#` too.
        if let Some((header, id_column)) = TableHeader::parse_with_any_of(line, id_fields) {
            possible_titles.emit(|line| IdEntry::Title(line), on_entry);
            if header.is_ambiguous(&header.names()[id_column]) {
                let name = &header.names()[id_column];
                return Err(records.error(Some(name), "the column appears twice in the header"));
            }
            return read_table(records, &header, id_column, on_entry);
        }

        if is_decoration(line) {
            continue;
        }
        if is_comment(line) {
            on_entry(records.line(), IdEntry::Comment(line));
            continue;
        }

        if !possible_titles.add(records.line(), line) {
            if field.is_some() || possible_titles.has_aligned_field(line) {
                possible_titles.emit_above_fields(on_entry);
                return read_field_records(records, id_fields, on_entry);
            }

            if mentions_id(line) {
                possible_titles.emit(title_or_word, on_entry);
            } else {
                possible_titles.emit(|line| IdEntry::Text(line), on_entry);
            }
            return read_lines(records, on_entry);
        }
    }

    possible_titles.emit(|line| IdEntry::Text(line), on_entry);
    Ok(())
}

/// The first lines of a list, with their numbers, as long as they have words but no id.
#[derive(Default)]
struct PossibleTitles(Vec<(u64, String)>);

impl PossibleTitles {
    /// Returns `false` if the line can't be a title.
    fn add(&mut self, number: u64, line: &str) -> bool {
        let may_be_title = self.0.len() < MAX_TITLE_LINES
            && has_word(line)
            && !mentions_id(line)
            && find_block_opener(line).is_none()
            && ReportLine::parse(line).is_none();
        if may_be_title {
            self.0.push((number, line.to_owned()));
        }
        may_be_title
    }

    /// Whether `line` is indented as far as the value of a field above it.
    fn has_aligned_field(&self, line: &str) -> bool {
        let indent = line.len() - line.trim_start().len();
        let is_aligned = |title: &str| title.find(" : ").is_some_and(|at| at + 3 == indent);
        self.0.iter().any(|(_, title)| is_aligned(title))
    }

    /// Those that are fields belong to the first record, and have no id.
    fn emit_above_fields(mut self, on_entry: &mut dyn FnMut(u64, IdEntry<'_>)) {
        self.0.retain(|(_, title)| Field::parse(title).is_none());
        self.emit(|line| IdEntry::Title(line), on_entry);
    }

    fn emit(self, to_entry: fn(&str) -> IdEntry<'_>, on_entry: &mut dyn FnMut(u64, IdEntry<'_>)) {
        for (number, line) in &self.0 {
            on_entry(*number, to_entry(line));
        }
    }
}

/// Whether a line has only punctuation, like the rule below a title or a spreadsheet's `,,`.
fn is_decoration(line: &str) -> bool {
    !line.contains(char::is_alphanumeric) && find_block_opener(line).is_none()
}

fn title_or_word(line: &str) -> IdEntry<'_> {
    if line.trim().contains([' ', ':', '=']) {
        IdEntry::Title(line)
    } else {
        IdEntry::Word(line)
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
    let mut first_number_sign = None;
    let mut has_other_rows = false;
    let body_column = header.index_of(BODY_FIELD);

    while records.next_record()? {
        let text = records
            .text()
            .map_err(|reason| records.error(None, &reason))?;
        if is_comment(text) {
            // An open quotation mark would hide the rows that follow.
            if text.contains(['\n', '\r']) {
                return Err(records.error(None, "the comment has an unmatched quotation mark"));
            }
            on_entry(records.line(), IdEntry::Comment(text));
            continue;
        }

        if is_row_count(text) {
            continue;
        }

        // A later field may have any text, such as an error's.
        if let Some(opener) = find_block_opener(text)
            && text.trim_start().starts_with(opener)
        {
            return Err(block_comment_error(records.name(), records.line(), opener));
        }

        if starts_with_number_sign(text) {
            first_number_sign.get_or_insert(records.line());
        } else {
            has_other_rows = true;
        }

        let row = header
            .parse_row(text)
            .map_err(|reason| records.error(None, &reason))?;
        if let Some(row) = row {
            let entry = row[id_column]
                .as_deref()
                .map_or(IdEntry::NoId, IdEntry::Text);
            on_entry(records.line(), entry);
            if let Some(body) = body_column.and_then(|column| row[column].as_deref()) {
                on_entry(records.line(), IdEntry::Body(body));
            }
        }
    }

    if has_other_rows && let Some(line) = first_number_sign {
        let problem = "can't tell whether the row is commented out";
        return Err(error_at(records.name(), line, None, problem)
            .hint("put a space after `#` to ignore the row, or quote its first field to use it"));
    }
    Ok(())
}

/// Whether a line is the `(2 rows)` with which psql ends a table.
fn is_row_count(line: &str) -> bool {
    let inner = line.trim().strip_prefix('(').unwrap_or_default();
    let count = inner.strip_suffix(" rows)").or(inner.strip_suffix(" row)"));
    count.is_some_and(|count| count.parse::<u64>().is_ok())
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
        if is_comment(text) {
            on_entry(records.line(), IdEntry::Comment(text));
        } else if !is_row_count(text) {
            on_entry(records.line(), IdEntry::Text(text));
        }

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
        let mut has_kind = false;
        // If a tool has sorted the keys, the rows of a report come before its kind.
        let mut early_rows = None;
        let mut body: Option<Box<RawValue>> = None;

        while let Some(key) = object.next_key::<String>()? {
            // `-o json` has the rows of a report in `data`.
            if is_report && key == "data" {
                object.next_value_seed(self.reborrow())?;
                while object.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
                return Ok(());
            }
            if key == "data" {
                early_rows = Some(object.next_value::<serde_json::Value>()?);
                continue;
            }
            has_kind |= key == "kind";
            is_report |= is_first_key && has_kind;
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
            } else if key == BODY_FIELD {
                body = Some(object.next_value()?);
            } else {
                object.next_value::<IgnoredAny>()?;
            }
        }

        if let (Some(rows @ serde_json::Value::Array(_)), None, true) =
            (early_rows, &best, has_kind)
        {
            return self.deserialize(rows).map_err(serde::de::Error::custom);
        }

        let entry = best
            .as_ref()
            .map_or(IdEntry::NoId, |(_, id)| IdEntry::Text(id));
        (self.on_entry)(line, entry);
        if let Some(body) = body {
            (self.on_entry)(line, IdEntry::Body(body.get()));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
