//! The totals below a list of dead letters.

use super::run;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

#[suite::test]
async fn a_page_of_a_large_table_has_no_totals() {
    let db = TestDatabase::new(Era::StandAlone).await;
    for _ in 0..2 {
        db.insert(DeadLetter::outbox()).await;
    }
    let has_totals = || {
        let page = run(&db, &["dlq", "list", "--limit", "1"]).expect_status(0);
        page.stderr.starts_with("2 dead letters")
    };
    assert!(has_totals());

    db.execute("UPDATE pg_class SET reltuples = 1e6 WHERE relname = 'wh_dead_letters'")
        .await;
    assert!(!has_totals());
}
