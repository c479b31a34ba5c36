//! Keeps track of the dead letters that a replay skips because of their order or a likely loss,
//! although the service will retry them by itself.

use std::cell::RefCell;
use std::collections::BTreeMap;

use uuid::Uuid;

use super::plan::ReplayItem;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::replay::order::LaterRan;
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::tables::SourceTable;

/// The dead letters by their ids. A large replay keeps no outcomes, so they are collected
/// while it is planned.
#[derive(Debug, Default)]
pub struct RetriedAnyway(RefCell<BTreeMap<Uuid, SkippedLetter>>);

#[derive(Clone, Copy, Debug)]
struct SkippedLetter {
    table: SourceTable,
    /// Newer messages are known to have run. A projection doesn't count, because it rewinds.
    is_overtaken: bool,
}

impl RetriedAnyway {
    /// Takes note of a batch. If an item is planned again, the later plan counts.
    pub(super) fn update(&self, planned: &[PlannedItem<ReplayItem>], overrides: &[&'static str]) {
        let mut letters = self.0.borrow_mut();
        for item in planned {
            let Some(replay) = &item.facts else { continue };
            let letter = &replay.message.choice.chosen.letter;

            let applies_to_retry = |objection: &Objection| {
                objection.flag == Some(ALLOW_OUT_OF_ORDER)
                    || matches!(
                        objection.code,
                        ObjectionCode::ReceptorsSkipped
                            | ObjectionCode::PublishesRejected
                            | ObjectionCode::SagaClosed
                    )
            };
            if item.remaining_objections(overrides).any(applies_to_retry)
                && letter.automatic_retry_at().is_some()
                && !letter.is_handed_over()
                && let Some(table) = letter.source_table.known()
            {
                let is_overtaken = replay.message.later_ran.0 == LaterRan::Yes
                    && table != SourceTable::Perspective
                    && !overrides.contains(&ALLOW_OUT_OF_ORDER);
                letters.insert(
                    letter.dead_letter_id,
                    SkippedLetter {
                        table,
                        is_overtaken,
                    },
                );
            } else {
                letters.remove(&letter.dead_letter_id);
            }
        }
    }

    pub(super) fn take_overtaken(&self) -> Vec<Uuid> {
        let mut letters = self.0.borrow_mut();
        let overtaken = letters.extract_if(.., |_, letter| letter.is_overtaken);
        overtaken.map(|(id, _)| id).collect()
    }

    /// Returns those that remain, with their tables.
    pub fn take(&self) -> BTreeMap<Uuid, SourceTable> {
        let letters = self.0.take().into_iter();
        letters.map(|(id, letter)| (id, letter.table)).collect()
    }
}
