//! Treats a service as production if its database says so, whatever the profile is.

use super::context::Context;
use crate::error::Result;
use crate::settings::{Origin, Sourced};
use crate::store::operator::production::SessionFacts;

impl Context<'_> {
    /// Reads the facts unless they are known, and adopts the service's mark.
    pub async fn load_session_facts(&mut self) -> Result<&SessionFacts> {
        let facts = match self.session_facts.take() {
            Some(facts) => facts,
            None => self.store.fetch_session_facts().await?,
        };
        if facts.is_marked() && !self.settings.is_production() {
            let origin = Origin::Derived("the database");
            self.settings.production = Some(Sourced::new(true, origin));
        }
        Ok(self.session_facts.insert(facts))
    }

    /// Says so if an operation has marked the service since the facts were loaded.
    pub async fn announce_production_mark(&mut self) {
        let is_production = self.settings.is_production();
        let unmarked = self
            .session_facts
            .take_if(|it| is_production && !it.is_marked());
        if unmarked.is_some()
            && let Ok(facts) = self.load_session_facts().await
            && facts.is_marked()
        {
            // The owner needs another connection than this one, so the command gets no flags.
            let warning = format!(
                "{} is now marked as production, so those rules apply to all its sessions. If that \
                 is wrong, the audit log's owner can undo it with `policy reset-production`",
                facts.service
            );
            self.console.warn(&warning);
        }
    }
}
