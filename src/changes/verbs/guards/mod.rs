//! Checks that several verbs share, because they return a message in the same way. Those that apply
//! to every verb are in [the engine](crate::changes::engine::guards).

pub mod flags;
pub mod handover;
pub mod purged;
