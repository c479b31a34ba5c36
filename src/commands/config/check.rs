//! `whizbang config check`: everything that is wrong or doubtful about the settings.

use clap::Args;
use serde_json::json;

use crate::error::{ExitStatus, Result};
use crate::flags::global::Globals;
use crate::output::format::{Column, Kind, Shape, Summary};
use crate::output::terminal::Console;
use crate::settings::{self, Env, Finding, Severity};

#[derive(Args, Clone, Debug)]
pub struct Check {}

impl Check {
    /// Prints the findings, and exits with 78 if any of them would make commands fail.
    pub fn run(&self, console: &mut Console, globals: &Globals, env: &Env) -> Result<ExitStatus> {
        let findings = settings::check(&globals.connection, env);
        let count = |severity| {
            findings
                .iter()
                .filter(|finding| finding.severity == severity)
                .count()
        };
        let warnings = count(Severity::Warning);
        let problems = count(Severity::Error);

        let mut summary = Summary::new();
        summary.insert("warnings".to_owned(), json!(warnings));
        summary.insert("problems".to_owned(), json!(problems));
        console.emit(&KIND, &findings, None, &summary)?;

        Ok(if problems > 0 {
            ExitStatus::Config
        } else {
            ExitStatus::Ok
        })
    }
}

fn status(finding: &Finding) -> &'static str {
    match finding.severity {
        Severity::Fine => "ok",
        Severity::Warning => "warning",
        Severity::Error => "problem",
    }
}

pub static KIND: Kind<Finding> = Kind {
    name: "config-finding",
    version: 1,
    doc: "One finding about the configuration",
    columns: &[
        Column::new("status", "ok, warning or problem (commands fail)")
            .shows(|finding| status(finding).into()),
        Column::new("finding", "description of the finding")
            .shows(|finding| finding.message.clone().into()),
        Column::new("remedies", "suggested fixes").shows(|finding| finding.remedies.clone().into()),
    ],
    id: "status",
    shape: Shape::Advice,
    summary: &[
        ("warnings", "number of warnings"),
        ("problems", "number of problems that make commands fail"),
    ],
};
