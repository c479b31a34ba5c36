//! The report of a change, including unwritable output, empty input and refused runs.

use std::path::Path;

use sqlx::Executor;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, GENERATION};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::real_schema;
use crate::support::row::Row;
use crate::support::screens::Screens;

async fn insert_waiting_row(db: &TestDatabase) -> String {
    db.insert(Row::outbox().failed("boom").scheduled_in("5m"))
        .await
        .to_string()
}

fn change_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    Whizbang::new(db).args(args).args(["--reason", "r"])
}

async fn fetch_operation_ids(db: &TestDatabase) -> Vec<Uuid> {
    let ids: Option<Vec<Uuid>> = db
        .scalar(
            "SELECT array_agg(operation_id ORDER BY started_at) FROM whizbang_operator.operations",
        )
        .await;
    ids.unwrap_or_default()
}

/// Replaces the operating system's text for a full disk, which must be there.
#[track_caller]
fn without_os_error(stderr: &str) -> String {
    let full = std::io::Error::from(nix::errno::Errno::ENOSPC).to_string();
    assert!(stderr.contains(&full), "{stderr}");
    stderr.replace(&full, "[disk full]")
}

#[suite::test(each_era)]
async fn a_change_whose_report_cannot_be_written_says_that_it_was_made(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let row = insert_waiting_row(&db).await;
    let dead = db.insert(DeadLetter::outbox()).await.to_string();
    let generation = ["--generation", GENERATION];
    let steps: [(&str, &[&str]); 6] = [
        ("table", &["park", &row]),
        ("json", &["unpark", &row]),
        ("ids", &["retry", &row]),
        ("csv", &["dlq", "hold", &dead]),
        ("ndjson", &["promote", &row, generation[0], generation[1]]),
        (
            "table",
            &["replay", &row, "--allow-out-of-order", "--allow-lossy"],
        ),
    ];

    for (changes, (format, words)) in (1..).zip(steps) {
        let output = change_command(&db, words)
            .args(["--yes", "-o", format])
            .run_with_stdout(Path::new("/dev/full"))
            .expect_status(74);

        let stderr = &output.stderr;
        let operations = fetch_operation_ids(&db).await;
        assert_eq!(operations.len(), changes, "{stderr}");
        screens.add_part(&output, "stderr", without_os_error(stderr));

        let operation = operations[changes - 1];
        for command in [
            format!("whizbang audit show {operation}"),
            format!("whizbang undo {operation}"),
        ] {
            assert!(
                stderr.contains(&command),
                "{words:?}: no '{command}' in {stderr}"
            );
        }
    }

    let refused = change_command(&db, &["park", &dead, "--yes"])
        .run_with_stdout(Path::new("/dev/full"))
        .expect_status(74);
    screens.add_part(&refused, "stderr", without_os_error(&refused.stderr));

    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    let migrated = change_command(&db, &["migrate", "run", "--yes"])
        .by_owner()
        .run_with_stdout(Path::new("/dev/full"))
        .expect_status(74);
    screens.add_part(&migrated, "stderr", without_os_error(&migrated.stderr));
}

#[suite::test(any_era)]
async fn an_unknown_column_is_refused_before_the_change(db: TestDatabase) {
    let row = insert_waiting_row(&db).await;
    let before = db.checksum_wh_tables().await;

    for more in [&["--yes"][..], &["--dry-run"], &[]] {
        let output = change_command(&db, &["park", &row, "--columns", "nonsense"])
            .args(more)
            .run();
        assert!(
            output.expect_status(2).stderr.contains("nonsense"),
            "{more:?}"
        );
    }

    assert_eq!(
        (
            db.checksum_wh_tables().await,
            fetch_operation_ids(&db).await
        ),
        (before, Vec::<Uuid>::new())
    );

    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    change_command(&db, &["migrate", "run", "--yes", "--columns", "nonsense"])
        .run()
        .expect_status(2);

    let migrated: bool = db
        .scalar("SELECT to_regclass('whizbang_operator.operations') IS NOT NULL")
        .await;
    assert!(!migrated, "refused, and yet migrated");
}

#[suite::test(any_era)]
async fn a_change_prints_the_ids_it_applied_to(db: TestDatabase) {
    let parked = db.insert(Row::outbox()).await.to_string();
    change_command(&db, &["park", &parked, "--yes"])
        .run()
        .expect_status(0);
    let waiting = insert_waiting_row(&db).await;
    let unknown = Uuid::from_u128(1).to_string();
    let run = |extra_args: &[&str]| -> Output {
        change_command(&db, &["park", &parked, &unknown, &waiting, "-o", "ids"])
            .args(extra_args)
            .run()
    };

    assert_eq!(
        run(&["--dry-run"]).expect_status(0).stdout,
        format!("{waiting}\n")
    );
    assert_eq!(
        run(&["--yes"]).expect_status(3).stdout,
        format!("{waiting}\n")
    );
    assert_eq!(
        run(&["--yes"]).expect_status(6).stdout,
        "",
        "all are parked or no rows by now"
    );

    // The ids that `promote` prints can be used to look up the new dead letters.
    let promote = change_command(
        &db,
        &[
            "promote",
            &unknown,
            &waiting,
            "-o",
            "ids",
            "--yes",
            "--generation",
            GENERATION,
        ],
    );
    let promoted = promote.run().expect_status(3).stdout;
    assert_eq!(promoted, format!("{waiting}\n"));

    let replay = change_command(
        &db,
        &[
            "replay",
            "-",
            "--yes",
            "-o",
            "ids",
            "--allow-out-of-order",
            "--allow-lossy",
        ],
    )
    .stdin(promoted.clone())
    .run();
    assert_eq!(replay.expect_status(0).stdout, promoted);
}

#[suite::test(any_era)]
async fn nothing_to_do_reports_an_empty_change(db: TestDatabase) {
    let mut screens = Screens::new();
    let verbs: [&[&str]; 11] = [
        &["promote", "-"],
        &["park", "-"],
        &["unpark", "-"],
        &["retry", "-"],
        &["release-lease", "-"],
        &["replay", "-"],
        &["dlq", "hold", "-"],
        &["dlq", "unhold", "-"],
        &["dlq", "give-up", "-"],
        &["dlq", "retry-by-service", "-"],
        &["migrate", "run"],
    ];

    for words in verbs {
        for (mode, kind) in [("--yes", "change"), ("--dry-run", "preview")] {
            let output = change_command(&db, words)
                .args([mode, "-o", "json"])
                .stdin("")
                .run()
                .expect_status(0);
            let report = output.json();
            assert_eq!(report["kind"], kind, "{words:?}");

            for total in ["matched", "done", "skipped", "failed", "pending"] {
                assert_eq!(
                    report["summary"][total], 0,
                    "{words:?}: {total} in {report}"
                );
            }

            assert!(
                report["summary"]["operation_id"].is_null(),
                "{words:?}: {report}"
            );
            screens.add_stderr(&output);
        }
    }

    assert!(
        fetch_operation_ids(&db).await.is_empty(),
        "nothing was done, and nothing is recorded"
    );
}

/// A way to make the server refuse a change, and the error that whizbang should report.
struct Refusal {
    status: i32,
    cause: &'static str,
    hint: &'static str,
}

const PERMISSION_DENIED: Refusal = Refusal {
    status: 9,
    cause: "permission denied",
    hint: "whizbang migrate grants",
};
const LOCK_TIMEOUT: Refusal = Refusal {
    status: 6,
    cause: "lock timeout",
    hint: "--lock-timeout",
};
const READ_ONLY: Refusal = Refusal {
    status: 9,
    cause: "read-only transaction",
    hint: "primary",
};
const NO_OPERATOR_SCHEMA: Refusal = Refusal {
    status: 7,
    cause: "whizbang_operator",
    hint: "whizbang migrate run",
};

/// Asserts that each verb is refused, and that its dry run shows both the plan and the refusal.
fn assert_dry_run_predicts(
    screens: &mut Screens,
    verbs: &[&[&str]],
    refusal: &Refusal,
    program: impl Fn(&[&str]) -> Whizbang,
) {
    let Refusal {
        status,
        cause,
        hint,
    } = *refusal;

    for words in verbs {
        let real = program(words).args(["--yes"]).run().expect_status(status);
        assert!(
            real.stderr.contains(cause) && real.stderr.contains(hint),
            "{words:?}: {}",
            real.stderr
        );

        let dry_run = program(words).args(["--dry-run"]).run().expect_status(0);
        assert!(
            dry_run.stdout.starts_with("This would"),
            "{words:?}: the plan is shown: {dry_run:?}"
        );
        assert!(
            dry_run.stderr.contains(cause) && dry_run.stderr.contains(hint),
            "{words:?}: {}",
            dry_run.stderr
        );

        // The rest of a line with the cause may be PostgreSQL's own text.
        let our_text: Vec<&str> = dry_run
            .stderr
            .lines()
            .map(|line| line.split_once(cause).map_or(line, |(before, _)| before))
            .collect();
        screens.add_part(
            &dry_run,
            &format!("stderr, cut at '{cause}'"),
            our_text.join("\n"),
        );
    }
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_dry_run_says_what_would_refuse_the_real_run(db: TestDatabase) {
    // The snapshot lists the privileges that the stand-alone schema's functions need.
    if real_schema::skip_stand_alone_test() {
        return;
    }

    let mut screens =
        Screens::changing_in(&[Era::V0_1024, Era::V0_2603, Era::V0_4521, Era::StandAlone]);
    let row = insert_waiting_row(&db).await;
    let dead = db.insert(DeadLetter::outbox()).await.to_string();
    let verbs: [&[&str]; 4] = [
        &["park", &row],
        &["retry", &row],
        &["dlq", "hold", &dead],
        &["replay", &dead, "--allow-lossy", "--allow-out-of-order"],
    ];

    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .args(["migrate", "grants", "--read-only", "--role", &role])
        .run();
    db.execute(&grants.stdout).await;

    // This makes it an operator with missing grants. A reader's dry run has no trial to refuse.
    db.execute(&format!(
        "GRANT INSERT ON whizbang_operator.operations TO {role}"
    ))
    .await;
    assert_dry_run_predicts(&mut screens, &verbs, &PERMISSION_DENIED, |words| {
        change_command(&db, words).env("WHIZBANG_DATABASE_URL", &url)
    });

    let mut holder = db.connect().await;
    holder
        .execute("BEGIN; LOCK TABLE whizbang_operator.operations IN SHARE MODE")
        .await
        .unwrap();
    assert_dry_run_predicts(&mut screens, &verbs, &LOCK_TIMEOUT, |words| {
        change_command(&db, words).args(["--lock-timeout", "50ms"])
    });
    holder.execute("ROLLBACK").await.unwrap();

    let name = db.name();
    db.execute(&format!(
        "ALTER DATABASE {name} SET default_transaction_read_only = on"
    ))
    .await;
    assert_dry_run_predicts(&mut screens, &verbs, &READ_ONLY, |words| {
        change_command(&db, words)
    });

    // A session opened earlier can still write.
    let reset = format!("ALTER DATABASE {name} RESET ALL");
    holder
        .execute(sqlx::raw_sql(sqlx::AssertSqlSafe(reset)))
        .await
        .unwrap();

    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    assert_dry_run_predicts(&mut screens, &verbs, &NO_OPERATOR_SCHEMA, |words| {
        change_command(&db, words)
    });
}
