//! `whizbang check`: reports to a monitoring system, following the Monitoring Plugins guidelines.
//!
//! To add a check, write a file in `probes` and list it in `PROBES`. It defines only its measures and their default
//! ranges; everything else is shared.

mod acknowledge;
mod cache;
mod judge;
mod probes;
mod report;
mod round;
mod run;

pub(super) use cache::{Cached, CheckOptions};
pub(super) use judge::Finding;
pub use report::{KIND, unknown};
pub(super) use round::{Round, run_all_checks};
pub use run::Check;
