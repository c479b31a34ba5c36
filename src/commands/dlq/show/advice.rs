//! The one piece of advice about a dead letter that is left to an operator.

use super::DeadLetterDetails;
use crate::changes::verbs::replay::ReplayPreview;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::judgement::ErrorCause;
use crate::domain::postponement::Postponer;
use crate::domain::rerun::{ALLOW_UNKNOWN_ORDER, LikelyLoss, MAX_INCARNATIONS};
use crate::domain::saga::closed::INCLUDE_CLOSED_SAGAS;

pub(super) struct ReplayAdvice {
    pub sentence: String,
    /// Why a replay would skip the dead letter, unless the sentence says so.
    pub obstacle: Option<String>,
}

impl ReplayAdvice {
    pub fn if_left_to_operator(details: &DeadLetterDetails) -> Option<Self> {
        let status = details.status;
        let is_open = status == DeadLetterStatus::NeedsDecision || status.is_postponed();
        (is_open && !details.is_back_in_queue()).then(|| Self::new(details))
    }

    fn new(details: &DeadLetterDetails) -> Self {
        let replay = details.replay.as_ref();
        let only = |sentence: &str| Self {
            sentence: sentence.to_owned(),
            obstacle: None,
        };
        let with_obstacle = |sentence: &str| Self {
            obstacle: describe_obstacle(details),
            ..only(sentence)
        };
        let runs_once = details.incarnation.at_most_once_schedule.is_some();

        match (replay, details.cause) {
            (Some(replay), _) if replay.flags.is_none() => {
                only(&format!("It can't be replayed. {}", replay.explanation))
            }
            (Some(replay), _) if replay.has_probably_run => {
                with_obstacle("Don't replay it, because it has probably run.")
            }
            _ if is_held_by_compensation(details) => only(
                "Don't replay it, because its saga was compensated instead. It could repeat a \
                 refund, or redo a step that was undone.",
            ),
            (_, Some(ErrorCause::NeedsAFix)) if !details.favors_replay() && !runs_once => {
                with_obstacle("Don't replay it yet, because its error needs a fix.")
            }
            (Some(replay), _) if needs_flag(replay, INCLUDE_CLOSED_SAGAS) => with_obstacle(
                "Check its saga first. A replay could repeat a refund, or \
                 redo a step that was undone.",
            ),
            _ if runs_once => {
                with_obstacle("Check first whether it took effect, because it must run only once.")
            }
            (
                Some(ReplayPreview {
                    likely_loss: Some(loss),
                    ..
                }),
                _,
            ) if details.favors_replay() => with_obstacle(match loss {
                LikelyLoss::Receptors => "Restart the service before you replay it.",
                LikelyLoss::Publish(_) => "Don't replay it yet.",
            }),
            (None, _) if details.favors_replay() => only("A replay could not be checked."),
            (Some(replay), _) if details.favors_replay() => {
                match advise_on_replay(replay, details.status) {
                    Some(sentence)
                        if replay.follows_dead_letter || needs_flag(replay, MAX_INCARNATIONS) =>
                    {
                        with_obstacle(sentence)
                    }
                    Some(sentence) => only(sentence),
                    None => {
                        with_obstacle("Another attempt may succeed, but a replay would skip it.")
                    }
                }
            }
            (_, Some(ErrorCause::CheckFirst)) => {
                with_obstacle("Check first whether it took effect.")
            }
            (_, Some(ErrorCause::Rejected)) => {
                with_obstacle("Don't replay it, because its request was rejected.")
            }
            _ if details.activity().calls_for_waiting() => with_obstacle(
                "Don't replay it yet. Other messages have just failed with the same error.",
            ),
            _ => {
                with_obstacle("Read its error before you replay it, because the cause is unknown.")
            }
        }
    }
}

fn needs_flag(replay: &ReplayPreview, flag: &str) -> bool {
    replay.flags.as_ref().is_some_and(|it| it.contains(flag))
}

pub(super) fn is_held_by_compensation(details: &DeadLetterDetails) -> bool {
    let hold = details.incarnation.postponement.as_ref();
    hold.is_some_and(|hold| hold.kind.postponer() == Postponer::Repair)
}

/// Says why a replay would skip the dead letter.
///
/// It names no override, because that would read as advice. Only the suggested commands and the
/// refusal of a replay have flags.
pub(super) fn describe_obstacle(details: &DeadLetterDetails) -> Option<String> {
    let replay = details.replay.as_ref()?;
    (!replay.is_replayable).then(|| replay.explanation.clone())
}

/// Returns `None` if a replay needs an override that has a risk.
fn advise_on_replay(replay: &ReplayPreview, status: DeadLetterStatus) -> Option<&'static str> {
    let in_bulk = replay.flags_in_bulk.as_ref()?;
    let is_order_unknown = in_bulk.contains(ALLOW_UNKNOWN_ORDER);
    let mut flags = in_bulk.iter();
    if !flags.all(|flag| [ALLOW_UNKNOWN_ORDER, MAX_INCARNATIONS].contains(&flag.name)) {
        return None;
    }

    let is_held = status == DeadLetterStatus::OnHold;
    Some(if is_held && is_order_unknown {
        "Replay it when the hold is no longer needed. It may run after newer messages."
    } else if status.is_postponed() && is_order_unknown {
        "Replay it when you are ready. It may run after newer messages."
    } else if is_held {
        "Replay it when the hold is no longer needed."
    } else if status == DeadLetterStatus::Promoted {
        "Check why it was promoted before you replay it."
    } else if replay.follows_dead_letter {
        // The preview doesn't know whether those can be replayed.
        "Look at the earlier dead letters of its stream before you replay it."
    } else if is_order_unknown {
        "You can replay it, unless its receiver depends on order."
    } else if !in_bulk.is_empty() {
        "You can replay it once the error has passed, although it has failed repeatedly."
    } else {
        "You can replay it."
    })
}
