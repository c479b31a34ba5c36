//! `whizbang config check`: reports errors and likely mistakes in the settings.

use std::cmp::Reverse;

use clap::Args;
use serde_json::json;

use crate::base::sentences::{as_sentence, capitalize};
use crate::base::text::counted;
use crate::error::{ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::output::format::{Entry, Mark, ReportKind, ReportShape, Screen, Summary, Text, fields};
use crate::output::terminal::Console;
use crate::settings::{self, ConfigFinding, ConfigSeverity, Env};

#[derive(Args, Clone, Debug)]
pub struct ConfigCheckArgs {}

impl ConfigCheckArgs {
    /// Prints the findings, and exits with 78 if any of them would make commands fail.
    pub fn run(
        &self,
        console: &mut Console,
        globals: &GlobalArgs,
        env: &Env,
    ) -> Result<ExitStatus> {
        let findings = settings::check(&globals.connection, env);
        let count = |severity| {
            findings
                .iter()
                .filter(|finding| finding.severity == severity)
                .count()
        };
        let warning_count = count(ConfigSeverity::Warning);
        let problem_count = count(ConfigSeverity::Error);

        let mut summary = Summary::new();
        summary.insert("warnings".to_owned(), json!(warning_count));
        summary.insert("problems".to_owned(), json!(problem_count));
        if console.layout().shows_screen() {
            let headline = headline(problem_count, warning_count);
            console.show(&draw(headline, findings))?;
        } else {
            console.emit(&KIND, &findings, None, &summary)?;
        }

        Ok(if problem_count > 0 {
            ExitStatus::Config
        } else {
            ExitStatus::Ok
        })
    }
}

fn headline(problem_count: usize, warning_count: usize) -> String {
    match (problem_count, warning_count) {
        (0, 0) => "The configuration is valid.".to_owned(),
        (0, _) => {
            let warnings = counted(warning_count, "warning", "warnings");
            format!("The configuration is valid, but has {warnings}.")
        }
        _ => {
            let problems = counted(problem_count, "problem that makes", "problems that make");
            format!("The configuration has {problems} commands fail.")
        }
    }
}

/// Draws the findings, the most severe first.
fn draw(headline: String, mut findings: Vec<ConfigFinding>) -> Screen {
    findings.sort_by_key(|finding| Reverse(finding.severity));
    let entries = findings.iter().map(|finding| {
        let mark = match finding.severity {
            ConfigSeverity::Error => Mark::Critical,
            ConfigSeverity::Warning => Mark::Warning,
            ConfigSeverity::Info => Mark::Bullet,
        };
        // A message may end in a path, which a full stop would make harder to copy.
        Entry::marked(mark, Text::data(capitalize(&finding.message)))
            .details(finding.remedies.iter().map(|remedy| as_sentence(remedy)))
    });

    let mut screen = Screen::with_headline(headline);
    screen.gap().entries(entries);
    screen
}

fn status_name(finding: &ConfigFinding) -> &'static str {
    match finding.severity {
        ConfigSeverity::Info => "ok",
        ConfigSeverity::Warning => "warning",
        ConfigSeverity::Error => "problem",
    }
}

pub static KIND: ReportKind<ConfigFinding> = ReportKind {
    name: "config-finding",
    version: 1,
    doc: "One finding about the configuration",
    columns: &fields!(|finding| {
        /// ok, warning or problem (commands fail)
        status: status_name(finding),
        /// description of the finding
        finding: finding.message,
        /// suggested fixes
        remedies,
    }),
    id: "status",
    shape: ReportShape::List,
    summary: &[
        ("warnings", "number of warnings"),
        ("problems", "number of problems that make commands fail"),
    ],
};
