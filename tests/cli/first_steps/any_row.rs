//! Any row that the schema accepts can be listed, explained, parked, promoted and replayed, or is
//! refused with a reason. The rows are generated from the catalog, so a new column is covered too.

use proptest::prelude::*;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::{change, read};
use crate::support::command::Output;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::seeds::{generate, seeds};

/// The columns that end a row's wait. Most rows leave them null, or few would be changed.
const CLOSING_COLUMNS: [&str; 5] = [
    "processed_at",
    "published_at",
    "recovered_at",
    "last_recovery_at",
    "coalesce_group",
];

/// The overrides that a row without a history needs.
const REPLAY: &str = "replay --allow-unknown-order --allow-lossy";

fn any_json() -> BoxedStrategy<Value> {
    let leaf = prop::sample::select(vec![
        Value::Null,
        json!(true),
        json!(-12.5),
        json!(7),
        json!("it's \"text\""),
    ]);
    // The keys of the library's envelopes are the ones that could be misread.
    let key = prop::sample::select(vec!["id", "p", "h", "pri", "sid", "sseq", "t", "sk", "x"]);
    leaf.prop_recursive(3, 8, 3, move |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from),
            prop::collection::btree_map(key.clone(), inner, 0..4).prop_map(|map| json!(map)),
        ]
    })
    .boxed()
}

/// A store function may replace metadata that is JSON null with an empty object.
fn any_metadata() -> impl Strategy<Value = Value> {
    any_json().prop_filter("not null", |json| !json.is_null())
}

fn literal(text: impl ToString) -> String {
    format!("'{}'", text.to_string().replace('\'', "''"))
}

/// The SQL of a value of this type.
fn any_value(column: &str, type_name: &str) -> BoxedStrategy<String> {
    let one_of = |values: &'static [&'static str]| {
        prop::sample::select(values).prop_map(str::to_owned).boxed()
    };
    match type_name {
        "uuid" => any::<u128>()
            .prop_map(|bits| literal(Uuid::from_u128(bits)))
            .boxed(),
        "jsonb" if column == "metadata" => any_metadata().prop_map(literal).boxed(),
        "jsonb" => any_json().prop_map(literal).boxed(),
        "bool" => one_of(&["true", "false"]),
        "int2" | "int4" | "int8" => one_of(&["0", "3", "12"]),
        "timestamptz" => one_of(&["now() - interval '1 hour'"]),
        _ => one_of(&["'SendEmail'", "'Network timeout'", "''"]),
    }
}

/// Inserts a row with the `fixed` values. Each other column that may be null sometimes is.
async fn insert_row(db: &TestDatabase, table: &str, fixed: &[(&str, String)], seed: u64) {
    let columns: Value = db
        .scalar(&format!(
            "SELECT jsonb_agg(jsonb_build_array(attname, typname, attnotnull, atthasdef)
                              ORDER BY attnum)
             FROM pg_attribute JOIN pg_type AS t ON t.oid = atttypid
             WHERE attrelid = '{table}'::regclass AND attnum > 0 AND NOT attisdropped"
        ))
        .await;
    let columns: Vec<(String, String, bool, bool)> = serde_json::from_value(columns).unwrap();

    let mut values = Vec::new();
    for (name, type_name, is_required, has_default) in &columns {
        let null = Just("NULL".to_owned());
        let value = any_value(name, type_name);
        values.push(match fixed.iter().find(|(column, _)| column == name) {
            Some((_, value)) => Just(value.clone()).boxed(),
            None if CLOSING_COLUMNS.contains(&name.as_str()) => {
                prop_oneof![15 => null, 1 => value].boxed()
            }
            None if !is_required => prop_oneof![null, value].boxed(),
            None if *has_default && !["attempts", "is_event", "metadata"].contains(&&**name) => {
                Just("DEFAULT".to_owned()).boxed()
            }
            None => value,
        });
    }

    let values = generate(values, seed).join(", ");
    db.execute(&format!("INSERT INTO {table} VALUES ({values})"))
        .await;
}

/// Returns whether the change was made. If not, it must have been refused, and must not have failed.
#[track_caller]
fn is_done(output: &Output) -> bool {
    let item = &output.json()["data"][0];
    match item["result"].as_str() {
        Some("done") => true,
        Some("skipped") if item["code"].is_string() && output.status == 6 => false,
        _ => panic!("{output:#?}"),
    }
}

/// The columns of a work row that its receiver sees, or null if the row doesn't exist.
async fn fetch_contents(db: &TestDatabase, table: &str, id: Uuid) -> Value {
    let key = match table {
        "wh_perspective_events" => "event_work_id",
        _ => "message_id",
    };
    db.scalar(&format!(
        "SELECT coalesce(jsonb_object_agg(key, value), 'null')
         FROM {table} AS w, jsonb_each(to_jsonb(w))
         WHERE w.{key} = '{id}' AND key IN ('event_data', 'metadata', 'message_type',
             'destination', 'stream_id', 'event_id', 'perspective_name')"
    ))
    .await
}

fn assert_lists_work(db: &TestDatabase) {
    for list in [
        "poison list --min-attempts 0",
        "poison histogram",
        "stream blocked",
        "dlq list",
        "dlq groups",
    ] {
        let output = read(db, list).expect_status(0);
        assert!(!output.stderr.contains("unreadable"), "{output:#?}");
    }
}

async fn insert_work_row(db: &TestDatabase, table: &str, id: Uuid, seed: u64) {
    let stream = literal(Uuid::from_u128(id.as_u128() + (1 << 64)));
    let mut fixed = vec![("message_id", literal(id)), ("event_work_id", literal(id))];

    // A projection can only apply a stored event. Every other item has none.
    if table == "wh_perspective_events" && seed.is_multiple_of(2) {
        fixed.extend([("event_id", literal(id)), ("stream_id", stream.clone())]);
        fixed.push(("event_data", literal("{}")));
        insert_row(db, "wh_event_store", &fixed, seed).await;
        insert_row(db, "wh_event_body", &fixed, seed).await;
    }
    insert_row(db, table, &fixed, seed).await;

    if table == "wh_inbox" && db.era() >= Era::V0_2603 {
        for column in ["stream_id", "is_event"] {
            let value = format!("(SELECT {column} FROM wh_inbox WHERE message_id = '{id}')");
            fixed.push((column, value));
        }
        insert_row(db, "wh_inbox_state", &fixed, seed).await;
    }
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn any_work_row_is_promoted_and_replayed_or_refused(db: TestDatabase) {
    let tables = ["wh_outbox", "wh_inbox", "wh_perspective_events"];
    let mut replayed_tables = Vec::new();

    for seed in seeds(12) {
        let table = tables[seed as usize % tables.len()];
        let id = Uuid::from_u128(u128::from(seed) + 1);
        insert_work_row(&db, table, id, seed).await;
        let before = fetch_contents(&db, table, id).await;

        read(&db, &format!("stream blocked {id}")).expect_status(0);
        is_done(&change(&db, &format!("park {id} -o json")));
        if is_done(&change(&db, &format!("promote {id} -o json"))) {
            assert_eq!(fetch_contents(&db, table, id).await, Value::Null, "{seed}");
            read(&db, &format!("dlq show {id}")).expect_status(0);

            if !is_done(&change(&db, &format!("{REPLAY} {id} -o json"))) {
                continue;
            }
            replayed_tables.push(table);
        }
        assert_eq!(fetch_contents(&db, table, id).await, before, "{seed}");
    }

    assert_lists_work(&db);
    for table in tables {
        assert!(replayed_tables.contains(&table), "{table}");
    }
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn any_dead_letter_is_replayed_or_refused(db: TestDatabase) {
    let sources = [
        "wh_outbox",
        "wh_inbox",
        "broker",
        "wh_perspective_events",
        "typo",
    ];
    let envelope = prop_oneof![
        1 => any_json(),
        3 => any_json().prop_map(|body| json!({"event_data": body})),
        1 => (any_json(), any_metadata(), any_json()).prop_map(|(body, metadata, is_event)| {
            json!({"event_data": body, "metadata": metadata, "is_event": is_event})
        }),
    ];
    let mut replayed_count = 0;

    for seed in seeds(20) {
        let source = sources[seed as usize % sources.len()];
        let id = Uuid::from_u128(u128::from(seed) + 1);
        let envelope = generate(&envelope, seed);
        let fixed = [
            ("dead_letter_id", literal(id)),
            ("source_table", literal(source)),
            ("envelope", literal(&envelope)),
        ];
        insert_row(&db, "wh_dead_letters", &fixed, seed).await;

        read(&db, &format!("dlq show {id}")).expect_status(0);
        if !is_done(&change(&db, &format!("{REPLAY} {id} -o json"))) {
            continue;
        }
        replayed_count += 1;

        let letter: Value = db
            .scalar(&format!(
                "SELECT to_jsonb(d) FROM wh_dead_letters AS d WHERE dead_letter_id = '{id}'"
            ))
            .await;
        let table = source.replace("broker", "wh_inbox");
        let message = serde_json::from_value(letter["source_id"].clone()).unwrap();
        let row = fetch_contents(&db, &table, message).await;

        let metadata = match envelope.get("metadata") {
            Some(metadata) => metadata,
            None if source == "broker" => &Map::new().into(),
            None => &letter["metadata"],
        };
        assert_eq!(row["event_data"], envelope["event_data"], "{seed}");
        assert_eq!(&row["metadata"], metadata, "{seed}");
    }

    assert_lists_work(&db);
    assert!(replayed_count >= 3, "{replayed_count}");
}

#[suite::test(era(StandAlone))]
async fn a_missing_envelope_type_is_filled_in_but_a_wrong_one_is_noticed(db: TestDatabase) {
    let id = Uuid::from_u128(1);
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
         VALUES ('{id}', 'SendEmail', '{{}}', '{{}}')"
    ))
    .await;
    change(&db, &format!("promote {id}")).expect_status(0);

    db.execute(
        "CREATE FUNCTION mangle() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN NEW.envelope_type := 'other'; RETURN NEW; END $$;
         CREATE TRIGGER mangle BEFORE INSERT ON wh_outbox FOR EACH ROW EXECUTE FUNCTION mangle()",
    )
    .await;
    let mangled = change(&db, &format!("replay {id} -o json"));
    assert!(
        format!("{mangled:?}").contains("envelope_type"),
        "{mangled:#?}"
    );
    assert_eq!(fetch_contents(&db, "wh_outbox", id).await, Value::Null);

    db.execute("DROP TRIGGER mangle ON wh_outbox").await;
    change(&db, &format!("replay {id}")).expect_status(0);
    let envelope_type: String = db.scalar("SELECT envelope_type FROM wh_outbox").await;
    assert!(envelope_type.contains("[[SendEmail]]"), "{envelope_type}");
}
