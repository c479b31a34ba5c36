//! Compares two JSON documents, ignoring key order.
//!
//! The originals are compared and redacted copies are shown, so a changed secret is reported but
//! not printed.

use serde_json::{Map, Number, Value};

/// A document and its redacted copy.
#[derive(Clone, Copy, Debug)]
pub struct DiffSide<'v> {
    pub value: &'v Value,
    pub redacted: &'v Value,
}

/// How numbers are compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NumberComparison {
    /// `1.0` equals `1`.
    #[default]
    ByValue,
    /// `1.0` differs from `1`.
    AsWritten,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum DifferenceKind {
    /// Only in the right document.
    Added,
    /// Only in the left document.
    Removed,
    Changed,
}

impl DifferenceKind {
    /// The name that JSON output uses.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// One place in which two documents differ.
#[derive(Clone, Debug, PartialEq)]
pub struct JsonDifference {
    /// Object keys and array indexes. An added element has its index in the right document.
    pub path: Vec<String>,
    pub kind: DifferenceKind,
    /// The redacted value on the left.
    pub left: Option<Value>,
    /// The redacted value on the right.
    pub right: Option<Value>,
}

/// Lists the differences in the left document's key order.
///
/// Arrays are compared by position, after dropping their common prefix and suffix.
pub fn differences(
    left: DiffSide<'_>,
    right: DiffSide<'_>,
    number_comparison: NumberComparison,
) -> Vec<JsonDifference> {
    let mut differ = Differ {
        number_comparison,
        ..Differ::default()
    };
    differ.compare(left, right);
    differ.differences
}

#[derive(Default)]
struct Differ {
    number_comparison: NumberComparison,
    path: Vec<String>,
    differences: Vec<JsonDifference>,
}

impl Differ {
    fn compare(&mut self, left: DiffSide<'_>, right: DiffSide<'_>) {
        if self.are_equal(left.value, right.value) {
            return;
        }

        if let (Some(left), Some(right)) = (as_object(left), as_object(right)) {
            self.compare_objects(left, right);
        } else if let (Some(left), Some(right)) = (as_array(left), as_array(right)) {
            self.compare_arrays(left, right);
        } else {
            self.add_difference(DifferenceKind::Changed, Some(left), Some(right));
        }
    }

    fn compare_objects(&mut self, left: ObjectSide<'_>, right: ObjectSide<'_>) {
        for (key, value) in left.value {
            let redacted = left.redacted.get(key).unwrap_or(&Value::Null);
            let left_member = DiffSide { value, redacted };

            self.path.push(key.clone());
            if let (Some(value), Some(redacted)) = (right.value.get(key), right.redacted.get(key)) {
                self.compare(left_member, DiffSide { value, redacted });
            } else {
                self.add_difference(DifferenceKind::Removed, Some(left_member), None);
            }
            self.path.pop();
        }

        for (key, value) in right.value {
            if left.value.contains_key(key) {
                continue;
            }

            let redacted = right.redacted.get(key).unwrap_or(&Value::Null);
            self.path.push(key.clone());
            self.add_difference(
                DifferenceKind::Added,
                None,
                Some(DiffSide { value, redacted }),
            );
            self.path.pop();
        }
    }

    fn compare_arrays(&mut self, left: ArraySide<'_>, right: ArraySide<'_>) {
        let pairs = left.value.iter().zip(right.value);
        let common_prefix = pairs.take_while(|(a, b)| self.are_equal(a, b)).count();

        let reversed_pairs = left.value.iter().rev().zip(right.value.iter().rev());
        let common_suffix = reversed_pairs
            .take(left.value.len().min(right.value.len()) - common_prefix)
            .take_while(|(a, b)| self.are_equal(a, b))
            .count();

        let left_end = left.value.len() - common_suffix;
        let right_end = right.value.len() - common_suffix;
        for index in common_prefix..left_end.max(right_end) {
            self.path.push(index.to_string());
            if index >= left_end {
                self.add_difference(DifferenceKind::Added, None, Some(right.element(index)));
            } else if index >= right_end {
                self.add_difference(DifferenceKind::Removed, Some(left.element(index)), None);
            } else {
                self.compare(left.element(index), right.element(index));
            }
            self.path.pop();
        }
    }

    fn are_equal(&self, left: &Value, right: &Value) -> bool {
        match self.number_comparison {
            NumberComparison::ByValue => are_equal_by_value(left, right),
            NumberComparison::AsWritten => left == right,
        }
    }

    fn add_difference(
        &mut self,
        kind: DifferenceKind,
        left: Option<DiffSide<'_>>,
        right: Option<DiffSide<'_>>,
    ) {
        self.differences.push(JsonDifference {
            path: self.path.clone(),
            kind,
            left: left.map(|side| side.redacted.clone()),
            right: right.map(|side| side.redacted.clone()),
        });
    }
}

/// An object and its redacted copy.
#[derive(Clone, Copy)]
struct ObjectSide<'v> {
    value: &'v Map<String, Value>,
    redacted: &'v Map<String, Value>,
}

/// An array and its redacted copy, which has the same length.
#[derive(Clone, Copy)]
struct ArraySide<'v> {
    value: &'v [Value],
    redacted: &'v [Value],
}

impl<'v> ArraySide<'v> {
    fn element(&self, index: usize) -> DiffSide<'v> {
        DiffSide {
            value: &self.value[index],
            redacted: &self.redacted[index],
        }
    }
}

/// Views both copies as objects. Returns `None` if the value is not an object, or is redacted as a
/// whole.
fn as_object(side: DiffSide<'_>) -> Option<ObjectSide<'_>> {
    Some(ObjectSide {
        value: side.value.as_object()?,
        redacted: side.redacted.as_object()?,
    })
}

fn as_array(side: DiffSide<'_>) -> Option<ArraySide<'_>> {
    let value = side.value.as_array()?;
    let redacted = side.redacted.as_array()?;
    (value.len() == redacted.len()).then_some(ArraySide { value, redacted })
}

/// Compares like PostgreSQL's `jsonb`, which ignores key order and how numbers are written.
fn are_equal_by_value(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Number(left), Value::Number(right)) => left == right || is_same_number(left, right),
        (Value::Array(left), Value::Array(right)) => {
            left.len() == right.len()
                && left
                    .iter()
                    .zip(right)
                    .all(|(left, right)| are_equal_by_value(left, right))
        }
        (Value::Object(left), Value::Object(right)) => {
            left.len() == right.len()
                && left.iter().all(|(key, value)| {
                    right
                        .get(key)
                        .is_some_and(|other| are_equal_by_value(value, other))
                })
        }
        _ => left == right,
    }
}

/// Numbers are kept as they were written, so `1.0`, `1` and `10e-1` have to be compared by their
/// value.
fn is_same_number(left: &Number, right: &Number) -> bool {
    let left = Decimal::parse(&left.to_string());
    left.is_some() && left == Decimal::parse(&right.to_string())
}

/// A number in a normal form, in which equal values have equal fields. The default is zero.
#[derive(Default, PartialEq)]
struct Decimal {
    is_negative: bool,
    /// The digits without leading and trailing zeros.
    significant_digits: String,
    /// The power of ten of the last digit.
    exponent: i64,
}

impl Decimal {
    fn parse(text: &str) -> Option<Self> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let unsigned = mantissa.trim_start_matches('-');
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));

        let digits = format!("{whole}{fraction}");
        let trimmed = digits.trim_end_matches('0');
        let trailing_zeros = i64::try_from(digits.len() - trimmed.len()).ok()?;
        let significant_digits = trimmed.trim_start_matches('0');
        if significant_digits.is_empty() {
            return Some(Self::default());
        }

        let decimal_places = i64::try_from(fraction.len()).ok()?;
        let exponent = exponent
            .parse::<i64>()
            .ok()?
            .checked_add(trailing_zeros)?
            .checked_sub(decimal_places)?;
        Some(Self {
            is_negative: mantissa.starts_with('-'),
            significant_digits: significant_digits.to_owned(),
            exponent,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn diff(left: &str, right: &str) -> Vec<(String, &'static str, Option<Value>, Option<Value>)> {
        let left: Value = serde_json::from_str(left).unwrap();
        let right: Value = serde_json::from_str(right).unwrap();
        let side = |value| DiffSide {
            value,
            redacted: value,
        };

        differences(side(&left), side(&right), NumberComparison::ByValue)
            .into_iter()
            .map(|difference| {
                (
                    difference.path.join("."),
                    difference.kind.name(),
                    difference.left,
                    difference.right,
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
        let count_differences = |left: &str, right: &str| {
            let left: Value = serde_json::from_str(left).unwrap();
            let right: Value = serde_json::from_str(right).unwrap();
            let side = |value| DiffSide {
                value,
                redacted: value,
            };
            differences(side(&left), side(&right), NumberComparison::AsWritten).len()
        };
        assert_eq!(
            count_differences(
                r#"{"a": [12345678901234567890.10], "b": 1}"#,
                r#"{"b": 1, "a": [12345678901234567890.1]}"#
            ),
            1
        );
        assert_eq!(
            count_differences(r#"{"a": 1.0, "b": [2]}"#, r#"{"b": [2], "a": 1.0}"#),
            0
        );
    }

    #[test]
    fn a_difference_is_an_addition_a_removal_or_a_change() {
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

        let nested = diff(r#"[{"a":1},{"a":2}]"#, r#"[{"a":1},{"a":3}]"#);
        assert_eq!(
            nested,
            [("1.a".to_owned(), "changed", Some(json!(2)), Some(json!(3)))]
        );
    }

    #[test]
    fn changes_to_redacted_values_are_reported() {
        let left = json!({"token": {"a": 1}, "n": [1, 2]});
        let right = json!({"token": {"a": 2}, "n": [1, 3]});
        let redacted = json!({"token": "[redacted]", "n": "[redacted]"});
        let reported = differences(
            DiffSide {
                value: &left,
                redacted: &redacted,
            },
            DiffSide {
                value: &right,
                redacted: &redacted,
            },
            NumberComparison::ByValue,
        );
        let paths: Vec<_> = reported
            .iter()
            .map(|difference| difference.path.join("."))
            .collect();
        assert_eq!(paths, ["token", "n"]);
        for difference in &reported {
            assert_eq!(difference.left, Some(json!("[redacted]")));
            assert_eq!(difference.right, difference.left);
        }
    }

    proptest! {
        #[test]
        fn there_is_a_difference_unless_the_documents_are_equal(
            left in prop::collection::vec(0..3u8, 0..6),
            right in prop::collection::vec(0..3u8, 0..6),
        ) {
            let a = json!({"items": left});
            let b = json!({"items": right});
            let reported = differences(
                DiffSide { value: &a, redacted: &a },
                DiffSide { value: &b, redacted: &b },
                NumberComparison::ByValue,
            );
            prop_assert_eq!(reported.is_empty(), left == right);

            let count = |kind| reported.iter().filter(|item| item.kind == kind).count();
            prop_assert_eq!(
                left.len() + count(DifferenceKind::Added),
                right.len() + count(DifferenceKind::Removed)
            );
        }
    }
}
