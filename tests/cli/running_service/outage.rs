//! The broker is down for hours, so every message dies, is retried by the service, and dies again.
//! The tests clear the outage by following what the screens suggest.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use crate::runbook::with_paging_step;
use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::advance_clock;
use crate::support::limit;
use crate::support::message::{Message, MessageKind};
use crate::support::screens::Screens;
use crate::support::terminal::Terminal;
use crate::support::worker::{RowOutcome, Worker};

const UNREACHABLE: &str = "RabbitMQ.Client.Exceptions.BrokerUnreachableException: None of the \
                           specified endpoints were reachable";
const UNREADABLE: &str = "System.Text.Json.JsonException: The JSON value could not be converted \
                          to Money.";

/// One stream of the outage.
struct DeadStream {
    messages: Vec<Message>,
    /// Whether a newer message has run since the broker came back.
    is_overtaken: bool,
}

impl DeadStream {
    fn has_events(&self) -> bool {
        self.messages[0].is_event()
    }
}

struct Outage {
    worker: Worker,
    streams: Vec<DeadStream>,
    /// The messages that have been sent since the outage, in order.
    sent: Vec<Uuid>,
}

impl Outage {
    /// Every tenth stream has commands, and every third one has been overtaken.
    async fn begin(db: &TestDatabase, message_count: usize, stream_count: usize) -> Self {
        let mut streams = Vec::new();
        for index in 0..stream_count {
            let kind = match index % 10 {
                1 => MessageKind::Command,
                _ => MessageKind::Event,
            };
            let stream = Uuid::now_v7();
            let length = (message_count - index).div_ceil(stream_count) as i32;
            streams.push(DeadStream {
                messages: Vec::from_iter((1..=length).map(|n| Message::new(kind, stream, n))),
                is_overtaken: index % 3 == 2,
            });
        }

        let mut worker = Worker::start(db).await;
        let messages = Vec::from_iter(streams.iter().flat_map(|stream| stream.messages.clone()));
        die_twice(db, &mut worker, &messages, UNREACHABLE).await;

        let mut outage = Self {
            worker,
            streams,
            sent: Vec::new(),
        };
        for stream in outage.streams.iter().filter(|stream| stream.is_overtaken) {
            let last = stream.messages.last().unwrap();
            let newer = Message::new(last.kind, last.stream, last.number + 1);
            newer.send(db).await;
        }
        outage.drain().await;
        outage.sent.clear();
        outage
    }

    /// Sends one batch, and returns whether there was any.
    async fn send_batch(&mut self) -> bool {
        let claimed = self.worker.claim(WorkTable::Outbox).await;
        for &id in &claimed {
            assert!(self.worker.complete(WorkTable::Outbox, id).await);
        }

        self.sent.extend(&claimed);
        !claimed.is_empty()
    }

    async fn drain(&mut self) {
        while self.send_batch().await {}
        limit::restart_timeout();
    }

    /// Runs a command while the service claims rows and scans its dead letters.
    async fn run_beside(&mut self, command: Whizbang) -> Output {
        let mut running = command.spawn();
        while running.is_running() {
            self.send_batch().await;
            self.worker.scan(200).await.unwrap();
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        self.drain().await;
        running.wait()
    }

    /// Checks that these streams were sent once and in order, and that nothing else was.
    #[track_caller]
    fn assert_sent(&self, is_expected: impl Fn(&DeadStream) -> bool) {
        let positions: BTreeMap<Uuid, usize> = self.sent.iter().copied().zip(0..).collect();
        assert_eq!(positions.len(), self.sent.len(), "a message ran twice");

        for stream in &self.streams {
            let messages = stream.messages.iter();
            let sent = Vec::from_iter(messages.filter_map(|message| positions.get(&message.id)));
            let expected_count = usize::from(is_expected(stream)) * stream.messages.len();
            assert_eq!(sent.len(), expected_count, "{:?}", stream.messages[0]);
            assert!(sent.is_sorted(), "{:?}", stream.messages[0]);
        }
    }
}

/// Sends the messages, and lets them fail before and after the service's own retry.
async fn die_twice(db: &TestDatabase, worker: &mut Worker, messages: &[Message], error: &str) {
    for message in messages {
        message.send(db).await;
    }
    // Without statistics, a claim of the newest era takes seconds, and autovacuum may come late.
    db.execute("ANALYZE wh_outbox, wh_event_store").await;

    for _ in 0..2 {
        limit::restart_timeout();
        die(worker, messages, error).await;
        advance_clock(db, "7 hours").await;
        worker.scan(10_000).await.unwrap();
    }
}

async fn die(worker: &mut Worker, messages: &[Message], error: &str) {
    for message in messages {
        let letter = worker.dead_letter(WorkTable::Outbox, message.id, Some(error));
        letter.await.unwrap();
    }
}

fn command(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db).args(line.split(' '))
}

/// Starts the first command that `dlq groups` suggests on a terminal.
fn follow_first_suggestion(db: &TestDatabase) -> Terminal {
    let groups = command(db, "dlq groups").run_on_terminal().expect_status(0);
    let replay = groups.next_steps()[0];
    assert!(replay.starts_with("replay --group"), "{groups:?}");
    assert_eq!(replay.split(' ').count(), 3, "{replay}");

    command(db, replay)
        .args(["--reason", "the broker is back"])
        .spawn_on_terminal()
}

// On 0.962.0, a message's retries start again with each dead letter, so the service never stops.
#[suite::test(full, any_era(V0_1024, V0_2603, StandAlone))]
async fn the_first_suggestion_replays_a_small_outage_with_an_approver(db: TestDatabase) {
    replay_with_an_approver(&db, 200, 30).await;
}

// Each era takes minutes, so this runs only on two.
#[suite::test(full, each_era(V0_1024, StandAlone))]
async fn the_suggestions_clear_a_large_outage_with_an_approver(db: TestDatabase) {
    let mut outage = replay_with_an_approver(&db, 2_000, 300).await;

    // The commands leave no trace of their order, so the operator has to decide about them.
    let mut replay = follow_first_suggestion(&db);
    replay.expect("? explains]");
    replay.send_line("a");
    assert_eq!(replay.finish().status, 3);
    outage.drain().await;
    advance_clock(&db, "7 hours").await;
    outage.worker.scan(10_000).await.unwrap();
    outage.drain().await;
    outage.assert_sent(|stream| !stream.has_events() || !stream.is_overtaken);
}

/// Begins an outage, and replays the events that stay in order.
async fn replay_with_an_approver(
    db: &TestDatabase,
    message_count: usize,
    stream_count: usize,
) -> Outage {
    let mut outage = Outage::begin(db, message_count, stream_count).await;
    let limit = message_count / 2;
    let policy = change(db, &format!("policy set replay --over {limit}"))
        .json_output()
        .by_owner();
    policy.run().expect_status(0);

    let mut replay = follow_first_suggestion(db);
    replay.expect("approver");
    replay.expect("[n]one?");
    replay.send_line("o");
    let waiting = replay.finish().expect_status(5).stdout;
    let (_, approval) = waiting.split_once("operation approve").unwrap();
    let plan = approval
        .split_whitespace()
        .next()
        .unwrap()
        .trim_end_matches('`');

    let plan = command(db, &format!("operation show {plan} -o ids"))
        .run()
        .stdout;
    let plan = plan.lines().next().unwrap();
    let approve = change(db, &format!("operation approve {plan}"))
        .json_output()
        .by_owner();
    approve.run().expect_status(0);
    let applied = outage
        .run_beside(change(db, &format!("operation apply {plan}")).json_output())
        .await;

    // Some are skipped only now if the preview had no time to check them all.
    assert!(matches!(applied.status, 0 | 3), "{applied:?}");
    outage.assert_sent(|stream| stream.has_events() && !stream.is_overtaken);
    outage
}

#[suite::test(era(StandAlone))]
async fn the_screens_describe_only_what_needs_a_decision_and_what_will_change(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut outage = Outage::begin(&db, 24, 6).await;
    let broken = Message::events::<2>();
    die_twice(&db, &mut outage.worker, &broken, UNREADABLE).await;
    let policy = change(&db, "policy set replay --over 14")
        .json_output()
        .by_owner();
    policy.run().expect_status(0);

    screens.add(&command(&db, "dlq groups").run_on_terminal());
    let mut replay = follow_first_suggestion(&db);
    replay.expect("[n]one?");
    replay.send_line("o");
    screens.add(&replay.finish());
    outage.drain().await;

    let first = |stream: &DeadStream| stream.messages[0].id;
    for line in [
        format!("dlq show {}", first(&outage.streams[1])),
        format!("dlq show {}", first(&outage.streams[2])),
        format!("dlq show {}", broken[0].id),
        "replay --cause needs-a-fix --max-incarnations 3 --dry-run".to_owned(),
    ] {
        screens.add(&command(&db, &line).run_on_terminal());
    }
}

#[suite::test(era(StandAlone))]
async fn an_unattended_replay_includes_an_outage_unless_it_has_a_limit(db: TestDatabase) {
    let mut outage = Outage::begin(&db, 24, 6).await;

    let plain = change(&db, "replay --cause transient --max-incarnations 2")
        .json_output()
        .run()
        .expect_status(6);
    assert_eq!(plain.json()["data"][0]["code"], "died-again");
    assert!(!plain.stdout.contains("--again"), "{plain:?}");

    let groups = command(&db, "dlq groups").run();
    let replay = groups.next_steps()[0];
    assert!(!replay.contains("--max-incarnations"), "{replay}");
    outage
        .run_beside(change(&db, replay).json_output())
        .await
        .expect_status(3);
    outage.assert_sent(|stream| stream.has_events() && !stream.is_overtaken);

    // The next suggestion doesn't lead in a circle.
    let groups = command(&db, "dlq groups").run();
    let hold = groups.next_steps()[0];
    assert!(hold.starts_with("dlq hold"), "{hold}");
    assert_ne!(
        change(&db, hold).json_output().run().json()["summary"]["done"],
        0
    );
}

#[suite::test(quick, any_era(V0_1024, StandAlone))]
async fn a_plan_includes_an_outage_but_not_a_failure_after_its_replay(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = Message::events::<1>();
    die_twice(&db, &mut worker, &messages, UNREACHABLE).await;

    let plan = command(
        &db,
        "replay --cause transient --plan-only --reason r -o ids",
    )
    .run();
    let apply = format!("operation apply {}", plan.stdout.trim());
    change(&db, &apply).run().expect_status(0);
    die(&mut worker, &messages, UNREACHABLE).await;

    let again = change(&db, "replay --cause transient").json_output().run();
    assert_eq!(
        again.expect_status(6).json()["data"][0]["code"],
        "died-again"
    );
}

#[suite::test(era(StandAlone))]
async fn a_prompt_skips_a_lasting_error_and_a_failed_replay(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [undone, replayed, broken] = [(); 3].map(|()| Message::events::<1>());
    die_twice(&db, &mut worker, &undone, UNREACHABLE).await;
    die_twice(&db, &mut worker, &replayed, UNREACHABLE).await;
    die_twice(&db, &mut worker, &broken, UNREADABLE).await;

    let replay = |message: &Message| format!("replay {} --max-incarnations 3", message.id);
    for line in [replay(&replayed[0]), replay(&undone[0]), "undo".to_owned()] {
        change(&db, &line).json_output().run().expect_status(0);
    }
    die(&mut worker, &replayed, UNREACHABLE).await;

    let mut prompt = command(&db, "replay --all --reason r").spawn_on_terminal();
    prompt.expect("Replay 1 of 3 dead letters");
    prompt.expect("--max-incarnations 4");
    prompt.expect("Continue?");
    prompt.send_line("y");
    prompt.finish().expect_status(3);
    assert_eq!(worker.claim(WorkTable::Outbox).await, [undone[0].id]);
}

#[suite::test(era(StandAlone))]
async fn a_limit_that_was_given_is_exact_at_a_prompt(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [twice, once] = [(); 2].map(|()| Message::events::<1>());
    die_twice(&db, &mut worker, &twice, UNREACHABLE).await;
    once[0].send(&db).await;
    die(&mut worker, &once, UNREACHABLE).await;

    for (flags, ready) in [
        ("", "2 would be"),
        (" --max-incarnations 1", "0 would be"),
        (" --max-incarnations 2", "1 would be"),
        (" --max-incarnations 3", "2 would be"),
    ] {
        let line = format!("replay --all --dry-run --columns count{flags}");
        let preview = command(&db, &line).run_on_terminal();
        assert!(preview.stdout.contains(ready), "{preview:#?}");
    }

    let line = "replay --all --max-incarnations 2 --reason r";
    let mut prompt = command(&db, line).spawn_on_terminal();
    prompt.expect("Continue?");
    prompt.send_line("y");
    prompt.finish().expect_status(3);
    assert_eq!(worker.claim(WorkTable::Outbox).await, [once[0].id]);
}

#[suite::test(full, era(StandAlone))]
async fn the_example_runbook_heals_an_outage_beside_held_dead_letters(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let held = Message::events::<120>();
    die_twice(&db, &mut worker, &held, UNREACHABLE).await;
    change(&db, "dlq hold --status needs-decision --expect 120")
        .json_output()
        .run()
        .expect_status(0);
    let [message] = Message::events();
    die_twice(
        &db,
        &mut worker,
        std::slice::from_ref(&message),
        UNREACHABLE,
    )
    .await;

    let preview = command(&db, "replay --cause transient --dry-run -o json").run();
    assert_eq!(preview.json()["summary"]["matched"], json!(1));
    preview.assert_stderr_contains("Leaving out 120 matches that you have put on hold.");

    // The replay hands the first to the service, and skips the second, whose order is unknown.
    db.insert(DeadLetter::inbox().error(UNREACHABLE).at("0s"))
        .await;
    db.insert(DeadLetter::outbox().error(UNREACHABLE).at("0s"))
        .await;

    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let runbook = example_runbook(&db, folder.path(), "1s");
        runbook.run().expect_status(0);
    }
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message.id]);
}

fn example_runbook(db: &TestDatabase, folder: &Path, canary_wait: &str) -> Whizbang {
    let example = command(db, "runbook --example").run().stdout;
    let example = with_paging_step(&example, folder).replace(
        "\"--canary\",",
        &format!("\"--canary-wait={canary_wait}\", \"--canary\","),
    );
    let file = folder.join("night.toml");
    std::fs::write(&file, example).unwrap();
    command(db, "runbook").args([&file])
}

#[suite::test(full, era(StandAlone))]
async fn the_example_runbook_tries_only_a_few_while_the_outage_lasts(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for _ in 0..12 {
        let letter = DeadLetter::outbox_without_stream().error(UNREACHABLE);
        db.insert(letter.needs_decision().at("0s")).await;
    }
    let folder = tempfile::tempdir().unwrap();
    let mut run_beside = async |outcome: fn(Uuid) -> RowOutcome| {
        let mut running = example_runbook(&db, folder.path(), "1m").spawn();
        let mut count = 0;
        let mut is_running = true;
        while is_running {
            is_running = running.is_running();
            count += worker.process_batch(WorkTable::Outbox, outcome).await.len();
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        (running.wait(), count)
    };

    let (output, count) = run_beside(|_| RowOutcome::Failed(UNREACHABLE.into())).await;
    output.expect_status(0);
    assert_eq!(count, 5);

    db.execute(
        "SET session_replication_role = replica;
         UPDATE whizbang_operator.audit SET recorded_at = recorded_at - interval '2 hours';
         RESET session_replication_role",
    )
    .await;
    let check = command(&db, "check interrupted-operations");
    check.run().expect_status(0);

    let letter = DeadLetter::outbox().error("Shop.LedgerException: closed");
    db.insert(letter.needs_decision().attempts(11).at("-1h"))
        .await;
    let (output, count) = run_beside(|_| RowOutcome::Done).await;
    output.expect_status(12);
    assert_eq!(count, 7);
}
