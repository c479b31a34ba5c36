//! `dlq give-up`.

use serde_json::Value;

use super::{fetch_status_and_disposition, run};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;

#[suite::test(full, any_era)]
async fn a_given_up_dead_letter_needs_override_disposition(db: TestDatabase) {
    let mut screens = Screens::new();
    let by_operator = db.insert(DeadLetter::outbox_without_stream()).await;
    let by_service = db
        .insert(DeadLetter::outbox_without_stream().given_up())
        .await;
    run(&db, &["give-up", &by_operator.to_string()]).expect_status(0);
    assert_eq!(fetch_status_and_disposition(&db, by_operator).await, (4, 3));

    run(&db, &["give-up", &by_operator.to_string()]).expect_status(6);
    for verb in ["hold", "unhold", "retry-by-service"] {
        for id in [by_operator, by_service] {
            let before = fetch_status_and_disposition(&db, id).await;
            let id_text = id.to_string();
            let mut args = vec![verb, &id_text];
            args.extend((verb != "hold").then_some("--allow-lossy"));
            let output = run(&db, &args).expect_status(6);
            output.assert_stdout_contains("--override-disposition");
            screens.add(&output);
            assert_eq!(fetch_status_and_disposition(&db, id).await, before);

            run(&db, &[&args[..], &["--override-disposition"]].concat()).expect_status(0);
            run(&db, &["give-up", &id.to_string()]).expect_status(0);
            db.execute(&format!(
                "UPDATE wh_dead_letters SET operator_disposition = {} \
                 WHERE dead_letter_id = '{id}'",
                before.1
            ))
            .await;
        }
    }
}

#[suite::test(quick, any_era)]
async fn the_row_before_can_be_restored_from_the_record(db: TestDatabase) {
    let id = db
        .insert(
            DeadLetter::outbox()
                .column("next_recovery_at", "infinity")
                .column("operator_notes", "n"),
        )
        .await;

    let row_sql = "SELECT to_jsonb(d) FROM wh_dead_letters AS d";
    let before: Value = db.scalar(row_sql).await;

    run(&db, &["give-up", &id.to_string()]).expect_status(0);
    assert_ne!(db.scalar::<Value>(row_sql).await, before);

    db.execute(
        "DELETE FROM wh_dead_letters;
         INSERT INTO wh_dead_letters
         SELECT r.* FROM whizbang_operator.items AS i, jsonb_populate_record(NULL::wh_dead_letters,
           i.before) AS r",
    )
    .await;

    assert_eq!(db.scalar::<Value>(row_sql).await, before);
}

#[suite::test(era(V0_962))]
async fn shared_dead_letters_of_several_services_have_no_known_owner(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await.to_string();

    let alone = run(&db, &["hold", &id]).expect_status(0);
    screens.add(&alone);

    add_billing_service(&db).await;
    run(&db, &["unhold", &id]).expect_status(2);
    let give_up = ["give-up", &id, "--schema", "orders_svc"];
    screens.add(&run(&db, &give_up).expect_status(6));
    run(&db, &[&give_up[..], &["--assume-own"]].concat()).expect_status(0);
}
