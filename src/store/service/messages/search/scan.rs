//! Keeps track of how far one place has been searched, and chooses its next batch.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::batch::{Batch, BatchResult, MAX_CANDIDATES};
use super::{Coverage, MAX_HITS, SearchDepth, SearchHit, SearchOutcome, SearchPlace};
use crate::domain::text_search::ContentSearch;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;

/// How many rows of a place are searched whole before its hops are postponed, if that is quick.
/// This spares small tables a second pass.
const FIRST_WHOLE_ROWS: i64 = 2_500;

const MIN_BATCH: i64 = 50;
const FIRST_BATCH: i64 = 400;
const MAX_BATCH: i64 = 100_000;
/// How many times larger a batch can be than the one before.
const MAX_GROWTH: i64 = 8;
/// The target duration of a batch, whatever the size of the documents.
const TARGET_BATCH_TIME: Duration = Duration::from_millis(400);

/// How long a place is searched before it has to wait for the failures.
const FIRST_TURN: Duration = Duration::from_millis(50);

/// The position of one pass over a place.
#[derive(Clone, Copy)]
struct Pass {
    before: Uuid,
    batch_size: i64,
    coverage: Coverage,
}

pub(super) struct PlaceScan<'s> {
    place: SearchPlace,
    search: &'s ContentSearch,
    /// This pass is never behind the other, because a whole search includes the payloads.
    payloads: Pass,
    whole: Pass,
    hits: BTreeMap<Uuid, SearchHit>,
    /// Whether there is a reason to expect the text outside the payloads and errors.
    may_be_in_hops: bool,
    time_spent: Duration,
    has_timed_out: bool,
    has_many_blocked: bool,
}

impl<'s> PlaceScan<'s> {
    pub fn new(place: SearchPlace, search: &'s ContentSearch, has_many_blocked: bool) -> Self {
        let start = Pass {
            before: Uuid::max(),
            batch_size: FIRST_BATCH,
            coverage: Coverage {
                rows: 0,
                is_complete: false,
            },
        };

        Self {
            place,
            search,
            payloads: start,
            whole: start,
            hits: BTreeMap::new(),
            may_be_in_hops: search.may_be_in_hops(),
            time_spent: Duration::ZERO,
            has_timed_out: false,
            has_many_blocked,
        }
    }

    pub fn has_more(&self) -> bool {
        !self.has_ended(&self.whole) && !self.has_timed_out
    }

    /// Whether a pass has read all rows, or has come past the newest [`MAX_HITS`] hits.
    fn has_ended(&self, pass: &Pass) -> bool {
        pass.coverage.is_complete || self.hits.range(pass.before..).nth(MAX_HITS - 1).is_some()
    }

    /// Whether this scan comes before the hops of all places. The event store doesn't, because it
    /// is often too large to finish.
    pub fn is_urgent(&self) -> bool {
        self.place != SearchPlace::Events && !self.has_ended(&self.payloads)
    }

    /// The scan with the lowest value reads the next batch.
    ///
    /// Every place gets a short turn, which finishes a small table. The payloads of the failures
    /// then come before those of the healthy backlog, and their hops do once no scan is urgent.
    pub fn turn(&self, is_any_urgent: bool) -> impl Ord + use<> {
        let has_payloads_left = !self.has_ended(&self.payloads);
        let has_failures = self.place.has_failures();
        let rank = if has_payloads_left && (has_failures || self.time_spent < FIRST_TURN) {
            0
        } else if has_payloads_left || has_failures && !is_any_urgent {
            1
        } else {
            2
        };
        (rank, self.time_spent)
    }

    /// How many more rows are searched whole before the payloads of the rest. `None` if there is no
    /// limit.
    fn whole_rows_left(&self) -> Option<i64> {
        if self.may_be_in_hops || self.has_ended(&self.payloads) {
            None
        } else if self.time_spent > TARGET_BATCH_TIME {
            Some(0)
        } else {
            Some(FIRST_WHOLE_ROWS - self.whole.coverage.rows)
        }
    }

    /// Searches the next batch.
    pub async fn advance(&mut self, tx: &mut ReadTx<'_>, timeout: Duration) -> Result<()> {
        let (depth, pass, max_size) = match self.whole_rows_left() {
            Some(..=0) => (SearchDepth::Payloads, &mut self.payloads, MAX_BATCH),
            left => (
                SearchDepth::Whole,
                &mut self.whole,
                left.unwrap_or(MAX_BATCH),
            ),
        };
        let batch = Batch {
            place: self.place,
            depth,
            before: pass.before,
            size: pass.batch_size.min(max_size),
            has_many_blocked: self.has_many_blocked,
        };

        let started = Instant::now();
        let result = batch.search(tx, self.search, timeout).await?;
        let elapsed = started.elapsed();
        self.time_spent += elapsed;

        match result {
            BatchResult::TimedOut if batch.size <= MIN_BATCH => self.has_timed_out = true,
            BatchResult::TimedOut => pass.batch_size = (batch.size / MAX_GROWTH).max(MIN_BATCH),
            BatchResult::TooManyCandidates => pass.batch_size = MAX_CANDIDATES,
            BatchResult::Searched { rows, last, hits } => {
                pass.before = last.unwrap_or(pass.before);
                pass.coverage.rows += rows;
                pass.coverage.is_complete = rows < batch.size;
                pass.batch_size = next_batch_size(batch.size, elapsed, timeout);
                self.may_be_in_hops |= depth == SearchDepth::Whole
                    && !hits.iter().all(SearchHit::is_in_payload_or_error);
                self.hits.extend(hits.into_iter().map(|hit| (hit.id, hit)));
            }
        }

        let has_caught_up =
            depth == SearchDepth::Whole && self.whole.before <= self.payloads.before;
        if has_caught_up && !self.payloads.coverage.is_complete {
            self.payloads = self.whole;
        }
        Ok(())
    }

    pub fn finish(self) -> (SearchPlace, SearchOutcome) {
        let whole = self.whole.coverage;
        let mut hits = Vec::from_iter(self.hits.into_values());
        hits.sort_by_key(|hit| Reverse((hit.created_at, hit.id)));

        let outcome = SearchOutcome {
            payloads: self.payloads.coverage,
            whole,
            reached_max_hits: !whole.is_complete && hits.len() >= MAX_HITS,
            hits,
        };
        (self.place, outcome)
    }
}

/// Aims at a batch that takes the target time, and ends well within the timeout.
fn next_batch_size(size: i64, elapsed: Duration, timeout: Duration) -> i64 {
    let target = TARGET_BATCH_TIME.min(timeout.saturating_sub(elapsed) / 2);
    let factor = target.div_duration_f64(elapsed).min(MAX_GROWTH as f64);
    ((size as f64 * factor) as i64).max(MIN_BATCH)
}
