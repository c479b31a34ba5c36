//! The contents of rows, in the forms that the library writes (facts §15).

use chrono::{DateTime, Utc};
use serde_json::{Value, json};
use uuid::Uuid;

use super::row::Row;

pub const TRACE_ID: &str = "5c0a11d7e94b42f3a6d81b27c39e04f5";
pub const CORRELATION_ID: Uuid = Uuid::from_u128(0x019b_0000_0000_7000_8000_0000_0000_c077);
/// The service that received messages come from.
pub const ORIGIN: Uuid = Uuid::from_u128(0x5e71ce);

/// Stands for the id of a row's message, which is known only when the row is inserted.
pub const OWN_ID: Uuid = Uuid::from_u128(0x019b_0000_0000_7000_8000_0000_0000_01d0);

/// Stands for the time of a row's first hop. Unless the test sets that, it is the time in the
/// message's id.
pub const OWN_TIME: &str = "0001-01-01T00:00:00+00:00";

/// Formats the time of a hop, with the seven decimals of .NET.
pub fn hop_time(time: DateTime<Utc>) -> String {
    time.format("%FT%T%.6f0+00:00").to_string()
}

/// A type's name in the event store and in the associations.
pub fn stored_type(name: &str) -> String {
    format!("Shop.Contracts.{name}, Shop.Contracts")
}

/// A type's name in the queues and in their dead letters.
pub fn queued_type(name: &str, version: &str) -> String {
    let stored = stored_type(name);
    format!("{stored}, Version={version}, Culture=neutral, PublicKeyToken=null")
}

/// Turns the name of a type in the queues into its name in the event store.
pub fn without_version(message_type: &str) -> String {
    let version = regex_lite::Regex::new(r", Version=[^\]]*").unwrap();
    version.replace_all(message_type, "").into_owned()
}

pub fn envelope_type(message_type: &str) -> String {
    format!("Whizbang.Core.Observability.MessageEnvelope`1[[{message_type}]], Whizbang.Core")
}

/// The scope of [`Row::with_tenant`], which holds the tenant and the user.
pub fn scope() -> Value {
    json!({"t": "acme", "u": "u-7001"})
}

/// The hop that a dispatcher writes if there is no tenant or user.
pub fn hop() -> Value {
    json!({
        "co": CORRELATION_ID,
        "tp": format!("00-{TRACE_ID}-7d3f19c2a4e6b805-01"),
        "si": {"sn": "Shop.Orders", "ii": Uuid::from_u128(0x1d), "hn": "orders-1", "pi": 1},
        "ts": OWN_TIME,
        "to": "orders",
    })
}

/// Gives the hops in an envelope or in metadata the default [`scope`].
pub fn add_scope_to_hops(value: &mut Value) {
    let Value::Object(fields) = value else { return };
    for (key, field) in fields {
        match (key.as_str(), field) {
            ("h" | "Hops", Value::Array(hops)) => {
                for hop in hops {
                    hop["sc"] = json!({"v": {"Sc": scope()}});
                }
            }
            (_, field) => add_scope_to_hops(field),
        }
    }
}

/// The envelope of a message that hasn't been published.
pub fn envelope(payload: Value) -> Value {
    json!({
        "v": 1,
        "dc": {"m": 2, "s": 1, "d": false},
        "id": OWN_ID,
        "p": payload,
        "h": [hop()],
        "sid": Uuid::nil(),
        "sseq": 0,
    })
}

/// The metadata of a work row, which its dead letter keeps.
pub fn metadata() -> Value {
    json!({"MessageId": OWN_ID, "Hops": [hop()]})
}

impl Row {
    /// Makes a work row or a dead letter a message of this type, with this payload.
    pub fn message(self, name: &str, payload: Value) -> Self {
        self.message_type(&queued_type(name, "1.0.0.0"))
            .body(envelope(payload))
    }
}
