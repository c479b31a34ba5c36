//! `whizbang check`: reports to a monitoring system, following the Monitoring Plugins guidelines.

mod acknowledge;
mod alert;
mod report;
mod run;
mod screen;

pub use report::{KIND, report_failure};
pub use run::CheckArgs;
