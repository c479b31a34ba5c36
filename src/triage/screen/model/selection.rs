//! What the keys act on, and what the details are about.

use std::rc::Rc;

use super::item::{Item, ItemKey};
use super::problem::{Problem, ProblemId};

/// A copy of the selected values, so that a refresh can't change them.
#[derive(Clone)]
pub struct Selection {
    pub problem: Problem,
    pub items: Vec<Rc<Item>>,
    pub extent: SelectionExtent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SelectionExtent {
    /// The item under the cursor.
    Item,
    Marked,
    /// The problem's items that are listed. A filter or the limit of the list hides others.
    ListedItems,
    /// Everything that the problem counts.
    WholeProblem,
}

/// Identifies a selection across refreshes. It changes if a group gains or loses dead letters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SelectionKey {
    problem: ProblemId,
    extent: SelectionExtent,
    items: Vec<(ItemKey, u64)>,
}

impl Selection {
    pub fn key(&self) -> SelectionKey {
        let items = self.items.iter();
        SelectionKey {
            problem: self.problem.id,
            extent: self.extent,
            items: items.map(|item| (item.key(), item.count())).collect(),
        }
    }

    /// The selected item, unless there are several or they are marked.
    pub fn single(&self) -> Option<&Item> {
        match &self.items[..] {
            [only] if self.extent != SelectionExtent::Marked => Some(only),
            _ => None,
        }
    }

    /// The selected items as one kind. Returns `None` if there are none, or if any is of another
    /// kind.
    pub fn all<'s, T>(&'s self, as_kind: fn(&'s Item) -> Option<&'s T>) -> Option<Vec<&'s T>> {
        let items: Option<Vec<&T>> = self.items.iter().map(|item| as_kind(item)).collect();
        items.filter(|items| !items.is_empty())
    }

    /// The number of messages, dead letters or other things, counting the members of groups.
    pub fn count(&self) -> u64 {
        self.items.iter().map(|item| item.count()).sum()
    }

    pub fn is_about_invariants(&self) -> bool {
        matches!(
            self.problem.id,
            ProblemId::UncheckedInvariants | ProblemId::INVARIANT_FINDINGS
        )
    }

    /// The selection without the items that a filter would leave out of a change. That applies
    /// only to a problem with several items, because the screen shows a single one in full.
    pub fn without_spared(&self) -> Self {
        let mut rest = self.clone();
        if self.is_problem() && self.single().is_none() {
            rest.items.retain(|item| !item.is_spared());
        }
        rest
    }

    pub fn is_problem(&self) -> bool {
        self.extent >= SelectionExtent::ListedItems
    }
}
