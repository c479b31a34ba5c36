//! The keys of a message's envelope (facts §3.6, §15.3). SQL reads the payload through the macro
//! `payload_of`.

use serde_json::Value;

/// The keys under which an envelope keeps its payload and its hops.
#[derive(Clone, Copy, Debug)]
pub struct EnvelopeKeys {
    pub payload: &'static str,
    pub hops: &'static str,
}

impl EnvelopeKeys {
    pub const ID: &str = "id";

    const MESSAGE: Self = Self {
        payload: "p",
        hops: "h",
    };
    /// The database writes a schedule's occurrences, and spells the keys out.
    const OCCURRENCE: Self = Self {
        payload: "Payload",
        hops: "hops",
    };
    const ALL: [Self; 2] = [Self::MESSAGE, Self::OCCURRENCE];

    /// The keys of this body, or `None` if it isn't an envelope.
    pub fn of(body: &Value) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|keys| body.get(keys.payload).is_some() && body.get(keys.hops).is_some())
    }

    pub fn is_payload_key(key: &str) -> bool {
        Self::ALL.iter().any(|keys| keys.payload == key)
    }
}

/// The payload of a body. A body without an envelope, such as a stored event's, is its own payload.
pub fn payload(body: &Value) -> &Value {
    EnvelopeKeys::of(body).map_or(body, |keys| &body[keys.payload])
}

/// The scope of the last current hop that has one.
pub fn scope(body: &Value) -> Option<&Value> {
    let hops = body[EnvelopeKeys::MESSAGE.hops].as_array()?;
    hops.iter()
        .rev()
        .filter_map(Hop::current)
        .find_map(|hop| hop.0.pointer("/sc/v/Sc"))
}

/// One step of a message's way through the services.
#[derive(Clone, Copy)]
pub struct Hop<'a>(&'a Value);

impl<'a> Hop<'a> {
    /// Returns `None` for a hop of type 1, which only describes what caused the message.
    pub fn current(hop: &'a Value) -> Option<Self> {
        (hop["ty"] != 1).then_some(Self(hop))
    }

    pub fn correlation_id(self) -> Option<&'a str> {
        self.0["co"].as_str()
    }

    pub fn traceparent(self) -> Option<&'a str> {
        self.0["tp"].as_str()
    }
}
