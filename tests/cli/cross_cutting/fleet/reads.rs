//! Read commands merge the answers of all databases.

use serde_json::json;
use uuid::Uuid;

use super::{Shop, TIMEOUT, column};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

#[suite::test]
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
            shop.fetch_all_pages(&format!("dlq list --limit {limit}"), "dead_letter_id"),
            expected,
            "{limit}"
        );
    }

    let table = shop.run("dlq list --fleet shop --limit 1").expect_status(0);
    assert!(table.stdout.starts_with("PROFILE"), "{table:?}");
    table.assert_stderr_contains(&format!("dlq show {} --profile payments", id(5)));
    table.assert_stderr_contains("dlq groups --fleet shop");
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

#[suite::test(full)]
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

    let overview = shop.run("--fleet shop").expect_status(0).stdout;
    let explains_stream =
        |line: &str| line.contains("stream blocked ") && line.ends_with(" --profile payments");
    assert!(overview.lines().any(explains_stream), "{overview}");
    assert_eq!(
        shop.run("dlq list --fleet dark").expect_status(8).stdout,
        ""
    );
}

#[suite::test]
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

#[suite::test]
async fn sagas_are_listed_from_the_services_that_have_them() {
    let mut shop = Shop::new().await;
    shop.config += "[saga.checkout]\nterminal = ['DONE']\nsla = '30m'\n\
                    query = \"SELECT 'a' AS saga_id, 'PAID' AS state, \
                    timestamptz '2020-01-01' AS started_at\"\n";
    assert_eq!(
        shop.fetch_all_pages("saga stuck --limit 1", "saga_id"),
        [json!(["orders", "a"]), json!(["payments", "a"])]
    );

    shop.config += "profiles = ['payments']\n";
    assert_eq!(
        shop.fetch_all_pages("saga stuck", "saga_id"),
        [json!(["payments", "a"])]
    );
}

#[suite::test]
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
        db.wait_until(
            "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() \
             AND wait_event_type = 'Lock')",
        )
        .await;
    }

    drop(holders);
    running.wait().expect_status(0);
}

#[suite::test]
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
    output.assert_stderr_contains("error: orders: ");
}

#[suite::test(quick)]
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

#[suite::test]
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
    table.assert_stdout_contains("orders 2, payments 2");
    assert_eq!(report["data"][0]["cause"], "transient");

    let run_groups = |filter: &str| shop.run(&format!("dlq groups --fleet shop {filter}"));
    let suggests_replay = |filter: &str| {
        let groups = run_groups(filter);
        let steps = groups.next_steps();
        steps.iter().any(|step| step.contains("replay"))
    };
    for db in [&shop.orders, &shop.payments] {
        db.execute("UPDATE wh_dead_letters SET recovery_status = 2")
            .await;
    }
    run_groups("--cause rejected").assert_stdout_contains("rejected");
    assert!(!suggests_replay("--cause rejected"));
    assert!(suggests_replay("--cause transient"));

    // One service shows that the other's error isn't over.
    let failing = Row::outbox().attempts(1).failed(TIMEOUT).scheduled_in("1m");
    shop.payments.insert(failing).await;
    run_groups("--cause transient").assert_stdout_contains("still failing");
    assert!(!suggests_replay("--cause transient"));
}

#[suite::test]
async fn each_verdict_of_a_report_names_its_profile() {
    let mut screens = Screens::new();
    let shop = Shop::new().await;

    let output = shop.run("report --within 1m --fleet shop").expect_status(0);

    for profile in ["(orders): ", "(payments): "] {
        let verdict = output.stdout.lines().rfind(|line| line.contains(profile));
        screens.add_part(&output, "verdict", verdict.unwrap());
    }
}

#[suite::test(era(V0_962))]
async fn a_table_that_two_services_share_counts_once(db: TestDatabase) {
    add_billing_service(&db).await;
    for _ in 0..3 {
        db.insert(DeadLetter::outbox().needs_decision()).await;
    }
    let url = db.url();
    let config = format!(
        "profile.orders = {{ url = '{url}', schema = '{SCHEMA}' }}
         profile.billing = {{ url = '{url}', schema = '{BILLING}' }}
         fleet.shop.profiles = ['orders', 'billing']"
    );
    let report = |line: &str| {
        let program = Whizbang::without_database().config(&config);
        let program = program.args(line.split(' ')).args(["--fleet", "shop"]);
        program.json_output().run().json()
    };

    assert_eq!(report("dlq groups")["summary"]["total"], 3);
    for (line, count) in [("dlq list", 3), ("dlq histogram", 1)] {
        assert_eq!(report(line)["data"].as_array().unwrap().len(), count);
    }
}

#[suite::test]
async fn the_deploy_gate_gives_no_all_clear_for_a_database_that_is_down() {
    let shop = Shop::new().await;
    let gate = |fleet| {
        shop.run(&format!(
            "dlq groups --fail-if-new-since 10m --fleet {fleet}"
        ))
    };

    let mut screens = Screens::new();
    screens.add(&gate("shop").expect_status(0));
    screens.add(&gate("broken").expect_status(3));

    let failing = Row::outbox().at("-1m").attempts(2).failed("Disk full");
    shop.orders.insert(failing.scheduled_in("1m")).await;
    screens.add(&gate("shop").expect_status(12));
}
