//! The database of 647c236, which is version 0.6.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const SEVENTH: Recorded = Recorded {
    release: Release::SEVENTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22,
    ],
    chain: (
        30,
        "7bd59ea5b244128489befdbf2b6602768d12ce68dac80ce3ec958fb898b8b37a",
    ),
    operations: &[
        (
            "01a2d0fb-1a85-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d110-2e14-718a-b8ff-2bf234567c11",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d110-36f0-7326-970a-1dad210c9df7",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d110-451b-7574-9eac-6310eaeb97d8",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2d110-4ee4-72b7-9b4d-85b7ddb9d7a5",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2d110-a463-758b-bac4-0617ff91cfa5",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2d110-ab0e-758f-976d-2f4994a684aa",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d110-b8d6-7238-8c8a-5e28689ef310",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2d110-f4a2-7490-b8de-b45a31a20d68",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d111-2812-7086-88a2-d0c85e0369aa",
            "give-up",
            "settled",
            [43, 42, 1, 0, 0],
        ),
        (
            "01a2d111-324a-7420-8fc2-9a9d42dbb658",
            "purge",
            "settled",
            [5, 5, 0, 0, 0],
        ),
        (
            "01a2d111-6914-7b37-ad91-815b1795d628",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2d111-7441-74bf-be17-b0e4a02e873e",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2d0f9-b990-70f4-9416-3f829763fc6e",
    history_of_message: &[0, 1, 2, 9, 11],
    findings: (31, 2),
    // The only repair in this record completed its saga.
    saga: RepairedSaga {
        id: "01a2d09c-cde5-7e62-b5a7-fa3ae6442dc0",
        repair_key: "de86f583-439c-8211-b151-2f82713ea2d7",
        times: ["2027-01-01T11:44:40.826675Z", "2027-01-01T11:44:41.929321Z"],
    },
    plan: KeptPlan {
        id: "01a2d111-7441-74bf-be17-b0e4a02e873e",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 644),
    reversals: &[
        ("01a2d111-6914-7b37-ad91-815b1795d628", 1, (2142, 644)),
        ("01a2d110-36f0-7326-970a-1dad210c9df7", 1, (2141, 644)),
        ("01a2d110-2e14-718a-b8ff-2bf234567c11", 1, (2142, 643)),
        ("01a2d0fb-1a85-7fb4-9615-cea1183af034", 1, (2142, 643)),
        ("01a2d111-324a-7420-8fc2-9a9d42dbb658", 5, (2142, 648)),
        ("01a2d111-2812-7086-88a2-d0c85e0369aa", 42, (2142, 648)),
        ("01a2d110-451b-7574-9eac-6310eaeb97d8", 9, (2142, 648)),
    ],
};
