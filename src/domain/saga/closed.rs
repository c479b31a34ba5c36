//! Guards against replaying messages of sagas that have ended or are compensating, whose effects
//! are no longer expected.

use super::SagaStatus;
use crate::base::sentences::Sentences;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode, Warning};

/// The flag for messages of sagas that are closed, or may be.
pub const INCLUDE_CLOSED_SAGAS: &str = "--include-closed-sagas";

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
    pub configured: Vec<MessageSaga>,
    /// Warnings about the library's sagas that are not configured, which never cause a refusal.
    pub warnings: Vec<Warning>,
}

impl MessageSagas {
    /// Adds the sagas' objections and warnings to the message's item in a plan.
    pub fn add_to<F>(&self, item: &mut PlannedItem<F>) {
        item.objections
            .extend(self.configured.iter().filter_map(MessageSaga::objection));
        item.warnings.extend(self.warnings.iter().cloned());
    }
}

impl MessageSaga {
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
            Ok(SagaStatus::Compensating) => {
                closed("is being compensated").with_plural("Their sagas are being compensated.")
            }
            Ok(SagaStatus::CompensationFailed) => closed("has a failed compensation")
                .with_plural("The compensations of their sagas have failed."),
            Ok(SagaStatus::Failed) => closed(
                "has ended (failed), so a replay could repeat a refund or redo an undone step",
            )
            .with_plural(
                "Their sagas have ended, so a replay could repeat refunds or redo undone steps.",
            ),
            Ok(status @ (SagaStatus::Succeeded | SagaStatus::Ended)) => {
                closed(&format!("has ended ({status})")).with_plural("Their sagas have ended.")
            }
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
