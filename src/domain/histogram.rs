//! Rows counted by a key, with the oldest and newest time of each group.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use crate::base::instant::Instant;

/// Rows that share a key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistogramGroup {
    /// `None` for rows without a value.
    pub key: Option<String>,
    /// One of the error texts, if the rows are grouped by signature.
    pub example: Option<String>,
    pub count: i64,
    /// How many of the dead letters wait for an operator's decision.
    pub needs_decision: Option<i64>,
    pub oldest: Option<Instant>,
    pub newest: Option<Instant>,
}

/// The groups of one service, possibly truncated to a limit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RowHistogram {
    /// The groups, in the order in which they are shown.
    pub groups: Vec<HistogramGroup>,
    /// How many groups there are, shown or not.
    pub group_count: i64,
    /// How many rows there are in all groups.
    pub total: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HistogramOrder {
    /// The largest group comes first. Ties are sorted by key.
    LargestFirst,
    /// The smallest key comes first. Keys are compared as numbers.
    Ascending,
    /// The greatest key comes first. Keys are compared as numbers.
    Descending,
}

/// Accumulates groups by key.
#[derive(Clone, Debug, Default)]
pub struct HistogramBuilder {
    groups: BTreeMap<Option<String>, HistogramGroup>,
}

impl HistogramBuilder {
    /// Adds a group, merging it with an existing one that has the same key.
    pub fn add(&mut self, group: HistogramGroup) {
        let Some(existing) = self.groups.get_mut(&group.key) else {
            self.groups.insert(group.key.clone(), group);
            return;
        };

        existing.count += group.count;
        existing.needs_decision = match (existing.needs_decision, group.needs_decision) {
            (Some(so_far), Some(added)) => Some(so_far + added),
            _ => None,
        };
        existing.oldest = [existing.oldest, group.oldest].into_iter().flatten().min();
        existing.newest = existing.newest.max(group.newest);
        existing.example = existing.example.take().or(group.example);
    }

    /// Sorts the groups and keeps the first `limit`.
    pub fn build(self, order: HistogramOrder, limit: usize) -> RowHistogram {
        let mut groups: Vec<HistogramGroup> = self.groups.into_values().collect();
        let numeric_key =
            |group: &HistogramGroup| group.key.as_deref().and_then(|key| key.parse::<i64>().ok());
        match order {
            HistogramOrder::LargestFirst => groups.sort_by_key(|group| Reverse(group.count)),
            HistogramOrder::Ascending => groups.sort_by_key(numeric_key),
            HistogramOrder::Descending => groups.sort_by_key(|group| Reverse(numeric_key(group))),
        }

        let total = groups.iter().map(|group| group.count).sum();
        let group_count = i64::try_from(groups.len()).unwrap_or(i64::MAX);
        groups.truncate(limit);

        RowHistogram {
            groups,
            group_count,
            total,
        }
    }
}

impl Extend<HistogramGroup> for HistogramBuilder {
    fn extend<T: IntoIterator<Item = HistogramGroup>>(&mut self, groups: T) {
        for group in groups {
            self.add(group);
        }
    }
}

/// The upper bound in seconds and the name of each age bucket, youngest first.
const AGE_BUCKETS: [(u64, &str); 7] = [
    (60, "under 1m"),
    (300, "1m to 5m"),
    (900, "5m to 15m"),
    (3_600, "15m to 1h"),
    (21_600, "1h to 6h"),
    (86_400, "6h to 1d"),
    (604_800, "1d to 7d"),
];
const LAST_BUCKET_NAME: &str = "7d and more";

/// The bounds of the age buckets, ascending as `width_bucket` requires.
pub fn age_bounds(now: Instant) -> Vec<Instant> {
    AGE_BUCKETS
        .iter()
        .rev()
        .map(|(seconds, _)| now.saturating_sub(Duration::from_secs(*seconds)))
        .collect()
}

/// Names an age bucket. `bucket` comes from `width_bucket`: the number of [`age_bounds`] at or
/// before the row's time.
///
/// [`HistogramOrder::Descending`] puts the youngest first.
pub fn age_bucket_name(bucket: usize) -> &'static str {
    AGE_BUCKETS
        .len()
        .checked_sub(bucket)
        .and_then(|index| AGE_BUCKETS.get(index))
        .map_or(LAST_BUCKET_NAME, |(_, name)| name)
}

/// Like [`age_bounds`], for future times.
pub fn future_bounds(now: Instant) -> Vec<Instant> {
    AGE_BUCKETS
        .iter()
        .map(|(seconds, _)| now.saturating_add(Duration::from_secs(*seconds)))
        .collect()
}

/// Names a bucket of [`future_bounds`]. Bucket 0 is the soonest.
pub fn future_bucket_name(bucket: usize) -> &'static str {
    AGE_BUCKETS
        .get(bucket)
        .map_or(LAST_BUCKET_NAME, |(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Instant = Instant::from_unix_micros(1_800_000_000_000_000);

    fn group(key: &str, count: i64, seconds_ago: u64) -> HistogramGroup {
        let time = Some(NOW.saturating_sub(Duration::from_secs(seconds_ago)));
        HistogramGroup {
            key: Some(key.to_owned()),
            count,
            oldest: time,
            newest: time,
            ..HistogramGroup::default()
        }
    }

    /// Mirrors PostgreSQL's function of the same name.
    fn width_bucket(time: Instant, bounds: &[Instant]) -> usize {
        bounds.iter().filter(|bound| **bound <= time).count()
    }

    #[test]
    fn groups_with_the_same_key_are_merged() {
        let mut builder = HistogramBuilder::default();
        builder.add(group("a", 2, 10));
        builder.add(group("b", 4, 5));
        builder.add(group("a", 1, 99));

        let histogram = builder.build(HistogramOrder::LargestFirst, 1);
        assert_eq!(histogram.total, 7);
        assert_eq!(histogram.group_count, 2);
        assert_eq!(histogram.groups.len(), 1);
        assert_eq!(histogram.groups[0].key.as_deref(), Some("b"));
    }

    #[test]
    fn merging_keeps_the_oldest_and_the_newest() {
        let mut builder = HistogramBuilder::default();
        builder.add(group("a", 2, 10));
        builder.add(group("a", 1, 99));

        let group = &builder.build(HistogramOrder::LargestFirst, 9).groups[0];
        assert_eq!(
            group.newest.unwrap().since(group.oldest.unwrap()),
            Some(Duration::from_secs(89))
        );
    }

    #[test]
    fn numeric_keys_sort_numerically() {
        let keys = |order| {
            let mut builder = HistogramBuilder::default();
            for key in ["10", "9", "2"] {
                builder.add(group(key, 1, 0));
            }

            let groups = builder.build(order, 9).groups;
            groups
                .into_iter()
                .filter_map(|group| group.key)
                .collect::<Vec<_>>()
        };
        assert_eq!(keys(HistogramOrder::Ascending), ["2", "9", "10"]);
        assert_eq!(keys(HistogramOrder::Descending), ["10", "9", "2"]);
    }

    #[test]
    fn every_age_has_the_name_of_its_bucket() {
        let name = |seconds| {
            let time = NOW.saturating_sub(Duration::from_secs(seconds));
            age_bucket_name(width_bucket(time, &age_bounds(NOW)))
        };
        let names = [0, 61, 400, 1_000, 7_000, 80_000, 200_000, 900_000].map(name);
        let expected: Vec<_> = AGE_BUCKETS
            .iter()
            .map(|(_, name)| *name)
            .chain([LAST_BUCKET_NAME])
            .collect();
        assert_eq!(names.to_vec(), expected);
        assert_eq!(age_bucket_name(99), LAST_BUCKET_NAME);
    }

    #[test]
    fn future_buckets_are_named_by_distance() {
        let name = |seconds| {
            let time = NOW.saturating_add(Duration::from_secs(seconds));
            future_bucket_name(width_bucket(time, &future_bounds(NOW)))
        };
        assert_eq!(
            [5, 120, 9_000_000].map(name),
            ["under 1m", "1m to 5m", LAST_BUCKET_NAME]
        );
    }
}
