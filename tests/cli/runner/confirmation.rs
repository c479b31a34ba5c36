//! The runner changes only what the requester saw and confirmed.

use serde_json::{Value, json};

use super::Team;
use crate::support::data::DeadLetter;
use crate::support::row::Row;

#[suite::test]
async fn only_what_the_preview_showed_as_ready_is_changed() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let ids = team.insert_dead_letters(3).await;
    team.request(&["dlq", "hold", &ids[0]]).expect_status(0);

    let mut terminal = team
        .change_command(&["replay", "--all"])
        .spawn_on_terminal();
    terminal.expect("[y/N]");

    // Both would be replayed if the runner selected again.
    team.request(&["dlq", "unhold", &ids[0], "--allow-lossy"])
        .expect_status(0);
    team.insert_dead_letters(1).await;
    terminal.send_line("y");

    let output = terminal.finish().expect_status(0);
    output.assert_stdout_contains("Replayed 2 dead letters");

    let replayed_sql = "SELECT array_agg(message_id::text ORDER BY message_id) FROM wh_outbox";
    assert_eq!(team.db.scalar::<Vec<String>>(replayed_sql).await, ids[1..]);
}

#[suite::test]
async fn a_refused_item_stays_out_of_a_plan_that_runs_in_chunks() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let ids = team.insert_dead_letters(4).await;
    let set_status = |code: i32| {
        format!(
            "UPDATE wh_dead_letters SET recovery_status = {code} WHERE source_id = '{}'",
            ids[0]
        )
    };
    team.db.execute(&set_status(4)).await;

    let mut terminal = team
        .change_command(&[
            "replay",
            "--status",
            "undecided",
            "--status",
            "given-up",
            "--chunk",
            "1",
        ])
        .spawn_on_terminal();
    terminal.expect("[y/N]");
    team.db.execute(&set_status(0)).await;
    terminal.send_line("y");
    terminal.finish().expect_status(3);

    let replayed_sql = "SELECT array_agg(message_id::text ORDER BY message_id) FROM wh_outbox";
    assert_eq!(team.db.scalar::<Vec<String>>(replayed_sql).await, ids[1..]);
}

#[suite::test]
async fn declining_the_prompt_submits_nothing() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.insert_dead_letters(1).await.remove(0);

    let mut terminal = team
        .change_command(&["dlq", "hold", &id])
        .spawn_on_terminal();
    terminal.expect("[y/N]");
    terminal.send_line("n");
    terminal.finish().expect_status(5);
    team.change_command(&["dlq", "hold", &id])
        .run()
        .expect_status(5);

    assert_eq!(team.count_rows("whizbang_operator.requests").await, 0);
}

#[suite::test]
async fn a_row_that_arrives_in_another_table_during_the_prompt_stays_unchanged() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let id = team.db.insert(Row::outbox().failed("timeout")).await;

    let mut terminal = team
        .change_command(&["park", "--error-contains", "timeout"])
        .spawn_on_terminal();
    terminal.expect("[y/N]");
    team.db.insert(Row::inbox().id(id).failed("timeout")).await;
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    let parked =
        |table: &str| format!("SELECT count(*) FROM {table} WHERE scheduled_for > '9000-01-01'");
    assert_eq!(team.db.scalar::<i64>(&parked("wh_outbox")).await, 1);
    assert_eq!(team.db.scalar::<i64>(&parked("wh_inbox")).await, 0);
}

#[suite::test(full)]
async fn a_hold_during_the_prompt_is_not_overridden() {
    for selection in ["IDS", "--all", "--all --chunk 1"] {
        let team = Team::new().await;
        let _runner = team.start_runner().await;
        let ids = team.insert_dead_letters(2).await;

        let selection = selection.replace("IDS", &ids.join(" "));
        let give_up = team
            .change_command(&["dlq", "give-up"])
            .args(selection.split(' '));
        let mut terminal = give_up.spawn_on_terminal();
        terminal.expect("[y/N]");
        team.request(&["dlq", "hold", &ids[0]]).expect_status(0);
        terminal.send_line("y");

        terminal.finish().expect_status(3);
        assert_eq!(team.count_held().await, 1, "{selection}");
    }
}

#[suite::test]
async fn an_override_that_was_granted_at_the_prompt_is_recorded_as_such() {
    for flags in [&[][..], &["--chunk", "1"]] {
        let team = Team::new().await;
        let _runner = team.start_runner().await;
        for _ in 0..2 {
            team.db.insert(DeadLetter::outbox()).await;
        }

        let replay = team.change_command(&["replay", "--all"]).args(flags);
        let mut terminal = replay.spawn_on_terminal();
        terminal.expect("all 2?");
        terminal.send_line("y");
        terminal.finish().expect_status(0);

        let granted = "SELECT parameters -> 'granted_at_prompt' FROM whizbang_operator.operations";
        assert_eq!(
            team.db.scalar::<Value>(granted).await,
            json!(["--allow-unknown-order"])
        );
    }
}
