//! Looks at the streams once, and releases, renews or ends their waves.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use tokio::time::Instant as Clock;
use uuid::Uuid;

use super::Waves;
use crate::changes::apply_as_part;
use crate::changes::engine::bulk::DEFAULT_CHUNK_SIZE;
use crate::changes::engine::followers::move_followers;
use crate::changes::verbs::undo::{UndoPurpose, UndoSettings, UndoVerb};
use crate::domain::change::ChangeAction;
use crate::domain::replay::waves::{
    LONGEST_WAIT, LineEntry, LineState, STALL_LIMIT, WaveEnd, WaveStep, next_step, wind_down,
};
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::bulk::MemberClaim;
use crate::store::operator::waves::{fetch_items, find_of_other_replays, is_cancelled};
use crate::store::service::writes::{set_aside, stream_locks, wakeups, waves};
use crate::store::{AuditedTx, ReadTx};

/// Each transaction locks its streams, and the server has room for only so many locks.
const STREAMS_PER_TRANSACTION: usize = DEFAULT_CHUNK_SIZE as usize;
const MAX_RETURN_TRIES: u32 = 3;

/// What is to be done in one stream.
struct StreamStep {
    stream: Uuid,
    rows: WaveStep,
    /// The dead letters of the messages that return.
    unsent: Vec<Uuid>,
    /// Whether a postponed message blocks some of the rows that are released.
    has_blocker: bool,
}

impl Waves {
    pub(super) async fn step(&mut self, context: &mut Context<'_>) -> Result<()> {
        if self.lanes.is_empty() {
            return Ok(());
        }

        let read = async |tx: &mut ReadTx<'_>| {
            if self.general_end.is_none() && is_cancelled(tx, self.replay.operation_id).await? {
                return Ok(None);
            }
            self.plan_steps(tx).await.map(Some)
        };
        let Some(steps) = context.store.read(read).await? else {
            self.await_turn(context).await;
            self.end_all(WaveEnd::Cancelled);
            return Ok(());
        };
        let (returning, others): (Vec<_>, Vec<_>) =
            steps.into_iter().partition(|step| !step.unsent.is_empty());
        let (idle, busy): (Vec<_>, Vec<_>) = others
            .into_iter()
            .partition(|step| step.rows.hold.is_empty() && step.rows.release.is_empty());

        self.note_done(&idle);
        for batch in busy.chunks(STREAMS_PER_TRANSACTION) {
            let write = async |tx: &mut AuditedTx<'_>| move_rows(tx, batch).await;
            context.store.advance_waves(&self.replay, write).await?;
            self.note_done(batch);
        }

        // A refusal applies to its whole batch, so each stream then gets tries of its own.
        let (fresh, refused): (Vec<_>, Vec<_>) = returning
            .into_iter()
            .partition(|step| self.lanes[&step.stream].failed_returns == 0);
        for batch in fresh
            .chunks(STREAMS_PER_TRANSACTION)
            .chain(refused.chunks(1))
        {
            match self.return_unsent(context, batch).await {
                Ok(()) => self.note_done(batch),
                Err(error)
                    if matches!(error.status(), ExitStatus::Conflict | ExitStatus::Declined) =>
                {
                    self.note_refusal(batch, error);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Gives up on a stream whose messages can't return. The first tries may only have raced with a
    /// colleague's change.
    fn note_refusal(&mut self, steps: &[StreamStep], error: Error) {
        for step in steps {
            if let Some(lane) = self.lanes.get_mut(&step.stream) {
                lane.failed_returns += 1;
            }
        }
        let lane_count = self.lanes.len();
        self.lanes
            .retain(|_, lane| lane.failed_returns < MAX_RETURN_TRIES);
        if self.lanes.len() < lane_count {
            self.refusal = Some(error);
        }
    }

    async fn plan_steps(&mut self, tx: &mut ReadTx<'_>) -> Result<Vec<StreamStep>> {
        let streams = Vec::from_iter(self.lanes.keys().copied());
        let mut lines = waves::fetch_lines(tx, &streams, &self.late_types).await?;

        let mut releasing = Vec::new();
        for (&stream, lane) in &self.lanes {
            let line = lines.entry(stream).or_default();
            for entry in line.iter_mut() {
                entry.is_replayed = lane.replayed.contains_key(&entry.id);
            }
            let has_departure =
                line.iter().take_while(|it| !it.is_in_wave()).count() < lane.ahead_count;

            match next_step(line) {
                _ if lane.has_kept_others_too_long() => {
                    self.ends.entry(stream).or_insert(WaveEnd::FollowersWaited);
                }
                Err(end) => {
                    self.ends.entry(stream).or_insert(end);
                }
                Ok(step) if !step.release.is_empty() => releasing.push((stream, lane.since)),
                Ok(_) => {}
            }
            if has_departure {
                self.last_departure = Clock::now();
            }
        }

        for stream in waves::find_dead_lettered(tx, &releasing).await? {
            self.ends.entry(stream).or_insert(WaveEnd::DeadLettered);
        }
        if !releasing.is_empty() {
            self.last_departure = Clock::now();
        }
        let longest_wait = lines.values().flatten().map(|it| it.due_in).max();
        self.last_wave_at = Clock::now() + longest_wait.unwrap_or_default().min(LONGEST_WAIT);

        if self.signal.progress.is_stop_postponed() {
            self.end_all(WaveEnd::Stopped);
        } else if self.last_departure.elapsed() > STALL_LIMIT {
            self.general_end
                .get_or_insert((WaveEnd::Stalled, Clock::now()));
        }

        if let Some((end, _)) = self.general_end {
            for &stream in self.lanes.keys() {
                self.ends.entry(stream).or_insert(end);
            }
        }

        let ended = lines
            .iter()
            .filter(|(stream, _)| self.ends.contains_key(stream));
        let others = ended
            .flat_map(|(_, line)| line)
            .filter(|it| it.is_in_wave() && !it.is_replayed);
        let foreign = find_of_other_replays(
            tx,
            self.replay.operation_id,
            others.map(|it| it.id).collect(),
        )
        .await?;

        let steps = lines
            .iter()
            .map(|(&stream, line)| self.plan_step(stream, line, &foreign));
        Ok(steps.collect())
    }

    /// `foreign` are the messages of other replays.
    fn plan_step(
        &mut self,
        stream: Uuid,
        line: &[LineEntry],
        foreign: &BTreeSet<Uuid>,
    ) -> StreamStep {
        let lane = &self.lanes[&stream];
        let mut step = StreamStep {
            stream,
            rows: WaveStep::default(),
            unsent: Vec::new(),
            has_blocker: line.iter().any(|it| it.state == LineState::Postponed),
        };
        if !self.ends.contains_key(&stream) {
            step.rows = next_step(line).unwrap_or_default();
            return step;
        }

        let waiting = || line.iter().filter(|it| it.is_in_wave());
        step.unsent = waiting()
            .filter_map(|it| lane.replayed.get(&it.id).copied())
            .collect();
        let others = Vec::from_iter(waiting().filter(|it| !it.is_replayed).map(|it| it.id));
        let is_time_up = lane.has_kept_others_too_long()
            || self
                .general_end
                .is_some_and(|(_, deadline)| Clock::now() >= deadline);

        if !step.unsent.is_empty() {
            let behind = line.iter().skip_while(|it| !it.is_in_wave());
            let newer = Vec::from_iter(behind.filter(|it| !it.is_replayed && it.can_wait()));
            self.overtaking.extend(
                newer
                    .iter()
                    .map(|it| it.id)
                    .filter(|id| !foreign.contains(id)),
            );

            // Those that have arrived since the last step would otherwise go together. The next
            // step looks after them all.
            step.rows.hold = wind_down(line).hold;
            step.rows
                .hold
                .retain(|(id, _)| !lane.replayed.contains_key(id));
            step.rows.follower_count = newer.len();
        } else if others.iter().any(|id| foreign.contains(id)) {
            // That replay looks after the stream now, and returns its own messages if it has to.
        } else if is_time_up {
            self.unordered.extend(&others);
            step.rows.release = others;
        } else {
            step.rows = wind_down(line);
        }
        step
    }

    /// Undoes the replay of the unsent messages. The others of their streams still wait meanwhile.
    async fn return_unsent(&self, context: &mut Context<'_>, steps: &[StreamStep]) -> Result<()> {
        if steps.iter().any(|step| !step.rows.hold.is_empty()) {
            let hold = async |tx: &mut AuditedTx<'_>| move_rows(tx, steps).await;
            context.store.advance_waves(&self.replay, hold).await?;
        }

        let unsent = BTreeSet::from_iter(steps.iter().flat_map(|step| &step.unsent));
        let read = async |tx: &mut ReadTx<'_>| fetch_items(tx, self.replay.operation_id).await;
        let mut items = context.store.read(read).await?;
        items.retain(|it| unsent.contains(&it.item.dead_letter_id));
        // The last messages return first, so that none is left without those before it.
        items.sort_by_key(|it| Reverse(it.ordinal));

        for items in items.chunks(DEFAULT_CHUNK_SIZE as usize) {
            // That is how the macro `undos_of` finds an item's undo.
            let members = MemberClaim {
                ordinals: items.iter().map(|it| -1 - it.ordinal).collect(),
                ids: items.iter().map(|it| it.item.dead_letter_id).collect(),
                ..MemberClaim::default()
            };
            let settings = UndoSettings::new(self.replay.operation_id, ChangeAction::Replay)
                .ok_or_else(|| Error::bug("a replay cannot be undone"))?;
            let purpose = UndoPurpose::EndOfWaves;
            let undo = UndoVerb::new(
                UndoSettings {
                    purpose,
                    ..settings
                },
                context,
            )?;
            apply_as_part(context, &undo, &members, &self.replay).await?;
        }
        Ok(())
    }

    fn note_done(&mut self, steps: &[StreamStep]) {
        for StreamStep { stream, rows, .. } in steps {
            if rows.is_last() {
                self.lanes.remove(stream);
            } else if let Some(lane) = self.lanes.get_mut(stream) {
                lane.ahead_count = rows.ahead_count;
                lane.waiting_count = rows.replayed_count;
                if rows.follower_count > 0 {
                    lane.followed_since.get_or_insert_with(Clock::now);
                }
                if rows.replayed_count > 0 {
                    lane.fewest_followers = None;
                } else if lane
                    .fewest_followers
                    .is_none_or(|(fewest, _)| rows.follower_count < fewest)
                {
                    lane.fewest_followers = Some((rows.follower_count, Clock::now()));
                }
            }
        }
    }
}

async fn move_rows(tx: &mut AuditedTx<'_>, steps: &[StreamStep]) -> Result<()> {
    const TABLE: WorkTable = WorkTable::Outbox;

    let releasing = || steps.iter().filter(|step| !step.rows.release.is_empty());
    let blocked = Vec::from_iter(
        releasing()
            .filter(|step| step.has_blocker)
            .map(|step| step.stream),
    );
    // Other changes lock a stream before its rows.
    stream_locks::lock(tx, &blocked).await?;

    let held = steps.iter().flat_map(|step| &step.rows.hold);
    waves::hold(tx, &Vec::from_iter(held.copied())).await?;
    let released = releasing().flat_map(|step| &step.rows.release);
    set_aside::bring_back(tx, TABLE, released.copied().collect()).await?;
    if !blocked.is_empty() {
        move_followers(tx, TABLE, &blocked, &[]).await?;
    }

    let streams = Vec::from_iter(releasing().map(|step| Some(step.stream)));
    if !streams.is_empty() {
        wakeups::wake_for_work(tx, TABLE, &streams).await?;
    }
    Ok(())
}
