//! Decides whether the service can rebuild a stream's read models without losing data (facts §18.6).

use uuid::Uuid;

use super::objection::{Objection, ObjectionCode};
use crate::invocation::suggest::command;

/// The objection to replaying items that their projections have passed. Advice recognizes it by this.
pub const BEHIND_CURSORS: &str =
    "Their projections have applied newer events, so `stream rebuild` is the cure.";

/// Points an objection to a late projection item to the rebuild.
pub fn advise_rebuild(mut late: Objection, dead_letter: Uuid) -> Objection {
    let rebuild = command!("stream rebuild {dead_letter}");
    late.about_one
        .push(format!("Run {rebuild} to apply the whole stream again."));
    late.with_plural(BEHIND_CURSORS)
}

/// What is left of a stream, and which of the chosen projections it concerns.
#[derive(Clone, Debug, Default)]
pub struct StreamHistory {
    pub stream_id: Uuid,
    /// The lowest version, or `None` if the event store has no event of the stream.
    pub first_version: Option<i32>,
    /// Whether a version is missing, or the service has recorded that it removed events.
    pub has_lost_events: bool,
    pub lacks_body: bool,
    /// Whether an event is ephemeral or compacted.
    pub is_ephemeral: bool,
    pub is_archived: bool,
    pub is_purged: bool,
    /// The projections to rebuild.
    pub projections: Vec<String>,
    /// Whether a run that hasn't reached the stream yet covers another of the chosen projections.
    pub is_queued: bool,
}

impl StreamHistory {
    /// Whether the id is that of a stream, even one whose events are all gone.
    pub fn is_known(&self) -> bool {
        self.first_version.is_some() || self.has_lost_events || self.is_archived || self.is_purged
    }

    /// No flag overrides these. A rebuild from an incomplete history reports success, and the
    /// stream's snapshots may be all that is left of it.
    pub fn objection(&self) -> Option<Objection> {
        use ObjectionCode as Code;

        let is_truncated = self.has_lost_events || self.first_version > Some(1);
        let (code, one, many) = if self.is_purged {
            (Code::StreamPurged, "It was purged.", "They were purged.")
        } else if self.is_archived {
            let one = "It is archived, so a rebuild would do nothing.";
            (Code::StreamArchived, one, "They are archived.")
        } else if self.is_ephemeral {
            let one = "It has ephemeral or compacted events, which the service can't rebuild.";
            (Code::StreamEphemeral, one, "")
        } else if is_truncated {
            let one = "Some of its events are gone, so a rebuild would lose data.";
            (Code::HistoryIncomplete, one, "")
        } else if self.lacks_body {
            let one = "The body of one of its events is gone, so a rebuild would lose data.";
            (Code::HistoryIncomplete, one, "")
        } else if !self.projections.is_empty() {
            return None;
        } else if self.is_queued {
            let one = "It is already waiting for a rebuild.";
            let many = "They are already waiting for a rebuild.";
            (Code::AlreadyHandedOver, one, many)
        } else {
            let one = "The projection handles none of its events.";
            (Code::NotProjected, one, "")
        };

        let objection = Objection::new(code, one);
        Some(match many {
            "" => objection,
            many => objection.with_plural(many),
        })
    }
}

/// What has become of the rebuild of one stream for one projection, the worst first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum RebuildOutcome {
    Failed,
    /// The stream got an event while it waited, which the read model may now count twice.
    Disturbed,
    Waiting,
    /// The service has deleted its record of the run.
    Unknown,
    /// The service has applied the events again. That doesn't show that `Apply` succeeded.
    Rebuilt,
}

impl RebuildOutcome {
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The words that follow a number of streams.
    pub const fn predicate(self, count: usize) -> &'static str {
        let (one, many) = match self {
            Self::Failed => return "could not be rebuilt",
            Self::Disturbed => ("needs another rebuild", "need another rebuild"),
            Self::Waiting => ("is still waiting", "are still waiting"),
            Self::Unknown => ("has an unknown outcome", "have an unknown outcome"),
            Self::Rebuilt => ("was rebuilt", "were rebuilt"),
        };
        if count == 1 { one } else { many }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code_after(change: fn(&mut StreamHistory)) -> Option<&'static str> {
        let mut history = StreamHistory {
            first_version: Some(1),
            projections: vec!["OrderSummary".to_owned()],
            ..StreamHistory::default()
        };
        change(&mut history);

        let objection = history.objection()?;
        assert_eq!(objection.flag, None);
        Some(objection.code.name())
    }

    #[test]
    fn a_whole_history_is_rebuilt() {
        assert_eq!(code_after(|_| {}), None);
        assert_eq!(code_after(|it| it.first_version = Some(0)), None);
        assert_eq!(code_after(|it| it.is_queued = true), None);
    }

    #[test]
    fn each_sign_of_a_loss_is_enough() {
        let incomplete = Some("history-incomplete");

        assert_eq!(code_after(|it| it.first_version = Some(2)), incomplete);
        assert_eq!(code_after(|it| it.has_lost_events = true), incomplete);
        assert_eq!(code_after(|it| it.lacks_body = true), incomplete);
    }

    #[test]
    fn a_deliberate_removal_is_named_instead_of_its_signs() {
        let reaped = |it: &mut StreamHistory| (it.is_ephemeral, it.lacks_body) = (true, true);
        let archived = |it: &mut StreamHistory| (it.is_archived, it.has_lost_events) = (true, true);

        assert_eq!(code_after(reaped), Some("stream-ephemeral"));
        assert_eq!(code_after(archived), Some("stream-archived"));
    }
}
