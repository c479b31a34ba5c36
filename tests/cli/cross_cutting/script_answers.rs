//! What a script gets doesn't depend on the format, or on how many rows there are.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::change::{change, hold_until_deploy, run_change};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn letter() -> Row {
    DeadLetter::outbox_without_stream()
}

/// Adds dead letters that all have the same time, and each a message type of its own.
async fn insert_many(db: &TestDatabase, count: usize) {
    db.insert(letter()).await;
    db.execute(&format!(
        "INSERT INTO wh_dead_letters
         SELECT (jsonb_populate_record(d, jsonb_build_object('dead_letter_id', gen_random_uuid(),
           'source_id', overlay(gen_random_uuid()::text PLACING '7' FROM 15),
           'message_type', 'Shop.Type' || n))).*
         FROM wh_dead_letters AS d, generate_series(2, {count}) AS n"
    ))
    .await;
}

fn counts(report: &Value) -> Value {
    let keys = ["matched", "done", "skipped", "failed", "pending"];
    keys.map(|key| report["summary"][key].clone()).into()
}

#[suite::test(any_era)]
async fn a_hold_says_whose_it_is_and_when_it_ends(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let by_service = db.insert(letter().needs_decision()).await;
    let (held, until_deploy) = (db.insert(letter()).await, db.insert(letter()).await);
    let promoted = db
        .insert(Row::outbox().failed("boom").scheduled_in("5m"))
        .await;
    hold_until_deploy(&db, "bob", until_deploy).await;
    for line in [
        format!("dlq hold {held} --actor ann"),
        format!("promote {promoted} --generation 1 --actor cy"),
    ] {
        run_change(&db, &line).expect_status(0);
    }

    let list = run(&db, "dlq list -o json").json();
    for (id, expected) in [
        (by_service, json!(["needs-decision", null, null])),
        (held, json!(["on-hold", "ann", "infinity"])),
        (until_deploy, json!(["on-hold", "bob", "deploy"])),
        (promoted, json!(["promoted", "cy", "infinity"])),
    ] {
        let shown = &run(&db, &format!("dlq show {id} -o json")).json()["data"][0];
        let mut listed = list["data"].as_array().unwrap().iter();
        let listed = listed.find(|row| row["dead_letter_id"] == shown["dead_letter_id"]);

        for row in [shown, listed.unwrap()] {
            let fields = ["status", "held_by", "held_until"].map(|key| &row[key]);
            assert_eq!(json!(fields), expected);
            assert_eq!(row["recovery_status"], "held");
            assert!(row.get("state").is_none() && row.get("next").is_none());
        }
    }
    assert_eq!(
        run(&db, "dlq list --status on-hold -o ids")
            .stdout
            .lines()
            .count(),
        2
    );
}

#[suite::test]
fn a_word_that_is_no_status_names_the_right_one() {
    let mut screens = Screens::new();
    for word in [
        "held",
        "pending",
        "to-decide",
        "Replaced",
        "held-until-deploy",
        "4",
        "9",
        "all",
    ] {
        let give_up = Whizbang::without_database().args(["dlq", "give-up", "--status", word]);
        screens.add(&give_up.run().expect_status(2));
    }
}

#[suite::test(quick, any_era)]
async fn lists_and_gates_mean_the_open_dead_letters(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(letter().recovered()).await;
    db.insert(letter().given_up().column("operator_disposition", 3))
        .await;

    for command in ["dlq list", "dlq groups", "dlq histogram"] {
        assert_eq!(
            run(&db, &format!("{command} -o json")).json()["data"],
            json!([])
        );
        screens.add(&run(&db, command));
    }
    run(&db, "dlq list --fail-if-found").expect_status(0);
    run(&db, "dlq list --fail-if-found --status closed").expect_status(12);
    assert_eq!(run(&db, "dlq export --reason r").stdout.lines().count(), 2);

    let held = db.insert(letter().on_hold()).await;
    let gate = run(&db, "dlq list --fail-if-found -o ids").expect_status(12);
    assert_eq!(gate.stdout.trim(), held.to_string());
    screens.add(&run(&db, "dlq histogram --by status"));
}

#[suite::test(any_era)]
async fn a_gate_counts_what_the_service_has_given_up_in_the_last_day(db: TestDatabase) {
    let dir = tempfile::tempdir().unwrap();
    let if_new = format!(
        "dlq list --fail-if-new {}",
        dir.path().join("seen").display()
    );
    let by_service = || letter().status(4).column("operator_disposition", 0);
    db.insert(by_service().at("-2days")).await;
    run(&db, "dlq list --fail-if-found").expect_status(0);

    let recent = db.insert(by_service().at("-1h")).await;

    let gate = run(&db, "dlq list --fail-if-found -o ids").expect_status(12);
    assert_eq!(gate.stdout.trim(), recent.to_string());
    let screen = run(&db, &if_new).expect_status(12);
    assert_eq!(screen.next_steps()[0], "dlq groups --status given-up");
    run(&db, &if_new).expect_status(0);
    run(&db, "dlq list --fail-if-found --status undecided").expect_status(0);
    assert_eq!(run(&db, "dlq list -o ids").stdout, "");
}

#[suite::test(quick, any_era)]
async fn csv_ndjson_and_ids_are_complete(db: TestDatabase) {
    // That takes three chunks.
    const COUNT: usize = 2_600;
    insert_many(&db, COUNT).await;

    for (line, header_lines) in [
        ("dlq list -o ids", 0),
        (
            "dlq list -o ndjson --columns dead_letter_id --sort oldest",
            0,
        ),
        ("dlq due -o ids", 0),
        ("dlq histogram --by type -o csv", 1),
    ] {
        let output = run(&db, line).expect_status(0);
        let lines = Vec::from_iter(output.stdout.lines().skip(header_lines));
        assert_eq!(lines.len(), COUNT, "{line}");
        assert_eq!(BTreeSet::from_iter(lines).len(), COUNT, "{line}");
        assert!(
            !output.stderr.contains("--limit"),
            "{line}: {}",
            output.stderr
        );
    }

    assert_eq!(run(&db, "dlq list -o json").json()["page"]["count"], 50);
    assert_eq!(
        run(&db, "dlq list -o ids --limit 7").stdout.lines().count(),
        7
    );
}

#[suite::test(full, any_era)]
async fn payload_columns_are_printed_in_parts_and_each_view_is_recorded(db: TestDatabase) {
    const COUNT: usize = 8_100;
    insert_many(&db, COUNT).await;
    let url = db.operator_url();
    let profile = format!("[profile.p]\nurl = '{url}'\nschema = 'orders_svc'\nproduction = true");
    let list = |flags: &str| {
        let line =
            "dlq list --profile p -o csv --columns dead_letter_id,payload.OrderId,payload.Lost";
        let list = Whizbang::new(&db)
            .without_env("WHIZBANG_DATABASE_URL")
            .config(&profile);
        let list = list.args(line.split(' ').chain(flags.split_whitespace()));
        list.run().expect_status(0)
    };

    let whole = list("");
    let lines = Vec::from_iter(whole.stdout.lines());
    assert_eq!(lines.len(), 1 + COUNT);
    assert_eq!(BTreeSet::from_iter(&lines).len(), 1 + COUNT);
    assert!(lines[1..].iter().all(|line| line.ends_with(",4711,")));
    assert_eq!(whole.stderr.matches("payload.Lost").count(), 1);

    let views = "SELECT array_agg((selection ->> 'messages')::int ORDER BY started_at)
                 FROM whizbang_operator.operations WHERE action = 'look'";
    assert_eq!(db.scalar::<Vec<i32>>(views).await, [8_000, 100]);

    let cut = list("--limit 8050");
    assert_eq!(Vec::from_iter(cut.stdout.lines()), lines[..1 + 8_050]);
    cut.assert_stderr_contains("--after");
}

#[suite::test(full, any_era)]
async fn a_slow_reader_holds_no_snapshot_and_misses_no_row_that_stays(db: TestDatabase) {
    insert_many(&db, 20_000).await;
    let dir = tempfile::tempdir().unwrap();
    let pipe = dir.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let reader = std::thread::spawn({
        let pipe = pipe.clone();
        move || std::io::BufReader::new(std::fs::File::open(pipe).unwrap())
    });

    let list = Whizbang::new(&db).args(["dlq", "list", "-o", "ndjson"]);
    let list = list.args([
        "--columns",
        "dead_letter_id,message_type,dead_lettered_at,error",
    ]);
    let running = list.spawn_writing_to(&pipe);
    let mut lines = std::io::BufRead::lines(reader.join().unwrap());
    lines.nth(600).unwrap().unwrap();

    // The second chunk doesn't fit into the pipe, so the list is waiting now.
    let in_transaction = "SELECT count(*) FROM pg_stat_activity
                          WHERE datname = current_database() AND pid <> pg_backend_pid()
                            AND backend_type = 'client backend' AND state = 'idle in transaction'";
    db.wait_until(&format!("SELECT ({in_transaction}) = 0"))
        .await;

    // The list has looked ahead by now, and most of what it found there is gone.
    db.execute(
        "UPDATE wh_dead_letters SET recovered_at = now() WHERE dead_letter_id IN
           (SELECT dead_letter_id FROM wh_dead_letters ORDER BY 1 LIMIT 17390 OFFSET 10)",
    )
    .await;
    let oldest: Uuid = db
        .scalar("SELECT dead_letter_id FROM wh_dead_letters ORDER BY 1 LIMIT 1")
        .await;

    let rest = Vec::from_iter(lines.map(Result::unwrap));
    assert_eq!(rest.len(), 20_000 - 17_390 - 601);
    assert!(rest[rest.len() - 1].contains(&oldest.to_string()));
    running.wait().expect_status(0);
}

#[suite::test(full, any_era)]
async fn a_change_by_ids_lists_its_items_however_many_there_are(db: TestDatabase) {
    insert_many(&db, 501).await;
    let unknown = Uuid::now_v7();
    let ids = run(&db, "dlq list -o ids").stdout;
    let with_ids = |line: &str| change(&db, line).stdin(format!("{ids}{unknown}\n")).run();

    let preview = with_ids("dlq hold - --dry-run -o json")
        .expect_status(0)
        .json();
    assert_eq!(preview["kind"], "preview");
    assert_eq!(preview["data"].as_array().unwrap().len(), 502);
    assert_eq!(counts(&preview), json!([502, 0, 0, 1, 501]));

    let held = with_ids("dlq hold - --expect 502 -o ids").expect_status(3);
    assert_eq!(
        BTreeSet::from_iter(held.stdout.lines()),
        BTreeSet::from_iter(ids.lines())
    );

    let result = with_ids("dlq give-up - --expect 502 -o json")
        .expect_status(3)
        .json();
    assert_eq!(result["kind"], "change");
    assert_eq!(result["data"].as_array().unwrap().len(), 502);
    assert_eq!(counts(&result), json!([502, 501, 0, 1, 0]));
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn an_item_is_reported_alike_in_one_transaction_and_in_chunks(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let mut reports = Vec::new();
    for flags in ["", "--chunk 1"] {
        let ready = db.insert(letter()).await;
        let closed = db.insert(letter().recovered()).await;

        let line = format!("replay {ready} {closed} {flags}");
        let mut report = run_change(&db, line.trim()).expect_status(3).json();
        report["summary"]["operation_id"].take();
        let mut rows = report["data"].as_array().unwrap().clone();
        rows.sort_by_key(|row| row["result"].to_string());

        assert_eq!(rows[0]["id"], ready.to_string());
        assert_eq!(rows[0]["dead_letter_id"], ready.to_string());
        let keys = ["table", "result", "code", "lost", "warnings"];
        let fields = rows.iter().map(|row| keys.map(|key| &row[key]));
        reports.push(json!([
            report["kind"],
            report["summary"],
            Vec::from_iter(fields)
        ]));
    }
    assert_eq!(reports[0], reports[1]);
}

#[suite::test(any_era)]
async fn a_change_that_stops_early_passes_on_only_the_changed_ids(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    insert_many(&db, 5).await;
    let ids = run(&db, "dlq list -o ids").stdout;

    let replay = change(&db, "replay - --canary 2 --canary-wait 1s -o ids");
    let replay = replay.stdin(ids).run().expect_status(3);

    let requeued = run(&db, "dlq list --status requeued -o ids").stdout;
    assert_eq!(requeued.lines().count(), 2);
    assert_eq!(
        BTreeSet::from_iter(replay.stdout.lines()),
        BTreeSet::from_iter(requeued.lines())
    );
}

#[suite::test(any_era)]
async fn the_ids_of_groups_include_the_one_without_an_error(db: TestDatabase) {
    db.insert(letter().error("")).await;

    assert_eq!(run(&db, "dlq groups -o ids").stdout, "none\n");
}

#[suite::test]
fn a_runbook_with_a_word_that_is_no_status_is_invalid() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("night.toml");
    for (word, status) in [("will-be-retried", 0), ("pending", 78)] {
        let step = format!("[[step]]\nname = 'a'\nrun = ['dlq', 'list', '--status', '{word}']");
        std::fs::write(&file, step).unwrap();

        let check = Whizbang::without_database().args(["runbook", "--check"]);
        check.args([&file]).run().expect_status(status);
    }
}

#[suite::test(any_era)]
async fn ids_and_filters_have_the_same_counts(db: TestDatabase) {
    let ready = db.insert(letter()).await;
    let refused = db.insert(letter().given_up()).await;

    let ids = format!("{ready} {refused}");
    for selection in [ids.as_str(), "--status undecided,given-up"] {
        let preview = run_change(&db, &format!("replay {selection} --dry-run")).json();
        assert_eq!(counts(&preview), json!([2, 0, 1, 0, 1]), "{selection}");
        assert_eq!(preview["summary"]["ready"], 1, "{selection}");
        assert_eq!(preview["summary"]["judged"], 2, "{selection}");
    }
}

#[suite::test(any_era)]
async fn expect_is_the_number_that_a_dry_run_prints(db: TestDatabase) {
    let id = db.insert(letter()).await;
    db.insert(letter().recovered()).await;

    let with_unknown = format!("{id} {}", Uuid::now_v7());
    for (selection, matched) in [("--all", 1), (with_unknown.as_str(), 2)] {
        let dry_run = format!("dlq hold {selection} --dry-run");
        assert_eq!(
            run_change(&db, &dry_run).json()["summary"]["matched"],
            matched
        );
        change(&db, &dry_run)
            .run()
            .assert_stderr_contains(&format!("hold: {matched} "));

        for expected in 0..4 {
            let status = if expected == matched { 0 } else { 6 };
            run_change(&db, &format!("{dry_run} --expect {expected}")).expect_status(status);
        }
    }

    for (expected, status) in [(0, 0), (3, 6)] {
        let hold = change(&db, &format!("dlq hold - --expect {expected}"));
        hold.stdin("").run().expect_status(status);
    }
}
