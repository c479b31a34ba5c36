//! Sends the later [waves](crate::domain::replay::waves) of a replay, and returns the messages whose
//! turn doesn't come to the dead letters.
//!
//! The rows and the replay's items say all that has to be known, so any process can take over. The
//! operation itself ends with its last chunk.

mod result;
mod step;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;
use tokio::time::Instant as Clock;
use uuid::Uuid;

pub use self::result::WavesResult;
use crate::base::instant::Instant;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::waves::{
    CATCH_UP_LIMIT, FOLLOWER_LIMIT, LineEntry, STALL_LIMIT, STOP_GRACE, WaveEnd,
};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::waves::{WaveItem, fetch_items, find_streams};
use crate::store::service::writes::waves::fetch_lines;
use crate::store::{ConnectionProgress, OperationSpec, ReadTx, UnfinishedWork};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a command that was told to stop keeps trying to end its waves.
const STOP_LIMIT: Duration = Duration::from_secs(5);

/// Passes the requeued messages from the transactions of a replay to its [`Waves`].
#[derive(Clone)]
pub struct WaveFeed {
    operation: Uuid,
    progress: ConnectionProgress,
    committed: Rc<RefCell<Vec<WaveItem>>>,
}

impl WaveFeed {
    /// Finds the messages in waves among some outcomes. Call this before their commit, because from
    /// then on a signal must not simply end the command.
    pub fn announce(&self, outcomes: &[ItemOutcome]) -> Vec<WaveItem> {
        let items = Vec::from_iter(outcomes.iter().filter_map(to_wave_item));
        if !items.is_empty() {
            self.defer_stops();
        }
        items
    }

    pub fn add_committed(&self, items: Vec<WaveItem>) {
        self.committed.borrow_mut().extend(items);
    }

    fn defer_stops(&self) {
        self.progress
            .set_unfinished(Some(UnfinishedWork::Waves(self.operation)));
    }
}

fn to_wave_item(outcome: &ItemOutcome) -> Option<WaveItem> {
    let since = Instant::deserialize(outcome.after.get("in_waves_since")?).ok()?;
    let target = outcome.target.as_ref()?;
    (outcome.result == ItemResult::Done).then_some(WaveItem {
        stream_id: target.stream_id?,
        message_id: target.message_id,
        dead_letter_id: target.dead_letter_id?,
        since,
    })
}

/// A stream whose later waves wait.
struct Lane {
    since: Instant,
    /// The dead letter of each message that the replay has requeued.
    replayed: BTreeMap<Uuid, Uuid>,
    /// How many messages were ahead of the later waves after the last step.
    ahead_count: usize,
    /// How many of the replay's messages were waiting then.
    waiting_count: usize,
    /// Since when other messages have waited behind them.
    followed_since: Option<Clock>,
    /// Once only those are waiting: their lowest number so far, and when it was reached.
    fewest_followers: Option<(usize, Clock)>,
    failed_returns: u32,
}

impl Lane {
    fn has_kept_others_too_long(&self) -> bool {
        self.followed_since
            .is_some_and(|since| since.elapsed() > FOLLOWER_LIMIT)
            || self
                .fewest_followers
                .is_some_and(|(_, since)| since.elapsed() > CATCH_UP_LIMIT)
    }
}

/// The waves of one operation. Without any, it does nothing and costs nothing.
pub struct Waves {
    replay: OperationSpec,
    late_types: LateTypes,
    pub feed: WaveFeed,
    lanes: BTreeMap<Uuid, Lane>,
    /// How many messages this process has looked after.
    item_count: usize,
    /// The dead letters that earlier runs have requeued in waves.
    inherited: BTreeSet<Uuid>,
    /// Why the waves of some streams have ended. Their later chunks must not go on either.
    ends: BTreeMap<Uuid, WaveEnd>,
    /// The same for all streams, and when the other messages must all be released.
    general_end: Option<(WaveEnd, Clock)>,
    /// The other messages that waited behind those that have returned.
    overtaking: BTreeSet<Uuid>,
    /// Those that there was no time to send in waves.
    unordered: BTreeSet<Uuid>,
    /// Why the messages of a stream couldn't return. The other streams go on.
    refusal: Option<Error>,
    last_departure: Clock,
    next_step: Clock,
}

impl Waves {
    /// `parameters` are those of the verb.
    pub fn new(context: &Context<'_>, spec: &OperationSpec, parameters: &Value) -> Self {
        Self {
            replay: spec.clone(),
            late_types: LateTypes::from_recorded(parameters),
            feed: WaveFeed {
                operation: spec.operation_id,
                progress: context.store.progress(),
                committed: Rc::default(),
            },
            lanes: BTreeMap::new(),
            item_count: 0,
            inherited: BTreeSet::new(),
            ends: BTreeMap::new(),
            general_end: None,
            overtaking: BTreeSet::new(),
            unordered: BTreeSet::new(),
            refusal: None,
            last_departure: Clock::now(),
            next_step: Clock::now(),
        }
    }

    /// Takes over the waves that an earlier run has left.
    pub async fn take_over(&mut self, context: &mut Context<'_>) -> Result<()> {
        if self.replay.action == ChangeAction::Replay {
            let operation = self.replay.operation_id;
            let read = async |tx: &mut ReadTx<'_>| fetch_items(tx, operation).await;
            let recorded = context.store.read(read).await?;
            self.inherited = recorded.iter().map(|it| it.item.dead_letter_id).collect();

            let items = find_waiting(context, operation).await?;
            if !items.is_empty() {
                self.feed.defer_stops();
            }
            self.feed.add_committed(items);
        }
        Ok(())
    }

    /// Makes the next step return all unsent messages.
    pub fn cancel(&mut self) {
        self.general_end
            .get_or_insert((WaveEnd::Stopped, Clock::now() + STOP_GRACE));
    }

    /// Moves the waves on if that is due, while the operation does something else. An error is left
    /// to the next call, or to [`finish`](Self::finish).
    pub async fn keep_going(&mut self, context: &mut Context<'_>) {
        if Clock::now() >= self.next_step {
            let _ = self.timed_step(context).await;
        }
    }

    /// Waits until the last wave of each stream is due, or its waves have ended.
    pub async fn finish(mut self, context: &mut Context<'_>) -> Result<WavesResult> {
        self.open_lanes();
        if self.item_count == 0 && self.inherited.is_empty() {
            return Ok(WavesResult::default());
        }

        let total = self.item_count;
        let progress = context
            .console
            .start_progress("replay: sending in waves", Some(total as u64));
        let mut last_success = Clock::now();
        while !self.lanes.is_empty() {
            tokio::time::sleep_until(self.next_step).await;
            let limit = if self.feed.progress.is_stop_postponed() {
                STOP_LIMIT
            } else {
                STALL_LIMIT
            };
            match self.timed_step(context).await {
                Ok(()) => last_success = Clock::now(),
                Err(error) if last_success.elapsed() > limit => return Err(self.explain(error)),
                // A row may be locked, or the server may be restarting.
                Err(_) => self.next_step += 10 * POLL_INTERVAL,
            }
            let waiting: usize = self.lanes.values().map(|lane| lane.waiting_count).sum();
            progress.set_position(total.saturating_sub(waiting) as u64);
        }
        drop(progress);

        if self.item_count > 0 {
            self.feed.progress.set_unfinished(None);
        }
        match self.refusal.take() {
            Some(refusal) => Err(self.explain(refusal)),
            None => self.read_result(context).await,
        }
    }

    /// Leaves at least half of the time to the service, however many streams there are.
    async fn timed_step(&mut self, context: &mut Context<'_>) -> Result<()> {
        self.open_lanes();
        let started_at = Clock::now();
        let result = self.step(context).await;
        self.next_step = Clock::now() + started_at.elapsed().max(POLL_INTERVAL);
        result
    }

    fn open_lanes(&mut self) {
        if self.lanes.is_empty() {
            self.last_departure = Clock::now();
        }
        for item in self.feed.committed.take() {
            let lane = self.lanes.entry(item.stream_id).or_insert_with(|| Lane {
                since: item.since,
                replayed: BTreeMap::new(),
                ahead_count: 0,
                waiting_count: 0,
                followed_since: None,
                fewest_followers: None,
                failed_returns: 0,
            });
            lane.since = lane.since.min(item.since);
            lane.replayed.insert(item.message_id, item.dead_letter_id);
            self.item_count += 1;
        }
    }

    fn explain(&self, error: Error) -> Error {
        let operation = self.replay.operation_id;
        error.hint(format!(
            "the remaining waves are all sent together in two minutes, unless you run {} or {}",
            command!("operation resume {operation}"),
            command!("operation cancel {operation}")
        ))
    }
}

/// Finds an operation's messages in the streams where some of them still wait for their waves, or
/// where newer messages that it has made to wait do.
pub async fn find_waiting(context: &mut Context<'_>, operation: Uuid) -> Result<Vec<WaveItem>> {
    let read = async |tx: &mut ReadTx<'_>| {
        let recorded = fetch_items(tx, operation).await?.into_iter();
        let mut items = Vec::from_iter(recorded.filter(|it| !it.is_undone).map(|it| it.item));
        let messages = BTreeSet::from_iter(items.iter().map(|item| item.message_id));
        let streams = Vec::from_iter(items.iter().map(|item| item.stream_id));

        let mut lines = fetch_lines(tx, &streams, &LateTypes::default()).await?;
        lines.retain(|_, line| line.iter().any(LineEntry::is_in_wave));
        if lines.is_empty() {
            return Ok(Vec::new());
        }

        let replays = find_streams(tx, None).await?;
        lines.retain(|stream, line| {
            let is_own = |it: &LineEntry| it.is_in_wave() && messages.contains(&it.id);
            line.iter().any(is_own) || replays.get(stream) == Some(&operation)
        });
        items.retain(|item| lines.contains_key(&item.stream_id));
        Ok(items)
    };
    context.store.read(read).await
}
