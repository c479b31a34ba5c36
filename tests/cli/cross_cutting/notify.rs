//! `--notify`, against a listener on loopback.

use std::cell::Cell;
use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use chrono::{TimeDelta, Utc};
use serde_json::{Value, json};

use crate::migrate::{migrate, psql};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const SECRET: &str = "T000-s3cret";

pub struct Webhook {
    pub url: String,
    posts: Arc<Mutex<Vec<Value>>>,
    /// The status lines and headers of the next responses. Once they run out, the response is 200.
    answers: Arc<Mutex<VecDeque<&'static str>>>,
    /// How far the clock of the commands is ahead.
    minutes_passed: Cell<i64>,
}

impl Webhook {
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/{SECRET}", listener.local_addr().unwrap());
        let webhook = Self {
            url,
            posts: Arc::default(),
            answers: Arc::default(),
            minutes_passed: Cell::new(0),
        };
        let posts = Arc::clone(&webhook.posts);
        let answers = Arc::clone(&webhook.answers);
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten().map(BufReader::new) {
                let headers: Vec<String> = stream
                    .by_ref()
                    .lines()
                    .map(Result::unwrap)
                    .take_while(|line| !line.is_empty())
                    .collect();

                let length = headers.iter().find_map(|line| {
                    line.to_lowercase()
                        .strip_prefix("content-length: ")?
                        .parse()
                        .ok()
                });
                let mut body = vec![0; length.unwrap()];
                stream.read_exact(&mut body).unwrap();
                posts
                    .lock()
                    .unwrap()
                    .push(serde_json::from_slice(&body).unwrap());

                let answer = answers.lock().unwrap().pop_front().unwrap_or("200 OK");
                write!(
                    stream.get_mut(),
                    "HTTP/1.1 {answer}\r\nConnection: close\r\nContent-Length: 11\r\n\r\n{SECRET}"
                )
                .unwrap();
            }
        });

        webhook
    }

    /// Runs a command, and returns its output with what it posted.
    pub fn run(&self, program: Whizbang, format: &str, args: &[&str]) -> (Output, Vec<Value>) {
        let config = format!(
            "[notify.team]\nurl_command = 'echo {}'\nformat = '{format}'",
            self.url
        );
        let now = Utc::now() + TimeDelta::minutes(self.minutes_passed.get());
        let output = program
            .more_config(&config)
            .with_clock(&now.to_rfc3339())
            .args(args)
            .args(["--notify", "team", "-vv"])
            .run();
        assert!(
            !format!("{}{}", output.stdout, output.stderr).contains(SECRET),
            "{}",
            output.stderr
        );

        (output, self.take_posts())
    }

    /// Advances the clock by which the following runs decide whether to post.
    pub fn pass_minutes(&self, minutes: i64) {
        self.minutes_passed.update(|passed| passed + minutes);
    }

    pub fn take_posts(&self) -> Vec<Value> {
        std::mem::take(&mut self.posts.lock().unwrap())
    }

    /// Checks the dead letters, and returns the exit code with the events that were posted.
    fn check(&self, program: Whizbang) -> (i32, Vec<Value>) {
        let (output, posts) = self.run(program, "json", &["check", "dead-letters"]);
        (
            output.status,
            posts.iter().map(|post| post["event"].clone()).collect(),
        )
    }
}

async fn add_dead_letters(db: &TestDatabase, count: usize) {
    let envelope = json!({"event_data": {"card": "PAYLOAD"}, "scope": {"t": "<!channel> acme"}});
    for _ in 0..count {
        db.insert(
            DeadLetter::outbox()
                .needs_decision()
                .column("envelope", envelope.clone()),
        )
        .await;
    }
}

#[suite::test(quick)]
async fn a_read_only_job_posts_once_again_if_worse_and_once_when_it_clears() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .by_owner()
        .args(["migrate", "grants", "--read-only", "--role", &role])
        .run();
    db.psql(&grants.stdout).expect_status(0);

    let webhook = Webhook::start();
    let reader = || Whizbang::without_database().env("WHIZBANG_DATABASE_URL", &url);
    assert_eq!(webhook.check(reader()), (0, vec![]));

    add_dead_letters(&db, 2).await;
    let (_, posts) = webhook.run(reader(), "json", &["check", "dead-letters"]);
    assert_eq!(
        posts[0]["problems"][0]["command"],
        "whizbang dlq groups --status needs-decision"
    );
    assert_eq!(
        posts[0]["tenants"],
        json!([{"tenant": "<!channel> acme", "dead_letters": 2}])
    );

    add_dead_letters(&db, 1).await;
    assert_eq!(webhook.check(reader()), (1, vec![]));
    assert_eq!(
        webhook.check(Whizbang::new(&db)),
        (1, vec![json!("problem")]),
        "each role has its own state"
    );

    add_dead_letters(&db, 1).await;
    webhook.pass_minutes(180);
    assert_eq!(webhook.check(reader()), (1, vec![json!("worse")]));

    db.execute("DELETE FROM wh_dead_letters").await;
    assert_eq!(webhook.check(reader()), (0, vec![]));
    webhook.pass_minutes(30);
    assert_eq!(webhook.check(reader()), (0, vec![json!("resolved")]));
    assert_eq!(webhook.check(reader()), (0, vec![]));
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test]
async fn a_failed_post_keeps_the_result_and_is_tried_again() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let webhook = Webhook::start();
    webhook.answers.lock().unwrap().extend([
        "500 Oops",
        "302 Found\r\nLocation: /",
        "429 Wait\r\nRetry-After: 1",
        "429 Wait\r\nRetry-After: 600",
    ]);

    let (output, _) = webhook.run(Whizbang::new(&db), "json", &["check", "dead-letters"]);
    assert!(
        output.stdout.starts_with("WHIZBANG WARNING")
            && output
                .stderr
                .contains("could not post to team: the webhook answered 500")
    );
    assert_eq!(
        webhook.check(Whizbang::new(&db)).1.len(),
        1,
        "a redirect is not followed"
    );
    assert_eq!(
        webhook.check(Whizbang::new(&db)).1.len(),
        2,
        "a short wait is within the run"
    );
    assert_eq!(
        webhook.check(Whizbang::new(&db)),
        (1, vec![]),
        "a long wait outlasts it"
    );

    db.execute(
        "UPDATE whizbang_operator.notifications SET posted = posted || '{\"not_before\": 0}'",
    )
    .await;
    assert_eq!(
        webhook.check(Whizbang::new(&db)),
        (1, vec![json!("problem")])
    );
    assert_eq!(webhook.check(Whizbang::new(&db)), (1, vec![]));

    for (check, status) in [("dead-letters", 1), ("backlog", 3)] {
        let unknown = Whizbang::new(&db)
            .args(["check", check, "--notify", "typo"])
            .run()
            .expect_status(status);
        unknown.assert_stderr_contains("has no [notify.typo]");
    }
}

#[suite::test]
async fn the_post_after_an_acknowledgement_says_who_silenced_the_check() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let webhook = Webhook::start();

    assert_eq!(webhook.check(Whizbang::new(&db)).1, [json!("problem")]);

    let acknowledge = [
        "check",
        "--ack",
        "dead-letters",
        "--until",
        "+1h",
        "--reason",
        "known",
        "--actor",
        "ada",
    ];
    Whizbang::new(&db).args(acknowledge).run().expect_status(0);

    let (_, posts) = webhook.run(Whizbang::new(&db), "json", &["check", "dead-letters"]);
    assert_eq!(posts[0]["event"], "acknowledged");
    assert!(
        posts[0]["notes"][0]
            .as_str()
            .unwrap()
            .contains("acknowledged by ada"),
        "{posts:?}"
    );

    assert_eq!(webhook.check(Whizbang::new(&db)), (0, vec![]));
    db.execute("DELETE FROM wh_dead_letters").await;
    webhook.pass_minutes(30);
    assert_eq!(webhook.check(Whizbang::new(&db)).1, [json!("resolved")]);
}

#[suite::test]
async fn a_step_that_reports_only_new_dead_letters_never_posts_an_all_clear() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("page.toml");
    let seen = dir.path().join("seen");
    let step = format!(
        "[[step]]\nname = 'page'\nrun = ['dlq', 'list', '--fail-if-new', '{}']",
        seen.display()
    );
    std::fs::write(&file, step).unwrap();

    let webhook = Webhook::start();
    let run = || {
        webhook
            .run(
                Whizbang::new(&db),
                "json",
                &["runbook", file.to_str().unwrap()],
            )
            .1
    };

    for _ in 0..2 {
        add_dead_letters(&db, 1).await;
        assert_eq!(
            run()[0]["problems"][0]["command"],
            "whizbang dlq list --fail-if-found"
        );
    }

    webhook.pass_minutes(60);
    assert_eq!(run(), Vec::<Value>::new());

    // The step won't find this dead letter again, so the history has to keep its page.
    webhook.answers.lock().unwrap().push_back("403 Forbidden");
    add_dead_letters(&db, 1).await;
    assert!(run()[0]["problems"][0]["unsent_since"].is_null());
    assert!(run()[0]["problems"][0]["unsent_since"].is_string());
    assert_eq!(run(), Vec::<Value>::new());
}

#[suite::test]
async fn overlapping_runs_on_different_machines_post_once() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let webhook = Webhook::start();
    // The slow command keeps each run between reading and writing its history.
    let config = format!(
        "[notify.team]\nurl_command = 'sleep 1; echo {}'\nformat = 'json'",
        webhook.url
    );

    let machines = [(); 3].map(|()| {
        let program = Whizbang::new(&db).config(&config);
        program.args(["check", "dead-letters", "--notify", "team"])
    });
    for run in machines.each_ref().map(Whizbang::spawn) {
        run.wait().expect_status(1);
    }
    assert_eq!(webhook.take_posts().len(), 1);
}

#[suite::test]
async fn a_local_file_keeps_the_history_if_the_database_cannot() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    db.execute("DROP FUNCTION whizbang_operator.notification_state")
        .await;
    let other = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&other, 1).await;

    let webhook = Webhook::start();
    let state = tempfile::tempdir().unwrap();
    let check = |db| {
        webhook
            .check(Whizbang::new(db).env("XDG_STATE_HOME", state.path()))
            .1
    };
    assert_eq!(check(&db), ["problem"]);
    assert_eq!(check(&db), [""; 0]);
    assert_eq!(check(&other), ["problem"], "each database has its own file");

    db.execute("DELETE FROM wh_dead_letters").await;
    webhook.pass_minutes(30);
    assert_eq!(check(&db), ["resolved"]);
}

#[suite::test]
async fn the_history_of_a_profile_survives_a_new_login() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let webhook = Webhook::start();
    let state = tempfile::tempdir().unwrap();
    let new_login = async || {
        let (role, url) = db.create_role().await;
        let grants = migrate(&db, &["grants", "--role", &role, "--read-only"]).expect_status(0);
        psql(&db, &grants.stdout).expect_status(0);
        url
    };
    let program = || Whizbang::new(&db).env("XDG_STATE_HOME", state.path());
    let check_as = |profile: &str, url: &str| {
        let program = program()
            .without_env("WHIZBANG_DATABASE_URL")
            .config(&format!(
                "[profile.{profile}]\nurl_command = \"echo '{url}'\""
            ))
            .env("WHIZBANG_PROFILE", profile);
        webhook.check(program).1
    };

    assert_eq!(check_as("monitor", &new_login().await), ["problem"]);
    assert_eq!(check_as("monitor", &new_login().await), [""; 0]);
    assert_eq!(check_as("other", &new_login().await), ["problem"]);

    db.execute("DELETE FROM wh_dead_letters").await;
    webhook.pass_minutes(30);
    assert_eq!(check_as("monitor", &new_login().await), ["resolved"]);
}

#[suite::test]
async fn a_migrated_history_keeps_its_problems_from_being_posted_again() {
    let without_types = "jsonb_build_object('tracked', (
        SELECT jsonb_object_agg(key, value || '{\"causes\": {}}') FROM jsonb_each(posted -> 'tracked')))";
    let without_times = "jsonb_build_object('acknowledged', '[]'::jsonb, 'problems', (
        SELECT jsonb_object_agg(key, jsonb_build_array(value #> '{peak,state}', value #> '{peak,count}'))
        FROM jsonb_each(posted -> 'tracked')))";

    for earlier_format in [without_types, without_times] {
        let db = TestDatabase::new(Era::StandAlone).await;
        let webhook = Webhook::start();
        let events = || webhook.check(Whizbang::new(&db)).1;
        add_dead_letters(&db, 1).await;
        assert_eq!(events(), ["problem"]);

        db.execute(&format!(
            "UPDATE whizbang_operator.notifications SET posted = {earlier_format};
             DELETE FROM whizbang_operator._sqlx_migrations WHERE version = 27"
        ))
        .await;
        let migrate = ["migrate", "run", "--reason", "r", "--yes"];
        let migrate = Whizbang::new(&db).by_owner().args(migrate);
        migrate.run().expect_status(0);
        assert_eq!(events(), [""; 0], "{earlier_format}");

        db.execute("DELETE FROM wh_dead_letters").await;
        webhook.pass_minutes(30);
        assert_eq!(events(), ["resolved"], "{earlier_format}");
    }
}

#[suite::test]
async fn without_stored_state_every_run_posts_and_says_so() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    db.execute("DROP FUNCTION whizbang_operator.notification_state")
        .await;

    let webhook = Webhook::start();
    let unreachable_server = || {
        Whizbang::without_database().env("WHIZBANG_DATABASE_URL", "postgres://ann:pw@127.0.0.1:1/x")
    };

    for (program, status) in [
        (Whizbang::new(&db), 1),
        (Whizbang::new(&db), 1),
        (unreachable_server(), 3),
        (unreachable_server(), 3),
    ] {
        let program = program.env("XDG_STATE_HOME", "/dev/null");
        let (output, posts) = webhook.run(program, "json", &["check", "dead-letters"]);
        assert!(output.expect_status(status).stderr.contains("on every run"));
        assert!(
            posts[0]["notes"][0]
                .as_str()
                .unwrap()
                .contains("on every run"),
            "{posts:?}"
        );
    }
}

#[suite::test]
async fn text_from_the_database_is_escaped_and_payloads_are_not_posted() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let hold = [
        "dlq",
        "hold",
        "--all",
        "--yes",
        "--reason",
        "<!here> [x](y) password=hunter2",
    ];
    Whizbang::new(&db).args(hold).run().expect_status(0);

    let webhook = Webhook::start();
    let slack = webhook
        .run(Whizbang::new(&db), "slack", &["report"])
        .1
        .remove(0)
        .to_string();
    assert!(
        slack.contains("&lt;!channel&gt; acme")
            && slack.contains("&lt;!here&gt;")
            && !slack.contains("<!"),
        "{slack}"
    );

    let teams = webhook
        .run(Whizbang::new(&db), "teams", &["report"])
        .1
        .remove(0);
    let blocks = teams["attachments"][0]["content"]["body"]
        .as_array()
        .unwrap();
    assert!(
        blocks
            .iter()
            .all(|block| block["inlines"][0]["type"] == "TextRun")
            && teams.to_string().contains("[x](y)")
    );

    for secret in ["PAYLOAD", "hunter2"] {
        assert!(
            !slack.contains(secret) && !teams.to_string().contains(secret),
            "{slack}"
        );
    }
}

#[suite::test]
async fn a_runbook_posts_the_step_that_failed() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("nightly.toml");
    std::fs::write(
        &file,
        "name = 'nightly'\n[[step]]\nname = 'look'\nrun = ['dlq', 'list', '--fail-if-found']",
    )
    .unwrap();

    let webhook = Webhook::start();
    let run = || {
        webhook
            .run(
                Whizbang::new(&db),
                "json",
                &["runbook", file.to_str().unwrap()],
            )
            .1
    };
    assert_eq!(
        run()[0]["problems"][0]["command"],
        "whizbang dlq list --fail-if-found"
    );
    assert_eq!(run(), Vec::<Value>::new());

    db.execute("DELETE FROM wh_dead_letters").await;
    webhook.pass_minutes(30);
    assert_eq!(run()[0]["event"], "resolved");
}

#[suite::test]
async fn the_post_about_a_failed_change_has_only_its_dry_run() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("nightly.toml");
    let missing = uuid::Uuid::max();
    let runbook =
        format!("reason = 'r'\nyes = true\n[[step]]\nname = 'p'\nrun = ['park', '{missing}']");
    std::fs::write(&file, runbook).unwrap();

    let args = ["runbook", file.to_str().unwrap()];
    let (_, posts) = Webhook::start().run(Whizbang::new(&db), "json", &args);
    assert_eq!(
        posts[0]["problems"][0]["command"],
        format!("whizbang park {missing} --dry-run")
    );
}

#[suite::test]
async fn an_unattended_job_that_cannot_start_says_so() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let args = ["check", "poison", "-w", "many"];
    let (_, posts) = Webhook::start().run(Whizbang::new(&db), "json", &args);
    assert_eq!(posts[0]["state"], "unknown");
}

#[suite::test]
async fn a_runbook_does_not_post_an_acknowledged_check_as_resolved() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_dead_letters(&db, 1).await;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("health.toml");
    let step = "[[step]]\nname = 'health'\nrun = ['check', 'dead-letters']";
    std::fs::write(&file, step).unwrap();

    let webhook = Webhook::start();
    let event = || {
        let args = ["runbook", file.to_str().unwrap()];
        let (_, posts) = webhook.run(Whizbang::new(&db), "json", &args);
        posts[0]["event"].clone()
    };
    assert_eq!(event(), "problem");

    Whizbang::new(&db)
        .args(["check", "--ack", "dead-letters"])
        .args(["--until", "+1h", "--reason", "known"])
        .run()
        .expect_status(0);
    assert_eq!(event(), "acknowledged");
}

#[suite::test(era(V0_4521))]
async fn a_post_does_not_depend_on_standard_output(db: TestDatabase) {
    add_dead_letters(&db, 2).await;
    let webhook = Webhook::start();
    let config = format!("[notify.team]\nurl = '{}'\nformat = 'json'", webhook.url);

    let output = Whizbang::new(&db)
        .config(&config)
        .args(["check", "dead-letters", "--notify", "team"])
        .run_with_stdout(std::path::Path::new("/dev/full"));
    assert_eq!(output.status, 1, "{output:?}");
    assert_eq!(webhook.take_posts()[0]["state"], "warning");
}

#[suite::test(era(V0_4521))]
async fn a_lost_post_turns_only_success_into_exit_code_3(db: TestDatabase) {
    add_dead_letters(&db, 2).await;
    let webhook = Webhook::start();
    let run = |args: &[&str]| {
        webhook.answers.lock().unwrap().push_back("404 Not Found");
        webhook.run(Whizbang::new(&db), "json", args).0.status
    };

    assert_eq!(run(&["report"]), 3);
    assert_eq!(run(&["check", "dead-letters"]), 1);
}

#[suite::test(era(V0_4521))]
async fn a_quiet_job_speaks_only_of_new_dead_letters(db: TestDatabase) {
    add_dead_letters(&db, 51).await;
    let dir = tempfile::tempdir().unwrap();
    let [job, paged] = ["job.toml", "paged"].map(|name| dir.path().join(name));
    let step = format!(
        "run = ['dlq', 'list', '--fail-if-new', '{}']",
        paged.display()
    );
    std::fs::write(&job, format!("[[step]]\nname = 'page'\n{step}")).unwrap();
    let run = || {
        Whizbang::new(&db)
            .args(["runbook", "-q"])
            .args([&job])
            .run()
    };
    run().expect_status(12);

    let quiet = run().expect_status(0);
    assert_eq!((quiet.stdout.as_str(), quiet.stderr.as_str()), ("", ""));

    let error = "System.TimeoutException: no answer";
    let id = db.insert(DeadLetter::outbox().error(error)).await;
    let output = run().expect_status(12);
    output.assert_stderr_contains(&format!("1 dead letter is new, such as {id}"));
    output.assert_stderr_contains("no answer");
}
