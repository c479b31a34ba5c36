//! Reads the keys and values of a JSON settings file or of a `.env` file.
//!
//! Errors never quote the file, because any part of it could be a password.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use encoding_rs::UTF_8;
use jsonc_parser::ast::Value;
use jsonc_parser::{CollectOptions, ParseOptions};

use crate::input::blocking::interruptible;
use crate::input::limits::{MAX_SETTINGS_BYTES, read_bytes};

/// The JSON that .NET accepts, which may have comments and trailing commas.
const DOTNET_JSON: ParseOptions = ParseOptions {
    allow_comments: true,
    allow_trailing_commas: true,
    allow_loose_object_property_names: false,
    allow_missing_commas: false,
    allow_single_quoted_strings: false,
    allow_hexadecimal_numbers: false,
    allow_unary_plus_numbers: false,
    allow_bare_decimal_point_numbers: false,
    allow_non_finite_numbers: false,
    allow_extended_string_escapes: false,
};

/// A value and its key, in which the names of nested objects are joined by `:`.
#[derive(Clone)]
pub struct SettingsEntry {
    pub key: String,
    pub value: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SettingsFormat {
    Json,
    /// Lines of `NAME=value`.
    Variables,
}

impl SettingsFormat {
    pub fn detect(path: &Path, text: &str) -> Self {
        let has_json_name = path.extension().is_some_and(|suffix| suffix == "json");
        if has_json_name || text.trim_start().starts_with(['{', '/']) {
            Self::Json
        } else {
            Self::Variables
        }
    }
}

/// Reads a file as .NET does. A byte-order mark selects the encoding, and invalid bytes are
/// replaced.
pub fn read_text(path: &Path) -> Result<String, String> {
    let bytes = interruptible(|| File::open(path))
        .and_then(|file| read_bytes(file, MAX_SETTINGS_BYTES))
        .map_err(|cause| cause.to_string())?;

    Ok(match &bytes[..] {
        [0xff, 0xfe, 0, 0, text @ ..] => decode_utf32(text, u32::from_le_bytes),
        [0, 0, 0xfe, 0xff, text @ ..] => decode_utf32(text, u32::from_be_bytes),
        // This recognizes the marks of UTF-16 too.
        _ => UTF_8.decode(&bytes).0.into_owned(),
    })
}

fn decode_utf32(bytes: &[u8], to_number: fn([u8; 4]) -> u32) -> String {
    let (units, _) = bytes.as_chunks();
    let characters = units.iter().map(|unit| char::from_u32(to_number(*unit)));
    characters
        .map(|character| character.unwrap_or(char::REPLACEMENT_CHARACTER))
        .collect()
}

/// Looks up a key in a file of either format. Unlike [`parse_json`], this tolerates what .NET
/// doesn't, because the file may belong to another program.
pub fn find_value(path: &Path, key: &str) -> Result<Option<String>, String> {
    let text = read_text(path)?;
    let entries = match SettingsFormat::detect(path, &text) {
        SettingsFormat::Json => flatten_json(&text, &ParseOptions::default())?,
        SettingsFormat::Variables => parse_variables(&text),
    };

    // As in .NET, `__` in the name of a variable stands for `:`.
    let normalize = |key: &str| key.replace("__", ":").to_ascii_lowercase();
    let mut last_first = entries.into_iter().rev();
    let entry = last_first.find(|entry| normalize(&entry.key) == normalize(key));
    Ok(entry.map(|entry| entry.value))
}

/// Lists the entries in the order of the text. Fails if .NET would.
pub fn parse_json(text: &str) -> Result<Vec<SettingsEntry>, String> {
    let entries = flatten_json(text, &DOTNET_JSON)?;

    let mut keys = BTreeSet::new();
    let mut repeated = entries.iter();
    match repeated.find(|entry| !keys.insert(entry.key.to_lowercase())) {
        Some(entry) => Err(format!("it sets {} twice", entry.key)),
        None => Ok(entries),
    }
}

fn flatten_json(text: &str, options: &ParseOptions) -> Result<Vec<SettingsEntry>, String> {
    // A syntax tree keeps both of two sections with the same name, which .NET merges.
    let parsed = jsonc_parser::parse_to_ast(text, &CollectOptions::default(), options)
        .map_err(|cause| format!("it has invalid JSON on line {}", cause.line_display()))?;
    let Some(root @ Value::Object(_)) = parsed.value else {
        return Err("it has no JSON object".to_owned());
    };

    let mut entries = Vec::new();
    let mut pending = vec![(String::new(), root)];
    while let Some((key, value)) = pending.pop() {
        let value = match value {
            Value::Object(object) => {
                let separator = if key.is_empty() { "" } else { ":" };
                pending.extend(object.properties.into_iter().rev().map(|property| {
                    let name = property.name.as_str();
                    (format!("{key}{separator}{name}"), property.value)
                }));
                continue;
            }
            Value::Array(_) => continue,
            Value::StringLit(string) => string.value.into_owned(),
            Value::NumberLit(number) => number.value.to_owned(),
            Value::BooleanLit(boolean) => boolean.value.to_string(),
            Value::NullKeyword(_) => String::new(),
        };
        entries.push(SettingsEntry { key, value });
    }
    Ok(entries)
}

/// Parses a `.env` file. Values are taken literally, as by `docker run --env-file`, except that
/// quotes around a whole value are removed.
pub fn parse_variables(text: &str) -> Vec<SettingsEntry> {
    let lines = text.lines().map(str::trim);
    let lines = lines.filter(|line| !line.starts_with('#'));

    let entry = |line: &str| {
        let (name, value) = line.split_once('=')?;
        let name = name.strip_prefix("export ").unwrap_or(name);
        Some(SettingsEntry {
            key: name.trim().to_owned(),
            value: unquote(value.trim()).to_owned(),
        })
    };
    lines.filter_map(entry).collect()
}

/// Removes the quotes around a value, and a comment after them.
fn unquote(value: &str) -> &str {
    let inside = |quote: char| {
        let (inside, after) = value.strip_prefix(quote)?.rsplit_once(quote)?;
        let after = after.trim_start();
        (after.is_empty() || after.starts_with('#')).then_some(inside)
    };
    inside('"').or_else(|| inside('\'')).unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_is_found_with_either_separator() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("service.env");
        std::fs::write(&path, "ConnectionStrings__Db=Host=db\n").unwrap();

        for key in ["ConnectionStrings:Db", "connectionstrings__db"] {
            assert_eq!(find_value(&path, key), Ok(Some("Host=db".to_owned())));
        }
    }
}
