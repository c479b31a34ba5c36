//! `dlq unhold`.

use super::{fetch_status_and_disposition, is_due, run};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;

#[suite::test(each_era)]
async fn unhold_refuses_a_hazardous_retry_and_offers_replay(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let id = db.insert(DeadLetter::outbox().reason(2)).await;
    let id_text = id.to_string();
    run(&db, &["unhold", &id_text]).expect_status(6);
    run(&db, &["hold", &id_text]).expect_status(0);

    let refused = run(&db, &["unhold", &id_text]).expect_status(6);
    assert_eq!(fetch_status_and_disposition(&db, id).await, (2, 2));
    screens.add(&refused);

    let mut args = vec!["unhold", &id_text, "--allow-unknown-order"];
    if db.era() < Era::V0_2624 {
        refused.assert_stdout_contains(&format!("whizbang replay {id}"));
        run(&db, &args).expect_status(6);
        args.push("--allow-lossy");
    }

    let output = run(&db, &args).expect_status(0);
    assert_eq!(fetch_status_and_disposition(&db, id).await, (0, 0));
    assert!(is_due(&db, id).await);
    screens.add(&output);
}

#[suite::test(quick, any_era)]
async fn unhold_brings_back_the_recovery_time_from_before_the_hold(db: TestDatabase) {
    let id = db
        .insert(DeadLetter::inbox().column("next_recovery_at", "2126-01-01T00:00:00Z"))
        .await;
    let id_text = id.to_string();

    run(&db, &["hold", &id_text]).expect_status(0);
    run(&db, &["unhold", &id_text, "--allow-lossy"]).expect_status(0);

    let same: bool = db
        .scalar("SELECT next_recovery_at = '2126-01-01T00:00:00Z' FROM wh_dead_letters")
        .await;
    assert!(same && !is_due(&db, id).await);
}

#[suite::test(any_era)]
async fn a_recovery_time_from_before_another_hold_is_not_brought_back(db: TestDatabase) {
    let later = "2126-01-01T00:00:00Z";
    // An operator held the dead letter, and the service held it again after a failed recovery or a
    // deploy.
    for change_since_hold in [
        "",
        "recovery_attempts = recovery_attempts + 1",
        "retried_on_generations = '{next}'",
    ] {
        let id = db
            .insert(DeadLetter::inbox().column("next_recovery_at", later))
            .await;
        run(&db, &["hold", &id.to_string()]).expect_status(0);

        if change_since_hold.is_empty() {
            run(&db, &["unhold", &id.to_string(), "--allow-lossy"]).expect_status(0);
        } else {
            db.execute(&format!(
                "UPDATE wh_dead_letters SET {change_since_hold} WHERE dead_letter_id = '{id}'"
            ))
            .await;
        }

        db.execute(&format!("SELECT mark_dead_letter_holding('{id}')"))
            .await;
        let output = run(&db, &["unhold", &id.to_string(), "--allow-lossy"]).expect_status(0);
        assert!(
            !output.stdout.contains("2126-01-01"),
            "{change_since_hold}: {}",
            output.stdout
        );
        assert!(is_due(&db, id).await, "{change_since_hold}");
    }
}

/// A summary has no room for the effect on each dead letter, and shows only some of the warnings.
#[suite::test(era(V0_1024))]
async fn a_summary_says_that_the_service_retries_what_needed_a_decision(db: TestDatabase) {
    let mut screens = Screens::new();
    let held_by_service = || DeadLetter::outbox_without_stream().needs_decision();
    let id = db.insert(held_by_service().reason(2)).await;
    for _ in 0..24 {
        let exhausted = held_by_service().reason(2).column("recovery_attempts", 3);
        db.insert(exhausted).await;
    }
    run(&db, &["hold", "--all"]).expect_status(0);

    for flags in [&["--dry-run"][..], &["--chunk", "10"]] {
        let output = run(
            &db,
            &[&["unhold", "--all", "--allow-lossy"], flags].concat(),
        )
        .expect_status(0);
        let headline = output.stdout.lines().next().unwrap();
        screens.add_part(&output, "headline", headline);
    }
    assert!(is_due(&db, id).await);
}

#[suite::test(era(V0_1024))]
async fn without_retries_the_effect_is_the_end_that_the_policy_has(db: TestDatabase) {
    let mut screens = Screens::new();

    // The service gives up after transport errors, but holds after serialization errors.
    for reason in [2, 3] {
        let exhausted = DeadLetter::outbox_without_stream()
            .needs_decision()
            .reason(reason)
            .column("recovery_attempts", 3);
        let id = db.insert(exhausted).await.to_string();
        screens.add(&run(&db, &["unhold", &id, "--dry-run"]).expect_status(0));
    }
}

#[suite::test(any_era(V0_962, V0_1024))]
async fn no_verb_promises_a_retry_if_none_is_left(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let exhausted = DeadLetter::outbox_without_stream()
        .reason(2)
        .column("recovery_attempts", 3)
        .column("next_recovery_at", "2126-01-01T00:00:00Z");
    let id = db.insert(exhausted).await.to_string();

    run(&db, &["hold", &id]).expect_status(0);
    for verb in ["unhold", "retry-by-service"] {
        let output = run(&db, &[verb, &id]).expect_status(0);
        assert!(!output.stdout.contains("retries it"), "{output:?}");
        output.assert_stderr_contains("will give it up");
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_hold_by_another_service_is_ignored(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let id = db
        .insert(DeadLetter::inbox().column("next_recovery_at", "2126-01-01T00:00:00Z"))
        .await
        .to_string();
    run(&db, &["hold", &id]).expect_status(0);

    let unhold_in = |schema: &str| {
        let args = [
            "unhold",
            &id,
            "--assume-own",
            "--allow-lossy",
            "--dry-run",
            "--schema",
            schema,
        ];

        run(&db, &args).expect_status(0)
    };
    assert!(unhold_in("orders_svc").stdout.contains("2126-01-01"));

    add_billing_service(&db).await;
    if db.era() != Era::V0_962 {
        // The move out of public left a copy in each service (facts §0).
        db.execute(
            "INSERT INTO billing_svc.wh_dead_letters SELECT * FROM orders_svc.wh_dead_letters",
        )
        .await;
    }

    let output = unhold_in("billing_svc");
    assert!(!output.stdout.contains("2126-01-01"), "{}", output.stdout);
    screens.add(&output);
}
