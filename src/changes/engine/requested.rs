//! Handles a change by a role that can't write: shows a read-only preview and the usual prompt,
//! then submits a request to a runner.

use std::ops::ControlFlow;

use uuid::Uuid;

use super::ChangeRun;
use crate::changes::request::{self, RequestAdditions};
use crate::domain::conclusion::Conclusion;
use crate::domain::postponement::INCLUDE_POSTPONED;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

impl ChangeRun<'_> {
    /// Obtains the operator's confirmation, and submits the change to a runner.
    pub(super) async fn submit_to_runner(
        &mut self,
        context: &mut Context<'_>,
    ) -> Result<Conclusion> {
        let mut additions = RequestAdditions::default();
        match &self.selected.members {
            MemberSelection::WithFollowers(tails) => {
                additions.ids = tails.heads.iter().map(Uuid::to_string).collect();
            }
            MemberSelection::Ids(ids) => {
                additions.ids = ids.iter().map(Uuid::to_string).collect();
            }
            MemberSelection::DoneBy { operation, .. } => additions.undoes = Some(*operation),
            _ => {}
        }

        if self.applies_now {
            let consent = match self.obtain_consent(context).await? {
                ControlFlow::Continue(consent) => consent,
                ControlFlow::Break(conclusion) => return Ok(conclusion),
            };
            additions.overrides = consent.overrides;
            if self.guards.stops.includes_others {
                additions.overrides.push(INCLUDE_POSTPONED);
            }
            additions.confirmed = consent.preview;
        }

        request::submit(context, &self.spec, additions).await
    }
}
