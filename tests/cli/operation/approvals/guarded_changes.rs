//! Which changes wait for approval, and how they continue after it.

use super::GuardedDatabase;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

#[suite::test]
async fn a_small_change_needs_no_approval() {
    let guarded = GuardedDatabase::new(2).await;

    guarded
        .run(
            &guarded.maria,
            &["dlq", "hold", "--type", "Dual.*", "--yes"],
        )
        .expect_status(0);

    assert_eq!(guarded.count_held().await, 2);
}

#[suite::test(any_era)]
async fn a_reservation_starts_only_after_approval(db: TestDatabase) {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::with_database(db, 3).await;
    let policy = [
        "policy", "set", "replay", "--over", "2", "--reason", "r", "--yes",
    ];
    Whizbang::new(&guarded.db)
        .by_owner()
        .args(policy)
        .run()
        .expect_status(0);

    for by_id in [false, true] {
        let mut ids = Vec::new();
        if by_id {
            for _ in 0..3 {
                ids.push(guarded.db.insert(DeadLetter::outbox()).await.to_string());
            }
        }

        let selection: Vec<&str> = if by_id {
            ids.iter().map(String::as_str).collect()
        } else {
            vec!["--type", "Dual.*"]
        };

        let args = [
            "replay",
            "--reserve",
            "--yes",
            "--allow-out-of-order",
            "--allow-lossy",
        ];

        let waiting = guarded
            .run(&guarded.maria, &[&args[..], &selection].concat())
            .expect_status(5);
        let id = waiting.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        assert_eq!(guarded.count_held().await, 0);

        guarded.approve(&id).expect_status(0);

        let done = guarded.apply(&id).expect_status(0);
        screens.add_stderr(&done);
        assert_eq!(done.json()["summary"]["done"], 3);
    }

    guarded.verify_audit();
}

#[suite::test]
async fn a_rejection_says_which_reservations_it_leaves() {
    let guarded = GuardedDatabase::new(3).await;
    let policy = "UPDATE whizbang_operator.policy SET over_items = 2 WHERE action = 'replay'";
    guarded.db.execute(policy).await;

    let replay = "replay --all --reserve --canary 1 --canary-wait 1s --allow-out-of-order \
                  --allow-lossy --yes";
    let replay: Vec<&str> = replay.split(' ').collect();
    let waiting = guarded.run(&guarded.maria, &replay).expect_status(5).json();
    let id = waiting["summary"]["operation_id"].as_str().unwrap();
    guarded.approve(id).expect_status(0);

    // No service processes the canary.
    guarded.apply(id).expect_status(3);

    let reject = ["operation", "reject", id];
    let rejected = guarded.run(&guarded.omar, &reject).expect_status(0);
    rejected.assert_stderr_contains("2 reserved dead letters stay on hold");
}

#[suite::test]
async fn a_change_by_ids_also_waits_for_approval_if_the_policy_requires_it() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let ids: Vec<String> = sqlx::query_scalar("SELECT dead_letter_id::text FROM wh_dead_letters")
        .fetch_all(&mut guarded.db.connect().await)
        .await
        .unwrap();
    let args: Vec<&str> = ["dlq", "hold"]
        .into_iter()
        .chain(ids.iter().map(String::as_str))
        .collect();

    let preview = guarded
        .run(&guarded.maria, &[&args[..], &["--dry-run"]].concat())
        .expect_status(0);
    screens.add_stderr(&preview);
    assert_eq!(preview.json()["summary"]["pending"], 3);

    let waiting = guarded
        .run(&guarded.maria, &[&args[..], &["--yes"]].concat())
        .expect_status(5);
    let id = waiting.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(
        (
            waiting.json()["data"][0]["code"].clone(),
            guarded.count_held().await
        ),
        ("awaiting-approval".into(), 0)
    );

    guarded.approve(&id).expect_status(0);
    guarded.apply(&id).expect_status(0);
    assert_eq!(guarded.count_held().await, 3);

    guarded.verify_audit();
}

#[suite::test]
async fn a_change_that_cannot_wait_for_approval_is_refused_with_advice() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(1).await;
    guarded
        .db
        .execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)")
        .await;

    let letter: String = guarded
        .db
        .scalar("SELECT dead_letter_id::text FROM wh_dead_letters")
        .await;
    let edit = |extra_args: &[&str]| {
        Whizbang::new(&guarded.db)
            .env("WHIZBANG_DATABASE_URL", &guarded.maria.url)
            .args([
                "dlq",
                "edit",
                &letter,
                "--body",
                "-",
                "--yes",
                "--reason",
                "a wrong sku",
            ])
            .args(["--allow-lossy", "--allow-out-of-order"])
            .args(extra_args)
            .stdin("{\"sku\": 7}")
            .run()
    };
    let refused = edit(&[]).expect_status(5);
    screens.add(&refused);

    for advice in ["whizbang policy show", "--break-glass"] {
        assert!(
            refused.stderr.contains(advice),
            "no '{advice}' in {}",
            refused.stderr
        );
    }

    assert_eq!(
        guarded
            .db
            .scalar::<i64>("SELECT count(*) FROM wh_outbox")
            .await,
        0
    );

    edit(&["--break-glass"]).expect_status(0);
    assert_eq!(
        guarded
            .db
            .scalar::<i64>("SELECT count(*) FROM wh_outbox")
            .await,
        1
    );
}

#[suite::test]
async fn any_amount_but_zero_is_money_at_risk() {
    let guarded = GuardedDatabase::new(0).await;

    for (details, at_risk) in [
        (r#"{"amount": "12.50"}"#, true),
        (r#"{"Amount_At_Risk": "-0.01", "currency": "EUR"}"#, true),
        (
            r#"{"amount": "0.00000000000000000000000000000000001"}"#,
            true,
        ),
        (r#"{"amount": "much"}"#, true),
        (r#"{"amount": ""}"#, true),
        (r#"{"amount": 7}"#, true),
        (r#"[{"amount": "0"}, {"amount": "1"}]"#, true),
        ("{}", false),
        (r#"{"amount": null}"#, false),
        (r#"{"amount": "0.00"}"#, false),
        (r#"{"amount": 0}"#, false),
        (r#"{"count": "3"}"#, false),
    ] {
        let verdict = guarded
            .db
            .scalar::<bool>(&format!(
                "SELECT whizbang_operator.money_at_risk('{details}')"
            ))
            .await;
        assert_eq!(verdict, at_risk, "{details}");
    }
}

#[suite::test]
async fn resolving_a_finding_with_money_at_risk_needs_a_second_person() {
    let guarded = GuardedDatabase::new(0).await;
    let ids: Vec<String> = sqlx::query_scalar(
        "INSERT INTO whizbang_operator.findings
            (finding_id, service, invariant, key, severity, repair, details, digest, first_seen_at,
              last_seen_at, checked_at, changed_at)
         SELECT gen_random_uuid(), 'orders_svc', 'i', amount, 'critical', 'human',
           jsonb_build_object('amount', amount), 'd', now(), now(), now(), now()
         FROM unnest(ARRAY['0', '12.50']) AS amount RETURNING finding_id::text",
    )
    .fetch_all(&mut guarded.db.connect().await)
    .await
    .unwrap();

    let resolve = |id: &str| {
        guarded.run(
            &guarded.maria,
            &[
                "finding",
                "resolve",
                id,
                "--evidence",
                "refund 4711",
                "--yes",
            ],
        )
    };
    resolve(&ids[0]).expect_status(0);

    let waiting = resolve(&ids[1]).expect_status(5);
    let operation = waiting.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let state_sql = "SELECT string_agg(state, ',' ORDER BY key) FROM whizbang_operator.findings";
    assert_eq!(
        guarded.db.scalar::<String>(state_sql).await,
        "resolved,open"
    );

    // Citing another operation, which needed no approval, doesn't resolve the finding either.
    let forge_sql = format!(
        "UPDATE whizbang_operator.findings
           SET state = 'resolved', resolved_digest = digest, evidence = 'x',
            operation_id = (SELECT operation_id FROM whizbang_operator.operations
              WHERE state = 'settled' LIMIT 1)
         WHERE finding_id = '{}'",
        ids[1]
    );
    assert_eq!(
        guarded.execute_as(&guarded.maria, &forge_sql).await,
        Err("WB001".to_owned())
    );

    guarded.approve(&operation).expect_status(0);

    guarded.apply(&operation).expect_status(0);
    assert_eq!(
        guarded.db.scalar::<String>(state_sql).await,
        "resolved,resolved"
    );

    guarded.verify_audit();
}

#[suite::test]
async fn an_import_continues_only_from_the_approved_file() {
    let guarded = GuardedDatabase::new(3).await;
    let lines = Whizbang::new(&guarded.db)
        .args(["dlq", "export"])
        .run()
        .expect_status(0)
        .stdout;

    guarded
        .db
        .execute(
            "TRUNCATE wh_dead_letters; INSERT INTO whizbang_operator.policy (action, over_items) \
             VALUES ('import', 2)",
        )
        .await;

    let run = |lines: &str, args: &[&str]| {
        Whizbang::new(&guarded.db)
            .env("WHIZBANG_DATABASE_URL", &guarded.maria.url)
            .args(args)
            .args([
                "--chunk",
                "2",
                "--yes",
                "--reason",
                "moved here",
                "-o",
                "json",
            ])
            .stdin(lines)
            .run()
    };

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("letters");
    for name in ["-", file.to_str().unwrap()] {
        std::fs::write(&file, &lines).unwrap();
        let waiting = run(&lines, &["dlq", "import", name]).expect_status(5);
        let id = waiting.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        let apply = ["operation", "apply", &id];
        waiting.assert_stderr_contains(&format!("`whizbang operation apply {id}"));

        run(&lines, &apply).expect_status(5);
        guarded.approve(&id).expect_status(0);

        let forged = lines.replace("Dual.Placed", "Dual.Forged");
        std::fs::write(&file, &forged).unwrap();
        run(&forged, &apply).expect_status(6);
        std::fs::write(&file, &lines).unwrap();
        assert_eq!(
            run(&lines, &apply).expect_status(0).json()["summary"]["done"],
            3
        );

        guarded.db.execute("TRUNCATE wh_dead_letters").await;
    }
}
