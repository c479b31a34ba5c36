//! Selecting by filter works like selecting by id: same items, same warnings, and one transaction
//! if that is enough.

use serde_json::json;
use uuid::Uuid;

use super::{change_command, replay_command, summary, totals};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_with_several_dead_letters_is_one_item(db: TestDatabase) {
    let outbox = || DeadLetter::outbox().message_type("Bulk.Placed");
    let message = Uuid::now_v7();
    let settled = Uuid::now_v7();
    let recovered = |row: Row, at| row.recovered().column("recovered_at", time(at));
    db.insert(recovered(
        outbox().source(message).generation("1.0").at("-3h"),
        "-2h",
    ))
    .await;

    let open = db.insert(outbox().source(message).at("-1h")).await;
    db.insert(recovered(outbox().source(settled).at("-3h"), "-2h"))
        .await;

    let dry_run = replay_command(&db, &["--dry-run", "--max-items", "2"])
        .run()
        .expect_status(0);
    assert_eq!(
        summary(&dry_run)["matched"],
        1,
        "not even --again replays a recovered one"
    );

    let args = [
        "replay",
        "--type",
        "Bulk.*",
        "--allow-out-of-order",
        "--allow-lossy",
        "--yes",
        "--max-items",
        "1",
    ];
    assert_eq!(
        totals(&change_command(&db, &args).run().expect_status(0)),
        [1, 1, 0, 0, 0]
    );

    let status: i32 = db
        .scalar(&format!(
            "SELECT recovery_status FROM wh_dead_letters WHERE dead_letter_id = '{open}'"
        ))
        .await;
    assert!([1, 3].contains(&status), "{status}");
    assert_eq!(
        db.scalar::<Uuid>("SELECT message_id FROM wh_outbox").await,
        message
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn again_replays_the_open_dead_letter_beside_a_settled_one(db: TestDatabase) {
    for by_id in [false, true] {
        let kind = if by_id { "Ids.Placed" } else { "Filter.Placed" };
        let message = Uuid::now_v7();
        let letter = || DeadLetter::outbox().message_type(kind).source(message);
        let settled = letter().recovered().column("recovered_at", time("-2h"));
        db.insert(settled.generation("1.0").at("-3h")).await;
        db.insert(letter().at("-1h")).await;

        let id = message.to_string();
        let list = ["dlq", "list", "--type", kind, "-o", "json"];
        let listed = Whizbang::new(&db).args(list).run().expect_status(0);
        let signature = listed.json()["data"][0]["signature"]
            .as_str()
            .unwrap()
            .to_owned();
        let selection: &[&str] = if by_id {
            &[&id]
        } else {
            &["--type", kind, "--signature", &signature]
        };
        let args = [
            &[
                "replay",
                "--again",
                "--allow-out-of-order",
                "--allow-lossy",
                "--yes",
            ],
            selection,
        ]
        .concat();
        assert_eq!(
            totals(&change_command(&db, &args).run().expect_status(0)),
            [1, 1, 0, 0, 0]
        );

        let requeued_sql = format!("SELECT count(*) FROM wh_outbox WHERE message_id = '{message}'");
        assert_eq!(db.scalar::<i64>(&requeued_sql).await, 1);
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_small_selection_is_one_transaction_and_one_record(db: TestDatabase) {
    // Over a network, the number of statements determines the cost.
    let statements = |args: &[&str]| -> Vec<String> {
        let output = Whizbang::new(&db)
            .args(args)
            .args(["--reason", "r", "--yes", "-vv"])
            .run();
        let stderr = output.expect_status(0).stderr;

        stderr
            .lines()
            .filter(|line| line.contains("elapsed="))
            .map(str::to_owned)
            .collect()
    };

    db.insert(Row::outbox().message_type("Bulk.Placed")).await;
    let other = db.insert(Row::outbox()).await.to_string();
    let by_id = statements(&["park", &other]);
    let by_filter = statements(&["park", "--type", "Bulk.*"]);
    assert!((6..=18).contains(&by_id.len()), "{by_id:#?}");
    assert!(
        by_filter.len() <= by_id.len() + 3,
        "{by_filter:#?} by id {by_id:#?}"
    );

    let records: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.audit")
        .await;
    assert_eq!(records, 2);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dry_run_the_question_and_the_change_have_the_same_numbers(db: TestDatabase) {
    for by_id in [false, true] {
        let name = if by_id { "Ids.Placed" } else { "Filter.Placed" };
        // Two are replayed, and two need a flag that confirming a batch does not replace.
        let letters = [
            DeadLetter::outbox_without_stream(),
            DeadLetter::outbox_without_stream(),
            DeadLetter::outbox(),
            DeadLetter::outbox(),
        ];

        let mut ids = Vec::new();
        for letter in letters {
            ids.push(db.insert(letter.message_type(name)).await.to_string());
        }

        let mut args = vec!["replay"];
        if by_id {
            args.extend(ids.iter().map(String::as_str));
        } else {
            args.extend(["--type", name]);
        }

        let dry_run = change_command(&db, &[&args[..], &["--dry-run"]].concat())
            .run()
            .expect_status(0);
        let ready = if by_id { "pending" } else { "ready" };
        assert_eq!(
            (&summary(&dry_run)["matched"], &summary(&dry_run)[ready]),
            (&json!(4), &json!(2)),
            "{name}"
        );

        for answer in ["n", "o"] {
            let program = Whizbang::new(&db).args(&args).args(["--reason", "r"]);
            let mut terminal = program.spawn_on_terminal();
            terminal.expect("Replay [a]ll 4, [o]nly the 2 ");

            if answer == "n" {
                terminal.send("n\r");
                terminal.finish().expect_status(5);
                continue;
            }

            terminal.send("o\r");
            terminal.expect("Hold the 2 ");
            terminal.send("n\r");
            terminal.finish().expect_status(3);
            let recorded: Vec<i64> = db
                .scalar(
                    "SELECT ARRAY[matched, done, skipped] \
                     FROM whizbang_operator.operations ORDER BY started_at DESC LIMIT 1",
                )
                .await;
            assert_eq!(recorded, [4, 2, 2], "{name}");
        }
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn warnings_are_reported_by_kind(db: TestDatabase) {
    let mut screens = Screens::new();
    for count in 1..=3 {
        let row = DeadLetter::outbox()
            .message_type("Bulk.Placed")
            .at(&format!("-{count}h"));
        db.insert(row.body(json!({"orderId": "4711"}))).await;
    }

    let output = replay_command(&db, &["--yes"]).run().expect_status(0);
    let warnings = summary(&output)["warnings"].clone();
    assert!(
        warnings
            .as_array()
            .unwrap()
            .iter()
            .any(|kind| kind["count"] == 3),
        "{warnings}"
    );
    screens.add_field(&output, "/summary/warnings");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn filters_and_ids_give_the_same_warnings(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-3h").parked())
        .await;

    let blocked = db
        .insert(
            Row::outbox()
                .stream(stream)
                .at("-2h")
                .message_type("Bulk.Blocked")
                .parked(),
        )
        .await;

    // The tenant could only come from the dead letter, which has none.
    let letter = DeadLetter::outbox_without_stream()
        .message_type("Bulk.Lossy")
        .body(json!({"orderId": "4711"}));
    let lossy = db.insert(letter).await;
    for (verb, kind, id, warning) in [
        (
            &["unpark", "--include-postponed"][..],
            "Bulk.Blocked",
            blocked,
            "still blocked by 1 message ahead of it in its stream",
        ),
        (
            &["replay", "--allow-lossy"],
            "Bulk.Lossy",
            lossy,
            "tenant scope is lost",
        ),
    ] {
        let id = id.to_string();
        for selection in [&[id.as_str()][..], &["--type", kind]] {
            let words = [verb, selection].concat();
            let dry_run = change_command(&db, &[&words[..], &["--dry-run"]].concat())
                .run()
                .expect_status(0);
            assert!(
                dry_run.stdout.contains(warning),
                "{words:?}: {}",
                dry_run.stdout
            );

            let mut terminal = Whizbang::new(&db)
                .args(words)
                .args(["--reason", "r"])
                .spawn_on_terminal();
            terminal.expect(warning);
            terminal.expect("Continue?");
            terminal.send("n\r");

            terminal.finish().expect_status(5);
        }
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_preview_says_which_messages_it_is_about(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut ids = Vec::new();
    for nth in 0..12 {
        let error = [
            "System.TimeoutException: order 17 took too long",
            "System.IO.IOException: full",
        ][nth % 2];
        let letter = DeadLetter::outbox_without_stream()
            .message_type("Shop.Told.Placed, Shop")
            .error(&format!("{error}\n at X()"));

        ids.push(db.insert(letter).await.to_string());
    }

    let shown = |selection: &[&str]| {
        let program = Whizbang::new(&db)
            .args(["replay", "--dry-run"])
            .args(selection);
        program.run().expect_status(0)
    };
    screens.add(&shown(&[&ids[0]]));

    let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
    screens.add(&shown(&ids));
    screens.add(&shown(&["--type", "Shop.Told.*"]));
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn all_needed_flags_are_named_at_once(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = || DeadLetter::outbox().message_type("Bulk.Flags");
    db.insert(letter()).await;

    db.insert(letter().given_up()).await;
    let flags = [
        "--allow-lossy",
        "--allow-out-of-order",
        "--override-disposition",
    ];
    let needed = "--allow-unknown-order --override-disposition";

    let args = ["replay", "--type", "Bulk.Flags", "--allow-lossy"];
    let by_status = ["--status", "undecided", "--status", "given-up", "--dry-run"];
    let dry_run = change_command(&db, &[&args[..], &by_status].concat())
        .run()
        .expect_status(0);
    assert!(dry_run.stderr.contains(needed), "{}", dry_run.stderr);
    screens.add_stderr(&dry_run);

    let done = change_command(&db, &[&args[..3], &flags, &["--yes"]].concat())
        .run()
        .expect_status(0);
    assert_eq!(totals(&done), [2, 2, 0, 0, 0]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_filter_that_excludes_nothing_counts_as_no_filter(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    db.insert(Row::outbox()).await;
    for words in [
        ["replay", "--type", "*"],
        ["dlq", "hold", "--error-contains="],
        ["dlq", "give-up", "--error-matches=.*"],
        ["park", "--attempts", ">=0"],
        ["retry", "--handler", "**"],
    ] {
        let output = change_command(&db, &[&words[..], &["--yes"]].concat())
            .run()
            .expect_status(2);
        output.assert_stderr_contains("--all");
    }

    change_command(&db, &["park", "--type", "*", "--all", "--yes"])
        .run()
        .expect_status(0);
}
