//! Renders the page of `help CODE` from the manual's tables, so that the two can't differ.

use regex_lite::Regex;

use super::{WIDTH, format_heading};
use crate::domain::objection::ObjectionCode;
use crate::output::format::wrap;

const MANUAL_PAGE: &str = include_str!("../../../docs/reference/errors.md");

/// Explains an exit code or the code of an item. Returns `None` if there is no such code.
pub(super) fn render(code: &str) -> Option<String> {
    let quoted = format!("`{code}`");
    let mut headings = Vec::new();
    let mut sections = Vec::new();
    for cells in MANUAL_PAGE.lines().filter_map(split_row) {
        if cells[0] == "Code" {
            headings = cells;
        } else if cells[0]
            .split(", ")
            .any(|name| name == code || name == quoted)
        {
            let fields = headings.iter().zip(cells).skip(1);
            let fields = fields.filter(|(_, text)| !text.is_empty());
            sections.extend(fields.map(|(heading, text)| render_section(heading, text)));
        }
    }

    if sections.is_empty() {
        // These codes only say that there is nothing to do.
        let code: ObjectionCode = code.parse().ok()?;
        sections.push(render_section("Cause", code.about_many()));
    }
    Some(sections.join("\n"))
}

fn split_row(line: &str) -> Option<Vec<&str>> {
    let cells = line.strip_prefix('|')?.strip_suffix('|')?;
    Some(cells.split('|').map(str::trim).collect())
}

fn render_section(heading: &str, markdown: &str) -> String {
    let text = match Regex::new(r"\[([^\]]*)\]\([^)]*\)") {
        Ok(link) => link.replace_all(markdown, "$1"),
        Err(_) => markdown.into(),
    };
    let lines = wrap(&text, WIDTH - 2).into_iter();
    let body = String::from_iter(lines.map(|line| format!("  {line}\n")));
    format!("{}\n{body}", format_heading(heading))
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;

    #[test]
    fn every_code_is_explained() {
        for code in ObjectionCode::VARIANTS {
            assert!(render(code.name()).is_some(), "{code:?}");
        }
        assert!(
            render("out-of-order")
                .unwrap()
                .contains("--allow-out-of-order")
        );
        assert!(render("kind-lost").unwrap().contains("--allow-lossy"));
        assert!(render("12").unwrap().contains("--fail-if-found"));
        assert_eq!(render("Code"), None);
    }
}
