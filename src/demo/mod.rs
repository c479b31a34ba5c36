//! The demo incident, on a private PostgreSQL server or in an empty database that the user provides.
//!
//! This module may use `error`, `settings`, `domain` and the connections and migrations of `store`,
//! but no command.

#![cfg_attr(windows, expect(dead_code, reason = "there is no private server"))]

pub mod config;
pub mod database;
pub mod incident;
pub mod work;
pub mod worker;

// The private server depends on Unix accounts, signals and sockets throughout.
#[cfg(unix)]
pub mod packages;
#[cfg(unix)]
pub mod private;
#[cfg(unix)]
pub mod server;
