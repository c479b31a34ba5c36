//! `whizbang report`: summarizes an incident, including who was affected, what was done and what
//! still needs attention.
//!
//! `gather` reads an [`Incident`] for each service. The page, the JSON and the terminal summary are
//! all made from it. `sections` describes what the page and the Markdown document have in common.

mod chart;
mod gather;
mod html;
mod incident;
mod kind;
mod markdown;
mod money;
mod page;
mod results;
mod screen;
mod sections;
mod summary;
mod time_format;

pub use incident::Incident;
pub use kind::KIND;

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;

use crate::base::time_input::parse_duration;
use crate::domain::alert::{Alert, AlertProblem, CauseSearch};
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::Redactor;
use crate::error::{ExitStatus, Result};
use crate::output::format::{Format, Layout, RecordedReport, Screen, Summary};
use crate::output::terminal::{AtomicFile, Console};
use crate::session::context::Context;
use crate::session::fleet::Fleet;
use money::BodyPath;
use time_format::ReportZone;

#[derive(Args, Clone, Debug)]
pub struct ReportArgs {
    /// Start of the incident, such as `22:00` or `12h`
    #[arg(long, value_name = "TIME", default_value = "24h")]
    since: String,
    /// End of the incident [default: now]
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Write the full report to a new file: Markdown if it ends in .md, otherwise HTML
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// Overwrite the file if it exists
    #[arg(long, requires = "to")]
    force: bool,
    /// Total the amounts at this path in the dead letters, such as `payload.Total`
    #[arg(long, value_name = "PATH", value_parser = BodyPath::parse)]
    amount: Option<BodyPath>,
    /// Path to the currency, such as `payload.Total.Currency`
    #[arg(long, value_name = "PATH", value_parser = BodyPath::parse, requires = "amount")]
    currency: Option<BodyPath>,
    /// Timeout for each scan; the report notes what was omitted [default: 2s]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    within: Option<Duration>,
    /// Post a summary to the webhook configured as `[notify.NAME]`
    #[arg(long, value_name = "NAME")]
    pub notify: Option<String>,
}

impl ReportArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        // Reject unknown columns and an unwritable file before querying the database.
        context.console.layout().select_columns(&KIND)?;
        self.create_output_file()?;

        let incidents = self.gather(context).await?;
        if prints_fields(context.console.layout()) {
            context.emit(&KIND, &incidents, &Summary::new())?;
        }

        self.print(context.console, &incidents, &[])
    }

    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<Conclusion> {
        // Reject an unwritable file before querying the databases.
        self.create_output_file()?;
        let results = fleet.run_on_all(async |context| self.gather(context).await);
        let incidents: Vec<Incident> = results
            .into_iter()
            .flat_map(|result| result.value)
            .collect();

        if prints_fields(fleet.console.layout()) {
            let report = RecordedReport::by_profile(&KIND, &incidents, |incident| {
                incident.profile.as_deref()
            });
            fleet.emit_recorded(report, Summary::new())?;
        }

        let unreachable: Vec<String> = fleet
            .failures()
            .map(|(profile, error)| {
                format!("{profile} did not respond: {}", error.message_with_causes())
            })
            .map(|text| Redactor::default().redact_text(&text))
            .collect();
        if incidents.is_empty() {
            return Ok(Conclusion::from(ExitStatus::Ok).with_alert(build_alert(&[], &unreachable)));
        }

        self.print(fleet.console, &incidents, &unreachable)
    }

    /// Writes the file for `--to`, and prints the human-readable output. `unreachable` has a
    /// message for each database that did not respond.
    fn print(
        &self,
        console: &mut Console,
        incidents: &[Incident],
        unreachable: &[String],
    ) -> Result<Conclusion> {
        let layout = console.layout();
        let zone = if layout.absolute_times && !layout.local_times {
            ReportZone::Utc
        } else {
            ReportZone::Local
        };
        let has_summary = layout.shows_screen();
        let prints_markdown = layout.format == Format::Markdown;

        if let Some(mut file) = self.create_output_file()? {
            let document = if self.writes_markdown() {
                markdown::render(incidents, unreachable, zone)
            } else {
                page::render(incidents, unreachable, zone)
            };
            file.write(&document)?;
            file.finish()?;
        }

        if prints_markdown {
            console.print(&markdown::render(incidents, unreachable, zone))?;
        }

        if has_summary {
            let has_several_services = incidents.len() + unreachable.len() > 1;
            let mut screen = Screen::default();
            for incident in incidents {
                screen.gap().append(if has_several_services {
                    screen::draw(incident, zone, has_several_services)
                } else {
                    screen::draw_to_fit(incident, zone, console.layout())
                });
            }
            console.show(&screen)?;
        }

        let mut status = ExitStatus::Ok;
        for incident in incidents {
            for gap in incident.failures() {
                console.warn(&format!(
                    "{}: incomplete section ({}): {}",
                    incident.name(),
                    gap.part.name(),
                    gap.explanation
                ));
                status = ExitStatus::Partial;
            }
        }

        match &self.to {
            Some(path) => console.note(&format!("Wrote the report to {}.", path.display())),
            None if has_summary => {
                console.note("Add --to incident.html for the full report with charts.");
            }
            None => {}
        }

        Ok(Conclusion::from(status).with_alert(build_alert(incidents, unreachable)))
    }

    fn writes_markdown(&self) -> bool {
        let extension = self
            .to
            .as_deref()
            .and_then(Path::extension)
            .unwrap_or_default();
        extension.eq_ignore_ascii_case("md") || extension.eq_ignore_ascii_case("markdown")
    }

    fn create_output_file(&self) -> Result<Option<AtomicFile>> {
        self.to
            .as_deref()
            .map(|path| AtomicFile::create(path, self.force))
            .transpose()
    }
}

/// Builds the summary for `--notify`.
fn build_alert(incidents: &[Incident], unreachable: &[String]) -> Alert {
    let names: Vec<String> = incidents.iter().map(Incident::name).collect();
    let mut alert = Alert::new("report", names.join(", "));
    for why in unreachable {
        alert
            .problems
            .push(AlertProblem::new(CheckState::Unknown, why.clone(), None));
    }

    for (incident, name) in incidents.iter().zip(&names) {
        let prefix = if names.len() > 1 {
            format!("{name}: ")
        } else {
            String::new()
        };
        add_to_alert(&mut alert, incident, &prefix);
    }
    alert
}

/// Adds one service to the alert. Each of its texts starts with `prefix`.
fn add_to_alert(alert: &mut Alert, incident: &Incident, prefix: &str) {
    for problem in incident.problems.iter().flatten() {
        let state = CheckState::from_json_name(problem.state).unwrap_or(CheckState::Unknown);
        let text = format!("{prefix}{}", problem.text);
        let command = problem
            .suggestion
            .clone()
            .in_profile(incident.profile.as_deref());
        alert.problems.push(AlertProblem {
            cause_search: problem.failed_messages.map(|messages| CauseSearch {
                profile: incident.profile.clone(),
                service: incident.service.clone(),
                messages,
            }),
            ..AlertProblem::new(state, text, Some(command.line()))
        });
    }
    for gap in incident.failures() {
        let text = format!("{prefix}{}", gap.explanation);
        alert
            .problems
            .push(AlertProblem::new(CheckState::Unknown, text, None));
    }

    for hold in &incident.on_hold {
        alert
            .notes
            .push(format!("{prefix}On hold: {}", hold.summary()));
    }
    let figures =
        summary::figures(incident).map(|figure| format!("{}: {}", figure.label, figure.value));
    alert.notes.push(format!("{prefix}{}", figures.join(". ")));

    if let Some(tenants) = &incident.tenants {
        let tenant_counts = tenants
            .rows
            .iter()
            .filter_map(|row| Some((row.tenant.clone()?, row.not_recovered)));
        alert.tenants.extend(tenant_counts);
    }
}

/// Whether standard output gets the report's fields rather than a summary or Markdown.
fn prints_fields(layout: &Layout) -> bool {
    !layout.shows_prose()
}
