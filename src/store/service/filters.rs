//! Binds filters to SQL.
//!
//! Each table's filter is defined once, in a `passing*.sql` file that is prepended to other statements, so lists,
//! counts and changes see the same rows.

use serde_json::{Value, json};
use sqlx::types::Json;

use super::judged::Admitted;
use super::parts::{self, Part};
use crate::domain::dead_letter::RecoveryRules;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::status::RecoveryStatus;
use crate::domain::tools::glob::Glob;
use crate::domain::tools::instant::Instant;
use crate::domain::tools::json_path::WhereClause;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::depth::Cut;
use crate::store::postgres::read::{ReadTx, Statement, statement_up_to};

/// Builds a statement on the filtered dead letters from one or more files. Its own parameters start at $18.
macro_rules! on_dead_letters {
    ($($file:literal),+) => {
        concat!(sql!("service/dead_letters/passing.sql"), $(sql!($file)),+)
    };
}

/// Builds a statement on `outbox_rows`, which presents any outbox in the newest shape.
macro_rules! on_outbox {
    ($($part:expr),+) => {
        concat!("WITH ", sql!("service/shapes/outbox.sql"), $($part),+)
    };
}

/// Like [`on_outbox`], for `perspective_rows`.
macro_rules! on_perspective {
    ($($part:expr),+) => {
        concat!("WITH ", sql!("service/shapes/perspective.sql"), $($part),+)
    };
}

/// Like [`on_inbox`], with `outbox_rows` and `perspective_rows` as well.
macro_rules! on_work_tables {
    ($split:expr, $($part:expr),+) => {
        $crate::store::service::filters::on_inbox!(
            $split, ",", sql!("service/shapes/outbox.sql"), ",", sql!("service/shapes/perspective.sql"), $($part),+
        )
    };
}

/// Builds a statement on `inbox_rows` and `inbox_states`, which present any inbox in the newest shape.
///
/// `$split` says whether inbox state has its own table. A statement with its own CTEs starts with a comma instead of
/// `WITH`.
macro_rules! on_inbox {
    ($split:expr, $($part:expr),+) => {
        match $split {
            true => concat!(sql!("service/shapes/inbox_parted.sql"), $($part),+),
            false => concat!(sql!("service/shapes/inbox_whole.sql"), $($part),+),
        }
    };
}

/// Like [`on_inbox`], for `events`: the stored events with their bodies. `$apart` says whether bodies have their own
/// table.
macro_rules! on_events {
    ($apart:expr, $($part:expr),+) => {
        match $apart {
            true => concat!(sql!("service/shapes/events_apart.sql"), $($part),+),
            false => concat!(sql!("service/shapes/events_inline.sql"), $($part),+),
        }
    };
}

/// Builds a statement on `wh_dead_letters` that also works without that table. `$kept` says whether it exists.
macro_rules! on_any_dead_letters {
    ($kept:expr, $file:literal) => {
        match $kept {
            true => sql!($file),
            false => concat!(sql!("service/shapes/no_dead_letters.sql"), sql!($file)),
        }
    };
}

/// Builds a statement on the filtered rows of all work tables. Its own parameters start at $18.
///
/// The tables share one statement because each statement costs two round trips. Inbox rows without a state row get a
/// separate branch, so they do not worsen the plan for the rest.
macro_rules! on_work_rows {
    ($capabilities:expr, $file:literal) => {
        on_work_rows!($capabilities, "", $file, "")
    };
    // If `$tried` says that the filter requires tries, no row without state can pass. Its branch is then not even parsed.
    ($capabilities:expr, $file:literal, tried: $tried:expr) => {
        match $tried && $capabilities.split_inbox() && $capabilities.event_bodies() {
            true => on_work_rows!(@ "", $file, ["stateful_inbox"], "events_apart", ""),
            false => on_work_rows!($capabilities, $file),
        }
    };
    // `$around` ends by opening a subquery, which holds the rows of all three tables.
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
            "(WITH ",
            sql!("service/shapes/outbox.sql"),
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
            ",",
            sql!("service/shapes/perspective.sql"),
            sql!("service/work_rows/passing_perspective.sql"),
            sql!($file),
            ")",
            $end
        )
    };
}

pub(in crate::store) use {
    on_any_dead_letters, on_dead_letters, on_events, on_inbox, on_outbox, on_perspective, on_work_rows,
    on_work_tables,
};

/// The facts about the service that are needed to evaluate a dead letter filter.
#[derive(Clone, Copy, Debug)]
pub(in crate::store) struct FilterContext {
    /// The server's clock.
    now: Instant,
    recovery: RecoveryRules,
    cut: Option<Cut>,
}

impl FilterContext {
    pub(in crate::store) fn by(tx: &ReadTx<'_>) -> Self {
        Self { now: tx.now(), recovery: tx.capabilities().recovery(), cut: parts::cut(tx, Part::DeadLetters) }
    }

    /// The number that passing.sql takes for a status.
    fn number(self, status: RecoveryStatus) -> i32 {
        match status {
            RecoveryStatus::UNDECIDED if self.recovery.follows_message => -2,
            status => status.as_i32(),
        }
    }
}

/// Binds the filter to a statement on dead letters. `admitted` is the result of the conditions that SQL cannot
/// evaluate.
pub(in crate::store) fn dead_letters(
    sql: &'static str,
    filter: &DeadLetterFilter,
    admitted: &Admitted,
    seen: FilterContext,
) -> Statement<'static> {
    messages(sql, &filter.messages, seen.now, seen.cut)
        .bind(any(filter.tables.iter().map(|table| table.wh_name()).collect()))
        .bind(any(filter.statuses.iter().map(|status| seen.number(*status)).collect()))
        .bind(any(filter.generations.clone()))
        .bind(admitted.0.clone())
}

/// Like [`dead_letters`], with a filter that every dead letter passes.
pub(super) fn unfiltered(sql: &'static str, tx: &ReadTx<'_>) -> Statement<'static> {
    dead_letters(sql, &DeadLetterFilter::default(), &Admitted::ANY, FilterContext::by(tx))
}

/// Like [`dead_letters`], for work rows. `now` is the server's clock.
pub(in crate::store) fn work_rows(
    sql: &'static str,
    filter: &WorkFilter,
    admitted: &Admitted,
    now: Instant,
) -> Statement<'static> {
    work_rows_up_to(sql, filter, admitted, now, None)
}

/// Like [`work_rows`], but the scan of the outbox stops at `cut`.
pub(super) fn work_rows_up_to(
    sql: &'static str,
    filter: &WorkFilter,
    admitted: &Admitted,
    now: Instant,
    cut: Option<Cut>,
) -> Statement<'static> {
    messages(sql, &filter.messages, now, cut)
        .bind(any(filter.tables.iter().map(|table| table.wh_name()).collect()))
        .bind(likes(&filter.handlers))
        .bind(filter.failed_only)
        .bind(admitted.0.clone())
}

/// A fast path of [`dead_letters`] for an empty filter: one round trip instead of two, and no conditions to plan.
pub(super) fn all_dead_letters(sql: &'static str, filter: &DeadLetterFilter) -> Option<Inline> {
    (!filter.narrows()).then(|| Inline::new(sql).nulls(17))
}

/// Like [`all_dead_letters`], for work rows filtered only by minimum attempts.
pub(super) fn often_tried_work_rows(sql: &'static str, filter: &WorkFilter) -> Option<Inline> {
    let least = filter.least_attempts_alone()?;
    Some(Inline::new(sql).nulls(7).int(least).nulls(9))
}

fn messages(sql: &'static str, filter: &MessageFilter, now: Instant, cut: Option<Cut>) -> Statement<'static> {
    statement_up_to(sql, cut)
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

/// Turns an empty list into `None`, which means no condition.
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
