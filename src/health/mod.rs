//! The checks behind `check`, the overview, `watch` and `metrics`.
//!
//! To add a check, write a file in `checks` and list it in `CHECKS`. It defines only its measures
//! and their default ranges; everything else is shared.

pub mod attention;
pub mod cache;
pub mod checks;
pub mod evaluate;
pub mod run;
pub mod vitals;

pub use cache::{Cached, CheckOptions};
pub use evaluate::Finding;
pub use run::{Round, run_all_checks};
