//! The repository layer against PostgreSQL, on each era.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod approvals;
mod bulk;
mod catalog;
mod cliffs;
mod emission_order;
mod expand;
mod harness;
mod plans;
mod queries;
mod recipes;
mod server;
#[allow(dead_code)]
#[path = "../support/mod.rs"]
mod support;
mod waits;
