//! Describes what happens to a message next, reporting only what the rows show.

use uuid::Uuid;

use super::MessageTrace;
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::domain::backoff::last_failure_at;
use crate::domain::circuit_breaker::{PAUSE_EXPLANATION, describe_way_to_end};
use crate::domain::diagnosis::describe_queue;
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::outcome::THROWN_ONLY_IN_LOG;
use crate::domain::overtaking::PROJECTION_CAVEAT;
use crate::domain::postponement::PostponementKind;
use crate::domain::row_wait::RowWait;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::command;

/// What happens next to one work row.
pub struct QueueOutlook {
    /// The words between the message and its queue, such as `is parked`.
    pub state: &'static str,
    /// Whole sentences about what happens next.
    pub forecast: Vec<String>,
    /// Whether it won't run, or will be lost, unless someone acts.
    pub needs_operator: bool,
}

impl QueueOutlook {
    fn new(state: &'static str, forecast: impl Into<String>) -> Self {
        Self {
            state,
            forecast: vec![forecast.into()],
            needs_operator: false,
        }
    }

    fn needing_operator(state: &'static str, forecast: impl Into<String>) -> Self {
        Self {
            needs_operator: true,
            ..Self::new(state, forecast)
        }
    }
}

impl MessageTrace {
    /// Describes what happens next in `service`, for each place where the message can still move.
    pub fn describe_outlook(&self, now: Instant, service: &str) -> String {
        let mut sentences = Vec::new();
        for (row, outlook) in self.queue_outlooks(now) {
            let queue = describe_queue(row.table, row.perspective_name.as_deref());
            sentences.push(format!("It {} in {queue}.", outlook.state));
            sentences.extend(outlook.forecast);

            let explain = command!("stream blocked {}", row.message_id).for_service(service);
            if outlook.needs_operator {
                sentences.push(format!("Run {explain} to see what its stream needs."));
            } else if row.processed_at.is_none() && !row.is_leased(now) {
                sentences.push(format!("Run {explain} to see why it waits."));
            }
        }

        for letter in self.unrecovered_dead_letters() {
            let next = letter.next_recovery;
            let outlook = letter.describe_outlook(next, Some(service));
            let id = letter.dead_letter_id;
            sentences.push(as_sentence(&format!("Dead letter {id}: {outlook}")));
        }
        sentences.extend(self.read_errors().map(|problem| as_sentence(problem)));

        if sentences.is_empty() {
            sentences.push(if self.dead_letters.iter().any(Incarnation::never_ran) {
                as_sentence(NEVER_RAN)
            } else {
                "It is not in any queue.".to_owned()
            });
        }
        sentences.join(" ")
    }

    pub fn queue_outlooks(&self, now: Instant) -> impl Iterator<Item = (&WorkRow, QueueOutlook)> {
        self.work_rows.iter().filter_map(move |row| {
            let wait = self.waits.get(&(row.table, row.message_id))?;
            Some((row, self.queue_outlook(row, wait, now)))
        })
    }

    fn queue_outlook(&self, row: &WorkRow, wait: &RowWait, now: Instant) -> QueueOutlook {
        if let Some(wait) = row.describe_lock_wait(now) {
            QueueOutlook::new("is waiting for a lock", wait)
        } else if row.was_refused() {
            QueueOutlook::new(
                "was refused",
                "Its stream refused the event, so it never ran. Maintenance will delete the row.",
            )
        } else if row.processed_at.is_some() {
            let mut outlook =
                QueueOutlook::new("was processed", "Nothing more will happen to it there.");
            if row.table != WorkTable::Outbox {
                outlook.forecast.push(THROWN_ONLY_IN_LOG.to_owned());
            }
            outlook
        } else if row.is_state_missing {
            QueueOutlook::needing_operator(
                "is stuck",
                "No instance can see it, because its wh_inbox_state row is missing.",
            )
        } else if row.is_parked() {
            parked_outlook(row)
        } else if row.has_aside_mark() && row.scheduled_for > Some(now) {
            QueueOutlook::new(
                "is set aside",
                "It waits until whizbang releases an earlier message of its stream, or that one is due.",
            )
        } else if row.coalesce_group.is_some() {
            QueueOutlook::new(
                "is waiting",
                "The service will group it with other messages.",
            )
        } else if row.awaits_stream_head() {
            QueueOutlook::new("is waiting", "It runs after another event of its stream.")
        } else if wait.due_since.is_some() && self.is_skipped_for_lack_of_stream(row) {
            QueueOutlook::new(
                "is waiting",
                "It has no stream, so this version of the service may never run it.",
            )
        } else if let Some(holder) = row.instance_id
            && row.is_leased(now)
        {
            self.leased_outlook(row, wait, holder, now)
        } else {
            self.unleased_outlook(row, wait, now)
        }
    }

    fn is_skipped_for_lack_of_stream(&self, row: &WorkRow) -> bool {
        self.rules.skips_streamless_rows && row.table == WorkTable::Inbox && row.stream_id.is_none()
    }

    fn leased_outlook(
        &self,
        row: &WorkRow,
        wait: &RowWait,
        holder: Uuid,
        now: Instant,
    ) -> QueueOutlook {
        let instance = self.instances.iter().find(|it| it.instance_id == holder);
        let is_live = instance.is_some_and(|it| it.live);

        // A lease without an expiry counts as running, but nothing ever ends it.
        let Some(expiry) = row.lease_expiry else {
            let forecast = format!("Instance {holder} has a lease on it that never expires.");
            return QueueOutlook::needing_operator("is stuck", forecast);
        };

        let expiry = expiry.relative_exactly(now);
        if is_live && instance.is_some_and(|it| it.is_probably_dead) {
            QueueOutlook::new(
                "is waiting",
                format!("Instance {holder} holds it, but is probably dead."),
            )
        } else if is_live && wait.is_late(now) {
            QueueOutlook::new(
                "is waiting",
                format!("Instance {holder} holds it, but hasn't reported a result."),
            )
        } else if is_live {
            QueueOutlook::new(
                "is running",
                format!("Instance {holder} is processing it. The lease expires {expiry}."),
            )
        } else {
            QueueOutlook::new(
                "is waiting",
                format!(
                    "Instance {holder} is gone. Another can run it when the lease expires {expiry}."
                ),
            )
        }
    }

    fn unleased_outlook(&self, row: &WorkRow, wait: &RowWait, now: Instant) -> QueueOutlook {
        let is_out_of_attempts = self.retry_ends.of(row).limit.is_reached_by(row);
        let last_claim = "The service will dead-letter it without running it, unless it allows \
                          more attempts.";

        if let Some(postponement) = &wait.postponement {
            let state = match postponement.kind {
                PostponementKind::Paused => "is paused",
                kind if kind.is_park() => "is parked",
                _ if is_out_of_attempts => "has no attempts left",
                _ if row.status.is_failed() => "is waiting for a retry",
                _ => "is scheduled",
            };
            let due = postponement.until.relative_exactly(now);
            let forecast = match last_failure_at(row.tries(), postponement.until, now) {
                Some(failed_at) if wait.is_backing_off() => {
                    format!("It last failed {}, and is due {due}.", failed_at.ago(now))
                }
                _ if wait.is_paused() => {
                    let end = describe_way_to_end(row.subject_name().unwrap_or_default(), None);
                    format!(
                        "{PAUSE_EXPLANATION} It is due {due}, unless the pause is renewed. {end}"
                    )
                }
                _ => format!("It is due {due}."),
            };

            let mut outlook = QueueOutlook::new(state, forecast);
            outlook
                .forecast
                .extend(is_out_of_attempts.then(|| last_claim.to_owned()));
            if wait.is_backing_off() {
                outlook = self.with_open_end(outlook, row, now);
            }
            outlook
        } else if is_out_of_attempts {
            QueueOutlook::needing_operator("has no attempts left", last_claim)
        } else {
            let forecast = "An instance will run it, unless its stream is blocked.";
            let outlook = QueueOutlook::new("is waiting", forecast);
            if row.status.is_failed() {
                self.with_open_end(outlook, row, now)
            } else {
                outlook
            }
        }
    }

    /// Adds what becomes of a failing row if no known limit ends its retries.
    fn with_open_end(
        &self,
        mut outlook: QueueOutlook,
        row: &WorkRow,
        now: Instant,
    ) -> QueueOutlook {
        let end = self.retry_ends.of(row);
        outlook.forecast.extend(end.limit.describe_open_end());

        let Some(deletion) = end.describe_deletion("it", now) else {
            return outlook;
        };
        outlook.forecast.push(deletion);
        // `stream blocked` may be about another message of the stream, so name the way out here.
        if self.rules.can_dead_letter {
            let way_out = "`promote` would keep it as a dead letter.";
            outlook.forecast.push(way_out.to_owned());
            outlook.needs_operator = true;
        }
        outlook
    }
}

fn parked_outlook(row: &WorkRow) -> QueueOutlook {
    // The service parks an occurrence when it fails; one that an operator parked may never have
    // run.
    if let Some(schedule) = &row.at_most_once_schedule
        && row.status.is_failed()
    {
        let forecast = format!(
            "It failed and won't be retried, because schedule {schedule} runs it at most once. \
             It may have taken effect, so check the other system first."
        );
        return QueueOutlook::needing_operator("is stuck", forecast);
    }

    let forecast = if row.table == WorkTable::Perspective {
        format!("It won't be retried until someone unparks it. {PROJECTION_CAVEAT}")
    } else {
        "It won't run until someone unparks it.".to_owned()
    };
    QueueOutlook::needing_operator("is parked", forecast)
}
