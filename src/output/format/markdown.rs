//! Renders reports as GitHub Flavored Markdown. Text from the database is escaped, so it can't add
//! links, markup or mentions.

use super::cell::{Cell, NestedRows};
use super::cell_text::{format_abbreviated, format_one_line};
use super::column::Column;
use super::kind::ReportOutline;
use super::layout::Layout;
use super::table::{empty_message, nested_columns};
use crate::base::text::{escape_lines, escape_terminal};
use crate::invocation::suggest::program_name;

/// Escapes one line of text. Backticks mark code, as in whizbang's own messages.
pub fn text(line: &str) -> String {
    let line = escape_terminal(line);
    // The parts alternate between prose and code, starting with prose.
    let parts: Vec<&str> = line.split('`').collect();

    // `escape_word` makes code spans too, which could merge with a neighbouring one.
    if !backticks_mark_code(&parts) || parts.iter().step_by(2).any(|part| may_autolink(part)) {
        return escape_prose(&line);
    }

    let mut escaped = String::new();
    for (index, part) in parts.into_iter().enumerate() {
        if index % 2 == 1 {
            escaped += &code(part);
        } else {
            escaped += &escape_prose(part);
        }
    }
    escaped
}

/// Whether the backticks between `parts` come in pairs around whole words. Those of .NET's generic
/// types, as in ``List`1``, are within a word.
fn backticks_mark_code(parts: &[&str]) -> bool {
    let are_balanced = parts.len() % 2 == 1;
    let has_adjacent_backticks = parts.len() > 2 && parts[1..parts.len() - 1].contains(&"");
    let is_within_word = |span: &[&str]| {
        span[0].ends_with(char::is_alphanumeric) || span[2].starts_with(char::is_alphanumeric)
    };

    are_balanced && !has_adjacent_backticks && !parts.windows(3).step_by(2).any(is_within_word)
}

/// Whether the text may become a mention or an automatic link, which a backslash doesn't prevent.
fn may_autolink(text: &str) -> bool {
    ["@", "://", "www."]
        .iter()
        .any(|marker| text.contains(marker))
}

fn escape_prose(text: &str) -> String {
    text.split_inclusive(' ').map(escape_word).collect()
}

fn escape_word(word: &str) -> String {
    if may_autolink(word) {
        let bare = word.trim_end();
        return format!("{}{}", code(bare), &word[bare.len()..]);
    }

    let mut escaped = String::new();
    for (index, c) in word.char_indices() {
        let is_markup = match c {
            // An underscore inside a word is not emphasis.
            '_' => {
                !word[..index].ends_with(char::is_alphanumeric)
                    || !word[index + 1..].starts_with(char::is_alphanumeric)
            }
            _ => r"\`*[]<>&~#$".contains(c),
        };
        if is_markup {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

/// Formats a line as a code span.
pub fn code(line: &str) -> String {
    if line.is_empty() {
        return String::new();
    }

    let fence = choose_fence(line, 1);
    let padding = if line.contains('`') { " " } else { "" };
    format!("{fence}{padding}{}{padding}{fence}", escape_terminal(line))
}

/// Formats a code block with a title. Returns an empty string if the content is blank.
pub fn block(title: &str, language: &str, content: &str) -> String {
    let content = content.trim_end();
    if content.is_empty() {
        return String::new();
    }

    let fence = choose_fence(content, 3);
    let title = text(title);
    let content = escape_lines(content);
    format!("\n**{title}**\n\n{fence}{language}\n{content}\n{fence}\n")
}

/// Returns a run of backticks that is longer than any in the content.
fn choose_fence(content: &str, min_length: usize) -> String {
    let longest = content
        .split(|c| c != '`')
        .map(str::len)
        .max()
        .unwrap_or_default();
    "`".repeat(min_length.max(longest + 1))
}

/// Formats a table whose cells are already Markdown. A heading that ends in `:` right-aligns its
/// column.
pub fn table(headings: &[impl AsRef<str>], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let headings: Vec<&str> = headings.iter().map(AsRef::as_ref).collect();
    let names: Vec<&str> = headings
        .iter()
        .map(|heading| heading.trim_end_matches(':'))
        .collect();
    let alignments: Vec<&str> = headings
        .iter()
        .map(|heading| if heading.ends_with(':') { "--:" } else { "---" })
        .collect();

    let mut table = render_table_row(&names) + &render_table_row(&alignments);
    for row in rows {
        table += &render_table_row(&row);
    }
    table
}

fn render_table_row(cells: &[impl AsRef<str>]) -> String {
    let cells: Vec<String> = cells
        .iter()
        .map(|cell| cell.as_ref().trim().replace('|', r"\|"))
        .collect();
    format!("| {} |\n", cells.join(" | "))
}

pub(super) fn render_report(
    kind: &ReportOutline,
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> String {
    // Markdown is read later, when a relative time such as "5m ago" would be wrong.
    let layout = &Layout {
        absolute_times: true,
        width: None,
        ..layout.clone()
    };

    if rows.is_empty() {
        format!("{}\n", empty_message(kind))
    } else if kind.is_record {
        let records: Vec<String> = rows
            .iter()
            .map(|row| render_record(&kind.columns, visible, row, layout))
            .collect();
        records.join("\n---\n\n")
    } else {
        render_list(&kind.columns, visible, rows, layout)
    }
}

fn render_list(
    columns: &[Column],
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> String {
    let has_values = |index: usize| rows.iter().any(|row| !row[index].is_blank());
    let visible: Vec<usize> = visible
        .iter()
        .copied()
        .filter(|&index| layout.columns.is_some() || has_values(index))
        .collect();

    let headings: Vec<String> = visible
        .iter()
        .map(|&index| format_heading(&columns[index], rows.iter().map(|row| &row[index])))
        .collect();
    let rows = rows.iter().map(|row| {
        visible
            .iter()
            .map(|&index| {
                render_cell(
                    &row[index],
                    &format_abbreviated(&columns[index], &row[index], layout),
                )
            })
            .collect()
    });
    table(&headings, rows)
}

fn format_heading<'c>(column: &Column, cells: impl Iterator<Item = &'c Cell>) -> String {
    let alignment = if column.aligns_right(cells) { ":" } else { "" };
    column.label() + alignment
}

fn render_cell(cell: &Cell, line: &str) -> String {
    match cell.plain() {
        Cell::None => String::new(),
        Cell::Id(_) | Cell::Json(_) | Cell::Raw(_) | Cell::Rows(_) => code(line),
        _ if line.starts_with(&format!("{} ", program_name())) => code(line),
        _ => text(line),
    }
}

fn render_record(columns: &[Column], visible: &[usize], row: &[Cell], layout: &Layout) -> String {
    let mut visible: Vec<usize> = visible
        .iter()
        .copied()
        .filter(|&index| !row[index].is_blank())
        .collect();
    visible.sort_by_key(|&index| !columns[index].is_leading);

    let mut headline = String::new();
    let mut bullets = String::new();
    let mut sections = String::new();
    for index in visible {
        let label = columns[index].label();
        let cell = &row[index];
        match cell {
            Cell::Rows(NestedRows { rows, .. }) if rows.is_empty() => {}
            Cell::Rows(nested) => {
                sections += &format!("\n**{label}**\n\n{}", render_nested_list(nested, layout));
            }
            Cell::Json(json) => {
                let json = serde_json::to_string_pretty(json).unwrap_or_default();
                sections += &block(&label, "json", &json);
            }
            Cell::Text(lines) if lines.contains('\n') => sections += &block(&label, "", lines),
            _ => {
                let value = render_cell(cell, &format_one_line(&columns[index], cell, layout));
                if label.is_empty() {
                    headline += &format!("### {}\n\n", value.trim());
                } else {
                    bullets += &format!("- **{label}:** {}\n", value.trim());
                }
            }
        }
    }

    headline + &bullets + &sections
}

fn render_nested_list(nested: &NestedRows, layout: &Layout) -> String {
    let visible = nested_columns(&nested.columns, layout);
    let layout = Layout {
        columns: None,
        ..layout.clone()
    };
    render_list(&nested.columns, &visible, &nested.rows, &layout)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_in_text_is_escaped() {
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
    fn generic_types_keep_their_backticks() {
        assert_eq!(text("Batch`1[[Page`1]]"), r"Batch\`1\[\[Page\`1\]\]");
        assert_eq!(text("Map``2 failed"), r"Map\`\`2 failed");
        assert_eq!(text("`a``b`"), r"\`a\`\`b\`");
        assert_eq!(text("`a` (or `b`)"), "`a` (or `b`)");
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
