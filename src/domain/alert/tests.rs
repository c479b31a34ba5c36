//! Plays the runs of a job against the rules for posting.

use std::ops::RangeInclusive;
use std::time::Duration;

use proptest::prelude::*;

use super::AlertEvent::{Acknowledged, Cleared, Problem, Reminder, Resolved, Worse};
use super::*;
use crate::domain::check::CheckState::{Critical, Unknown, Warning};
use crate::domain::signature::SignatureCache;

const NOTHING: [AlertEvent; 0] = [];

/// A job that runs every five minutes, and keeps its history as JSON.
struct Job {
    stored: String,
    now: Instant,
    is_webhook_down: bool,
    last_post: Alert,
}

impl Job {
    /// A job that has run before, and found nothing.
    fn new() -> Self {
        let mut job = Self::with_history("{}");
        job.run(&found([]));
        job
    }

    fn with_history(stored: &str) -> Self {
        Self {
            stored: stored.to_owned(),
            now: Instant::from_unix_micros(1_800_000_000_000_000),
            is_webhook_down: false,
            last_post: Alert::default(),
        }
    }

    /// Returns the event that the webhook accepted.
    fn run(&mut self, findings: &Alert) -> Option<AlertEvent> {
        self.now = self.now.saturating_add(Duration::from_mins(5));
        let history = serde_json::from_str(&self.stored).unwrap();
        let decision = decide(&history, findings, self.now);

        let has_failed = self.is_webhook_down && decision.event.is_some();
        let next = if has_failed {
            decision.history_if_unsent
        } else {
            decision.history
        };
        self.stored = serde_json::to_string(&next).unwrap();

        let event = decision.event.filter(|_| !has_failed);
        if event.is_some() {
            self.last_post = decision.alert;
        }
        event
    }

    fn run_for(&mut self, minutes: u32, findings: &Alert) -> Vec<AlertEvent> {
        (0..minutes / 5)
            .filter_map(|_| self.run(findings))
            .collect()
    }
}

fn found(problems: impl IntoIterator<Item = AlertProblem>) -> Alert {
    Alert {
        problems: Vec::from_iter(problems),
        ..Alert::default()
    }
}

fn problem(key: &str, state: CheckState, count: i64) -> AlertProblem {
    AlertProblem {
        key: Some(key.to_owned()),
        count,
        ..AlertProblem::new(state, format!("{key} is wrong. Fix it."), None)
    }
}

fn pause(name: &str) -> AlertProblem {
    AlertProblem {
        patience: Patience::GracePeriod,
        names: vec![name.to_owned()],
        ..problem("paused", Warning, 1)
    }
}

fn failed(count: i64, errors: &[&str]) -> AlertProblem {
    let cause = |error: &&str| AlertCause {
        key: ErrorGroupKey(SignatureCache::default().get(Some(error))),
        is_new: false,
        is_recent: true,
        count: 1,
        error: (*error).to_owned(),
        class: None,
        message_types: Vec::new(),
        tenants: Vec::new(),
        advice: String::new(),
        command: String::new(),
    };
    let state = if count > 100 { Critical } else { Warning };
    AlertProblem {
        causes: Some(errors.iter().map(cause).collect()),
        ..problem("failed", state, count)
    }
}

#[test]
fn a_problem_that_comes_and_goes_is_one_incident() {
    let mut job = Job::new();
    let present = found([problem("a", Critical, 10)]);
    assert_eq!(job.run(&present), Some(Problem));

    for _ in 0..20 {
        assert_eq!(job.run_for(25, &found([])), NOTHING);
        assert_eq!(job.run_for(10, &present), NOTHING);
    }
    assert_eq!(job.run_for(600, &found([])), [Resolved]);
    assert_eq!(job.last_post.cleared, ["a is wrong"]);
    assert_eq!(job.run(&present), Some(Problem));
}

#[test]
fn a_problem_that_may_pass_is_posted_if_it_lasts_or_turns_critical() {
    let mut job = Job::new();
    for _ in 0..34 {
        assert_eq!(job.run_for(25, &found([pause("A")])), NOTHING);
        assert_eq!(job.run_for(15, &found([])), NOTHING);
    }

    // A run between two pauses doesn't start the wait again.
    assert_eq!(job.run_for(20, &found([pause("A")])), NOTHING);
    assert_eq!(job.run(&found([])), None);
    assert_eq!(job.run_for(10, &found([pause("A")])), [Problem]);
    assert_eq!(job.run_for(60, &found([pause("A"), pause("B")])), [Worse]);

    let critical = found([problem("paused", Critical, 1)]);
    assert_eq!(job.run_for(5, &critical), [Worse]);
    assert_eq!(Job::new().run(&critical), Some(Problem));
}

#[test]
fn an_open_problem_delays_a_symptom_but_not_a_pause() {
    let letter = || failed(1, &["invalid"]);
    let symptom = || AlertProblem {
        patience: Patience::GracePeriod,
        ..problem("backlog", Warning, 1)
    };

    let mut job = Job::new();
    assert_eq!(job.run(&found([letter()])), Some(Problem));
    assert_eq!(job.run_for(35, &found([letter(), pause("A")])), [Worse]);

    let mut job = Job::new();
    assert_eq!(job.run(&found([letter()])), Some(Problem));
    assert_eq!(job.run_for(120, &found([letter(), symptom()])), NOTHING);
    assert_eq!(job.run_for(120, &found([letter(), symptom()])), [Worse]);
}

#[test]
fn a_job_without_a_history_posts_every_problem_at_once() {
    let alert = found([pause("A")]);
    assert_eq!(Job::with_history("{}").run(&alert), Some(Problem));
}

#[test]
fn growth_is_compared_with_the_peak_and_posted_rarely() {
    let mut job = Job::new();
    let mut events = Vec::new();
    // Each scan of the service empties the dead letters, and they return in greater numbers.
    for step in 1..=48 {
        events.extend(job.run(&found([failed(step * 10, &["timeout"])])));
        events.extend(job.run(&found([failed(1, &["timeout"])])));
    }
    assert_eq!(events, [Problem, Worse, Worse], "first, critical, doubled");
}

#[test]
fn one_undecided_dead_letter_hides_no_later_outage() {
    let mut job = Job::new();
    let outage = found([failed(500, &["timeout", "invalid"])]);
    let leftover = found([failed(1, &["invalid"])]);
    assert_eq!(job.run(&outage), Some(Problem));

    assert_eq!(job.run_for(50, &leftover), NOTHING);
    assert_eq!(job.run(&outage), None);
    assert_eq!(job.run_for(70, &leftover), NOTHING);
    let one_more = found([failed(2, &["timeout", "invalid"])]);
    assert_eq!(job.run(&one_more), Some(Worse), "the error is new again");
    assert!(job.last_post.problems[0].has_new_cause());
    assert_eq!(job.run(&outage), Some(Worse));
}

/// Dead letters of these types, which all have the same error.
fn failed_types(names: &[&str], is_recent: bool) -> Alert {
    let mut problem = failed(27, &["timeout"]);
    for cause in problem.causes.iter_mut().flatten() {
        cause.message_types = names.iter().map(|name| ((*name).to_owned(), 1)).collect();
        cause.is_recent = is_recent;
    }
    found([problem])
}

#[test]
fn old_dead_letters_hide_neither_another_type_nor_failures_after_a_quiet_time() {
    let mut job = Job::new();
    assert_eq!(job.run_for(60, &failed_types(&["A"], true)), [Problem]);
    assert_eq!(job.run_for(60, &failed_types(&["A", "B"], true)), [Worse]);
    assert_eq!(job.run_for(120, &failed_types(&["A", "B"], false)), NOTHING);
    assert_eq!(job.run_for(60, &failed_types(&["A", "B"], true)), [Worse]);
}

#[test]
fn only_a_serious_problem_that_is_not_acknowledged_is_repeated() {
    let events = |state| Job::new().run_for(25 * 60, &found([problem("a", state, 1)]));
    assert_eq!(events(Critical), [Problem, Reminder, Reminder]);
    assert_eq!(events(Warning), [Problem]);

    let mut job = Job::new();
    job.run(&found([problem("a", Critical, 1)]));
    let acknowledged = Alert {
        acknowledged: vec!["a".to_owned()],
        ..found([])
    };
    assert_eq!(job.run_for(25 * 60, &acknowledged), [Acknowledged]);
}

#[test]
fn other_sagas_are_news_but_only_more_are_worse() {
    let night = |names: &[&str]| {
        found([AlertProblem {
            names: names.iter().map(|&name| name.to_owned()).collect(),
            ..problem("sagas", CheckState::Warning, 0)
        }])
    };
    let time = Instant::from_pg_micros(0);
    let history = decide(&AlertHistory::default(), &night(&["a", "b"]), time).history;

    for (names, has_only_shifted) in [(&["c"][..], true), (&["a", "b", "c"], false)] {
        let problem = &decide(&history, &night(names), time).alert.problems[0];
        assert!(problem.is_news);
        assert_eq!(problem.has_only_shifted, has_only_shifted);
    }
}

#[test]
fn a_headline_that_moves_to_another_problem_is_not_cleared() {
    let failure = AlertProblem {
        cleared_as: Some("The step failed".to_owned()),
        ..problem("step", CheckState::Critical, 1)
    };
    let unfinished = AlertProblem {
        text: failure.text.clone(),
        ..problem("unfinished", CheckState::Warning, 1)
    };
    let time = Instant::from_pg_micros(0);
    let history = decide(&AlertHistory::default(), &found([failure]), time).history;

    let next_night = time.saturating_add(Duration::from_hours(24));
    let alert = decide(&history, &found([unfinished]), next_night).alert;

    assert_eq!(alert.cleared, ["The step failed"]);
}

#[test]
fn a_query_that_fails_once_is_not_posted() {
    let unknown = found([AlertProblem {
        patience: Patience::SecondRun,
        ..problem("unknown roles", Unknown, 0)
    }]);

    let mut job = Job::new();
    assert_eq!(job.run(&unknown), None);
    assert_eq!(job.run_for(60, &found([])), NOTHING);
    assert_eq!(job.run_for(10, &unknown), [Problem]);
}

#[test]
fn what_a_restart_causes_is_posted_only_if_it_lasts() {
    let unsettled = found([AlertProblem {
        patience: Patience::AfterRestart,
        ..problem("instances", Critical, 1)
    }]);

    let mut job = Job::new();
    assert_eq!(job.run(&unsettled), None);
    assert_eq!(job.run_for(60, &found([])), NOTHING);
    assert_eq!(job.run_for(10, &unsettled), [Problem]);
}

#[test]
fn a_job_gets_time_to_catch_up_after_the_database_was_down() {
    let overdue = found([AlertProblem {
        patience: Patience::AfterOutage,
        ..problem("jobs", Warning, 1)
    }]);
    let after_outage = || {
        let mut job = Job::new();
        job.run_for(60, &found([problem(COMMAND_FAILED, Unknown, 0)]));
        assert_eq!(job.run_for(10, &overdue), NOTHING);
        job
    };

    assert_eq!(after_outage().run_for(60, &found([])), [Resolved]);
    assert_eq!(after_outage().run_for(60, &overdue), [Problem]);
    assert_eq!(Job::new().run(&overdue), Some(Problem));
}

#[test]
fn a_message_that_is_being_retried_is_not_resolved() {
    let quiet = |are_being_retried| Alert {
        quiet_failures: vec![QuietFailures {
            key: "failed".to_owned(),
            profile: None,
            service: "orders".to_owned(),
            are_being_retried,
        }],
        ..found([])
    };

    let mut job = Job::new();
    assert_eq!(job.run(&found([failed(1, &["invalid"])])), Some(Problem));
    assert_eq!(job.run_for(45, &quiet(true)), NOTHING);
    assert_eq!(job.run(&found([failed(1, &["invalid"])])), None);
    assert_eq!(job.run_for(45, &quiet(true)), NOTHING);
    assert_eq!(job.run(&quiet(false)), Some(Resolved));
}

#[test]
fn only_the_last_problem_to_clear_is_resolved() {
    let a = || problem("a", Warning, 1);
    let both = found([a(), problem("b", Critical, 1)]);
    let mut job = Job::new();

    assert_eq!(job.run(&both), Some(Problem));
    assert_eq!(job.run_for(60, &found([a()])), [Cleared]);
    assert_eq!(job.last_post.cleared, ["b is wrong"]);

    assert_eq!(job.run(&both), Some(Worse));
    assert_eq!(job.run_for(15, &found([a()])), NOTHING);
    assert_eq!(job.run_for(60, &found([])), [Resolved]);
    assert_eq!(job.last_post.cleared.len(), 2);
}

#[test]
fn nothing_clears_while_the_database_is_down() {
    let present = found([problem("a", Critical, 9)]);
    let down = Alert {
        unchecked: vec![String::new()],
        ..found([problem("error", Unknown, 0)])
    };

    let mut job = Job::new();
    assert_eq!(job.run(&present), Some(Problem));
    assert_eq!(job.run_for(180, &down), [Worse]);
    assert_eq!(job.run_for(60, &present), [Cleared]);
    assert_eq!(job.last_post.cleared, ["error is wrong"]);
}

#[test]
fn a_page_that_the_webhook_refused_is_sent_later_even_if_its_problem_has_gone() {
    let once = AlertProblem::new(Critical, "Step `page` found 1 match.".to_owned(), None);
    let mut job = Job::new();
    job.is_webhook_down = true;
    job.run(&found([once, problem("a", Critical, 1)]));
    let found_at = job.now;
    job.run_for(120, &found([]));

    job.is_webhook_down = false;
    assert_eq!(job.run(&found([])), Some(Problem));
    let times = Vec::from_iter(job.last_post.problems.iter().map(|it| it.unsent_since));
    assert_eq!(times, [Some(found_at); 2]);
    assert_eq!(job.run_for(120, &found([])), [Resolved]);
}

#[test]
fn a_receipt_is_posted_once_even_if_the_webhook_refused_it_at_first() {
    let mut job = Job::new();
    let paid = Alert {
        receipts: vec!["Refunded 40 EUR.".to_owned()],
        ..Alert::default()
    };

    job.is_webhook_down = true;
    job.run(&paid);
    job.run(&found([]));
    job.is_webhook_down = false;

    assert_eq!(job.run_for(60, &found([])), [AlertEvent::Report]);
    assert!(matches!(&job.last_post.receipts[..], [only] if only.ends_with("40 EUR.")));
}

#[test]
fn an_acknowledged_problem_is_resolved_only_when_it_clears() {
    type Keys = &'static [&'static str];

    // The open problems, the acknowledged ones, and what is posted within an hour.
    let hours: [(Keys, Keys, &[AlertEvent]); 10] = [
        (&[], &["never posted"], &[]),
        (&[], &[], &[]),
        (&["a"], &[], &[Problem]),
        (&[], &["a"], &[Acknowledged]),
        (&["a"], &[], &[Problem]),
        (&["a", "b"], &[], &[Worse]),
        (&["b"], &["a"], &[Acknowledged]),
        (&[], &["a"], &[Resolved]),
        (&[], &[], &[Resolved]),
        (&[], &[], &[]),
    ];

    let mut job = Job::new();
    for (hour, (open, acknowledged, expected)) in hours.into_iter().enumerate() {
        let alert = Alert {
            acknowledged: acknowledged.iter().map(|key| (*key).to_owned()).collect(),
            ..found(open.iter().map(|key| problem(key, Warning, 1)))
        };
        assert_eq!(job.run_for(60, &alert), expected, "hour {hour}");
    }
}

#[test]
fn the_history_stays_within_its_size() {
    let letters = |number: u32| {
        String::from_iter(
            number
                .to_string()
                .bytes()
                .map(|digit| char::from(digit + 49)),
        )
    };
    let errors = Vec::from_iter((0..5_000).map(|number| format!("error z{}", letters(number))));
    let errors = Vec::from_iter(errors.iter().map(String::as_str));
    let long = AlertProblem::new(Critical, "x".repeat(9_000), Some("y".repeat(500)));

    let mut job = Job::new();
    for count in [1_000, 5_000] {
        job.is_webhook_down = false;
        job.run(&found([failed(1, &errors[..count])]));
        job.is_webhook_down = true;
        job.run(&found(vec![long.clone(); 100]));
        assert!(job.stored.len() < 45_000, "{}", job.stored.len());
    }
}

/// A period in which every run finds the same.
#[derive(Clone, Debug)]
struct Period {
    runs: u32,
    /// The state and count of the problems `a` and `b`.
    problems: [Option<(CheckState, i64)>; 2],
    is_webhook_down: bool,
}

fn periods(runs: RangeInclusive<u32>) -> impl Strategy<Value = Vec<Period>> {
    let severity = || prop::option::of((prop::sample::select(vec![Warning, Critical]), 1..500_i64));
    let period = (runs, [severity(), severity()], prop::bool::weighted(0.2)).prop_map(
        |(runs, problems, is_webhook_down)| Period {
            runs,
            problems,
            is_webhook_down,
        },
    );
    prop::collection::vec(period, 1..30)
}

impl Period {
    fn findings(&self) -> Alert {
        let problems = ["a", "b"].into_iter().zip(self.problems);
        found(problems.filter_map(|(key, it)| it.map(|(state, count)| problem(key, state, count))))
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    /// The model is someone who reads every post, and believes in a problem until one clears it.
    #[test]
    fn a_reader_knows_every_problem_and_gets_no_false_all_clear(periods in periods(1..=15)) {
        let calm = Period { runs: 8, problems: [None; 2], is_webhook_down: false };
        let mut job = Job::new();
        let mut believed: Vec<(String, CheckState)> = Vec::new();
        let mut last_six_runs = std::collections::VecDeque::new();

        for period in periods.iter().chain([&calm]) {
            job.is_webhook_down = period.is_webhook_down;
            let findings = period.findings();
            for _ in 0..period.runs {
                last_six_runs.push_front(findings.clone());
                last_six_runs.truncate(6);

                if let Some(event) = job.run(&findings) {
                    let post = &job.last_post;
                    let recent = last_six_runs.iter().flat_map(|run| &run.problems);
                    for problem in recent {
                        prop_assert!(!post.cleared.iter().any(|it| *it == problem.headline()));
                    }

                    believed.retain(|(headline, _)| !post.cleared.contains(headline));
                    believed.extend(post.problems.iter().map(|it| (it.headline().into_owned(), it.state)));
                    prop_assert_eq!(event == Resolved, believed.is_empty());
                }

                for problem in findings.problems.iter().filter(|_| !period.is_webhook_down) {
                    let is_known = believed.iter().any(|(headline, state)| {
                        *headline == problem.headline() && *state >= problem.state
                    });
                    prop_assert!(is_known, "{problem:?} was swallowed");
                }
            }
        }
        prop_assert!(believed.is_empty(), "no all-clear for {believed:?}");
    }

    #[test]
    fn a_job_that_finds_the_same_for_hours_falls_silent(periods in periods(1..=6)) {
        let mut job = Job::new();
        for period in &periods {
            job.run_for(period.runs * 5, &period.findings());
        }

        let findings = periods.last().unwrap().findings();
        prop_assert!(job.run_for(240, &findings).len() <= 2);
        prop_assert!(matches!(job.run_for(600, &findings)[..], [] | [Reminder]));
    }
}
