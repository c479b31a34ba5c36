//! Runs a read-only command on every database of a fleet, and prints their reports as one.

use std::collections::{BTreeMap, BTreeSet};

use super::{Fleet, format_heading};
use crate::error::{ExitStatus, Result};
use crate::output::format::{RecordedReport, ReportOutline, Summary};
use crate::output::terminal::Transcript;
use crate::session::context::Context;

impl Fleet<'_> {
    /// Runs `command` on every database, and prints the merged report. `default_outline` is the
    /// kind of report to print if no database returns one.
    pub fn run_read_only(
        &mut self,
        default_outline: ReportOutline,
        command: impl AsyncFn(&mut Context<'_>) -> Result<ExitStatus> + Sync,
    ) -> Result<ExitStatus> {
        let answers = self.run_on_all(command);
        let status = combined_status(answers.iter().map(|answer| answer.value));

        let mut reports = Vec::new();
        let mut texts = Vec::new();
        let mut rows_by_database = BTreeMap::<_, BTreeSet<_>>::new();
        let responders = self
            .members
            .iter_mut()
            .filter(|member| member.failure.is_none());
        for (member, answer) in responders.zip(answers) {
            member.status = answer.value;

            // If one service knows the id, drop the "not found" output of the others.
            if member.status == ExitStatus::Conflict && status != ExitStatus::Conflict {
                member.transcript = Transcript::default();
            }
            if !member.transcript.text.is_empty() {
                texts.push(format_heading(&member.profile) + &member.transcript.text);
            }

            if let Some(mut report) = member.transcript.report.take() {
                member.summary = Some(report.summary.clone());
                // Older services of one database share their dead letters.
                report.drop_repeated_rows(rows_by_database.entry(answer.database).or_default());
                reports.push((answer.profile, report));
            }
        }

        let outline = reports
            .first()
            .map_or(default_outline, |(_, report)| report.outline.clone());
        let report = RecordedReport::merge(outline, reports);

        // Suggestions are about the first row, so only those of its database apply.
        let steps: Vec<_> = self
            .members
            .iter()
            .filter(|member| Some(member.profile.as_str()) == report.first_profile())
            .flat_map(|member| member.transcript.next_steps.clone())
            .collect();
        let page = report.page.clone().unwrap_or_default();

        if report.is_empty() && !texts.is_empty() {
            self.console.print_styled(&texts.join("\n"))?;
        } else {
            self.emit_recorded(report, Summary::new())?;
        }

        self.print_remarks();
        self.console.offer_next_page(&page);
        self.console.suggest(steps);

        Ok(status)
    }
}

/// Combines the exit statuses. A failure in any database counts, but "nothing found" counts only if
/// all databases report it.
fn combined_status(statuses: impl Iterator<Item = ExitStatus>) -> ExitStatus {
    // The lowest number wins.
    let priority = |status: &ExitStatus| match status {
        ExitStatus::Conflict => 4,
        ExitStatus::Empty => 3,
        ExitStatus::Ok => 2,
        ExitStatus::Found => 1,
        _ => 0,
    };

    statuses.min_by_key(priority).unwrap_or(ExitStatus::Ok)
}
