//! Describes where a message is and what happens to it next, reporting only what the rows show.

use uuid::Uuid;

use super::MessageTrace;
use crate::base::instant::Instant;
use crate::domain::backoff::{DEFAULT_MAX_ATTEMPTS, explain_wait};
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::{SuggestedCommand, command};

impl MessageTrace {
    /// Describes each place where the message is now.
    pub fn locations(&self) -> Vec<String> {
        let mut locations: Vec<String> = self.work_rows.iter().map(describe_work_row).collect();

        let unrecovered_count = self.unrecovered_dead_letters().count();
        if !self.dead_letters.is_empty() {
            let dead_letters = format_count(self.dead_letters.len(), "dead letter");
            locations.push(format!("{dead_letters} ({unrecovered_count} unrecovered)"));
        }
        if self.event.is_some() {
            locations.push("event store".to_owned());
        }
        locations.extend(self.read_errors().cloned());
        if locations.is_empty() {
            locations.push(
                "no longer in any table; queue rows are deleted once they are processed".to_owned(),
            );
        }

        locations
    }

    /// Describes what happens next in `service`, for each place where the message can still move.
    pub fn outlooks(&self, now: Instant, service: &str) -> Vec<String> {
        let mut outlooks = Vec::new();
        for row in &self.work_rows {
            let outlook = self.work_row_outlook(row, now, service);
            outlooks.push(format!("{}: {outlook}", queue_name(row)));
        }
        for letter in self.unrecovered_dead_letters() {
            let outlook =
                letter.describe_outlook(letter.next_recovery(self.recovery_rules), Some(service));
            outlooks.push(format!("dead letter {}: {outlook}", letter.dead_letter_id));
        }
        outlooks.extend(
            self.read_errors()
                .map(|problem| format!("unknown: {problem}")),
        );

        if outlooks.is_empty() {
            let why = if self.dead_letters.iter().any(Incarnation::never_ran) {
                NEVER_RAN
            } else {
                "it is not in any queue"
            };
            outlooks.push(format!("nothing; {why}"));
        }

        outlooks
    }

    /// Suggests a command that frees the message or explains its wait. Returns `None` if the
    /// message is in no queue.
    pub fn next_command(&self, service: &str) -> Option<String> {
        let row = self
            .work_rows
            .iter()
            .find(|row| row.processed_at.is_none())?;
        let (command, effect) = if row.is_state_missing {
            (
                self.row_command("retry", row, ""),
                "creates its missing state row",
            )
        } else {
            (
                command!("stream blocked {}", row.message_id),
                "explains why it is waiting and what you can do",
            )
        };

        Some(format!("next: {} {effect}", command.for_service(service)))
    }

    /// The newest dead letter from which the message could be requeued.
    pub fn open_dead_letter(&self) -> Option<Uuid> {
        let letter = self.unrecovered_dead_letters().next()?;
        (letter.next_recovery(self.recovery_rules) != NextRecovery::InQueue)
            .then_some(letter.dead_letter_id)
    }

    fn unrecovered_dead_letters(&self) -> impl Iterator<Item = &DeadLetter> {
        self.dead_letters
            .iter()
            .map(|row| &row.letter)
            .filter(|letter| letter.recovered_at.is_none())
    }

    /// Describes what happens next to one work row.
    fn work_row_outlook(&self, row: &WorkRow, now: Instant, service: &str) -> String {
        if row.was_refused() {
            "nothing; its stream refused the event, so it never ran, and maintenance will delete \
             this row"
                .to_owned()
        } else if row.processed_at.is_some() {
            "nothing; it has been processed".to_owned()
        } else if row.is_state_missing {
            format!(
                "nothing; no instance can see it because its wh_inbox_state row is missing (run {} \
                 to add it)",
                self.row_command("retry", row, "").for_service(service)
            )
        } else if row.is_parked() {
            self.parked_outlook(row, service)
        } else if row.coalesce_group.is_some() {
            "the service will group it with other messages".to_owned()
        } else if row.awaits_stream_head() {
            let diagnose_command =
                command!("stream blocked {}", row.message_id).for_service(service);
            format!("it runs after an earlier event of its stream (see {diagnose_command})")
        } else if let Some(holder) = row.instance_id
            && row.is_leased(now)
        {
            self.leased_outlook(row, holder, now, service)
        } else {
            self.unleased_outlook(row, now, service)
        }
    }

    fn parked_outlook(&self, row: &WorkRow, service: &str) -> String {
        // The service parks an occurrence when it fails; one that an operator parked may never have
        // run.
        if let Some(schedule) = &row.at_most_once_schedule
            && row.status.is_failed()
        {
            return format!(
                "nothing; it is a failed at-most-once message from schedule {schedule} (run {} to \
                 dead-letter it)",
                self.row_command("promote", row, "").for_service(service)
            );
        }

        let flags = if row.at_most_once_schedule.is_some() {
            " --break-at-most-once"
        } else {
            ""
        };
        let unpark = self.row_command("unpark", row, flags).for_service(service);
        format!("nothing; it is parked until someone runs {unpark}")
    }

    fn leased_outlook(&self, row: &WorkRow, holder: Uuid, now: Instant, service: &str) -> String {
        let is_live = self.live_instances.contains(&holder);

        // A lease without an expiry counts as running, but nothing ever ends it.
        let Some(expiry) = row.lease_expiry else {
            let flags = if is_live { " --steal" } else { "" };
            return format!(
                "nothing; instance {holder} has a lease on it that never expires (run {} to clear \
                 it)",
                self.row_command("release-lease", row, flags)
                    .for_service(service)
            );
        };

        let expiry = expiry.relative_exactly(now);
        if is_live {
            format!("instance {holder} is processing it; the lease expires {expiry}")
        } else {
            format!(
                "instance {holder} is gone; another instance can run it when the lease expires \
                 {expiry}"
            )
        }
    }

    fn unleased_outlook(&self, row: &WorkRow, now: Instant, service: &str) -> String {
        let is_at_cap = row.is_at_cap(DEFAULT_MAX_ATTEMPTS);

        if let Some(time) = row.scheduled_for.filter(|time| *time > now) {
            let wait = explain_wait(row.tries(), row.status.is_failed(), row.scheduled_for, now);
            let why = wait.describe(row.tries(), now);
            let afterwards = if is_at_cap {
                "; the service will then dead-letter it without running it unless its attempt \
                 limit is higher"
            } else {
                ""
            };
            format!(
                "it can run {} ({why}){afterwards}",
                time.relative_exactly(now)
            )
        } else if is_at_cap {
            format!(
                "it has no attempts left. The service will dead-letter it without running it \
                 unless its attempt limit is higher. Use {} to run it once more",
                self.row_command("retry", row, " --reset-attempts")
                    .for_service(service)
            )
        } else {
            let diagnose_command =
                command!("stream blocked {}", row.message_id).for_service(service);
            format!(
                "an instance will run it unless its stream is stuck (check with {diagnose_command})"
            )
        }
    }

    /// Builds a command for a row, naming the table if the id is in two (facts §6.24).
    fn row_command(&self, verb: &str, row: &WorkRow, flags: &str) -> SuggestedCommand {
        let id = row.message_id;
        let rows_with_id = self.work_rows.iter().filter(|other| other.message_id == id);
        let table = if rows_with_id.count() > 1 {
            format!(" --table {}", row.table.name())
        } else {
            String::new()
        };
        command!("{verb} {id}{flags}{table}")
    }
}

fn describe_work_row(row: &WorkRow) -> String {
    let state = if row.was_refused() {
        "refused"
    } else if row.processed_at.is_some() {
        "processed"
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
        .map(|failures| format!(", {}", format_count(failures, "failure")))
        .unwrap_or_default();

    format!(
        "{} ({state}, {}{failures})",
        queue_name(row),
        format_count(row.attempts, "attempt")
    )
}

fn queue_name(row: &WorkRow) -> String {
    match &row.perspective_name {
        Some(perspective) => format!("projection {perspective}"),
        None => row.table.to_string(),
    }
}

/// Formats a number with its noun, such as `1 attempt` or `2 attempts`.
fn format_count<N: TryInto<i64> + Copy + std::fmt::Display>(number: N, noun: &str) -> String {
    let plural = if number.try_into().is_ok_and(|number| number == 1) {
        ""
    } else {
        "s"
    };
    format!("{number} {noun}{plural}")
}
