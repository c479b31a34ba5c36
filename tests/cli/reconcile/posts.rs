//! What the team is told about the nightly jobs and their findings.

use serde_json::Value;

use super::aftermath::pass_days;
use super::guesses::{prompt_config, silent_for};
use super::quiet::{change, insert_sagas, ship, undecided};
use super::{APPLY, reconcile};
use crate::cross_cutting::notify::Webhook;
use crate::saga::repair::insert_captured_checkout;
use crate::saga::{rows, saga_with};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

pub(super) struct Team<'d> {
    db: &'d TestDatabase,
    pub webhook: Webhook,
    /// The posts of the last command.
    pub posts: Vec<Value>,
    screens: Screens,
    /// Has the runbook, whose path identifies the job.
    folder: tempfile::TempDir,
}

impl<'d> Team<'d> {
    pub fn new(db: &'d TestDatabase) -> Self {
        Self {
            db,
            webhook: Webhook::start(),
            posts: Vec::new(),
            screens: Screens::new(),
            folder: tempfile::tempdir().unwrap(),
        }
    }

    /// Runs a command, and returns the problems that it posts.
    pub fn run(&mut self, label: &str, config: &str, args: &[&str]) -> Vec<Value> {
        let program = Whizbang::new(self.db).config(config);
        let (_, posts) = self.webhook.run(program, "json", args);
        let problems = posts.iter().flat_map(|post| post["problems"].as_array());
        let problems = Vec::from_iter(problems.flatten().cloned());

        let describe = |problem: &Value| {
            let field = |name| problem[name].as_str().unwrap();
            let details = list_lines(&problem["details"]);
            let text = field("text");
            let first_detail = details.lines().next();
            let end = first_detail.and_then(|line| text.find(line));
            let summary = text[..end.unwrap_or(text.len())].trim_end();
            format!(
                "{}: {summary}\n{details}{}\n",
                field("state"),
                field("command")
            )
        };
        let events = posts
            .iter()
            .map(|post| format!("event {}\n{}", post["event"], list_lines(&post["notes"])));
        let text = String::from_iter(events.chain(problems.iter().map(describe)));
        self.posts = posts;
        self.screens.add_text(label, text);
        problems
    }

    pub fn run_job(&mut self, label: &str, config: &str, step: &str) -> Vec<Value> {
        let path = self.folder.path().join("nightly.toml");
        let runbook = format!("reason = 'r'\nyes = true\n[[step]]\n{step}");
        std::fs::write(&path, runbook).unwrap();
        self.run(label, config, &["runbook", path.to_str().unwrap()])
    }
}

fn list_lines(lines: &Value) -> String {
    let lines = lines.as_array().into_iter().flatten();
    String::from_iter(lines.map(|line| format!("{}\n", line.as_str().unwrap())))
}

#[suite::test(era(StandAlone))]
async fn a_look_is_no_news_but_each_shipment_after_a_refund_is(db: TestDatabase) {
    let mut team = Team::new(&db);
    let [first, second, _] = insert_sagas(&db).await;
    let config = prompt_config();
    team.run("at first", &config, &["check"]);

    reconcile(&db, &config, &[]).expect_status(0);
    assert!(team.run("after a look", &config, &["check"]).is_empty());

    for saga in [first, second] {
        change(&db, &format!("saga compensate {saga}")).expect_status(0);
    }
    for saga in [first, second] {
        ship(&db, saga).await;
        pass_days(&db, 1).await;
        reconcile(&db, &config, &[]).expect_status(0);

        let problems = team.run("after a shipment", &config, &["check"]);

        let text = problems[0]["text"].as_str().unwrap();
        assert!(text.contains(&first.to_string()) && text.contains(&saga.to_string()));
    }
}

#[suite::test(full, era(StandAlone))]
async fn a_job_says_why_it_failed_and_what_is_left(db: TestDatabase) {
    let mut team = Team::new(&db);
    let sagas @ [silent, _, _, _] = insert_sagas(&db).await;
    let repair = "name = 'repair'\nallow = [3]\n\
                  run = ['reconcile', 'checkout', '--apply', '--max-repairs', '2']";

    team.run_job("an outage", &silent_for(&sagas), repair);
    team.run_job("the next night", &silent_for(&[silent]), repair);
    team.run_job("the last refund", &silent_for(&[silent]), repair);
    team.run_job("nothing is new", &silent_for(&[silent]), repair);
    assert!(team.posts.is_empty());

    let invariants = r#"
        [[invariant]]
        name = "paid"
        query = "SELECT id AS saga_id FROM renamed"
        [[invariant]]
        name = "numbered"
        query = "SELECT state::int AS saga_id FROM checkouts"
        [[invariant]]
        name = "ended"
        query = "SELECT id AS saga_id FROM checkouts WHERE state = 'PAID'"
    "#;
    let check = "name = 'check'\nrun = ['invariant', 'check']";
    let problems = team.run_job("invariants", invariants, check);
    assert!(!problems[0].to_string().contains("invalid input"));
}

#[suite::test(era(StandAlone))]
async fn an_expired_approval_is_reported_only_if_its_plan_can_still_run(db: TestDatabase) {
    let mut screens = Screens::new();
    let [shipped, completed, held, _] = insert_sagas(&db).await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('reconcile', 0)")
        .await;
    let config = prompt_config();
    let planned = rows(&reconcile(&db, &config, APPLY).expect_status(3));
    for row in &planned {
        let plan = row["operation_id"].as_str().unwrap();
        let approve = ["operation", "approve", plan, "--reason", "r", "--yes"];
        let approver = Whizbang::new(&db).by_owner().config(&config);
        let approved = approver.args(approve).run().expect_status(0);
        approved.assert_stdout_contains("The next `reconcile --apply`");
    }

    ship(&db, shipped).await;
    db.insert(undecided(held)).await;
    db.execute(&format!(
        "UPDATE checkouts SET state = 'COMPLETED' WHERE id = '{completed}';
         SET session_replication_role = replica;
         UPDATE whizbang_operator.approvals SET expires_at = now() - interval '1 hour';
         RESET session_replication_role"
    ))
    .await;
    reconcile(&db, &config, &[]).expect_status(0);

    let check = Whizbang::new(&db)
        .args(["check", "pending-approvals"])
        .run();
    screens.add(&check);
    check.assert_stdout_contains("1 operation is waiting");
    let list = ["audit", "list", "--state", "awaiting-approval", "-o", "ids"];
    assert!(!Whizbang::new(&db).args(list).run().stdout.is_empty());
}

const ONE_REPAIR: &str = "name = 'repair'\nallow = [3]\n\
                          run = ['reconcile', 'checkout', '--apply', '--max-repairs', '1']";

#[suite::test(full, era(StandAlone))]
async fn a_customer_who_has_to_wait_is_news_but_a_cart_is_not(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<2>(&db).await;
    db.execute("DELETE FROM captures").await;
    team.run_job("only carts", &prompt_config(), ONE_REPAIR);
    assert!(team.posts.is_empty());

    for number in [3, 4] {
        insert_captured_checkout(&db, number, "PAID").await;
    }

    let problems = team.run_job("paid orders", &prompt_config(), ONE_REPAIR);
    assert_eq!(problems.len(), 1);

    insert_captured_checkout(&db, 5, "PAID").await;
    team.run_job("as many are left", &prompt_config(), ONE_REPAIR);
    assert_eq!(team.posts[0]["event"], "report");
}

#[suite::test(era(StandAlone))]
async fn a_failed_refund_is_not_resolved_by_the_next_run(db: TestDatabase) {
    let mut team = Team::new(&db);
    let [saga] = insert_sagas(&db).await;
    db.execute("ALTER TABLE refunds ADD CONSTRAINT provider_refuses CHECK (false)")
        .await;
    let config = prompt_config();

    for night in ["it fails", "the next night"] {
        assert_eq!(team.run_job(night, &config, ONE_REPAIR).len(), 1);
    }

    let show = saga_with(&db, &config, &["show", &saga.to_string()]);
    show.assert_stdout_contains("provider_refuses");
}

#[suite::test(era(StandAlone))]
async fn an_overcharge_is_posted_once_and_shown_as_the_reason(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<1>(&db).await;
    db.execute("UPDATE captures SET amount = 400").await;
    let config = prompt_config();

    assert_eq!(team.run_job("found", &config, ONE_REPAIR).len(), 1);
    assert!(
        team.run_job("the next night", &config, ONE_REPAIR)
            .is_empty()
    );
    saga_with(&db, &config, &["stuck"]).assert_stdout_contains("was captured");
}

#[suite::test(era(StandAlone))]
async fn a_refunded_saga_is_watched_until_its_probe_has_answered(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    change(&db, &format!("saga compensate {saga}")).expect_status(0);
    ship(&db, saga).await;
    let open = "SELECT coalesce(string_agg(substr(key, 38), ' '), '')
                FROM whizbang_operator.findings WHERE state = 'open'";

    for (days, config, expected) in [
        (1, silent_for(&[saga]), ""),
        (5, silent_for(&[saga]), ""),
        (1, silent_for(&[saga]), "shipment/unanswered"),
        (3, prompt_config(), "shipment"),
    ] {
        pass_days(&db, days).await;
        reconcile(&db, &config, &[]);
        assert_eq!(db.scalar::<String>(open).await, expected);
    }
}

#[suite::test(era(StandAlone))]
async fn a_job_posts_what_the_look_has_found_beyond_its_limit(db: TestDatabase) {
    let mut team = Team::new(&db);
    let [overcharged, _] = insert_sagas(&db).await;
    let overcharge = format!("UPDATE captures SET amount = 400 WHERE checkout = '{overcharged}'");
    db.execute(&overcharge).await;
    reconcile(&db, &prompt_config(), &["--limit", "1"]);

    let step = ONE_REPAIR.replace("--max-repairs", "--limit");
    let problems = team.run_job("the job", &prompt_config(), &step);

    assert!(problems[0].to_string().contains(&overcharged.to_string()));
}
