//! The findings that `doctor` reports, and their report columns.

use crate::error::{Error, ExitStatus, Result};
use crate::output::format::{Column, ReportKind, ReportShape, fields};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum DoctorStatus {
    Ok,
    /// Worth knowing.
    Note,
    /// Worth investigating.
    Warning,
    /// Something does not work, or messages are stuck.
    Problem,
}

impl DoctorStatus {
    fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug)]
pub struct DoctorFinding {
    pub status: DoctorStatus,
    pub(super) check: &'static str,
    pub(super) service: Option<String>,
    pub(super) text: String,
    /// Why the check could not run, if it couldn't.
    pub(super) error: Option<String>,
    /// Whether it is about grants that the role lacks.
    pub(super) lacks_grants: bool,
    pub(super) remedies: Vec<DoctorRemedy>,
}

#[derive(Clone, Debug)]
pub(super) enum DoctorRemedy {
    Advice(String),
    /// SQL or a command line, which is shown exactly as it is so that it can be copied.
    Code(String),
}

impl DoctorRemedy {
    fn to_text(&self) -> String {
        let (Self::Advice(text) | Self::Code(text)) = self;
        text.clone()
    }
}

impl DoctorFinding {
    pub fn new(status: DoctorStatus, check: &'static str, text: impl Into<String>) -> Self {
        Self {
            status,
            check,
            service: None,
            text: text.into(),
            error: None,
            lacks_grants: false,
            remedies: Vec::new(),
        }
    }

    pub fn ok(check: &'static str, text: impl Into<String>) -> Self {
        Self::new(DoctorStatus::Ok, check, text)
    }

    pub fn note(check: &'static str, text: impl Into<String>) -> Self {
        Self::new(DoctorStatus::Note, check, text)
    }

    pub fn warning(check: &'static str, text: impl Into<String>) -> Self {
        Self::new(DoctorStatus::Warning, check, text)
    }

    pub fn problem(check: &'static str, text: impl Into<String>) -> Self {
        Self::new(DoctorStatus::Problem, check, text)
    }

    #[must_use]
    pub fn with_remedy(mut self, text: impl Into<String>) -> Self {
        self.remedies.push(DoctorRemedy::Advice(text.into()));
        self
    }

    #[must_use]
    pub fn with_remedies(mut self, remedies: impl IntoIterator<Item = impl Into<String>>) -> Self {
        for remedy in remedies {
            self = self.with_remedy(remedy);
        }
        self
    }

    pub fn remove_remedy(&mut self, text: &str) {
        self.remedies.retain(|remedy| remedy.to_text() != text);
    }

    /// Adds SQL statements or command lines that fix the problem.
    #[must_use]
    pub fn with_code(mut self, lines: impl IntoIterator<Item = String>) -> Self {
        self.remedies
            .extend(lines.into_iter().map(DoctorRemedy::Code));
        self
    }

    #[must_use]
    pub fn in_service(mut self, service: &str) -> Self {
        self.service = Some(service.to_owned());
        self
    }
}

/// Converts a check's error into a finding, so that the other checks still run. The error is
/// returned only if the server is unavailable.
pub fn recover_from_error(
    check: &'static str,
    result: Result<Vec<DoctorFinding>>,
) -> Result<Vec<DoctorFinding>> {
    match result {
        Ok(findings) => Ok(findings),
        Err(error) if error.status() == ExitStatus::Unavailable => Err(error),
        Err(error) => Ok(vec![error_finding(check, &error)]),
    }
}

fn error_finding(check: &'static str, error: &Error) -> DoctorFinding {
    let message = error.message_with_causes();
    let text = format!("could not be checked: {message}");
    DoctorFinding {
        error: Some(message),
        lacks_grants: error.status() == ExitStatus::Forbidden,
        ..DoctorFinding::problem(check, text).with_remedies(error.hints())
    }
}

pub static KIND: ReportKind<DoctorFinding> = ReportKind {
    name: "finding",
    version: 1,
    doc: "One finding about the server, the session or a service",
    columns: &fields!(|finding| {
        /// ok, note, warning or problem
        status: finding.status.name(),
        /// stable name of the check
        check,
        Column::SERVICE: finding.service,
        /// description of the finding
        finding: finding.text,
        /// suggested fixes, as text or statements to run
        remedies: Vec::from_iter(finding.remedies.iter().map(DoctorRemedy::to_text)),
    }),
    id: "check",
    shape: ReportShape::List,
    summary: &[
        ("ok", "number of checks that passed"),
        ("note", "number of informational findings"),
        ("warning", "number of findings worth investigating"),
        ("problem", "number of findings that cause failures"),
    ],
};
