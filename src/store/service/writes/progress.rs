//! Preserves the progress of collective events (facts §1.16).
//!
//! The service's triggers mark an event's progress rows as abandoned when its dead letter is
//! inserted, and delete the abandoned rows along with the dead letter. Without its progress rows,
//! the event is applied again from the start.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sqlx::types::Json;
use uuid::Uuid;

use crate::domain::audit_record::SharedFields;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // The events of the collective items among these dead letters.
    EVENTS = ["
        SELECT d.dead_letter_id, (d.envelope ->> 'event_id')::uuid
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters) AND is_projection_item(d)
          AND is_collective(d) AND d.envelope ? 'event_id'"],
        needs: ["wh_dead_letters"];

    // The progress rows of each event.
    ROWS = ["
        SELECT event.id, (
            SELECT coalesce(jsonb_agg(p ORDER BY p.entry_key), '[]')
            FROM wh_collective_apply_progress AS p WHERE p.event_id = event.id
        )
        FROM unnest($events::uuid[]) AS event (id)"],
        needs: ["wh_collective_apply_progress"];

    WRITE = [include_str!("progress/write.sql")], needs: ["wh_collective_apply_progress"];
}

/// The key of the row that the trigger adds for handlers that have none.
const ALL_HANDLERS: &str = "*";

/// The collective event that a work row applies.
pub fn collective_event(row: &WorkRow) -> Option<Uuid> {
    if row.perspective_name.as_deref() == Some("__collective__") {
        row.event_id
    } else {
        None
    }
}

/// Reads the collective event of each dead letter that has one.
pub async fn fetch_events_by_dead_letter(
    tx: &mut ReadTx<'_>,
    letters: Vec<Uuid>,
) -> Result<BTreeMap<Uuid, Uuid>> {
    if letters.is_empty() || !has_progress_table(tx) {
        return Ok(BTreeMap::new());
    }

    let query = statement(EVENTS).param("dead_letters", letters);
    let rows: Vec<(Uuid, Uuid)> = tx.fetch_all("look for collective events", query).await?;
    Ok(rows.into_iter().collect())
}

fn has_progress_table(tx: &ReadTx<'_>) -> bool {
    tx.capabilities().has_table("wh_collective_apply_progress")
}

/// All progress rows of some events, as images.
#[derive(Debug, Default)]
pub struct CollectiveProgress(BTreeMap<Uuid, Vec<Value>>);

impl CollectiveProgress {
    /// Adds the current rows of these events.
    pub async fn read(
        &mut self,
        tx: &mut ReadTx<'_>,
        events: impl Iterator<Item = Uuid>,
    ) -> Result<()> {
        let events: Vec<Uuid> = events.collect();
        if events.is_empty() || !has_progress_table(tx) {
            return Ok(());
        }

        let query = statement(ROWS).param("events", events);
        let rows: Vec<(Uuid, Json<Vec<Value>>)> = tx
            .fetch_all("read the progress of collective events", query)
            .await?;
        self.0
            .extend(rows.into_iter().map(|(event, rows)| (event, rows.0)));
        Ok(())
    }

    /// Saves an event's rows in an item's `after`.
    pub fn record(&self, event: Option<Uuid>, after: &mut Value) {
        let rows = event.and_then(|event| self.0.get(&event));
        let fields = SharedFields {
            progress: rows.map(Vec::as_slice),
            ..SharedFields::default()
        };
        fields.add_to(after);
    }

    /// Whether a handler has applied the event to some rows but not to all.
    pub fn is_partial(&self, event: Uuid) -> bool {
        let is_partial = |row: &Value| row["completed"] == false && !row["through_id"].is_null();
        self.0
            .get(&event)
            .is_some_and(|rows| rows.iter().any(is_partial))
    }

    /// Clears the `abandoned` marks that inserting an event's dead letter set.
    ///
    /// `saved` has the rows from before the insert, if the record has them.
    /// Only their marks are used, because the event may have made progress since.
    pub fn clear_abandoned_marks(&mut self, event: Uuid, saved: Option<&[Value]>) {
        let Some(rows) = self.0.get_mut(&event) else {
            return;
        };

        let was_abandoned = |row: &Value| {
            saved
                .unwrap_or_default()
                .iter()
                .find(|before| before["entry_key"] == row["entry_key"])
                .is_some_and(|before| before["abandoned"] == true)
        };
        rows.retain(|row| row["entry_key"] != ALL_HANDLERS || was_abandoned(row));

        for row in rows {
            row["abandoned"] = json!(row["abandoned"] == true && was_abandoned(row));
        }
    }

    /// Adds the saved rows that were deleted along with an event's dead letter.
    pub fn add_deleted(&mut self, event: Uuid, saved: &[Value]) {
        let Some(rows) = self.0.get_mut(&event) else {
            return;
        };

        for row in saved.iter().filter(|row| row["abandoned"] == true) {
            let exists = rows
                .iter()
                .any(|present| present["entry_key"] == row["entry_key"]);
            if !exists {
                rows.push(row.clone());
            }
        }
    }

    /// Replaces the events' rows in the table with these.
    pub async fn write(self, tx: &mut AuditedTx<'_>) -> Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }

        let events: Vec<Uuid> = self.0.keys().copied().collect();
        let rows: Value = self.0.into_values().flatten().collect();
        let write = statement(WRITE).param("events", events).param("rows", rows);
        tx.execute("restore the progress of collective events", write)
            .await
            .map(drop)
    }
}
