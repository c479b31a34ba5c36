//! Lists, finds and locks the rows of wh_dead_letters.

pub mod campaigns;
pub mod copies;
pub mod counts;
pub mod damage;
pub mod due;
pub mod groups;
pub mod incarnations;
pub mod lookahead;
pub mod replay_facts;
pub mod replay_order;
pub mod replay_owners;
pub mod successors;
pub mod totals;

use std::collections::{BTreeMap, BTreeSet};

use sqlx::postgres::PgRow;
use sqlx::types::Json;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use super::filters::verdict_filter::AdmittedRows;
use super::filters::{self, FilterContext};
use super::fragments::{FILTERED_DEAD_LETTERS, REQUESTED_MESSAGES};
use super::partial_reads;
use super::writes::rows;
use crate::base::instant::Instant;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::message;
use crate::domain::postponement::Postponement;
use crate::domain::recorded::Recorded;
use crate::domain::sort_order::{DeadLetterPosition, TimeOrder};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::SourceTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::lenient::{DeepJson, LossyText};
use crate::store::postgres::query::{NOTHING, Query};
use crate::store::postgres::read::{DecodedRow, ReadTx, UnreadableRow};
use crate::store::postgres::statement::{MANY_ROWS, Statement, statement};

const PAGE: &str = include_str!("page.sql");

queries! {
    POSTPONEMENTS = ["
        SELECT d.dead_letter_id, found.is_top, to_jsonb(found)
        FROM wh_dead_letters AS d
        CROSS JOIN LATERAL letter_postponement_of(d) AS top
        CROSS JOIN LATERAL letter_postponements_of(d, top) AS found
        WHERE d.dead_letter_id = ANY ($ids)"],
        needs: ["wh_dead_letters"];

    HOLDERS = ["
        SELECT d.dead_letter_id, hold.actor
        FROM wh_dead_letters AS d CROSS JOIN LATERAL letter_postponement_of(d) AS hold
        WHERE d.dead_letter_id = ANY ($ids) AND hold.actor IS NOT NULL"],
        needs: ["wh_dead_letters"];

    LIST = [FILTERED_DEAD_LETTERS, PAGE, include_str!("list.sql")], needs: ["wh_dead_letters"];
    BY_ID = [include_str!("by_id.sql")], needs: ["wh_dead_letters"];
    CANDIDATES = [REQUESTED_MESSAGES, include_str!("candidates.sql")], needs: ["wh_dead_letters"];
    BACK_IN_WORK = [include_str!("back_in_work.sql")], needs: ["wh_dead_letters"];
    REQUEUED = [include_str!("requeued.sql")],
        needs: ["wh_dead_letters", "wh_outbox.recovered_from_dead_letter_id", "wh_inbox_state"];

    WEAK_HOLDS = ["
        SELECT d.dead_letter_id AS id FROM wh_dead_letters AS d
        WHERE has_recovery_status(d, 'held') AND d.recovered_at IS NULL AND NOT is_detached(d)
          AND (is_held_until_deploy(d) OR is_held_in_library(d) OR lacks_hold_mark(d))
        ORDER BY d.dead_lettered_at, d.dead_letter_id"],
        needs: ["wh_dead_letters"];

    EDITED = ["
        SELECT d.dead_letter_id FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($ids) AND edited_copy_of(d) IS NOT NULL"],
        needs: ["wh_dead_letters"];

    // The dead letters among these that the service marked as recovered without running them.
    NEVER_RAN = ["
        SELECT d.dead_letter_id AS id
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($ids)
          AND was_closed_without_running(d)"],
        needs: ["wh_dead_letters"];
}

/// The column that identifies an unreadable dead letter.
const ID_COLUMN: &str = "dead_letter_id";

/// The time of a listed dead letter, which can be read even if the rest of its row can't.
#[derive(FromRow)]
struct ListedAt {
    dead_letter_id: Uuid,
    dead_lettered_at: Instant,
}

/// Lists the matching dead letters by time. The filter's signatures and verdicts are not applied.
///
/// `after` is the position at which the previous page ended, and whether a row at that position is
/// included.
pub async fn list(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    order: TimeOrder,
    after: Option<(DeadLetterPosition, bool)>,
    limit: i64,
) -> Result<Vec<ListedLetter>> {
    let page = PageRequest {
        filter,
        order,
        after,
        limit,
    };
    list_among(tx, page, &AdmittedRows::ANY).await
}

pub type ListedLetter = (DeadLetterPosition, DecodedRow<DeadLetter>);

/// The arguments of [`list`].
#[derive(Clone, Copy)]
pub struct PageRequest<'a> {
    pub filter: &'a DeadLetterFilter,
    pub order: TimeOrder,
    pub after: Option<(DeadLetterPosition, bool)>,
    pub limit: i64,
}

impl PageRequest<'_> {
    /// Binds the parameters of `page.sql`.
    fn bind(&self, query: Query, admitted: &AdmittedRows, tx: &ReadTx<'_>) -> Statement {
        let previous = self.after.map(|(position, _)| position);
        let previous_time = previous.map(|position| position.dead_lettered_at);

        filters::bind_dead_letter_filter(query, self.filter, admitted, FilterContext::from_tx(tx))
            .param("after_time", previous_time)
            .param("after_id", previous.map(|position| position.id))
            .param(
                "inclusive",
                self.after.is_some_and(|(_, inclusive)| inclusive),
            )
            .param("limit", self.limit)
            .param("newest_first", self.order == TimeOrder::Newest)
    }
}

async fn list_among(
    tx: &mut ReadTx<'_>,
    page: PageRequest<'_>,
    admitted: &AdmittedRows,
) -> Result<Vec<ListedLetter>> {
    let PageRequest {
        filter,
        order,
        limit,
        ..
    } = page;
    filters::require_evaluable(tx, filter)?;
    let omission = partial_reads::narrow_search(tx, filter, order).await?;

    let list = page.bind(LIST, admitted, tx);
    if limit > MANY_ROWS as i64 {
        tx.allow_slow_transfer();
    }
    let rows: Vec<(ListedAt, _)> = tx
        .fetch_keyed("list the dead letters", ID_COLUMN, list)
        .await?;

    // A full page ended before the scan cutoff, so it omits nothing.
    if let Some(omission) = omission
        && (rows.len() as i64) < limit
    {
        partial_reads::note_omission(tx, &omission);
    }

    let position = |listed: ListedAt| DeadLetterPosition {
        dead_lettered_at: listed.dead_lettered_at,
        id: listed.dead_letter_id,
    };

    Ok(rows
        .into_iter()
        .map(|(listed, letter)| (position(listed), letter))
        .collect())
}

/// A dead letter with the facts that decide whether it may run again.
#[derive(Clone, Debug)]
pub struct ResolvedLetter {
    pub letter: DeadLetter,
    /// The schedule, if this is an occurrence that must run at most once.
    pub at_most_once: Option<String>,
    /// Whether the message was parked when it was dead-lettered. The service's recovery preserves
    /// that (facts §3.1).
    pub was_parked: bool,
    /// Whether this is an outbox command from before Whizbang 0.2624 that has a tenant or user.
    /// The service's recovery doesn't find them.
    pub has_scope_only_in_hops: bool,
    pub postponement: Option<Postponement>,
    /// The postponements below that one, once [`add_recorded_decisions`] has looked them up.
    pub covered: Vec<Postponement>,
    /// The message that `dlq edit` sent in its place.
    pub edited_copy: Option<Uuid>,
    /// Whether it is held without the mark that this release needs, so that another hold adds that.
    pub lacks_hold_mark: bool,
}

impl ResolvedLetter {
    /// Everything that postpones it, the last decision first.
    pub fn postponements(&self) -> impl Iterator<Item = &Postponement> {
        self.postponement.iter().chain(&self.covered)
    }
}

impl AsRef<ResolvedLetter> for ResolvedLetter {
    fn as_ref(&self) -> &Self {
        self
    }
}

/// The identity of a dead letter that cannot be decoded.
#[derive(Clone, Debug)]
pub struct UnreadableLetter {
    pub dead_letter_id: Uuid,
    pub source_id: Uuid,
    pub source_table: Recorded<SourceTable>,
    /// The column and what is wrong with it.
    pub reason: String,
}

impl UnreadableLetter {
    fn new(source: LetterSource, row: UnreadableRow) -> Self {
        Self {
            dead_letter_id: row.id,
            source_id: source.source_id,
            source_table: source.source_table,
            reason: row.reason,
        }
    }

    /// Describes the dead letter as "ID, which could not be read (REASON)".
    pub fn describe(&self) -> String {
        format!(
            "{}, which could not be read ({})",
            self.dead_letter_id, self.reason
        )
    }
}

#[derive(FromRow)]
struct LetterSource {
    source_id: Uuid,
    source_table: Recorded<SourceTable>,
}

/// The dead letters that one id refers to.
#[derive(Clone, Debug, Default)]
pub struct LetterMatches {
    /// Newest first.
    pub resolved: Vec<ResolvedLetter>,
    pub unreadable: Vec<UnreadableLetter>,
}

/// Looks up each id as a dead letter id, or else as a message id, which yields all dead letters of
/// that message.
pub async fn resolve_ids(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, LetterMatches>> {
    let mut matches_by_id = BTreeMap::new();
    let by_dead_letter = by_id_query(ids.to_vec(), LookupBy::DeadLetters);
    let rows = tx
        .fetch_keyed("find the dead letters", ID_COLUMN, by_dead_letter)
        .await?;
    add_matches(&mut matches_by_id, rows);

    let messages: Vec<Uuid> = ids
        .iter()
        .copied()
        .filter(|id| !matches_by_id.contains_key(id))
        .collect();
    if !messages.is_empty() {
        let by_message = by_id_query(messages, LookupBy::Messages);
        let rows = tx
            .fetch_keyed("find the messages' dead letters", ID_COLUMN, by_message)
            .await?;
        add_matches(&mut matches_by_id, rows);
    }

    Ok(matches_by_id)
}

/// The kind of id that a lookup is given.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LookupBy {
    DeadLetters,
    Messages,
}

/// Builds the query for the dead letters with these ids, or of these messages.
pub(super) fn by_id_query(ids: Vec<Uuid>, kind: LookupBy) -> Statement {
    statement(BY_ID)
        .param("ids", ids)
        .param("by_message", kind == LookupBy::Messages)
}

fn add_matches(
    matches_by_id: &mut BTreeMap<Uuid, LetterMatches>,
    rows: Vec<(RequestedSource, DecodedRow<ResolvedLetter>)>,
) {
    for (key, row) in rows {
        let matches = matches_by_id.entry(key.named).or_default();
        match row {
            DecodedRow::Read(resolved) => matches.resolved.push(resolved),
            DecodedRow::Unreadable(row) => matches
                .unreadable
                .push(UnreadableLetter::new(key.source, row)),
        }
    }
}

#[derive(FromRow)]
struct RequestedSource {
    named: Uuid,
    #[sqlx(flatten)]
    source: LetterSource,
}

/// Finds all dead letters of the messages that these dead letter or message ids refer to, without
/// error texts. Unreadable ones are returned separately.
pub async fn fetch_all_of_messages(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<(Vec<DeadLetter>, Vec<UnreadableLetter>)> {
    let find = same_messages_query(tx, ids);
    let mut letters = Vec::new();
    let mut unreadable = Vec::new();
    for (source, row) in tx
        .fetch_keyed("find the dead letters", ID_COLUMN, find)
        .await?
    {
        match row {
            DecodedRow::Read(letter) => letters.push(letter),
            DecodedRow::Unreadable(row) => unreadable.push(UnreadableLetter::new(source, row)),
        }
    }

    Ok((letters, unreadable))
}

fn same_messages_query(tx: &ReadTx<'_>, ids: &[Uuid]) -> Statement {
    statement(CANDIDATES).param("ids", ids).param(
        "has_source_index",
        tx.capabilities().has_dead_letter_source_index(),
    )
}

/// The queries behind [`fetch_all_of_messages`] and [`find_requeued_before`], for prefetching.
pub fn history_queries(tx: &ReadTx<'_>, ids: &[Uuid]) -> Vec<Statement> {
    let requeued = if tx.rules().follows_message {
        REQUEUED
    } else {
        NOTHING
    };
    vec![
        same_messages_query(tx, ids),
        statement(requeued).param("dead_letters", ids),
    ]
}

/// The queries behind [`resolve_ids`] and [`find_back_in_work`], for prefetching.
pub fn state_queries(ids: &[Uuid]) -> [Statement; 2] {
    [
        by_id_query(ids.to_vec(), LookupBy::DeadLetters),
        statement(BACK_IN_WORK).param("dead_letters", ids),
    ]
}

/// The work row of a message that also has a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowInWork {
    Live,
    /// The leftover row of an event that its stream refused (facts §4).
    Refused,
}

/// Finds the dead letters whose message is already in the table that they would return to.
pub async fn find_back_in_work(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, RowInWork>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let find = statement(BACK_IN_WORK).param("dead_letters", ids.to_vec());
    let rows: Vec<(Uuid, bool)> = tx
        .fetch_all("check whether the messages were requeued", find)
        .await?;

    let mut in_work = BTreeMap::new();
    for (id, was_refused) in rows {
        let row = if was_refused {
            RowInWork::Refused
        } else {
            RowInWork::Live
        };
        in_work.insert(id, row);
    }
    Ok(in_work)
}

#[derive(FromRow)]
struct RequeuedLetterRow {
    id: Uuid,
    in_work: bool,
}

/// Finds the dead letters that the service has requeued before, each with whether its message is
/// still waiting or running. Otherwise the message has probably run. This only works in schemas
/// that link the work row to its dead letter.
pub async fn find_requeued_before(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, bool>> {
    if ids.is_empty() || !tx.rules().follows_message {
        return Ok(BTreeMap::new());
    }
    super::work_rows::note_hidden_lock_waiters(tx);
    let find = statement(REQUEUED).param("dead_letters", ids.to_vec());
    let rows: Vec<RequeuedLetterRow> = tx.fetch_all("check the messages' outcomes", find).await?;
    Ok(rows.into_iter().map(|row| (row.id, row.in_work)).collect())
}

/// Finds the dead letters whose holds the service can end by itself.
pub async fn find_weak_holds(tx: &mut ReadTx<'_>) -> Result<Vec<Uuid>> {
    tx.fetch_ids("check the holds", statement(WEAK_HOLDS)).await
}

/// Locks dead letters in stream order and returns the locked ids. With `wait`, it waits up to the
/// lock timeout; otherwise it skips locked rows.
pub async fn lock(tx: &mut AuditedTx<'_>, ids: &[Uuid], wait: bool) -> Result<BTreeSet<Uuid>> {
    rows::lock(tx, "lock the dead letters", "wh_dead_letters", ids, wait).await
}

impl FromRow<'_, PgRow> for ResolvedLetter {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let schedule = row
            .try_get::<Option<DeepJson>, _>("schedule")?
            .map(|json| json.0);
        let at_most_once = schedule.as_ref().and_then(message::at_most_once_schedule);

        Ok(Self {
            letter: DeadLetter::from_row(row)?,
            at_most_once,
            was_parked: row.try_get("parked")?,
            has_scope_only_in_hops: row.try_get("scope_only_in_hops")?,
            postponement: decode_postponement(row)?,
            covered: Vec::new(),
            edited_copy: row.try_get("edited_copy")?,
            lacks_hold_mark: row.try_get("lacks_hold_mark")?,
        })
    }
}

/// Finds the dead letters that the service marked as recovered without running them.
pub async fn find_never_ran(tx: &mut ReadTx<'_>, letters: &[DeadLetter]) -> Result<Vec<Uuid>> {
    let ids: Vec<Uuid> = letters
        .iter()
        .filter(|letter| letter.recovered_at.is_some())
        .map(|letter| letter.dead_letter_id)
        .collect();
    if ids.is_empty() {
        return Ok(ids);
    }

    let query = statement(NEVER_RAN).param("ids", ids);
    tx.fetch_ids("read the dead letters' notes", query).await
}

/// Finds the dead letters that were given up for an edited copy.
pub async fn find_edited(tx: &mut ReadTx<'_>, letters: &[DeadLetter]) -> Result<Vec<Uuid>> {
    let given_up = letters
        .iter()
        .filter(|it| it.status == DeadLetterStatus::GivenUp);
    let ids = Vec::from_iter(given_up.map(|letter| letter.dead_letter_id));
    if ids.is_empty() {
        return Ok(ids);
    }

    let query = statement(EDITED).param("ids", ids);
    tx.fetch_ids("read the dead letters' notes", query).await
}

/// Finds out who has postponed these dead letters.
pub async fn fetch_postponements(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, Postponement>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let matches = resolve_ids(tx, ids).await?.into_values();
    let letters = matches.flat_map(|matches| matches.resolved);
    Ok(letters
        .filter_map(|found| Some((found.letter.dead_letter_id, found.postponement?)))
        .collect())
}

/// Adds what only the audit log knows about the postponements of dead letters: the role behind each,
/// and those that a hold has covered.
pub async fn add_recorded_decisions(
    tx: &mut ReadTx<'_>,
    letters: impl Iterator<Item = &mut ResolvedLetter>,
) -> Result<()> {
    let postponed = letters.filter(|found| found.postponement.is_some());
    let mut by_id =
        BTreeMap::from_iter(postponed.map(|found| (found.letter.dead_letter_id, found)));
    if by_id.is_empty() {
        return Ok(());
    }

    let layers = fetch_postponement_layers(tx, &Vec::from_iter(by_id.keys().copied())).await?;
    for (id, is_top, Json(postponement)) in layers {
        match by_id.get_mut(&id) {
            Some(found) if is_top => found.postponement = Some(postponement),
            Some(found) => found.covered.push(postponement),
            None => {}
        }
    }
    Ok(())
}

/// Finds who has last held or promoted each of these dead letters, if that is recorded.
pub async fn fetch_holders(
    tx: &mut ReadTx<'_>,
    letters: impl Iterator<Item = &DeadLetter>,
) -> Result<BTreeMap<Uuid, String>> {
    let held = letters.filter(|letter| letter.status.is_postponed());
    let ids = Vec::from_iter(held.map(|letter| letter.dead_letter_id));
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = statement(HOLDERS).param("ids", &ids[..]);
    let holders: Vec<(Uuid, LossyText)> = tx.fetch_all("look up who holds them", query).await?;
    let holders = holders.into_iter();
    Ok(holders
        .filter_map(|(id, actor)| Some((id, Option::from(actor)?)))
        .collect())
}

/// Reads every postponement of these dead letters, with the id and whether it is the last one.
pub async fn fetch_postponement_layers(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<Vec<(Uuid, bool, Json<Postponement>)>> {
    tx.fetch_all("look up who postponed them", postponement_layers_query(ids))
        .await
}

/// The query behind [`fetch_postponement_layers`], for prefetching.
pub fn postponement_layers_query(ids: &[Uuid]) -> Statement {
    statement(POSTPONEMENTS).param("ids", ids)
}

/// Decodes the `postponement` column.
fn decode_postponement(row: &PgRow) -> Result<Option<Postponement>, sqlx::Error> {
    let json: Option<Json<Postponement>> = row.try_get("postponement")?;
    Ok(json.map(|json| json.0))
}

/// Decodes the `status` column.
fn decode_status(row: &PgRow) -> Result<DeadLetterStatus, sqlx::Error> {
    let name: String = row.try_get("status")?;
    DeadLetterStatus::try_from(name).map_err(|error| sqlx::Error::Decode(error.into()))
}

impl FromRow<'_, PgRow> for DeadLetter {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let next_recovery_at = row.try_get("next_recovery_at")?;

        Ok(Self {
            dead_letter_id: row.try_get("dead_letter_id")?,
            source_table: row.try_get("source_table")?,
            source_id: row.try_get("source_id")?,
            stream_id: row.try_get("stream_id")?,
            message_type: row.try_get("message_type")?,
            destination: row.try_get("destination")?,
            perspective_name: row.try_get("perspective_name")?,
            failure_reason: FailureReason::from_i32(row.try_get("failure_reason")?),
            error_text: row.try_get::<LossyText, _>("error_text")?.into(),
            attempts: row.try_get("attempts")?,
            dead_lettered_at: row.try_get("dead_lettered_at")?,
            dead_lettered_by: row.try_get("dead_lettered_by")?,
            recovery_status: RecoveryStatus::from_i32(row.try_get("recovery_status")?),
            recovery_attempts: row.try_get("recovery_attempts")?,
            next_recovery_at,
            last_recovery_at: row.try_get("last_recovery_at")?,
            recovered_at: row.try_get("recovered_at")?,
            generation: row.try_get("generation")?,
            disposition: Disposition::from_i32(row.try_get("disposition")?),
            status: decode_status(row)?,
            next_recovery: NextRecovery::from_name(row.try_get("next_recovery")?, next_recovery_at),
            is_detached: row.try_get("is_detached")?,
            replaced_by: row.try_get("replaced_by")?,
            overdue_since: row.try_get("overdue_since")?,
            error_fingerprint: row.try_get("error_fingerprint")?,
        })
    }
}
