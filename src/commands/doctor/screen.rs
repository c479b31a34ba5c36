//! What `doctor` shows to people: whether anything is wrong, and how to fix it.

use super::finding::{DoctorFinding, DoctorRemedy, DoctorStatus};
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::output::format::{Entry, Layout, Mark, Screen, Text};

/// Draws the findings, which are sorted by severity. Those that passed are only counted.
pub(super) fn draw(findings: &[DoctorFinding], layout: &Layout) -> Screen {
    let count = |status| {
        let has_status = |finding: &&DoctorFinding| finding.status == status;
        findings.iter().filter(has_status).count()
    };

    let mut screen = Screen::with_headline(headline(
        count(DoctorStatus::Problem),
        count(DoctorStatus::Warning),
    ));
    for finding in findings {
        let mark = match finding.status {
            _ if finding.error.is_some() => Mark::Unknown,
            DoctorStatus::Problem => Mark::Critical,
            DoctorStatus::Warning => Mark::Warning,
            DoctorStatus::Note => Mark::Bullet,
            DoctorStatus::Ok => continue,
        };
        screen.gap().entries([to_entry(mark, finding, layout)]);
    }

    let passed = counted(count(DoctorStatus::Ok), "check passed", "checks passed");
    screen
        .gap()
        .line(Text::muted(format!("{passed} (--wide lists them).")));
    screen
}

fn headline(problem_count: usize, warning_count: usize) -> String {
    let problems = counted(problem_count, "problem", "problems");
    let warnings = counted(warning_count, "warning", "warnings");
    match (problem_count, warning_count) {
        (0, 0) => "No problems found.".to_owned(),
        (0, _) => format!("Found {warnings}, but no problems."),
        (_, 0) => format!("Found {problems}."),
        _ => format!("Found {problems} and {warnings}."),
    }
}

fn to_entry(mark: Mark, finding: &DoctorFinding, layout: &Layout) -> Entry {
    let sentence = Text::data(match &finding.error {
        Some(_) => format!("The {} check could not run.", finding.check),
        None => as_sentence(&finding.text),
    });
    let entry = match &finding.service {
        Some(service) if layout.has_several_services => {
            Entry::marked(mark, Text::data(service)).cell(sentence)
        }
        _ => Entry::marked(mark, sentence),
    };

    let error = finding.error.as_deref().map(as_sentence).map(Text::data);
    entry
        .details(error)
        .details(finding.remedies.iter().map(|remedy| match remedy {
            DoctorRemedy::Advice(advice) => Text::data(as_sentence(advice)),
            DoctorRemedy::Code(line) => Text::command_line(line),
        }))
}
