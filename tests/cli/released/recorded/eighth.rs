//! The database of 8c4fc21, which is version 0.7.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const EIGHTH: Recorded = Recorded {
    release: Release::EIGHTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
    ],
    chain: (
        30,
        "fc9439329e7eccb9639f6269e91166e441dd9ac6161e87c0dae63afda1189ec6",
    ),
    operations: &[
        (
            "01a2d74d-37ad-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d761-9cbb-751a-823a-185df5bab9ad",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d761-9e5b-7699-8944-1c6871a0f231",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d761-a1f1-70de-993c-7641b2cb8d0a",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2d761-a4cf-7365-a4a1-43ffcd147d35",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2d761-ba1a-74cf-a6a3-87cec037dc62",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2d761-bbd6-76a6-9d6e-1f6e2417c3d9",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d761-bf86-7336-a989-a3992dd8e78a",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2d761-d8af-717c-9977-91d43a2da54f",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d761-e38b-7487-a8d1-9f0c0b3b40ea",
            "give-up",
            "settled",
            [43, 42, 1, 0, 0],
        ),
        (
            "01a2d761-e6af-7372-a78f-0cad76397493",
            "purge",
            "settled",
            [5, 5, 0, 0, 0],
        ),
        (
            "01a2d761-f9a0-7836-bd09-36dbfff4d633",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d761-fe55-7636-9186-b2cfcfe43965",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2d74b-d6b7-70f4-9416-3f829763fc6e",
    history_of_message: &[0, 1, 2, 9, 11],
    findings: (28, 2),
    // The only repair in this record completed its saga.
    saga: RepairedSaga {
        id: "01a2d6ee-eb0d-7e62-b5a7-fa3ae6442dc0",
        repair_key: "1f052b2b-794f-8031-a752-3485200ea5f0",
        times: ["2027-01-02T17:10:44.178628Z", "2027-01-02T17:10:44.746740Z"],
    },
    plan: KeptPlan {
        id: "01a2d761-fe55-7636-9186-b2cfcfe43965",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 644),
    reversals: &[
        ("01a2d761-f9a0-7836-bd09-36dbfff4d633", 1, (2142, 644)),
        ("01a2d761-9e5b-7699-8944-1c6871a0f231", 1, (2141, 644)),
        ("01a2d761-9cbb-751a-823a-185df5bab9ad", 1, (2142, 643)),
        ("01a2d74d-37ad-7fb4-9615-cea1183af034", 1, (2142, 643)),
        ("01a2d761-e6af-7372-a78f-0cad76397493", 5, (2142, 648)),
        ("01a2d761-e38b-7487-a8d1-9f0c0b3b40ea", 42, (2142, 648)),
        ("01a2d761-a1f1-70de-993c-7641b2cb8d0a", 9, (2142, 648)),
    ],
};
