//! The command.

use std::time::Duration;

use clap::Args;
use clap::builder::PossibleValuesParser;

use super::acknowledge;
use super::judge::{Finding, Given, chosen};
use super::looks::{LOOKS, Look};
use super::sight::How;
use super::{report, round};
use crate::context::Context;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::check::State;
use crate::domain::tools::time_input::parse_duration;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;

#[derive(Args, Clone, Debug)]
pub struct Check {
    /// Which checks; without a name all of them
    #[arg(value_name = "NAME", value_parser = names())]
    names: Vec<String>,
    /// WARNING outside of this range (10, 10:, ~:10, 10:20) or inside of it (@10:20); with several checks NAME=RANGE
    #[arg(short, long, value_name = "RANGE", allow_hyphen_values = true)]
    warning: Vec<String>,
    /// CRITICAL outside of this range
    #[arg(short, long, value_name = "RANGE", allow_hyphen_values = true)]
    critical: Vec<String>,
    /// Count only dead letters of the last so many minutes, hours or days
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    new_within: Option<Duration>,
    /// From how many attempts on a message counts as one that fails again and again
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = at_least(0_i32))]
    min_attempts: i32,
    /// Answer within this many seconds, also when the server hangs
    #[arg(short = 't', value_name = "SECONDS", value_parser = at_least(1_u32))]
    seconds: Option<u32>,
    /// What it means when the server cannot be reached, or the time is up
    #[arg(long, value_name = "STATE", default_value = "unknown", value_parser = ["unknown", "warning", "critical"])]
    unreachable: String,
    #[command(flatten)]
    acknowledge: acknowledge::Flags,
}

pub(super) fn names() -> PossibleValuesParser {
    PossibleValuesParser::new(LOOKS.iter().map(|look| look.name))
}

impl Check {
    /// How long it may take with everything, the goodbye to the server included.
    pub fn limit(&self) -> Option<Duration> {
        self.seconds.map(|seconds| Duration::from_secs(seconds.into()))
    }

    /// What it answers where the server cannot be reached in time.
    pub fn unreachable(&self) -> State {
        State::from_word(&self.unreachable).unwrap_or(State::Unknown)
    }

    /// Looks, or acknowledges what one check finds.
    ///
    /// # Errors
    /// Whatever keeps it from looking at all; the caller makes UNKNOWN of it.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let acknowledged = self.acknowledge.name();
        if acknowledged.is_some() && !self.names.is_empty() {
            return Err(Error::usage("--ack names the one check that it is about; name no others"));
        }
        let names = acknowledged.map_or_else(|| self.names.clone(), |name| vec![name.to_owned()]);
        let looks = chosen(&names);
        let given = Given::parse(&looks, &self.warning, &self.critical)?;
        context.console.layout().visible(&report::KIND)?;
        if let Some(acknowledging) = self.acknowledge.acknowledging(context)? {
            let finding = self.look(context, &looks, &given).await?.pop();
            let finding = finding.ok_or_else(|| Error::bug("a check found nothing"))?;
            return acknowledging.run(context, &finding).await;
        }
        let findings = self.look(context, &looks, &given).await?;
        report::report(context, findings)
    }

    async fn look(
        &self,
        context: &mut Context<'_>,
        looks: &[&'static Look],
        given: &Given,
    ) -> Result<Vec<Finding>> {
        let named = looks.len() < LOOKS.len();
        let how = How { new_within: self.new_within, named, ..How::of(context, self.min_attempts) };
        let rounds = round::checked(&mut context.store, &how, looks, given).await?;
        context.adopt_server_clock();
        Ok(rounds.into_iter().flat_map(|round| round.findings).collect())
    }
}
