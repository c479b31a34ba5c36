//! A parser for numeric flags that have a minimum.

use std::fmt::Display;
use std::str::FromStr;

/// Parses a whole number that is at least `min`.
pub fn at_least<T>(min: T) -> impl Fn(&str) -> Result<T, String> + Clone + Send + Sync + 'static
where
    T: FromStr + PartialOrd + Display + Copy + Send + Sync + 'static,
{
    move |text| match text.parse() {
        Ok(number) if number >= min => Ok(number),
        _ => Err(format!("expected a whole number, {min} or more")),
    }
}
