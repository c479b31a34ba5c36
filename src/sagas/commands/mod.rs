//! The commands about sagas, invariants and their findings.

pub mod finding;
pub mod invariant;
pub mod reconcile;
pub mod saga;
