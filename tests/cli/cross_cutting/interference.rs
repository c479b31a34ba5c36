//! A change skips the items that a colleague changed while its prompt was open.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn command(db: &TestDatabase, actor: &str, line: &str) -> Whizbang {
    Whizbang::new(db)
        .args(line.split(' '))
        .env("WHIZBANG_ACTOR", actor)
        .env("WHIZBANG_REASON", "INC-1")
        .env("NO_COLOR", "1")
}

fn run_as_colleague(db: &TestDatabase, line: &str) -> Output {
    let colleague = command(db, "omar", line).args(["--yes"]);
    colleague.run().expect_status(0)
}

/// Confirms a change after a colleague has run `interference` during its prompt.
fn confirm_after(db: &TestDatabase, change: &str, interference: &str) -> Output {
    let change = command(db, "maria", change);
    let mut terminal = change.spawn_on_terminal();
    terminal.expect("Continue?");
    run_as_colleague(db, interference);
    terminal.send_line("y");
    terminal.finish()
}

async fn insert_letter(db: &TestDatabase) -> Uuid {
    db.insert(DeadLetter::outbox_without_stream()).await
}

/// Counts the items with this id that Maria has changed.
async fn count_changes(db: &TestDatabase, id: Uuid) -> i64 {
    db.scalar(&format!(
        "SELECT count(*)
         FROM whizbang_operator.items AS i
         JOIN whizbang_operator.operations AS o USING (operation_id)
         WHERE o.actor = 'maria' AND i.result = 'done'
           AND '{id}' IN (i.message_id, i.dead_letter_id)"
    ))
    .await
}

#[suite::test(quick, era(V0_1024))]
async fn a_hold_during_the_prompt_stops_a_replay_by_id(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = insert_letter(&db).await;
    let replay = format!("replay {id}");

    let skipped = confirm_after(&db, &replay, &format!("dlq hold {id}")).expect_status(6);
    let result = &skipped.stdout[skipped.stdout.rfind('▲').unwrap()..];
    screens.add_part(&skipped, "result", result);
    assert_eq!(count_changes(&db, id).await, 0);

    // An operator who has seen the hold may replay it, whatever happens to other dead letters.
    let other = insert_letter(&db).await;
    let replay = format!("{replay} --include-postponed");
    confirm_after(&db, &replay, &format!("dlq hold {other}")).expect_status(0);
    assert_eq!(count_changes(&db, id).await, 1);
}

#[suite::test]
async fn a_changed_dead_letter_is_skipped_however_it_was_selected() {
    for (change, interference) in [
        ("dlq give-up IDS", "dlq hold"),
        ("dlq give-up --all", "dlq hold"),
        ("dlq give-up --all --chunk 1", "dlq hold"),
        ("replay IDS --chunk 1", "dlq hold"),
        ("replay --all", "dlq give-up"),
    ] {
        let db = TestDatabase::new(Era::V0_1024).await;
        let changed = insert_letter(&db).await;
        let other = insert_letter(&db).await;

        let change = change.replace("IDS", &format!("{changed} {other}"));
        confirm_after(&db, &change, &format!("{interference} {changed}")).expect_status(3);

        assert_eq!(count_changes(&db, changed).await, 0, "{change}");
        assert_eq!(count_changes(&db, other).await, 1, "{change}");
    }
}

#[suite::test]
async fn a_row_that_is_parked_during_the_prompt_stays_parked() {
    for change in [
        "retry ID",
        "promote ID --generation whizbang/1",
        "retry --error-contains timeout",
        "promote --error-contains timeout --generation whizbang/1",
    ] {
        let db = TestDatabase::new(Era::V0_1024).await;
        let id = db.insert(Row::outbox().failed("timeout")).await;
        db.execute("UPDATE wh_outbox SET scheduled_for = now() + interval '4 minutes'")
            .await;

        let change = change.replace("ID", &id.to_string());
        confirm_after(&db, &change, &format!("park {id}")).expect_status(6);

        let parked = "SELECT count(*) FROM wh_outbox WHERE scheduled_for > '9000-01-01'";
        assert_eq!(db.scalar::<i64>(parked).await, 1, "{change}");
    }
}

#[suite::test(era(V0_1024))]
async fn applying_a_plan_previews_its_items_and_skips_those_that_change(db: TestDatabase) {
    let mut screens = Screens::new();
    let changed = insert_letter(&db).await;
    let other = insert_letter(&db).await;
    let plan = command(&db, "maria", "dlq give-up --all --plan-only -o json");
    let plan = plan.run().expect_status(0).json();
    let plan = plan["summary"]["operation_id"].as_str().unwrap();

    let apply = format!("operation apply {plan}");
    let applied = confirm_after(&db, &apply, &format!("dlq hold {changed}")).expect_status(3);

    let (preview, _) = applied.stdout.split_once("Continue?").unwrap();
    screens.add_part(&applied, "preview", preview);
    assert_eq!(count_changes(&db, changed).await, 0);
    assert_eq!(count_changes(&db, other).await, 1);
}

#[suite::test(era(V0_1024))]
async fn the_chunks_that_a_colleague_committed_before_the_preview_do_not_count(db: TestDatabase) {
    insert_letter(&db).await;
    insert_letter(&db).await;

    // This trigger interrupts the hold after its first chunk.
    db.execute(
        "CREATE FUNCTION fail_second_hold() RETURNS trigger LANGUAGE plpgsql AS $$
         BEGIN
             IF (SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2) > 1 THEN
                 RAISE EXCEPTION 'not now' USING ERRCODE = 'insufficient_privilege';
             END IF;
             RETURN NULL;
         END $$;
         CREATE TRIGGER fail_second_hold AFTER UPDATE ON wh_dead_letters
             FOR EACH ROW EXECUTE FUNCTION fail_second_hold()",
    )
    .await;
    let hold = command(&db, "omar", "dlq hold --all --chunk 1 --yes");
    hold.run().expect_status(9);
    db.execute("DROP TRIGGER fail_second_hold ON wh_dead_letters")
        .await;

    let held: Uuid = db
        .scalar("SELECT dead_letter_id FROM wh_dead_letters WHERE operator_disposition = 2")
        .await;
    let hold: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;

    let resume = format!("operation resume {hold}");
    let replay = format!("replay {held} --include-postponed");
    confirm_after(&db, &replay, &resume).expect_status(0);
}

/// Stores Maria's plan for a change, and returns the command that applies it.
async fn store_plan(db: &TestDatabase, change: &str) -> Whizbang {
    let plan = command(db, "maria", change).args(["--plan-only"]);
    plan.run().expect_status(0);

    let sql = "SELECT operation_id::text FROM whizbang_operator.operations WHERE state = 'planned'";
    let operation: String = db.scalar(sql).await;
    command(db, "maria", &format!("operation apply {operation} --yes"))
}

#[suite::test(era(V0_1024))]
async fn a_stored_plan_skips_only_what_a_colleague_has_set_aside(db: TestDatabase) {
    let held = insert_letter(&db).await;
    let released = insert_letter(&db).await;
    let held_again = insert_letter(&db).await;
    let noted = insert_letter(&db).await;
    let held_by_planner = insert_letter(&db).await;
    let held_before = insert_letter(&db).await;
    run_as_colleague(&db, &format!("dlq hold {held_before}"));

    let replay =
        format!("replay {held} {released} {held_again} {noted} {held_by_planner} {held_before}");
    let apply = store_plan(&db, &format!("{replay} --include-postponed")).await;
    run_as_colleague(&db, &format!("dlq hold {held} {released} {held_again}"));
    run_as_colleague(&db, &format!("dlq unhold {held_again} --allow-lossy"));
    run_as_colleague(&db, "undo");
    run_as_colleague(&db, &format!("dlq unhold {released} --allow-lossy"));
    run_as_colleague(&db, &format!("dlq note {held} {noted} checked"));
    let own_hold = command(&db, "maria", &format!("dlq hold {held_by_planner} --yes"));
    own_hold.run().expect_status(0);

    let output = apply.run().expect_status(3);
    output.assert_stdout_contains("given up after the plan was stored");

    let open_sql = "SELECT array_agg(dead_letter_id ORDER BY dead_letter_id)
                    FROM wh_dead_letters WHERE recovered_at IS NULL";
    let mut expected = [held, held_again];
    expected.sort();
    assert_eq!(db.scalar::<Vec<Uuid>>(open_sql).await, expected);
}

#[suite::test(era(V0_1024))]
async fn another_role_is_a_colleague_even_under_the_planners_name(db: TestDatabase) {
    let id = insert_letter(&db).await;
    let apply = store_plan(&db, &format!("replay {id}")).await;

    let hold = command(&db, "maria", &format!("dlq hold {id} --yes"));
    hold.by_owner().run().expect_status(0);

    apply.run().expect_status(6);
}
