//! Renders reports as human-readable tables: a list has a line for each row, and a record has a
//! block.

mod list;
mod record;

use std::io::{self, Write};

pub(super) use self::list::render_list;
pub use self::list::render_window;
use super::cell::Cell;
use super::column::Column;
use super::kind::ReportOutline;
use super::layout::Layout;

/// Writes the rows in the layout that their kind specifies. An empty list prints a message instead.
pub fn write(
    out: &mut dyn Write,
    kind: &ReportOutline,
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> io::Result<()> {
    if !kind.is_record {
        return if rows.is_empty() {
            writeln!(out, "{}", empty_message(kind))
        } else {
            write!(out, "{}", render_list(&kind.columns, visible, rows, layout))
        };
    }

    for (index, row) in rows.iter().enumerate() {
        if index > 0 {
            writeln!(out)?;
        }
        record::write_record(out, &kind.columns, visible, row, layout)?;
    }
    Ok(())
}

/// Lets the layout abbreviate the ids in those columns that allow it.
pub(super) fn add_ids(columns: &[Column], rows: &[Vec<Cell>], layout: &mut Layout) {
    for (column, cell) in rows.iter().flat_map(|row| columns.iter().zip(row)) {
        if let (Some(space), Cell::Id(id)) = (column.id_space, cell.plain()) {
            layout.ids.add(space, *id);
        }
    }
}

/// The message for an empty list. It names the kind if that name is a plural.
pub(super) fn empty_message(kind: &ReportOutline) -> String {
    if kind.name.ends_with('s') {
        format!("No {} found.", kind.name.replace('-', " "))
    } else {
        "Nothing found.".to_owned()
    }
}

/// The columns to show for nested rows, to which `--columns` doesn't apply.
pub(super) fn nested_columns(columns: &[Column], layout: &Layout) -> Vec<usize> {
    (0..columns.len())
        .filter(|&index| layout.wide || !columns[index].is_wide_only)
        .collect()
}

/// The width that remains after an indent. It is unlimited if the output is not a terminal.
fn width_after(indent: usize, layout: &Layout) -> usize {
    layout
        .width
        .map_or(usize::MAX, |width| width.saturating_sub(indent))
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::output::format::Tone;

    fn sample_outline() -> ReportOutline {
        ReportOutline {
            name: "past-changes",
            version: 1,
            doc: "",
            columns: vec![
                Column::new("id", ""),
                Column::new("state", ""),
                Column::new("ticket", ""),
                Column::new("type", "").strip_namespace().low_priority(),
                Column::new("message", "").no_truncate(),
            ],
            id: "id",
            is_record: false,
            summary: &[],
        }
    }

    fn render(rows: &[Vec<Cell>], width: Option<usize>, colour: bool) -> String {
        let layout = Layout {
            width,
            colour,
            ..Layout::default()
        };

        let mut out = Vec::new();
        write(&mut out, &sample_outline(), &[0, 1, 2, 3, 4], rows, &layout).unwrap();
        String::from_utf8(out).unwrap()
    }

    fn row(state: &str, message: &str) -> Vec<Cell> {
        let name = "Shop.Orders.Contracts.LoyaltyPointsGranted, Shop.Orders.Contracts";
        vec![
            Uuid::from_u128(7).into(),
            Cell::text(state).toned(Tone::Urgent),
            Cell::None,
            name.into(),
            message.into(),
        ]
    }

    const ID: &str = "00000000-0000-0000-0000-000000000007";

    #[test]
    fn an_empty_list_prints_a_message() {
        assert_eq!(render(&[], Some(80), true), "No past changes found.\n");
    }

    #[test]
    fn the_last_column_wraps_and_empty_columns_are_left_out() {
        let long_text =
            "the carrier answers again, and what waited for it runs in the order of its stream";
        let output = render(&[row("failed", long_text)], Some(110), false);
        let lines: Vec<&str> = output.lines().map(str::trim_end).collect();
        assert_eq!(
            lines,
            [
                "ID                                    STATE   TYPE                  MESSAGE",
                &format!(
                    "{ID}  failed  LoyaltyPointsGranted  the carrier answers again, and what waited"
                ),
                &format!("{:68}for it runs in the order of its stream", ""),
            ]
        );
    }

    #[test]
    fn only_numbers_are_aligned_right_without_an_option() {
        let columns = ["count", "name", "amount"].map(|key| Column::new(key, ""));
        let columns = [columns[0], columns[1], columns[2].align_right()];
        let rows = [
            vec![Cell::None, "a".into(), "1.50".into()],
            vec![Cell::Int(7).toned(Tone::Urgent), "12".into(), Cell::None],
        ];
        assert_eq!(
            render_list(&columns, &[0, 1, 2], &rows, &Layout::default()),
            "COUNT  NAME  AMOUNT\n    -  a       1.50\n    7  12         -\n"
        );
    }

    #[test]
    fn piped_output_is_not_truncated() {
        let long_text = "word ".repeat(50);
        let output = render(&[row("failed", &long_text)], None, false);
        assert!(output.contains(long_text.trim()), "{output}");
        assert!(output.contains("Shop.Orders.Contracts.Loyalty"), "{output}");
        assert_eq!(output.lines().count(), 2);
    }

    #[test]
    fn colour_does_not_change_the_layout() {
        let plain = render(&[row("failed", "no")], Some(80), false);
        let coloured = render(&[row("failed", "no")], Some(80), true);
        assert_ne!(coloured, plain);

        let mut stripped = String::new();
        let mut in_escape_sequence = false;
        for c in coloured.chars() {
            match c {
                '\u{1b}' => in_escape_sequence = true,
                'm' if in_escape_sequence => in_escape_sequence = false,
                c if !in_escape_sequence => stripped.push(c),
                _ => {}
            }
        }

        assert_eq!(stripped, plain);
    }
}
