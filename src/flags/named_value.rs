//! Flag values that are given by name or by number. Shells complete the names.

use std::ffi::OsStr;
use std::fmt::Display;
use std::marker::PhantomData;
use std::str::FromStr;

use clap::builder::{PossibleValue, StringValueParser, TypedValueParser};
use clap::{Arg, Command};

/// Parses a `T`, and offers `names` for completion.
#[derive(Clone, Debug)]
pub struct NamedValueParser<T> {
    names: Vec<&'static str>,
    value: PhantomData<fn() -> T>,
}

impl<T> NamedValueParser<T> {
    pub fn new(names: impl Iterator<Item = &'static str>) -> Self {
        Self {
            names: names.collect(),
            value: PhantomData,
        }
    }
}

impl<T> TypedValueParser for NamedValueParser<T>
where
    T: FromStr<Err: Display + Send + Sync + 'static + std::error::Error>
        + Clone
        + Send
        + Sync
        + 'static,
{
    type Value = T;

    fn parse_ref(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
    ) -> Result<T, clap::Error> {
        StringValueParser::new()
            .try_map(|text| text.parse::<T>())
            .parse_ref(command, arg, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(self.names.iter().map(PossibleValue::new)))
    }
}
