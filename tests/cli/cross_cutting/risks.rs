//! A change shows the same risks for one item as for hundreds.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
enum Risk {
    Overtaken,
    GivenUp,
    NoRetriesLeft,
    GivenUpLater,
    NotDue,
    NoInstance,
}

impl Risk {
    /// The words that its singular and its plural share.
    fn words(self) -> &'static str {
        match self {
            Self::Overtaken => "will run without",
            Self::GivenUp => "will never be retried",
            Self::NoRetriesLeft => "no retries left",
            Self::GivenUpLater => "last retry fails",
            Self::NotDue => "n't due",
            Self::NoInstance => "instance of the service is running",
        }
    }

    /// Lists the risks that a command has warned about, once for each time that it did.
    fn found_in(output: &Output) -> Vec<Self> {
        let lines = output.stderr.lines();
        let warnings = Vec::from_iter(lines.filter(|line| line.starts_with("warning:")));

        let mut risks = Vec::new();
        for &risk in <Self as strum::VariantArray>::VARIANTS {
            let mentions = warnings.iter().filter(|line| line.contains(risk.words()));
            risks.extend(mentions.map(|_| risk));
        }
        risks
    }
}

/// Inserts failing messages that lead their streams, and have one, two and no followers in turn.
async fn insert_heads(db: &TestDatabase, count: usize) -> Vec<String> {
    let mut ids = Vec::new();
    for number in 1..=count {
        let stream = Uuid::now_v7();
        let head = Row::outbox().stream(stream).message_type("Shop.Head");
        let head = head.at("-10m").failed("timeout").attempts(3);
        ids.push(db.insert(head.scheduled_in("4m")).await.to_string());

        for age in ["-9m", "-8m"].into_iter().take(number % 3) {
            db.insert(Row::outbox().stream(stream).at(age)).await;
        }
    }
    ids
}

fn change(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db)
        .args(line.split(' '))
        .args(["--reason", "r"])
}

#[suite::test(full)]
async fn each_verb_shows_the_same_risks_for_1_3_and_600_items() {
    use Risk::*;

    // Each change begins where the one before has ended. The service has no instance.
    let changes: [(&str, &[Risk]); 16] = [
        ("park", &[]),
        ("unpark", &[NotDue]),
        ("promote --give-up", &[Overtaken, GivenUp]),
        ("undo", &[]),
        (
            "promote --let-service-recover --allow-out-of-order --failure-reason TransportException",
            &[Overtaken, GivenUpLater],
        ),
        ("undo", &[]),
        (
            "promote --let-service-recover --allow-out-of-order --failure-reason ValidationError",
            &[Overtaken, NoRetriesLeft],
        ),
        ("undo", &[]),
        ("retry", &[NoInstance]),
        ("promote", &[Overtaken]),
        ("undo", &[NoInstance]),
        ("promote", &[Overtaken]),
        ("dlq hold --status promoted", &[]),
        ("dlq give-up --status on-hold", &[GivenUp]),
        ("undo", &[]),
        (
            "replay --status on-hold --allow-unknown-order",
            &[NoInstance],
        ),
    ];

    for count in [1, 3, 600] {
        let db = TestDatabase::new(Era::V0_4521).await;
        insert_heads(&db, count).await;

        for (verb, risks) in changes {
            let line = match verb {
                "undo" => format!("undo --max-items {count} --allow-unknown-order"),
                _ => format!("{verb} --type Shop.Head --expect {count}"),
            };
            for flag in ["--dry-run", "--yes"] {
                let output = change(&db, &line).args([flag]).run().expect_status(0);
                let found = Risk::found_in(&output);
                assert_eq!(found, risks, "{line} {flag}: {}", output.stderr);
            }
        }
    }
}

#[suite::test]
async fn followers_that_are_promoted_too_are_no_risk_in_any_batch() {
    let db = TestDatabase::new(Era::V0_4521).await;
    let heads = insert_heads(&db, 1).await;
    db.execute(
        "INSERT INTO wh_outbox (message_id, stream_id, destination, message_type, event_data, metadata)
         SELECT gen_random_uuid(), stream_id, destination, message_type, event_data, metadata
           FROM wh_outbox, generate_series(1, 600) WHERE attempts = 0",
    )
    .await;

    let line = format!("promote {} --with-followers --max-items 700", heads[0]);
    for flag in ["--dry-run", "--yes"] {
        let output = change(&db, &line).args([flag]).run().expect_status(0);
        assert_eq!(Risk::found_in(&output), [], "{}", output.stderr);
    }
}

#[suite::test(quick)]
async fn a_result_says_each_thing_once_and_omits_what_its_prompt_showed() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::V0_4521).await;
    let heads = insert_heads(&db, 6).await;

    let line = format!("promote {} --yes", heads[..3].join(" "));
    screens.add(&change(&db, &line).run().expect_status(0));

    let promote = change(&db, "promote --type Shop.Head").env("NO_COLOR", "1");
    let mut terminal = promote.spawn_on_terminal();
    terminal.expect("Continue?");
    terminal.send_line("y");
    let prompted = terminal.finish().expect_status(0);
    assert_eq!(prompted.stdout.matches(Risk::Overtaken.words()).count(), 1);
    screens.add(&prompted);
}
