//! What checks ask that no other command does, and what was acknowledged of them.

use serde_json::Value;
use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use crate::domain::printed::command;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::service::filters::on_inbox;

/// Rows that were parked until a time that has come, and still stand there.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct Overdue {
    /// How many.
    pub rows: i64,
    /// The earliest of their times.
    pub until: Option<Instant>,
    /// The message that waits since then.
    pub first: Option<Uuid>,
}

/// Counts the parked rows that should have gone on a minute ago or earlier.
///
/// # Errors
/// Schema (7) without our own schema; forbidden (9) where it may not be read.
pub async fn parked_overdue(tx: &mut ReadTx<'_>) -> Result<Overdue> {
    require_records(tx)?;
    let ask = ask_parked_overdue(tx);
    one(tx, "look for parked rows that are overdue", ask).await
}

/// The question of [`parked_overdue`].
pub fn ask_parked_overdue(tx: &ReadTx<'_>) -> Inline {
    let split = tx.capabilities().split_inbox();
    about_service(tx, on_inbox!(split, sql!("record/checks/parked_overdue.sql")))
}

/// Operations that wait for a second person, and those that went on without one within a day.
#[derive(Clone, Debug, FromRow)]
pub struct Approvals {
    /// How many wait.
    pub waiting: i64,
    /// When the first of them was planned.
    pub since: Option<Instant>,
    /// That one.
    pub first_waiting: Option<Uuid>,
    /// How many went on without.
    pub broken: i64,
    /// The last of them.
    pub last_broken: Option<Uuid>,
    /// Who planned that one.
    pub broken_by: Option<String>,
}

/// Looks for operations that need, or needed, a second person.
///
/// # Errors
/// Schema (7) without our own schema as this program has it; forbidden (9) where it may not be read.
pub async fn approvals(tx: &mut ReadTx<'_>) -> Result<Approvals> {
    require_records(tx)?;
    tx.capabilities().require_approvals()?;
    let ask = ask_approvals(tx);
    one(tx, "look for approvals", ask).await
}

/// The question of [`approvals`].
pub fn ask_approvals(tx: &ReadTx<'_>) -> Inline {
    match tx.capabilities().approvals {
        true => about_service(tx, sql!("record/checks/approvals.sql")),
        false => Inline::new(""),
    }
}

/// An operation of many items that is under way and at which nobody works.
#[derive(Clone, Debug, FromRow)]
pub struct Interrupted {
    /// The operation.
    pub operation_id: Uuid,
    /// What it does.
    pub action: String,
    /// Its items that were not looked at.
    pub pending: i64,
    /// When something was done of it last.
    pub last_at: Instant,
}

/// Operations that were begun, have not ended, and at which nobody works; none where our records may not be read.
///
/// # Errors
/// What the database runs into.
pub async fn interrupted(tx: &mut ReadTx<'_>) -> Result<Vec<Interrupted>> {
    const DOING: &str = "look for interrupted operations";
    let [rows] = tx.batch(DOING, [ask_interrupted(tx)]).await?;
    read(DOING, &rows)
}

/// The question of [`interrupted`].
pub fn ask_interrupted(tx: &ReadTx<'_>) -> Inline {
    match tx.capabilities().approvals {
        true => about_service(tx, sql!("record/checks/interrupted.sql")),
        false => Inline::new(""),
    }
}

/// A question about the service to our records; none where these may not be read.
fn about_service(tx: &ReadTx<'_>, sql: &'static str) -> Inline {
    match tx.capabilities().operations_readable {
        true => Inline::new(sql).name(&tx.capabilities().service),
        false => Inline::new(""),
    }
}

/// The one row of a statement.
async fn one<T>(tx: &mut ReadTx<'_>, doing: &str, ask: Inline) -> Result<T>
where
    T: for<'r> FromRow<'r, PgRow>,
{
    let [rows] = tx.batch(doing, [ask]).await?;
    read(doing, &rows)?.pop().ok_or_else(|| Error::bug("a statement that has one row had none"))
}

/// Who silenced a check, and what was recorded of it.
#[derive(Clone, Debug, FromRow)]
pub struct Acknowledgement {
    /// Who.
    pub actor: String,
    /// Why.
    pub reason: String,
    /// The check and how it stood.
    #[sqlx(json)]
    pub parameters: Value,
}

/// The last acknowledgement of each check of the service; none where our records may not be read.
///
/// # Errors
/// What the database runs into.
pub async fn acknowledged(tx: &mut ReadTx<'_>) -> Result<Vec<Acknowledgement>> {
    const DOING: &str = "look for acknowledgements";
    let [latest] = tx.batch(DOING, [ask_acknowledged(tx)]).await?;
    read(DOING, &latest)
}

/// The question of [`acknowledged`].
pub fn ask_acknowledged(tx: &ReadTx<'_>) -> Inline {
    about_service(tx, sql!("record/checks/acknowledged.sql"))
}

fn require_records(tx: &ReadTx<'_>) -> Result<()> {
    tx.capabilities().require_operator_schema()?;
    if tx.capabilities().operations_readable {
        return Ok(());
    }
    Err(Error::new(ExitStatus::Forbidden, "this role may not read the records of schema 'whizbang_operator'")
        .hint(format!("ask for the privileges that {} prints", command!("migrate grants --role NAME"))))
}
