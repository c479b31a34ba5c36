//! Fills the columns that `--columns` takes from payloads, such as `payload.OrderNumber`.
//!
//! The command runs as usual while the console withholds its report. The payloads are then read for
//! the rows of that report only, and the view is recorded before they are printed. A long list does
//! that for one part after another.

use std::collections::BTreeMap;

use serde_json::Value;
use uuid::Uuid;

use super::payload::load_redactor;
use super::view_log::ViewedMessages;
use crate::base::json_path::parse_path;
use crate::base::text::counted;
use crate::domain::redact::{REDACTED, Redactor};
use crate::error::{Error, Result};
use crate::flags::reason::ActionReason;
use crate::output::format::{Cell, Column, PayloadSource, RecordedReport};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::affected::fetch_saved_payloads;
use crate::store::service::messages::contents;

/// How many payloads are in memory at once.
const CHUNK_SIZE: usize = 200;

pub struct PayloadColumns {
    /// The path below the payload, for each key of `--columns` that has one.
    paths: BTreeMap<String, Vec<String>>,
    redactor: Redactor,
    reason: ActionReason,
    row_count: u64,
    /// The rows whose payloads are gone or unreadable.
    missing_count: u64,
    /// The rows that have a value, for each key of `paths`.
    filled_counts: BTreeMap<String, u64>,
}

impl PayloadColumns {
    /// Takes the paths from `--columns`.
    pub fn new(context: &Context<'_>) -> Result<Self> {
        let mut paths = BTreeMap::new();
        for key in context.console.layout().payload_keys() {
            let path = parse_path(key).map_err(|_| {
                Error::usage(format!("'{key}' is not a valid path"))
                    .hint("use a path such as payload.OrderNumber or payload.Lines[0].Product")
            })?;
            paths.insert(key.to_owned(), path[1..].to_vec());
        }

        Ok(Self {
            filled_counts: paths.keys().map(|key| (key.clone(), 0)).collect(),
            paths,
            redactor: load_redactor(&context.settings)?,
            reason: context.view_reason.action_reason(&context.settings)?,
            row_count: 0,
            missing_count: 0,
        })
    }

    /// Adds the values to a whole report, and prints it.
    pub async fn print(mut self, context: &mut Context<'_>, report: RecordedReport) -> Result<()> {
        let page = report.page.clone();
        self.print_part(context, report).await?;

        self.explain_gaps(context.console);
        if let Some(page) = page {
            context.console.offer_next_page(&page);
        }
        Ok(())
    }

    /// Adds the values to the next rows of a report, and prints those.
    pub async fn print_part(
        &mut self,
        context: &mut Context<'_>,
        mut report: RecordedReport,
    ) -> Result<()> {
        let columns = &report.outline.columns;
        let mut viewed = ViewedMessages::default();

        let by_schema = |a: &Vec<Cell>, b: &Vec<Cell>| schema(columns, a) == schema(columns, b);
        for rows in report.rows.chunk_by_mut(by_schema) {
            for rows in rows.chunks_mut(CHUNK_SIZE) {
                let payloads = fetch_payloads(context, columns, rows).await?;
                for row in rows {
                    let ids = payload_ids(columns, row);
                    let found = ids.iter().find_map(|id| payloads.get(id));
                    match found.and_then(|found| Some((found, found.parse()?))) {
                        Some((found, payload)) => {
                            viewed.add(&found.service, ids);
                            self.fill(columns, row, payload);
                        }
                        None => self.missing_count += 1,
                    }
                }
            }
        }
        viewed.record(context, &self.reason).await;

        let mut warning = None;
        if context.console.layout().is_human_readable() && !context.console.is_on_terminal() {
            warning = warn_about_ids(&report);
        }

        report.rows_before = self.row_count;
        self.row_count += report.rows.len() as u64;
        context.console.emit_recorded(report)?;
        if let Some(warning) = warning {
            context.console.warn(&warning);
        }
        Ok(())
    }

    fn fill(&mut self, columns: &[Column], row: &mut [Cell], mut payload: Value) {
        // Whether a value is sensitive can depend on the keys above and beside it.
        self.redactor.redact(&mut payload);

        for (column, cell) in columns.iter().zip(row) {
            if let Some(path) = self.paths.get(column.key) {
                *cell = match value_at(&payload, path) {
                    None | Some(Value::Null) => Cell::None,
                    Some(Value::String(text)) => Cell::text(text),
                    Some(value) => Cell::Json(value.clone()),
                };
                if let Some(count) = self.filled_counts.get_mut(column.key) {
                    *count += u64::from(!matches!(cell, Cell::None));
                }
            }
        }
    }

    /// Explains the empty cells that could be taken for messages without such a value.
    pub fn explain_gaps(&self, console: &mut Console) {
        if self.missing_count > 0 {
            let payloads = counted(self.missing_count, "payload is", "payloads are");
            console.warn(&format!("{payloads} no longer stored, or can't be read"));
        }

        let total = self.row_count;
        for (key, &filled) in &self.filled_counts {
            if filled == 0 && total > self.missing_count {
                console.warn(&format!(
                    "none of these messages has {key}; keys are case-sensitive"
                ));
            } else if filled > 0 && filled < total {
                // This is only a note, because the field may be optional.
                console.note(&format!(
                    "{key} is empty in {} of {total} rows.",
                    total - filled
                ));
            }
        }
    }
}

/// After `grep` has removed a table's header, nothing tells a row's own id from one in its payload.
fn warn_about_ids(report: &RecordedReport) -> Option<String> {
    let cells = report.rows.iter();
    let mut cells = cells.flat_map(|row| report.outline.columns.iter().zip(row));
    let (column, _) = cells.find(|(column, cell)| {
        column.is_from_payload && matches!(cell, Cell::Text(text) if Uuid::try_parse(text).is_ok())
    })?;
    Some(format!(
        "{} contains ids; if you pipe this table into a change, keep its header",
        column.key
    ))
}

fn schema<'r>(columns: &[Column], row: &'r [Cell]) -> &'r str {
    match columns.iter().zip(row).find(|(it, _)| it.is_per_service) {
        Some((_, Cell::Text(schema))) => schema,
        _ => "",
    }
}

/// The ids under which the payload of a row may be stored.
fn payload_ids(columns: &[Column], row: &[Cell]) -> Vec<Uuid> {
    let id = |(column, cell): (&Column, &Cell)| match cell {
        Cell::Id(id) if column.payload_source.is_some() => Some(*id),
        _ => None,
    };
    columns.iter().zip(row).filter_map(id).collect()
}

struct FoundPayload {
    service: String,
    text: String,
}

impl FoundPayload {
    fn parse(&self) -> Option<Value> {
        serde_json::from_str(&self.text).ok()
    }
}

/// Reads the payloads of rows that are listed under one schema.
async fn fetch_payloads(
    context: &mut Context<'_>,
    columns: &[Column],
    rows: &[Vec<Cell>],
) -> Result<BTreeMap<Uuid, FoundPayload>> {
    let ids = Vec::from_iter(rows.iter().flat_map(|row| payload_ids(columns, row)));
    let may_be_saved = columns
        .iter()
        .any(|column| column.payload_source == Some(PayloadSource::ServiceOrAuditLog));

    let read = async |tx: &mut ReadTx<'_>| {
        let mut payloads = BTreeMap::new();
        if may_be_saved {
            payloads = fetch_saved_payloads(tx, &ids).await?;
        }

        let with_payloads = true;
        let stored = contents::fetch(tx, &ids, with_payloads).await?.into_iter();
        payloads.extend(stored.filter_map(|found| Some((found.id, found.payload?))));
        Ok(payloads)
    };

    let mut payloads = BTreeMap::new();
    for service in context
        .store
        .services_listed_under(schema(columns, &rows[0]))
    {
        for (id, text) in context.store.read_service(&service, &read).await? {
            let service = service.clone();
            payloads.entry(id).or_insert(FoundPayload { service, text });
        }
    }
    Ok(payloads)
}

/// Follows a path as `--where` does. Whatever is inside a redacted value is redacted too.
fn value_at<'v>(document: &'v Value, path: &[String]) -> Option<&'v Value> {
    path.iter().try_fold(document, |value, key| match value {
        Value::Array(items) => match key.parse::<isize>().ok()? {
            index @ 0.. => items.get(index.unsigned_abs()),
            index => items.iter().nth_back(index.unsigned_abs() - 1),
        },
        Value::String(text) if text == REDACTED => Some(value),
        _ => value.get(key),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_follows_keys_and_indexes_up_to_a_redacted_value() {
        let payload = json!({"Lines": [{"Sku": "a"}, {"Sku": "b"}], "Card": REDACTED, "Total": 3});
        let at = |path: &str| value_at(&payload, &parse_path(path).unwrap()).cloned();

        assert_eq!(at("Lines[0].Sku"), Some(json!("a")));
        assert_eq!(at("Lines[-1].Sku"), Some(json!("b")));
        assert_eq!(at("Card.Number"), Some(json!(REDACTED)));
        for absent in ["Lines[2]", "Lines[-3]", "Lines.Sku", "Total.Net", "total"] {
            assert_eq!(at(absent), None, "{absent}");
        }
    }
}
