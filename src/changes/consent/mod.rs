//! What a change needs before it runs: the operator's confirmation, and sometimes an approver's.

pub mod approver;
pub mod prompt;
pub mod requirements;
