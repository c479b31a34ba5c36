//! `whizbang dlq sweep`: triggers the recovery that the service runs when a new build starts, but
//! with a plan and an entry in the audit log.

use clap::Args;
use serde_json::json;

use crate::base::text::contains_control;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::{ItemFilter, PostponedArgs};
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::sweep::{SweepOptions, SweepVerb};
use crate::changes::verbs::guards::flags::HandoverGuard;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::domain::postponement::ChangeEffect;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("generations", |arg| arg.long("died-under")))]
pub struct DlqSweepArgs {
    /// Generation to run the sweep for; dead letters that were already swept for it are left
    /// unchanged
    #[arg(long, value_name = "TAG")]
    generation: String,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    postponed: PostponedArgs,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqSweepArgs {
    /// Runs the sweep. It selects among the dead letters that the service's sweep would take.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let generation = self.generation.trim().to_owned();
        AuditText::Generation.check_length(&generation)?;
        if generation.is_empty() || contains_control(&generation) {
            let histogram = command!("dlq histogram --by generation");
            return Err(
                Error::usage("the generation is empty or contains control characters").hint(
                    format!("specify a generation; run {histogram} to list them"),
                ),
            );
        }

        let author = NoteAuthor::with_reason(context)?;
        let selection =
            json!({"filter": self.filter.to_audit_json(&context.settings), "sweep": generation});
        self.filter.messages.refuse_empty_text()?;
        self.filter.messages.refuse_capital_m()?;

        let filter = self.filter.into_filter(&context.settings)?;
        let members = MemberSelection::swept(filter, generation.clone());
        let members = members.sparing_postponed(ChangeEffect::Override);

        let verb = SweepVerb {
            options: SweepOptions { generation },
            handover: self.handover,
            author,
        };
        let mut items = SelectedItems::new(members, selection);
        self.postponed.apply_to(context, &mut items)?;
        changes::run(context, &verb, &items, &self.change, &self.bulk).await
    }
}
