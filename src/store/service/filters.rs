//! Filters as SQL. What passes one is written down once for each table, in the files `passing*.sql`, which go before the
//! statements on what passes: list, count and change see the same rows.

use serde_json::{Value, json};
use sqlx::types::Json;

use super::judged::Admitted;
use crate::domain::dead_letter::RecoveryRules;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::status::RecoveryStatus;
use crate::domain::tools::glob::Glob;
use crate::domain::tools::instant::Instant;
use crate::domain::tools::json_path::WhereClause;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{ReadTx, Statement, statement};

/// A statement on the dead letters that pass a filter, of one file or several; its own parameters begin with $18.
macro_rules! on_dead_letters {
    ($($file:literal),+) => {
        concat!(sql!("service/dead_letters/passing.sql"), $(sql!($file)),+)
    };
}

/// A statement on `inbox_rows` and `inbox_states`: the inbox in the shape of the newest schemas, made of what this one has.
/// `$split`: the state of inbox rows is a table of its own. A statement that begins with a `WITH` of its own goes on with a
/// comma instead.
macro_rules! on_inbox {
    ($split:expr, $($part:expr),+) => {
        match $split {
            true => concat!(sql!("service/shapes/inbox_parted.sql"), $($part),+),
            false => concat!(sql!("service/shapes/inbox_whole.sql"), $($part),+),
        }
    };
}

/// A statement on `events`: the stored events with their bodies, as [`on_inbox`]. `$apart`: the bodies are a table of their own.
macro_rules! on_events {
    ($apart:expr, $($part:expr),+) => {
        match $apart {
            true => concat!(sql!("service/shapes/events_apart.sql"), $($part),+),
            false => concat!(sql!("service/shapes/events_inline.sql"), $($part),+),
        }
    };
}

/// A statement on `wh_dead_letters` that also serves services without them: `$kept` is whether this one keeps any.
macro_rules! on_any_dead_letters {
    ($kept:expr, $file:literal) => {
        match $kept {
            true => sql!($file),
            false => concat!(sql!("service/shapes/no_dead_letters.sql"), sql!($file)),
        }
    };
}

/// A statement on the work rows that pass a filter, one table after the other, as one statement, for each costs two
/// round trips; its own parameters begin with $18. Inbox rows that lack their state row come apart, so that the plan for all
/// others stays as good.
macro_rules! on_work_rows {
    ($capabilities:expr, $file:literal) => {
        on_work_rows!($capabilities, "", $file, "")
    };
    // The rows of all three are what `$around` ends with.
    ($capabilities:expr, around $around:literal, $file:literal) => {
        on_work_rows!($capabilities, sql!($around), $file, ") AS c")
    };
    ($capabilities:expr, $begin:expr, $file:literal, $end:literal) => {
        match ($capabilities.split_inbox(), $capabilities.event_bodies()) {
            (false, false) => on_work_rows!(@ $begin, $file, ["inbox_whole"], "events_inline", $end),
            (false, true) => on_work_rows!(@ $begin, $file, ["inbox_whole"], "events_apart", $end),
            (true, false) => {
                on_work_rows!(@ $begin, $file, ["stateful_inbox", "stateless_inbox"], "events_inline", $end)
            }
            (true, true) => {
                on_work_rows!(@ $begin, $file, ["stateful_inbox", "stateless_inbox"], "events_apart", $end)
            }
        }
    };
    (@ $begin:expr, $file:literal, [$($inbox:literal),+], $events:literal, $end:literal) => {
        concat!(
            $begin,
            "(",
            sql!("service/work_rows/passing_outbox.sql"),
            sql!($file),
            $(
                ") UNION ALL (",
                include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/src/store/service/shapes/", $inbox, ".sql")),
                sql!("service/work_rows/passing_inbox.sql"),
                sql!($file),
            )+
            ") UNION ALL (",
            include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/src/store/service/shapes/", $events, ".sql")),
            sql!("service/work_rows/passing_perspective.sql"),
            sql!($file),
            ")",
            $end
        )
    };
}

pub(in crate::store) use {on_any_dead_letters, on_dead_letters, on_events, on_inbox, on_work_rows};

/// What a filter on dead letters goes by besides what it asks.
#[derive(Clone, Copy, Debug)]
pub(in crate::store) struct Seen {
    /// The server's clock.
    now: Instant,
    recovery: RecoveryRules,
}

impl Seen {
    pub(in crate::store) fn by(tx: &ReadTx<'_>) -> Self {
        Self { now: tx.now(), recovery: tx.capabilities().recovery() }
    }

    /// The number that passing.sql takes for a status.
    fn number(self, status: RecoveryStatus) -> i32 {
        match status {
            RecoveryStatus::UNDECIDED if self.recovery.follows_message => -2,
            status => status.as_i32(),
        }
    }
}

/// A statement on dead letters with the conditions of the filter. `admitted`: what it comes to where only the program
/// can judge.
pub(in crate::store) fn dead_letters(
    sql: &'static str,
    filter: &DeadLetterFilter,
    admitted: &Admitted,
    seen: Seen,
) -> Statement<'static> {
    messages(sql, &filter.messages, seen.now)
        .bind(any(filter.tables.iter().map(|table| table.wh_name()).collect()))
        .bind(any(filter.statuses.iter().map(|status| seen.number(*status)).collect()))
        .bind(any(filter.generations.clone()))
        .bind(admitted.0.clone())
}

/// A statement on work rows with the conditions of the filter; see [`dead_letters`]. `now`: the server's clock.
pub(in crate::store) fn work_rows(
    sql: &'static str,
    filter: &WorkFilter,
    admitted: &Admitted,
    now: Instant,
) -> Statement<'static> {
    messages(sql, &filter.messages, now)
        .bind(any(filter.tables.iter().map(|table| table.wh_name()).collect()))
        .bind(likes(&filter.handlers))
        .bind(filter.failed_only)
        .bind(admitted.0.clone())
}

/// As [`dead_letters`], where nothing is asked of them: one round trip instead of two, and no condition to be planned.
pub(super) fn all_dead_letters(sql: &'static str, filter: &DeadLetterFilter) -> Option<Inline> {
    (!filter.narrows()).then(|| Inline::new(sql).nulls(17))
}

/// As [`all_dead_letters`], where nothing is asked of the rows but how often they were tried at least.
pub(super) fn often_tried_work_rows(sql: &'static str, filter: &WorkFilter) -> Option<Inline> {
    let least = filter.least_attempts_alone()?;
    Some(Inline::new(sql).nulls(7).int(least).nulls(9))
}

fn messages(sql: &'static str, filter: &MessageFilter, now: Instant) -> Statement<'static> {
    statement(sql)
        .bind(any(filter.failure_reasons.iter().map(|reason| reason.as_i32()).collect()))
        .bind(likes(&filter.message_types))
        .bind(likes(&filter.destinations))
        .bind(likes(&filter.perspectives))
        .bind(any(filter.stream_ids.clone()))
        .bind(any(filter.error_contains.iter().map(|text| contains(text)).collect()))
        .bind(any(filter.error_matches.clone()))
        .bind(filter.attempts.least)
        .bind(filter.attempts.most)
        .bind(filter.never_attempted)
        .bind(filter.older_than.as_ref().map(|bound| bound.fix(now)))
        .bind(filter.newer_than.as_ref().map(|bound| bound.fix(now)))
        .bind(conditions(&filter.conditions))
}

/// No condition when there is nothing to choose from.
pub(in crate::store) fn any<T>(values: Vec<T>) -> Option<Vec<T>> {
    (!values.is_empty()).then_some(values)
}

fn likes(globs: &[Glob]) -> Option<Vec<String>> {
    any(globs.iter().map(Glob::to_like).collect())
}

/// A pattern for ILIKE that finds the text anywhere.
fn contains(text: &str) -> String {
    format!("%{}%", text.replace('\\', "\\\\").replace('%', "\\%").replace('_', "\\_"))
}

/// The conditions of `--where` for `jsonb_to_recordset`.
pub(in crate::store) fn conditions(clauses: &[WhereClause]) -> Option<Json<Value>> {
    let clauses: Vec<Value> =
        clauses.iter().map(|clause| json!({"path": clause.stored_path(), "value": clause.value})).collect();
    any(clauses).map(|clauses| Json(Value::Array(clauses)))
}
