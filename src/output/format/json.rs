//! Serialises cells straight to JSON, so that stored JSON is preserved verbatim.

use serde::ser::{Serialize, SerializeMap, SerializeSeq, Serializer};
use serde_json::Value;

use super::cell::{Cell, NestedRows};
use super::column::Column;

/// One row as an object of the visible columns.
pub struct JsonRow<'a> {
    pub columns: &'a [Column],
    /// The indexes of the columns to write.
    pub visible: &'a [usize],
    /// A cell for each column.
    pub cells: &'a [Cell],
}

impl Serialize for JsonRow<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for &index in self.visible {
            let column = &self.columns[index];
            if !column.table_only {
                map.serialize_entry(column.key, &self.cells[index])?;
            }
        }
        map.end()
    }
}

impl Serialize for Cell {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::None | Self::Absent(_) => serializer.serialize_unit(),
            Self::Text(text) | Self::Summarized { value: text, .. } => {
                serializer.serialize_str(text)
            }
            Self::Int(number) => serializer.serialize_i64(*number),
            Self::Share(share) | Self::Bar(share) => {
                // Round to four decimal places.
                serializer.serialize_f64((share * 10_000.0).round() / 10_000.0)
            }
            Self::Flag(flag) => serializer.serialize_bool(*flag),
            Self::Id(id) => id.serialize(serializer),
            Self::Time(time) | Self::Age(time) => serializer.collect_str(time),
            Self::Span(span) => serializer.collect_str(&humantime::format_duration(*span)),
            Self::Json(value) => value.serialize(serializer),
            Self::Raw(value) => value.serialize(serializer),
            Self::TimedStatus(status) => serializer.serialize_str(status.word),
            Self::List(list) => list.serialize(serializer),
            Self::Rows(rows) => rows.serialize(serializer),
            Self::Toned(_, cell) => cell.serialize(serializer),
        }
    }
}

impl Serialize for NestedRows {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let visible: Vec<usize> = (0..self.columns.len()).collect();
        let mut seq = serializer.serialize_seq(Some(self.rows.len()))?;
        for cells in &self.rows {
            seq.serialize_element(&JsonRow {
                columns: &self.columns,
                visible: &visible,
                cells,
            })?;
        }
        seq.end()
    }
}

/// Formats one cell without JSON string quotes. A missing value is empty.
pub fn to_plain_text(cell: &Cell) -> String {
    match cell.plain() {
        Cell::None | Cell::Absent(_) => String::new(),
        Cell::Text(text) | Cell::Summarized { value: text, .. } => text.clone(),
        Cell::Raw(value) => value.get().to_owned(),
        _ => match serde_json::to_value(cell).unwrap_or_default() {
            Value::String(text) => text,
            json => json.to_string(),
        },
    }
}
