//! Notes that transactions collect and that are reported at the end of the command.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

/// A set of notes. All clones share the same set.
#[derive(Clone, Debug, Default)]
pub(in crate::store) struct SharedNotes(Arc<Mutex<BTreeSet<String>>>);

impl SharedNotes {
    pub fn insert(&self, note: String) {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(note);
    }

    pub fn to_vec(&self) -> Vec<String> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .iter()
            .cloned()
            .collect()
    }
}
