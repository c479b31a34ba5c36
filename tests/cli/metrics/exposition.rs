//! A strict parser for the Prometheus text format.

use std::collections::{BTreeMap, BTreeSet};

use crate::support::database::SCHEMA;

type Labels = BTreeMap<String, String>;

/// The samples of an exposition, by name and labels.
pub struct Metrics(BTreeMap<(String, Labels), f64>);

impl Metrics {
    pub fn value(&self, name: &str, labels: &[(&str, &str)]) -> Option<f64> {
        let mut wanted: Labels = labels
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect();
        wanted
            .entry("service".to_owned())
            .or_insert_with(|| SCHEMA.to_owned());
        wanted.insert("schema".to_owned(), wanted["service"].clone());

        self.0.get(&(name.to_owned(), wanted)).copied()
    }

    pub fn values(&self, name: &str, label: &str) -> BTreeSet<String> {
        self.0
            .keys()
            .filter(|(metric, _)| metric == name)
            .filter_map(|(_, labels)| labels.get(label).cloned())
            .collect()
    }
}

fn is_name(text: &str, allow_colon: bool) -> bool {
    let first = |c: char| c.is_ascii_alphabetic() || c == '_' || (allow_colon && c == ':');
    text.starts_with(first) && text.chars().all(|c| first(c) || c.is_ascii_digit())
}

/// Reads the format strictly: HELP and TYPE once and before the samples, the samples of a name
/// together, each sample once, escapes in label values as they are defined, a line feed at the end.
#[track_caller]
pub fn parse(text: &str) -> Metrics {
    assert!(text.ends_with('\n'), "{text}");

    let mut helped = BTreeSet::new();
    let mut typed = BTreeMap::new();
    let mut closed = BTreeSet::new();
    let mut current = String::new();
    let mut found = BTreeMap::new();
    for line in text.lines() {
        if let Some(comment) = line.strip_prefix("# ") {
            let (word, rest) = comment.split_once(' ').unwrap();
            let (name, rest) = rest.split_once(' ').unwrap();
            assert!(is_name(name, true), "{line}");

            if name != current {
                closed.insert(std::mem::replace(&mut current, name.to_owned()));
                assert!(!closed.contains(name), "{name} is in two places");
            }

            match word {
                "HELP" => {
                    assert!(helped.insert(name.to_owned()) && !rest.is_empty(), "{line}");
                    unescape(rest, false);
                }
                "TYPE" => {
                    assert!(["gauge", "counter"].contains(&rest), "{line}");
                    assert!(
                        typed.insert(name.to_owned(), rest.to_owned()).is_none(),
                        "{line}"
                    );
                    assert_eq!(name.ends_with("_total"), rest == "counter", "{line}");
                }
                _ => panic!("{line}"),
            }

            continue;
        }

        let (name, rest) = line
            .split_once('{')
            .unwrap_or_else(|| panic!("no labels: {line}"));
        assert!(
            is_name(name, true) && name.starts_with("whizbang_") && name == current,
            "{line}"
        );
        assert!(helped.contains(name) && typed.contains_key(name), "{line}");

        let (mut labels, rest) = parse_labels(rest, line);
        let value: f64 = rest
            .strip_prefix(' ')
            .unwrap()
            .parse()
            .unwrap_or_else(|_| panic!("{line}"));
        assert!(value >= 0.0, "{line}");
        assert!(
            labels
                .remove("database")
                .is_some_and(|database| !database.is_empty()),
            "{line}"
        );
        assert!(
            found.insert((name.to_owned(), labels), value).is_none(),
            "twice: {line}"
        );
    }

    Metrics(found)
}

/// Parses the labels that follow the opening brace. Also returns the text after the closing brace.
#[track_caller]
fn parse_labels<'a>(mut rest: &'a str, line: &str) -> (Labels, &'a str) {
    let mut labels = Labels::new();
    while !rest.starts_with('}') {
        let (key, value) = rest.split_once("=\"").unwrap_or_else(|| panic!("{line}"));
        assert!(is_name(key, false) && !key.starts_with("__"), "{line}");

        let mut end = 0;
        while !value[end..].starts_with('"') {
            end += if value[end..].starts_with('\\') {
                2
            } else {
                value[end..].chars().next().unwrap().len_utf8()
            };
        }

        let previous = labels.insert(key.to_owned(), unescape(&value[..end], true));
        assert!(previous.is_none(), "{line}");

        rest = &value[end + 1..];
        rest = rest.strip_prefix(',').unwrap_or(rest);
    }

    (labels, &rest[1..])
}

fn unescape(text: &str, quotes: bool) -> String {
    let mut plain = String::new();
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        plain.push(match c {
            '\\' => match characters.next() {
                Some('\\') => '\\',
                Some('n') => '\n',
                Some('"') if quotes => '"',
                other => panic!("\\{other:?} is no escape"),
            },
            '"' if quotes => panic!("a quote within quotes"),
            c => c,
        });
    }

    plain
}
