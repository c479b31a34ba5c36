//! What happened to a message after an operation let it run, and what proves it.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum MessageFate {
    /// It was dead-lettered again, and nobody has replayed the new dead letter.
    DeadAgain,
    /// The service declined to recover it: its dead letter is held, given up, or was closed by
    /// maintenance.
    Refused,
    /// It is in its work table, and failed since.
    Failing,
    /// It is in its work table and not finished, or the service has not taken it yet.
    Waiting,
    /// There is evidence that it ran.
    Processed,
    /// Its row is gone and it has no new dead letter, as after a success.
    Settled,
    /// It is gone and may have been deleted unhandled: its type has no handler, it outlived the
    /// inbox's retention, or the service never closed the dead letter that it was recovered from.
    MaybeDeleted,
}

impl MessageFate {
    /// Worst first.
    pub const ALL: [Self; 7] = [
        Self::DeadAgain,
        Self::Refused,
        Self::Failing,
        Self::MaybeDeleted,
        Self::Waiting,
        Self::Settled,
        Self::Processed,
    ];

    /// Whether the outcome is still open.
    pub const fn is_pending(self) -> bool {
        matches!(self, Self::Waiting | Self::Failing)
    }

    /// Whether it failed again.
    pub const fn failed_again(self) -> bool {
        matches!(self, Self::DeadAgain | Self::Refused | Self::Failing)
    }

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The wording for people.
    pub const fn label(self) -> &'static str {
        match self {
            Self::DeadAgain => "dead-lettered again",
            Self::Refused => "not requeued by the service",
            Self::Failing => "failed again and waiting for a retry",
            Self::Waiting => "still waiting",
            Self::Processed => "processed",
            Self::Settled => "left the queue without a new failure",
            Self::MaybeDeleted => "possibly deleted without being handled",
        }
    }
}

impl fmt::Display for MessageFate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What is known of a message after an operation let it run.
#[derive(Clone, Copy, Debug, Default)]
pub struct OutcomeEvidence {
    /// It has a new dead letter that nobody has replayed.
    pub dead: bool,
    /// Set if a recovery was requested and has not happened yet. The value says whether it still
    /// can.
    pub requested_recovery: Option<bool>,
    /// Its row is in the work table.
    pub has_work_row: bool,
    /// That row is not finished.
    pub waits: bool,
    /// That row has failed since.
    pub failed: bool,
    /// What proves that it ran, besides the row.
    pub evidence: Option<FateEvidence>,
    /// The service has settled the dead letter that it came back from.
    pub settled: bool,
    /// It may have been deleted unhandled.
    pub may_be_deleted: bool,
}

impl OutcomeEvidence {
    /// Decides the message's fate and names the evidence.
    ///
    /// A new dead letter outranks everything. A work row outranks other traces, which may be from
    /// an earlier run.
    pub fn fate(self) -> (MessageFate, Option<FateEvidence>) {
        if self.dead {
            return (MessageFate::DeadAgain, Some(FateEvidence::DeadLetter));
        }

        if let Some(can_be_recovered) = self.requested_recovery
            && !self.has_work_row
        {
            let fate = if can_be_recovered {
                MessageFate::Waiting
            } else {
                MessageFate::Refused
            };
            return (fate, Some(FateEvidence::DeadLetter));
        }

        if self.waits && self.failed {
            (MessageFate::Failing, Some(FateEvidence::Row))
        } else if self.waits {
            (MessageFate::Waiting, Some(FateEvidence::Row))
        } else if self.has_work_row {
            (MessageFate::Processed, Some(FateEvidence::Row))
        } else if self.evidence.is_some() {
            (MessageFate::Processed, self.evidence)
        } else if self.settled {
            (MessageFate::Settled, Some(FateEvidence::DeadLetter))
        } else if self.may_be_deleted {
            (MessageFate::MaybeDeleted, None)
        } else {
            (MessageFate::Settled, None)
        }
    }
}

/// The evidence for a [`MessageFate`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum FateEvidence {
    /// A new dead letter, or the one that was replayed.
    DeadLetter,
    /// Its row in the work table.
    Row,
    /// The event that it left.
    Event,
    /// What a receptor recorded.
    Receptor,
    /// The cursor of the projection, which has passed it.
    Cursor,
}

impl FateEvidence {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_evidence_wins() {
        let all = OutcomeEvidence {
            dead: true,
            requested_recovery: None,
            has_work_row: true,
            waits: true,
            failed: true,
            evidence: Some(FateEvidence::Event),
            settled: true,
            may_be_deleted: true,
        };
        assert_eq!(
            all.fate(),
            (MessageFate::DeadAgain, Some(FateEvidence::DeadLetter))
        );

        let observed = OutcomeEvidence { dead: false, ..all };
        assert_eq!(
            observed.fate(),
            (MessageFate::Failing, Some(FateEvidence::Row))
        );

        let observed = OutcomeEvidence {
            failed: false,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Waiting, Some(FateEvidence::Row))
        );

        let observed = OutcomeEvidence {
            waits: false,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Processed, Some(FateEvidence::Row))
        );

        let observed = OutcomeEvidence {
            has_work_row: false,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Processed, Some(FateEvidence::Event))
        );

        let observed = OutcomeEvidence {
            evidence: None,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Settled, Some(FateEvidence::DeadLetter))
        );

        let observed = OutcomeEvidence {
            settled: false,
            ..observed
        };
        assert_eq!(observed.fate(), (MessageFate::MaybeDeleted, None));
        assert_eq!(
            OutcomeEvidence::default().fate(),
            (MessageFate::Settled, None)
        );

        let requested = |can_be_recovered| OutcomeEvidence {
            requested_recovery: Some(can_be_recovered),
            ..OutcomeEvidence::default()
        };
        assert_eq!(
            requested(true).fate(),
            (MessageFate::Waiting, Some(FateEvidence::DeadLetter))
        );
        assert_eq!(
            requested(false).fate(),
            (MessageFate::Refused, Some(FateEvidence::DeadLetter))
        );
    }
}
