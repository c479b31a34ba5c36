//! The contents of rows, in the forms that the library writes (facts §15).

use serde_json::{Value, json};
use uuid::Uuid;

use super::row::Row;

/// The generation of a service that doesn't supply its own.
pub const DEFAULT_GENERATION: &str = "whizbang/0.900.0+8c1f2e7";
pub const TRACE_ID: &str = "5c0a11d7e94b42f3a6d81b27c39e04f5";
pub const CORRELATION_ID: Uuid = Uuid::from_u128(0x019b_0000_0000_7000_8000_0000_0000_c077);

/// A type's name in the event store and in the associations.
pub fn stored_type(name: &str) -> String {
    format!("Shop.Contracts.{name}, Shop.Contracts")
}

/// A type's name in the queues and in their dead letters.
pub fn queued_type(name: &str, version: &str) -> String {
    let stored = stored_type(name);
    format!("{stored}, Version={version}, Culture=neutral, PublicKeyToken=null")
}

pub fn envelope_type(message_type: &str) -> String {
    format!("Whizbang.Core.Observability.MessageEnvelope`1[[{message_type}]], Whizbang.Core")
}

fn hops() -> Value {
    json!([{
        "co": CORRELATION_ID,
        "tp": format!("00-{TRACE_ID}-7d3f19c2a4e6b805-01"),
        "si": {"sn": "Shop.Orders", "ii": Uuid::from_u128(0x1d), "hn": "orders-1", "pi": 1},
        "ts": "2026-12-01T12:00:00.0000000+00:00",
        "to": "shop.orders",
        "sc": {"v": {"Sc": {"t": "acme"}}},
    }])
}

/// The metadata of a work row, which its dead letter keeps.
pub fn metadata(id: Uuid) -> Value {
    json!({"MessageId": id, "Hops": hops()})
}

impl Row {
    /// Gives a work row or a dead letter the type, envelope and metadata of a real message.
    pub fn real_message(self, name: &str, payload: Value) -> Self {
        let id = self.message_id();
        self.message_type(&queued_type(name, "1.0.0.0"))
            .body(json!({"v": 1, "id": id, "p": payload, "h": hops()}))
            .metadata(metadata(id))
            .generation(DEFAULT_GENERATION)
    }
}
