//! Table-driven tests of the rules.

mod real_errors;

use proptest::prelude::*;

use super::*;
use crate::base::instant::Instant;
use crate::domain::failure_reason::FailureReason;

const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

fn case(error: &str, attempts: i32) -> FailureCase<'_> {
    FailureCase {
        attempts: Some(attempts),
        ..FailureCase::from_error(Some(error), NOW)
    }
}

fn case_with_reason(number: i32, error: &'static str, attempts: i32) -> FailureCase<'static> {
    FailureCase {
        reason: Some(FailureReason::from_i32(number)),
        ..case(error, attempts)
    }
}

#[track_caller]
fn assert_decision(case: &FailureCase<'_>, verdict: Verdict, rule: &str) {
    let judgement = Judge::default().judge(case).unwrap();
    assert_eq!(
        (judgement.verdict, judgement.rule.as_str()),
        (verdict, rule),
        "{case:?}: {}",
        judgement.why
    );
}

fn error_with_status(status: u16) -> String {
    format!(
        "System.Net.Http.HttpRequestException: Response status code does not indicate success: \
         {status}."
    )
}

#[test]
fn a_status_is_classified_by_its_code_attempts_and_deadline() {
    let later = NOW.saturating_add(std::time::Duration::from_secs(600));
    for (code, attempts, deadline, verdict, rule) in [
        // A status alone never means that the request was rejected.
        (402, 1, None, Verdict::Page, "unknown"),
        (402, 6, None, Verdict::Quarantine, "repeated"),
        (404, 4, None, Verdict::Page, "unknown"),
        (410, 6, None, Verdict::Quarantine, "repeated"),
        (409, 1, None, Verdict::Probe, "duplicate"),
        // These are retried although they are 4xx.
        (408, 1, None, Verdict::Retry, "transient"),
        (408, 6, None, Verdict::Retry, "transient"),
        (429, 7, None, Verdict::Retry, "transient"),
        // The same 400 becomes poison on the fifth attempt.
        (400, 1, None, Verdict::Page, "unknown"),
        (400, 4, None, Verdict::Page, "unknown"),
        (400, 5, None, Verdict::Quarantine, "repeated"),
        (400, 6, None, Verdict::Quarantine, "repeated"),
        // A transient error is retried until its deadline. The cap of eight attempts only changes
        // which rule decides.
        (503, 1, None, Verdict::Retry, "transient"),
        (503, 7, Some(later), Verdict::Retry, "transient"),
        (503, 8, Some(later), Verdict::Retry, "out-of-attempts"),
        (503, 1, Some(NOW), Verdict::Quarantine, "past-deadline"),
        (408, 8, None, Verdict::Retry, "out-of-attempts"),
        (500, 2, None, Verdict::Retry, "transient"),
        (504, 2, None, Verdict::Retry, "transient"),
    ] {
        let text = error_with_status(code);
        let case = FailureCase {
            deadline,
            ..case(&text, attempts)
        };
        assert_decision(&case, verdict, rule);
    }
}

#[test]
fn the_verdict_after_the_deadline_depends_on_the_type() {
    let judge = Judge {
        overrides: vec![LimitsOverride {
            message_type: "Payments.*".parse().unwrap(),
            attempts: Some(2),
            same_error: None,
            after_retries: Some(Verdict::Compensate),
        }],
        ..Judge::default()
    };

    let text = error_with_status(503);
    for (message_type, deadline, verdict) in [
        ("Payments.Capture", None, Verdict::Retry),
        ("Payments.Capture", Some(NOW), Verdict::Compensate),
        ("Orders.Place", Some(NOW), Verdict::Quarantine),
    ] {
        let case = FailureCase {
            message_type: Some(message_type),
            deadline,
            ..case(&text, 1)
        };
        assert_eq!(
            judge.judge(&case).unwrap().verdict,
            verdict,
            "{message_type} {deadline:?}"
        );
    }

    assert_eq!(
        judge.limits_for(Some("Payments.Capture")).same_error,
        5,
        "a limit that is not overridden keeps its default"
    );
}

#[test]
fn exhausted_attempts_do_not_change_the_verdict() {
    let judge = judge_with_rule_for_404(Verdict::Retry);

    for code in [503, 404] {
        let text = error_with_status(code);
        for (attempts, used_up) in [(7, false), (8, true), (100, true)] {
            let judgement = judge.judge(&case(&text, attempts)).unwrap();
            assert_eq!(
                (judgement.verdict, judgement.attempts_used_up),
                (Verdict::Retry, used_up),
                "{code} {attempts}"
            );
        }
    }
}

#[test]
fn the_reason_decides_if_there_is_no_status() {
    for (case, verdict, rule) in [
        (
            case_with_reason(3, "boom", 1),
            Verdict::Quarantine,
            "unreadable",
        ),
        (
            case_with_reason(4, "", 1),
            Verdict::Quarantine,
            "unreadable",
        ),
        (
            case_with_reason(18, "seen too often", 1),
            Verdict::Quarantine,
            "unreadable",
        ),
        (case_with_reason(1, "", 3), Verdict::Retry, "transient"),
        (case_with_reason(2, "boom", 3), Verdict::Retry, "transient"),
        (
            case_with_reason(8, "slow down", 8),
            Verdict::Retry,
            "out-of-attempts",
        ),
        (case_with_reason(6, "", 2), Verdict::Probe, "no-outcome"),
        (
            case_with_reason(
                5,
                "it — last error: System.Text.Json.JsonException: '<' is invalid",
                10,
            ),
            Verdict::Quarantine,
            "unreadable",
        ),
        (
            case_with_reason(5, "it, last error: System.TimeoutException: late", 10),
            Verdict::Retry,
            "out-of-attempts",
        ),
        (case_with_reason(0, "", 1), Verdict::Page, "unknown"),
    ] {
        assert_decision(&case, verdict, rule);
    }
}

#[test]
fn the_exception_decides_if_there_is_no_status() {
    for (case, verdict, rule) in [
        (
            case(
                "FluentValidation.ValidationException: Validation failed:",
                1,
            ),
            Verdict::Quarantine,
            "unreadable",
        ),
        (
            case("System.TimeoutException: The operation has timed out.", 2),
            Verdict::Retry,
            "transient",
        ),
        (
            case(
                "Shop.SaveException: no\n ---> System.Net.Sockets.SocketException (111): \
                 Connection refused\n   at A.B()",
                2,
            ),
            Verdict::Retry,
            "transient",
        ),
        (
            case(
                "Npgsql.PostgresException (0x80004005): 40001: could not serialize access",
                2,
            ),
            Verdict::Retry,
            "transient",
        ),
        (
            case(
                "Npgsql.PostgresException (0x80004005): 42P01: relation does not exist",
                2,
            ),
            Verdict::Page,
            "needs-repair",
        ),
        (
            case(
                "Npgsql.PostgresException (0x80004005): 57P03: the database system is starting up",
                2,
            ),
            Verdict::Retry,
            "transient",
        ),
        (
            case(
                "Npgsql.PostgresException (0x80004005): 53100: could not extend file: No space \
                 left",
                2,
            ),
            Verdict::Retry,
            "transient",
        ),
        (
            case("System.NullReferenceException: Object reference", 1),
            Verdict::Page,
            "unknown",
        ),
        (
            case("System.NullReferenceException: Object reference", 5),
            Verdict::Quarantine,
            "repeated",
        ),
        (case("boom", 4), Verdict::Page, "unknown"),
    ] {
        assert_decision(&case, verdict, rule);
    }
}

#[test]
fn a_duplicate_is_never_poison() {
    for error in [
        "Npgsql.PostgresException (0x80004005): 23505: duplicate key value violates unique \
         constraint",
        "Shop.DuplicateMessageException: seen before",
    ] {
        for attempts in [1, 5, 100] {
            assert_decision(&case(error, attempts), Verdict::Probe, "duplicate");
        }
    }
}

#[test]
fn an_at_most_once_message_is_never_retried() {
    let judge = judge_with_rule_for_404(Verdict::Retry);

    for (code, verdict) in [
        (503, Verdict::Probe),
        (408, Verdict::Probe),
        (404, Verdict::Probe),
        (422, Verdict::Page),
    ] {
        let text = error_with_status(code);
        let at_most_once_case = FailureCase {
            is_at_most_once: true,
            ..case(&text, 1)
        };
        assert_eq!(
            judge.judge(&at_most_once_case).unwrap().verdict,
            verdict,
            "{code}"
        );
    }
}

#[test]
fn a_status_outranks_the_exception_and_the_reason() {
    let text = error_with_status(422);
    let case = FailureCase {
        reason: Some(FailureReason::TRANSPORT_EXCEPTION),
        ..case(&text, 1)
    };
    assert_decision(&case, Verdict::Page, "unknown");
}

#[test]
fn a_breaker_decides_only_on_known_state() {
    let text = error_with_status(503);
    let at = |seconds| Some(NOW.saturating_add(std::time::Duration::from_secs(seconds)));
    for (breaker, deadline, verdict, rule) in [
        (CircuitBreaker::Closed, at(60), Verdict::Retry, "transient"),
        (
            CircuitBreaker::HalfOpen,
            at(60),
            Verdict::Probe,
            "breaker-open",
        ),
        (
            CircuitBreaker::Open(None),
            at(60),
            Verdict::Retry,
            "transient",
        ),
        (
            CircuitBreaker::Open(at(30)),
            at(60),
            Verdict::Retry,
            "transient",
        ),
        (
            CircuitBreaker::Open(at(60)),
            at(60),
            Verdict::Quarantine,
            "breaker-open",
        ),
        (
            CircuitBreaker::Open(at(90)),
            None,
            Verdict::Retry,
            "transient",
        ),
    ] {
        let case = FailureCase {
            breaker: Some(breaker),
            deadline,
            ..case(&text, 1)
        };
        assert_decision(&case, verdict, rule);
    }
}

#[test]
fn a_message_that_has_not_failed_is_not_judged() {
    let judge = Judge::default();
    let without_error = |attempts| FailureCase {
        attempts: Some(attempts),
        ..FailureCase::from_error(None, NOW)
    };
    assert_eq!(judge.judge(&without_error(7)), None);
    assert!(judge.tried_rules(&without_error(7)).is_empty());

    assert_decision(&without_error(8), Verdict::Probe, "no-outcome");
    assert_eq!(
        judge.judge(&FailureCase {
            reason: Some(FailureReason::UNKNOWN),
            ..without_error(1)
        }),
        None,
        "99 is the column's default"
    );

    let dead = FailureCase {
        is_dead_lettered: true,
        ..without_error(0)
    };
    assert_decision(&dead, Verdict::Page, "unknown");
}

#[test]
fn a_message_that_never_reported_an_outcome_needs_a_check_as_a_dead_letter_too() {
    let promoted = FailureCase {
        attempts: Some(16),
        reason: Some(FailureReason::UNKNOWN),
        is_dead_lettered: true,
        ..FailureCase::from_error(None, NOW)
    };
    assert_decision(&promoted, Verdict::Probe, "no-outcome");

    // The service gives its own dead letters a reason, and may have dropped their error.
    let by_service = FailureCase {
        reason: Some(FailureReason::MAX_ATTEMPTS_EXCEEDED),
        ..promoted
    };
    assert_decision(&by_service, Verdict::Page, "unknown");
}

#[test]
fn the_same_error_is_counted_over_the_incarnations_of_a_message() {
    let judge = Judge::default();
    let text = error_with_status(400);
    let fresh = case(&text, 1);
    assert_eq!(
        (
            judge.repeats_to_change_verdict(&fresh),
            judge.has_reached_repeat_limit(&fresh)
        ),
        (Some(4), false)
    );

    let repeated = FailureCase {
        earlier_attempts: 4,
        ..fresh
    };
    assert_eq!(judge.judge(&repeated).unwrap().verdict, Verdict::Quarantine);
    assert_eq!(
        (
            judge.repeats_to_change_verdict(&repeated),
            judge.has_reached_repeat_limit(&repeated)
        ),
        (None, true)
    );

    let transient = error_with_status(503);
    assert_eq!(
        judge.repeats_to_change_verdict(&case(&transient, 1)),
        None,
        "a transient error never becomes poison"
    );
    assert_eq!(
        judge.repeats_to_change_verdict(&case_with_reason(0, "", 1)),
        None,
        "errors without a text are not counted as repeats"
    );
}

fn rule(verdict: Verdict) -> ConfiguredRule {
    ConfiguredRule {
        name: "own".to_owned(),
        verdict,
        message_types: Vec::new(),
        reasons: Vec::new(),
        statuses: Vec::new(),
        exceptions: Vec::new(),
        error_contains: Vec::new(),
        error_matches: Vec::new(),
        signatures: Vec::new(),
    }
}

fn judge_with_rule_for_404(verdict: Verdict) -> Judge {
    let rule = ConfiguredRule {
        statuses: parse_all(&["404"]),
        ..rule(verdict)
    };
    Judge {
        rules: vec![rule],
        ..Judge::default()
    }
}

fn parse_all<T: FromStr<Err: fmt::Debug>>(texts: &[&str]) -> Vec<T> {
    texts.iter().map(|text| text.parse().unwrap()).collect()
}

/// Whether a configured rule with these conditions decides on a throttled `Payments.Capture` that
/// failed with status 503.
fn rule_decides(set_conditions: impl FnOnce(&mut ConfiguredRule)) -> bool {
    let mut rule = rule(Verdict::Page);
    set_conditions(&mut rule);
    assert!(!rule.is_empty());

    let text = error_with_status(503);
    let case = FailureCase {
        message_type: Some("Payments.Capture"),
        reason: Some(FailureReason::THROTTLED),
        ..case(&text, 1)
    };
    let judge = Judge {
        rules: vec![rule],
        ..Judge::default()
    };
    judge.judge(&case).unwrap().rule == "own"
}

#[test]
fn a_configured_rule_comes_first_if_any_value_of_its_condition_matches() {
    let message_types = |globs| rule_decides(|rule| rule.message_types = parse_all(globs));
    assert!(message_types(&["Payments.*"]));
    assert!(!message_types(&["Orders.*"]));

    let statuses = |statuses| rule_decides(|rule| rule.statuses = parse_all(statuses));
    assert!(statuses(&["503"]));
    assert!(statuses(&["4xx", "5xx"]));
    assert!(!statuses(&["4xx"]));

    let reason = |reason| rule_decides(|rule| rule.reasons = vec![reason]);
    assert!(reason(FailureReason::THROTTLED));
    assert!(!reason(FailureReason::NONE));

    let exceptions = |names| rule_decides(|rule| rule.exceptions = parse_all(names));
    assert!(exceptions(&["HttpRequest*"]));
    assert!(exceptions(&["System.Net.Http.*"]));
    assert!(!exceptions(&["Shop.*"]));

    let contains = |parts| rule_decides(|rule| rule.error_contains = parse_all(parts));
    assert!(contains(&["indicate"]));
    assert!(!contains(&["Indicate"]));

    let matches = |patterns| rule_decides(|rule| rule.error_matches = parse_all(patterns));
    assert!(matches(&[r"success: 5\d\d"]));
    assert!(!matches(&["^success"]));

    let signature = |signature| rule_decides(|rule| rule.signatures = vec![signature]);
    assert!(signature(
        case(&error_with_status(503), 1).signature.unwrap()
    ));
    assert!(!signature("0000000000000000".parse().unwrap()));
}

#[test]
fn a_configured_rule_needs_all_its_conditions_to_match() {
    assert!(!rule_decides(|rule| {
        rule.statuses = parse_all(&["503"]);
        rule.reasons = vec![FailureReason::NONE];
    }));
}

#[test]
fn a_configured_retry_ends_at_the_deadline() {
    let judge = judge_with_rule_for_404(Verdict::Retry);

    let text = error_with_status(404);
    let late = FailureCase {
        deadline: Some(NOW),
        ..case(&text, 1)
    };
    assert_eq!(judge.judge(&late).unwrap().verdict, Verdict::Quarantine);
}

#[test]
fn rules_are_listed_up_to_the_deciding_one() {
    let judge = judge_with_rule_for_404(Verdict::Page);

    let text = error_with_status(503);
    let tried = judge.tried_rules(&case(&text, 1));
    let names: Vec<&str> = tried.iter().map(|tried| tried.rule.as_str()).collect();
    assert_eq!(names.first(), Some(&"own"));
    assert_eq!(names.last(), Some(&"transient"));
    assert_eq!(tried[0].description, "different status");
    assert_eq!(
        tried
            .iter()
            .filter(|tried| tried.judgement.is_some())
            .count(),
        1
    );
}

#[test]
fn a_number_is_a_status_only_where_it_is_called_one() {
    for (text, expected) in [
        (
            "Response status code does not indicate success: 503 (Service Unavailable).",
            Some(503),
        ),
        (
            "The remote server returned an error: (400) Bad Request.",
            Some(400),
        ),
        ("HTTP 429: slow down", Some(429)),
        ("HTTP/1.1 502", Some(502)),
        ("StatusCode: 404, ReasonPhrase: 'x'", Some(404)),
        ("status=\"422\"", Some(422)),
        ("the status code is 409", Some(409)),
        ("payment answered 402 Payment Required", Some(402)),
        (
            "Grpc.Core.RpcException: Status(StatusCode=\"Unavailable\", Detail=\"x\")",
            Some(503),
        ),
        ("order 503 was refused", None),
        ("503", None),
        ("status 5031", None),
        ("status 200", None),
        ("status 600", None),
        ("it took 400 ms", None),
        ("http://shop:500", None),
        ("xhttp 500", None),
        ("status 50,3", None),
        ("status 500.25", None),
        ("boom\n   at Shop.Status(500) in /src/A.cs:line 404", None),
        // The innermost exception with a status wins.
        (
            "Shop.A: status 500\n ---> Shop.BException: status code 404\n   at A.B()\n   --- End \
             of inner exception stack trace ---",
            Some(404),
        ),
        (
            "Shop.AException: status 500\n ---> Shop.BException: no\n   at A.B()",
            Some(500),
        ),
    ] {
        assert_eq!(
            FailureCase::from_error(Some(text), NOW).status,
            expected,
            "{text}"
        );
    }
}

#[test]
fn verdict_names_parse_and_rule_names_are_unique() {
    for verdict in Verdict::value_variants() {
        assert_eq!(verdict.name().parse(), Ok(*verdict));
    }

    let mut names: Vec<&str> = BUILT_IN_RULES.iter().map(|rule| rule.name).collect();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), BUILT_IN_RULES.len());
    assert!(
        BUILT_IN_RULES
            .iter()
            .all(|rule| !rule.description.is_empty())
    );
}

proptest! {
    #[test]
    fn any_text_is_judged(
        text in "((\n| |   at |---> |status |HTTP |[45][0-9]{2}|é|\\(|23505: \
                 |Npgsql.PostgresException|: ){0,20})",
        number: i32,
        attempts: i32,
        earlier_attempts in 0_i64..100,
    ) {
        let case = FailureCase {
            reason: Some(FailureReason::from_i32(number)),
        earlier_attempts,
            is_dead_lettered: true,
            ..case(&text, attempts)
        };
        let judge = Judge::default();
        prop_assert!(judge.judge(&case).is_some());

        // The verdict changes at exactly the predicted count.
        if let Some(repeats) = judge.repeats_to_change_verdict(&case) {
            prop_assert_ne!(judge.judge(&case.with_more_repeats(repeats)), judge.judge(&case));
            prop_assert_eq!(
                judge.judge(&case.with_more_repeats(repeats - 1)).map(|judgement| judgement.rule),
                judge.judge(&case).map(|judgement| judgement.rule)
            );
        }
    }
}

#[test]
fn a_denied_message_needs_a_person_even_if_its_error_looks_transient() {
    for reason in [
        FailureReason::RECEPTOR_DENIED,
        FailureReason::RECEPTOR_QUARANTINED,
    ] {
        let error = Some("System.TimeoutException: timed out");
        let case = FailureCase {
            reason: Some(reason),
            ..FailureCase::from_error(error, Instant::NegInfinity)
        };
        assert_eq!(
            judge_by_built_in_rules(&case),
            (Verdict::Page, "needs-repair".to_owned()),
            "{reason}"
        );
    }
}

#[test]
fn a_missing_event_body_is_recognized_by_its_text_and_not_by_its_number() {
    let case = FailureCase::from_error(
        Some("EventBodyMissing: event 0190a000"),
        Instant::NegInfinity,
    );
    assert_eq!(
        judge_by_built_in_rules(&case),
        (Verdict::Quarantine, "event-body-missing".to_owned())
    );

    let case = FailureCase {
        reason: Some(FailureReason::from_i32(30)),
        ..FailureCase::from_error(Some("boom"), Instant::NegInfinity)
    };
    assert_eq!(judge_by_built_in_rules(&case).1, "unknown");
}

fn judge_by_built_in_rules(case: &FailureCase<'_>) -> (Verdict, String) {
    let judgement = rules::BUILT_IN_RULES
        .iter()
        .find_map(|rule| rule.try_on(case, JudgementLimits::default()).judgement)
        .unwrap();
    (judgement.verdict, judgement.rule)
}
