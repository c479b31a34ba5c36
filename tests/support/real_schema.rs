//! Runs the suite on the schema of a real service, instead of the one in `migrations/whizbang`.
//!
//! If `WHIZBANG_TEST_SCHEMA` names the output of `pg_dump --schema-only`, its era is built from that
//! file, and the tests of other eras are skipped.

use std::fmt::Display;
use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::sync::OnceLock;

use regex_lite::{Regex, escape};

use super::database::SCHEMA;
use super::era::Era;
use super::test_run::TestRun;

#[derive(Debug)]
struct Dump {
    era: Era,
    /// Creates the dump's service in the tests' schema.
    script: String,
}

/// The dump's path, if the suite runs on one.
pub fn dump_path() -> Option<PathBuf> {
    let path = std::env::var_os("WHIZBANG_TEST_SCHEMA")?;
    (!path.is_empty()).then(|| path.into())
}

fn dump() -> Option<&'static Dump> {
    static DUMP: OnceLock<Option<Dump>> = OnceLock::new();

    let load = || {
        let bytes = fs::read(dump_path()?).unwrap_or_else(|error| reject(error));
        Some(adapt(&bytes).unwrap_or_else(|error| reject(error)))
    };
    DUMP.get_or_init(load).as_ref()
}

/// Returns the script that creates the dump's service in the tests' schema, if there is a dump.
pub fn script() -> Option<&'static str> {
    Some(&dump()?.script)
}

/// Whether the databases of `era` are built from a dump.
pub fn replaces(era: Era) -> bool {
    dump().is_some_and(|dump| dump.era == era)
}

/// Whether tests run on `era` in this run.
pub fn includes(era: Era) -> bool {
    dump().is_none_or(|dump| dump.era == era)
}

/// Reports the calling test as skipped if the suite runs on a dump. A test of something that only
/// the stand-alone schema has must then return.
#[must_use]
pub fn skip_stand_alone_test() -> bool {
    let is_skipped = script().is_some();
    if is_skipped {
        report_skipped("it tests the stand-alone schema");
    }
    is_skipped
}

/// The test harness can't skip a test that has started, and reports it as passed. So `.ci/run`
/// counts these lines.
pub fn report_skipped(reason: impl Display) {
    print_uncaptured(&format!("skipped {}: {reason}", TestRun::current()));
}

/// Ends the run, because the dump can't be used.
#[expect(
    clippy::exit,
    reason = "a panic would end one test, and the next would say the same"
)]
pub fn reject(reason: impl Display) -> ! {
    let path = dump_path().unwrap_or_default();
    print_uncaptured(&format!(
        "\nerror: can't use {} as WHIZBANG_TEST_SCHEMA: {reason}",
        path.display()
    ));
    std::process::exit(1);
}

#[expect(
    clippy::disallowed_methods,
    reason = "the harness would hold back `eprintln!`"
)]
fn print_uncaptured(line: &str) {
    let _ = std::io::stderr().write_all(format!("{line}\n").as_bytes());
}

/// Checks a dump, renames its schema, and removes the owners and privileges.
///
/// `ALTER SCHEMA .. RENAME` isn't enough, because the bodies of the functions name their schema.
fn adapt(dump: &[u8]) -> Result<Dump, String> {
    let text = match str::from_utf8(dump) {
        Ok(text) if !text.contains('\0') => text.replace("\r\n", "\n"),
        _ => return Err("it is not a plain-text dump in UTF-8; use `--format=plain`".to_owned()),
    };
    let name = escape(check(&text)?);
    let era = detect_era(&text)?;

    let qualifier = pattern(&format!(r#"(?:"{name}"|\b{name})\."#));
    let search_path = pattern(&format!(r"(?m)^(\s+SET search_path TO .*)'{name}'"));
    let extension_schema = pattern(&format!(r#"WITH SCHEMA "?{name}"?;"#));
    let about_schema = pattern(&format!(
        r#"(?m)^(CREATE|COMMENT ON) SCHEMA "?{name}"?[ ;].*"#
    ));
    let about_roles =
        pattern(r"(?m)^(ALTER .* OWNER TO|ALTER DEFAULT PRIVILEGES|GRANT|REVOKE) .*;$");

    let text = about_roles.replace_all(&text, "");
    let text = about_schema.replace_all(&text, "");
    let text = qualifier.replace_all(&text, format!("{SCHEMA}."));
    let text = search_path.replace_all(&text, format!("${{1}}'{SCHEMA}'"));
    let text = extension_schema.replace_all(&text, format!("WITH SCHEMA {SCHEMA};"));
    let script = format!("CREATE SCHEMA {SCHEMA};\n{text}");
    Ok(Dump { era, script })
}

/// Checks that a dump has the definitions of one service. Returns its schema.
fn check(dump: &str) -> Result<&str, String> {
    let outbox = pattern(r#"(?m)^CREATE TABLE "?([^".]+)"?\."?wh_outbox"? \("#);
    let outboxes: Vec<_> = outbox.captures_iter(dump).collect();

    let problem = match &outboxes[..] {
        [] => "it has no table wh_outbox",
        [_, _, ..] => "it has several services; select one with `pg_dump --schema=NAME`",
        _ if dump.contains("\n-- Data for Name: ") => "it has data; use `pg_dump --schema-only`",
        _ if pattern(r#"(?m)^CREATE SCHEMA "?whizbang_operator"?;"#).is_match(dump) => {
            "it has the schema whizbang_operator; select the service with `pg_dump --schema=NAME`"
        }
        [outbox] => return Ok(outbox.get(1).unwrap().as_str()),
    };
    Err(problem.to_owned())
}

/// Tells the eras apart by their signs (facts §0).
fn detect_era(dump: &str) -> Result<Era, &'static str> {
    if dump.contains("wh_report_inbox_rows_awaiting_head") {
        Ok(Era::V0_8901)
    } else if pattern(r#"(?m)^\s+"?emission_position"? bigint"#).is_match(dump) {
        Ok(Era::StandAlone)
    } else if pattern(r#"(?m)^CREATE TABLE [^.]+\."?wh_receptor_handled"? \("#).is_match(dump) {
        Ok(Era::V0_4521)
    } else {
        Err(
            "its service is older than Whizbang 0.4521.0, because it has no table \
             wh_receptor_handled; the tests need that release or a later version",
        )
    }
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).unwrap()
}

#[test]
fn a_dump_is_moved_to_the_schema_of_the_tests() {
    let dump = "CREATE SCHEMA shop;
ALTER SCHEMA shop OWNER TO app;
CREATE FUNCTION shop.count() RETURNS bigint
    SET search_path TO 'shop', 'pg_temp'
    AS $$ SELECT count(*) FROM \"shop\".wh_outbox, workshop.tools $$;
CREATE TABLE shop.wh_outbox (
    emission_position bigint
);
GRANT SELECT ON TABLE shop.wh_outbox TO app;
";

    let Dump { era, script } = adapt(dump.as_bytes()).unwrap();

    assert_eq!(era, Era::StandAlone);
    assert_eq!(script.matches(SCHEMA).count(), 5, "{script}");
    assert!(script.contains("workshop.tools") && !script.contains("app"));
}

#[test]
fn a_dump_replaces_the_era_of_its_release() {
    let old = "CREATE TABLE shop.wh_outbox (\n);\nCREATE TABLE shop.wh_receptor_handled (\n);\n";
    let new = format!("{old}CREATE FUNCTION shop.wh_report_inbox_rows_awaiting_head(");

    assert_eq!(adapt(old.as_bytes()).unwrap().era, Era::V0_4521);
    assert_eq!(adapt(new.as_bytes()).unwrap().era, Era::V0_8901);
}

#[test]
fn an_unsuitable_dump_is_rejected() {
    let service =
        |schema| format!("CREATE TABLE {schema}.wh_outbox (\n emission_position bigint\n);\n");

    for (dump, reason) in [
        ("PGDMP\0".to_owned(), "plain-text"),
        (String::new(), "no table wh_outbox"),
        (service("a") + &service("b"), "several services"),
        (service("a") + "-- Data for Name: x", "has data"),
        (service("a").replace("emission_position", "id"), "older"),
        (
            service("a") + "CREATE SCHEMA whizbang_operator;",
            "whizbang_operator",
        ),
    ] {
        let error = adapt(dump.as_bytes()).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}
