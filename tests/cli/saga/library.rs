//! The library's own sagas, which need no configuration (facts §1.15).

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const TICK: &str = "Whizbang.Sagas.SagaCompletionWatchdogTickEvent, Whizbang.Sagas";

async fn create_tables(db: &TestDatabase) {
    db.execute(
        "CREATE TABLE orders_svc.wh_per_import (id uuid PRIMARY KEY, data jsonb NOT NULL,
           created_at timestamptz, updated_at timestamptz);
         CREATE TABLE orders_svc.wh_per_saga_item (LIKE orders_svc.wh_per_import INCLUDING ALL);
         CREATE TABLE orders_svc.wh_per_empty (LIKE orders_svc.wh_per_import);
         CREATE TABLE orders_svc.wh_per_order (LIKE orders_svc.wh_per_import);
         INSERT INTO orders_svc.wh_per_order VALUES (gen_random_uuid(), '{\"Status\": 1}');
         CREATE TABLE IF NOT EXISTS orders_svc.wh_unique_emission_claims (claim_key text PRIMARY
           KEY, claimed_by_event_id uuid)",
    )
    .await;
}

async fn insert_document(db: &TestDatabase, table: &str, data: Value, age: &str) -> Uuid {
    let id = Uuid::now_v7();
    let data = data.to_string().replace('\'', "''");
    db.execute(&format!(
        "INSERT INTO orders_svc.{table} \
         VALUES ('{id}', '{data}', now() - interval '5h', now() - interval '{age}')"
    ))
    .await;
    id
}

async fn insert_saga(db: &TestDatabase, status: Value, age: &str) -> Uuid {
    insert_document(
        db,
        "wh_per_import",
        json!({"SagaName": "BulkImport", "Status": status, "TotalItems": 4, "CompletedItems": 0}),
        age,
    )
    .await
}

async fn insert_item(db: &TestDatabase, saga: Uuid, state: Value, age: &str) -> Uuid {
    let error = (state == 3).then_some("no price; password=hunter2");
    let data = json!({
        "SagaId": saga,
        "SagaName": "BulkImport",
        "ItemIdentifier": "line",
        "State": state,
        "ErrorMessage": error,
    });
    insert_document(db, "wh_per_saga_item", data, age).await
}

async fn insert_tick(db: &TestDatabase, saga: Uuid) -> Uuid {
    db.insert(
        Row::outbox()
            .stream(saga)
            .message_type(TICK)
            .scheduled_in("10m"),
    )
    .await
}

async fn claim(db: &TestDatabase, kind: &str, saga: Uuid) {
    db.execute(&format!(
        "INSERT INTO wh_unique_emission_claims (claim_key, claimed_by_event_id) \
         VALUES ('saga-{kind}:BulkImport:{saga}', gen_random_uuid())"
    ))
    .await;
}

fn run(db: &TestDatabase, config: &str, args: &[&str]) -> Output {
    Whizbang::new(db)
        .config(config)
        .args(args)
        .args(["-o", "json"])
        .run()
}

fn rows(output: Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}

fn assert_monitoring_of_four_stuck_sagas(db: &TestDatabase) {
    let needs = &rows(run(db, "", &["overview"]))[0]["needs"];
    assert_eq!(needs[0]["text"], "4 library sagas are stuck", "{needs}");
    run(db, "", &["check"]).assert_stdout_contains("library_sagas = false");

    let metrics = Whizbang::new(db).args(["metrics"]).run().expect_status(0);
    metrics.assert_stdout_contains("library-sagas");

    run(db, "", &["check", "library-sagas"]).expect_status(1);
}

#[suite::test(quick, each_era(V0_1024, V0_2603, V0_4521))]
async fn only_abandoned_unwatched_and_motionless_sagas_are_stuck(db: TestDatabase) {
    create_tables(&db).await;
    db.insert(Row::live_instance()).await;
    let slow = insert_saga(&db, json!(1), "4h").await;
    let motionless = insert_saga(&db, json!("Running"), "2h").await;
    let unwatched = insert_saga(&db, json!(1), "6m").await;
    let claimed = insert_saga(&db, json!(1), "1m").await;
    let marked = insert_saga(&db, json!(6), "2m").await;
    insert_item(&db, slow, json!(2), "1m").await;

    let waiting = insert_tick(&db, slow).await.to_string();
    insert_tick(&db, motionless).await;
    claim(&db, "abandoned", claimed).await;

    for (status, age) in [
        (json!(2), "9h"),
        (json!("CompletedWithFailures"), "9h"),
        (json!(4), "9h"),
        (json!(99), "1m"),
    ] {
        insert_saga(&db, status, age).await;
    }

    let stuck = rows(run(&db, "", &["saga", "stuck"]).expect_status(0));
    let found: Vec<Value> = stuck
        .iter()
        .map(|row| json!([row["saga_id"], row["why"]]))
        .collect();
    assert_eq!(
        found,
        [
            json!([motionless, ["no progress for 2h"]]),
            json!([marked, ["the watchdog abandoned it"]]),
            json!([unwatched, ["no watchdog is monitoring it"]]),
            json!([claimed, ["the watchdog abandoned it"]]),
        ]
    );
    assert!(
        stuck[1]["next"]
            .as_str()
            .unwrap()
            .contains("ReDriveAbandonedSagaAsync")
    );

    let ended = [
        "saga",
        "list",
        "--standing",
        "succeeded",
        "--standing",
        "failed",
    ];
    let listed = rows(run(&db, "", &ended));
    assert_eq!(listed.len(), 3);
    assert_eq!(
        rows(run(&db, "", &["saga", "list", "--state", "99"])).len(),
        1
    );
    assert_eq!(rows(run(&db, "", &["saga", "report"]))[0]["sagas"], 9);

    assert_eq!(
        rows(run(&db, "", &["stream", "blocked"])),
        Vec::<Value>::new(),
        "a waiting tick blocks nothing"
    );
    let explained = Whizbang::new(&db)
        .args(["stream", "blocked", &waiting])
        .run();
    explained.assert_stdout_contains("watchdog");

    assert_monitoring_of_four_stuck_sagas(&db);

    let found = run(&db, "", &["find", &slow.to_string()]);
    found.assert_stdout_contains("--saga BulkImport");

    run(&db, "", &["reconcile", "BulkImport"]).expect_status(78);
}

#[suite::test]
async fn show_counts_the_items_and_names_what_blocks_them() {
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;
    let id = insert_saga(&db, json!(1), "4h").await;
    insert_item(&db, id, json!("Completed"), "4h").await;

    let failed = insert_item(&db, id, json!(3), "4h").await;
    let running = insert_item(&db, id, json!(1), "3h").await;
    let letter = db.insert(DeadLetter::outbox().stream(running)).await;
    let parked = db.insert(Row::outbox().stream(failed).parked()).await;
    insert_tick(&db, id).await;
    db.insert(DeadLetter::outbox()).await;

    let shown = rows(run(&db, "", &["saga", "show", &id.to_string()]).expect_status(0)).remove(0);
    assert_eq!(
        shown["progress"],
        "1 of 4 done, 1 failed, 1 running for 3h, 1 not started"
    );
    assert_eq!(shown["items"][0]["error"], "no price; password=[redacted]");

    let mut commands: Vec<&str> = shown["problems"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["command"].as_str().unwrap())
        .collect();
    commands.sort_unstable();
    assert_eq!(
        commands,
        [
            format!("whizbang dlq show {letter}"),
            format!("whizbang stream blocked {parked} --table outbox")
        ]
    );

    db.execute(&format!(
        "INSERT INTO wh_per_saga_item
           SELECT gen_random_uuid(), jsonb_build_object('SagaId', '{id}', 'ItemIdentifier', n,
           'State', 3), now(), now()
         FROM generate_series(1, 100000) AS n"
    ))
    .await;

    let summary = Whizbang::new(&db)
        .args(["saga", "show", &id.to_string()])
        .run()
        .expect_status(0)
        .stdout;
    assert!(
        summary.contains("100001 failed") && summary.lines().count() < 50,
        "{summary}"
    );
}

#[suite::test]
async fn a_replay_for_an_ended_saga_is_refused_even_if_the_saga_is_not_configured() {
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;
    let ended = insert_saga(&db, json!(3), "1h").await;
    let running = insert_saga(&db, json!(1), "1m").await;
    let of_ended = insert_item(&db, ended, json!(3), "1h").await;
    let of_running = insert_item(&db, running, json!(1), "1m").await;
    let late = db
        .insert(DeadLetter::outbox().stream(of_ended))
        .await
        .to_string();
    let wanted = db
        .insert(DeadLetter::outbox().stream(of_running))
        .await
        .to_string();

    let replay = |config: &str, id: &str| {
        run(
            &db,
            config,
            &[
                "replay",
                id,
                "--allow-lossy",
                "--allow-out-of-order",
                "--yes",
                "--reason",
                "fixed",
            ],
        )
    };

    let contents = || {
        db.scalar::<String>(
            "SELECT string_agg(t::text, '' ORDER BY id) \
             FROM (TABLE wh_per_import UNION ALL TABLE wh_per_saga_item) AS t",
        )
    };
    let before = contents().await;
    let extended = "[saga.BulkImport]\nsla = '1h'\nno_progress = '30s'";
    assert_eq!(
        rows(replay(extended, &late).expect_status(6))[0]["code"],
        "saga-closed"
    );

    let stuck = rows(run(&db, extended, &["saga", "stuck"]));
    assert_eq!(stuck.len(), 1);
    assert_eq!(stuck[0]["tests"], json!(["age", "progress"]));
    assert!(
        !replay(extended, &wanted)
            .expect_status(0)
            .stdout
            .contains("Its saga")
    );

    let refusal = replay("", &late).expect_status(6);
    refusal.assert_stderr_contains("dlq hold");
    let refusal = refusal.stdout;
    assert!(
        refusal.contains("saga-closed") && refusal.contains(&ended.to_string()),
        "{refusal}"
    );
    assert_eq!(contents().await, before);

    let event = db.insert(Row::stored_event(of_ended, 1)).await;
    db.insert(Row::deduplication(event, 1)).await;
    let redelivery = run(
        &db,
        "",
        &["replay", &event.to_string(), "--redeliver", "--dry-run"],
    );
    assert_eq!(rows(redelivery)[0]["code"], "saga-closed");
}

/// Inserts a saga of three items that last changed an hour ago. `fields` are added to its document.
async fn insert_variant(db: &TestDatabase, fields: Value) -> Uuid {
    let mut data = json!({
        "SagaName": "BulkImport",
        "Status": 1,
        "TotalItems": 3,
        "CompletionEventDispatched": false,
    });
    let added = fields.as_object().unwrap().clone();
    data.as_object_mut().unwrap().extend(added);
    insert_document(db, "wh_per_import", data, "1h").await
}

fn show(db: &TestDatabase, saga: Uuid) -> Value {
    rows(run(db, "", &["saga", "show", &saga.to_string()]).expect_status(0)).remove(0)
}

#[suite::test(full)]
async fn a_saga_has_ended_once_it_is_rolled_back_or_its_completion_is_dispatched() {
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;

    for (fields, claims, state) in [
        (json!({"Outcome": 2}), &[][..], "RolledBack"),
        (
            json!({"Status": 6, "Outcome": "Rollback"}),
            &["abandoned"],
            "RolledBack",
        ),
        (
            json!({"SagaName": ""}),
            &["abandoned", "outcome"],
            "RolledBack",
        ),
        (
            json!({"CompletionEventDispatched": true}),
            &[],
            "CompletionDispatched",
        ),
        (json!({}), &["outcome"], "OutcomeSignalled"),
        (json!({}), &["completed"], "CompletionDispatched"),
    ] {
        let saga = insert_variant(&db, fields).await;
        for kind in claims {
            claim(&db, kind, saga).await;
        }
        let letter = db.insert(DeadLetter::outbox().stream(saga)).await;

        let shown = show(&db, saga);
        assert_eq!(shown["state"], state);
        assert!(!shown.to_string().contains("whizbang replay"), "{shown}");

        let replay = [
            "replay",
            &letter.to_string(),
            "--allow-lossy",
            "--allow-out-of-order",
        ];
        let preview = run(&db, "", &[&replay[..], &["--dry-run"]].concat());
        preview.assert_stdout_contains("Its saga (");
    }

    assert_eq!(rows(run(&db, "", &["saga", "stuck"])), Vec::<Value>::new());
    let unknown_outcome = run(&db, "", &["saga", "list", "--standing", "ended"]);
    assert_eq!(rows(unknown_outcome).len(), 3);
}

#[suite::test]
async fn each_kind_of_stuck_saga_gets_advice_that_can_be_followed() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;

    let abandoned = insert_variant(&db, json!({"Status": 6})).await;
    claim(&db, "abandoned", abandoned).await;
    let re_driven = insert_variant(&db, json!({"Status": 6})).await;
    insert_tick(&db, re_driven).await;
    let unnamed = insert_variant(&db, json!({"SagaName": ""})).await;
    claim(&db, "abandoned", unnamed).await;

    let without_total = insert_variant(&db, json!({"Status": 0, "TotalItems": 0})).await;
    let hooks = json!([{"HookName": "warm-cache", "Status": 3, "ErrorMessage": "no cache"}]);
    let with_hook = insert_variant(&db, json!({"Status": 0, "Hooks": hooks})).await;
    let items = json!([
        {"ItemIdentifier": "a", "State": 2},
        {"ItemIdentifier": "b", "State": 3, "ErrorMessage": "no currency"},
        {"ItemIdentifier": "c", "Status": 1},
    ]);
    let embedded = insert_variant(&db, json!({"PriceLists": items})).await;

    for saga in [
        abandoned,
        re_driven,
        unnamed,
        without_total,
        with_hook,
        embedded,
    ] {
        let show = Whizbang::new(&db).args(["saga", "show", &saga.to_string()]);
        screens.add(&show.run().expect_status(0));
    }

    let listed = rows(run(&db, "", &["saga", "list"]));
    let listed = listed.iter().find(|row| row["saga_id"] == json!(embedded));
    assert_eq!(
        listed.unwrap()["progress"],
        "1 of 3 done, 1 failed, 1 running"
    );
}

#[suite::test]
async fn a_large_saga_is_not_stuck_before_its_first_tick() {
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;
    let saga = insert_variant(&db, json!({"TotalItems": 100_000})).await;
    let tick = Row::outbox().stream(saga).message_type(TICK).at("-1h");
    db.insert(tick.scheduled_in("107m")).await;

    let stuck_count = |config| rows(run(&db, config, &["saga", "stuck"])).len();
    assert_eq!(stuck_count(""), 0);
    assert_eq!(stuck_count("[saga.BulkImport]\nno_progress = '15m'"), 1);

    let shown = Whizbang::new(&db).args(["saga", "show", &saga.to_string()]);
    shown.run().assert_stdout_contains("Next tick");

    db.execute("UPDATE wh_outbox SET scheduled_for = now() - interval '1m'")
        .await;
    assert_eq!(stuck_count(""), 1, "the tick is overdue");
}

#[suite::test]
async fn the_registry_names_further_tables_and_a_configured_query_wins() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.execute(
        r#"CREATE TABLE "It's a saga" (id uuid PRIMARY KEY, data jsonb NOT NULL,
             created_at timestamptz, updated_at timestamptz);
           INSERT INTO wh_perspective_registry
             (clr_type_name, table_name, schema_json, schema_hash, service_name)
           VALUES ('Shop.Import', 'It''s a saga', '{}', '', 'Shop')"#,
    )
    .await;

    for name in ["Bob's import", "BulkImport"] {
        insert_document(
            &db,
            r#""It's a saga""#,
            json!({"SagaName": name, "Status": 1, "TotalItems": 0}),
            "1m",
        )
        .await;
    }

    let listed = rows(
        run(
            &db,
            "[saga.BulkImport]\nquery = 'SELECT 7 AS saga_id'",
            &["saga", "list"],
        )
        .expect_status(0),
    );

    let listed: Vec<Value> = listed
        .iter()
        .map(|row| json!([row["saga"], row["progress"]]))
        .collect();
    assert_eq!(
        listed,
        [
            json!(["Bob's import", "0 done, total not known yet"]),
            json!(["BulkImport", null])
        ]
    );

    Whizbang::new(&db)
        .env("WHIZBANG_LIBRARY_SAGAS", "0")
        .args(["saga", "list"])
        .run()
        .expect_status(78);
}

#[suite::test]
async fn unreadable_or_locked_read_models_break_nothing() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    let (role, url) = db.create_role().await;
    let grant = || {
        db.psql(
            &Whizbang::new(&db)
                .by_owner()
                .args(["migrate", "grants", "--role", &role])
                .run()
                .stdout,
        )
        .expect_status(0)
    };
    grant();
    create_tables(&db).await;

    let ended = insert_saga(&db, json!(2), "1h").await;
    insert_saga(&db, json!(6), "1h").await;
    let letter = db
        .insert(DeadLetter::outbox().stream(ended))
        .await
        .to_string();

    let as_role = |args: &[&str]| {
        Whizbang::without_database()
            .env("WHIZBANG_DATABASE_URL", &url)
            .args(args)
            .run()
    };
    let overview = as_role(&["overview"]).expect_status(0);
    overview.assert_stdout_contains("library-sagas");
    as_role(&["check"]).assert_stdout_contains("library-sagas UNKNOWN");

    as_role(&["check", "library-sagas"]).expect_status(3);
    let replay = [
        "replay",
        &letter,
        "--allow-lossy",
        "--allow-out-of-order",
        "--dry-run",
        "--lock-timeout",
        "50ms",
    ];
    assert!(!as_role(&replay).expect_status(0).stderr.contains("saga"));

    grant();
    assert!(
        as_role(&["overview"])
            .stdout
            .contains("1 library saga is stuck")
    );

    let mut rebuild = db.connect().await;
    sqlx::raw_sql("BEGIN; LOCK TABLE orders_svc.wh_per_order")
        .execute(&mut rebuild)
        .await
        .unwrap();

    let output = as_role(&replay).expect_status(0);
    assert!(
        format!("{}{}", output.stdout, output.stderr).contains("may belong to a saga"),
        "{output:?}"
    );
}

#[suite::test]
async fn a_saga_whose_claim_may_be_pruned_is_probably_complete_once_its_items_have_ended() {
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;
    let mut sagas = Vec::new();
    for (last_item_state, age) in [(3, "2 days"), (1, "2 days"), (3, "2 hours")] {
        let saga = insert_saga(&db, json!(1), "8 days").await;
        for state in [2, 2, 2, last_item_state] {
            insert_item(&db, saga, json!(state), age).await;
        }
        sagas.push(saga.to_string());
    }

    let stuck = rows(run(&db, "", &["saga", "stuck"]).expect_status(0));
    let mut stuck = Vec::from_iter(stuck.iter().map(|saga| saga["saga_id"].as_str().unwrap()));
    stuck.sort_unstable();
    assert_eq!(stuck, sagas[1..]);

    let ended = rows(run(&db, "", &["saga", "show", &sagas[0]]).expect_status(0));
    assert_eq!(ended[0]["state"], "ProbablyComplete");
}

#[suite::test(era(V0_8901))]
async fn a_stalled_saga_is_stuck_and_a_closed_run_never_is(db: TestDatabase) {
    create_tables(&db).await;
    let cases: [(i32, &[&str], &str, &str); 7] = [
        (8, &["abandoned"], "Stalled", "running"),
        (1, &["abandoned"], "Stalled", "running"),
        // This one stalled before an upgrade, when that was called abandoned.
        (6, &["abandoned"], "Stalled", "running"),
        (6, &["abandoned", "closed"], "AbandonedAtDeadline", "failed"),
        (7, &["closed"], "Canceled", "failed"),
        (1, &["closed"], "Closed", "ended"),
        (8, &["abandoned", "closed"], "Closed", "ended"),
    ];

    for (status, claims, state, standing) in cases {
        let saga = insert_variant(&db, json!({"Status": status})).await;
        for kind in claims {
            claim(&db, kind, saga).await;
        }

        let shown = show(&db, saga);
        assert_eq!(shown["state"], state, "{status} {claims:?}");
        assert_eq!(shown["standing"], standing, "{status} {claims:?}");
        let has_advice = shown.to_string().contains("ReDriveStalledSagaAsync");
        assert_eq!(has_advice, state == "Stalled", "{shown}");
    }
    assert_eq!(rows(run(&db, "", &["saga", "stuck"])).len(), 3);
}
