//! Reports as GitHub Flavored Markdown. Text from the database is escaped, so it can't add links,
//! markup or mentions.

use super::cell::{Cell, Rows};
use super::column::Column;
use super::kind::{Outline, Shape};
use super::layout::Layout;
use super::table::{is_nothing, nothing, one_line, short, shown};
use crate::base::text::{escape_lines, escape_terminal};
use crate::invocation::suggest::program;

/// Escapes one line of text. Backquotes mark code, as in whizbang's own messages.
pub fn text(line: &str) -> String {
    let line = escape_terminal(line);
    let parts: Vec<&str> = line.split('`').collect();

    // `word` makes code spans too, which could merge with a neighbouring one.
    let is_marked = parts.len() % 2 == 1 && !parts.iter().step_by(2).any(|part| is_live(part));
    let parts = if is_marked { parts } else { vec![&*line] };
    let parts = parts.into_iter().zip([false, true].into_iter().cycle());
    parts
        .map(|(part, is_code)| {
            if is_code {
                code(part)
            } else {
                part.split_inclusive(' ').map(word).collect()
            }
        })
        .collect()
}

/// Whether the text may become a mention or an automatic link, which a backslash doesn't prevent.
fn is_live(text: &str) -> bool {
    ["@", "://", "www."].iter().any(|sign| text.contains(sign))
}

fn word(word: &str) -> String {
    if is_live(word) {
        let bare = word.trim_end();
        return format!("{}{}", code(bare), &word[bare.len()..]);
    }

    let letters: Vec<char> = word.chars().collect();
    let is_letter = |at: Option<usize>| {
        at.and_then(|at| letters.get(at))
            .is_some_and(|c| c.is_alphanumeric())
    };
    let mut escaped = String::new();
    for (at, letter) in letters.iter().enumerate() {
        let is_markup = match letter {
            '_' => !(is_letter(at.checked_sub(1)) && is_letter(Some(at + 1))),
            other => r"\`*[]<>&~#$".contains(*other),
        };
        escaped.extend(is_markup.then_some('\\').into_iter().chain([*letter]));
    }

    escaped
}

/// A code span.
pub fn code(line: &str) -> String {
    if line.is_empty() {
        return String::new();
    }
    let fence = fence(line, 1);
    let padding = if line.contains('`') { " " } else { "" };
    format!("{fence}{padding}{}{padding}{fence}", escape_terminal(line))
}

/// A code block with a title, or nothing if the content is blank.
pub fn block(title: &str, language: &str, content: &str) -> String {
    match content.trim_end() {
        "" => String::new(),
        content => {
            format!(
                "\n**{title}**\n\n{0}{language}\n{1}\n{0}\n",
                fence(content, 3),
                escape_lines(content)
            )
        }
    }
}

/// A run of backquotes that doesn't occur in the content.
fn fence(content: &str, least: usize) -> String {
    let longest = content
        .split(|c| c != '`')
        .map(str::len)
        .max()
        .unwrap_or_default();
    "`".repeat(least.max(longest + 1))
}

/// A table of cells that are Markdown already. A heading that ends in `:` aligns its column to the
/// right.
pub fn table(headings: &[impl AsRef<str>], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: Vec<String>| {
        format!(
            "| {} |\n",
            cells
                .iter()
                .map(|cell| cell.trim().replace('|', r"\|"))
                .collect::<Vec<_>>()
                .join(" | ")
        )
    };

    let names = headings
        .iter()
        .map(|heading| heading.as_ref().trim_end_matches(':').to_owned());
    let rules = headings.iter().map(|heading| {
        if heading.as_ref().ends_with(':') {
            "--:"
        } else {
            "---"
        }
        .to_owned()
    });

    [names.collect(), rules.collect()]
        .into_iter()
        .chain(rows)
        .map(line)
        .collect()
}

pub(super) fn report(
    kind: &Outline,
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> String {
    // "5m ago" would be wrong by the time somebody reads it.
    let layout = &Layout {
        absolute: true,
        width: None,
        ..layout.clone()
    };

    match kind.shape {
        _ if rows.is_empty() => format!("{}\n", nothing(kind)),
        Shape::List | Shape::Advice => list(&kind.columns, visible, rows, layout),
        Shape::Record | Shape::Report(_) => {
            let records = rows.iter().map(|row| {
                record(
                    &kind.columns,
                    &shown(kind, visible, row, layout),
                    row,
                    layout,
                )
            });

            records.collect::<Vec<_>>().join("\n---\n\n")
        }
    }
}

fn list(columns: &[Column], visible: &[usize], rows: &[Vec<Cell>], layout: &Layout) -> String {
    let is_filled = |&index: &usize| {
        layout.columns.is_some() || rows.iter().any(|row| !is_nothing(&row[index]))
    };
    let visible: Vec<usize> = visible.iter().copied().filter(is_filled).collect();
    let heading = |&index: &usize| {
        format!(
            "{}{}",
            columns[index].label(),
            if columns[index].right { ":" } else { "" }
        )
    };

    let cells = |row: &Vec<Cell>| {
        visible
            .iter()
            .map(|&index| value(&row[index], &short(&columns[index], &row[index], layout)))
            .collect()
    };

    table(
        &visible.iter().map(heading).collect::<Vec<_>>(),
        rows.iter().map(cells),
    )
}

fn value(cell: &Cell, line: &str) -> String {
    match cell {
        Cell::None => String::new(),
        Cell::Id(_) | Cell::Json(_) | Cell::Raw(_) | Cell::Rows(_) => code(line),
        _ if line.starts_with(&format!("{} ", program())) => code(line),
        _ => text(line),
    }
}

fn record(columns: &[Column], visible: &[usize], row: &[Cell], layout: &Layout) -> String {
    let mut visible: Vec<usize> = visible
        .iter()
        .copied()
        .filter(|&index| !is_nothing(&row[index]))
        .collect();
    visible.sort_by_key(|&index| !columns[index].lead);

    let mut headline = String::new();
    let mut facts = String::new();
    let mut sections = String::new();
    for index in visible {
        let label = columns[index].label();
        let cell = &row[index];
        match cell {
            Cell::Rows(Rows { rows, .. }) if rows.is_empty() => {}
            Cell::Rows(Rows { columns, rows }) => {
                let nested: Vec<usize> = (0..columns.len())
                    .filter(|&at| layout.wide || !columns[at].wide)
                    .collect();
                let layout = &Layout {
                    columns: None,
                    ..layout.clone()
                };

                sections += &format!("\n**{label}**\n\n{}", list(columns, &nested, rows, layout));
            }
            Cell::Json(json) => {
                sections += &block(
                    &label,
                    "json",
                    &serde_json::to_string_pretty(json).unwrap_or_default(),
                )
            }
            Cell::Text(lines) if lines.contains('\n') => sections += &block(&label, "", lines),
            _ => {
                let value = value(cell, &one_line(&columns[index], cell, layout));
                if label.is_empty() {
                    headline += &format!("### {}\n\n", value.trim())
                } else {
                    facts += &format!("- **{label}:** {}\n", value.trim())
                }
            }
        }
    }

    headline + &facts + &sections
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_from_the_database_stays_text() {
        assert_eq!(
            text("<img src=x> [a](b) *c* _d_ wh_outbox"),
            r"\<img src=x\> \[a\](b) \*c\* \_d\_ wh_outbox"
        );
        assert_eq!(text("ask @team"), "ask `@team`");
        assert_eq!(text("run `a <b>` or List`1"), r"run \`a \<b\>\` or List\`1");
        assert_eq!(text("run `a <b>`"), "run `a <b>`");
        assert_eq!(
            table(&["A", "N:"], [vec![code("a|`b"), "1".to_owned()]]),
            "| A | N |\n| --- | --: |\n| `` a\\|`b `` | 1 |\n"
        );
    }

    #[test]
    fn a_fence_in_the_content_does_not_end_the_block() {
        assert_eq!(
            block("Error", "", "a\n```\nb\n"),
            "\n**Error**\n\n````\na\n```\nb\n````\n"
        );
        assert_eq!(block("Nothing", "", " \n"), "");
    }
}
