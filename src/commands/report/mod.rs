//! `whizbang report`: what happened, who was affected, what was done and what is left, for the
//! morning after.
//!
//! `gather` reads an [`Incident`] for each service. The page, the JSON and the terminal summary are
//! all made from it.

mod chart;
mod gather;
mod html;
mod incident;
mod kind;
mod markdown;
mod money;
mod page;
mod summary;
mod time_format;

pub use incident::Incident;
pub use kind::KIND;

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;

use crate::base::time_input::parse_duration;
use crate::domain::alert::{Alert, Problem};
use crate::domain::check::State;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::Redactor;
use crate::error::{ExitStatus, Result};
use crate::output::format::{Format, Layout, Recorded, Summary};
use crate::output::terminal::{Console, Destination};
use crate::session::context::Context;
use crate::session::fleet::Fleet;
use money::BodyPath;
use time_format::Clock;

#[derive(Args, Clone, Debug)]
pub struct Report {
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
    /// Total the amounts at this path in the dead letters, such as `payload.total.amount`
    #[arg(long, value_name = "PATH", value_parser = BodyPath::parse)]
    amount: Option<BodyPath>,
    /// Path to the currency, such as `payload.total.currency`
    #[arg(long, value_name = "PATH", value_parser = BodyPath::parse, requires = "amount")]
    currency: Option<BodyPath>,
    /// Timeout for each scan; the report notes what was omitted [default: 2s]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    within: Option<Duration>,
    /// Post a summary to the webhook configured as `[notify.NAME]`
    #[arg(long, value_name = "NAME")]
    pub notify: Option<String>,
}

impl Report {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        // Mistakes in the flags are found before the database does any work.
        context.console.layout().shown(&KIND)?;
        self.destination()?;
        let incidents = self.gather(context).await?;
        if is_rows(context.console.layout()) {
            context.emit(&KIND, &incidents, &Summary::new())?;
        }

        self.print(context.console, &incidents, &[])
    }

    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<Conclusion> {
        self.destination()?;
        let answers = fleet.ask(async |context| self.gather(context).await);
        let incidents: Vec<Incident> = answers
            .into_iter()
            .flat_map(|answer| answer.value)
            .collect();

        if is_rows(fleet.console.layout()) {
            let report =
                Recorded::by_profile(&KIND, &incidents, |incident| incident.profile.as_deref());
            fleet.emit_recorded(report, Summary::new())?;
        }

        let missing = fleet
            .failures()
            .map(|(profile, error)| format!("{profile} did not respond: {}", error.with_causes()));
        let missing: Vec<String> = missing
            .map(|text| Redactor::default().redact_text(&text))
            .collect();
        if incidents.is_empty() {
            return Ok(Conclusion::from(ExitStatus::Ok).with_alert(alert(&[], &missing)));
        }

        self.print(fleet.console, &incidents, &missing)
    }

    /// Writes the page if `--to` asks for it, and prints the summary for people. `missing` names
    /// databases that failed.
    fn print(
        &self,
        console: &mut Console,
        incidents: &[Incident],
        missing: &[String],
    ) -> Result<Conclusion> {
        let layout = console.layout();
        let clock = if layout.absolute && !layout.local {
            Clock::Utc
        } else {
            Clock::Local
        };
        let short = is_summary(layout);
        let prints_markdown = layout.format == Format::Markdown;
        let width = layout.width.unwrap_or(usize::MAX);

        if let Some(mut file) = self.destination()? {
            let extension = self
                .to
                .as_deref()
                .and_then(Path::extension)
                .unwrap_or_default();
            let is_markdown = ["md", "markdown"]
                .iter()
                .any(|name| extension.eq_ignore_ascii_case(name));
            let render = if is_markdown {
                markdown::document
            } else {
                page::page
            };
            file.write(&render(incidents, missing, clock))?;
            file.finish()?;
        }

        if prints_markdown {
            console.print(&markdown::document(incidents, missing, clock))?;
        }

        if short {
            let several = incidents.len() + missing.len() > 1;
            let texts: Vec<String> = incidents
                .iter()
                .map(|one| summary::text(one, clock, width, several))
                .collect();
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

        Ok(Conclusion::from(status).with_alert(alert(incidents, missing)))
    }

    fn destination(&self) -> Result<Option<Destination>> {
        self.to
            .as_deref()
            .map(|path| Destination::create(path, self.force))
            .transpose()
    }
}

/// The summary for `--notify`.
fn alert(incidents: &[Incident], missing: &[String]) -> Alert {
    let names: Vec<String> = incidents.iter().map(Incident::name).collect();
    let mut alert = Alert::new("report", names.join(", "));
    let problem = |state, text: String, command| Problem {
        key: None,
        state,
        count: 0,
        text,
        command,
    };

    alert.problems.extend(
        missing
            .iter()
            .map(|why| problem(State::Unknown, why.clone(), None)),
    );

    for (incident, name) in incidents.iter().zip(&names) {
        let about = |text: &str| {
            if names.len() > 1 {
                format!("{name}: {text}")
            } else {
                text.to_owned()
            }
        };

        for task in incident.needs.iter().flatten() {
            let state = State::from_word(task.state).unwrap_or(State::Unknown);
            alert.problems.push(problem(
                state,
                about(&task.text),
                Some(task.command.clone()),
            ));
        }

        alert.problems.extend(
            incident
                .failures()
                .map(|gap| problem(State::Unknown, about(&gap.why), None)),
        );

        alert.notes.extend(
            incident
                .on_hold
                .iter()
                .map(|hold| about(&format!("On hold: {}", hold.sentence()))),
        );

        let figures =
            summary::figures(incident).map(|figure| format!("{}: {}", figure.label, figure.value));
        alert.notes.push(about(&figures.join(". ")));

        let tenants = incident.tenants.iter().flat_map(|tenants| &tenants.rows);
        alert
            .tenants
            .extend(tenants.filter_map(|row| Some((row.tenant.clone()?, row.not_recovered))));
    }

    alert
}

/// Whether standard output gets the report's fields rather than a text for people.
fn is_rows(layout: &Layout) -> bool {
    !is_summary(layout) && layout.format != Format::Markdown
}

/// Whether standard output gets a few lines for people rather than all fields.
fn is_summary(layout: &Layout) -> bool {
    layout.is_for_people() && !layout.wide && layout.columns.is_none()
}
