//! A model-based test of the messages that whizbang requeues. It checks two properties:
//!
//! 1. Without `--allow-out-of-order`, no event runs out of order where the database shows evidence
//!    of it.
//! 2. Without `--allow-lossy`, a message arrives with the type, stream, tenant and flags that it
//!    was sent with.
//!
//! The simulated service has an inbox chain, imports from a broker, streams that refuse events, and
//! the recovery of its era. Its worker also claims rows in the middle of a change. Reordering or
//! damage that the service itself causes is not a failure.

mod model;
mod scenario;

use self::model::{Model, NO_OVERRIDES};
use self::scenario::{Arrival, MESSAGES, Scenario, Selection, Step, WorkerTiming, scenario};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::MessageKind;
use crate::support::seeds::{generate, seeds};

/// The number of scenarios for each era. It is small because most steps start a process.
const RUNS: u64 = 4;

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn requeued_messages_arrive_in_order_and_whole(db: TestDatabase) {
    let mut checked_count = 0;
    for seed in seeds(RUNS) {
        checked_count += run(&db, &generate(scenario(), seed), seed).await;
    }

    assert!(
        checked_count > 0,
        "no scenario requeued an event, so nothing was tested"
    );
}

/// Covers what random runs rarely hit: the head of a stream returns while the rest is ready to run.
#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_claim_in_the_middle_of_a_change_overtakes_nothing(db: TestDatabase) {
    let worker = WorkerTiming::BeforeCommit;
    let promote_head = Step::Promote {
        message: 0,
        with_followers: false,
    };
    let replay = Step::Replay {
        selection: Selection::Filter { chunk: 500 },
        allow: NO_OVERRIDES,
        worker,
    };
    let event = Arrival {
        kind: MessageKind::Event,
        import: None,
    };

    for table in WorkTable::ALL {
        for requeue in [replay, Step::Undo { back: 0, worker }] {
            let scenario = Scenario {
                table,
                messages: vec![event; MESSAGES],
                is_sequenced: true,
                has_tenant: false,
                batch_size: 2,
                steps: vec![promote_head, requeue],
            };
            assert_eq!(run(&db, &scenario, 1).await, 1, "{scenario:?}");
        }
    }
}

/// Covers a whole stream that dies, and returns in one transaction or one message at a time.
#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_dead_stream_returns_in_its_order(db: TestDatabase) {
    let all_die = Step::Work {
        fatal: [true; MESSAGES],
        others_succeed: false,
    };
    let event = Arrival {
        kind: MessageKind::Event,
        import: None,
    };

    for chunk in [1, 500] {
        let replay = Step::Replay {
            selection: Selection::Filter { chunk },
            allow: NO_OVERRIDES,
            worker: WorkerTiming::Afterwards,
        };
        let scenario = Scenario {
            table: WorkTable::Outbox,
            messages: vec![event; MESSAGES],
            is_sequenced: false,
            has_tenant: false,
            batch_size: 25,
            steps: [vec![all_die; MESSAGES], vec![replay]].concat(),
        };
        assert_eq!(run(&db, &scenario, 1).await, MESSAGES, "{scenario:?}");
    }
}

/// Runs a scenario, and returns how many requeued messages had their order checked.
async fn run(db: &TestDatabase, scenario: &Scenario, seed: u64) -> usize {
    let mut model = Model::start(db, scenario, seed).await;
    for step in &scenario.steps {
        model.apply_step(step).await;
    }
    model.finish().await
}
