//! Where the user is. The cursor refers to problems and items by id, so that it stays on them when a
//! refresh reorders them.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::inventory::ProblemRow;
use crate::triage::screen::model::item::{Item, ItemKey, ListSource};
use crate::triage::screen::model::problem::ProblemId;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pane {
    #[default]
    Problems,
    Items,
}

/// A list that Enter has opened in place of the problem's items.
pub struct OpenedList {
    pub source: ListSource,
    pub title: String,
    /// The item that was opened, and the rows around it.
    parent: ItemKey,
    siblings: Vec<Rc<Item>>,
}

#[derive(Default)]
pub struct Cursor {
    /// The pane whose row is selected.
    pub pane: Pane,
    pub problem: Option<ProblemId>,
    pub opened: Option<OpenedList>,
    pub item: Option<ItemKey>,
    pub marks: BTreeSet<ItemKey>,
    /// Whether the movement keys scroll the details instead of moving the selection.
    pub is_in_details: bool,
    pub is_maximized: bool,
    /// The first line of the details that is shown.
    pub details_offset: usize,
}

impl Cursor {
    pub fn select_problem(&mut self, problem: Option<ProblemId>) {
        if problem != self.problem {
            *self = Self {
                problem,
                ..Self::default()
            };
        }
    }

    pub fn select_item(&mut self, item: Option<ItemKey>) {
        if item != self.item {
            self.item = item;
            self.details_offset = 0;
        }
    }

    pub fn focus(&mut self, pane: Pane) {
        self.pane = pane;
        self.marks.clear();
        self.details_offset = 0;
    }

    pub fn leave_details(&mut self) {
        self.is_in_details = false;
        self.is_maximized = false;
        self.details_offset = 0;
    }

    pub fn open_list(&mut self, source: ListSource, title: String, siblings: Vec<Rc<Item>>) {
        if let Some(parent) = self.item.take() {
            self.marks.clear();
            self.opened = Some(OpenedList {
                source,
                title,
                parent,
                siblings,
            });
        }
    }

    /// Goes back to the item that was opened. Returns the rows that were around it.
    pub fn close_list(&mut self) -> Option<Vec<Rc<Item>>> {
        let opened = self.opened.take()?;
        self.marks.clear();
        self.select_item(Some(opened.parent));
        Some(opened.siblings)
    }

    /// Stays on the selected problem, or moves to the next if it is gone.
    pub fn follow_problems(&mut self, before: &[ProblemRow], after: &[ProblemRow]) {
        let ids = |rows: &[ProblemRow]| Vec::from_iter(rows.iter().map(|row| row.problem.id));
        self.select_problem(successor(self.problem.as_ref(), &ids(before), &ids(after)));
    }

    /// Stays on the selected item, or moves to the next if it is gone. Items that are no longer
    /// shown lose their marks, because keys act only on what can be seen.
    pub fn follow_items(&mut self, before: &[Rc<Item>], after: &[Rc<Item>]) {
        let keys = |items: &[Rc<Item>]| Vec::from_iter(items.iter().map(|item| item.key()));
        let after = keys(after);

        self.select_item(successor(self.item.as_ref(), &keys(before), &after));
        self.marks.retain(|mark| after.contains(mark));
        if after.is_empty() && self.opened.is_none() {
            self.pane = Pane::Problems;
        }
    }
}

/// Finds the row to select in a list that has changed: the selected one, or else the nearest one
/// that followed it, or else the nearest one before it, or else the first.
fn successor<K: Clone + PartialEq>(selected: Option<&K>, before: &[K], after: &[K]) -> Option<K> {
    let position = before.iter().position(|key| Some(key) == selected);
    let (earlier, later) = position.map_or((&[][..], &[][..]), |index| before.split_at(index));

    let mut candidates = selected
        .into_iter()
        .chain(later)
        .chain(earlier.iter().rev());
    let survivor = candidates.find(|key| after.contains(key));
    survivor.or(after.first()).cloned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selection_moves_to_the_next_row_when_its_own_is_gone() {
        let before = [1, 2, 3, 4];
        assert_eq!(successor(Some(&2), &before, &[9, 4, 2]), Some(2));
        assert_eq!(successor(Some(&2), &before, &[9, 1, 4]), Some(4));
        assert_eq!(successor(Some(&4), &before, &[9, 1, 2]), Some(2));
        assert_eq!(successor(Some(&4), &before, &[9]), Some(9));
        assert_eq!(successor(None, &before, &[3, 4]), Some(3));
        assert_eq!(successor(Some(&4), &before, &[]), None);
    }
}
