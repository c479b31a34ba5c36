//! Writes cells as CSV (RFC 4180) or as bare ids.

use std::io::{self, Write};

use super::cell::Cell;
use super::column::Column;
use super::json;
use crate::base::csv;

pub fn write_header(out: &mut dyn Write, columns: &[Column], visible: &[usize]) -> io::Result<()> {
    let keys = visible.iter().map(|&index| columns[index].key.to_owned());
    write_line(out, keys)
}

/// Writes one row. `exact` turns off formula escaping.
pub fn write_record(
    out: &mut dyn Write,
    visible: &[usize],
    cells: &[Cell],
    exact: bool,
) -> io::Result<()> {
    let fields = visible.iter().map(|&index| {
        let text = json::to_plain_text(&cells[index]);
        if exact {
            text
        } else {
            csv::escape_formula(&text).into_owned()
        }
    });
    write_line(out, fields)
}

/// Writes the id on its own line, or nothing if the row has no id.
pub fn write_id(out: &mut dyn Write, cell: &Cell) -> io::Result<()> {
    let id = match cell {
        // A flag accepts this word, as `--group` does `none`.
        Cell::Absent(word) => (*word).to_owned(),
        cell => json::to_plain_text(cell),
    };
    if id.is_empty() {
        return Ok(());
    }
    writeln!(out, "{id}")
}

fn write_line(out: &mut dyn Write, fields: impl Iterator<Item = String>) -> io::Result<()> {
    let mut line = String::new();
    let fields = fields.map(|field| (!field.is_empty()).then_some(field));
    csv::push_record(fields, &mut line);
    out.write_all(line.as_bytes())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::base::instant::Instant;

    fn to_csv(cell: Cell, exact: bool) -> String {
        let mut out = Vec::new();
        write_record(&mut out, &[0], &[cell], exact).unwrap();
        String::from_utf8(out)
            .unwrap()
            .trim_end_matches("\r\n")
            .to_owned()
    }

    #[test]
    fn formulas_are_escaped_unless_the_output_is_exact() {
        for text in ["=1+1", "+cmd", "-2+3", "@SUM(A1)", "\t=1", "\r=1", " =1"] {
            let unquote = |text: &str| text.replace(['"', '\''], "");
            assert!(
                to_csv(text.into(), false)
                    .trim_start_matches('"')
                    .starts_with('\''),
                "{text:?}"
            );
            assert_eq!(unquote(&to_csv(text.into(), true)), text);
            assert_eq!(unquote(&to_csv(json!(text).into(), false)), text);
        }
    }

    #[test]
    fn numbers_times_and_other_texts_are_written_as_they_are() {
        for (cell, expected) in [
            (Cell::Int(-5), "-5"),
            (Cell::text("-12.50"), "-12.50"),
            (Instant::NegInfinity.into(), "-infinity"),
            (Cell::text("a=b"), "a=b"),
            (Cell::None, "\"\""),
        ] {
            assert_eq!(to_csv(cell, false), expected);
        }
    }
}
