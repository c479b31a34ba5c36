//! A model-based test of the messages that whizbang requeues. It checks two properties:
//!
//! 1. Without `--allow-out-of-order`, no event runs out of order where the database shows evidence
//!    of it.
//! 2. Without `--allow-lossy`, a message arrives with the type, stream, tenant and flags that it
//!    was sent with.
//!
//! The simulated service has an inbox chain, imports from a broker, streams that refuse events, and
//! the recovery of its era. Reordering or damage that the service itself causes is not a failure.

mod model;
mod scenario;

use self::model::Model;
use self::scenario::scenario;
use crate::on_every_era_and_e;
use crate::support::database::TestDatabase;
use crate::support::seeds::{generate, seeds};

/// The number of scenarios for each era. It is small because most steps start a process.
const RUNS: u64 = 4;

on_every_era_and_e!(quick: requeued_messages_arrive_in_order_and_whole);

async fn requeued_messages_arrive_in_order_and_whole(db: TestDatabase) {
    let mut requeued_count = 0;
    for seed in seeds(RUNS) {
        let scenario = generate(scenario(), seed);
        let mut model = Model::start(&db, &scenario, seed).await;
        for step in &scenario.steps {
            model.apply_step(step).await;
        }
        requeued_count += model.finish().await;
    }

    assert!(
        requeued_count > 0,
        "no scenario requeued a message, so nothing was tested"
    );
}
