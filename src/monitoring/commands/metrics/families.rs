//! The names, types and help texts of the metrics.

use crate::output::format::MetricFamily;

/// Returns the names of all metrics, so that documents that mention them can be checked.
pub fn names() -> impl Iterator<Item = &'static str> {
    FAMILIES.iter().map(|family| family.name)
}

/// All metrics, in output order.
pub(super) static FAMILIES: &[MetricFamily] = &[
    MetricFamily::gauge(
        "whizbang_partial",
        "With --quick or --partial-view: 1 if the service's counts are lower bounds.",
    ),
    MetricFamily::gauge(
        "whizbang_up",
        "1 if the database was read completely, otherwise 0.",
    ),
    MetricFamily::gauge(
        "whizbang_collected_timestamp_seconds",
        "When the metrics were collected, by the database server's clock.",
    ),
    MetricFamily::gauge(
        "whizbang_check_state",
        "State of each `whizbang check` check with its default thresholds: 0 ok, 1 warning, 2 \
         critical, 3 unknown.",
    ),
    MetricFamily::gauge(
        "whizbang_check_acknowledged",
        "1 while an acknowledgement silences the check, else 0.",
    ),
    MetricFamily::gauge(
        "whizbang_check_value",
        "Value measured by each check, with the same name and unit as in `whizbang check`.",
    ),
    MetricFamily::gauge(
        "whizbang_work_rows",
        "Unprocessed rows by work table and state.",
    ),
    MetricFamily::gauge(
        "whizbang_failed_work_rows",
        "Unprocessed rows with the Failed bit set.",
    ),
    MetricFamily::gauge(
        "whizbang_poison_candidates",
        "Unprocessed rows that have reached the attempt threshold.",
    ),
    MetricFamily::gauge(
        "whizbang_oldest_waiting_row_age_seconds",
        "Age of the oldest claimable row, apart from idle work that is not late; 0 if there is none.",
    ),
    MetricFamily::gauge(
        "whizbang_oldest_due_row_age_seconds",
        "Age of the oldest due row, leased or not, apart from idle work that is not late; 0 if there \
         is none.",
    ),
    MetricFamily::gauge(
        "whizbang_blocked_streams",
        "Stream heads that block later rows; omitted if the scan was incomplete.",
    ),
    MetricFamily::gauge(
        "whizbang_stalled_streams",
        "Stream heads that are stuck until someone intervenes; omitted if the scan was incomplete.",
    ),
    MetricFamily::gauge("whizbang_dead_letters", "Dead letters by status."),
    MetricFamily::gauge(
        "whizbang_unrecovered_dead_letters_by_reason",
        "Dead letters that are neither requeued nor given up, by failure reason.",
    ),
    MetricFamily::gauge(
        "whizbang_unrecovered_dead_letters_by_type_name",
        "Dead letters that are neither requeued nor given up, by message type without the \
         assembly's version; less frequent types are grouped as other.",
    ),
    MetricFamily::gauge(
        "whizbang_instances",
        "Registered service instances, live or gone.",
    ),
    MetricFamily::gauge(
        "whizbang_open_findings",
        "Unresolved invariant violations as of the latest checks.",
    ),
    MetricFamily::gauge(
        "whizbang_invariants_checked_timestamp_seconds",
        "When an invariant was last checked.",
    ),
    MetricFamily::gauge(
        "whizbang_open_operations",
        "Operations that are planned or in progress.",
    ),
    MetricFamily::counter("whizbang_operations_total", "Operations that have ended."),
    MetricFamily::counter(
        "whizbang_operation_items_total",
        "Items in ended operations, by result.",
    ),
];
