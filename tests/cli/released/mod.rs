//! What a release stored can still be used.
//!
//! The files in `tests/fixtures/released` are as each release left them, and never change.

mod exports;
mod open_repairs;
mod record;
mod recorded;
