//! The arguments and entry point of `check`.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use clap::builder::PossibleValuesParser;

use super::alert::{self, CheckedScope};
use super::{acknowledge, report};
use crate::base::time_input::parse_duration;
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::at_least::at_least;
use crate::monitoring::health::cache::CheckOptions;
use crate::monitoring::health::checks::{CHECKS, HealthCheck};
use crate::monitoring::health::evaluate::{CheckResult, ThresholdOverrides, select_checks};
use crate::monitoring::health::run;
use crate::reporting::partial_reads;
use crate::session::context::Context;
use crate::session::fleet::{Fleet, FleetAnswer};
use crate::store::ReadDepth;

#[derive(Args, Clone, Debug)]
pub struct CheckArgs {
    /// Checks to run (all by default)
    #[arg(value_name = "NAME", value_parser = check_name_parser())]
    names: Vec<String>,
    /// Report WARNING outside this range (10, 10:, ~:10, 10:20) or inside it (@10:20); use
    /// NAME=RANGE with multiple checks
    #[arg(short, long, value_name = "RANGE", allow_hyphen_values = true)]
    warning: Vec<String>,
    /// Report CRITICAL outside this range
    #[arg(short, long, value_name = "RANGE", allow_hyphen_values = true)]
    critical: Vec<String>,
    /// Count only messages that were dead-lettered within this period
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    new_within: Option<Duration>,
    /// Number of attempts at which a message counts as repeatedly failing [default: the
    /// profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(0_i32))]
    min_attempts: Option<i32>,
    /// Overall timeout in seconds, even if the server hangs
    #[arg(short = 't', value_name = "SECONDS", value_parser = at_least(1_u32))]
    seconds: Option<u32>,
    /// State to report if the server is unreachable or the check times out
    #[arg(
        long,
        value_name = "STATE",
        default_value = "unknown",
        value_parser = ["unknown", "warning", "critical"]
    )]
    unreachable: String,
    /// Post to the webhook configured as `[notify.NAME]` when problems appear, get worse or clear
    #[arg(long, value_name = "NAME", conflicts_with = "acknowledgement")]
    pub notify: Option<String>,
    /// Exit with 0 even if there are problems, and with 3 if a check or the post fails
    #[arg(long, conflicts_with = "acknowledgement")]
    pub exit_zero: bool,
    #[command(flatten)]
    acknowledge: acknowledge::AckArgs,
}

pub(super) fn check_name_parser() -> PossibleValuesParser {
    PossibleValuesParser::new(CHECKS.iter().map(|check| check.name.into_str()))
}

impl CheckArgs {
    /// The timeout for the whole command, including closing the connection.
    pub fn timeout(&self) -> Option<Duration> {
        self.seconds
            .map(|seconds| Duration::from_secs(seconds.into()))
    }

    /// The state to report if the server cannot be reached in time.
    pub fn unreachable(&self) -> CheckState {
        CheckState::from_json_name(&self.unreachable).unwrap_or(CheckState::Unknown)
    }

    pub fn is_acknowledgement(&self) -> bool {
        self.acknowledge.check_name().is_some()
    }

    /// Returns a key that distinguishes this job from other checks that post to the same webhook.
    pub fn job_key(&self) -> String {
        let mut key = [&self.names, &self.warning, &self.critical]
            .map(|values| values.join(","))
            .join(" ");

        // Defaults add nothing, so that a new option doesn't change the key of a stored state.
        if let Some(within) = self.new_within {
            key += &format!(" within {}", within.as_secs());
        }
        if let Some(attempts) = self.min_attempts {
            key += &format!(" attempts {attempts}");
        }
        if self.unreachable() != CheckState::Unknown {
            key += &format!(" unreachable {}", self.unreachable);
        }
        key
    }

    /// Runs the checks or acknowledges one. The caller reports any error as UNKNOWN.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let ack_name = self.acknowledge.check_name();
        if ack_name.is_some() && !self.names.is_empty() {
            return Err(Error::usage(
                "--ack and --unack can't be combined with other check names",
            ));
        }

        let names = match ack_name {
            Some(name) => vec![name.to_owned()],
            None => self.names.clone(),
        };
        let checks = select_checks(&names);
        let overrides = ThresholdOverrides::parse(&checks, &self.warning, &self.critical)?;
        // Validate `--columns` before connecting.
        context.console.layout().select_columns(&report::KIND)?;

        if let Some(ack_request) = self.acknowledge.to_request(context)? {
            context.store.set_depth(ReadDepth::Complete);
            let result = self
                .evaluate(context, &checks, &overrides)
                .await?
                .pop()
                .ok_or_else(|| Error::bug("the check returned no result"))?;
            return ack_request.run(context, &result).await;
        }

        let results = self
            .evaluate_conclusively(context, &checks, &overrides)
            .await?;

        let mut services: Vec<&str> = results
            .iter()
            .map(|result| result.service.as_str())
            .collect();
        services.dedup();
        let subject = format!(
            "{} on {}",
            services.join(", "),
            context.settings.target.database.value
        );
        let scope = CheckedScope {
            subject,
            profile: context.profile_name(),
            environments: BTreeMap::new(),
            has_several_services: context.store.scope().covers_several(),
        };
        let alert = alert::build(&scope, &results);
        Ok(Conclusion::from(report::print(context, results)?).with_alert(alert))
    }

    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<Conclusion> {
        if self.is_acknowledgement() {
            let command = format!("check {}", self.acknowledge.flag());
            return Err(fleet.unsupported_error(&command));
        }

        let checks = select_checks(&self.names);
        let overrides = ThresholdOverrides::parse(&checks, &self.warning, &self.critical)?;

        let is_human_readable = fleet.console.layout().is_human_readable();
        let answers = fleet.run_on_all(async |context| {
            partial_reads::choose_depth(context, is_human_readable)?;
            let results = self
                .evaluate_conclusively(context, &checks, &overrides)
                .await;
            partial_reads::warn(context);
            Ok((results?, context.settings.environment.clone()))
        });

        let mut results = Vec::new();
        let mut environments = BTreeMap::new();
        for FleetAnswer { profile, value, .. } in answers {
            let (member_results, environment) = value;
            if let Some(environment) = environment {
                environments.insert(profile.clone(), environment.value);
            }
            results.extend(member_results.into_iter().map(|result| CheckResult {
                profile: Some(profile.clone()),
                ..result
            }));
        }

        for (profile, error) in fleet.failures() {
            let state = report::state_for_error(error, self.unreachable());
            results.push(CheckResult::for_failed_profile(profile, error, state));
        }

        fleet.print_remarks();
        let scope = CheckedScope {
            subject: format!("fleet {}", fleet.name()),
            profile: None,
            environments,
            has_several_services: fleet.console.layout().has_several_services,
        };
        let alert = alert::build(&scope, &results);
        Ok(Conclusion::from(report::print_fleet(fleet, results)?).with_alert(alert))
    }

    /// Runs the checks, and repeats them on complete tables if a partial read is inconclusive.
    async fn evaluate_conclusively(
        &self,
        context: &mut Context<'_>,
        checks: &[&'static HealthCheck],
        overrides: &ThresholdOverrides,
    ) -> Result<Vec<CheckResult>> {
        let results = self.evaluate(context, checks, overrides).await?;
        // CRITICAL is the only state that the unread rows cannot change.
        if report::worst_state(&results) == CheckState::Critical
            || context.store.omissions().is_empty()
        {
            return Ok(results);
        }

        context.store.set_depth(ReadDepth::Complete);
        self.evaluate(context, checks, overrides).await
    }

    async fn evaluate(
        &self,
        context: &mut Context<'_>,
        checks: &[&'static HealthCheck],
        overrides: &ThresholdOverrides,
    ) -> Result<Vec<CheckResult>> {
        let options = CheckOptions {
            new_within: self.new_within,
            is_check_command: true,
            is_posted: self.notify.is_some(),
            shows_error_values: self.notify.is_none() && context.console.is_interactive(),
            requested_by_name: checks.len() < CHECKS.len(),
            ends_acknowledgements: !self.is_acknowledgement(),
            ..CheckOptions::new(context, self.min_attempts)
        };
        let rounds = run::run_checks(&mut context.store, &options, checks, overrides).await?;
        context.update_layout();

        // This is no check, or an upgrade of whizbang would page somebody.
        if let Some(warning) = rounds.iter().find_map(|it| it.audit_schema.warning()) {
            context.console.warn(&warning);
        }
        Ok(rounds.into_iter().flat_map(|round| round.results).collect())
    }
}
