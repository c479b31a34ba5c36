//! Describes the types that a circuit breaker has paused, for checks and screens.

use super::masking::mask_error;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::base::text::counted;
use crate::domain::circuit_breaker::PausedType;
use crate::domain::redact::Redactor;

pub fn short_name(paused: &PausedType) -> String {
    MessageType::new(&paused.name).short()
}

/// Says what is paused, as in `ShipParcel is paused until 03:40 UTC`.
pub fn describe_pause(paused: &PausedType, now: Instant) -> String {
    let name = short_name(paused);
    let until = paused.until.time_of_day(now);
    match Vec::from_iter(&paused.tenants).as_slice() {
        [Some(tenant)] => format!("{name} is paused for {tenant} until {until}"),
        [Some(one), Some(other)] => format!("{name} is paused for {one} and {other} until {until}"),
        [] | [None] => format!("{name} is paused until {until}"),
        many => format!("{name} is paused for {} tenants until {until}", many.len()),
    }
}

/// Says why, as a clause that can follow "because".
pub fn describe_cause(paused: &PausedType, redactor: &Redactor) -> String {
    let Some((error, count)) = &paused.error else {
        return "its messages were failing".to_owned();
    };

    let messages = counted(*count, "message", "messages");
    format!("{messages} failed with {}", mask_error(error, redactor))
}
