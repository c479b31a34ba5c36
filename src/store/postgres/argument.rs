//! Decides which values may be written into SQL text.
//!
//! The decision depends only on the value's type. Ids, numbers, booleans, times and our own
//! `&'static str` have a literal. A `String` or JSON may have come from a user or from the
//! database, so it has none and is always bound as a parameter.

use serde_json::Value;
use sqlx::postgres::types::PgInterval;
use sqlx::types::Json;
use uuid::Uuid;

use super::instant;
use crate::base::instant::Instant;

/// Longer arrays are bound, because the server reads them faster in binary.
const MAX_LITERAL_ARRAY_LEN: usize = 256;

/// A value that can be passed to a statement.
pub(in crate::store) trait Argument {
    /// Formats the value as an untyped SQL expression, or returns `None` if it has to be bound.
    fn to_literal(&self) -> Option<String>;

    /// How many values it has.
    fn value_count(&self) -> usize {
        1
    }
}

/// The name of the transaction's service. The name comes from the catalog and is not trusted, so
/// its literal reads a setting instead of containing it.
#[derive(Clone, Debug, sqlx::Type)]
#[sqlx(transparent, no_pg_array)]
pub(in crate::store) struct ServiceName(pub(super) String);

impl Argument for ServiceName {
    fn to_literal(&self) -> Option<String> {
        Some("current_setting('whizbang.service')".to_owned())
    }
}

/// Quotes `text` as a string constant that works regardless of `standard_conforming_strings`.
pub(super) fn quote_string(text: &str) -> String {
    format!("E'{}'", text.replace('\\', r"\\").replace('\'', "''"))
}

macro_rules! literal_from_display {
    ($($type:ty),+) => {
        $(impl Argument for $type {
            fn to_literal(&self) -> Option<String> {
                Some(quote_string(&self.to_string()))
            }
        })+
    };
}

literal_from_display!(bool, i32, i64, f64, Uuid, &'static str);

impl Argument for Instant {
    fn to_literal(&self) -> Option<String> {
        instant::to_image_value(*self).as_str().map(quote_string)
    }
}

impl Argument for PgInterval {
    fn to_literal(&self) -> Option<String> {
        let Self {
            months,
            days,
            microseconds,
        } = self;

        Some(quote_string(&format!(
            "{months} months {days} days {microseconds} microseconds"
        )))
    }
}

impl Argument for String {
    fn to_literal(&self) -> Option<String> {
        None
    }
}

impl Argument for Value {
    fn to_literal(&self) -> Option<String> {
        None
    }
}

impl<T> Argument for Json<T> {
    fn to_literal(&self) -> Option<String> {
        None
    }
}

impl<T: Argument> Argument for Option<T> {
    fn value_count(&self) -> usize {
        self.as_ref().map_or(0, T::value_count)
    }

    fn to_literal(&self) -> Option<String> {
        match self {
            Some(value) => value.to_literal(),
            None => Some("NULL".to_owned()),
        }
    }
}

impl<T: Argument> Argument for &[T] {
    fn value_count(&self) -> usize {
        self.len()
    }

    fn to_literal(&self) -> Option<String> {
        if self.len() > MAX_LITERAL_ARRAY_LEN {
            return None;
        }
        let elements: Option<Vec<String>> = self.iter().map(T::to_literal).collect();
        Some(format!("ARRAY[{}]", elements?.join(",")))
    }
}

impl<T: Argument> Argument for Vec<T> {
    fn value_count(&self) -> usize {
        self.len()
    }

    fn to_literal(&self) -> Option<String> {
        self.as_slice().to_literal()
    }
}

impl<T: Argument> Argument for &Vec<T> {
    fn value_count(&self) -> usize {
        self.len()
    }

    fn to_literal(&self) -> Option<String> {
        self.as_slice().to_literal()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn text_and_json_from_outside_have_no_literal() {
        assert_eq!("a".to_owned().to_literal(), None);
        assert_eq!(Some(vec![Some("a".to_owned())]).to_literal(), None);
        assert_eq!(json!(1).to_literal(), None);
        assert_eq!(vec![Json(1)].to_literal(), None);
        assert!(
            !ServiceName("orders".to_owned())
                .to_literal()
                .unwrap()
                .contains("orders")
        );
    }

    #[test]
    fn absent_values_have_a_literal_whatever_their_type() {
        assert_eq!(None::<String>.to_literal().unwrap(), "NULL");
        assert_eq!(Vec::<Value>::new().to_literal().unwrap(), "ARRAY[]");
    }

    #[test]
    fn long_arrays_are_bound() {
        assert_eq!(
            vec![Some(-1), None].to_literal().unwrap(),
            "ARRAY[E'-1',NULL]"
        );
        assert_eq!(
            vec![Uuid::nil(); MAX_LITERAL_ARRAY_LEN + 1].to_literal(),
            None
        );
    }
}
