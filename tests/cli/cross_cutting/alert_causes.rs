//! What `--notify` says about the causes of a problem, and about where it is.

use serde_json::{Value, json};
use uuid::Uuid;

use super::notify::Webhook;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const TIMEOUT: &str = "System.TimeoutException: no answer";
const REJECTION: &str = "Shop.PaymentException: card declined for 'Erika'";

async fn add_dead_letters(db: &TestDatabase, count: usize, error: &str, tenant: &str) {
    let hop = json!({"sc": {"v": {"Sc": {"t": tenant}}}});
    let envelope = json!({"event_data": {"h": [hop]}, "metadata": {}});
    for _ in 0..count {
        let letter = DeadLetter::outbox_without_stream()
            .needs_decision()
            .attempts(1)
            .reason(99)
            .at("-1h")
            .error(error)
            .message_type("Shop.ParcelSent, Shop")
            .column("envelope", envelope.clone());
        db.insert(letter).await;
    }
}

fn check(db: &TestDatabase, webhook: &Webhook, args: &[&str]) -> Vec<Value> {
    let args = [&["check"], args].concat();
    let (_, posts) = webhook.run(Whizbang::new(db), "json", &args);
    posts
}

/// Runs a command from a post, and then the change that it suggests. Returns how many messages that
/// changed.
fn follow_post(db: &TestDatabase, command: &Value, verb: &str) -> Value {
    let posted = command.as_str().unwrap().split(' ').skip(1);
    let screen = Whizbang::new(db).args(posted).run().expect_status(0);
    let text = screen.stdout + &screen.stderr;
    let start = text.find(&format!("whizbang {verb}")).expect(&text);
    let suggestion = text[start..].lines().next().unwrap();

    let words = suggestion.split("  ").next().unwrap().split(' ').skip(1);
    let output = Whizbang::new(db)
        .args(words.map(|word| word.replace("'..'", "fixed")))
        .args(["--yes", "-o", "json"])
        .run()
        .expect_status(0);
    output.json()["summary"]["done"].clone()
}

#[suite::test]
async fn a_new_cause_is_posted_with_the_command_that_says_what_to_do() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = Webhook::start();
    add_dead_letters(&db, 3, TIMEOUT, "small").await;
    assert_eq!(check(&db, &webhook, &["dead-letters"]).len(), 1);

    add_dead_letters(&db, 2, REJECTION, "big").await;
    let post = check(&db, &webhook, &["dead-letters"]).remove(0);
    assert_eq!(post["event"], "worse");
    assert!(check(&db, &webhook, &["dead-letters"]).is_empty());

    let [new, old] = &post["problems"][0]["causes"].as_array().unwrap()[..] else {
        panic!("{post}");
    };
    assert_eq!([&new["new"], &old["new"]], [true, false]);
    assert_eq!(
        old["advice"],
        "The error looks transient, so a replay may succeed. See what to do:"
    );
    assert_eq!(
        new["error"],
        "Shop.PaymentException: card declined for <quoted>"
    );
    assert_eq!(new["tenants"], json!([{"name": "big", "count": 2}]));
    assert_eq!(
        new["message_types"],
        json!([{"name": "ParcelSent", "count": 2}])
    );

    assert_eq!(follow_post(&db, &new["command"], "dlq give-up"), 2);
    assert_eq!(follow_post(&db, &old["command"], "replay"), 3);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 3);
    webhook.pass_minutes(30);
    assert_eq!(
        check(&db, &webhook, &["dead-letters"])[0]["event"],
        "resolved"
    );
}

#[suite::test]
async fn a_post_says_if_no_job_will_replay_the_messages() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox().needs_decision().error(TIMEOUT))
        .await;

    let post = check(&db, &Webhook::start(), &["dead-letters"]).remove(0);
    assert!(post.to_string().contains("A person must decide"), "{post}");
}

#[suite::test]
async fn poison_messages_are_posted_by_cause_too() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = Webhook::start();
    let add_poison = async |error: &str| {
        let row = WorkTable::Outbox.row().attempts(12).failed(error);
        db.insert(row.scheduled_in("4m")).await;
    };

    // `promote` takes the service's generation from a dead letter.
    db.insert(DeadLetter::outbox()).await;
    add_poison(TIMEOUT).await;
    add_poison(TIMEOUT).await;
    assert_eq!(check(&db, &webhook, &["poison"]).len(), 1);

    add_poison(REJECTION).await;
    let post = check(&db, &webhook, &["poison"]).remove(0);
    let cause = &post["problems"][0]["causes"][0];
    assert_eq!(cause["new"], true);
    let promote = cause["command"].as_str().unwrap();
    let promote = promote.replace("whizbang poison list", "promote");
    let promoted = Whizbang::new(&db)
        .args(promote.split(' '))
        .args(["--reason", "fixed", "--yes", "-o", "json"]);
    assert_eq!(promoted.run().expect_status(0).json()["summary"]["done"], 1);

    assert!(check(&db, &webhook, &["poison"]).is_empty());
    add_poison(REJECTION).await;
    assert!(
        check(&db, &webhook, &["poison"]).is_empty(),
        "errors may alternate between attempts"
    );
}

#[suite::test]
async fn a_post_says_where_it_is_from_and_has_the_number_of_its_check() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = Webhook::start();
    add_dead_letters(&db, 2, TIMEOUT, "small").await;
    db.insert(DeadLetter::outbox().reason(2)).await;

    let config = format!(
        "[profile.eu]\nurl = '{}'\nenvironment = 'staging'\n\n\
         [notify.team]\nurl = '{}'\nformat = 'json'",
        db.url(),
        webhook.url
    );
    Whizbang::without_database()
        .config(&config)
        .env("WHIZBANG_PROFILE", "eu")
        .args(["check", "dead-letters", "--notify", "team"])
        .run()
        .expect_status(1);

    let post = webhook.take_posts().remove(0);
    assert_eq!([&post["environment"], &post["profile"]], ["staging", "eu"]);
    assert!(post["title"].as_str().unwrap().starts_with("[staging] "));

    let problem = &post["problems"][0];
    assert_eq!(
        problem["text"],
        "3 open dead letters, of which 2 need a decision"
    );
    for command in [&problem["command"], &problem["causes"][0]["command"]] {
        assert!(command.as_str().unwrap().contains(" --profile eu"));
    }
}

#[suite::test]
async fn jobs_that_count_differently_keep_their_own_state() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = Webhook::start();
    add_dead_letters(&db, 1, TIMEOUT, "small").await;
    let row = WorkTable::Outbox.row().attempts(12).failed(TIMEOUT);
    db.insert(row.scheduled_in("4m")).await;

    for (name, flags) in [
        ("dead-letters", ["--new-within", "10m"]),
        ("poison", ["--min-attempts", "20"]),
    ] {
        assert_eq!(check(&db, &webhook, &[name]).len(), 1);
        assert!(check(&db, &webhook, &[name, flags[0], flags[1]]).is_empty());
        assert!(check(&db, &webhook, &[name]).is_empty());
    }
}

#[suite::test]
async fn a_post_does_not_call_a_message_transient_that_must_run_only_once() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = Webhook::start();
    let at_most_once = 1;
    let letter = DeadLetter::outbox().error(TIMEOUT);
    db.insert(letter.occurrence_of(Uuid::now_v7(), at_most_once))
        .await;

    let post = check(&db, &webhook, &["dead-letters"]).remove(0);
    assert_eq!(post["problems"][0]["causes"][0]["verdict"], "probe");
    assert_eq!(post["problems"][0]["causes"][0]["cause"], "check-first");
}
