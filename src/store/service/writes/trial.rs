//! A trial run of the service's functions, for schemas with unknown objects. It moves a dummy row
//! to the dead letters and back, checks that this works as our plans assume, and rolls back.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::rows::INSERT_NAMED;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    // The image of the trial's outbox row.
    ROW = ["
        SELECT pg_catalog.to_jsonb(w) AS image FROM wh_outbox AS w WHERE w.message_id = $message"];

    // Recovers the trial's dead letter, since Whizbang 0.2626. No shape can stand in for a
    // function, so this is a query of its own.
    RECOVER_IN_STORE = ["
        SELECT coalesce(wh_recover_dead_letter($dead_letter, 10000), false) AS done"],
        needs: ["wh_dead_letters", "function wh_recover_dead_letter"];

    // Recovers the trial's dead letter, before Whizbang 0.2626.
    RECOVER = ["SELECT coalesce(recover_dead_letter($dead_letter), false) AS done"],
        needs: ["wh_dead_letters", "function recover_dead_letter"];

    // Moves the trial's row to the dead letters.
    MOVE = ["
        SELECT move_to_dead_letters($dead_letter, 'wh_outbox', $message, reason_code('unknown'),
                                    'trial', NULL,
                                    'trial') IS NOT NULL
               AS done"],
        needs: ["function move_to_dead_letters"];

    // The state of the trial's dead letter, and its outbox row if there is one.
    LOOK = ["
        SELECT d.recovery_status, d.operator_disposition,
               (SELECT pg_catalog.to_jsonb(w) FROM wh_outbox AS w
                WHERE w.message_id = d.source_id) AS image
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = $dead_letter"],
        needs: ["wh_dead_letters"];
}

impl AuditedTx<'_> {
    /// Fails if the schema has unknown objects and does not pass the trial. Call this before
    /// changing the service's tables. Planning and approving don't, because the trial needs write
    /// privileges.
    pub async fn require_usable_schema(&mut self) -> Result<()> {
        if self.trust.is_granted() || self.capabilities().unknown_objects.is_empty() {
            return Ok(());
        }

        let Some(problem) = run(self).await? else {
            self.trust.grant();
            return Ok(());
        };

        let message = format!(
            "the schema has objects that this version doesn't recognize, and a trial run failed: \
             {problem}"
        );
        let doctor = command!("doctor");
        Err(Error::schema(message)
            .hint(format!(
                "{doctor} lists them; a newer version of whizbang may support them"
            ))
            .hint("if you know that they are harmless, use `--allow-unknown-schema`"))
    }
}

impl Store {
    /// Runs the trial and rolls it back. Returns the unexpected behaviour, if any.
    pub async fn run_trial(&mut self, service: &str) -> Result<Option<String>> {
        let mut tx = self.begin(Some(service), TxAccess::Write).await?;
        let problem = run(&mut tx).await;
        self.rollback().await?;
        problem
    }
}

/// The columns that the service's own recovery has preserved since Whizbang 0.2626 (facts §3.1).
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

#[derive(FromRow)]
struct CallResult {
    done: bool,
}

#[derive(FromRow)]
struct RowImage {
    image: Json<Value>,
}

#[derive(FromRow)]
struct TrialState {
    recovery_status: i32,
    operator_disposition: i32,
    image: Option<Json<Value>>,
}

/// Moves a dummy row to the dead letters, recovers it, moves it again and rolls back. Returns the
/// first behaviour that matches no known era (facts §10).
pub(in crate::store) async fn run(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    tx.run_control("set a savepoint", "SAVEPOINT trial").await?;
    let problem = match move_and_recover(tx).await {
        Ok(problem) => problem,
        Err(error) if matches!(error.status(), ExitStatus::Failed | ExitStatus::Schema) => {
            Some(error.message_with_causes())
        }
        Err(error) => return Err(error),
    };

    let rollback = "ROLLBACK TO SAVEPOINT trial; RELEASE SAVEPOINT trial";
    tx.run_control("roll back to the savepoint", rollback)
        .await?;
    Ok(problem)
}

async fn move_and_recover(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    let message = Uuid::now_v7();
    let first_dead_letter = Uuid::now_v7();
    let second_dead_letter = Uuid::now_v7();
    let follows_message = tx.capabilities().recovery_rules().follows_message;
    insert_dummy_row(tx, message).await?;

    let row = statement(ROW).param("message", message);
    let RowImage { image: before } = tx.fetch_one("read the row", row).await?;
    if !call_function(tx, move_query(first_dead_letter, message)).await? {
        return Ok(Some("a row was not dead-lettered".to_owned()));
    }

    let recover = if follows_message {
        RECOVER_IN_STORE
    } else {
        RECOVER
    };
    if !call_function(
        tx,
        statement(recover).param("dead_letter", first_dead_letter),
    )
    .await?
    {
        return Ok(Some("a dead letter was not recovered".to_owned()));
    }

    let recovered = read_state(tx, first_dead_letter).await?;
    let Some(Json(after)) = recovered.image else {
        return Ok(Some("a recovered message was not in its table".to_owned()));
    };

    let expected_status = if follows_message {
        RecoveryStatus::RECOVERING
    } else {
        RecoveryStatus::RECOVERED
    };
    if recovered.recovery_status != expected_status.as_i32() {
        return Ok(Some(format!(
            "a recovered dead letter had state {}, not {}",
            recovered.recovery_status,
            expected_status.as_i32()
        )));
    }

    if follows_message
        && let Some(changed_column) = PRESERVED_COLUMNS
            .into_iter()
            .find(|&column| before.get(column) != after.get(column))
    {
        return Ok(Some(format!(
            "a recovered message had a different {changed_column}"
        )));
    }

    if !call_function(tx, move_query(second_dead_letter, message)).await? {
        return Ok(Some(
            "a recovered message was not dead-lettered again".to_owned(),
        ));
    }

    let superseded = read_state(tx, first_dead_letter).await?;
    Ok(check_superseded(
        &superseded,
        recovered.operator_disposition,
        follows_message,
    ))
}

/// Checks a dead letter whose message has a newer one, and describes anything unexpected.
fn check_superseded(
    state: &TrialState,
    earlier_disposition: i32,
    follows_message: bool,
) -> Option<String> {
    let (status, disposition) = if follows_message {
        (
            RecoveryStatus::HELD.as_i32(),
            Disposition::HOLD_INDEFINITELY.as_i32(),
        )
    } else {
        (RecoveryStatus::RECOVERED.as_i32(), earlier_disposition)
    };
    if state.recovery_status == status && state.operator_disposition == disposition {
        return None;
    }

    Some(format!(
        "the older of two dead letters had state {} and disposition {}, not {status} and \
         {disposition}",
        state.recovery_status, state.operator_disposition
    ))
}

/// Inserts an outbox row that belongs to no stream and that no instance may claim.
async fn insert_dummy_row(tx: &mut ReadTx<'_>, message: Uuid) -> Result<()> {
    let image = json!({
        "message_id": message,
        "destination": "trial",
        "message_type": "Trial, Trial",
        "envelope_type": "Trial",
        "event_data": {"id": message, "p": {}, "h": []},
        "metadata": {"trial": true},
        "scope": {"t": "trial"},
        "is_event": true,
        "scheduled_for": "infinity",
    });

    let columns = image
        .as_object()
        .into_iter()
        .flatten()
        .map(|(column, _)| column.as_str());
    let insert = statement(INSERT_NAMED)
        .for_table("wh_outbox")
        .with_columns("", columns)
        .param("keys", vec![message])
        .param("images", vec![image.clone()]);

    tx.fetch_ids::<Vec<_>>("insert a trial row", insert)
        .await
        .map(drop)
}

fn move_query(dead_letter: Uuid, message: Uuid) -> Statement {
    statement(MOVE)
        .param("dead_letter", dead_letter)
        .param("message", message)
}

async fn call_function(tx: &mut ReadTx<'_>, change: Statement) -> Result<bool> {
    let result: CallResult = tx.fetch_one("test the service's functions", change).await?;
    Ok(result.done)
}

async fn read_state(tx: &mut ReadTx<'_>, dead_letter: Uuid) -> Result<TrialState> {
    tx.fetch_one(
        "verify the result",
        statement(LOOK).param("dead_letter", dead_letter),
    )
    .await
}
