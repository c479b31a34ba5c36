//! Tests which exception and which part of its message become the headline.

use proptest::prelude::*;

use super::*;

fn assert_headlines(cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        assert_eq!(headline(text), *expected, "{text}");
    }
}

#[test]
fn wrappers_are_skipped() {
    assert_headlines(&[
        (
            "System.Reflection.TargetInvocationException: Exception has been thrown by the target \
             of an invocation.\n ---> Shop.StockException: none left\n   at Shop.Stock.Take()",
            "Shop.StockException: none left",
        ),
        (
            "System.Net.Http.HttpRequestException: An error occurred while sending the request.\n \
             ---> System.Net.Http.HttpIOException: The response ended prematurely.",
            "System.Net.Http.HttpIOException: The response ended prematurely.",
        ),
        (
            "MaxAttemptsExceeded — last error: A.OuterException: x ---> A.InnerException: y",
            "A.InnerException: y",
        ),
        (
            "System.AggregateException: One or more errors occurred.\n ---> (Inner Exception #0) \
             Shop.StockException: none left<---\n<---\n",
            "Shop.StockException: none left",
        ),
    ]);
}

#[test]
fn an_exception_that_explains_its_inner_ones_is_the_headline() {
    assert_headlines(&[
        (
            "System.Threading.Tasks.TaskCanceledException: The request was canceled due to the \
             configured HttpClient.Timeout of 5 seconds elapsing.\n ---> System.TimeoutException: \
             The operation was canceled.\n ---> System.Net.Http.HttpIOException: The response \
             ended prematurely.\n   at A.B()",
            "System.Threading.Tasks.TaskCanceledException: The request was canceled due to the \
             configured HttpClient.Timeout of 5 seconds elapsing.",
        ),
        (
            "A.OrderException: failed\n ---> System.Net.Http.HttpRequestException: Connection \
             refused (pay:443)\n ---> System.Net.Sockets.SocketException (111): Connection refused",
            "System.Net.Http.HttpRequestException: Connection refused (pay:443)",
        ),
        (
            "System.Text.Json.JsonException: Not a number. Path: $.Total | LineNumber: 0 | \
             BytePositionInLine: 9.\n ---> System.InvalidOperationException: Cannot get the value",
            "System.Text.Json.JsonException: Not a number. Path: $.Total",
        ),
        (
            "A.StorageException: Access Denied\n ---> A.HttpException: Exception of type \
             'A.HttpException' was thrown.",
            "A.StorageException: Access Denied",
        ),
    ]);
}

#[test]
fn the_useful_lines_of_a_message_are_joined() {
    assert_headlines(&[
        (
            "FluentValidation.ValidationException: Validation failed: \r\n -- Total: Must be \
             positive. Severity: Error\r\n -- Email: Is missing. Severity: Error\r\n   at A.B()",
            "FluentValidation.ValidationException: Total: Must be positive. Email: Is missing.",
        ),
        (
            "Validation failed: \n -- Total: Must be positive. Severity: Error",
            "Validation failed: Total: Must be positive.",
        ),
        (
            "System.ObjectDisposedException: Cannot access a disposed object.\nObject name: 'Db'.",
            "System.ObjectDisposedException: Cannot access a disposed object. Object name: 'Db'.",
        ),
        (
            "Npgsql.PostgresException (0x80004005): 23505: duplicate key\n\nDETAIL: Key \
             (name)=(Erika) already exists.\n  Exception data:\n    Severity: ERROR",
            "Npgsql.PostgresException: 23505: duplicate key",
        ),
    ]);
}

#[test]
fn an_aggregate_says_that_it_holds_other_errors() {
    assert_headlines(&[
        (
            "System.AggregateException: One or more errors occurred. (x) (y)\n ---> A.XException: \
             x\n   at A.B()\n   --- End of inner exception stack trace ---\n ---> (Inner Exception \
             #1) A.YException: y\n   at A.C()<---\n",
            "A.XException: x (and 1 other error)",
        ),
        (
            "System.AggregateException: One or more errors occurred. (Late.) (No customer.)",
            "Late. (and 1 other error)",
        ),
        (
            "One or more errors occurred. (Status 503 (Service Unavailable).) (Late.)",
            "Status 503 (Service Unavailable). (and 1 other error)",
        ),
    ]);
}

#[test]
fn plain_text_is_its_own_headline() {
    for text in [
        "",
        "boom",
        "rule a ---> b failed",
        "orders.created: refused",
        "System.OutOfMemoryException",
    ] {
        assert_eq!(headline(text), text);
    }
}

proptest! {
    #[test]
    fn any_text_has_a_short_headline_on_one_line(
        text in "((\n| |   at |---> |<---|--- End of inner exception stack trace ---\
                 |\\(Inner Exception #0\\) |One or more errors occurred\\. |\\(|\\)\
                 |A\\.AggregateException|[A-Z][a-z.é<>]{0,6}|: ){0,20})",
    ) {
        let headline = headline(&text);
        prop_assert!(!headline.contains('\n'));
        prop_assert!(headline.chars().count() < 2 * MAX_HEADLINE_CHARS);
    }
}

#[test]
fn application_frames_have_no_namespace_or_directory() {
    let error = "System.TimeoutException: no answer\n   at System.Net.Http.HttpClient.Send()\n   \
                 at Shop.Carrier.<SendAsync>d__5.MoveNext() in C:\\src\\Carrier.cs:line 40\n   \
                 at Shop.Orders.Handler..ctor(Carrier carrier)";
    let frames = super::application_frames(error, 3);

    let parts: Vec<_> = frames
        .iter()
        .map(|frame| (frame.method.as_str(), frame.location.as_deref()))
        .collect();
    assert_eq!(
        parts,
        [
            ("Carrier.SendAsync", Some("Carrier.cs:40")),
            ("Handler..ctor", None)
        ]
    );
}
