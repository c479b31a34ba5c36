//! Parses a runbook's TOML file, rejecting unknown keys and invalid commands.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use clap::FromArgMatches;
use serde::{Deserialize, Deserializer};
use toml::Spanned;

use crate::base::text::{abbreviate, contains_control};
use crate::domain::redact::redact_credentials;
use crate::domain::runbook::{
    ConditionComparison, Runbook, RunbookStep, StepAccess, StepCondition,
};
use crate::error::{Error, Result};
use crate::flags::filters::refuse_recorded_statuses;
use crate::flags::global::GlobalArgs;
use crate::input::limits::{MAX_REPORTED_ERRORS, MAX_SETTINGS_BYTES, read_file};
use crate::invocation::suggest::command;
use crate::invocation::{CommandId, Flag, Invocation};
use crate::output::format::Format;

/// The format description that `help runbook` shows, one key per line.
const FORMAT_HELP: &str = include_str!("format.txt");

/// Commands that a step may not run, because they need a terminal or would take the runbook's own
/// lock.
const FORBIDDEN_COMMANDS: [CommandId; 3] = [CommandId::Runbook, CommandId::Watch, CommandId::Demo];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RunbookFile {
    name: Option<String>,
    reason: Option<String>,
    ticket: Option<String>,
    #[serde(default)]
    yes: bool,
    #[serde(default, deserialize_with = "deserialize_duration")]
    expect_every: Option<Duration>,
    #[serde(default)]
    step: Vec<StepFile>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StepFile {
    name: Spanned<String>,
    run: Spanned<Vec<String>>,
    #[serde(default)]
    when: OneOrMany<ConditionFile>,
    #[serde(default)]
    allow: OneOrMany<u8>,
    #[serde(default)]
    allow_skipped: bool,
    #[serde(default, deserialize_with = "deserialize_duration")]
    timeout: Option<Duration>,
    #[serde(default)]
    output: OutputFile,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ConditionFile {
    step: String,
    #[serde(default)]
    exit: OneOrMany<u8>,
    #[serde(default, deserialize_with = "deserialize_comparison")]
    rows: Option<ConditionComparison>,
    #[serde(default, deserialize_with = "deserialize_comparisons")]
    summary: BTreeMap<String, ConditionComparison>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum OutputFile {
    #[default]
    Json,
    Text,
}

/// One value, or a list of them.
struct OneOrMany<T>(Vec<T>);

impl<T> Default for OneOrMany<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for OneOrMany<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
        // An untagged enum would lose the reason why a value is invalid.
        let value = toml::Value::deserialize(deserializer)?;
        let values = match value {
            toml::Value::Array(values) => values,
            value => vec![value],
        };
        let values = values
            .into_iter()
            .map(T::deserialize)
            .collect::<std::result::Result<_, _>>();
        values.map(Self).map_err(serde::de::Error::custom)
    }
}

fn deserialize_duration<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Option<Duration>, D::Error> {
    let text = String::deserialize(deserializer)?;
    crate::base::time_input::parse_duration(&text)
        .map(Some)
        .map_err(serde::de::Error::custom)
}

fn parse_comparison<E: serde::de::Error>(
    value: &toml::Value,
) -> std::result::Result<ConditionComparison, E> {
    match value {
        toml::Value::Integer(number) => Ok(ConditionComparison::equal_to(*number)),
        toml::Value::String(text) => text.parse().map_err(E::custom),
        _ => Err(E::custom(
            "expected an integer or a comparison such as \">0\"",
        )),
    }
}

fn deserialize_comparison<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Option<ConditionComparison>, D::Error> {
    parse_comparison(&toml::Value::deserialize(deserializer)?).map(Some)
}

fn deserialize_comparisons<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<BTreeMap<String, ConditionComparison>, D::Error> {
    let values = BTreeMap::<String, toml::Value>::deserialize(deserializer)?;
    values
        .into_iter()
        .map(|(key, value)| Ok((key, parse_comparison(&value)?)))
        .collect()
}

/// A mistake in the file.
struct RunbookMistake {
    /// The position in the file, in bytes.
    offset: usize,
    message: String,
}

impl RunbookMistake {
    fn new(offset: usize, message: impl Into<String>) -> Self {
        Self {
            offset,
            message: message.into(),
        }
    }
}

/// Reads a runbook and validates all of it before anything runs.
pub fn read(path: &Path, program: clap::Command) -> Result<Runbook> {
    let name = path.display();
    let text = read_file(path, MAX_SETTINGS_BYTES)
        .map_err(|cause| Error::config(format!("could not read runbook {name}")).because(cause))?;
    let line_at = |offset: usize| text[..offset].matches('\n').count() + 1;

    let file: RunbookFile = toml::from_str(&text).map_err(|cause| {
        let line = line_at(cause.span().map_or(0, |span| span.start));
        let line_text = text.lines().nth(line - 1).unwrap_or_default();
        let message = abbreviate(cause.message());
        Error::config(format!("invalid runbook {name}, line {line}: {message}"))
            .hint(abbreviate(&suggest_fix(line_text)))
    })?;

    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    validate(file, &stem, &program).map_err(|mistakes| {
        let mut descriptions = mistakes.iter().take(MAX_REPORTED_ERRORS).map(|mistake| {
            format!(
                "line {}: {}",
                line_at(mistake.offset),
                abbreviate(&mistake.message)
            )
        });

        let first = descriptions.next().unwrap_or_default();
        let mut error = Error::config(format!("invalid runbook {name}, {first}"));
        for description in descriptions {
            error = error.hint(format!("also {description}"));
        }
        error
    })
}

/// Suggests how to fix a line, using the format description of its key.
fn suggest_fix(line: &str) -> String {
    if let Ok(table) = line.parse::<toml::Table>()
        && let Some(toml::Value::String(args)) = table.get("run")
    {
        let run = format_run_line(args.split_whitespace());
        return format!("use an array of arguments: {run}");
    }

    let key = line_key(line);
    if line.contains('=')
        && let Some(description) = FORMAT_HELP
            .lines()
            .map(str::trim)
            .find(|form| line_key(form) == key)
        && let Some((form, meaning)) = description.split_once("  ")
    {
        return format!("write it as {form} ({})", meaning.trim());
    }

    if key.starts_with('[') {
        return "start each step with a [[step]] line".to_owned();
    }
    format!(
        "see {} for the format, or start from {}",
        command!("help runbook"),
        command!("runbook --example")
    )
}

fn line_key(line: &str) -> &str {
    line.split('=').next().unwrap_or_default().trim()
}

/// Formats the arguments as a `run = [..]` line.
fn format_run_line<'w>(args: impl Iterator<Item = &'w str>) -> String {
    let args: Vec<String> = args
        .map(|arg| serde_json::Value::from(arg).to_string())
        .collect();
    format!("run = [{}]", args.join(", "))
}

fn is_blank_or_unprintable(text: &str) -> bool {
    text.trim().is_empty() || contains_control(text)
}

/// Turns a parsed file into a runbook, or lists all its mistakes.
fn validate(
    file: RunbookFile,
    default_name: &str,
    program: &clap::Command,
) -> std::result::Result<Runbook, Vec<RunbookMistake>> {
    let name = file.name.unwrap_or_else(|| default_name.to_owned());
    let mut mistakes = Vec::new();
    for (key, text) in [
        ("name", Some(name.as_str())),
        ("reason", file.reason.as_deref()),
        ("ticket", file.ticket.as_deref()),
    ] {
        if text.is_some_and(is_blank_or_unprintable) {
            let message = format!("the {key} is empty or contains control characters");
            mistakes.push(RunbookMistake::new(0, message));
        }
    }
    if file.step.is_empty() {
        mistakes.push(RunbookMistake::new(0, "the file has no [[step]]"));
    }

    let mut steps = Vec::with_capacity(file.step.len());
    for step in file.step {
        let step = validate_step(step, &steps, program, &mut mistakes);
        steps.push(step);
    }

    if !mistakes.is_empty() {
        return Err(mistakes);
    }
    Ok(Runbook {
        name,
        reason: file.reason,
        ticket: file.ticket,
        yes: file.yes,
        expect_every: file.expect_every,
        steps,
    })
}

/// Validates a step, and adds its errors to `mistakes`. The step is returned even if it is invalid,
/// so that later steps can refer to it.
fn validate_step(
    step: StepFile,
    earlier_steps: &[RunbookStep],
    program: &clap::Command,
    mistakes: &mut Vec<RunbookMistake>,
) -> RunbookStep {
    let name_offset = step.name.span().start;
    let run_offset = step.run.span().start;
    let name = step.name.into_inner();
    let run = step.run.into_inner();
    let is_earlier = |name: &str| earlier_steps.iter().any(|step| step.name == name);

    if is_blank_or_unprintable(&name) {
        let message = "a step has an empty name or a name with control characters";
        mistakes.push(RunbookMistake::new(name_offset, message));
    } else if is_earlier(&name) {
        let message = format!("duplicate step name `{name}`");
        mistakes.push(RunbookMistake::new(name_offset, message));
    }

    let when: Vec<StepCondition> = step.when.0.into_iter().map(to_step_condition).collect();
    for condition in &when {
        if !is_earlier(&condition.step) {
            let message = format!(
                "step `{name}` has a condition on `{}`, which is not an earlier step",
                condition.step
            );
            mistakes.push(RunbookMistake::new(name_offset, message));
        }
    }

    let access = parse_command(&run, program).unwrap_or_else(|why| {
        mistakes.push(RunbookMistake::new(
            run_offset,
            format!("step `{name}` {why}"),
        ));
        StepAccess::default()
    });

    RunbookStep {
        access,
        conditions: when,
        allowed_exit_codes: step.allow.0.into_iter().collect(),
        allow_skipped: step.allow_skipped,
        timeout: step.timeout,
        has_json_report: matches!(step.output, OutputFile::Json),
        name,
        args: run,
    }
}

fn to_step_condition(file: ConditionFile) -> StepCondition {
    StepCondition {
        step: file.step,
        exit_codes: file.exit.0.into_iter().collect::<BTreeSet<u8>>(),
        rows: file.rows,
        summary: file.summary,
    }
}

/// Parses a step's command line to find out whether it makes changes. Rejects an invalid command
/// line, or one with flags that the runbook sets itself.
///
/// Only clap can tell which command the arguments name, because flags may appear before and between
/// the subcommands.
fn parse_command(
    run: &[String],
    program: &clap::Command,
) -> std::result::Result<StepAccess, String> {
    match run {
        [name, rest @ ..] if name == "whizbang" => {
            let args = rest.iter().map(String::as_str);
            return Err(format!(
                "must not start with `whizbang`: {}",
                format_run_line(args)
            ));
        }
        [line] if line.contains(' ') => {
            return Err(format!(
                "must list each argument separately: {}",
                format_run_line(line.split_whitespace())
            ));
        }
        _ => {}
    }

    let argv = ["whizbang"]
        .into_iter()
        .chain(run.iter().map(String::as_str));
    let (invocation, matches) = Invocation::parse(&mut program.clone(), argv)
        .map_err(|error| describe_clap_error(&error))?;
    refuse_recorded_statuses(&matches).map_err(|error| describe_clap_error(&error))?;
    if matches.subcommand().is_none() {
        return Err("has an invalid command: no subcommand was given".to_owned());
    }
    if FORBIDDEN_COMMANDS.contains(&invocation.command) {
        let name = invocation.command.path();
        return Err(format!("runs `{name}`, which is not allowed in a runbook"));
    }

    let globals = GlobalArgs::from_arg_matches(&matches).map_err(|error| error.to_string())?;
    validate_globals(&globals)?;

    Ok(step_access(&invocation))
}

/// Reduces a clap error to its first line and its tip.
fn describe_clap_error(error: &clap::Error) -> String {
    let text = redact_credentials(&error.render().to_string());
    let line = text
        .lines()
        .find(|line| !line.trim().is_empty())
        .unwrap_or_default();
    let message = line.strip_prefix("error: ").unwrap_or(line);

    match text
        .lines()
        .find_map(|line| line.trim().strip_prefix("tip: "))
    {
        Some(tip) => format!("has an invalid command: {message} ({tip})"),
        None => format!("has an invalid command: {message}"),
    }
}

/// Rejects the global flags that a step may not set.
fn validate_globals(globals: &GlobalArgs) -> std::result::Result<(), &'static str> {
    let connection = &globals.connection;
    if connection.database_url.is_some()
        || connection.profile.is_some()
        || connection.fleet.is_some()
        || !connection.schemas.is_empty()
        || connection.all_schemas
        || connection.actor.is_some()
    {
        return Err("sets a database, service or actor; set it for the whole runbook instead");
    }
    if globals.output.quick {
        return Err("can't use --quick, because later steps must not depend on partial results");
    }
    if globals.output.format != Format::Table {
        return Err("can't set an output format; \
                    runbooks read JSON, or the default output with `output = \"text\"`");
    }
    Ok(())
}

fn step_access(invocation: &Invocation) -> StepAccess {
    let dry_run_flag = if invocation.is_change() {
        Some(Flag::DryRun)
    } else if invocation.command == CommandId::InvariantCheck && !invocation.has(Flag::NoRecord) {
        Some(Flag::NoRecord)
    } else {
        None
    };

    let is_plan_only = invocation.has(Flag::PlanOnly);
    StepAccess {
        // This ignores the options, because existing runbooks rely on when they need a reason and
        // get an operation.
        makes_change: invocation.command.spec().effect.is_change(),
        dry_run_flag: dry_run_flag.map(Flag::name),
        lacks_yes: invocation.is_change() && !invocation.has(Flag::Yes) && !is_plan_only,
        is_plan_only,
        is_check: matches!(
            invocation.command,
            CommandId::Check | CommandId::InvariantCheck
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::Cli;

    fn parse_runbook(text: &str) -> std::result::Result<Runbook, String> {
        let file: RunbookFile = toml::from_str(text).map_err(|error| error.message().to_owned())?;
        let program = <Cli as clap::CommandFactory>::command();
        validate(file, "stem", &program).map_err(|mistakes| {
            let messages: Vec<String> = mistakes
                .into_iter()
                .map(|mistake| mistake.message)
                .collect();
            messages.join("; ")
        })
    }

    fn step(rest: &str) -> String {
        format!("[[step]]\nname = \"a\"\nrun = [\"overview\"]\n{rest}")
    }

    #[test]
    fn step_options_are_parsed() {
        let text = step("")
            + "[[step]]\n\
               name = \"b\"\n\
               run = [\"dlq\", \"list\", \"--failed-with\", \"throttled\"]\n\
               allow = 4\n\
               timeout = \"2m\"\n\
               when = { step = \"a\", exit = [0, 3], rows = \">0\", summary = { done = 2 } }\n";
        let runbook = parse_runbook(&text).unwrap();
        assert_eq!(runbook.name, "stem");
        assert!(!runbook.yes);
        assert_eq!(runbook.steps.len(), 2);

        let step = &runbook.steps[1];
        assert_eq!(
            step.allowed_exit_codes.iter().copied().collect::<Vec<_>>(),
            [4]
        );
        assert_eq!(step.timeout, Some(Duration::from_secs(120)));
        assert_eq!(step.conditions.len(), 1);
        assert_eq!(step.conditions[0].exit_codes, BTreeSet::from([0, 3]));
        assert!(step.conditions[0].rows.unwrap().holds(1));
        assert!(step.conditions[0].summary["done"].holds(2));
    }

    #[test]
    fn a_wrong_line_gets_a_suggested_fix() {
        for (line, fix) in [
            ("run = \"replay --all\"", "run = [\"replay\", \"--all\"]"),
            ("allow = \"four\"", "allow = [4]"),
            ("[[steps]]", "[[step]]"),
            ("color = 1", "runbook --example"),
        ] {
            assert!(
                suggest_fix(line).contains(fix),
                "{line}: {}",
                suggest_fix(line)
            );
        }
    }

    #[test]
    fn mistakes_are_reported_before_anything_runs() {
        for (text, expected) in [
            (String::new(), "has no [[step]]"),
            (step("color = 1\n"), "unknown field `color`"),
            (step("timeout = \"soon\"\n"), "duration"),
            (step("when = { step = \"z\" }\n"), "not an earlier step"),
            (step("when = { step = \"a\" }\n"), "not an earlier step"),
            (
                step("when = { step = \"a\", rows = \"many\" }\n"),
                "invalid comparison",
            ),
            (step("allow = 300\n"), "300"),
            (step("output = \"xml\"\n"), "xml"),
            (step("") + &step(""), "duplicate step name `a`"),
            (
                "[[step]]\nname = \" \"\nrun = [\"overview\"]\n".to_owned(),
                "empty name",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"overviev\"]\n".to_owned(),
                "invalid command",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = []\n".to_owned(),
                "invalid command",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"dlq list\"]\n".to_owned(),
                "run = [\"dlq\", \"list\"]",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"whizbang\", \"find\"]\n".to_owned(),
                "run = [\"find\"]",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"overview\", \"--help\"]\n".to_owned(),
                "invalid command",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"runbook\", \"x\"]\n".to_owned(),
                "which is not allowed in a runbook",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"-q\", \"runbook\", \"x\"]\n".to_owned(),
                "which is not allowed in a runbook",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"overview\", \"--profile\", \"p\"]\n".to_owned(),
                "set it for the whole runbook",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"retry\", \"postgres://a:s3cret@db\"]\n"
                    .to_owned(),
                "postgres://a:[redacted]@db",
            ),
            (
                "[[step]]\nname = \"a\"\nrun = [\"overview\", \"-o\", \"csv\"]\n".to_owned(),
                "can't set an output format",
            ),
            (
                format!("reason = \" \"\n{}", step("")),
                "the reason is empty",
            ),
        ] {
            let message = parse_runbook(&text).map(drop).unwrap_err();
            assert!(message.contains(expected), "{text}\n{message}");
        }
    }
}
