//! Relations that present any schema of the service in the shape of the newest.
//!
//! A statement names a shape like a table, with an alias, and [`rewrite`] substitutes its
//! definition just before the statement is sent. The definition is a subquery and not a CTE,
//! because PostgreSQL reads all of a CTE if a row-level security policy of its table calls a
//! volatile function.
//!
//! | Shape | Rows |
//! |---|---|
//! | `outbox_rows`, `perspective_rows` | The table's. `tries` decides when a projection item is dead-lettered. |
//! | `inbox_rows`, `inbox_states` | Messages with their work state, or only the state |
//! | `stateful_inbox`, `stateless_inbox` | The two kinds of `inbox_rows` in a split inbox, for plans that need them apart |
//! | `work` | The state of all three work tables |
//! | `outbox_part`, `dead_letters_part` | The table's, up to the scan cutoff if there is one |
//! | `events`, `event_rows` | Stored events, with or without a lookup of their bodies |
//! | `old_dead_letters` | The copies that an upgrade to 0.1024.0 has left in `public`, or none |
//! | `whizbang_operator.items` | The items of the audit log, without the contents of other services' |
//! | `recorded_items`, `recorded_operations` | The audit log, or none before `migrate run` |
//! | `readable_items`, `readable_operations` | The same, or none if the role can't read it |
//! | `job_states` | What monitoring jobs remember between runs, or none if that is unreadable |
//!
//! The others are described in their files in `shapes/`, or listed in [`OPTIONAL_SHAPES`].
//!
//! A statement that names a table directly can still read a column that some schemas lack. It names
//! the column without its table, inside `FROM (SELECT NULL::int AS flags) AS absent CROSS JOIN
//! LATERAL (..)`, so that the name falls back to the outer null.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use super::capabilities::Capabilities;
use super::macros;
use crate::store::postgres::depth::ScanCutoff;
use crate::store::postgres::quoting::quote_identifier;
use crate::store::postgres::sql_text::strip_comments;

/// The names that a statement mentions. They are collected once, and only if a shape asks for one.
struct Mentions<'s> {
    statement: &'s str,
    names: OnceCell<BTreeSet<&'s [u8]>>,
}

impl Mentions<'_> {
    fn contains(&self, name: &str) -> bool {
        let names = self.names.get_or_init(|| {
            let is_separator = |byte: &u8| !matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_');
            let mut names = BTreeSet::new();
            for name in self.statement.as_bytes().split(is_separator) {
                if !name.is_empty() {
                    names.insert(name);
                }
            }
            names
        });
        names.contains(name.as_bytes())
    }
}

/// The definition of a shape on this schema, or `None` if `name` is not a shape.
fn shape_definition(
    name: &str,
    mentions: &Mentions,
    schema: &Capabilities,
    cutoff: Option<ScanCutoff>,
) -> Option<String> {
    let table = |table| with_stand_ins(table, |column| mentions.contains(column), schema);
    let subquery = |sql| to_subquery(sql, schema);
    let up_to_cutoff = |name| match cutoff {
        Some(ScanCutoff {
            column,
            operator,
            edge,
        }) => {
            let rows = with_stand_ins(
                name,
                |read| read == column || mentions.contains(read),
                schema,
            );
            format!("(SELECT * FROM {rows} AS t WHERE t.{column} {operator} '{edge}'::uuid)")
        }
        None => table(name),
    };

    let with_is_unstored = |rows| with_is_unstored(rows, mentions, schema);

    Some(match name {
        "outbox_rows" => table("wh_outbox"),
        "outbox_part" => up_to_cutoff("wh_outbox"),
        "dead_letters_part" => up_to_cutoff("wh_dead_letters"),
        "perspective_rows" => table("wh_perspective_events"),
        "inbox_rows" if schema.has_split_inbox() => {
            with_is_unstored(subquery(include_str!("shapes/inbox_split.sql")))
        }
        "inbox_states" if schema.has_split_inbox() => with_is_unstored(table("wh_inbox_state")),
        "stateful_inbox" if schema.has_split_inbox() => {
            subquery(include_str!("shapes/stateful_inbox.sql"))
        }
        "stateless_inbox" if schema.has_split_inbox() => {
            subquery(include_str!("shapes/stateless_inbox.sql"))
        }
        "inbox_rows" | "inbox_states" => with_is_unstored(table("wh_inbox")),
        "stateful_inbox" => table("wh_inbox"),
        "stateless_inbox" => format!("(SELECT * FROM {} AS t WHERE false)", table("wh_inbox")),
        "work" => subquery(include_str!("shapes/work.sql")),
        "instance_rows" => subquery(include_str!("shapes/instance_rows.sql")),
        "scheduled_rows" => subquery(include_str!("shapes/scheduled_rows.sql")),
        "outbox_queue" => subquery(include_str!("shapes/outbox_queue.sql")),
        "inbox_queue" => subquery(include_str!("shapes/inbox_queue.sql")),
        "projection_queue" => subquery(include_str!("shapes/projection_queue.sql")),
        "events" if schema.has_event_body_table() => {
            subquery(include_str!("shapes/events_apart.sql"))
        }
        "events" | "event_rows" => table("wh_event_store"),
        "deduplication_rows" => table("wh_message_deduplication"),
        "old_dead_letters" if schema.dead_letters_left_in_public => {
            "public.wh_dead_letters".to_owned()
        }
        "old_dead_letters" => {
            subquery("SELECT NULL::uuid AS dead_letter_id, NULL::uuid AS stream_id WHERE false")
        }
        "dead_letters_as_sent" => subquery(include_str!("shapes/dead_letters_as_sent.sql")),
        "damaged_letters" | "damaged_deliveries" if !schema.reveals_damaging_retries() => {
            subquery("SELECT NULL::uuid AS dead_letter_id WHERE false")
        }
        "damaged_letters" => subquery(include_str!("shapes/damaged_letters.sql")),
        "damaged_deliveries" => subquery(include_str!("shapes/damaged_deliveries.sql")),
        "stored_or_purged_letters" => subquery(include_str!("shapes/stored_or_purged_letters.sql")),
        "streamless_letters" => subquery(include_str!("shapes/streamless_letters.sql")),
        _ => return audit_shape(name, schema).or_else(|| optional_shape(name, schema)),
    })
}

fn to_subquery(sql: &str, schema: &Capabilities) -> String {
    format!("({})", rewrite(&strip_comments(sql), schema, None))
}

/// The definition of a shape over the `whizbang_operator` schema.
fn audit_shape(name: &str, schema: &Capabilities) -> Option<String> {
    let subquery = |sql| to_subquery(sql, schema);

    // The view `items` is a security barrier, so a join would read all of it.
    let items = if schema.may_read_masked_items {
        "whizbang_operator.masked_items"
    } else {
        "whizbang_operator.items"
    };

    Some(match name {
        "whizbang_operator.items" => items.to_owned(),
        "recorded_items" if schema.has_operator_schema() => items.to_owned(),
        "readable_items" if schema.operations_readable => items.to_owned(),
        "recorded_items" | "readable_items" => subquery(NO_ITEMS),
        "recorded_operations" if schema.has_operator_schema() => {
            "whizbang_operator.operations".to_owned()
        }
        "readable_operations" if schema.operations_readable => {
            "whizbang_operator.operations".to_owned()
        }
        "recorded_operations" | "readable_operations" => subquery(NO_OPERATIONS),
        "purged_letters" => subquery(include_str!("shapes/purged_letters.sql")),
        "schedule_changes" if schema.operations_readable => {
            subquery(include_str!("shapes/schedule_changes.sql"))
        }
        "schedule_changes" => subquery(NO_SCHEDULE_CHANGES),
        "letter_decisions" if schema.operations_readable => {
            subquery(include_str!("shapes/letter_decisions.sql"))
        }
        "letter_decisions" => subquery(NO_LETTER_DECISIONS),
        "releases" if schema.operations_readable => subquery(include_str!("shapes/releases.sql")),
        "releases" => subquery(NO_RELEASES),
        "job_states" if schema.job_states_readable => "whizbang_operator.notifications".to_owned(),
        "job_states" => subquery("SELECT NULL::bytea AS job WHERE false"),
        "operation_waits" => subquery(include_str!("shapes/operation_waits.sql")),
        "busy_operations" => subquery(include_str!("shapes/busy_operations.sql")),
        "dated_operations" => subquery(include_str!("shapes/dated_operations.sql")),
        "operation_resumers" => subquery(include_str!("shapes/operation_resumers.sql")),
        "plan_applications" => subquery(include_str!("shapes/applications.sql")),
        _ => return None,
    })
}

/// Adds the column `is_unstored` to inbox rows. Its lookup is costly to plan, so that happens only
/// if the statement mentions it.
fn with_is_unstored(rows: String, mentions: &Mentions, schema: &Capabilities) -> String {
    if !mentions.contains("is_unstored") {
        return rows;
    }

    let is_unstored = if schema.rules.has_inbox_chain {
        macros::expand(&strip_comments(IS_UNSTORED), schema)
    } else {
        "false".to_owned()
    };
    format!("(SELECT t.*, {is_unstored} AS is_unstored FROM {rows} AS t)")
}

fn optional_shape(name: &str, schema: &Capabilities) -> Option<String> {
    let (_, table, columns) = OPTIONAL_SHAPES.iter().find(|(shape, ..)| *shape == name)?;
    if schema.can_read(table) {
        Some((*table).to_owned())
    } else {
        Some(format!("(SELECT {columns} WHERE false)"))
    }
}

const IS_UNSTORED: &str = include_str!("shapes/is_unstored.sql");
const NO_ITEMS: &str = "
    SELECT NULL::uuid AS operation_id, NULL::int AS ordinal, NULL::uuid AS dead_letter_id,
           NULL::text AS result, NULL::uuid AS message_id, NULL::uuid AS stream_id,
           NULL::jsonb AS before, NULL::jsonb AS after, NULL::text AS source_table
    WHERE false";
const NO_SCHEDULE_CHANGES: &str = "
    SELECT NULL::uuid AS message_id, NULL::text AS service, NULL::text AS source_table,
           NULL::uuid AS operation_id, NULL::text AS actor, NULL::text AS role, NULL::text AS reason,
           NULL::text AS kind, NULL::timestamptz AS until, NULL::int AS attempts,
           NULL::timestamptz AS scheduled_before, NULL::bigint AS recency,
           NULL::boolean AS is_standing, NULL::timestamptz AS application_schedule,
           NULL::timestamptz AS manual_schedule, NULL::int AS item_ordinal,
           NULL::int AS tries_in_back_off, NULL::boolean AS had_failed_bit
    WHERE false";
const NO_LETTER_DECISIONS: &str = "
    SELECT NULL::uuid AS dead_letter_id, NULL::int AS position, NULL::text AS actor,
           NULL::text AS role, NULL::jsonb AS covered, NULL::uuid AS operation_id
    WHERE false";
const NO_RELEASES: &str = "
    SELECT NULL::uuid AS message_id, NULL::uuid AS stream_id, NULL::text AS action,
           NULL::timestamptz AS at
    WHERE false";
const NO_OPERATIONS: &str = "
    SELECT NULL::uuid AS operation_id, NULL::text AS action, NULL::text AS service,
           NULL::jsonb AS parameters, NULL::timestamptz AS started_at,
           NULL::timestamptz AS settled_at, NULL::uuid AS parent_id, NULL::text AS database_role,
           NULL::int AS done, NULL::jsonb AS selection
    WHERE false";

/// Shapes that have no rows if the schema lacks their table or the role may not read it: the shape,
/// its table, and the columns that statements read.
const OPTIONAL_SHAPES: [(&str, &str, &str); 19] = [
    (
        "registered_types",
        "wh_message_type_registry",
        "NULL::text AS clr_type_name, NULL::text AS kind",
    ),
    (
        "lock_waiters",
        "wh_lock_waiters",
        "NULL::uuid AS parked_message_id, NULL::uuid AS stream_id, NULL::jsonb AS parked_message,
         NULL::text AS lock_name, NULL::text AS lock_key, NULL::timestamptz AS requested_at",
    ),
    (
        "operating_state",
        "wh_operating_state",
        "NULL::text AS mode, NULL::text AS actor, NULL::text AS reason,
         NULL::timestamptz AS expires_at",
    ),
    (
        "operating_history",
        "wh_operating_state_history",
        "NULL::bigint AS id, NULL::text AS to_mode, NULL::text AS actor, NULL::text AS reason",
    ),
    (
        "announced_modes",
        "wh_operating_fleet_instances",
        "NULL::uuid AS instance_id, NULL::text AS mode",
    ),
    (
        "schema_versions",
        "wh_schema_versions",
        "NULL::int AS id, NULL::text AS library_version",
    ),
    (
        "service_config",
        "wh_service_config",
        "NULL::uuid AS service_id",
    ),
    (
        "probe_campaigns",
        "wh_dlq_probe_campaigns",
        "NULL::text AS generation, NULL::timestamptz AS started_at",
    ),
    (
        "emission_claims",
        "wh_unique_emission_claims",
        "NULL::text AS claim_key",
    ),
    (
        "mixed_stream_allowances",
        "wh_mixed_stream_allowances",
        "NULL::text AS ephemeral_type",
    ),
    (
        "perspective_registry",
        "wh_perspective_registry",
        "NULL::text AS table_name",
    ),
    (
        "purge_markers",
        "wh_stream_purge_markers",
        "NULL::uuid AS stream_id, NULL::text AS perspective_name, NULL::timestamptz AS purged_at",
    ),
    (
        "stream_lifecycle",
        "wh_stream_lifecycle",
        "NULL::uuid AS stream_id, NULL::text AS state, NULL::timestamptz AS sealed_at",
    ),
    (
        "restore_requests",
        "wh_archive_restore_requests",
        "NULL::uuid AS stream_id, NULL::text AS state, NULL::text AS error",
    ),
    (
        "handled_events",
        "wh_receptor_handled",
        "NULL::uuid AS event_id",
    ),
    (
        "handled_coverage",
        "wh_receptor_handled_coverage",
        "NULL::timestamptz AS covers_from",
    ),
    (
        "applied_events",
        "wh_perspective_applied",
        "NULL::uuid AS event_id, NULL::text AS perspective_name, NULL::uuid AS stream_id,
         NULL::timestamptz AS applied_at",
    ),
    (
        "instance_evictions",
        "wh_instance_evictions",
        "NULL::uuid AS instance_id, NULL::timestamptz AS evicted_at, NULL::text AS reason",
    ),
    (
        "service_log",
        "wh_log",
        "NULL::uuid AS message_id, NULL::text AS source",
    ),
];

/// The columns that a table may lack, each with the expression that is read in its place.
fn stand_ins(table: &str, schema: &Capabilities) -> Vec<(&'static str, &'static str)> {
    match table {
        "wh_outbox" => vec![
            ("coalesce_group", "NULL::text"),
            ("emission_position", "NULL::bigint"),
            ("recovered_from_dead_letter_id", "NULL::uuid"),
        ],
        "wh_inbox" => vec![
            ("state_missing", "false"),
            ("source_service_id", "NULL::uuid"),
            ("source_commit_sequence", "NULL::bigint"),
            ("flags", "NULL::int"),
            ("priority", "NULL::int"),
        ],
        "wh_perspective_events" => {
            // The count that decides dead-lettering (facts §1.4).
            let tries = if schema.has_column(table, "failures") {
                "coalesce(failures, attempts)"
            } else {
                "attempts"
            };
            vec![
                ("failures", "NULL::int"),
                ("priority", "NULL::int"),
                ("tries", tries),
            ]
        }
        "wh_message_deduplication" => vec![("observation_count", "NULL::int")],
        "wh_event_store" => vec![
            ("origin_service_id", "NULL::uuid"),
            ("origin_commit_sequence", "NULL::bigint"),
            ("origin_stream_version", "NULL::bigint"),
            ("supersede_key", "NULL::text"),
            ("supersede_group", "NULL::text"),
            ("flags", "NULL::int"),
            ("event_data", "NULL::jsonb"),
            ("metadata", "NULL::jsonb"),
        ],
        _ => Vec::new(),
    }
}

/// Replaces the shapes that a statement names after `FROM` or `JOIN` by their definitions, and
/// expands its macros. The statement must have no comments.
pub(in crate::store) fn rewrite(
    statement: &str,
    schema: &Capabilities,
    cutoff: Option<ScanCutoff>,
) -> String {
    let statement = &macros::expand(statement, schema);
    let mentions = Mentions {
        statement,
        names: OnceCell::new(),
    };
    let mut rewritten = String::with_capacity(statement.len());

    let mut rest = statement.as_str();
    while let Some(start) = find_relation(rest) {
        let (before, from_name) = rest.split_at(start);
        let (name, after) =
            from_name.split_at(from_name.find([' ', '\n']).unwrap_or(from_name.len()));

        rewritten.push_str(before);
        match shape_definition(name.trim_end(), &mentions, schema, cutoff) {
            Some(definition) => rewritten.push_str(&definition),
            None => rewritten.push_str(name),
        }
        rest = after;
    }

    rewritten + rest
}

/// Returns the offset of the first word that follows `FROM` or `JOIN`.
///
/// This matches bytes, because string patterns are so slow in a debug build that they would take
/// most of the tests' time.
fn find_relation(sql: &str) -> Option<usize> {
    let mut rest = sql.as_bytes();
    loop {
        match rest {
            [
                b' ' | b'\n',
                b'F',
                b'R',
                b'O',
                b'M',
                b' ' | b'\n',
                name @ ..,
            ]
            | [
                b' ' | b'\n',
                b'J',
                b'O',
                b'I',
                b'N',
                b' ' | b'\n',
                name @ ..,
            ] => {
                return Some(sql.len() - name.len());
            }
            [_, tail @ ..] => rest = tail,
            [] => return None,
        }
    }
}

/// Returns a relation with all columns of `table` that the statement may read. This is the table
/// itself unless it lacks one of them, so most shapes cost the server nothing. `is_read` may
/// accept too much, since an extra column is harmless.
fn with_stand_ins(table: &str, is_read: impl Fn(&str) -> bool, schema: &Capabilities) -> String {
    let missing: Vec<String> = stand_ins(table, schema)
        .iter()
        .filter(|(column, _)| !schema.has_column(table, column) && is_read(column))
        .map(|(column, value)| format!("{value} AS {column}"))
        .collect();
    if missing.is_empty() {
        return table.to_owned();
    }

    // With `*`, a deploy that adds a lacking column after the probe would make its name ambiguous.
    let columns: Vec<String> = schema
        .columns(table)
        .filter(|column| is_read(column))
        .map(quote_identifier)
        .chain(missing)
        .collect();
    format!("(SELECT {} FROM {table})", columns.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outbox_with(columns: &[&str]) -> Capabilities {
        let columns = columns.iter().map(|column| (*column).to_owned()).collect();
        Capabilities {
            tables: [("wh_outbox".to_owned(), columns)].into(),
            ..Capabilities::default()
        }
    }

    #[test]
    fn a_shape_is_the_table_unless_it_lacks_a_column_that_is_read() {
        let old = outbox_with(&["status", "error"]);
        let new = outbox_with(&["status", "coalesce_group"]);
        let grouped = "SELECT w.status, w.coalesce_group FROM outbox_rows AS w";
        assert_eq!(
            rewrite(grouped, &new, None),
            "SELECT w.status, w.coalesce_group FROM wh_outbox AS w"
        );
        assert_eq!(
            rewrite(grouped, &old, None),
            "SELECT w.status, w.coalesce_group \
             FROM (SELECT \"status\", NULL::text AS coalesce_group FROM wh_outbox) AS w"
        );
        assert_eq!(
            rewrite("SELECT w.status FROM outbox_rows AS w", &old, None),
            "SELECT w.status FROM wh_outbox AS w"
        );
    }

    #[test]
    fn a_part_of_a_name_is_not_a_column() {
        let statement = "SELECT w.status AS coalesce_groups FROM outbox_rows AS w";
        assert_eq!(
            rewrite(statement, &outbox_with(&["status"]), None),
            statement.replace("outbox_rows", "wh_outbox")
        );
    }

    #[test]
    fn only_relations_are_replaced() {
        let statement =
            "SELECT count(*) AS events, work FROM outbox_rows_2 AS w JOIN\nworkers AS x ON work ";
        assert_eq!(rewrite(statement, &outbox_with(&[]), None), statement);
    }
}
