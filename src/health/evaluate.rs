//! Turns a check's measurements into a state, applying thresholds and acknowledgements.

use std::collections::BTreeMap;

use super::checks::{Measure, Need, PROBES, Probe, Reading};
use crate::base::instant::Instant;
use crate::base::time_input::parse_time;
use crate::domain::check::{Acknowledged, Measured, Range, State, Thresholds, Value};
use crate::error::{Error, ExitStatus, Result};
use crate::store::operator::checks::Acknowledgement;

/// The ranges from the command line, by label.
#[derive(Clone, Debug, Default)]
pub struct ThresholdOverrides(BTreeMap<&'static str, Thresholds>);

impl ThresholdOverrides {
    /// Parses `-w` and `-c`: `LABEL=RANGE`, or a bare range if only one check runs.
    pub fn parse(
        chosen: &[&'static Probe],
        warning: &[String],
        critical: &[String],
    ) -> Result<Self> {
        let mut overrides = Self::default();
        for (flag, texts) in [("-w", warning), ("-c", critical)] {
            for text in texts {
                let (measure, range) = read(chosen, text)
                    .map_err(|problem| Error::usage(format!("{flag} {text}: {problem}")))?;
                let thresholds = overrides.0.entry(measure.label).or_default();
                let place = if flag == "-w" {
                    &mut thresholds.warning
                } else {
                    &mut thresholds.critical
                };
                *place = Some(range);
            }
        }
        Ok(overrides)
    }

    /// The thresholds for a measure, falling back to its defaults.
    fn of(&self, measure: &Measure) -> Thresholds {
        let overrides = self.0.get(measure.label).cloned().unwrap_or_default();
        Thresholds {
            warning: overrides.warning.or_else(|| measure.warning.parse().ok()),
            critical: overrides.critical.or_else(|| measure.critical.parse().ok()),
        }
    }
}

fn read(chosen: &[&'static Probe], text: &str) -> Result<(&'static Measure, Range), String> {
    let mut measures = chosen.iter().flat_map(|probe| probe.measures);
    let (measure, range) = match text.split_once('=') {
        Some((label, range)) => match measures.find(|measure| measure.label == label) {
            Some(measure) => (measure, range),
            None => {
                let known: Vec<&str> = chosen
                    .iter()
                    .flat_map(|probe| probe.measures)
                    .map(|measure| measure.label)
                    .collect();

                return Err(format!(
                    "none of the selected checks measures '{label}'; available: {}",
                    known.join(", ")
                ));
            }
        },
        None => match chosen {
            [probe] => (&probe.measures[0], text),
            _ => return Err("use NAME=RANGE when running several checks".to_owned()),
        },
    };

    Ok((measure, range.parse()?))
}

/// The result of one check on one service.
pub struct Finding {
    /// Present in a fleet.
    pub profile: Option<String>,
    pub service: String,
    pub name: &'static str,
    /// The state regardless of any acknowledgement.
    pub state: State,
    pub measured: Vec<Measured>,
    pub message: String,
    /// A command that shows the details, without the program name.
    pub command: String,
    /// What needs attention if the state is not OK.
    pub need: Option<Need>,
    /// The error's status if the check could not run.
    pub failed: Option<ExitStatus>,
    /// The acknowledgement that currently silences this check.
    pub acknowledged: Option<(Acknowledgement, Acknowledged)>,
    /// Whether only a part of a very large table was counted.
    pub partial: bool,
}

impl Finding {
    /// Applies the thresholds to a reading. A check that failed is UNKNOWN.
    pub fn new(
        service: &str,
        probe: &'static Probe,
        overrides: &ThresholdOverrides,
        reading: Result<Reading>,
    ) -> Self {
        let failed = reading.as_ref().err().map(Error::status);
        let Reading {
            values,
            message,
            command,
            need,
        } = reading.unwrap_or_else(|error| Reading {
            values: probe.measures.iter().map(|_| Value::Unknown).collect(),
            message: error.with_causes(),
            command: "doctor".to_owned(),
            need: None,
        });

        let measured: Vec<Measured> = probe
            .measures
            .iter()
            .zip(values)
            .map(|(measure, value)| Measured {
                label: measure.label.to_owned(),
                unit: measure.unit,
                value,
                thresholds: overrides.of(measure),
            })
            .collect();

        let state = measured
            .iter()
            .map(Measured::state)
            .max()
            .unwrap_or_default();
        let state = if failed.is_some() {
            State::Unknown
        } else {
            state
        };
        let service = service.to_owned();
        let name = probe.name;

        Self {
            profile: None,
            service,
            name,
            state,
            measured,
            message,
            command,
            need,
            failed,
            acknowledged: None,
            partial: false,
        }
    }

    /// The finding for a database of a fleet that did not answer.
    pub fn of_failure(profile: &str, error: &Error, state: State) -> Self {
        Self {
            profile: Some(profile.to_owned()),
            service: String::new(),
            name: "connection",
            state,
            measured: Vec::new(),
            message: error.with_causes(),
            command: "doctor".to_owned(),
            need: None,
            failed: Some(error.status()),
            acknowledged: None,
            partial: false,
        }
    }

    /// Judges the numbers again as lower bounds, because only a part of a table was counted.
    pub fn make_lower_bound(&mut self) {
        self.partial = true;
        if self.state == State::Ok {
            self.need = None;
        }

        for measured in &mut self.measured {
            measured.value = measured
                .value
                .number()
                .map_or(Value::Unknown, Value::AtLeast);
        }

        self.state = self
            .measured
            .iter()
            .map(Measured::state)
            .max()
            .unwrap_or_default();

        self.message = at_least(&self.message);
        if let Some(need) = &mut self.need {
            need.text = at_least(&need.text);
        }
        if self.state == State::Unknown {
            self.leave_undecided();
        }
    }

    fn leave_undecided(&mut self) {
        self.state = State::Unknown;
        self.message = "not fully counted".to_owned();
        self.command = "check --thorough".to_owned();
    }

    /// Makes the result UNKNOWN. The numbers stay, because they describe what is visible.
    pub fn withdraw(&mut self, why: &str) {
        self.state = State::Unknown;
        self.need = None;
        self.acknowledged = None;
        (self.message, self.command) = (why.to_owned(), "doctor".to_owned());
    }

    /// The state that counts toward the overall result. An acknowledged check counts as OK.
    pub fn counts_as(&self) -> State {
        if self.acknowledged.is_some() {
            State::Ok
        } else {
            self.state
        }
    }

    /// Applies this check's latest acknowledgement if it still holds.
    pub fn apply_acknowledgement(&mut self, latest: &[Acknowledgement], now: Instant) {
        let own = latest
            .iter()
            .find(|one| one.parameters["check"] == self.name);
        let Some((one, known)) = own.and_then(|one| Some((one, recorded(one)?))) else {
            return;
        };

        if self.partial && self.state > State::Ok && now < known.until {
            // Only the whole count shows whether it has become worse since.
            self.leave_undecided();
            self.need = None;
            self.message.insert_str(0, "acknowledged; ");
        } else if self.state > State::Ok && known.holds(now, self.state, &self.measured) {
            self.acknowledged = Some((one.clone(), known));
        }
    }
}

/// Marks a sentence as being about a part of the rows.
fn at_least(text: &str) -> String {
    match text.chars().next() {
        Some('0'..='9') => format!("at least {text}"),
        _ if text.starts_with("at least") => text.to_owned(),
        _ => format!("{text} (in the rows read)"),
    }
}

/// Decodes a recorded acknowledgement. An unreadable one yields `None` and silences nothing.
fn recorded(acknowledgement: &Acknowledgement) -> Option<Acknowledged> {
    let parameters = &acknowledgement.parameters;
    let time = |key: &str| parse_time(parameters[key].as_str()?, Instant::Infinity).ok();
    Some(Acknowledged {
        state: State::from_word(parameters["state"].as_str()?)?,
        numbers: serde_json::from_value(parameters["numbers"].clone()).ok()?,
        at: time("at")?,
        until: time("until")?,
    })
}

/// The named checks in their standard order without duplicates, or all checks if `names` is empty.
pub fn chosen(names: &[String]) -> Vec<&'static Probe> {
    PROBES
        .iter()
        .filter(|probe| names.is_empty() || names.iter().any(|name| name == probe.name))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<&'static Probe> {
        chosen(
            &names
                .iter()
                .map(|name| (*name).to_owned())
                .collect::<Vec<_>>(),
        )
    }

    fn overrides(chosen: &[&'static Probe], warning: &str) -> Result<ThresholdOverrides> {
        ThresholdOverrides::parse(chosen, &[warning.to_owned()], &[])
    }

    #[test]
    fn default_ranges_parse_and_labels_are_unique() {
        let measures: Vec<&Measure> = PROBES.iter().flat_map(|probe| probe.measures).collect();
        for measure in &measures {
            for range in [measure.warning, measure.critical]
                .into_iter()
                .filter(|range| !range.is_empty())
            {
                assert!(range.parse::<Range>().is_ok(), "{}: {range}", measure.label);
            }
        }

        let labels: std::collections::BTreeSet<&str> =
            measures.iter().map(|measure| measure.label).collect();
        assert_eq!(labels.len(), measures.len());

        for probe in PROBES {
            assert_eq!(
                probe.name, probe.measures[0].label,
                "a range alone is about what has the name of the check"
            );
        }
    }

    #[test]
    fn a_bare_range_applies_only_to_a_single_check() {
        let one = names(&["poison"]);
        let bounds = overrides(&one, "5").unwrap().of(&one[0].measures[0]);
        assert_eq!(bounds.warning.unwrap().to_string(), "5");
        assert_eq!(
            bounds.critical.unwrap().to_string(),
            one[0].measures[0].critical
        );
        assert!(overrides(&names(&[]), "5").is_err());
        assert!(overrides(&names(&["poison", "oldest"]), "oldest=5").is_ok());
        assert!(overrides(&one, "oldest=5").is_err());
        assert!(overrides(&one, "poison=x").is_err());
    }
}
