//! Schemas between two eras, as left by a rolling upgrade or an older library. Each optional column
//! and table is added or removed in turn, and every read command must still work.

use clap::Command;
use serde_json::Value;
use uuid::Uuid;
use whizbang::testing::Cli;

use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::limit;
use crate::support::row::Row;

/// Columns that some schemas lack, with their types.
const OPTIONAL_COLUMNS: [(&str, &str, &str); 9] = [
    ("wh_dead_letters", "stack_id", "bigint"),
    ("wh_event_store", "flags", "integer"),
    ("wh_inbox", "priority", "integer"),
    ("wh_message_deduplication", "observation_count", "integer"),
    ("wh_outbox", "coalesce_group", "text"),
    ("wh_outbox", "priority", "integer"),
    ("wh_perspective_events", "failures", "integer"),
    ("wh_perspective_events", "priority", "integer"),
    ("wh_schema_versions", "application_version", "text"),
];

/// Tables that some schemas lack, with their definitions.
const OPTIONAL_TABLES: [(&str, &str); 12] = [
    (
        "wh_dlq_probe_campaigns",
        "fingerprint text, generation text, started_at timestamptz, probe_ids uuid[], verdict int, \
         probes_succeeded int, probes_failed int, verdict_at timestamptz, wave int, \
         wave_started_at timestamptz",
    ),
    (
        "wh_event_body",
        "event_id uuid PRIMARY KEY, event_data jsonb, metadata jsonb",
    ),
    (
        "wh_instance_evictions",
        "instance_id uuid, evicted_at timestamptz",
    ),
    ("wh_message_associations", "association_type text"),
    (
        "wh_message_deduplication",
        "message_id uuid PRIMARY KEY, first_seen_at timestamptz",
    ),
    ("wh_notify_state", "instance_id uuid, payload_kind text"),
    (
        "wh_receptor_processing",
        "event_id uuid, receptor_name text, started_at timestamptz, completed_at timestamptz, \
         status int, attempts int, error text",
    ),
    ("wh_schedule_runs", "run_id bigint"),
    ("wh_schedules", "schedule_id uuid"),
    ("wh_settings", "setting_key text, setting_value text"),
    ("wh_stack_frames", "frame_id bigint, frame text"),
    (
        "wh_stack_links",
        "stack_id bigint, position integer, frame_id bigint",
    ),
];

/// Commands to skip: they change something, need no database, or read only our own schema.
const SKIPPED_COMMANDS: &[&str] = &[
    "runbook",
    "runner",
    "connect",
    "undo",
    "promote",
    "park",
    "unpark",
    "retry",
    "release-lease",
    "replay",
    "dlq replay",
    "dlq hold",
    "dlq unhold",
    "dlq give-up",
    "dlq retry-by-service",
    "dlq note",
    "stream park",
    "stream unpark",
    "stream rebuild",
    "stream set-aside",
    "stream erase",
    "dlq edit",
    "dlq sweep",
    "dlq release-cohort",
    "dlq purge",
    "dlq restore",
    "dlq import",
    "migrate run",
    "policy set",
    "policy reset-production",
    "finding",
    "completions",
    "help",
    "man",
    "config",
    "demo",
    "audit show",
    "audit prune",
    "operation",
    "reconcile",
    "saga",
];

/// The prefix of a `doctor` finding whose check could not run. No field distinguishes such findings
/// from other problems.
const FAILED_CHECK: &str = "could not be checked";

#[suite::test]
fn failed_checks_are_recognized_by_their_current_wording() {
    assert!(
        include_str!("../../../src/monitoring/commands/doctor/finding.rs")
            .contains(&format!("\"{FAILED_CHECK}"))
    );
}

/// All read commands, without their ids.
pub(super) fn read_commands() -> Vec<String> {
    fn collect_leaves(command: &Command, path: &str, found: &mut Vec<String>) {
        for sub in command.get_subcommands() {
            let path = format!("{path} {}", sub.get_name()).trim_start().to_owned();
            if SKIPPED_COMMANDS.contains(&path.as_str()) {
                continue;
            }

            if sub.has_subcommands() {
                collect_leaves(sub, &path, found);
            } else {
                found.push(path);
            }
        }
    }

    let mut found = Vec::new();
    collect_leaves(&Cli::full_command(), "", &mut found);
    found
}

struct Ids {
    stream: Uuid,
    work: Vec<Uuid>,
    event: Uuid,
    dead: Uuid,
}

/// Inserts a row of each kind, all in one stream.
async fn insert_sample_rows(db: &TestDatabase) -> Ids {
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let mut work = Vec::new();
    for table in WorkTable::ALL {
        let mut row = table
            .row()
            .stream(stream)
            .attempts(12)
            .failures(12)
            .failed("boom")
            .scheduled_in("4m");
        if table == WorkTable::Perspective {
            row = row.event(event);
        }
        work.push(db.insert(row).await);
    }

    let dead = db.insert(DeadLetter::outbox().stream(stream)).await;
    Ids {
        stream,
        work,
        event,
        dead,
    }
}

fn assert_commands_work(db: &TestDatabase, commands: &[String], ids: &Ids, state: &str) {
    limit::restart_timeout();
    for command in commands {
        let words: Vec<String> = command.split(' ').map(str::to_owned).collect();
        let arguments: Vec<String> = match command.as_str() {
            "stream blocked" | "stream show" => vec![ids.stream.to_string()],
            "message show" | "classify" => ids
                .work
                .iter()
                .chain([&ids.event])
                .map(Uuid::to_string)
                .collect(),
            "dlq show" | "find" | "message report" => vec![ids.dead.to_string()],
            "dlq diff" => vec![ids.dead.to_string(); 2],
            "dlq histogram" | "poison histogram" => vec!["--by".to_owned(), "type".to_owned()],
            "watch" => vec!["--samples".to_owned(), "1".to_owned()],
            "migrate grants" => vec!["--role".to_owned(), "oncall".to_owned()],
            _ => Vec::new(),
        };

        let (format, report) = match command.as_str() {
            "migrate plan" | "migrate grants" | "metrics" | "message report" => ("table", false),
            "audit export" | "dlq export" => ("ndjson", false),
            _ => ("json", true),
        };
        let output = Whizbang::new(db)
            .args(words)
            .args(arguments)
            .args(["-o", format])
            .run();

        // The exit code of `check` is its state; 3 would mean unknown.
        let answered = match command.as_str() {
            "check" => output.status < 3,
            "invariant check" => output.status < 2,
            _ => output.status == 0,
        };
        assert!(answered, "{command} {state}: {output:#?}");
        assert!(
            !output.stdout.contains("\"state\":\"unknown\""),
            "{command} {state}: {output:#?}"
        );

        if report {
            let report: Value = serde_json::from_str(&output.stdout).unwrap();
            let keys: Vec<&String> = report.as_object().unwrap().keys().collect();
            assert_eq!(
                keys,
                ["kind", "version", "generated_at", "data", "page", "summary"],
                "{command}"
            );
            assert!(report["data"].is_array(), "{command}: {report}");

            let failed = report["data"].as_array().unwrap().iter().any(|row| {
                row["verdict"] == "unknown"
                    || row["finding"]
                        .as_str()
                        .is_some_and(|finding| finding.starts_with(FAILED_CHECK))
            });
            assert!(!failed, "{command} {state}: {report}");
        }
    }
}

#[suite::test(full, any_era(V0_1024, StandAlone))]
async fn every_read_command_works_between_two_eras(db: TestDatabase) {
    let ids = insert_sample_rows(&db).await;
    let commands = read_commands();
    assert!(commands.len() > 15, "{commands:?}");

    assert_commands_work(&db, &commands, &ids, "in the era itself");

    // These commands only read the operator schema.
    let commands: Vec<String> = commands
        .into_iter()
        .filter(|command| !command.starts_with("audit") && command != "migrate status")
        .collect();

    let schema_of = |table: &str| {
        format!(
            "SELECT coalesce((SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n
               ON n.oid = c.relnamespace
             WHERE c.relname = '{table}' AND n.nspname IN ('orders_svc', 'public') LIMIT 1), '')"
        )
    };

    for (table, column, kind) in OPTIONAL_COLUMNS {
        let relation: String = db.scalar(&schema_of(table)).await;
        if relation.is_empty() {
            continue;
        }

        let exists: bool = db
            .scalar(&format!(
                "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = '{relation}'::regclass
                 AND attname = '{column}' AND NOT attisdropped)"
            ))
            .await;

        let away = format!("ALTER TABLE {relation} RENAME COLUMN {column} TO was_{column}");
        let back = format!("ALTER TABLE {relation} RENAME COLUMN was_{column} TO {column}");
        let add = format!("ALTER TABLE {relation} ADD COLUMN {column} {kind}");
        let drop = format!("ALTER TABLE {relation} DROP COLUMN {column}");
        let (change, undo) = if exists {
            (&away, &back)
        } else {
            (&add, &drop)
        };
        db.execute(change).await;
        assert_commands_work(&db, &commands, &ids, &format!("after {change}"));
        db.execute(undo).await;
    }

    for (table, columns) in OPTIONAL_TABLES {
        let relation: String = db.scalar(&schema_of(table)).await;
        let (change, undo) = if relation.is_empty() {
            (
                format!("CREATE TABLE orders_svc.{table} ({columns})"),
                format!("DROP TABLE orders_svc.{table}"),
            )
        } else {
            let (schema, _) = relation.rsplit_once('.').unwrap_or(("orders_svc", table));
            (
                format!("ALTER TABLE {relation} RENAME TO was_{table}"),
                format!("ALTER TABLE {schema}.was_{table} RENAME TO {table}"),
            )
        };
        db.execute(&change).await;
        assert_commands_work(&db, &commands, &ids, &format!("after {change}"));
        db.execute(&undo).await;
    }

    let rows: i64 = db.scalar("SELECT count(*) FROM wh_outbox").await;
    assert_eq!(rows, 1, "the commands only read");
}
