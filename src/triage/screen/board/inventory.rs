//! The problems and lists that have been read, and which items are shown under which problem.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::base::text::counted;
use crate::triage::screen::model::change::ChangeSummary;
use crate::triage::screen::model::item::{Item, ItemKey, ItemList, ListSource};
use crate::triage::screen::model::problem::{
    ItemSource, Problem, ProblemFigure, ProblemId, ProblemStanding,
};

#[derive(Default)]
pub struct Inventory {
    /// The problems of the latest sample.
    pub problems: Vec<Problem>,
    lists: BTreeMap<ListSource, StoredList>,
}

#[derive(Default)]
struct StoredList {
    list: ItemList,
    /// The error of the last read. The items are then those of an earlier one.
    error: Option<String>,
    freshness: ListFreshness,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ListFreshness {
    Current,
    /// The number of its problem has changed. That happens with every sample of a busy service, so
    /// the list is read again only while it is shown.
    CountChanged,
    #[default]
    Expired,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListStatus<'i> {
    Loading,
    Failed(&'i str),
    Incomplete,
    Complete,
}

/// A problem with the items that are shown under it.
pub struct ProblemRow {
    pub problem: Problem,
    pub items: Vec<Rc<Item>>,
    /// The problem's number, without the items that are shown elsewhere or filtered out.
    pub figure: ProblemFigure,
    /// How many of its items are shown under another problem.
    pub elsewhere_count: u64,
    /// Whether `items` are all that the problem counts.
    pub is_whole: bool,
    /// Whether the filter has chosen among its items.
    pub is_filtered: bool,
}

impl Inventory {
    pub fn set_problems(&mut self, problems: Vec<Problem>) {
        for problem in &problems {
            let mut earlier = self.problems.iter();
            let is_unchanged =
                earlier.any(|old| old.id == problem.id && old.figure == problem.figure);

            let stored = problem
                .list_source()
                .and_then(|source| self.lists.get_mut(&source));
            if !is_unchanged && let Some(stored) = stored {
                stored.freshness = stored.freshness.max(ListFreshness::CountChanged);
            }
        }
        self.problems = problems;
    }

    /// Drops the lists that belong to no problem, other than the one that is open.
    pub fn drop_unused_lists(&mut self, opened: Option<ListSource>) {
        let sources = self.problems.iter().filter_map(Problem::list_source);
        let used: BTreeSet<ListSource> = sources.chain(opened).collect();
        self.lists.retain(|source, _| used.contains(source));
    }

    pub fn set_list(&mut self, source: ListSource, result: Result<ItemList, String>) {
        let stored = self.lists.entry(source).or_default();
        stored.freshness = ListFreshness::Current;
        match result {
            Ok(list) => {
                stored.list = list;
                stored.error = None;
            }
            Err(error) => stored.error = Some(error),
        }
    }

    pub fn expire_lists(&mut self) {
        for stored in self.lists.values_mut() {
            stored.freshness = ListFreshness::Expired;
        }
    }

    pub fn freshness(&self, source: ListSource) -> ListFreshness {
        let stored = self.lists.get(&source);
        stored.map(|stored| stored.freshness).unwrap_or_default()
    }

    pub fn status(&self, source: ListSource) -> ListStatus<'_> {
        let Some(stored) = self.lists.get(&source) else {
            return ListStatus::Loading;
        };

        match &stored.error {
            Some(error) => ListStatus::Failed(error),
            None if stored.list.is_incomplete => ListStatus::Incomplete,
            None => ListStatus::Complete,
        }
    }

    pub fn is_loading(&self) -> bool {
        let mut sources = self.problems.iter().filter_map(Problem::list_source);
        sources.any(|source| self.status(source) == ListStatus::Loading)
    }

    pub fn is_known_empty(&self, source: ListSource) -> bool {
        self.status(source) == ListStatus::Complete && self.items(source).is_empty()
    }

    pub fn all_items(&self) -> impl Iterator<Item = &Rc<Item>> {
        self.lists.values().flat_map(|stored| &stored.list.items)
    }

    fn items(&self, source: ListSource) -> &[Rc<Item>] {
        let stored = self.lists.get(&source);
        stored.map_or(&[], |stored| &stored.list.items)
    }

    /// The items of an opened list that pass the filter. If none does, the filter matched the item
    /// that was opened, and they are all shown.
    pub fn opened_items(&self, source: ListSource, filter: &str) -> Vec<Rc<Item>> {
        let matching = matching_items(self.items(source), &filter.to_lowercase());
        if matching.is_empty() {
            self.items(source).to_vec()
        } else {
            matching
        }
    }

    /// Lists the problems that pass the filter, and then the operator's own changes.
    pub fn rows(&self, filter: &str, changes: Vec<ChangeSummary>) -> Vec<ProblemRow> {
        let owners = self.owners();
        let rows = self
            .problems
            .iter()
            .map(|problem| self.row(problem, &owners));

        // A problem that only repeats the items of another needs no row.
        let rows = rows.filter(|row| row.elsewhere_count == 0 || !row.is_empty());
        let filter = filter.to_lowercase();
        rows.chain(changes_row(changes))
            .filter_map(|row| row.narrow(&filter))
            .collect()
    }

    /// Chooses one list for each item.
    fn owners(&self) -> BTreeMap<ItemKey, ListSource> {
        let sources: BTreeSet<ListSource> = self
            .problems
            .iter()
            .filter_map(Problem::list_source)
            .collect();

        let mut owners = BTreeMap::new();
        for source in sources {
            for item in self.items(source) {
                owners.entry(item.key()).or_insert(source);
            }
        }
        owners
    }

    fn row(&self, problem: &Problem, owners: &BTreeMap<ItemKey, ListSource>) -> ProblemRow {
        let mut row = ProblemRow::new(problem.clone(), Vec::new());
        match &problem.source {
            ItemSource::None | ItemSource::YourChanges => {}
            ItemSource::Operations(operations) => {
                let operations = operations.iter().cloned();
                row.items = operations.map(Item::Operation).map(Rc::new).collect();
            }
            ItemSource::List(source) => {
                let (own, others): (Vec<_>, Vec<_>) = (self.items(*source).iter().cloned())
                    .partition(|item| owners.get(&item.key()) == Some(source));

                row.items = own;
                row.elsewhere_count = others.len() as u64;
                row.figure = problem.figure.minus(row.elsewhere_count);
                row.problem
                    .explanation
                    .extend(self.name_owners(&others, owners));
                row.is_whole = self.status(*source) == ListStatus::Complete;
            }
        }
        row
    }

    /// Says under which problems these items are listed, in a sentence for each problem.
    fn name_owners(
        &self,
        items: &[Rc<Item>],
        owners: &BTreeMap<ItemKey, ListSource>,
    ) -> Vec<String> {
        let sentence = |problem: &Problem| {
            let source = problem.list_source()?;
            let is_owned = |item: &&Rc<Item>| owners.get(&item.key()) == Some(&source);
            let count = items.iter().filter(is_owned).count();

            let more = counted(count, "more is", "more are");
            (count > 0).then(|| format!("{more} listed under \"{}\".", problem.label))
        };
        self.problems.iter().filter_map(sentence).collect()
    }
}

impl ProblemRow {
    fn new(problem: Problem, items: Vec<Rc<Item>>) -> Self {
        Self {
            figure: problem.figure,
            problem,
            items,
            elsewhere_count: 0,
            is_whole: true,
            is_filtered: false,
        }
    }

    fn is_empty(&self) -> bool {
        self.is_whole && self.items.is_empty()
    }

    /// Keeps the items that match a filter in lower case, or all of them if the problem's own name
    /// matches. Returns `None` if nothing does.
    fn narrow(self, filter: &str) -> Option<Self> {
        let names = [&self.problem.label, &self.problem.headline];
        if names
            .iter()
            .any(|name| name.to_lowercase().contains(filter))
        {
            return Some(self);
        }

        let items = matching_items(&self.items, filter);
        let total = |items: &[Rc<Item>]| items.iter().map(|item| item.count()).sum();
        let count = total(&items);
        (!items.is_empty()).then(|| Self {
            figure: ProblemFigure::Count(count),
            is_whole: self.is_whole && count == total(&self.items),
            is_filtered: true,
            items,
            ..self
        })
    }
}

fn matching_items(items: &[Rc<Item>], filter: &str) -> Vec<Rc<Item>> {
    items
        .iter()
        .filter_map(|item| item.narrow(filter))
        .collect()
}

fn changes_row(changes: Vec<ChangeSummary>) -> Option<ProblemRow> {
    if changes.is_empty() {
        return None;
    }

    let problem = Problem {
        figure: ProblemFigure::Count(changes.len() as u64),
        source: ItemSource::YourChanges,
        ..Problem::new(
            ProblemId::YourChanges,
            ProblemStanding::Informational,
            "Your changes",
            "Your changes on this screen",
        )
    };
    let items = changes.into_iter().map(Item::Change).map(Rc::new);
    Some(ProblemRow::new(problem, items.collect()))
}
