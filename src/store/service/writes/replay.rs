//! Replays dead letters with one INSERT .. SELECT per work table, and marks them as the service's
//! own recovery would. Bodies never leave the database.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::dispositions;
use super::result_check;
use super::rows::{self, InsertColumns};
use super::stream_locks;
use super::undo::{DECISION_COLUMNS, REPLAY_COLUMNS};
use crate::base::instant::Instant;
use crate::domain::audit_record::ObservationCounts;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::fragments::{REQUESTED_MESSAGES, TO_REPLAY};
use crate::store::service::writes::recovery::DEAD_LETTER_IMAGES;

queries! {
    LOCK = [REQUESTED_MESSAGES, include_str!("replay/lock.sql")], needs: ["wh_dead_letters"];
    DEVIATIONS_OUTBOX = [include_str!("replay/check_outbox.sql")], needs: ["wh_dead_letters"];
    DEVIATIONS_INBOX = [include_str!("replay/check_inbox.sql")], needs: ["wh_dead_letters"];
    DEVIATIONS_PERSPECTIVE = [include_str!("replay/check_perspective.sql")],
        needs: ["wh_dead_letters"];
    SETTLED = [include_str!("replay/settled.sql"), rows::UPDATE], tables: ["wh_dead_letters"];

    // Gives up the dead letters that a replay supersedes.
    GIVE_UP = ["
        SELECT mark_dead_letter_permanently_failed(given_up.id)
        FROM unnest($dead_letters::uuid[]) AS given_up (id)"],
        needs: ["wh_dead_letters", "function mark_dead_letter_permanently_failed"];

    NOTED_SUPERSEDED = [include_str!("replay/noted_superseded.sql"), rows::UPDATE],
        tables: ["wh_dead_letters"];

    // Whether the service's own recovery counts a redelivery (since migration 125, facts §3.1).
    RECOVERY_OBSERVES = ["
        SELECT EXISTS (
            SELECT FROM pg_proc AS p
            WHERE p.oid = to_regprocedure('recover_dead_letter(uuid)')
              AND p.prosrc LIKE '%observation_count%'
        ) AS here"];

    // The current and the new observation count of each message.
    OBSERVED = ["
        SELECT m.message_id AS id, m.observation_count AS before,
               CASE WHEN $reset THEN 0 ELSE m.observation_count + 1 END AS after
        FROM wh_message_deduplication AS m
        WHERE m.message_id = ANY ($messages)"],
        needs: ["wh_message_deduplication.observation_count"];

    REQUEUED = [TO_REPLAY, include_str!("replay/rows.sql"), rows::INSERT],
        needs: ["wh_dead_letters"], tables: ["wh_outbox", "wh_inbox", "wh_perspective_events"];
    REQUEUED_SPLIT = [TO_REPLAY, include_str!("replay/rows.sql"), rows::INSERT_SPLIT],
        needs: ["wh_dead_letters", "wh_inbox_state"], tables: ["wh_inbox"];
}

#[derive(FromRow)]
struct LockedLetterRow {
    id: Uuid,
    stream_id: Option<Uuid>,
}

#[derive(FromRow)]
struct RecoveryObserves {
    here: bool,
}

/// A message to requeue.
#[derive(Clone, Debug)]
pub struct MessageToRequeue {
    pub dead_letter_id: Uuid,
    pub message_id: Uuid,
    /// The row's new created_at or received_at.
    pub placed_at: Instant,
    /// The position in the stream, if the schema stores positions and the message does not go last.
    pub position: Option<i64>,
    /// When the message is due, unless that is at once.
    pub scheduled_for: Option<Instant>,
    /// The operation id and item ordinal of the before-image.
    pub image: Option<(Uuid, i32)>,
    /// Inferred columns, by name.
    pub inferred_columns: Value,
}

/// Locks the dead letters that replaying `ids` may change, and their streams. Skips dead letters
/// that other sessions hold, and returns the locked ones.
pub async fn lock(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    let lock = statement(LOCK).param("ids", ids.to_vec()).param(
        "has_source_index",
        tx.capabilities().has_dead_letter_source_index(),
    );
    let locked: Vec<LockedLetterRow> = tx.fetch_all("lock the dead letters", lock).await?;

    let streams: BTreeSet<Uuid> = locked.iter().filter_map(|row| row.stream_id).collect();
    stream_locks::lock(tx, &streams.into_iter().collect::<Vec<_>>()).await?;
    Ok(locked.into_iter().map(|row| row.id).collect())
}

/// Inserts messages into `table` and returns their ids, skipping those that exist. Fails (1) if a
/// row differs from the plan.
pub async fn requeue(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    replays: &[MessageToRequeue],
    restore_priority: bool,
) -> Result<BTreeSet<Uuid>> {
    let query = if rows::is_split(tx.capabilities(), table.wh_name()) {
        REQUEUED_SPLIT
    } else {
        REQUEUED
    };
    let inserted = bind_replays(statement(query), replays, restore_priority)
        .insert(
            tx,
            "requeue the messages",
            table.wh_name(),
            &InsertColumns::Known,
        )
        .await?;

    let requeued: Vec<&MessageToRequeue> = replays
        .iter()
        .filter(|replay| inserted.contains(&replay.message_id))
        .collect();
    if requeued.len() != inserted.len() {
        return Err(Error::bug("an unexpected message was requeued"));
    }

    result_check::expect_no_deviations(tx, [deviations_query(table, requeued)]).await?;
    Ok(inserted)
}

/// The query for the messages that are not in `table` as planned.
pub(super) fn deviations_query<'r>(
    table: WorkTable,
    replays: impl IntoIterator<Item = &'r MessageToRequeue>,
) -> Statement {
    let mut letters = Vec::new();
    let mut times = Vec::new();
    let mut positions = Vec::new();
    let mut schedules = Vec::new();
    for replay in replays {
        letters.push(replay.dead_letter_id);
        times.push(replay.placed_at);
        positions.push(replay.position);
        schedules.push(replay.scheduled_for);
    }

    let check = match table {
        WorkTable::Outbox => statement(DEVIATIONS_OUTBOX)
            .param("placement_times", times)
            .param("positions", positions)
            .param("schedules", schedules),
        WorkTable::Inbox => statement(DEVIATIONS_INBOX).param("placement_times", times),
        WorkTable::Perspective => statement(DEVIATIONS_PERSPECTIVE),
    };
    check.param("dead_letters", letters)
}

/// Binds the parameters of [`TO_REPLAY`].
pub(in crate::store) fn bind_replays(
    statement: Statement,
    replays: &[MessageToRequeue],
    restore_priority: bool,
) -> Statement {
    let letters: Vec<Uuid> = replays.iter().map(|replay| replay.dead_letter_id).collect();
    let times: Vec<Instant> = replays.iter().map(|replay| replay.placed_at).collect();
    let (operations, ordinals): (Vec<Option<Uuid>>, Vec<Option<i32>>) =
        replays.iter().map(|replay| replay.image.unzip()).unzip();
    let inferred: Vec<Json<Value>> = replays
        .iter()
        .map(|replay| Json(replay.inferred_columns.clone()))
        .collect();

    statement
        .param("dead_letters", letters)
        .param("placement_times", times)
        .param("schedules", column(replays, |replay| replay.scheduled_for))
        .param("image_operations", operations)
        .param("image_ordinals", ordinals)
        .param("inferred_columns", inferred)
        .param("restore_priority", restore_priority)
}

/// Makes recovered dead letters pending again, because nothing requeues a closed one. The same
/// transaction must then requeue their messages.
pub async fn reopen(tx: &mut AuditedTx<'_>, dead_letters: &[Uuid]) -> Result<()> {
    if dead_letters.is_empty() {
        return Ok(());
    }

    let pending = RecoveryStatus::PENDING.as_i32();
    let open = json!({"recovery_status": pending, "recovered_at": null});
    let columns = ["recovery_status", "recovered_at"];
    rows::update_from_values(dead_letters.iter().map(|&id| (id, open.clone())))
        .update(tx, "reopen the dead letters", "wh_dead_letters", &columns)
        .await?;
    Ok(())
}

/// Marks replayed dead letters as recovered, as the service would. Fails (1) if one does not end up
/// recovered.
pub async fn settle(tx: &mut AuditedTx<'_>, dead_letters: &[Uuid]) -> Result<()> {
    let settled = statement(SETTLED)
        .param("dead_letters", dead_letters.to_vec())
        .update(
            tx,
            "settle the dead letters",
            "wh_dead_letters",
            &REPLAY_COLUMNS,
        )
        .await?;

    let recovered_count = dispositions::fetch_current_states(tx, &settled)
        .await?
        .values()
        .filter(|letter| {
            letter.state["recovery_status"] == RecoveryStatus::RECOVERED.as_i32()
                && !letter.state["recovered_at"].is_null()
        })
        .count();
    if recovered_count != dead_letters.len() {
        return Err(result_check::deviation_error(
            "a message was requeued, but its dead letter is not marked as recovered",
        ));
    }

    Ok(())
}

#[derive(FromRow)]
pub(super) struct LetterImageRow {
    pub id: Uuid,
    pub image: Json<Value>,
}

/// Gives up dead letters in favour of the replayed ones, with a note. Returns their before-images,
/// without the unchanged bodies.
///
/// Failing to give one up is a bug (70), because its message would run twice.
pub async fn supersede(
    tx: &mut AuditedTx<'_>,
    given_up: &[Uuid],
    replayed: &[Uuid],
) -> Result<BTreeMap<Uuid, Value>> {
    if given_up.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = statement(DEAD_LETTER_IMAGES).param("dead_letters", given_up.to_vec());
    let images: Vec<LetterImageRow> = tx.fetch_all("read the older dead letters", query).await?;
    let give_up = statement(GIVE_UP).param("dead_letters", given_up.to_vec());
    tx.execute("give up the older dead letters", give_up)
        .await?;

    let error_context = "record why they were given up";
    let noted = statement(NOTED_SUPERSEDED)
        .param("dead_letters", given_up.to_vec())
        .param("replayed_instead", replayed.to_vec())
        .param("operation", tx.operation_id())
        .update(tx, error_context, "wh_dead_letters", &DECISION_COLUMNS)
        .await?;
    if noted.len() != given_up.len() {
        return Err(Error::bug("an older dead letter could not be given up"));
    }

    Ok(images
        .into_iter()
        .map(|row| (row.id, row.image.0))
        .collect())
}

/// A message's observation count before and after a replay.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct ObservationChange {
    id: Uuid,
    before: i32,
    after: i32,
}

impl ObservationChange {
    pub fn counts(self) -> ObservationCounts {
        ObservationCounts {
            before: self.before,
            after: self.after,
        }
    }
}

/// Resets the observation counts of inbox messages, or increments them if the service's own
/// recovery would.
pub async fn update_observation_counts(
    tx: &mut AuditedTx<'_>,
    messages: &[Uuid],
    reset: bool,
) -> Result<BTreeMap<Uuid, ObservationChange>> {
    if messages.is_empty() || !counts_observations(tx) {
        return Ok(BTreeMap::new());
    }

    let query = statement(RECOVERY_OBSERVES);
    let recovery_observes: RecoveryObserves =
        tx.fetch_one("read the service's functions", query).await?;
    if !reset && !recovery_observes.here {
        return Ok(BTreeMap::new());
    }

    lock_observations(tx, messages).await?;
    let observe = statement(OBSERVED)
        .param("messages", messages.to_vec())
        .param("reset", reset);
    let observed: Vec<ObservationChange> =
        tx.fetch_all("read the observation counts", observe).await?;

    let counts = observed
        .iter()
        .map(|row| (row.id, json!({"observation_count": row.after})));
    let error_context = "count the observation";
    rows::update_from_values(counts)
        .update(
            tx,
            error_context,
            "wh_message_deduplication",
            &["observation_count"],
        )
        .await?;

    Ok(observed.into_iter().map(|row| (row.id, row)).collect())
}

/// Keeps the service from counting these messages until this transaction ends.
pub(super) async fn lock_observations(tx: &mut AuditedTx<'_>, messages: &[Uuid]) -> Result<()> {
    let error_context = "lock the observation counts";
    let wait = true;
    rows::lock(
        tx,
        error_context,
        "wh_message_deduplication",
        messages,
        wait,
    )
    .await
    .map(drop)
}

/// Whether the service counts how often it sees a message.
pub(super) fn counts_observations(tx: &ReadTx<'_>) -> bool {
    tx.capabilities()
        .has_column("wh_message_deduplication", "observation_count")
}
