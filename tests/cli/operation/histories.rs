//! A table of what can happen to a message after a change, and of what each reader says about it.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{Worker, publish};

#[derive(Clone, Copy)]
enum Step {
    /// A change to the message, by its current id.
    Change(&'static str),
    Edit,
    IsClaimed,
    Fails,
    Dies,
    IsSent,
    /// An earlier message of its stream is parked.
    IsBlocked,
}

use Step::{Change, Dies, Edit, Fails, IsBlocked, IsClaimed, IsSent};

const REPLAY: Step = Change("replay --allow-out-of-order --again");
const RESEND: Step = Change("replay --allow-out-of-order --resend");
const PROMOTE: Step = Change("promote --generation 1");
const HAND_OVER: Step = Change("dlq retry-by-service --at +2h --allow-unknown-order --allow-lossy");

struct History {
    name: &'static str,
    /// The readers are asked about the first.
    steps: &'static [Step],
    /// The fields of `audit show --each` and of `operation show --outcomes`.
    fields: [&'static str; 2],
    /// The exit code of `operation watch`, or `None` if it waits.
    watch: Option<i32>,
    offers_undo: bool,
}

const fn history(
    name: &'static str,
    steps: &'static [Step],
    fields: [&'static str; 2],
    watch: Option<i32>,
    offers_undo: bool,
) -> History {
    History {
        name,
        steps,
        fields,
        watch,
        offers_undo,
    }
}

#[rustfmt::skip]
const REPLAYS: &[History] = &[
    history("waits", &[REPLAY], ["waiting", "waiting"], None, true),
    history("is claimed", &[REPLAY, IsClaimed], ["waiting", "waiting"], None, false),
    history("fails in its queue", &[REPLAY, Fails], ["failed again", "failing"], None, false),
    history("dies", &[REPLAY, Dies], ["failed again", "dead-again"], Some(3), false),
    history("is parked", &[REPLAY, Change("park")], ["parked", "waiting"], Some(3), false),
    history("is parked and unparked", &[REPLAY, Change("park"), Change("unpark")], ["waiting", "waiting"], None, true),
    history("is parked for an hour", &[REPLAY, Change("park --until +1h")], ["waiting", "waiting"], None, false),
    history("is blocked", &[REPLAY, IsBlocked], ["blocked", "waiting"], Some(3), true),
    history("is promoted", &[REPLAY, PROMOTE], ["promoted", "dead-again"], Some(3), false),
    history("is promoted and given up", &[REPLAY, PROMOTE, Change("dlq give-up")], ["given-up", "dead-again"], Some(3), false),
    history("dies and is held", &[REPLAY, Dies, Change("dlq hold")], ["on-hold", "dead-again"], Some(3), false),
    history("dies and is replayed", &[REPLAY, Dies, REPLAY], ["waiting", "waiting"], None, false),
    history("is sent and resent", &[REPLAY, IsSent, RESEND], ["waiting", "waiting"], None, false),
    history("dies and is edited", &[REPLAY, Dies, Edit], ["waiting", "waiting"], None, false),
];

#[rustfmt::skip]
const OTHER_CHANGES: &[History] = &[
    history("a copy waits", &[Edit], ["waiting", "waiting"], None, true),
    history("a copy dies", &[Edit, Dies], ["failed again", "dead-again"], Some(3), false),
    history("a copy is sent", &[Edit, IsSent], ["left the queue", "settled"], Some(0), false),
    history("a copy's copy dies", &[Edit, Dies, Edit, Dies], ["failed again", "dead-again"], Some(3), false),
    history("is left to the service", &[HAND_OVER], ["will-be-retried", "not-requeued"], Some(0), true),
    history("is left to the service and held", &[HAND_OVER, Change("dlq hold")], ["on-hold", "not-requeued"], Some(3), false),
    history("is held and given up", &[Change("dlq hold"), Change("dlq give-up")], ["given-up", "not-requeued"], Some(0), false),
    history("is held", &[Change("dlq hold")], ["on-hold", "not-requeued"], Some(0), true),
];

/// The message whose history is being made.
struct Message<'d> {
    db: &'d TestDatabase,
    id: Uuid,
    stream: Uuid,
    edit_count: u32,
}

impl<'d> Message<'d> {
    async fn insert(db: &'d TestDatabase) -> Self {
        let (id, stream) = (Uuid::now_v7(), Uuid::now_v7());
        db.insert(DeadLetter::outbox().source(id).stream(stream))
            .await;
        Self {
            db,
            id,
            stream,
            edit_count: 0,
        }
    }

    fn change(&self, line: &str, input: &str) -> Value {
        let line = format!("{line} {} --reason r --yes -o json", self.id);
        let command = Whizbang::new(self.db).args(line.split(' ')).stdin(input);
        command.run().expect_status(0).json()
    }

    /// Returns the report if the step is a change.
    async fn take(&mut self, step: Step, worker: &mut Worker) -> Value {
        let (table, id) = (WorkTable::Outbox, self.id);
        match step {
            Change(line) => return self.change(line, ""),
            Edit => {
                self.edit_count += 1;
                let body = format!(r#"{{"edits": {}}}"#, self.edit_count);
                let report = self.change("dlq edit --body - --allow-out-of-order --again", &body);
                let copy = report["data"][0]["after"]["message_id"].as_str().unwrap();
                self.id = copy.parse().unwrap();
                return report;
            }
            IsClaimed => {
                let claim = format!("UPDATE wh_outbox SET attempts = 1 WHERE message_id = '{id}'");
                self.db.execute(&claim).await;
            }
            Fails => worker.fail(table, id, "it fails").await,
            Dies => drop(worker.dead_letter(table, id, Some("it dies")).await),
            IsSent => publish(self.db, &format!("message_id = '{id}'")).await,
            IsBlocked => {
                let earlier = Row::outbox().stream(self.stream).at("-300d");
                self.db.insert(earlier.parked()).await;
            }
        }
        Value::Null
    }
}

async fn check(db: &TestDatabase, histories: &[History], mut screens: Screens) {
    let mut worker = Worker::start(db).await;
    for history in histories {
        let name = history.name;
        let mut message = Message::insert(db).await;
        let report = message.take(history.steps[0], &mut worker).await;
        for &step in &history.steps[1..] {
            message.take(step, &mut worker).await;
        }

        let operation = report["summary"]["operation_id"].as_str().unwrap();
        let read = |line: &str| Whizbang::new(db).args(line.split(' ')).args([operation]);
        let field = |line| read(line).run().json()["data"][0]["outcome"].clone();
        let readers = [
            "audit show --each -o json",
            "operation show --outcomes -o json",
        ];
        assert_eq!(readers.map(field), history.fields, "{name}");

        let audit = read("audit show").run();
        let offers_undo = audit.stderr.contains("whizbang undo");
        assert_eq!(offers_undo, history.offers_undo, "{name}");
        // The undo of a hold hands the message to the service's retry.
        let overrides: &[&str] = match history.steps[0] {
            Change("dlq hold") => &["--allow-unknown-order", "--allow-lossy"],
            _ => &[],
        };
        let undo = read("undo --dry-run -o json").args(overrides).run().json();
        let can_be_undone = undo["summary"]["ready"] == 1;
        assert_eq!(can_be_undone, offers_undo, "{name}: {undo}");

        let summary = audit.stdout.lines().nth(1).unwrap();
        screens.add_text(name, summary);
        let sentence = summary.split_inclusive('.').next().unwrap();
        let outcomes = read("operation show --outcomes").run();
        outcomes.assert_stdout_contains(sentence);

        let mut watch = read("operation watch --every 100ms").spawn_on_terminal();
        watch.expect(sentence);
        if history.watch.is_none() {
            message.take(IsSent, &mut worker).await;
        }
        let watch = watch.finish();
        assert_eq!(Some(watch.status), history.watch.or(Some(0)), "{name}");
        let has_waited = watch.stdout.contains("was sent") || watch.stdout.contains("left the");
        assert!(history.watch.is_some() || has_waited, "{name}");
    }
}

#[suite::test(full, each_era(V0_1024, StandAlone))]
async fn all_readers_agree_after_a_replay(db: TestDatabase) {
    check(&db, REPLAYS, Screens::new()).await;
}

#[suite::test(full, each_era(V0_1024, StandAlone))]
async fn all_readers_agree_after_other_changes(db: TestDatabase) {
    check(&db, OTHER_CHANGES, Screens::new()).await;
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_canary_passes_only_if_nothing_speaks_against_it(db: TestDatabase) {
    // Only a newer service closes the dead letter when the message is finished.
    let after_deletion = if db.era() >= Era::V0_4521 { 3 } else { 0 };

    for (sql, status) in [
        (Some("UPDATE wh_outbox SET scheduled_for = 'infinity'"), 3),
        (Some("DELETE FROM wh_outbox"), after_deletion),
        (None, 0),
    ] {
        db.execute("DELETE FROM wh_outbox; DELETE FROM wh_dead_letters")
            .await;
        for _ in 0..2 {
            Message::insert(&db).await;
        }
        let line = "replay --all --allow-out-of-order --canary 1 --stop-on-refailure 100% \
                    --reason r --yes";
        let replay = Whizbang::new(&db).args(line.split_whitespace()).spawn();

        db.wait_until("SELECT count(*) = 1 FROM wh_outbox").await;
        match sql {
            Some(sql) => db.execute(sql).await,
            None => publish(&db, "true").await,
        }

        let replay = replay.wait().expect_status(status);
        assert_eq!(
            replay.stderr.contains("inconclusive"),
            status == 3,
            "{sql:?}"
        );
    }
}

#[suite::test(era(StandAlone))]
async fn no_screen_takes_a_deleted_message_for_a_success(db: TestDatabase) {
    let message = Message::insert(&db).await;
    let id = message.id.to_string();
    let report = message.change(&format!("replay {id} --allow-out-of-order"), "");
    db.execute("DELETE FROM wh_outbox").await;

    let operation = report["summary"]["operation_id"].as_str().unwrap();
    for (args, status) in [
        (["operation", "watch", operation], 3),
        (["dlq", "show", &id], 0),
        (["replay", &id, "--dry-run"], 0),
    ] {
        let output = Whizbang::new(&db).args(args).run().expect_status(status);
        output.assert_stdout_contains("may have been deleted");
    }
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn messages_can_be_selected_by_outcome(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let mut died = Message::insert(&db).await;
    let mut sent = Message::insert(&db).await;
    let waiting = Message::insert(&db).await;
    let replay = format!("replay {} {} --allow-out-of-order", died.id, sent.id);
    let report = waiting.change(&replay, "");
    died.take(Dies, &mut worker).await;
    sent.take(IsSent, &mut worker).await;

    let operation = report["summary"]["operation_id"].as_str().unwrap();
    let show = |flags: &[&str]| {
        let show = ["audit", "show", operation, "-o", "ids"];
        Whizbang::new(&db).args(show).args(flags).run()
    };
    for (values, expected) in [
        ("failed-again", vec![died.id]),
        ("sent", vec![sent.id]),
        ("sent,waiting", vec![sent.id, waiting.id]),
        ("parked", vec![]),
    ] {
        let listed = show(&["--outcome", values]).expect_status(0).stdout;
        let ids = Vec::from_iter(listed.lines().map(|id| id.parse::<Uuid>().unwrap()));
        assert_eq!(ids, expected, "{values}");
    }

    let table = ["audit", "show", operation, "--each", "--columns", "outcome"];
    let table = || Whizbang::new(&db).args(table);
    table().run_on_terminal().assert_stdout_contains("sent");
    table().run().assert_stdout_contains("sent");

    show(&["--outcome", "failed"]).expect_status(2);
    show(&["--each", "--result", "failed"]).assert_stderr_contains("--outcome failed-again");
}

#[suite::test(any_era)]
async fn a_lost_copy_leads_to_another_edit_and_not_to_the_original(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let mut message = Message::insert(&db).await;
    let original = message.id;
    message.take(Edit, &mut worker).await;

    let edit = "dlq edit --body - --allow-out-of-order --override-disposition --again";
    let too_early = format!("{edit} {original} --reason r --yes");
    let too_early = Whizbang::new(&db).args(too_early.split(' ')).stdin("{}");
    too_early.run().expect_status(6);

    message.take(IsSent, &mut worker).await;
    message.id = original;

    let show = Whizbang::new(&db).args(["dlq", "show", &original.to_string()]);
    let show = show.run();
    show.assert_stdout_contains("`dlq edit` with --override-disposition --again");
    assert!(!show.stdout.contains("replay it anyway"), "{show:#?}");

    let report = message.change(edit, "{}");
    assert!(report.to_string().contains("both copies"), "{report}");
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_type_that_no_projection_uses_is_not_in_doubt(db: TestDatabase) {
    db.execute(
        "INSERT INTO wh_message_associations (message_type, association_type, target_name, service_name)
         VALUES ('Shop.Other, Shop', 'perspective', 'Summary', 'Shop')",
    )
    .await;
    let row = Row::inbox()
        .message_type("Shop.Pay, Shop")
        .scheduled_in("1h");
    let retry = format!("retry {} --reason r --yes -o json", db.insert(row).await);
    let report = Whizbang::new(&db).args(retry.split(' ')).run().json();
    db.execute("DELETE FROM wh_inbox").await;

    let operation = report["summary"]["operation_id"].as_str().unwrap();
    let watch = Whizbang::new(&db).args(["operation", "watch", operation]);
    watch.run().expect_status(0);
}

#[suite::test(era(StandAlone))]
async fn each_way_to_run_a_queued_message_says_when_a_restart_is_needed(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    for (error, needs_restart) in [("Lifecycle stage PreInbox failed: no", true), ("no", false)] {
        let row = db.insert(Row::inbox().error(error).parked()).await;
        for line in [format!("retry {row}"), format!("unpark {row}")] {
            let preview = Whizbang::new(&db)
                .args(line.split(' '))
                .args(["--include-postponed", "--dry-run", "-o", "json"])
                .run();
            let is_refused = preview.json()["data"][0]["code"] == "receptors-skipped";
            assert_eq!(is_refused, needs_restart, "{preview:#?}");
        }
    }
}

#[suite::test(each_era(V0_1024, V0_2603, StandAlone))]
async fn a_retried_message_has_not_failed_again_while_it_runs(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let id = db.insert(Row::outbox()).await;
    worker.claim(WorkTable::Outbox).await;
    worker.fail(WorkTable::Outbox, id, "it fails").await;
    let run = |line: &str| Whizbang::new(&db).args(line.split(' ')).run().json();
    let retry = run(&format!("retry {id} --reason r --yes -o json"));
    let operation = retry["summary"]["operation_id"].as_str().unwrap();
    let show = format!("operation show {operation} --outcomes -o json");

    assert_eq!(worker.claim(WorkTable::Outbox).await.len(), 1);
    assert_eq!(run(&show)["data"][0]["outcome"], "waiting");

    worker.fail(WorkTable::Outbox, id, "it fails").await;
    assert_eq!(run(&show)["data"][0]["outcome"], "failing");
}
