//! Parses tables separated by commas, semicolons, tabs or bars. A title may precede the header.
//!
//! We cannot use the `csv` crate, because it does not distinguish an empty field (NULL) from a
//! quoted empty string.

use std::io::BufRead;

use super::limits::{MAX_COLUMNS, MAX_HEADER_BYTES, describe_exceeded_limit};
use super::records::{RecordReader, error_at};
use crate::base::text::{abbreviate, counted};
use crate::error::{Error, Result};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Separator {
    symbol: char,
    /// Whether a space after the separator is padding.
    padded: bool,
}

impl Separator {
    /// Ordered from least to most likely.
    const ALL: [Self; 6] = [
        Self::plain('|'),
        Self::plain('\t'),
        Self::plain(';'),
        Self::padded(';'),
        Self::plain(','),
        Self::padded(','),
    ];

    const fn plain(symbol: char) -> Self {
        Self {
            symbol,
            padded: false,
        }
    }

    const fn padded(symbol: char) -> Self {
        Self {
            symbol,
            padded: true,
        }
    }

    /// Whether `header` can use this separator. A padded separator requires a space after every
    /// occurrence.
    fn can_split(self, header: &str) -> bool {
        !self.padded
            || header
                .split(self.symbol)
                .skip(1)
                .all(|name| name.starts_with(' '))
    }
}

/// The maximum number of lines before the header.
pub(super) const MAX_TITLE_LINES: usize = 20;

/// The header line of a table: its column names, and the format that the rows use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableHeader {
    separator: Separator,
    names: Vec<String>,
    /// Whether every name is quoted, which suggests that the writer quotes all fields.
    is_quoted: bool,
}

impl TableHeader {
    /// Skips to the line that names all `required` columns. If there is none, the error lists the
    /// names that were found.
    pub fn find<R: BufRead>(records: &mut RecordReader<R>, required: &[&str]) -> Result<Self> {
        // The line that is most like a header, with its number, for the error message.
        let mut closest: Option<(u64, Self)> = None;
        for _ in 0..=MAX_TITLE_LINES {
            if !records.next_line()? {
                break;
            }
            if records.record().len() > MAX_HEADER_BYTES {
                return Err(records.error(
                    None,
                    &describe_exceeded_limit("the header", MAX_HEADER_BYTES),
                ));
            }

            let line = records
                .text()
                .map_err(|reason| records.error(None, &reason))?;
            let Some(header) = Self::parse_best(line, required) else {
                continue;
            };

            let present_count = header.count_present(required);
            if present_count == required.len() {
                if let Some(name) = required.iter().find(|name| header.is_ambiguous(name)) {
                    return Err(records.error(Some(name), "the column appears twice in the header"));
                }
                return Ok(header);
            }

            let is_closer = closest.as_ref().is_none_or(|(_, closest)| {
                closest.count_present(required) < present_count || closest.names.len() < 2
            });
            if is_closer {
                closest = Some((records.line(), header));
            }
        }

        match closest {
            Some((line, header)) => {
                Err(header.missing_columns_error(records.name(), line, required))
            }
            None => Err(records.error(None, "the input is empty and has no header")),
        }
    }

    fn missing_columns_error(&self, source: &str, line: u64, required: &[&str]) -> Error {
        let missing: Vec<&str> = required
            .iter()
            .filter(|name| self.index_of(name).is_none())
            .copied()
            .collect();
        let message = format!(
            "the header has no column {}",
            missing.join(" and no column ")
        );
        let hint = format!("available columns: {}", abbreviate(&self.names.join(", ")));
        error_at(source, line, None, &message).hint(hint)
    }

    /// Parses a header, and returns it with the index of the first of `columns` that it contains.
    pub fn parse_with_any_of(line: &str, columns: &[&str]) -> Option<(Self, usize)> {
        if line.len() > MAX_HEADER_BYTES {
            return None;
        }

        let header = Self::parse_best(line, columns)?;
        let index = columns.iter().find_map(|name| header.index_of(name))?;
        Some((header, index))
    }

    /// Splits a line with the separator that yields the most `required` columns.
    fn parse_best(line: &str, required: &[&str]) -> Option<Self> {
        Separator::ALL
            .into_iter()
            .filter(|separator| separator.can_split(line))
            .filter_map(|separator| Self::parse(line, separator))
            .max_by_key(|header| (header.count_present(required), header.names.len()))
    }

    fn parse(line: &str, separator: Separator) -> Option<Self> {
        let mut names: Vec<String> = split_fields(line, separator)
            .ok()?
            .into_iter()
            .map(|name| name.unwrap_or_default().trim().to_owned())
            .collect();

        // A spreadsheet pads every row to the width of the widest.
        while names.last().is_some_and(String::is_empty) {
            names.pop();
        }

        let is_quoted = line.matches('"').count() >= 2 * names.len();
        Some(Self {
            separator,
            names,
            is_quoted,
        })
    }

    fn count_present(&self, required: &[&str]) -> usize {
        required
            .iter()
            .filter(|name| self.index_of(name).is_some())
            .count()
    }

    /// The index of a column, ignoring case and word separators.
    pub fn index_of(&self, name: &str) -> Option<usize> {
        let exact = self.names.iter().position(|column| column == name);
        exact.or_else(|| {
            self.names
                .iter()
                .position(|column| is_same_name(column, name))
        })
    }

    /// Whether a name may mean either of two columns.
    pub fn is_ambiguous(&self, name: &str) -> bool {
        let exact = self.names.iter().filter(|column| *column == name).count();
        if exact > 0 {
            return exact > 1;
        }

        let similar = self
            .names
            .iter()
            .filter(|column| is_same_name(column, name));
        similar.count() > 1
    }

    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// Whether everything is quoted, in which case `""` may mean NULL.
    pub fn is_quoted(&self) -> bool {
        self.is_quoted
    }

    /// Splits a record into one field per column, or returns `None` if all are empty. An unquoted
    /// empty field is NULL.
    pub fn parse_row(&self, record: &str) -> Result<Option<Vec<Option<String>>>, String> {
        let mut fields = split_fields(record, self.separator)?;
        if fields.iter().flatten().all(|field| field.trim().is_empty()) {
            return Ok(None);
        }

        while fields.len() > self.names.len() && fields.last().is_some_and(Option::is_none) {
            fields.pop();
        }

        if fields.len() != self.names.len() {
            let field_count = counted(fields.len(), "field", "fields");
            return Err(format!(
                "the row has {field_count}, but the header has {}",
                self.names.len()
            ));
        }

        Ok(Some(fields))
    }
}

/// Compares names, ignoring case and word separators.
pub fn is_same_name(left: &str, right: &str) -> bool {
    let normalize = |name: &str| -> String {
        name.chars()
            .filter(|c| c.is_alphanumeric())
            .flat_map(char::to_lowercase)
            .collect()
    };
    let name = normalize(left);

    !name.is_empty() && name == normalize(right)
}

fn split_fields(text: &str, separator: Separator) -> Result<Vec<Option<String>>, String> {
    let mut fields = Vec::new();
    let mut rest = text;
    loop {
        if fields.len() == MAX_COLUMNS {
            return Err(format!("the row has more than {MAX_COLUMNS} fields"));
        }
        if separator.padded {
            rest = rest.strip_prefix(' ').unwrap_or(rest);
        }

        let after_field = if let Some(quoted) = rest.strip_prefix('"') {
            let (field, after_field) = read_quoted_field(quoted)?;
            fields.push(Some(field));
            after_field
        } else {
            let end = rest.find(separator.symbol).unwrap_or(rest.len());
            let (field, after_field) = rest.split_at(end);
            if field.contains('"') {
                return Err("unexpected quotation mark inside a field".to_owned());
            }
            fields.push((!field.is_empty()).then(|| field.to_owned()));
            after_field
        };

        match after_field.strip_prefix(separator.symbol) {
            Some(next) => rest = next,
            None if after_field.is_empty() => return Ok(fields),
            None => return Err("unexpected text after a quoted field".to_owned()),
        }
    }
}

/// Reads a field after its opening quote, and returns it with the remaining text.
fn read_quoted_field(mut rest: &str) -> Result<(String, &str), String> {
    let mut field = String::new();
    loop {
        let end = rest.find('"').ok_or("a quotation mark is missing")?;
        field.push_str(&rest[..end]);
        rest = &rest[end + 1..];

        match rest.strip_prefix('"') {
            Some(next) => {
                field.push('"');
                rest = next;
            }
            None => return Ok((field, rest)),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    type Row = Vec<Option<String>>;

    fn read(text: &str, required: &[&str]) -> Result<(TableHeader, Vec<Row>), String> {
        let to_message = |error: Error| error.to_string();
        let mut records = RecordReader::new("x.csv", text.as_bytes(), 2 * MAX_HEADER_BYTES)
            .map_err(to_message)?;
        let header = TableHeader::find(&mut records, required).map_err(to_message)?;
        let mut rows = Vec::new();
        while records.next_record().map_err(to_message)? {
            rows.extend(header.parse_row(records.text()?)?);
        }
        Ok((header, rows))
    }

    #[test]
    fn header_size_and_column_count_are_limited() {
        let header = |bytes: usize| format!("id,{}\n", "a".repeat(bytes - 4));
        assert!(read(&header(MAX_HEADER_BYTES), &["id"]).is_ok());
        assert!(read(&header(MAX_HEADER_BYTES + 1), &["id"]).is_err());

        let row = |fields: usize| format!("id,a\n7{}\n", ",".repeat(fields - 1));
        assert!(read(&row(MAX_COLUMNS), &["id"]).is_ok());
        assert!(read(&row(MAX_COLUMNS + 1), &["id"]).is_err());
    }

    #[test]
    fn all_common_table_formats_are_read() {
        let expected = vec![vec![Some("7".to_owned()), Some("a b".to_owned())]];
        for text in [
            "saga_id,note\n7,a b\n",
            "saga_id;note\r\n7;a b",
            "saga_id\tnote\n7\ta b\n",
            "\u{feff}\"saga_id\",\"note\"\r\n\"7\",\"a b\"\r\n",
            "Report; of January\n\nSaga ID;Note\n7;a b\n;\n",
            "saga_id, note\n\"7\", a b\n",
            "saga_id, note\n7,\"a b\"\n",
            "sep=;\nSAGA-ID;NOTE\n7;a b\n",
            "Report of 5\" pipes,,,\n,,,\nsaga_id,note,,\n7,a b,,\n,,,\n",
        ] {
            let (header, rows) = read(text, &["saga_id", "note"]).unwrap();
            assert_eq!(
                (header.index_of("saga_id"), rows),
                (Some(0), expected.clone()),
                "{text}"
            );
        }
    }

    #[test]
    fn table_errors_name_their_position() {
        for (text, reason) in [
            ("", "x.csv, line 1: the input is empty"),
            (
                "Report\nid,note\n7,a\n",
                "x.csv, line 2: the header has no column saga_id",
            ),
            (
                "saga_id,note\n7,1,5\n",
                "the row has 3 fields, but the header has 2",
            ),
            ("saga_id,note\n7\n", "the row has 1 field,"),
            (
                "Saga ID,SAGA_ID\n7,8\n",
                "x.csv, line 1, column saga_id: the column appears twice in the header",
            ),
            ("saga_id,note\n7,\"b\n", "missing"),
            ("saga_id,note\n7,a\"b\"\n", "inside a field"),
            ("saga_id,note\n7,\"a\"b\n", "after a quoted field"),
        ] {
            let message = read(text, &["saga_id"]).unwrap_err();
            assert!(message.contains(reason), "{text}: {message}");
        }
    }

    proptest! {
        #[test]
        fn tables_written_by_the_csv_crate_round_trip(
            rows in prop::collection::vec(prop::collection::vec("[a\"\r\n,;\t é]{0,6}", 3), 1..5),
            separator in prop::sample::select(b",;\t|".to_vec()),
            all_in_quotes: bool,
            windows: bool,
        ) {
            let style = if all_in_quotes {
                csv::QuoteStyle::Always
            } else {
                csv::QuoteStyle::Necessary
            };
            let end = if windows { csv::Terminator::CRLF } else { csv::Terminator::Any(b'\n') };
            let mut writer = csv::WriterBuilder::new()
                .delimiter(separator)
                .quote_style(style)
                .terminator(end)
                .from_writer(Vec::new());
            writer.write_record(["one", "two", "three"]).unwrap();
            for row in &rows {
                writer.write_record(row).unwrap();
            }
            let text = String::from_utf8(writer.into_inner().unwrap()).unwrap();

            let (_, read) = read(&text, &["two", "three"]).unwrap();
            let read: Vec<Vec<String>> = read
                .into_iter()
                .map(|row| row.into_iter().map(Option::unwrap_or_default).collect())
                .collect();
            let rows: Vec<Vec<String>> = rows
                .into_iter()
                .filter(|row| row.iter().any(|field| !field.trim().is_empty()))
                .collect();
            prop_assert_eq!(read, rows);
        }

        #[test]
        fn parsing_a_table_never_panics(
            text in any::<String>(),
            lines in "([a,;\"\t\r\n]|saga_id){0,40}",
        ) {
            let _ = read(&text, &["saga_id"]);
            let _ = read(&lines, &["saga_id"]);
        }
    }
}
