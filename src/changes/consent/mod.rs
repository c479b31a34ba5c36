//! Obtains consent for a change: the operator's confirmation and, if a policy requires it, an
//! approval.

pub mod approver;
pub mod others;
pub mod prompt;
pub mod requirements;
