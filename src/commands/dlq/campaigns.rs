//! `whizbang dlq campaigns`: lists the service's canary campaigns, which test and then release
//! held dead letters automatically.

use clap::Args;

use crate::base::text::truncate_width;
use crate::domain::campaign::{Campaign, CampaignVerdict, HeldCohort};
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Field, InService, ReportKind, ReportShape, Summary, Tone, fields,
};
use crate::reporting::columns::ERROR;
use crate::reporting::error_cells::{first_line_cell, short_headline};
use crate::session::context::Context;
use crate::store::service::dead_letters::campaigns;

/// The width to which an error is truncated when it follows the status text.
const ERROR_WIDTH: usize = 90;

const DEFAULT_LIMIT: u32 = 100;

#[derive(Args, Clone, Copy, Debug)]
pub struct DlqCampaignsArgs {
    /// Maximum number of errors to show [default: 100, or all for csv, ndjson and ids]
    #[arg(long, value_name = "N", value_parser = at_least(1_u32))]
    limit: Option<u32>,
}

impl DlqCampaignsArgs {
    /// Lists the campaigns, latest first, and the errors that have held dead letters but no
    /// campaign.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let format = context.console.layout().format;
        let shown = self.limit.unwrap_or(format.default_limit(DEFAULT_LIMIT));
        // One more row shows whether the list is complete.
        let limit = i64::from(shown) + 1;
        let services = context
            .store
            .read_each(async |tx| {
                let cohorts = campaigns::list(tx, limit).await?;
                Ok((tx.capabilities().service.clone(), cohorts))
            })
            .await?;

        let mut rows = Vec::new();
        let mut unsupported_services = Vec::new();
        for (service, cohorts) in services {
            let Some(mut cohorts) = cohorts else {
                unsupported_services.push(service);
                continue;
            };
            if cohorts.len() > shown as usize {
                cohorts.pop();
                context.console.warn(&format!(
                    "showing only the first {shown}. Use a higher --limit to list more."
                ));
            }

            rows.extend(
                cohorts
                    .into_iter()
                    .map(|cohort| InService::new(&service, cohort)),
            );
        }

        let nothing_found = rows.is_empty() && unsupported_services.is_empty();
        let status = context.emit(&KIND, &rows, &Summary::new())?;
        for service in unsupported_services {
            context.console.note(&format!(
                "Service '{service}' doesn't support campaigns, which need Whizbang 0.2350.0 or \
                 later."
            ));
        }

        if nothing_found {
            context
                .console
                .note("The service has no campaigns, and no dead letters are waiting for one.");
        }
        if context.console.layout().shows_screen() && rows.iter().any(|row| row.campaign.is_none())
        {
            context.console.note(
                "A new version of the service first retries a few dead letters of each error \
                 (the probes). If they succeed, it releases the rest.",
            );
        }

        if rows.iter().any(|row| is_waiting(row)) {
            let groups = command!("dlq groups --status needs-decision").in_whole_fleet();
            context.suggest(&groups, "see what to do with them");
        }
        Ok(status)
    }
}

/// Whether the service holds dead letters that no campaign is about to release.
fn is_waiting(cohort: &HeldCohort) -> bool {
    cohort.held_count > 0 && !cohort.is_running()
}

fn status_cell(cohort: &HeldCohort) -> Cell {
    let Some(campaign) = &cohort.campaign else {
        return Cell::Absent("not started");
    };

    match campaign.verdict {
        CampaignVerdict::Pending => "probing".into(),
        CampaignVerdict::Pass if cohort.held_count > 0 => Cell::text("releasing").toned(Tone::Good),
        CampaignVerdict::Pass => Cell::text("released").toned(Tone::Muted),
        CampaignVerdict::Fail => Cell::text("failed").toned(Tone::Warning),
        CampaignVerdict::Mixed => Cell::text("partly failed").toned(Tone::Warning),
        CampaignVerdict::Unknown(_) => "unknown".into(),
    }
}

fn describe_probes(campaign: &Campaign) -> String {
    format!(
        "{} of {} ok",
        campaign.succeeded_count, campaign.probe_count
    )
}

fn describe_status_with_error(cohort: &HeldCohort) -> String {
    let status = cohort.describe();
    match cohort.error.as_deref().map(short_headline) {
        Some(error) => format!("{status} ({})", truncate_width(&error, ERROR_WIDTH)),
        None => status,
    }
}

/// Returns a cell with one field of the cohort's campaign, or null if it has no campaign.
fn campaign_cell<T: Into<Cell>>(cohort: &HeldCohort, field: fn(&Campaign) -> T) -> Cell {
    cohort.campaign.as_ref().map(field).into()
}

const TABLE: &[Field<InService<HeldCohort>>] = &fields!(|cohort| {
    [no_truncate] "Fingerprint": Cell::text(&cohort.fingerprint).toned(Tone::Muted),
    "Waiting": cohort.held_count,
    "Campaign": status_cell(cohort),
    [medium_priority] "Probes": campaign_cell(cohort, describe_probes),
    ERROR: first_line_cell(cohort.error.as_deref()),
});

pub static KIND: ReportKind<InService<HeldCohort>> = ReportKind {
    name: "campaign",
    version: 1,
    doc: "The service's canary campaign for one error and build, or an error with held dead \
          letters but no campaign",
    columns: &fields!(|cohort| {
        InService::SERVICE,
        /// error fingerprint computed by the service
        fingerprint,
        /// probe result: pending, pass, fail, mixed or unknown; null if there is no campaign
        verdict: campaign_cell(cohort, |campaign| campaign.verdict.name()),
        /// number of dead letters the service still holds for this error, excluding those with an
        /// operator decision
        held: cohort.held_count,
        /// current release wave
        wave: campaign_cell(cohort, |campaign| campaign.wave),
        /// when the campaign started
        started_at: campaign_cell(cohort, |campaign| campaign.started_at),
        /// generation that runs the campaign
        generation: campaign_cell(cohort, |campaign| campaign.generation.clone()),
        /// whether the service is requeuing dead letters automatically, or is about to
        running: cohort.is_running(),
        /// number of dead letters used as probes
        probes: campaign_cell(cohort, |campaign| campaign.probe_count),
        /// number of probes that succeeded
        probes_succeeded: campaign_cell(cohort, |campaign| campaign.succeeded_count),
        /// number of probes that failed again
        probes_failed: campaign_cell(cohort, |campaign| campaign.failed_count),
        /// when the verdict was reached
        verdict_at: campaign_cell(cohort, |campaign| campaign.verdict_at),
        /// when the wave started
        wave_started_at: campaign_cell(cohort, |campaign| campaign.wave_started_at),
        /// first line of the most common error among the held dead letters
        error: first_line_cell(cohort.error.as_deref()),
        /// description of the current status and the next step
        stands: cohort.describe(),
        /// status and next step, with the most common error among the held dead letters
        [no_truncate, table_only] what_happens: describe_status_with_error(cohort),
    }),
    id: "fingerprint",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
