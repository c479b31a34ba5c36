//! Monitoring: the checks, the commands that show their results, and the alerts that are posted.

pub mod commands;
pub mod health;
pub mod notify;
