//! A promotion keeps a message's failure reason, and so its cause.

use super::{change, insert_failing, read};
use crate::support::database::TestDatabase;

#[suite::test(any_era)]
async fn a_promotion_keeps_the_cause(db: TestDatabase) {
    let recognized = insert_failing(&db, 1, 1).await;
    let obscure = insert_failing(&db, 2, 2).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET error = 'E1234' WHERE message_id = '{obscure}'"
    ))
    .await;

    for message in [recognized, obscure] {
        change(&db, &format!("promote {message}")).expect_status(0);
    }

    let transient = read(&db, "dlq list --cause transient -o json").json();
    let letters = transient["data"].as_array().unwrap();
    assert_eq!(letters.len(), 2);
    for letter in letters {
        assert_eq!(letter["failure_reason"], "transport-exception");
    }
}
