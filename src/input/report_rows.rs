//! Recognizes the lines of whizbang's own tables in a list of ids, as in `dlq list | grep Receipt`.
//!
//! The other columns may have ids too, such as that of another message in an error.

use super::comments::split_comment;
use super::ids::REPORT_ID_FIELDS;
use super::table::is_same_name;
use crate::base::ids::{ShortId, parse_uuid};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReportLine<'l> {
    /// The headings, with the place of the id if the table also has values from payloads.
    Headings(Option<IdColumn>),
    /// A row, with the cell that identifies it. That may be an abbreviated id.
    Row(&'l str),
}

impl<'l> ReportLine<'l> {
    /// Returns `None` for any other line.
    pub fn parse(line: &'l str) -> Option<Self> {
        let cells = split_cells(line);
        let is_from_psql = cells.iter().skip(1).any(|cell| cell.starts_with('|'));
        if cells.len() < 2 || is_from_psql {
            return None;
        }
        let names_payload = cells.iter().any(|cell| is_payload_path(cell)) && !mentions_id(line);
        if names_payload || cells.iter().all(|cell| is_heading(cell)) {
            return Some(Self::Headings(IdColumn::among_payloads(&cells)));
        }

        // A label, as in `replay:  ID  ID`, doesn't make a list a table.
        let is_text = |cell: &&&str| has_word(cell) && !cell.ends_with(':');
        let whole = cells.iter().find(|cell| parse_uuid(cell).is_ok());
        let id = whole.or_else(|| cells.iter().find(|cell| resembles_id(cell)))?;
        cells.iter().find(is_text).map(|_| Self::Row(id))
    }
}

/// The place of the id in a table whose other columns may consist of ids too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct IdColumn {
    index: Option<usize>,
    column_count: usize,
}

impl IdColumn {
    fn among_payloads(headings: &[&str]) -> Option<Self> {
        let position = |field: &&str| headings.iter().position(|it| is_same_name(it, field));
        headings.iter().any(|it| is_payload_path(it)).then(|| Self {
            index: REPORT_ID_FIELDS.iter().find_map(position),
            column_count: headings.len(),
        })
    }

    pub fn is_first(self) -> bool {
        self.index == Some(0)
    }

    /// Returns `None` if the id isn't certain, because a value has spaces that look like a gap.
    pub fn find_in(self, row: &str) -> Option<&str> {
        let cells = split_cells(row);
        let index = self
            .index
            .filter(|index| *index == 0 || cells.len() == self.column_count)?;
        cells.get(index).copied()
    }
}

/// Whether a line is a row of a table in which only a heading could say where the id is. `title` is
/// the one above the list, which may be a header with unknown names.
pub(super) fn needs_heading(line: &str, title: &str) -> bool {
    let (content, _) = split_comment(line);
    let is_csv_row = content.split_whitespace().any(|word| {
        let fields = || word.split([',', ';']);
        fields().any(|field| parse_uuid(field).is_ok()) && fields().any(has_word)
    });

    let is_sentence = title.ends_with([':', '.', '!', '?']);
    let has_id_columns = |separator| {
        let cells = split_at(content, separator);
        let ids = cells.iter().filter(|cell| parse_uuid(cell).is_ok());
        let fits_title = !is_sentence && split_at(title, separator).len() >= cells.len();
        ids.count() > 1 && (separator == "\t" || fits_title)
    };
    is_csv_row || ["\t", ",", ";", "|", "  "].into_iter().any(has_id_columns)
}

/// The cells of a line that aren't empty.
fn split_at<'l>(line: &'l str, separator: &str) -> Vec<&'l str> {
    let cells = line
        .split(separator)
        .map(|cell| cell.trim_matches([' ', '`', '"']));
    Vec::from_iter(cells.filter(|cell| !cell.is_empty()))
}

/// Splits a line at its bars if it is Markdown, and otherwise wherever it has two spaces.
fn split_cells(line: &str) -> Vec<&str> {
    // A chat program may have quoted the line.
    let (content, _) = split_comment(line);
    let content = content.trim_start_matches(['>', ' ']);

    let separator = if content.starts_with('|') { "|" } else { "  " };
    split_at(content, separator)
}

fn is_heading(cell: &str) -> bool {
    cell.bytes()
        .all(|byte| byte.is_ascii_uppercase() || matches!(byte, b'_' | b' '))
}

fn is_payload_path(cell: &str) -> bool {
    let cell = cell.to_lowercase();
    cell.starts_with("payload.") || cell.starts_with("payload[")
}

/// Whether a cell is an abbreviated id, or one to which `grep -n` has added a prefix.
fn resembles_id(cell: &str) -> bool {
    !cell.contains(' ') && cell.rsplit(':').next().is_some_and(is_id)
}

fn is_id(word: &str) -> bool {
    parse_uuid(word).is_ok() || ShortId::parse(word).is_some()
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '-')
}

/// Whether a text has a whole or abbreviated id.
pub(super) fn mentions_id(text: &str) -> bool {
    // A date is no id, although it has enough digits.
    let is_date = |word: &str| word.parse::<chrono::NaiveDate>().is_ok();
    split_words(text).any(|word| is_id(word) && !is_date(word))
}

/// Whether a text has anything but ids, numbers and punctuation.
pub(super) fn has_word(text: &str) -> bool {
    split_words(text).any(|word| word.contains(char::is_alphabetic) && !is_id(word))
}
