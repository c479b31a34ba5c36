//! A refusal names everything that is missing, and ends with a command that works.

use super::{insert_failing, read};
use crate::on_two_eras;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

on_two_eras!(an_error_names_all_the_flags_that_a_script_lacks);

async fn an_error_names_all_the_flags_that_a_script_lacks(db: TestDatabase) {
    let message = insert_failing(&db, 1, 1).await;

    let mut screens = Screens::new();
    for (line, status) in [
        (format!("promote {message}"), 2),
        (format!("promote {message} --yes"), 2),
        (format!("promote {message} --plan-only"), 2),
        ("promote --all".to_owned(), 2),
        ("promote --all --reason test".to_owned(), 5),
        ("promote --all --reason test --expect 1".to_owned(), 5),
    ] {
        screens.add(&read(&db, &line).expect_status(status));
    }
}
