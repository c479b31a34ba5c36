//! Sends the later [waves](crate::domain::replay::waves) of a replay, and returns the messages whose
//! turn doesn't come to the dead letters.
//!
//! The rows and the replay's items say all that has to be known, so any process can take over. The
//! operation itself ends with its last chunk.

pub mod guard;
pub(super) mod plan;
mod result;
mod step;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use tokio::time::Instant as Clock;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::changes::engine::sequel::Sequel;
use crate::changes::report::taken_back::TakenBack;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::waves::{
    CATCH_UP_LIMIT, FOLLOWER_LIMIT, LOCK_INTERVAL, LineEntry, STALL_LIMIT, STOP_GRACE,
    WaveDecision, WaveEnd,
};
use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;
use crate::session::launch::hint_at_waves;
use crate::store::operator::waves::{WaveItem, fetch_items, find_streams};
use crate::store::postgres::named_lock::NamedLock;
use crate::store::service::writes::waves::fetch_lines;
use crate::store::{ConnectionProgress, OperationSpec, ReadTx, UnfinishedWork};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The longest pause after a slow step.
const MAX_REST: Duration = Duration::from_secs(5);
/// How long a command that was told to stop keeps trying to end its waves.
const STOP_LIMIT: Duration = Duration::from_secs(5);

/// Lets the transactions of a replay tell its [`Waves`] that there are some.
#[derive(Clone)]
pub(super) struct WaveSignal {
    operation: Uuid,
    progress: ConnectionProgress,
    is_announced: Rc<Cell<bool>>,
}

impl WaveSignal {
    /// Call this before the commit, because from then on a signal must not simply end the command.
    pub fn announce(&self) {
        self.is_announced.set(true);
        self.progress
            .set_unfinished(Some(UnfinishedWork::Waves(self.operation)));
    }

    pub fn is_announced(&self) -> bool {
        self.is_announced.get()
    }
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
    pub(super) signal: WaveSignal,
    lock: Option<NamedLock>,
    next_lock_check: Clock,
    lanes: BTreeMap<Uuid, Lane>,
    /// The dead letters that this process has looked after.
    own: BTreeSet<Uuid>,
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
    /// When the last wave would go by itself.
    last_wave_at: Clock,
    next_step: Clock,
}

impl Waves {
    pub fn new(context: &Context<'_>, replay: &OperationSpec, late_types: LateTypes) -> Self {
        Self {
            replay: replay.clone(),
            late_types,
            signal: WaveSignal {
                operation: replay.operation_id,
                progress: context.store.progress(),
                is_announced: Rc::default(),
            },
            lock: None,
            next_lock_check: Clock::now(),
            lanes: BTreeMap::new(),
            own: BTreeSet::new(),
            inherited: BTreeSet::new(),
            ends: BTreeMap::new(),
            general_end: None,
            overtaking: BTreeSet::new(),
            unordered: BTreeSet::new(),
            refusal: None,
            last_departure: Clock::now(),
            last_wave_at: Clock::now(),
            next_step: Clock::now(),
        }
    }

    /// Records why this process has taken the waves over, if any are left.
    pub async fn record(&self, context: &mut Context<'_>, decision: WaveDecision) -> Result<()> {
        if !self.lanes.is_empty() {
            context
                .store
                .record_wave_decision(&self.replay, decision)
                .await?;
        }
        Ok(())
    }

    /// Waits until no other process is ending these waves, because two would get in each other's way.
    async fn await_turn(&mut self, context: &mut Context<'_>) {
        let deadline = Clock::now() + STALL_LIMIT;
        while self.lock.is_none()
            && Clock::now() < deadline
            && !self.signal.progress.is_stop_postponed()
        {
            match context.store.try_lock_waves(self.replay.operation_id).await {
                Ok(None) => tokio::time::sleep(4 * POLL_INTERVAL).await,
                Ok(lock) => self.lock = lock,
                Err(_) => break,
            }
        }
    }

    /// Makes the next step return all unsent messages.
    fn end_all(&mut self, end: WaveEnd) {
        self.general_end
            .get_or_insert((end, Clock::now() + STOP_GRACE));
    }

    /// Waits until the last wave of each stream is due, or its waves have ended.
    async fn send_all(&mut self, context: &mut Context<'_>) -> Result<()> {
        let progress = context
            .console
            .start_progress("replay: sending in waves", None);
        let mut has_all_items = false;
        let mut last_success = Clock::now();
        while !has_all_items || !self.lanes.is_empty() {
            tokio::time::sleep_until(self.next_step).await;
            match self.timed_step(context, !has_all_items).await {
                Ok(()) => {
                    has_all_items = true;
                    last_success = Clock::now();
                    let waiting: usize = self.lanes.values().map(|lane| lane.waiting_count).sum();
                    progress.set_detail(&format!("{waiting} waiting"));
                }
                Err(error) if self.should_give_up(&error, last_success) => return Err(error),
                Err(error) => {
                    progress.set_detail(&format!("trying again, because {error}"));
                    self.next_step += 10 * POLL_INTERVAL;
                }
            }
        }
        self.refusal.take().map_or(Ok(()), Err)
    }

    /// A locked row gets some time, and an unreachable server as long as any wave waits.
    fn should_give_up(&self, error: &Error, last_success: Clock) -> bool {
        if self.signal.progress.is_stop_postponed() {
            return last_success.elapsed() > STOP_LIMIT;
        }
        let can_wait =
            error.status() == ExitStatus::Unavailable && Clock::now() < self.last_wave_at;
        !can_wait && last_success.elapsed() > STALL_LIMIT
    }

    /// Rests for as long as the step took, so that the service has half of the time.
    async fn timed_step(
        &mut self,
        context: &mut Context<'_>,
        may_have_new_items: bool,
    ) -> Result<()> {
        let started_at = Clock::now();
        let result = async {
            if may_have_new_items {
                self.add_new_items(context).await?;
            }
            self.keep_lock(context).await;
            self.step(context).await
        };
        let result = result.await;

        let rest = match &result {
            Ok(()) => started_at.elapsed().clamp(POLL_INTERVAL, MAX_REST),
            Err(error) => {
                // The service couldn't send anything either.
                if error.status() == ExitStatus::Unavailable {
                    self.last_departure = Clock::now();
                }
                POLL_INTERVAL
            }
        };
        self.next_step = Clock::now() + rest;
        result
    }

    /// The lock is only information, so the waves go on without it.
    async fn keep_lock(&mut self, context: &mut Context<'_>) {
        if Clock::now() < self.next_lock_check || self.lanes.is_empty() {
            return;
        }
        self.next_lock_check = Clock::now() + LOCK_INTERVAL;

        if let Some(lock) = &mut self.lock
            && lock.ensure_held().await.is_ok()
        {
            return;
        }
        let lock = context.store.try_lock_waves(self.replay.operation_id).await;
        self.lock = lock.unwrap_or_default();
    }

    async fn add_new_items(&mut self, context: &mut Context<'_>) -> Result<()> {
        let read = async |tx: &mut ReadTx<'_>| fetch_items(tx, self.replay.operation_id).await;
        let recorded = context
            .store
            .read(read)
            .await?
            .into_iter()
            .map(|it| it.item);
        let is_known = |id| self.own.contains(&id) || self.inherited.contains(&id);
        self.open_lanes(recorded.filter(|it| !is_known(it.dead_letter_id)).collect());
        Ok(())
    }

    fn open_lanes(&mut self, items: Vec<WaveItem>) {
        if self.lanes.is_empty() {
            self.last_departure = Clock::now();
        }
        if self.own.is_empty() {
            self.next_lock_check = Clock::now() + LOCK_INTERVAL;
        }
        for item in items {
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
            self.own.insert(item.dead_letter_id);
        }
    }
}

impl Sequel for Waves {
    fn take_over<'a>(&'a mut self, context: &'a mut Context<'_>) -> LocalBoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let operation = self.replay.operation_id;
            let read = async |tx: &mut ReadTx<'_>| fetch_items(tx, operation).await;
            let recorded = context.store.read(read).await?;
            self.inherited = recorded.iter().map(|it| it.item.dead_letter_id).collect();

            let items = find_waiting(context, operation).await?;
            if !items.is_empty() {
                self.signal.announce();
            }
            self.open_lanes(items);
            // These waves already count as abandoned.
            self.next_lock_check = Clock::now();
            self.keep_lock(context).await;
            Ok(())
        })
    }

    /// An error is left to the next call, or to [`finish`](Self::finish).
    fn keep_going<'a>(&'a mut self, context: &'a mut Context<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            if self.signal.is_announced() && Clock::now() >= self.next_step {
                let _ = self.timed_step(context, true).await;
            }
        })
    }

    fn finish<'a>(
        &'a mut self,
        context: &'a mut Context<'_>,
    ) -> LocalBoxFuture<'a, Result<TakenBack>> {
        Box::pin(async move {
            if self.signal.is_announced() {
                let result = self.send_all(context).await;
                self.lock = None;
                result.map_err(|error| hint_at_waves(error, self.replay.operation_id))?;
                self.signal.progress.set_unfinished(None);
            } else if self.inherited.is_empty() {
                return Ok(TakenBack::default());
            }
            self.read_result(context).await
        })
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
