//! Finds the messages that others have postponed, for selections that don't use a filter.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::members::SparedPostponements;
use crate::domain::postponement::PostponementKind;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

/// Defines `tails`, and `spared` for the followers among them. The heads were named.
pub(super) const TAILS: &str = concat!(
    include_str!("tails.sql"),
    ", spared AS MATERIALIZED (
        SELECT p.source_table, p.message_id, found.*
        FROM tails AS t
        CROSS JOIN LATERAL (
            SELECT * FROM scheduled_rows AS w
            WHERE w.source_table = t.source_table AND w.message_id = t.id AND t.id <> ALL ($heads)
            OFFSET 0
        ) AS p
        CROSS JOIN LATERAL (",
    include_str!("spared_row.sql"),
    ") AS found
    )"
);

queries! {
    ROWS = [concat!("
        SELECT p.message_id AS id, found.kind, found.actor
        FROM scheduled_rows AS p
        CROSS JOIN LATERAL (", include_str!("spared_row.sql"), ") AS found
        WHERE p.message_id = ANY ($ids)")];

    DEAD_LETTERS = ["
        SELECT d.dead_letter_id AS id, spared.kind, spared.actor
        FROM wh_dead_letters AS d
        CROSS JOIN LATERAL letter_postponement_of(d) AS postponed
        CROSS JOIN LATERAL spared_postponement_of(d, postponed, true) AS spared
        WHERE d.dead_letter_id = ANY ($ids)"],
        needs: ["wh_dead_letters"];
}

/// The postponement for which a filter would leave out a message or a dead letter.
#[derive(FromRow)]
pub struct SparedRow {
    id: Uuid,
    #[sqlx(try_from = "String")]
    pub kind: PostponementKind,
    pub actor: Option<String>,
}

/// Finds the messages and dead letters among `ids` that a filter would leave out, and why.
pub async fn find_spared(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    spared: &SparedPostponements,
) -> Result<BTreeMap<Uuid, SparedRow>> {
    const ERROR_CONTEXT: &str = "look up who postponed them";

    if ids.is_empty() || spared.effect.is_none() {
        return Ok(BTreeMap::new());
    }

    let rows = spared.bind_for_rows(tx, statement(ROWS).param("ids", ids));
    let mut found: Vec<SparedRow> = tx.fetch_all(ERROR_CONTEXT, rows).await?;
    let letters = spared.bind(tx, statement(DEAD_LETTERS).param("ids", ids));
    found.extend(tx.fetch_all(ERROR_CONTEXT, letters).await?);
    Ok(found.into_iter().map(|row| (row.id, row)).collect())
}
