//! The states of `check`, their exit codes, and how they combine.

use super::{json_report, make_healthy, run_check};
use crate::support::command::Whizbang;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

#[suite::test(quick, any_era)]
async fn each_state_has_its_exit_code(db: TestDatabase) {
    for _ in 0..3 {
        db.insert(Row::outbox().attempts(12).failed("boom").scheduled_in("4m"))
            .await;
    }

    for (ranges, status) in [
        (&["-w", "5", "-c", "10"][..], 0),
        (&["-w", "2", "-c", "10"], 1),
        (&["-w", "1", "-c", "2"], 2),
        (&["--critical", "4:"], 2),
        (&["-c", "@3:3"], 2),
        (&["-w", "~:3", "-c", "~:3"], 0),
        (&["-w", "-5:-1", "-c", "100"], 1),
        (&["-w", "poison=2"], 1),
    ] {
        let answer = run_check(&db, &[&["poison"], ranges].concat());
        assert_eq!(answer.status, status, "{ranges:?}: {answer:#?}");
        assert_eq!(answer.value("poison"), Some(3.0));
        assert_eq!(answer.details.len(), 0);
    }

    let perf = &run_check(&db, &["poison", "-w", "5:", "-c", "@1:2"]).perf["poison"];
    assert_eq!(perf.warning.as_str(), "5:");
    assert_eq!(perf.critical.as_str(), "@1:2");
}

#[suite::test(quick, any_era)]
async fn every_check_is_ok_on_a_healthy_service(db: TestDatabase) {
    let mut screens = Screens::new();
    make_healthy(&db).await;

    let answer = run_check(&db, &[]);
    assert_eq!(answer.status, 0, "{answer:#?}");
    screens.add_part(&answer.output, "status line", &answer.status_line);
    assert_eq!(answer.details.len(), 12);

    let report = json_report(&db, &[]);
    let names: Vec<&str> = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["check"].as_str().unwrap())
        .collect();

    for (name, line) in names.iter().zip(&answer.details) {
        assert!(line.starts_with(&format!("{name} OK: ")), "{line}");
        assert!(answer.perf.contains_key(*name));
    }
}

#[suite::test(era(V0_1024))]
async fn critical_outranks_unknown_which_outranks_warning(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().attempts(12).failed("boom").scheduled_in("4m"))
        .await;

    assert_eq!(run_check(&db, &["poison"]).status, 1);

    db.execute("REVOKE SELECT ON wh_dead_letters FROM whizbang_test_operator")
        .await;
    let unknown = run_check(&db, &["dead-letters"]);
    assert_eq!(unknown.status, 3);
    assert_eq!(unknown.value("dead-letters"), None);
    assert_eq!(run_check(&db, &["poison", "dead-letters"]).status, 3);

    let worst = run_check(&db, &["poison", "dead-letters", "-c", "poison=0"]);
    assert_eq!(worst.status, 2);
    screens.add_part(&worst.output, "status line", &worst.status_line);
}

#[suite::test(era(V0_1024))]
async fn several_services_share_one_result(db: TestDatabase) {
    add_billing_service(&db).await;
    db.insert(Row::outbox().attempts(12).failed("boom").scheduled_in("4m"))
        .await;

    let answer = run_check(&db, &["poison", "oldest", "--all-schemas"]);
    assert_eq!(answer.status, 1);
    assert_eq!(answer.value(&format!("{SCHEMA}/poison")), Some(1.0));
    assert_eq!(answer.value(&format!("{BILLING}/poison")), Some(0.0));
    assert!(
        answer.details[0].starts_with(&format!("{SCHEMA} poison WARNING: ")),
        "{answer:#?}"
    );
    assert!(
        answer.details[0].ends_with(&format!(" --schema {SCHEMA}")),
        "the command means the one: {answer:#?}"
    );

    let many = Whizbang::new(&db).args([
        "check",
        "--all-schemas",
        "--ack",
        "poison",
        "--until",
        "+1h",
        "--reason",
        "r",
    ]);
    assert_eq!(
        many.run().status,
        3,
        "an acknowledgement is about one service"
    );
}
