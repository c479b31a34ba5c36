//! `message show --fleet`: a message on its way through several services.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

struct Shop {
    a: TestDatabase,
    b: TestDatabase,
}

impl Shop {
    async fn new(a: Era, b: Era) -> Self {
        Self {
            a: TestDatabase::new(a).await,
            b: TestDatabase::new(b).await,
        }
    }

    fn show(&self, id: Uuid, args: &[&str]) -> Output {
        let a = self.a.url();
        let b = self.b.url();
        let config = format!(
            "[profile.a]\nurl = '{a}'\n[profile.b]\nurl = '{b}'\n[fleet.shop]\n\
             profiles = ['a', 'b']\n"
        );

        // Without `--thorough`, what the search finds depends on the speed of the machine.
        let program =
            Whizbang::without_database()
                .config(&config)
                .args(["--thorough", "--timeout", "10m"]);

        program
            .args(["message", "show", &id.to_string(), "--fleet", "shop"])
            .args(args)
            .run()
    }

    fn journey(&self, id: Uuid) -> Value {
        self.show(id, &["-o", "json"]).expect_status(0).json()
    }
}

fn steps(journey: &Value) -> Vec<String> {
    let rows = journey["data"].as_array().unwrap().iter();
    rows.map(|row| {
        format!(
            "{} {}",
            row["profile"].as_str().unwrap(),
            row["step"].as_str().unwrap()
        )
    })
    .collect()
}

fn event() -> Row {
    Row::stored_event(Uuid::now_v7(), 1)
}

#[suite::test(quick)]
async fn a_correlation_id_leads_from_the_origin_to_the_dead_letter() {
    let shop = Shop::new(Era::V0_962, Era::StandAlone).await;
    let [placed, requested, other] = [Uuid::now_v7(), Uuid::now_v7(), Uuid::now_v7()];
    shop.a
        .insert(
            event()
                .id(placed)
                .at("-9m")
                .metadata(json!({"correlationId": "order-7"})),
        )
        .await;

    shop.a
        .insert(
            Row::outbox()
                .id(other)
                .metadata(json!({"correlationId": "order-77"})),
        )
        .await;

    shop.b.insert(Row::deduplication(placed, 1).at("-8m")).await;
    shop.b.insert(event().id(placed).at("-7m")).await;
    let body = json!({"h": [{"Correlation_ID": "order-7"}], "p": {"card": "hunter2"}});
    let dead = shop
        .b
        .insert(
            DeadLetter::outbox()
                .id(Uuid::now_v7())
                .source(requested)
                .at("-5m")
                .metadata(json!({}))
                .body(body),
        )
        .await;

    for (id, message, count) in [(placed, placed, 3), (dead, requested, 2)] {
        let table = shop.show(id, &[]).stdout;
        let marked: Vec<&str> = table.lines().filter(|line| line.starts_with('*')).collect();
        assert_eq!(marked.len(), count, "{table}");
        assert!(
            marked
                .iter()
                .all(|line| line.contains(&message.to_string())),
            "{table}"
        );

        let journey = shop.journey(id);
        assert_eq!(
            steps(&journey),
            ["a made", "a published", "b received", "b made", "b died"]
        );
        assert_eq!(journey["summary"]["left_out"], json!([]));
        assert_eq!(journey["data"][1]["time"], Value::Null);
        assert_eq!(
            journey["summary"]["command"],
            format!("whizbang dlq show {dead} --profile b")
        );
        assert!(!journey.to_string().contains("hunter2"));
    }

    assert!(
        shop.show(placed, &[])
            .stderr
            .contains("whizbang find order-7 --fleet shop")
    );
}

#[suite::test]
async fn a_trace_id_stands_in_for_a_correlation_id_that_is_not_set() {
    let shop = Shop::new(Era::V0_962, Era::V0_2603).await;
    let traced = |row: Row, span: u32| {
        let traceparent = format!("00-{}-{span:016}-01", "ab".repeat(16));
        let hops = json!([{"co": Uuid::nil(), "tp": traceparent}]);
        row.metadata(json!({"Hops": hops}))
            .body(json!({"p": {}, "h": hops}))
    };
    let id = shop.a.insert(traced(Row::outbox().at("-2m"), 1)).await;
    shop.b
        .insert(traced(Row::inbox().at("-1m"), 2).failed("boom"))
        .await;

    let journey = shop.journey(id);

    assert_eq!(
        steps(&journey),
        [
            "a made",
            "b received",
            "a waits to be published",
            "b failing"
        ]
    );
    assert_eq!(journey["summary"]["followed_by"], "trace id");
}

#[suite::test]
async fn without_a_correlation_the_id_is_followed_and_an_old_event_proves_no_origin() {
    let mut screens = Screens::new();
    let shop = Shop::new(Era::V0_1024, Era::V0_4521).await;
    let id = shop.a.insert(event().at("-40d")).await;
    let dead = DeadLetter::inbox()
        .source(id)
        .at("-2h")
        .metadata(json!({}))
        .body(json!({}));
    shop.b
        .insert(dead.recovered().column("recovered_at", time("-1h")))
        .await;

    assert_eq!(
        steps(&shop.journey(id)),
        ["a stored", "b received", "b died", "b recovered"]
    );
    screens.add_stderr(&shop.show(id, &[]).expect_status(0));
}

#[suite::test]
async fn an_unknown_id_exits_6_and_bodies_are_refused() {
    let shop = Shop::new(Era::V0_962, Era::V0_4521).await;

    shop.show(Uuid::now_v7(), &[]).expect_status(6);
    for flag in ["--payload", "--raw"] {
        assert!(
            shop.show(Uuid::now_v7(), &[flag])
                .expect_status(2)
                .stderr
                .contains("--profile")
        );
    }
}
