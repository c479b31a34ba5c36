//! Moves a row of each queue to the dead letters and back (facts §3.1, §10).

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::insert_row;
use crate::domain::partitions::DEFAULT_COUNT;
use crate::domain::release::trial::TrialVerdict::{self, Confirmed, Disproved, NotTried};
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    ROW = ["SELECT pg_catalog.to_jsonb(w) AS image FROM {table} AS w WHERE w.{key} = $message"],
        tables: ["wh_outbox", "wh_inbox", "wh_inbox_state", "wh_perspective_events"];

    MOVE = ["
        SELECT move_to_dead_letters($dead_letter, $table, $message, reason_code('unknown'),
                                    'trial', NULL, 'trial') IS NOT NULL AS done"],
        needs: ["function move_to_dead_letters"];

    RECOVER = ["SELECT recover_dead_letter($dead_letter) IS TRUE AS done"],
        needs: ["function recover_dead_letter"];

    // Since Whizbang 0.2624.
    RECOVER_IN_STORE = ["
        SELECT wh_recover_dead_letter($dead_letter, $partition_count) IS TRUE AS done"],
        needs: ["function wh_recover_dead_letter"];

    // That function leaves an inbox message to the service's C# code, which calls this one.
    STORE_INBOX = ["
        SELECT count(*) > 0 AS done
        FROM store_inbox_messages(jsonb_build_array(jsonb_build_object(
            'MessageId', $message::uuid, 'StreamId', $stream::uuid, 'HandlerName', 'Trial',
            'MessageType', 'Trial, Trial', 'EnvelopeType', 'Trial', 'Envelope', '{}'::jsonb,
            'Metadata', '{}'::jsonb, 'IsEvent', false, 'RecoveredFromDeadLetterId', $dead_letter::uuid
        )), NULL, NULL, now(), $partition_count) AS stored"],
        needs: ["function store_inbox_messages"];

    LETTER = ["
        SELECT d.recovery_status, successor_of(d) AS successor, says_not_requeued(d) AS was_declined
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = $dead_letter AND d.source_table = $table AND d.source_id = $message"];
}

/// The columns of an outbox row that a recovery has preserved since Whizbang 0.2624.
const PRESERVED_COLUMNS: [&str; 11] = [
    "destination",
    "message_type",
    "envelope_type",
    "event_data",
    "metadata",
    "scope",
    "stream_id",
    "is_event",
    "flags",
    "priority",
    "scheduled_for",
];

/// A row of ours in one of the queues.
#[derive(Clone, Copy)]
struct TrialMessage {
    table: WorkTable,
    id: Uuid,
    stream: Uuid,
}

#[derive(FromRow)]
struct LetterState {
    recovery_status: i32,
    successor: Option<Uuid>,
    was_declined: bool,
}

pub(super) async fn try_dead_lettering(tx: &mut ReadTx<'_>) -> Result<TrialVerdict> {
    if !tx.rules().can_dead_letter {
        return Ok(NotTried);
    }

    for table in WorkTable::ALL {
        // No change inserts such a row, so a refusal of it proves nothing.
        let Ok(message) = TrialMessage::insert(tx, table).await else {
            return Ok(NotTried);
        };
        let letter = match message.dead_letter(tx).await? {
            Some(letter) => message.read_letter(tx, letter).await?,
            None => None,
        };

        let name = table.wh_name();
        if letter.is_none() {
            return Ok(Disproved(format!("a row of {name} wasn't dead-lettered")));
        }
        if message.read_row(tx, name).await?.is_some() {
            return Ok(Disproved(format!("a dead-lettered row stayed in {name}")));
        }
    }
    Ok(Confirmed)
}

pub(super) async fn try_recovery(tx: &mut ReadTx<'_>) -> Result<TrialVerdict> {
    // A newer release recovers a projection item only if its event is stored, and storing one
    // touches real rows.
    let tables: &[WorkTable] = if tx.rules().follows_message {
        &[WorkTable::Outbox, WorkTable::Inbox]
    } else {
        &WorkTable::ALL
    };

    for &table in tables {
        // A failure to dead-letter is the matter of another rule.
        let Ok(Some(dead)) = DeadMessage::create(tx, table).await else {
            return Ok(NotTried);
        };
        if let Some(problem) = dead.check_recovery(tx).await? {
            return Ok(Disproved(problem));
        }
    }
    Ok(Confirmed)
}

/// Provokes the two notes of the service that decide whether a dead letter may run again.
pub(super) async fn try_notes(tx: &mut ReadTx<'_>) -> Result<TrialVerdict> {
    if !tx.rules().follows_message {
        return Ok(NotTried);
    }
    let sent = DeadMessage::create(tx, WorkTable::Outbox).await?;
    let without_event = DeadMessage::create(tx, WorkTable::Perspective).await?;
    let (Some(sent), Some(without_event)) = (sent, without_event) else {
        return Ok(NotTried);
    };

    if !sent.recover(tx).await? {
        return Ok(NotTried);
    }
    let newer_letter = sent.message.dead_letter(tx).await?;
    if sent.read(tx).await?.and_then(|it| it.successor) != newer_letter {
        let problem = "a dead letter didn't name the newer one that replaced it";
        return Ok(Disproved(problem.to_owned()));
    }

    let was_recovered = without_event.recover(tx).await?;
    let letter = without_event.read(tx).await?;
    if !was_recovered && !letter.is_some_and(|letter| letter.was_declined) {
        let problem = "a dead letter didn't say that its recovery was declined";
        return Ok(Disproved(problem.to_owned()));
    }
    Ok(Confirmed)
}

impl TrialMessage {
    /// Inserts a row that no instance may claim. It is no event, so nothing is appended.
    async fn insert(tx: &mut ReadTx<'_>, table: WorkTable) -> Result<Self> {
        let id = Uuid::now_v7();
        let stream = Uuid::now_v7();
        let values = json!({
            "message_id": id,
            "event_work_id": id,
            "event_id": id,
            "stream_id": stream,
            "destination": "trial",
            "handler_name": "Trial",
            "perspective_name": "Trial",
            "message_type": "Trial, Trial",
            "envelope_type": "Trial",
            "event_data": {"id": id, "p": {}, "h": []},
            "metadata": {"trial": true},
            "scope": {"t": "trial"},
            "source_service_id": id,
            "received_at": "now",
            "scheduled_for": "infinity",
        });

        insert_row(tx, table.wh_name(), id, &values).await?;
        if table == WorkTable::Inbox && tx.capabilities().has_split_inbox() {
            insert_row(tx, "wh_inbox_state", id, &values).await?;
        }
        Ok(Self { table, id, stream })
    }

    /// Returns the id of the new dead letter, if the service says that it has made one.
    async fn dead_letter(self, tx: &mut ReadTx<'_>) -> Result<Option<Uuid>> {
        let letter = Uuid::now_v7();
        let query = statement(MOVE)
            .param("dead_letter", letter)
            .param("table", self.table.wh_name())
            .param("message", self.id);
        let (is_done,): (bool,) = tx.fetch_one("dead-letter a row", query).await?;
        Ok(is_done.then_some(letter))
    }

    async fn read_row(self, tx: &mut ReadTx<'_>, table: &str) -> Result<Option<Value>> {
        let query = statement(ROW).for_table(table).param("message", self.id);
        let row: Option<(Json<Value>,)> = tx.fetch_optional("read the row", query).await?;
        Ok(row.map(|(Json(image),)| image))
    }

    async fn read_letter(self, tx: &mut ReadTx<'_>, letter: Uuid) -> Result<Option<LetterState>> {
        let query = statement(LETTER)
            .param("dead_letter", letter)
            .param("table", self.table.wh_name())
            .param("message", self.id);
        tx.fetch_optional("read the dead letter", query).await
    }
}

/// A trial message that has been dead-lettered.
struct DeadMessage {
    message: TrialMessage,
    letter: Uuid,
    /// Its row before that.
    original: Value,
}

impl DeadMessage {
    async fn create(tx: &mut ReadTx<'_>, table: WorkTable) -> Result<Option<Self>> {
        if !tx.rules().can_dead_letter {
            return Ok(None);
        }

        let message = TrialMessage::insert(tx, table).await?;
        let original = message.read_row(tx, table.wh_name()).await?;
        let letter = message.dead_letter(tx).await?;
        Ok(letter.zip(original).map(|(letter, original)| Self {
            message,
            letter,
            original,
        }))
    }

    async fn read(&self, tx: &mut ReadTx<'_>) -> Result<Option<LetterState>> {
        self.message.read_letter(tx, self.letter).await
    }

    async fn recover(&self, tx: &mut ReadTx<'_>) -> Result<bool> {
        let query = if !tx.rules().follows_message {
            statement(RECOVER)
        } else if self.message.table == WorkTable::Inbox {
            statement(STORE_INBOX)
                .param("message", self.message.id)
                .param("stream", self.message.stream)
                .param("partition_count", DEFAULT_COUNT)
        } else {
            statement(RECOVER_IN_STORE).param("partition_count", DEFAULT_COUNT)
        };

        let query = query.param("dead_letter", self.letter);
        let (is_done,): (bool,) = tx.fetch_one("recover a dead letter", query).await?;
        Ok(is_done)
    }

    /// Recovers the message, and describes the first thing that differs from what is expected.
    async fn check_recovery(&self, tx: &mut ReadTx<'_>) -> Result<Option<String>> {
        let table = self.message.table;
        let name = table.wh_name();
        let follows_message = tx.rules().follows_message;

        let is_recovered = self.recover(tx).await?;
        let row = self.message.read_row(tx, name).await?;
        let Some(row) = row.filter(|_| is_recovered) else {
            return Ok(Some(format!("a dead letter didn't return to {name}")));
        };

        if follows_message && table == WorkTable::Inbox {
            let state = self.message.read_row(tx, "wh_inbox_state").await?;
            let is_linked =
                state.is_some_and(|it| it["recovered_from_dead_letter_id"] == json!(self.letter));
            let problem = "a requeued inbox message didn't name its dead letter";
            return Ok((!is_linked).then(|| problem.to_owned()));
        }

        let differs = |column: &&str| self.original.get(column) != row.get(column);
        if follows_message && let Some(column) = PRESERVED_COLUMNS.into_iter().find(differs) {
            return Ok(Some(format!(
                "a recovered message had a different {column}"
            )));
        }

        let expected = if follows_message {
            RecoveryStatus::RECOVERING
        } else {
            RecoveryStatus::RECOVERED
        };
        let status = self.read(tx).await?.map(|letter| letter.recovery_status);
        let problem = format!("a recovered dead letter wasn't marked as {expected}");
        Ok((status != Some(expected.as_i32())).then_some(problem))
    }
}
