//! The database of 0da195f, which is version 0.4.0.

use super::{KeptPlan, Recorded, RepairedSaga};
use crate::support::release::Release;

pub const FIFTH: Recorded = Recorded {
    release: Release::FIFTH,
    migrations: &[
        1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19,
    ],
    chain: (
        60,
        "68e32c257f50a3b10cdbd510fc2da91a933b7d41c0741df792d716a9da31e558",
    ),
    operations: &[
        (
            "01a2c3e5-dee2-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-1fbf-73e4-aa50-33fafd0b5a07",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-2080-7036-86cf-61a6b6a931be",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-2297-721a-b431-8c51f42cc836",
            "hold",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2c3fa-2367-742f-8292-cca3915facbd",
            "replay",
            "settled",
            [29, 9, 20, 0, 0],
        ),
        (
            "01a2c3fa-2b7b-77e8-abcb-06ce09e40a8f",
            "undo",
            "settled",
            [9, 9, 0, 0, 0],
        ),
        (
            "01a2c3fa-2c77-7588-95af-44c72fa4dd94",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-2d45-77e1-beb2-66bcf8b6743d",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2c3fa-426b-722b-881e-9bb7296268af",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-43b4-751a-b4ad-18f2c1abde8d",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-4657-77bd-a15d-4ed088d68098",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-4a0b-7114-8098-de3a54e40a72",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-4db3-70af-9601-b19e52b89e93",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-4f3d-7403-ad32-7e2279813e78",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-51b8-713d-91bd-90318e558e75",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-5419-75ce-a93f-9a2e68894b4d",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-57b3-70af-9466-515978e524cc",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-5b31-7765-af8e-22152bae5374",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-5ec2-76ba-acc4-5a8e58b1f4f4",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-624f-7183-b9be-c63b01fa38e6",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-6371-7457-adb6-71a8c1cd5004",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-66d9-7322-a48d-d0acfea7ff53",
            "give-up",
            "settled",
            [44, 43, 1, 0, 0],
        ),
        (
            "01a2c3fa-6778-738a-a1c5-6d91f6e77f1b",
            "purge",
            "settled",
            [6, 6, 0, 0, 0],
        ),
        (
            "01a2c3fa-7120-771e-bf6b-5eaba5b8d966",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2c3fa-73cb-7715-a00c-5e6b4dcf7a67",
            "replay",
            "planned",
            [5, 0, 0, 0, 5],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2c3e4-7dec-70f4-9416-3f829763fc6e",
    history_of_message: &[0, 1, 2, 21, 23],
    findings: (28, 15),
    saga: RepairedSaga {
        id: "01a2c21d-f022-7092-8257-abf700e484fb",
        repair_key: "bf44a4d2-d3dd-8a83-a34c-ec8c38204ff1",
        times: ["2026-12-29T22:44:52.665986Z", "2026-12-29T22:44:53.272792Z"],
    },
    plan: KeptPlan {
        id: "01a2c3fa-73cb-7715-a00c-5e6b4dcf7a67",
        status: 0,
        totals: [5, 5, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2142, 643),
    reversals: &[
        ("01a2c3fa-7120-771e-bf6b-5eaba5b8d966", 1, (2142, 643)),
        ("01a2c3fa-2080-7036-86cf-61a6b6a931be", 1, (2141, 643)),
        ("01a2c3fa-1fbf-73e4-aa50-33fafd0b5a07", 1, (2142, 642)),
        ("01a2c3e5-dee2-7fb4-9615-cea1183af034", 1, (2142, 642)),
        ("01a2c3fa-6778-738a-a1c5-6d91f6e77f1b", 6, (2142, 648)),
        ("01a2c3fa-66d9-7322-a48d-d0acfea7ff53", 43, (2142, 648)),
        ("01a2c3fa-2297-721a-b431-8c51f42cc836", 9, (2142, 648)),
    ],
};
