//! Describes the items that a change would change, by their types, errors and causes.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::expected::{ExpectedCounts, scale_to_total};
use crate::base::message_type::MessageType;
use crate::changes::report::MAX_LISTED_ITEMS;
use crate::domain::cause::CountsByValue;
use crate::domain::change::ItemRow;
use crate::domain::error_activity::ActivitySummary;
use crate::domain::error_text::headline;
use crate::domain::judgement::{ErrorCause, Judge};
use crate::domain::signature::signature;
use crate::error::Result;
use crate::output::format::{short_error, short_type};
use crate::store::ReadTx;
use crate::store::operator::bulk;
use crate::store::service::messages::subjects::{self, ItemSubject};
use crate::store::service::recent_errors;

/// How many rows are read in full. In a larger change, each stands for those that have its type and
/// error.
const MAX_DESCRIBED_ROWS: usize = 200;
/// How many rows of a cause a sample needs in order to stand for the others.
const MIN_REPRESENTATIVE_ROWS: usize = 50;

/// What a change would do with an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemProspect {
    /// It would be changed.
    Ready,
    /// It would be changed if the operator accepts a risk.
    AtRisk,
    /// It has no risk of its own, but must wait for an item that has.
    BehindRisk,
    Skipped,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct PreviewedRow {
    pub requested_id: Uuid,
    pub row: ItemRow,
    /// `None` if the item has not been checked.
    pub prospect: Option<ItemProspect>,
}

#[derive(Debug, Default)]
pub struct ChangeDescription {
    /// The subjects of all items by their requested ids, if they are few.
    pub subjects: BTreeMap<String, ItemSubject>,
    cases: Vec<ItemCase>,
    /// The items that would be changed, by the cause of their error if that is known.
    causes: BTreeMap<Option<ErrorCause>, u64>,
    /// Whether the errors still occur, if the change would run dead letters again.
    pub evidence: Option<ActivitySummary>,
}

/// Items that have the same type, error and prospect.
#[derive(Debug)]
struct ItemCase {
    /// `None` for the rarest cases of a change that has very many.
    subject: Option<ItemSubject>,
    prospect: ItemProspect,
    count: u64,
}

impl ChangeDescription {
    pub(super) async fn read(
        tx: &mut ReadTx<'_>,
        items: &[PreviewedRow],
        judge: Option<&Judge>,
    ) -> Result<Self> {
        // The skipped items of a sample stand for others that are like them.
        let is_sample = items.iter().any(|item| item.prospect.is_none());
        let prospects: BTreeMap<ItemRow, Option<ItemProspect>> = items
            .iter()
            .filter(|item| is_sample || item.prospect != Some(ItemProspect::Skipped))
            .map(|item| (item.row, item.prospect))
            .collect();
        let rows = Vec::from_iter(prospects.keys().copied());

        let groups = if rows.len() <= MAX_DESCRIBED_ROWS {
            rows.into_iter().map(|row| vec![row]).collect()
        } else {
            bulk::group_alike(tx, &rows).await?
        };
        let listed = if items.len() <= MAX_LISTED_ITEMS {
            items
        } else {
            &[]
        };

        let examples = groups.iter().take(MAX_DESCRIBED_ROWS).map(|group| group[0]);
        let wanted: BTreeSet<ItemRow> =
            examples.chain(listed.iter().map(|item| item.row)).collect();
        let subjects = subjects::fetch(tx, &Vec::from_iter(wanted), judge).await?;

        let mut description = Self::default();
        for item in listed {
            if let Some(subject) = subjects.get(&item.row) {
                let id = item.requested_id.to_string();
                description.subjects.insert(id, subject.clone());
            }
        }
        let mut rows_by_cause: BTreeMap<Option<ErrorCause>, Vec<ItemRow>> = BTreeMap::new();
        for group in groups {
            let cause = subjects.get(&group[0]).and_then(|subject| subject.cause);
            rows_by_cause.entry(cause).or_default().extend(&group);

            for (prospect, count) in count_prospects(&group, &prospects) {
                description.cases.push(ItemCase {
                    subject: subjects.get(&group[0]).cloned(),
                    prospect,
                    count,
                });
            }
        }
        for (cause, rows) in rows_by_cause {
            let count = count_possible_changes(&rows, &prospects);
            description
                .causes
                .extend((count > 0).then_some((cause, count)));
        }

        // A queued message that has just failed would be its own evidence.
        if judge.is_some() && items.iter().all(|item| item.row.table.is_none()) {
            description.evidence = description.read_evidence(tx).await?;
        }
        Ok(description)
    }

    async fn read_evidence(&self, tx: &mut ReadTx<'_>) -> Result<Option<ActivitySummary>> {
        if self.cases.is_empty() {
            return Ok(None);
        }

        let errors = self
            .cases
            .iter()
            .map(|case| case.subject.as_ref()?.error.as_deref());
        let signatures = errors.map(|error| signature(error?));
        Ok(recent_errors::fetch(tx).await?.summarize(signatures))
    }

    /// Makes the estimates for the kinds of items add up to those for the whole change.
    pub(super) fn scale_to(&mut self, expected: ExpectedCounts) {
        for prospect in [
            ItemProspect::Ready,
            ItemProspect::AtRisk,
            ItemProspect::BehindRisk,
        ] {
            let cases = self.cases.iter_mut();
            let counts = cases
                .filter(|case| case.prospect == prospect)
                .map(|case| &mut case.count);
            scale_to_total(counts.collect(), expected.of(prospect));
        }
        self.cases.retain(|case| case.count > 0);
    }

    /// Counts the items by a property, the most frequent first.
    fn count_by<T: Ord + Clone>(
        &self,
        property: impl Fn(&ItemSubject, ItemProspect) -> Option<T>,
    ) -> Vec<(T, i64)> {
        let mut counts = CountsByValue::default();
        for case in &self.cases {
            let subject = case.subject.as_ref();
            let value = subject.and_then(|subject| property(subject, case.prospect));
            counts.add(value, case.count.cast_signed());
        }
        counts.most_frequent_first()
    }

    /// Counts the items that have this prospect by type. The versions of a type count as one.
    pub fn type_counts(&self, wanted: ItemProspect) -> Vec<(String, i64)> {
        let counts = self.count_by(|subject, prospect| {
            let name = MessageType::new(&subject.name).without_version();
            (prospect == wanted && !name.is_empty()).then_some(name)
        });
        let counts = counts.into_iter();
        counts
            .map(|(name, count)| (short_type(&name), count))
            .collect()
    }

    /// Lists the types of the items that may be late, with their namespaces.
    pub fn types_at_risk(&self) -> Vec<String> {
        let counts = self.count_by(|subject, prospect| {
            let name = MessageType::new(&subject.name).without_assemblies();
            (prospect == ItemProspect::AtRisk && !name.is_empty()).then_some(name)
        });
        counts.into_iter().map(|(name, _)| name).collect()
    }

    /// Lists the destinations of the items that may be late. It is empty unless each has one.
    pub fn destinations_at_risk(&self) -> Vec<String> {
        let cases = self.cases.iter();
        let at_risk = cases.filter(|case| case.prospect == ItemProspect::AtRisk);
        let destinations: Option<BTreeSet<String>> = at_risk
            .map(|case| case.subject.as_ref()?.destination.clone())
            .collect();
        destinations.into_iter().flatten().collect()
    }

    pub fn has_error(&self, is_wanted: impl Fn(&str) -> bool) -> bool {
        let subjects = self.cases.iter().filter_map(|case| case.subject.as_ref());
        subjects.filter_map(|it| it.error.as_deref()).any(is_wanted)
    }

    /// Counts the items by error. Each error is given as the headline of one item.
    pub fn error_counts(&self) -> Vec<(String, i64)> {
        let signature_of = |subject: &ItemSubject| subject.error.as_deref().and_then(signature);
        let counts = self.count_by(|subject, _| Some(signature_of(subject)));
        if let [(None, _)] = counts[..] {
            return Vec::new();
        }

        let describe = |wanted| {
            let mut subjects = self.cases.iter().filter_map(|case| case.subject.as_ref());
            let example = subjects.find(|subject| signature_of(subject) == wanted);
            example.and_then(error_headline)
        };
        counts
            .into_iter()
            .map(|(signature, count)| {
                let error = describe(signature);
                (error.unwrap_or_else(|| "(no error text)".to_owned()), count)
            })
            .collect()
    }

    pub fn cause_counts(&self) -> Vec<(ErrorCause, i64)> {
        let mut counts = CountsByValue::default();
        for (&cause, count) in &self.causes {
            counts.add(cause, count.cast_signed());
        }
        counts.most_frequent_first()
    }

    /// The total of [`cause_counts`](Self::cause_counts), and of the items without a known cause.
    pub fn cause_total(&self) -> u64 {
        self.causes.values().sum()
    }

    /// How many items have rows, but are missing from the counts because their errors are rare.
    pub fn undescribed_count(&self) -> i64 {
        let undescribed = self.cases.iter().filter(|case| case.subject.is_none());
        let is_any_described = self.cases.iter().any(|case| case.subject.is_some());
        if is_any_described {
            undescribed.map(|case| case.count.cast_signed()).sum()
        } else {
            0
        }
    }
}

/// Counts the rows of a group that would be changed, by prospect.
///
/// The checked rows stand for the others. If there are none, the whole group counts as ready.
fn count_prospects(
    group: &[ItemRow],
    prospects: &BTreeMap<ItemRow, Option<ItemProspect>>,
) -> BTreeMap<ItemProspect, u64> {
    let mut counts = BTreeMap::new();
    for prospect in group.iter().filter_map(|row| *prospects.get(row)?) {
        *counts.entry(prospect).or_default() += 1;
    }
    if counts.is_empty() {
        counts.insert(ItemProspect::Ready, 1);
    }

    scale_to_total(counts.values_mut().collect(), group.len() as u64);
    counts.remove(&ItemProspect::Skipped);
    counts
}

/// Counts the rows of one cause that would be changed. A sample says too little about a rare cause,
/// which must not go unmentioned, so all its rows count unless they are known to be skipped.
fn count_possible_changes(
    rows: &[ItemRow],
    prospects: &BTreeMap<ItemRow, Option<ItemProspect>>,
) -> u64 {
    let checked: Vec<ItemProspect> = rows.iter().filter_map(|row| *prospects.get(row)?).collect();
    if checked.len() >= MIN_REPRESENTATIVE_ROWS {
        return count_prospects(rows, prospects).values().sum();
    }

    let skipped = checked
        .iter()
        .filter(|&&prospect| prospect == ItemProspect::Skipped);
    (rows.len() - skipped.count()) as u64
}

/// The headline of an item's error without its namespace, if there is an error.
pub fn error_headline(subject: &ItemSubject) -> Option<String> {
    let headline = headline(subject.error.as_deref()?);
    (!headline.is_empty()).then(|| short_error(&headline).to_owned())
}
