//! Access to the service's tables. Only `writes` changes them.

pub mod causes;
pub mod configured;
pub mod dead_letters;
pub mod filters;
pub(super) mod fragments;
pub mod health;
pub mod messages;
pub mod partial_reads;
pub(super) mod read;
pub mod recent_errors;
pub mod sagas;
pub mod schema;
pub mod service_settings;
pub mod streams;
pub mod work_rows;
pub mod writes;
