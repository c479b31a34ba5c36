//! Dead letters are ordered by time rather than by id, because the service gives some of them
//! random ids.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;

/// Inserts old dead letters whose ids sort after every UUIDv7 and grow with age. Returns the ids,
/// newest first.
async fn insert_old_dead_letters(db: &TestDatabase, count: u128) -> Vec<Uuid> {
    let mut ids = Vec::new();
    for age in 1..=count {
        let id = Uuid::from_u128(0xf000_0000_0000_4000_8000_0000_0000_0000 + age);
        ids.push(
            db.insert(DeadLetter::outbox().id(id).at(&format!("-{age}d")))
                .await,
        );
    }
    ids
}

/// Follows the cursors to the end of the list, and returns the ids.
fn fetch_all_pages(db: &TestDatabase, flags: &[&str]) -> Value {
    let mut cursor: Option<String> = None;
    let mut ids = Vec::new();
    loop {
        let mut list = Whizbang::new(db)
            .args(["dlq", "list", "--limit", "2", "-o", "json"])
            .args(flags);
        if let Some(cursor) = &cursor {
            list = list.args(["--after", cursor]);
        }

        let page = list.run().expect_status(0).json();
        ids.extend(
            page["data"]
                .as_array()
                .unwrap()
                .iter()
                .map(|row| row["dead_letter_id"].clone()),
        );

        cursor = page["page"]["next"].as_str().map(str::to_owned);
        if cursor.is_none() {
            return json!(ids);
        }
    }
}

#[suite::test(era(V0_1024))]
async fn a_new_match_beyond_the_first_page_is_reported(db: TestDatabase) {
    let old = db.insert(DeadLetter::outbox().at("-2days")).await;
    db.insert(DeadLetter::outbox().needs_decision()).await;

    let watch = Whizbang::new(&db).args([
        "dlq",
        "list",
        "--status",
        "needs-decision",
        "--limit",
        "1",
        "--fail-if-new",
        "seen",
    ]);
    watch.run().expect_status(12);

    db.execute("UPDATE wh_dead_letters SET recovery_status = 2")
        .await;

    let output = watch.run().expect_status(12);
    output.assert_stderr_contains(&old.to_string());

    watch.run().expect_status(0);
}

#[suite::test(any_era)]
async fn a_new_dead_letter_comes_before_old_ones_with_random_ids(db: TestDatabase) {
    let mut ids = insert_old_dead_letters(&db, 4).await;
    let watch = Whizbang::new(&db).args(["dlq", "list", "--limit", "2", "--fail-if-new", "seen"]);
    watch.run().expect_status(12);
    watch.run().expect_status(0);

    ids.insert(0, db.insert(DeadLetter::outbox()).await);

    watch.run().expect_status(12);
    assert_eq!(fetch_all_pages(&db, &[]), json!(ids));

    ids.reverse();
    assert_eq!(fetch_all_pages(&db, &["--sort", "oldest"]), json!(ids));
}

#[suite::test(any_era)]
async fn the_newest_dead_letter_of_a_message_is_shown_first(db: TestDatabase) {
    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox()
            .id(Uuid::max())
            .source(message)
            .at("-1d")
            .given_up(),
    )
    .await;

    let newest = db.insert(DeadLetter::outbox().source(message)).await;

    let shown = Whizbang::new(&db)
        .args(["dlq", "show", &message.to_string(), "-o", "json"])
        .run();
    assert_eq!(
        shown.expect_status(0).json()["data"][0]["dead_letter_id"],
        json!(newest)
    );
}

#[suite::test(era(V0_1024))]
async fn a_truncated_list_of_ids_warns_even_when_quiet(db: TestDatabase) {
    insert_old_dead_letters(&db, 3).await;
    let list = |limit| {
        Whizbang::new(&db)
            .args(["dlq", "list", "-q", "-o", "ids", "--limit", limit])
            .run()
    };

    let cut = list("2").expect_status(0);
    assert!(
        cut.stderr.starts_with("warning:") && cut.stderr.contains("--limit"),
        "{}",
        cut.stderr
    );
    assert_eq!(list("3").expect_status(0).stderr, "");
}
