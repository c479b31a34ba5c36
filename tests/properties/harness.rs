//! Checks what the model assumes of the simulated worker: after any step, a message is in a work
//! table, is a dead letter, or is done.

use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::worker::{RowOutcome, Worker};

#[suite::test(quick, each_era)]
async fn a_worker_loses_no_message(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        for _ in 0..6 {
            db.insert(table.row().attempts(9).failures(9)).await;
        }

        let mut turn = 0;
        for _ in 0..3 {
            worker
                .process_batch(table, |_| {
                    turn += 1;
                    if turn % 3 == 0 {
                        RowOutcome::Done
                    } else {
                        RowOutcome::Failed("boom".to_owned())
                    }
                })
                .await;

            worker.recover_due(2).await;
        }

        let done_count = turn / 3;
        let waiting_count: i64 = db
            .scalar(&format!("SELECT count(*) FROM {}", table.name()))
            .await;
        let dead_letter_count: i64 = db
            .scalar(&format!(
                "SELECT count(*) FROM wh_dead_letters \
                 WHERE source_table = '{}' AND recovered_at IS NULL AND recovery_status <> 1",
                table.name()
            ))
            .await;
        assert_eq!(
            waiting_count + dead_letter_count + done_count,
            6,
            "{table:?}: {waiting_count} {dead_letter_count} {done_count}"
        );
    }
}
