//! Pieces of SQL that the queries of several modules share. Each file documents its parameters.

/// Defines `passing`: the dead letters that pass a filter. The query's own parameters start at $20.
pub const PASSING: &str = sql!("service/dead_letters/passing.sql");
/// Follows [`PASSING`], and adds the scope of each dead letter.
pub const SCOPED: &str = sql!("service/dead_letters/scoped.sql");
/// Follows [`PASSING`], and adds whether a dead letter needs a decision.
pub const NEEDS_DECISION: &str = sql!("service/dead_letters/needs_decision.sql");
/// Follows [`PASSING`], and defines `matching`: what a change selects. The query's own parameters
/// start at $23.
pub const MATCHING: &str = sql!("record/bulk/matching_dead_letters.sql");
/// The messages that some dead letter ids or message ids refer to.
pub const ASKED: &str = sql!("service/replay/asked.sql");
/// The rows that a replay requeues.
pub const TO_REPLAY: &str = sql!("service/writes/replay/replayed.sql");
/// New dead letters and the rows that they were made of.
pub const PROMOTED: &str = sql!("service/writes/promote/promoted.sql");

pub const UNPROCESSED_OUTBOX: &str = sql!("service/overview/rows_outbox.sql");
pub const UNPROCESSED_INBOX: &str = sql!("service/overview/rows_inbox.sql");
pub const UNPROCESSED_PERSPECTIVE: &str = sql!("service/overview/rows_perspective.sql");

/// Runs `query` on the rows of each work table that pass a filter, which it reads as `passing`. Its
/// own parameters start at $18.
pub const fn on_work_rows(query: &'static str) -> [&'static str; 15] {
    around_work_rows("", query, "")
}

/// Like [`on_work_rows`], as a subquery between `before` and `after`.
///
/// Inbox rows without a state row get a separate branch, so that they don't worsen the plan for the
/// rest.
#[rustfmt::skip]
pub const fn around_work_rows(
    before: &'static str,
    query: &'static str,
    after: &'static str,
) -> [&'static str; 15] {
    const OUTBOX: &str = sql!("service/work_rows/passing_outbox.sql");
    const INBOX: &str = sql!("service/work_rows/passing_inbox.sql");
    const PERSPECTIVE: &str = sql!("service/work_rows/passing_perspective.sql");

    [
        before,
        "(", OUTBOX, query,
        ") UNION ALL (WITH inbox AS NOT MATERIALIZED (SELECT * FROM stateful_inbox AS w)", INBOX, query,
        ") UNION ALL (WITH inbox AS NOT MATERIALIZED (SELECT * FROM stateless_inbox AS w)", INBOX, query,
        ") UNION ALL (", PERSPECTIVE, query,
        ")",
        after,
    ]
}
