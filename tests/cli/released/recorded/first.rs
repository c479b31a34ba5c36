//! The database of 130171d, which is the first version 0.1.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const FIRST: Recorded = Recorded {
    release: Release::FIRST,
    migrations: &[1, 2, 3, 4, 6, 7, 8, 9, 10, 11],
    chain: (
        12,
        "79f437b1368d478583596977582dd1448dceaf1647315e84013cfe67930aa3d6",
    ),
    operations: &[
        (
            "01a29add-9cfb-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a29af1-df9d-768c-a42d-337fc50ed010",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a29af1-dfe2-74ff-8c57-45d5f6a6254a",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
        (
            "01a29af1-e02d-74a4-b88d-005622d98d31",
            "replay",
            "settled",
            [6, 2, 4, 0, 0],
        ),
        (
            "01a29af1-e08f-7060-9635-522199f978bc",
            "hold",
            "settled",
            [2, 2, 0, 0, 0],
        ),
        (
            "01a29af1-e5c4-74f6-9ea2-86fd0206466a",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a29af1-e956-73dc-885e-9b1f71c307ef",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a29af1-ed09-77cb-8f56-65b2931e2706",
            "purge",
            "settled",
            [9, 9, 0, 0, 0],
        ),
    ],
    ticket_of_promote: Some("B-1"),
    message: "01a29ad6-1738-790e-afb4-2b3b55a81e90",
    history_of_message: &[0, 1],
    findings: (30, 2),
    saga: RepairedSaga {
        id: "01a29915-ae3b-7092-8257-abf700e484fb",
        repair_key: "3ede77eb-8d5c-8bba-a629-6d53b26c99df",
        times: ["2026-12-21T23:31:14.303749Z", "2026-12-21T23:31:14.896774Z"],
    },
    // Two of the plan's dead letters were purged after it was made.
    plan: KeptPlan {
        id: "01a29af1-dfe2-74ff-8c57-45d5f6a6254a",
        status: 3,
        // One of its dead letters was held after the plan was stored.
        totals: [5, 2, 1, 2, 0],
        codes: &[None, Some("not-found"), Some("postponed")],
        in_outbox: 2,
    },
    rows: (2130, 39),
    reversals: &[
        ("01a29af1-df9d-768c-a42d-337fc50ed010", 1, (2131, 38)),
        ("01a29add-9cfb-7fb4-9615-cea1183af034", 1, (2131, 38)),
        ("01a29af1-e02d-74a4-b88d-005622d98d31", 2, (2129, 38)),
        ("01a29af1-e08f-7060-9635-522199f978bc", 2, (2129, 38)),
        ("01a29af1-ed09-77cb-8f56-65b2931e2706", 9, (2129, 47)),
    ],
};
