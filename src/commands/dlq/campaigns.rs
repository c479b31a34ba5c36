//! `whizbang dlq campaigns`: what the service tries out and releases by itself of the dead letters that it holds.

use clap::Args;

use crate::context::Context;
use crate::domain::campaign::Cohort;
use crate::domain::printed::command;
use crate::domain::tools::text::{first_line, truncate_width};
use crate::error::{ExitStatus, Result};
use crate::store::service::campaigns;
use crate::view::{Cell, Column, Kind, Shape, Summary};

/// Terminal columns of an error beside a sentence.
const ERROR: usize = 90;

#[derive(Args, Clone, Copy, Debug)]
pub struct Campaigns {
    /// Show at most this many errors
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=10_000))]
    limit: u16,
}

impl Campaigns {
    /// Lists the campaigns, latest first, and the errors of which dead letters are held without one.
    ///
    /// # Errors
    /// What the store runs into; output (74).
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let limit = i64::from(self.limit);
        let found = context
            .store
            .read_each(async |tx| {
                let releases = tx.capabilities().function(campaigns::RELEASE);
                Ok((tx.capabilities().service.clone(), releases, campaigns::list(tx, limit).await?))
            })
            .await?;
        let (mut rows, mut without) = (Vec::new(), Vec::new());
        let mut held = false;
        for (service, releases, cohorts) in found {
            let Some(cohorts) = cohorts else {
                without.push(service);
                continue;
            };
            held |= releases && cohorts.iter().any(|cohort| cohort.held > 0);
            rows.extend(cohorts.into_iter().map(|cohort| cells(cohort, &service)));
        }
        let empty = rows.is_empty() && without.is_empty();
        let status = context.emit(&KIND, rows, &Summary::new())?;
        for service in without {
            context.console.note(&format!(
                "service '{service}' has no campaigns: Whizbang has them since September 2026"
            ));
        }
        if empty {
            context.console.note("the service runs no campaign, and holds no dead letter for one");
        }
        if held {
            let release = command!("dlq release-cohort FINGERPRINT");
            context.console.note(&format!(
                "{release} puts back all that is held for one error, without waiting for a campaign"
            ));
        }
        Ok(status)
    }
}

fn cells(cohort: Cohort, service: &str) -> Vec<Cell> {
    let stands = cohort.sentence();
    let error = cohort.error.as_deref().map(first_line).map(str::to_owned);
    let told = match &error {
        Some(error) => format!("{stands} ({})", truncate_width(error, ERROR)),
        None => stands.clone(),
    };
    let (running, campaign) = (cohort.is_running(), cohort.campaign);
    let of = campaign.as_ref();
    vec![
        service.into(),
        cohort.fingerprint.into(),
        of.map(|campaign| campaign.verdict.name()).into(),
        cohort.held.into(),
        of.map(|campaign| campaign.wave).into(),
        of.map(|campaign| campaign.started_at).into(),
        of.map(|campaign| campaign.generation.clone()).into(),
        running.into(),
        of.map(|campaign| campaign.probes).into(),
        of.map(|campaign| campaign.succeeded).into(),
        of.map(|campaign| campaign.failed).into(),
        of.and_then(|campaign| campaign.verdict_at).into(),
        of.and_then(|campaign| campaign.wave_started_at).into(),
        error.into(),
        stands.into(),
        told.into(),
    ]
}

/// The report of `dlq campaigns`.
pub static KIND: Kind = Kind {
    name: "campaign",
    version: 1,
    doc: "A canary campaign of the service for one error under one build, or an error of which it holds dead letters without one",
    columns: &[
        Column::service(),
        Column::new("fingerprint", "the service's own fingerprint of the error"),
        Column::new(
            "verdict",
            "what the probes showed: pending, pass, fail, mixed or unknown; null without a campaign",
        ),
        Column::new(
            "held",
            "dead letters with this error that the service still holds, and that no operator decided about",
        )
        .right(),
        Column::new("wave", "the wave of releases that it is in").right(),
        Column::new("started_at", "when the campaign began").wide(),
        Column::new("generation", "build of the service that runs it").wide(),
        Column::new("running", "whether the service puts dead letters back by itself now or soon").wide(),
        Column::new("probes", "dead letters that are tried out").wide().right(),
        Column::new("probes_succeeded", "those that were handled").wide().right(),
        Column::new("probes_failed", "those that died again").wide().right(),
        Column::new("verdict_at", "when the verdict was reached").wide(),
        Column::new("wave_started_at", "when the wave began").wide(),
        Column::new("error", "first line of the error of one that is held").wide(),
        Column::new("stands", "where it stands and what comes next, in words").wide(),
        Column::new("what_happens", "the same, with the error of one that is held").whole().drawn(),
    ],
    id: "fingerprint",
    shape: Shape::List,
    summary: &[],
};
