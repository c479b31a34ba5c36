//! Command lines as values: what each command is, and how to print one so that it can be pasted.

pub mod catalog;
pub mod shell;
pub mod suggest;
pub mod unquoted_reason;
