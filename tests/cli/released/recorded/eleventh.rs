//! The database of 50dea2d, which is version 0.10.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const ELEVENTH: Recorded = Recorded {
    release: Release::ELEVENTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
    ],
    chain: (
        30,
        "882c5454735cf76fa1ee31053d1e2383805048a2ca67be79b98056fbf305175e",
    ),
    operations: &[
        (
            "01a2e4c6-ab34-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e4da-dbf1-7234-9dc8-b337daecf7aa",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e4da-dc5d-7688-8f4e-fc5fbadda405",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e4da-dd29-7147-a495-9ff07b777539",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2e4da-de00-74cb-a4aa-f37ce2bc0bc6",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2e4da-e220-758f-89c3-4dbd75d31741",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2e4da-e27f-7214-a88f-ba59fb083d4b",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e4da-e320-731c-8ca8-d6e4e2d0440b",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2e4da-f69c-75f0-97a8-ee86817c89ef",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e4da-fa09-7582-afe8-408e0b73bda7",
            "give-up",
            "settled",
            [43, 42, 1, 0, 0],
        ),
        (
            "01a2e4da-fa90-70ba-a431-9b566b84b9c1",
            "purge",
            "settled",
            [5, 5, 0, 0, 0],
        ),
        (
            "01a2e4db-0426-7cf5-8f1b-b336420b2bcb",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e4db-06e7-71bf-9713-beab71fc34e6",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2e4b5-e856-7ef7-9056-00029763fc6e",
    history_of_message: &[0, 1, 2, 9, 11],
    findings: (28, 2),
    // The only repair in this record completed its saga.
    saga: RepairedSaga {
        id: "01a2e468-5e94-7e62-b5a7-fa3ae6442dc0",
        repair_key: "1291d1ad-e8e2-8b8b-8afc-56b18d7cf1fb",
        times: ["2027-01-05T07:58:05.200331Z", "2027-01-05T07:58:05.506054Z"],
    },
    plan: KeptPlan {
        id: "01a2e4db-06e7-71bf-9713-beab71fc34e6",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 644),
    reversals: &[
        ("01a2e4db-0426-7cf5-8f1b-b336420b2bcb", 1, (2142, 644)),
        ("01a2e4da-dc5d-7688-8f4e-fc5fbadda405", 1, (2141, 644)),
        ("01a2e4da-dbf1-7234-9dc8-b337daecf7aa", 1, (2142, 643)),
        ("01a2e4c6-ab34-7fb4-9615-cea1183af034", 1, (2142, 643)),
        ("01a2e4da-fa90-70ba-a431-9b566b84b9c1", 5, (2142, 648)),
        ("01a2e4da-fa09-7582-afe8-408e0b73bda7", 42, (2142, 648)),
        ("01a2e4da-dd29-7147-a495-9ff07b777539", 9, (2142, 648)),
    ],
};
