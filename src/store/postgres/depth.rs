//! Limits on how much of a very large table is read, and a record of what was omitted.
//! `service::partial_reads` chooses which part to read.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::notes::SharedNotes;

/// How much of a very large table to read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadDepth {
    #[default]
    Complete,
    /// A scan of a very large table reads at most about this many rows.
    Bounded(i32),
}

/// The scan limits of a store. Each transaction gets a copy and sets its own cutoffs.
#[derive(Clone, Debug, Default)]
pub(in crate::store) struct ScanBounds {
    pub depth: ReadDepth,
    /// Where scans stop, by column.
    pub cutoffs: BTreeMap<&'static str, ScanCutoff>,
    omissions: SharedNotes,
    /// The errors of the optional checks that have timed out.
    pub skipped_checks: SharedNotes,
}

impl ScanBounds {
    pub fn new(depth: ReadDepth) -> Self {
        Self {
            depth,
            ..Self::default()
        }
    }

    pub fn note_omission(&self, omission: String) {
        self.omissions.insert(omission);
    }

    pub fn omissions(&self) -> Vec<String> {
        self.omissions.to_vec()
    }
}

/// Restricts a scan to the rows for which `column operator edge` holds. Lookups in the same
/// statement still see the whole table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::store) struct ScanCutoff {
    pub column: &'static str,
    pub operator: &'static str,
    pub edge: Uuid,
}
