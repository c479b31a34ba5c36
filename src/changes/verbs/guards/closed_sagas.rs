//! Keeps messages of closed sagas from being handed to the service's recovery, which has no such
//! check. It is the same guard that a replay uses.

use uuid::Uuid;

use crate::domain::change::PlannedItem;
use crate::domain::saga::SagaDefinition;
use crate::error::Result;
use crate::settings::{FileSetting, Settings, Sourced};
use crate::store::ReadTx;
use crate::store::operator::closed_sagas::{self, SagaLookup};
use crate::store::service::dead_letters::ResolvedLetter;

pub struct ClosedSagaGuard {
    definitions: FileSetting<Sourced<Vec<SagaDefinition>>>,
    /// Whether to check the library's built-in sagas too.
    library: bool,
    /// Whether `--include-closed-sagas` was given.
    pub include_closed: bool,
}

impl ClosedSagaGuard {
    pub fn new(settings: &Settings, include_closed: bool) -> Self {
        Self {
            definitions: settings.sagas.clone(),
            library: settings.library_sagas.value,
            include_closed,
        }
    }

    /// Objects to handing over messages of closed sagas.
    ///
    /// An unreadable saga is an error, unless closed sagas are included; then it is reported as
    /// unknown.
    pub async fn check<F: AsRef<ResolvedLetter>>(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<F>],
    ) -> Result<()> {
        let streams_by_dead_letter: Vec<(Uuid, Option<Uuid>)> = planned
            .iter()
            .filter_map(|item| Some(&item.facts.as_ref()?.as_ref().letter))
            .map(|letter| {
                let stream = letter.stream_id.filter(|stream| !stream.is_nil());
                (letter.dead_letter_id, stream)
            })
            .collect();
        if streams_by_dead_letter.is_empty() {
            return Ok(());
        }

        let definitions = if self.include_closed {
            self.definitions.or_default()
        } else {
            self.definitions
                .require("which sagas have ended (their messages must not run again)")?
        };

        let lookup = SagaLookup {
            configured: &definitions.value,
            include_library: self.library,
            allow_unknown: self.include_closed,
        };
        let sagas =
            closed_sagas::find_for_dead_letters(tx, lookup, &streams_by_dead_letter).await?;

        for item in planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            if let Some(sagas) = sagas.get(&resolved.as_ref().letter.dead_letter_id) {
                sagas.add_to(item);
            }
        }

        Ok(())
    }
}
