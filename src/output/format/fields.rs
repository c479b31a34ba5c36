//! Generates the documentation of the reports from their definitions, so that the two cannot
//! differ.

use std::fmt::Write;

use super::column::Column;
use super::kind::ReportOutline;

/// Renders docs/reference/fields.md, which lists the version and the fields of each report kind.
pub fn markdown(kinds: &[ReportOutline]) -> String {
    let mut text = String::from(PREFACE);
    for kind in kinds {
        let _ = write!(
            text,
            "\n## {} (version {})\n\n{}. `-o ids` prints `{}`{}.\n",
            kind.name,
            kind.version,
            kind.doc,
            kind.id,
            describe_id_filter(kind)
        );

        text.push_str("\n| field | meaning |\n|---|---|\n");
        write_fields(&mut text, "", &kind.columns);
        if kind.has_payloads() {
            text.push_str("| `payload.PATH` | a redacted value, if `--columns` names its path |\n");
        }

        if !kind.summary.is_empty() {
            text.push_str("\n| summary | meaning |\n|---|---|\n");
            for (key, doc) in kind.summary {
                let _ = writeln!(text, "| `{key}` | {doc} |");
            }
        }
    }
    text
}

/// Describes which rows `-o ids` prints, if not all.
fn describe_id_filter(kind: &ReportOutline) -> String {
    kind.columns
        .iter()
        .filter(|column| !column.id_filter.is_empty())
        .map(|column| {
            format!(
                " where `{}` is {}",
                column.key,
                column.id_filter.join(" or ")
            )
        })
        .collect()
}

fn write_fields(text: &mut String, prefix: &str, columns: &[Column]) {
    for column in columns.iter().filter(|column| !column.table_only) {
        let _ = writeln!(text, "| `{prefix}{}` | {} |", column.key, column.doc);

        let nested_prefix = format!("{prefix}{}[].", column.key);
        write_fields(text, &nested_prefix, &column.nested_columns());
    }
}

const PREFACE: &str = "# Report fields

With `-o json` each report is one object `{kind, version, generated_at, data, page, summary}`; \
`data` is
always an array. `-o ndjson` prints the rows of `data`, one per line. \
`-o csv` prints the same fields as columns.
Times are RFC 3339 in UTC, `infinity` or `-infinity`. Durations look like `4m 30s`. Unknown or
missing values are null.

Compatibility: within a version, fields are only added. Removing a field or changing its meaning
increments the report's version and is listed in CHANGELOG.md. A sentence may be reworded in any
release, even if JSON carries it, so scripts should compare codes and enumerated values.
";
