//! The overview as a to-do list: its suggested commands clear it, and nothing gets lost or buried.

use serde_json::{Value, json};

use crate::demo::Demo;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

fn started_demo() -> Demo {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    demo
}

fn run(demo: &Demo, line: &str) -> Output {
    demo.run(
        &line
            .split(' ')
            .chain(["--profile", "demo"])
            .collect::<Vec<_>>(),
    )
}

fn fetch_rows(demo: &Demo, line: &str) -> Vec<Value> {
    run(demo, &format!("{line} -o json")).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

/// Runs a suggested command as if the user had filled in the reason and confirmed it.
fn run_suggestion(demo: &Demo, output: &Output, start: &str) -> Output {
    let text = format!("{}{}", output.stdout, output.stderr);
    let line = text
        .lines()
        .find_map(|line| Some(&line[line.find(&format!("whizbang {start}"))?..]));
    let line = line.unwrap_or_else(|| panic!("`{start}` is not suggested:\n{text}"));

    // The purpose of a step may stand beside its command.
    let line = line
        .split_once("  ")
        .map_or(line, |(command, _)| command)
        .replace("'..'", "r");

    demo.run(&line.split(' ').skip(1).chain(["--yes"]).collect::<Vec<_>>())
}

#[suite::test(full)]
fn each_count_equals_the_rows_of_its_command() {
    let demo = started_demo();
    let overview = &fetch_rows(&demo, "overview")[0];

    let lines = ["needs", "on_hold"]
        .into_iter()
        .flat_map(|list| overview[list].as_array().unwrap());
    let mut compared = 0;
    for line in lines {
        let first_word = line["text"].as_str().unwrap().split(' ').next().unwrap();
        let Ok(count) = first_word.parse::<u64>() else {
            continue;
        };

        // The list of stuck sagas includes the failed compensations, and its footer says so.
        // The check of the invariants includes the built-in ones.
        if line["check"] == "stuck-sagas" || line["check"] == "invariants" {
            continue;
        }

        let command = line["command"]
            .as_str()
            .unwrap()
            .split(' ')
            .skip(1)
            .chain(["-o", "json"]);
        let listed = demo.run(&command.collect::<Vec<_>>()).json();
        let listed = listed["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| row["count"].as_u64().unwrap_or(1));
        assert_eq!(listed.sum::<u64>(), count, "{line}");
        compared += 1;
    }

    assert_eq!(compared, 6);
    assert_eq!(
        fetch_rows(&demo, "report")[0]["needs"][0]["text"],
        overview["needs"][0]["text"]
    );
}

#[suite::test(full)]
fn the_suggested_commands_change_something_and_held_work_stays_listed() {
    let demo = started_demo();

    run(&demo, "promote --min-attempts 10 --reason r --yes").expect_status(0);

    let groups = "dlq groups --status undecided";
    let suggested = run(&demo, groups).stderr;
    assert!(
        suggested.contains("whizbang replay --group 60eb09a6dde888d5 "),
        "{suggested}"
    );

    run(
        &demo,
        "replay --cause transient --status undecided --allow-unknown-order \
         --max-items 500 --reason r --yes",
    )
    .expect_status(0);
    assert!(!run(&demo, groups).stderr.contains("transient"));

    // Giving up is suggested only for requests that were rejected.
    let rejected = run(&demo, &format!("{groups} --cause rejected"));
    run_suggestion(&demo, &rejected, "dlq give-up").expect_status(0);
    run_suggestion(&demo, &run(&demo, groups), "dlq hold").expect_status(0);

    let overview = &fetch_rows(&demo, "overview")[0];
    let checks = |list: &str| {
        overview[list]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| row["check"].clone())
            .collect::<Vec<_>>()
    };
    assert!(
        !checks("needs").contains(&json!("poison"))
            && !checks("needs").contains(&json!("dead-letters"))
    );
    assert_eq!(checks("on_hold"), ["dead-letters", "stuck-sagas"]);
}

#[suite::test(full)]
fn a_manual_repair_closes_the_findings_of_its_saga() {
    let demo = started_demo();
    run_suggestion(&demo, &run(&demo, "saga stuck"), "reconcile");
    let saga = fetch_rows(&demo, "saga list --standing compensation-failed")[0]["saga_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let open = || {
        fetch_rows(&demo, "finding list --state open")
            .iter()
            .filter(|row| row["saga_id"] == *saga)
            .count()
    };

    assert!(open() > 0);
    assert!(
        fetch_rows(&demo, &format!("finding show {saga}"))
            .iter()
            .all(|row| row["next"].is_string())
    );

    run(
        &demo,
        &format!("saga compensate {saga} --again --reason r --yes"),
    )
    .expect_status(0);

    assert_eq!(open(), 0);
}

#[suite::test(full)]
fn the_overview_and_a_preview_fit_a_small_terminal() {
    let demo = started_demo();
    for (line, max_lines) in [("overview", 23), ("replay --all --dry-run", 23)] {
        let command = demo.command(
            &line
                .split(' ')
                .chain(["--profile", "demo", "--no-color"])
                .collect::<Vec<_>>(),
        );

        let screen = command
            .spawn_on_terminal_with_size(24, 80)
            .finish()
            .expect_status(0)
            .stdout;

        // A progress bar redraws its line.
        let lines: Vec<&str> = screen
            .lines()
            .filter(|line| !line.contains("checking items"))
            .collect();
        assert!(lines.len() <= max_lines, "{screen}");
    }
}

#[suite::test]
async fn scheduled_runs_do_not_bury_what_people_did() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let run = |line: &str| {
        Whizbang::new(&db)
            .args(line.split(' '))
            .run()
            .expect_status(0)
    };

    let letter = db.insert(DeadLetter::outbox()).await;
    let dir = tempfile::tempdir().unwrap();
    let runbook = dir.path().join("cron.toml");
    std::fs::write(
        &runbook,
        "reason = 'idle run'\n[[step]]\nname = 'look'\n\
         run = ['dlq', 'give-up', '--type', 'Nothing']\n",
    )
    .unwrap();

    run(&format!(
        "dlq hold {letter} --reason by-hand --yes --actor maria"
    ));
    run(&format!("runbook {} --yes", runbook.display()));

    assert!(!run("audit list").stdout.contains("idle run"));
    assert!(run("audit list --all").stdout.contains("idle run"));
    assert!(run("audit list -o json").stdout.contains("idle run"));

    db.execute(
        "SET session_replication_role = replica;
         INSERT INTO whizbang_operator.operations
         SELECT (jsonb_populate_record(o, jsonb_build_object(
             'operation_id', gen_random_uuid(), 'actor', 'cron', 'started_at',
               o.started_at + n * interval '1 microsecond'))).*
         FROM whizbang_operator.operations AS o, generate_series(-250, 250) AS n
           WHERE o.actor = 'maria'",
    )
    .await;

    let report = run("report --within 1m -o json").json();
    let changes = report["data"][0]["changes"].as_array().unwrap();
    assert_eq!(changes.len(), 200);
    assert_eq!(changes[0]["actor"], "maria");
    assert!(changes.iter().all(|change| change["action"] == "hold"));
}
