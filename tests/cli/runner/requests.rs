//! A requested change has the same effect and the same audit record as a direct one.

use uuid::Uuid;

use super::{Role, Team, create_role};
use crate::saga;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::triage::TriageScreen;

#[suite::test(quick)]
async fn a_requester_has_no_write_privilege_on_any_table() {
    let team = Team::for_database(
        saga::database().await,
        &saga::repair::sql_compensation_config().replace("refunds", "captures"),
    )
    .await;

    let writable = |role: &Role| {
        format!(
            "SELECT count(*) FROM pg_class AS c
             WHERE c.relkind IN ('r', 'p', 'v') AND c.relnamespace <> 'pg_catalog'::regnamespace
               AND (has_table_privilege('{0}', c.oid, 'DELETE, TRUNCATE')
                    OR has_any_column_privilege('{0}', c.oid, 'INSERT, UPDATE'))",
            role.name
        )
    };
    assert_eq!(team.db.scalar::<i64>(&writable(&team.requester)).await, 0);
    assert!(team.db.scalar::<i64>(&writable(&team.runner)).await > 10);
}

#[suite::test(quick, any_era(V0_1024, V0_2603, StandAlone))]
async fn a_requested_replay_has_the_result_of_a_direct_one(db: TestDatabase) {
    let team = Team::for_database(db, "").await;
    let _runner = team.start_runner().await;
    let unknown = Uuid::now_v7().to_string();
    let mut outputs = Vec::new();
    for is_direct in [true, false] {
        let id = team.insert_dead_letters(1).await.remove(0);
        let args = ["replay", &id, &unknown, "--reason", "INC-1", "--yes"];
        let program = if is_direct {
            Whizbang::new(&team.db).args(args)
        } else {
            team.command(&team.requester, &args)
        };
        let output = program.run();
        let ids = regex_lite::Regex::new("[0-9a-f]{8}-[0-9a-f-]{27}").unwrap();

        outputs.push((
            output.status,
            ids.replace_all(&format!("{}\n{}", output.stdout, output.stderr), "ID")
                .into_owned(),
        ));
    }

    assert_eq!(outputs[0], outputs[1]);
    assert!(outputs[1].1.contains("1 replayed"), "{}", outputs[1].1);
    assert_eq!(team.count_rows("wh_outbox").await, 2);
}

#[suite::test]
async fn the_audit_log_names_the_requesters_role_and_the_runner() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);

    let held = team
        .request(&["dlq", "hold", &id, "--actor", "the-cto", "-o", "json"])
        .expect_status(0)
        .json();
    let operation = held["summary"]["operation_id"].as_str().unwrap();

    let shown = team
        .command(&team.requester, &["audit", "show", operation, "-o", "json"])
        .run()
        .json();
    let recorded = &shown["data"][0];
    assert_eq!(recorded["actor"], "the-cto");
    assert_eq!(recorded["database_role"], team.requester.name);
    assert_eq!(recorded["selection"]["runner"], team.runner.name);
    assert_eq!(recorded["reason"], "INC-1");

    let listed = team
        .command(&team.requester, &["audit", "list"])
        .run()
        .stdout;
    assert!(listed.contains(&team.requester.name), "{listed}");

    team.assert_audit_log_is_intact();
}

#[suite::test(full)]
async fn every_kind_of_change_can_be_requested_and_undone() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let stream = Uuid::now_v7();
    let row = team
        .db
        .insert(Row::outbox().stream(stream).failed("timeout"))
        .await
        .to_string();
    let letter = team.insert_dead_letters(1).await.remove(0);
    let stream = stream.to_string();
    let changes: [&[&str]; 9] = [
        &["park", &row],
        &["park", "--error-contains", "timeout", "--expect", "1"],
        &["stream", "park", &stream],
        &["promote", &row],
        &["dlq", "hold", "--all", "--expect", "1"],
        &["dlq", "give-up", &letter],
        &["dlq", "note", &letter, "@ada knows why"],
        &["dlq", "retry-by-service", &letter, "--allow-lossy"],
        &["replay", "--all", "--expect", "1"],
    ];

    for change in changes {
        let before = team.db.checksum_wh_tables().await;
        team.change_command(change)
            .args(["--dry-run"])
            .run()
            .expect_status(0);
        assert_eq!(team.db.checksum_wh_tables().await, before, "{change:?}");

        team.request(change).expect_status(0);
        assert_ne!(team.db.checksum_wh_tables().await, before, "{change:?}");

        let undo: &[&str] = match change {
            ["promote", ..] => &["undo", "--allow-unknown-order"],
            ["dlq", "hold" | "give-up", ..] => &["undo", "--allow-lossy"],
            _ => &["undo"],
        };
        let undone = team.request(undo).expect_status(0);
        assert!(
            undone.stderr.contains("1 undone"),
            "{change:?}: {undone:#?}"
        );
    }

    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn id_lists_are_read_on_the_requesters_side() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let ids = team.insert_dead_letters(3).await;
    let piped = team
        .change_command(&["dlq", "hold", "-", "--yes"])
        .stdin(format!("{}\n{}\n", ids[0], ids[1]));
    piped.run().expect_status(0);
    assert_eq!(team.count_held().await, 2);

    let from_file = team.change_command(&["dlq", "hold", "@ids.txt", "--yes"]);
    std::fs::write(from_file.home().join("ids.txt"), &ids[2]).unwrap();
    from_file.run().expect_status(0);
    assert_eq!(team.count_held().await, 3);
}

#[suite::test]
async fn a_local_time_is_in_the_requesters_time_zone() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db
        .insert(DeadLetter::outbox_without_stream().at("2026-01-01T10:00:00Z"))
        .await;

    let hold = |zone: &str| {
        let args = [
            "dlq",
            "hold",
            "--older-than",
            "2026-01-01 12:00",
            "--max-items",
            "1",
            "--yes",
        ];

        team.change_command(&args).env("TZ", zone).run()
    };

    hold("<+09>-9");
    assert_eq!(team.count_held().await, 0);

    hold("<-05>5").expect_status(0);
    assert_eq!(team.count_held().await, 1);
}

#[suite::test]
async fn a_dry_run_checks_each_match_without_a_runner() {
    let team = Team::new().await;
    team.insert_dead_letters(3).await;
    team.db
        .insert(DeadLetter::outbox_without_stream().column("operator_disposition", 3))
        .await;

    let output = team.change_command(&["replay", "--all", "--dry-run"]).run();

    Screens::new().add(&output.expect_status(0));
}

#[suite::test]
async fn the_triage_screen_works_for_a_requester() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db.insert(Row::live_instance()).await;
    team.db
        .insert(DeadLetter::outbox_without_stream().column("recovery_status", 2))
        .await;

    let mut screen = TriageScreen::open(team.command(&team.requester, &[]));
    screen.expect_screen("as a requester");
    screen.select_problem("Dead letters");
    screen.use_offer("p hold");
    screen.confirm("INC-1");
    screen.expect_number("Dead letters", None);
    assert_eq!(team.count_held().await, 1);

    screen.select_problem("Your changes");
    screen.use_offer("u undo");
    screen.confirm("INC-2");
    screen.expect_screen("Undid the change");
    assert_eq!(team.count_held().await, 0);
}

#[suite::test(full)]
async fn on_the_triage_screen_only_another_role_is_offered_the_approval() {
    let team = Team::new().await;
    team.db
        .execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)")
        .await;
    team.db.insert(Row::live_instance()).await;
    team.db
        .insert(DeadLetter::outbox_without_stream().column("recovery_status", 2))
        .await;
    let approver = create_role(&team.db, "", &["--approver"]).await;
    let _runner = team.start_runner().await;

    let mut planner = TriageScreen::open(team.command(&team.requester, &[]));
    planner.select_problem("Dead letters");
    planner.use_offer("p hold");
    planner.confirm("INC-1");
    planner.select_problem("Approvals");
    planner.expect_screen("x cancel");
    planner.press("A", "can't approve");

    let mut approver = TriageScreen::open(team.command(&approver, &[]));
    approver.select_problem("Dead letters");
    approver.expect_screen("It can be put on hold");
    approver.press("p", "can't make changes");
    approver.select_problem("Approvals");
    approver.use_offer("A approve");
    approver.confirm("agreed");

    planner.select_problem("Your changes");
    planner.use_offer("r apply");
    planner.expect_screen("Enter confirm");
    planner.send("\r");
    planner.expect_number("Dead letters", None);
    assert_eq!(team.count_held().await, 1);
}

#[suite::test(full)]
async fn a_request_that_needs_approval_waits_for_another_person() {
    let team = Team::new().await;
    team.db
        .execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)")
        .await;

    let ada = create_role(&team.db, "", &["--requester", "--approver"]).await;
    let omar = create_role(&team.db, "", &["--requester", "--approver"]).await;
    let _runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);
    let run = |who: &Role, args: &[&str]| {
        team.command(who, args)
            .args(["--reason", "INC-1", "--yes", "-o", "json"])
            .run()
    };

    let waiting = run(&ada, &["dlq", "hold", &id]).expect_status(5).json();
    let operation = waiting["summary"]["operation_id"].as_str().unwrap();
    run(&ada, &["operation", "apply", operation]).expect_status(5);
    assert_ne!(run(&ada, &["operation", "approve", operation]).status, 0);

    run(&ada, &["operation", "apply", operation]).expect_status(5);
    run(&omar, &["operation", "approve", operation]).expect_status(0);
    assert_eq!(team.count_held().await, 0);

    // An approver can't make the change alone either.
    run(&omar, &["operation", "apply", operation]).expect_status(9);
    run(&ada, &["operation", "apply", operation]).expect_status(0);
    assert_eq!(team.count_held().await, 1);

    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_plan_is_applied_only_when_its_requester_asks() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(2).await;

    let plan = |program: Whizbang| {
        let planned = program
            .args(["dlq", "hold", "--all", "--plan-only", "-o", "json"])
            .run()
            .expect_status(0);

        planned.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let direct = plan(Whizbang::new(&team.db).env("WHIZBANG_REASON", "INC-1"));
    let cancelled = plan(team.change_command(&[]));
    let applied = plan(team.change_command(&[]));
    team.request(&["operation", "apply", &direct])
        .expect_status(9);
    team.request(&["operation", "cancel", &direct])
        .expect_status(9);
    team.request(&["operation", "cancel", &cancelled])
        .expect_status(0);
    assert_eq!(team.count_held().await, 0);

    team.request(&["operation", "apply", &applied])
        .expect_status(0);
    assert_eq!(team.count_held().await, 2);
}

#[suite::test]
async fn commands_that_need_direct_access_say_so() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);
    let refused: [&[&str]; 6] = [
        &["dlq", "hold", &id, "--break-glass"],
        &["replay", "--all", "--reserve"],
        &["dlq", "import", "-"],
        &["dlq", "edit", &id, "--body", "-"],
        &["reconcile", "checkout", "--apply"],
        &["policy", "set", "any", "--never"],
    ];

    for args in refused {
        let output = team.request(args).expect_status(9);
        assert!(
            output.stderr.contains("use a role with direct access"),
            "{args:?}: {}",
            output.stderr
        );
    }

    assert_eq!(team.count_rows("whizbang_operator.requests").await, 0);
}

#[suite::test]
async fn a_requester_can_acknowledge_a_check() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db.insert(Row::outbox().at("-3h")).await;

    let check = || team.command(&team.requester, &["check", "oldest"]).run();
    assert_ne!(check().status, 0);

    team.request(&["check", "--ack", "oldest", "--until", "+1h"])
        .expect_status(0);
    check().expect_status(0);
}

#[suite::test]
async fn requesters_who_share_a_login_are_told_apart_by_their_roles() {
    let team = Team::new().await;
    let colleague = create_role(&team.db, "", &["--requester"]).await;
    let ids = team.insert_dead_letters(2).await;
    let _runner = team.start_runner().await;
    let hold = ["dlq", "hold", &ids[0], "--reason", "legal", "--yes"];
    team.command(&colleague, &hold).run().expect_status(0);
    team.request(&["dlq", "hold", &ids[1]]).expect_status(0);

    team.request(&["dlq", "give-up", "--status", "on-hold"])
        .expect_status(3);

    let sql = "SELECT operator_notes FROM wh_dead_letters WHERE recovery_status = 2";
    assert!(team.db.scalar::<String>(sql).await.ends_with("legal"));
    assert_eq!(team.db.scalar::<i64>(super::HELD_COUNT_SQL).await, 1);
}

#[suite::test]
async fn a_request_whose_commit_is_lost_is_named_because_it_may_run() {
    let team = Team::new().await;
    let ids = team.insert_dead_letters(1).await;
    let _runner = team.start_runner().await;
    let proxy = Proxy::for_url(&team.db.tcp_url_of(&team.requester.name));
    proxy.drop_next_commit_response();

    let hold = team.change_command(&["dlq", "hold", &ids[0], "--yes"]);
    let output = hold.env("WHIZBANG_DATABASE_URL", proxy.url()).run();

    let request: Uuid = team
        .db
        .scalar("SELECT request_id FROM whizbang_operator.requests")
        .await;
    let output = output.expect_status(8);
    output.assert_stderr_contains(&format!("operation show {request}"));
    let is_held = format!("SELECT ({}) = 1", super::HELD_COUNT_SQL);
    team.db.wait_until(&is_held).await;
}
