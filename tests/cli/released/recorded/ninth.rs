//! The database of 43388ce, which is version 0.8.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const NINTH: Recorded = Recorded {
    release: Release::NINTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
    ],
    chain: (
        30,
        "c9aec2723440c184968c6f36d894c41a704efdc88f2c151c9188769e45a71aca",
    ),
    operations: &[
        (
            "01a2db9d-ea47-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2dbb2-229f-7234-8edc-dd35ae0dd521",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2dbb2-22e6-7361-b0c6-2c627132ff2b",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2dbb2-2382-7730-8f92-f7d2f7af262a",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2dbb2-23ec-7477-936d-38636485718f",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2dbb2-2876-722c-b065-6088bde8b6d1",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2dbb2-28db-7627-9691-aff5c83973ee",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2dbb2-29f1-7586-8247-5e2f7bc652b5",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2dbb2-3d6c-7176-84a3-a0cf771bfa1f",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2dbb2-40ea-75d1-8135-cd7cb6559417",
            "give-up",
            "settled",
            [43, 42, 1, 0, 0],
        ),
        (
            "01a2dbb2-424f-77be-bae8-a40a61d55d94",
            "purge",
            "settled",
            [5, 5, 0, 0, 0],
        ),
        (
            "01a2dbb2-4d95-7471-82f0-791237557fac",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2dbb2-5057-712e-a106-4f0d0c7de876",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2db8d-276a-7ef7-9056-00029763fc6e",
    history_of_message: &[0, 1, 2, 9, 11],
    findings: (28, 2),
    // The only repair in this record completed its saga.
    saga: RepairedSaga {
        id: "01a2db3f-9da7-7e62-b5a7-fa3ae6442dc0",
        repair_key: "2ac0e110-4e61-861b-92fe-4b5af65f3c6e",
        times: ["2027-01-03T13:17:01.425120Z", "2027-01-03T13:17:01.724865Z"],
    },
    plan: KeptPlan {
        id: "01a2dbb2-5057-712e-a106-4f0d0c7de876",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 644),
    reversals: &[
        ("01a2dbb2-4d95-7471-82f0-791237557fac", 1, (2142, 644)),
        ("01a2dbb2-22e6-7361-b0c6-2c627132ff2b", 1, (2141, 644)),
        ("01a2dbb2-229f-7234-8edc-dd35ae0dd521", 1, (2142, 643)),
        ("01a2db9d-ea47-7fb4-9615-cea1183af034", 1, (2142, 643)),
        ("01a2dbb2-424f-77be-bae8-a40a61d55d94", 5, (2142, 648)),
        ("01a2dbb2-40ea-75d1-8135-cd7cb6559417", 42, (2142, 648)),
        ("01a2dbb2-2382-7730-8f92-f7d2f7af262a", 9, (2142, 648)),
    ],
};
