//! The database of 0fe407a, which is version 0.5.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const SIXTH: Recorded = Recorded {
    release: Release::SIXTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21,
    ],
    chain: (
        60,
        "c2d51ecee0f0ef944bab7d9d642a25b26342ab9266e702f0c961e60a977ccdde",
    ),
    operations: &[
        (
            "01a2ca7c-c307-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-0159-7229-82cf-052f8d10396e",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-025b-772a-8d9d-3539fd42c18f",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-03a6-7288-9940-c1467320cc7b",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2ca91-0488-76b1-b642-82d64d465034",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2ca91-0945-7476-bcb5-c2ae5af204ed",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2ca91-09a8-7346-8ace-cb489294d566",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-0a61-740e-8061-b2b6bb1d764d",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2ca91-1e63-773d-8f0f-80c510f38a3e",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-202a-74e6-b663-4844f1390526",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-2425-71b0-923c-efa4daf662cd",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-28d7-7299-9024-08fa23bfa80f",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-2d9b-722b-b734-5e524c6a93a4",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-2ee4-71c2-8227-577c33e5dd50",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-321c-77f4-bc23-5ef1d9343eaf",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-35a3-7196-a77d-b0fd192f7bfd",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-3a16-763f-827d-4c563ad37d0f",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-3db5-761b-a9ac-5bc59e958b64",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-4194-7444-a237-1056d88ed2e8",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-4614-76c0-abe8-783d5658813c",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-47d2-71f6-864d-c652d95f5aed",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-4cf1-7387-87ea-664f96dd4cd8",
            "give-up",
            "settled",
            [44, 43, 1, 0, 0],
        ),
        (
            "01a2ca91-4e59-7611-8522-f7c0aababcd4",
            "purge",
            "settled",
            [6, 6, 0, 0, 0],
        ),
        (
            "01a2ca91-5aa1-7d54-a0be-4bbe673f0615",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2ca91-5ef4-7688-b465-7895fea5fa97",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2ca7b-6212-70f4-9416-3f829763fc6e",
    history_of_message: &[0, 1, 2, 21, 23],
    findings: (28, 15),
    saga: RepairedSaga {
        id: "01a2c8b4-d447-7092-8257-abf700e484fb",
        repair_key: "92a9d882-4902-87b9-b4b0-4e993609d114",
        times: ["2026-12-31T05:27:24.221934Z", "2026-12-31T05:27:24.836283Z"],
    },
    plan: KeptPlan {
        id: "01a2ca91-5ef4-7688-b465-7895fea5fa97",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 643),
    reversals: &[
        ("01a2ca91-5aa1-7d54-a0be-4bbe673f0615", 1, (2142, 643)),
        ("01a2ca91-025b-772a-8d9d-3539fd42c18f", 1, (2141, 643)),
        ("01a2ca91-0159-7229-82cf-052f8d10396e", 1, (2142, 642)),
        ("01a2ca7c-c307-7fb4-9615-cea1183af034", 1, (2142, 642)),
        ("01a2ca91-4e59-7611-8522-f7c0aababcd4", 6, (2142, 648)),
        ("01a2ca91-4cf1-7387-87ea-664f96dd4cd8", 43, (2142, 648)),
        ("01a2ca91-03a6-7288-9940-c1467320cc7b", 9, (2142, 648)),
    ],
};
