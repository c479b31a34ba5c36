//! The default generation is the library's version, so an ordinary deploy doesn't change it.

use super::run;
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
