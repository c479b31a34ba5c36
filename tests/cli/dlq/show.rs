//! `dlq show`: incarnations, bodies, the outlook for recovery, and copies in other schemas.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{data_rows, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::time;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

#[suite::test(each_era)]
async fn show_gives_all_incarnations_of_a_message_newest_first(db: TestDatabase) {
    let message = Uuid::now_v7();
    let recovered = time("-1h");
    let first = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .recovered()
                .column("recovered_at", recovered),
        )
        .await;

    let second = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .column("operator_notes", "broker outage\nsee INC-7")
                .column("operator_actor", "ann@desk")
                .on_hold(),
        )
        .await;

    db.insert(DeadLetter::outbox()).await;
    for id in [message, first, second] {
        let show = run(&db, &["dlq", "show", &id.to_string(), "-o", "json"]).expect_status(0);
        assert_eq!(show.json()["kind"], "dead-letter");

        let rows = data_rows(&show);
        let ids: Vec<_> = rows
            .iter()
            .map(|row| row["dead_letter_id"].clone())
            .collect();
        assert_eq!(ids, [json!(second), json!(first)], "by {id}");
        assert_eq!(rows[0]["operator_notes"], "broker outage\nsee INC-7");
        assert_eq!(
            (&rows[0]["operator_actor"], &rows[0]["status"]),
            (&json!("ann@desk"), &json!("on-hold"))
        );

        // From 0.2624.0 on, the service holds a dead letter once a newer one supersedes it.
        assert_eq!(
            rows[1]["recovery_status"],
            if db.era() >= Era::V0_2624 {
                "held"
            } else {
                "recovered"
            }
        );
        assert_eq!(rows[0]["envelope"], Value::Null);
    }

    let table = run(&db, &["dlq", "show", &message.to_string(), "--wide"])
        .expect_status(0)
        .stdout;
    let error = "\nError              TimeoutException: the broker did not answer\n";
    assert!(table.contains(error), "{table}");
    assert!(
        table.contains("\nNotes:\n  broker outage\n  see INC-7\n"),
        "{table}"
    );

    // The screen is about the dead letter that was named, or else about the newest one.
    for (id, subject, other) in [(message, second, first), (first, first, second)] {
        let screen = run(&db, &["dlq", "show", &id.to_string()]).stdout;
        let (headline, rest) = screen.split_once('\n').unwrap();
        assert!(
            headline.contains(&subject.to_string()) && rest.contains(&other.to_string()),
            "{screen}"
        );
        assert_eq!(rest.contains("see INC-7"), subject == second, "{screen}");
    }
}

#[suite::test(each_era)]
async fn show_names_what_the_recovery_policy_will_do(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603, Era::V0_4521]);
    let letter = |reason| {
        DeadLetter::outbox()
            .reason(reason)
            .column("recovery_attempts", 1)
    };
    let mut outlooks = Vec::new();

    for (case, row) in [
        ("tries are left", letter(2)),
        ("no try is left", letter(5)),
        ("never tried", letter(4)),
        ("held", letter(2).needs_decision()),
        ("recovering", letter(2).recovering()),
        ("given up", letter(2).given_up()),
        ("unknown status", letter(2).status(9)),
    ] {
        let id = db.insert(row).await.to_string();
        let show = run(&db, &["dlq", "show", &id, "-o", "json"]).expect_status(0);
        let outlook = data_rows(&show)[0]["outlook"].as_str().unwrap().to_owned();
        screens.add_part(&show, &format!("outlook: {case}"), &outlook);
        outlooks.push(outlook);
    }

    assert!(
        outlooks[0].contains("1h"),
        "the wait between tries: {}",
        outlooks[0]
    );
}

#[suite::test(quick, any_era)]
async fn bodies_are_shown_redacted_or_verbatim_on_request_only(db: TestDatabase) {
    let body = json!({"customerEmail": "ann@example.com", "iban": "DE1", "total": 5});
    let id = db
        .insert(
            DeadLetter::broker()
                .column("source_table", "wh_inbox")
                .body(body),
        )
        .await
        .to_string();

    db.execute(
        "UPDATE wh_dead_letters
         SET envelope = jsonb_set(envelope, '{event_data,total}',
           '1.500000000000000000000000000000000000000')",
    )
    .await;

    let show = |flag: &str| {
        let config = "[redact]\nkeys = [\"iban\"]\n";
        Whizbang::new(&db)
            .config(config)
            .args(["dlq", "show", &id, flag, "-o", "json"])
            .run()
            .expect_status(0)
    };
    let redacted = show("--payload");
    assert!(
        !redacted.stdout.contains("ann@example.com") && !redacted.stdout.contains("DE1"),
        "{}",
        redacted.stdout
    );
    redacted.assert_stdout_contains("1.500000000000000000000000000000000000000");

    let stored: String = db
        .scalar("SELECT envelope::text FROM wh_dead_letters")
        .await;
    assert!(
        show("--raw")
            .stdout
            .contains(&format!("\"envelope\":{stored},")),
        "not to the letter"
    );
    assert!(
        !run(&db, &["dlq", "show", &id])
            .stdout
            .contains("ann@example.com")
    );

    run(&db, &["dlq", "show", &id, "--payload", "--raw"]).expect_status(2);
}

#[suite::test(any_era)]
async fn show_says_which_ids_are_unknown_and_does_the_rest(db: TestDatabase) {
    let mut screens = Screens::new();
    let known = db.insert(DeadLetter::inbox()).await.to_string();
    let unknown = Uuid::now_v7().to_string();

    let show = run(
        &db,
        &["dlq", "show", &unknown, "x\u{1b}y", &known, "-o", "ids"],
    )
    .expect_status(3);
    assert_eq!(show.stdout, format!("{known}\n"));
    screens.add_stderr(&show);
    assert!(
        show.stderr.contains(&unknown) && show.stderr.contains("x\\u{1b}y"),
        "{}",
        show.stderr
    );

    run(&db, &["dlq", "show", "nonsense"]).expect_status(2);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn copies_in_other_schemas_are_named(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_1024, Era::V0_4521]);
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let show = || {
        data_rows(
            &run(
                &db,
                &["dlq", "show", &id, "-o", "json", "--schema", "orders_svc"],
            )
            .expect_status(0),
        )
    };
    assert_eq!(show()[0]["also_in"], Value::Null);

    add_billing_service(&db).await;
    let source = format!("{}.wh_dead_letters", db.era().dead_letter_schema());

    // Whizbang 0.962.0 keeps dead letters in `public`, and a migrated service has its own copy
    // (facts §0).
    let copy = if db.era() == Era::V0_962 {
        BILLING
    } else {
        "public"
    };
    db.execute(&format!(
        "CREATE TABLE IF NOT EXISTS {copy}.wh_dead_letters (LIKE {source} INCLUDING ALL);
         INSERT INTO {copy}.wh_dead_letters SELECT * FROM {source};
         UPDATE {copy}.wh_dead_letters SET recovered_at = now()"
    ))
    .await;

    let own = show();
    assert_eq!(
        (own.len(), &own[0]["also_in"]),
        (1, &json!([format!("{copy} (recovered)")]))
    );

    let (role, url) = db.create_role().await;
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA orders_svc TO {role};
           GRANT SELECT ON ALL TABLES IN SCHEMA orders_svc TO {role};
         GRANT SELECT ON {source} TO {role}; REVOKE ALL ON {copy}.wh_dead_letters FROM PUBLIC"
    ))
    .await;

    let closed = Whizbang::new(&db)
        .env("WHIZBANG_DATABASE_URL", url)
        .args(["dlq", "show", &id, "--schema", "orders_svc"])
        .run()
        .expect_status(0);
    screens.add_stderr(&closed);
}
