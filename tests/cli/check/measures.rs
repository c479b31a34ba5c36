//! What each check measures, and how many round trips that takes.

use uuid::Uuid;

use super::plugin_output::parse_plugin_output;
use super::{json_report, make_healthy, run_check};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Inserts instances, dead letters and work rows for the checks to count.
async fn insert_incident(db: &TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(Row::gone_instance()).await;

    // Two dead letters are undecided: a pending one and one that the service holds. An operator
    // holds a third, and the other two are finished.
    for letter in [
        DeadLetter::outbox().at("-2h"),
        DeadLetter::inbox().needs_decision().at("-1m"),
        DeadLetter::outbox().on_hold(),
        DeadLetter::outbox().given_up(),
        DeadLetter::outbox()
            .recovered()
            .column("recovered_at", "2026-01-01T00:00:00Z"),
    ] {
        db.insert(letter).await;
    }

    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-3h").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-2h")).await;

    let retrying = Uuid::now_v7();
    db.insert(
        Row::outbox()
            .stream(retrying)
            .at("-10m")
            .failed("boom")
            .attempts(10)
            .scheduled_in("4m"),
    )
    .await;

    db.insert(Row::inbox().at("-1m")).await;
}

/// The command at the end of a line of output.
#[track_caller]
fn suggested_command(line: &str) -> &str {
    let start = line
        .rfind(": whizbang ")
        .unwrap_or_else(|| panic!("{line}"));
    &line[start + 2..]
}

#[suite::test(any_era)]
async fn each_check_counts_its_rows_and_suggests_a_working_command(db: TestDatabase) {
    insert_incident(&db).await;

    let answer = run_check(&db, &[]);

    for (label, value) in [
        ("dead-letters", 2.0),
        ("poison", 1.0),
        ("blocked-streams", 2.0),
        ("stalled-streams", 1.0),
        ("backlog", 3.0),
        ("parked-overdue", 0.0),
        ("pending-approvals", 0.0),
        ("broken-glass", 0.0),
        ("instances", 1.0),
        ("instances-gone", 1.0),
        ("audit-chain", 0.0),
    ] {
        assert_eq!(answer.value(label), Some(value), "{label}");
    }

    let age = answer.value("oldest").unwrap();
    assert!((7200.0..7300.0).contains(&age), "{age}");
    assert_eq!(answer.perf["oldest"].unit, "s");

    // The suggested command lists what was counted.
    for (args, count) in [
        (&["dead-letters"][..], 2.0),
        (&["dead-letters", "--new-within", "1h30m"], 1.0),
    ] {
        let answer = run_check(&db, &[args, &["-w", "0"]].concat());
        assert_eq!(answer.value("dead-letters"), Some(count));

        let command = suggested_command(&answer.status_line);
        let shown = Whizbang::new(&db)
            .args(command.split(' ').skip(1))
            .args(["-o", "ids"])
            .run();
        assert_eq!(
            shown.stdout.lines().count().to_string(),
            count.to_string(),
            "{command}"
        );
    }

    assert_eq!(
        run_check(&db, &["poison", "--min-attempts", "11"]).value("poison"),
        Some(0.0)
    );

    // The worst comes first, and each line that is not OK ends with a command that works.
    assert!(
        answer.details[0].starts_with("oldest CRITICAL: "),
        "{answer:#?}"
    );

    let lines = answer.details.iter().chain([&answer.status_line]);
    for line in lines.filter(|line| !line.contains(" OK: ")) {
        let command = suggested_command(line);
        let dry_run = command.contains("--reason").then_some("--dry-run");
        let arguments = command.split(' ').skip(1).chain(dry_run);
        let shown = Whizbang::new(&db).args(arguments).run();
        assert_eq!(shown.status, 0, "{command}: {shown:#?}");
    }

    let with_schema = run_check(&db, &["poison", "--schema", SCHEMA]);
    let suggestion = format!(": whizbang poison list --schema {SCHEMA}");
    assert!(
        with_schema.status_line.ends_with(&suggestion),
        "{with_schema:#?}"
    );
}

/// A configuration with one invariant, which each row of `public.wrong` violates.
fn invariant_config(severity: &str) -> String {
    format!(
        "[[invariant]]\nname = \"one\"\nseverity = \"{severity}\"\n\
         query = \"SELECT key FROM public.wrong\"\n"
    )
}

fn resolve_all_findings(db: &TestDatabase) {
    let list = Whizbang::new(db)
        .config("")
        .args(["finding", "list", "-o", "ids"])
        .run();
    Whizbang::new(db)
        .args(["finding", "resolve", "--evidence", "seen to"])
        .args(["--reason", "r", "--yes"])
        .args(list.stdout.lines())
        .run()
        .expect_status(0);
}

#[suite::test(era(V0_1024))]
async fn open_findings_count_by_severity(db: TestDatabase) {
    let mut screens = Screens::new();
    let run = |config: &str, args: &[&str]| Whizbang::new(&db).config(config).args(args).run();
    let check = |config: &str| parse_plugin_output(&run(config, &["check", "invariants"]));
    let warning = invariant_config("warning");
    let critical = invariant_config("critical");
    db.execute("CREATE TABLE public.wrong (key text)").await;

    let never = check(&warning);
    assert_eq!(never.status, 3, "{never:#?}");
    assert_eq!(never.value("invariants-checked"), None, "{never:#?}");
    assert!(
        never.status_line.ends_with(": whizbang invariant check"),
        "{never:#?}"
    );

    run(&warning, &["invariant", "check"]).expect_status(0);
    assert_eq!(check(&warning).status, 0);

    // The state is unknown for a new invariant and for one that cannot be queried.
    let another = warning.replace("one", "another");
    assert_eq!(check(&format!("{warning}{another}")).status, 3);

    db.execute("ALTER TABLE public.wrong RENAME TO away").await;
    run(&warning, &["invariant", "check"]).expect_status(3);
    let unknown = check(&warning);
    assert_eq!(unknown.status, 3, "{unknown:#?}");
    screens.add_part(&unknown.output, "status line", &unknown.status_line);
    assert_eq!(check("").status, 0, "it is no longer configured");

    db.execute(
        "ALTER TABLE public.away RENAME TO wrong; INSERT INTO public.wrong VALUES ('a'), ('b')",
    )
    .await;

    for (config, status, critical_count) in [(&warning, 1, 0.0), (&critical, 2, 2.0)] {
        run(config, &["invariant", "check"]).expect_status(1);
        let answer = check(config);
        assert_eq!(answer.status, status, "{answer:#?}");
        assert_eq!(answer.value("invariants"), Some(2.0), "{answer:#?}");
        assert_eq!(answer.value("invariants-critical"), Some(critical_count));
        let suggestion = ": whizbang finding list --state open";
        assert!(answer.status_line.ends_with(suggestion), "{answer:#?}");
    }

    resolve_all_findings(&db);
    assert_eq!(check(&critical).status, 0, "the findings are resolved");

    // The last check of the invariant is too old.
    db.execute(
        "UPDATE whizbang_operator.invariant_checks SET checked_at = now() - interval '2 days'",
    )
    .await;

    let old = check(&critical);
    assert!(
        old.status == 1 && old.status_line.ends_with(": whizbang invariant check"),
        "{old:#?}"
    );
}

#[suite::test(each_era)]
async fn parked_rows_past_their_time_are_found(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let mut rows = Vec::new();
    for table in WorkTable::ALL {
        rows.push(db.insert(table.row()).await.to_string());
    }

    let park = |id: &str, until: &[&str]| {
        let whizbang = Whizbang::new(&db).args(["park", id, "--reason", "r", "--yes"]);
        whizbang.args(until).run().expect_status(0)
    };
    for id in &rows {
        park(id, &["--until", "+1h"]);
    }
    park(&db.insert(Row::outbox()).await.to_string(), &[]);
    assert_eq!(run_check(&db, &["parked-overdue"]).status, 0);

    // Two hours go by.
    let inbox = if db.era() >= Era::V0_2603 {
        "wh_inbox_state"
    } else {
        "wh_inbox"
    };

    let earlier = |table: &str| {
        format!(
            "UPDATE {table} SET scheduled_for = scheduled_for - interval '2 hours' \
             WHERE scheduled_for < '9000-01-01';"
        )
    };

    db.execute(&format!(
        "SET session_replication_role = replica; {}{}{}
         UPDATE whizbang_operator.items SET after = jsonb_set(after, '{{scheduled_for}}',
             to_jsonb((after ->> 'scheduled_for')::timestamptz - interval '2 hours'))
         WHERE after ->> 'scheduled_for' <> 'infinity'",
        earlier("wh_outbox"),
        earlier(inbox),
        earlier("wh_perspective_events"),
    ))
    .await;

    let answer = run_check(&db, &["parked-overdue"]);
    assert_eq!(answer.status, 1, "{answer:#?}");
    assert_eq!(answer.value("parked-overdue"), Some(3.0), "{answer:#?}");

    Whizbang::new(&db)
        .args(["retry", &rows[0], "--reason", "r", "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(
        run_check(&db, &["parked-overdue"]).value("parked-overdue"),
        Some(2.0),
        "what was scheduled since is not overdue"
    );
}

#[suite::test]
async fn the_end_of_the_audit_is_verified_in_bounded_time() {
    let db = TestDatabase::new(Era::V0_1024).await;
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    Whizbang::new(&db)
        .args(["dlq", "note", &id, "text", "--reason", "r", "--yes"])
        .run()
        .expect_status(0);

    db.execute(
        "SET LOCAL SESSION AUTHORIZATION whizbang_test_operator;
           SET search_path = whizbang_operator;
         DO $$ DECLARE id uuid := (SELECT operation_id FROM operations ORDER BY started_at DESC
           LIMIT 1);
         BEGIN FOR i IN 1..300 LOOP PERFORM append_audit(id); END LOOP; END $$",
    )
    .await;

    let intact = run_check(&db, &["audit-chain"]);
    assert_eq!(intact.status, 0, "{intact:#?}");

    let last: i64 = db
        .scalar("SELECT max(sequence) FROM whizbang_operator.audit")
        .await;

    // The rest of the line depends on whether the comparison with the data took more than half a
    // second, which it can on a busy machine.
    let last_200 = format!("entries {} to {last} of {last} are intact", last - 199);
    assert!(intact.status_line.contains(&last_200), "{intact:#?}");

    for tampering in [
        format!(
            "UPDATE audit SET body = body || ' ' WHERE sequence = {}",
            last - 3
        ),
        format!("DELETE FROM audit WHERE sequence = {}", last - 5),
        format!("DELETE FROM audit WHERE sequence = {last}"),
        "DELETE FROM audit_head".to_owned(),
    ] {
        let db = TestDatabase::new(Era::V0_1024).await;
        let id = db.insert(DeadLetter::outbox()).await.to_string();
        Whizbang::new(&db)
            .args(["dlq", "note", &id, "text", "--reason", "r", "--yes"])
            .run()
            .expect_status(0);

        db.execute(&format!(
            "SET LOCAL SESSION AUTHORIZATION whizbang_test_operator;
               SET search_path = whizbang_operator;
             DO $$ DECLARE id uuid := (SELECT operation_id FROM operations ORDER BY started_at DESC
               LIMIT 1);
             BEGIN WHILE (SELECT sequence FROM audit_head) < {last} LOOP PERFORM append_audit(id);
               END LOOP; END $$;
             RESET SESSION AUTHORIZATION; SET session_replication_role = replica; {tampering}"
        ))
        .await;

        let broken = run_check(&db, &["audit-chain"]);
        assert_eq!(broken.status, 2, "{tampering}: {broken:#?}");
        assert_eq!(
            broken.value("audit-chain"),
            Some(1.0),
            "{tampering}: {broken:#?}"
        );
        assert!(
            broken.status_line.ends_with(": whizbang audit verify"),
            "{broken:#?}"
        );
    }
}

/// A check declares its queries for prefetching separately from running them. Any mismatch costs an
/// extra round trip, which is slow far from the database.
#[suite::test(any_era)]
async fn a_check_runs_only_the_queries_it_declared(db: TestDatabase) {
    make_healthy(&db).await;
    let trips = |check: &str| {
        let proxy = Proxy::new(&db);
        let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", proxy.url());
        program.args(["check", check]).run().expect_status(0);
        proxy.round_trips()
    };

    let checks = json_report(&db, &[]);
    // The report omits `interrupted-operations` unless there are any, so that name is added below.
    let names = checks["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["check"].as_str().unwrap());

    // Without sagas, this check sends no query.
    let baseline = trips("stuck-sagas");
    for name in names.chain(["interrupted-operations"]) {
        // The stream search depends on an earlier answer, so it takes one more trip.
        assert_eq!(
            trips(name),
            baseline + usize::from(name == "blocked-streams"),
            "{name}"
        );
    }
}
