//! Rules that several statements share.
//!
//! A statement calls a macro like a function, and [`expand`] substitutes its definition just before
//! the statement is sent. They can't be functions in the database, because read-only commands need
//! no set-up.
//!
//! The files in `macros/` define them as `name($parameter, ..) := expression;`. The expression gets
//! parentheses, except that a name ending in `_columns` stands for a select list. An argument is
//! substituted as written, so it may be a row's alias, and may be evaluated several times. The
//! macros that take their values from Rust are in [`built_in`].
//!
//! A definition is expanded once for each kind of schema, with marks in place of its arguments. A
//! built-in macro therefore can't take a status or another quoted name from a parameter.
//!
//! A call with the wrong arguments stays in the text, so that the server rejects the statement.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use super::capabilities::Capabilities;
use crate::domain::backoff::{MAX_DELAY, MAX_RETRY_WAIT, REPEATED_FAILURE};
use crate::domain::change::{ChangeAction, MessageEffect};
use crate::domain::circuit_breaker::renewal;
use crate::domain::claim_window::{SET_ASIDE_MARK, SET_ASIDE_MICROS};
use crate::domain::diagnosis::cause::USUAL_WAIT;
use crate::domain::error_text::{LASTING_REJECTION, MAX_CHARS_READ};
use crate::domain::failure_reason::FailureReason;
use crate::domain::recovery_policy::max_attempts_by_reason;
use crate::domain::release::Rules;
use crate::domain::replay::waves::{LONGEST_WAIT, MARK_OFFSET};
use crate::domain::row_wait::LATE_AFTER;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::stream_hold::{ASIDE_HOLD_INSTANCE, HOLD_INSTANCE};
use crate::domain::work_row::{MAX_IDLE_WAIT, MIN_IDLE_PRIORITY};
use crate::store::postgres::sql_text::{replace_parameters, strip_comments};

const FILES: [&str; 12] = [
    include_str!("macros/audit.sql"),
    include_str!("macros/dead_letters.sql"),
    include_str!("macros/filters.sql"),
    include_str!("macros/holds.sql"),
    include_str!("macros/messages.sql"),
    include_str!("macros/order.sql"),
    include_str!("macros/postponements.sql"),
    include_str!("macros/privileges.sql"),
    include_str!("macros/sagas.sql"),
    include_str!("macros/states.sql"),
    include_str!("macros/waits.sql"),
    include_str!("macros/work_rows.sql"),
];

static DEFINITIONS: LazyLock<BTreeMap<String, Definition>> = LazyLock::new(|| {
    let text = strip_comments(&FILES.concat());
    text.split(';').filter_map(Definition::parse).collect()
});

struct Definition {
    parameters: Vec<String>,
    body: String,
    /// The body without macros, for each kind of schema that has needed it.
    templates: Mutex<BTreeMap<SchemaTraits, Arc<str>>>,
}

/// Surrounds the index of an argument in a template. SQL can't contain it.
const MARK: char = '\0';

/// Everything about a schema on which an expansion depends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct SchemaTraits {
    rules: Rules,
    reveals_damaging_retries: bool,
    has_arrival_positions: bool,
}

impl SchemaTraits {
    fn of(schema: &Capabilities) -> Self {
        Self {
            rules: schema.rules,
            reveals_damaging_retries: schema.reveals_damaging_retries(),
            has_arrival_positions: schema.has_column("wh_inbox", "arrival_position"),
        }
    }
}

impl Definition {
    fn parse(text: &str) -> Option<(String, Self)> {
        let (head, body) = text.split_once(":=")?;
        let (name, parameters) = head.trim().split_once('(')?;
        let (parameters, _) = split_arguments(parameters)?;

        let parameters = parameters
            .iter()
            .map(|parameter| parameter.trim_start_matches('$').to_owned())
            .collect();
        let body = if name.ends_with("_columns") {
            body.to_owned()
        } else {
            format!("({})", body.trim())
        };
        let definition = Self {
            parameters,
            body,
            templates: Mutex::default(),
        };
        Some((name.to_owned(), definition))
    }

    fn apply(&self, arguments: &[&str], schema: SchemaTraits) -> Option<String> {
        if arguments.len() != self.parameters.len() {
            return None;
        }

        let template = self.template(schema);
        let mut sql = String::with_capacity(template.len());
        let mut parts = template.split(MARK);
        while let Some(text) = parts.next() {
            sql.push_str(text);
            if let Some(index) = parts.next() {
                sql.push_str(arguments[index.parse::<usize>().ok()?]);
            }
        }
        Some(sql)
    }

    /// No macro calls itself, so holding the lock during the expansion can't deadlock.
    fn template(&self, schema: SchemaTraits) -> Arc<str> {
        let mark = |name: &str| {
            let index = self.parameters.iter().position(|known| known == name)?;
            Some(format!("{MARK}{index}{MARK}"))
        };
        let build = || expand_for(&replace_parameters(&self.body, mark), schema).into();

        let mut templates = self
            .templates
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        templates.entry(schema).or_insert_with(build).clone()
    }
}

type BuiltIn = fn(&[&str], SchemaTraits) -> Option<String>;

/// Returns the function that expands the built-in macro `name`.
///
/// `has_recovery_status(d, 'pending', 'held')` tells whether a dead letter has one of these statuses, and
/// `status_code('held')` is the stored number. Dispositions and failure reasons work the same way.
fn built_in(name: &str) -> Option<BuiltIn> {
    Some(match name {
        "has_recovery_status" => {
            |args, _| has_code(args, "recovery_status", RecoveryStatus::as_i32)
        }
        "has_disposition" => |args, _| has_code(args, "operator_disposition", Disposition::as_i32),
        "has_reason" => |args, _| has_code(args, "failure_reason", FailureReason::as_i32),
        "has_effect" => |args, _| has_effect(args),
        "status_code" => |args, _| codes(args, RecoveryStatus::as_i32),
        "disposition_code" => |args, _| codes(args, Disposition::as_i32),
        "reason_code" => |args, _| codes(args, FailureReason::as_i32),
        "max_recoveries" => |args, _| args.first().copied().and_then(max_recoveries),
        "lasting_rejection" => |_, _| Some(format!("'{LASTING_REJECTION}'")),
        "max_error_length" => |_, _| Some(MAX_CHARS_READ.to_string()),
        "min_idle_priority" => |_, _| Some(MIN_IDLE_PRIORITY.to_string()),
        "repeated_failure" => |_, _| Some(REPEATED_FAILURE.to_string()),
        "max_idle_wait" => |_, _| Some(format!("interval '{} s'", MAX_IDLE_WAIT.as_secs())),
        "max_retry_wait" => |_, _| Some(format!("interval '{} s'", MAX_RETRY_WAIT.as_secs())),
        "max_retry_delay" => |_, _| Some(format!("interval '{} s'", MAX_DELAY.as_secs())),
        "renewal_step_micros" => |_, _| Some(renewal::STEP.as_micros().to_string()),
        "trial_time" => |_, _| Some(format!("interval '{} s'", renewal::TRIAL_TIME.as_secs())),
        "pause_memory" => |_, _| Some(format!("interval '{} s'", renewal::MEMORY.as_secs())),
        "usual_wait" => |_, _| Some(format!("interval '{} s'", USUAL_WAIT.as_secs())),
        "late_after" => |_, _| Some(format!("interval '{} s'", LATE_AFTER.as_secs())),
        "hold_instance" => |_, _| Some(format!("uuid '{HOLD_INSTANCE}'")),
        "aside_hold_instance" => |_, _| Some(format!("uuid '{ASIDE_HOLD_INSTANCE}'")),
        "longest_wave_wait" => |_, _| Some(format!("interval '{} s'", LONGEST_WAIT.as_secs())),
        "wave_mark_offset" => |_, _| Some(format!("interval '{} s'", MARK_OFFSET.as_secs())),
        "aside_micros" => |_, _| Some(SET_ASIDE_MICROS.to_string()),
        "aside_mark" => |_, _| Some(format!("timestamptz '{}'", SET_ASIDE_MARK.rfc3339())),
        "recovery_follows_message" => |_, it| Some(it.rules.follows_message.to_string()),
        "reveals_damaging_retries" => |_, it| Some(it.reveals_damaging_retries.to_string()),
        "orders_by_version" => |_, it| Some(it.rules.orders_by_version.to_string()),
        "has_arrival_positions" => |_, it| Some(it.has_arrival_positions.to_string()),
        "clears_finished_rewinds" => |_, it| Some(it.rules.clears_finished_rewinds.to_string()),
        "sweep_keeps_held" => |_, it| Some(it.rules.sweep_keeps_held.to_string()),
        "stalls_sagas" => |_, it| Some(it.rules.stalls_sagas.to_string()),
        "if_only_failures_hold" => |args, it| choose(it.rules.only_failures_hold(), args),
        "if_claims_by_position" => |args, it| choose(it.rules.claims_by_position, args),
        "if_marks_holds" => |args, it| choose(it.rules.marks_holds, args),
        "if_lends_failed_bit" => |args, it| choose(it.rules.lends_failed_bit, args),
        _ => return None,
    })
}

/// Expands `if_..(then, otherwise)` to one of its arguments. Unlike the branches of a `CASE`, they
/// may differ in type, and name columns that other releases lack.
fn choose(condition: bool, arguments: &[&str]) -> Option<String> {
    let [then, otherwise] = arguments else {
        return None;
    };
    Some(format!("({})", if condition { then } else { otherwise }))
}

/// Expands `has_effect(o, 'requeues', ..)` to a list of the actions with those effects.
fn has_effect(arguments: &[&str]) -> Option<String> {
    let (operation, names) = arguments.split_first()?;
    let parse = |name: &&str| name.trim_matches('\'').parse::<MessageEffect>().ok();
    let effects: Vec<MessageEffect> = names.iter().map(parse).collect::<Option<_>>()?;

    let actions = ChangeAction::ALL.iter();
    let actions = actions.filter(|action| effects.contains(&action.effect()));
    let names = Vec::from_iter(actions.map(|action| format!("'{}'", action.name())));
    Some(format!("{operation}.action IN ({})", names.join(", ")))
}

fn has_code<T: FromStr>(arguments: &[&str], column: &str, number: fn(T) -> i32) -> Option<String> {
    let (row, names) = arguments.split_first()?;
    Some(format!("({row}.{column} IN ({}))", codes(names, number)?))
}

/// Lists the numbers that these quoted names stand for.
fn codes<T: FromStr>(names: &[&str], number: fn(T) -> i32) -> Option<String> {
    let code = |name: &&str| Some(number(name.trim_matches('\'').parse().ok()?).to_string());
    let codes: Option<Vec<String>> = names.iter().map(code).collect();
    Some(codes?.join(", "))
}

/// How often the service recovers a dead letter with this failure reason (facts §2).
fn max_recoveries(reason: &str) -> Option<String> {
    let limits = max_attempts_by_reason();
    let usual_limit = limits.last()?;
    let last_code = limits.len() - 1;
    let list = Vec::from_iter(limits.iter().map(ToString::to_string)).join(",");
    Some(format!(
        "coalesce(('[0:{last_code}]={{{list}}}'::int[])[{reason}], {usual_limit})"
    ))
}

/// Expands the macros in SQL that has no comments.
pub(super) fn expand(sql: &str, schema: &Capabilities) -> String {
    expand_for(sql, SchemaTraits::of(schema))
}

fn expand_for(sql: &str, schema: SchemaTraits) -> String {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let mut expanded = String::with_capacity(sql.len());

    let mut rest = sql;
    while let Some((before, after)) = rest.split_once('(') {
        let (before_name, name) = before.split_at(before.trim_end_matches(is_in_name).len());
        if let Some((replacement, after_call)) = substitute_call(name, after, schema) {
            expanded.extend([before_name, &replacement]);
            rest = after_call;
        } else {
            expanded.extend([before, "("]);
            rest = after;
        }
    }

    expanded + rest
}

/// If `name` is a macro, reads its arguments from the start of `sql`. Returns what replaces the
/// call, and the SQL that follows it.
fn substitute_call<'s>(
    name: &str,
    sql: &'s str,
    schema: SchemaTraits,
) -> Option<(String, &'s str)> {
    let definition = DEFINITIONS.get(name);
    let built_in = built_in(name);
    if definition.is_none() && built_in.is_none() {
        return None;
    }

    let (arguments, rest) = split_arguments(sql)?;
    let arguments = Vec::from_iter(arguments.iter().map(|it| expand_for(it, schema)));
    let arguments = Vec::from_iter(arguments.iter().map(String::as_str));
    let replacement = match definition {
        Some(definition) => definition.apply(&arguments, schema),
        None => built_in?(&arguments, schema),
    };
    Some((replacement?, rest))
}

/// Splits the SQL after an opening parenthesis into the arguments and what follows the closing one.
fn split_arguments(sql: &str) -> Option<(Vec<&str>, &str)> {
    let mut arguments = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    let mut is_quoted = false;

    for (offset, byte) in sql.bytes().enumerate() {
        match byte {
            b'\'' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'(' | b'[' => depth += 1,
            b')' | b']' if depth > 0 => depth -= 1,
            b',' if depth == 0 => {
                arguments.push(sql[start..offset].trim());
                start = offset + 1;
            }
            b')' => {
                arguments.extend(Some(sql[start..offset].trim()).filter(|last| !last.is_empty()));
                return Some((arguments, &sql[offset + 1..]));
            }
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expanded(sql: &str) -> String {
        expand(sql, &Capabilities::default())
    }

    #[test]
    fn only_a_whole_name_with_the_right_arguments_is_a_macro() {
        let other =
            "SELECT my_payload_of(a), payload_of, payload_of(a, b), has_recovery_status(d, 'hold')";
        assert_eq!(expanded(other), other);
    }

    #[test]
    fn an_argument_may_be_any_expression() {
        assert_eq!(
            expanded("is_same_json(f(a[1], ',)'), to_jsonb(status_code('held'))) OR $b"),
            "(coalesce(f(a[1], ',)'), 'null') = coalesce(to_jsonb(2), 'null')) OR $b"
        );
    }

    #[test]
    fn names_stand_for_stored_numbers() {
        assert_eq!(
            expanded("has_recovery_status(d, 'recovered', 'given-up')"),
            "(d.recovery_status IN (3, 4))"
        );
    }

    #[test]
    fn each_kind_of_schema_gets_its_own_expansion() {
        let mut newer = Capabilities::default();
        newer.rules.follows_message = true;

        assert!(expanded("is_back_in_queue(a)").starts_with("(false AND (a."));
        assert!(expand("is_back_in_queue(b)", &newer).starts_with("(true AND (b."));
    }

    #[test]
    fn no_definition_hides_another() {
        let text = strip_comments(&FILES.concat());
        assert_eq!(text.matches(":=").count(), DEFINITIONS.len());
        assert!(DEFINITIONS.keys().all(|name| built_in(name).is_none()));
    }
}
