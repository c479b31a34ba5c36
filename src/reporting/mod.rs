//! Code that the read-only commands share: paging, histograms, payloads and suggested commands.

pub mod answer;
pub mod columns;
pub mod error_cells;
pub mod error_excerpt;
pub mod histogram;
pub mod lanes;
pub mod listing;
pub mod message_fields;
pub mod other_ids;
pub mod outcome_links;
pub mod partial_reads;
pub mod payload;
pub mod payload_columns;
pub mod status_fields;
pub mod verdicts;
pub mod view_log;
