//! Pieces of SQL that the queries of several modules share.

/// Defines `passing`: the dead letters that pass a filter.
pub const FILTERED_DEAD_LETTERS: &str = include_str!("fragments/passing.sql");
/// Follows [`FILTERED_DEAD_LETTERS`], and adds the scope of each dead letter.
pub const SCOPED: &str = include_str!("fragments/scoped.sql");
/// Follows [`FILTERED_DEAD_LETTERS`], and defines `matching`: what a change selects.
pub const MATCHING: &str = include_str!("fragments/matching_dead_letters.sql");
/// Selects the messages that the given dead letter ids or message ids refer to.
pub const REQUESTED_MESSAGES: &str = include_str!("fragments/asked.sql");
/// The rows that a replay requeues.
pub const TO_REPLAY: &str = include_str!("fragments/replayed.sql");
/// Defines `line`: the dead and the waiting messages of some outbox streams, in their order.
pub const OUTBOX_LINE: &str = include_str!("fragments/outbox_line.sql");
/// Defines `recent_generations`: those that may be running.
pub const RECENT_GENERATIONS: &str = include_str!("fragments/recent_generations.sql");
/// Pairs new dead letters with the work rows that they were promoted from.
pub const PROMOTED: &str = include_str!("fragments/promoted.sql");

pub const UNPROCESSED_OUTBOX: &str = include_str!("fragments/unprocessed_outbox.sql");
pub const UNPROCESSED_INBOX: &str = include_str!("fragments/unprocessed_inbox.sql");
pub const UNPROCESSED_PERSPECTIVE: &str = include_str!("fragments/unprocessed_perspective.sql");

/// Builds the parts of a statement that runs `query` on each work table. `query` reads the rows
/// that pass a filter as `passing`.
pub const fn on_work_rows(query: &'static str) -> [&'static str; 19] {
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
) -> [&'static str; 19] {
    const OUTBOX: &str = include_str!("fragments/queued_outbox.sql");
    const INBOX: &str = include_str!("fragments/queued_inbox.sql");
    const PERSPECTIVE: &str = include_str!("fragments/queued_perspective.sql");
    const PASSING: &str = include_str!("fragments/passing_work_rows.sql");

    [
        before,
        "(", OUTBOX, PASSING, query,
        ") UNION ALL (WITH inbox AS NOT MATERIALIZED (SELECT * FROM stateful_inbox AS w)",
        INBOX, PASSING, query,
        ") UNION ALL (WITH inbox AS NOT MATERIALIZED (SELECT * FROM stateless_inbox AS w)",
        INBOX, PASSING, query,
        ") UNION ALL (", PERSPECTIVE, PASSING, query,
        ")",
        after,
    ]
}
