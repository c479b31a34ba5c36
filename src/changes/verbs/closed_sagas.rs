//! Applies the replay's guard for closed sagas to handovers, because the service's own recovery has none.

use uuid::Uuid;

use crate::domain::change::Planned;
use crate::domain::saga::Definition;
use crate::domain::saga::closed::MessageSaga;
use crate::error::Result;
use crate::settings::{FileSetting, Settings, Sourced};
use crate::store::ReadTx;
use crate::store::record::closed_sagas;
use crate::store::service::dead_letters::ResolvedLetter;

pub struct ClosedSagas {
    definitions: FileSetting<Sourced<Vec<Definition>>>,
    /// `--include-closed-sagas`.
    pub included: bool,
}

impl ClosedSagas {
    pub fn new(settings: &Settings, included: bool) -> Self {
        Self { definitions: settings.sagas.clone(), included }
    }

    /// Objects to handing over messages of closed sagas.
    ///
    /// An unreadable saga is an error, unless closed sagas are included; then it is reported as unknown.
    pub async fn check<F: AsRef<ResolvedLetter>>(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [Planned<F>],
    ) -> Result<()> {
        let letters = planned.iter().filter_map(|item| Some(&item.facts.as_ref()?.as_ref().letter));
        let letters: Vec<(Uuid, Option<Uuid>)> = letters
            .map(|letter| (letter.dead_letter_id, letter.stream_id.filter(|stream| !stream.is_nil())))
            .collect();
        if letters.is_empty() {
            return Ok(());
        }
        let definitions = match self.included {
            true => self.definitions.shown(),
            false => self.definitions.known("which sagas have ended (their messages must not run again)")?,
        };
        let sagas = closed_sagas::of_letters(tx, &definitions.value, &letters, self.included).await?;
        for item in planned {
            let Some(found) = &item.facts else { continue };
            let of = sagas.get(&found.as_ref().letter.dead_letter_id).into_iter().flatten();
            item.objections.extend(of.filter_map(MessageSaga::objection));
        }
        Ok(())
    }
}
