//! What each remedy would do to the message and to those behind it, and the command that does it.

use std::cmp::Reverse;

use super::cause::{Cause, DeadLease, NeverClaimable, Unclaimed};
use super::circumstances::{Circumstances, Promotion, RowFacts};
use super::health::{FINISH_REWIND, RESTORE_MAP, RESUME_INSTANCE};
use super::lane::Diagnosed;
use super::wording::{messages, runs_out};
use crate::base::instant::Instant;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::judgement::Verdict;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::Command;

/// One thing an operator can do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remedy {
    /// One of `wait`, `retry`, `release`, `park` and `promote`.
    pub name: &'static str,
    /// The effect on the message and its followers.
    pub effect: String,
    /// Rows that become claimable; `None` where that is not known.
    pub claimable: Option<i64>,
    /// Rows that still block.
    pub still_blocked_by: i64,
    /// The command; `None` for waiting and where no command helps.
    pub command: Option<String>,
}

impl Remedy {
    /// Whether its command makes the row itself claimable earlier than waiting does.
    pub fn hastens(&self) -> bool {
        self.command.is_some() && self.claimable.is_none_or(|rows| rows > 0)
    }

    /// Whether the remedy has any effect. One that has none is not worth suggesting.
    pub fn does_something(&self) -> bool {
        self.command.is_some() || self.claimable != Some(0)
    }
}

/// Describes what waiting, retrying, releasing, parking and promoting would each do. Empty if
/// nothing is wrong.
pub(super) fn remedies(
    lane: &Diagnosed,
    around: &Circumstances,
    service: Option<&str>,
) -> Vec<Remedy> {
    let Some((facts, cause)) = &lane.subject else {
        return Vec::new();
    };
    if !lane.blocks && !cause.needs_attention() {
        return Vec::new();
    }

    let inputs = RemedyInputs {
        lane,
        facts,
        cause,
        around,
        service,
    };
    if facts.row.processed_at.is_some() || inputs.only_service_at_fault() {
        return vec![inputs.wait()];
    }

    vec![
        inputs.wait(),
        inputs.retry(),
        inputs.release(),
        inputs.park(),
        inputs.promote(),
    ]
}

/// Sorts the best remedy first, and those without effect last.
pub(super) fn by_use(remedies: &mut [Remedy], cause: &Cause, verdict: Option<Verdict>) {
    let best = best_remedy(cause, verdict);
    let rank = |remedy: &Remedy| {
        let helps = remedy.command.is_some() || remedy.name == "wait";
        // Parking blocks a stream rather than freeing it.
        (
            Reverse(helps && remedy.name == best),
            Reverse(remedy.does_something()),
            remedy.name == "park",
        )
    };

    remedies.sort_by_key(rank);
}

/// The remedy for the cause if one is known, else the one that the error's verdict calls for.
fn best_remedy(cause: &Cause, verdict: Option<Verdict>) -> &'static str {
    match cause {
        Cause::NeverClaimable(NeverClaimable::StateMissing) => "retry",
        Cause::NeverClaimable(NeverClaimable::LeaseWithoutEnd { .. })
        | Cause::DeadLease(DeadLease::InstanceGone { .. }) => "release",
        Cause::NeverClaimable(
            NeverClaimable::EventMissing
            | NeverClaimable::EventBodyMissing
            | NeverClaimable::NoStream,
        ) => "promote",
        Cause::Parked | Cause::AtMostOnce(_) | Cause::RetryScheduled(_) | Cause::Unknown => {
            match (verdict, cause.stalls()) {
                // The message would fail again, or nobody knows whether it took effect.
                (Some(Verdict::Quarantine | Verdict::Compensate | Verdict::Probe), _) => "promote",
                (_, false) => "wait",
                (Some(Verdict::Page), true) => "promote",
                (_, true) if matches!(cause, Cause::AtMostOnce(_)) => "promote",
                (_, true) => "retry",
            }
        }
        _ => "wait",
    }
}

/// What the remedies are worked out from.
struct RemedyInputs<'a> {
    lane: &'a Diagnosed,
    facts: &'a RowFacts,
    cause: &'a Cause,
    around: &'a Circumstances,
    service: Option<&'a str>,
}

impl RemedyInputs<'_> {
    /// Whether only the service is at fault: the message never failed and was tried at most once.
    ///
    /// A message with more attempts may be what crashes the instances.
    fn only_service_at_fault(&self) -> bool {
        let row = &self.facts.row;
        let instance_at_fault = match self.cause {
            // Attempts mean nothing here: the row is leased repeatedly until its event is stamped.
            Cause::AwaitsSequence { .. } => return !row.status.is_failed(),
            Cause::AwaitsStreamHead => return true,
            Cause::InstanceStopped { .. }
            | Cause::Unclaimed(
                Unclaimed::NoInstance
                | Unclaimed::AllIdle
                | Unclaimed::OwnerIdle { .. }
                | Unclaimed::NoValidMap
                | Unclaimed::Owned { live: false, .. }
                | Unclaimed::NoPartitionOwner { .. }
                | Unclaimed::HandoverOverdue { .. },
            ) => true,
            Cause::DeadLease(DeadLease::InstanceGone { instance_id, .. }) => {
                self.around.freed_by(*instance_id).is_some()
            }
            _ => false,
        };

        instance_at_fault && row.attempts <= 1 && !row.status.is_failed()
    }

    /// Blocking rows that stay when the head is gone.
    fn remaining(&self) -> i64 {
        if self.lane.blocks {
            (self.lane.counts.blockers - 1).max(0)
        } else {
            0
        }
    }

    /// Followers that become claimable once the head stops blocking.
    fn freed(&self) -> Option<i64> {
        if self.lane.blocks {
            self.lane.counts.freed
        } else {
            Some(0)
        }
    }

    /// Describes the effect on followers: `3 messages behind it can run; the others still wait for
    /// 2 more`.
    fn followers(&self) -> String {
        if !self.lane.blocks {
            return "it isn't blocking other messages".to_owned();
        }

        let freed = match self.freed() {
            None => "the messages behind it can run (not counted)".to_owned(),
            Some(0) if self.lane.followers() == (0, true) => {
                return "nothing is waiting behind it".to_owned();
            }
            Some(0) => "the messages behind it still can't run".to_owned(),
            Some(count) => format!("{} behind it can run", messages(count)),
        };

        match self.remaining() {
            0 => freed,
            more => format!("{freed}, but {} still blocking", are(more)),
        }
    }

    /// Whether changing the row's lease or schedule cannot help, because something else holds it
    /// up.
    fn held_up_by_something_else(&self) -> bool {
        match self.cause {
            Cause::NeverClaimable(never) => !matches!(
                never,
                NeverClaimable::StateMissing | NeverClaimable::LeaseWithoutEnd { .. }
            ),
            Cause::InstanceStopped { .. }
            | Cause::AwaitsSequence { .. }
            | Cause::AwaitsStreamHead
            | Cause::Coalescing(_)
            | Cause::Unclaimed(
                Unclaimed::Owned { live: false, .. }
                | Unclaimed::AllIdle
                | Unclaimed::OwnerIdle { .. }
                | Unclaimed::NoValidMap
                | Unclaimed::NoPartitionOwner { .. }
                | Unclaimed::HandoverOverdue { .. },
            ) => true,
            _ => false,
        }
    }

    /// Whether the next claim dead-letters the row without running it, assuming the default cap.
    fn out_of_attempts(&self) -> bool {
        let row = &self.facts.row;
        self.around.promotion != Promotion::Impossible && row.is_at_cap(DEFAULT_MAX_ATTEMPTS)
    }

    /// What the service does next with a message that has no attempts left.
    fn last_claim(&self) -> String {
        format!(
            "the service dead-letters it without running it (after {DEFAULT_MAX_ATTEMPTS} attempts \
             by default); {}",
            self.followers()
        )
    }

    /// Whether the row's lease and schedule allow a claim now.
    fn claimable_already(&self) -> bool {
        matches!(
            self.cause,
            Cause::Unclaimed(_)
                | Cause::DeadLease(
                    DeadLease::NotReclaimed { .. } | DeadLease::InstanceAlive { .. }
                )
        )
    }

    /// Whether a live instance holds the row. Every verb then needs `--steal`, whatever the cause.
    fn worked_on(&self) -> bool {
        let row = &self.facts.row;
        row.leased(self.around.now())
            && row
                .instance_id
                .is_some_and(|holder| self.around.live(holder))
    }

    fn command(&self, verb: &str, more: &[&str]) -> String {
        let mut command = format!("{verb} {}", self.facts.row.message_id);
        for flag in more {
            command.push(' ');
            command.push_str(flag);
        }

        if self.worked_on() {
            command.push_str(" --steal");
        }

        if self.facts.in_several_tables {
            command.push_str(" --table ");
            command.push_str(self.facts.row.table.name());
        }

        Command::new(command).of(self.service).line()
    }

    fn nothing(&self, name: &'static str, effect: impl Into<String>) -> Remedy {
        let still = if self.lane.blocks {
            self.lane.counts.blockers
        } else {
            0
        };

        Remedy {
            name,
            effect: effect.into(),
            claimable: Some(0),
            still_blocked_by: still,
            command: None,
        }
    }

    fn wait(&self) -> Remedy {
        let now = self.around.now();
        // A row that is finished or out of attempts never becomes claimable for another run.
        let runs = self.facts.row.processed_at.is_none() && !self.out_of_attempts();
        let later = |effect: String| Remedy {
            name: "wait",
            effect,
            claimable: self.freed().map(|freed| freed + i64::from(runs)),
            still_blocked_by: self.remaining(),
            command: None,
        };

        match self.cause {
            Cause::RetryScheduled(at) if self.out_of_attempts() => {
                later(format!("{} {}", at.relative_to(now), self.last_claim()))
            }
            Cause::RetryScheduled(at) if !self.facts.row.status.is_failed() => later(format!(
                "it runs {}; then {}",
                at.relative_to(now),
                self.followers()
            )),
            Cause::RetryScheduled(at) => later(format!(
                "it is retried {}; then {}, unless it fails again",
                at.relative_to(now),
                self.followers()
            )),
            Cause::FinishedButScheduled(at) if *at == Instant::Infinity => self.nothing(
                "wait",
                "it has finished and can't be changed; service maintenance deletes it within 10 \
                 minutes unless debug_mode is on",
            ),
            Cause::FinishedButScheduled(at) => later(format!(
                "it stops blocking {}, or when the service's maintenance deletes it; then {}",
                at.relative_to(now),
                self.followers()
            )),
            Cause::LiveLease { expires, .. } => later(format!(
                "the instance finishes it, or its lease {}; then {}",
                runs_out(*expires, now),
                self.followers()
            )),
            Cause::DeadLease(DeadLease::InstanceGone {
                expires: Instant::Infinity,
                ..
            }) => self.nothing("wait", "no effect: its lease never expires"),
            Cause::DeadLease(DeadLease::InstanceGone { expires, .. }) if self.out_of_attempts() => {
                later(format!(
                    "its lease {}; then {}",
                    runs_out(*expires, now),
                    self.last_claim()
                ))
            }
            Cause::DeadLease(DeadLease::InstanceGone { expires, .. }) => later(format!(
                "its lease {}, and another instance can run it; then {}",
                runs_out(*expires, now),
                self.followers()
            )),
            Cause::AwaitsStreamHead => later("it runs once the earlier event is stored".to_owned()),
            Cause::AwaitsSequence { until } => later(format!(
                "it is published when its event is stamped, {} at the latest; then {}. Check the \
                 service's log to see why the commit stamper is late",
                until.relative_to(now),
                self.followers()
            )),
            Cause::Coalescing(_) => later(format!(
                "the service groups it with other messages and sends them; then {}",
                self.followers()
            )),
            Cause::NeverClaimable(NeverClaimable::CursorLocked { until }) => self.nothing(
                "wait",
                format!("the lock on the cursor {}", runs_out(*until, now)),
            ),
            Cause::NeverClaimable(NeverClaimable::CursorRewinding) => {
                self.nothing("wait", "the projection replays the stream, then continues")
            }
            Cause::NeverClaimable(NeverClaimable::RewindOverdue) => {
                self.nothing("wait", FINISH_REWIND)
            }
            Cause::Unclaimed(Unclaimed::AllIdle) => self.nothing("wait", RESUME_INSTANCE),
            Cause::Unclaimed(Unclaimed::OwnerIdle { .. }) => self.nothing(
                "wait",
                "if no other instance takes over, resume or stop the owner",
            ),
            Cause::Unclaimed(Unclaimed::NoValidMap) => self.nothing("wait", RESTORE_MAP),
            Cause::Unclaimed(Unclaimed::NoInstance) => self.nothing(
                "wait",
                "no effect until you start an instance of the service",
            ),
            Cause::InstanceStopped { freed_by, .. } => Remedy {
                claimable: self.lane.counts.waiting,
                ..later(format!(
                    "another instance takes over the stream {} at the latest",
                    freed_by.relative_to(now)
                ))
            },
            Cause::Unclaimed(Unclaimed::Owned { live: false, .. }) => self.nothing(
                "wait",
                "no effect: stop the owner's process, or check the other instances' logs to see \
                 why they haven't removed it",
            ),
            Cause::Unclaimed(Unclaimed::NoPartitionOwner { .. }) => self.nothing(
                "wait",
                "another instance must take over the partition; if none does, check the service's \
                 logs and restart an instance",
            ),
            Cause::Unclaimed(Unclaimed::HandoverOverdue { .. }) => self.nothing(
                "wait",
                "the partition must be handed over; check the current owner's log, and restart it \
                 if it is hung",
            ),
            cause if cause.is_claimable() && self.out_of_attempts() => later(self.last_claim()),
            Cause::Unclaimed(_) | Cause::DeadLease(_) => self.nothing(
                "wait",
                "it is ready to run, and an instance may still claim it",
            ),
            _ => self.nothing("wait", "no effect: waiting won't help"),
        }
    }

    fn retry(&self) -> Remedy {
        if self.held_up_by_something_else() {
            return self.nothing(
                "retry",
                "no effect: it isn't blocked by its schedule or its lease",
            );
        }

        if self.claimable_already() && !self.out_of_attempts() {
            return self.nothing("retry", "no effect: it is already ready to run");
        }

        let row = &self.facts.row;
        let mut more = Vec::new();
        if row.is_at_cap(DEFAULT_MAX_ATTEMPTS) {
            more.push("--reset-attempts");
        }
        if row.at_most_once.is_some() {
            more.push("--break-at-most-once");
        }

        let runs = match (self.cause, &row.at_most_once) {
            (Cause::NeverClaimable(NeverClaimable::StateMissing), _) => {
                "its missing row is created and it runs now"
            }
            (_, Some(_)) if row.status.is_failed() => {
                "it runs a second time, which breaks its at-most-once guarantee"
            }
            (_, Some(_)) => "it runs now, which may break its at-most-once guarantee",
            (_, None) => "it runs now",
        };

        let runs = match self.around.standstill() {
            None => runs.to_owned(),
            Some(_) if self.around.any_instance_alive() => {
                runs.replace(" now", " once the service claims work")
            }
            Some(_) => runs.replace(" now", " once an instance is running"),
        };

        Remedy {
            name: "retry",
            effect: format!("{runs}; {}", self.followers()),
            claimable: self.freed().map(|freed| freed + 1),
            still_blocked_by: self.remaining(),
            command: Some(self.command("retry", &more)),
        }
    }

    fn release(&self) -> Remedy {
        let row = &self.facts.row;
        if row.instance_id.is_none() {
            return self.nothing("release", "no effect: it has no lease");
        }
        if self.worked_on() && row.lease_expiry.is_some() {
            return self.nothing("release", "refused: it is leased to a live instance");
        }

        if row
            .scheduled_for
            .is_some_and(|time| time > self.around.now())
            || self.held_up_by_something_else()
        {
            return self.nothing(
                "release",
                "its lease would be cleared, but that isn't what blocks it",
            );
        }

        if self.claimable_already() {
            return self.nothing(
                "release",
                "no effect: its lease has expired, so it is already ready to run",
            );
        }

        let then = if self.out_of_attempts() {
            self.last_claim()
        } else {
            format!("it can run now; {}", self.followers())
        };

        Remedy {
            name: "release",
            effect: format!("its lease is cleared and {then}"),
            claimable: self
                .freed()
                .map(|freed| freed + i64::from(!self.out_of_attempts())),
            still_blocked_by: self.remaining(),
            command: Some(self.command("release-lease", &[])),
        }
    }

    fn park(&self) -> Remedy {
        let parked = self.facts.row.parked();
        if matches!(self.cause, Cause::Coalescing(_)) {
            return self.nothing("park", "refused: it is scheduled as part of a group");
        }

        let effect = match self.facts.row.table {
            _ if parked => "no effect: it is already parked".to_owned(),
            WorkTable::Inbox if !self.facts.row.is_unstored => {
                "it waits until you unpark it, and other messages bypass it; the service deletes \
                 inbox messages after several days"
                    .to_owned()
            }
            // A row without a stream has no followers.
            _ if self.facts.row.stream_id.is_none() => {
                "it waits until you unpark it; it blocks no other messages".to_owned()
            }
            _ => {
                format!(
                    "it waits until you unpark it, and blocks {}",
                    match self.lane.followers() {
                        (0, true) => "all later messages in the stream".to_owned(),
                        (count, true) =>
                            format!("{} behind it and any that arrive later", messages(count)),
                        (_, false) => "the messages behind it and any that arrive later".to_owned(),
                    }
                )
            }
        };

        let command = (!parked).then(|| self.command("park", &[]));
        Remedy {
            command,
            ..self.nothing("park", effect)
        }
    }

    fn promote(&self) -> Remedy {
        if matches!(
            self.cause,
            Cause::NeverClaimable(NeverClaimable::StateMissing)
        ) {
            return self.nothing(
                "promote",
                "refused: the service's dead-letter function would destroy it; retry it first",
            );
        }

        let mut more = match self.around.promotion {
            Promotion::Impossible => {
                return self.nothing(
                    "promote",
                    "not available: the service doesn't store dead letters",
                );
            }
            Promotion::NeedsGeneration => vec!["--generation '..'"],
            Promotion::Ready => Vec::new(),
        };

        let can_never_run = matches!(
            self.cause,
            Cause::NeverClaimable(NeverClaimable::EventBodyMissing)
        );
        more.extend(can_never_run.then_some("--give-up"));

        let fate = if can_never_run { "given up" } else { "held" };
        Remedy {
            name: "promote",
            effect: format!(
                "it is dead-lettered and marked as {fate}; {}",
                self.followers()
            ),
            claimable: self.freed(),
            still_blocked_by: self.remaining(),
            command: Some(self.command("promote", &more)),
        }
    }
}

/// `1 more is`, `3 more are`.
fn are(count: i64) -> String {
    if count == 1 {
        "1 more is".to_owned()
    } else {
        format!("{count} more are")
    }
}
