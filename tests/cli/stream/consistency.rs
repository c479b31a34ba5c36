//! The list, the explanation of each stream, the overview and the preview of a park agree, whatever
//! the rows are.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, TestRunner};
use serde_json::{Value, json};
use uuid::Uuid;

use super::run;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};

/// The number of lanes in a run, and the maximum number of rows in each.
const LANES: usize = 24;
const ROWS: usize = 4;

/// The condition of a row, healthy or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trouble {
    None,
    Retrying,
    Parked,
    WorkedOn,
    HolderGone,
    LeaseRanOut,
    LeaseWithoutEnd,
    Finished,
    FinishedButScheduled,
    FinishedButParked,
    Published,
    Coalescing,
    StateMissing,
    EventMissing,
    EventUnstamped,
    EventNew,
    NoPartition,
    Collective,
}

impl Trouble {
    const ALL: [Self; 18] = [
        Self::None,
        Self::Retrying,
        Self::Parked,
        Self::WorkedOn,
        Self::HolderGone,
        Self::LeaseRanOut,
        Self::LeaseWithoutEnd,
        Self::Finished,
        Self::FinishedButScheduled,
        Self::FinishedButParked,
        Self::Published,
        Self::Coalescing,
        Self::StateMissing,
        Self::EventMissing,
        Self::EventUnstamped,
        Self::EventNew,
        Self::NoPartition,
        Self::Collective,
    ];
}

/// What may be wrong with a stream: its owner, and the cursor of its projection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StreamCondition {
    Nothing,
    OwnerLive,
    OwnerGone,
    CursorLocked,
    CursorRewinding,
}

impl StreamCondition {
    const ALL: [Self; 5] = [
        Self::Nothing,
        Self::OwnerLive,
        Self::OwnerGone,
        Self::CursorLocked,
        Self::CursorRewinding,
    ];
}

/// A stream's rows in one table.
#[derive(Clone, Debug)]
struct Lane {
    table: Index,
    condition: StreamCondition,
    /// Each row's trouble, and whether it has the same time as the row before it.
    rows: Vec<(Trouble, bool)>,
}

fn lanes() -> impl Strategy<Value = Vec<Lane>> {
    let condition = prop_oneof![
        4 => Just(StreamCondition::Nothing),
        2 => select(StreamCondition::ALL.to_vec()),
    ];
    let trouble = prop_oneof![1 => Just(Trouble::None), 2 => select(Trouble::ALL.to_vec())];
    let rows = prop::collection::vec((trouble, prop::bool::weighted(0.2)), 1..=ROWS);
    let lane = (any::<Index>(), condition, rows).prop_map(|(table, condition, rows)| Lane {
        table,
        condition,
        rows,
    });

    prop::collection::vec(lane, LANES)
}

struct Instances {
    live: Uuid,
    gone: Uuid,
}

/// Inserts a lane. Returns the ids to look it up by: its stream's, or its rows' if it has no
/// stream.
async fn insert_lane(
    db: &TestDatabase,
    lane: &Lane,
    instances: &Instances,
    number: usize,
) -> Vec<Uuid> {
    let table = *lane.table.get(&WorkTable::ALL);
    let stream = Uuid::now_v7();

    // One lane in eight has no stream, if the table allows that.
    let alone = number.is_multiple_of(8) && table != WorkTable::Perspective;
    match lane.condition {
        StreamCondition::OwnerLive => {
            db.insert(Row::active_stream(stream, Some(instances.live)))
                .await;
        }
        StreamCondition::OwnerGone => {
            db.insert(Row::active_stream(stream, Some(instances.gone)))
                .await;
        }
        StreamCondition::CursorLocked => {
            let cursor = Row::cursor(stream, None)
                .column("stream_lock_instance_id", json!(instances.live))
                .column("stream_lock_expiry", time("10m"));
            db.insert(cursor).await;
        }
        StreamCondition::CursorRewinding => {
            db.insert(Row::cursor(stream, None).column("status", 34))
                .await;
        }
        StreamCondition::Nothing => {}
    }

    let mut rows = Vec::new();
    let mut at = time(&format!("-{}m", 200 - number));
    for (version, (trouble, has_same_time)) in (1..).zip(&lane.rows) {
        if !has_same_time {
            at = time(&format!(
                "-{}s",
                (200 - number) * 60 - usize::try_from(version).unwrap()
            ));
        }

        let row = table.row().at(&at).stream(stream);
        let row = if alone {
            row.column("stream_id", Value::Null)
        } else {
            row
        };
        let row = if table == WorkTable::Perspective {
            let event = Row::stored_event(stream, version);
            let row = row.event(event.key());
            match trouble {
                Trouble::EventMissing | Trouble::Collective => {}
                Trouble::EventUnstamped | Trouble::EventNew => {
                    db.insert(event.column("commit_sequence", Value::Null))
                        .await;
                }
                _ => {
                    db.insert(event).await;
                }
            }
            row
        } else {
            row
        };
        let row = apply_trouble(db.era(), table, row, *trouble, instances);

        rows.push(db.insert(row).await);
    }

    if alone { rows } else { vec![stream] }
}

fn apply_trouble(
    era: Era,
    table: WorkTable,
    row: Row,
    trouble: Trouble,
    instances: &Instances,
) -> Row {
    let projection = table == WorkTable::Perspective;
    match trouble {
        Trouble::Retrying => row.failed("boom").scheduled_in("40m"),
        Trouble::Parked => row.parked(),
        Trouble::WorkedOn => row.leased_by(instances.live, "40m"),
        Trouble::HolderGone => row.leased_by(instances.gone, "40m"),
        Trouble::LeaseRanOut => row.leased_by(instances.gone, "-5m"),
        Trouble::LeaseWithoutEnd => row
            .leased_by(instances.live, "40m")
            .column("lease_expiry", Value::Null),
        Trouble::Finished => row.processed("-1m"),
        Trouble::FinishedButScheduled => row.processed("-1m").scheduled_in("40m"),
        Trouble::FinishedButParked => row.processed("-1m").parked(),
        Trouble::Published if table == WorkTable::Outbox => row.column("published_at", time("-1m")),
        Trouble::Coalescing if table == WorkTable::Outbox && era != Era::V0_962 => {
            row.scheduled_in("40m").column("coalesce_group", "daily")
        }
        Trouble::StateMissing if table == WorkTable::Inbox => row.without_state(),
        // The time is in the future, so that the row stays new however long the test takes.
        Trouble::EventNew if projection => row.at("1h"),
        Trouble::NoPartition if projection => row.column("partition_number", Value::Null),
        Trouble::Collective if projection => row.perspective("__collective__"),
        _ => row,
    }
}

/// The head and cause that the list should show, given this lane from `stream blocked ID`. `None`
/// if it should not be listed.
fn expected_head(lane: &Value) -> Option<(String, String)> {
    let head = |row: &Value| {
        let text = |key: &str| row[key].as_str().unwrap().to_owned();
        (text("message_id"), text("cause"))
    };
    let idle = |(_, cause): &(String, String)| cause != "live-lease";
    let is_stuck = |cause: &str| lane["state"] == "stalled" || cause.starts_with("cursor-");

    if lane["state"] == "blocked" {
        // A row that a live instance is processing is fine, but a blocker behind it counts.
        let further = lane["further_blockers"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        return [lane.clone()].iter().chain(&further).map(head).find(idle);
    }

    let (id, cause) = head(lane);
    is_stuck(&cause).then_some((id, cause))
}

async fn insert_instances(db: &TestDatabase) -> Instances {
    let live = db
        .insert(Row::live_instance().column("last_heartbeat_at", time("1h")))
        .await;
    let gone = db.insert(Row::gone_instance()).await;

    // On 0.2603.0 an inbox row without stream waits for the second instance, which owns some
    // stream.
    let second = Row::live_instance()
        .id(Uuid::max())
        .column("last_heartbeat_at", time("1h"));
    let second = db.insert(second).await;
    let owned = Row::active_stream(Uuid::now_v7(), Some(second)).column("lease_expiry", time("1h"));
    db.insert(owned).await;

    Instances { live, gone }
}

#[suite::test(full, any_era)]
async fn the_list_the_explanation_the_overview_and_a_park_agree(db: TestDatabase) {
    db.execute("ALTER TABLE wh_perspective_events ALTER COLUMN partition_number DROP NOT NULL")
        .await;
    let instances = insert_instances(&db).await;
    let lanes = lanes()
        .new_tree(&mut TestRunner::new(Config::default()))
        .unwrap()
        .current();
    let mut subjects = Vec::new();
    for (number, lane) in lanes.iter().enumerate() {
        let ids = insert_lane(&db, lane, &instances, number).await;
        subjects.extend(ids.into_iter().map(|id| (id, lane)));
    }

    let list = run(
        &db,
        &["stream", "blocked", "--limit", "500", "--count-followers"],
    );

    let rows = list["data"].as_array().unwrap();
    assert_explanations_agree(&db, rows, &subjects);
    assert_totals_agree(&db, &list);
    assert_park_previews_agree(&db, rows);
}

fn assert_explanations_agree(db: &TestDatabase, rows: &[Value], subjects: &[(Uuid, &Lane)]) {
    let mut explained = 0;
    for (id, lane) in subjects {
        // A lane whose rows are all done is not reported.
        let report = Whizbang::new(db)
            .args(["stream", "blocked", &id.to_string(), "-o", "json"])
            .run()
            .json();

        for explanation in report["data"].as_array().unwrap() {
            let row = rows.iter().find(|row| {
                ["table", "perspective_name", "stream_id"]
                    .iter()
                    .all(|key| row[*key] == explanation[*key])
                    && (!explanation["stream_id"].is_null()
                        || row["message_id"] == explanation["message_id"])
            });

            let found = row.map(|row| {
                let text = |key: &str| row[key].as_str().unwrap().to_owned();
                (text("message_id"), text("why"))
            });
            assert_eq!(
                found,
                expected_head(explanation),
                "{lane:?}\n{explanation:#}"
            );

            explained += usize::from(row.is_some());
            let Some(row) = row.filter(|row| row["message_id"] == explanation["message_id"]) else {
                continue;
            };
            assert_eq!(
                row["stalled"], explanation["stalled"],
                "{lane:?}\n{explanation:#}"
            );
            assert_eq!(
                row["followers"], explanation["followers"],
                "{lane:?}\n{explanation:#}"
            );
        }
    }

    assert_eq!(explained, rows.len(), "every row listed is explained");
}

/// The totals match the rows of the list, with `--stuck`, on every page and in the overview.
fn assert_totals_agree(db: &TestDatabase, list: &Value) {
    let rows = list["data"].as_array().unwrap();
    let stalled = rows.iter().filter(|row| row["stalled"] == true).count();
    let blocked = rows
        .iter()
        .filter(|row| !row["followers"].is_null())
        .count();
    let numbers = json!({
        "stalled": stalled,
        "by_themselves": rows.len() - stalled,
        "blocked": blocked,
        "not_searched": [],
    });
    assert_eq!(list["summary"], numbers);

    let only = run(db, &["stream", "blocked", "--limit", "500", "--stuck"]);
    let ids = |rows: &Value| -> Vec<Value> {
        rows.as_array()
            .unwrap()
            .iter()
            .map(|row| row["message_id"].clone())
            .collect()
    };

    let expected: Vec<Value> = rows
        .iter()
        .filter(|row| row["stalled"] == true)
        .map(|row| row["message_id"].clone())
        .collect();
    assert_eq!(ids(&only["data"]), expected);
    assert_eq!(only["summary"], numbers);

    // The pages add up to the whole list.
    let mut paged = Vec::new();
    let mut after = Vec::new();
    loop {
        let page = Whizbang::new(db)
            .args(["stream", "blocked", "--limit", "7", "-o", "json"])
            .args(&after);
        let page = page.run().expect_status(0).json();
        paged.extend(ids(&page["data"]));
        assert_eq!(page["summary"], numbers);

        match page["page"]["next"].as_str() {
            Some(cursor) => after = vec!["--after".to_owned(), cursor.to_owned()],
            None => break,
        }
    }

    assert_eq!(paged, ids(&list["data"]));

    let overview = run(db, &["overview"]);
    assert_eq!(overview["summary"], numbers);

    let record = &overview["data"][0];
    assert_eq!(record["blocked_streams"], json!(blocked));
    assert_eq!(record["stalled_streams"], json!(stalled));

    let worst: Vec<Value> = rows
        .iter()
        .take(5)
        .map(|row| overview_fields(row, "why"))
        .collect();
    assert_eq!(
        record["worst_streams"]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| overview_fields(row, "cause"))
            .collect::<Vec<_>>(),
        worst
    );
}

/// A park preview reports the same followers, for the lanes that it would freeze. It doesn't freeze
/// a projection.
fn assert_park_previews_agree(db: &TestDatabase, rows: &[Value]) {
    let can_freeze = |row: &&Value| !row["followers"].is_null() && row["table"] != "perspective";
    for row in rows.iter().filter(can_freeze) {
        let id = row["message_id"].as_str().unwrap();
        let plan = Whizbang::new(db)
            .args(["park", id, "--dry-run", "--reason", "test", "-o", "json"])
            .run();
        let warnings = plan.json()["data"][0]["warnings"].clone();
        let reported: u64 = warnings
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|warning| count_followers(warning.as_str()?))
            .sum();

        // Finished rows and rows scheduled with their group cannot be parked.
        if row["why"] != "finished-but-scheduled" && row["why"] != "coalescing" {
            assert_eq!(
                reported,
                row["followers"].as_u64().unwrap(),
                "{row}\n{warnings}"
            );
        }
    }
}

/// Reads the count from a warning about the followers that wait, or about those that are leased.
fn count_followers(warning: &str) -> Option<u64> {
    let count_and_rest = if warning.contains("already leased") {
        warning
    } else {
        warning.split_once(", so ")?.1
    };
    count_and_rest.split_once(" message")?.0.parse().ok()
}

/// The fields that the overview shows of a listed stream. `why` names the reason for its wait.
fn overview_fields(row: &Value, why: &str) -> Value {
    json!(
        [
            "stream_id",
            "table",
            "message_id",
            why,
            "stalled",
            "since",
            "followers"
        ]
        .map(|key| &row[key])
    )
}
