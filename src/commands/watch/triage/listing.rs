//! Turns the JSON reports of the list commands into rows.

use serde_json::Value;

use super::row::{DeadLetterGroupTarget, KeyTarget, RowDetails, TriageRow};
use crate::base::instant::Instant;
use crate::base::time_input::parse_time;
use crate::invocation::suggest::quote;
use crate::output::format::short_type;
use crate::reporting::error_cells::short_headline;

/// The maximum number of rows in one list. Longer lists are better handled on the command line.
const MAX_ROWS: u32 = 200;

const NEEDS_DECISION: &str = "needs-decision";
/// The status and filter that select the dead letters with a transient error.
const TRANSIENT_STATUS: &str = "undecided";
const TRANSIENT_CONDITION: &str = "--verdict retry";

/// A list command whose report supplies the rows of a section.
#[derive(Clone, Debug, PartialEq)]
pub enum Listing {
    Streams {
        stuck: bool,
    },
    /// The messages in the stream of this message.
    Stream(String),
    /// The errors of the dead letters with this status.
    ErrorGroups(&'static str),
    /// The dead letters that pass this filter.
    DeadLetters(String),
    FailingMessages,
    FailedCompensations,
    StuckSagas,
    LibrarySagas,
    Findings,
}

impl Listing {
    /// Returns the listing of the items that a health check counts, if there is one.
    pub fn for_check(check: &str) -> Option<Self> {
        Some(match check {
            "blocked-streams" => Self::Streams { stuck: true },
            "dead-letters" => Self::ErrorGroups(NEEDS_DECISION),
            "poison" => Self::FailingMessages,
            "compensation-failed" => Self::FailedCompensations,
            "stuck-sagas" => Self::StuckSagas,
            "library-sagas" => Self::LibrarySagas,
            "invariants" => Self::Findings,
            _ => return None,
        })
    }

    pub fn command(&self) -> String {
        let list = match self {
            Self::Streams { stuck: true } => "stream blocked --stalled".to_owned(),
            Self::Streams { stuck: false } => "stream blocked".to_owned(),
            Self::Stream(message) => format!("stream show {message}"),
            Self::ErrorGroups(status) => format!("dlq groups --status {status}"),
            Self::DeadLetters(filter) => format!("dlq list {filter}"),
            Self::FailingMessages => "poison list".to_owned(),
            Self::FailedCompensations => "saga list --standing compensation-failed".to_owned(),
            Self::StuckSagas => "saga stuck --source configured".to_owned(),
            Self::LibrarySagas => "saga stuck --source library".to_owned(),
            Self::Findings => "finding list --state open".to_owned(),
        };

        format!("{list} --limit {MAX_ROWS}")
    }

    /// The columns to request, for reports whose other columns would cost extra queries.
    pub fn columns(&self) -> Option<&'static str> {
        match self {
            Self::Streams { .. } => {
                Some("message_id,table,message_type,perspective_name,cause,followers,since,error")
            }
            Self::DeadLetters(_) => Some(
                "dead_letter_id,table,message_type,perspective_name,error,dead_lettered_at,next",
            ),
            Self::FailingMessages => Some(
                "message_id,table,message_type,perspective_name,error,attempts,failures,created_at",
            ),
            _ => None,
        }
    }

    /// The command that counts the dead letters with a transient error, if this listing starts with
    /// a row for replaying them.
    pub fn transient_command(&self) -> Option<String> {
        (*self == Self::ErrorGroups(NEEDS_DECISION))
            .then(|| format!("dlq groups --status {TRANSIENT_STATUS} {TRANSIENT_CONDITION}"))
    }

    /// Converts this listing's JSON report to rows. `read_at` is the server's time of the report.
    pub fn parse_rows(&self, report: &Value, read_at: Instant) -> Vec<TriageRow> {
        let data = report["data"].as_array().map_or(&[][..], Vec::as_slice);
        let mut rows: Vec<TriageRow> = data
            .iter()
            .map(|row| self.parse_row(JsonFields(row), read_at))
            .collect();

        if report["page"]["next"].is_string()
            || report["summary"]["groups"].as_u64() > Some(data.len() as u64)
        {
            rows.push(note_row(format!("Only the first {MAX_ROWS} are listed.")));
        }
        rows
    }

    fn parse_row(&self, row: JsonFields<'_>, read_at: Instant) -> TriageRow {
        match self {
            Self::Streams { .. } => blocked_stream_row(row),
            Self::Stream(_) => stream_entry_row(row),
            Self::ErrorGroups(status) => error_group_row(row, status, read_at),
            Self::DeadLetters(_) => TriageRow {
                at: row.time("dead_lettered_at"),
                wide_facts: row.text("next").to_owned(),
                ..dead_letter_row(row)
            },
            Self::FailingMessages => failing_message_row(row),
            Self::FailedCompensations | Self::StuckSagas => {
                let compensation_failed = *self == Self::FailedCompensations;
                saga_row(row, compensation_failed)
            }
            // Library sagas can't be repaired, so no key acts on them.
            Self::LibrarySagas => {
                let compensation_failed = false;
                TriageRow {
                    facts: row.text("progress").to_owned(),
                    target: KeyTarget::Nothing,
                    ..saga_row(row, compensation_failed)
                }
            }
            Self::Findings => finding_row(row),
        }
    }
}

/// Converts the report of [`Listing::transient_command`] to a row. Returns `None` if it is empty.
pub fn transient_row(report: &Value, read_at: Instant) -> Option<TriageRow> {
    let count = report["summary"]["total"]
        .as_u64()
        .filter(|count| *count > 0)?;
    let errors = report["data"].as_array().into_iter().flatten();
    let errors = errors.map(|row| {
        format!(
            "{:>4}  {}",
            row["count"],
            JsonFields(row).error().unwrap_or_default()
        )
    });

    let introduction = "These errors look transient, so a replay may succeed once the outage is \
                        over. The count includes dead letters that the service would retry later.";
    Some(TriageRow {
        text: format!("After an outage: replay {count} with a transient error"),
        details: RowDetails::Text(
            [introduction.to_owned()]
                .into_iter()
                .chain(errors)
                .collect(),
        ),
        ..group_row(DeadLetterGroupTarget {
            status: TRANSIENT_STATUS,
            condition: TRANSIENT_CONDITION.to_owned(),
            count,
            counted_at: read_at,
        })
    })
}

/// Creates an informational row that no key acts on.
pub fn note_row(text: String) -> TriageRow {
    TriageRow {
        id: "note".to_owned(),
        details: RowDetails::Text(vec![text.clone()]),
        text,
        ..TriageRow::default()
    }
}

fn blocked_stream_row(row: JsonFields<'_>) -> TriageRow {
    let followers = row.0["followers"].as_i64();
    TriageRow {
        text: format!("{}: {}", row.name(), row.text("cause").replace('-', " ")),
        facts: followers
            .map(|count| format!("{count} waiting"))
            .unwrap_or_default(),
        at: row.time("since"),
        opens: Some(Listing::Stream(row.text("message_id").to_owned())),
        ..message_row(row)
    }
}

fn stream_entry_row(row: JsonFields<'_>) -> TriageRow {
    let mut entry = if row.0["dead_letter_id"].is_string() {
        dead_letter_row(row)
    } else {
        message_row(row)
    };
    entry.facts = row.text("state").replace('-', " ");
    entry.at = row.time("at");
    if row.text("state") == "done" {
        entry.target = KeyTarget::Nothing;
    }
    entry
}

fn error_group_row(row: JsonFields<'_>, status: &'static str, read_at: Instant) -> TriageRow {
    let signature = row.0["signature"].as_str().unwrap_or("none");
    let count = row.0["count"].as_u64().unwrap_or_default();
    let facts = if row.0["new"] == true { "new" } else { "" };
    TriageRow {
        text: format!(
            "{count:>2}  {}",
            row.error().as_deref().unwrap_or("no error text")
        ),
        facts: facts.to_owned(),
        wide_facts: format!("{}  {signature}", row.text("verdict")),
        at: row.time("last_seen"),
        details: RowDetails::Report(format!("dlq show {}", row.text("sample_id"))),
        ..group_row(DeadLetterGroupTarget {
            status,
            condition: format!("--signature {signature}"),
            count,
            counted_at: read_at,
        })
    }
}

fn failing_message_row(row: JsonFields<'_>) -> TriageRow {
    let attempts = row.0["failures"].as_i64().or(row.0["attempts"].as_i64());
    TriageRow {
        facts: format!("{} attempts", attempts.unwrap_or_default()),
        at: row.time("created_at"),
        ..message_row(row)
    }
}

fn finding_row(row: JsonFields<'_>) -> TriageRow {
    let id = row.text("finding_id");
    TriageRow {
        id: id.to_owned(),
        text: format!("{}: {}", row.text("invariant"), row.text("key")),
        facts: row.text("severity").to_owned(),
        at: row.time("first_seen_at"),
        target: KeyTarget::Finding(id.to_owned()),
        details: RowDetails::Report(format!("finding show {id}")),
        ..TriageRow::default()
    }
}

fn group_row(group: DeadLetterGroupTarget) -> TriageRow {
    TriageRow {
        id: group.condition.clone(),
        opens: Some(Listing::DeadLetters(format!(
            "--status {} {}",
            group.status, group.condition
        ))),
        target: KeyTarget::Group(group),
        ..TriageRow::default()
    }
}

fn message_row(row: JsonFields<'_>) -> TriageRow {
    let id = row.text("message_id").to_owned();
    let table = row.text("table").to_owned();
    TriageRow {
        id: format!("{table} {id}"),
        text: row.summary(),
        wide_facts: format!("{table}  {id}"),
        details: RowDetails::Diagnosis(format!("stream blocked {id} --table {table}")),
        target: KeyTarget::Message { id, table },
        ..TriageRow::default()
    }
}

fn dead_letter_row(row: JsonFields<'_>) -> TriageRow {
    let id = row.text("dead_letter_id").to_owned();
    TriageRow {
        id: id.clone(),
        text: row.summary(),
        details: RowDetails::Report(format!("dlq show {id}")),
        target: KeyTarget::DeadLetter(id),
        ..TriageRow::default()
    }
}

fn saga_row(row: JsonFields<'_>, compensation_failed: bool) -> TriageRow {
    let name = row.text("saga").to_owned();
    let id = row.text("saga_id").to_owned();
    TriageRow {
        id: format!("{name} {id}"),
        text: format!("{name} {}  {id}", row.text("state")),
        facts: format!("{} {}", row.text("amount"), row.text("currency"))
            .trim()
            .to_owned(),
        at: row.time("updated_at"),
        details: RowDetails::Report(format!("saga show {} --saga {}", quote(&id), quote(&name))),
        target: KeyTarget::Saga {
            name,
            id,
            compensation_failed,
        },
        ..TriageRow::default()
    }
}

/// Accessors for one row of a JSON report. Missing text fields read as empty.
#[derive(Clone, Copy)]
struct JsonFields<'r>(&'r Value);

impl<'r> JsonFields<'r> {
    fn text(self, key: &str) -> &'r str {
        self.0[key].as_str().unwrap_or_default()
    }

    fn time(self, key: &str) -> Option<Instant> {
        parse_time(self.0[key].as_str()?, Instant::Infinity).ok()
    }

    /// The short name of the row's projection, or else of its message type.
    fn name(self) -> &'r str {
        short_type(
            self.0["perspective_name"]
                .as_str()
                .unwrap_or(self.text("message_type")),
        )
    }

    fn error(self) -> Option<String> {
        // The `error` of a group is masked.
        let error = self.0["headline"].as_str().unwrap_or(self.text("error"));
        Some(short_headline(error)).filter(|error| !error.is_empty())
    }

    fn summary(self) -> String {
        match self.error() {
            Some(error) => format!("{}: {error}", self.name()),
            None => self.name().to_owned(),
        }
    }
}
