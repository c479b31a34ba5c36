//! Every command that changes a dead letter appends a line to its notes.

use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(any_era)]
async fn every_change_of_a_dead_letter_adds_one_line_of_one_layout(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = db.insert(Row::outbox()).await.to_string();
    let run = |args: &[&str]| {
        let flags = [
            "--yes",
            "--reason",
            "broker was down",
            "--ticket",
            "OPS-7",
            "--actor",
            "ana",
        ];

        Whizbang::new(&db)
            .args(args)
            .args(flags)
            .run()
            .expect_status(0)
    };

    run(&["promote", &message, "--generation", "1"]);
    run(&[
        "dlq",
        "unhold",
        &message,
        "--allow-unknown-order",
        "--allow-lossy",
    ]);
    run(&["dlq", "hold", &message]);
    run(&[
        "dlq",
        "retry-by-service",
        &message,
        "--allow-unknown-order",
        "--allow-lossy",
    ]);
    run(&["dlq", "note", &message, "they answered"]);

    let source: Uuid = message.parse().unwrap();
    let newer = db
        .insert(DeadLetter::outbox_without_stream().source(source).at("5m"))
        .await;
    run(&[
        "replay",
        &newer.to_string(),
        "--supersede-older",
        "--assume-own",
    ]);

    let notes: String = db
        .scalar(&format!(
            "SELECT operator_notes FROM wh_dead_letters WHERE dead_letter_id <> '{newer}'"
        ))
        .await;
    let lines: Vec<&str> = notes
        .lines()
        .map(|line| {
            let (time, rest) = line.split_once(' ').unwrap();
            assert_eq!(
                chrono::DateTime::parse_from_rfc3339(time)
                    .unwrap()
                    .offset()
                    .local_minus_utc(),
                0
            );
            assert!(time.ends_with('Z'), "{line}");
            rest
        })
        .collect();
    assert_eq!(lines.len(), 6, "{notes}");
    assert_eq!(
        lines[..5],
        [
            "ana: promote: broker was down [OPS-7]",
            "ana: unhold: broker was down [OPS-7]",
            "ana: hold: broker was down [OPS-7]",
            "ana: retry-by-service: broker was down [OPS-7]",
            "ana: note: they answered",
        ]
    );
    screens.add_text("the last line of operator_notes", lines[5]);
    assert!(lines[5].contains(&newer.to_string()), "{notes}");
}
