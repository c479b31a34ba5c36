//! Removes what the service's workers write around an error (facts §15.2).

use super::exception::starts_with_type;

/// The separators, by era, between the worker's own text and the row's last error (facts §3.1).
pub const LAST_ERROR_SEPARATORS: [&str; 2] = [" — last error: ", ", last error: "];

/// Returns the error itself, so that it reads alike wherever it was stored. A text that has nothing
/// but the worker's own words is returned whole.
pub(super) fn unwrap_error(text: &str) -> &str {
    let mut error = last_error(text);

    // A broker's description can be the error of a lifecycle stage.
    for strip in [
        after_broker_reason,
        after_lifecycle_stage,
        after_unreadable_payload,
    ] {
        if let Some(inner) = strip(error).filter(|inner| !inner.trim().is_empty()) {
            error = inner;
        }
    }
    error
}

/// Extracts the row's last error if the worker quoted it. Otherwise returns the whole text.
///
/// Users' rules name signatures, which depend on this function, so its results must not change.
pub fn last_error(text: &str) -> &str {
    // Searching forwards is much faster, and most texts have no separator.
    let last = LAST_ERROR_SEPARATORS
        .into_iter()
        .filter(|separator| text.contains(separator))
        .filter_map(|separator| text.rfind(separator).map(|at| at + separator.len()))
        .max();
    let rest = last.map_or(text, |at| &text[at..]);

    // If the row had no error, nothing follows the separator, and only the worker's own text is
    // left.
    if rest.trim().is_empty() { text } else { rest }
}

/// The number of claims of an outbox message that was dead-lettered after an outage of the broker.
///
/// A worker that can send dead-letters a row at the first claim beyond its limit. More claims than
/// that, without any error, show that it didn't even look at the row (facts §18.2).
pub fn claims_during_outage(text: &str) -> Option<u32> {
    let counts = text.strip_prefix("OutboxDrainWorker dead-lettered: attempts=")?;
    let (claims, limit) = counts.split_once(" > max=")?;
    let claims: u32 = claims.parse().ok()?;
    let limit: u32 = limit.parse().ok()?;
    (claims > limit.saturating_add(1)).then_some(claims)
}

fn after_broker_reason(text: &str) -> Option<&str> {
    let (_reason, description) = text.strip_prefix("BrokerDeadLetter: ")?.split_once(" — ")?;
    Some(description)
}

fn after_lifecycle_stage(text: &str) -> Option<&str> {
    let (_stage, rest) = text.strip_prefix("Lifecycle stage ")?.split_once(' ')?;
    rest.strip_prefix("failed: ")
}

/// The first line names the message, and the whole exception follows it.
fn after_unreadable_payload(text: &str) -> Option<&str> {
    let (_, exception) = text
        .strip_prefix("The payload of inbox message ")?
        .split_once('\n')?;
    starts_with_type(exception).then_some(exception)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ERROR: &str = "Shop.StockException: none left\n   at Shop.Stock.Take()";

    #[test]
    fn the_error_is_found_inside_every_wrapper() {
        let stage = format!("Lifecycle stage PostInboxDetached failed: {ERROR}");

        for text in [
            format!("{stage}, last error: {stage}"),
            format!("PerspectiveWorker dead-lettered perspective event — last error: {ERROR}"),
            format!("BrokerDeadLetter: MaxDeliveryAttemptsExceeded — {ERROR}"),
            format!("BrokerDeadLetter: MaxDeliveryAttemptsExceeded — {stage}"),
            format!("The payload of inbox message 7 (A, B) could not be deserialized\n{ERROR}"),
            stage.clone(),
        ] {
            assert_eq!(unwrap_error(&text), ERROR, "{text}");
        }
    }

    #[test]
    fn a_wrapper_without_an_error_is_kept() {
        for text in [
            "BrokerDeadLetter: rejected",
            "Lifecycle stage PostInbox failed: ",
            "Lifecycle stage 3 of the order failed: no stock",
        ] {
            assert_eq!(unwrap_error(text), text);
        }
    }
}
