//! The database of 1f0b279, which is the second version 0.1.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const SECOND: Recorded = Recorded {
    release: Release::SECOND,
    migrations: &[1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12],
    chain: (
        17,
        "2251641bed1035d8c8490aafd071c0ae5335c05662c91e3fe705a7cf8702803b",
    ),
    operations: &[
        (
            "01a2afd2-af6b-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-4b91-7017-afd5-d2d07db7f0f8",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-4c09-730c-be9a-5fecc21d360b",
            "replay",
            "settled",
            [2, 2, 0, 0, 0],
        ),
        (
            "01a2afe7-4cc4-77ff-83c4-4109ff0877a2",
            "hold",
            "settled",
            [2, 2, 0, 0, 0],
        ),
        (
            "01a2afe7-4d46-75f7-9b01-665101c4f325",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-4e22-724a-befc-f94fc74b1ea6",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-4ecb-7312-b2a4-a46723048e40",
            "undo",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-4f06-740b-baa6-1c7f8b3b9986",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-4f9a-7081-bc4e-e73d16672ab5",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2afe7-5475-733d-9177-caac45d5ff47",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-5813-7461-a3a8-1ffb66800a04",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-5bef-7270-9467-43bdee4d911a",
            "acknowledge",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2afe7-5c2a-76fb-abcb-a40980b6fe5a",
            "give-up",
            "settled",
            [4, 4, 0, 0, 0],
        ),
        (
            "01a2afe7-5c82-7486-b720-0b2474da0423",
            "purge",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2afe7-5ccd-70b4-b917-25f447d38a9e",
            "replay",
            "planned",
            [3, 0, 0, 0, 3],
        ),
    ],
    ticket_of_promote: Some("B-2"),
    message: "01a2afcb-29a7-790e-afb4-2b3b55a81e90",
    history_of_message: &[0, 1],
    findings: (28, 2),
    saga: RepairedSaga {
        id: "01a2ae0a-c0ab-7092-8257-abf700e484fb",
        repair_key: "42f1f844-2bce-839a-93de-efb2952267cb",
        times: ["2026-12-26T01:11:43.290027Z", "2026-12-26T01:11:43.877592Z"],
    },
    plan: KeptPlan {
        id: "01a2afe7-5ccd-70b4-b917-25f447d38a9e",
        status: 0,
        totals: [3, 3, 0, 0, 0],
        codes: &[None],
        in_outbox: 3,
    },
    rows: (2130, 39),
    reversals: &[
        ("01a2afe7-4b91-7017-afd5-d2d07db7f0f8", 1, (2131, 38)),
        ("01a2afd2-af6b-7fb4-9615-cea1183af034", 1, (2131, 38)),
        ("01a2afe7-4c09-730c-be9a-5fecc21d360b", 2, (2129, 38)),
        ("01a2afe7-4cc4-77ff-83c4-4109ff0877a2", 2, (2129, 38)),
        ("01a2afe7-5c82-7486-b720-0b2474da0423", 9, (2129, 47)),
        ("01a2afe7-5c2a-76fb-abcb-a40980b6fe5a", 4, (2129, 47)),
    ],
};
