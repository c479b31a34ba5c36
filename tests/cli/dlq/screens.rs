//! What the read-only `dlq` commands and `classify` show on a terminal.

use serde_json::json;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

const THROTTLED: &str = "Shop.Payments.ThrottledException: 429 Too Many Requests\n   at \
    System.Net.Http.HttpClient.Send()\n   at Shop.Payments.CaptureClient.SendAsync(Request \
    request) in /src/Payments/CaptureClient.cs:line 133";
const UNREADABLE: &str = "System.Text.Json.JsonException: The JSON value could not be converted";

/// Dead letters in several states. The ids are those of the two that need a decision.
struct Incident {
    db: TestDatabase,
    throttled: Uuid,
    unreadable: Uuid,
}

impl Incident {
    async fn new() -> Self {
        let db = TestDatabase::new(Era::StandAlone).await;
        let letter = |error, reason, age| {
            DeadLetter::outbox_since_0_2624()
                .with_tenant()
                .stream(Uuid::nil())
                .error(error)
                .reason(reason)
                .at(age)
        };

        let message = Uuid::now_v7();
        let earlier = letter(THROTTLED, 2, "-5h").source(message).recovered();
        db.insert(earlier.column("recovered_at", time("-4h"))).await;
        let on_hold = letter(UNREADABLE, 4, "-3h").needs_decision();
        db.insert(on_hold.column("operator_disposition", 2)).await;

        let unreadable = letter(UNREADABLE, 4, "-2h").body(json!({"total": "many"}));
        let unreadable = db.insert(unreadable.needs_decision()).await;
        let throttled = letter(THROTTLED, 2, "-50m").source(message);
        let throttled = db.insert(throttled.needs_decision()).await;

        let retried = letter(THROTTLED, 2, "-20m");
        db.insert(retried.column("next_recovery_at", time("40m 30s")))
            .await;

        Self {
            db,
            throttled,
            unreadable,
        }
    }

    fn show(&self, line: &str) -> Output {
        let program = Whizbang::new(&self.db).args(line.split(' '));
        program.run_on_terminal().expect_status(0)
    }
}

#[suite::test(quick)]
async fn lists_have_a_line_for_each_item_and_end_with_totals() {
    let incident = Incident::new().await;
    let mut screens = Screens::new();
    for line in [
        "dlq list",
        "dlq list --limit 2",
        "dlq groups",
        "dlq histogram",
        "dlq histogram --by signature",
        "dlq due",
        "dlq campaigns",
    ] {
        screens.add(&incident.show(line));
    }
}

#[suite::test]
async fn the_list_suggests_the_first_dead_letter_that_needs_a_decision() {
    let incident = Incident::new().await;
    let list = incident.show("dlq list");

    let shown = incident.show(&format!("{} -o ids", list.next_steps()[1]));
    assert!(
        shown.stdout.starts_with(&incident.throttled.to_string()),
        "{shown:?}"
    );
}

#[suite::test(quick)]
async fn a_dead_letter_is_explained_with_its_error_and_its_cause() {
    let incident = Incident::new().await;
    let Incident {
        throttled,
        unreadable,
        ..
    } = incident;

    let mut screens = Screens::new();
    for line in [
        format!("dlq show {throttled}"),
        format!("dlq show {unreadable} --payload"),
        format!("dlq diff {throttled} {unreadable}"),
        format!("classify {throttled}"),
    ] {
        screens.add(&incident.show(&line));
    }
}

#[suite::test]
async fn a_narrow_terminal_gives_the_room_to_the_error() {
    let incident = Incident::new().await;
    let failing = Row::outbox().attempts(1).failed(THROTTLED);
    incident.db.insert(failing.scheduled_in("1m")).await;

    let groups = incident.show("dlq groups");
    groups.assert_stdout_contains("The JSON value could not be converted");
    Screens::new().add(&groups);

    let microseconds = regex_lite::Regex::new(r"\.\d{6}Z").unwrap();
    let list = incident.show("dlq list --wide");
    assert!(!microseconds.is_match(&list.stdout), "{list:?}");
}

#[suite::test]
async fn a_canary_is_not_suggested_after_one_has_failed() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let letter = |age| {
        let letter = DeadLetter::outbox_without_stream().at(age);
        letter.error("Shop.TaxException: The ledger is closed")
    };
    let suggests_canary = || {
        let groups = Whizbang::new(&db).args(["dlq", "groups"]).run();
        groups.stderr.contains("--canary")
    };
    db.insert(letter("-3h").needs_decision()).await;
    db.insert(letter("-3h").needs_decision()).await;
    assert!(suggests_canary());

    let message = Uuid::now_v7();
    let replayed = letter("-3h").source(message).recovered();
    db.insert(replayed.column("recovered_at", time("-2h")))
        .await;
    db.insert(letter("-1h").source(message).needs_decision())
        .await;
    assert!(!suggests_canary());
}
