//! The default generation is the library's version, so an ordinary deploy doesn't change it.

use super::{field, run};
use crate::support::data::{CUSTOM_GENERATION, DeadLetter, GENERATION};
use crate::support::database::TestDatabase;

#[suite::test(era(StandAlone))]
async fn only_a_generation_of_the_application_makes_an_error_new(db: TestDatabase) {
    for (generation, is_new) in [(GENERATION, false), (CUSTOM_GENERATION, true)] {
        db.execute("DELETE FROM wh_dead_letters").await;
        db.insert(DeadLetter::outbox().generation(generation)).await;

        let groups = run(&db, &["dlq", "groups"]).expect_status(0);

        assert_eq!(groups.stdout.contains("(new)"), is_new, "{generation}");
    }
}

// On newer schemas, no sweep releases a held dead letter.
#[suite::test(era(V0_962))]
async fn a_hold_until_deploy_warns_if_no_ordinary_deploy_would_end_it(db: TestDatabase) {
    for (generation, warns) in [(GENERATION, true), (CUSTOM_GENERATION, false)] {
        let letter = DeadLetter::outbox_without_stream().generation(generation);
        let id = db.insert(letter).await.to_string();

        let hold = ["dlq", "hold", &id, "--until-deploy", "--dry-run"];
        let warnings = field(&db, &hold, "warnings")[0].to_string();

        assert_eq!(warnings.contains("An ordinary deploy"), warns, "{warnings}");
    }
}
