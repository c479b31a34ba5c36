//! `whizbang finding resolve`: resolves findings that were dealt with outside whizbang.

use clap::Args;

use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::check_id_arguments;
use crate::changes::verbs::resolve_finding::ResolveFindingVerb;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::redact_credentials;
use crate::error::{Error, Result};
use crate::flags::ids::IdArgs;
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help(
    "IDs of findings, or of the related messages or sagas; `-` reads IDs from standard input"
)))]
pub struct FindingResolveArgs {
    #[command(flatten)]
    ids: IdArgs,
    /// Evidence that the finding is resolved, such as `refund 4711 booked`
    #[arg(long, value_name = "TEXT")]
    evidence: String,
    #[command(flatten)]
    change: ChangeArgs,
}

impl FindingResolveArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let evidence = redact_credentials(self.evidence.trim());
        if evidence.is_empty() {
            return Err(Error::usage("the evidence is empty")
                .hint("describe how it was resolved: `--evidence 'refund 4711 booked'`"));
        }
        AuditText::Evidence.validate(&evidence)?;

        check_id_arguments(context, &self.ids.ids)?;
        let items = SelectedItems::from_ids(self.ids.read(context.console)?);

        // Resolve all findings in one transaction, however many there are.
        let bulk = BulkArgs {
            chunk: Some(u32::MAX),
            ..BulkArgs::default()
        };
        let verb = ResolveFindingVerb { evidence };
        changes::run(context, &verb, &items, &self.change, &bulk).await
    }
}
