//! General tools that know nothing about messages: time, text, ids, JSON and amounts.

pub mod amount;
pub mod bound;
pub mod cursor;
pub mod duration;
pub mod glob;
pub mod ids;
pub mod instant;
pub mod json_diff;
pub mod json_path;
pub mod numbered;
pub mod text;
pub mod time_input;
pub mod window;
