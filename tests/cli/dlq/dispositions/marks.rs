//! From 0.8901 on, the service marks a person's hold in `held_by_operator`.

use uuid::Uuid;

use super::run;
use crate::support::change::{make_change, run_change};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

async fn is_marked(db: &TestDatabase, letter: Uuid) -> bool {
    db.scalar(&format!(
        "SELECT held_by_operator FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
    ))
    .await
}

#[suite::test(quick, era(V0_8901))]
async fn a_hold_through_the_library_is_someone_elses_stop(db: TestDatabase) {
    let held = db.insert(DeadLetter::outbox_without_stream()).await;
    let by_service = DeadLetter::outbox_without_stream().needs_decision();
    db.insert(by_service).await;
    db.execute(&format!(
        "SELECT mark_dead_letter_held_by_operator('{held}')"
    ))
    .await;

    let on_hold = Whizbang::new(&db).args(["dlq", "list", "--status", "on-hold", "-o", "ids"]);
    assert_eq!(on_hold.run().stdout.trim(), held.to_string());
    assert_eq!(run_change(&db, "replay --all").json()["summary"]["done"], 1);
    for verb in ["replay", "dlq give-up", "dlq unhold"] {
        let refused = run_change(&db, &format!("{verb} {held}")).expect_status(6);
        assert_eq!(refused.json()["data"][0]["code"], "postponed", "{verb}");
    }
}

#[suite::test(era(V0_8901))]
async fn our_hold_sets_the_mark_and_whatever_ends_it_clears_it(db: TestDatabase) {
    for end in [
        "dlq unhold ID",
        "dlq retry-by-service ID",
        "replay ID",
        "undo",
    ] {
        let letter = db.insert(DeadLetter::outbox_without_stream()).await;
        make_change(&db, &format!("dlq hold {letter}"));
        assert!(is_marked(&db, letter).await);

        make_change(&db, &end.replace("ID", &letter.to_string()));

        assert!(!is_marked(&db, letter).await, "{end}");
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_hold_warns_only_if_the_restore_of_an_archive_would_end_it(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox().reason(27)).await;

    let output = run(&db, &["hold", &letter.to_string(), "-o", "json"]).expect_status(0);

    let warnings = output.json()["data"][0]["warnings"].to_string();
    let has_mark = db.era() == Era::V0_8901;
    assert_eq!(warnings.contains("archive"), !has_mark, "{warnings}");
}
