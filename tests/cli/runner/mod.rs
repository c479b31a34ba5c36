//! Requesters have no write privileges. They use the usual commands, and a runner makes their
//! changes.

mod access;
mod failures;
mod untrusted;

use serde_json::{Value, json};
use sqlx::Connection;
use uuid::Uuid;

use crate::saga;
use crate::support::command::{Output, Running, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const HELD: &str = "SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2";

crate::on_newer_eras!(a_requested_replay_has_the_result_of_a_direct_one);

struct Role {
    name: String,
    url: String,
}

/// A database with a requester and a runner's role, which have exactly the printed grants.
struct Team {
    db: TestDatabase,
    config: String,
    requester: Role,
    runner: Role,
}

impl Team {
    async fn new() -> Self {
        Self::of(TestDatabase::new(Era::C).await, "").await
    }

    async fn of(db: TestDatabase, config: &str) -> Self {
        let requester = role(&db, config, &["--requester"]).await;
        let runner = role(&db, config, &["--runner"]).await;
        Self {
            db,
            config: config.to_owned(),
            requester,
            runner,
        }
    }

    fn command(&self, role: &Role, args: &[&str]) -> Whizbang {
        let program = Whizbang::without_database().config(&self.config);
        program
            .env("WHIZBANG_DATABASE_URL", &role.url)
            .args(args.iter().copied())
    }

    /// A change by the requester.
    fn change(&self, args: &[&str]) -> Whizbang {
        self.command(&self.requester, args)
            .env("WHIZBANG_REASON", "INC-1")
    }

    fn request(&self, args: &[&str]) -> Output {
        self.change(args).args(["--yes"]).run()
    }

    /// Starts a runner and waits for its first heartbeat.
    async fn start_runner(&self) -> Process {
        self.start(self.command(&self.runner, &["runner"])).await
    }

    async fn start(&self, command: Whizbang) -> Process {
        let runners = "SELECT count(*) FROM whizbang_operator.runners";
        let before: i64 = self.db.scalar(runners).await;
        let running = command.spawn();
        self.db
            .until(&format!("SELECT ({runners}) > {before}"))
            .await;

        Process {
            running,
            _home: command,
        }
    }

    async fn dead_letters(&self, count: usize) -> Vec<String> {
        let mut ids = Vec::new();
        for _ in 0..count {
            let message = Uuid::now_v7();
            self.db.insert(DeadLetter::alone().source(message)).await;
            ids.push(message.to_string());
        }
        ids
    }

    /// Makes compensations need approval, requests one and approves it. Returns the operation's id.
    async fn approved_compensation(&self, saga_id: &str) -> String {
        self.db
            .execute(
                "INSERT INTO whizbang_operator.policy (action, over_items) \
                 VALUES ('compensate', 0)",
            )
            .await;

        let approver = role(&self.db, &self.config, &["--approver"]).await;
        self.request(&["saga", "compensate", saga_id])
            .expect_status(5);

        let listed = self
            .command(&self.requester, &["operation", "list", "-o", "ids"])
            .run()
            .stdout;
        let operation = listed.trim();
        self.request(&["operation", "apply", operation])
            .expect_status(5);

        let approve = [
            "operation",
            "approve",
            operation,
            "--reason",
            "checked",
            "--yes",
        ];
        self.command(&approver, &approve).run().expect_status(0);
        operation.to_owned()
    }

    async fn held(&self) -> i64 {
        self.db.scalar(HELD).await
    }

    fn audit_log_is_intact(&self) {
        self.command(&self.requester, &["audit", "verify"])
            .run()
            .expect_status(0);
    }
}

struct Process {
    running: Running,
    _home: Whizbang,
}

async fn role(db: &TestDatabase, config: &str, kinds: &[&str]) -> Role {
    let (name, url) = db.create_role().await;
    for kind in kinds {
        let grants = Whizbang::new(db)
            .by_owner()
            .config(config)
            .args(["migrate", "grants", "--role", &name, kind]);
        db.psql(&grants.run().expect_status(0).stdout)
            .expect_status(0);
    }
    Role { name, url }
}

/// Runs a query as `role`, as if from psql. Returns its first value, or the SQLSTATE.
async fn sql(role: &Role, query: &str) -> Result<Option<String>, String> {
    let mut connection = sqlx::PgConnection::connect(&role.url).await.unwrap();
    let row = sqlx::query_scalar(sqlx::AssertSqlSafe(query))
        .fetch_optional(&mut connection)
        .await;

    row.map(Option::flatten).map_err(|error| {
        error
            .as_database_error()
            .unwrap()
            .code()
            .unwrap()
            .into_owned()
    })
}

#[tokio::test]
async fn a_requester_has_no_write_privilege_on_any_table() {
    let team = Team::of(
        saga::database().await,
        &saga::repair::by_sql().replace("refunds", "captures"),
    )
    .await;

    let writable = |role: &Role| {
        format!(
            "SELECT count(*) FROM pg_class AS c
             WHERE c.relkind IN ('r', 'p', 'v') AND c.relnamespace <> 'pg_catalog'::regnamespace
               AND (has_table_privilege('{0}', c.oid, 'DELETE, TRUNCATE')
                    OR has_any_column_privilege('{0}', c.oid, 'INSERT, UPDATE'))",
            role.name
        )
    };
    assert_eq!(team.db.scalar::<i64>(&writable(&team.requester)).await, 0);
    assert!(team.db.scalar::<i64>(&writable(&team.runner)).await > 10);
}

async fn a_requested_replay_has_the_result_of_a_direct_one(db: TestDatabase) {
    let team = Team::of(db, "").await;
    let _runner = team.start_runner().await;
    let unknown = Uuid::now_v7().to_string();
    let mut outputs = Vec::new();
    for is_direct in [true, false] {
        let id = team.dead_letters(1).await.remove(0);
        let args = ["replay", &id, &unknown, "--reason", "INC-1", "--yes"];
        let program = if is_direct {
            Whizbang::new(&team.db).args(args)
        } else {
            team.command(&team.requester, &args)
        };
        let output = program.run();
        let ids = regex_lite::Regex::new("[0-9a-f]{8}-[0-9a-f-]{27}").unwrap();

        outputs.push((
            output.status,
            ids.replace_all(&format!("{}\n{}", output.stdout, output.stderr), "ID")
                .into_owned(),
        ));
    }

    assert_eq!(outputs[0], outputs[1]);
    assert!(outputs[1].1.contains("1 replayed"), "{}", outputs[1].1);
    assert_eq!(
        team.db
            .scalar::<i64>("SELECT count(*) FROM wh_outbox")
            .await,
        2
    );
}

#[tokio::test]
async fn the_audit_log_names_the_requesters_role_and_the_runner() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.dead_letters(1).await.remove(0);
    let held = team
        .request(&["dlq", "hold", &id, "--actor", "the-cto", "-o", "json"])
        .expect_status(0)
        .json();
    let operation = held["summary"]["operation_id"].as_str().unwrap();
    let shown = team
        .command(&team.requester, &["audit", "show", operation, "-o", "json"])
        .run()
        .json();
    let recorded = &shown["data"][0];
    assert_eq!(
        [
            &recorded["actor"],
            &recorded["database_role"],
            &recorded["selection"]["runner"],
            &recorded["reason"]
        ],
        [
            &json!("the-cto"),
            &json!(team.requester.name),
            &json!(team.runner.name),
            &json!("INC-1")
        ]
    );

    let listed = team
        .command(&team.requester, &["audit", "list"])
        .run()
        .stdout;
    assert!(
        listed.contains(&format!("as {}", team.requester.name)),
        "{listed}"
    );

    team.audit_log_is_intact();
}

#[tokio::test]
async fn every_kind_of_change_can_be_requested_and_undone() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let stream = Uuid::now_v7();
    let row = team
        .db
        .insert(Row::outbox().stream(stream).failed("timeout"))
        .await
        .to_string();
    let letter = team.dead_letters(1).await.remove(0);
    let stream = stream.to_string();
    let changes: [&[&str]; 9] = [
        &["park", &row],
        &["park", "--error-contains", "timeout", "--expect", "1"],
        &["stream", "park", &stream],
        &["promote", &row],
        &["dlq", "hold", "--all", "--expect", "1"],
        &["dlq", "give-up", &letter],
        &["dlq", "note", &letter, "@ada knows why"],
        &["dlq", "retry-by-service", &letter],
        &["replay", "--all", "--expect", "1"],
    ];

    for change in changes {
        let before = team.db.checksum_wh_tables().await;
        team.change(change)
            .args(["--dry-run"])
            .run()
            .expect_status(0);
        assert_eq!(team.db.checksum_wh_tables().await, before, "{change:?}");

        team.request(change).expect_status(0);
        assert_ne!(team.db.checksum_wh_tables().await, before, "{change:?}");

        let undone = team.request(&["undo"]).expect_status(0);
        assert!(
            undone.stderr.contains("1 undone"),
            "{change:?}: {undone:#?}"
        );
    }

    team.audit_log_is_intact();
}

#[tokio::test]
async fn id_lists_are_read_on_the_requesters_side() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let ids = team.dead_letters(3).await;
    let piped = team
        .change(&["dlq", "hold", "-", "--yes"])
        .stdin(format!("{}\n{}\n", ids[0], ids[1]));
    piped.run().expect_status(0);
    assert_eq!(team.held().await, 2);

    let from_file = team.change(&["dlq", "hold", "@ids.txt", "--yes"]);
    std::fs::write(from_file.home().join("ids.txt"), &ids[2]).unwrap();
    from_file.run().expect_status(0);
    assert_eq!(team.held().await, 3);
}

#[tokio::test]
async fn a_local_time_is_in_the_requesters_time_zone() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db
        .insert(DeadLetter::alone().at("2026-01-01T10:00:00Z"))
        .await;

    let hold = |zone: &str| {
        let args = [
            "dlq",
            "hold",
            "--older-than",
            "2026-01-01 12:00",
            "--max-items",
            "1",
            "--yes",
        ];

        team.change(&args).env("TZ", zone).run()
    };
    hold("<+09>-9");
    assert_eq!(team.held().await, 0);

    hold("<-05>5").expect_status(0);
    assert_eq!(team.held().await, 1);
}

#[tokio::test]
async fn only_what_the_preview_showed_as_ready_is_changed() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let ids = team.dead_letters(3).await;
    team.request(&["dlq", "hold", &ids[0]]).expect_status(0);

    let mut terminal = team.change(&["replay", "--all"]).spawn_on_terminal();
    terminal.expect("[y/N]");

    // Both would be replayed if the runner selected again.
    team.request(&["dlq", "unhold", &ids[0]]).expect_status(0);
    team.dead_letters(1).await;
    terminal.send_line("y");

    let output = terminal.finish().expect_status(3);
    assert!(output.stdout.contains("2 replayed"), "{}", output.stdout);

    let replayed = "SELECT array_agg(message_id::text ORDER BY message_id) FROM wh_outbox";
    assert_eq!(team.db.scalar::<Vec<String>>(replayed).await, ids[1..]);
}

#[tokio::test]
async fn a_refused_item_stays_out_of_a_plan_that_runs_in_chunks() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let ids = team.dead_letters(4).await;
    team.request(&["dlq", "hold", &ids[0]]).expect_status(0);

    let mut terminal = team
        .change(&["replay", "--all", "--chunk", "1"])
        .spawn_on_terminal();
    terminal.expect("[y/N]");
    team.request(&["dlq", "unhold", &ids[0]]).expect_status(0);
    terminal.send_line("y");
    terminal.finish().expect_status(3);
    let replayed = "SELECT array_agg(message_id::text ORDER BY message_id) FROM wh_outbox";
    assert_eq!(team.db.scalar::<Vec<String>>(replayed).await, ids[1..]);
}

#[tokio::test]
async fn a_dry_run_checks_each_match_without_a_runner() {
    let team = Team::new().await;
    team.dead_letters(3).await;
    team.db
        .insert(DeadLetter::alone().column("operator_disposition", 3))
        .await;

    Screens::new().add(
        &team
            .change(&["replay", "--all", "--dry-run"])
            .run()
            .expect_status(0),
    );
}

#[tokio::test]
async fn a_requester_is_told_once_that_findings_are_not_recorded() {
    let (db, _) = saga::repair::paid("PAID").await;
    let invariant = |name: &str| {
        format!(
            "[[invariant]]\nname = \"{name}\"\nsaga = \"checkout\"\n\
             query = \"SELECT 'a' AS key WHERE false\"\n"
        )
    };

    let team = Team::of(
        db,
        &format!(
            "{}{}{}",
            saga::repair::by_sql(),
            invariant("one"),
            invariant("two")
        ),
    )
    .await;

    let output = team
        .command(&team.requester, &["reconcile", "checkout"])
        .run();
    assert_eq!(
        output.stderr.matches("findings were not recorded").count(),
        1,
        "{output:#?}"
    );
}

#[tokio::test]
async fn declining_the_prompt_submits_nothing() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.dead_letters(1).await.remove(0);
    let mut terminal = team.change(&["dlq", "hold", &id]).spawn_on_terminal();
    terminal.expect("[y/N]");
    terminal.send_line("n");
    terminal.finish().expect_status(5);
    team.change(&["dlq", "hold", &id]).run().expect_status(5);
    assert_eq!(
        team.db
            .scalar::<i64>("SELECT count(*) FROM whizbang_operator.requests")
            .await,
        0
    );
}

#[tokio::test]
async fn the_triage_screen_works_for_a_requester() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db.insert(Row::live_instance()).await;
    team.db
        .insert(DeadLetter::alone().column("recovery_status", 2))
        .await;

    let mut terminal = team
        .change(&["watch", "--every", "1s"])
        .spawn_on_terminal_of(24, 80);
    terminal.expect_screen("p hold");
    crate::watch::decide(&mut terminal, "p", "y");
    terminal.expect_screen("dlq hold: 1 held");
    assert_eq!(team.held().await, 1);

    crate::watch::decide(&mut terminal, "u", "y");
    terminal.expect_screen("undo: 1 undone");
}

#[tokio::test]
async fn a_request_that_needs_approval_waits_for_another_person() {
    let team = Team::new().await;
    team.db
        .execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)")
        .await;

    let ada = role(&team.db, "", &["--requester", "--approver"]).await;
    let omar = role(&team.db, "", &["--requester", "--approver"]).await;
    let _runner = team.start_runner().await;
    let id = team.dead_letters(1).await.remove(0);
    let run = |who: &Role, args: &[&str]| {
        team.command(who, args)
            .args(["--reason", "INC-1", "--yes", "-o", "json"])
            .run()
    };

    let waiting = run(&ada, &["dlq", "hold", &id]).expect_status(5).json();
    let operation = waiting["summary"]["operation_id"].as_str().unwrap();
    run(&ada, &["operation", "apply", operation]).expect_status(5);
    assert_ne!(run(&ada, &["operation", "approve", operation]).status, 0);

    run(&ada, &["operation", "apply", operation]).expect_status(5);
    run(&omar, &["operation", "approve", operation]).expect_status(0);
    assert_eq!(team.held().await, 0);

    // An approver can't make the change alone either.
    run(&omar, &["operation", "apply", operation]).expect_status(9);
    run(&ada, &["operation", "apply", operation]).expect_status(0);
    assert_eq!(team.held().await, 1);

    team.audit_log_is_intact();
}

#[tokio::test]
async fn a_plan_is_applied_only_when_its_requester_asks() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.dead_letters(2).await;

    let plan = |program: Whizbang| {
        let planned = program
            .args(["dlq", "hold", "--all", "--plan-only", "-o", "json"])
            .run()
            .expect_status(0);

        planned.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let direct = plan(Whizbang::new(&team.db).env("WHIZBANG_REASON", "INC-1"));
    let cancelled = plan(team.change(&[]));
    let applied = plan(team.change(&[]));
    team.request(&["operation", "apply", &direct])
        .expect_status(9);
    team.request(&["operation", "cancel", &direct])
        .expect_status(9);
    team.request(&["operation", "cancel", &cancelled])
        .expect_status(0);
    assert_eq!(team.held().await, 0);

    team.request(&["operation", "apply", &applied])
        .expect_status(0);
    assert_eq!(team.held().await, 2);
}

#[tokio::test]
async fn a_repair_runs_with_the_runners_configuration() {
    let (db, id) = saga::repair::paid("PAID").await;
    let mut team = Team::of(db, &saga::repair::by_sql()).await;
    team.db
        .insert(Row::outbox().stream(id.parse().unwrap()))
        .await;

    let _runner = team.start_runner().await;
    team.config = saga::repair::config(
        "settle = \"1ms\"",
        "sql = \"UPDATE checkouts SET state = 'FAILED' WHERE id = $1::uuid\"",
    );
    team.request(&["saga", "compensate", &id]).expect_status(0);
    assert_eq!(
        team.db
            .scalar::<String>("SELECT state FROM checkouts")
            .await,
        "COMPENSATED"
    );

    let roles = "SELECT array_agg(DISTINCT database_role) FROM whizbang_operator.operations";
    assert_eq!(
        team.db.scalar::<Vec<String>>(roles).await,
        [team.requester.name.as_str()]
    );

    team.audit_log_is_intact();
}

#[tokio::test]
async fn an_approved_repair_is_recorded_under_its_requester_whichever_runner_applies_it() {
    let (db, id) = saga::repair::paid("PAID").await;
    let mut team = Team::of(db, &saga::repair::by_sql()).await;
    team.db
        .insert(Row::outbox().stream(id.parse().unwrap()))
        .await;

    let first = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;
    assert_eq!(
        team.db
            .scalar::<String>("SELECT state FROM checkouts")
            .await,
        "PAID"
    );

    drop(first);
    team.runner = role(&team.db, &team.config, &["--runner"]).await;
    let _second = team.start_runner().await;
    team.request(&["operation", "apply", &operation])
        .expect_status(0);
    assert_eq!(
        team.db
            .scalar::<String>("SELECT state FROM checkouts")
            .await,
        "COMPENSATED"
    );

    let holds = "SELECT array_agg(database_role) FROM whizbang_operator.operations \
                 WHERE parent_id IS NOT NULL";
    assert_eq!(
        team.db.scalar::<Vec<String>>(holds).await,
        [team.requester.name.as_str()]
    );

    team.audit_log_is_intact();
}

#[tokio::test]
async fn a_saga_that_changes_during_the_prompt_is_not_repaired() {
    let (db, id) = saga::repair::paid("PAID").await;
    let team = Team::of(db, &saga::repair::by_sql()).await;
    let _runner = team.start_runner().await;
    let command = team.change(&["saga", "compensate", &id]);
    let compensate = || {
        let mut terminal = command.spawn_on_terminal();
        terminal.expect("[y/N]");
        terminal
    };
    let mut stale = compensate();
    let state = "SELECT state FROM checkouts";
    team.db
        .execute("UPDATE checkouts SET state = 'COMPLETED', version = version + 1")
        .await;
    stale.send_line("y");
    assert!(
        stale
            .finish()
            .expect_status(6)
            .stdout
            .contains("has changed since the preview")
    );
    assert_eq!(team.db.scalar::<String>(state).await, "COMPLETED");

    let mut current = compensate();
    current.send_line("y");
    current.finish().expect_status(0);
    assert_eq!(team.db.scalar::<String>(state).await, "COMPENSATED");
}

#[tokio::test]
async fn what_needs_direct_access_says_so() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.dead_letters(1).await.remove(0);
    let refused: [&[&str]; 6] = [
        &["dlq", "hold", &id, "--break-glass"],
        &["replay", "--all", "--reserve"],
        &["dlq", "import", "-"],
        &["dlq", "edit", &id, "--body", "-"],
        &["reconcile", "checkout", "--apply"],
        &["policy", "set", "any", "--never"],
    ];

    for args in refused {
        let output = team.request(args).expect_status(9);
        assert!(
            output.stderr.contains("use a role with direct access"),
            "{args:?}: {}",
            output.stderr
        );
    }

    assert_eq!(
        team.db
            .scalar::<i64>("SELECT count(*) FROM whizbang_operator.requests")
            .await,
        0
    );
}

#[tokio::test]
async fn monitoring_shows_the_runner_once_one_has_registered() {
    let team = Team::new().await;
    let run = |args: &[&str]| team.command(&team.requester, args).run();
    let results = || {
        run(&["check", "-o", "json"]).json()["data"]
            .as_array()
            .unwrap()
            .clone()
    };

    let of_runner = || {
        results()
            .into_iter()
            .find(|row: &Value| row["check"] == "runner")
    };
    assert_eq!(of_runner(), None);
    assert!(!run(&["metrics"]).stdout.contains("runner"));

    let runner = team.start_runner().await;
    assert_eq!(of_runner().unwrap()["state"], "ok");
    assert!(run(&["doctor"]).stdout.contains("1 runner is alive"));

    drop(runner);
    team.db
        .execute(
            "UPDATE whizbang_operator.runners
               SET seen_at = now() - interval '5 minutes', expected_until = now();
             INSERT INTO whizbang_operator.requests (request_id, operation_id, service,
               database_role, submitted_at, expires_at)
             VALUES (gen_random_uuid(), gen_random_uuid(), 'orders_svc', 'ada',
               now() - interval '1 minute', now() + interval '1 hour')",
        )
        .await;

    let mut screens = Screens::new();
    screens.add(&run(&["check", "runner"]));
    assert!(
        run(&["doctor"])
            .stdout
            .contains("no runner is alive (last seen 5m")
    );

    let metrics = run(&["metrics"]).stdout;
    let waiting = metrics
        .lines()
        .find(|line| line.contains("requests-waiting"));
    assert!(
        waiting.is_some_and(|line| line.ends_with(" 1")),
        "{metrics}"
    );
}

#[tokio::test]
async fn a_requester_can_acknowledge_a_check() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.db.insert(Row::outbox().at("-3h")).await;

    let check = || team.command(&team.requester, &["check", "oldest"]).run();
    assert_ne!(check().status, 0);

    team.request(&["check", "--ack", "oldest", "--until", "+1h"])
        .expect_status(0);
    check().expect_status(0);
}

#[tokio::test]
async fn the_example_manifest_starts_a_production_runner() {
    let team = Team::new().await;
    let manifest = include_str!("../../../packaging/kubernetes/runner.yaml");
    let config = manifest
        .split_once("config.toml: |")
        .unwrap()
        .1
        .split_once("---")
        .unwrap()
        .0;

    let args = manifest
        .split_once("args: [")
        .unwrap()
        .1
        .split_once(']')
        .unwrap()
        .0;

    let runner = Whizbang::without_database()
        .config(config)
        .env("RUNNER_URL", &team.runner.url);
    let _runner = team.start(runner.args(args.split(", "))).await;
    let id = team.dead_letters(1).await.remove(0);
    team.request(&["dlq", "hold", &id]).expect_status(0);
    assert_eq!(
        team.db
            .scalar::<String>("SELECT environment FROM whizbang_operator.operations")
            .await,
        "production"
    );
}

#[tokio::test]
async fn a_repair_that_the_preview_refuses_is_not_submitted() {
    let (db, id) = saga::repair::paid("PAID").await;
    let mut team = Team::of(db, &saga::repair::by_sql()).await;
    let _runner = team.start_runner().await;

    // Only the runner knows how to compensate.
    team.config = saga::CONFIG.to_owned();
    team.change(&["saga", "compensate", &id])
        .spawn_on_terminal()
        .finish()
        .expect_status(6);
    team.change(&["saga", "compensate", &id])
        .run()
        .expect_status(6);
    assert_eq!(
        team.db
            .scalar::<String>("SELECT state FROM checkouts")
            .await,
        "PAID"
    );

    team.change(&["saga", "compensate", "-", "--yes"])
        .stdin(id)
        .run()
        .expect_status(0);
    assert_eq!(
        team.db
            .scalar::<String>("SELECT state FROM checkouts")
            .await,
        "COMPENSATED"
    );
}

#[tokio::test]
async fn a_row_that_arrives_in_another_table_during_the_prompt_stays_unchanged() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.db.insert(Row::outbox().failed("timeout")).await;
    let mut terminal = team
        .change(&["park", "--error-contains", "timeout"])
        .spawn_on_terminal();
    terminal.expect("[y/N]");
    team.db.insert(Row::inbox().id(id).failed("timeout")).await;
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    let parked =
        |table: &str| format!("SELECT count(*) FROM {table} WHERE scheduled_for = 'infinity'");
    assert_eq!(team.db.scalar::<i64>(&parked("wh_outbox")).await, 1);
    assert_eq!(team.db.scalar::<i64>(&parked("wh_inbox")).await, 0);
}
