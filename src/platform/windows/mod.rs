//! Windows.

pub mod environment;
pub mod files;
pub mod process;
pub mod signals;
pub mod terminal;
