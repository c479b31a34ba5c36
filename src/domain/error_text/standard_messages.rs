//! Recognizes the English messages of .NET and of common libraries without their exception type.
//!
//! A projection stores only the message of the exception that it failed with.

/// The beginnings of the PostgreSQL errors that applications meet. Other services have five-digit
/// codes too, so an error that would be retried must match in full.
const POSTGRES_ERRORS: [&str; 18] = [
    "0800",
    "08P01",
    "22",
    "23",
    "25006: cannot execute",
    "28",
    "3D000",
    "3F000",
    "40001: canceling statement",
    "40001: could not serialize",
    "40P01",
    "42",
    "53100: could not",
    "53200: out of",
    "53300",
    "55P03",
    "57014: canceling",
    "57P0",
];
const SQLSTATE_LENGTH: usize = 5;

/// Exception types, each with parts of messages that only it has. The first match decides.
const STANDARD_MESSAGES: &[(&str, &[&str])] = &[
    (
        "System.Text.Json.JsonException",
        &[
            " | BytePositionInLine: ",
            "The JSON value could not be converted to ",
            "JSON deserialization for type '",
            "A possible object cycle was detected",
        ],
    ),
    (
        "Newtonsoft.Json.JsonReaderException",
        &[
            "Unexpected character encountered while parsing",
            "Could not convert string to ",
            "Unterminated string. Expected delimiter",
            "After parsing a value an unexpected character",
        ],
    ),
    (
        "Newtonsoft.Json.JsonSerializationException",
        &[
            "Error converting value ",
            "Cannot deserialize the current JSON ",
            "' not found in JSON. Path '",
        ],
    ),
    (
        "System.Xml.XmlException",
        &[
            "Data at the root level is invalid",
            "Root element is missing",
            "does not match the end tag of",
            "Unexpected end of file has occurred",
            "is an invalid character. Line ",
        ],
    ),
    (
        "System.FormatException",
        &[
            "was not in a correct format",
            "was not recognized as a valid ",
            "Unrecognized Guid format",
            "Guid should contain 32 digits",
            "is not a valid Base-64 string",
            "is not in the form required for an e-mail address",
        ],
    ),
    (
        "FluentValidation.ValidationException",
        &["Validation failed: \n -- ", "Validation failed: \r\n -- "],
    ),
    (
        "System.ComponentModel.DataAnnotations.ValidationException",
        &[
            " field is required.",
            " field is not a valid ",
            " must be a string with a ",
            " must be a string or array type with a ",
            " must match the regular expression '",
        ],
    ),
    (
        "System.Text.DecoderFallbackException",
        &["Unable to translate bytes ["],
    ),
    (
        "System.Text.RegularExpressions.RegexMatchTimeoutException",
        &["engine has timed out while trying to match"],
    ),
    (
        "System.Threading.Tasks.TaskCanceledException",
        &["A task was canceled.", "configured HttpClient.Timeout of "],
    ),
    (
        "System.OperationCanceledException",
        &["The operation was canceled.", "Query was cancelled"],
    ),
    (
        "System.TimeoutException",
        &[
            "The operation has timed out.",
            "Timeout during reading attempt",
        ],
    ),
    (
        "Polly.Timeout.TimeoutRejectedException",
        &[
            "didn't complete within the allowed timeout",
            "TimeoutPolicy did not complete within the timeout",
        ],
    ),
    (
        "Polly.CircuitBreaker.BrokenCircuitException",
        &["The circuit is now open and is not allowing calls"],
    ),
    (
        "System.Net.Http.HttpRequestException",
        &[
            "An error occurred while sending the request.",
            "Error while copying content to a stream.",
        ],
    ),
    (
        "System.Net.Http.HttpIOException",
        &["The response ended prematurely"],
    ),
    (
        "System.Net.Sockets.SocketException",
        &[
            "Name or service not known",
            "No such host is known",
            "No route to host",
            "Network is unreachable",
            "the target machine actively refused it",
            "was forcibly closed by the remote host",
            "the connected party did not properly respond",
        ],
    ),
    (
        "System.IO.IOException",
        &[
            " the transport connection: ",
            "because it is being used by another process",
        ],
    ),
    (
        "Npgsql.NpgsqlException",
        &[
            "Exception while reading from stream",
            "Exception while writing to stream",
            "The connection pool has been exhausted",
        ],
    ),
    (
        "Microsoft.EntityFrameworkCore.DbUpdateConcurrencyException",
        &[" row(s), but actually affected "],
    ),
    (
        "Microsoft.EntityFrameworkCore.DbUpdateException",
        &["An error occurred while saving the entity changes"],
    ),
    (
        "RabbitMQ.Client.Exceptions.BrokerUnreachableException",
        &["None of the specified endpoints were reachable"],
    ),
    (
        "RabbitMQ.Client.Exceptions.OperationInterruptedException",
        &["The AMQP operation was interrupted"],
    ),
    (
        "Azure.Messaging.ServiceBus.ServiceBusException",
        &[
            "/azsdk/net/servicebus/exceptions/",
            "(ServiceBusy)",
            "(ServiceTimeout)",
            "(ServiceCommunicationProblem)",
            "(MessageLockLost)",
        ],
    ),
    (
        "StackExchange.Redis.RedisTimeoutException",
        &["Timeout performing ", "Timeout awaiting response"],
    ),
    (
        "StackExchange.Redis.RedisConnectionException",
        &[
            "No connection is active/available to service this operation",
            "It was not possible to connect to the redis server",
        ],
    ),
    (
        "System.NullReferenceException",
        &["Object reference not set to an instance of an object"],
    ),
    ("System.ArgumentNullException", &["Value cannot be null."]),
    (
        "System.ArgumentOutOfRangeException",
        &[
            "Index was out of range.",
            "was out of the range of valid values",
        ],
    ),
    (
        "System.IndexOutOfRangeException",
        &["Index was outside the bounds of the array"],
    ),
    (
        "System.Collections.Generic.KeyNotFoundException",
        &["was not present in the dictionary"],
    ),
    (
        "System.InvalidCastException",
        &[
            "Unable to cast object of type",
            "Specified cast is not valid",
        ],
    ),
    (
        "System.InvalidOperationException",
        &[
            "Sequence contains no ",
            "Sequence contains more than one ",
            "Nullable object must have a value",
            "Collection was modified; enumeration",
        ],
    ),
    (
        "System.ObjectDisposedException",
        &["Cannot access a disposed ", "Cannot access a closed "],
    ),
    (
        "System.DivideByZeroException",
        &["Attempted to divide by zero"],
    ),
    (
        "System.OverflowException",
        &[
            "was either too large or too small for ",
            "resulted in an overflow",
        ],
    ),
];

/// Returns the type of exception that has this message, if it is a standard message.
pub(super) fn infer_type(message: &str) -> Option<&'static str> {
    if leading_sqlstate(message).is_some()
        && POSTGRES_ERRORS
            .iter()
            .any(|start| message.starts_with(start))
    {
        return Some("Npgsql.PostgresException");
    }
    if is_failed_connection(message) {
        return Some("Npgsql.NpgsqlException");
    }

    STANDARD_MESSAGES
        .iter()
        .find(|(_, parts)| parts.iter().any(|part| message.contains(part)))
        .map(|(type_name, _)| *type_name)
}

/// Recognizes Npgsql's `Failed to connect to 10.0.0.7:5432`.
fn is_failed_connection(message: &str) -> bool {
    message
        .strip_prefix("Failed to connect to ")
        .and_then(|address| address.rsplit_once(':'))
        .is_some_and(|(host, port)| !host.contains(' ') && port.parse::<u16>().is_ok())
}

/// Returns the SQLSTATE with which Npgsql starts a message, as in `23505: duplicate key value`.
pub(super) fn leading_sqlstate(message: &str) -> Option<&str> {
    let (state, rest) = message.split_at_checked(SQLSTATE_LENGTH)?;
    let is_sqlstate = (rest.is_empty() || rest.starts_with(':'))
        && state
            .bytes()
            .all(|byte| byte.is_ascii_digit() || byte.is_ascii_uppercase());
    is_sqlstate.then_some(state)
}
