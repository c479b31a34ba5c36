//! A check that fails is unknown, and the other checks still run.

use super::plugin_output::parse_plugin_output;
use super::{make_healthy, run_check};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, era(V0_1024))]
async fn any_failure_gives_the_unknown_state(db: TestDatabase) {
    let whizbang = || Whizbang::new(&db).args(["check"]);

    for args in [
        &["nonsense"][..],
        &["--nonsense"],
        &["-w", "5"],
        &["poison", "-w", "x"],
        &["poison", "-c", "20:10"],
        &["-w", "nothing=5"],
        &["--schema", "nowhere"],
        &["--profile", "nobody"],
        &["--timeout", "1ns"],
        &["--ack", "poison", "--until", "+1h"],
        &["--ack", "poison", "--reason", "r"],
        &["--ack", "poison", "--until", "1h ago", "--reason", "r"],
        &["--fail-if-empty", "--columns", "nothing"],
    ] {
        let output = whizbang().args(args).run();
        assert_eq!(parse_plugin_output(&output).status, 3, "{args:?}");
    }

    let nowhere =
        Whizbang::without_database().args(["check", "--database-url", "postgres://127.0.0.1:1/x"]);
    assert_eq!(parse_plugin_output(&nowhere.run()).status, 3);

    let before = Whizbang::new(&db).args(["-o", "table", "check", "--nonsense"]);
    assert_eq!(
        parse_plugin_output(&before.run()).status,
        3,
        "flags may come first"
    );
    assert_eq!(
        whizbang()
            .run_with_stdout(std::path::Path::new("/dev/full"))
            .status,
        3
    );

    let json = whizbang()
        .args(["--schema", "nowhere", "-o", "json"])
        .run()
        .expect_status(3);
    assert_eq!(json.stdout, "", "no half of a report");
    assert_eq!(whizbang().args(["--help"]).run().status, 0);
}

#[suite::test(any_era)]
async fn a_check_whose_query_fails_is_unknown_and_the_others_still_run(db: TestDatabase) {
    let mut screens = Screens::new();
    make_healthy(&db).await;
    let dead_letters_table = format!("{}.wh_dead_letters", db.era().dead_letter_schema());

    // Make the check's query fail, which also aborts the transaction.
    db.execute(&format!(
        "ALTER TABLE {dead_letters_table} RENAME COLUMN recovered_at TO was_recovered_at"
    ))
    .await;

    let answer = run_check(&db, &[]);
    assert_eq!(answer.status, 3);
    assert!(
        answer
            .details("dead-letters")
            .starts_with("dead-letters UNKNOWN: "),
        "{answer:#?}"
    );
    assert_eq!(answer.value("dead-letters"), None);
    assert_eq!(answer.ok_count(), 11, "{answer:#?}");

    db.execute(&format!(
        "ALTER TABLE {dead_letters_table} RENAME COLUMN was_recovered_at TO recovered_at"
    ))
    .await;

    // Several checks share one query, which is not retried for each.
    db.execute("ALTER TABLE wh_outbox RENAME COLUMN attempts TO was_attempts")
        .await;
    let answer = run_check(&db, &[]);
    for name in ["oldest", "poison", "blocked-streams", "backlog"] {
        assert!(
            answer
                .details(name)
                .starts_with(&format!("{name} UNKNOWN: ")),
            "{answer:#?}"
        );
    }

    assert!(answer.details("instances").starts_with("instances OK: "));

    db.execute(
        "ALTER TABLE wh_outbox RENAME COLUMN was_attempts TO attempts; \
         DROP SCHEMA whizbang_operator CASCADE",
    )
    .await;

    let answer = run_check(&db, &[]);
    for name in [
        "parked-overdue",
        "invariants",
        "pending-approvals",
        "audit-chain",
    ] {
        let line = answer.details(name);
        assert!(line.starts_with(&format!("{name} UNKNOWN: ")), "{line}");
        screens.add_part(&answer.output, name, line);
    }

    assert_eq!(answer.ok_count(), 8, "{answer:#?}");
}

#[suite::test(era(V0_1024))]
async fn a_check_that_fails_on_a_busy_server_stops_no_other(db: TestDatabase) {
    make_healthy(&db).await;
    db.execute("ALTER TABLE wh_dead_letters RENAME COLUMN recovered_at TO was_recovered_at")
        .await;

    let proxy = Proxy::new(&db);
    proxy.delay_ready_for_query();
    let answer = parse_plugin_output(
        &Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", proxy.url())
            .args(["check"])
            .run(),
    );

    assert_eq!(answer.ok_count(), 11, "{answer:#?}");
}

#[suite::test(era(V0_1024))]
async fn a_statement_that_takes_too_long_is_unknown(db: TestDatabase) {
    db.insert(Row::live_instance()).await;

    // Reading a dead letter takes a second.
    db.execute(
        "CREATE FUNCTION slow() RETURNS boolean
           LANGUAGE sql VOLATILE AS 'SELECT pg_sleep(1) IS NOT NULL';
         ALTER TABLE wh_dead_letters RENAME TO real_dead_letters;
         CREATE VIEW wh_dead_letters AS SELECT * FROM real_dead_letters WHERE orders_svc.slow()",
    )
    .await;

    db.execute(
        "INSERT INTO real_dead_letters
           SELECT (jsonb_populate_record(NULL::real_dead_letters, jsonb_build_object(
         'dead_letter_id', gen_random_uuid(), 'source_table', 'wh_outbox', 'source_id',
           gen_random_uuid(),
         'message_type', 't', 'envelope', '{}'::jsonb, 'metadata', '{}'::jsonb, 'failure_reason',
           99,
         'attempts_when_dlq', 1, 'dead_lettered_at', now(), 'recovery_status', 0,
           'recovery_attempts', 0,
         'generation', 'g', 'retried_on_generations', '[]'::jsonb, 'operator_disposition', 0))).*",
    )
    .await;

    let answer = run_check(
        &db,
        &["dead-letters", "instances", "--statement-timeout", "200ms"],
    );
    assert_eq!(answer.status, 3);
    assert!(
        answer.details("dead-letters").contains("timeout"),
        "{answer:#?}"
    );
    assert!(answer.details("instances").contains(" OK: "), "{answer:#?}");
}

/// The server hangs either immediately or after two round trips.
#[suite::test(era(V0_1024))]
async fn check_answers_in_time_when_the_server_hangs(db: TestDatabase) {
    for (unreachable, status) in [(&[][..], 3), (&["--unreachable", "critical"], 2)] {
        for round_trips in [0, 2] {
            let proxy = Proxy::new(&db);
            proxy.freeze_after(round_trips);
            let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", proxy.url());
            let output = program.args(["check", "-t", "1"]).args(unreachable).run();
            let answer = parse_plugin_output(&output);
            assert_eq!(answer.status, status, "{answer:#?}");
            assert!(answer.status_line.contains("timed out"), "{answer:#?}");
        }
    }
}
