//! Decides whether a run posts, from what it found, the job's history and the time.
//!
//! The service's retries empty and refill the counts, so a run is never compared with the previous
//! one. It is compared with what has been posted since the last all-clear.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sha2::{Digest, Sha256};

use super::history::{PostStatus, Severity, TrackedProblem, UnixTime, UnsentProblem};
use super::{Alert, AlertCause, AlertEvent, AlertHistory, AlertProblem, COMMAND_FAILED, Patience};
use crate::base::instant::Instant;
use crate::base::text::first_chars;
use crate::domain::check::CheckState;

/// How long a problem that may pass has to last. One pause of a circuit breaker is shorter.
const GRACE_PERIOD: Duration = Duration::from_mins(30);
/// How long a service takes to settle after it has started.
const RESTART_PERIOD: Duration = Duration::from_secs(90);
/// How long a problem that may pass can be absent before its grace period starts again.
const MAX_GAP: Duration = Duration::from_mins(10);
/// How long a problem has to stay away.
const CLEAR_PERIOD: Duration = Duration::from_mins(30);
/// How long after any post the growth of a problem is not worth another.
const UPDATE_INTERVAL: Duration = Duration::from_hours(3);
/// How long a peak or an error is remembered after it was last seen. A requeued dead letter takes
/// about 45 minutes to return.
const MEMORY: Duration = Duration::from_hours(1);
/// After how long without a failure an error is news again. The service's own retries of a dead
/// letter come sooner.
pub const QUIET_TIME: Duration = Duration::from_hours(6);
const REMINDER_INTERVAL: Duration = Duration::from_hours(12);

// These limits keep the history within its size.
const MAX_TRACKED_CAUSES: usize = 1_000;
const MAX_UNSENT_PROBLEMS: usize = 14;
const STORED_DIGITS: usize = 8;

/// Tells the stored causes that stand for a recently failed type from the errors and names.
const TYPE_MARK: char = '+';

pub struct PostDecision {
    /// Why to post, or `None` if there is no reason.
    pub event: Option<AlertEvent>,
    /// What to post: the run's findings with the news marked, and what is left from failed posts.
    pub alert: Alert,
    /// The history to store, unless the post fails.
    pub history: AlertHistory,
    pub history_if_unsent: AlertHistory,
}

pub fn decide(history: &AlertHistory, findings: &Alert, time: Instant) -> PostDecision {
    let now = UnixTime::new(time);
    let mut history = history.clone();
    let mut alert = findings.clone();
    add_unsent(&mut alert, std::mem::take(&mut history.unsent));
    let unsent_receipts = std::mem::take(&mut history.unsent_receipts);
    alert.receipts.extend(unsent_receipts.iter().cloned());

    let sightings = Sighting::by_key(&alert);
    mark_news(&mut alert, &history, &sightings, now);
    observe(&mut history, &alert, &sightings, now);
    history.revision += 1;

    let cleared = find_cleared(&history, &alert, now);
    let event = choose_event(&history, &alert, &sightings, &cleared)
        .or_else(|| is_reminder_due(&history, &sightings, now).then_some(AlertEvent::Reminder))
        .or((!alert.receipts.is_empty()).then_some(AlertEvent::Report));

    let mut history_if_unsent = history.clone();
    history_if_unsent.unsent = alert
        .problems
        .iter()
        .filter(|problem| problem.is_news)
        .take(MAX_UNSENT_PROBLEMS)
        .map(|problem| UnsentProblem::new(problem, time))
        .collect();
    let date = |text| {
        format!(
            "This could not be posted at {}: {text}",
            time.rfc3339_seconds()
        )
    };
    let receipts = findings.receipts.iter().map(date).chain(unsent_receipts);
    history_if_unsent.unsent_receipts = receipts.take(MAX_UNSENT_PROBLEMS).collect();

    if event.is_some() {
        for problem in cleared.iter().filter_map(|key| history.tracked.remove(key)) {
            alert.cleared.push(problem.headline);
            alert.notes.extend(problem.closing_note);
        }
        record_post(&mut history, &alert, &sightings, now);
    }
    PostDecision {
        event,
        alert,
        history,
        history_if_unsent,
    }
}

/// What a run found under one key.
struct Sighting {
    severity: Severity,
    patience: Patience,
    headline: String,
    /// The errors, their recently failed types, and the names. `None` if some could not be read.
    causes: Option<BTreeSet<String>>,
}

impl Sighting {
    fn by_key(alert: &Alert) -> BTreeMap<String, Self> {
        let mut sightings = BTreeMap::new();
        for problem in &alert.problems {
            let Some(key) = &problem.key else { continue };
            let sighting = sightings.entry(key.clone()).or_insert_with(|| Self {
                severity: Severity::default(),
                patience: problem.patience,
                headline: problem
                    .cleared_as
                    .clone()
                    .unwrap_or_else(|| problem.headline().into_owned()),
                causes: Some(BTreeSet::new()),
            });
            sighting.add(problem);
        }
        sightings
    }

    fn add(&mut self, problem: &AlertProblem) {
        self.severity.state = self.severity.state.max(problem.state);
        self.severity.count = self.severity.count.saturating_add(problem.count);
        self.patience = self.patience.min(problem.patience);

        let mut found = problem.names.clone();
        for cause in problem.causes.iter().flatten() {
            found.push(stored_signature(cause));
            found.extend(stored_types(cause));
        }
        match &mut self.causes {
            Some(causes) if !found.is_empty() => causes.extend(found),
            _ => self.causes = None,
        }
    }
}

fn stored_signature(cause: &AlertCause) -> String {
    first_chars(&cause.key.to_string(), STORED_DIGITS).to_owned()
}

/// Identifies each type of a recent error. They are forgotten during a quiet time like any cause
/// that stays away, so one rule finds both a new type and new failures of an old one.
fn stored_types(cause: &AlertCause) -> Vec<String> {
    if !cause.is_recent {
        return Vec::new();
    }

    let identify = |name: &str| {
        let digest = Sha256::digest(format!("{} {name}", cause.key));
        let digits = hex::encode(&digest[..STORED_DIGITS / 2]);
        format!("{TYPE_MARK}{digits}")
    };
    let types = cause.message_types.iter();
    types.map(|(name, _)| identify(name)).collect()
}

/// Makes the problems of failed posts news again, and adds those that this run didn't find.
fn add_unsent(alert: &mut Alert, unsent: Vec<UnsentProblem>) {
    let mut earlier = Vec::new();
    for problem in unsent {
        let mut is_known = false;
        if let Some(key) = &problem.key {
            is_known = alert.acknowledged.contains(key);
            for found in &mut alert.problems {
                if found.key == problem.key {
                    found.is_news = true;
                    is_known = true;
                }
            }
        }
        if !is_known {
            earlier.push(problem.into_problem());
        }
    }
    alert.problems.extend(earlier);
}

/// Marks the problems that are worth a post, and moves their new causes to the front.
fn mark_news(
    alert: &mut Alert,
    history: &AlertHistory,
    sightings: &BTreeMap<String, Sighting>,
    now: UnixTime,
) {
    for problem in &mut alert.problems {
        let Some((key, sighting)) = problem
            .key
            .as_ref()
            .and_then(|key| sightings.get_key_value(key))
        else {
            problem.is_news = true;
            continue;
        };
        let tracked = history.tracked.get(key);
        problem.is_news |= is_new_or_worse(history, tracked, sighting, now);

        if let Some(tracked) = tracked
            && let Some(known) = &tracked.causes
        {
            if let Some(causes) = &mut problem.causes {
                for cause in causes.iter_mut() {
                    let types = stored_types(cause);
                    let has_new_type = types.iter().any(|name| !known.contains_key(name));
                    cause.is_new = !known.contains_key(&stored_signature(cause)) || has_new_type;
                }
                causes.sort_by_key(|cause| !cause.is_new);
            }
            let has_new_name = problem.names.iter().any(|name| !known.contains_key(name));
            problem.has_only_shifted =
                has_new_name && !problem.is_news && problem.names.len() <= known.len();
            problem.is_news |= has_new_name || problem.has_new_cause();
        } else if tracked.is_some_and(|tracked| tracked.status == PostStatus::Posted) {
            // What was posted had no names, so these are new.
            problem.is_news |= !problem.names.is_empty();
        }
    }
}

fn is_new_or_worse(
    history: &AlertHistory,
    tracked: Option<&TrackedProblem>,
    sighting: &Sighting,
    now: UnixTime,
) -> bool {
    let is_update_due = !has_open_problem(history)
        || history
            .last_post
            .is_none_or(|time| time.is_older_than(UPDATE_INTERVAL, now));

    match tracked.map(|tracked| (tracked.status, tracked)) {
        Some((PostStatus::Acknowledged, _)) => true,
        Some((PostStatus::Posted, TrackedProblem { peak, .. })) => {
            let Severity { state, count } = sighting.severity;
            state > peak.state || is_update_due && count / 2 >= peak.count.max(1)
        }
        // A job that can't keep its history has only first runs, and could wait forever.
        None if history.revision == 0 => true,
        Some((PostStatus::NotPosted, _)) | None => match sighting.patience {
            Patience::None => true,
            Patience::AfterOutage => {
                let failure = history.tracked.get(COMMAND_FAILED);
                failure.is_none_or(|failure| failure.last_seen.is_older_than(CLEAR_PERIOD, now))
            }
            Patience::SecondRun => tracked.is_some(),
            Patience::AfterRestart => {
                tracked.is_some_and(|tracked| tracked.first_seen.is_older_than(RESTART_PERIOD, now))
            }
            Patience::GracePeriod => {
                // Without a cause of its own, it is probably a symptom of what was posted.
                let has_cause = sighting.causes.is_some();
                tracked.is_some_and(|tracked| tracked.first_seen.is_older_than(GRACE_PERIOD, now))
                    && (has_cause || is_update_due)
            }
        },
    }
}

/// Whether a problem that is critical, or that prevents a check, has not been posted for long.
fn is_reminder_due(
    history: &AlertHistory,
    sightings: &BTreeMap<String, Sighting>,
    now: UnixTime,
) -> bool {
    let is_serious = |(key, sighting): (&String, &Sighting)| {
        sighting.severity.state > CheckState::Warning && history.has_posted(key)
    };
    let last_post = history.last_post;
    last_post.is_some_and(|time| time.is_older_than(REMINDER_INTERVAL, now))
        && sightings.iter().any(is_serious)
}

fn has_open_problem(history: &AlertHistory) -> bool {
    let mut problems = history.tracked.values();
    problems.any(|problem| problem.status == PostStatus::Posted)
}

/// Records what the run saw, and forgets what has been gone for long enough.
fn observe(
    history: &mut AlertHistory,
    alert: &Alert,
    sightings: &BTreeMap<String, Sighting>,
    now: UnixTime,
) {
    for (key, sighting) in sightings {
        let new = || TrackedProblem::new(&sighting.headline, now);
        history.tracked.entry(key.clone()).or_insert_with(new);
    }

    let no_causes = BTreeSet::new();
    for (key, tracked) in &mut history.tracked {
        if let Some(&note) = alert.closing_notes.get(key) {
            tracked.closing_note = Some(note.to_owned());
        }
        let is_unchecked = alert.acknowledged.contains(key)
            || alert.covered.contains(key)
            || alert.unchecked.iter().any(|start| key.starts_with(start));
        match sightings.get(key) {
            Some(sighting) => {
                tracked.last_seen = now;
                update_peak(tracked, sighting.severity, now);
                update_causes(tracked, sighting.causes.as_ref(), now);
            }
            None if is_unchecked => {
                tracked.last_seen = now;
                tracked.last_near_peak = now;
                update_causes(tracked, None, now);
            }
            None => {
                update_peak(tracked, Severity::default(), now);
                update_causes(tracked, Some(&no_causes), now);
            }
        }
    }

    history.tracked.retain(|_, tracked| {
        tracked.status != PostStatus::NotPosted || !tracked.last_seen.is_older_than(MAX_GAP, now)
    });
    limit_causes(history);
}

fn update_peak(tracked: &mut TrackedProblem, current: Severity, now: UnixTime) {
    let peak = &mut tracked.peak;
    let is_lower = current.state < peak.state || current.count.saturating_mul(2) < peak.count;
    if is_lower && !tracked.last_near_peak.is_older_than(MEMORY, now) {
        return;
    }

    if is_lower {
        peak.state = peak.state.min(current.state);
        peak.count = peak.count.min(current.count);
    }
    tracked.last_near_peak = now;
}

/// Forgets the posted causes that have stayed away. If the causes are unknown, they all remain.
fn update_causes(tracked: &mut TrackedProblem, found: Option<&BTreeSet<String>>, now: UnixTime) {
    match (&mut tracked.causes, found) {
        (Some(known), _) => known.retain(|cause, last_seen| {
            if found.is_none_or(|found| found.contains(cause)) {
                *last_seen = now;
            }
            !last_seen.is_older_than(MEMORY, now)
        }),
        // The problem was posted without its causes, so nothing says which of them are new.
        (None, Some(found)) if tracked.status == PostStatus::Posted && !found.is_empty() => {
            remember_causes(tracked, found, now);
        }
        (None, _) => {}
    }
}

fn remember_causes(tracked: &mut TrackedProblem, found: &BTreeSet<String>, now: UnixTime) {
    let known = tracked.causes.get_or_insert_default();
    known.extend(found.iter().map(|cause| (cause.clone(), now)));
}

/// Stops tracking the causes of the problems for which the history has no room.
fn limit_causes(history: &mut AlertHistory) {
    let mut room = MAX_TRACKED_CAUSES;
    for tracked in history.tracked.values_mut() {
        let count = tracked.causes.as_ref().map_or(0, BTreeMap::len);
        match room.checked_sub(count) {
            Some(left) => room = left,
            None => tracked.causes = None,
        }
    }
}

/// Lists the keys of the posted problems that have stayed away.
fn find_cleared(history: &AlertHistory, alert: &Alert, now: UnixTime) -> Vec<String> {
    let is_being_retried = |key: &str| {
        let mut failures = alert.quiet_failures.iter();
        failures.any(|failures| failures.key == key && failures.are_being_retried)
    };

    history
        .tracked
        .iter()
        .filter(|(key, tracked)| {
            tracked.last_seen.is_older_than(CLEAR_PERIOD, now) && !is_being_retried(key)
        })
        .map(|(key, _)| key.clone())
        .collect()
}

fn choose_event(
    history: &AlertHistory,
    alert: &Alert,
    sightings: &BTreeMap<String, Sighting>,
    cleared: &[String],
) -> Option<AlertEvent> {
    let open: Vec<&String> = history
        .tracked
        .iter()
        .filter(|(key, tracked)| tracked.status == PostStatus::Posted && !cleared.contains(key))
        .map(|(key, _)| key)
        .collect();
    let is_present = |key: &&String| sightings.contains_key(*key);
    let is_newly_acknowledged =
        |key: &&String| !is_present(key) && alert.acknowledged.contains(key);

    if alert.problems.iter().any(|problem| problem.is_news) {
        Some(if open.is_empty() {
            AlertEvent::Problem
        } else {
            AlertEvent::Worse
        })
    } else if open.iter().any(is_newly_acknowledged) {
        Some(AlertEvent::Acknowledged)
    } else if cleared.is_empty() {
        None
    } else if open.is_empty() && alert.problems.is_empty() {
        Some(AlertEvent::Resolved)
    } else if open.iter().any(is_present) {
        Some(AlertEvent::Cleared)
    } else {
        // The other problems are probably about to clear, and one post can say it for all.
        None
    }
}

/// Records a post, which names all problems of the run, and not only the news.
fn record_post(
    history: &mut AlertHistory,
    alert: &Alert,
    sightings: &BTreeMap<String, Sighting>,
    now: UnixTime,
) {
    history.last_post = Some(now);
    history.not_before = None;

    for key in &alert.acknowledged {
        if !sightings.contains_key(key) {
            let new = || TrackedProblem::new(key, now);
            let tracked = history.tracked.entry(key.clone()).or_insert_with(new);
            tracked.status = PostStatus::Acknowledged;
            tracked.peak = Severity::default();
        }
    }

    for (key, tracked) in &mut history.tracked {
        if let Some(sighting) = sightings.get(key) {
            tracked.status = PostStatus::Posted;
            tracked.headline.clone_from(&sighting.headline);
            tracked.peak.state = tracked.peak.state.max(sighting.severity.state);
            tracked.peak.count = tracked.peak.count.max(sighting.severity.count);
            if let Some(found) = &sighting.causes {
                remember_causes(tracked, found, now);
            }
        }
    }
    limit_causes(history);
}
