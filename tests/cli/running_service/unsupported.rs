//! Services that make no dead letters.

use uuid::Uuid;

use super::run;
use crate::support::change::change;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::living_service::TOO_LARGE;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(era(V0_1024))]
async fn a_service_without_the_table_is_refused(db: TestDatabase) {
    db.execute("DROP TABLE wh_dead_letters CASCADE").await;

    for line in ["overview", "poison list", "stream blocked"] {
        let output = run(&db, line).expect_status(7);
        output.assert_stderr_contains("0.958.0 or later");
    }
}

/// The EF Core driver of these releases qualifies the names of tables even in string literals.
#[suite::test(each_era(V0_962, V0_2603))]
async fn no_dead_letter_is_forecast_if_the_driver_has_broken_the_move(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute(&format!(
        r#"CREATE OR REPLACE FUNCTION move_to_dead_letters(
               p_dead_letter_id uuid, p_source_table text, p_source_id uuid, p_failure_reason integer,
               p_error_text text, p_instance_id uuid, p_generation text)
           RETURNS uuid LANGUAGE plpgsql AS $$ BEGIN
               IF p_source_table = '"{SCHEMA}".wh_outbox' THEN RETURN p_dead_letter_id; END IF;
               RAISE 'no such queue';
           END $$"#
    ))
    .await;
    db.insert(Row::live_instance()).await;
    let failing = Row::outbox().stream(Uuid::now_v7()).attempts(11);
    let id = db
        .insert(failing.failed(TOO_LARGE).scheduled_in("4m"))
        .await;
    let received = Row::inbox()
        .stream(Uuid::now_v7())
        .attempts(11)
        .failed("boom");
    let received = db.insert(received.scheduled_in("4m")).await;

    for line in [
        "overview".to_owned(),
        "poison list".to_owned(),
        "stream blocked".to_owned(),
        format!("message show {id}"),
        format!("stream blocked {id}"),
        format!("retry {id} --dry-run"),
        format!("park {id} --until +1h --dry-run"),
        format!("park {received} --accept-deletion --dry-run"),
    ] {
        let output = run(&db, &line).expect_status(0);
        let text = (output.stdout + &output.stderr).replace("can't dead-letter", "");
        for absent in ["dead-letter", "whizbang promote", "Promote"] {
            assert!(!text.contains(absent), "{line}: {text}");
        }
    }

    run(&db, "doctor").assert_stdout_contains("0.2624.0");
    let promote = change(&db, &["promote", &id.to_string()]).run();
    screens.add(&promote.expect_status(7));
}
