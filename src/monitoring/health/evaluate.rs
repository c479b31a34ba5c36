//! Turns a check's measurements into a state by applying its thresholds.

use std::collections::BTreeMap;

use super::cache::CheckOptions;
use super::checks::paused_types::{PAUSED_ATTEMPTS, max_harmless_attempts};
use super::checks::{CHECKS, CheckAdvice, CheckName, CheckReading, HealthCheck, MeasureDefinition};
use crate::domain::attempt_limit::AttemptLimits;
use crate::domain::cause::FailedMessages;
use crate::domain::check::{
    AcknowledgedCheck, CheckState, MeasuredValue, Measurement, ThresholdRange, Thresholds,
};
use crate::error::{Error, ExitStatus, Result};
use crate::store::operator::checks::Acknowledgement;

/// The measures that every short outage raises for a while.
const PASSING_MEASURES: [&str; 5] = [
    "oldest",
    "oldest-failing",
    "backlog",
    "blocked-streams",
    "paused-types",
];

/// The threshold ranges from the command line, by the label of their measure.
#[derive(Clone, Debug, Default)]
pub struct ThresholdOverrides(BTreeMap<&'static str, Thresholds>);

impl ThresholdOverrides {
    /// Parses `-w` and `-c`: `LABEL=RANGE`, or a bare range if only one check runs.
    pub fn parse(
        selected: &[&'static HealthCheck],
        warning: &[String],
        critical: &[String],
    ) -> Result<Self> {
        let mut overrides: BTreeMap<&str, Thresholds> = BTreeMap::new();
        let parse = |flag: &str, text: &str| {
            parse_override(selected, text)
                .map_err(|problem| Error::usage(format!("{flag} {text}: {problem}")))
        };

        for text in warning {
            let (measure, range) = parse("-w", text)?;
            overrides.entry(measure.label).or_default().warning = Some(range);
        }
        for text in critical {
            let (measure, range) = parse("-c", text)?;
            overrides.entry(measure.label).or_default().critical = Some(range);
        }
        Ok(Self(overrides))
    }

    /// The thresholds for a measure, falling back to its defaults.
    fn for_measure(&self, measure: &MeasureDefinition, limits: AttemptLimits) -> Thresholds {
        let given = |label| self.0.get(label).cloned().unwrap_or_default();
        let own = given(measure.label);
        let inherited = measure.inherits_from.map(given).unwrap_or_default();
        let warning = own.warning.or(inherited.warning);
        let critical = own.critical.or(inherited.critical);
        let default_critical = match measure.label {
            PAUSED_ATTEMPTS => limits
                .lowest()
                .map_or_else(String::new, |max| max_harmless_attempts(max).to_string()),
            _ => measure.critical.to_owned(),
        };
        Thresholds {
            warning: warning.or_else(|| measure.warning.parse().ok()),
            critical: critical.or_else(|| default_critical.parse().ok()),
        }
    }
}

fn parse_override(
    selected: &[&'static HealthCheck],
    text: &str,
) -> Result<(&'static MeasureDefinition, ThresholdRange), String> {
    let Some((label, range)) = text.split_once('=') else {
        return match selected {
            [check] => Ok((&check.measures[0], text.parse()?)),
            _ => Err("use NAME=RANGE when running several checks".to_owned()),
        };
    };

    let measures = selected.iter().flat_map(|check| check.measures);
    let Some(measure) = measures.clone().find(|measure| measure.label == label) else {
        let available: Vec<&str> = measures.map(|measure| measure.label).collect();
        return Err(format!(
            "none of the selected checks measures '{label}'; available: {}",
            available.join(", ")
        ));
    };
    Ok((measure, range.parse()?))
}

/// The result of one check on one service.
pub struct CheckResult {
    /// The profile that was checked, when checking a fleet.
    pub profile: Option<String>,
    pub service: String,
    pub name: CheckName,
    /// What was counted. See [`CheckName::subject`].
    pub subject: String,
    /// The failed messages that were counted, if the check is about those.
    pub failed_messages: Option<FailedMessages>,
    /// The state regardless of any acknowledgement.
    pub state: CheckState,
    pub measurements: Vec<Measurement>,
    pub message: String,
    /// A command that shows the details, without the program name.
    pub command: String,
    /// What needs attention if the state is not OK.
    pub advice: Option<CheckAdvice>,
    /// See [`CheckReading::covered_by`].
    pub covered_by: Option<CheckName>,
    /// The error's status if the check could not run.
    pub error_status: Option<ExitStatus>,
    /// The acknowledgement that currently silences this check.
    pub acknowledgement: Option<(Acknowledgement, AcknowledgedCheck)>,
    /// Whether only a part of a very large table was counted.
    pub is_partial: bool,
}

impl CheckResult {
    /// Applies the thresholds to a reading. A check that failed is UNKNOWN.
    pub fn new(
        service: &str,
        check: &'static HealthCheck,
        options: &CheckOptions,
        overrides: &ThresholdOverrides,
        reading: Result<CheckReading>,
    ) -> Self {
        let failed = reading.as_ref().err().map(Error::status);
        let reading = reading.unwrap_or_else(|error| CheckReading {
            values: check
                .measures
                .iter()
                .map(|_| MeasuredValue::Unknown)
                .collect(),
            is_omitted: false,
            message: error.message_with_causes(),
            command: "doctor".to_owned(),
            advice: None,
            covered_by: None,
        });

        let measured: Vec<Measurement> = check
            .measures
            .iter()
            .zip(reading.values)
            .map(|(measure, value)| Measurement {
                label: measure.label.to_owned(),
                unit: measure.unit,
                value,
                thresholds: overrides.for_measure(measure, options.attempt_limits),
            })
            .collect();
        let state = match failed {
            Some(_) => CheckState::Unknown,
            None => worst_state(&measured),
        };

        Self {
            profile: None,
            service: service.to_owned(),
            name: check.name,
            subject: check.name.subject(options),
            failed_messages: check.name.failed_messages(options),
            state,
            measurements: measured,
            message: reading.message,
            command: reading.command,
            advice: reading.advice,
            covered_by: reading.covered_by,
            error_status: failed,
            acknowledgement: None,
            is_partial: false,
        }
    }

    /// Creates the result for a profile of a fleet whose database did not answer.
    pub fn for_failed_profile(profile: &str, error: &Error, state: CheckState) -> Self {
        Self {
            profile: Some(profile.to_owned()),
            service: String::new(),
            name: CheckName::Connection,
            subject: String::new(),
            failed_messages: None,
            state,
            measurements: Vec::new(),
            message: error.message_with_causes(),
            command: "doctor".to_owned(),
            advice: None,
            covered_by: None,
            error_status: Some(error.status()),
            acknowledgement: None,
            is_partial: false,
        }
    }

    /// See [`CheckAdvice::names`].
    pub fn names(&self) -> &[String] {
        self.advice.as_ref().map_or(&[], |advice| &advice.names)
    }

    pub fn is_failed_profile(&self) -> bool {
        self.name == CheckName::Connection
    }

    /// Whether this is only a warning of a kind that often passes without an operator.
    pub fn may_pass(&self) -> bool {
        let mut exceeded = self
            .measurements
            .iter()
            .filter(|measurement| measurement.state() != CheckState::Ok);

        self.state == CheckState::Warning
            && !self.is_failed_profile()
            && exceeded.all(|measurement| PASSING_MEASURES.contains(&measurement.label.as_str()))
    }

    /// Judges the numbers again as lower bounds, because only a part of a table was counted.
    pub fn make_lower_bound(&mut self) {
        self.is_partial = true;
        if self.state == CheckState::Ok {
            self.advice = None;
        }

        for measurement in &mut self.measurements {
            measurement.value = measurement
                .value
                .number()
                .map_or(MeasuredValue::Unknown, MeasuredValue::AtLeast);
        }
        self.state = worst_state(&self.measurements);

        self.message = qualify_as_partial(&self.message);
        if let Some(advice) = &mut self.advice {
            advice.text = qualify_as_partial(&advice.text);
            advice.alert_text = advice.alert_text.as_deref().map(qualify_as_partial);
        }
        if self.state == CheckState::Unknown {
            self.mark_not_fully_counted();
        }
    }

    pub(super) fn mark_not_fully_counted(&mut self) {
        self.state = CheckState::Unknown;
        self.message = "not fully counted".to_owned();
        self.command = "check --thorough".to_owned();
    }

    /// Makes the result UNKNOWN for `reason`. The numbers stay, because they describe what is
    /// visible.
    pub fn mark_unknown(&mut self, reason: &str) {
        self.state = CheckState::Unknown;
        self.advice = None;
        self.acknowledgement = None;
        self.message = reason.to_owned();
        self.command = "doctor".to_owned();
    }

    /// The state that counts toward the overall result. An acknowledged check counts as OK.
    pub fn effective_state(&self) -> CheckState {
        if self.acknowledgement.is_some() {
            CheckState::Ok
        } else {
            self.state
        }
    }

    /// Whether it failed because another session holds a lock. A read has no other conflicts.
    pub fn has_waited_for_lock(&self) -> bool {
        self.error_status == Some(ExitStatus::Conflict)
    }
}

fn worst_state(measured: &[Measurement]) -> CheckState {
    measured
        .iter()
        .map(Measurement::state)
        .max()
        .unwrap_or_default()
}

/// Rewords a message to show that it covers only some of the rows.
fn qualify_as_partial(text: &str) -> String {
    match text.chars().next() {
        Some('0'..='9') => format!("at least {text}"),
        _ if text.starts_with("at least") => text.to_owned(),
        _ => format!("{text} (in the rows read)"),
    }
}

/// Selects the named checks in their standard order, or all checks if `names` is empty.
pub fn select_checks(names: &[String]) -> Vec<&'static HealthCheck> {
    CHECKS
        .iter()
        .filter(|check| names.is_empty() || names.iter().any(|name| name == check.name.into_str()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checks_named(names: &[&str]) -> Vec<&'static HealthCheck> {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        select_checks(&names)
    }

    fn parse_warning(
        selected: &[&'static HealthCheck],
        warning: &str,
    ) -> Result<ThresholdOverrides> {
        ThresholdOverrides::parse(selected, &[warning.to_owned()], &[])
    }

    #[test]
    fn default_ranges_parse_and_labels_are_unique() {
        let measures: Vec<&MeasureDefinition> =
            CHECKS.iter().flat_map(|check| check.measures).collect();
        for measure in &measures {
            for range in [measure.warning, measure.critical]
                .into_iter()
                .filter(|range| !range.is_empty())
            {
                assert!(
                    range.parse::<ThresholdRange>().is_ok(),
                    "{}: {range}",
                    measure.label
                );
            }
        }

        let labels: std::collections::BTreeSet<&str> =
            measures.iter().map(|measure| measure.label).collect();
        assert_eq!(labels.len(), measures.len());

        for check in CHECKS {
            assert_eq!(
                check.name.into_str(),
                check.measures[0].label,
                "a bare range applies to the measure that has the name of the check"
            );
        }
    }

    #[test]
    fn every_name_has_one_check() {
        let mut names = Vec::from_iter(CHECKS.iter().map(|check| check.name));
        names.push(CheckName::Connection);
        names.sort();

        assert_eq!(names, <CheckName as strum::VariantArray>::VARIANTS);
    }

    #[test]
    fn a_bare_range_applies_only_to_a_single_check() {
        let poison = checks_named(&["poison"]);
        let thresholds = parse_warning(&poison, "5")
            .unwrap()
            .for_measure(&poison[0].measures[0], AttemptLimits::default());
        assert_eq!(thresholds.warning.unwrap().to_string(), "5");
        assert_eq!(
            thresholds.critical.unwrap().to_string(),
            poison[0].measures[0].critical
        );
        assert!(parse_warning(&checks_named(&[]), "5").is_err());
        assert!(parse_warning(&checks_named(&["poison", "oldest"]), "oldest=5").is_ok());
        assert!(parse_warning(&poison, "oldest=5").is_err());
        assert!(parse_warning(&poison, "poison=x").is_err());
    }
}
