//! What `audit` shows on a terminal.

use super::change_dead_letter;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

fn run_on_terminal(db: &TestDatabase, line: &str) -> Output {
    let command = Whizbang::new(db).args(line.split(' '));
    command.run_on_terminal().expect_status(0)
}

#[suite::test(quick, era(V0_1024))]
async fn the_list_leads_to_what_a_change_did(db: TestDatabase) {
    let mut screens = Screens::new();
    screens.add(&run_on_terminal(&db, "audit list"));

    let id = db.insert(DeadLetter::outbox()).await;
    change_dead_letter(&db, "unhold", id, &["--actor", "bob@oncall-2"]);
    change_dead_letter(
        &db,
        "hold",
        id,
        &["--actor", "ada@oncall-1", "--ticket", "INC-7"],
    );

    let list = run_on_terminal(&db, "audit list");
    screens.add(&list);
    screens.add(&run_on_terminal(&db, list.next_steps()[0]));
    screens.add(&run_on_terminal(&db, "audit verify"));
}
