//! Applies the replay's guard for closed sagas to handovers, because the service's own recovery has
//! none.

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
    library: bool,
    /// `--include-closed-sagas`.
    pub included: bool,
}

impl ClosedSagaGuard {
    pub fn new(settings: &Settings, included: bool) -> Self {
        Self {
            definitions: settings.sagas.clone(),
            library: settings.library_sagas.value,
            included,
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
        let letters: Vec<(Uuid, Option<Uuid>)> = planned
            .iter()
            .filter_map(|item| Some(&item.facts.as_ref()?.as_ref().letter))
            .map(|letter| {
                let stream = letter.stream_id.filter(|stream| !stream.is_nil());
                (letter.dead_letter_id, stream)
            })
            .collect();
        if letters.is_empty() {
            return Ok(());
        }

        let definitions = if self.included {
            self.definitions.or_default()
        } else {
            self.definitions
                .require("which sagas have ended (their messages must not run again)")?
        };

        let sought = SagaLookup {
            configured: &definitions.value,
            library: self.library,
            may_be_unknown: self.included,
        };
        let sagas = closed_sagas::by_dead_letter(tx, sought, &letters).await?;

        for item in planned {
            let Some(found) = &item.facts else { continue };
            if let Some(sagas) = sagas.get(&found.as_ref().letter.dead_letter_id) {
                sagas.add_to(item);
            }
        }

        Ok(())
    }
}
