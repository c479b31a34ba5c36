//! Says what the causes of the errors mean for a change that runs messages again.

use crate::base::sentences::list_in_prose;
use crate::changes::engine::preview::Preview;
use crate::domain::change::ChangeAction;
use crate::domain::error_activity::ActivitySummary;
use crate::domain::error_text::is_lasting_rejection;
use crate::domain::judgement::ErrorCause;
use crate::domain::rejection::RETRY_ADVICE;

#[derive(Default)]
pub(super) struct CauseSummary {
    counts: Vec<(ErrorCause, i64)>,
    /// The number of items that would be changed.
    total: u64,
    is_estimated: bool,
    /// Whether the change runs so many at once that it should try a few first.
    lacks_canary: bool,
    has_rejected_publish: bool,
    /// Whether each item has its own warning about its error.
    is_warned_about: bool,
    pub evidence: Option<ActivitySummary>,
}

impl CauseSummary {
    pub fn of(preview: &Preview, action: ChangeAction) -> Self {
        let description = &preview.description;
        let has_rejected_publish = description.has_error(is_lasting_rejection);
        let has_other_error = description.has_error(|error| !is_lasting_rejection(error));
        let runs_work_rows = matches!(action, ChangeAction::Retry | ChangeAction::Unpark);

        Self {
            counts: preview.description.cause_counts(),
            is_estimated: preview.is_estimated(),
            lacks_canary: preview.canary_size == 0 && preview.member_count > 1,
            has_rejected_publish,
            is_warned_about: runs_work_rows && has_rejected_publish && !has_other_error,
            evidence: preview.description.evidence,
            total: if preview.is_estimated() {
                preview.description.cause_total()
            } else {
                preview.ready_if_confirmed()
            },
        }
    }

    /// The sentence for a change in which every error is transient.
    pub fn reassurance(&self) -> Option<&'static str> {
        match self.counts[..] {
            [(ErrorCause::Transient, 1)] if self.total == 1 => Some("Its error is transient."),
            [(ErrorCause::Transient, count)] if count.unsigned_abs() == self.total => {
                Some("Their errors are transient.")
            }
            _ => None,
        }
    }

    /// The warning about the errors that are not transient and haven't passed, if there are any.
    pub fn warning(&self) -> Option<String> {
        let activity = self.evidence.map(|it| it.activity).unwrap_or_default();
        let needs_trial = self.lacks_canary && !activity.calls_for_waiting();
        let lasting: Vec<(i64, CauseWording)> = self
            .counts
            .iter()
            .filter(|(cause, _)| !activity.favors_replay(*cause))
            .filter_map(|&(cause, count)| Some((count, CauseWording::of(cause, needs_trial)?)))
            .collect();

        match lasting[..] {
            [] => None,
            _ if self.is_warned_about => None,
            [(count, wording)] => {
                let is_all = count.unsigned_abs() == self.total && !self.is_estimated;
                let subject = match (count, is_all) {
                    (1, true) => "It".to_owned(),
                    (_, true) => "They".to_owned(),
                    (_, false) => format!("{count} of them"),
                };
                let predicate = wording.predicate(count);
                Some(match wording.advice {
                    _ if self.has_rejected_publish => {
                        format!("{subject} {predicate}. {RETRY_ADVICE}")
                    }
                    Some(advice) => format!("{subject} {predicate}. {advice}"),
                    None => format!("{subject} will fail again unless a fix has been deployed."),
                })
            }
            _ => {
                let total: i64 = lasting.iter().map(|(count, _)| count).sum();
                let parts: Vec<String> = lasting
                    .iter()
                    .map(|(count, wording)| format!("{count} {}", wording.predicate(*count)))
                    .collect();
                Some(format!(
                    "{total} of them are not transient. {}.",
                    list_in_prose(&parts)
                ))
            }
        }
    }
}

/// What a preview says about messages whose error is not transient.
#[derive(Clone, Copy)]
struct CauseWording {
    singular: &'static str,
    plural: &'static str,
    /// `None` if only a fix helps, which may have been deployed already.
    advice: Option<&'static str>,
}

impl CauseWording {
    fn of(cause: ErrorCause, needs_trial: bool) -> Option<Self> {
        Some(match cause {
            ErrorCause::Transient => return None,
            ErrorCause::NeedsAFix => Self {
                singular: "needs a fix",
                plural: "need a fix",
                advice: None,
            },
            ErrorCause::Rejected => Self {
                singular: "was rejected",
                plural: "were rejected",
                advice: Some("A retry will probably fail too."),
            },
            ErrorCause::CheckFirst => Self {
                singular: "may have taken effect",
                plural: "may have taken effect",
                advice: Some("Check the other system first."),
            },
            ErrorCause::Unknown => Self {
                singular: "has an unknown cause",
                plural: "have an unknown cause",
                advice: Some(if needs_trial {
                    "Read the error, and try a few first with `--canary 5`."
                } else {
                    "Read the error first."
                }),
            },
        })
    }

    fn predicate(self, count: i64) -> &'static str {
        if count == 1 {
            self.singular
        } else {
            self.plural
        }
    }
}
