//! Recognizes an outage in which the service reports errors (facts §18.1).
//!
//! Its messages are never late, because each failure makes them wait for a retry.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::cause::CountsByValue;
use crate::domain::signature::{ErrorSignature, SignatureCache};
use crate::domain::work_row::WorkRow;

/// Several streams whose messages keep failing.
#[derive(Clone, Debug)]
pub struct FailingStreams {
    /// When the second stream began to fail. One stream alone may well have a poison message.
    pub since: Instant,
    pub count: usize,
    /// Whether there may be more than `count`.
    pub is_sample: bool,
    /// The most frequent error.
    pub error: Option<String>,
    pub has_other_errors: bool,
    /// The errors that more than one of the streams has, with an example. The most frequent one
    /// comes first.
    pub shared_errors: Vec<(ErrorSignature, String)>,
    /// The message that has failed longest with that error.
    pub message_id: Uuid,
}

impl FailingStreams {
    /// `rows` pairs the rows that keep failing with the times since which they have.
    pub fn detect(mut rows: Vec<(Instant, &WorkRow)>, is_sample: bool) -> Option<Self> {
        rows.sort_by_key(|(since, row)| (*since, row.message_id));
        let mut streams = BTreeSet::new();
        rows.retain(|(_, row)| streams.insert(row.stream_or_own_id()));
        let &(since, _) = rows.get(1)?;

        let mut signatures = SignatureCache::default();
        let mut errors = CountsByValue::default();
        for (_, row) in &rows {
            errors.add(Some(signatures.get(row.error.as_deref())), 1);
        }
        let errors = errors.most_frequent_first();
        let &(main_error, _) = errors.first()?;
        let mut example_of = |error| {
            let mut rows = rows.iter().map(|(_, row)| row);
            rows.find(|row| signatures.get(row.error.as_deref()) == error)
        };
        let example = example_of(main_error)?;
        let shared_errors = errors
            .iter()
            .filter(|(_, count)| *count > 1)
            .filter_map(|&(error, _)| error.zip(example_of(error)?.error.clone()))
            .collect();

        Some(Self {
            since,
            count: rows.len(),
            is_sample,
            error: example.error.clone(),
            has_other_errors: errors.len() > 1,
            shared_errors,
            message_id: example.message_id,
        })
    }
}
