//! The checks behind `check`, the overview, `watch` and `metrics`.
//!
//! To add a check, write a file in `probes` and list it in `PROBES`. It defines only its measures
//! and their default ranges; everything else is shared.

pub mod cache;
pub mod judge;
pub mod probes;
pub mod round;

pub use cache::{Cached, CheckOptions};
pub use judge::Finding;
pub use round::{Round, run_all_checks};
