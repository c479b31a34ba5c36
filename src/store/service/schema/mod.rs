//! What a service's schema has, and how statements adapt to it.

pub mod capabilities;
pub(in crate::store) mod columns;
pub mod privileges;
mod query_text;
pub mod shapes;
pub mod whizbang_schema;
