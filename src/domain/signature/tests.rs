//! Tests which errors share a signature, and pins values that must not change within a version.

use proptest::prelude::*;

use super::*;

const TRACE: &str = "System.InvalidOperationException: handler failed for order 17\n ---> \
                     Shop.Stock.OutOfStockException: item 'A-1' of order \
                     01980c7e-3f5a-7c11-8a2b-0123456789ab is gone\n   at \
                     Shop.Stock.Reservation.TakeAsync(String sku, Int32 count) in \
                     /src/Shop/Reservation.cs:line 88\n   at \
                     System.Runtime.CompilerServices.TaskAwaiter.ThrowForNonSuccess(Task task)\n   \
                     at Shop.Orders.PlaceHandler.HandleAsync(PlaceOrder message) in \
                     /src/Shop/PlaceHandler.cs:line 31\n   --- End of inner exception stack trace \
                     ---\n   at Shop.Pipeline.Invoke(Func`1 next)\n   at \
                     Whizbang.Core.Workers.InboxWorker.RunAsync()";

fn signature_hex(text: &str) -> String {
    signature(text)
        .map(|signature| signature.to_string())
        .unwrap_or_default()
}

/// Texts with their signatures, which users have stored in rules and scripts.
const PINNED: &[(&str, &str)] = &[
    (TRACE, "b4f1af69eb337e9c"),
    ("boom", "a56b0ccdc59da99d"),
    (
        "Attempt 3 ended without a reported outcome",
        "ddc21cd5c05d215b",
    ),
    (
        "Npgsql.PostgresException (0x80004005): 23505: duplicate key value violates unique \
         constraint \"uq\"",
        "934743e9d14d2b10",
    ),
    ("接続できません: 10.0.0.7:5432", "6841db25bdc17ff6"),
    ("System.TimeoutException", "f1dbeb3340a2a12e"),
    (
        "System.Text.Json.JsonException: Not a number. Path: $.Lines[0].Price | LineNumber: \
         0\n ---> System.InvalidOperationException: no\n   at InvokeStub_A.Run()\n   at \
         Shop.A.Run()",
        "f98a88c080ae4ab8",
    ),
    (
        "A.ApiException: status 402: {\"code\":\"card_declined\",\"message\":\"No\"}",
        "dc8558b6e61b7b01",
    ),
    (
        "Grpc.Core.RpcException: Status(StatusCode=\"NotFound\", Detail=\"no user \
         erika\")\n   at Whizbang.Worker.Run()",
        "63b0b2141a27c8fd",
    ),
    (
        "System.AggregateException: x\n ---> A.BException: b\n   at System.A.B()\n   --- \
         End of inner exception stack trace ---\n ---> (Inner Exception #1) A.CException: \
         c<---",
        "ebc212b861aeb51b",
    ),
    (
        "A.BException: Kunde „Erika“ ist gesperrt.\n   bei Shop.A.Run()",
        "d726fbc01ce2ff2d",
    ),
];

#[test]
fn signatures_keep_their_values() {
    for (text, pinned) in PINNED {
        assert_eq!(signature_hex(text), *pinned, "{text}");
    }
}

/// An error whose only application frame comes after more than 4,000 characters.
fn after_framework_frames(method: &str) -> String {
    let frames = "   at System.Net.Http.HttpConnectionPool.ConnectAsync(Request r)\n".repeat(80);
    format!("A.RefusedException: no\n{frames}   at {method}()")
}

/// Messages of different causes. `{}` stands for something that identifies the customer.
const CAUSES: &[&str] = &[
    "Response status code does not indicate success: 400.",
    "Response status code does not indicate success: 429.",
    "Call for '{}' failed with status:503",
    "Call for '{}' failed with status:502",
    r#"Status(StatusCode="Unavailable", Detail="")"#,
    r#"Status(StatusCode="InvalidArgument", Detail="no address for {}")"#,
    r#"Status(StatusCode="InvalidArgument", Detail="no weight for {}")"#,
    "23505: duplicate key value violates unique constraint \"pk_orders\"\n\nDETAIL: ({})",
    "23505: duplicate key value violates unique constraint \"ix_number\"\n\nDETAIL: ({})",
    "Violation of constraint 'UQ_Name'. The duplicate key value is ({}).",
    "Violation of constraint 'UQ_Mail'. The duplicate key value is ({}).",
    "Value cannot be null. (Parameter 'street')",
    "Value cannot be null. (Parameter 'city')",
    "Not a number. Path: $.Address1 | LineNumber: 0",
    "Not a number. Path: $.Address2 | LineNumber: 0",
    "Not a number. Path: $.Stock['{}'] | LineNumber: 0",
    "Could not convert string to integer: {}. Path 'lines[2].weight', line 1, position 12.",
    "Could not convert string to integer: {}. Path 'lines[2].height', line 1, position 12.",
    r#"{"code":"rate_limited","customer":"{}"}"#,
    r#"{"code":"card_declined","customer":"{}"}"#,
    r#"Got '{"error": {"code": 4711, "message": "{}"}}'"#,
    r#"Got '{"error": {"code": 4712, "message": "{}"}}'"#,
    r#"{"body":"{\u0022errorCode\u0022:\u0022BadIban\u0022,\u0022holder\u0022:\u0022{}\u0022}"}"#,
    r#"{\"errorCode\":\"NoMandate\",\"holder\":\"{}\"}"#,
    r#"{"type":"https://pay.example/problems/expired","status":422,"detail":"{}"}"#,
    r#"{"type":"https://pay.example/problems/closed","status":422,"detail":"{}"}"#,
    r#"{"status":400,"errors":{"Lines[0].Price":["{}"]}}"#,
    r#"{"status":400,"errors":{"Email":["{}"]}}"#,
    r#"{"message":"no stock for {}"}"#,
    r#"{"message":"no address for {}"}"#,
    r#"{"code":"cut_off","customer":"{}"#,
    "Throttled. Error code : 50009.",
    "Throttled. Error code : 50002.",
    "Duplicate entry '{}' for key 'users.ix_email'",
    "Duplicate entry '{}' for key 'users.ix_phone'",
    "SQLite Error 19: 'UNIQUE constraint failed: Users.Email'.",
    "SQLite Error 19: 'UNIQUE constraint failed: Users.Login'.",
    "23502: null value in column \"city\" DETAIL: Failing row contains (7, {}, null).",
    r#"Code : 11000, Message : "E11000 duplicate key index: email_1 dup key: { a: "{}" }""#,
    r#"Code : 11000, Message : "E11000 duplicate key index: login_1 dup key: { a: "{}" }""#,
    "HResult: -2146233088",
    "HResult: -2146233079",
    "No answer for Payment Gateway",
    "No answer for Shipping Service",
    r#"{"reason":"expired","holder":"{}"}"#,
    r#"{"reason":"closed","holder":"{}"}"#,
    "AADSTS7000215: failed for {}",
    "AADSTS700016: failed for {}",
];

#[test]
fn signatures_follow_the_cause_and_patterns_hide_the_customer() {
    let mut seen = std::collections::HashMap::new();
    for message in CAUSES {
        let [first, second] =
            ["Erika Muster", "Jan Kowalski Nowak"].map(|name| message.replace("{}", name));

        assert_eq!(signature(&first), signature(&second), "{message}");
        assert_eq!(seen.insert(signature(&first), message), None, "{message}");
        assert!(!normalize_error(&first).contains("Erika"), "{message}");
    }
}

#[test]
fn a_user_name_in_another_services_explanation_does_not_matter() {
    let not_found = |user: &str| {
        signature(&format!(
            r#"Status(StatusCode="NotFound", Detail="user {user} not found")"#
        ))
    };
    assert_eq!(not_found("erika"), not_found("jan"));
}

#[test]
fn a_pattern_keeps_what_identifies_the_cause() {
    for (text, pattern) in [
        (
            "order 17 failed with status 503",
            "order <n> failed with status 503",
        ),
        (
            r#"42P01: relation "orders_2026_12" does not exist"#,
            r#"42P01: relation "orders_<n>_<n>" does not exist"#,
        ),
        (
            "Not a System.Int32. Path: $.Lines[7].Stock.erika | LineNumber: 0",
            "Not a System.Int32. Path: $.Lines[<n>].Stock.<key>",
        ),
        (
            r#"Got {"country":{"code":"DE"},"code":"declined","items":[1,2]}"#,
            r#"Got {"code":"declined"}"#,
        ),
        (r#"Got {"order":17}"#, "Got <json>"),
        (
            r#"Detail="Erika got status 404 twice""#,
            "Detail=<quoted> (404)",
        ),
        (
            r#"42P01: relation "acme.invoices" does not exist"#,
            r#"42P01: relation "<schema>.invoices" does not exist"#,
        ),
        (
            r#"status 400 {"error":"invalid_grant","code":"SUMMER-ERIKA","errors":{"A.erika":[]}}"#,
            r#"status 400 {"error":"invalid_grant"}"#,
        ),
        (
            "One or more errors occurred. (No customer.) (Late by 5 s.)",
            "No customer. + Late by <n> s.",
        ),
        ("no charge ch_3Nk7q", "no charge ch_<id>"),
        ("table 'Mueller' is taken", "table <quoted> is taken"),
        (
            r#"Can't verify {"code":"482913","status":"pregnant","type":"https://x/erika"}"#,
            "Can't verify <json>",
        ),
    ] {
        assert_eq!(normalize_error(text), pattern);
    }
}

#[test]
fn frames_that_depend_on_timing_do_not_matter() {
    let with_frames = |frames: &[&str]| {
        let lines: Vec<String> = frames
            .iter()
            .map(|name| format!("   at {name}()"))
            .collect();
        signature(&format!("A.RefusedException: no\n{}", lines.join("\n")))
    };
    let expected = with_frames(&["Shop.A.Run"]);

    assert_eq!(signature(&after_framework_frames("Shop.A.Run")), expected);
    assert_eq!(with_frames(&["Shop.A.Run", "InvokeStub_A.Run"]), expected);
    assert_eq!(with_frames(&["Polly.Retry.Run", "Shop.A.Run"]), expected);
    assert_eq!(
        with_frames(&["Shop.A.Run", "Shop.A.<Run>d__1.MoveNext"]),
        expected
    );
    assert_eq!(
        with_frames(&["System.A.Connect", "Whizbang.Worker.Publish"]),
        with_frames(&["System.A.Wait", "Whizbang.Worker.Publish"])
    );
}

#[test]
fn an_aggregate_is_the_set_of_its_errors() {
    let aggregate = |messages: &[&str]| {
        let listed: Vec<String> = messages.iter().map(|text| format!("({text})")).collect();
        signature(&format!(
            "One or more errors occurred. {}",
            listed.join(" ")
        ))
    };

    assert_eq!(aggregate(&["no 1", "no 2"]), signature("no 3"));
    assert_eq!(aggregate(&["a", "b"]), aggregate(&["b", "a", "b"]));
    assert_ne!(aggregate(&["a", "b"]), aggregate(&["a", "c"]));
}

#[test]
fn the_readable_form_is_type_and_scrubbed_message() {
    assert_eq!(
        normalize_error(TRACE),
        "Shop.Stock.OutOfStockException: item <quoted> of order <id> is gone"
    );
    assert_eq!(normalize_error("boom\n at 5"), "boom");
    assert_eq!(normalize_error(""), "");
}

#[test]
fn a_work_row_and_its_dead_letter_agree_in_every_era() {
    for prefix in [
        "MaxAttemptsExceeded — last error: ",
        "MaxAttemptsExceeded: gave up after 11 attempts, last error: ",
        "MaxAttemptsExceeded, last error: MaxAttemptsExceeded — last error: ",
    ] {
        assert_eq!(
            signature_hex(&format!("{prefix}{TRACE}")),
            signature_hex(TRACE),
            "{prefix}"
        );
    }
}

#[test]
fn the_workers_own_text_is_used_if_the_row_had_no_error() {
    assert_ne!(signature_hex("MaxAttemptsExceeded, last error: "), "");
    assert_eq!(
        signature_hex("MaxAttemptsExceeded after 10"),
        signature_hex("MaxAttemptsExceeded after 11")
    );
}

#[test]
fn line_numbers_arguments_line_ends_and_outer_messages_do_not_matter() {
    assert_eq!(
        signature_hex(&TRACE.replace(":line 88", ":line 90")),
        signature_hex(TRACE)
    );
    assert_eq!(
        signature_hex(&TRACE.replace("order 17", "cart of somebody")),
        signature_hex(TRACE)
    );
    assert_eq!(
        signature_hex(&TRACE.replace('\n', "\r\n")),
        signature_hex(TRACE)
    );
    assert_eq!(
        signature_hex(&TRACE.replace("String sku, Int32 count", "Sku sku")),
        signature_hex(TRACE)
    );
    assert_eq!(
        signature_hex(&TRACE.replace("/src/Shop/", "C:\\build\\")),
        signature_hex(TRACE)
    );
}

#[test]
fn the_type_the_message_and_application_frames_matter() {
    for other in [
        TRACE.replace("OutOfStockException", "LockedException"),
        TRACE.replace("is gone", "is locked"),
        TRACE.replace("PlaceHandler.HandleAsync", "CancelHandler.HandleAsync"),
    ] {
        assert_ne!(signature_hex(&other), signature_hex(TRACE));
    }

    // Framework frames do not affect the signature.
    assert_eq!(
        signature_hex(&TRACE.replace(
            "TaskAwaiter.ThrowForNonSuccess",
            "TaskAwaiter.HandleNonSuccess"
        )),
        signature_hex(TRACE)
    );
}

#[test]
fn blank_texts_have_no_signature() {
    for text in ["", " \r\n\t", "\0"] {
        assert_eq!(signature(text), None, "{text:?}");
    }
}

#[test]
fn only_the_beginning_of_a_long_text_is_read() {
    let long = format!("{TRACE}\n{}", "   at Shop.Noise.Frame()\n".repeat(80_000));
    assert_eq!(signature_hex(&long), signature_hex(TRACE));
}

#[test]
fn signatures_round_trip_through_text() {
    let value = signature("boom").unwrap();
    assert_eq!(value.to_string().parse(), Ok(value));
    assert_eq!(value.to_string().to_uppercase().parse(), Ok(value));
    assert_eq!(
        serde_json::to_string(&value).unwrap(),
        format!("\"{value}\"")
    );

    for text in [
        "",
        "12",
        "+123456789abcdef",
        "0123456789abcdefg",
        "0123456789abcdeé",
    ] {
        assert_eq!(text.parse::<ErrorSignature>(), Err(InvalidSignature));
    }
}

proptest! {
    #[test]
    fn fragments_of_identifiers_never_cause_a_panic(
        text in r#"(\{"|"|'|\}|\[|\]|:|,|\\|code|column |Path: \$|Path '|', line | System\.|é|\x{e000}|for A|b C|503|status |IDX|\.){0,16}"#,
    ) {
        let _ = (signature(&text), normalize_error(&text));
    }

    #[test]
    fn any_text_has_a_signature_or_none(text in any::<String>()) {
        prop_assert_eq!(signature(&text), signature(&text));
        let _ = normalize_error(&text);
        let _ = text.parse::<ErrorSignature>();
    }
}
