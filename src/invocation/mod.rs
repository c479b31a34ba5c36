//! Describes whizbang's commands, and builds command lines that can be pasted into a shell.

pub mod catalog;
pub mod shell;
pub mod short_ids;
pub mod suggest;
pub mod unquoted_reason;
