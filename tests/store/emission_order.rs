//! The macros that define the order in which a stream's messages were emitted.

use serde_json::{Value, json};
use sqlx::AssertSqlSafe;
use whizbang::testing::Query;

use crate::queries::{number_parameters, probe_capabilities};
use crate::support::database::TestDatabase;

/// Sorts `[name, ts, version]` triples. Their ids descend, and have the time 10:00:00.
const SORT: &[&str] = &["
    WITH message AS (
        SELECT m ->> 0 AS name, 1 AS stream_id, 1 AS queue, (m ->> 2)::int AS version,
               id AS ordering_id,
               emission_time_of(
                   hop_time_of(jsonb_build_object('Hops', jsonb_build_array(jsonb_build_object('ts', m -> 1)))),
                   id
               ) AS emitted_at
        FROM jsonb_array_elements($messages::jsonb) WITH ORDINALITY AS given (m, place),
             CAST('019b78ff-f900-7000-8000-00000000000' || 9 - place AS uuid) AS id
    )
    SELECT string_agg(m.name, ' ' ORDER BY m.emission_rank) FROM in_emission_order(message) AS m"];

const PARSE: &[&str] = &["
    SELECT to_char(hop_time_of($metadata::jsonb) AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US')"];

async fn evaluate(db: &TestDatabase, parts: &'static [&str], value: Value) -> Option<String> {
    let query = Query {
        name: "test",
        parts,
        needs: &[],
        tables: &[],
    };
    let (sql, _) = number_parameters(&query.sql_for(&probe_capabilities(db).await, None));
    let query = sqlx::query_scalar(AssertSqlSafe(sql)).bind(value);
    query.fetch_one(&mut db.connect().await).await.unwrap()
}

#[suite::test(quick, era(StandAlone))]
async fn events_follow_their_versions_and_commands_their_times(db: TestDatabase) {
    let at = |second: &str| format!("2026-01-01T10:00:{second}+00:00");
    let cases = [
        // Times of different lengths are not compared as text.
        (
            json!([["a", at("01")], ["b", at("01.5")], ["c", at("01.5000012")]]),
            "a b c",
        ),
        (
            json!([["e2", at("01"), 2], ["c", at("02")], ["e1", at("03"), 1]]),
            "c e1 e2",
        ),
        (
            json!([
                ["e1", at("01"), 1],
                ["c", at("02")],
                ["e2", at("09"), 2],
                ["e3", at("03"), 3]
            ]),
            "e1 c e2 e3",
        ),
        // Equal times go by version, and only then by id.
        (
            json!([
                ["c2", at("01")],
                ["e1", at("01"), 1],
                ["e2", at("01"), 2],
                ["c1", at("01")]
            ]),
            "e1 e2 c1 c2",
        ),
        // An overdue occurrence of a schedule has no hop, and an old id.
        (
            json!([
                ["c", at("01")],
                ["e1", at("02"), 1],
                ["due", null, 2],
                ["e3", at("03"), 3]
            ]),
            "c e1 due e3",
        ),
        (
            json!([
                ["c", at("01")],
                ["damaged", "soon"],
                ["first", "2026-01-01T09:59:59Z"]
            ]),
            "first damaged c",
        ),
    ];

    for (messages, expected) in cases {
        assert_eq!(evaluate(&db, SORT, messages).await.unwrap(), expected);
    }
}

#[suite::test(quick, era(StandAlone))]
async fn a_damaged_time_is_null_instead_of_an_error(db: TestDatabase) {
    let parse = async |ts: Value| evaluate(&db, PARSE, json!({"Hops": [{"ts": ts}]})).await;

    for (text, expected) in [
        (
            "2026-12-31T05:33:43.2855079+00:00",
            "2026-12-31 05:33:43.285508",
        ),
        ("2026-04-30T23:59:59+02:00", "2026-04-30 21:59:59.000000"),
        ("2028-02-29T00:00:00.5Z", "2028-02-29 00:00:00.500000"),
    ] {
        assert_eq!(parse(json!(text)).await.as_deref(), Some(expected));
    }

    for damaged in [
        json!("2027-02-29T00:00:00+00:00"),
        json!("2026-04-31T00:00:00+00:00"),
        json!("2026-13-01T00:00:00+00:00"),
        json!("2026-01-01T25:00:00+00:00"),
        json!("2026-01-01T00:00:00+99:00"),
        json!("2026-01-01T00:00:0\u{663}+00:00"),
        json!("0001-01-01T00:00:00+00:00"),
        json!("now"),
        json!(""),
        json!(17),
        json!({"ts": []}),
    ] {
        assert_eq!(parse(damaged.clone()).await, None, "{damaged}");
    }
    for metadata in [json!(null), json!("text"), json!([1]), json!({"Hops": {}})] {
        assert_eq!(evaluate(&db, PARSE, metadata).await, None);
    }
}
