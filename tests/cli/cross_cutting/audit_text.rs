//! Free text for the audit log has a maximum length.

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

#[suite::test(era(V0_1024))]
async fn text_over_the_limit_is_a_usage_error(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await.to_string();

    // The text is the last argument.
    let commands = [
        ("dlq hold ID --yes --reason", 10_000),
        ("dlq hold ID --yes --ticket", 500),
        ("dlq hold ID --yes --actor", 200),
        ("dlq note --yes ID", 10_000),
        ("finding resolve ID --yes --evidence", 10_000),
        ("dlq sweep --yes --generation", 200),
        ("promote ID --yes --generation", 200),
        ("policy set hold --over 1 --yes --environment", 200),
        ("check --ack instances --until +1h --reason", 10_000),
        ("dlq show ID --payload --reason", 10_000),
        ("dlq show ID --payload --actor", 200),
    ];
    for (command, limit) in commands {
        let output = Whizbang::new(&db)
            .env("WHIZBANG_REASON", "x")
            .args(command.replace("ID", &id).split(' '))
            .args(["é".repeat(limit + 1)])
            .run();

        // `check` has the exit codes of a monitoring plugin.
        let status = if command.starts_with("check") { 3 } else { 2 };
        let output = output.expect_status(status);
        screens.add_text(command, output.stdout + &output.stderr);
    }

    let operations = "SELECT count(*) FROM whizbang_operator.operations";
    assert_eq!(db.scalar::<i64>(operations).await, 0);

    Whizbang::new(&db)
        .args(["dlq", "hold", &id, "--yes", "--reason", &"é".repeat(10_000)])
        .run()
        .expect_status(0);
}

#[suite::test(era(V0_1024))]
async fn a_plan_with_a_longer_reason_from_an_earlier_version_can_be_applied(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let planned = Whizbang::new(&db)
        .args(["dlq", "hold", "--all", "--plan-only"])
        .args(["--reason", "x", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    db.execute(
        "SET session_replication_role = replica;
         UPDATE whizbang_operator.operations SET reason = repeat('x', 5000)",
    )
    .await;

    let id = planned["summary"]["operation_id"].as_str().unwrap();
    Whizbang::new(&db)
        .args(["operation", "apply", id, "--yes"])
        .run()
        .expect_status(0);
}
