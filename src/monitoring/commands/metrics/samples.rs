//! Converts one service's data to Prometheus samples.

use std::collections::BTreeMap;

use super::{ServiceMetrics, TypeCounts};
use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::check::CheckState;
use crate::domain::failure_reason::FailureReason;
use crate::domain::operation::OperationState;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::monitoring::health::CheckResult;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::output::format::Exposition;
use crate::store::operator::activity::OperationCount;
use crate::store::operator::findings::LastCheck;

/// The label value that groups everything without a label of its own.
pub(super) const OTHER_LABEL: &str = "other";

static ENDED_STATES: [OperationState; 4] = [
    OperationState::Settled,
    OperationState::Refused,
    OperationState::Failed,
    OperationState::Cancelled,
];

const ITEM_RESULTS: [&str; 3] = ["done", "skipped", "failed"];

const RECOVERY_STATUSES: [RecoveryStatus; 5] = [
    RecoveryStatus::PENDING,
    RecoveryStatus::RECOVERING,
    RecoveryStatus::HELD,
    RecoveryStatus::RECOVERED,
    RecoveryStatus::GIVEN_UP,
];

const WORK_STATES: [(WorkState, &str); 6] = [
    (WorkState::Waiting, "waiting"),
    (WorkState::Leased, "leased"),
    (WorkState::Retrying, "retrying"),
    (WorkState::Scheduled, "scheduled"),
    (WorkState::Parked, "parked"),
    (WorkState::Coalescing, "coalescing"),
];

/// The name and value of a label.
type MetricLabel<'a> = (&'static str, &'a str);

impl ServiceMetrics {
    pub(super) fn expose(&self, out: &mut Exposition, partial_view: bool) {
        let vitals = &self.vitals;
        let service = ("service", vitals.service.as_str());

        if let Some(micros) = vitals.now.unix_micros() {
            out.add(
                "whizbang_collected_timestamp_seconds",
                &[service],
                whole_seconds(micros),
            );
        }
        for table in WorkTable::ALL {
            expose_table(out, service, vitals, table);
        }
        for result in &vitals.check_results {
            expose_check(out, service, result);
        }
        if partial_view || !vitals.partial_tables.is_empty() {
            out.add_count("whizbang_partial", &[service], 1);
        }

        expose_dead_letters(out, service, vitals);
        if let Some(types) = &self.types {
            expose_types(out, service, types);
        }
        if let Some((live, gone)) = vitals.instance_counts() {
            // The alert for a service without instances has to agree with the check.
            let dead = vitals.count_probably_dead();
            for (state, count) in [("live", live - dead), ("gone", gone + dead)] {
                out.add_count("whizbang_instances", &[service, ("state", state)], count);
            }
        }
        expose_invariants(out, service, &self.checks);
        if let Some(operations) = &self.operations {
            expose_operations(out, service, operations);
        }
    }
}

fn expose_table(
    out: &mut Exposition,
    service: MetricLabel<'_>,
    vitals: &ServiceVitals,
    table: WorkTable,
) {
    let table_label = ("table", table.name());
    let labels = [service, table_label];

    if let Some(states) = vitals.table_counts(table) {
        for (state, name) in WORK_STATES {
            // Only the outbox has rows that wait for the coalesce worker.
            if state != WorkState::Coalescing || table == WorkTable::Outbox {
                let labels = [service, table_label, ("state", name)];
                let rows = vitals.row_count(table, state).unwrap_or_default();
                out.add_count("whizbang_work_rows", &labels, rows);
            }
        }

        out.add_count("whizbang_failed_work_rows", &labels, states.failed);
        out.add_count("whizbang_poison_candidates", &labels, states.poison);
        if let Some(age) = age_seconds(vitals.now, vitals.oldest_waiting(table)) {
            out.add("whizbang_oldest_waiting_row_age_seconds", &labels, age);
        }
        if let Some(age) = age_seconds(vitals.now, vitals.oldest_due(table)) {
            out.add("whizbang_oldest_due_row_age_seconds", &labels, age);
        }
    }

    // Omit counts that are incomplete.
    if let Some(streams) = &vitals.streams
        && let Some(survey) = streams.surveys.get(&table)
        && !survey.is_incomplete
    {
        if table != WorkTable::Inbox {
            out.add_count("whizbang_blocked_streams", &labels, survey.blocked);
        }
        out.add_count("whizbang_stalled_streams", &labels, survey.stalled);
    }
}

fn expose_check(out: &mut Exposition, service: MetricLabel<'_>, result: &CheckResult) {
    let check = ("check", result.name.into_str());
    let state = match result.state {
        CheckState::Ok => 0,
        CheckState::Warning => 1,
        CheckState::Critical => 2,
        CheckState::Unknown => 3,
    };
    let acknowledged = result.acknowledgement.is_some().into();
    out.add_count("whizbang_check_state", &[service, check], state);
    out.add_count(
        "whizbang_check_acknowledged",
        &[service, check],
        acknowledged,
    );

    if result.is_partial {
        return;
    }
    for measurement in &result.measurements {
        if let Some(value) = measurement.value.number() {
            let labels = [service, check, ("measure", measurement.label.as_str())];
            out.add("whizbang_check_value", &labels, value);
        }
    }
}

fn expose_dead_letters(out: &mut Exposition, service: MetricLabel<'_>, vitals: &ServiceVitals) {
    let Some(totals) = &vitals.dead_letters else {
        return;
    };

    for status in RECOVERY_STATUSES {
        let count = totals.count_with_recovery_status(status);
        let labels = [service, ("status", &status.to_string())];
        out.add_count("whizbang_dead_letters", &labels, count);
    }

    for (reason, count) in count_by_reason_label(&totals.unrecovered_by_reason()) {
        let labels = [service, ("reason", reason.as_str())];
        out.add_count(
            "whizbang_unrecovered_dead_letters_by_reason",
            &labels,
            count,
        );
    }
}

fn expose_types(out: &mut Exposition, service: MetricLabel<'_>, types: &TypeCounts) {
    let metric = "whizbang_unrecovered_dead_letters_by_type_name";
    let mut other_count = types.total;
    for (name, count) in &types.top {
        out.add_count(metric, &[service, ("type", name)], *count);
        other_count -= count;
    }
    out.add_count(metric, &[service, ("type", OTHER_LABEL)], other_count);
}

fn expose_invariants(out: &mut Exposition, service: MetricLabel<'_>, checks: &[LastCheck]) {
    let times = checks
        .iter()
        .filter_map(|check| check.checked_at.unix_micros());
    let Some(latest) = times.max() else {
        return;
    };

    let open_count: i64 = checks.iter().map(|check| check.open).sum();
    let critical_count: i64 = checks.iter().map(|check| check.critical).sum();
    for (severity, count) in [
        ("critical", critical_count),
        ("warning", open_count - critical_count),
    ] {
        out.add_count(
            "whizbang_open_findings",
            &[service, ("severity", severity)],
            count,
        );
    }
    out.add(
        "whizbang_invariants_checked_timestamp_seconds",
        &[service],
        whole_seconds(latest),
    );
}

fn whole_seconds(micros: i64) -> f64 {
    micros.div_euclid(1_000_000) as f64
}

/// Returns the age of the oldest waiting row: 0 if there is none, `None` if its time is -infinity.
fn age_seconds(now: Instant, oldest: Option<Instant>) -> Option<f64> {
    match oldest {
        None => Some(0.0),
        Some(oldest) if oldest >= now => Some(0.0),
        Some(oldest) => now.since(oldest).map(|age| age.as_secs_f64()),
    }
}

/// Counts by reason, merging unknown reasons into one label to bound the label's cardinality.
fn count_by_reason_label(reasons: &[(FailureReason, i64)]) -> BTreeMap<String, i64> {
    let mut counts = BTreeMap::new();
    for (reason, count) in reasons {
        let name = reason.to_string();
        let is_known = FailureReason::names().any(|known| known == name);
        let label = if is_known {
            name
        } else {
            OTHER_LABEL.to_owned()
        };
        *counts.entry(label).or_default() += count;
    }
    counts
}

fn expose_operations(
    out: &mut Exposition,
    service: MetricLabel<'_>,
    operations: &[OperationCount],
) {
    let actions = ChangeAction::ALL.iter().map(|action| action.name());
    let mut open_count = 0;
    let mut ended: BTreeMap<(&str, &str), i64> = BTreeMap::new();
    let mut items: BTreeMap<(&str, &str), i64> = BTreeMap::new();

    // Initialize every series to 0, because Prometheus sees no increase in a counter that first
    // appears with a higher value.
    for action in actions.chain([OTHER_LABEL]) {
        ended.extend(ENDED_STATES.iter().map(|state| ((action, state.name()), 0)));
        items.extend(ITEM_RESULTS.map(|result| ((action, result), 0)));
    }

    for group in operations {
        if !ENDED_STATES.contains(&group.state) {
            open_count += group.operations;
            continue;
        }

        let action = group.action.known().map_or(OTHER_LABEL, ChangeAction::name);
        *ended.entry((action, group.state.name())).or_default() += group.operations;
        let counts = [group.done, group.skipped, group.failed];
        for (result, count) in ITEM_RESULTS.into_iter().zip(counts) {
            *items.entry((action, result)).or_default() += count;
        }
    }

    out.add_count("whizbang_open_operations", &[service], open_count);
    for ((action, state), count) in ended {
        let labels = [service, ("action", action), ("state", state)];
        out.add_count("whizbang_operations_total", &labels, count);
    }
    for ((action, result), count) in items {
        let labels = [service, ("action", action), ("result", result)];
        out.add_count("whizbang_operation_items_total", &labels, count);
    }
}
