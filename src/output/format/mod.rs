//! Defines reports (kinds, columns and cells) and renders them in each output format.
//!
//! This module uses domain values, but not the store. It writes to any `Write`.

mod cell;
mod cell_text;
mod column;
mod declaration;
mod delimited;
mod exposition;
mod fields;
mod fit;
mod json;
mod kind;
mod layout;
pub mod markdown;
mod recorded;
mod redaction;
mod screen;
mod sparkline;
mod table;
mod tone;
mod writer;

pub use cell::{Cell, NestedRows, TimedStatus};
pub use column::{Column, ColumnLookup, Field, PayloadSource};
pub(crate) use declaration::{field, fields};
pub use exposition::{Exposition, MetricFamily};
pub use fields::markdown as fields_markdown;
pub use fit::{short_error, short_type, wrap};
pub use kind::{InService, ReportKind, ReportOutline, ReportShape};
pub use layout::{ColumnSelection, Format, Layout};
pub use recorded::RecordedReport;
pub use redaction::Redact;
pub use screen::{Entry, Mark, NextStep, Screen, Text};
pub use table::render_window;
pub use tone::Tone;
pub use writer::{PageInfo, ReportWriter, Summary};
