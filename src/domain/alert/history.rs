//! What a job remembers about its incident between runs. It is stored as JSON of at most 64 KB.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::AlertProblem;
use crate::base::instant::Instant;
use crate::base::text::first_chars;
use crate::domain::check::CheckState;

/// How much of a text or a command is kept for a later post.
const MAX_UNSENT_CHARS: usize = 500;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq, Serialize)]
#[serde(default)]
pub struct AlertHistory {
    /// The number of runs, which tells the newer of two copies.
    pub revision: u64,
    pub(super) tracked: BTreeMap<String, TrackedProblem>,
    pub(super) last_post: Option<UnixTime>,
    /// The problems of the posts that the webhook didn't accept.
    pub(super) unsent: Vec<UnsentProblem>,
    /// The receipts of those posts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) unsent_receipts: Vec<String>,
    /// The Unix time, in seconds, until which the webhook asked us to wait.
    pub not_before: Option<i64>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Eq, Serialize)]
pub(super) struct TrackedProblem {
    pub status: PostStatus,
    pub headline: String,
    pub first_seen: UnixTime,
    pub last_seen: UnixTime,
    /// The worst that was posted.
    pub peak: Severity,
    /// When the problem was last about as bad as `peak`.
    pub last_near_peak: UnixTime,
    /// The errors and names that were posted, each with when it was last seen. `None` until they
    /// have been read, and if there are too many.
    pub causes: Option<BTreeMap<String, UnixTime>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closing_note: Option<String>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum PostStatus {
    NotPosted,
    Posted,
    Acknowledged,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, Serialize)]
pub(super) struct Severity {
    pub state: CheckState,
    pub count: i64,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Eq, Serialize)]
pub(super) struct UnsentProblem {
    pub key: Option<String>,
    state: CheckState,
    count: i64,
    text: String,
    command: Option<String>,
    found_at: Instant,
}

/// Seconds since 1970, which take less space than an [`Instant`].
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize)]
pub(super) struct UnixTime(i64);

impl AlertHistory {
    /// Whether the job has posted this problem, and no all-clear for it.
    pub fn has_posted(&self, key: &str) -> bool {
        let problem = self.tracked.get(key);
        problem.is_some_and(|problem| problem.status != PostStatus::NotPosted)
    }
}

impl TrackedProblem {
    pub fn new(headline: &str, now: UnixTime) -> Self {
        Self {
            status: PostStatus::NotPosted,
            headline: headline.to_owned(),
            first_seen: now,
            last_seen: now,
            peak: Severity::default(),
            last_near_peak: now,
            causes: None,
            closing_note: None,
        }
    }
}

impl UnsentProblem {
    pub fn new(problem: &AlertProblem, now: Instant) -> Self {
        let shorten = |text: &str| first_chars(text, MAX_UNSENT_CHARS).to_owned();
        Self {
            key: problem.key.clone(),
            state: problem.state,
            count: problem.count,
            text: shorten(&problem.full_text()),
            // A part of a command might select other messages.
            command: problem
                .command
                .clone()
                .filter(|command| command.len() <= MAX_UNSENT_CHARS),
            found_at: problem.unsent_since.unwrap_or(now),
        }
    }

    pub fn into_problem(self) -> AlertProblem {
        AlertProblem {
            key: self.key,
            count: self.count,
            is_news: true,
            unsent_since: Some(self.found_at),
            ..AlertProblem::new(self.state, self.text, self.command)
        }
    }
}

impl UnixTime {
    pub fn new(time: Instant) -> Self {
        Self(time.unix_micros().unwrap_or_default() / 1_000_000)
    }

    /// Whether this is at least `period` before `now`. A time that far ahead counts too, so that a
    /// clock that was wrong once can't silence a job.
    pub fn is_older_than(self, period: Duration, now: Self) -> bool {
        now.0.abs_diff(self.0) >= period.as_secs()
    }
}
