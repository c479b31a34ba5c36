//! From what a check saw to how it stands: ranges given or by default, and what was acknowledged.

use std::collections::BTreeMap;

use super::looks::{LOOKS, Look, Measure, Need, Seen};
use crate::domain::check::{Acknowledged, Measured, Range, State, Thresholds, Value};
use crate::domain::tools::instant::Instant;
use crate::domain::tools::time_input::parse_time;
use crate::error::{Error, ExitStatus, Result};
use crate::store::record::checks::Acknowledgement;

/// The ranges that were given, by label.
#[derive(Clone, Debug, Default)]
pub(super) struct Given(BTreeMap<&'static str, Thresholds>);

impl Given {
    /// Reads `-w` and `-c`: `LABEL=RANGE`, or a range alone where it can be about one check only.
    ///
    /// # Errors
    /// Usage when it is no range, or about no check that is looked at.
    pub fn parse(chosen: &[&'static Look], warning: &[String], critical: &[String]) -> Result<Self> {
        let mut given = Self::default();
        for (flag, texts) in [("-w", warning), ("-c", critical)] {
            for text in texts {
                let (measure, range) = read(chosen, text)
                    .map_err(|problem| Error::usage(format!("{flag} {text}: {problem}")))?;
                let thresholds = given.0.entry(measure.label).or_default();
                let place = if flag == "-w" { &mut thresholds.warning } else { &mut thresholds.critical };
                *place = Some(range);
            }
        }
        Ok(given)
    }

    /// What a measure is held against.
    fn of(&self, measure: &Measure) -> Thresholds {
        let given = self.0.get(measure.label).cloned().unwrap_or_default();
        Thresholds {
            warning: given.warning.or_else(|| measure.warning.parse().ok()),
            critical: given.critical.or_else(|| measure.critical.parse().ok()),
        }
    }
}

fn read(chosen: &[&'static Look], text: &str) -> Result<(&'static Measure, Range), String> {
    let mut measures = chosen.iter().flat_map(|look| look.measures);
    let (measure, range) = match text.split_once('=') {
        Some((label, range)) => match measures.find(|measure| measure.label == label) {
            Some(measure) => (measure, range),
            None => {
                let known: Vec<&str> =
                    chosen.iter().flat_map(|look| look.measures).map(|measure| measure.label).collect();
                return Err(format!(
                    "no check that is looked at measures '{label}'; there are {}",
                    known.join(", ")
                ));
            }
        },
        None => match chosen {
            [look] => (&look.measures[0], text),
            _ => return Err("with several checks write NAME=RANGE".to_owned()),
        },
    };
    Ok((measure, range.parse()?))
}

/// How a check of one service stands.
pub(in crate::commands) struct Finding {
    /// The service.
    pub service: String,
    /// The check.
    pub name: &'static str,
    /// How it stands, acknowledged or not.
    pub state: State,
    /// What it measured.
    pub measured: Vec<Measured>,
    /// In words.
    pub message: String,
    /// The command that shows it, without the program's name.
    pub command: String,
    /// What somebody has to see to where it is not OK.
    pub need: Option<Need>,
    /// With what it failed, if it did.
    pub failed: Option<ExitStatus>,
    /// Who silenced it, where that holds.
    pub acknowledged: Option<(Acknowledgement, Acknowledged)>,
}

impl Finding {
    /// What a look came to; one that failed is UNKNOWN.
    pub(super) fn new(service: &str, look: &'static Look, given: &Given, seen: Result<Seen>) -> Self {
        let failed = seen.as_ref().err().map(Error::status);
        let Seen { values, message, command, need } = seen.unwrap_or_else(|error| Seen {
            values: look.measures.iter().map(|_| Value::Unknown).collect(),
            message: error.with_causes(),
            command: "doctor".to_owned(),
            need: None,
        });
        let measured: Vec<Measured> = look
            .measures
            .iter()
            .zip(values)
            .map(|(measure, value)| Measured {
                label: measure.label.to_owned(),
                unit: measure.unit,
                value,
                thresholds: given.of(measure),
            })
            .collect();
        let state = measured.iter().map(Measured::state).max().unwrap_or_default();
        let state = if failed.is_some() { State::Unknown } else { state };
        let (service, name) = (service.to_owned(), look.name);
        Self { service, name, state, measured, message, command, need, failed, acknowledged: None }
    }

    /// How it counts among the others: what is acknowledged is as good as OK.
    pub fn counts_as(&self) -> State {
        if self.acknowledged.is_some() { State::Ok } else { self.state }
    }

    /// Takes note of the acknowledgement of this check that came last, if that holds.
    pub fn note(&mut self, latest: &[Acknowledgement], now: Instant) {
        let own = latest.iter().find(|one| one.parameters["check"] == self.name);
        let Some((one, known)) = own.and_then(|one| Some((one, recorded(one)?))) else { return };
        if self.state > State::Ok && known.holds(now, self.state, &self.measured) {
            self.acknowledged = Some((one.clone(), known));
        }
    }
}

/// What was recorded of an acknowledgement; nothing where it cannot be read, for then it silences nothing.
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

/// The checks of these names, each once and in the order of the table; all of them where none is named.
pub(super) fn chosen(names: &[String]) -> Vec<&'static Look> {
    LOOKS.iter().filter(|look| names.is_empty() || names.iter().any(|name| name == look.name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<&'static Look> {
        chosen(&names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>())
    }

    fn given(chosen: &[&'static Look], warning: &str) -> Result<Given> {
        Given::parse(chosen, &[warning.to_owned()], &[])
    }

    #[test]
    fn each_default_is_a_range_and_each_label_is_there_once() {
        let measures: Vec<&Measure> = LOOKS.iter().flat_map(|look| look.measures).collect();
        for measure in &measures {
            for range in [measure.warning, measure.critical].into_iter().filter(|range| !range.is_empty()) {
                assert!(range.parse::<Range>().is_ok(), "{}: {range}", measure.label);
            }
        }
        let labels: std::collections::BTreeSet<&str> = measures.iter().map(|measure| measure.label).collect();
        assert_eq!(labels.len(), measures.len());
        for look in LOOKS {
            assert_eq!(
                look.name, look.measures[0].label,
                "a range alone is about what has the name of the check"
            );
        }
    }

    #[test]
    fn a_range_alone_is_about_the_one_check() {
        let one = names(&["poison"]);
        let bounds = given(&one, "5").unwrap().of(&one[0].measures[0]);
        assert_eq!(bounds.warning.unwrap().to_string(), "5");
        assert_eq!(bounds.critical.unwrap().to_string(), one[0].measures[0].critical);
        assert!(given(&names(&[]), "5").is_err());
        assert!(given(&names(&["poison", "oldest"]), "oldest=5").is_ok());
        assert!(given(&one, "oldest=5").is_err());
        assert!(given(&one, "poison=x").is_err());
    }
}
