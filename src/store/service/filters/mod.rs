//! Binds filters to SQL.
//!
//! The filter on dead letters is defined once, in `passing.sql`, and the one on work rows in
//! `passing_work_rows.sql`. Other statements begin with them, so lists, counts and changes see the
//! same rows.

pub mod names;
pub mod row_verdicts;
pub mod verdict_filter;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sqlx::types::Json;

use self::verdict_filter::AdmittedRows;
use super::partial_reads::{self, TablePart};
use crate::base::glob::Glob;
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::domain::attempt_limit::PoisonThreshold;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::exclusion::Exclusions;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::status::RecoveryStatus;
use crate::domain::status_filter::StatusFilter;
use crate::error::Result;
use crate::store::postgres::depth::ScanCutoff;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

/// The facts about the service that are needed to evaluate a dead letter filter.
#[derive(Clone, Copy, Debug)]
pub(in crate::store) struct FilterContext {
    /// The server's clock.
    now: Instant,
    cutoff: Option<ScanCutoff>,
}

impl FilterContext {
    pub(in crate::store) fn from_tx(tx: &ReadTx<'_>) -> Self {
        Self {
            now: tx.now(),
            cutoff: partial_reads::scan_cutoff(tx, TablePart::DeadLetters),
        }
    }
}

/// Fails if the role can't read what the filter depends on, because nothing would seem to match.
pub fn require_evaluable(tx: &ReadTx<'_>, filter: &DeadLetterFilter) -> Result<()> {
    let capabilities = tx.capabilities();
    if !capabilities.rules.follows_message && filter.statuses.contains(&StatusFilter::SentDamaged) {
        capabilities.forbid_hidden_audit_log()?;
    }
    Ok(())
}

/// Binds the filter to a statement on dead letters. `admitted` is the result of the conditions that
/// SQL cannot evaluate.
pub(in crate::store) fn bind_dead_letter_filter(
    query: Query,
    filter: &DeadLetterFilter,
    admitted: &AdmittedRows,
    context: FilterContext,
) -> Statement {
    let tables = filter.tables.iter().map(|table| table.wh_name()).collect();
    let selected = || filter.statuses.iter().copied();
    let names = selected().map(StatusFilter::name).collect();
    let statuses = selected().flat_map(StatusFilter::statuses);
    let statuses = statuses.map(DeadLetterStatus::name).collect();
    let recovery_statuses = selected().filter_map(StatusFilter::recovery_status);
    let recovery_statuses = recovery_statuses.map(RecoveryStatus::as_i32).collect();

    let statement = bind_message_filter(query, &filter.messages, context.now, context.cutoff)
        .param("tables", non_empty(tables))
        .param("status_names", non_empty(names))
        .param("statuses", non_empty(statuses))
        .param("recovery_statuses", non_empty(recovery_statuses))
        .param("generations", non_empty(filter.generations.clone()))
        .param("admitted_ids", admitted.dead_letter_ids());
    bind_exclusions(statement, &filter.messages.exclusions)
}

/// Like [`bind_dead_letter_filter`], with a filter that every dead letter passes.
pub(super) fn bind_empty_filter(query: Query, tx: &ReadTx<'_>) -> Statement {
    bind_dead_letter_filter(
        query,
        &DeadLetterFilter::default(),
        &AdmittedRows::ANY,
        FilterContext::from_tx(tx),
    )
}

/// Like [`bind_dead_letter_filter`], for work rows. `now` is the server's clock.
pub(in crate::store) fn bind_work_filter(
    query: Query,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    now: Instant,
) -> Statement {
    bind_work_filter_with_cutoff(query, filter, admitted, now, None)
}

/// Like [`bind_work_filter`], but the scan of the outbox stops at `cutoff`.
pub(super) fn bind_work_filter_with_cutoff(
    query: Query,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    now: Instant,
    cutoff: Option<ScanCutoff>,
) -> Statement {
    let tables = filter.tables.iter().map(|table| table.wh_name()).collect();

    let statement = bind_message_filter(query, &filter.messages, now, cutoff)
        .param("tables", non_empty(tables))
        .param("handler_patterns", like_patterns(&filter.handlers))
        .param("failed_only", filter.failed_only)
        .param("has_failed", filter.has_failed)
        .param(
            "poison_tries",
            filter.poison_threshold.map(PoisonThreshold::to_vec),
        )
        .param("suspects", non_empty(filter.crash_suspects.clone()))
        .param("admitted_keys", admitted.work_row_keys());
    bind_exclusions(statement, &filter.messages.exclusions)
}

/// Binds the exclusions that SQL can evaluate.
fn bind_exclusions(statement: Statement, exclusions: &Exclusions) -> Statement {
    let types = exclusions.types().flat_map(Glob::with_qualified_variants);
    let tenants = exclusions.tenants().map(str::to_owned);

    statement
        .param(
            "excluded_type_patterns",
            like_patterns(&Vec::from_iter(types)),
        )
        .param("excluded_tenants", non_empty(tenants.collect()))
        .param("exclude_unknown", exclusions.covers_unknown)
}

/// Binds the conditions that dead letters and work rows have in common.
fn bind_message_filter(
    query: Query,
    filter: &MessageFilter,
    now: Instant,
    cutoff: Option<ScanCutoff>,
) -> Statement {
    let reasons = filter
        .failure_reasons
        .iter()
        .map(|reason| reason.as_i32())
        .collect();
    let error_patterns = filter
        .error_contains
        .iter()
        .map(|text| substring_pattern(text))
        .collect();

    statement(query)
        .with_scan_cutoff(cutoff)
        .param("failure_reasons", non_empty(reasons))
        .param("type_patterns", like_patterns(&filter.message_types))
        .param("destination_patterns", like_patterns(&filter.destinations))
        .param("projection_patterns", like_patterns(&filter.perspectives))
        .param("streams", non_empty(filter.stream_ids.clone()))
        .param("error_patterns", non_empty(error_patterns))
        .param("error_regexes", non_empty(filter.error_matches.clone()))
        .param("min_attempts", filter.attempts.min)
        .param("max_attempts", filter.attempts.max)
        .param("never_attempted", filter.never_attempted)
        .param(
            "older_than",
            filter.older_than.as_ref().map(|bound| bound.resolve(now)),
        )
        .param(
            "newer_than",
            filter.newer_than.as_ref().map(|bound| bound.resolve(now)),
        )
        .param("wanted_values", where_clauses_to_json(&filter.conditions))
}

/// Turns an empty list into `None`, which means no condition.
pub(in crate::store) fn non_empty<T>(values: Vec<T>) -> Option<Vec<T>> {
    if values.is_empty() {
        None
    } else {
        Some(values)
    }
}

fn like_patterns(globs: &[Glob]) -> Option<Vec<String>> {
    non_empty(globs.iter().map(Glob::to_like).collect())
}

/// Builds a LIKE pattern that matches `text` anywhere.
pub(super) fn substring_pattern(text: &str) -> String {
    let escaped = text
        .replace('\\', "\\\\")
        .replace('%', "\\%")
        .replace('_', "\\_");
    format!("%{escaped}%")
}

/// Converts the conditions of `--where` to the input of `jsonb_to_recordset`. The values of one path
/// are alternatives.
pub(in crate::store) fn where_clauses_to_json(clauses: &[WhereClause]) -> Option<Json<Value>> {
    let mut by_path: BTreeMap<Vec<&str>, Vec<&str>> = BTreeMap::new();
    for clause in clauses {
        let alternatives = by_path.entry(clause.stored_path()).or_default();
        alternatives.push(&clause.value);
    }

    let to_json = |(path, alternatives)| json!({"path": path, "alternatives": alternatives});
    let clauses = Vec::from_iter(by_path.into_iter().map(to_json));
    non_empty(clauses).map(|clauses| Json(Value::Array(clauses)))
}
