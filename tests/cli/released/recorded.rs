//! What the database of each release holds, and what should happen when the current version uses
//! it.

use crate::support::release::Release;

/// An operation's items: matched, done, skipped, failed and pending.
pub type Totals = [u64; 5];

pub struct Recorded {
    pub release: Release,
    pub migrations: &'static [u64],
    /// The number of audit records and the hash of the last one, which covers all earlier records.
    pub chain: (usize, &'static str),
    /// Id, action, state and totals of all operations, oldest first. The first two park and promote
    /// `message`.
    pub operations: &'static [(&'static str, &'static str, &'static str, Totals)],
    pub ticket_of_promote: Option<&'static str>,
    pub message: &'static str,
    /// The indexes of the operations that concern `message`.
    pub history_of_message: &'static [usize],
    /// The number of all findings and of the closed ones.
    pub findings: (usize, usize),
    pub saga: RepairedSaga,
    pub plan: KeptPlan,
    /// The number of outbox rows and of dead letters.
    pub rows: (i64, i64),
    /// The operations to undo or restore, in order: id, items, and `rows` afterwards.
    pub reversals: &'static [(&'static str, u64, (i64, i64))],
}

pub struct RepairedSaga {
    pub id: &'static str,
    pub repair_key: &'static str,
    /// When the repair started and ended.
    pub times: [&'static str; 2],
}

/// A planned replay, and the result of applying it.
pub struct KeptPlan {
    pub id: &'static str,
    pub status: i32,
    pub totals: Totals,
    pub codes: &'static [Option<&'static str>],
    /// How many of its messages end up in the outbox.
    pub in_outbox: i64,
}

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
        totals: [5, 3, 0, 2, 0],
        codes: &[None, Some("not-found")],
        in_outbox: 3,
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

pub const THIRD: Recorded = Recorded {
    release: Release::THIRD,
    migrations: &[1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15],
    chain: (
        39,
        "3683b69896639bf46dc841e21b34e40452be933bb4697deb3d98631dd9274246",
    ),
    operations: &[
        (
            "01a2b24e-8018-7fb4-9615-cea1183af034",
            "park",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-af8d-72aa-977c-92ac552345b8",
            "promote",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-afd3-700d-9b6a-978f23df75a2",
            "replay",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-b052-700a-9143-fe66094cf9ea",
            "hold",
            "settled",
            [14, 11, 3, 0, 0],
        ),
        (
            "01a2b262-b09b-7145-9aa7-d159cf012083",
            "replay",
            "settled",
            [7, 7, 0, 0, 0],
        ),
        (
            "01a2b262-b193-7214-b59d-0cd1172fad79",
            "undo",
            "settled",
            [7, 7, 0, 0, 0],
        ),
        (
            "01a2b262-b1cb-7188-9f42-464159d38544",
            "policy",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-b248-71f9-a3d7-629d6222f4a2",
            "look",
            "settled",
            [0, 0, 0, 0, 0],
        ),
        (
            "01a2b262-c550-7740-8cde-e7688aedd18b",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-c6a0-7757-8a1d-deb5c6acf096",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-c8ee-74c6-8f1e-210645247293",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-cc7e-729f-b06c-fd049a884115",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-d007-703f-beca-7a8f2963b8a4",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-d149-7126-8775-a915f177d460",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-d39e-7078-8fba-1418cebc1795",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-d5fe-7027-aeb4-01358497d6a2",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-d988-7380-b876-473d66dcf889",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-dd1f-75f4-b010-3274c7ddbd6d",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-e0a6-7634-9b80-e8f433889ee1",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-e43e-72c3-995c-c342beda7777",
            "reconcile",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-e571-7759-b1f3-45bdac32ad84",
            "hold",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-e8ca-7770-9a86-dc0c861830c0",
            "give-up",
            "settled",
            [12, 9, 3, 0, 0],
        ),
        (
            "01a2b262-e901-74c9-b5e2-3dd168c0dce3",
            "purge",
            "settled",
            [12, 12, 0, 0, 0],
        ),
        (
            "01a2b262-f2d1-71ac-95af-93a166992a37",
            "note",
            "settled",
            [1, 1, 0, 0, 0],
        ),
        (
            "01a2b262-f5c0-714d-a7b0-92511951be35",
            "replay",
            "planned",
            [4, 0, 0, 0, 4],
        ),
    ],
    ticket_of_promote: None,
    message: "01a2b246-fa55-790e-afb4-2b3b55a81e90",
    history_of_message: &[0, 1, 2, 23],
    findings: (28, 15),
    saga: RepairedSaga {
        id: "01a2b086-9158-7092-8257-abf700e484fb",
        repair_key: "eecd893d-fee9-80d1-b5cc-af9f909ad5ad",
        times: ["2026-12-26T12:45:51.788365Z", "2026-12-26T12:45:52.382495Z"],
    },
    plan: KeptPlan {
        id: "01a2b262-f5c0-714d-a7b0-92511951be35",
        status: 0,
        totals: [4, 4, 0, 0, 0],
        codes: &[None],
        in_outbox: 0,
    },
    rows: (2129, 36),
    reversals: &[
        ("01a2b262-f2d1-71ac-95af-93a166992a37", 1, (2129, 36)),
        ("01a2b262-afd3-700d-9b6a-978f23df75a2", 1, (2128, 36)),
        ("01a2b262-af8d-72aa-977c-92ac552345b8", 1, (2129, 35)),
        ("01a2b24e-8018-7fb4-9615-cea1183af034", 1, (2129, 35)),
        ("01a2b262-e901-74c9-b5e2-3dd168c0dce3", 12, (2129, 47)),
        ("01a2b262-e8ca-7770-9a86-dc0c861830c0", 9, (2129, 47)),
        ("01a2b262-b052-700a-9143-fe66094cf9ea", 11, (2129, 47)),
    ],
};
