//! Obtains consent for a change: the operator's confirmation and, if a policy requires it, the
//! approval of a second person.

pub mod approver;
pub mod prompt;
pub mod requirements;
