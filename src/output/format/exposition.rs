//! Renders metrics in the Prometheus text exposition format.

use std::fmt::Write;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricType {
    Gauge,
    /// Only increases, except for resets to 0. The name ends in `_total`.
    Counter,
}

/// A metric. Its samples share the name and differ in their labels.
#[derive(Debug)]
pub struct MetricFamily {
    /// The name, with the unit at its end.
    pub name: &'static str,
    pub help: &'static str,
    pub metric_type: MetricType,
}

impl MetricFamily {
    pub const fn gauge(name: &'static str, help: &'static str) -> Self {
        Self {
            name,
            help,
            metric_type: MetricType::Gauge,
        }
    }

    pub const fn counter(name: &'static str, help: &'static str) -> Self {
        Self {
            name,
            help,
            metric_type: MetricType::Counter,
        }
    }
}

/// Pairs of label name and value. The names are trusted, but the values must be escaped.
pub type Labels<'l> = &'l [(&'static str, &'l str)];

/// The samples of a fixed list of families. They are printed in the order of that list.
#[derive(Debug)]
pub struct Exposition {
    families: &'static [MetricFamily],
    /// The rendered sample lines of each family, in the order of `families`.
    samples: Vec<String>,
    /// The rendered labels that every sample gets.
    common_labels: Vec<String>,
    /// Comment lines that are printed above the samples.
    pub comments: Vec<String>,
}

impl Exposition {
    pub fn new(families: &'static [MetricFamily]) -> Self {
        Self {
            families,
            samples: vec![String::new(); families.len()],
            common_labels: Vec::new(),
            comments: Vec::new(),
        }
    }

    /// Adds the samples of another exposition of the same families.
    pub fn append(&mut self, other: &Self) {
        for (samples, other_samples) in self.samples.iter_mut().zip(&other.samples) {
            samples.push_str(other_samples);
        }
        self.comments.extend_from_slice(&other.comments);
    }

    /// Adds labels to every sample.
    #[must_use]
    pub fn with_labels(self, labels: Labels<'_>) -> Self {
        Self {
            common_labels: format_labels(labels).collect(),
            ..self
        }
    }

    /// Adds a sample. Do not call this for a value that is unknown, so that the sample is missing
    /// instead of wrong.
    pub fn add(&mut self, family: &'static str, labels: Labels<'_>, value: f64) {
        let index = self
            .families
            .iter()
            .position(|candidate| candidate.name == family);
        debug_assert!(index.is_some(), "no family is called {family}");
        let Some(samples) = index.and_then(|index| self.samples.get_mut(index)) else {
            return;
        };

        let labels: Vec<String> = self
            .common_labels
            .iter()
            .cloned()
            .chain(format_labels(labels))
            .collect();
        let _ = writeln!(samples, "{family}{{{}}} {value}", labels.join(","));
    }

    #[allow(
        clippy::cast_precision_loss,
        reason = "counts of rows are far below 2^53"
    )]
    pub fn add_count(&mut self, family: &'static str, labels: Labels<'_>, count: i64) {
        self.add(family, labels, count as f64);
    }

    /// Renders the metrics, omitting families without samples.
    pub fn render(&self) -> String {
        let mut text: String = self
            .comments
            .iter()
            .map(|line| format!("# {}\n", escape_text(line)))
            .collect();

        for (family, samples) in self.families.iter().zip(&self.samples) {
            if samples.is_empty() {
                continue;
            }

            let name = family.name;
            let help = escape_text(family.help);
            let metric_type = match family.metric_type {
                MetricType::Gauge => "gauge",
                MetricType::Counter => "counter",
            };
            let _ = write!(
                text,
                "# HELP {name} {help}\n# TYPE {name} {metric_type}\n{samples}"
            );
        }
        text
    }
}

fn format_labels(labels: Labels<'_>) -> impl Iterator<Item = String> {
    labels
        .iter()
        .map(|(name, value)| format!("{name}=\"{}\"", escape_label_value(value)))
}

fn escape_text(text: &str) -> String {
    text.replace('\\', r"\\").replace('\n', r"\n")
}

fn escape_label_value(value: &str) -> String {
    escape_text(value).replace('"', "\\\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAMILIES: &[MetricFamily] = &[
        MetricFamily::gauge("a", "all\\ of\nit"),
        MetricFamily::gauge("b", "none"),
        MetricFamily::counter("c_total", "c"),
    ];

    #[test]
    fn samples_are_grouped_by_family_and_labels_are_escaped() {
        let mut exposition = Exposition::new(FAMILIES);
        exposition.add_count("c_total", &[], 3);
        exposition.add("a", &[("type", "x\"\\\n"), ("table", "outbox")], 0.5);
        exposition.add_count("a", &[("type", "é")], 12_000_000);
        assert_eq!(
            exposition.render(),
            "# HELP a all\\\\ of\\nit\n\
             # TYPE a gauge\n\
             a{type=\"x\\\"\\\\\\n\",table=\"outbox\"} 0.5\n\
             a{type=\"é\"} 12000000\n\
             # HELP c_total c\n\
             # TYPE c_total counter\n\
             c_total{} 3\n"
        );
    }
}
