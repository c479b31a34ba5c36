//! Describes where a message is, reporting only what the rows show.

use super::MessageTrace;
use crate::base::text::counted;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::work_row::WorkRow;

impl MessageTrace {
    /// Describes each place where the message is now.
    pub fn locations(&self) -> Vec<String> {
        let mut locations: Vec<String> = self.work_rows.iter().map(describe_work_row).collect();

        let unrecovered_count = self.unrecovered_dead_letters().count();
        if !self.dead_letters.is_empty() {
            let dead_letters = counted(self.dead_letters.len(), "dead letter", "dead letters");
            locations.push(format!("{dead_letters} ({unrecovered_count} unrecovered)"));
        }
        if self.event.is_some() {
            locations.push("event store".to_owned());
        }
        locations.extend(self.read_errors().cloned());
        if locations.is_empty() {
            locations.push(
                "no longer in any table (queue rows are deleted once they are processed)"
                    .to_owned(),
            );
        }

        locations
    }

    /// The dead letters that were neither requeued for good nor replaced, newest first.
    pub fn unrecovered_dead_letters(&self) -> impl Iterator<Item = &DeadLetter> {
        self.dead_letters
            .iter()
            .map(|row| &row.letter)
            .filter(|letter| letter.recovered_at.is_none() && letter.replaced_by.is_none())
    }
}

fn describe_work_row(row: &WorkRow) -> String {
    let state = if row.was_refused() {
        "refused"
    } else if row.processed_at.is_some() {
        "processed"
    } else if row.awaited_lock.is_some() {
        "waiting for a lock"
    } else if row.is_parked() {
        "parked"
    } else if row.awaits_stream_head() {
        "waiting for an earlier event"
    } else if row.instance_id.is_some() {
        "leased"
    } else if row.status.is_failed() {
        "failed, waiting for a retry"
    } else {
        "waiting"
    };

    let failures = row
        .failures
        .map(|failures| format!(", {}", counted(failures, "failure", "failures")))
        .unwrap_or_default();

    format!(
        "{} ({state}, {}{failures})",
        queue_name(row),
        counted(row.attempts, "attempt", "attempts")
    )
}

fn queue_name(row: &WorkRow) -> String {
    match &row.perspective_name {
        Some(perspective) => format!("projection {perspective}"),
        None => row.table.to_string(),
    }
}
