//! Guards against running messages of sagas that have ended or were compensated, whose effects are
//! no longer expected.

use uuid::Uuid;

use super::SagaStatus;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::rerun::MessageSource;

/// The flag for messages of sagas that are closed, or may be.
pub const INCLUDE_CLOSED_SAGAS: &str = "--include-closed-sagas";

/// What is needed to find the sagas of a message.
#[derive(Clone, Copy, Debug)]
pub struct MessageIdentity<'a> {
    pub source: MessageSource<'a>,
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
}

/// A compensation that whizbang has made, may have made or is about to make. It is on record, so
/// every operator sees it, whatever their configuration.
#[derive(Clone, Debug)]
pub struct RecordedCompensation {
    /// The kind of saga.
    pub saga: String,
    pub saga_id: String,
    /// The messages that the saga had at the time.
    pub message_ids: Vec<Uuid>,
    pub is_confirmed: bool,
    pub may_have_effect: bool,
    pub started_at: Instant,
    pub actor: String,
}

impl RecordedCompensation {
    /// Whether a message belongs to the compensated saga. `configured` are the sagas that this
    /// operator's configuration gives it.
    pub fn covers(&self, message: &MessageIdentity<'_>, configured: &[MessageSaga]) -> bool {
        let is_its_stream = |stream: Uuid| stream.to_string() == self.saga_id;
        self.message_ids.contains(&message.message_id)
            || message.stream_id.is_some_and(is_its_stream)
            || configured.iter().any(|saga| self.is_of(saga))
    }

    fn is_of(&self, saga: &MessageSaga) -> bool {
        saga.saga == self.saga && saga.saga_id == self.saga_id
    }

    /// With `needs_id`, no flag overrides it.
    fn objection(&self, needs_id: bool) -> Objection {
        let Self {
            saga,
            saga_id,
            actor,
            ..
        } = self;
        let time = self.started_at.date_and_time();
        let event = if self.is_confirmed {
            format!("Its saga ({saga} {saga_id}) was compensated by {actor} at {time}.")
        } else if self.may_have_effect {
            format!("Its saga ({saga} {saga_id}) may have been compensated by {actor} at {time}.")
        } else {
            format!("Its saga ({saga} {saga_id}) is being compensated by {actor}.")
        };

        let risk = "Running it could repeat a refund, or redo a step that was undone.";
        let mut message = Sentences::from_iter([event.as_str(), risk]);
        if needs_id {
            message.push(format!(
                "To run it anyway, give its id and {INCLUDE_CLOSED_SAGAS}."
            ));
            return Objection::new(ObjectionCode::SagaClosed, message).with_plural(
                "Their sagas were compensated, so they run only by id, and with \
                 --include-closed-sagas.",
            );
        }

        Objection::unless(INCLUDE_CLOSED_SAGAS, ObjectionCode::SagaClosed, message).with_plural(
            "Running them could repeat refunds, because a compensation of their sagas is on record.",
        )
    }
}

/// A saga that a message belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageSaga {
    /// The kind of saga.
    pub saga: String,
    pub saga_id: String,
    /// The saga's status, or the reason why it could not be read.
    pub status: Result<SagaStatus, String>,
}

/// The sagas of one message.
#[derive(Clone, Debug, Default)]
pub struct MessageSagas {
    /// The configured ones, and any of the library's that has ended.
    pub configured: Vec<MessageSaga>,
    pub compensation: Option<RecordedCompensation>,
    /// Warnings about the library's sagas that are stalled or can't be read.
    pub warnings: Vec<Warning>,
}

impl MessageSagas {
    /// Adds the sagas' objections and warnings to the message's item in a plan.
    pub fn add_to<F>(&self, item: &mut PlannedItem<F>, is_selected_by_filter: bool) {
        self.add_compensation_to(item, is_selected_by_filter);

        let compensation = self.compensation.as_ref();
        let configured = self.configured.iter();
        let others = configured.filter(|saga| !compensation.is_some_and(|made| made.is_of(saga)));
        item.objections
            .extend(others.filter_map(MessageSaga::objection));
        item.warnings.extend(self.warnings.iter().cloned());
    }

    /// Adds only the objection of a recorded compensation.
    ///
    /// People give the flag for harmless messages, such as a receipt. So a filter never lets a
    /// message run whose place a compensation has taken.
    pub fn add_compensation_to<F>(&self, item: &mut PlannedItem<F>, is_selected_by_filter: bool) {
        if let Some(compensation) = &self.compensation {
            let message_id = item.target.as_ref().map(|target| target.message_id);
            let is_replaced = message_id.is_some_and(|id| compensation.message_ids.contains(&id));
            item.objections
                .push(compensation.objection(is_selected_by_filter && is_replaced));
        }
    }
}

/// A decision that keeps a message from running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageStop {
    Hold,
    GiveUp,
}

impl MessageSaga {
    /// Says what stopping one of its messages means for the saga. `is_repaired_by_job` is whether
    /// `reconcile --apply` may compensate it.
    pub fn warn_about_stop(&self, stop: MessageStop, is_repaired_by_job: bool) -> Option<Warning> {
        let saga = format!("{} {}", self.saga, self.saga_id);
        match self.status {
            Ok(SagaStatus::Running) => {}
            Ok(SagaStatus::Compensating | SagaStatus::CompensationFailed) => {
                return Some(Warning::new(
                    format!(
                        "It may be the refund of its saga ({saga}). That customer isn't paid \
                         until it runs."
                    ),
                    "They may be refunds. Those customers aren't paid until they run.",
                ));
            }
            _ => return None,
        }

        Some(match stop {
            MessageStop::Hold => Warning::new(
                format!("Its saga ({saga}) will wait for it, and won't be refunded automatically."),
                "Their sagas will wait for them, and won't be refunded automatically.",
            ),
            MessageStop::GiveUp if is_repaired_by_job => Warning::new(
                format!("`reconcile --apply` may then cancel and refund its saga ({saga})."),
                "`reconcile --apply` may then cancel and refund their sagas.",
            ),
            MessageStop::GiveUp => Warning::new(
                format!("Its saga ({saga}) may be stuck until someone repairs it."),
                "Their sagas may be stuck until someone repairs them.",
            ),
        })
    }

    /// The objection, if any, to running a message of this saga again.
    pub fn objection(&self) -> Option<Objection> {
        let saga = format!("{} {}", self.saga, self.saga_id);
        let closed = |status: &str| {
            let message = format!("Its saga ({saga}) {status}.");
            Objection::unless(INCLUDE_CLOSED_SAGAS, ObjectionCode::SagaClosed, message)
        };
        let unknown = |why: &str| {
            let message = Sentences::from_iter([&format!("Its saga ({saga}) may be closed."), why]);
            Objection::unless(INCLUDE_CLOSED_SAGAS, ObjectionCode::SagaUnknown, message)
        };

        let objection = match &self.status {
            Ok(SagaStatus::Running) => return None,
            Ok(SagaStatus::Compensating) => closed(
                "is being compensated by the service, so this message may be its refund",
            )
            .with_plural("The service is compensating their sagas, so they may be its refunds."),
            Ok(SagaStatus::CompensationFailed) => {
                closed("has a failed compensation, so this message may be its refund")
                    .with_plural("The compensations of their sagas have failed, so they may be refunds.")
            }
            Ok(SagaStatus::Failed) => closed(
                "has ended without success, so running it could repeat a refund or redo an undone step",
            )
            .with_plural(
                "Their sagas have ended, so running them could repeat refunds or redo undone steps.",
            ),
            Ok(SagaStatus::Succeeded) => closed("has succeeded").with_plural("Their sagas have ended."),
            Ok(SagaStatus::Ended) => closed("has ended").with_plural("Their sagas have ended."),
            Ok(SagaStatus::Unknown) => {
                unknown("neither `state` nor `terminal` says whether it has ended")
            }
            Err(why) => unknown(why),
        };
        Some(objection)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_messages_of_running_sagas_need_no_flag() {
        let objection_code = |status| {
            let saga = MessageSaga {
                saga: "checkout".to_owned(),
                saga_id: "7".to_owned(),
                status,
            };
            let objection = saga.objection();
            assert!(
                objection
                    .iter()
                    .all(|objection| objection.flag == Some(INCLUDE_CLOSED_SAGAS))
            );

            objection.map(|objection| objection.code.name())
        };

        for status in SagaStatus::ALL {
            let expected = match status {
                SagaStatus::Running => None,
                SagaStatus::Unknown => Some("saga-unknown"),
                _ => Some("saga-closed"),
            };
            assert_eq!(objection_code(Ok(status)), expected, "{status}");
        }

        assert_eq!(objection_code(Err("no".to_owned())), Some("saga-unknown"));
    }
}
