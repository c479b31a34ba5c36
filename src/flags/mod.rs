//! Flags shared by several commands: ids, filters, times, and the reason for a change.

pub mod at_least;
pub mod classes;
pub mod filters;
pub mod global;
pub mod ids;
pub mod named_value;
pub mod reason;
pub mod recorded;
pub mod suggested_filter;
pub mod time;
pub mod view_reason;
