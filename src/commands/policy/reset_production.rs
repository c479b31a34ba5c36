//! `whizbang policy reset-production`: removes the mark that a restored copy or a wrong profile has
//! left on a service.

use clap::Args;
use serde_json::json;

use crate::changes::OneStepChange;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::production;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct ResetProductionArgs {
    #[command(flatten)]
    change: ChangeArgs,
}

impl ResetProductionArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let change = OneStepChange::new(context, ChangeAction::Policy, &self.change)?;
        let read = async |tx: &mut ReadTx<'_>| Ok(tx.capabilities().service.clone());
        let service = context.store.read(read).await?;
        if !context.load_session_facts().await?.is_marked() {
            return Err(Error::conflict(format!(
                "the service {service} is not marked as production"
            )));
        }

        let name = format!("coverage of {service}");
        let message = "The service is no longer marked as production, until a production profile \
                       records an operation again.";
        change
            .service(&service)
            .items(vec![ItemOutcome::new(name, ItemResult::Pending, message)])
            .parameters(json!({"production": false}))
            .write(context, production::reset_mark)
            .await
            .map_err(super::explain_forbidden)
    }
}
