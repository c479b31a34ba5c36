//! `policy show` and `policy set`.

use super::GuardedDatabase;
use crate::saga::repair::{REFUND, create_refunds_table, insert_captured_checkout, job_config};
use crate::saga::{checkout_id, create_tables};
use crate::support::change::{change, make_change};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

/// The rules of the policy, as lines of CSV.
fn policy_rules(db: &TestDatabase) -> Vec<String> {
    let shown = Whizbang::new(db)
        .args(["policy", "show", "-o", "csv"])
        .run()
        .expect_status(0);
    shown.stdout.lines().skip(1).map(str::to_owned).collect()
}

#[suite::test(quick)]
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
            .args(args)
            .args(fixed)
            .run()
    };
    set(&["hold", "--never", "--dry-run"]).expect_status(0);
    assert_eq!(policy_rules(&guarded.db), defaults);

    set(&["hold", "--never"]).expect_status(0);
    set(&["hold", "--over", "1", "--environment", "PROD"]).expect_status(0);
    assert!(policy_rules(&guarded.db).contains(&"hold,production,1".to_owned()));

    set(&["edit", "--over", "1"]).expect_status(2);

    // The environment comes from the profile.
    let run = |keys: &str, line: &str| {
        let url = &guarded.maria.url;
        let config = format!("default_profile = 'p'\n[profile.p]\nurl = '{url}'\n{keys}");
        let program = Whizbang::new(&guarded.db).without_env("WHIZBANG_DATABASE_URL");
        program.config(&config).args(line.split(' ')).run()
    };
    let hold = |keys: &str| run(keys, "dlq hold --type Dual.* --yes --reason r");
    hold("environment = 'live'").expect_status(5);

    guarded.verify_audit();
}

#[suite::test(era(V0_4521))]
async fn the_rule_for_replay_covers_every_way_to_let_dead_letters_run(db: TestDatabase) {
    db.insert(DeadLetter::outbox_since_0_2624()).await;
    make_change(&db, "dlq hold --all");
    let folder = tempfile::tempdir().unwrap();
    let export = folder.path().join("letters.ndjson").display().to_string();
    let line = ["dlq", "export", "--to", &export, "--reason", "r"];
    Whizbang::new(&db).args(line).run().expect_status(0);
    db.execute("UPDATE whizbang_operator.policy SET over_items = 0 WHERE action = 'replay'")
        .await;

    for verb in ["unhold", "retry-by-service"] {
        let line = format!("dlq {verb} --status on-hold --allow-unknown-order");
        change(&db, &line).run().expect_status(5);
    }

    db.execute("DELETE FROM wh_dead_letters").await;
    let import = format!("dlq import {export}");
    change(&db, &format!("{import} --as-they-were"))
        .run()
        .expect_status(5);
    make_change(&db, &import);
}

#[suite::test(full, era(V0_4521))]
async fn a_freeze_and_the_rule_for_compensate_cover_every_refund(db: TestDatabase) {
    create_tables(&db).await;
    create_refunds_table(&db).await;
    let config = job_config("repair = 'compensate'", &format!("sql = \"{REFUND}\""));
    let run = |line: &str| change(&db, line).config(&config).run();

    for (number, action) in [(1, "any"), (2, "compensate")] {
        let saga = insert_captured_checkout(&db, number, "PAID").await;
        db.execute(&format!(
            "DELETE FROM whizbang_operator.policy;
             INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('{action}', 0)"
        ))
        .await;

        run("reconcile checkout").assert_stderr_contains("needs approval");
        let job = run(&format!("reconcile checkout --apply --id {saga} -o json"));
        job.expect_status(3)
            .assert_stdout_contains("operation approve");
        let other = insert_captured_checkout(&db, number + 10, "PAID").await;
        run(&format!("saga compensate {other}")).expect_status(5);
    }
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);

    // Once the rule is gone, neither the job nor a person waits for the plans that it has left.
    db.execute("DELETE FROM whizbang_operator.policy").await;
    for number in [11, 12] {
        run(&format!("saga compensate {}", checkout_id(number))).expect_status(0);
    }
    run("reconcile checkout --apply").expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 4);
    let open = "SELECT count(*) FROM whizbang_operator.operations WHERE settled_at IS NULL";
    assert_eq!(db.scalar::<i64>(open).await, 0);
}
