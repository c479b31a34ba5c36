//! Parses user input from files and standard input: encodings, tables, id lists, amounts and times.
//!
//! Nothing is guessed. Ambiguous input is rejected with its position unless the user says how to
//! read it.

pub mod amounts;
pub mod audit_text;
pub mod blocking;
pub mod body_digest;
pub mod comments;
mod field_records;
pub mod id_list;
pub mod ids;
pub mod limits;
pub mod pasted;
pub mod records;
mod report_rows;
pub mod table;
pub mod times;
pub mod unicode;
