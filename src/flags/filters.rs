//! Filter flags for dead letters and work rows.

use std::sync::Arc;

use clap::error::ErrorKind;
use clap::{ArgMatches, Args};
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::at_least::at_least;
use super::classes::ClassFilterArgs;
use super::named_value::NamedValueParser;
use super::suggested_filter::{FilterFlag, SuggestedFilter};
use super::time::parse_bound;
use crate::base::glob::{Glob, MAX_PATTERN_BYTES};
use crate::base::ids::parse_uuid;
use crate::base::json_path::WhereClause;
use crate::base::time_input::spell_out_capital_m;
use crate::domain::exclusion::Exclusion;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::{AttemptBounds, DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::judgement::{ClassFilter, Judge};
use crate::domain::signature::{ErrorGroupKey, GroupSelector};
use crate::domain::status_filter::StatusFilter;
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::{Error, Result};
use crate::invocation::suggest::quote;
use crate::output::terminal::Console;
use crate::settings::Settings;

// Filters shared by dead letters and work rows. Different flags combine with AND, repeated values
// with OR.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
pub struct MessageFilterArgs {
    /// Last failure reason, by name or number; separate several with commas
    #[arg(
        long,
        value_name = "REASON",
        value_delimiter = ',',
        value_parser = NamedValueParser::<FailureReason>::new(FailureReason::names()),
        hide_possible_values = true
    )]
    failed_with: Vec<FailureReason>,
    /// Message type or projection name, in full or just the last part (`OrderPlaced`); supports *
    /// and ? wildcards
    #[arg(long = "type", value_name = "GLOB")]
    message_types: Vec<Glob>,
    /// Message destination; supports * and ? wildcards
    #[arg(long = "destination", value_name = "GLOB")]
    destinations: Vec<Glob>,
    /// Projection name; supports * and ? wildcards
    #[arg(long = "perspective", alias = "projection", value_name = "GLOB")]
    perspectives: Vec<Glob>,
    /// Stream id
    #[arg(long = "stream", value_name = "ID", value_parser = parse_uuid)]
    stream_ids: Vec<Uuid>,
    /// Tenant in the message's scope
    #[arg(long, value_name = "NAME")]
    tenant: Option<String>,
    /// Group of errors, as shown by `dlq groups`, or `none` for messages without an error text
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<GroupSelector>,

    // JSON output calls the value `signature`, so scripts look for this name.
    /// Like --group, with all 16 digits, as in JSON output
    #[arg(long = "signature", value_name = "SIGNATURE")]
    signatures: Vec<ErrorGroupKey>,

    #[command(flatten)]
    classes: ClassFilterArgs,

    /// Text that the error contains; use `--error-matches '(?i)TEXT'` to ignore case
    #[arg(long, value_name = "TEXT")]
    error_contains: Vec<String>,
    /// Regular expression (PostgreSQL) that the error text matches
    #[arg(long, value_name = "REGEX")]
    error_matches: Vec<String>,
    /// Number of attempts (failures for projections), such as `>=10`
    #[arg(long, value_name = "N", value_parser = str::parse::<AttemptBounds>)]
    attempts: Option<AttemptBounds>,
    /// Only messages that no instance has attempted yet
    #[arg(long)]
    never_attempted: bool,
    /// Only messages dead-lettered or stored before this time: `2h`, `22:00`, `yesterday`,
    /// `2026-12-22 22:00`
    #[arg(long, value_name = "TIME|DURATION")]
    older_than: Option<String>,
    /// Only messages dead-lettered or stored after this time, such as `2h` or `22:00` (alias:
    /// --since)
    #[arg(long, alias = "since", value_name = "TIME|DURATION")]
    newer_than: Option<String>,
    /// Match a value in the message, such as `payload.OrderNumber=4711`
    #[arg(long = "where", value_name = "PATH=VALUE")]
    conditions: Vec<WhereClause>,
    /// Leave out this message type or projection; supports * and ? wildcards
    #[arg(long = "except-type", value_name = "GLOB")]
    except_types: Vec<Glob>,
    /// Leave out this group of errors
    #[arg(long = "except-group", value_name = "GROUP")]
    except_groups: Vec<GroupSelector>,
    /// Leave out this tenant
    #[arg(long = "except-tenant", value_name = "NAME")]
    except_tenants: Vec<String>,
}

/// Adds the condition of `--tenant` to those of `--where`.
pub fn with_tenant(mut conditions: Vec<WhereClause>, tenant: Option<String>) -> Vec<WhereClause> {
    conditions.extend(tenant.map(WhereClause::for_tenant));
    conditions
}

/// The name under which the audit log records `--failed-with`.
const RECORDED_REASON_FLAG: &str = "failure-reason";

/// The given conditions, keyed by flag name, for the audit log.
type Conditions = Map<String, Value>;

fn add_values<T: ToString>(conditions: &mut Conditions, flag: &str, values: &[T]) {
    if !values.is_empty() {
        conditions.insert(
            flag.to_owned(),
            values.iter().map(ToString::to_string).collect(),
        );
    }
}

fn add_value<T: Into<Value>>(conditions: &mut Conditions, flag: &str, value: Option<T>) {
    if let Some(value) = value {
        conditions.insert(flag.to_owned(), value.into());
    }
}

impl MessageFilterArgs {
    fn conditions_by_flag(&self) -> Conditions {
        let mut conditions = Conditions::new();
        add_values(&mut conditions, RECORDED_REASON_FLAG, &self.failed_with);
        add_values(&mut conditions, "type", &self.message_types);
        add_values(&mut conditions, "destination", &self.destinations);
        add_values(&mut conditions, "perspective", &self.perspectives);
        add_values(&mut conditions, "stream", &self.stream_ids);
        add_value(&mut conditions, "tenant", self.tenant.clone());
        add_values(&mut conditions, "signature", &self.signatures);
        add_values(&mut conditions, "group", &self.groups);
        add_values(&mut conditions, "verdict", &self.classes.verdicts);
        add_values(&mut conditions, "cause", &self.classes.causes);
        add_values(&mut conditions, "error-contains", &self.error_contains);
        add_values(&mut conditions, "error-matches", &self.error_matches);
        let attempts = self
            .attempts
            .map(|attempts| json!([attempts.min, attempts.max]));
        add_value(&mut conditions, "attempts", attempts);
        let never_attempted = self.never_attempted.then_some(true);
        add_value(&mut conditions, "never-attempted", never_attempted);
        add_value(&mut conditions, "older-than", self.older_than.clone());
        add_value(&mut conditions, "newer-than", self.newer_than.clone());
        add_values(&mut conditions, "where", &self.conditions);
        add_values(&mut conditions, "except-type", &self.except_types);
        add_values(&mut conditions, "except-group", &self.except_groups);
        add_values(&mut conditions, "except-tenant", &self.except_tenants);
        conditions
    }

    pub fn has_exclusions(&self) -> bool {
        !self.except_types.is_empty()
            || !self.except_groups.is_empty()
            || !self.except_tenants.is_empty()
    }

    /// The flags that may match everything. One catch-all value is enough, because values combine
    /// with OR.
    fn catch_all_flags(&self) -> Vec<&'static str> {
        let matches_any_name = |globs: &[Glob]| globs.iter().any(Glob::matches_all);
        let matches_any_text = self.error_contains.iter().any(String::is_empty);
        let matches_any_pattern = self
            .error_matches
            .iter()
            .any(|pattern| pattern.trim_matches(['^', '$', '.', '*']).is_empty());
        let matches_any_attempts = self
            .attempts
            .is_some_and(|range| range.min.unwrap_or(0) <= 0 && range.max.is_none());
        let catch_all_flags = [
            ("type", matches_any_name(&self.message_types)),
            ("destination", matches_any_name(&self.destinations)),
            ("perspective", matches_any_name(&self.perspectives)),
            ("error-contains", matches_any_text),
            ("error-matches", matches_any_pattern),
            ("attempts", matches_any_attempts),
            // A mistyped exclusion leaves out nothing.
            ("except-type", true),
            ("except-group", true),
            ("except-tenant", true),
        ];

        catch_all_flags
            .into_iter()
            .filter_map(|(flag, matches_all)| matches_all.then_some(flag))
            .collect()
    }

    /// Returns the name of an error flag whose text is empty, so that it matches every error.
    fn empty_text_flag(&self) -> Option<&'static str> {
        if self.error_contains.iter().any(String::is_empty) {
            Some("--error-contains")
        } else if self.error_matches.iter().any(String::is_empty) {
            Some("--error-matches")
        } else {
            None
        }
    }

    /// Refuses an empty text in the filter of a change. It usually comes from an unset variable in
    /// a script.
    pub fn refuse_empty_text(&self) -> Result<()> {
        let Some(flag) = self.empty_text_flag() else {
            return Ok(());
        };
        Err(
            Error::usage(format!("`{flag}` is empty, so it would match every error"))
                .hint("check the variable that supplies the text, or leave out the flag"),
        )
    }

    /// Refuses a `--since` that selects months although minutes may be meant. The same mistake in
    /// `--older-than` would only select less.
    pub fn refuse_capital_m(&self) -> Result<()> {
        match self.spell_out_capital_m() {
            Some([minutes, months]) => Err(Error::usage(
                "a capital M in `--since` or `--newer-than` could mean minutes or months",
            )
            .hint(format!("use `{minutes}` or `{months}`"))),
            None => Ok(()),
        }
    }

    fn spell_out_capital_m(&self) -> Option<[String; 2]> {
        spell_out_capital_m(self.newer_than.as_deref()?)
    }

    /// Warns about values that probably don't mean what they seem to. They are not errors, because
    /// a type can have any name and a list changes nothing.
    pub fn warn_about_mistakes(&self, console: &mut Console) {
        if let Some(flag) = self.empty_text_flag() {
            console.warn(&format!("`{flag}` is empty, so it matches every error"));
        }
        if let Some([minutes, _]) = self.spell_out_capital_m() {
            console.warn(&format!(
                "a capital M means months; for minutes, use `{minutes}`"
            ));
        }

        for name in self.message_types.iter().map(Glob::to_string) {
            // A comma is also part of a qualified or generic name.
            let is_list = name.contains(',') && !name.contains([' ', '[', '<']);
            if name.starts_with('!') {
                console.warn("`--type` can't exclude a type, so use `--except-type`");
            } else if is_list {
                let flags = name.replace(',', " --type ");
                console.warn(&format!(
                    "`--type` takes one type, so repeat it to select several: `--type {flags}`"
                ));
            }
        }
    }

    fn into_filter(self, settings: &Settings) -> Result<MessageFilter> {
        if self
            .error_contains
            .iter()
            .chain(&self.error_matches)
            .any(|text| text.contains('\0'))
        {
            return Err(Error::usage("the error text can't contain a NUL character"));
        }

        if self
            .error_matches
            .iter()
            .any(|pattern| pattern.len() > MAX_PATTERN_BYTES)
        {
            return Err(Error::usage(format!(
                "--error-matches cannot be longer than {MAX_PATTERN_BYTES} bytes"
            )));
        }

        let whole_keys = self.signatures.into_iter().map(GroupSelector::Whole);
        let classes = ClassFilter::from(self.classes);
        let exclusions = (self.except_types.into_iter().map(Exclusion::Type))
            .chain(self.except_groups.into_iter().map(Exclusion::Group))
            .chain(self.except_tenants.into_iter().map(Exclusion::Tenant));

        Ok(MessageFilter {
            failure_reasons: self.failed_with,
            message_types: self
                .message_types
                .iter()
                .flat_map(Glob::with_qualified_variants)
                .collect(),
            destinations: self.destinations,
            perspectives: self.perspectives,
            stream_ids: self.stream_ids,
            groups: self.groups.into_iter().chain(whole_keys).collect(),
            judge: judge_for(&classes, settings)?,
            classes,
            error_contains: self.error_contains,
            error_matches: self.error_matches,
            attempts: self.attempts.unwrap_or_default(),
            never_attempted: self.never_attempted,
            older_than: parse_bound("--older-than", self.older_than)?,
            newer_than: parse_bound("--newer-than", self.newer_than)?,
            conditions: with_tenant(self.conditions, self.tenant),
            exclusions: exclusions.collect(),
        })
    }
}

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
pub struct DeadLetterFilterArgs {
    /// Source table
    #[arg(long = "table", value_enum, value_name = "TABLE")]
    pub tables: Vec<SourceTable>,
    #[command(flatten)]
    pub messages: MessageFilterArgs,
    /// needs-decision, will-be-retried, on-hold, promoted, requeued or given-up; or undecided (the
    /// first two), open (the first four, which lists have by default) or closed
    ///
    /// Separate several with commas. There are also two diagnoses: detached, for those that the
    /// service has requeued without closing them, and sent-damaged.
    #[arg(
        long = "status",
        value_name = "STATUS",
        value_delimiter = ',',
        value_parser = NamedValueParser::<StatusFilter>::new(StatusFilter::names()),
        hide_possible_values = true
    )]
    statuses: Vec<StatusFilter>,
    /// Generation that the dead letter records; by default, the library's version
    #[arg(long = "generation", value_name = "TAG")]
    generations: Vec<String>,
}

/// Refuses the values of `--status` that only stored requests may have.
pub fn refuse_recorded_statuses(matches: &ArgMatches) -> std::result::Result<(), clap::Error> {
    if let Some((_, matches)) = matches.subcommand() {
        return refuse_recorded_statuses(matches);
    }
    let Ok(Some(statuses)) = matches.try_get_many::<StatusFilter>("statuses") else {
        return Ok(());
    };

    let words = matches.get_raw("statuses").into_iter().flatten();
    for (status, word) in statuses.zip(words) {
        if let StatusFilter::Recorded(recorded) = status {
            let (word, advice) = (word.display(), recorded.advise());
            let message = format!("--status cannot be '{word}': {advice}");
            return Err(clap::Error::raw(ErrorKind::ValueValidation, message));
        }
    }
    Ok(())
}

/// The name of the flag that gives a recorded condition.
fn current_name(recorded: &str) -> &str {
    match recorded {
        RECORDED_REASON_FLAG => "failed-with",
        other => other,
    }
}

/// Formats one recorded condition as flags, each with a leading space.
pub fn format_condition(flag: &str, value: &Value) -> String {
    let flag = current_name(flag);
    match value {
        Value::Array(bounds) if flag == "attempts" => match &bounds[..] {
            [min, max] if min == max => format!(" --attempts {min}"),
            [Value::Null, max] => format!(" --attempts '<={max}'"),
            [min, ..] => format!(" --attempts '>={min}'"),
            [] => String::new(),
        },
        Value::Array(values) => values
            .iter()
            .filter_map(Value::as_str)
            .map(|value| format!(" --{flag} {}", quote(value)))
            .collect(),
        Value::Bool(_) => format!(" --{flag}"),
        Value::String(value) => format!(" --{flag} {}", quote(value)),
        value => format!(" --{flag} {value}"),
    }
}

impl DeadLetterFilterArgs {
    pub fn statuses(&self) -> &[StatusFilter] {
        &self.statuses
    }

    /// The filter for a suggested command on the same dead letters.
    pub fn to_suggestion(&self) -> SuggestedFilter {
        let tables = self.tables.iter().map(|table| table.queue_name());
        SuggestedFilter::new(self.conditions_by_flag()).led_by(FilterFlag::Table, tables)
    }

    /// All conditions except the table.
    pub fn conditions_by_flag(&self) -> Conditions {
        let mut conditions = self.messages.conditions_by_flag();
        add_values(&mut conditions, "status", &self.statuses);
        add_values(&mut conditions, "generation", &self.generations);
        conditions
    }

    /// Whether any condition other than the table can exclude rows.
    pub fn is_selective(&self) -> bool {
        let catch_all_flags = self.messages.catch_all_flags();
        self.conditions_by_flag()
            .keys()
            .any(|flag| !catch_all_flags.contains(&flag.as_str()))
    }

    pub fn into_filter(self, settings: &Settings) -> Result<DeadLetterFilter> {
        Ok(DeadLetterFilter {
            messages: self.messages.into_filter(settings)?,
            tables: self.tables,
            statuses: self.statuses,
            generations: self.generations,
        })
    }
}

// Filters for unprocessed work rows.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
pub struct WorkFilterArgs {
    /// Work table
    #[arg(long = "table", value_enum, value_name = "TABLE")]
    pub tables: Vec<WorkTable>,
    #[command(flatten)]
    pub messages: MessageFilterArgs,
    /// Inbox handler name; supports * and ? wildcards
    #[arg(long = "handler", value_name = "GLOB")]
    handlers: Vec<Glob>,
    /// Minimum number of attempts (failures for projections)
    #[arg(long, value_name = "N", conflicts_with = "attempts", value_parser = at_least(0_i32))]
    min_attempts: Option<i32>,
    /// Only rows that failed and are waiting for a retry
    #[arg(long)]
    failed_only: bool,
}

impl WorkFilterArgs {
    /// The filter for a suggested command on the same rows.
    pub fn to_suggestion(&self) -> SuggestedFilter {
        let tables = self.tables.iter().map(|table| table.queue_name());
        SuggestedFilter::new(self.conditions_by_flag()).led_by(FilterFlag::Table, tables)
    }

    /// All conditions except the table.
    pub fn conditions_by_flag(&self) -> Conditions {
        let mut conditions = self.messages.conditions_by_flag();
        add_values(&mut conditions, "handler", &self.handlers);
        add_value(&mut conditions, "min-attempts", self.min_attempts);
        add_value(
            &mut conditions,
            "failed-only",
            self.failed_only.then_some(true),
        );
        conditions
    }

    /// Whether any condition other than the table can exclude rows.
    pub fn is_selective(&self) -> bool {
        let mut catch_all_flags = self.messages.catch_all_flags();
        if self.handlers.iter().any(Glob::matches_all) {
            catch_all_flags.push("handler");
        }
        if self.min_attempts == Some(0) {
            catch_all_flags.push("min-attempts");
        }

        self.conditions_by_flag()
            .keys()
            .any(|flag| !catch_all_flags.contains(&flag.as_str()))
    }

    pub fn into_filter(self, settings: &Settings) -> Result<WorkFilter> {
        // `--tenant` becomes a condition too, but says nothing about what is wrong with a message.
        let has_where = !self.messages.conditions.is_empty();
        let mut messages = self.messages.into_filter(settings)?;
        if self.min_attempts.is_some() {
            messages.attempts.min = self.min_attempts;
        }

        let admits_zero = messages.attempts.min.unwrap_or(0) <= 0;
        Ok(WorkFilter {
            poison_threshold: None,
            crash_suspects: Vec::new(),
            asks_for_unattempted: has_where || messages.has_attempt_conditions() && admits_zero,
            messages,
            tables: self.tables,
            handlers: self.handlers,
            failed_only: self.failed_only,
            has_failed: false,
        })
    }
}

/// Returns the judge for a filter. Filtering by cause or verdict fails if the configuration file is
/// unreadable, because it may contain rules.
pub fn judge_for(classes: &ClassFilter, settings: &Settings) -> Result<Arc<Judge>> {
    let judge = if classes.is_empty() {
        settings.judge.or_default()
    } else {
        settings
            .judge
            .require("how to classify errors")
            .map_err(|error| error.hint("or run the command without `--cause` and `--verdict`"))?
    };
    Ok(Arc::clone(judge))
}
