//! What planners and approvers see on a terminal.

use uuid::Uuid;

use super::GuardedDatabase;
use crate::migrate::{migrate, psql};
use crate::support::command::{Output, Whizbang};
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test]
async fn an_approver_sees_the_selection_and_every_override() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;

    let hold = "dlq hold --type Dual.* --override-disposition --rate 50/s --yes --actor maria";
    let hold: Vec<&str> = hold.split(' ').collect();
    let planned = guarded.run(&guarded.maria, &hold).expect_status(5).json();
    let id = planned["summary"]["operation_id"].as_str().unwrap();

    let run_as_omar = |args: &[&str]| {
        Whizbang::new(&guarded.db)
            .env("WHIZBANG_DATABASE_URL", &guarded.omar.url)
            .env("WHIZBANG_ACTOR", "omar")
            .args(args)
            .run_on_terminal()
            .expect_status(0)
    };

    let list = run_as_omar(&["operation", "list"]);
    screens.add(&list);
    let show: Vec<&str> = list.next_steps()[0].split(' ').collect();
    screens.add(&run_as_omar(&show));

    let approved = run_as_omar(&["operation", "approve", id, "--yes", "--reason", "agreed"]);
    for flag in ["--type 'Dual.*'", "--override-disposition"] {
        approved.assert_stdout_contains(flag);
    }
    screens.add(&approved);
    screens.add(&run_as_omar(&["policy", "show"]));
}

/// Approves a plan at the prompt, with a role that has only the approver's grants and then loses
/// `revoked`.
async fn approve_at_prompt(guarded: &GuardedDatabase, id: &str, revoked: Option<&str>) -> Output {
    let db = &guarded.db;
    let (role, url) = db.create_role().await;
    let grants = migrate(db, &["grants", "--role", &role, "--approver"]).expect_status(0);
    psql(db, &grants.stdout).expect_status(0);
    if let Some(privilege) = revoked {
        db.execute(&format!("REVOKE {privilege} FROM \"{role}\""))
            .await;
    }

    let approve = Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", &url)
        .env("NO_COLOR", "1")
        .args(["operation", "approve", id]);
    let mut terminal = approve.spawn_on_terminal();
    terminal.expect("Reason:");
    terminal.send_line("agreed");
    terminal.expect("Continue?");
    terminal.send_line("y");
    terminal.finish().expect_status(0)
}

fn before_reason_prompt(output: &Output) -> &str {
    output.stdout.split_once("Reason:").unwrap().0
}

#[suite::test]
async fn an_approver_sees_the_items_as_they_are_now_before_giving_a_reason() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(6).await;
    let id = guarded.hold();
    let give_up_one = "UPDATE wh_dead_letters SET recovery_status = 4
                       WHERE dead_letter_id = (SELECT dead_letter_id FROM wh_dead_letters LIMIT 1)";
    guarded.db.execute(give_up_one).await;

    let approved = approve_at_prompt(&guarded, &id, None).await;

    screens.add_part(&approved, "plan", before_reason_prompt(&approved));
}

#[suite::test]
async fn an_approver_sees_the_risks_of_a_plan_that_a_script_has_made() {
    let guarded = GuardedDatabase::new(0).await;
    let db = &guarded.db;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('promote', 0)")
        .await;
    for follower_count in 0..3 {
        let stream = Uuid::now_v7();
        let head = Row::outbox().stream(stream).at("-1h").failed("boom");
        db.insert(head.attempts(10).scheduled_in("4m")).await;
        for _ in 0..follower_count {
            db.insert(Row::outbox().stream(stream)).await;
        }
    }

    let promote = ["promote", "--min-attempts", "10", "--yes"];
    let plan = || {
        let planned = guarded.run(&guarded.maria, &promote).expect_status(5);
        let id = &planned.json()["summary"]["operation_id"];
        id.as_str().unwrap().to_owned()
    };

    let at_prompt = approve_at_prompt(&guarded, &plan(), None).await;
    let without_prompt = guarded.approve(&plan()).expect_status(0);
    for shown in [before_reason_prompt(&at_prompt), &without_prompt.stderr] {
        assert!(
            shown.contains("(2 of 3) The messages behind them"),
            "{shown}"
        );
    }
}

#[suite::test]
async fn an_approver_sees_the_recorded_plan_if_its_items_cannot_be_read() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    let approved = approve_at_prompt(&guarded, &id, Some("SELECT ON wh_dead_letters")).await;

    screens.add_part(&approved, "plan", before_reason_prompt(&approved));
}
