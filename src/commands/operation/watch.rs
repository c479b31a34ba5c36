//! `whizbang operation watch`: polls until an operation has ended and none of its messages waits
//! any more.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use uuid::Uuid;

use super::outcomes;
use super::show::find;
use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::base::time_input::parse_duration;
use crate::domain::outcome::Fate;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::outcomes::{ItemFate, of_operation};

const EVERY: Duration = Duration::from_secs(2);

#[derive(Args, Clone, Debug)]
pub struct Watch {
    /// Operation id
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Polling interval
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = parse_duration)]
    every: Duration,
    /// Stop once each message has run or failed again, because the service may keep retrying for a
    /// long time.
    #[arg(skip)]
    first_try: bool,
}

impl Watch {
    /// Watches only until each message has run or failed again.
    pub fn first_try(id: Uuid) -> Self {
        Self {
            id,
            every: EVERY,
            first_try: true,
        }
    }

    /// Prints progress on standard error, and the outcomes at the end.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().shown(&outcomes::KIND)?;
        let id = self.id;
        let mut last_printed = String::new();
        let mut known = BTreeSet::new();
        loop {
            let operation = find(context, id).await?;
            context.store.aim_at(&operation.service)?;
            let became = context
                .store
                .read(async |tx| of_operation(tx, id, None).await)
                .await?;
            let count = |is: fn(Fate) -> bool| became.iter().filter(|one| is(one.fate)).count();
            let waits = if self.first_try {
                |fate| fate == Fate::Waiting
            } else {
                Fate::waits
            };
            let waiting = count(waits);
            let refailed = count(Fate::refailed);

            let left = match operation.pending {
                left if operation.is_open() => {
                    format!(
                        "; the {} has {} remaining",
                        operation.action,
                        counted(left, "item", "items")
                    )
                }
                _ => String::new(),
            };

            if !operation.is_open() && waiting == 0 {
                outcomes::report(context, &operation, id, false).await?;
                return Ok(if refailed == 0 {
                    ExitStatus::Ok
                } else {
                    ExitStatus::Partial
                });
            }

            let seen = format!("{}{left}", outcomes::sentence(&became));
            if seen != last_printed {
                context.console.note(&seen);
                last_printed = seen;
            }

            // The first failures are an early warning. The report at the end has them all, grouped
            // by error.
            if known.len() < outcomes::FEW {
                let again = |one: &&ItemFate| {
                    one.fate.refailed() && known.insert((one.message_id, one.dead_letter_id))
                };
                let again: Vec<&ItemFate> = became.iter().filter(again).collect();
                outcomes::print_refailed(context.console, id, &again);
            }

            tokio::time::sleep(self.every).await;
        }
    }
}
