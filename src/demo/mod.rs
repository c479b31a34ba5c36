//! The demo incident, on a private PostgreSQL server or in an empty database that the user provides.
//!
//! `command` is `whizbang demo`. The other modules print nothing, so the tests use them too.

#![cfg_attr(windows, expect(dead_code, reason = "there is no private server"))]

pub mod command;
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
