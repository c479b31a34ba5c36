//! Every change by filter, against every kind of postponement.
//!
//! Each line of a table is a command, and the messages that it must leave out or skip as postponed.
//! It must select all others.

use std::collections::BTreeMap;

use strum::VariantArray;
use uuid::Uuid;

use super::{COLLEAGUE, ME, change};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

/// Who has postponed a message, and how.
trait Case: Copy + Ord + std::fmt::Debug + VariantArray {
    /// The commands, and the cases that each leaves out.
    const TABLE: &[(&str, &[Self])];

    fn row(self) -> Row;

    /// The actors and commands that postpone the messages `IDS`.
    fn steps(self) -> &'static [(&'static str, &'static str)];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
enum Queued {
    // This is first, because the breaker pauses all failing messages that exist by then.
    Paused,
    Due,
    BackingOff,
    Scheduled,
    OwnPark,
    OwnTimedPark,
    OwnParkOfScheduled,
    OwnParkOfOthersTimedPark,
    OthersTimedParkAfterOwnPark,
    OthersPark,
    OthersTimedPark,
    OthersRetryTime,
    ParkedWithSql,
    PutOffWithSql,
}

const PARKED_BY_OTHERS: &[Queued] = &[
    Queued::OwnParkOfOthersTimedPark,
    Queued::OthersTimedParkAfterOwnPark,
    Queued::OthersPark,
    Queued::OthersTimedPark,
    Queued::ParkedWithSql,
];

const PARKED_INDEFINITELY: &[Queued] = &[
    Queued::OwnPark,
    Queued::OwnParkOfScheduled,
    Queued::OwnParkOfOthersTimedPark,
    Queued::OthersPark,
    Queued::ParkedWithSql,
];

const POSTPONED_ROWS: &[Queued] = &[
    Queued::Scheduled,
    Queued::OwnPark,
    Queued::OwnTimedPark,
    Queued::OwnParkOfScheduled,
    Queued::OwnParkOfOthersTimedPark,
    Queued::OthersTimedParkAfterOwnPark,
    Queued::OthersPark,
    Queued::OthersTimedPark,
    Queued::OthersRetryTime,
    Queued::ParkedWithSql,
    Queued::PutOffWithSql,
];

impl Case for Queued {
    const TABLE: &[(&str, &[Self])] = {
        use Queued::*;
        &[
            ("retry FILTER", POSTPONED_ROWS),
            (
                "promote FILTER --min-attempts 0 --generation 1",
                POSTPONED_ROWS,
            ),
            // Someone else's park stays, so that it needn't be left out.
            (
                "park FILTER --until +1h",
                &[
                    Scheduled,
                    OwnPark,
                    OwnTimedPark,
                    OwnParkOfScheduled,
                    OwnParkOfOthersTimedPark,
                    OthersRetryTime,
                    PutOffWithSql,
                ],
            ),
            ("retry FILTER --at +1h", POSTPONED_ROWS),
            // A later time brings only an indefinite park forward.
            (
                "park FILTER --until +30d",
                &[OwnPark, OwnParkOfScheduled, OwnParkOfOthersTimedPark],
            ),
            ("retry FILTER --at +30d", PARKED_INDEFINITELY),
            (
                "park FILTER",
                &[OwnPark, OwnParkOfScheduled, OwnParkOfOthersTimedPark],
            ),
            (
                "unpark FILTER",
                &[
                    Due,
                    BackingOff,
                    Scheduled,
                    OthersTimedParkAfterOwnPark,
                    OthersPark,
                    OthersTimedPark,
                    OthersRetryTime,
                    ParkedWithSql,
                    PutOffWithSql,
                ],
            ),
            ("retry FILTER --include-postponed", &[]),
            (
                "promote FILTER --min-attempts 0 --generation 1 --include-postponed",
                &[],
            ),
            ("park FILTER --until +1h --include-postponed", &[]),
            ("retry IDS", PARKED_BY_OTHERS),
            ("retry IDS --include-postponed", &[]),
            ("promote IDS --generation 1", PARKED_BY_OTHERS),
        ]
    };

    fn row(self) -> Row {
        match self {
            Self::Due => Row::outbox(),
            Self::Scheduled | Self::OwnParkOfScheduled => Row::outbox().scheduled_in("14d"),
            Self::ParkedWithSql => Row::outbox().parked(),
            Self::PutOffWithSql => Row::outbox().failed("timeout").scheduled_in("3h"),
            _ => Row::outbox().failed("timeout").scheduled_in("2m"),
        }
    }

    fn steps(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Due
            | Self::BackingOff
            | Self::Scheduled
            | Self::ParkedWithSql
            | Self::PutOffWithSql => &[],
            Self::Paused => &[("breaker", "park --failing-types 1 --until +3h")],
            Self::OwnPark | Self::OwnParkOfScheduled => &[(ME, "park IDS")],
            Self::OwnTimedPark => &[(ME, "park IDS --until +3h")],
            Self::OwnParkOfOthersTimedPark => {
                &[(COLLEAGUE, "park IDS --until +3h"), (ME, "park IDS")]
            }
            Self::OthersTimedParkAfterOwnPark => &[
                (COLLEAGUE, "park IDS --until +3h"),
                (ME, "park IDS"),
                (ME, "unpark IDS"),
            ],
            Self::OthersPark => &[(COLLEAGUE, "park IDS")],
            Self::OthersTimedPark => &[(COLLEAGUE, "park IDS --until +3h")],
            Self::OthersRetryTime => &[(COLLEAGUE, "retry IDS --at +3h")],
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
enum Dead {
    WillBeRetried,
    HeldByService,
    OwnHold,
    OwnPromotion,
    OthersHold,
    OthersHoldUntilDeploy,
    OthersEndedHold,
    OthersPromotion,
    OthersRetryTime,
    HeldWithSql,
    Imported,
    Compensated,
}

const STOPPED_BY_OTHERS: &[Dead] = &[
    Dead::OthersHold,
    Dead::OthersHoldUntilDeploy,
    Dead::OthersPromotion,
    Dead::HeldWithSql,
];

const POSTPONED_LETTERS: &[Dead] = &[
    Dead::OwnHold,
    Dead::OwnPromotion,
    Dead::OthersHold,
    Dead::OthersHoldUntilDeploy,
    Dead::OthersPromotion,
    Dead::OthersRetryTime,
    Dead::HeldWithSql,
    Dead::Imported,
    Dead::Compensated,
];

impl Case for Dead {
    const TABLE: &[(&str, &[Self])] = {
        use Dead::*;
        &[
            ("dlq give-up FILTER", POSTPONED_LETTERS),
            ("dlq retry-by-service FILTER", POSTPONED_LETTERS),
            ("replay FILTER", POSTPONED_LETTERS),
            (
                "replay FILTER --include-postponed",
                &[OwnHold, OthersHold, HeldWithSql, Imported, Compensated],
            ),
            ("dlq hold FILTER", &[OwnHold]),
            (
                "dlq unhold FILTER",
                &[
                    WillBeRetried,
                    OthersHold,
                    OthersHoldUntilDeploy,
                    OthersEndedHold,
                    OthersPromotion,
                    OthersRetryTime,
                    HeldWithSql,
                ],
            ),
            ("dlq give-up FILTER --include-postponed", &[]),
            (
                "dlq give-up FILTER --status needs-decision --status undecided",
                POSTPONED_LETTERS,
            ),
            ("replay FILTER --status undecided", POSTPONED_LETTERS),
            ("replay FILTER --override-disposition", POSTPONED_LETTERS),
            (
                "replay FILTER --status on-hold,promoted,undecided",
                STOPPED_BY_OTHERS,
            ),
            ("dlq give-up IDS", STOPPED_BY_OTHERS),
            ("replay IDS", STOPPED_BY_OTHERS),
            ("replay IDS --include-postponed", &[]),
        ]
    };

    fn row(self) -> Row {
        let letter = DeadLetter::outbox_without_stream();
        let held = |letter: Row| letter.on_hold();
        let note = |text: &str| format!("2026-01-01T08:00:00Z {COLLEAGUE}: {text}");
        match self {
            Self::OwnPromotion | Self::OthersPromotion => Row::outbox().failed("timeout"),
            Self::HeldByService => letter.needs_decision(),
            Self::OthersHoldUntilDeploy => {
                let letter = letter.needs_decision();
                letter.column("operator_notes", note("hold: until the fix"))
            }
            Self::HeldWithSql => held(letter),
            Self::Imported => held(letter).column("operator_notes", note("import: a backup")),
            Self::Compensated => held(letter).column("operator_notes", note("reconcile: overdue")),
            _ => letter,
        }
    }

    fn steps(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::OwnHold => &[(ME, "dlq hold IDS")],
            Self::OwnPromotion => &[(ME, "promote IDS --generation 1")],
            Self::OthersHold => &[(COLLEAGUE, "dlq hold IDS")],
            Self::OthersEndedHold => &[(COLLEAGUE, "dlq hold IDS"), (COLLEAGUE, "dlq unhold IDS")],
            Self::OthersPromotion => &[(COLLEAGUE, "promote IDS --generation 1")],
            Self::OthersRetryTime => &[(COLLEAGUE, "dlq retry-by-service IDS --at +3h")],
            Self::WillBeRetried
            | Self::HeldByService
            | Self::OthersHoldUntilDeploy
            | Self::HeldWithSql
            | Self::Imported
            | Self::Compensated => &[],
        }
    }
}

fn join(ids: impl IntoIterator<Item = Uuid>) -> String {
    Vec::from_iter(ids.into_iter().map(|id| id.to_string())).join(" ")
}

/// Gives each command a message type of its own, with one message for each case.
async fn insert_messages<C: Case>(db: &TestDatabase) -> Vec<BTreeMap<C, Uuid>> {
    let mut by_command = vec![BTreeMap::new(); C::TABLE.len()];
    for &case in C::VARIANTS {
        for (number, messages) in by_command.iter_mut().enumerate() {
            let row = case.row().message_type(&format!("Shop.Type{number}, Shop"));
            messages.insert(case, row.message_id());
            db.insert(row).await;
        }

        let ids = join(by_command.iter().map(|messages| messages[&case]));
        for (actor, line) in case.steps() {
            change(db, actor, &line.replace("IDS", &ids)).expect_status(0);
        }
    }
    by_command
}

async fn check_table<C: Case>(db: &TestDatabase) {
    let by_command = insert_messages::<C>(db).await;

    let mut failures = Vec::new();
    for (number, (&(template, expected), messages)) in C::TABLE.iter().zip(by_command).enumerate() {
        let line = template
            .replace("FILTER", &format!("--type Type{number}"))
            .replace("IDS", &join(messages.values().copied()));
        let report = change(db, ME, &format!("{line} -o json")).json();

        let operation = report["summary"]["operation_id"].as_str().unwrap();
        let selected: Vec<Uuid> = db
            .scalar(&format!(
                "SELECT array_agg(message_id) FROM whizbang_operator.items
                 WHERE operation_id = '{operation}' AND code IS DISTINCT FROM 'postponed'"
            ))
            .await;
        let is_left_out = |case: &C| !selected.contains(&messages[case]);
        let left_out = Vec::from_iter(C::VARIANTS.iter().copied().filter(is_left_out));
        if left_out != expected {
            failures.push(format!("`{template}` left out {left_out:?}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[suite::test(full, any_era)]
async fn of_queued_messages(db: TestDatabase) {
    check_table::<Queued>(&db).await;
}

#[suite::test(full, any_era(V0_4521, V0_8901))]
async fn of_dead_letters(db: TestDatabase) {
    check_table::<Dead>(&db).await;
}
