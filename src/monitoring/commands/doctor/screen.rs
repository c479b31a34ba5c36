//! What `doctor` shows to people: whether anything is wrong, and how to fix it.

use std::collections::BTreeSet;

use super::finding::{DoctorFinding, DoctorRemedy, DoctorStatus};
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::output::format::{Entry, Layout, Mark, Screen, Text};

/// How many different errors a problem with missing grants quotes.
const MAX_ERRORS: usize = 3;

/// Draws the findings, which are sorted by severity. Those that passed are only counted.
pub(super) fn draw(findings: &[DoctorFinding], layout: &Layout) -> Screen {
    let findings = &merge_missing_grants(findings);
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

/// Replaces the checks that could not run for lack of grants with the one problem behind them.
fn merge_missing_grants(findings: &[DoctorFinding]) -> Vec<DoctorFinding> {
    let (about_grants, mut others): (Vec<_>, Vec<_>) = findings
        .iter()
        .cloned()
        .partition(|finding| finding.lacks_grants);
    let (denied, analyses): (Vec<_>, Vec<_>) = about_grants
        .into_iter()
        .partition(|finding| finding.error.is_some());
    let Some(first_denied) = denied.first() else {
        return findings.to_vec();
    };

    let checks = counted(denied.len(), "check", "checks");
    let text = format!("this role lacks grants, so {checks} could not run");
    let mut merged = DoctorFinding::problem(first_denied.check, text);

    // The statements that the role lacks say more than the errors.
    if analyses.is_empty() {
        let errors: BTreeSet<_> = denied
            .iter()
            .filter_map(|finding| finding.error.as_ref())
            .collect();
        merged = merged.with_remedies(errors.into_iter().take(MAX_ERRORS));
        merged.remedies.extend_from_slice(&first_denied.remedies);
    } else {
        merged
            .remedies
            .extend(analyses.into_iter().flat_map(|finding| finding.remedies));
    }

    others.insert(0, merged);
    others
}

fn headline(problem_count: usize, warning_count: usize) -> String {
    let problems = counted(problem_count, "problem", "problems");
    let warnings = counted(warning_count, "warning", "warnings");
    match (problem_count, warning_count) {
        (0, 0) => "No problems found.".to_owned(),
        (0, _) => format!("Found {warnings}."),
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
