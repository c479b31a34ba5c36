//! Rewords an error for a list, so that it begins with what tells it apart from its neighbours.
//!
//! A narrow terminal has room for about 30 characters, and the standard messages of HTTP, AMQP,
//! gRPC and Service Bus clients are all alike for longer than that.

use super::{
    ExceptionChain, claims_during_outage, is_about_earlier_message, join_type_and_message,
    simple_name,
};

pub(super) fn describe(chain: &ExceptionChain<'_>, message: &str) -> String {
    let cause = chain.cause();
    if cause.sqlstate().is_some() {
        return message.to_owned();
    }

    let reworded = http_status(message)
        .or_else(|| amqp_reply(message))
        .or_else(|| grpc_status(message))
        .or_else(|| service_bus_reason(chain, message))
        .or_else(|| null_reference(chain))
        .or_else(|| broker_outage(message));
    reworded.unwrap_or_else(|| match cause.type_name.map(simple_name) {
        Some(name) if !message.is_empty() => {
            let stem = name
                .strip_suffix("Exception")
                .filter(|stem| !stem.is_empty());
            join_type_and_message(stem.or(Some(name)), message)
        }
        name => join_type_and_message(name, message),
    })
}

/// The status, the reason or the exception's name, without any of the error's values.
pub(super) fn label(chain: &ExceptionChain<'_>) -> Option<String> {
    let cause = chain.cause();
    let message = cause.message.lines().next().unwrap_or_default();
    let reworded = http_status(message)
        .or_else(|| amqp_reply(message))
        .or_else(|| grpc_status(message))
        .or_else(|| service_bus_reason(chain, message));

    match reworded {
        Some(text) => text.split([':', '.']).next().map(str::to_owned),
        None => cause.type_name.map(|name| simple_name(name).to_owned()),
    }
}

fn http_status(message: &str) -> Option<String> {
    let status = message.strip_prefix("Response status code does not indicate success: ")?;
    let status = status.trim_end_matches('.').replace(['(', ')'], "");
    Some(format!("HTTP {status}"))
}

fn broker_outage(message: &str) -> Option<String> {
    let claims = claims_during_outage(message)?;
    Some(format!(
        "Broker probably down: claimed {claims} times without an error"
    ))
}

fn amqp_reply(message: &str) -> Option<String> {
    let (before, reply) = message.split_once(", text='")?;
    let (_, code) = before.rsplit_once("code=")?;
    let code: u16 = code.parse().ok()?;

    let text = match reply.split_once("', classId=") {
        Some((text, _)) => text,
        None => reply.strip_suffix('\'').unwrap_or(reply),
    };
    // The name before the dash only repeats the code.
    let explanation = text.split_once(" - ").map_or(text, |(_, rest)| rest);
    if is_about_earlier_message(message) && explanation.starts_with("message size") {
        return Some(format!("AMQP {code}: an earlier message was too large"));
    }
    Some(format!("AMQP {code}: {explanation}"))
}

fn grpc_status(message: &str) -> Option<String> {
    let (code, detail) = message
        .strip_prefix("Status(StatusCode=")?
        .split_once(", Detail=\"")?;
    let code = code.trim_matches('"');

    Some(match detail.trim_end_matches(')').trim_end_matches('"') {
        "" => format!("gRPC {code}"),
        detail => format!("gRPC {code}: {detail}"),
    })
}

/// The client appends the reason in parentheses, and sometimes a sentence with a link.
fn service_bus_reason(chain: &ExceptionChain<'_>, message: &str) -> Option<String> {
    if !chain.cause().is("ServiceBusException") {
        return None;
    }

    let (explanation, rest) = message.rsplit_once(" (")?;
    let (reason, _) = rest.split_once(')')?;
    let is_name = reason.starts_with(|c: char| c.is_ascii_uppercase())
        && reason.chars().all(|c| c.is_ascii_alphabetic());
    is_name.then(|| format!("{reason}: {explanation}"))
}

/// The message of this exception is always the same, so only its place tells it apart.
fn null_reference(chain: &ExceptionChain<'_>) -> Option<String> {
    if !chain.cause().is("NullReferenceException") {
        return None;
    }

    let frame = chain.origin_frames(1).pop()?;
    Some(format!("NullReference in {}", frame.method))
}

#[cfg(test)]
mod tests {
    use crate::domain::error_text::brief_headline;

    #[test]
    fn an_error_begins_with_what_tells_it_apart() {
        let amqp = |reply: &str| {
            format!(
                "RabbitMQ.Client.Exceptions.AlreadyClosedException: Already closed: The AMQP \
                 operation was interrupted: AMQP close-reason, initiated by Peer, {reply}, \
                 classId=0, methodId=0"
            )
        };

        for (text, brief) in [
            (
                "Lifecycle stage PostInbox failed: System.Net.Http.HttpRequestException: Response \
                 status code does not indicate success: 503 (Service Unavailable).",
                "HTTP 503 Service Unavailable",
            ),
            (
                "Npgsql.PostgresException (0x80004005): 40P01: deadlock detected",
                "40P01: deadlock detected",
            ),
            (
                &amqp("code=404, text='NOT_FOUND - no exchange 'orders''"),
                "AMQP 404: no exchange 'orders'",
            ),
            (
                &amqp("code=541, text='INTERNAL_ERROR'"),
                "AMQP 541: INTERNAL_ERROR",
            ),
            (
                r#"Grpc.Core.RpcException: Status(StatusCode="Unavailable", Detail="no upstream")"#,
                "gRPC Unavailable: no upstream",
            ),
            (
                "System.NullReferenceException: Object reference not set.\n   at \
                 Shop.PayReceptor.HandleAsync(Pay message)",
                "NullReference in PayReceptor.HandleAsync",
            ),
            (
                "ServiceBusException: The lock has expired. (MessageLockLost). See the guide.",
                "MessageLockLost: The lock has expired.",
            ),
            (
                "ServiceBusException: Too large (id 7).",
                "ServiceBus: Too large (id 7).",
            ),
            ("Shop.StockException: none left", "Stock: none left"),
            ("System.Exception: none left", "Exception: none left"),
            ("System.TimeoutException", "TimeoutException"),
            ("none left", "none left"),
        ] {
            assert_eq!(brief_headline(text), brief);
        }
    }
}
