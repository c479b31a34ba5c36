//! Converts CSV from `dlq export -o csv` or psql, possibly saved again by a spreadsheet, to the
//! JSON of an export.

use std::collections::BTreeMap;
use std::io::BufRead;

use serde_json::Value;
use serde_json::value::RawValue;

use super::file::LineError;
use crate::base::csv::{ESCAPE_MARK_COLUMN, unescape_formula};
use crate::error::Result;
use crate::input::records::{self, RecordReader};
use crate::input::table::{TableHeader, is_same_name};
use crate::store::service::dead_letters::copies::DeadLetterColumn;

/// The columns of a file, matched to those of wh_dead_letters.
#[derive(Debug)]
pub(super) struct CsvColumns {
    header: TableHeader,
    /// In file order. A column that the table lacks keeps the name from the file.
    columns: Vec<DeadLetterColumn>,
    /// The position of the column that marks a file whose formulas are escaped.
    escape_mark: Option<usize>,
}

impl CsvColumns {
    /// Reads up to the header, and fails if there is none. The columns are validated later, for
    /// each dead letter.
    pub(super) fn read_header<R: BufRead>(
        records: &mut RecordReader<R>,
        table_columns: &[DeadLetterColumn],
    ) -> Result<Self> {
        let header = TableHeader::find(records, &["dead_letter_id"]).map_err(|error| {
            error.hint("import expects the ndjson or csv output of `dlq export`")
        })?;

        let mut columns = Vec::new();
        for name in header.names() {
            let table_column = table_columns
                .iter()
                .find(|column| is_same_name(&column.name, name));
            columns.push(table_column.cloned().unwrap_or_else(|| DeadLetterColumn {
                name: name.clone(),
                ..DeadLetterColumn::default()
            }));
        }

        let escape_mark = header.index_of(ESCAPE_MARK_COLUMN);
        Ok(Self {
            header,
            columns,
            escape_mark,
        })
    }

    /// Converts a record to a line of ndjson. Returns `None` for an empty record.
    pub(super) fn record_to_json(&self, record: &[u8]) -> Result<Option<String>, LineError> {
        let Some(fields) = self.header.parse_row(records::text(record)?)? else {
            return Ok(None);
        };

        let mut line: BTreeMap<&str, Box<RawValue>> = BTreeMap::new();
        for (position, (column, mut field)) in self.columns.iter().zip(fields).enumerate() {
            match self.escape_mark {
                Some(mark) if mark == position => continue,
                Some(_) => field = field.map(|text| unescape_formula(&text).to_owned()),
                None => {}
            }

            let value = RawValue::from_string(self.field_to_json(column, field))
                .map_err(|_| LineError::in_column(&column.name, "invalid JSON"))?;
            if line.insert(&column.name, value).is_some() {
                return Err(LineError::in_column(
                    &column.name,
                    "appears twice in the header",
                ));
            }
        }

        serde_json::to_string(&line)
            .map(Some)
            .map_err(|error| error.to_string().into())
    }

    /// Converts a field to JSON.
    ///
    /// Quotes normally distinguish an empty string from NULL. Where they do not, the column
    /// decides: only text can be empty, and a required column cannot be NULL.
    fn field_to_json(&self, column: &DeadLetterColumn, field: Option<String>) -> String {
        let empty_is_a_value = column.is_text && !self.header.is_quoted();
        match field.filter(|text| !text.is_empty() || empty_is_a_value) {
            // The server parses its own notation for arrays if it comes as a string.
            Some(text) if column.is_array && text.starts_with('{') => Value::from(text).to_string(),
            Some(text) if column.is_json => text,
            // Data frames write integers with a trailing ".0".
            Some(text) if !column.is_text => {
                Value::from(text.strip_suffix(".0").unwrap_or(&text)).to_string()
            }
            Some(text) => Value::String(text).to_string(),
            None if column.is_text && column.required => "\"\"".to_owned(),
            None => "null".to_owned(),
        }
    }
}
