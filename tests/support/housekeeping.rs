//! What the service does to its tables without being asked, and a clock that tests can advance
//! (facts §16). [`Worker`](super::worker::Worker) has the claims and the recovery scan.

use std::collections::BTreeSet;

use super::data::GENERATION;
use super::database::TestDatabase;
use super::era::Era;

/// Advances the clock by a PostgreSQL interval, so that retries become due, leases expire and dead
/// letters age.
///
/// The server's clock can't be set, so the stored times move back instead. Those that order the
/// rows of a stream stay, because the audit log has copies of them.
pub async fn advance_clock(db: &TestDatabase, interval: &str) {
    let inbox = db.era().inbox_states();
    let deadlines = &["scheduled_for", "lease_expiry"][..];
    let letter_times = &[
        "dead_lettered_at",
        "next_recovery_at",
        "last_recovery_at",
        "recovered_at",
    ][..];

    for (table, columns) in [
        ("wh_outbox", deadlines),
        (inbox, deadlines),
        ("wh_perspective_events", deadlines),
        ("wh_dead_letters", letter_times),
    ] {
        // The epoch is no time, but the mark of a row that is set aside.
        let shift = |column: &&str| {
            format!(
                "{column} = CASE {column} WHEN 'epoch' THEN {column} ELSE {column} - interval '{interval}' END"
            )
        };
        let shifts: Vec<String> = columns.iter().map(shift).collect();
        db.execute(&format!("UPDATE {table} SET {}", shifts.join(", ")))
            .await;
    }
}

/// Makes the queued messages and the leases of streams older, which [`advance_clock`] doesn't. An
/// earlier change can't be undone afterwards.
pub async fn age_messages(db: &TestDatabase, interval: &str) {
    let times = BTreeSet::from([
        ("wh_outbox", "created_at"),
        ("wh_inbox", "received_at"),
        (db.era().inbox_states(), "received_at"),
        ("wh_perspective_events", "created_at"),
        ("wh_active_streams", "lease_expiry"),
    ]);
    let shift = |(table, column)| {
        format!("UPDATE {table} SET {column} = {column} - interval '{interval}';")
    };
    db.execute(&String::from_iter(times.into_iter().map(shift)))
        .await;
}

/// Runs the sweep with which every instance of a `generation` starts.
pub async fn sweep(db: &TestDatabase, generation: &str) {
    let sweep = format!("SELECT reset_dead_letters_for_generation('{generation}')");
    db.execute(&sweep).await;
}

/// Starts a new generation. From 0.2603 on its canaries pass, which releases the dead letters that
/// the service holds.
pub async fn deploy(db: &TestDatabase, generation: &str) {
    sweep(db, generation).await;

    if db.era() >= Era::V0_2603 {
        db.execute(
            "SELECT release_held_dead_letter_cohort(cohort.error_fingerprint, 0)
               FROM (SELECT DISTINCT error_fingerprint FROM wh_dead_letters) AS cohort",
        )
        .await;
    }
}

/// Deletes finished rows, and the dead letters that were recovered more than a week ago. From 0.4521
/// on, the C# code first dead-letters the inbox rows that have no attempts left (facts §6.35).
pub async fn run_maintenance(db: &TestDatabase) {
    if db.era() >= Era::V0_4521 {
        db.execute(&format!(
            "SELECT move_to_dead_letters(gen_random_uuid(), 'wh_inbox', message_id, 5,
                 format('MaintenanceWorker dead-lettered an inbox row: attempts=%s > max=10',
                        attempts),
                 NULL, '{GENERATION}')
             FROM find_stuck_inbox_rows(10, 500)"
        ))
        .await;
    }
    db.execute("SELECT perform_maintenance()").await;
}
