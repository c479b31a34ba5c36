//! Redacts secrets and personal data from output and records.
//!
//! A value is redacted because of its key or its form, in JSON and in free text alike. When in
//! doubt, it is redacted. Names, postal addresses, phone numbers and dates of birth are recognized
//! only by their keys. The list of secret keys can be extended.

mod assignments;
pub mod command_line;
mod errors;
mod explanations;
mod formats;
mod keys;
pub mod passwords;
mod personal;
mod placeholders;
mod text;
mod webhooks;

use serde_json::{Map, Value};

use crate::base::json_escape::escape_layers;
pub use errors::{RawErrors, redact_error, redact_row, set_error_rules};
use keys::KeyRules;
pub use placeholders::find_new_placeholders;
pub use text::{redact_credentials, redact_formats};

/// The placeholder for a redacted value.
pub const REDACTED: &str = "[redacted]";

/// The names that are sensitive unless configured otherwise.
pub const DEFAULT_KEYS: [&str; 27] = [
    "password",
    "passwd",
    "passphrase",
    "pwd",
    "psw",
    // A validator's answer repeats the value of any field under these keys.
    "attempted-value",
    "rejected-value",
    "token",
    "secret",
    "authorization",
    "credential",
    "cookie",
    "api-key",
    "access-key",
    "account-key",
    "private-key",
    "subscription-key",
    "functions-key",
    "webhook-url",
    "access-signature",
    "amz-signature",
    "goog-signature",
    "ssn",
    "card",
    "cvv",
    "cvc",
    "email",
];

/// The keys of a pair such as `{"field": "password", "value": ".."}`.
const NAME_KEYS: [&str; 6] = ["name", "key", "header", "field", "property", "path"];
const VALUE_KEYS: [&str; 2] = ["value", "values"];

/// The maximum depth of JSON embedded in strings. Deeper text is redacted whole if it mentions a
/// sensitive key.
const MAX_EMBEDDING_DEPTH: usize = 8;

/// Where a value is within the document.
#[derive(Clone, Copy, Default)]
struct Nesting {
    /// The number of enclosing JSON strings.
    embedding_depth: usize,
    /// Whether the value is inside an object about a person.
    in_person: bool,
}

/// Redacts JSON and text, according to a list of sensitive key names and the built-in rules.
#[derive(Clone, Debug)]
pub struct Redactor {
    rules: KeyRules,
}

impl Default for Redactor {
    fn default() -> Self {
        Self::new(DEFAULT_KEYS)
    }
}

impl Redactor {
    /// Creates a redactor for `keys`, in any case and spelling (`card-number` covers `cardNumber`).
    ///
    /// A name of up to four letters must be a word of the key, so that `card` matches `cardNumber`
    /// and `creditcard` but not `discard`. A longer name may appear anywhere in the key.
    pub fn new(keys: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self {
            rules: KeyRules::new(keys),
        }
    }

    /// Creates a redactor for [`DEFAULT_KEYS`] and the `configured` keys.
    pub fn with_defaults(configured: &[String]) -> Self {
        Self::new(
            DEFAULT_KEYS
                .into_iter()
                .chain(configured.iter().map(String::as_str)),
        )
    }

    pub fn is_sensitive(&self, key: &str) -> bool {
        let in_person = false;
        self.rules.matches(key) || personal::is_personal_key(key, in_person)
    }

    /// Replaces sensitive values other than null with [`REDACTED`], and returns their number.
    ///
    /// Also handles free text and JSON in strings, and pairs such as
    /// `{"name": "Authorization", "value": ".."}`.
    pub fn redact(&self, value: &mut Value) -> usize {
        self.redact_nested(value, Nesting::default())
    }

    fn redact_nested(&self, value: &mut Value, nesting: Nesting) -> usize {
        match value {
            Value::Object(object) => self.redact_object(object, nesting),
            Value::Array(items) => items
                .iter_mut()
                .map(|item| self.redact_nested(item, nesting))
                .sum(),
            Value::String(text) => self.redact_embedded(text, nesting),
            Value::Null | Value::Bool(_) | Value::Number(_) => 0,
        }
    }

    fn redact_object(&self, object: &mut Map<String, Value>, nesting: Nesting) -> usize {
        let is_sensitive_pair = object.iter().any(|(key, value)| {
            is_one_of(key, &NAME_KEYS) && value.as_str().is_some_and(|name| self.is_sensitive(name))
        });

        let mut count = 0;
        for (key, value) in object {
            let is_pair_value = is_sensitive_pair && is_one_of(key, &VALUE_KEYS);
            if is_pair_value || is_personal(key, value, nesting) || self.rules.matches(key) {
                count += redact_value(value);
            } else {
                let in_person = personal::is_about_person(key, nesting.in_person);
                count += self.redact_nested(
                    value,
                    Nesting {
                        in_person,
                        ..nesting
                    },
                );
            }
        }
        count
    }

    /// Redacts JSON stored as a string, such as a broker body. The text is only rewritten if
    /// something matches.
    fn redact_embedded(&self, text: &mut String, nesting: Nesting) -> usize {
        if !text.trim_start().starts_with(['{', '[', '"']) {
            return self.redact_string(text);
        }

        match serde_json::from_str::<Value>(text) {
            Ok(mut inner) if nesting.embedding_depth < MAX_EMBEDDING_DEPTH => {
                let deeper = Nesting {
                    embedding_depth: nesting.embedding_depth + 1,
                    ..nesting
                };
                let count = self.redact_nested(&mut inner, deeper);
                if count > 0 {
                    *text = inner.to_string();
                }
                count
            }
            // The text is truncated, nested too deeply or not quite JSON, so its keys cannot be
            // told from its values.
            _ if self.mentions_sensitive_key(text) => {
                REDACTED.clone_into(text);
                1
            }
            _ => self.redact_string(text),
        }
    }

    fn mentions_sensitive_key(&self, text: &str) -> bool {
        escape_layers(text)
            .any(|layer| self.rules.occur_in(layer.text()) || personal::occurs_in(layer.text()))
    }

    fn redact_string(&self, text: &mut String) -> usize {
        let redacted = self.redact_text(text);
        if redacted == *text {
            return 0;
        }
        *text = redacted;
        1
    }
}

fn is_one_of(key: &str, names: &[&str]) -> bool {
    names.iter().any(|name| key.eq_ignore_ascii_case(name))
}

fn is_personal(key: &str, value: &Value, nesting: Nesting) -> bool {
    // A boolean such as `hasAddress` is not personal data.
    if value.is_boolean() {
        return false;
    }
    let parent_is_person = false;
    personal::is_personal_key(key, nesting.in_person)
        || (personal::is_about_person(key, parent_is_person) && looks_like_name(value))
}

/// Whether a value looks like a name, as in `"driver": "Maria Lopez"`. A single word may be an id
/// or a role.
fn looks_like_name(value: &Value) -> bool {
    match value {
        Value::String(text) => {
            text.trim().contains(' ') && !text.trim_start().starts_with(['{', '['])
        }
        Value::Array(items) => items.iter().any(looks_like_name),
        _ => false,
    }
}

/// Replaces a value other than null, and returns the number of replacements.
fn redact_value(value: &mut Value) -> usize {
    if value.is_null() {
        return 0;
    }
    *value = Value::String(REDACTED.to_owned());
    1
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn redacted(mut value: Value) -> Value {
        Redactor::default().redact(&mut value);
        value
    }

    #[test]
    fn a_value_is_redacted_if_its_field_is_named_beside_it() {
        for text in [
            r#"422: {"field":"password","value":"tulip"}"#,
            r#"422: {"value": "tulip", "Field": "email"}"#,
            r#"422: {\"field\":\"password\",\"value\":\"tulip\"}"#,
            r#"422: {"type":"field","value":"tulip","path":"password"}"#,
            r#"422: {"field":"phone","rejectedValue":"tulip"}"#,
        ] {
            assert!(
                !Redactor::default().redact_text(text).contains("tulip"),
                "{text}"
            );
        }

        let harmless = r#"[{"field":"password"}, {"field":"colour","value":"red"}]"#;
        assert_eq!(Redactor::default().redact_text(harmless), harmless);
        assert_eq!(
            redacted(json!({"field": "password", "value": "x"}))["value"],
            REDACTED
        );
    }

    #[test]
    fn sensitive_values_of_any_type_are_redacted() {
        assert_eq!(
            redacted(json!({
                "Password": "x",
                "card": {"number": 1},
                "emails": ["a"],
                "ssn": 5,
                "orderId": 7,
            })),
            json!({
                "Password": REDACTED,
                "card": REDACTED,
                "emails": REDACTED,
                "ssn": REDACTED,
                "orderId": 7,
            })
        );
        assert_eq!(
            redacted(json!([{"a": {"accessToken": true}}])),
            json!([{"a": {"accessToken": REDACTED}}])
        );
        assert_eq!(redacted(json!({"email": null})), json!({"email": null}));
    }

    #[test]
    fn personal_names_are_redacted_but_ids_are_not() {
        assert_eq!(
            redacted(
                json!({"driver": "Maria Lopez", "passengers": ["Maria Lopez"], "customer": "C-17"})
            ),
            json!({"driver": REDACTED, "passengers": REDACTED, "customer": "C-17"})
        );
    }

    #[test]
    fn the_value_of_a_sensitive_name_value_pair_is_redacted() {
        assert_eq!(
            redacted(json!([
                {"Key": "Authorization", "Value": ["Bearer x"]},
                {"key": "trace", "value": "1"},
            ])),
            json!([{"Key": "Authorization", "Value": REDACTED}, {"key": "trace", "value": "1"}])
        );
    }

    #[test]
    fn json_inside_a_string_is_redacted() {
        let with_email = |email: &str| {
            let number = "12345678901234567890123456789012345678901";
            json!({"body": format!(r#"{{"user":{{"email":"{email}"}},"n":{number}}}"#)})
        };
        assert_eq!(redacted(with_email("a@b.c")), with_email("[redacted]"));

        let doubly_embedded =
            json!(json!({"inner": json!({"token": "x"}).to_string()}).to_string());
        assert!(!redacted(doubly_embedded).to_string().contains('x'));

        let untouched = json!(r#"{ "a" : 1.0 }"#);
        assert_eq!(redacted(untouched.clone()), untouched);
    }

    #[test]
    fn unparsable_json_with_a_sensitive_key_is_redacted_whole() {
        assert_eq!(redacted(json!(r#"{"password":"hunter2""#)), json!(REDACTED));
        assert_eq!(redacted(json!(r#"{"order":"#)), json!(r#"{"order":"#));

        let mut deep = json!({"password": "hunter2"}).to_string();
        for _ in 0..12 {
            deep = Value::String(deep).to_string();
        }

        assert!(!redacted(json!(deep)).to_string().contains("hunter2"));

        let nested = format!(
            "{}{{\"password\":\"hunter2\"}}{}",
            "[".repeat(300),
            "]".repeat(300)
        );
        assert_eq!(redacted(json!(nested)), json!(REDACTED));
    }

    #[test]
    fn escapes_in_a_body_hide_no_secret() {
        assert_eq!(
            redacted(json!({
                "note": r"sent {\u0022pwd\u0022:\u0022made up\u0022}",
                "truncated": r#"{"p\u0061ssword":"made"#,
            })),
            json!({
                "note": r"sent {\u0022pwd\u0022:\u0022[redacted]\u0022}",
                "truncated": REDACTED,
            })
        );
    }

    #[test]
    fn the_caller_chooses_the_keys_and_gets_a_count() {
        let redactor = Redactor::new(["iban"]);
        let mut value = json!({"iban": "DE1", "customerIban": "DE2", "password": "kept"});
        assert_eq!(redactor.redact(&mut value), 2);
        assert_eq!(
            value,
            json!({"iban": REDACTED, "customerIban": REDACTED, "password": "kept"})
        );
    }

    #[test]
    fn personal_data_is_redacted_and_business_data_stays() {
        let body = json!({
            "orderId": 7,
            "productName": "Lamp",
            "tenantName": "acme",
            "phoneNumberConfirmed": true,
            "customer": {
                "id": "C-1",
                "name": "Maria",
                "tier": {"name": "gold"},
                "profile": {"name": "Maria"},
            },
            "passengers": [{"name": "Maria"}, {"firstName": "Maria"}],
            "deliveryAddress": {"line1": "Maria", "country": {"name": "Maria"}, "notes": ["Maria"]},
        });
        assert_eq!(
            redacted(body),
            json!({
                "orderId": 7,
                "productName": "Lamp",
                "tenantName": "acme",
                "phoneNumberConfirmed": true,
                "customer": {
                    "id": "C-1",
                    "name": REDACTED,
                    "tier": {"name": "gold"},
                    "profile": {"name": REDACTED},
                },
                "passengers": [{"name": REDACTED}, {"firstName": REDACTED}],
                "deliveryAddress": REDACTED,
            })
        );

        // Truncated, so it cannot be parsed.
        assert_eq!(
            redacted(json!(r#"{"customer":{"name":"Maria"#)),
            json!(REDACTED)
        );
        assert_eq!(redacted(json!(r#"{"postCode":"12345"#)), json!(REDACTED));
    }

    /// Generates arbitrary JSON that contains the text `MARIA`.
    fn json_containing_maria() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![Just(json!("MARIA")), Just(json!("{\"a\":\"MARIA\"}"))];
        leaf.prop_recursive(4, 16, 3, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 1..3).prop_map(Value::Array),
                ("[a-zA-Z]{1,6}", inner).prop_map(|(key, value)| json!({ key: value })),
            ]
        })
    }

    proptest! {
        #[test]
        fn nothing_under_a_personal_key_survives(
            key in prop::sample::select(vec![
                "firstName",
                "LAST_NAME",
                "customer.name",
                "shippingAddress",
                "postal-code",
                "Mobile",
                "phones",
            ]),
            value in json_containing_maria(),
            outer_key in "[a-z]{1,5}",
            embed in any::<bool>(),
        ) {
            let inner = json!({ key: value });
            let body = if embed {
                json!({outer_key: inner.to_string()})
            } else {
                json!({outer_key: [inner]})
            };
            let output = redacted(body).to_string();
            prop_assert!(!output.contains("MARIA"), "{}", output);
        }

        #[test]
        fn no_value_of_a_sensitive_key_survives(
            before in "[a-z]{0,5}",
            after in "[A-Z][a-z]{0,5}",
            text in any::<String>(),
        ) {
            let key = format!("{before}Password{after}");
            let value = redacted(json!({"outer": [{key.clone(): "hunter2"}], "text": text}));
            prop_assert_eq!(value["outer"][0][key].as_str(), Some(REDACTED));
        }
    }
}
