//! Safety checks that several verbs share.

mod closed_sagas;
pub mod handover;
pub mod other_incarnations;
pub mod rerun;
