//! Simulates a service instance by calling its SQL functions, for the demo and the tests.
//!
//! Never use this on a live service, because the functions consume attempts (facts §3.3).

use std::time::Duration;

use serde_json::json;
use sqlx::postgres::PgConnection;
use sqlx::{Result, Row as _};
use uuid::Uuid;

use crate::domain::failure_reason::FailureReason;
use crate::domain::recovery_policy::{PolicyStep, RecoveryEndState, next_step};
use crate::domain::tables::WorkTable;

/// The number of attempts after which an instance moves a row to the dead letters (facts §3.3).
const MAX_ATTEMPTS: i32 = 10;
/// The batch size with which an instance starts (facts §17.2).
const FIRST_BATCH_SIZE: i32 = 25;

/// Recovers a dead letter as the service does from 0.2624 on. The database restores outbox messages
/// and projection items. For the rest, C# unwraps the message type, and derives the handler and the
/// flags from it. Here, every type except `..Command` is an event, and a `..Signal` is ephemeral.
const RECOVER_THROUGH_STORES: &str = r#"
    SELECT CASE WHEN d.source_table IN ('wh_inbox', 'broker') THEN EXISTS (
        SELECT FROM store_inbox_messages(jsonb_build_array(jsonb_build_object(
            'MessageId', d.source_id,
            'HandlerName', substring(type.name FROM '[^.+]+$') || 'Handler',
            'MessageType', sent.type,
            'Envelope', d.envelope -> 'event_data',
            'Metadata', d.envelope -> 'metadata',
            'Scope', jsonb_path_query_array(d.envelope, '$.event_data.h[*] ? (!(@.ty == 1)).sc.v.Sc') -> -1,
            'StreamId', NULLIF(d.stream_id, '00000000-0000-0000-0000-000000000000'),
            'IsEvent', type.name NOT LIKE '%Command',
            'Flags', CASE WHEN type.name LIKE '%Signal' THEN 8 ELSE 0 END,
            'Priority', d.envelope #> '{event_data,pri}',
            'SourceServiceId', d.envelope #> '{event_data,sid}',
            'SourceCommitSequence', d.envelope #> '{event_data,sseq}',
            'RecoveredFromDeadLetterId', d.dead_letter_id)), NULL, NULL, now(), 10000))
        ELSE wh_recover_dead_letter(d.dead_letter_id, 10000) END
    FROM wh_dead_letters AS d,
         LATERAL (SELECT coalesce(substring(d.message_type FROM 'MessageEnvelope`1\[\[(.+)\]\]'), d.message_type)) AS sent (type),
         LATERAL (SELECT split_part(sent.type, ',', 1)) AS type (name)
    WHERE d.dead_letter_id = $1"#;

/// The first release whose workers behave in a certain way. A later one compares as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorkerVersion {
    V0_962,
    /// Inbox rows have a state row, the outbox is claimed in runs, and doorbells are queued.
    V0_2603,
    /// Recoveries and completions go through the service's functions.
    V0_2624,
    /// Outbox rows are sent in the order of their positions, as on the stand-alone schema.
    V0_8901,
}

/// An instance's position among the live instances, ordered by id (facts §1.7).
struct InstanceRank {
    rank: i32,
    live_count: i32,
}

/// An instance of the service. It has its own connection, whose search path begins with the
/// service's schema.
pub struct Worker {
    connection: PgConnection,
    instance: Uuid,
    version: WorkerVersion,
    /// How long a claimed row stays leased.
    pub lease: Duration,
    /// The build of the service that is recorded in its dead letters.
    pub generation: String,
    /// Outbox rows claimed per stream in 0.2603 and 0.2624. The others claim every runnable row.
    pub run_length: i32,
    /// The batch size in rows, or in streams for projections.
    pub batch_size: i32,
}

impl Worker {
    /// Creates a worker that acts as `instance`, which must already be registered.
    pub fn new(
        connection: PgConnection,
        instance: Uuid,
        version: WorkerVersion,
        generation: &str,
    ) -> Self {
        Self {
            connection,
            instance,
            version,
            lease: Duration::from_secs(300),
            generation: generation.to_owned(),
            run_length: 1,
            batch_size: FIRST_BATCH_SIZE,
        }
    }

    pub fn instance(&self) -> Uuid {
        self.instance
    }

    pub fn connection(&mut self) -> &mut PgConnection {
        &mut self.connection
    }

    pub fn into_connection(self) -> PgConnection {
        self.connection
    }

    /// Claims available rows, and returns them in the order in which they run.
    pub async fn claim(&mut self, table: WorkTable) -> Result<Vec<Uuid>> {
        let mut claimed = self.call_claim(table).await?;
        if table != WorkTable::Outbox {
            return Ok(claimed);
        }

        // The service sorts the rows that it has leased again, by id unless they have positions.
        if self.version < WorkerVersion::V0_8901 {
            claimed.sort();
            return Ok(claimed);
        }
        sqlx::query_scalar(
            "SELECT message_id FROM wh_outbox WHERE message_id = ANY ($1)
             ORDER BY emission_position, message_id",
        )
        .bind(claimed)
        .fetch_all(&mut self.connection)
        .await
    }

    async fn call_claim(&mut self, table: WorkTable) -> Result<Vec<Uuid>> {
        let InstanceRank { rank, live_count } = self.fetch_rank().await?;
        // `WHERE $6 > 0` is always true. It only lets every variant take the same parameters.
        let sql = match table {
            WorkTable::Outbox if self.version >= WorkerVersion::V0_2603 => {
                "SELECT message_id FROM claim_orphaned_outbox(p_instance_id => $1, \
                    p_instance_rank => $2,
                    p_active_instance_count => $3, \
                    p_lease_expiry => clock_timestamp() + $4 * interval '1 second',
                    p_now => now(), p_partition_count => 10000, \
                    p_stale_cutoff => now() - interval '30 seconds',
                    p_max_rows => $5, p_run_length => $6)"
            }
            WorkTable::Outbox => {
                "SELECT message_id FROM claim_orphaned_outbox(p_instance_id => $1, \
                    p_instance_rank => $2,
                    p_active_instance_count => $3, \
                    p_lease_expiry => clock_timestamp() + $4 * interval '1 second',
                    p_now => now(), p_partition_count => 10000, \
                    p_stale_cutoff => now() - interval '30 seconds',
                    p_max_rows => $5) WHERE $6 > 0"
            }
            WorkTable::Inbox => {
                "SELECT message_id FROM claim_orphaned_inbox(p_instance_id => $1, \
                    p_instance_rank => $2,
                    p_active_instance_count => $3, \
                    p_lease_expiry => clock_timestamp() + $4 * interval '1 second',
                    p_now => now(), p_partition_count => 10000, \
                    p_stale_cutoff => now() - interval '30 seconds',
                    p_max_rows => $5) WHERE $6 > 0"
            }
            WorkTable::Perspective => {
                "SELECT event_work_id FROM claim_orphaned_perspective_events(p_instance_id => $1,
                    p_lease_expiry => clock_timestamp() + $4 * interval '1 second', p_now => now(),
                    p_instance_rank => $2, p_active_instance_count => $3, p_max_streams => $5) \
                 WHERE $6 > 0"
            }
        };

        sqlx::query_scalar(sql)
            .bind(self.instance)
            .bind(rank)
            .bind(live_count)
            .bind(self.lease.as_secs_f64())
            .bind(self.batch_size)
            .bind(self.run_length)
            .fetch_all(&mut self.connection)
            .await
    }

    async fn fetch_rank(&mut self) -> Result<InstanceRank> {
        let row = sqlx::query(
            "SELECT (count(*) FILTER (WHERE instance_id < $1))::int, count(*)::int
               FROM wh_live_instances",
        )
        .bind(self.instance)
        .fetch_one(&mut self.connection)
        .await?;

        Ok(InstanceRank {
            rank: row.try_get(0)?,
            live_count: row.try_get(1)?,
        })
    }

    /// Reports a failure, which sets the Failed bit, stores the error and schedules a retry.
    pub async fn fail(
        &mut self,
        table: WorkTable,
        id: Uuid,
        reason: i32,
        error: &str,
    ) -> Result<()> {
        let sql = match table {
            WorkTable::Outbox => "SELECT process_outbox_failures($1, now())",
            WorkTable::Inbox => "SELECT process_inbox_failures($1, now())",
            WorkTable::Perspective => "SELECT process_perspective_event_failures($1, now())",
        };

        // The keys differ between releases, and each ignores the others.
        let report = json!([{
            "MessageId": id, "EventWorkId": id, "CompletedStatus": 1, "Error": error,
            "FailureReason": reason, "Reason": reason,
        }]);

        sqlx::query(sql)
            .bind(report)
            .execute(&mut self.connection)
            .await
            .map(drop)
    }

    /// Completes rows and returns those that this worker still held.
    ///
    /// Outside debug mode the rows are deleted. From 0.2624 on, the dead letters that they came from
    /// are settled too.
    pub async fn complete(&mut self, table: WorkTable, ids: &[Uuid]) -> Result<Vec<Uuid>> {
        let settles_dead_letters = self.version >= WorkerVersion::V0_2624;
        let sql = match table {
            WorkTable::Outbox if settles_dead_letters => {
                "SELECT message_id, complete_outbox_published(ARRAY[message_id]) FROM (
                    SELECT message_id FROM wh_outbox \
                     WHERE message_id = ANY ($1) AND instance_id = $2 FOR UPDATE) AS held"
            }
            WorkTable::Inbox if settles_dead_letters => {
                "SELECT \"MessageId\", \
                    process_inbox_completions(jsonb_build_array(to_jsonb(held)), now()) FROM (
                    SELECT message_id AS \"MessageId\", 2 AS \"Status\" FROM wh_inbox_state
                     WHERE message_id = ANY ($1) AND instance_id = $2 FOR UPDATE) AS held"
            }
            WorkTable::Perspective if settles_dead_letters => {
                "SELECT \"EventWorkId\", process_perspective_event_completions(\
                    jsonb_build_array(to_jsonb(held)), now()) FROM (
                    SELECT event_work_id AS \"EventWorkId\", 2 AS \"StatusFlags\"
                      FROM wh_perspective_events
                     WHERE event_work_id = ANY ($1) AND instance_id = $2 FOR UPDATE) AS held"
            }
            WorkTable::Outbox => {
                "DELETE FROM wh_outbox WHERE message_id = ANY ($1) AND instance_id = $2 \
                 RETURNING message_id"
            }
            WorkTable::Inbox if self.version >= WorkerVersion::V0_2603 => {
                "DELETE FROM wh_inbox i USING wh_inbox_state s
                  WHERE i.message_id = ANY ($1) AND s.message_id = i.message_id \
                    AND s.instance_id = $2
                 RETURNING i.message_id"
            }
            WorkTable::Inbox => {
                "DELETE FROM wh_inbox WHERE message_id = ANY ($1) AND instance_id = $2 \
                 RETURNING message_id"
            }
            WorkTable::Perspective => {
                "DELETE FROM wh_perspective_events \
                 WHERE event_work_id = ANY ($1) AND instance_id = $2
                 RETURNING event_work_id"
            }
        };

        sqlx::query_scalar(sql)
            .bind(ids)
            .bind(self.instance)
            .fetch_all(&mut self.connection)
            .await
    }

    /// Moves a row to the dead letters, as if it had used up its attempts. Returns the id of the
    /// dead letter, or `None` if the row is gone.
    pub async fn move_to_dead_letters(
        &mut self,
        table: WorkTable,
        id: Uuid,
        error: Option<&str>,
    ) -> Result<Option<Uuid>> {
        sqlx::query_scalar("SELECT move_to_dead_letters($1, $2, $3, 5, $4, $5, $6)")
            .bind(Uuid::now_v7())
            .bind(table.wh_name())
            .bind(id)
            .bind(error)
            .bind(self.instance)
            .bind(&self.generation)
            .fetch_one(&mut self.connection)
            .await
    }

    /// Dead-letters a row that has used up its attempts, with the text that the library's worker
    /// passes (facts §15.2). Returns the id of the dead letter, or `None` if the row is gone.
    pub async fn give_up(&mut self, table: WorkTable, id: Uuid) -> Result<Option<Uuid>> {
        let sql = match table {
            WorkTable::Outbox => "SELECT attempts, error FROM wh_outbox WHERE message_id = $1",
            WorkTable::Inbox if self.version >= WorkerVersion::V0_2603 => {
                "SELECT attempts, error FROM wh_inbox_state WHERE message_id = $1"
            }
            WorkTable::Inbox => "SELECT attempts, error FROM wh_inbox WHERE message_id = $1",
            WorkTable::Perspective => {
                "SELECT attempts, error FROM wh_perspective_events WHERE event_work_id = $1"
            }
        };
        let row: Option<(i32, Option<String>)> = sqlx::query_as(sql)
            .bind(id)
            .fetch_optional(&mut self.connection)
            .await?;
        let Some((attempts, error)) = row else {
            return Ok(None);
        };

        let counts = format!("attempts={attempts} > max={MAX_ATTEMPTS}");
        let text = match (table, error) {
            (WorkTable::Perspective, _) => {
                format!("PerspectiveWorker dead-lettered perspective event: {counts}")
            }
            (_, Some(error)) => error,
            (WorkTable::Outbox, None) => format!("OutboxDrainWorker dead-lettered: {counts}"),
            (WorkTable::Inbox, None) => format!("InboxDispatchWorker dead-lettered: {counts}"),
        };
        self.move_to_dead_letters(table, id, Some(&text)).await
    }

    /// Finds the rows that have used up their attempts, and so are dead-lettered without running.
    ///
    /// Projections count failures instead of attempts if that column exists.
    pub async fn find_exhausted(&mut self, table: WorkTable, ids: &[Uuid]) -> Result<Vec<Uuid>> {
        let sql = match table {
            WorkTable::Outbox => {
                "SELECT message_id FROM wh_outbox WHERE message_id = ANY ($1) AND attempts > $2"
            }
            WorkTable::Inbox if self.version >= WorkerVersion::V0_2603 => {
                "SELECT message_id FROM wh_inbox_state \
                 WHERE message_id = ANY ($1) AND attempts > $2"
            }
            WorkTable::Inbox => {
                "SELECT message_id FROM wh_inbox WHERE message_id = ANY ($1) AND attempts > $2"
            }
            WorkTable::Perspective if self.version >= WorkerVersion::V0_2603 => {
                "SELECT event_work_id FROM wh_perspective_events \
                 WHERE event_work_id = ANY ($1) AND failures > $2"
            }
            WorkTable::Perspective => {
                "SELECT event_work_id FROM wh_perspective_events \
                 WHERE event_work_id = ANY ($1) AND attempts > $2"
            }
        };

        sqlx::query_scalar(sql)
            .bind(ids)
            .bind(MAX_ATTEMPTS)
            .fetch_all(&mut self.connection)
            .await
    }

    /// Runs the service's scan (facts §16.2). It holds or gives up the due dead letters that have
    /// no retries left, whatever their state, and recovers the others.
    pub async fn scan(&mut self, limit: i32) -> Result<()> {
        let due: Vec<(Uuid, i32, i32)> = sqlx::query_as(
            "SELECT dead_letter_id, failure_reason, recovery_attempts
               FROM fetch_dead_letters_due(now(), $1)",
        )
        .bind(limit)
        .fetch_all(&mut self.connection)
        .await?;

        for (id, reason, attempts) in due {
            let sql = match next_step(FailureReason::from_i32(reason), attempts) {
                PolicyStep::Recover { .. } => self.recovery_sql(),
                PolicyStep::End { policy } if policy.end_state == RecoveryEndState::Held => {
                    "SELECT mark_dead_letter_holding($1)"
                }
                PolicyStep::End { .. } => "SELECT mark_dead_letter_permanently_failed($1)",
            };
            sqlx::query(sql)
                .bind(id)
                .execute(&mut self.connection)
                .await?;
        }

        self.ring_doorbells().await
    }

    /// Like [`scan`](Self::scan), for a service that allows any number of retries. Returns each due
    /// dead letter and whether its message was restored.
    pub async fn recover_due(&mut self, limit: i32) -> Result<Vec<(Uuid, bool)>> {
        let due: Vec<Uuid> =
            sqlx::query_scalar("SELECT dead_letter_id FROM fetch_dead_letters_due(now(), $1)")
                .bind(limit)
                .fetch_all(&mut self.connection)
                .await?;

        let mut recovered = Vec::new();
        for id in due {
            let restored: Option<bool> = sqlx::query_scalar(self.recovery_sql())
                .bind(id)
                .fetch_one(&mut self.connection)
                .await?;
            recovered.push((id, restored == Some(true)));
        }

        self.ring_doorbells().await?;
        Ok(recovered)
    }

    fn recovery_sql(&self) -> &'static str {
        if self.version >= WorkerVersion::V0_2624 {
            RECOVER_THROUGH_STORES
        } else {
            "SELECT recover_dead_letter($1)"
        }
    }

    async fn ring_doorbells(&mut self) -> Result<()> {
        if self.version >= WorkerVersion::V0_2603 {
            sqlx::query("SELECT ring_doorbells()")
                .execute(&mut self.connection)
                .await?;
        }
        Ok(())
    }
}
