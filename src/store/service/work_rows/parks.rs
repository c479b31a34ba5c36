//! Reads from the audit log who parked or rescheduled a row, and what its schedule was before.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::backoff::MAX_DELAY;
use crate::domain::circuit_breaker::renewal::is_renewed;
use crate::domain::diagnosis::ParkedBy;
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::recorded::Recorded;
use crate::domain::tables::ItemTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    HISTORY = [include_str!("parks/history.sql")];

    IN_STREAMS = [include_str!("parks/in_streams.sql")];

    // Returns a row if any of our operations involved one of these messages.
    CHANGED = ["
        SELECT true FROM whizbang_operator.items AS i WHERE i.message_id = ANY ($messages)
        LIMIT 1"];
}

/// A park or a retry of a row, according to the audit log.
#[derive(Clone, Debug, FromRow)]
pub struct RecordedSchedule {
    pub message_id: Uuid,
    pub source_table: Recorded<ItemTable>,
    pub operation_id: Uuid,
    pub actor: String,
    role: String,
    pub reason: String,
    pub started_at: Instant,
    #[sqlx(try_from = "String")]
    pub kind: PostponementKind,
    scheduled_before: Option<Instant>,
    had_failed_bit: bool,
    /// The row's attempts after our last change.
    attempts: Option<i32>,
    /// The schedule that the change set, or would have set without someone else's longer park.
    pub until: Option<Instant>,
    /// Whether no later change has ended it or brought it forward.
    is_standing: bool,
    /// The time for which the application had scheduled the row, before any of our changes.
    application_schedule: Option<Instant>,
    /// The time that the change has replaced, if someone had set it with SQL.
    manual_schedule: Option<Instant>,
}

impl RecordedSchedule {
    pub fn is_park(&self) -> bool {
        self.kind.is_park()
    }

    pub fn parks_beyond(&self, time: Instant) -> bool {
        self.is_park() && self.until > Some(time)
    }

    /// Whether `row` is still as this change left it.
    ///
    /// A different schedule means that someone else changed it. So does a different attempt count,
    /// even with the same schedule, because parked rows are never claimed.
    pub fn is_in_effect(&self, row: &WorkRow) -> bool {
        let times = self.until.zip(row.scheduled_for);
        let is_renewed = times.is_some_and(|(recorded, actual)| is_renewed(recorded, actual));
        self.is_about(row)
            && self.is_standing
            && (self.until == row.scheduled_for || is_renewed)
            && self.attempts == Some(row.attempts)
    }

    pub fn is_about(&self, row: &WorkRow) -> bool {
        self.message_id == row.message_id && self.source_table.is(row.table)
    }

    /// Whether the park should still last, but its row is due, is backing off, or is gone
    /// (facts §18.5).
    pub fn was_lost(&self, row: Option<&WorkRow>, now: Instant) -> bool {
        let waiting = row.filter(|row| row.processed_at.is_none());
        let runs_at = waiting
            .and_then(WorkRow::own_schedule)
            .unwrap_or(now)
            .max(now);
        self.parks_beyond(runs_at) && runs_at <= now.saturating_add(MAX_DELAY)
    }

    /// Whether the row only has the time that the application had chosen before.
    pub fn keeps_timer(&self) -> bool {
        self.until == self.application_schedule
    }

    pub fn to_parked_by(&self) -> ParkedBy {
        ParkedBy {
            operation_id: self.operation_id,
            actor: self.actor.clone(),
            role: self.role.clone(),
            reason: self.reason.clone(),
            at: self.started_at,
            is_own: false,
        }
    }

    pub fn to_postponement(&self) -> Postponement {
        Postponement {
            kind: self.kind,
            until: self.until.unwrap_or(self.started_at),
            actor: Some(self.actor.clone()),
            role: Some(self.role.clone()),
            reason: Some(self.reason.clone()),
            decided_at: Some(self.started_at),
        }
    }
}

/// The parks and retries of some messages, by table and the newest first.
pub struct ScheduleHistory(BTreeMap<Uuid, Vec<RecordedSchedule>>);

impl ScheduleHistory {
    /// The history is empty if the audit log is not readable.
    pub async fn fetch(tx: &mut ReadTx<'_>, message_ids: &[Uuid]) -> Result<Self> {
        let mut by_message: BTreeMap<Uuid, Vec<RecordedSchedule>> = BTreeMap::new();
        if !message_ids.is_empty() {
            let query = history_query(tx, message_ids);
            let [rows] = tx.batch(ERROR_CONTEXT, [query]).await?;
            for change in read::<RecordedSchedule>(ERROR_CONTEXT, &rows)? {
                by_message
                    .entry(change.message_id)
                    .or_default()
                    .push(change);
            }
        }
        Ok(Self(by_message))
    }

    fn of<'h>(&'h self, row: &'h WorkRow) -> impl Iterator<Item = &'h RecordedSchedule> {
        let changes = self.0.get(&row.message_id).into_iter().flatten();
        changes.filter(|change| change.is_about(row))
    }

    /// The change that has given the row its schedule.
    pub fn in_effect<'h>(&'h self, row: &'h WorkRow) -> Option<&'h RecordedSchedule> {
        self.of(row).find(|change| change.is_in_effect(row))
    }

    /// Everything that keeps the row waiting, beginning with what has set its schedule. Each comes
    /// with the operation that has made it, if there is one.
    pub fn postponements(&self, row: &WorkRow, now: Instant) -> Vec<(Postponement, Option<Uuid>)> {
        let in_effect = self.in_effect(row);
        let recorded = in_effect.map(RecordedSchedule::to_postponement);
        let current = Postponement::of_row(row, recorded, now);
        let current = current.map(|it| (it, in_effect.map(|change| change.operation_id)));

        let standing = || self.of(row).filter(|change| change.is_standing);
        let earlier = standing()
            .filter(|change| in_effect.is_none_or(|it| it.operation_id != change.operation_id))
            .map(|change| (change.to_postponement(), Some(change.operation_id)));

        let application = standing()
            .find_map(|change| change.application_schedule)
            .map(|time| Postponement::anonymous(PostponementKind::Scheduled, time));
        let manual = standing()
            .filter_map(|change| change.manual_schedule)
            .map(|time| Postponement::anonymous(PostponementKind::Rescheduled, time));
        // The row was already parked when the first of our parks came.
        let was_parked =
            in_effect.is_some() && self.schedule_before_parks(row) == Some(Instant::Infinity);
        let unrecorded = was_parked
            .then(|| Postponement::of_row(row, None, now))
            .flatten();
        let anonymous = application.into_iter().chain(manual).chain(unrecorded);

        let below = earlier.chain(anonymous.map(|it| (it, None)));
        let below = below.filter(|(it, _)| now < it.until && Some(it.until) <= row.scheduled_for);
        current.into_iter().chain(below).collect()
    }

    /// The first of the parks that have kept the row waiting without a break.
    fn first_park<'h>(&'h self, row: &'h WorkRow) -> Option<&'h RecordedSchedule> {
        let changes = self.of(row).skip_while(|it| !it.is_in_effect(row));
        // A park that has another end was recorded beside a longer one, or is from an earlier time.
        changes.take_while(|it| it.is_park()).reduce(|later, park| {
            if park.until == later.scheduled_before {
                park
            } else {
                later
            }
        })
    }

    /// The schedule that the row had before our parks.
    pub fn schedule_before_parks(&self, row: &WorkRow) -> Option<Instant> {
        self.first_park(row)
            .map_or(row.scheduled_for, |park| park.scheduled_before)
    }

    /// Whether the row had the failed bit before our parks. It can't have failed since.
    pub fn had_failed_bit_before_parks(&self, row: &WorkRow) -> bool {
        self.first_park(row)
            .map_or(row.status.is_failed(), |park| park.had_failed_bit)
    }

    /// The time for which the application had scheduled the row, if one of our parks has covered it.
    pub fn application_schedule(&self, row: &WorkRow) -> Option<Instant> {
        self.of(row).find_map(|change| change.application_schedule)
    }

    /// The postponement that `operation` has given the row.
    pub fn made_by(&self, row: &WorkRow, operation: Uuid) -> Option<Postponement> {
        let change = self.of(row).find(|it| it.operation_id == operation);
        change.map(RecordedSchedule::to_postponement)
    }

    /// Whether others have parked or unparked the row since `operation` parked it, although it looks
    /// the same. Restoring the saved row would then end their parks, or bring one back.
    pub fn is_park_entangled(&self, row: &WorkRow, operation: Uuid, now: Instant) -> bool {
        let changes = Vec::from_iter(self.of(row));
        let Some(index) = changes.iter().position(|it| it.operation_id == operation) else {
            return false;
        };
        let (later, park, earlier) = (&changes[..index], changes[index], &changes[index + 1..]);

        let mut extended = earlier
            .iter()
            .filter(|it| {
                it.parks_beyond(now) && it.until == park.scheduled_before && it.until <= park.until
            })
            .peekable();
        let revives_park = extended.peek().is_some() && extended.all(|it| !it.is_standing);
        let is_someone_elses =
            |it: &RecordedSchedule| (&it.actor, &it.role) != (&park.actor, &park.role);
        revives_park
            || later
                .iter()
                .any(|it| it.is_standing && it.parks_beyond(now) && is_someone_elses(it))
    }
}

/// Finds the parks and retries that no later operation has ended, each row's longest first.
pub async fn fetch_standing(
    tx: &mut ReadTx<'_>,
    message_ids: &[Uuid],
) -> Result<Vec<RecordedSchedule>> {
    let history = ScheduleHistory::fetch(tx, message_ids).await?;
    let mut changes = Vec::from_iter(history.0.into_values().flatten());
    changes.retain(|change| change.is_standing);
    changes.sort_by_key(|it| {
        (
            it.message_id,
            it.source_table.to_string(),
            Reverse(it.until),
        )
    });
    Ok(changes)
}

/// Finds the longest park or retry of each row that no later operation has ended.
pub async fn fetch_latest(
    tx: &mut ReadTx<'_>,
    message_ids: &[Uuid],
) -> Result<Vec<RecordedSchedule>> {
    let mut changes = fetch_standing(tx, message_ids).await?;
    changes.dedup_by(|a, b| a.message_id == b.message_id && a.source_table == b.source_table);
    Ok(changes)
}

/// Finds those of the streams that have a parked message in the outbox or the inbox, each with the
/// parks of the whole stream that still last.
pub async fn find_parked_streams(
    tx: &mut ReadTx<'_>,
    streams: &[Uuid],
) -> Result<BTreeMap<Uuid, Vec<Postponement>>> {
    let mut parks: BTreeMap<Uuid, Vec<Postponement>> = BTreeMap::new();
    if !streams.is_empty() {
        let query = parked_streams_query(tx, streams);
        let rows: Vec<(Uuid, Option<Json<Postponement>>)> =
            tx.fetch_all(ERROR_CONTEXT, query).await?;
        for (stream, park) in rows {
            parks.entry(stream).or_default().extend(park.map(|it| it.0));
        }
    }
    Ok(parks)
}

/// The query behind [`find_parked_streams`], for prefetching.
pub fn parked_streams_query(tx: &ReadTx<'_>, streams: &[Uuid]) -> Statement {
    statement(IN_STREAMS)
        .param("streams", streams)
        .param("service", tx.service())
        .in_index_order()
}

const ERROR_CONTEXT: &str = "look up who parked the rows";

/// The query behind [`ScheduleHistory::fetch`], for prefetching.
pub fn history_query(tx: &ReadTx<'_>, message_ids: &[Uuid]) -> Statement {
    statement_if(tx.capabilities().operations_readable, HISTORY)
        .param("messages", message_ids)
        .param("service", tx.service())
}

/// A cheap check before [`fetch_standing`], for batching. It returns a row if we ever changed one of
/// these messages.
pub(in crate::store) fn changed_query(tx: &ReadTx<'_>, message_ids: &[Uuid]) -> Statement {
    statement_if(tx.capabilities().operations_readable, CHANGED).param("messages", message_ids)
}
