//! Whizbang holds no lock or transaction while its output is blocked, such as by a pager.

use std::io::Read;
use std::process::{Command, Stdio};

use crate::support::database::TestDatabase;

#[suite::test(any_era)]
async fn a_paused_pager_holds_neither_snapshot_nor_lock(db: TestDatabase) {
    let schema = db.era().dead_letter_schema();
    // Insert more than one page of 500 rows, and more output than a pipe can buffer.
    db.execute(&format!(
        "INSERT INTO {schema}.wh_dead_letters
             (dead_letter_id, source_table, source_id, message_type, envelope, failure_reason,
               error_text,
              attempts_when_dlq, generation)
         SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), 'Shop.OrderPlaced', '{{}}', 5,
           repeat('x', 90), 10, 'g'
         FROM generate_series(1, 2000)"
    ))
    .await;

    let mut list = Command::new(env!("CARGO_BIN_EXE_whizbang"))
        .args(["dlq", "list", "--limit", "2000", "-o", "ndjson"])
        .env("WHIZBANG_DATABASE_URL", db.operator_url())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut output = list.stdout.take().unwrap();
    let mut first = [0; 1];
    output.read_exact(&mut first).unwrap();

    // No transaction may stay open while nobody reads.
    db.wait_until(
        "SELECT count(*) = 0 FROM pg_stat_activity
         WHERE datname = current_database() AND pid <> pg_backend_pid()
           AND (xact_start IS NOT NULL OR backend_xmin IS NOT NULL)
           AND backend_type = 'client backend'",
    )
    .await;
    assert!(
        list.try_wait().unwrap().is_none(),
        "it should be waiting for its reader"
    );

    db.execute(&format!(
        "SET lock_timeout = '2s'; ALTER TABLE {schema}.wh_dead_letters ADD COLUMN \
         deployed_meanwhile int"
    ))
    .await;

    let mut rest = String::new();
    output.read_to_string(&mut rest).unwrap();
    assert!(list.wait().unwrap().success());
    assert_eq!(rest.lines().count(), 2000);
}

#[suite::test(full, era(V0_1024))]
async fn a_closed_pipe_does_not_change_the_exit_code_of_a_list(db: TestDatabase) {
    db.execute(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, status, attempts,
           error)
         SELECT gen_random_uuid(), 'B', '{}', '{}', 32769, 10, 'late'
           FROM generate_series(1, 900)",
    )
    .await;

    for (flag, status) in [(None, 0), (Some("--fail-if-found"), 12)] {
        let mut list = Command::new(env!("CARGO_BIN_EXE_whizbang"))
            .args(["poison", "list", "--limit", "900", "-o", "json"])
            .args(flag)
            .env("WHIZBANG_DATABASE_URL", db.operator_url())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();

        // Read only the start of the list.
        let read = list.stdout.take().unwrap().read(&mut [0]).unwrap();
        let output = list.wait_with_output().unwrap();
        assert_eq!(
            (read, output.status.code()),
            (1, Some(status)),
            "{output:?}"
        );
        assert!(output.stderr.is_empty(), "{output:?}");
    }
}
