//! What planners and approvers see on a terminal.

use super::GuardedDatabase;
use crate::support::command::Whizbang;
use crate::support::screens::Screens;

#[tokio::test]
async fn an_approver_sees_the_selection_and_every_override() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;

    let hold = "dlq hold --type Dual.* --until-deploy --override-disposition --rate 50/s --yes \
                --actor maria";
    let hold: Vec<&str> = hold.split(' ').collect();
    let planned = guarded.run(&guarded.maria, &hold).expect_status(5).json();
    let id = planned["summary"]["operation_id"].as_str().unwrap();

    let run_as_omar = |args: &[&str]| {
        Whizbang::new(&guarded.db)
            .env("WHIZBANG_DATABASE_URL", &guarded.omar.url)
            .env("WHIZBANG_ACTOR", "omar")
            .args(args)
            .run_on_terminal()
            .expect_status(0)
    };

    let list = run_as_omar(&["operation", "list"]);
    screens.add(&list);
    let show: Vec<&str> = list.next_steps()[0].split(' ').collect();
    screens.add(&run_as_omar(&show));

    let approved = run_as_omar(&["operation", "approve", id, "--yes", "--reason", "agreed"]);
    for flag in [
        "--type 'Dual.*'",
        "--override-disposition",
        "--until-deploy",
    ] {
        approved.assert_stdout_contains(flag);
    }
    screens.add(&approved);
    screens.add(&run_as_omar(&["policy", "show"]));
}
