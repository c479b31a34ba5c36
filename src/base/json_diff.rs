//! Compares two JSON documents, ignoring key order.
//!
//! The originals are compared and redacted copies are shown, so a changed secret is reported but
//! not printed.

use serde_json::{Map, Number, Value};

/// A document and its redacted copy.
#[derive(Clone, Copy, Debug)]
pub struct Side<'v> {
    pub value: &'v Value,
    pub shown: &'v Value,
}

/// How numbers are compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Numbers {
    /// `1.0` equals `1`.
    #[default]
    ByValue,
    /// `1.0` differs from `1`.
    AsWritten,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Change {
    /// Only in the right document.
    Added,
    /// Only in the left document.
    Removed,
    Changed,
}

impl Change {
    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// One place in which two documents differ.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// Object keys and array indexes. An added element has its index in the right document.
    pub path: Vec<String>,
    pub change: Change,
    /// The redacted value on the left.
    pub left: Option<Value>,
    /// The redacted value on the right.
    pub right: Option<Value>,
}

/// Lists the differences in the left document's key order.
///
/// Arrays are compared by position, after dropping their common prefix and suffix.
pub fn differences(left: Side<'_>, right: Side<'_>, numbers: Numbers) -> Vec<Difference> {
    let mut walk = Walk {
        numbers,
        ..Walk::default()
    };
    walk.at(left, right);
    walk.found
}

#[derive(Default)]
struct Walk {
    numbers: Numbers,
    path: Vec<String>,
    found: Vec<Difference>,
}

impl Walk {
    fn at(&mut self, left: Side<'_>, right: Side<'_>) {
        if self.same(left.value, right.value) {
            return;
        }

        match (object(left), object(right), array(left), array(right)) {
            (Some(left), Some(right), ..) => self.objects(left, right),
            (.., Some(left), Some(right)) => self.arrays(left, right),
            _ => self.add_difference(Change::Changed, Some(left), Some(right)),
        }
    }

    fn objects(&mut self, left: Part<'_, Map<String, Value>>, right: Part<'_, Map<String, Value>>) {
        for (key, value) in left.value {
            let shown = left.shown.get(key).unwrap_or(&Value::Null);
            let other = right.value.get(key).zip(right.shown.get(key));
            self.within(key.clone(), |walk| match other {
                Some((other, other_shown)) => {
                    walk.at(
                        Side { value, shown },
                        Side {
                            value: other,
                            shown: other_shown,
                        },
                    );
                }
                None => walk.add_difference(Change::Removed, Some(Side { value, shown }), None),
            });
        }

        for (key, value) in right
            .value
            .iter()
            .filter(|(key, _)| !left.value.contains_key(*key))
        {
            let shown = right.shown.get(key).unwrap_or(&Value::Null);
            self.within(key.clone(), |walk| {
                walk.add_difference(Change::Added, None, Some(Side { value, shown }))
            });
        }
    }

    fn arrays(&mut self, left: Part<'_, Vec<Value>>, right: Part<'_, Vec<Value>>) {
        let pairs = || left.value.iter().zip(right.value);
        let ahead = pairs().take_while(|(a, b)| self.same(a, b)).count();
        let most = left.value.len().min(right.value.len()) - ahead;
        let from_behind = left.value.iter().rev().zip(right.value.iter().rev());
        let behind = from_behind
            .take(most)
            .take_while(|(a, b)| self.same(a, b))
            .count();
        let side = |of: &Part<'_, Vec<Value>>, at: usize| of.value.len() - behind > at;

        for at in ahead..left.value.len().max(right.value.len()) - behind {
            let of_left = side(&left, at);
            let of_right = side(&right, at);
            self.within(at.to_string(), |walk| match (of_left, of_right) {
                (true, true) => walk.at(left.element(at), right.element(at)),
                (true, false) => walk.add_difference(Change::Removed, Some(left.element(at)), None),
                _ => walk.add_difference(Change::Added, None, Some(right.element(at))),
            });
        }
    }

    fn same(&self, left: &Value, right: &Value) -> bool {
        match self.numbers {
            Numbers::ByValue => same(left, right),
            Numbers::AsWritten => left == right,
        }
    }

    fn within(&mut self, key: String, look: impl FnOnce(&mut Self)) {
        self.path.push(key);
        look(self);
        self.path.pop();
    }

    fn add_difference(&mut self, change: Change, left: Option<Side<'_>>, right: Option<Side<'_>>) {
        let shown = |side: Option<Side<'_>>| side.map(|side| side.shown.clone());
        let left = shown(left);
        let right = shown(right);
        self.found.push(Difference {
            path: self.path.clone(),
            change,
            left,
            right,
        });
    }
}

/// The same part of a document and of its redacted copy.
#[derive(Clone, Copy)]
struct Part<'v, T> {
    value: &'v T,
    shown: &'v T,
}

impl<'v> Part<'v, Vec<Value>> {
    fn element(&self, at: usize) -> Side<'v> {
        Side {
            value: &self.value[at],
            shown: &self.shown[at],
        }
    }
}

/// Returns `None` if the value is not an object, or is redacted whole.
fn object(side: Side<'_>) -> Option<Part<'_, Map<String, Value>>> {
    Some(Part {
        value: side.value.as_object()?,
        shown: side.shown.as_object()?,
    })
}

fn array(side: Side<'_>) -> Option<Part<'_, Vec<Value>>> {
    let both = Part {
        value: side.value.as_array()?,
        shown: side.shown.as_array()?,
    };
    (both.value.len() == both.shown.len()).then_some(both)
}

/// Whether the values are equal as JSON, as jsonb compares them.
fn same(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Number(left), Value::Number(right)) => left == right || same_number(left, right),
        (Value::Array(left), Value::Array(right)) => {
            left.len() == right.len()
                && left
                    .iter()
                    .zip(right)
                    .all(|(left, right)| same(left, right))
        }
        (Value::Object(left), Value::Object(right)) => {
            left.len() == right.len()
                && left
                    .iter()
                    .all(|(key, value)| right.get(key).is_some_and(|other| same(value, other)))
        }
        _ => left == right,
    }
}

/// Numbers are kept as they were written, so `1.0`, `1` and `10e-1` have to be compared by their
/// value.
fn same_number(left: &Number, right: &Number) -> bool {
    let left = left.to_string();
    let right = right.to_string();
    decimal(&left).is_some_and(|left| Some(left) == decimal(&right))
}

/// Normalizes a number to its sign, its significant digits, and the power of ten of the last digit.
fn decimal(text: &str) -> Option<(bool, String, i64)> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let negative = mantissa.starts_with('-');
    let (whole, fraction) = mantissa
        .trim_start_matches('-')
        .split_once('.')
        .unwrap_or((mantissa.trim_start_matches('-'), ""));
    let digits = format!("{whole}{fraction}");
    let significant = digits.trim_end_matches('0');
    let zeros = i64::try_from(digits.len() - significant.len()).ok()?;
    let significant = significant.trim_start_matches('0');
    if significant.is_empty() {
        return Some((false, String::new(), 0));
    }

    let power = exponent.parse::<i64>().ok()?.checked_add(zeros)?;
    Some((
        negative,
        significant.to_owned(),
        power.checked_sub(i64::try_from(fraction.len()).ok()?)?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn diff(left: &str, right: &str) -> Vec<(String, &'static str, Option<Value>, Option<Value>)> {
        let left: Value = serde_json::from_str(left).unwrap();
        let right: Value = serde_json::from_str(right).unwrap();
        let side = |value| Side {
            value,
            shown: value,
        };

        differences(side(&left), side(&right), Numbers::ByValue)
            .into_iter()
            .map(|found| {
                (
                    found.path.join("."),
                    found.change.name(),
                    found.left,
                    found.right,
                )
            })
            .collect()
    }

    #[test]
    fn neither_the_order_of_keys_nor_the_spelling_of_numbers_is_a_difference() {
        assert_eq!(
            diff(
                r#"{"a":1,"b":[{"x":1.50,"y":-0}]}"#,
                r#"{"b":[{"y":0,"x":15e-1}],"a":1.0}"#
            ),
            []
        );

        let long = "1234567890123456789012345678901234567890";
        assert_eq!(diff(long, &format!("{long}.000")), []);
        assert_eq!(
            diff(long, "1234567890123456789012345678901234567891").len(),
            1
        );
        assert_eq!(
            diff("1e99999999999999999999", "2e99999999999999999999").len(),
            1
        );
        assert_eq!(diff("1", "\"1\"").len(), 1);
        assert_eq!(diff("100", "1").len(), 1);
        assert_eq!(diff("1", "-1").len(), 1);
    }

    #[test]
    fn numbers_can_be_compared_to_the_digit() {
        let found = |left: &str, right: &str| {
            let left: Value = serde_json::from_str(left).unwrap();
            let right: Value = serde_json::from_str(right).unwrap();
            let side = |value| Side {
                value,
                shown: value,
            };
            differences(side(&left), side(&right), Numbers::AsWritten).len()
        };
        assert_eq!(
            found(
                r#"{"a": [12345678901234567890.10], "b": 1}"#,
                r#"{"b": 1, "a": [12345678901234567890.1]}"#
            ),
            1
        );
        assert_eq!(
            found(r#"{"a": 1.0, "b": [2]}"#, r#"{"b": [2], "a": 1.0}"#),
            0
        );
    }

    #[test]
    fn each_place_is_added_removed_or_changed() {
        assert_eq!(
            diff(
                r#"{"a":{"b":1,"gone":null},"same":true}"#,
                r#"{"same":true,"a":{"b":"2"},"new":[1]}"#
            ),
            [
                (
                    "a.b".to_owned(),
                    "changed",
                    Some(json!(1)),
                    Some(json!("2"))
                ),
                ("a.gone".to_owned(), "removed", Some(Value::Null), None),
                ("new".to_owned(), "added", None, Some(json!([1]))),
            ]
        );
    }

    #[test]
    fn an_inserted_element_does_not_shift_the_others() {
        assert_eq!(
            diff("[1,2,3]", "[1,9,2,3]"),
            [("1".to_owned(), "added", None, Some(json!(9)))]
        );
        assert_eq!(
            diff("[7,1,1]", "[1,1]"),
            [("0".to_owned(), "removed", Some(json!(7)), None)]
        );
        assert_eq!(
            diff("[1,1]", "[1]"),
            [("1".to_owned(), "removed", Some(json!(1)), None)]
        );

        let one = diff(r#"[{"a":1},{"a":2}]"#, r#"[{"a":1},{"a":3}]"#);
        assert_eq!(
            one,
            [("1.a".to_owned(), "changed", Some(json!(2)), Some(json!(3)))]
        );
    }

    #[test]
    fn changes_to_redacted_values_are_reported() {
        let left = json!({"token": {"a": 1}, "n": [1, 2]});
        let right = json!({"token": {"a": 2}, "n": [1, 3]});
        let shown = json!({"token": "[redacted]", "n": "[redacted]"});
        let found = differences(
            Side {
                value: &left,
                shown: &shown,
            },
            Side {
                value: &right,
                shown: &shown,
            },
            Numbers::ByValue,
        );
        let paths: Vec<_> = found.iter().map(|found| found.path.join(".")).collect();
        assert_eq!(paths, ["token", "n"]);
        assert!(
            found
                .iter()
                .all(|found| found.left == Some(json!("[redacted]")) && found.left == found.right)
        );
    }

    proptest! {
        #[test]
        fn there_is_a_difference_unless_the_documents_are_equal(
            left in prop::collection::vec(0..3u8, 0..6), right in prop::collection::vec(0..3u8, 0..6)
        ) {
            let (a, b) = (json!({"items": left}), json!({"items": right}));
            let found = differences(
                Side { value: &a, shown: &a }, Side { value: &b, shown: &b }, Numbers::ByValue,
            );
            prop_assert_eq!(found.is_empty(), left == right);
            let (added, removed) = [Change::Added, Change::Removed]
                .map(|change| found.iter().filter(|one| one.change == change).count())
                .into();
            prop_assert_eq!(left.len() + added, right.len() + removed);
        }
    }
}
