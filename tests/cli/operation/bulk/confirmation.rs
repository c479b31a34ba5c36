//! What is shown and asked before a bulk change begins.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    OVERRIDES, change_command, count_requeued, insert_dead_letters, lines_with, replay_command,
    totals,
};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, any_era)]
async fn an_unattended_selection_needs_an_expected_count(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 101).await;

    let refused = replay_command(&db, &["--yes"]).run().expect_status(2);
    refused.assert_stderr_contains("--expect 101");

    for flags in [&[][..], &["--max-items", "101"]] {
        let dry_run = replay_command(&db, &[&["--dry-run"], flags].concat())
            .run()
            .expect_status(0);
        let needed = lines_with(&dry_run.stderr, "--yes");
        assert_eq!(
            needed.contains("--expect 101"),
            flags.is_empty(),
            "{needed}"
        );
        screens.add_part(&dry_run, "lines with --yes", needed);
    }

    replay_command(&db, &["--yes", "--expect", "100"])
        .run()
        .expect_status(6);
    replay_command(&db, &["--yes", "--max-items", "100"])
        .run()
        .expect_status(6);
    replay_command(&db, &[]).run().expect_status(5);
    change_command(&db, &["replay", "--yes"])
        .run()
        .expect_status(2);
    assert_eq!(count_requeued(&db).await, (0, 0));
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
    assert_eq!(
        totals(
            &replay_command(&db, &["--yes", "--max-items", "101"])
                .run()
                .expect_status(0)
        )[1],
        json!(101)
    );
}

#[suite::test(any_era)]
async fn a_selection_that_finds_nothing_leaves_no_record(db: TestDatabase) {
    for mode in [&["--yes"][..], &["--plan-only"], &["--dry-run"]] {
        let nothing = replay_command(&db, mode).run().expect_status(0);
        assert_eq!(
            nothing.json()["summary"]["operation_id"],
            Value::Null,
            "{mode:?}"
        );

        replay_command(&db, &[mode, &["--fail-if-empty"]].concat())
            .run()
            .expect_status(4);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(any_era)]
async fn a_person_sees_the_plan_and_may_decline(db: TestDatabase) {
    insert_dead_letters(&db, 3).await;
    let args = [
        &["replay", "--type", "Bulk.*", "--reason", "r"],
        &OVERRIDES[..],
    ]
    .concat();

    for (answer, status, moved) in [("n", 5, 0), ("y", 0, 3)] {
        let mut terminal = Whizbang::new(&db).args(&args).spawn_on_terminal();
        terminal.expect("Replay 3 dead letters");
        terminal.expect("Continue?");
        terminal.send(&format!("{answer}\r"));

        let output = terminal.finish();
        assert_eq!(output.status, status, "{}", output.stdout);
        assert_eq!(count_requeued(&db).await, (moved, moved));
    }

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);

    let states: String = db
        .scalar(
            "SELECT string_agg(state, ' ' ORDER BY started_at) FROM whizbang_operator.operations",
        )
        .await;
    assert_eq!(states, "settled", "what was declined was never begun");
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_plan_has_warnings_about_the_selection_as_a_whole(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_1024, Era::V0_2603, Era::V0_4521]);
    insert_dead_letters(&db, 5).await;
    let instance = db.insert(Row::live_instance()).await;
    db.execute(&format!(
        "UPDATE wh_dead_letters AS d
         SET recovery_status = change.status, operator_disposition = change.disposition,
             next_recovery_at = change.next_at, generation = change.generation,
             dead_lettered_by = change.instance
         FROM (SELECT dead_letter_id, row_number() OVER (ORDER BY stream_id DESC) AS nth
               FROM wh_dead_letters) AS one
         JOIN (VALUES (1, 2, 2, NULL, 'old', '{instance}'::uuid),
                      (2, 2, 0, NULL, 'old', NULL),
                      (3, 0, 0, now() + interval '1h', 'old', NULL),
                      (4, 0, 0, NULL, 'old', NULL),
                      (5, 0, 0, now() - interval '1h', 'new', NULL))
             AS change (nth, status, disposition, next_at, generation, instance) USING (nth)
         WHERE one.dead_letter_id = d.dead_letter_id"
    ))
    .await;

    let seen = db
        .insert(
            DeadLetter::inbox()
                .message_type("Bulk.Placed")
                .generation("old"),
        )
        .await;

    let newest_sql = "UPDATE wh_dead_letters SET dead_letter_id = \
                      'ffffffff-ffff-7fff-bfff-ffffffffffff' WHERE generation = 'new'";
    db.execute(newest_sql).await;

    let observed = db.era() != Era::V0_962;
    if observed {
        let message: Uuid = db
            .scalar(&format!(
                "SELECT source_id FROM wh_dead_letters WHERE dead_letter_id = '{seen}'"
            ))
            .await;
        db.insert(Row::deduplication(message, 4)).await;
    }

    let plan = replay_command(&db, &["--dry-run"]).run().expect_status(0);
    add_warnings_and_objections(&mut screens, &plan);

    // Items that a flag allows are still counted.
    db.execute("UPDATE wh_dead_letters SET recovery_status = 4 WHERE generation = 'new'")
        .await;
    let overridden = replay_command(&db, &["--dry-run", "--override-disposition"])
        .run()
        .expect_status(0);
    add_warnings_and_objections(&mut screens, &overridden);
}

/// Adds a plan's warnings and objections to the snapshot. They are sorted, because their order
/// depends on random ids.
fn add_warnings_and_objections(screens: &mut Screens, plan: &Output) {
    let report = plan.json();
    let rows = report["data"].as_array().unwrap().iter();
    let mut lines: Vec<String> = rows
        .filter(|row| row["by"] == "warning" || row["by"] == "objection")
        .map(|row| format!("{} {} {}", row["by"], row["value"], row["count"]))
        .collect();
    lines.sort();
    screens.add_part(plan, "warnings and objections", lines.join("\n"));
}

#[suite::test(full, era(V0_2603))]
async fn the_preview_of_a_very_large_change_is_estimated_from_all_its_streams(db: TestDatabase) {
    db.insert(DeadLetter::outbox().error("System.TimeoutException: timed out"))
        .await;

    // Only the last quarter of the streams has messages that can be replayed.
    db.execute(
        "ALTER TABLE wh_dead_letters DISABLE TRIGGER USER;
         INSERT INTO wh_dead_letters
         SELECT copy.*
         FROM wh_dead_letters AS d, generate_series(1, 40000) AS n,
              jsonb_populate_record(d, jsonb_build_object(
                  'dead_letter_id', md5('letter' || n)::uuid, 'source_id', md5(n::text)::uuid,
                  'stream_id', lpad(n::text, 32, '0')::uuid, 'message_type', 'Bulk.Placed',
                  'envelope', CASE WHEN n > 30000 THEN d.envelope ELSE '{}' END)) AS copy;
         UPDATE wh_dead_letters SET error_text = 'System.NullReferenceException: boom'
         WHERE source_id = md5('39999')::uuid;
         ANALYZE wh_dead_letters",
    )
    .await;

    let output = Whizbang::new(&db)
        .args(["replay", "--type", "Bulk.*", "--dry-run"])
        .args(OVERRIDES)
        .run()
        .expect_status(0);
    let number_after = |words: &str| -> u64 {
        let (_, rest) = output.stdout.split_once(words).expect(&output.stdout);
        rest.split(' ').next().unwrap().parse().unwrap()
    };

    let replayed = number_after("would replay about ");
    assert!((8_000..12_000).contains(&replayed), "{output:?}");
    assert_eq!(replayed + number_after("Skipping about "), 40_000);
    assert!(
        output.stdout.contains(&format!("{replayed} Placed")),
        "{output:?}"
    );
    assert!(
        output
            .stdout
            .contains("1 of them will fail again unless a fix"),
        "{output:?}"
    );
}

#[suite::test(full, era(V0_2603))]
async fn an_estimate_makes_no_promise_about_the_end_of_a_long_stream(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;

    // In each of 400 streams, the 30th of 100 messages is damaged and holds back the rest.
    db.execute(
        "ALTER TABLE wh_dead_letters DISABLE TRIGGER USER;
         INSERT INTO wh_dead_letters
         SELECT copy.*
         FROM wh_dead_letters AS d, generate_series(0, 39999) AS n,
              jsonb_populate_record(d, jsonb_build_object(
                  'dead_letter_id', md5('letter' || n)::uuid, 'message_type', 'Bulk.Placed',
                  'source_id', lpad(n::text, 32, '0')::uuid,
                  'stream_id', md5('stream' || n / 100)::uuid,
                  'envelope', CASE WHEN n % 100 = 29 THEN '{}' ELSE d.envelope END)) AS copy;
         ANALYZE wh_dead_letters",
    )
    .await;

    let output = Whizbang::new(&db)
        .args(["replay", "--type", "Bulk.*", "--dry-run"])
        .args(OVERRIDES)
        .run()
        .expect_status(0);

    for words in ["would replay up to 40000", "Many more may be skipped"] {
        assert!(output.stdout.contains(words), "{output:?}");
    }
}
