//! The database of 91c8b91, which is version 0.11.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const TWELFTH: Recorded = Recorded {
    release: Release::TWELFTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26,
        27, 28,
    ],
    chain: (
        30,
        "c75ec87831d4820636207843c1412e6ff1d2b357d8ac9f3bd9d211d2135831c2",
    ),
    operations: &[
        (
            "01a2f726-d8d6-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2f73b-3b45-70b7-b8e5-899424f6691e",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2f73b-3c5f-70e2-bc2e-90682f9474fb",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2f73b-3f7f-73b6-83b6-659d4fbc3e4e",
            "hold",
            "settled",
            [10, 10, 0, 0, 0],
        ),
        (
            "01a2f73b-41ae-734e-942d-a20ae6275c97",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2f73b-608f-7517-877f-cb5d65d3eb4a",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2f73b-6227-73fb-86f1-c86340cb875e",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2f73b-6409-774e-8a63-dad640944257",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2f73b-7c68-730a-b42b-3fe1b1393035",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2f73b-86a2-7268-9ad2-3ec6f9466f0e",
            "give-up",
            "settled",
            [43, 42, 1, 0, 0],
        ),
        (
            "01a2f73b-8b8b-72f6-9966-aae2240677e5",
            "purge",
            "settled",
            [5, 5, 0, 0, 0],
        ),
        (
            "01a2f73b-a064-7b25-8c25-013d6039c156",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2f73b-a6d6-72ef-a5e3-851ee5ad5a29",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2f716-15f9-7ef7-9056-00029763fc6e",
    history_of_message: &[0, 1, 2, 9],
    findings: (28, 2),
    // The only repair in this record completed its saga.
    saga: RepairedSaga {
        id: "01a2f6c8-8c36-7e62-b5a7-fa3ae6442dc0",
        repair_key: "99d8d154-3e3a-8818-ae65-093eb28d9cf0",
        times: ["2027-01-08T21:36:41.395886Z", "2027-01-08T21:36:41.834423Z"],
    },
    plan: KeptPlan {
        id: "01a2f73b-a6d6-72ef-a5e3-851ee5ad5a29",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 644),
    // The service has attempted the replayed message since, so its changes can't be undone.
    reversals: &[
        ("01a2f73b-a064-7b25-8c25-013d6039c156", 1, (2142, 644)),
        ("01a2f73b-8b8b-72f6-9966-aae2240677e5", 5, (2142, 649)),
        ("01a2f73b-86a2-7268-9ad2-3ec6f9466f0e", 42, (2142, 649)),
        ("01a2f73b-3f7f-73b6-83b6-659d4fbc3e4e", 10, (2142, 649)),
    ],
};
