//! `whizbang report`.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;

const REPORT: [&str; 5] = ["report", "--since", "3h", "--within", "1m"];

fn report_data(db: &TestDatabase, flags: &[&str]) -> Value {
    let output = Whizbang::new(db)
        .args(REPORT)
        .args(flags)
        .args(["-o", "json"])
        .run();
    output.expect_status(0).json()["data"][0].clone()
}

fn order_dead_letter(tenant: &str, total: &str, currency: &str) -> Row {
    DeadLetter::outbox().at("-2h").body(json!({
        "h": [{"sc": {"v": {"Sc": {"t": tenant, "c": "c-1"}}}}],
        "p": {"total": total, "currency": currency, "note": "only-in-the-body"},
    }))
}

#[suite::test(quick, each_era(V0_1024, StandAlone))]
async fn only_the_window_counts_and_a_message_counts_once(db: TestDatabase) {
    let twice = Uuid::now_v7();
    let first = db
        .insert(order_dead_letter("acme", "0.10", "EUR").source(twice))
        .await;
    db.insert(order_dead_letter("acme", "0.10", "EUR").source(twice))
        .await;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET recovery_status = 3 WHERE dead_letter_id = '{first}'"
    ))
    .await;
    db.insert(order_dead_letter("acme", "0.20", "EUR")).await;
    db.insert(order_dead_letter("acme", "much", "EUR")).await;
    db.insert(order_dead_letter("souq", "7", "USD")).await;
    db.insert(order_dead_letter("early", "100", "EUR").at("-4h"))
        .await;
    db.insert(order_dead_letter("late", "100", "EUR").at("-5m"))
        .await;
    db.insert(Row::outbox().stream(Uuid::now_v7()).at("-5h").parked())
        .await;

    let report = report_data(
        &db,
        &[
            "--until",
            "1h",
            "--amount",
            "payload.total",
            "--currency",
            "payload.currency",
        ],
    );

    for (field, count) in [
        ("dead_letters", 5),
        ("not_recovered", 4),
        ("tenant_count", 2),
        ("customer_count", 2),
        ("stuck_streams", 1),
    ] {
        assert_eq!(report[field], count, "{field}");
    }

    assert_eq!(report["errors"][0]["count"], 5);
    assert_eq!(report["timeline"][0]["outbox"], 1);
    assert_eq!(report["money"][0]["amount"], "0.30");
    assert_eq!(report["money"][0]["unknown"], 1);
    assert_eq!(report["money"][1]["currency"], "USD");
}

#[suite::test(era(StandAlone))]
async fn the_html_report_escapes_text_and_leaves_out_bodies(db: TestDatabase) {
    let id = db
        .insert(
            order_dead_letter("<script>x</script>", "1", "EUR").error("no mail to ana@example.com"),
        )
        .await
        .to_string();
    Whizbang::new(&db)
        .args(["dlq", "hold", &id, "--reason", "<img src=x>", "--yes"])
        .run()
        .expect_status(0);

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("incident.html");
    let flags = [
        "--to",
        file.to_str().unwrap(),
        "--amount",
        "payload.total",
        "--currency",
        "payload.note",
    ];

    let output = Whizbang::new(&db)
        .args(REPORT)
        .args(flags)
        .run()
        .expect_status(0);
    output.assert_stdout_contains("1 not recovered");

    let page = std::fs::read_to_string(&file).unwrap();
    for text in [
        "&lt;script&gt;",
        "&lt;img src=x&gt;",
        "default-src 'none'",
        "<svg",
    ] {
        assert!(page.contains(text), "{text}");
    }

    for text in [
        "<script",
        "<img",
        "url(",
        "only-in-the-body",
        "ana@example.com",
    ] {
        assert!(!page.to_lowercase().contains(text), "{text}");
    }

    Whizbang::new(&db)
        .args(REPORT)
        .args(flags)
        .run()
        .expect_status(6);

    Whizbang::new(&db)
        .args(REPORT)
        .args(["--until", "4h"])
        .run()
        .expect_status(2);
}

#[suite::test(era(StandAlone))]
async fn markdown_escapes_text_and_has_every_section_but_the_customers(db: TestDatabase) {
    let letter = order_dead_letter("<b>|[a](b)", "1", "EUR");
    let id = db.insert(letter).await.to_string();
    Whizbang::new(&db)
        .args(["dlq", "hold", &id, "--reason", "<img src=x>", "--yes"])
        .args(["--ticket", "*@team*"])
        .run()
        .expect_status(0);

    let dir = tempfile::tempdir().unwrap();
    let [page, markdown] = ["incident.html", "incident.md"].map(|name| {
        let file = dir.path().join(name);
        let report = Whizbang::new(&db).args(REPORT).args(["--to"]);
        report.args([&file]).run().expect_status(0);
        std::fs::read_to_string(file).unwrap()
    });

    for text in [r"| \<b\>\|\[a\](b) |", r"| \<img src=x\> (`*@team*`) |"] {
        assert!(markdown.contains(text), "{text} in {markdown}");
    }

    let page_titles = page.split("<h2>").skip(1);
    let page_titles = page_titles.filter_map(|rest| rest.split('<').next());
    let titles = markdown.lines().filter_map(|line| line.strip_prefix("## "));
    assert_eq!(
        Vec::from_iter(titles),
        Vec::from_iter(page_titles.filter(|title| *title != "Customers"))
    );
}

#[suite::test(era(V0_1024))]
async fn a_missing_part_hides_no_other(db: TestDatabase) {
    db.insert(Row::outbox()).await;
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;

    let report = report_data(&db, &[]);
    assert!(report["changes"].is_null(), "{report}");
    let left_out = report["left_out"].as_array().unwrap();
    assert!(left_out.iter().any(|gap| gap["part"] == "changes"));
    assert_eq!(report["backlog"], 1);
}

#[suite::test(era(StandAlone))]
async fn a_slow_part_is_left_out_and_names_the_flag(db: TestDatabase) {
    let slow =
        "[saga.slow]\nquery = \"SELECT 1 AS saga_id FROM pg_sleep(600)\"\nterminal = [\"DONE\"]\n";

    let output = Whizbang::new(&db)
        .config(slow)
        .args(["report", "--within", "1s"])
        .run()
        .expect_status(3);

    assert!(
        output.stderr.contains("slow") && output.stderr.contains("--within 60s"),
        "{}",
        output.stderr
    );
}

#[suite::test(era(V0_1024))]
async fn a_saga_that_several_services_see_counts_once(db: TestDatabase) {
    let mut screens = Screens::new();
    add_billing_service(&db).await;
    let sagas = "[saga.checkout]\nterminal = ['DONE']\n\
                 query = \"SELECT *, 'PAID' AS state, 'EUR' AS currency FROM (VALUES ('shared', \
                 100), (current_setting('search_path'), 7)) AS s (saga_id, amount)\"\n";

    let output = Whizbang::new(&db)
        .config(sagas)
        .args(REPORT)
        .args(["--all-schemas", "-o", "json"])
        .run();

    let report = output.json();
    assert_eq!(report["data"][0]["money"][0]["amount"], "107", "{report}");
    assert_eq!(report["data"][1]["money"][0]["amount"], "7", "{report}");
    screens.add_field(&output, "/data/1/left_out");
}

#[suite::test(era(V0_4521))]
async fn a_message_that_was_replaced_or_edited_counts_as_what_stands_for_it(db: TestDatabase) {
    let [message, copy, sent_copy] = [(); 3].map(|()| Uuid::now_v7());
    let letter = || order_dead_letter("acme", "40", "EUR");
    let with_note = |row: Row, note: String| row.column("operator_notes", note);
    let edited = |copy| {
        let note = format!("2027-01-05T08:00:00Z maria: edit: superseded by message {copy}");
        with_note(letter().given_up_by_operator(), note)
    };

    let newer = letter().at("-1h").source(message).needs_decision();
    let note = format!("dead-lettered again as {}", db.insert(newer).await);
    db.insert(with_note(letter().source(message).on_hold(), note))
        .await;
    db.insert(edited(copy)).await;
    db.insert(letter().at("-1h").source(copy).needs_decision())
        .await;
    db.insert(edited(sent_copy)).await;
    db.insert(letter().given_up_by_operator()).await;

    let report = report_data(&db, &["--amount", "payload.total"]);
    assert_eq!(report["dead_letters"], 6, "{report}");
    assert_eq!(report["not_recovered"], 3);
    assert_eq!(report["tenants"][0]["not_recovered"], 3);
    let sums = report["money"].as_array().unwrap().iter();
    let amounts = Vec::from_iter(sums.map(|sum| sum["amount"].as_str().unwrap()));
    assert_eq!(amounts, ["160", "120"]);

    // The newer dead letters are outside this period, so the earlier ones stand for the messages.
    let earlier = report_data(&db, &["--until", "90m"]);
    assert_eq!(earlier["not_recovered"], 3);

    let metrics = Whizbang::new(&db).args(["metrics"]).run();
    let gauges = metrics
        .stdout
        .lines()
        .filter(|line| line.starts_with("whizbang_unrecovered") && !line.contains("\"other\""));
    let values = Vec::from_iter(gauges.filter_map(|line| line.rsplit(' ').next()));
    assert!(
        !values.is_empty() && values.iter().all(|it| *it == "2"),
        "{values:?}"
    );
}
