//! `whizbang finding resolve`: settles findings that were dealt with outside this program.

use clap::Args;

use crate::changes::bulk::BulkFlags;
use crate::changes::selection::check_quotes;
use crate::changes::verbs::resolve::Resolving;
use crate::changes::{self, Chosen};
use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::domain::tools::text::contains_control;
use crate::error::{Error, Result};
use crate::flags::ids::IdArgs;
use crate::flags::reason::ChangeFlags;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help("The findings, or the messages or sagas that they are about; `-` reads ids from standard input")))]
pub struct Resolve {
    #[command(flatten)]
    ids: IdArgs,
    /// The proof that it is settled, such as `refund 4711 booked`
    #[arg(long, value_name = "TEXT")]
    evidence: String,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Resolve {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let evidence = self.evidence.trim().to_owned();
        if evidence.is_empty() {
            return Err(Error::usage("the evidence is empty")
                .hint("say what proves that it is settled: `--evidence 'refund 4711 booked'`"));
        }
        if contains_control(&evidence) {
            return Err(Error::usage("the evidence has control characters")
                .hint("write the evidence as one line of plain text"));
        }
        check_quotes(context, &self.ids.ids)?;
        let named = self.ids.read(context.console)?;
        // Settle all findings in one transaction, however many there are.
        let bulk = BulkFlags { chunk: Some(u32::MAX), ..BulkFlags::default() };
        changes::run(context, &Resolving { evidence }, &Chosen::named(named), &self.change, &bulk).await
    }
}
