//! What a report looks like: kinds and their columns, cells, and one writer per output format.
//!
//! This module uses domain values, but not the store. It writes to any `Write`.

mod cell;
mod cell_text;
mod column;
mod delimited;
mod exposition;
mod fields;
mod fit;
mod json;
mod kind;
mod layout;
pub mod markdown;
mod recorded;
pub mod sparkline;
mod table;
mod tone;
mod writer;

pub use cell::{Cell, Rows, WordAt};
pub use column::{Column, Field, Lookup};
pub use exposition::{Exposition, Family};
pub use fields::markdown as fields_markdown;
pub use fit::{short_error, short_type, wrap};
pub use kind::{Brief, InService, Kind, Outline, Shape};
pub use layout::{Format, Layout, Shown};
pub use recorded::Recorded;
pub use sparkline::sparkline;
pub use writer::{Page, Summary, Writer};
