//! General-purpose utilities for time, text, ids, JSON and amounts.

pub mod amount;
pub mod csv;
pub mod cursor;
pub mod duration;
pub mod glob;
pub mod ids;
pub mod instant;
pub mod json_diff;
pub mod json_escape;
pub mod json_path;
pub mod message_type;
pub mod percent;
pub mod sentences;
pub mod text;
pub mod time_bound;
pub mod time_input;
pub mod time_window;
