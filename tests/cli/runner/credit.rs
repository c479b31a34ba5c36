//! The audit log names everybody who had a part in an operation, with their roles.

use serde_json::json;

use super::{Team, create_role};
use crate::support::command::Whizbang;

#[suite::test]
async fn the_approver_and_whoever_resumes_are_named_with_their_roles() {
    let team = Team::new().await;
    team.insert_dead_letters(4).await;
    team.db
        .execute("INSERT INTO whizbang_operator.policy VALUES ('hold', 'any', 0)")
        .await;
    let approver = create_role(&team.db, "", &["--approver"]).await;
    let as_ann = |line: &str| {
        let program = Whizbang::new(&team.db).args(line.split(' '));
        program
            .env("WHIZBANG_REASON", "r")
            .env("WHIZBANG_ACTOR", "ann")
    };

    as_ann("dlq hold --all --yes").run().expect_status(5);
    let id = as_ann("operation list -o ids")
        .run()
        .stdout
        .trim()
        .to_owned();
    let approve = [
        "operation",
        "approve",
        &id,
        "--reason",
        "r",
        "--yes",
        "--actor",
        "carol",
    ];
    team.command(&approver, &approve).run().expect_status(0);

    // The second chunk fails until the constraint is gone.
    team.db
        .execute("ALTER TABLE whizbang_operator.operations ADD CONSTRAINT stop CHECK (done < 2)")
        .await;
    as_ann(&format!("operation apply {id} --chunk 1 --yes")).run();
    team.db
        .execute("ALTER TABLE whizbang_operator.operations DROP CONSTRAINT stop")
        .await;
    let resume = ["operation", "resume", &id, "--yes", "--actor", "ben"];
    team.command(&team.runner, &resume).run().expect_status(0);

    for command in ["audit show", "operation show"] {
        let screen = as_ann(&format!("{command} {id}")).run();
        screen.assert_stdout_contains("ann and ben held 4");
        screen.assert_stdout_contains(&format!("by carol (role {})", approver.name));
        screen.assert_stdout_contains(&format!("by ben (role {})", team.runner.name));
    }

    as_ann("audit list")
        .run()
        .assert_stdout_contains("ann, ben");
    let listed = as_ann("audit list -o json").run().json();
    assert_eq!(
        listed["data"][0]["approved_by"],
        json!({"actor": "carol", "role": approver.name})
    );
    assert_eq!(
        listed["data"][0]["resumed_by"],
        json!([{"actor": "ben", "role": team.runner.name}])
    );
}
