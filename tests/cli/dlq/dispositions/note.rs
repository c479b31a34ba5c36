//! `dlq note`.

use super::{fetch_status_and_disposition, run};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

#[suite::test(quick, any_era)]
async fn notes_are_appended_with_time_and_actor(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db
        .insert(DeadLetter::outbox().column("operator_notes", "as it was"))
        .await;

    run(&db, &["note", &id.to_string(), "called the broker team"]).expect_status(0);
    run(&db, &["note", &id.to_string(), "they answered: größer"]).expect_status(0);

    let notes: String = db
        .scalar("SELECT operator_notes FROM wh_dead_letters")
        .await;
    let lines: Vec<&str> = notes.lines().collect();
    assert_eq!(lines[0], "as it was");
    assert!(
        lines[1].ends_with("Z ana: note: called the broker team") && lines[1].starts_with("20"),
        "{notes}"
    );
    assert!(
        lines[2].ends_with("Z ana: note: they answered: größer"),
        "{notes}"
    );
    assert_eq!(fetch_status_and_disposition(&db, id).await, (0, 0));

    // The text is missing: the last argument is an id.
    let forgotten = run(&db, &["note", &id.to_string()]).expect_status(2);
    screens.add(&forgotten);

    for text in ["-", "two\nlines", "\u{1b}[2J", "\u{202e}gnihton", "  "] {
        run(&db, &["note", &id.to_string(), text]).expect_status(2);
    }

    assert_eq!(
        db.scalar::<String>("SELECT operator_notes FROM wh_dead_letters")
            .await,
        notes
    );
}
