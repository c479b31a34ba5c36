//! Reads what the audit log says about the waits of work rows.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::parks::{self, RecordedSchedule};
use crate::base::instant::Instant;
use crate::domain::diagnosis::ParkedBy;
use crate::domain::diagnosis::cause::USUAL_WAIT;
use crate::domain::row_wait::{RecordedWait, RowWait};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::statement;

queries! {
    RELEASES = [include_str!("waits/releases.sql")];
}

const ERROR_CONTEXT: &str = "look up how long the rows have waited";

/// The records are empty if the audit log is not readable.
#[derive(Default)]
pub struct WaitRecords {
    schedules: Vec<RecordedSchedule>,
    returned_at: BTreeMap<Uuid, Instant>,
    freed_at: BTreeMap<Uuid, Instant>,
}

impl WaitRecords {
    /// Looking up parks is expensive, so `may_be_changed` should be false if the audit log is known
    /// to have none of these messages.
    pub async fn fetch(
        tx: &mut ReadTx<'_>,
        rows: &[&WorkRow],
        may_be_changed: bool,
    ) -> Result<Self> {
        let mut records = Self::default();
        let changed_ids = if may_be_changed {
            Vec::from_iter(rows.iter().map(|row| row.message_id))
        } else {
            Vec::new()
        };

        // A change to a stream can only shorten a wait, so it doesn't matter for a short one.
        let now = tx.now();
        let waiting = rows
            .iter()
            .filter(|row| records.wait_of(row, now).has_been_due_for(USUAL_WAIT, now));
        let mut ids = BTreeSet::from_iter(waiting.map(|row| row.stream_or_own_id()));
        ids.extend(&changed_ids);
        if ids.is_empty() || !tx.capabilities().operations_readable {
            return Ok(records);
        }

        let query = statement(RELEASES).param("ids", Vec::from_iter(ids));
        if may_be_changed {
            let history = parks::history_query(tx, &changed_ids);
            tx.prefetch(ERROR_CONTEXT, vec![history, query.clone()])
                .await;
            records.schedules = parks::fetch_standing(tx, &changed_ids).await?;
        }

        let [releases] = tx.batch(ERROR_CONTEXT, [query]).await?;
        let releases: Vec<(Uuid, Option<Instant>, Option<Instant>)> =
            read(ERROR_CONTEXT, &releases)?;
        for (id, returned_at, freed_at) in releases {
            records.returned_at.extend(returned_at.map(|at| (id, at)));
            records.freed_at.extend(freed_at.map(|at| (id, at)));
        }
        Ok(records)
    }

    /// The row's last park or retry, unless a later operation has ended it.
    pub fn last_schedule(&self, row: &WorkRow) -> Option<&RecordedSchedule> {
        self.schedules.iter().find(|change| change.is_about(row))
    }

    /// The parks that would still keep the row waiting without its last one, the newest first.
    pub fn earlier_parks(&self, row: &WorkRow, now: Instant) -> Vec<ParkedBy> {
        let changes = self.schedules.iter().filter(|change| change.is_about(row));
        let parks = changes.skip(1).filter(|change| change.parks_beyond(now));
        parks.map(RecordedSchedule::to_parked_by).collect()
    }

    pub fn wait_of(&self, row: &WorkRow, now: Instant) -> RowWait {
        let in_effect = self.last_schedule(row).filter(|it| it.is_in_effect(row));
        let recorded = RecordedWait {
            postponement: in_effect.map(RecordedSchedule::to_postponement),
            returned_at: self.returned_at.get(&row.message_id).copied(),
            stream_freed_at: self.freed_at.get(&row.stream_or_own_id()).copied(),
        };
        RowWait::new(row, recorded, now)
    }
}
