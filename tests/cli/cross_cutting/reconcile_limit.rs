//! `reconcile --limit` keeps the most urgent sagas.

use crate::saga::rows;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

#[suite::test]
async fn reconcile_keeps_violations_before_sagas_that_are_only_late() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let config = r#"
        [saga.order]
        query = """SELECT saga_id, 'PAYING' AS state, now() - age::interval AS started_at
                   FROM (VALUES ('late', '9 h'), ('odd', '5 h'), ('paid', '2 h'))
                     AS v (saga_id, age)"""
        terminal = ["DONE"]
        sla = "30m"

        [[invariant]]
        name = "captured-for-nothing"
        query = "SELECT 'paid' AS saga_id"
        severity = "critical"
        saga = "order"

        [[invariant]]
        name = "looks-odd"
        query = "SELECT 'odd' AS saga_id"
        severity = "warning"
        saga = "order"
    "#;

    let args = ["reconcile", "order", "--limit", "2", "-o", "json"];
    let output = Whizbang::new(&db)
        .config(config)
        .args(args)
        .run()
        .expect_status(0);

    let kept: Vec<_> = rows(&output)
        .iter()
        .map(|row| row["saga_id"].clone())
        .collect();
    assert_eq!(kept, ["paid", "odd"]);
}
