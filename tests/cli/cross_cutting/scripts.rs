//! A script can trust the exit codes and counts that it gets, and an answer that looks empty.

use std::collections::BTreeSet;

use clap::{Command, CommandFactory};
use serde_json::json;
use uuid::Uuid;
use whizbang::testing::Cli;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const FOUND: i32 = 12;
const CONFIG: &str = r#"
[saga.order]
query = """SELECT 'o-1' AS saga_id, 'OPEN' AS state, now() - interval '2 hours' AS started_at,
                  now() - interval '2 hours' AS updated_at"""
terminal = ["DONE"]
sla = "1h"

[[invariant]]
name = "parked"
query = "SELECT message_id AS saga_id FROM orders_svc.wh_outbox WHERE scheduled_for > '9000-01-01'"
"#;

fn whizbang(db: &TestDatabase, line: &str) -> Whizbang {
    let command = Whizbang::new(db).env("WHIZBANG_REASON", "r");
    command.args(shlex::split(line).unwrap())
}

fn run(db: &TestDatabase, line: &str) -> Output {
    whizbang(db, line).run()
}

fn commands_with_fail_if_found(command: &Command) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for child in command.get_subcommands().filter(|it| !it.is_hide_set()) {
        let name = child.get_name();
        if child
            .get_arguments()
            .any(|it| it.get_id() == "fail_if_found")
        {
            paths.insert(name.to_owned());
        }
        let nested = commands_with_fail_if_found(child).into_iter();
        paths.extend(nested.map(|path| format!("{name} {path}")));
    }
    paths
}

#[suite::test(full, era(V0_4521))]
async fn fail_if_found_works_in_every_form_of_every_command(db: TestDatabase) {
    let run = |line: &str| whizbang(&db, line).config(CONFIG).run();
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    let head = Row::outbox().failed("boom").attempts(10).parked();
    let head = db.insert(head.stream(stream).at("-2h")).await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    let healthy = db.insert(Row::outbox().stream(Uuid::now_v7())).await;
    db.insert(DeadLetter::outbox()).await;
    run("dlq hold --all --plan-only").expect_status(0);
    run("invariant check");

    let mut program = Cli::command();
    program.build();
    let mut forms = commands_with_fail_if_found(&program);
    assert!(forms.remove("stream show"));
    forms.extend([
        format!("stream show {stream}"),
        format!("stream blocked {stream}"),
        format!("stream blocked {head}"),
        "stream blocked --oldest".to_owned(),
        "stream blocked --stuck".to_owned(),
        "saga list --saga order".to_owned(),
        "saga stuck --saga order".to_owned(),
    ]);
    for form in forms {
        for format in ["table", "json"] {
            run(&format!("{form} --fail-if-found -o {format}")).expect_status(FOUND);
        }
    }
    run(&format!("stream blocked {healthy} --fail-if-found")).expect_status(0);
    run(&format!(
        "stream blocked {stream} --table inbox --fail-if-found"
    ))
    .expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_search_that_gives_up_is_no_success(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let head = Row::outbox().column("instance_id", instance.to_string());
    db.insert(head.stream(stream).at("-2h")).await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.execute(
        "ALTER TABLE wh_outbox SET (fillfactor = 10);
         INSERT INTO wh_outbox (message_id, destination, message_type, event_data, metadata)
         SELECT gen_random_uuid(), 'mail', 'SendEmail', to_jsonb(repeat('x', 700)), '{}'
         FROM generate_series(1, 4000)",
    )
    .await;

    run(&db, "stream blocked --stuck --fail-if-found").expect_status(FOUND);
    run(
        &db,
        "stream blocked --stuck --fail-if-found --scan-limit 1ms",
    )
    .expect_status(3);
    run(&db, "stream blocked --stuck --scan-limit 1ms").expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_list_says_if_only_closed_rows_have_failed_it(db: TestDatabase) {
    let run = |line: &str| whizbang(&db, line).config(CONFIG).run();
    db.insert(DeadLetter::outbox()).await;
    db.insert(Row::outbox().parked()).await;

    for are_closed in [false, true] {
        run("invariant check");
        for (list, remark) in [
            ("dlq list", "closed ones count"),
            ("finding list", "add `--stat"),
        ] {
            let list = run(&format!("{list} --fail-if-found")).expect_status(FOUND);
            assert_eq!(list.stderr.contains(remark), are_closed, "{list:#?}");
        }
        db.execute("DELETE FROM wh_outbox; UPDATE wh_dead_letters SET recovery_status = 4")
            .await;
    }
}

/// Two rows that can be parked, and one that a worker holds.
async fn insert_two_ready_of_three(db: &TestDatabase) -> String {
    let instance = db.insert(Row::live_instance()).await;
    let mut ids = Vec::new();
    for row in [
        Row::outbox(),
        Row::outbox(),
        Row::outbox().leased_by(instance, "5m"),
    ] {
        ids.push(db.insert(row.stream(Uuid::now_v7())).await.to_string());
    }
    ids.join(" ")
}

#[suite::test(era(V0_4521))]
async fn every_form_of_a_dry_run_counts_what_is_ready(db: TestDatabase) {
    let ids = insert_two_ready_of_three(&db).await;
    let plan = run(&db, "park --all --plan-only -o ids").stdout;

    for (line, skipped) in [
        ("park --all".to_owned(), 1),
        (format!("park {ids}"), 1),
        (format!("operation apply {plan}"), 0),
    ] {
        let report = run(&db, &format!("{line} --dry-run -o json")).json();
        assert_eq!(report["summary"]["ready"], 2, "{line}");
        assert_eq!(report["summary"]["skipped"], skipped, "{line}");
    }
}

#[suite::test(era(V0_4521))]
async fn the_dry_run_of_a_runbook_says_whether_it_would_stop(db: TestDatabase) {
    insert_two_ready_of_three(&db).await;
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("job.toml");

    for (step, status) in [
        ("run = ['park', '--all']", 3),
        ("run = ['park', '--all']\nallow = [3]", 6),
        ("run = ['park', '--all']\nallow_skipped = true", 0),
        ("run = ['park', '--all', '--plan-only']", 0),
    ] {
        std::fs::write(
            &file,
            format!("yes = true\n[[step]]\nname = 'park'\n{step}"),
        )
        .unwrap();
        let line = format!("runbook {}", file.display());

        let preview = run(&db, &format!("{line} --dry-run -q")).expect_status(0);
        assert_eq!(
            preview.stdout.contains("would stop the job"),
            status != 0,
            "{step}"
        );
        run(&db, &line).expect_status(status);
    }
}

#[suite::test(era(V0_4521))]
async fn a_repeated_replay_ignores_only_what_the_service_will_take(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(DeadLetter::inbox().needs_decision()).await;
    let count_matches = |flags: &str| {
        let replay = run(&db, &format!("replay --all -o json {flags}"));
        replay.expect_status(0).json()["summary"]["matched"].clone()
    };

    assert_eq!(count_matches("--yes"), 1);
    assert_eq!(count_matches("--yes"), 0);

    db.execute("DELETE FROM wh_service_instances").await;
    assert_eq!(count_matches("--dry-run"), 1);
}

#[suite::test(era(V0_4521))]
async fn a_script_does_not_guess_between_a_variable_and_the_default_profile(db: TestDatabase) {
    db.insert(Row::outbox()).await;
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("job.toml");
    std::fs::write(
        &file,
        "yes = true\n[[step]]\nname = 'p'\nrun = ['park', '--all']",
    )
    .unwrap();
    let job = format!("runbook {}", file.display());
    let prepare = |variable: &str, is_production: bool, line: &str| {
        let config = format!(
            "default_profile = 'main'\n[profile.main]\nurl = '{}'\n\
             production = {is_production}\n{CONFIG}",
            db.operator_url()
        );
        let command = whizbang(&db, line).without_env("WHIZBANG_DATABASE_URL");
        command.config(&config).env(variable, "")
    };

    for variable in ["WHIZBANG_DATABASE_URL", "WHIZBANG_PROFILE"] {
        for line in [
            "park --all --yes",
            "reconcile order --apply",
            "runbook --retire job --yes",
            &job,
        ] {
            let refusal = prepare(variable, true, line).run().expect_status(78);
            refusal.assert_stderr_contains("is set but empty");
        }
    }

    let recorded = "SELECT count(*) FROM whizbang_operator.operations WHERE action = 'runbook'";
    assert_eq!(db.scalar::<i64>(recorded).await, 0);

    let variable = "WHIZBANG_PROFILE";
    let preview = prepare(variable, true, "park --all --dry-run").run();
    preview
        .expect_status(0)
        .assert_stderr_contains("warning: production: ");
    let park = prepare(variable, true, "park --all");
    let mut prompt = park.spawn_on_terminal();
    prompt.expect("database name");
    prompt.send_line(db.name());
    prompt.finish().expect_status(0);
    prepare(variable, false, &job).run().expect_status(78);
    let with_url = |url: &str| {
        let park = prepare("PGDATABASE", false, "park --all --yes");
        park.env("DATABASE_URL", url).run()
    };
    let refusal = with_url("postgresql:///staging").expect_status(78);
    refusal.assert_stderr_contains("DATABASE_URL names another database");
    with_url(&db.operator_url()).expect_status(0);
    prepare(variable, true, &format!("{job} --profile main"))
        .run()
        .expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn an_empty_answer_says_what_was_not_compared(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = DeadLetter::outbox().message_type("Shop.RefundPayment");
    db.insert(letter.body(json!({"p": {"Currency": "EUR"}})))
        .await;

    for line in [
        "dlq hold --where payload.Total>=500 --yes",
        "dlq hold --where payload.currency=EUR --yes",
        "park --where payload.currency=EUR --dry-run",
        "find RefundPayment",
        "find EUR USD",
    ] {
        screens.add(&run(&db, line));
    }

    db.execute("UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now()")
        .await;
    let replay = run(&db, "replay --where payload.Currency=EUR --yes");
    assert!(!replay.stderr.contains("case-sensitive"), "{replay:#?}");
}

#[suite::test(era(V0_4521))]
async fn the_histogram_suggests_a_list_of_what_it_has_counted(db: TestDatabase) {
    db.insert(Row::outbox()).await;
    let id = db
        .insert(Row::outbox().failed("boom").scheduled_in("1m"))
        .await;
    run(&db, &format!("retry {id} --yes")).expect_status(0);

    let histogram = run(&db, "poison histogram");
    let list = run(&db, &format!("{} -o ids", histogram.next_steps()[0]));

    assert_eq!(list.stdout.trim(), id.to_string());
}
