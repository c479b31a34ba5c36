//! The service's workers write their own words around an error.

use serde_json::json;

use super::field;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

const FRAME: &str = "\n   at Shop.Orders.PayReceptor.HandleAsync(ChargeCard message)";

/// The text of an inbox dead letter whose receptor threw `exception`.
fn from_receptor(exception: &str) -> String {
    let error = format!("Lifecycle stage PostInbox failed: {exception}{FRAME}");
    format!("{error}, last error: {error}")
}

fn postgres_error(message: &str) -> String {
    format!("Npgsql.PostgresException (0x80004005): {message}")
}

#[suite::test(quick, any_era)]
async fn a_wrapped_error_has_the_verdict_and_group_of_the_plain_one(db: TestDatabase) {
    let deadlock = postgres_error("40P01: deadlock detected");
    for text in [
        format!("{deadlock}{FRAME}"),
        from_receptor(&deadlock),
        format!("BrokerDeadLetter: MaxDeliveryAttemptsExceeded — {deadlock}{FRAME}"),
    ] {
        db.insert(DeadLetter::inbox().error(&text)).await;
    }

    let counts = field(&db, &["dlq", "groups", "--verdict", "retry"], "count");

    assert_eq!(counts, [3]);
}

#[suite::test(any_era)]
async fn an_error_that_no_retry_can_help_is_not_transient(db: TestDatabase) {
    let closed = "RabbitMQ.Client.Exceptions.AlreadyClosedException: Already closed";
    let errors = [
        (
            format!("{closed}: code=406, text='size 9 is larger than configured max size 8'"),
            "quarantine",
        ),
        (
            format!("{closed}: code=501, text='FRAME_ERROR - {{frame_too_large,9,8}}'"),
            "quarantine",
        ),
        (
            "ProduceException`2: Broker: Message size too large".to_owned(),
            "quarantine",
        ),
        (
            "HttpRequestException: The remote certificate was rejected by the callback.".to_owned(),
            "page",
        ),
        (
            "Attempt 10 ended without a reported outcome: its lease ran out".to_owned(),
            "probe",
        ),
    ];

    for (text, verdict) in errors {
        // On its own, reason 2 makes an error transient.
        let reason = if verdict == "probe" { 5 } else { 2 };
        let letter = DeadLetter::outbox().reason(reason).error(&text);
        let id = db.insert(letter).await.to_string();

        let verdicts = field(&db, &["classify", &id], "verdict");
        assert_eq!(verdicts, [json!(verdict)], "{text}");
    }
}

#[suite::test(any_era)]
async fn different_causes_look_different_at_80_columns(db: TestDatabase) {
    let mut screens = Screens::new();
    let http = |status| {
        format!(
            "System.Net.Http.HttpRequestException: Response status code does not indicate \
             success: {status}."
        )
    };
    let exceptions = [
        http("503 (Service Unavailable)"),
        http("401 (Unauthorized)"),
        postgres_error("42P01: relation \"invoices\" does not exist"),
        "System.NullReferenceException: Object reference not set.".to_owned(),
    ];
    for (index, exception) in exceptions.iter().enumerate() {
        let letter = DeadLetter::inbox()
            .message("ChargeCard", json!({}))
            .error(&from_receptor(exception))
            .at(&format!("-{}h", index + 1));
        db.insert(letter).await;
    }

    let groups = Whizbang::new(&db).args(["dlq", "groups"]).run_on_terminal();

    let table: Vec<&str> = groups.stdout.lines().take(exceptions.len() + 1).collect();
    screens.add_part(&groups, "the table", table.join("\n"));
}
