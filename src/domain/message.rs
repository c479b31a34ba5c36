//! Reads a message's delivery guarantee from its metadata.

use serde_json::Value;

/// Returns the schedule of an at-most-once occurrence (facts §1.13), or `None` if the message may
/// run again. `metadata` is a work row's metadata, or an array of a dead letter's two metadata
/// objects.
///
/// Matching ignores case and dashes. A false match only costs the operator a flag, while a miss
/// breaks the guarantee.
pub fn at_most_once_schedule(metadata: &Value) -> Option<String> {
    if !is_at_most_once(find_field(metadata, "deliveryGuarantee")?) {
        return None;
    }

    match find_field(metadata, "scheduleId")? {
        Value::Null => None,
        Value::String(id) => Some(id.clone()),
        other => Some(other.to_string()),
    }
}

/// Finds the first field with this name, ignoring case, in an object or in an array of objects.
fn find_field<'a>(metadata: &'a Value, name: &str) -> Option<&'a Value> {
    let documents = match metadata {
        Value::Array(documents) => documents.as_slice(),
        document => std::slice::from_ref(document),
    };

    documents
        .iter()
        .filter_map(Value::as_object)
        .flatten()
        .find(|(key, _)| key.eq_ignore_ascii_case(name))
        .map(|(_, value)| value)
}

fn is_at_most_once(guarantee: &Value) -> bool {
    match guarantee {
        // Compare as f64, because jsonb keeps `1.0` as written.
        Value::Number(number) => number.as_f64() == Some(1.0),
        Value::String(text) => {
            let word = text.replace(['-', '_', ' '], "");
            text.trim() == "1" || word.eq_ignore_ascii_case("AtMostOnce")
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_guarantee_is_a_number_or_a_word() {
        for guarantee in [
            json!(1),
            json!(1.0),
            json!("1"),
            json!("AtMostOnce"),
            json!("at-most-once"),
        ] {
            let metadata = json!({"scheduleId": "s-1", "deliveryGuarantee": guarantee});
            assert_eq!(
                at_most_once_schedule(&metadata).as_deref(),
                Some("s-1"),
                "{metadata}"
            );
        }

        let documents = json!([{"scheduleId": "s-1"}, "odd", null, {"deliveryGuarantee": 1}]);
        assert_eq!(at_most_once_schedule(&documents).as_deref(), Some("s-1"));
        assert_eq!(
            at_most_once_schedule(&json!({"ScheduleId": 7, "DeliveryGuarantee": 1})).as_deref(),
            Some("7")
        );
    }

    #[test]
    fn everything_else_may_run_again() {
        for metadata in [
            json!(null),
            json!([1]),
            json!({}),
            json!({"deliveryGuarantee": 1}),
            json!({"scheduleId": null, "deliveryGuarantee": 1}),
            json!({"scheduleId": "s-1"}),
            json!({"scheduleId": "s-1", "deliveryGuarantee": 0}),
            json!({"scheduleId": "s-1", "deliveryGuarantee": "AtLeastOnce"}),
            json!({"scheduleId": "s-1", "deliveryGuarantee": true}),
        ] {
            assert_eq!(at_most_once_schedule(&metadata), None, "{metadata}");
        }
    }
}
