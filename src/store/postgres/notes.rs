//! Notes that transactions leave for the end of the command.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

/// A set of texts. Clones share it.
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
