//! Reports as tables for people: lists line by line, records block by block.

use std::io::{self, Write};

use comfy_table::{CellAlignment, Table, TableStyle};
use unicode_width::UnicodeWidthStr;

use super::cell::{Cell, Rows, WordAt};
use super::column::{Column, Need};
use super::fit::{GAP, WidthRequest, fit, least, short_error, short_type, total, wrap};
use super::json;
use super::kind::{Outline, Shape};
use super::layout::{Format, Layout};
use super::recorded::Recorded;
use super::tone::Tone;
use crate::base::duration;
use crate::base::instant::Instant;
use crate::base::text::{escape_terminal, first_line, truncate_width};
use crate::invocation::suggest::program;

/// The line limit for text in a record, unless `--wide` is given. It is enough for a normal stack
/// trace.
const TEXT_LINES: usize = 60;
/// Width of a full bar, in terminal columns.
const BAR: usize = 24;

/// Writes the rows in the shape of their kind. An empty list becomes a sentence.
pub fn write(
    out: &mut dyn Write,
    kind: &Outline,
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> io::Result<()> {
    match kind.shape {
        Shape::List if rows.is_empty() => writeln!(out, "{}", nothing(kind)),
        Shape::List => list(out, &kind.columns, visible, rows, layout),
        Shape::Advice => advice(out, &kind.columns, visible, rows, layout),
        Shape::Record | Shape::Report(_) => {
            for (index, row) in rows.iter().enumerate() {
                if index > 0 {
                    writeln!(out)?;
                }

                record(
                    out,
                    &kind.columns,
                    &shown(kind, visible, row, layout),
                    row,
                    layout,
                )?;
            }
            Ok(())
        }
    }
}

/// The message for an empty list. Kinds with several rows have plural names.
pub(super) fn nothing(kind: &Outline) -> String {
    if kind.name.ends_with('s') {
        format!("No {} found.", kind.name.replace('-', " "))
    } else {
        "Nothing found.".to_owned()
    }
}

/// The columns to show for one record. That is all visible ones, unless the row is abbreviated.
pub(super) fn shown(
    kind: &Outline,
    visible: &[usize],
    row: &[Cell],
    layout: &Layout,
) -> Vec<usize> {
    let Shape::Report(brief) = kind.shape else {
        return visible.to_vec();
    };

    let deciding_column = kind.position(brief.by);
    let value = deciding_column.and_then(|index| match &row[index] {
        Cell::Text(text) => Some(text.as_str()),
        _ => None,
    });
    let whole = layout.wide || layout.columns.is_some();
    if whole || !value.is_some_and(|value| brief.values.contains(&value)) {
        return visible.to_vec();
    }

    let named = |index: &usize| {
        kind.columns[*index].per_service
            || kind.columns[*index].key == Recorded::PROFILE.key
            || brief.columns.contains(&kind.columns[*index].key)
    };
    visible.iter().copied().filter(named).collect()
}

/// A column with its cells, as they are drawn.
struct Lane<'r> {
    column: &'r Column,
    cells: Vec<&'r Cell>,
    texts: Vec<String>,
}

impl<'r> Lane<'r> {
    fn new(column: &'r Column, index: usize, rows: &'r [Vec<Cell>], layout: &Layout) -> Self {
        let cells: Vec<&Cell> = rows.iter().map(|row| &row[index]).collect();
        let texts = cells
            .iter()
            .map(|cell| short(column, cell, layout))
            .collect();

        Self {
            column,
            cells,
            texts,
        }
    }

    /// Whether any row has a value in this column.
    fn is_filled(&self) -> bool {
        self.cells.iter().any(|cell| !is_nothing(cell))
    }

    /// Whether this column's sentences move below their rows when the table does not fit.
    fn can_move_below(&self) -> bool {
        (self.column.whole || self.column.below)
            && self
                .texts
                .iter()
                .zip(&self.cells)
                .any(|(text, cell)| is_sentence(cell, text))
    }

    fn width(&self) -> usize {
        self.texts
            .iter()
            .map(|text| text.width())
            .fold(self.column.heading().width(), usize::max)
    }

    fn width_request(&self, layout: &Layout) -> WidthRequest {
        let needs = |(text, cell): (&String, &&Cell)| least(text.width(), is_sentence(cell, text));
        // Always keep columns that were requested by name, and values that people copy.
        let copied = self.column.whole || self.cells.iter().any(|cell| matches!(cell, Cell::Id(_)));
        let stays = layout.columns.is_some() || (copied && self.column.need == Need::Most);
        WidthRequest {
            width: self.width(),
            least: self
                .texts
                .iter()
                .zip(&self.cells)
                .map(needs)
                .fold(self.column.heading().width(), usize::max),
            need: if stays {
                Need::Always
            } else {
                self.column.need
            },
        }
    }
}

/// Writes rows under a heading. Sentences move below their rows if the table does not fit.
fn list(
    out: &mut dyn Write,
    columns: &[Column],
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> io::Result<()> {
    let lanes = lanes(columns, visible, rows, layout);
    let fits = layout
        .width
        .is_none_or(|width| total(lanes.iter().map(Lane::width)) <= width);
    let (lanes_below, lanes) = lanes
        .into_iter()
        .partition(|lane| !fits && lane.can_move_below());

    draw(out, lanes, &Overflow::default(), &lanes_below, true, layout)
}

/// Writes rows with the last column below them. A heading appears only with `--columns`, or to tell
/// several numbers apart.
fn advice(
    out: &mut dyn Write,
    columns: &[Column],
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> io::Result<()> {
    let last = columns
        .iter()
        .rfind(|column| !column.wide)
        .map(|column| column.key);

    let lanes = lanes(
        columns,
        visible,
        rows,
        &Layout {
            wide: true,
            ..layout.clone()
        },
    );

    let (lanes_below, mut lanes): (Vec<_>, Vec<_>) = lanes
        .into_iter()
        .partition(|lane| Some(lane.column.key) == last);
    let headed =
        layout.columns.is_some() || lanes.iter().filter(|lane| lane.column.right).count() > 1;
    let rest = if headed {
        Overflow::default()
    } else {
        Overflow::of(&mut lanes, layout)
    };

    draw(out, lanes, &rest, &lanes_below, headed, layout)
}

/// Text of the last column that wraps onto further lines.
#[derive(Default)]
struct Overflow {
    /// Where the column begins.
    from: usize,
    /// The further lines of each row.
    lines: Vec<Vec<String>>,
}

impl Overflow {
    /// Splits the overflow off the last column.
    fn of(lanes: &mut [Lane<'_>], layout: &Layout) -> Self {
        let (Some(terminal), Some((last, before))) = (layout.width, lanes.split_last_mut()) else {
            return Self::default();
        };

        let widest = |lane: &Lane<'_>| {
            lane.texts
                .iter()
                .map(|text| text.width())
                .max()
                .unwrap_or_default()
        };
        let from = before.iter().map(|lane| widest(lane) + GAP).sum();
        let lines = last.texts.iter_mut().map(|text| {
            let mut lines = wrap(text, terminal.saturating_sub(from)).into_iter();
            *text = lines.next().unwrap_or_default();
            lines.collect()
        });

        Self {
            from,
            lines: lines.collect(),
        }
    }
}

/// The visible columns, without empty ones unless they were requested by name.
fn lanes<'r>(
    columns: &'r [Column],
    visible: &[usize],
    rows: &'r [Vec<Cell>],
    layout: &Layout,
) -> Vec<Lane<'r>> {
    let lanes = visible
        .iter()
        .map(|&index| Lane::new(&columns[index], index, rows, layout));
    lanes
        .filter(|lane| layout.columns.is_some() || lane.is_filled())
        .collect()
}

/// Drops and truncates columns as [`fit`] decides, and returns the names of those dropped. Pipes
/// have no width limit.
fn fit_terminal(lanes: &mut Vec<Lane<'_>>, layout: &Layout) -> Vec<&'static str> {
    let Some(terminal) = layout.width else {
        return Vec::new();
    };

    let requests: Vec<WidthRequest> = lanes
        .iter()
        .map(|lane| lane.width_request(layout))
        .collect();
    let mut widths = fit(&requests, terminal).into_iter();
    let mut hidden = Vec::new();
    lanes.retain_mut(|lane| {
        let width = widths.next().flatten();
        match width {
            Some(width) => {
                lane.texts
                    .iter_mut()
                    .for_each(|text| *text = truncate_width(text, width).into_owned());
            }
            None => hidden.push(lane.column.key),
        }
        width.is_some()
    });

    hidden
}

/// Draws the columns, with each row's overflow and sentences below it.
fn draw(
    out: &mut dyn Write,
    mut lanes: Vec<Lane<'_>>,
    rest: &Overflow,
    lanes_below: &[Lane<'_>],
    headed: bool,
    layout: &Layout,
) -> io::Result<()> {
    let hidden = if headed {
        fit_terminal(&mut lanes, layout)
    } else {
        Vec::new()
    };

    let rows = lanes
        .iter()
        .chain(lanes_below)
        .map(|lane| lane.cells.len())
        .max()
        .unwrap_or_default();

    let mut table = Table::new();
    table
        .load_style(TableStyle::new())
        .enforce_styling()
        .style_text_only();

    if headed {
        table.set_header(lanes.iter().map(|lane| lane.column.heading()));
    }

    for row in 0..rows {
        table.add_row(lanes.iter().map(|lane| {
            let text = lane.texts[row].clone();
            match Tone::of(lane.column, lane.cells[row]).filter(|_| layout.colour) {
                Some(tone) => tone.cell(text),
                None => text.into(),
            }
        }));
    }

    for (column, lane) in table.column_iter_mut().zip(&lanes) {
        column.set_padding((0, 2));
        if lane.column.right && headed {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }

    let mut lines = table.lines();
    if headed && let Some(heading) = lines.next() {
        writeln!(out, "{}", heading.trim_end())?;
    }

    for row in 0..rows {
        if let Some(line) = lines.next() {
            writeln!(out, "{}", line.trim_end())?;
        }

        for line in rest.lines.get(row).into_iter().flatten() {
            writeln!(out, "{:1$}{line}", "", rest.from)?;
        }

        let room = layout
            .width
            .map_or(usize::MAX, |width| width.saturating_sub(BELOW + 2));
        let texts_below = lanes_below.iter().flat_map(|lane| match lane.column.below {
            true if matches!(lane.cells[row], Cell::None) => Vec::new(),
            true => vec![truncate_width(&lane.texts[row], room).into_owned()],
            false => sentences(lane.cells[row], &lane.texts[row]),
        });

        // Never wrap a command, so that it can be copied.
        let lines = texts_below.flat_map(|line| {
            if line.starts_with(program()) {
                vec![line]
            } else {
                wrap(&line, room)
            }
        });

        for (index, line) in lines.enumerate() {
            writeln!(
                out,
                "{:BELOW$}{} {line}",
                "",
                if index == 0 { ">" } else { " " }
            )?;
        }
    }

    if !hidden.is_empty() {
        let note = format!("(use --wide to show {})", hidden.join(", "));
        for line in wrap(&note, layout.width.unwrap_or(usize::MAX)) {
            writeln!(out, "{line}")?;
        }
    }

    Ok(())
}

/// The indent of sentences below a row. It is small to leave them most of the width.
const BELOW: usize = 2;

/// The lines to print below a row, one for each list item.
fn sentences(cell: &Cell, text: &str) -> Vec<String> {
    match cell {
        Cell::None => Vec::new(),
        Cell::List(list) => list
            .iter()
            .map(|line| escape_terminal(line).into_owned())
            .collect(),
        _ => vec![text.to_owned()],
    }
}

/// Whether a text is still useful when truncated. Single words stay intact so that they can be
/// copied.
fn is_sentence(cell: &Cell, text: &str) -> bool {
    match cell {
        Cell::Text(_) => text.contains(' '),
        Cell::List(_) | Cell::Json(_) | Cell::Raw(_) => true,
        _ => false,
    }
}

pub(super) fn is_nothing(cell: &Cell) -> bool {
    match cell {
        Cell::None => true,
        Cell::List(list) => list.is_empty(),
        _ => false,
    }
}

fn record(
    out: &mut dyn Write,
    columns: &[Column],
    visible: &[usize],
    row: &[Cell],
    layout: &Layout,
) -> io::Result<()> {
    let is_rows = |index: &&usize| matches!(row[**index], Cell::Rows(_));
    let mut scalars: Vec<_> = visible
        .iter()
        .filter(|index| !is_rows(index) && !is_nothing(&row[**index]))
        .collect();
    scalars.sort_by_key(|&&index| !columns[index].lead);

    let width = scalars
        .iter()
        .map(|&&index| columns[index].label().len())
        .max()
        .unwrap_or(0);
    let room_after = |indent| {
        layout
            .width
            .map_or(usize::MAX, |terminal| terminal.saturating_sub(indent))
    };
    let room = room_after(width + 2);

    for &&index in &scalars {
        let key = &columns[index].label();
        match &row[index] {
            cell if key.is_empty() => {
                let lines = wrap(&one_line(&columns[index], cell, layout), room_after(0));
                writeln!(
                    out,
                    "{}{}",
                    lines.join("\n"),
                    if scalars.len() > 1 { "\n" } else { "" }
                )?;
            }
            Cell::Json(value) => {
                writeln!(out, "{key}:")?;
                let text = serde_json::to_string_pretty(value).unwrap_or_default();
                for line in text.lines() {
                    writeln!(out, "  {}", escape_terminal(line))?;
                }
            }
            Cell::Raw(value) => writeln!(out, "{key}:\n  {}", escape_terminal(value.get()))?,
            Cell::Text(text) if text.contains('\n') => {
                writeln!(out, "{key}:")?;
                let most = if layout.wide { usize::MAX } else { TEXT_LINES };
                for line in text.lines().take(most) {
                    writeln!(out, "  {}", escape_terminal(line))?;
                }

                let more = text.lines().skip(most).count();
                if more > 0 {
                    writeln!(out, "  … {more} more lines (use --wide)")?;
                }
            }
            // Sentences get a line each, because commas would run them together.
            Cell::List(list) if list.iter().any(|item| item.contains(' ')) => {
                let items = list
                    .iter()
                    .flat_map(|item| wrap(&escape_terminal(item), room));
                for (index, line) in items.enumerate() {
                    writeln!(out, "{:width$}  {line}", if index == 0 { key } else { "" })?;
                }
            }
            cell => {
                let tone = Tone::of(&columns[index], cell).filter(|_| layout.colour);
                for (index, line) in wrap(&one_line(&columns[index], cell, layout), room)
                    .iter()
                    .enumerate()
                {
                    let line = tone.map_or_else(|| line.clone(), |tone| tone.paint(line));
                    writeln!(out, "{:width$}  {line}", if index == 0 { key } else { "" })?;
                }
            }
        }
    }

    for &index in visible.iter().filter(is_rows) {
        if let Cell::Rows(Rows {
            columns: nested,
            rows,
        }) = &row[index]
        {
            writeln!(
                out,
                "\n{}{}",
                columns[index].label(),
                if rows.is_empty() { ": none" } else { ":" }
            )?;

            if nested.len() == 1 {
                // A heading would only repeat the line above.
                for text in rows.iter().map(|row| one_line(&nested[0], &row[0], layout)) {
                    if text.starts_with(program()) {
                        // Never wrap a command, so that it can be copied.
                        writeln!(out, "    {text}")?;
                    } else {
                        writeln!(out, "  {}", wrap(&text, room_after(2)).join("\n  "))?;
                    }
                }
            } else if !rows.is_empty() {
                let shown: Vec<usize> = (0..nested.len())
                    .filter(|&column| !nested[column].wide || layout.wide)
                    .collect();
                list(out, nested, &shown, rows, layout)?;
            }
        }
    }

    Ok(())
}

/// Formats a list cell: only the first line, and without namespaces on a terminal.
pub(super) fn short(column: &Column, cell: &Cell, layout: &Layout) -> String {
    match cell {
        Cell::Text(text) if !layout.wide && !column.whole => {
            let line = escape_terminal(first_line(text));
            match (layout.width, column.type_name) {
                (None, _) => line.into_owned(),
                (Some(_), true) => short_type(&line).to_owned(),
                (Some(_), false) => short_error(&line).to_owned(),
            }
        }
        _ => one_line(column, cell, layout),
    }
}

pub(super) fn one_line(column: &Column, cell: &Cell, layout: &Layout) -> String {
    match cell {
        Cell::None => "-".to_owned(),
        Cell::Text(text) => escape_terminal(text).into_owned(),
        Cell::List(list) => escape_terminal(&list.join(", ")).into_owned(),
        Cell::Flag(flag) => if *flag { "yes" } else { "no" }.to_owned(),
        Cell::Share(share) => format!("{:.1}%", share * 100.0),
        Cell::Bar(share) => bar(*share),
        Cell::Span(span) => duration::exact(*span),
        Cell::Time(time) if !column.ahead && !layout.absolute => time.ago(layout.now),
        Cell::Time(time) => point(*time, layout),
        Cell::Int(number) => number.to_string(),
        Cell::Id(id) => id.to_string(),
        Cell::Json(value) => escape_terminal(&value.to_string()).into_owned(),
        Cell::Raw(value) => escape_terminal(value.get()).into_owned(),
        Cell::WordAt(word) => word_at(*word, layout),
        Cell::Rows(_) => escape_terminal(&json::plain(cell)).into_owned(),
    }
}

fn point(time: Instant, layout: &Layout) -> String {
    match (layout.absolute, layout.local) {
        (true, true) => time.rfc3339_local(),
        (true, false) if layout.format == Format::Markdown => time.rfc3339_seconds(),
        (true, false) => time.rfc3339(),
        (false, _) => time.relative_to(layout.now),
    }
}

/// Formats a status with its time, such as `service in 5m`, `service now` or `held`.
fn word_at(word: WordAt, layout: &Layout) -> String {
    match word.at {
        None => word.shown.to_owned(),
        Some(at) if at <= layout.now => format!("{} now", word.shown),
        Some(at) => format!("{} {}", word.shown, point(at, layout)),
    }
}

/// A bar in eighths of a column, so that small shares still differ.
fn bar(share: f64) -> String {
    const EIGHTHS: [&str; 8] = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"];
    // The value is between 0 and 8 * BAR, so the cast is safe.
    let eighths = (share.clamp(0.0, 1.0) * (BAR * 8) as f64).ceil() as usize;
    format!("{}{}", "█".repeat(eighths / 8), EIGHTHS[eighths % 8])
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::output::format::Format;

    fn changes() -> Outline {
        Outline {
            name: "past-changes",
            version: 1,
            doc: "",
            columns: vec![
                Column::new("id", ""),
                Column::new("state", ""),
                Column::new("ticket", ""),
                Column::new("type", "").type_name().spare(),
                Column::new("message", "").whole(),
            ],
            id: "id",
            shape: Shape::List,
            summary: &[],
        }
    }

    fn written(rows: &[Vec<Cell>], width: Option<usize>, colour: bool) -> String {
        let layout = Layout {
            format: Format::Table,
            columns: None,
            wide: false,
            exact: false,
            width,
            height: None,
            absolute: false,
            colour,
            local: false,
            several_services: false,
            now: Instant::from_unix_micros(0),
        };

        let mut out = Vec::new();
        write(&mut out, &changes(), &[0, 1, 2, 3, 4], rows, &layout).unwrap();
        String::from_utf8(out).unwrap()
    }

    fn row(state: &str, message: &str) -> Vec<Cell> {
        let name = "Shop.Orders.Contracts.LoyaltyPointsGranted, Shop.Orders.Contracts";
        vec![
            Uuid::from_u128(7).into(),
            state.into(),
            Cell::None,
            name.into(),
            message.into(),
        ]
    }

    const ID: &str = "00000000-0000-0000-0000-000000000007";

    #[test]
    fn a_list_without_rows_is_a_sentence() {
        assert_eq!(written(&[], Some(80), true), "No past changes found.\n");
    }

    #[test]
    fn long_sentences_move_below_their_rows_and_empty_columns_are_left_out() {
        let long_text =
            "the carrier answers again, and what waited for it runs in the order of its stream";
        let shown = written(&[row("failed", long_text)], Some(80), false);
        let lines: Vec<&str> = shown.lines().map(str::trim_end).collect();
        assert_eq!(
            lines,
            [
                "ID                                    STATE   TYPE",
                &format!("{ID}  failed  LoyaltyPointsGranted"),
                "  > the carrier answers again, and what waited for it runs in the order of its",
                "    stream",
            ]
        );
    }

    #[test]
    fn a_pipe_has_room_for_everything() {
        let long_text = "word ".repeat(50);
        let shown = written(&[row("failed", &long_text)], None, false);
        assert!(
            shown.contains(long_text.trim()) && shown.contains("Shop.Orders.Contracts.Loyalty"),
            "{shown}"
        );
        assert_eq!(shown.lines().count(), 2);
    }

    #[test]
    fn colour_is_added_to_a_word_and_changes_no_width() {
        let plain = written(&[row("failed", "no")], Some(80), false);
        let coloured = written(&[row("failed", "no")], Some(80), true);
        let start = coloured.find('\u{1b}').unwrap();
        assert!(coloured[start..].contains("failed"), "{coloured:?}");

        let mut stripped = String::new();
        let mut escaped = false;
        for c in coloured.chars() {
            match c {
                '\u{1b}' => escaped = true,
                'm' if escaped => escaped = false,
                c if !escaped => stripped.push(c),
                _ => {}
            }
        }

        assert_eq!(stripped, plain);
    }
}
