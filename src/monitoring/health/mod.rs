//! The checks behind `check`, the overview, `watch` and `metrics`.
//!
//! To add a check, give it a `CheckName`, write a file in `checks`, and list it in `CHECKS`. The
//! file defines only the check's measures and their default ranges; everything else is shared.

pub mod acknowledgements;
pub mod attention;
pub mod cache;
pub mod checks;
pub mod evaluate;
mod masking;
pub mod pauses;
pub mod run;
pub mod saga_counts;
pub mod vitals;

pub use cache::{CacheEntry, CheckOptions};
pub use evaluate::CheckResult;
pub use run::{CheckRound, run_all_checks};
