//! Detects the contents of a service's schema, and adapts statements to them.

pub mod audit_log;
pub mod capabilities;
pub(in crate::store) mod columns;
mod macros;
pub mod privileges;
mod query_text;
pub mod shapes;
pub mod version;
pub mod whizbang_schema;
