//! Requests are untrusted, because a requester can call our SQL functions with any arguments.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use sqlx::Connection;

use super::{Role, Team, create_role, query_as_role};
use crate::support::change::hold_until_deploy;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;

async fn submit(role: &Role, command: &Value) -> String {
    let submit_sql = format!(
        "SELECT whizbang_operator.submit_request('orders_svc', $json${command}$json$)::text"
    );
    query_as_role(role, &submit_sql).await.unwrap().unwrap()
}

/// Submits a hand-written request, and returns the runner's reply.
async fn submit_and_get_reply(team: &Team, command: &Value) -> Value {
    let id = submit(&team.requester, command).await;
    let outcome =
        format!("(SELECT outcome FROM whizbang_operator.requests WHERE request_id = '{id}')");
    team.db
        .wait_until(&format!("SELECT {outcome} IS NOT NULL"))
        .await;
    team.db.scalar(&format!("SELECT {outcome}")).await
}

#[suite::test]
async fn a_stored_request_selects_by_the_words_that_it_was_stored_with() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let letter = DeadLetter::outbox_without_stream;
    team.db.insert(letter()).await;
    team.db
        .insert(letter().column("recovery_attempts", 99))
        .await;
    team.db.insert(letter().needs_decision()).await;

    for (status, held_count) in [("retry", 1), ("pending", 2), ("2", 3)] {
        let words = ["dlq", "hold", "--reason=r", &format!("--status={status}")];
        let reply = submit_and_get_reply(&team, &json!({"words": words})).await;

        assert_eq!(reply["exit_code"], 0, "{status}: {reply}");
        assert_eq!(team.count_held().await, held_count, "{status}");
    }
    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_stored_request_for_holds_selects_no_more_than_its_requester_meant() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db
        .insert(DeadLetter::outbox_without_stream().on_hold())
        .await;
    let until_deploy = team.insert_dead_letters(1).await.remove(0);
    hold_until_deploy(&team.db, "maria", until_deploy.parse().unwrap()).await;
    let given_up = "wh_dead_letters WHERE recovery_status = 4";

    let words = [
        "dlq",
        "give-up",
        "--reason=r",
        "--status=on-hold",
        "--include-postponed",
    ];
    let reply = submit_and_get_reply(&team, &json!({"words": words})).await;
    assert_eq!(team.count_rows(given_up).await, 1, "{reply}");

    team.request(&[
        "dlq",
        "give-up",
        "--status",
        "on-hold",
        "--include-postponed",
    ])
    .expect_status(0);
    assert_eq!(team.count_rows(given_up).await, 2);
}

#[suite::test(full)]
async fn the_runner_refuses_what_the_command_line_would_not_send() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);
    let dir = tempfile::tempdir().unwrap();
    let list = dir.path().join("ids");
    let written = dir.path().join("written");
    std::fs::write(&list, &id).unwrap();

    let list = list.to_str().unwrap();
    let written = written.to_str().unwrap();
    let hold = |more: &str| json!({"words": ["dlq", "hold", "--reason=r", more, "--", id]});
    let refused = [
        hold("--break-glass"),
        hold("--profile=staging"),
        hold("--schema=public"),
        hold("--actor=ada"),
        hold("--help"),
        hold(&format!("--config={list}")),
        hold(&format!("--database-url={}", team.db.url())),
        json!({"words": ["dlq", "hold", "--reason=r", "--", format!("@{list}")]}),
        json!({"words": ["dlq", "hold", "--reason=r", format!("@{list}")]}),
        json!({"words": ["dlq", "hold", "--", id]}),
        json!({"words": ["dlq", "import", "--reason=r", "--", list]}),
        json!({"words": ["dlq", "export", format!("--to={written}")]}),
        json!({"words": ["dlq", "purge", "--reason=r", "--all", format!("--export={written}")]}),
        json!({"words": ["report", format!("--to={written}")]}),
        json!({"words": ["runbook", "--", list]}),
        json!({"words": ["policy", "set", "--never", "--reason=r", "--", "any"]}),
        json!({"words": ["check"]}),
        json!({"words": ["runner"]}),
        json!({"words": ["reconcile", "--apply", "--reason=r", "--", "checkout"]}),
        json!({"words": ["reconcile", format!("--ledger={list}"), "--as-of=-1h", "--", "checkout"]}),
        json!({"words": vec!["a"; 10_001]}),
        hold("--dry-run"),
        json!({"words": "dlq hold"}),
        json!([1, 2]),
        json!(null),
    ];

    let before = team.db.checksum_wh_tables().await;
    for command in &refused {
        let reply = submit_and_get_reply(&team, command).await;
        assert!(
            [2, 9].contains(&reply["exit_code"].as_i64().unwrap()),
            "{command}: {reply}"
        );
    }

    assert_eq!(team.db.checksum_wh_tables().await, before);
    assert!(!std::path::Path::new(written).exists());

    // Each refusal is in the audit log under the requester's role, except that of the missing
    // reason, which a command with direct access doesn't record either.
    let refusals = format!(
        "whizbang_operator.operations
         WHERE action = 'request' AND state = 'refused' AND database_role = '{}'",
        team.requester.name
    );
    let recorded_count = team.count_rows("whizbang_operator.operations").await;
    assert_eq!(team.count_rows(&refusals).await, recorded_count);
    assert_eq!(usize::try_from(recorded_count), Ok(refused.len() - 1));
    team.assert_audit_log_is_intact();

    // The same request without the extra word is fine.
    assert_eq!(
        submit_and_get_reply(&team, &hold("--ticket=INC-1")).await["exit_code"],
        0
    );
    assert_eq!(team.count_held().await, 1);
}

#[suite::test]
async fn a_request_cannot_hide_which_operation_it_applies() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(2).await;

    let plan = team
        .change_command(&["dlq", "hold", "--all", "--plan-only", "-o", "ids"])
        .run()
        .expect_status(0)
        .stdout;
    let id = plan.trim();
    let urn = format!("urn:uuid:{}", plan.trim());

    for words in [
        json!(["operation", "apply", "--", urn]),
        json!(["operation", "apply", id, "--"]),
    ] {
        assert_eq!(
            submit_and_get_reply(&team, &json!({"words": words})).await["exit_code"],
            9,
            "{words}"
        );
    }

    assert_eq!(team.count_held().await, 0);
}

#[suite::test(quick)]
async fn guards_apply_whatever_a_request_says_was_confirmed() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let message = uuid::Uuid::now_v7();
    team.db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .column("operator_disposition", 3),
        )
        .await;

    let words = json!(["replay", "--reason=r", "--", message]);
    let confirmed = json!({"shown": [[null, message]], "refused": []});
    let request = json!({"words": words, "confirmed": confirmed, "overrides": ["all"]});

    assert_ne!(submit_and_get_reply(&team, &request).await["exit_code"], 0);
    assert_eq!(team.count_rows("wh_outbox").await, 0);
}

#[suite::test]
async fn the_runner_decides_which_environment_this_is() {
    let team = Team::new().await;
    let policy_sql = "INSERT INTO whizbang_operator.policy (action, environment, over_items) \
                      VALUES ('hold', 'production', 0)";
    team.db.execute(policy_sql).await;

    let profile = format!(
        "[profile.live]\nurl = \"{}\"\nenvironment = \"production\"",
        team.runner.url
    );
    let runner = team.command(&team.runner, &["--profile", "live", "runner"]);
    let _runner = team
        .start(runner.without_env("WHIZBANG_DATABASE_URL").config(&profile))
        .await;
    let id = team.insert_dead_letters(1).await.remove(0);

    // The requester has no profile, and so no environment.
    let output = team.request(&["dlq", "hold", &id]).expect_status(5);
    assert!(
        output.stderr.contains("production") && output.stderr.contains("operation approve"),
        "{output:#?}"
    );

    let request =
        json!({"words": ["dlq", "hold", "--reason=r", "--", id], "environment": "staging"});
    assert_eq!(submit_and_get_reply(&team, &request).await["exit_code"], 5);
    assert_eq!(team.count_held().await, 0);

    let recorded_sql = "SELECT array_agg(DISTINCT environment) FROM whizbang_operator.operations";
    assert_eq!(
        team.db.scalar::<Vec<String>>(recorded_sql).await,
        ["production"]
    );
}

#[suite::test]
async fn a_runner_without_an_environment_adopts_that_of_another() {
    let team = Team::new().await;
    team.db
        .execute(
            "INSERT INTO whizbang_operator.policy (action, environment, over_items)
             VALUES ('hold', 'production', 0);
             INSERT INTO whizbang_operator.runners
                 (runner_id, service, host, environment, seen_at, expected_until)
             VALUES (gen_random_uuid(), 'orders_svc', 'gone', 'production',
                     now() - interval '1 day', now() - interval '1 day')",
        )
        .await;
    let runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);

    team.request(&["dlq", "hold", &id]).expect_status(5);

    runner.running.signal(Signal::SIGTERM);
    let log = runner.running.wait();
    log.assert_stderr_contains("has the environment production");
}

#[suite::test]
async fn a_requester_cannot_silence_a_check_for_long() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(1).await;
    let acknowledge = ["check", "--ack=dead-letters", "--until=+8d", "--reason=r"];

    let refused = team.request(&acknowledge);
    assert_ne!(refused.status, 0);
    refused.assert_stdout_contains("at most 7 days");

    let reply = submit_and_get_reply(&team, &json!({"words": acknowledge})).await;
    assert_eq!(reply["exit_code"], 9, "{reply}");
    assert_eq!(team.count_rows("whizbang_operator.operations").await, 0);
}

#[suite::test]
async fn a_requester_controls_only_their_own_requests() {
    let team = Team::new().await;
    let other = create_role(&team.db, "", &["--requester"]).await;
    let reader = create_role(&team.db, "", &["--read-only"]).await;
    let once = || {
        team.command(&team.runner, &["runner", "--once"])
            .run()
            .expect_status(0)
    };
    once();

    let id = team.insert_dead_letters(1).await.remove(0);
    let request = submit(
        &team.requester,
        &json!({"words": ["dlq", "hold", "--reason=r", "--", id]}),
    )
    .await;

    let denied = Err("42501".to_owned());
    let cancel_sql = format!("SELECT whizbang_operator.cancel_request('{request}')::text");
    assert_eq!(
        query_as_role(&other, &cancel_sql).await,
        Ok(Some("false".to_owned()))
    );
    assert_eq!(
        query_as_role(
            &reader,
            "SELECT whizbang_operator.submit_request('orders_svc', '{}')::text"
        )
        .await,
        denied
    );

    for statement in [
        "UPDATE whizbang_operator.requests SET command = '{}'",
        "UPDATE whizbang_operator.runners SET environment = 'staging'",
        "DELETE FROM orders_svc.wh_dead_letters",
    ] {
        assert_eq!(
            query_as_role(&team.requester, statement).await,
            denied,
            "{statement}"
        );
    }

    assert_eq!(
        query_as_role(&team.requester, &cancel_sql).await,
        Ok(Some("true".to_owned()))
    );

    once();
    assert_eq!(team.count_held().await, 0);
}

#[suite::test]
async fn one_role_cannot_flood_the_runner() {
    let team = Team::new().await;
    team.command(&team.runner, &["runner", "--once"])
        .run()
        .expect_status(0);

    let submit = |count: usize| {
        format!(
            "SELECT count(whizbang_operator.submit_request('orders_svc', '{{}}'))::text \
             FROM generate_series(1, {count})"
        )
    };
    assert_eq!(
        query_as_role(&team.requester, &submit(20)).await,
        Ok(Some("20".to_owned()))
    );
    assert_eq!(
        query_as_role(&team.requester, &submit(1)).await,
        Err("54000".to_owned())
    );
}

#[suite::test]
async fn the_limit_of_open_requests_cannot_be_raced() {
    let team = Team::new().await;
    team.command(&team.runner, &["runner", "--once"])
        .run()
        .expect_status(0);
    let submit = "SELECT count(whizbang_operator.submit_request('orders_svc', '{}'))::text \
                  FROM generate_series(1, 15)";

    let mut first = sqlx::PgConnection::connect(&team.requester.url)
        .await
        .unwrap();
    let mut run_first = async |sql: String| {
        let statement = sqlx::raw_sql(sqlx::AssertSqlSafe(sql));
        statement.execute(&mut first).await.map(drop)
    };
    run_first(format!("BEGIN; {submit}")).await.unwrap();

    let commit_once_second_waits = async {
        team.db
            .wait_until(
                "SELECT EXISTS (SELECT FROM pg_stat_activity
                                WHERE datname = current_database() AND wait_event = 'advisory')",
            )
            .await;
        run_first("COMMIT".to_owned()).await.unwrap();
    };
    let (second, ()) = tokio::join!(
        query_as_role(&team.requester, submit),
        commit_once_second_waits
    );
    assert_eq!(second, Err("54000".to_owned()));

    // An old snapshot would not see the other session's requests.
    let one = "SELECT whizbang_operator.submit_request('orders_svc', '{}')";
    let from_snapshot = format!("BEGIN ISOLATION LEVEL REPEATABLE READ; {one}");
    assert!(run_first(from_snapshot).await.is_err());
}

#[suite::test]
async fn a_claimed_name_does_not_redirect_somebody_elses_undo() {
    let team = Team::new().await;
    let bob = create_role(&team.db, "", &["--requester"]).await;
    let _runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);
    team.request(&["dlq", "hold", &id, "--actor", "bob"])
        .expect_status(0);

    let undo = ["undo", "--actor", "bob", "--reason", "r", "--yes"];
    team.command(&bob, &undo).run().expect_status(6);
    Whizbang::new(&team.db).args(undo).run().expect_status(6);
    assert_eq!(team.count_held().await, 1);
}
