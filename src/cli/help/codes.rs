//! Explains the exit codes and the codes of skipped items, for `help CODE` and the manual.

use serde::Deserialize;

use super::flags::render_table;
use super::{WIDTH, format_heading};
use crate::error::{Error, Result};
use crate::output::format::wrap;

#[derive(Deserialize)]
struct CodesFile {
    section: Vec<CodeSection>,
}

#[derive(Deserialize)]
pub struct CodeSection {
    pub title: String,
    #[serde(rename = "entry")]
    pub entries: Vec<CodeExplanation>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CodeExplanation {
    pub codes: Vec<String>,
    pub cause: String,
    pub remedy: Option<String>,
}

pub fn code_sections() -> Result<Vec<CodeSection>> {
    let file: CodesFile = toml::from_str(include_str!("codes.toml"))
        .map_err(|error| Error::bug(format!("the list of codes is invalid: {error}")))?;
    Ok(file.section)
}

/// Explains every meaning of a code. Returns `None` if there is no such code.
pub(super) fn render(code: &str) -> Result<Option<String>> {
    let mut paragraphs = Vec::new();
    for entry in code_sections()?.into_iter().flat_map(|it| it.entries) {
        if entry.codes.iter().any(|name| name == code) {
            paragraphs.push(render_paragraph("Cause", &entry.cause));
            paragraphs.extend(entry.remedy.map(|it| render_paragraph("What to do", &it)));
        }
    }
    Ok((!paragraphs.is_empty()).then(|| paragraphs.join("\n")))
}

/// Renders the page of `help exit-codes`.
pub(super) fn render_exit_codes() -> Result<String> {
    let entries = code_sections()?.into_iter().flat_map(|it| it.entries);
    let is_exit_code = |entry: &CodeExplanation| entry.codes[0].parse::<u8>().is_ok();
    let lines: Vec<(String, String)> = entries
        .filter(is_exit_code)
        .map(|entry| (entry.codes.join(", "), entry.cause))
        .collect();

    Ok(format!(
        "{}\n{}\n`check` exits like a monitoring plugin instead: 0 for OK, 1 for a warning, 2 if\n\
         critical and 3 if unknown.\n\nWhat to do about a code: whizbang help 6\n",
        format_heading("Exit codes"),
        render_table(&lines)
    ))
}

fn render_paragraph(heading: &str, text: &str) -> String {
    let lines = wrap(text, WIDTH - 2).into_iter();
    let body = String::from_iter(lines.map(|line| format!("  {line}\n")));
    format!("{}\n{body}", format_heading(heading))
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;
    use crate::domain::objection::ObjectionCode;
    use crate::error::ExitStatus;

    #[test]
    fn every_code_is_explained() {
        let items = ObjectionCode::VARIANTS
            .iter()
            .map(|it| it.name().to_owned());
        let exits = ExitStatus::ALL.map(|(status, _)| (status as u8).to_string());
        for code in items.chain(exits) {
            assert!(render(&code).unwrap().is_some(), "{code}");
        }

        let explanation = render("kind-lost").unwrap().unwrap();
        assert!(explanation.contains("--allow-lossy"), "{explanation}");
        assert_eq!(render("no-such-code").unwrap(), None);
    }
}
