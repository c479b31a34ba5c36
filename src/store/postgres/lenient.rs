//! Decoders for values that are only shown or searched, so that one malformed value can't fail a
//! whole statement.
//!
//! These decoders lose information. Never write their results back.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::value::RawValue;
use serde_json::{Map, Value};
use sqlx::error::BoxDynError;
use sqlx::postgres::{PgTypeInfo, PgValueFormat, PgValueRef};
use sqlx::{Decode, Postgres, Type, TypeInfo, ValueRef};

/// How many levels of a very deep document keep their structure.
const PARSED_LEVELS: usize = 32;

/// Text in which invalid UTF-8 is replaced. A SQL_ASCII database stores any bytes, and its `left()`
/// splits characters.
///
/// Use it as `#[sqlx(try_from = "LossyText")]`.
pub(in crate::store) struct LossyText(Option<String>);

impl Type<Postgres> for LossyText {
    fn type_info() -> PgTypeInfo {
        <String as Type<Postgres>>::type_info()
    }

    fn compatible(type_info: &PgTypeInfo) -> bool {
        <String as Type<Postgres>>::compatible(type_info)
    }
}

impl Decode<'_, Postgres> for LossyText {
    fn decode(value: PgValueRef<'_>) -> Result<Self, BoxDynError> {
        if value.is_null() {
            return Ok(Self(None));
        }
        // The strict check is much faster.
        let bytes = value.as_bytes()?;
        let text = str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Cow::from);
        Ok(Self(Some(text.into_owned())))
    }
}

impl From<LossyText> for Option<String> {
    fn from(text: LossyText) -> Self {
        text.0
    }
}

impl From<LossyText> for String {
    fn from(text: LossyText) -> Self {
        text.0.unwrap_or_default()
    }
}

/// JSON of any depth. If it nests too deeply for the parser, its lower levels become strings with
/// their JSON text.
pub(in crate::store) struct DeepJson(pub Value);

impl Type<Postgres> for DeepJson {
    fn type_info() -> PgTypeInfo {
        <Value as Type<Postgres>>::type_info()
    }

    fn compatible(type_info: &PgTypeInfo) -> bool {
        <Value as Type<Postgres>>::compatible(type_info)
    }
}

impl Decode<'_, Postgres> for DeepJson {
    fn decode(value: PgValueRef<'_>) -> Result<Self, BoxDynError> {
        // Binary jsonb starts with a version byte.
        let has_version =
            value.format() == PgValueFormat::Binary && value.type_info().name() == "JSONB";
        let start = if has_version { 1 } else { 0 };
        let text = String::from_utf8_lossy(value.as_bytes()?.get(start..).unwrap_or_default());

        let json =
            serde_json::from_str(&text).or_else(|_| parse_top_levels(&text, PARSED_LEVELS))?;
        Ok(Self(json))
    }
}

/// Parses the first `levels` levels of `json`, and keeps deeper ones as strings. This works because
/// the parser skips a `RawValue` without recursion, however deep it is.
fn parse_top_levels(json: &str, levels: usize) -> serde_json::Result<Value> {
    let parse_child = |raw: &RawValue| parse_top_levels(raw.get(), levels - 1);
    match json.trim_start().chars().next() {
        Some('{' | '[') if levels == 0 => Ok(Value::String(json.to_owned())),
        Some('{') => {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(json)?;
            let mut object = Map::new();
            for (key, raw) in fields {
                object.insert(key, parse_child(raw)?);
            }
            Ok(Value::Object(object))
        }
        Some('[') => serde_json::from_str::<Vec<&RawValue>>(json)?
            .into_iter()
            .map(parse_child)
            .collect(),
        _ => serde_json::from_str(json),
    }
}
