//! Works out what an operation changed in a row, by comparing the before-image with the recorded
//! state afterwards.

use serde_json::{Value, json};

use crate::base::instant::Instant;
use crate::base::time_input::parse_time;
use crate::domain::failure_reason::FailureReason;
use crate::domain::status::{Disposition, RecoveryStatus};

/// Lists the changed columns as `name: before → after`, in the order of the record.
///
/// Values are compared as stored but printed through `redact`, so a changed secret is listed
/// without being revealed.
pub fn describe_changes(
    before: Option<&Value>,
    after: Option<&Value>,
    redact: impl Fn(&Value) -> Value,
) -> Vec<String> {
    let (Some(before), Some(Value::Object(after))) = (before, after) else {
        return Vec::new();
    };

    let mut changes = Vec::new();
    for (name, new) in after {
        let Some(old) = before_value(before, name) else {
            continue;
        };
        if format_value(&old) != format_value(new) {
            let [old, new] =
                [&old, new].map(|value| format_value(&redact(&json!({name: value}))[name]));
            changes.push(format!("{name}: {old} → {new}"));
        }
    }

    changes
}

/// Looks up a recorded field in the before-image, translating numeric codes to the names that the
/// record uses.
fn before_value(before: &Value, name: &str) -> Option<Value> {
    let number = |column: &str| {
        before
            .get(column)?
            .as_i64()
            .and_then(|number| i32::try_from(number).ok())
    };

    match name {
        "status" if before.get("recovery_status").is_some() => number("recovery_status")
            .map(|status| RecoveryStatus::from_i32(status).to_string().into()),
        "failure_reason" => {
            number(name).map(|reason| FailureReason::from_i32(reason).to_string().into())
        }
        "disposition" => number("operator_disposition")
            .map(|disposition| Disposition::from_i32(disposition).to_string().into()),
        _ => before.get(name).cloned(),
    }
}

/// Formats a value for display. Times are normalized so that different notations compare equal.
fn format_value(value: &Value) -> String {
    match value {
        Value::Null => "none".to_owned(),
        // The reference time only matters for relative times, which the `T` check excludes.
        Value::String(text) => match parse_time(text, Instant::Infinity) {
            Ok(time) if text.contains('T') => time.rfc3339(),
            _ => text.clone(),
        },
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unredacted_changes(before: Option<&Value>, after: Option<&Value>) -> Vec<String> {
        describe_changes(before, after, Value::clone)
    }

    #[test]
    fn recorded_names_are_compared_with_their_numeric_columns() {
        let before =
            json!({"recovery_status": 0, "operator_disposition": 0, "next_recovery_at": null});
        let after = json!({
            "status": "held",
            "disposition": "hold-indefinitely",
            "next_recovery_at": null,
            "before": {"status": "pending"},
        });
        assert_eq!(
            unredacted_changes(Some(&before), Some(&after)),
            [
                "status: pending → held",
                "disposition: none → hold-indefinitely"
            ]
        );
    }

    #[test]
    fn a_number_and_its_name_are_no_change() {
        for (number, name) in [
            (2, "transport-exception"),
            (99, "unknown"),
            (42, "reason-42"),
        ] {
            let before = json!({"failure_reason": number});
            assert!(
                unredacted_changes(Some(&before), Some(&json!({"failure_reason": name})))
                    .is_empty(),
                "{name}"
            );
        }

        let after = json!({"failure_reason": "max-attempts-exceeded"});
        assert_eq!(
            unredacted_changes(Some(&json!({"failure_reason": 2})), Some(&after)),
            ["failure_reason: transport-exception → max-attempts-exceeded"]
        );
    }

    #[test]
    fn the_same_time_in_two_notations_is_no_change() {
        let before = json!({"scheduled_for": "2026-11-30T12:00:00.5+00:00", "status": 32769});
        let same = json!({"scheduled_for": "2026-11-30T12:00:00.500000Z", "status": 32769});
        assert!(unredacted_changes(Some(&before), Some(&same)).is_empty());

        let parked = json!({"scheduled_for": "infinity"});
        assert_eq!(
            unredacted_changes(Some(&before), Some(&parked)),
            ["scheduled_for: 2026-11-30T12:00:00.500000Z → infinity"]
        );
    }

    #[test]
    fn no_change_is_listed_if_an_image_is_missing() {
        assert!(unredacted_changes(None, Some(&json!({"scheduled_for": null}))).is_empty());
        assert!(unredacted_changes(Some(&json!({"a": 1})), None).is_empty());
    }
}
