//! What happened to a message after an operation let it run, and what proves it.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Fate {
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

impl Fate {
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
    pub const fn waits(self) -> bool {
        matches!(self, Self::Waiting | Self::Failing)
    }

    /// Whether it failed again.
    pub const fn refailed(self) -> bool {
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

impl fmt::Display for Fate {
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
    pub asked: Option<bool>,
    /// Its row is in the work table.
    pub is_there: bool,
    /// That row is not finished.
    pub waits: bool,
    /// That row has failed since.
    pub failed: bool,
    /// What proves that it ran, besides the row.
    pub evidence: Option<Evidence>,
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
    pub fn fate(self) -> (Fate, Option<Evidence>) {
        if self.dead {
            return (Fate::DeadAgain, Some(Evidence::DeadLetter));
        }

        if let Some(can_be_recovered) = self.asked
            && !self.is_there
        {
            let fate = if can_be_recovered {
                Fate::Waiting
            } else {
                Fate::Refused
            };
            return (fate, Some(Evidence::DeadLetter));
        }

        if self.waits && self.failed {
            (Fate::Failing, Some(Evidence::Row))
        } else if self.waits {
            (Fate::Waiting, Some(Evidence::Row))
        } else if self.is_there {
            (Fate::Processed, Some(Evidence::Row))
        } else if self.evidence.is_some() {
            (Fate::Processed, self.evidence)
        } else if self.settled {
            (Fate::Settled, Some(Evidence::DeadLetter))
        } else if self.may_be_deleted {
            (Fate::MaybeDeleted, None)
        } else {
            (Fate::Settled, None)
        }
    }
}

/// The evidence for a [`Fate`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Evidence {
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

impl Evidence {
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
            asked: None,
            is_there: true,
            waits: true,
            failed: true,
            evidence: Some(Evidence::Event),
            settled: true,
            may_be_deleted: true,
        };
        assert_eq!(all.fate(), (Fate::DeadAgain, Some(Evidence::DeadLetter)));

        let observed = OutcomeEvidence { dead: false, ..all };
        assert_eq!(observed.fate(), (Fate::Failing, Some(Evidence::Row)));

        let observed = OutcomeEvidence {
            failed: false,
            ..observed
        };
        assert_eq!(observed.fate(), (Fate::Waiting, Some(Evidence::Row)));

        let observed = OutcomeEvidence {
            waits: false,
            ..observed
        };
        assert_eq!(observed.fate(), (Fate::Processed, Some(Evidence::Row)));

        let observed = OutcomeEvidence {
            is_there: false,
            ..observed
        };
        assert_eq!(observed.fate(), (Fate::Processed, Some(Evidence::Event)));

        let observed = OutcomeEvidence {
            evidence: None,
            ..observed
        };
        assert_eq!(observed.fate(), (Fate::Settled, Some(Evidence::DeadLetter)));

        let observed = OutcomeEvidence {
            settled: false,
            ..observed
        };
        assert_eq!(observed.fate(), (Fate::MaybeDeleted, None));
        assert_eq!(OutcomeEvidence::default().fate(), (Fate::Settled, None));

        let requested = |can_be_recovered| OutcomeEvidence {
            asked: Some(can_be_recovered),
            ..OutcomeEvidence::default()
        };
        assert_eq!(
            requested(true).fate(),
            (Fate::Waiting, Some(Evidence::DeadLetter))
        );
        assert_eq!(
            requested(false).fate(),
            (Fate::Refused, Some(Evidence::DeadLetter))
        );
    }
}
