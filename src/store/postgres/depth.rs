//! How much of a very large table a store reads, and what it has left out.
//! `service::partial_reads` chooses the parts.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::notes::SharedNotes;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadDepth {
    #[default]
    Complete,
    /// A scan of a very large table reads at most about this many rows.
    Bounded(i32),
}

/// The depth of a store. Each transaction gets a copy with cuts of its own.
#[derive(Clone, Debug, Default)]
pub(in crate::store) struct ScanBounds {
    pub depth: ReadDepth,
    /// Where scans stop, by column.
    pub cuts: BTreeMap<&'static str, ScanCutoff>,
    left_out: SharedNotes,
}

impl ScanBounds {
    pub fn new(depth: ReadDepth) -> Self {
        Self {
            depth,
            ..Self::default()
        }
    }

    pub fn leave_out(&self, what: String) {
        self.left_out.insert(what);
    }

    pub fn left_out(&self) -> Vec<String> {
        self.left_out.to_vec()
    }
}

/// Restricts a scan to the ids on one side of an edge. Look-ups in the same statement still see the
/// whole table.
#[derive(Clone, Copy, Debug)]
pub(in crate::store) struct ScanCutoff {
    pub column: &'static str,
    pub operator: &'static str,
    pub edge: Uuid,
}
