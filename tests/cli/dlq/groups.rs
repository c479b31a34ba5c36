//! `dlq groups`: how dead letters are grouped, how groups are described, and which errors are new.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db)
        .args(["dlq", "groups", "-o", "json"])
        .args(args)
        .run()
}

fn fetch_groups(db: &TestDatabase, args: &[&str]) -> Vec<Value> {
    run(db, args).expect_status(0).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

fn timeout_error(order: u32) -> String {
    format!(
        "System.TimeoutException: order {order} took longer than {}s\n   at \
         Shop.Orders.Publisher.Send() in /src/Publisher.cs:line {order}",
        order % 60
    )
}

#[suite::test(any_era)]
async fn an_error_groups_alike_in_a_work_row_and_in_a_dead_letter(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut order = 100;
    for table in WorkTable::ALL {
        let mut failing = || {
            order += 1;
            table
                .row()
                .attempts(12)
                .failures(12)
                .failed(&timeout_error(order))
        };
        let dead = db.insert(failing()).await;
        db.insert(failing()).await;

        Whizbang::new(&db)
            .args([
                "promote",
                &dead.to_string(),
                "--generation",
                "1.0",
                "--reason",
                "poison",
                "--yes",
            ])
            .run()
            .expect_status(0);
    }

    let found = fetch_groups(&db, &["--work"]);
    assert_eq!(found.len(), 1, "{found:?}");
    assert_eq!(
        (&found[0]["count"], &found[0]["work_rows"]),
        (&json!(3), &json!(3))
    );
    assert_eq!(fetch_groups(&db, &[])[0]["work_rows"], Value::Null);

    // An error seen only in work rows forms a group with zero dead letters.
    db.insert(Row::outbox().failed("System.FormatException: no such currency"))
        .await;
    let found = fetch_groups(&db, &["--work"]);
    assert_eq!(found.len(), 2);
    assert_eq!(
        (&found[1]["count"], &found[1]["work_rows"]),
        (&json!(0), &json!(1))
    );
    assert_eq!(
        (&found[1]["first_seen"], &found[1]["new"]),
        (&Value::Null, &Value::Null)
    );
    assert_eq!(fetch_groups(&db, &["--work", "--table", "broker"]).len(), 0);
    assert_eq!(
        fetch_groups(&db, &["--work", "--table", "inbox"])[0]["work_rows"],
        1
    );

    let refused = run(&db, &["--work", "--status", "on-hold"]).expect_status(2);
    screens.add(&refused);
}

#[suite::test(quick, any_era)]
async fn a_group_has_its_count_its_streams_and_its_times(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let letter = |order, at: &str| DeadLetter::outbox().error(&timeout_error(order)).at(at);
    db.insert(letter(1, "2026-03-01T10:00:00Z").stream(stream))
        .await;

    db.insert(
        letter(2, "2026-03-01T12:00:00Z")
            .stream(stream)
            .column("error_fingerprint", "aa11"),
    )
    .await;

    let sample = db
        .insert(letter(3, "2026-03-01T14:00:00Z").column("error_fingerprint", "bb22"))
        .await;
    db.insert(letter(4, "2026-03-01T11:00:00Z").column("stream_id", Value::Null))
        .await;

    let found = fetch_groups(&db, &[]);
    assert_eq!(found.len(), 1);

    let group = &found[0];
    assert_eq!((&group["count"], &group["streams"]), (&json!(4), &json!(2)));
    assert_eq!(group["first_seen"], "2026-03-01T10:00:00.000000Z");
    assert_eq!(group["last_seen"], "2026-03-01T14:00:00.000000Z");
    assert_eq!(group["sample_id"], json!(sample));
    assert_eq!(
        group["sample_error"],
        "System.TimeoutException: order 3 took longer than 3s"
    );
    assert_eq!(group["fingerprints"], json!(["aa11", "bb22"]));

    let error = group["error"].as_str().unwrap();
    assert!(
        error.starts_with("System.TimeoutException: order") && !error.contains('3'),
        "{error}"
    );
}

#[suite::test(any_era)]
async fn the_signature_of_a_group_finds_its_dead_letters(db: TestDatabase) {
    for order in 0..3 {
        db.insert(DeadLetter::inbox().error(&timeout_error(order)))
            .await;
    }

    db.insert(DeadLetter::inbox().error("System.FormatException: no such currency"))
        .await;
    for group in fetch_groups(&db, &[]) {
        let signature = group["signature"].as_str().unwrap();
        let listed = Whizbang::new(&db)
            .args(["dlq", "list", "--signature", signature, "-o", "ids"])
            .run()
            .expect_status(0);
        assert_eq!(json!(listed.stdout.lines().count()), group["count"]);

        let alone = run(&db, &["--signature", signature]).json();
        assert_eq!(
            (
                alone["data"].as_array().unwrap().len(),
                &alone["summary"]["total"]
            ),
            (1, &group["count"])
        );

        let held = Whizbang::new(&db)
            .args([
                "dlq",
                "hold",
                "--signature",
                signature,
                "--reason",
                "no",
                "--yes",
                "-o",
                "json",
            ])
            .run()
            .expect_status(0);
        assert_eq!(held.json()["summary"]["done"], group["count"]);
    }

    let signatures = Whizbang::new(&db)
        .args(["dlq", "groups", "-o", "ids"])
        .run()
        .expect_status(0);
    assert_eq!(signatures.stdout.lines().count(), 2);
}

#[suite::test(any_era)]
async fn an_error_is_new_when_it_first_came_up_under_the_newest_generation(db: TestDatabase) {
    let letter = |error: &str, generation: &str, at: &str| {
        DeadLetter::outbox()
            .error(error)
            .generation(generation)
            .at(at)
    };

    let known = "System.Exception: known to us";
    let fresh = "System.FormatException: no such currency";
    db.insert(
        letter(known, "1.0", "-3h")
            .recovered()
            .column("recovered_at", "2026-01-01T00:00:00Z"),
    )
    .await;

    db.insert(letter(known, "2.0", "-2h")).await;
    db.insert(letter(fresh, "2.0", "-1h")).await;

    // An instance of the previous build may still be running, and produce the latest dead letter.
    db.insert(letter(known, "1.0", "-1m")).await;

    // Filtering must not make an error look new. The newest generation may have no matching dead
    // letters.
    for filter in [
        &[][..],
        &["--status", "undecided"],
        &["--generation", "2.0"],
        &["--newer-than", "150m"],
        &["--table", "outbox"],
    ] {
        let mut found: Vec<_> = fetch_groups(&db, filter)
            .into_iter()
            .map(|group| {
                (
                    group["error"].as_str().unwrap().to_owned(),
                    group["new"].clone(),
                    group["new_in"].clone(),
                )
            })
            .collect();
        found.sort_by(|a, b| a.0.cmp(&b.0));

        let expected = [(known, false, "1.0"), (fresh, true, "2.0")]
            .map(|(error, new, generation)| (error.to_owned(), json!(new), json!(generation)));
        assert_eq!(found, expected, "{filter:?}");
    }
}

#[suite::test(any_era)]
async fn an_untyped_error_is_recognized_from_filtered_out_rows_too(db: TestDatabase) {
    let letter = |error: &str, generation: &str, at: &str| {
        DeadLetter::outbox()
            .error(error)
            .generation(generation)
            .at(at)
    };

    db.insert(letter("no answer from 10.0.0.1", "1.0", "-3h"))
        .await;
    db.insert(letter("no answer from 10.0.0.2", "2.0", "-2h"))
        .await;
    db.insert(letter("System.FormatException: x", "3.0", "-1h"))
        .await;

    let found = fetch_groups(&db, &["--generation", "2.0"]);
    assert_eq!(
        (&found[0]["new"], &found[0]["new_in"]),
        (&json!(false), &json!("1.0")),
        "{found:?}"
    );

    let found = fetch_groups(&db, &["--generation", "3.0"]);
    assert_eq!(
        (&found[0]["new"], &found[0]["new_in"]),
        (&json!(true), &json!("3.0")),
        "{found:?}"
    );
}

#[suite::test(any_era)]
async fn empty_errors_are_a_group_without_a_signature(db: TestDatabase) {
    db.insert(DeadLetter::outbox().column("error_text", Value::Null))
        .await;
    db.insert(DeadLetter::inbox().error("  ")).await;
    db.insert(DeadLetter::inbox().error(&timeout_error(1)))
        .await;

    let found = fetch_groups(&db, &[]);
    assert_eq!(found.len(), 2);
    assert_eq!(
        (&found[0]["signature"], &found[0]["count"]),
        (&Value::Null, &json!(2))
    );

    let signature = found[1]["signature"].as_str().unwrap().to_owned();
    assert_eq!(fetch_groups(&db, &["--signature", &signature]).len(), 1);
}

#[suite::test(any_era)]
async fn the_largest_groups_come_first_and_the_rest_is_counted(db: TestDatabase) {
    let mut screens = Screens::new();
    for (error, count) in [
        ("A.OneException: x", 1),
        ("A.TwoException: x", 3),
        ("A.ThreeException: x", 2),
    ] {
        for _ in 0..count {
            db.insert(DeadLetter::outbox().error(error)).await;
        }
    }

    let counts: Vec<_> = fetch_groups(&db, &[])
        .iter()
        .map(|group| group["count"].clone())
        .collect();
    assert_eq!(counts, [json!(3), json!(2), json!(1)]);

    let first = run(&db, &["--limit", "1"]).expect_status(0);
    screens.add_stderr(&first);

    let first = first.json();
    assert_eq!(
        (
            &first["data"][0]["count"],
            first["data"].as_array().unwrap().len()
        ),
        (&json!(3), 1)
    );
    assert_eq!(first["summary"], json!({"groups": 3, "total": 6}));

    Whizbang::new(&db)
        .args([
            "dlq",
            "groups",
            "--destination",
            "nowhere",
            "--fail-if-empty",
        ])
        .run()
        .expect_status(4);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn groups_of_several_services_stay_apart(db: TestDatabase) {
    add_billing_service(&db).await;
    db.insert(DeadLetter::outbox().error(&timeout_error(1)))
        .await;
    if db.era() != Era::V0_962 {
        db.execute(&format!(
            "INSERT INTO {BILLING}.wh_dead_letters SELECT * FROM wh_dead_letters"
        ))
        .await;
    }

    let found = fetch_groups(&db, &["--all-schemas"]);
    let services: Vec<_> = found
        .iter()
        .map(|group| group["service"].as_str().unwrap())
        .collect();
    let expected = if db.era() == Era::V0_962 {
        vec!["public"]
    } else {
        vec![BILLING, "orders_svc"]
    };
    assert_eq!(services, expected);
    assert!(found.iter().all(|group| group["count"] == 1));
}

#[suite::test]
async fn a_long_trace_is_grouped_by_its_application_frames() {
    let db = TestDatabase::new(Era::StandAlone).await;
    for frame_count in [1, 100] {
        let frames =
            "   at System.Net.Http.HttpConnectionPool.ConnectAsync()\n".repeat(frame_count);
        let error = format!("A.RefusedException: no\n{frames}   at Shop.Carrier.Send()");
        db.insert(DeadLetter::outbox().error(&error)).await;
    }

    let groups = fetch_groups(&db, &[]);
    assert_eq!(groups.len(), 1);

    let signature = groups[0]["signature"].as_str().unwrap();
    let listed = Whizbang::new(&db)
        .args(["dlq", "list", "--signature", signature, "-o", "json"])
        .run()
        .json();
    let mut lengths: Vec<usize> = (listed["data"].as_array().unwrap().iter())
        .map(|letter| letter["error"].as_str().unwrap().len())
        .collect();
    lengths.sort_unstable();
    assert_eq!(lengths[1..], [4_000]);
}

#[suite::test]
async fn people_see_a_real_error_and_are_warned_about_mixed_verdicts() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let error = "Shop.LabelException: no label for parcel 17";
    // A transport exception is transient, and a validation error is not.
    for reason in [2, 2, 4] {
        let letter = DeadLetter::outbox()
            .needs_decision()
            .reason(reason)
            .error(error);
        db.insert(letter.at("-10m")).await;
    }

    assert_eq!(
        fetch_groups(&db, &[])[0]["error"],
        "Shop.LabelException: no label for parcel <n>"
    );
    Screens::new().add(&Whizbang::new(&db).args(["dlq", "groups"]).run());
}

#[suite::test(full, era(V0_2603))]
async fn errors_with_a_common_stack_are_grouped_as_if_they_were_read_whole(db: TestDatabase) {
    db.insert(DeadLetter::outbox().at("-3h")).await;
    db.execute(
        r"ALTER TABLE wh_dead_letters SET (autovacuum_enabled = false), DISABLE TRIGGER USER;
          INSERT INTO wh_dead_letters
          SELECT copy.*
          FROM wh_dead_letters AS d, generate_series(1, 4500) AS n,
               concat((ARRAY['System.TimeoutException', 'Shop.StockException'])[1 + n % 2],
                      ': the order SO-', n, ' failed', E'\n   at Shop.Receptor', n % 3, '.Run()',
                      repeat(E'\n   at Whizbang.Stage.InvokeAsync()', 100)) AS error,
               jsonb_populate_record(d, jsonb_build_object(
                   'dead_letter_id', gen_random_uuid(), 'source_id', gen_random_uuid(),
                   'dead_lettered_at', now() - interval '3 h' - n * interval '1 s',
                   'error_text', error || ', last error: ' || error)) AS copy",
    )
    .await;

    // Without statistics, the table counts as too small to look for common stacks.
    let groups = fetch_groups(&db, &[]);
    assert_eq!(groups.len(), 7);

    db.execute("ANALYZE wh_dead_letters").await;
    assert_eq!(fetch_groups(&db, &[]), groups);

    let signature = groups[0]["signature"].as_str().unwrap();
    assert_eq!(fetch_groups(&db, &["--group", signature]), groups[..1]);
}

#[suite::test(each_era(V0_962, V0_1024))]
async fn the_suggestions_name_a_service_wherever_its_dead_letters_are(db: TestDatabase) {
    let letter = DeadLetter::outbox().error(&timeout_error(1)).at("-1h");
    let id = db.insert(letter.column("recovery_attempts", 9)).await;
    let command = |line: &str| Whizbang::new(&db).args(line.split(' '));

    let groups = command("dlq groups").run_on_terminal();
    let mut steps = groups.next_steps().into_iter();
    assert!(steps.any(|step| step.starts_with("replay")), "{groups:#?}");

    add_billing_service(&db).await;
    let message: Uuid = db.scalar("SELECT source_id FROM wh_dead_letters").await;
    for line in [
        "dlq groups",
        "dlq list",
        "dlq histogram",
        &format!("classify {id}"),
        &format!("message show {message}"),
    ] {
        let output = command(&format!("{line} --schema orders_svc")).run();
        let steps = output.next_steps().join("\n");
        assert!(steps.contains("--schema orders_svc"), "{output:#?}");
        assert!(!steps.contains("public"), "{output:#?}");

        // A replay in the other service would send the message from the wrong outbox.
        let output = command(&format!("{line} --all-schemas")).run();
        let steps = output.next_steps().join("\n");
        assert!(!steps.contains(BILLING), "{output:#?}");
    }
}

#[suite::test(era(StandAlone))]
async fn one_hold_is_suggested_for_all_that_a_replay_has_left(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    for error in [
        &timeout_error(1),
        "JsonException: not a number",
        "PayException: The card was declined.",
    ] {
        let letter = DeadLetter::outbox().error(error).stream(Uuid::now_v7());
        db.insert(letter.at("-2h").column("recovery_attempts", 9))
            .await;
    }
    let command = |line: &str| Whizbang::new(&db).args(line.split(' '));
    let is_replay = |step: &&str| step.starts_with("replay");

    let first_look = command("dlq groups").run_on_terminal();
    assert!(
        first_look.next_steps().iter().any(is_replay),
        "{first_look:#?}"
    );

    command("replay --cause transient --reason r --yes")
        .run()
        .expect_status(6);
    for screen in [
        command("dlq groups").run(),
        command("dlq groups").run_on_terminal(),
    ] {
        assert_eq!(screen.next_steps()[0], "dlq hold --status needs-decision");
    }
}
