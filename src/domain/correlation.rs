//! Finds the correlation and trace ids that link the messages of one request.
//!
//! The library keeps them in a message's hops. Other producers spell their keys out, so those
//! names count anywhere in the metadata.

use crate::base::percent::URL_PART;
use percent_encoding::utf8_percent_encode;
use serde_json::Value;

use super::envelope::Hop;

/// The number of hexadecimal digits in a W3C trace id.
const TRACE_ID_LENGTH: usize = 32;

/// A correlation id or trace id of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Correlation {
    pub id: String,
    /// Whether `id` is the trace id of a `traceparent` header.
    pub is_trace: bool,
}

impl Correlation {
    /// The placeholders that a `trace_url` template may contain.
    pub const PLACEHOLDERS: [&str; 2] = ["{trace_id}", "{correlation_id}"];

    /// Fills in a template. Returns `None` if it needs an id that the message doesn't have.
    pub fn format_url(template: &str, correlations: &[Self]) -> Option<String> {
        let [trace_placeholder, correlation_placeholder] = Self::PLACEHOLDERS;

        let mut url = template.to_owned();
        for (placeholder, is_trace) in [(trace_placeholder, true), (correlation_placeholder, false)]
        {
            if url.contains(placeholder) {
                let correlation = correlations
                    .iter()
                    .find(|correlation| correlation.is_trace == is_trace)?;
                let id = utf8_percent_encode(&correlation.id, URL_PART);
                url = url.replace(placeholder, &id.to_string());
            }
        }

        Some(url)
    }

    /// Finds all correlations in metadata and hops, at any depth. `document` must have no payload.
    pub fn find_all(document: &Value) -> Vec<Self> {
        match document {
            Value::Array(items) => {
                let in_hops = items
                    .iter()
                    .filter_map(Hop::current)
                    .flat_map(Self::from_hop);
                in_hops
                    .chain(items.iter().flat_map(Self::find_all))
                    .collect()
            }
            Value::Object(fields) => {
                let top_level = fields
                    .iter()
                    .filter_map(|(key, value)| Self::from_field(key, value));
                top_level
                    .chain(fields.values().flat_map(Self::find_all))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// Picks the first correlation id, or the first trace id if there is none.
    pub fn pick_best(correlations: impl IntoIterator<Item = Self>) -> Option<Self> {
        correlations
            .into_iter()
            .min_by_key(|correlation| correlation.is_trace)
    }

    pub fn name(&self) -> &'static str {
        if self.is_trace {
            "trace id"
        } else {
            "correlation id"
        }
    }

    fn from_field(key: &str, value: &Value) -> Option<Self> {
        let text = match value {
            Value::String(text) => text.trim().to_owned(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        let key: String = key
            .to_lowercase()
            .chars()
            .filter(|c| c.is_alphanumeric())
            .collect();
        match key.as_str() {
            "correlationid" | "xcorrelationid" => Self::new(&text, false),
            "traceparent" => Self::from_traceparent(&text),
            _ => None,
        }
    }

    fn from_hop(hop: Hop<'_>) -> impl Iterator<Item = Self> + use<> {
        let correlation = hop.correlation_id().and_then(|id| Self::new(id, false));
        let trace = hop.traceparent().and_then(Self::from_traceparent);
        correlation.into_iter().chain(trace)
    }

    /// The format is `version-traceid-parentid-flags`.
    fn from_traceparent(header: &str) -> Option<Self> {
        let id = header.split('-').nth(1)?;
        if id.len() != TRACE_ID_LENGTH {
            return None;
        }
        Self::new(id, true)
    }

    fn new(id: &str, is_trace: bool) -> Option<Self> {
        // An id of zeros means "not set", and would tie unrelated messages together.
        if id.chars().all(|c| matches!(c, '0' | '-')) {
            return None;
        }

        let is_hex = id.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
        let id = if is_hex {
            id.to_lowercase()
        } else {
            id.to_owned()
        };
        Some(Self { id, is_trace })
    }
}
