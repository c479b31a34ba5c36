//! What to do about a dead letter, or about several that are alike.
//!
//! [`advise`] alone decides that. A screen turns its actions into commands for its own selection,
//! and `watch` turns them into keys.

use super::dead_letter_status::DeadLetterStatus;
use super::error_activity::ErrorActivity;
use super::error_text::{SEARCH_PATH_ADVICE, is_lasting_rejection, is_rewind_without_search_path};
use super::judgement::ErrorCause;
use super::objection::{Objection, ObjectionCode};
use super::rebuild::BEHIND_CURSORS;

#[derive(Clone, Copy, Debug)]
pub struct LetterSituation {
    pub status: DeadLetterStatus,
    pub cause: ErrorCause,
    pub activity: ErrorActivity,
    /// `None` if there is none, or if nobody has looked. The replay has its own guards.
    pub hazard: Option<Hazard>,
}

/// What stands in the way of a replay, whatever the error. The most decisive comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub enum Hazard {
    /// The service has requeued the message, but will never close the dead letter.
    Detached,
    BackInQueue,
    HasProbablyRun,
    SagaCompensated,
    SagaClosed,
    /// A projection's rewind can't find the service's tables, so its stream is frozen.
    RewindFails,
    /// The projection has applied newer events.
    BehindCursor,
    /// No flag would allow a replay.
    Impossible,
    RunsOnlyOnce,
    PublishesRejected,
    ReceptorsSkipped,
    /// A replay needs a flag, or has to include earlier dead letters.
    Refused,
    OrderUnknown,
    /// The service's own retry would damage the message, which a replay avoids.
    DamagedByRetry,
}

impl Hazard {
    /// Chooses the most decisive of a dead letter's hazards.
    pub fn choose(status: DeadLetterStatus, hazards: impl Iterator<Item = Self>) -> Option<Self> {
        let is_retried = status == DeadLetterStatus::WillBeRetried;
        hazards.min_by_key(|hazard| (is_retried && !hazard.concerns_retry(), *hazard))
    }

    /// The hazard of several dead letters, from that of each. There is none if any can be replayed.
    /// Otherwise it is the least decisive, because the advice has to suit all of them.
    pub fn of_all(hazards: impl Iterator<Item = Option<Self>>) -> Option<Self> {
        let hazards: Option<Vec<Self>> = hazards.collect();
        hazards?.into_iter().max()
    }

    /// Whether it also matters if the service retries the message by itself.
    fn concerns_retry(self) -> bool {
        matches!(
            self,
            Self::Detached
                | Self::BackInQueue
                | Self::HasProbablyRun
                | Self::RewindFails
                | Self::PublishesRejected
                | Self::ReceptorsSkipped
                | Self::DamagedByRetry
        )
    }

    /// The hazard that an error's text shows, without a preview.
    pub fn of_error(error: &str) -> Option<Self> {
        if is_rewind_without_search_path(error) {
            return Some(Self::RewindFails);
        }
        is_lasting_rejection(error).then_some(Self::PublishesRejected)
    }

    /// The hazard behind an objection to a replay.
    pub fn of_objection(objection: &Objection) -> Self {
        match objection.code {
            ObjectionCode::AlreadyBack => Self::BackInQueue,
            ObjectionCode::RanSince | ObjectionCode::AlreadyHandled => Self::HasProbablyRun,
            ObjectionCode::SagaClosed | ObjectionCode::SagaUnknown => Self::SagaClosed,
            ObjectionCode::OutOfOrder if objection.about_many == BEHIND_CURSORS => {
                Self::BehindCursor
            }
            ObjectionCode::AtMostOnce => Self::RunsOnlyOnce,
            ObjectionCode::PublishesRejected => Self::PublishesRejected,
            ObjectionCode::ReceptorsSkipped => Self::ReceptorsSkipped,
            ObjectionCode::OrderUnknown => Self::OrderUnknown,
            _ if objection.flag.is_none() && objection.lapses_with.is_none() => Self::Impossible,
            _ => Self::Refused,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LetterAction {
    Replay,
    /// Replay a few, because nothing else can show whether the error has passed.
    Try,
    /// See what a replay needs.
    Preview,
    /// Find out whether the receivers accept a late message, and then replay it.
    DecideOnOrder,
    /// Have the projection apply the whole stream again.
    Rebuild,
    Hold {
        until: &'static str,
    },
    GiveUp {
        condition: &'static str,
    },
    /// Read the error and the message.
    Inspect,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LetterAdvice {
    /// It suits any number of dead letters.
    pub sentence: &'static str,
    /// The recommended one comes first.
    pub actions: Vec<LetterAction>,
}

impl LetterAdvice {
    pub fn recommends_replay(&self) -> bool {
        self.actions.first() == Some(&LetterAction::Replay)
    }

    pub fn has_trial(&self) -> bool {
        self.actions.contains(&LetterAction::Try)
    }

    pub fn allows_hold(&self) -> bool {
        self.actions.iter().any(|action| action.is_hold())
    }
}

impl LetterAction {
    pub fn is_hold(self) -> bool {
        matches!(self, Self::Hold { .. })
    }
}

/// Returns `None` if nobody has to act.
pub fn advise(situation: LetterSituation) -> Option<LetterAdvice> {
    let LetterSituation { status, hazard, .. } = situation;
    let needs_person = match hazard {
        Some(Hazard::Detached) => true,
        Some(Hazard::BackInQueue) => false,
        _ if status == DeadLetterStatus::WillBeRetried => {
            hazard.is_some_and(Hazard::concerns_retry)
        }
        _ => !status.is_closed(),
    };
    if !needs_person {
        return None;
    }

    let mut advice = advise_on_hazard(situation).unwrap_or_else(|| advise_on_error(situation));
    // People follow the first suggestion without reading on, which must not overrule a colleague.
    if status.is_postponed() && hazard != Some(Hazard::Detached) {
        if advice.recommends_replay() {
            advice.sentence = match status {
                DeadLetterStatus::OnHold => "Replay once the hold is no longer needed.",
                _ => "Check the reason for the promotion before a replay.",
            };
        }
        let actions = &mut advice.actions;
        actions.retain(|action| !action.is_hold() && *action != LetterAction::Inspect);
        actions.insert(0, LetterAction::Inspect);
    }
    Some(advice)
}

const HOLD_FOR_NOW: LetterAction = hold("you know more");

const fn hold(until: &'static str) -> LetterAction {
    LetterAction::Hold { until }
}

const fn give_up(condition: &'static str) -> LetterAction {
    LetterAction::GiveUp { condition }
}

/// Returns `None` if there is no hazard, or if the error matters more.
fn advise_on_hazard(situation: LetterSituation) -> Option<LetterAdvice> {
    use LetterAction::{DecideOnOrder, Inspect, Preview, Rebuild};

    let cause = situation.cause;
    let may_succeed = situation.activity.favors_replay(cause);
    let is_next_to_run = may_succeed || situation.status == DeadLetterStatus::WillBeRetried;

    let (sentence, actions) = match situation.hazard? {
        Hazard::Detached | Hazard::HasProbablyRun => (
            "Don't replay, because that would probably be a second run.",
            vec![give_up("it must not run again")],
        ),
        Hazard::SagaCompensated => (
            "Don't replay, because the saga was compensated instead. That could repeat a refund, \
             or redo a step that was undone.",
            vec![Inspect, give_up("the compensation succeeded")],
        ),
        Hazard::SagaClosed if may_succeed || cause != ErrorCause::NeedsAFix => (
            "Check the saga first. A replay could repeat a refund, or redo a step that was undone.",
            vec![Inspect, Preview, HOLD_FOR_NOW],
        ),
        Hazard::RewindFails => (SEARCH_PATH_ADVICE, vec![Rebuild, Inspect]),
        Hazard::BehindCursor if may_succeed => (
            "The projection has moved on, so rebuild the stream instead of replaying.",
            vec![Rebuild, Inspect],
        ),
        Hazard::BehindCursor => (
            "The projection has moved on, so rebuild the stream once the error is fixed.",
            vec![Rebuild, Inspect],
        ),
        Hazard::Impossible => ("A replay isn't possible.", vec![Inspect, HOLD_FOR_NOW]),
        Hazard::RunsOnlyOnce => (
            "Check first whether the step took effect, because it must run only once.",
            vec![Inspect, HOLD_FOR_NOW],
        ),
        Hazard::PublishesRejected => (
            "Don't replay yet, because messages can be lost until the broker is fixed.",
            vec![hold("the broker is fixed"), Inspect],
        ),
        Hazard::ReceptorsSkipped if is_next_to_run => (
            "Restart the service before a replay.",
            vec![hold("a restart"), Inspect],
        ),
        Hazard::Refused if may_succeed => (
            "Another attempt may succeed, but a plain replay would be refused.",
            vec![Preview, HOLD_FOR_NOW],
        ),
        Hazard::OrderUnknown if may_succeed => (
            "A person must decide, because newer messages of the same stream may have run.",
            vec![HOLD_FOR_NOW, DecideOnOrder],
        ),
        _ => return None,
    };
    Some(LetterAdvice { sentence, actions })
}

fn advise_on_error(situation: LetterSituation) -> LetterAdvice {
    use LetterAction::{Inspect, Preview, Replay, Try};

    let activity = situation.activity;
    let may_succeed = activity.favors_replay(situation.cause);
    let trial = match situation.hazard {
        None | Some(Hazard::OrderUnknown | Hazard::DamagedByRetry) => Try,
        Some(_) => Preview,
    };

    let (sentence, actions) = match situation.cause {
        _ if may_succeed && activity.has_passed() => (
            "The error has passed, so a replay should succeed.",
            vec![Replay, HOLD_FOR_NOW],
        ),
        _ if may_succeed => (
            "The error looks transient, so a replay may succeed.",
            vec![Replay, HOLD_FOR_NOW],
        ),
        ErrorCause::NeedsAFix => (
            "Don't replay yet, because the error needs a fix.",
            vec![hold("the fix"), Inspect],
        ),
        ErrorCause::CheckFirst => (
            "Check first whether the step took effect.",
            vec![Inspect, HOLD_FOR_NOW],
        ),
        ErrorCause::Rejected => (
            "Don't replay, because the request was rejected.",
            vec![Inspect, give_up("the rejection is final"), HOLD_FOR_NOW],
        ),
        _ if activity.calls_for_waiting() => (
            "Don't replay yet, because other messages have just failed with the same error.",
            vec![Inspect],
        ),
        _ => (
            "Read the error before a replay, because the cause is unknown.",
            vec![Inspect, trial, HOLD_FOR_NOW],
        ),
    };
    LetterAdvice { sentence, actions }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;
    use strum::VariantArray;

    use super::DeadLetterStatus::{GivenUp, NeedsDecision, OnHold, Promoted, WillBeRetried};
    use super::ErrorCause::{CheckFirst, NeedsAFix, Rejected, Transient, Unknown};
    use super::*;

    const QUIET: ErrorActivity = ErrorActivity::Unknown { quiet_for: None };
    const OCCURRING: ErrorActivity = ErrorActivity::OCCURRING;
    const PASSED: ErrorActivity = ErrorActivity::PASSED;

    fn list_actions(situation: LetterSituation) -> String {
        let actions = advise(situation).map(|advice| advice.actions);
        let names = actions.into_iter().flatten().map(|action| match action {
            LetterAction::Replay => "replay",
            LetterAction::Try => "try",
            LetterAction::Preview => "preview",
            LetterAction::DecideOnOrder => "decide",
            LetterAction::Rebuild => "rebuild",
            LetterAction::Hold { .. } => "hold",
            LetterAction::GiveUp { .. } => "give-up",
            LetterAction::Inspect => "inspect",
        });
        Vec::from_iter(names).join(" ")
    }

    #[test]
    fn without_a_hazard_the_error_decides() {
        for (status, cause, activity, expected) in [
            (NeedsDecision, Transient, QUIET, "replay hold"),
            (NeedsDecision, Transient, OCCURRING, "inspect"),
            (NeedsDecision, NeedsAFix, QUIET, "hold inspect"),
            (NeedsDecision, NeedsAFix, OCCURRING, "hold inspect"),
            (NeedsDecision, NeedsAFix, PASSED, "replay hold"),
            (NeedsDecision, Unknown, QUIET, "inspect try hold"),
            (NeedsDecision, Unknown, OCCURRING, "inspect"),
            (NeedsDecision, Unknown, PASSED, "replay hold"),
            (NeedsDecision, CheckFirst, PASSED, "inspect hold"),
            (NeedsDecision, Rejected, PASSED, "inspect give-up hold"),
            (WillBeRetried, Transient, QUIET, ""),
            (OnHold, Transient, QUIET, "inspect replay"),
            (OnHold, NeedsAFix, QUIET, "inspect"),
            (Promoted, Rejected, QUIET, "inspect give-up"),
            (GivenUp, Transient, PASSED, ""),
        ] {
            let situation = LetterSituation {
                status,
                cause,
                activity,
                hazard: None,
            };
            assert_eq!(list_actions(situation), expected, "{situation:?}");
        }
    }

    #[test]
    fn a_hazard_counts_where_it_could_do_harm() {
        use Hazard::*;

        for (status, cause, hazard, expected) in [
            (NeedsDecision, Transient, BackInQueue, ""),
            (NeedsDecision, NeedsAFix, HasProbablyRun, "give-up"),
            (WillBeRetried, Transient, HasProbablyRun, "give-up"),
            (OnHold, Transient, HasProbablyRun, "inspect give-up"),
            (OnHold, Transient, Detached, "give-up"),
            (OnHold, Transient, SagaCompensated, "inspect give-up"),
            // It may be a refund that is still owed.
            (NeedsDecision, Transient, SagaClosed, "inspect preview hold"),
            (NeedsDecision, NeedsAFix, SagaClosed, "hold inspect"),
            (NeedsDecision, NeedsAFix, BehindCursor, "rebuild inspect"),
            (OnHold, Transient, BehindCursor, "inspect rebuild"),
            (WillBeRetried, NeedsAFix, RewindFails, "rebuild inspect"),
            (NeedsDecision, Transient, Refused, "preview hold"),
            (NeedsDecision, Unknown, Refused, "inspect preview hold"),
            // Another service may be able to replay it.
            (NeedsDecision, Rejected, Impossible, "inspect hold"),
            (NeedsDecision, Transient, RunsOnlyOnce, "inspect hold"),
            (WillBeRetried, Unknown, PublishesRejected, "hold inspect"),
            (WillBeRetried, Unknown, ReceptorsSkipped, "hold inspect"),
            (NeedsDecision, CheckFirst, ReceptorsSkipped, "inspect hold"),
            (NeedsDecision, Transient, OrderUnknown, "hold decide"),
            (NeedsDecision, NeedsAFix, OrderUnknown, "hold inspect"),
            (WillBeRetried, Transient, OrderUnknown, ""),
            (NeedsDecision, NeedsAFix, Refused, "hold inspect"),
            (WillBeRetried, Transient, DamagedByRetry, "replay hold"),
        ] {
            let situation = LetterSituation {
                status,
                cause,
                activity: QUIET,
                hazard: Some(hazard),
            };
            assert_eq!(list_actions(situation), expected, "{situation:?}");
        }
    }

    #[test]
    fn no_advice_offers_a_replay_that_its_sentence_warns_against() {
        let hazards = Hazard::VARIANTS.iter().copied().map(Some).chain([None]);
        for hazard in hazards {
            for &status in DeadLetterStatus::VARIANTS {
                for &cause in ErrorCause::value_variants() {
                    for activity in [QUIET, OCCURRING, PASSED] {
                        check_consistency(LetterSituation {
                            status,
                            cause,
                            activity,
                            hazard,
                        });
                    }
                }
            }
        }
    }

    fn check_consistency(situation: LetterSituation) {
        let Some(advice) = advise(situation) else {
            return;
        };
        let actions = list_actions(situation);
        let runs = ["replay", "try", "decide"].map(|name| actions.contains(name));

        if advice.sentence.starts_with("Don't") || situation.activity.calls_for_waiting() {
            assert_eq!(runs, [false; 3], "{situation:?}");
        }
        if situation.status.is_postponed() {
            assert!(!advice.recommends_replay(), "{situation:?}");
        }
    }

    #[test]
    fn several_dead_letters_have_a_hazard_only_if_each_has_one() {
        let has_run = Some(Hazard::HasProbablyRun);
        let refused = Some(Hazard::Refused);

        assert_eq!(Hazard::of_all([has_run, None].into_iter()), None);
        // Giving up all of them would lose the one that hasn't run.
        assert_eq!(Hazard::of_all([has_run, refused].into_iter()), refused);
    }

    #[test]
    fn the_most_decisive_objection_is_the_hazard() {
        let late = Objection::unless("--flag", ObjectionCode::OrderUnknown, "Late.");
        let repeated = Objection::unless("--flag", ObjectionCode::DiedAgain, "Repeated.");
        let lossy = Objection::unless("--flag", ObjectionCode::PublishesRejected, "Lossy.");
        let handed = Objection::new(ObjectionCode::AlreadyHandedOver, "Handed over.");
        let choose = |status, objections: [&Objection; 2]| {
            Hazard::choose(status, objections.into_iter().map(Hazard::of_objection)).unwrap()
        };

        assert_eq!(choose(NeedsDecision, [&late, &repeated]), Hazard::Refused);
        assert_eq!(choose(NeedsDecision, [&lossy, &handed]), Hazard::Impossible);
        // That whizbang can't replay it doesn't keep the service from losing it.
        assert_eq!(
            choose(WillBeRetried, [&lossy, &handed]),
            Hazard::PublishesRejected
        );
    }
}
