//! `check --ack` asks on a terminal, like any other change.

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

#[tokio::test]
async fn an_acknowledgement_is_recorded_only_after_a_yes() {
    // No instance is alive, so the check is critical.
    let db = TestDatabase::new(Era::EPlus).await;
    let ack = Whizbang::new(&db).args([
        "check",
        "--ack",
        "instances",
        "--until",
        "+1h",
        "--reason",
        "r",
    ]);

    for (answer, recorded) in [("n", 0), ("y", 1)] {
        let mut terminal = ack.spawn_on_terminal();
        terminal.expect("[y/");
        terminal.send_line(answer);
        terminal.finish();
        let count =
            "SELECT count(*) FROM whizbang_operator.operations WHERE action = 'acknowledge'";
        assert_eq!(db.scalar::<i64>(count).await, recorded, "{answer}");
    }
}
