//! `policy show` and `policy set`.

use super::GuardedDatabase;
use crate::support::command::Whizbang;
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
    let unsure = "environment = 'prod-eu'";
    let declared = "environment = 'prod-eu'\nproduction = true";
    hold("environment = 'live'").expect_status(5);
    hold(declared).expect_status(5);
    hold("environment = 'live'\nproduction = false").expect_status(0);

    let warning = "looks like production";
    run(unsure, "config check").assert_stdout_contains(warning);
    run(unsure, "doctor").assert_stdout_contains(warning);
    assert!(!run(declared, "config check").stdout.contains(warning));

    guarded.verify_audit();
}

#[suite::test(era(C))]
async fn rules_are_suggested_until_recovery_needs_approval_like_a_replay(db: TestDatabase) {
    let suggestion = || {
        let shown = Whizbang::new(&db).args(["policy", "show"]);
        let shown = shown.run_on_terminal().expect_status(0);
        (*shown.next_steps().last().unwrap()).to_owned()
    };

    for action in ["unhold", "retry-by-service", "release-cohort", "sweep"] {
        let command = format!("policy set {action} --over 1000");
        assert!(suggestion().starts_with(&command), "{}", suggestion());
        Whizbang::new(&db)
            .by_owner()
            .args(command.split(' '))
            .args(["--reason", "x", "--yes"])
            .run()
            .expect_status(0);
    }

    assert!(suggestion().starts_with("policy set replay"));
}
