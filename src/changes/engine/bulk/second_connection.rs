//! A second connection that applies part of an operation concurrently, just as another operator
//! could.
//!
//! The connections work on different streams, so they contend only for the end of the audit chain.

use std::cell::Cell;
use std::time::{Duration, Instant};

use tokio::sync::Notify;

use super::chunks::OperationChunks;
use crate::changes::engine::locks::OnLocked;
use crate::changes::report::remarks::RunRemarks;
use crate::domain::change::ItemTally;
use crate::store::operator::bulk::{OrdinalWindow, fetch_middle_ordinal};
use crate::store::service::health::instances;
use crate::store::{ReadTx, Store};

/// With fewer chunks than this, a second connection does not pay off.
const MIN_CHUNKS: u64 = 4;
/// A worker that did nothing for this long counts as idle.
const IDLE_AFTER: Duration = Duration::from_secs(1);

/// The state that the second connection shares with the first.
#[derive(Default)]
pub(super) struct SecondConnection {
    is_stopped: Cell<bool>,
    is_applying: Cell<bool>,
    stop_signal: Notify,
    chunk_signal: Notify,
}

impl SecondConnection {
    /// Signals that the first connection has stopped, so no new chunk may begin.
    pub fn stop(&self) {
        self.is_stopped.set(true);
        self.stop_signal.notify_one();
    }

    /// Whether it is in the middle of a chunk.
    pub fn is_applying(&self) -> bool {
        self.is_applying.get()
    }

    /// Waits until the second connection finishes a chunk, or until `timeout` has passed.
    pub async fn wait_for_chunk(&self, timeout: Duration) {
        // An elapsed timeout is not an error, because the caller checks again either way.
        let _ = tokio::time::timeout(timeout, self.chunk_signal.notified()).await;
    }

    /// Applies the second half of the pending items.
    ///
    /// Errors are ignored, because the first connection eventually reaches everything that is still
    /// pending.
    pub async fn run(
        &self,
        mut store: Store,
        chunks: &OperationChunks<'_>,
        tally: ItemTally,
    ) -> RunRemarks {
        let mut remarks = RunRemarks::default();
        if tally.pending < MIN_CHUNKS * u64::from(chunks.size) {
            return remarks;
        }

        let middle = async |tx: &mut ReadTx<'_>| fetch_middle_ordinal(tx, chunks.operation()).await;
        let Ok(Some(from)) = store.read_without_service(middle).await else {
            store.close().await;
            return remarks;
        };
        let mut window = OrdinalWindow {
            from,
            below: None,
            size: chunks.size,
        };

        while !self.is_stopped.get() {
            let started_at = Instant::now();
            self.is_applying.set(true);
            let result = chunks
                .apply_next(&mut store, window, OnLocked::Defer, &mut remarks)
                .await;
            self.is_applying.set(false);
            let Ok(Some(chunk)) = result else { break };
            window.from = chunk.next_ordinal;
            self.chunk_signal.notify_one();

            // Leave most of the time to the service's workers. On two cores they would otherwise
            // lose a quarter of their throughput.
            let chunk_time = started_at.elapsed();
            let period = chunk_time.max(IDLE_AFTER);
            let workers_are_busy = store
                .read_without_service(async |tx| instances::others_are_active(tx, period).await)
                .await
                .unwrap_or(true);
            if workers_are_busy {
                let _ = tokio::time::timeout(2 * chunk_time, self.stop_signal.notified()).await;
            }
        }

        store.close().await;
        remarks
    }
}
