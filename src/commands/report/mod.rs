//! `whizbang report`: what happened, who was affected, what was done and what is left, for the morning after.
//!
//! `gather` reads an [`Incident`] for each service. The page, the JSON and the terminal summary are all made from it.

mod chart;
mod clock;
mod gather;
mod html;
mod incident;
mod kind;
mod money;
mod page;
mod summary;

pub use incident::Incident;
pub use kind::KIND;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::context::Context;
use crate::domain::redact::Redactor;
use crate::domain::tools::time_input::parse_duration;
use crate::error::{ExitStatus, Result};
use crate::fleet::Fleet;
use crate::ui::{Console, Destination};
use crate::view::{Layout, Recorded, Summary};
use clock::Clock;
use money::BodyPath;

#[derive(Args, Clone, Debug)]
pub struct Report {
    /// Start of the incident, such as `22:00` or `12h`
    #[arg(long, value_name = "TIME", default_value = "24h")]
    since: String,
    /// End of the incident [default: now]
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Write the full report to a new HTML file
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// Overwrite the file if it exists
    #[arg(long, requires = "to")]
    force: bool,
    /// Total the amounts at this path in the dead letters, such as `payload.total.amount`
    #[arg(long, value_name = "PATH", value_parser = BodyPath::parse)]
    amount: Option<BodyPath>,
    /// Path to the currency, such as `payload.total.currency`
    #[arg(long, value_name = "PATH", value_parser = BodyPath::parse, requires = "amount")]
    currency: Option<BodyPath>,
    /// Timeout for each scan; the report notes what was omitted [default: 2s]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    within: Option<Duration>,
}

impl Report {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // Mistakes in the flags are found before the database does any work.
        context.console.layout().shown(&KIND)?;
        self.destination()?;
        let incidents = self.gather(context).await?;
        if !is_summary(context.console.layout()) {
            context.emit(&KIND, &incidents, &Summary::new())?;
        }
        self.print(context.console, &incidents, &[])
    }

    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<ExitStatus> {
        self.destination()?;
        let answers = fleet.ask(async |context| self.gather(context).await);
        let incidents: Vec<Incident> = answers.into_iter().flat_map(|answer| answer.value).collect();
        if !is_summary(fleet.console.layout()) {
            let report = Recorded::by_profile(&KIND, &incidents, |incident| incident.profile.as_deref());
            fleet.emit_recorded(report, Summary::new())?;
        }
        if incidents.is_empty() {
            return Ok(ExitStatus::Ok);
        }
        let missing = fleet
            .failures()
            .map(|(profile, error)| format!("{profile} did not respond: {}", error.with_causes()));
        let missing: Vec<String> = missing.map(|text| Redactor::default().redact_text(&text)).collect();
        self.print(fleet.console, &incidents, &missing)
    }

    /// Writes the page if `--to` asks for it, and prints the summary for people. `missing` names databases that failed.
    fn print(&self, console: &mut Console, incidents: &[Incident], missing: &[String]) -> Result<ExitStatus> {
        let layout = console.layout();
        let clock = if layout.absolute && !layout.local { Clock::Utc } else { Clock::Local };
        let short = is_summary(layout);
        let width = layout.width.unwrap_or(usize::MAX);
        if let Some(mut file) = self.destination()? {
            file.write(&page::page(incidents, missing, clock))?;
            file.finish()?;
        }
        if short {
            let several = incidents.len() + missing.len() > 1;
            let texts: Vec<String> =
                incidents.iter().map(|one| summary::text(one, clock, width, several)).collect();
            console.print(&texts.join("\n"))?;
        }
        let mut status = ExitStatus::Ok;
        for incident in incidents {
            for gap in incident.failures() {
                console.warn(&format!(
                    "{}: incomplete section ({}): {}",
                    incident.name(),
                    gap.part.name(),
                    gap.why
                ));
                status = ExitStatus::Partial;
            }
        }
        match &self.to {
            Some(path) => console.note(&format!("report written to {}", path.display())),
            None if short => console.note("add --to incident.html for the full report with charts"),
            None => {}
        }
        Ok(status)
    }

    fn destination(&self) -> Result<Option<Destination>> {
        self.to.as_deref().map(|path| Destination::create(path, self.force)).transpose()
    }
}

/// Whether standard output gets a few lines for people rather than all fields.
fn is_summary(layout: &Layout) -> bool {
    layout.is_for_people() && !layout.wide && layout.columns.is_none()
}
