//! Describes where a message is and what happens to it next, claiming no more than the rows show.

use uuid::Uuid;

use super::MessageTrace;
use crate::base::instant::Instant;
use crate::domain::backoff::{DEFAULT_MAX_ATTEMPTS, explain};
use crate::domain::dead_letter::Next;
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::status::MessageStatus;
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::{Command, command};

impl MessageTrace {
    /// Describes each place where the message is now.
    pub fn places(&self) -> Vec<String> {
        let mut places: Vec<String> = self.work.iter().map(place).collect();
        let unrecovered = self
            .dead
            .iter()
            .filter(|row| row.letter.recovered_at.is_none())
            .count();

        match (self.dead.len(), unrecovered) {
            (0, _) => {}
            (all, open) => places.push(format!(
                "{} ({open} unrecovered)",
                count(all, "dead letter")
            )),
        }

        if self.event.is_some() {
            places.push("event store".to_owned());
        }

        places.extend(self.unread().cloned());
        if places.is_empty() {
            places.push(
                "no longer in any table; queue rows are deleted once they are processed".to_owned(),
            );
        }

        places
    }

    /// Describes what happens next in `service`, for each place where the message can still move.
    pub fn next(&self, now: Instant, service: &str) -> Vec<String> {
        let work = self
            .work
            .iter()
            .map(|row| format!("{}: {}", name(row), self.next_of(row, now, service)));

        let dead = self
            .dead
            .iter()
            .filter(|row| row.letter.recovered_at.is_none())
            .map(|row| {
                let letter = &row.letter;
                let next = letter.next(self.recovery);
                format!(
                    "dead letter {}: {}",
                    letter.dead_letter_id,
                    letter.outlook(next, Some(service))
                )
            });

        let unread = self.unread().map(|what| format!("unknown: {what}"));
        let mut next: Vec<String> = work.chain(dead).chain(unread).collect();
        if next.is_empty() {
            let never_ran = self.dead.iter().any(Incarnation::never_ran);
            next.push(format!(
                "nothing; {}",
                if never_ran {
                    NEVER_RAN
                } else {
                    "it is not in any queue"
                }
            ));
        }

        next
    }

    /// Suggests a command that frees the message or explains its wait. Returns `None` if it is in
    /// no queue.
    pub fn next_command(&self, service: &str) -> Option<String> {
        let row = self.work.iter().find(|row| row.processed_at.is_none())?;
        let (command, what) = if row.state_missing {
            (
                self.command("retry", row, ""),
                "creates its missing state row",
            )
        } else {
            (
                command!("stream blocked {}", row.message_id),
                "explains why it is waiting and what you can do",
            )
        };

        Some(format!("next: {} {what}", command.of(service)))
    }

    /// The newest dead letter from which the message could be requeued.
    pub fn open_dead_letter(&self) -> Option<Uuid> {
        let letter = &self
            .dead
            .iter()
            .find(|row| row.letter.recovered_at.is_none())?
            .letter;
        (letter.next(self.recovery) != Next::InQueue).then_some(letter.dead_letter_id)
    }

    fn next_of(&self, row: &WorkRow, now: Instant, service: &str) -> String {
        let command = |verb: &str, flags: &str| self.command(verb, row, flags).of(service);
        if row.was_refused() {
            return "nothing; its stream refused the event, so it never ran, and maintenance will \
                    delete this row"
                .to_owned();
        }

        if row.processed_at.is_some() {
            return "nothing; it has been processed".to_owned();
        }

        if row.state_missing {
            return format!(
                "nothing; no instance can see it because its wh_inbox_state row is missing (run {} \
                 to add it)",
                command("retry", "")
            );
        }

        if row.parked() {
            // The service parks an occurrence when it fails; one that an operator parked may never
            // have run.
            return match &row.at_most_once {
                Some(schedule) if row.status.is_failed() => format!(
                    "nothing; it is a failed at-most-once message from schedule {schedule} (run {} \
                     to dead-letter it)",
                    command("promote", "")
                ),
                guarded => {
                    let flag = if guarded.is_some() {
                        " --break-at-most-once"
                    } else {
                        ""
                    };

                    format!(
                        "nothing; it is parked until someone runs {}",
                        command("unpark", flag)
                    )
                }
            };
        }

        if row.coalesce_group.is_some() {
            return "the service will group it with other messages".to_owned();
        }

        if row.awaits_stream_head() {
            let look = command!("stream blocked {}", row.message_id).of(service);
            return format!("it runs after an earlier event of its stream (see {look})");
        }

        // Such a lease counts as running, but nothing ever ends it.
        if let (Some(holder), None) = (row.instance_id, row.lease_expiry) {
            let steal = if self.live.contains(&holder) {
                " --steal"
            } else {
                ""
            };

            return format!(
                "nothing; instance {holder} has a lease on it that never expires (run {} to clear \
                 it)",
                command("release-lease", steal)
            );
        }

        if row.leased(now) {
            let expiry = row.lease_expiry.unwrap_or(now).relative_exactly(now);
            let holder = row.instance_id.map(|id| id.to_string()).unwrap_or_default();
            return if row.instance_id.is_some_and(|id| self.live.contains(&id)) {
                format!("instance {holder} is processing it; the lease expires {expiry}")
            } else {
                format!(
                    "instance {holder} is gone; another instance can run it when the lease expires \
                     {expiry}"
                )
            };
        }

        let fatal = row.is_at_cap(DEFAULT_MAX_ATTEMPTS);
        let death = if fatal {
            "; the service will then dead-letter it without running it unless its attempt limit is \
             higher"
        } else {
            ""
        };

        match row.scheduled_for.filter(|time| *time > now) {
            Some(time) => {
                let failed = row.status.contains(MessageStatus::FAILED);
                let why =
                    explain(row.tries(), failed, row.scheduled_for, now).sentence(row.tries(), now);
                format!("it can run {} ({why}){death}", time.relative_exactly(now))
            }
            None => {
                let look = command!("stream blocked {}", row.message_id).of(service);
                if fatal {
                    format!(
                        "it has no attempts left. The service will dead-letter it without running \
                         it unless its attempt limit is higher. Use {} to run it once more",
                        command("retry", " --reset-attempts")
                    )
                } else {
                    format!(
                        "an instance will run it unless its stream is stuck (check with {look})"
                    )
                }
            }
        }
    }

    /// Builds a command for a row, naming the table if the id is in two (facts §6.24).
    fn command(&self, verb: &str, row: &WorkRow, flags: &str) -> Command {
        let id = row.message_id;
        let several = self
            .work
            .iter()
            .filter(|other| other.message_id == id)
            .count()
            > 1;

        let table = if several {
            format!(" --table {}", row.table.name())
        } else {
            String::new()
        };
        command!("{verb} {id}{flags}{table}")
    }
}

fn place(row: &WorkRow) -> String {
    let state = if row.was_refused() {
        "refused"
    } else if row.processed_at.is_some() {
        "processed"
    } else if row.parked() {
        "parked"
    } else if row.awaits_stream_head() {
        "waiting for an earlier event"
    } else if row.instance_id.is_some() {
        "leased"
    } else if row.status.contains(MessageStatus::FAILED) {
        "failed, waiting for a retry"
    } else {
        "waiting"
    };

    let failures = row
        .failures
        .map(|failures| format!(", {}", count(failures, "failure")))
        .unwrap_or_default();

    format!(
        "{} ({state}, {}{failures})",
        name(row),
        count(row.attempts, "attempt")
    )
}

fn name(row: &WorkRow) -> String {
    match &row.perspective_name {
        Some(perspective) => format!("projection {perspective}"),
        None => row.table.to_string(),
    }
}

fn count<N: TryInto<i64> + Copy + std::fmt::Display>(number: N, noun: &str) -> String {
    let plural = if number.try_into().is_ok_and(|number| number == 1) {
        ""
    } else {
        "s"
    };
    format!("{number} {noun}{plural}")
}
