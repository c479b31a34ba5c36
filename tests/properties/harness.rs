//! Checks what the models assume of the simulated workers.

use uuid::Uuid;

use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::living_service::LivingService;
use crate::support::worker::{RowOutcome, Worker};

/// After any step, a message is in a work table, is a dead letter, or is done.
#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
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

/// Each row is older than those before it, so neither order is that of the times.
#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_living_service_runs_a_stream_by_message_id_or_by_position(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;

    for table in [WorkTable::Outbox, WorkTable::Inbox] {
        let stream = Uuid::now_v7();
        let ids = [Uuid::now_v7(), Uuid::now_v7(), Uuid::now_v7()];
        let inserted = [ids[1], ids[0], ids[2]];
        for (id, age) in inserted.into_iter().zip(["-1m", "-2m", "-3m"]) {
            let row = table.row().stream(stream).id(id).at(age);
            db.insert(row.column("is_event", false)).await;
        }

        service.ran.clear();
        service.work().await;

        let expected = if db.era() >= Era::StandAlone {
            inserted
        } else {
            ids
        };
        assert_eq!(service.ran, expected, "{table:?}");
    }
}
