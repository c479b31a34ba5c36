//! Reads the ids in records that have one `name : value` to a line, as PowerShell prints them.

use std::collections::BTreeSet;
use std::io::BufRead;

use super::comments::is_comment;
use super::ids::IdEntry;
use super::records::RecordReader;
use super::report_rows::{has_word, mentions_id};
use super::table::is_same_name;
use crate::error::Result;

pub(super) struct Field {
    indent: usize,
    /// Where its colon is. The colons of a record are aligned.
    column: usize,
    is_commented_out: bool,
    name: String,
    value: String,
}

impl Field {
    /// The space before the colon tells a field from a sentence such as `replay: ID`.
    pub fn parse(line: &str) -> Option<Self> {
        let line = without_colours(line);
        let (label, value) = line.split_once(" :")?;
        let name = label
            .trim_start_matches(|c: char| !c.is_alphanumeric())
            .trim_end();
        let is_name = name.starts_with(char::is_alphabetic)
            && name
                .chars()
                .all(|c| c.is_alphanumeric() || "_-.() ".contains(c))
            && !mentions_id(name);

        is_name.then(|| Self {
            indent: label.len() - label.trim_start().len(),
            column: label.chars().count(),
            is_commented_out: is_comment(label),
            name: name.to_owned(),
            value: value.trim().to_owned(),
        })
    }

    /// Its position among `id_fields`, if it is one of them.
    pub fn id_rank(&self, id_fields: &[&str]) -> Option<usize> {
        id_fields.iter().position(|it| is_same_name(it, &self.name))
    }
}

/// Removes the escape sequences with which PowerShell 7 colours the names.
fn without_colours(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let start = parts.next().unwrap_or_default();
    let rest = parts.map(|part| part.split_once('m').map_or(part, |(_, text)| text));
    std::iter::once(start).chain(rest).collect()
}

struct Record {
    first_line: u64,
    names: BTreeSet<String>,
    /// The line and the column of its last field.
    last_field: Option<(u64, usize)>,
    /// Without a value, it is only a title such as `Message id :`.
    has_values: bool,
    /// The rank, the line and the value of each id field that has a value.
    ids: Vec<(usize, u64, String)>,
    /// Whether one of its id fields is commented out. The others must not stand in for it.
    is_commented_out: bool,
}

impl Record {
    fn starting_at(first_line: u64) -> Self {
        Self {
            first_line,
            names: BTreeSet::new(),
            last_field: None,
            has_values: false,
            ids: Vec::new(),
            is_commented_out: false,
        }
    }

    /// An empty line alone doesn't end a record, because an error's text may have one.
    fn ends_before(&self, line: u64, field: &Field) -> bool {
        let is_apart = |(last_line, column)| line > last_line + 1 && column != field.column;
        self.names.contains(&field.name) || self.last_field.is_some_and(is_apart)
    }

    fn ends_with_id(&self) -> bool {
        let last_id_line = self.ids.last().map(|(_, line, _)| *line);
        last_id_line.is_some() && last_id_line == self.last_field.map(|(line, _)| line)
    }

    fn emit(&self, on_entry: &mut dyn FnMut(u64, IdEntry<'_>)) {
        match self.ids.iter().min() {
            _ if self.is_commented_out || !self.has_values => {}
            Some((_, line, id)) => on_entry(*line, IdEntry::Text(id)),
            None => on_entry(self.first_line, IdEntry::NoId),
        }
    }
}

/// Reads the current line and all that follow.
pub(super) fn read_field_records<R: BufRead>(
    mut lines: RecordReader<R>,
    id_fields: &[&str],
    on_entry: &mut dyn FnMut(u64, IdEntry<'_>),
) -> Result<()> {
    let mut record = Record::starting_at(lines.line());
    let mut indent = usize::MAX;
    loop {
        let number = lines.line();
        let text = lines.text().map_err(|reason| lines.error(None, &reason))?;

        let is_below_title = record.last_field.is_some() && !record.has_values;
        if let Some(field) = Field::parse(text).filter(|it| it.indent <= indent) {
            indent = field.indent;
            if record.ends_before(number, &field) {
                record.emit(on_entry);
                record = Record::starting_at(number);
            }
            record.last_field = Some((number, field.column));
            record.has_values |= !field.value.is_empty();
            match field.id_rank(id_fields) {
                Some(_) if field.is_commented_out => {
                    record.is_commented_out = true;
                    on_entry(number, IdEntry::Comment(text));
                }
                Some(rank) if !field.value.is_empty() => {
                    record.ids.push((rank, number, field.value));
                }
                _ => {}
            }
            record.names.insert(field.name);
        } else if text.starts_with(char::is_whitespace) && !is_below_title {
            // This continues a long value, which an id can't be.
            record.has_values = true;
            if record.ends_with_id() {
                on_entry(number, IdEntry::NoId);
            }
        } else if is_comment(text) {
            on_entry(number, IdEntry::Comment(text));
        } else if has_word(text) {
            on_entry(number, IdEntry::NoId);
        } else {
            on_entry(number, IdEntry::Text(text));
        }

        if !lines.next_line()? {
            record.emit(on_entry);
            return Ok(());
        }
    }
}
