//! Chooses the steps that `dlq groups` suggests, and their order. `suggestions` gathers the facts,
//! and turns the steps into commands.

use crate::domain::judgement::ErrorCause;
use crate::domain::rerun::{ALLOW_UNKNOWN_ORDER, MAX_INCARNATIONS};

/// Why a replay is suggested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReplayReason {
    Transient,
    /// It is transient, and unlike others it no longer occurs.
    NotFailing,
    HasPassed,
    /// Nothing else can show whether an unknown error has passed.
    Trial,
}

impl ReplayReason {
    /// It has no number, because the checks of order may skip some of the dead letters.
    pub fn purpose(self, is_single: bool) -> &'static str {
        match self {
            Self::Transient if is_single => "replay the transient one",
            Self::Transient => "replay the transient ones",
            Self::NotFailing => "replay the transient ones that aren't failing",
            Self::HasPassed => "replay those whose error has passed",
            Self::Trial if is_single => "try it again",
            Self::Trial => "try a few first, then the rest",
        }
    }

    /// The overrides that a suggestion may have if no replay is safe.
    pub fn acceptable_flags(self) -> &'static [&'static str] {
        match self {
            // A message that has failed again has had its trial.
            Self::Trial => &[ALLOW_UNKNOWN_ORDER],
            _ => &[MAX_INCARNATIONS, ALLOW_UNKNOWN_ORDER],
        }
    }
}

/// A dead letter that waits for no earlier one of its stream.
#[derive(Clone, Copy, Debug)]
pub(super) enum Head {
    Ready,
    /// Its order is unknown, and a prompt would ask about that.
    NeedsAnswer,
    AtRisk,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct ReplaySituation {
    pub reason: ReplayReason,
    pub best_head: Option<Head>,
    /// Whether only some of the dead letters were previewed.
    pub is_sample: bool,
    /// Whether a replay would only repeat a question that someone has answered with no.
    pub was_declined: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReplayStep {
    Replay,
    AskAboutOrder,
    AcceptRisks,
    ExplainSkips,
    ListTypes,
}

pub(super) fn choose_replay(situation: ReplaySituation) -> ReplayStep {
    let is_transient = matches!(
        situation.reason,
        ReplayReason::Transient | ReplayReason::NotFailing
    );
    match situation.best_head {
        _ if situation.was_declined => ReplayStep::ListTypes,
        // The dead letters outside the sample may be ready.
        _ if situation.is_sample => ReplayStep::Replay,
        None => ReplayStep::ExplainSkips,
        Some(Head::AtRisk) => ReplayStep::AcceptRisks,
        Some(Head::NeedsAnswer) if is_transient => ReplayStep::AskAboutOrder,
        Some(Head::NeedsAnswer | Head::Ready) => ReplayStep::Replay,
    }
}

/// What the preview of a replay has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outlook {
    /// There is nothing to replay, or it couldn't be previewed.
    Nothing,
    /// None of the dead letters can be replayed in order.
    Exhausted,
    Promising,
}

/// The largest group that needs a decision and isn't only transient.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastingGroup {
    pub cause: ErrorCause,
    pub is_occurring: bool,
    pub reason: Option<ReplayReason>,
    pub outlook: Outlook,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Situation {
    pub transient: Outlook,
    pub lasting: Option<LastingGroup>,
    /// The number of groups that need a decision.
    pub undecided_count: usize,
    /// Whether one of those has a transient error that still occurs.
    pub is_outage: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepKind {
    /// Replay the transient failures, or find out why that isn't safe.
    Transient,
    /// The same for the lasting group.
    Lasting,
    /// Hold or give up the lasting group.
    Decide,
    HoldAll,
    Show,
}

/// Lists the steps, the recommended one first.
pub(super) fn choose_steps(situation: Situation) -> Vec<StepKind> {
    let lasting = situation.lasting.map_or(Outlook::Nothing, |it| it.outlook);
    let mut steps = rank_steps(situation).to_vec();
    steps.retain(|step| match step {
        StepKind::Transient => situation.transient != Outlook::Nothing,
        StepKind::Lasting => lasting != Outlook::Nothing,
        _ => true,
    });
    steps
}

fn rank_steps(situation: Situation) -> &'static [StepKind] {
    use StepKind::{Decide, HoldAll, Lasting, Show, Transient};

    let Situation {
        transient, lasting, ..
    } = situation;
    let is_promising = lasting.is_some_and(|it| it.outlook == Outlook::Promising);
    // Someone has to decide about these now, so an error that still occurs doesn't delay the hold.
    if transient == Outlook::Exhausted && !is_promising {
        return &[HoldAll, Transient, Show];
    }
    let Some(group) = lasting else {
        return &[Transient, Show];
    };

    // While an outage lasts, it is too early to say that its messages can't be replayed.
    let has_no_replay = transient == Outlook::Nothing && !is_promising;
    if has_no_replay && !situation.is_outage && situation.undecided_count > 1 {
        return &[HoldAll, Lasting, Show];
    }

    match (group.reason, group.cause) {
        (Some(ReplayReason::Trial), _) if has_no_replay && group.outlook == Outlook::Exhausted => {
            &[Show, Lasting, Decide]
        }
        // Nobody can decide about an unknown error without reading it.
        (Some(ReplayReason::Trial), _) => &[Transient, Show, Lasting],
        (Some(_), _) => &[Transient, Lasting, Show],
        (None, ErrorCause::Unknown) if group.is_occurring => &[Transient, Show],
        (None, ErrorCause::Unknown | ErrorCause::CheckFirst) => &[Transient, Show, Decide],
        (None, _) => &[Transient, Decide, Show],
    }
}

#[cfg(test)]
mod tests {
    use super::Outlook::{Exhausted, Nothing, Promising};
    use super::StepKind::{Decide, HoldAll, Lasting, Show, Transient};
    use super::*;

    fn group(cause: ErrorCause) -> LastingGroup {
        LastingGroup {
            cause,
            is_occurring: false,
            reason: None,
            outlook: Nothing,
        }
    }

    #[test]
    fn a_safe_replay_comes_first_and_a_hold_once_there_is_none() {
        let bug = Some(group(ErrorCause::NeedsAFix));
        let payment = Some(group(ErrorCause::CheckFirst));
        let unknown = group(ErrorCause::Unknown);
        let failing = Some(LastingGroup {
            is_occurring: true,
            ..unknown
        });
        let replayed = |reason, outlook| {
            Some(LastingGroup {
                reason: Some(reason),
                outlook,
                ..unknown
            })
        };
        let fixed = replayed(ReplayReason::HasPassed, Promising);
        let trial = |outlook| replayed(ReplayReason::Trial, outlook);

        for (transient, lasting, undecided_count, expected) in [
            (Nothing, None, 0, &[Show][..]),
            (Promising, None, 1, &[Transient, Show]),
            (Exhausted, None, 1, &[HoldAll, Transient, Show]),
            (Promising, bug, 2, &[Transient, Decide, Show]),
            (Exhausted, bug, 2, &[HoldAll, Transient, Show]),
            (Nothing, bug, 1, &[Decide, Show]),
            (Nothing, bug, 2, &[HoldAll, Show]),
            (Nothing, payment, 1, &[Show, Decide]),
            (Nothing, failing, 1, &[Show]),
            (Nothing, fixed, 2, &[Lasting, Show]),
            (Exhausted, fixed, 2, &[Transient, Lasting, Show]),
            (Nothing, trial(Promising), 1, &[Show, Lasting]),
            (Nothing, trial(Exhausted), 1, &[Show, Lasting, Decide]),
            (Nothing, trial(Exhausted), 2, &[HoldAll, Lasting, Show]),
        ] {
            let situation = Situation {
                transient,
                lasting,
                undecided_count,
                is_outage: false,
            };
            assert_eq!(choose_steps(situation), expected, "{situation:?}");
        }
    }

    #[test]
    fn a_plain_replay_is_suggested_only_if_some_stream_may_start() {
        use ReplayStep::{AcceptRisks, AskAboutOrder, ExplainSkips, ListTypes, Replay};
        let transient = ReplayReason::Transient;
        let trial = ReplayReason::Trial;
        let doubtful = Some(Head::NeedsAnswer);

        for (reason, best_head, expected) in [
            (transient, Some(Head::Ready), Replay),
            (transient, doubtful, AskAboutOrder),
            (trial, doubtful, Replay),
            (trial, Some(Head::AtRisk), AcceptRisks),
            (transient, None, ExplainSkips),
        ] {
            let mut situation = ReplaySituation {
                reason,
                best_head,
                is_sample: false,
                was_declined: false,
            };
            assert_eq!(choose_replay(situation), expected, "{situation:?}");
            situation.is_sample = true;
            assert_eq!(choose_replay(situation), Replay);
            situation.was_declined = true;
            assert_eq!(choose_replay(situation), ListTypes);
        }
    }

    #[test]
    fn an_ongoing_outage_delays_the_hold_unless_a_replay_is_exhausted() {
        let situation = Situation {
            transient: Nothing,
            lasting: Some(group(ErrorCause::NeedsAFix)),
            undecided_count: 2,
            is_outage: true,
        };
        assert_eq!(choose_steps(situation), [Decide, Show]);

        let exhausted = Situation {
            transient: Exhausted,
            ..situation
        };
        assert_eq!(choose_steps(exhausted), [HoldAll, Transient, Show]);
    }
}
