//! The rules of `stream erase`. Its items are streams.

use serde_json::json;
use uuid::Uuid;

use crate::base::text::counted;
use crate::changes::{Locks, OnLocked, Verb, done};
use crate::domain::change::{Action, Objection, Outcome, Planned, Target};
use crate::error::Result;
use crate::store::operator::erasure::{self, Leftovers};
use crate::store::service::writes::purges;
use crate::store::{AuditedTx, ReadTx};

pub struct Erasing;

impl Verb for Erasing {
    type Facts = ();

    fn action(&self) -> Action {
        Action::Erase
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<()>>> {
        tx.capabilities().require_erasure()?;
        let purged = erasure::leftovers(tx, Some(ids)).await?;
        let mut warnings = vec![
            "this can't be undone and no copy is kept; ids, reasons and command lines remain in \
             the audit log"
                .to_owned(),
        ];

        if tx.capabilities().dead_letters_left_in_public {
            warnings.push(
                "old copies of dead letters in public.wh_dead_letters are not deleted".to_owned(),
            );
        }

        let plan = |&stream: &Uuid| {
            let left = purged.iter().find(|left| left.stream_id == stream);
            let objection = match left {
                None => Some(Objection::new(
                    "not-purged",
                    "the stream has not been purged; run `streams purge` in the library's .NET \
                     tool first",
                )),
                Some(Leftovers {
                    dead_letters: 0,
                    saved_rows: 0,
                    ..
                }) => Some(Objection::new(
                    "erased",
                    "the stream has nothing left to erase",
                )),
                Some(_) => None,
            };

            let target = Target {
                source_table: "stream".to_owned(),
                message_id: stream,
                dead_letter_id: None,
                stream_id: Some(stream),
            };

            Planned {
                named: stream,
                target: Some(target),
                warnings: if objection.is_none() {
                    warnings.clone()
                } else {
                    Vec::new()
                },
                objections: objection.into_iter().collect(),
                effect: left
                    .map(|left| effect(left.dead_letters, left.saved_rows))
                    .unwrap_or_default(),
                facts: Some(()),
            }
        };

        Ok(ids.iter().map(plan).collect())
    }

    /// A stream has no row to lock. The delete waits for its dead letters.
    async fn lock(&self, _: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        Ok(Locks::without_lookup(ids.iter().copied().collect()))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<()>)],
    ) -> Result<Vec<Outcome>> {
        let streams: Vec<Uuid> = items.iter().map(|(_, item)| item.named).collect();
        // Dead letters first. A change that holds one of them commits its copy before the delete
        // can proceed.
        let letters = purges::erase(tx, &streams).await?;
        let rows = erasure::erase_saved_rows(tx, &streams).await?;
        let outcome = |(_, item): &(i32, &Planned<()>)| {
            let [letters, rows] = [&letters, &rows]
                .map(|counts| counts.get(&item.named).copied().unwrap_or_default());
            done(
                item,
                effect(letters, rows),
                json!({"dead_letters": letters, "saved_rows": rows}),
            )
        };

        Ok(items.iter().map(outcome).collect())
    }
}

fn effect(dead_letters: i64, saved_rows: i64) -> String {
    format!(
        "{} and {} deleted",
        counted(dead_letters, "dead letter", "dead letters"),
        counted(saved_rows, "saved row", "saved rows")
    )
}
