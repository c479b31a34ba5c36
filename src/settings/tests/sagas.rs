//! Tests reading and validating `[saga.NAME]` sections.

use std::time::Duration;

use super::*;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::call::SagaCallee;
use crate::domain::saga::{SagaDefinition, SagaMessageMatch};

/// Loads the sagas in `text` that apply to `profile`. The profiles `a` and `b` exist.
fn load_sagas(text: &str, profile: Option<&str>) -> Vec<SagaDefinition> {
    let home = tempfile::tempdir().unwrap();
    let profiles = "[profile.a]\nurl = 'postgres://db'\n[profile.b]\nurl = 'postgres://db'\n";
    write_config(home.path(), &format!("{profiles}{text}"));

    let flags = ConnectionArgs {
        profile: profile.map(str::to_owned),
        ..ConnectionArgs::default()
    };

    resolve(&flags, &env_with_home(home.path()))
        .unwrap()
        .sagas
        .or_default()
        .value
        .clone()
}

#[track_caller]
fn assert_saga_errors(cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        let message = file_error(text);
        assert!(message.contains(expected), "{text}: {message}");
    }
}

#[test]
fn every_saga_key_is_read() {
    let text = r#"
        [saga.checkout]
        query = 'SELECT 1 AS saga_id'
        timeout = "5s"
        terminal = ["DONE", "FAILED"]
        succeeded = ["DONE"]
        compensating = ["UNDOING"]
        compensation_failed = ["STUCK"]
        dead_end = ["HELD"]
        sla = "30m"
        no_progress = "10m"
        repair = "probe-and-complete"
        settle = "1m"
        messages = "payload.SagaId"
        steps = 'SELECT step FROM steps WHERE id = $1'
        expected_steps = ["RESERVED", "PAID"]
        compensate = { sql = 'SELECT refund($1, $2)' }
        complete = { command = ["finish", "{saga_id}", "{repair_key}"], timeout = "1m" }
        [saga.checkout.probes.payment]
        command = ["ask", "--saga={saga_id}"]
        [saga.checkout.probes.stock]
        sql = 'SELECT true AS durable FROM stock WHERE id = $1'
        timeout = "2s"
    "#;

    let saga = load_sagas(text, Some("a")).remove(0);
    assert_eq!(saga.name, "checkout");
    assert_eq!(saga.timeout, Some(Duration::from_secs(5)));
    assert_eq!(saga.sla, Some(Duration::from_secs(1800)));
    assert_eq!(saga.no_progress_limit, Some(Duration::from_secs(600)));
    assert_eq!(saga.repair, Some(RepairPolicy::ProbeAndComplete));
    assert_eq!(saga.settle_time, Duration::from_secs(60));
    assert_eq!(
        saga.messages,
        Some(SagaMessageMatch::Path(
            ["payload", "SagaId"].map(String::from).into()
        ))
    );

    let probe_names: Vec<&str> = saga
        .probes
        .iter()
        .map(|probe| probe.name.as_str())
        .collect();
    assert_eq!(probe_names, ["payment", "stock"]);
    assert_eq!(saga.probes[0].call.timeout, Duration::from_secs(10));
    assert!(matches!(&saga.probes[1].call.callee, SagaCallee::Sql(sql) if sql.contains("durable")));
    assert!(matches!(
        &saga.compensate.unwrap().callee,
        SagaCallee::Sql(_)
    ));
    assert_eq!(saga.complete.unwrap().timeout, Duration::from_secs(60));
}

#[test]
fn a_saga_can_be_limited_to_some_profiles() {
    let text = "[saga.x]\nquery = 'q'\nprofiles = ['a']\n[saga.y]\nquery = 'q'";
    let names = |profile| {
        load_sagas(text, profile)
            .into_iter()
            .map(|saga| saga.name)
            .collect::<Vec<_>>()
    };
    assert_eq!(names(Some("a")), ["x", "y"]);
    assert_eq!(names(Some("b")), ["y"]);
}

#[test]
fn saga_errors_name_their_line() {
    assert_saga_errors(&[
        (
            "[saga.a]\nterminal = ['DONE']",
            "line 1: saga.a has no query",
        ),
        (
            "[saga.a]\nquery = 'q'\nqery = 'q'",
            "line 3: unknown key `saga.a.qery`, expected one of `query`, ",
        ),
        (
            "[saga.a]\nquery = 'q'\nsla = 'soon'",
            "line 3: saga.a.sla: invalid duration",
        ),
        (
            "[saga.a]\nquery = 'q'\nterminal = 'DONE'",
            "line 3: saga.a.terminal is a string, expected a sequence",
        ),
        (
            "[saga]\na = 5",
            "line 2: saga.a is an integer, expected a table",
        ),
        (
            "[saga.\"a b\"]\nquery = 'q'",
            "a saga name can only contain letters",
        ),
        (
            "[saga.a]\nquery = 'q'\nmessages = 'body.id'",
            "line 3: saga.a.messages: expected `stream`",
        ),
        (
            "[saga.a]\nquery = 'q'\nrepair = 'guess'",
            "line 3: saga.a.repair: expected one of compensate, ",
        ),
        (
            "[saga.a]\nquery = 'q'\nsucceeded = ['D']",
            "has the state `D` in succeeded, but not in terminal",
        ),
        (
            "[saga.a]\nquery = 'q'\nterminal = ['D']\ndead_end = ['D']",
            "has the state `D` in both terminal and dead_end",
        ),
        (
            "[saga.a]\nquery = 'q'\nterminal = ['D']\ncompensation_failed = ['D']",
            "has the state `D` in both terminal and compensation_failed",
        ),
        (
            "[saga.a]\nquery = 'q'\nexpected_steps = ['D']",
            "has expected_steps, but no steps query",
        ),
        (
            "[saga.a]\nquery = 'q'\nsteps = 'SELECT 1'",
            "has a steps query that doesn't use $1",
        ),
        (
            "[saga.a]\nquery = 'q'\nprofiles = ['p']",
            "refers to the profile `p`, which does not exist",
        ),
    ]);
}

#[test]
fn invalid_probes_and_calls_are_refused() {
    assert_saga_errors(&[
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\ntimeout = '1s'",
            "line 3: saga.a.probes.p has neither sql nor command",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\nsql = '$1'\ncommand = ['x', '{saga_id}']",
            "saga.a.probes.p has both sql and command",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\nsq = '$1'",
            "line 4: unknown key `saga.a.probes.p.sq`",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\ncommand = 'ask {saga_id}'",
            "is a string, expected a sequence",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\ncommand = ['ask']",
            "has a command without {saga_id}",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\ncommand = ['{saga_id}']",
            "does not start with a program name",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\nsql = 'SELECT 1'",
            "has sql that doesn't use $1",
        ),
        (
            "[saga.a]\nquery = 'q'\ncompensate = { command = ['undo', '{saga_id}'] }",
            "without {repair_key}",
        ),
        (
            "[saga.a]\nquery = 'q'\n[saga.a.probes.p]\n\
             command = ['a', '{saga_id}', '{repair_key}']",
            "not available to probes",
        ),
    ]);
}

#[test]
fn config_check_lists_the_sagas() {
    let home = tempfile::tempdir().unwrap();
    let text = "[profile.a]\nurl = 'postgres://db'\n[saga.x]\nquery = 'q'\nprofiles = ['a']\n\
                [saga.y]\nquery = 'q'";
    write_config(home.path(), text);

    let flags = with_profile("a");
    let findings = crate::settings::check(&flags, &env_with_home(home.path()));
    let message = findings
        .into_iter()
        .map(|finding| finding.message)
        .collect::<Vec<_>>()
        .join("\n");
    assert!(
        message.contains("defines these sagas: x (only for a), y"),
        "{message}"
    );
}
