//! Given the wrong kind of id, a command says what the id is and which command accepts it.

use uuid::Uuid;

use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

/// Runs the first backquoted command on standard error, as printed.
#[track_caller]
fn run_suggested_command(db: &TestDatabase, output: &Output) -> Output {
    let command = output
        .stderr
        .split('`')
        .nth(1)
        .unwrap_or_else(|| panic!("no command in {}", output.stderr));
    let words: Vec<&str> = command
        .strip_prefix("whizbang ")
        .unwrap()
        .split(' ')
        .collect();

    run(db, &words).expect_status(0)
}

#[suite::test(any_era)]
async fn a_stream_id_is_recognized_where_a_message_is_expected(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let row = db.insert(Row::outbox().stream(stream).parked()).await;

    let shown = run(&db, &["message", "show", &stream.to_string()]).expect_status(6);
    screens.add(&shown);
    assert!(
        run_suggested_command(&db, &shown)
            .stdout
            .contains(&row.to_string())
    );

    let refused = change(&db, &["park", &stream.to_string()])
        .run()
        .expect_status(6);
    screens.add(&refused);
}

#[suite::test(any_era)]
async fn an_unknown_id_is_no_match(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = Uuid::now_v7().to_string();

    for verb in [&["replay"][..], &["park"], &["dlq", "hold"]] {
        let output = run(&db, &[verb, &[&id, "--reason", "r", "--yes"]].concat()).expect_status(6);
        screens.add(&output);
        output.assert_stdout_contains(&format!("`whizbang find {id}`"));
    }
}

#[suite::test(any_era)]
async fn an_operation_or_schedule_id_is_recognized_where_a_stream_is_expected(db: TestDatabase) {
    let mut screens = Screens::new();
    let row = db.insert(Row::outbox()).await.to_string();
    change(&db, &["park", &row]).run().expect_status(0);

    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    let stream = Uuid::now_v7();
    let occurrence = db.insert(Row::outbox().stream(stream)).await;
    let schedule = db
        .insert(Row::schedule(1).column("stream_id", stream.to_string()))
        .await;

    for command in ["blocked", "show"] {
        let shown = run(&db, &["stream", command, &operation.to_string()]).expect_status(6);
        screens.add(&shown);
        assert!(
            run_suggested_command(&db, &shown).stdout.contains(&row),
            "{}",
            shown.stderr
        );

        let shown = run(&db, &["stream", command, &schedule.to_string()]).expect_status(6);
        screens.add(&shown);
        assert!(
            run_suggested_command(&db, &shown)
                .stdout
                .contains(&occurrence.to_string()),
            "{}",
            shown.stderr
        );

        let shown = run(&db, &["stream", command, &Uuid::now_v7().to_string()]).expect_status(6);
        screens.add(&shown);
    }
}

#[suite::test(full, any_era)]
async fn every_command_explains_an_id_of_the_wrong_kind(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let dead_stream = Uuid::now_v7();
    let row = db.insert(Row::outbox().stream(stream).parked()).await;
    db.insert(DeadLetter::outbox().stream(dead_stream)).await;

    let event = db.insert(Row::stored_event(Uuid::now_v7(), 1)).await;
    let instance = db.insert(Row::gone_instance()).await;
    let schedule = db.insert(Row::schedule(1)).await;
    change(
        &db,
        &[
            "retry",
            &row.to_string(),
            "--at",
            "+2h",
            "--include-postponed",
        ],
    )
    .run()
    .expect_status(0);

    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    let dead_letter_verbs: [&[&str]; 5] = [
        &["dlq", "hold"],
        &["dlq", "unhold"],
        &["dlq", "give-up"],
        &["dlq", "retry-by-service"],
        &["replay"],
    ];

    let work_row_verbs: [&[&str]; 4] = [
        &["park"],
        &["retry"],
        &["release-lease"],
        &["promote", "--generation", "g"],
    ];

    for id in [stream, dead_stream, event, instance, schedule, operation] {
        for words in dead_letter_verbs.iter().chain(&work_row_verbs) {
            let refused = change(&db, &[*words, &[&id.to_string()]].concat())
                .run()
                .expect_status(6);
            screens.add(&refused);
        }

        let shown = run(&db, &["dlq", "show", &id.to_string()]).expect_status(6);
        screens.add(&shown);
    }

    for words in dead_letter_verbs {
        let refused = change(&db, &[words, &[&row.to_string()]].concat())
            .run()
            .expect_status(6);
        screens.add(&refused);
    }

    for words in [
        ["message", "show"],
        ["stream", "blocked"],
        ["stream", "show"],
    ] {
        let shown = run(&db, &[words[0], words[1], &instance.to_string()]).expect_status(6);
        screens.add(&shown);
    }

    let wrong_table = change(&db, &["park", &row.to_string(), "--table", "inbox"]).run();
    screens.add(&wrong_table.expect_status(6));
}

#[suite::test(any_era)]
async fn what_the_service_deleted_is_known_from_the_record(db: TestDatabase) {
    let mut screens = Screens::new();
    let row = db.insert(Row::outbox()).await.to_string();
    run(
        &db,
        &[
            "promote",
            &row,
            "--generation",
            "g",
            "--reason",
            "bad address",
            "--yes",
        ],
    )
    .expect_status(0);

    let dead: Uuid = db
        .scalar("SELECT dead_letter_id FROM wh_dead_letters")
        .await;
    let dead = dead.to_string();

    let wrong_table = change(&db, &["replay", &row, "--table", "inbox"]).run();
    screens.add(&wrong_table.expect_status(6));

    db.execute("DELETE FROM wh_dead_letters").await;
    let shown = run(&db, &["message", "show", &dead])
        .expect_status(0)
        .stdout;
    assert!(
        shown.contains(&row) && shown.contains("bad address"),
        "{shown}"
    );

    for words in [
        ["dlq", "show", &dead],
        ["dlq", "show", &row],
        ["stream", "show", &dead],
    ] {
        let output = run(&db, &words).expect_status(6);
        assert!(
            run_suggested_command(&db, &output)
                .stdout
                .contains("bad address"),
            "{}",
            output.stderr
        );
    }

    for (verb, id) in [("park", &row), ("replay", &dead)] {
        screens.add(&change(&db, &[verb, id]).run().expect_status(6));
    }
}

#[suite::test(any_era)]
async fn a_verb_names_the_row_that_a_projection_has_of_an_event(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let item = db
        .insert(Row::perspective_event().stream(stream).event(event))
        .await;

    for verb in ["park", "promote"] {
        let words = [
            verb,
            &event.to_string(),
            "--reason",
            "r",
            "--yes",
            "-o",
            "json",
        ];
        let output = run(&db, &words).expect_status(6);

        let report = output.json();
        let message = report["data"][0]["message"].as_str().unwrap();
        assert!(message.contains(&item.to_string()), "{message}");
        screens.add_field(&output, "/data/0/message");
    }
}

#[suite::test(any_era)]
async fn ids_of_a_change_are_those_that_were_changed(db: TestDatabase) {
    let good = db.insert(Row::outbox()).await.to_string();
    let done = db.insert(WorkTable::Outbox.row()).await.to_string();
    change(&db, &["park", &done]).run().expect_status(0);
    let unknown = Uuid::now_v7().to_string();
    let args = |last| {
        [
            "park", &good, &done, &unknown, "--reason", "r", "-o", "ids", last,
        ]
    };

    // Only changed ids are printed, so that they can be piped into another command.
    assert_eq!(
        run(&db, &args("--dry-run")).expect_status(0).stdout,
        format!("{good}\n")
    );
    assert_eq!(
        run(&db, &args("--yes")).expect_status(3).stdout,
        format!("{good}\n")
    );
    assert_eq!(run(&db, &args("--yes")).expect_status(6).stdout, "");

    // `promote` prints message ids, which the dead-letter commands accept too.
    let args = [
        "promote",
        &good,
        "--generation",
        "g",
        "--reason",
        "r",
        "--yes",
        "-o",
        "ids",
    ];
    let promoted = run(&db, &args).expect_status(0).stdout;
    assert_eq!(promoted, format!("{good}\n"));

    let unhold = [
        "dlq",
        "unhold",
        "-",
        "--reason",
        "r",
        "--dry-run",
        "-o",
        "json",
    ];

    let unheld = Whizbang::new(&db)
        .args(unhold)
        .stdin(promoted)
        .run()
        .expect_status(0)
        .json();
    assert_eq!(unheld["data"][0]["message_id"], good.as_str(), "{unheld}");
}

#[suite::test(any_era)]
async fn a_time_that_has_passed_comes_before_approval(db: TestDatabase) {
    let row = db.insert(Row::outbox()).await.to_string();
    let cases = [
        vec!["park", &row, "--until", "2h ago"],
        vec!["retry", &row, "--at", "2h ago"],
    ];

    for words in cases {
        for approval in [&[][..], &["--yes"][..], &["--dry-run"][..]] {
            let output = Whizbang::new(&db)
                .args(words.clone())
                .args(["--reason", "r"])
                .args(approval.to_vec())
                .run();
            assert_eq!(
                output.status, 2,
                "{words:?} {approval:?}: {}",
                output.stderr
            );
        }
    }

    assert_eq!(run(&db, &["park", &row, "--reason", "r"]).status, 5);
}
