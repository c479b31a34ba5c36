//! Dual control: the database refuses a change that needs two people, whichever client sends it.

use serde_json::Value;

use crate::migrate::{migrate, psql};
use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::screens::Screens;

on_every_era!(a_reservation_starts_only_after_approval);

/// A person who may both make and approve changes.
struct Operator {
    role: String,
    url: String,
}

/// A database in which holding more than two dead letters needs approval.
struct GuardedDatabase {
    db: TestDatabase,
    maria: Operator,
    omar: Operator,
}

impl GuardedDatabase {
    async fn new(letters: usize) -> Self {
        Self::with_database(TestDatabase::new(Era::C).await, letters).await
    }

    async fn with_database(db: TestDatabase, letters: usize) -> Self {
        db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('hold', 2)")
            .await;
        for _ in 0..letters {
            db.insert(DeadLetter::outbox().message_type("Dual.Placed"))
                .await;
        }

        let mut people = Vec::new();
        for _ in 0..2 {
            let (role, url) = db.create_role().await;
            for more in [&[][..], &["--approver"]] {
                let grants =
                    migrate(&db, &[&["grants", "--role", &role], more].concat()).expect_status(0);
                psql(&db, &grants.stdout).expect_status(0);
            }
            people.push(Operator { role, url });
        }

        let omar = people.remove(1);
        let maria = people.remove(0);
        Self { db, maria, omar }
    }

    fn run(&self, operator: &Operator, args: &[&str]) -> Output {
        Whizbang::new(&self.db)
            .env("WHIZBANG_DATABASE_URL", &operator.url)
            .args(args.iter().copied())
            .args(["--reason", "known cause", "-o", "json"])
            .run()
    }

    /// Has Maria hold all dead letters. Returns the id of the operation, which awaits approval.
    fn hold(&self) -> String {
        let held = self
            .run(&self.maria, &["dlq", "hold", "--type", "Dual.*", "--yes"])
            .expect_status(5);
        let id = held.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        assert!(
            held.stderr
                .contains(&format!("whizbang operation approve {id}")),
            "{}",
            held.stderr
        );

        id
    }

    /// Has Omar approve an operation.
    fn approve(&self, id: &str) -> Output {
        self.run(&self.omar, &["operation", "approve", id, "--yes"])
    }

    fn apply(&self, id: &str) -> Output {
        self.run(&self.maria, &["operation", "apply", id, "--yes"])
    }

    /// Runs a statement directly as this person. An error is its SQLSTATE.
    async fn sql(&self, operator: &Operator, sql: &str) -> Result<(), String> {
        let mut connection = <sqlx::PgConnection as sqlx::Connection>::connect(&operator.url)
            .await
            .unwrap();
        let result = sqlx::raw_sql(sqlx::AssertSqlSafe(sql))
            .execute(&mut connection)
            .await;

        result.map(drop).map_err(|error| {
            error
                .as_database_error()
                .and_then(|error| error.code())
                .unwrap_or_default()
                .into_owned()
        })
    }

    async fn held(&self) -> i64 {
        self.db
            .scalar("SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2")
            .await
    }

    async fn state(&self, id: &str) -> String {
        let state = "SELECT state FROM whizbang_operator.operations WHERE operation_id";
        self.db.scalar(&format!("{state} = '{id}'")).await
    }

    fn verify_audit(&self) {
        Whizbang::new(&self.db)
            .args(["audit", "verify"])
            .run()
            .expect_status(0);
    }
}

#[tokio::test]
async fn a_guarded_change_waits_for_a_second_persons_approval() {
    let guarded = GuardedDatabase::new(3).await;

    let id = guarded.hold();
    assert_eq!(
        (guarded.held().await, guarded.state(&id).await.as_str()),
        (0, "awaiting-approval")
    );

    // The approver can see the items.
    let items = || {
        let shown = Whizbang::new(&guarded.db)
            .env("WHIZBANG_DATABASE_URL", &guarded.omar.url)
            .args(["audit", "show", &id, "-o", "json"]);
        let items = shown.run().expect_status(0).json()["data"][0]["items"].clone();
        let item = |item: &Value| (item["dead_letter_id"].clone(), item["result"].clone());

        items
            .as_array()
            .unwrap()
            .iter()
            .map(item)
            .collect::<Vec<_>>()
    };
    let planned = items();
    assert_eq!(planned.len(), 3);
    assert!(
        planned
            .iter()
            .all(|(letter, result)| letter.is_string() && result == "pending"),
        "{planned:?}"
    );

    guarded.apply(&id).expect_status(5);
    guarded.approve(&id).expect_status(0);
    assert_eq!(guarded.held().await, 0);

    let done = guarded.apply(&id).expect_status(0).json();
    assert_eq!(
        (&done["summary"]["done"], guarded.held().await),
        (&Value::from(3), 3)
    );
    assert!(
        items()
            .iter()
            .zip(&planned)
            .all(|(now, then)| now.0 == then.0 && now.1 == "done")
    );

    // The operation cannot be applied twice.
    guarded.apply(&id).expect_status(6);
    guarded.approve(&id).expect_status(6);
    guarded.verify_audit();
}

#[tokio::test]
async fn a_small_change_needs_no_approval() {
    let guarded = GuardedDatabase::new(2).await;

    guarded
        .run(
            &guarded.maria,
            &["dlq", "hold", "--type", "Dual.*", "--yes"],
        )
        .expect_status(0);

    assert_eq!(guarded.held().await, 2);
}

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

        let words = [
            "replay",
            "--reserve",
            "--yes",
            "--allow-out-of-order",
            "--allow-lossy",
        ];

        let waiting = guarded
            .run(&guarded.maria, &[&words[..], &selection].concat())
            .expect_status(5);
        let id = waiting.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        assert_eq!(guarded.held().await, 0);

        guarded.approve(&id).expect_status(0);

        let done = guarded.apply(&id).expect_status(0);
        screens.add_stderr(&done);
        assert_eq!(done.json()["summary"]["done"], 3);
    }

    guarded.verify_audit();
}

#[tokio::test]
async fn nobody_approves_what_they_planned_not_even_through_psql() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();
    let refused = guarded
        .run(&guarded.maria, &["operation", "approve", &id, "--yes"])
        .expect_status(9);
    screens.add(&refused);

    let decide = format!(
        "SELECT whizbang_operator.decide_operation(operation_id, plan_digest, 'approved',
           '{{\"reason\": \"r\"}}')
         FROM whizbang_operator.operations WHERE operation_id = '{id}'"
    );
    assert_eq!(
        guarded.sql(&guarded.maria, &decide).await,
        Err("WB003".to_owned())
    );

    // Nor as a member of the other one's role.
    guarded
        .db
        .execute(&format!(
            "GRANT {} TO {}",
            guarded.omar.role, guarded.maria.role
        ))
        .await;

    let as_omar = format!("SET ROLE {}; {decide}", guarded.omar.role);
    assert_eq!(
        guarded.sql(&guarded.maria, &as_omar).await,
        Err("WB003".to_owned())
    );

    guarded
        .db
        .execute(&format!(
            "REVOKE {} FROM {}",
            guarded.omar.role, guarded.maria.role
        ))
        .await;

    assert_eq!(
        guarded
            .sql(&guarded.maria, &format!("SET ROLE {}", guarded.omar.role))
            .await,
        Err("42501".to_owned())
    );
    assert_eq!(guarded.sql(&guarded.omar, &decide).await, Ok(()));
}

/// Statements that try to get around the approval of the operation `id`, and that the database
/// refuses for lack of that approval.
fn unapproved_changes(id: &str) -> Vec<String> {
    let update = |set: &str| {
        format!("UPDATE whizbang_operator.operations SET {set} WHERE operation_id = '{id}'")
    };

    vec![
        update("state = 'planned'"),
        update("state = 'running', done = 3, pending = 0"),
        update("done = 3, pending = 0"),
        // Without a plan.
        format!(
            "{}; UPDATE whizbang_operator.operations SET state = 'settled', settled_at = \
             now(), matched = 3, done = 3 WHERE action = 'hold' AND state = 'running'",
            begin_operation_sql("era", "'C'")
        ),
    ]
}

/// Like [`unapproved_changes`], for statements that no operator may run at all.
fn forbidden_changes(id: &str, other_role: &str) -> Vec<String> {
    let update = |table: &str, set: &str| {
        format!("UPDATE whizbang_operator.{table} SET {set} WHERE operation_id = '{id}'")
    };

    vec![
        update("operations", "matched = 1, pending = 1"),
        update("operations", "database_role = 'x'"),
        update("operations", "action = 'note'"),
        update("operations", "parameters = '{}'"),
        update("operations", "plan_digest = NULL"),
        update("members", "id = gen_random_uuid()"),
        format!(
            "INSERT INTO whizbang_operator.members (operation_id, ordinal, id) \
             VALUES ('{id}', 9, gen_random_uuid())"
        ),
        format!(
            "INSERT INTO whizbang_operator.items (operation_id, ordinal, named, result) \
             VALUES ('{id}', 9, 'x', 'done')"
        ),
        update(
            "approvals",
            "decision = 'approved', plan_digest = 'x', database_role = 'x', reason = 'x', \
             decided_at = now(), expires_at = 'infinity'",
        ),
        format!("DELETE FROM whizbang_operator.approvals WHERE operation_id = '{id}'"),
        "UPDATE whizbang_operator.policy SET over_items = 9".to_owned(),
        "DELETE FROM whizbang_operator.policy".to_owned(),
        "TRUNCATE whizbang_operator.policy".to_owned(),
        // As another person, or as one that is planned already.
        begin_operation_sql("database_role", &format!("'{other_role}'")),
        begin_operation_sql("state", "'planned'"),
        begin_operation_sql("plan_digest", "'x'"),
    ]
}

#[tokio::test]
async fn no_operator_grant_bypasses_approval() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();
    let grant = format!(
        "GRANT ALL ON ALL TABLES IN SCHEMA whizbang_operator TO {}",
        guarded.maria.role
    );
    guarded.db.execute(&grant).await;

    for (statements, code) in [
        (unapproved_changes(&id), "WB001"),
        (forbidden_changes(&id, &guarded.omar.role), "42501"),
    ] {
        for sql in statements {
            let result = guarded.sql(&guarded.maria, &sql).await;
            assert_eq!(result, Err(code.to_owned()), "{sql}");
        }
    }

    assert_eq!(guarded.state(&id).await, "awaiting-approval");

    guarded.apply(&id).expect_status(5);
    assert_eq!(guarded.held().await, 0);
}

/// SQL that begins an operation as an operator may, except for one column.
fn begin_operation_sql(column: &str, value: &str) -> String {
    let era = if column == "era" { "" } else { "era, " };
    let letter = if column == "era" { "" } else { "'C', " };
    format!(
        "INSERT INTO whizbang_operator.operations (operation_id, action, service, actor, os_user,
           host, reason, tool_version, {era}{column})
         VALUES (gen_random_uuid(), 'hold', 's', 'a', 'o', 'h', 'r', '0', {letter}{value})"
    )
}

#[tokio::test]
async fn an_approval_expires_and_can_be_given_again() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    guarded.approve(&id).expect_status(0);
    guarded.approve(&id).expect_status(6);
    guarded
        .db
        .execute("UPDATE whizbang_operator.approvals SET expires_at = now() - interval '1 second'")
        .await;
    guarded.apply(&id).expect_status(5);

    // Nor through psql, which sees the state from before.
    let done = format!(
        "UPDATE whizbang_operator.operations SET done = 3, pending = 0 WHERE operation_id = '{id}'"
    );
    assert_eq!(
        guarded.sql(&guarded.maria, &done).await,
        Err("WB001".to_owned())
    );

    guarded.approve(&id).expect_status(0);
    guarded.apply(&id).expect_status(0);
    assert_eq!(guarded.held().await, 3);

    guarded.verify_audit();
}

#[tokio::test]
async fn an_approval_covers_only_the_reviewed_plan() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    let decide = format!(
        "SELECT whizbang_operator.decide_operation('{id}', 'another', 'approved', \
         '{{\"reason\": \"r\"}}')"
    );
    assert_eq!(
        guarded.sql(&guarded.omar, &decide).await,
        Err("WB002".to_owned())
    );

    guarded.approve(&id).expect_status(0);

    // Even with every trigger bypassed, the approval is for a different plan.
    guarded
        .db
        .execute(
            "SET session_replication_role = replica; \
             UPDATE whizbang_operator.operations SET plan_digest = 'x' \
             WHERE plan_digest IS NOT NULL",
        )
        .await;

    guarded.apply(&id).expect_status(5);
    assert_eq!(guarded.held().await, 0);
}

#[tokio::test]
async fn rejection_ends_an_operation() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    guarded
        .run(&guarded.omar, &["operation", "reject", &id])
        .expect_status(0);
    assert_eq!(guarded.state(&id).await, "cancelled");

    guarded.apply(&id).expect_status(6);
    guarded.approve(&id).expect_status(6);

    let skipped: i64 = guarded
        .db
        .scalar("SELECT count(*) FROM whizbang_operator.items WHERE code = 'rejected'")
        .await;
    assert_eq!((skipped, guarded.held().await), (3, 0));

    guarded.verify_audit();
}

#[tokio::test]
async fn an_approval_can_be_withdrawn_while_something_is_left_to_do() {
    let guarded = GuardedDatabase::new(3).await;
    for more in ["", "expires_at = now() - interval '1 second'"] {
        let id = guarded.hold();
        guarded.approve(&id).expect_status(0);

        if !more.is_empty() {
            guarded
                .db
                .execute(&format!("UPDATE whizbang_operator.approvals SET {more}"))
                .await;
        }

        let own = guarded
            .run(&guarded.maria, &["operation", "reject", &id])
            .expect_status(9);
        let cancel = format!("`whizbang operation cancel {id}");
        assert!(own.stderr.contains(&cancel), "{}", own.stderr);

        guarded
            .run(&guarded.omar, &["operation", "reject", &id])
            .expect_status(0);
        assert_eq!(guarded.state(&id).await, "cancelled");

        guarded.apply(&id).expect_status(6);
    }

    // An effect outside of the database cannot be called back.
    let id = guarded.hold();
    guarded.approve(&id).expect_status(0);
    guarded
        .db
        .execute("UPDATE whizbang_operator.approvals SET used_at = now()")
        .await;
    guarded
        .run(&guarded.omar, &["operation", "reject", &id])
        .expect_status(6);
    assert_eq!(guarded.held().await, 0);

    guarded.verify_audit();
}

#[tokio::test]
async fn the_planner_may_cancel_a_waiting_operation() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    guarded
        .run(&guarded.maria, &["operation", "cancel", &id])
        .expect_status(0);
    assert_eq!(guarded.state(&id).await, "cancelled");
    guarded.verify_audit();
}

#[tokio::test]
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
            guarded.held().await
        ),
        ("awaiting-approval".into(), 0)
    );

    guarded.approve(&id).expect_status(0);
    guarded.apply(&id).expect_status(0);
    assert_eq!(guarded.held().await, 3);

    guarded.verify_audit();
}

#[tokio::test]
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
    let edit = |more: &[&str]| {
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
            .args(more.iter().copied())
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

#[tokio::test]
async fn a_skipped_approval_is_recorded_permanently() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    let broken = || async {
        guarded
            .db
            .scalar::<i64>(
                "SELECT count(*) FROM whizbang_operator.operations \
                 WHERE glass_broken_at IS NOT NULL",
            )
            .await
    };

    guarded
        .run(
            &guarded.maria,
            &["operation", "apply", &id, "--yes", "--break-glass"],
        )
        .expect_status(0);

    assert_eq!((guarded.held().await, broken().await), (3, 1));

    for action in ["unhold", "hold"] {
        guarded
            .db
            .execute(&format!(
                "INSERT INTO whizbang_operator.policy (action, over_items) \
                 VALUES ('{action}', 1) ON CONFLICT DO NOTHING"
            ))
            .await;

        guarded
            .run(
                &guarded.maria,
                &["dlq", action, "--type", "Dual.*", "--yes", "--break-glass"],
            )
            .expect_status(0);
    }

    assert_eq!((guarded.held().await, broken().await), (3, 3));

    let unbreak = "UPDATE whizbang_operator.operations SET glass_broken_at = NULL";
    assert_eq!(
        guarded.sql(&guarded.maria, unbreak).await,
        Err("42501".to_owned())
    );

    guarded.verify_audit();

    // No glass is broken when no approval is needed.
    let letter: String = guarded
        .db
        .scalar("SELECT dead_letter_id::text FROM wh_dead_letters LIMIT 1")
        .await;
    guarded.run(
        &guarded.maria,
        &[
            "dlq",
            "note",
            &letter,
            "--yes",
            "--break-glass",
            "--text",
            "x",
        ],
    );
    assert_eq!(broken().await, 3);
}

#[tokio::test]
async fn check_warns_of_pending_approvals_and_for_a_day_after_broken_glass() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let check = |status| {
        Whizbang::new(&guarded.db)
            .args(["check", "pending-approvals"])
            .run()
            .expect_status(status)
    };
    let mut first_line = |output: Output| {
        let line = output.stdout.lines().next().unwrap();
        screens.add_part(&output, "first line", line);
        line.to_owned()
    };
    first_line(check(0));

    let id = guarded.hold();
    let waiting = first_line(check(1));
    assert!(
        waiting.contains(&format!(": whizbang operation show {id}")),
        "{waiting}"
    );

    guarded
        .run(
            &guarded.maria,
            &["operation", "apply", &id, "--yes", "--break-glass"],
        )
        .expect_status(0);

    let broken = first_line(check(1));
    assert!(
        broken.contains(&format!("whizbang audit show {id}")),
        "{broken}"
    );

    guarded
        .db
        .execute(
            "SET session_replication_role = replica; \
             UPDATE whizbang_operator.operations \
             SET glass_broken_at = glass_broken_at - interval '1 day'",
        )
        .await;

    check(0);
}

/// The rules of the policy, as lines of CSV.
fn policy_rules(db: &TestDatabase) -> Vec<String> {
    let shown = Whizbang::new(db)
        .args(["policy", "show", "-o", "csv"])
        .run()
        .expect_status(0);
    shown.stdout.lines().skip(1).map(str::to_owned).collect()
}

#[tokio::test]
async fn only_the_owner_sets_the_policy() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(2).await;

    let defaults = [
        "give-up,any,1000",
        "hold,any,2",
        "look,production,0",
        "purge,any,1000",
        "replay,any,1000",
        "any,production,10000",
    ];
    assert_eq!(policy_rules(&guarded.db), defaults);

    let grant = format!(
        "GRANT ALL ON whizbang_operator.policy TO {}",
        guarded.maria.role
    );

    for sql in ["", &grant] {
        guarded.db.execute(sql).await;
        let refused = guarded
            .run(
                &guarded.maria,
                &["policy", "set", "hold", "--never", "--yes"],
            )
            .expect_status(9);
        screens.add(&refused);
        assert!(
            !refused.stderr.contains("migrate grants"),
            "no grant helps: {}",
            refused.stderr
        );
    }

    let set = |args: &[&str]| {
        let fixed = ["--yes", "--reason", "agreed"];
        Whizbang::new(&guarded.db)
            .by_owner()
            .args(["policy", "set"])
            .args(args.iter().copied())
            .args(fixed)
            .run()
    };
    set(&["hold", "--never", "--dry-run"]).expect_status(0);
    assert_eq!(policy_rules(&guarded.db), defaults);

    set(&["hold", "--never"]).expect_status(0);
    set(&["hold", "--over", "1", "--environment", "PROD"]).expect_status(0);
    assert!(policy_rules(&guarded.db).contains(&"hold,production,1".to_owned()));

    set(&["edit", "--over", "1"]).expect_status(2);

    // The environment is that of the profile.
    let hold = |environment: &str| {
        let config = format!(
            "default_profile = 'p'\n[profile.p]\nurl = '{}'\nenvironment = '{environment}'",
            guarded.maria.url
        );
        let args = ["dlq", "hold", "--type", "Dual.*", "--yes", "--reason", "r"];

        Whizbang::new(&guarded.db)
            .without_env("WHIZBANG_DATABASE_URL")
            .config(&config)
            .args(args)
            .run()
    };
    hold("live").expect_status(5);
    hold("staging").expect_status(0);

    guarded.verify_audit();
}

#[tokio::test]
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

#[tokio::test]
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
    let state = "SELECT string_agg(state, ',' ORDER BY key) FROM whizbang_operator.findings";
    assert_eq!(guarded.db.scalar::<String>(state).await, "resolved,open");

    // Nor with the record of another operation that needed nobody.
    let forged = format!(
        "UPDATE whizbang_operator.findings
           SET state = 'resolved', resolved_digest = digest, evidence = 'x',
            operation_id = (SELECT operation_id FROM whizbang_operator.operations
              WHERE state = 'settled' LIMIT 1)
         WHERE finding_id = '{}'",
        ids[1]
    );
    assert_eq!(
        guarded.sql(&guarded.maria, &forged).await,
        Err("WB001".to_owned())
    );

    guarded.approve(&operation).expect_status(0);

    guarded.apply(&operation).expect_status(0);
    assert_eq!(
        guarded.db.scalar::<String>(state).await,
        "resolved,resolved"
    );

    guarded.verify_audit();
}

#[tokio::test]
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
            .args(args.iter().copied())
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

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("letters");
    for name in ["-", file.to_str().unwrap()] {
        std::fs::write(&file, &lines).unwrap();
        let waiting = run(&lines, &["dlq", "import", name]).expect_status(5);
        let id = waiting.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        let apply = ["operation", "apply", &id];
        assert!(
            waiting
                .stderr
                .contains(&format!("`whizbang operation apply {id}")),
            "{}",
            waiting.stderr
        );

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
