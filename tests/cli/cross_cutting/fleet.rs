//! `--fleet`: several databases give one answer, and one that fails hides no other.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

const TIMEOUT: &str = "System.TimeoutException: the broker did not answer";

/// The fleet `shop` has two databases of different eras. The fleet `broken` also has one that does
/// not exist.
struct Shop {
    orders: TestDatabase,
    payments: TestDatabase,
    config: String,
}

impl Shop {
    async fn new() -> Self {
        let orders = TestDatabase::new(Era::C).await;
        let payments = TestDatabase::new(Era::EPlus).await;
        for db in [&orders, &payments] {
            db.insert(Row::live_instance()).await;
        }

        let config = format!(
            "[profile.orders]\nurl = '{}'\n\
             [profile.payments]\nurl = '{}'\n\
             [profile.gone]\nurl = '{}'\n\
             [fleet.shop]\nprofiles = ['orders', 'payments']\n\
             [fleet.broken]\nprofiles = ['gone', 'orders', 'payments']\n\
             [fleet.dark]\nprofiles = ['gone']\n",
            orders.operator_url(),
            payments.operator_url(),
            orders
                .operator_url()
                .replace(orders.name(), "no_such_database"),
        );

        Self {
            orders,
            payments,
            config,
        }
    }

    fn command(&self, line: &str) -> Whizbang {
        self.orders.grants().ensure("");
        Whizbang::without_database()
            .config(&self.config)
            .args(line.split(' '))
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).run()
    }

    /// The tables of the services and the operations in the audit log.
    async fn state(&self) -> Vec<String> {
        let operations = "SELECT coalesce(string_agg(o::text, ',' ORDER BY operation_id), '') \
                          FROM whizbang_operator.operations AS o";
        let mut state = Vec::new();
        for db in [&self.orders, &self.payments] {
            state.extend(db.checksum_wh_tables().await.into_values());
            state.push(db.scalar::<String>(operations).await);
        }
        state
    }

    /// The one service that has something to change. Asking for it must change and record nothing.
    async fn proposal(&self, change: &str, input: &str) -> Value {
        let before = self.state().await;
        let command = self
            .command(&format!("{change} --fleet shop --reason r -o json"))
            .stdin(input);
        let report = command.run().expect_status(5).json();
        assert_eq!(self.state().await, before, "{change}");
        assert_eq!(
            report["data"].as_array().unwrap().len(),
            1,
            "{change}: {report}"
        );

        report["data"][0].clone()
    }

    /// Follows the cursor to the end of a list, and returns two fields of each row.
    fn pages(&self, list: &str, id: &str) -> Vec<Value> {
        let mut rows = Vec::new();
        let mut after = String::new();
        loop {
            let page = self
                .run(&format!("{list} --fleet shop -o json{after}"))
                .expect_status(0)
                .json();
            rows.extend(
                page["data"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|row| json!([row["profile"], row[id]])),
            );

            let Some(next) = page["page"]["next"].as_str() else {
                return rows;
            };
            assert!(rows.len() < 20, "the list does not end: {rows:?}");

            after = format!(" --after {next}");
        }
    }
}

fn column(rows: &Value, key: &str) -> Value {
    rows.as_array()
        .unwrap()
        .iter()
        .map(|row| row[key].clone())
        .collect()
}

#[tokio::test]
async fn a_list_has_one_order_and_one_cursor_even_if_rows_tie() {
    let shop = Shop::new().await;
    let id = Uuid::from_u128;
    for (db, ids) in [(&shop.orders, [1, 3, 4]), (&shop.payments, [2, 4, 5])] {
        for number in ids {
            db.insert(
                DeadLetter::outbox()
                    .id(id(number))
                    .at(&format!("2026-01-0{number}T00:00:00Z")),
            )
            .await;
        }
    }

    let expected = [
        ("payments", 5),
        ("orders", 4),
        ("payments", 4),
        ("orders", 3),
        ("payments", 2),
        ("orders", 1),
    ];
    let expected = expected.map(|(profile, number)| json!([profile, id(number)]));

    for limit in [1, 2, 4, 50] {
        assert_eq!(
            shop.pages(&format!("dlq list --limit {limit}"), "dead_letter_id"),
            expected,
            "{limit}"
        );
    }

    let table = shop.run("dlq list --fleet shop --limit 1").expect_status(0);
    assert!(table.stdout.starts_with("PROFILE"), "{table:?}");
    assert!(
        table
            .stderr
            .contains(&format!("dlq show {} --profile payments", id(5))),
        "{table:?}"
    );
    assert!(
        table.stderr.contains("dlq groups --fleet shop"),
        "{table:?}"
    );
    assert!(
        shop.run("dlq list --profile orders")
            .stderr
            .contains("dlq groups --profile orders")
    );
    assert_eq!(table.stderr.matches("--after ").count(), 1, "{table:?}");

    let csv = shop.run("dlq list --fleet shop --limit 1 -o csv --columns dead_letter_id,profile");
    assert_eq!(
        csv.stdout,
        format!("dead_letter_id,profile\r\n{},payments\r\n", id(5))
    );
}

#[tokio::test]
async fn every_read_names_the_database_that_fails_and_shows_the_others() {
    let shop = Shop::new().await;
    for (db, profile) in [(&shop.orders, "orders"), (&shop.payments, "payments")] {
        db.insert(DeadLetter::outbox().error(TIMEOUT)).await;
        let row = Row::outbox()
            .stream(Uuid::now_v7())
            .attempts(12)
            .failed("boom")
            .scheduled_in("5m");
        let id = db.insert(row).await;

        shop.run(&format!("park {id} --profile {profile} --reason r --yes"))
            .expect_status(0);
    }

    for command in [
        "overview",
        "find broker",
        "dlq list",
        "dlq histogram",
        "stream blocked",
        "poison list",
        "poison histogram",
        "backlog",
        "invariant list",
        "operation list --ended",
        "audit list",
        "report --since 1h",
    ] {
        let report = shop
            .run(&format!("{command} --fleet broken -o json"))
            .expect_status(3)
            .json();
        let profiles = column(&report["data"], "profile").to_string();
        assert!(
            profiles.contains("orders") && profiles.contains("payments"),
            "{command}: {report}"
        );

        let fleet = &report["summary"]["fleet"];
        assert_eq!(
            column(fleet, "answered"),
            json!([false, true, true]),
            "{command}"
        );
        assert_eq!(column(fleet, "exit_code"), json!([8, 0, 0]), "{command}");
        assert!(
            fleet[0]["error"]
                .as_str()
                .unwrap()
                .contains("no_such_database"),
            "{command}"
        );

        let table = shop
            .run(&format!("{command} --fleet broken"))
            .expect_status(3);
        assert!(
            table.stdout.contains("payments") && table.stderr.contains("error: gone: "),
            "{table:?}"
        );
    }

    assert!(
        shop.run("--fleet shop")
            .expect_status(0)
            .stdout
            .contains("--stalled --profile payments")
    );
    assert_eq!(
        shop.run("dlq list --fleet dark").expect_status(8).stdout,
        ""
    );
}

#[tokio::test]
async fn found_means_in_any_database_and_empty_means_in_all() {
    let shop = Shop::new().await;
    let stream = Uuid::now_v7();
    let explain = format!("stream blocked {stream} --fleet shop");
    let lines = [
        "dlq list --fleet shop --fail-if-empty",
        "dlq list --fleet shop --fail-if-found",
        &explain,
    ];
    assert_eq!(lines.map(|line| shop.run(line).status), [4, 0, 6]);

    shop.payments.insert(DeadLetter::outbox()).await;
    shop.payments
        .insert(Row::outbox().stream(stream).parked())
        .await;
    assert_eq!(lines.map(|line| shop.run(line).status), [0, 12, 0]);
}

#[tokio::test]
async fn sagas_are_listed_from_the_services_that_have_them() {
    let mut shop = Shop::new().await;
    shop.config += "[saga.checkout]\nterminal = ['DONE']\nsla = '30m'\n\
                    query = \"SELECT 'a' AS saga_id, 'PAID' AS state, \
                    timestamptz '2020-01-01' AS started_at\"\n";
    assert_eq!(
        shop.pages("saga stuck --limit 1", "saga_id"),
        [json!(["orders", "a"]), json!(["payments", "a"])]
    );

    shop.config += "profiles = ['payments']\n";
    assert_eq!(
        shop.pages("saga stuck", "saga_id"),
        [json!(["payments", "a"])]
    );
}

#[tokio::test]
async fn databases_are_queried_concurrently() {
    let shop = Shop::new().await;
    let mut holders = Vec::new();
    for db in [&shop.orders, &shop.payments] {
        let mut holder = db.connect().await;
        sqlx::raw_sql("BEGIN; LOCK orders_svc.wh_dead_letters")
            .execute(&mut holder)
            .await
            .unwrap();
        holders.push(holder);
    }

    let list = shop.command("dlq list --fleet shop --lock-timeout 10m --statement-timeout 10m");
    let running = list.spawn();
    for db in [&shop.orders, &shop.payments] {
        db.until(
            "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() \
             AND wait_event_type = 'Lock')",
        )
        .await;
    }

    drop(holders);
    running.wait().expect_status(0);
}

#[tokio::test]
async fn a_server_that_hangs_holds_back_no_other() {
    let mut shop = Shop::new().await;
    let letter = shop.payments.insert(DeadLetter::outbox()).await;
    let proxy = Proxy::new(&shop.orders);
    proxy.freeze_after(1);
    shop.config = shop
        .config
        .replace(&shop.orders.operator_url(), proxy.url());

    let output = shop
        .run("dlq list --fleet shop -o ids --connect-timeout 4s --statement-timeout 4s")
        .expect_status(3);
    assert_eq!(output.stdout, format!("{letter}\n"));
    assert!(output.stderr.contains("error: orders: "), "{output:?}");
}

#[tokio::test]
async fn check_and_metrics_tell_the_profiles_apart() {
    let shop = Shop::new().await;
    shop.run("check dead-letters --fleet shop").expect_status(0);
    shop.payments.insert(DeadLetter::outbox()).await;

    let warning = shop
        .run("check dead-letters --fleet shop")
        .expect_status(1)
        .stdout;
    let first = warning.lines().next().unwrap();
    assert!(
        first.contains("payments dead-letters WARNING") && first.contains("--profile payments |"),
        "{first}"
    );
    assert!(first.contains("orders/dead-letters"), "{first}");

    shop.run("check dead-letters --fleet broken --unreachable critical")
        .expect_status(2);
    let report = shop
        .run("check dead-letters --fleet broken -o json")
        .expect_status(3)
        .json();
    assert_eq!(
        column(&report["data"], "profile"),
        json!(["orders", "payments", "gone"])
    );
    assert_eq!(
        column(&report["data"], "state"),
        json!(["ok", "warning", "unknown"])
    );

    let metrics = shop.run("metrics --fleet broken").expect_status(3).stdout;
    assert!(
        metrics.contains("whizbang_up{profile=\"gone\"} 0\n"),
        "{metrics}"
    );
    assert!(
        metrics.contains("whizbang_up{profile=\"orders\"} 1\n"),
        "{metrics}"
    );
    assert!(
        metrics.contains("whizbang_work_rows{profile=\"payments\","),
        "{metrics}"
    );
    assert_eq!(metrics.matches("# TYPE whizbang_work_rows ").count(), 1);
}

#[tokio::test]
async fn one_error_in_several_services_is_one_group_even_if_it_is_the_largest_in_none() {
    let shop = Shop::new().await;
    for (db, own) in [
        (&shop.orders, "no such customer"),
        (&shop.payments, "card declined"),
    ] {
        for error in [own, own, own, TIMEOUT, TIMEOUT] {
            db.insert(DeadLetter::outbox().error(error)).await;
        }
    }

    let report = shop
        .run("dlq groups --fleet shop --limit 1 -o json")
        .expect_status(0)
        .json();
    assert_eq!(column(&report["data"], "count"), json!([4]));
    assert_eq!(
        column(&report["data"][0]["services"], "profile"),
        json!(["orders", "payments"])
    );
    assert_eq!(
        (&report["summary"]["groups"], &report["summary"]["total"]),
        (&json!(3), &json!(10))
    );

    let table = shop.run("dlq groups --fleet broken").expect_status(3);
    assert!(table.stdout.contains("orders 2, payments 2"), "{table:?}");

    let mut commands = table
        .stderr
        .lines()
        .filter_map(|line| Some(line.split_once("whizbang ")?.1));
    let preview = commands
        .find(|command| command.contains("--dry-run"))
        .unwrap();

    shop.run(&preview.replace("broken", "shop"))
        .expect_status(0);
}

#[tokio::test]
async fn a_change_changes_nothing_and_prints_a_command_where_there_is_something_to_change() {
    let mut screens = Screens::new();
    let shop = Shop::new().await;
    let letter = shop.orders.insert(DeadLetter::alone().error(TIMEOUT)).await;
    let operations = "SELECT count(*) FROM whizbang_operator.operations";
    let state = async || {
        (
            shop.orders.checksum_wh_tables().await,
            shop.orders.scalar::<i64>(operations).await,
        )
    };
    let before = state().await;

    for change in [
        "replay --all --plan-only",
        "replay --all --follow --yes",
        &format!("replay {letter} --yes"),
        "dlq hold - --yes",
    ] {
        let command = shop
            .command(&format!("{change} --fleet shop --reason r"))
            .stdin(letter.to_string());
        let output = command.run().expect_status(5);
        assert_eq!(
            output.stdout.lines().last().unwrap(),
            format!("whizbang {change} --profile orders --reason r")
        );
        screens.add_stderr(&output);
    }

    shop.run(&format!("replay --fleet shop --reason r --yes -- {letter}"))
        .expect_status(2);
    shop.run(&format!(
        "replay {} --fleet shop --reason r --yes",
        Uuid::now_v7()
    ))
    .expect_status(6);
    shop.run("check --fleet shop --ack poison --until 1h --reason r")
        .expect_status(3);

    let report = shop
        .run("replay --all --max-items 1 --yes --reason r --fleet=shop --dry-run -o json")
        .expect_status(0)
        .json();
    assert_eq!(column(&report["data"], "items"), json!([1]));
    assert_eq!(state().await, before);

    shop.run(
        report["data"][0]["command"]
            .as_str()
            .unwrap()
            .strip_prefix("whizbang ")
            .unwrap(),
    )
    .expect_status(0);

    assert_eq!(
        shop.orders
            .scalar::<i64>("SELECT count(*) FROM orders_svc.wh_outbox")
            .await,
        1
    );
}

#[tokio::test]
async fn undo_names_the_operation_and_its_service_also_in_a_shared_database() {
    let mut shop = Shop::new().await;
    add_billing_service(&shop.orders).await;
    let shared = shop.orders.operator_url();
    let other = shop.payments.operator_url();
    shop.config = format!(
        "[profile.orders]\nurl = '{shared}'\nschema = 'orders_svc'\n\
         [profile.billing]\nurl = '{shared}'\nschema = '{BILLING}'\n\
         [profile.payments]\nurl = '{other}'\n\
         [fleet.shop]\nprofiles = ['billing', 'orders', 'payments']\n"
    );

    let letter = shop.orders.insert(DeadLetter::alone()).await;
    shop.run(&format!("undo {} --fleet shop", Uuid::now_v7()))
        .expect_status(6);

    let held = shop
        .run(&format!(
            "dlq hold {letter} --profile orders --reason r --yes -o json"
        ))
        .expect_status(0)
        .json();
    let id = held["summary"]["operation_id"].as_str().unwrap();
    let short = format!("undo {id} --yes");
    let long = format!("operation undo {id} --yes");

    for (typed, printed) in [
        ("undo --yes", &short),
        (short.as_str(), &short),
        (long.as_str(), &long),
    ] {
        let proposal = shop.proposal(typed, "").await;
        assert_eq!(
            proposal["command"],
            format!("whizbang {printed} --profile orders --reason r")
        );
    }

    shop.run(&format!("{short} --profile orders --reason r"))
        .expect_status(0);
    shop.run("undo --yes --fleet shop").expect_status(6);
}

#[tokio::test]
async fn a_change_of_an_operation_finds_the_service_that_has_it() {
    let shop = Shop::new().await;
    shop.payments.insert(DeadLetter::alone()).await;
    Whizbang::new(&shop.payments)
        .by_owner()
        .args("policy set replay --over 0 --reason r --yes".split(' '))
        .run()
        .expect_status(0);

    let plan = shop
        .run("replay --all --plan-only --profile payments --reason r -o ids")
        .expect_status(0)
        .stdout;

    for verb in ["apply", "resume", "cancel", "approve", "reject"] {
        let change = format!("operation {verb} {} --yes", plan.trim());
        let proposal = shop.proposal(&change, "").await;
        assert_eq!(
            proposal["command"],
            format!("whizbang {change} --profile payments --reason r")
        );
    }
}

#[tokio::test]
async fn an_edit_opens_no_editor_shows_no_value_and_records_no_look() {
    let shop = Shop::new().await;
    let letter = shop
        .orders
        .insert(DeadLetter::alone().body(json!({"city": "Lisbn"})))
        .await;
    Whizbang::new(&shop.orders)
        .by_owner()
        .args("policy set look --over 0 --reason r --yes".split(' '))
        .run()
        .expect_status(0);

    let edit = format!("dlq edit {letter} --allow-lossy --yes");
    assert_eq!(
        shop.proposal(&edit, "").await["command"],
        format!("whizbang {edit} --profile orders --reason r")
    );

    let proposal = shop
        .proposal(&format!("{edit} --body=-"), r#"{"city": "Lisbon"}"#)
        .await
        .to_string();
    assert!(
        proposal.contains("city") && !proposal.contains("Lisbn"),
        "{proposal}"
    );
}

#[tokio::test]
async fn a_repair_starts_no_program() {
    let mut shop = Shop::new().await;
    let folder = tempfile::tempdir().unwrap();
    let trace = folder.path().join("a");
    shop.config += &format!(
        "[saga.checkout]\nterminal = ['DONE']\nprofiles = ['payments']\n\
         query = \"SELECT 'a' AS saga_id, 'PAID' AS state\"\n\
         [saga.checkout.probes.provider]\ncommand = ['/usr/bin/touch', '{}/{{saga_id}}']\n",
        folder.path().display()
    );

    assert_eq!(
        shop.proposal("saga compensate a", "").await["profile"],
        "payments"
    );
    assert!(!trace.exists());
}

#[tokio::test]
async fn each_verdict_of_a_report_names_its_profile() {
    let mut screens = Screens::new();
    let shop = Shop::new().await;

    let output = shop.run("report --within 1m --fleet shop").expect_status(0);

    for profile in ["(orders): ", "(payments): "] {
        let verdict = output.stdout.lines().rfind(|line| line.contains(profile));
        screens.add_part(&output, "verdict", verdict.unwrap());
    }
}

#[tokio::test]
async fn on_a_terminal_it_asks_nothing() {
    let shop = Shop::new().await;
    shop.orders.insert(DeadLetter::alone()).await;

    let replay = shop.command("replay --all --reason r --fleet shop");
    let mut terminal = replay.spawn_on_terminal();
    terminal.expect("whizbang replay --all --profile orders --reason r");
    terminal.finish().expect_status(5);
}

#[test]
fn help_and_the_check_of_the_configuration_work_for_a_broken_fleet() {
    let config = "[fleet.shop]\nprofiles = []\n[fleet.bank]\nprofiles = []\n";
    let run = |line: &str| {
        Whizbang::without_database()
            .config(config)
            .args(line.split(' '))
            .run()
    };

    let alone = run("config check");
    let in_fleet = run("config check --fleet shop").expect_status(78);
    assert!(alone.stdout.contains("bank") && in_fleet.stdout.contains("bank"));

    run("help dlq list --fleet shop").expect_status(0);
}

#[test]
fn mistakes_are_found_before_any_database_is_queried() {
    let mut screens = Screens::new();
    for (profiles, line, status) in [
        ("['a']", "--fleet shp", 78),
        ("['a', 'b']", "--fleet shop", 78),
        ("['a', 'a']", "--fleet shop", 78),
        ("[]", "--fleet shop", 78),
        ("'a'", "--fleet shop", 78),
        ("['a']", "--profile a dlq list --fleet shop", 2),
        ("['a']", "watch --fleet shop", 2),
        ("['a']", "dlq import f --fleet shop", 2),
        ("['a']", "dlq import f --fleet shop --dry-run", 2),
        ("['a']", "reconcile checkout --fleet shop", 2),
        ("['a']", "runbook night.toml --fleet shop", 2),
    ] {
        let config =
            format!("[profile.a]\nurl_command = 'false'\n[fleet.shop]\nprofiles = {profiles}\n");
        let output = Whizbang::without_database()
            .config(&config)
            .args(line.split(' '))
            .run()
            .expect_status(status);

        screens.add_text("config.toml", format!("profiles = {profiles}"));
        screens.add(&output);
    }
}
