//! End-to-end tests, which run the whizbang binary and check its exit code and output.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod audit;
mod check;
mod classify;
mod completions;
mod config;
mod connect;
mod cross_cutting;
mod demo;
mod dlq;
mod docs;
mod doctor;
mod find;
mod finding;
mod first_steps;
mod harness;
mod help;
mod invariant;
mod jobs;
mod library_rows;
mod library_rules;
mod message;
mod metrics;
mod migrate;
mod operation;
mod overview;
mod park;
mod poison;
mod promote;
mod reconcile;
mod released;
mod replay;
mod report;
mod retry;
mod runbook;
mod runner;
mod running_service;
mod saga;
mod stream;
#[allow(dead_code)]
#[path = "../support/mod.rs"]
mod support;
mod undo;
mod watch;
