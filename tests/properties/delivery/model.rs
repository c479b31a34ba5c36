//! Runs the steps of a scenario, keeps track of what really happened, and checks each message that
//! whizbang requeues.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use super::scenario::{MESSAGES, Overrides, Scenario, Selection, Step};
use crate::conservation::places;
use crate::support::command::Whizbang;
use crate::support::data::{PERSPECTIVE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::inbox_chain::Link;
use crate::support::message::{Message, MessageKind};
use crate::support::row::Row;
use crate::support::worker::Worker;

const NO_OVERRIDES: Overrides = Overrides {
    out_of_order: false,
    lossy: false,
};

/// A message, and what the model knows about it.
struct Tracked {
    message: Message,
    /// It has its place in the stream: it was published, stored as a received event, or applied to
    /// its projection.
    has_place: bool,
    /// Whizbang has requeued it without an override, so no later event may take a place before it
    /// does.
    must_go_first: bool,
    /// An operator has accepted that it lost something.
    is_damaged: bool,
    /// Whizbang has asked the service to requeue it.
    is_handed_over: bool,
}

pub struct Model<'a> {
    db: &'a TestDatabase,
    table: WorkTable,
    /// `None` while the service is stopped.
    worker: Option<Worker>,
    messages: Vec<Tracked>,
    /// The ids of the operations that changed something.
    operations: Vec<String>,
    requeued: usize,
    /// What has happened so far, for the message of a failed assertion.
    log: Vec<String>,
}

impl<'a> Model<'a> {
    pub async fn start(db: &'a TestDatabase, scenario: &Scenario, seed: u64) -> Self {
        let table = scenario.table;
        let stream = Uuid::now_v7();
        let mut log = vec![format!(
            "seed {seed}, {table:?}, sequenced: {}",
            scenario.is_sequenced
        )];

        let mut messages = Vec::new();
        for (arrival, number) in scenario.messages.iter().zip(1..) {
            let kind = if table == WorkTable::Perspective {
                MessageKind::Event
            } else {
                arrival.kind
            };
            let message = Message {
                is_sequenced: scenario.is_sequenced,
                ..Message::new(kind, stream, number)
            };

            match (table, arrival.import) {
                (WorkTable::Outbox, _) => message.send(db).await,
                (WorkTable::Inbox, Some(how)) if db.era() >= Era::C => {
                    message.import(db, how).await;
                }
                (WorkTable::Inbox, _) => {
                    db.insert(message.inbox_row()).await;
                }
                (WorkTable::Perspective, _) => {
                    db.insert(message.stored_event()).await;
                    db.insert(
                        Row::perspective_event()
                            .id(message.id)
                            .event(message.id)
                            .stream(stream),
                    )
                    .await;
                }
            }

            log.push(format!(
                "message {} is {}: {arrival:?}",
                number - 1,
                message.id
            ));

            messages.push(Tracked {
                message,
                has_place: false,
                must_go_first: false,
                is_damaged: false,
                is_handed_over: false,
            });
        }

        db.insert(Row::cursor(stream, None)).await;

        // Most services have handled other messages before, which show whizbang what is usual for
        // each type.
        if !seed.is_multiple_of(4) {
            for kind in [MessageKind::Event, MessageKind::EphemeralEvent] {
                db.insert(Message::new(kind, Uuid::now_v7(), 1).stored_event())
                    .await;
            }
        }

        let worker = Some(Worker::start(db).await);
        Self {
            db,
            table,
            worker,
            messages,
            operations: Vec::new(),
            requeued: 0,
            log,
        }
    }

    /// Lets the service finish its work, and empties its tables. Returns how many requeued messages
    /// were checked.
    pub async fn finish(mut self) -> usize {
        let work = Step::Work {
            fatal: [false; MESSAGES],
            others_succeed: true,
        };

        if self.worker.is_none() {
            self.take(&Step::Restart).await;
        }

        for _ in 0..MESSAGES {
            self.take(&Step::TimePasses).await;
            self.take(&work).await;
        }

        self.worker.take().unwrap().vanish().await;
        let tables = "wh_outbox wh_inbox wh_perspective_events wh_perspective_cursors \
                      wh_dead_letters wh_event_store wh_active_streams wh_service_instances";
        for table in tables.split_whitespace() {
            self.db.execute(&format!("DELETE FROM {table}")).await;
        }

        self.requeued
    }

    pub async fn take(&mut self, step: &Step) {
        self.log.push(format!("{step:?}"));
        let id = |index: usize| self.messages[index].message.id.to_string();
        match *step {
            Step::Promote {
                message,
                with_followers,
            } => {
                let id = id(message);
                let mut words = vec!["promote", &id, "--generation", "g1", "--steal"];
                if with_followers {
                    words.push("--with-followers");
                }
                self.change(&words);
            }
            Step::Park { message } => {
                self.change(&["park", &id(message), "--steal", "--accept-deletion"]);
            }
            Step::Unpark { message } => {
                self.change(&["unpark", &id(message)]);
            }
            Step::GiveUp { message } => {
                self.change(&["dlq", "give-up", &id(message)]);
            }
            Step::Replay { selection, allow } => self.replay(selection, allow).await,
            Step::Undo { back } => self.undo(back).await,
            Step::Work {
                fatal,
                others_succeed,
            } => self.work(fatal, others_succeed).await,
            Step::Recovery => self.recover().await,
            Step::TimePasses => self.let_time_pass().await,
            Step::Restart => self.restart().await,
        }

        for index in 0..MESSAGES {
            // Whatever takes a message out of its queue lets the later ones pass.
            if !self.is_queued(index).await {
                self.messages[index].must_go_first = false;
            }
        }
    }

    /// Runs a command, and returns its report.
    fn change(&mut self, words: &[&str]) -> Value {
        let flags = ["--reason", "model", "--yes", "-o", "json"];
        let output = Whizbang::new(self.db).args(words).args(flags).run();
        self.log.push(format!(
            "  exit {}: {}",
            output.status,
            summarize(&output.stdout)
        ));
        self.expect(matches!(output.status, 0 | 3 | 6), &output.stderr);

        let report: Value = serde_json::from_str(&output.stdout).unwrap_or_default();
        let summary = &report["summary"];
        if words[0] != "undo" && output.status != 6 {
            self.operations
                .extend(summary["operation_id"].as_str().map(str::to_owned));
        }

        report
    }

    async fn replay(&mut self, selection: Selection, allow: Overrides) {
        let mut words = vec![
            "replay".to_owned(),
            "--again".to_owned(),
            "--supersede-older".to_owned(),
        ];

        match selection {
            Selection::Ids(chosen) if chosen.contains(&true) => {
                // Newest first, as `dlq list` prints them.
                let ids = self
                    .messages
                    .iter()
                    .zip(chosen)
                    .rev()
                    .filter(|(_, is_chosen)| *is_chosen);
                words.extend(ids.map(|(tracked, _)| tracked.message.id.to_string()));
            }
            Selection::Ids(_) => return,
            Selection::Filter { chunk } => {
                words.extend(["--all".to_owned(), format!("--chunk={chunk}")]);
            }
        }

        if allow.out_of_order {
            words.push("--allow-out-of-order".to_owned());
        }
        if allow.lossy {
            words.push("--allow-lossy".to_owned());
        }

        let queued_before = self.queued().await;
        let report = self.change(&words.iter().map(String::as_str).collect::<Vec<_>>());
        self.note_handovers(&report).await;

        for index in self.queued().await.difference(&queued_before).copied() {
            self.messages[index].is_damaged |= allow.lossy;
            self.check_identity(index).await;
            self.check_order(index, allow).await;
        }
    }

    async fn note_handovers(&mut self, report: &Value) {
        let Some(operation) = report["summary"]["operation_id"].as_str() else {
            return;
        };

        let handed_over = format!(
            "SELECT ARRAY(SELECT message_id FROM whizbang_operator.items \
             WHERE operation_id = '{operation}' AND code = 'handed-over')"
        );
        let handed_over: Vec<Uuid> = self.db.scalar(&handed_over).await;
        for tracked in &mut self.messages {
            tracked.is_handed_over |= handed_over.contains(&tracked.message.id);
        }
    }

    /// An undo restores a row exactly, even one that the service has damaged, so only its order is
    /// checked.
    async fn undo(&mut self, back: usize) {
        let Some(operation) = self.operations.iter().rev().nth(back).cloned() else {
            return;
        };

        let queued_before = self.queued().await;
        self.change(&["undo", &operation]);

        // The undo may have withdrawn them.
        for tracked in &mut self.messages {
            tracked.is_handed_over = false;
        }

        for index in self.queued().await.difference(&queued_before).copied() {
            let is_as_sent = self.table == WorkTable::Perspective || self.is_as_sent(index).await;
            if is_as_sent {
                self.check_order(index, NO_OVERRIDES).await;
                // The service's own recovery may have put the row behind later ones before it was
                // promoted.
                self.messages[index].must_go_first = false;
            }
        }
    }

    async fn is_as_sent(&self, index: usize) -> bool {
        let message = &self.messages[index].message;
        message.identity_in(self.db, self.table.name()).await == Some(message.identity())
    }

    /// Property 2. A projection item has no message of its own.
    async fn check_identity(&mut self, index: usize) {
        self.requeued += 1;
        let Tracked {
            message,
            is_damaged,
            ..
        } = &self.messages[index];
        if self.table == WorkTable::Perspective || *is_damaged {
            return;
        }

        let arrived = message.identity_in(self.db, self.table.name()).await;
        let sent = message.identity();
        self.expect(
            arrived.as_ref() == Some(&sent),
            &format!("message {index} was sent as {sent:?} and arrived as {arrived:?}"),
        );
    }

    /// Property 1, at the moment when a message is requeued. Only events leave evidence.
    async fn check_order(&mut self, index: usize, allow: Overrides) {
        let tracked = &self.messages[index];
        if allow.out_of_order || tracked.is_damaged || !self.is_known_event(index).await {
            return;
        }

        for earlier in 0..index {
            let is_overtaken =
                self.is_known_event(earlier).await && self.is_open_dead_letter(earlier).await;
            self.expect(
                !is_overtaken,
                &format!("message {index} was requeued while {earlier} is a dead letter"),
            );
        }

        // A received event that is already stored keeps its version.
        if !tracked.has_place {
            for later in index + 1..MESSAGES {
                let has_passed =
                    self.messages[later].message.is_event() && self.messages[later].has_place;
                self.expect(
                    !has_passed,
                    &format!("message {index} was requeued after {later} had run"),
                );
            }

            // Before era E, nothing in the inbox waits for anything else.
            self.messages[index].must_go_first =
                self.table != WorkTable::Inbox || self.db.era() >= Era::E;
        }
    }

    /// Property 1, at the moment when an event takes its place in the stream.
    fn take_place(&mut self, id: Uuid) {
        let index = self.index_of(id);
        self.log.push(format!("  message {index} takes its place"));
        if self.messages[index].message.is_event() {
            for earlier in 0..index {
                let is_overtaken = self.messages[earlier].must_go_first;
                self.expect(
                    !is_overtaken,
                    &format!("message {index} has overtaken {earlier}, which whizbang requeued"),
                );
            }
        }

        self.messages[index].has_place = true;
        self.messages[index].must_go_first = false;
    }

    async fn work(&mut self, fatal: [bool; MESSAGES], others_succeed: bool) {
        let Some(mut worker) = self.worker.take() else {
            return;
        };

        let mut claimed = if self.table == WorkTable::Inbox {
            let (claimed, links) = worker.claim_received(self.db.era()).await;
            for (id, link) in links {
                match link {
                    Link::Stored => self.take_place(id),
                    Link::Refused => {
                        let index = self.index_of(id);
                        self.messages[index].must_go_first = false;
                    }
                    Link::Waits => {}
                }
            }
            claimed
        } else {
            worker.claim(self.table).await
        };

        let order = self.queue().await;
        claimed.sort_by_key(|id| order.iter().position(|queued| queued == id));

        for id in claimed {
            let index = self.index_of(id);
            if fatal[index] {
                worker
                    .dead_letter(self.table, id, Some("System.TimeoutException: no answer"))
                    .await;
                self.messages[index].must_go_first = false;
            } else if others_succeed {
                worker.complete(self.table, id).await;
                self.succeed(id).await;
            } else {
                worker
                    .fail(self.table, id, "System.TimeoutException: no answer")
                    .await;
            }
        }

        self.worker = Some(worker);
    }

    async fn succeed(&mut self, id: Uuid) {
        if self.table == WorkTable::Perspective {
            let advance = format!(
                "UPDATE wh_perspective_cursors SET last_event_id = greatest(last_event_id, '{id}') \
                 WHERE perspective_name = '{PERSPECTIVE}'"
            );
            self.db.execute(&advance).await;
        }

        if self.table != WorkTable::Inbox {
            self.take_place(id);
        }

        self.expect(
            places(self.db, id).await == 0,
            "a message that succeeded can run again",
        );
    }

    async fn recover(&mut self) {
        let queued_before = self.queued().await;
        let Some(worker) = &mut self.worker else {
            return;
        };

        worker.recover_due(10).await;

        for index in self.queued().await.difference(&queued_before).copied() {
            if std::mem::take(&mut self.messages[index].is_handed_over) {
                self.check_identity(index).await;
            }
        }
    }

    async fn let_time_pass(&mut self) {
        let state = match self.table {
            WorkTable::Inbox if self.db.era() >= Era::D => "wh_inbox_state",
            table => table.name(),
        };
        self.db
            .execute(&format!(
                "UPDATE {state} SET instance_id = NULL, lease_expiry = NULL,
                 scheduled_for = CASE WHEN scheduled_for = 'infinity' THEN scheduled_for END"
            ))
            .await;

        if self.table == WorkTable::Inbox {
            let finished = format!("SELECT message_id FROM {state} WHERE processed_at IS NOT NULL");
            self.db
                .execute(&format!(
                    "DELETE FROM wh_inbox WHERE message_id IN ({finished})"
                ))
                .await;
        }
    }

    async fn restart(&mut self) {
        match self.worker.take() {
            Some(worker) => {
                worker.vanish().await;
                self.db
                    .execute("DELETE FROM wh_active_streams; DELETE FROM wh_service_instances")
                    .await;
            }
            None => self.worker = Some(Worker::start(self.db).await),
        }
    }

    /// The unfinished rows of the work table, in the order in which the service runs them
    /// (facts §4).
    async fn queue(&self) -> Vec<Uuid> {
        let era = self.db.era();
        let (table, order) = match self.table {
            WorkTable::Outbox if era == Era::EPlus => ("wh_outbox", "emission_position"),
            WorkTable::Outbox => ("wh_outbox", "created_at, message_id"),
            WorkTable::Inbox if era >= Era::D => ("wh_inbox_state", "message_id"),
            WorkTable::Inbox => ("wh_inbox", "message_id"),
            WorkTable::Perspective => ("wh_perspective_events", "event_id"),
        };
        let key = self.table.key();

        self.db
            .scalar(&format!(
                "SELECT ARRAY(SELECT {key} FROM {table} WHERE processed_at IS NULL \
                 ORDER BY {order})"
            ))
            .await
    }

    async fn queued(&self) -> BTreeSet<usize> {
        self.queue()
            .await
            .into_iter()
            .map(|id| self.index_of(id))
            .collect()
    }

    async fn is_queued(&self, index: usize) -> bool {
        self.queued().await.contains(&index)
    }

    /// Whether the newest dead letter of a message that is not queued could still be replayed
    /// without an override.
    async fn is_open_dead_letter(&self, index: usize) -> bool {
        let is_open = format!(
            "SELECT coalesce((SELECT recovered_at IS NULL AND recovery_status IN (0, 2)
               AND operator_disposition <> 3
             FROM wh_dead_letters
               WHERE source_id = '{}' ORDER BY dead_lettered_at DESC LIMIT 1), false)",
            self.messages[index].message.id
        );

        !self.is_queued(index).await && self.db.scalar(&is_open).await
    }

    /// Whether the message is an event, and the database has another event of its type to show
    /// that.
    async fn is_known_event(&self, index: usize) -> bool {
        let Tracked {
            message,
            is_damaged,
            ..
        } = &self.messages[index];
        let has_sibling = format!(
            "SELECT EXISTS (SELECT FROM wh_event_store WHERE event_type = '{}')",
            message.kind.type_name()
        );

        message.is_event() && !is_damaged && self.db.scalar(&has_sibling).await
    }

    fn index_of(&self, id: Uuid) -> usize {
        self.messages
            .iter()
            .position(|tracked| tracked.message.id == id)
            .unwrap()
    }

    #[track_caller]
    fn expect(&self, condition: bool, failure: &str) {
        assert!(condition, "{failure}\n{}", self.log.join("\n"));
    }
}

/// The result and the code of each row of a report.
fn summarize(stdout: &str) -> String {
    let report: Value = serde_json::from_str(stdout).unwrap_or_default();
    let rows = report["data"].as_array().into_iter().flatten();
    let results: Vec<String> = rows
        .map(|row| format!("{} {}", row["result"], row["code"]))
        .collect();
    results.join(", ")
}
