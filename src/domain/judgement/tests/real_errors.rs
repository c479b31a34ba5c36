//! Errors as .NET, its clients and its brokers print them, each with the verdict that an operator
//! would expect. The expected verdicts were labelled by a language model, and are not independent
//! of the rules.

use super::*;
use crate::domain::error_text::ErrorText;

const ERRORS_BY_VERDICT: &[(Verdict, &[&str])] = &[
    (
        Verdict::Retry,
        &[
            "System.TimeoutException: The operation has timed out.",
            "System.Threading.Tasks.TaskCanceledException: The request was canceled due to the \
             configured HttpClient.Timeout of 100 seconds elapsing.\n ---> \
             System.TimeoutException: A task was canceled.\n   at \
             System.Net.Http.HttpClient.HandleFailure()",
            "System.Net.Http.HttpRequestException: Connection refused (payments.internal:443)\n \
             ---> System.Net.Sockets.SocketException (111): Connection refused\n   at \
             System.Net.Sockets.Socket.ConnectAsync()",
            "System.Net.Http.HttpRequestException: Name or service not known \
             (payments.internal:443)",
            "System.Net.Http.HttpRequestException: Response status code does not indicate success: \
             503 (Service Unavailable).",
            "System.Net.Http.HttpRequestException: Response status code does not indicate success: \
             502 (Bad Gateway).",
            "System.Net.Http.HttpRequestException: Response status code does not indicate success: \
             429 (Too Many Requests).",
            "System.Net.Http.HttpIOException: The response ended prematurely. (ResponseEnded)",
            "upstream connect error or disconnect/reset before headers. reset reason: connection \
             failure",
            "Error 503 Backend fetch failed",
            "Npgsql.NpgsqlException (0x80004005): Exception while reading from stream\n ---> \
             System.TimeoutException: Timeout during reading attempt",
            "Npgsql.NpgsqlException (0x80004005): The connection pool has been exhausted, either \
             raise 'Max Pool Size' (currently 100) or 'Timeout' (currently 15 seconds) in your \
             connection string.",
            "Npgsql.PostgresException (0x80004005): 40P01: deadlock detected\n\n\
             DETAIL: Process 412 waits for ShareLock on transaction 7781; blocked by process 404.",
            "Npgsql.PostgresException (0x80004005): 57P01: terminating connection due to \
             administrator command",
            "Npgsql.PostgresException (0x80004005): 53300: sorry, too many clients already",
            "Npgsql.PostgresException (0x80004005): 57014: canceling statement due to statement \
             timeout",
            "Npgsql.PostgresException (0x80004005): 25006: cannot execute INSERT in a read-only \
             transaction",
            "Microsoft.EntityFrameworkCore.DbUpdateException: An error occurred while saving the \
             entity changes. See the inner exception for details.\n ---> Npgsql.PostgresException \
             (0x80004005): 40001: could not serialize access due to concurrent update\n   at \
             Npgsql.Internal.NpgsqlConnector.ReadMessageLong()",
            "Microsoft.Data.SqlClient.SqlException (0x80131904): Execution Timeout Expired.  The \
             timeout period elapsed prior to completion of the operation or the server is not \
             responding.",
            "RabbitMQ.Client.Exceptions.BrokerUnreachableException: None of the specified \
             endpoints were reachable",
            "RabbitMQ.Client.Exceptions.AlreadyClosedException: Already closed: The AMQP operation \
             was interrupted: AMQP close-reason, initiated by Peer, code=320, \
             text='CONNECTION_FORCED - broker forced connection closure with reason 'shutdown'', \
             classId=0, methodId=0",
            "Azure.Messaging.ServiceBus.ServiceBusException: The operation did not complete within \
             the allocated time 00:01:00 for object orders. (ServiceTimeout). For troubleshooting \
             information, see https://aka.ms/azsdk/net/servicebus/exceptions/troubleshoot.",
            "Azure.Messaging.ServiceBus.ServiceBusException: The request was terminated because \
             the namespace shop is being throttled. Error code : 50009. (ServiceBusy)",
            "Azure.Messaging.ServiceBus.ServiceBusException: The lock supplied is invalid. Either \
             the lock expired, or the message has already been removed from the queue. \
             (MessageLockLost)",
            "StackExchange.Redis.RedisTimeoutException: Timeout performing GET (5000ms), next: GET \
             cart:4711, inst: 0, qu: 0, qs: 12",
            "Polly.CircuitBreaker.BrokenCircuitException: The circuit is now open and is not \
             allowing calls.",
            "Grpc.Core.RpcException: Status(StatusCode=\"DeadlineExceeded\", Detail=\"\")",
        ],
    ),
    (
        Verdict::Compensate,
        &[
            "402 card declined",
            "Shop.Payments.PaymentException: 402 card declined: insufficient_funds",
            "Stripe.StripeException: Your card was declined.",
            "Stripe.StripeException: Your card has insufficient funds.",
        ],
    ),
    (
        Verdict::Quarantine,
        &[
            "System.Text.Json.JsonException: The JSON value could not be converted to Shop.Money. \
             Path: $.total | LineNumber: 0 | BytePositionInLine: 412.",
            "Newtonsoft.Json.JsonReaderException: Unexpected character encountered while parsing \
             value: <. Path '', line 0, position 0.",
            "FluentValidation.ValidationException: Validation failed: \n -- Quantity: 'Quantity' \
             must be greater than '0'. Severity: Error",
            "System.FormatException: The input string '12,5' was not in a correct format.",
            "Npgsql.PostgresException (0x80004005): 22001: value too long for type character \
             varying(50)",
            "Npgsql.PostgresException (0x80004005): 23502: null value in column \"customer_id\" of \
             relation \"orders\" violates not-null constraint",
            "Azure.Messaging.ServiceBus.ServiceBusException: The message (id:42, size:1104233 \
             bytes) is larger than is currently allowed (262144 bytes). (MessageSizeExceeded)",
            "System.NullReferenceException: Object reference not set to an instance of an \
             object.\n   at Shop.Shipping.LabelPrinter.Print(Parcel parcel)",
        ],
    ),
    (
        Verdict::Probe,
        &[
            "Npgsql.PostgresException (0x80004005): 23505: duplicate key value violates unique \
             constraint \"orders_pkey\"",
        ],
    ),
    (
        Verdict::Page,
        &[
            "System.Net.Http.HttpRequestException: Response status code does not indicate success: \
             401 (Unauthorized).",
            "System.Net.Http.HttpRequestException: The SSL connection could not be established, \
             see inner exception.\n ---> System.Security.Authentication.AuthenticationException: \
             The remote certificate is invalid because of errors in the certificate chain: \
             NotTimeValid",
            "Npgsql.PostgresException (0x80004005): 28P01: password authentication failed for user \
             \"orders\"",
            "Npgsql.PostgresException (0x80004005): 42P01: relation \"invoices\" does not exist",
            "RabbitMQ.Client.Exceptions.OperationInterruptedException: The AMQP operation was \
             interrupted: AMQP close-reason, initiated by Peer, code=404, text='NOT_FOUND - no \
             exchange 'shop.orders' in vhost '/'', classId=60, methodId=40",
            "RabbitMQ.Client.Exceptions.OperationInterruptedException: The AMQP operation was \
             interrupted: AMQP close-reason, initiated by Peer, code=403, text='ACCESS_REFUSED - \
             access to queue 'orders' in vhost '/' refused for user 'shop'', classId=60, \
             methodId=20",
            "Azure.Messaging.ServiceBus.ServiceBusException: The messaging entity \
             'sb://shop.servicebus.windows.net/orders' could not be found. \
             (MessagingEntityNotFound)",
            "System.IO.FileNotFoundException: Could not load file or assembly 'Shop.Contracts, \
             Version=2.0.0.0'. The system cannot find the file specified.",
        ],
    ),
];

#[test]
fn printed_errors_get_the_expected_verdicts() {
    let mut mismatches = Vec::new();
    for (verdict, texts) in ERRORS_BY_VERDICT {
        for text in *texts {
            // Each error is judged as if it had occurred ten times.
            let actual = Judge::default().judge(&case(text, 10)).unwrap();
            if actual.verdict != *verdict {
                mismatches.push(format!(
                    "{verdict} is {} by {}: {text}",
                    actual.verdict, actual.rule
                ));
            }
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

#[test]
fn an_error_that_has_repeated_gets_only_the_cause_that_its_text_shows() {
    use ErrorCause::{NeedsAFix, Transient, Unknown};

    for (cause, text) in [
        (Transient, "Sns.ServiceException: Rate exceeded"),
        (
            Transient,
            "Sns.ServiceException: Rate exceeded (status 400)",
        ),
        (Transient, "Shop.TaxException: Busy. Please try again later"),
        (
            Transient,
            "Mail.SmtpCommandException: 4.3.2 Service not active",
        ),
        (
            Transient,
            "Mail.SmtpException: The server response was: 451 4.7.1 Greylisted",
        ),
        (
            Transient,
            "Store.ConcurrencyException: Order 7 has another version",
        ),
        (
            Transient,
            "System.ObjectDisposedException: Cannot access a disposed object.\nObject name: \
             'IServiceProvider'.",
        ),
        (
            Transient,
            "Npgsql.NpgsqlException: The server requires SSL ---> System.TimeoutException: late",
        ),
        (
            NeedsAFix,
            "System.Net.Http.HttpRequestException: Request headers must contain only ASCII \
             characters.",
        ),
        (
            NeedsAFix,
            "Npgsql.NpgsqlException (0x80004005): No password has been provided",
        ),
        (
            NeedsAFix,
            "System.NullReferenceException: Object reference not set",
        ),
        (NeedsAFix, "Shop.TaxException: status 422"),
        (
            Unknown,
            "Mail.SmtpCommandException: 5.1.1 No such user at 4.3.2 ",
        ),
        (
            Unknown,
            "System.ObjectDisposedException: Cannot access a disposed object.\nObject name: \
             'Cart'.",
        ),
        (Unknown, "Shop.TaxException: The ledger is being rebuilt"),
        (Unknown, "Shop.TaxException: status 423"),
        (Unknown, "System.Exception: x"),
    ] {
        let judgement = Judge::default().judge(&case(text, 11)).unwrap();
        assert_eq!(judgement.cause, cause, "{text}");
        if cause == Unknown {
            assert_eq!(judgement.verdict, Verdict::Quarantine, "{text}");
        }
    }
}

#[test]
fn a_type_or_status_does_not_decide_against_the_text() {
    use ErrorCause::{CheckFirst, NeedsAFix, Transient, Unknown};

    let errors_by_cause: [(ErrorCause, &[&str]); 4] = [
        (
            Unknown,
            &[
                "Json.JsonException: '<' is an invalid start of a value. Path: $",
                "Json.JsonException: The input does not contain any JSON tokens.",
                "Json.JsonReaderException: Unexpected character encountered while parsing value: <.",
                "Shop.StockException: HTTP 422: stock is being counted, try again later",
                "Shop.StockException: HTTP 501",
                "Shop.PayException: Payment declined, try again later",
            ],
        ),
        (
            CheckFirst,
            &[
                "Http.HttpRequestException: status 409 (Conflict)",
                "Mongo.MongoWriteException: E11000 duplicate key error",
                "Sql.SqlException: Cannot insert duplicate key in object 'dbo.Receipts'.",
                "MySql.MySqlException: Duplicate entry '7' for key 'PRIMARY'",
                "Sqlite.SqliteException: UNIQUE constraint failed: receipts.id",
                "Shop.PayException: HTTP 400: This payment has already been captured",
                "Shop.PayException: HTTP 500: duplicate key",
                "Shop.PayException: HTTP 422: ORDER_ALREADY_COMPLETED",
                "Shop.PayException: HTTP 422: DUPLICATE_INVOICE_ID",
            ],
        ),
        (
            NeedsAFix,
            &[
                "Client.ResultException: HTTP 429 (insufficient_quota)",
                "Client.ResultException: HTTP 429: Insufficient balance",
                "Shop.SmsException: HTTP 402: your account is out of credit",
            ],
        ),
        (
            Transient,
            &[
                "Client.ResultException: HTTP 429: quota exceeded for this minute",
                "Client.ApiException: HTTP 403: API rate limit exceeded",
                "System.TimeoutException: could not send the payment declined email",
                "Client.ApiException: HTTP 503 ---> Json.JsonException: The value is not a Parcel",
                "System.TimeoutException: INSERT .. ON DUPLICATE KEY UPDATE timed out",
            ],
        ),
    ];
    for (cause, texts) in errors_by_cause {
        for text in texts {
            let judgement = Judge::default().judge(&case(text, 1)).unwrap();
            assert_eq!(judgement.cause, cause, "{text}");
        }
    }
}

#[test]
fn a_standard_message_gets_the_same_verdict_without_its_type() {
    let verdict = |text: &str| Judge::default().judge(&case(text, 1)).unwrap().verdict;

    for text in ERRORS_BY_VERDICT.iter().flat_map(|(_, texts)| *texts) {
        let error = ErrorText::parse(text);
        let message = error.chains[0].cause().message;
        assert_eq!(verdict(message), verdict(text), "{message}");
    }
}

#[test]
fn an_aggregate_is_only_transient_if_all_of_its_errors_are() {
    let aggregate = |first: &str, second: &str| {
        format!(
            "System.AggregateException: One or more errors occurred. ({first}) ({second})\n ---> \
             A.FirstException: {first}\n   at A.B()\n ---> (Inner Exception #1) A.SecondException: \
             {second}<---"
        )
    };

    for (first, second, verdict) in [
        ("no customer", "status 503", Verdict::Page),
        ("status 429", "no customer", Verdict::Page),
        ("status 503", "card declined", Verdict::Compensate),
        ("status 503", "timed out", Verdict::Retry),
    ] {
        let text = aggregate(first, second);
        let judgement = Judge::default().judge(&case(&text, 1)).unwrap();
        assert_eq!(judgement.verdict, verdict, "{text}");
    }
}

#[test]
fn messages_that_only_resemble_standard_ones_are_unknown() {
    for text in [
        "Failed to connect to the account: invalid API key",
        "40001: invalid credential",
        "53111: postcode not served",
    ] {
        let judgement = Judge::default().judge(&case(text, 1)).unwrap();
        assert_eq!(judgement.rule, "unknown", "{text}");
    }
}
