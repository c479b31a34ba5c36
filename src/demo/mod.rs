//! A private PostgreSQL server, and the demo incident on it.
//!
//! This module may use `error`, `settings`, `domain` and the migrations of `store`, but no command.

pub mod files;
pub mod incident;
pub mod packages;
pub mod server;
pub mod work;
pub mod worker;
