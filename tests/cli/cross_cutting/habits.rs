//! What people type out of habit, or copy from a screen.

use serde_json::json;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

fn command(db: &TestDatabase, line: &str) -> Whizbang {
    let command = Whizbang::new(db).env("WHIZBANG_REASON", "r");
    command.args(line.split(' '))
}

fn run(db: &TestDatabase, line: &str) -> Output {
    command(db, line).run()
}

#[suite::test(era(StandAlone))]
async fn y_and_ls_do_what_their_long_forms_do(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let listed = run(&db, "dlq ls -o ids").expect_status(0);
    assert_eq!(listed.stdout.trim(), id);

    // Without a prompt, nothing would show the whole id.
    let by_short_id = |flag: &str| {
        let line = format!("dlq hold {} {flag}", &id[28..]);
        command(&db, &line)
            .run_on_terminal()
            .expect_status(2)
            .stdout
    };
    assert_eq!(by_short_id("-y"), by_short_id("--yes"));

    let held = run(&db, &format!("dlq hold {id} -y -o json")).expect_status(0);
    assert_eq!(held.json()["summary"]["done"], 1);
}

#[suite::test(era(StandAlone))]
async fn a_runbook_takes_y_and_ls(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let runbook = Whizbang::new(&db).env("WHIZBANG_REASON", "r");
    let file = runbook.home().join("job.toml");
    let steps = format!(
        "name = 'job'\n\
         [[step]]\nname = 'hold'\nrun = ['dlq', 'hold', '{id}', '-y']\n\
         [[step]]\nname = 'list'\nrun = ['dlq', 'ls']\n"
    );
    std::fs::write(&file, steps).unwrap();

    // The step would fail if the runbook added its own `--yes`.
    let runbook = runbook.args(["runbook", "-y"]).args([file]);
    runbook.run().expect_status(0);

    let held = run(&db, "dlq list --status on-hold -o ids");
    assert_eq!(held.stdout.trim(), id.to_string());
}

#[suite::test(era(StandAlone))]
async fn the_audit_log_folds_an_idle_job_that_uses_y(db: TestDatabase) {
    // Its order is unknown, so a script skips it.
    db.insert(DeadLetter::outbox()).await;

    let listed = || run(&db, "audit list").expect_status(0).stdout;
    for flag in ["--yes", "-y", "-qy"] {
        run(&db, &format!("replay --failed-with 5 {flag}")).expect_status(6);
        assert!(!listed().contains("replay"), "{flag}: {}", listed());
    }
}

#[suite::test]
fn a_familiar_word_gets_a_hint_only_where_it_helps() {
    let mut screens = Screens::new();
    for line in [
        "ls",
        "dlq list --reason timeout",
        "dlq list --verison",
        "park --all -n",
        "dlq list -n 5",
        "doctor -n",
        "park --all --force",
        "dlq list --force",
        "dlq list -y",
        "status",
        "dlq status",
    ] {
        let output = Whizbang::without_database().args(line.split(' ')).run();
        screens.add(&output.expect_status(2));
    }
}

#[suite::test(era(StandAlone))]
async fn two_equals_signs_are_refused_unless_the_key_is_quoted(db: TestDatabase) {
    let body = json!({"p": {"Total": 900, "Formula": "=A1", "Token": "YQ=="}});
    let id = db.insert(DeadLetter::outbox().body(body)).await;

    let refused = run(&db, "dlq hold --where payload.Total==900 --yes").expect_status(2);
    Screens::new().add(&refused);

    for condition in ["payload.\"Formula\"==A1", "payload.Token=YQ=="] {
        let listed = run(&db, &format!("dlq list --where {condition} -o ids"));
        assert_eq!(listed.stdout.trim(), id.to_string());
    }
}

#[suite::test(era(StandAlone))]
async fn an_error_that_was_copied_from_a_list_does_not_look_absent(db: TestDatabase) {
    const COPIED: &str = "ServiceTimeout: The operation";
    let error = "ServiceTimeoutException: The operation timed out";
    db.insert(DeadLetter::outbox().error(error)).await;

    let mut screens = Screens::new();
    for (line, text, has_hint) in [
        ("dlq list --error-contains", COPIED, true),
        ("poison list --error-contains", COPIED, true),
        ("find", COPIED, true),
        ("find", "SO-4040", false),
        ("dlq list -o ids --error-contains", error, false),
    ] {
        let output = command(&db, line).args([text]).run();
        let printed = format!("{}{}", output.stdout, output.stderr);
        assert_eq!(printed.contains("`dlq show`"), has_hint, "{printed}");
        screens.add(&output);
    }
}

#[suite::test(era(StandAlone))]
async fn the_totals_say_how_many_ids_were_not_found(db: TestDatabase) {
    let known = db.insert(DeadLetter::outbox()).await;
    let unknown = Uuid::now_v7();

    let mut screens = Screens::new();
    for (line, totals) in [
        (format!("replay {unknown}"), "replay: 1 id, 0"),
        (format!("dlq hold {known} {unknown}"), "hold: 2 ids, 1"),
    ] {
        for flag in ["--dry-run", "--yes"] {
            let output = run(&db, &format!("{line} {flag}"));
            output.assert_stderr_contains(totals);
            screens.add_stderr(&output);
        }
    }
}
