//! The two ways in which a try of a repair ends before its effect.

use crate::error::{Error, ExitStatus, Result};
use crate::store::operator::repairs::RepairRefusal;

pub(super) enum RepairStop {
    Refused(RepairRefusal),
    Error(Error),
}

impl RepairStop {
    pub fn refused(code: &'static str, why: impl Into<String>) -> Self {
        Self::Refused(RepairRefusal::new(code, why))
    }

    /// Returns the refusal to record, with `code` if the stop was an error.
    ///
    /// Fails if the database is unreachable or the approval is missing. The operation then stays
    /// open, so that it can be continued.
    pub fn into_refusal(self, code: &'static str) -> Result<RepairRefusal> {
        match self {
            Self::Refused(refusal) => Ok(refusal),
            Self::Error(error) => match error.status() {
                ExitStatus::Unavailable | ExitStatus::Declined => Err(error),
                _ => Ok(RepairRefusal::new(code, error.message_with_causes())),
            },
        }
    }
}

impl From<RepairRefusal> for RepairStop {
    fn from(refusal: RepairRefusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<Error> for RepairStop {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}
