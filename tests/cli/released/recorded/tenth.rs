//! The database of dc6db82, which is version 0.9.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const TENTH: Recorded = Recorded {
    release: Release::TENTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
    ],
    chain: (
        30,
        "78dff5702dcd2315bf51db3fa363bcc1e558da658b5c3441a654e3f52956b899",
    ),
    operations: &[
        (
            "01a2e07e-d4e5-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e093-1549-7509-a0cc-e5d2d24dc9ca",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e093-15dd-7019-aae5-f004339b9db0",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e093-177a-76c5-8ca2-ad7a10fc03a8",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2e093-1872-73d3-8a41-cbca95c93db6",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2e093-210f-720e-ba90-10c69ee8ae31",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2e093-2188-76fe-a066-e6ad8b9798bd",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e093-2396-70a8-87d8-39a5271d9990",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2e093-38f2-7774-8995-4569975f3fee",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e093-3f71-7779-92fb-bee8918e8216",
            "give-up",
            "settled",
            [43, 42, 1, 0, 0],
        ),
        (
            "01a2e093-410b-73d8-bdaf-a354e1fa888a",
            "purge",
            "settled",
            [5, 5, 0, 0, 0],
        ),
        (
            "01a2e093-4e34-741e-ac13-db18bb99a09c",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2e093-4fc7-7026-84bc-2d583e029cb9",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2e06e-1208-7ef7-9056-00029763fc6e",
    history_of_message: &[0, 1, 2, 9, 11],
    findings: (28, 2),
    // The only repair in this record completed its saga.
    saga: RepairedSaga {
        id: "01a2e020-8845-7e62-b5a7-fa3ae6442dc0",
        repair_key: "1456a4aa-f11a-8314-8f8a-c511b1dc8cea",
        times: ["2027-01-04T12:01:14.853914Z", "2027-01-04T12:01:15.236526Z"],
    },
    plan: KeptPlan {
        id: "01a2e093-4fc7-7026-84bc-2d583e029cb9",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 644),
    reversals: &[
        ("01a2e093-4e34-741e-ac13-db18bb99a09c", 1, (2142, 644)),
        ("01a2e093-15dd-7019-aae5-f004339b9db0", 1, (2141, 644)),
        ("01a2e093-1549-7509-a0cc-e5d2d24dc9ca", 1, (2142, 643)),
        ("01a2e07e-d4e5-7fb4-9615-cea1183af034", 1, (2142, 643)),
        ("01a2e093-410b-73d8-bdaf-a354e1fa888a", 5, (2142, 648)),
        ("01a2e093-3f71-7779-92fb-bee8918e8216", 42, (2142, 648)),
        ("01a2e093-177a-76c5-8ca2-ad7a10fc03a8", 9, (2142, 648)),
    ],
};
