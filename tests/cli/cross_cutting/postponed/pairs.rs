//! Every pair of changes by filter, against a colleague's decisions.
//!
//! No pair may override a decision.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::{COLLEAGUE, ME};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

/// How whizbang can tell two people apart.
#[derive(Clone, Copy)]
enum People {
    /// They have the same database role.
    WithOwnNames,
    /// They share a login, and pass no `--actor`.
    WithOwnRoles,
}

impl People {
    fn run(self, db: &TestDatabase, person: &str, line: &str) -> i32 {
        let program = match (self, person) {
            (Self::WithOwnNames, _) => Whizbang::new(db).env("WHIZBANG_ACTOR", person),
            (Self::WithOwnRoles, ME) => Whizbang::new(db),
            (Self::WithOwnRoles, _) => Whizbang::new(db).by_owner(),
        };
        let line = format!("{line} --reason r --yes");
        program.args(line.split(' ')).run().status
    }
}

/// A message, and the command with which the colleague postpones it.
type Decision = (fn() -> Row, Option<&'static str>);

struct Pairs {
    decisions: &'static [Decision],
    /// The commands that extend a postponement.
    first: &'static [&'static str],
    /// The last of these ends the first of `first`.
    second: &'static [&'static str],
    /// Selects the `id` and the state of each message.
    state_sql: &'static str,
    /// Whether the state `now` still respects the state `decided`.
    respects_sql: &'static str,
}

const QUEUED: Pairs = Pairs {
    decisions: &[
        (failed, Some("park IDS")),
        (failed, Some("park IDS --until +3h")),
        (failed, Some("retry IDS --at +3h")),
        (|| Row::outbox().scheduled_in("14d"), None),
        (|| failed().scheduled_in("14d"), None),
    ],
    first: &["park", "park --until +30d", "retry --at +30d"],
    second: &[
        "retry",
        "promote --min-attempts 0 --generation 1",
        "park --until +1h",
        "unpark",
    ],
    state_sql: "SELECT message_id AS id, scheduled_for FROM wh_outbox",
    respects_sql: "now.scheduled_for >= decided.scheduled_for",
};

const DEAD: Pairs = Pairs {
    decisions: &[
        (DeadLetter::outbox_without_stream, Some("dlq hold IDS")),
        (
            DeadLetter::outbox_without_stream,
            Some("dlq retry-by-service IDS --at +3h"),
        ),
        (
            || failed().stream(Uuid::nil()),
            Some("promote IDS --generation 1"),
        ),
    ],
    first: &["dlq hold"],
    second: &[
        "dlq give-up",
        "dlq retry-by-service",
        "replay",
        "dlq sweep --generation 2",
        "dlq unhold",
    ],
    state_sql: "SELECT source_id AS id, recovery_status AS status,
                       operator_disposition AS disposition, next_recovery_at
                FROM wh_dead_letters",
    respects_sql: "(now.status, now.disposition) = (2, 2) OR now IS NOT DISTINCT FROM decided",
};

fn failed() -> Row {
    Row::outbox().failed("timeout").scheduled_in("2m")
}

impl Pairs {
    /// Gives each sequence of commands a message type of its own, with a message for each decision.
    async fn insert(&self, db: &TestDatabase, people: People, count: usize) -> Vec<Vec<String>> {
        let mut by_sequence = vec![Vec::new(); count];
        for (row, command) in self.decisions {
            let mut ids = Vec::new();
            for (number, messages) in by_sequence.iter_mut().enumerate() {
                let row = row().message_type(&format!("Shop.Type{number}, Shop"));
                messages.push(row.message_id().to_string());
                ids.push(row.message_id().to_string());
                db.insert(row).await;
            }
            if let Some(command) = command {
                let line = command.replace("IDS", &ids.join(" "));
                assert_eq!(people.run(db, COLLEAGUE, &line), 0, "{command}");
            }
        }
        by_sequence
    }

    /// Finds the decisions, by their index, for whose messages `condition` doesn't hold.
    async fn find_broken(
        &self,
        db: &TestDatabase,
        ids: &[String],
        condition: &str,
    ) -> BTreeSet<usize> {
        let sql = format!(
            "SELECT coalesce(array_agg(id::text), '{{}}')
             FROM public.decided JOIN ({}) AS now USING (id) WHERE {condition}",
            self.state_sql
        );
        let kept: Vec<String> = db.scalar(&sql).await;
        (0..ids.len())
            .filter(|&index| !kept.contains(&ids[index]))
            .collect()
    }

    async fn check(&self, db: &TestDatabase, people: People) {
        let firsts = [None].into_iter().chain(self.first.iter().map(Some));
        let with_seconds = |first| self.second.iter().map(move |second| (first, second));
        let sequences = Vec::from_iter(firsts.flat_map(with_seconds));
        let messages = self.insert(db, people, sequences.len()).await;
        let save = format!("CREATE TABLE public.decided AS {}", self.state_sql);
        db.execute(&save).await;

        for (number, (&(first, second), ids)) in sequences.iter().zip(&messages).enumerate() {
            for command in first.into_iter().chain([second]) {
                let status = people.run(db, ME, &format!("{command} --type Type{number}"));
                assert!(
                    [0, 3, 6].contains(&status),
                    "{first:?}, {command}: {status}"
                );
            }

            let overridden = self.find_broken(db, ids, self.respects_sql).await;
            assert!(overridden.is_empty(), "{first:?}, {second}: {overridden:?}");

            // Ending one's own stop leaves every decision as it was.
            if first == self.first.first() && Some(second) == self.second.last() {
                let is_same = "now IS NOT DISTINCT FROM decided";
                let changed = self.find_broken(db, ids, is_same).await;
                assert_eq!(changed, BTreeSet::new(), "{first:?}, {second}");
            }
        }
    }
}

#[suite::test(full, any_era)]
async fn of_queued_messages(db: TestDatabase) {
    QUEUED.check(&db, People::WithOwnNames).await;
}

#[suite::test(full, any_era(V0_4521, V0_8901))]
async fn of_dead_letters(db: TestDatabase) {
    DEAD.check(&db, People::WithOwnNames).await;
}

#[suite::test(full, any_era)]
async fn of_queued_messages_with_a_shared_login(db: TestDatabase) {
    QUEUED.check(&db, People::WithOwnRoles).await;
}

#[suite::test(full, any_era(V0_4521, V0_8901))]
async fn of_dead_letters_with_a_shared_login(db: TestDatabase) {
    DEAD.check(&db, People::WithOwnRoles).await;
}
