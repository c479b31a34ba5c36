//! The runtime environment of a command: its context, timeouts and signals, and the databases of a
//! fleet.

pub mod child_process;
pub mod context;
pub mod fleet;
pub mod hosted;
pub mod launch;
mod production;
pub mod single_run;
