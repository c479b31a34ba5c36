//! Reads a profile's `max_attempts`.

use clap::ValueEnum;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use toml::Value;

use crate::domain::attempt_limit::{AttemptLimit, AttemptLimits};
use crate::domain::tables::WorkTable;

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<AttemptLimits>, D::Error> {
    let limits = match Value::deserialize(deserializer)? {
        Value::Table(tables) => parse_tables(tables),
        value => parse_limit(&value).map(AttemptLimits::uniform),
    };
    limits.map(Some).map_err(D::Error::custom)
}

fn parse_tables(tables: toml::Table) -> Result<AttemptLimits, String> {
    let mut limits = AttemptLimits::default();
    for (name, value) in tables {
        let table = WorkTable::from_str(&name, false)
            .map_err(|_| format!("unknown table `{name}`; use outbox, inbox or projection"))?;
        limits.set(table, parse_limit(&value)?);
    }
    Ok(limits)
}

fn parse_limit(value: &Value) -> Result<AttemptLimit, String> {
    let number = value.as_integer().and_then(|max| i32::try_from(max).ok());
    match number {
        Some(max @ 1..) => Ok(AttemptLimit::Stated(max)),
        _ if value.as_str() == Some("unlimited") => Ok(AttemptLimit::Unlimited),
        _ => Err("a limit is a number of at least 1, or \"unlimited\"".to_owned()),
    }
}
