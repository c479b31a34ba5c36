//! Scripts written against a release keep working, and what a release recorded can still be used.
//!
//! The files in `tests/fixtures/released` are as each release left them, and never change.

mod exports;
mod fields;
mod open_repairs;
mod record;
mod recorded;
mod surface;
