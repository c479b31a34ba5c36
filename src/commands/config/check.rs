//! `whizbang config check`: reports errors and likely mistakes in the settings.

use clap::Args;
use serde_json::json;

use crate::error::{ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::output::format::{Column, ReportKind, ReportShape, Summary};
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
        console.emit(&KIND, &findings, None, &summary)?;

        Ok(if problem_count > 0 {
            ExitStatus::Config
        } else {
            ExitStatus::Ok
        })
    }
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
    columns: &[
        Column::new("status", "ok, warning or problem (commands fail)")
            .with_cell(|finding| status_name(finding).into()),
        Column::new("finding", "description of the finding")
            .with_cell(|finding| finding.message.clone().into()),
        Column::new("remedies", "suggested fixes")
            .with_cell(|finding| finding.remedies.clone().into()),
    ],
    id: "status",
    shape: ReportShape::List,
    summary: &[
        ("warnings", "number of warnings"),
        ("problems", "number of problems that make commands fail"),
    ],
};
