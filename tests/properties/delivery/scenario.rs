//! Generates random scenarios: a stream of messages, and the steps that the service and operators
//! take.

use proptest::prelude::*;
use proptest::sample::select;

use crate::support::data::WorkTable;
use crate::support::message::{BrokerImport, MessageKind};

/// The number of messages in a scenario. It is small, so that several steps often affect the same
/// one.
pub const MESSAGES: usize = 4;
const STEPS: usize = 10;

/// One stream in one work table.
#[derive(Clone, Debug)]
pub struct Scenario {
    pub table: WorkTable,
    pub messages: Vec<Arrival>,
    /// Whether received messages have their origin's commit sequence.
    pub is_sequenced: bool,
    pub has_tenant: bool,
    /// How many rows the worker claims at a time.
    pub batch_size: i32,
    pub steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug)]
pub struct Arrival {
    pub kind: MessageKind,
    /// Set if a received message comes from the broker's dead-letter queue.
    pub import: Option<BrokerImport>,
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    Promote {
        message: usize,
        with_followers: bool,
    },
    Park {
        message: usize,
    },
    Unpark {
        message: usize,
    },
    GiveUp {
        message: usize,
    },
    Replay {
        selection: Selection,
        allow: Overrides,
        worker: WorkerTiming,
    },
    /// Undoes an earlier change; `back` is 0 for the latest.
    Undo {
        back: usize,
        worker: WorkerTiming,
    },
    /// Makes all dead letters due for the service's recovery.
    RetryByService,
    /// The service claims rows and dead-letters the messages marked in `fatal`. The others succeed
    /// or fail once.
    Work {
        fatal: [bool; MESSAGES],
        others_succeed: bool,
    },
    /// The service scans the dead letters that are due, and recovers those with retries left.
    Scan,
    /// A new generation starts, sweeps the dead letters and passes its canaries.
    Deploy,
    /// Retries become due, leases expire, and maintenance deletes finished rows.
    TimePasses,
    /// The service stops if it is running, and starts otherwise.
    Restart,
}

/// When the worker claims rows, relative to a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkerTiming {
    Afterwards,
    /// The change has written its first chunk, and is about to commit it.
    BeforeCommit,
}

#[derive(Clone, Copy, Debug)]
pub enum Selection {
    Ids([bool; MESSAGES]),
    Filter { chunk: u32 },
}

#[derive(Clone, Copy, Debug)]
pub struct Overrides {
    pub out_of_order: bool,
    pub lossy: bool,
}

pub fn scenario() -> impl Strategy<Value = Scenario> {
    let table = select(vec![
        WorkTable::Outbox,
        WorkTable::Inbox,
        WorkTable::Inbox,
        WorkTable::Perspective,
    ]);

    let messages = prop::collection::vec(arrival(), MESSAGES);
    let steps = (
        prop::collection::vec(failure_step(), 2),
        prop::collection::vec(step(), STEPS),
    );

    let service = (any::<bool>(), any::<bool>(), select(vec![1, 2, 25]));

    (table, messages, service, steps).prop_map(|(table, messages, service, (failures, steps))| {
        let (is_sequenced, has_tenant, batch_size) = service;
        Scenario {
            table,
            messages,
            is_sequenced,
            has_tenant,
            batch_size,
            steps: [failures, steps].concat(),
        }
    })
}

fn arrival() -> impl Strategy<Value = Arrival> {
    let kind = prop_oneof![
        6 => Just(MessageKind::Event),
        1 => Just(MessageKind::EphemeralEvent),
        1 => Just(MessageKind::Command),
    ];
    let import = any::<(bool, bool)>().prop_map(|(has_session, has_envelope_type)| BrokerImport {
        has_session,
        has_envelope_type,
    });

    (kind, prop::option::weighted(0.3, import)).prop_map(|(kind, import)| Arrival { kind, import })
}

/// A step that is likely to make dead letters.
fn failure_step() -> impl Strategy<Value = Step> {
    let promote = (0..MESSAGES, prop::bool::weighted(0.3)).prop_map(|(message, with_followers)| {
        Step::Promote {
            message,
            with_followers,
        }
    });

    let work = any::<([bool; MESSAGES], bool)>().prop_map(|(fatal, others_succeed)| Step::Work {
        fatal,
        others_succeed,
    });
    prop_oneof![3 => promote, 2 => work]
}

fn step() -> impl Strategy<Value = Step> {
    let selection = prop_oneof![
        any::<[bool; MESSAGES]>().prop_map(Selection::Ids),
        select(vec![1, 500]).prop_map(|chunk| Selection::Filter { chunk }),
    ];

    let allow =
        (prop::bool::weighted(0.2), prop::bool::weighted(0.2)).prop_map(|(out_of_order, lossy)| {
            Overrides {
                out_of_order,
                lossy,
            }
        });

    let timing = || select(vec![WorkerTiming::Afterwards, WorkerTiming::BeforeCommit]);
    let replay = (selection, allow, timing()).prop_map(|(selection, allow, worker)| Step::Replay {
        selection,
        allow,
        worker,
    });

    prop_oneof![
        7 => failure_step(),
        7 => replay,
        3 => (0..3_usize, timing()).prop_map(|(back, worker)| Step::Undo { back, worker }),
        1 => Just(Step::RetryByService),
        1 => (0..MESSAGES).prop_map(|message| Step::Park { message }),
        1 => (0..MESSAGES).prop_map(|message| Step::Unpark { message }),
        1 => (0..MESSAGES).prop_map(|message| Step::GiveUp { message }),
        2 => Just(Step::Scan),
        1 => Just(Step::Deploy),
        2 => Just(Step::TimePasses),
        1 => Just(Step::Restart),
    ]
}
