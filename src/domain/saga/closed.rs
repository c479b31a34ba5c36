//! Guards against replaying messages of sagas that have ended or are compensating: nobody expects
//! their effects any more.

use super::SagaStatus;
use crate::domain::change::{Objection, PlannedItem};

/// The flag for messages of sagas that are closed, or may be.
pub const INCLUDE_CLOSED_SAGAS: &str = "--include-closed-sagas";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageSaga {
    /// The kind of saga.
    pub saga: String,
    pub saga_id: String,
    /// Its status, or why that could not be read.
    pub status: Result<SagaStatus, String>,
}

/// The sagas of one message.
#[derive(Clone, Debug, Default)]
pub struct MessageSagas {
    pub configured: Vec<MessageSaga>,
    /// Warnings about the library's sagas that are not configured, which never cause a refusal.
    pub warnings: Vec<String>,
}

impl MessageSagas {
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
            let message = format!("its saga ({saga}) {status}");
            Objection::unless(INCLUDE_CLOSED_SAGAS, "saga-closed", message)
        };
        let unknown = |why: &str| {
            let message = format!("can't tell whether its saga ({saga}) is closed: {why}");
            Objection::unless(INCLUDE_CLOSED_SAGAS, "saga-unknown", message)
        };

        let objection = match &self.status {
            Ok(SagaStatus::Running) => return None,
            Ok(SagaStatus::Compensating) => closed("is being compensated"),
            Ok(SagaStatus::CompensationFailed) => closed("has a failed compensation"),
            Ok(standing @ (SagaStatus::Succeeded | SagaStatus::Failed | SagaStatus::Ended)) => {
                closed(&format!("has ended ({standing})"))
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
        let code = |standing| {
            let saga = MessageSaga {
                saga: "checkout".to_owned(),
                saga_id: "7".to_owned(),
                status: standing,
            };
            let objection = saga.objection();
            assert!(
                objection
                    .iter()
                    .all(|objection| objection.flag == Some(INCLUDE_CLOSED_SAGAS))
            );

            objection.map(|objection| objection.code)
        };

        for standing in SagaStatus::ALL {
            let expected = match standing {
                SagaStatus::Running => None,
                SagaStatus::Unknown => Some("saga-unknown"),
                _ => Some("saga-closed"),
            };
            assert_eq!(code(Ok(standing)), expected, "{standing}");
        }

        assert_eq!(code(Err("no".to_owned())), Some("saga-unknown"));
    }
}
