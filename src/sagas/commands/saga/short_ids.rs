//! Decides whether a list of sagas may abbreviate their ids.
//!
//! Looking up a short id runs the query of every kind of saga. Only a command that has just done
//! the same knows that the lookup succeeds, and that it is quick.

use std::time::{Duration, Instant};

use uuid::Uuid;

use super::columns::canonical_uuid;
use crate::base::ids::IdSpace;
use crate::domain::saga::Saga;
use crate::error::ExitStatus;
use crate::output::terminal::Console;

const MAX_SAGAS_OF_QUICK_SEARCH: usize = 20_000;
const MAX_TIME_OF_QUICK_SEARCH: Duration = Duration::from_secs(2);

/// Collects the ids of a scan, including those that are not listed, because any of them can make a
/// short id ambiguous.
pub struct SagaIdCollector {
    /// `None` once it is clear that the ids stay whole.
    ids: Option<Vec<Uuid>>,
    saga_count: usize,
    started_at: Instant,
}

impl SagaIdCollector {
    pub fn start(console: &Console, scans_every_kind: bool) -> Self {
        Self {
            ids: (scans_every_kind && console.layout().shows_screen()).then(Vec::new),
            saga_count: 0,
            started_at: Instant::now(),
        }
    }

    pub fn add(&mut self, saga: &Saga) {
        self.saga_count += 1;
        if self.saga_count > MAX_SAGAS_OF_QUICK_SEARCH {
            self.ids = None;
        }
        if let Some(ids) = &mut self.ids {
            ids.extend(canonical_uuid(saga));
        }
    }

    /// Lets the console abbreviate the ids, if the scan was complete and quick.
    pub fn finish(self, console: &mut Console, query_status: ExitStatus) {
        if let Some(ids) = self.ids
            && query_status == ExitStatus::Ok
            && self.started_at.elapsed() <= MAX_TIME_OF_QUICK_SEARCH
        {
            console.abbreviate(IdSpace::Sagas, ids);
        }
    }
}
