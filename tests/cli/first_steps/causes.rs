//! A promotion replaces a message's failure reason, which must not change its cause unnoticed.

use super::{change, insert_failing, read};
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

#[suite::test(any_era)]
async fn a_promotion_keeps_the_cause_or_says_that_it_changes(db: TestDatabase) {
    let recognized = insert_failing(&db, 1, 1).await;
    let obscure = insert_failing(&db, 2, 2).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET error = 'E1234' WHERE message_id = '{obscure}'"
    ))
    .await;

    let mut screens = Screens::new();
    for message in [recognized, obscure] {
        screens.add_stderr(&change(&db, &format!("promote {message}")).expect_status(0));
    }

    let transient = read(&db, "dlq list --cause transient -o json").json();
    assert_eq!(transient["data"].as_array().unwrap().len(), 1);
    let letter = &transient["data"][0];
    assert_eq!(letter["message_id"], recognized.to_string());
    assert_eq!(letter["failure_reason"], "max-attempts-exceeded");
}
