//! A service without dead letters is called unsupported, and nothing is said of what it lacks.

use super::run;
use crate::support::database::TestDatabase;
use crate::support::living_service::TOO_LARGE;
use crate::support::message::Message;
use crate::support::row::Row;

#[suite::test(era(A))]
async fn no_screen_speaks_of_dead_letters_or_commit_sequences(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for _ in 0..2 {
        db.insert(Row::outbox().at("-1h").leased_by(instance, "4m"))
            .await;
    }
    let [event] = Message::events();
    db.insert(event.stored_event()).await;
    let failing = Row::outbox().id(event.id).stream(event.stream).attempts(12);
    let id = db
        .insert(failing.failed(TOO_LARGE).scheduled_in("4m"))
        .await;
    let received = db.insert(Row::inbox()).await;

    for line in [
        "overview".to_owned(),
        "poison list".to_owned(),
        format!("message show {id}"),
        format!("stream blocked {id}"),
        format!("retry {id} --dry-run"),
        format!("park {id} --until +1h --dry-run"),
        format!("park {received} --accept-deletion --dry-run"),
    ] {
        let output = run(&db, &line).expect_status(0);
        let text = (output.stdout + &output.stderr)
            .replace("no dead-letter table", "")
            .replace("dead-letters check", "");

        assert!(text.contains("is unsupported"), "{line}: {text}");
        for absent in ["dead-letter", "promote", "replay", "commit sequence"] {
            assert!(!text.contains(absent), "{line}: {text}");
        }
    }
}
