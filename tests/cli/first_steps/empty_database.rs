//! The commands that a new user runs on an empty database, with no flags but the required ones.

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

fn run_as_owner(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).by_owner().args(line.split(' ')).run()
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_migration_says_that_the_services_tables_are_missing() {
    let db = TestDatabase::empty().await;
    let mut screens = Screens::new();
    for line in [
        "migrate status",
        "migrate run --dry-run",
        "migrate run --reason test --yes",
        "migrate status",
        "migrate run --stand-alone --reason test --yes",
        "migrate status",
    ] {
        screens.add(&run_as_owner(&db, line).expect_status(0));
    }
}
