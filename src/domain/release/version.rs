//! The version that a service has recorded, and whether its rules are known or only assumed.

use std::fmt;

use super::{NEWEST_KNOWN, Release};

/// The numbers of a version of the library.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version([u32; 3]);

impl Version {
    pub(super) const fn new(major: u32, minor: u32, patch: u32) -> Self {
        Self([major, minor, patch])
    }

    /// Reads the first three numbers. An assembly's version has a fourth.
    fn parse(numbers: &str) -> Option<Self> {
        let mut numbers = numbers.split('.').map(|number| number.parse().ok());
        Some(Self([numbers.next()??, numbers.next()??, numbers.next()??]))
    }
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.0;
        write!(formatter, "{major}.{minor}.{patch}")
    }
}

/// What a service runs, according to its `wh_schema_versions` and the marker in its catalog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceVersion {
    kind: VersionKind,
    /// The row that the marker has chosen.
    release: Release,
}

/// The versions are as recorded, without the commit that may follow a `+`.
#[derive(Clone, Debug, PartialEq, Eq)]
enum VersionKind {
    Known(String),
    StandAlone,
    Newer(String),
    /// A known release runs, but a newer one has run too, and may have left its functions.
    AfterNewer {
        running: String,
        newer: String,
    },
    Alpha(String),
    /// The schema is that of another release, as after a rollback.
    Mismatched(String),
    /// No version is recorded, or the role can't read it.
    Unknown,
}

impl VersionKind {
    fn is_newer(&self) -> bool {
        matches!(self, Self::Newer(_) | Self::AfterNewer { .. })
    }
}

impl ServiceVersion {
    /// `recorded` has every version that has run, the latest first.
    pub fn new(recorded: &[impl AsRef<str>], release: Release) -> Self {
        let mut kinds = recorded
            .iter()
            .map(|version| classify(version.as_ref(), release));
        let latest = kinds.next().flatten().unwrap_or(VersionKind::Unknown);
        let earlier_newer = kinds.flatten().find(VersionKind::is_newer);

        let kind = match (latest, earlier_newer) {
            (VersionKind::Known(running), Some(VersionKind::Newer(newer))) => {
                VersionKind::AfterNewer { running, newer }
            }
            (latest, _) => latest,
        };
        Self { kind, release }
    }

    /// Whether a release that is newer than all known ones has run.
    pub fn is_newer(&self) -> bool {
        self.kind.is_newer()
    }

    /// Whether the rules are only those of the nearest known release.
    pub fn has_assumed_rules(&self) -> bool {
        !matches!(self.kind, VersionKind::Known(_) | VersionKind::StandAlone)
    }

    /// Names the version, and the rules if they are assumed, as a clause.
    pub fn describe(&self) -> String {
        let rules = match self.release.first_version {
            Some(version) => format!("the rules of {version}"),
            None => "the rules of December 2026".to_owned(),
        };

        match &self.kind {
            VersionKind::Known(version) => format!("the service runs Whizbang {version}"),
            VersionKind::StandAlone => format!("the schema is stand-alone, with {rules}"),
            VersionKind::Newer(version) => {
                format!("Whizbang {version} is newer than this tool, which assumes {rules}")
            }
            VersionKind::AfterNewer { running, newer } => format!(
                "the service runs Whizbang {running}, but has also run {newer}. That is newer than \
                 this tool, which assumes {rules}"
            ),
            VersionKind::Alpha(version) => {
                format!("Whizbang {version} is a prerelease, so this tool assumes {rules}")
            }
            VersionKind::Mismatched(version) => format!(
                "the service has recorded Whizbang {version}, but its schema has {rules}, which \
                 this tool assumes"
            ),
            VersionKind::Unknown => {
                format!("the service's version is unknown, so this tool assumes {rules}")
            }
        }
    }
}

fn classify(recorded: &str, release: Release) -> Option<VersionKind> {
    if recorded.starts_with("stand-alone") {
        return Some(VersionKind::StandAlone);
    }

    let name = recorded.split('+').next()?;
    let version = Version::parse(name.split('-').next()?)?;
    let name = name.to_owned();

    Some(if version > NEWEST_KNOWN {
        VersionKind::Newer(name)
    } else if name.contains('-') {
        VersionKind::Alpha(name)
    } else if Release::of_version(version) == Some(release) {
        VersionKind::Known(name)
    } else {
        VersionKind::Mismatched(name)
    })
}

#[cfg(test)]
mod tests {
    use super::VersionKind::*;
    use super::*;

    #[test]
    fn only_a_release_that_agrees_with_its_schema_has_known_rules() {
        let name = str::to_owned;
        let cases = [
            ("0.962.0", 958, Known(name("0.962.0"))),
            ("0.2623.1", 2616, Known(name("0.2623.1"))),
            ("0.4521.0+8c1f-2e7", 4457, Known(name("0.4521.0"))),
            ("0.8901.0.0", 8901, Known(name("0.8901.0.0"))),
            ("0.8901.1", 8901, Newer(name("0.8901.1"))),
            ("0.10000.0", 8901, Newer(name("0.10000.0"))),
            ("1.0.0-rc.1", 8901, Newer(name("1.0.0-rc.1"))),
            ("0.502.0-alpha.1+abc", 958, Alpha(name("0.502.0-alpha.1"))),
            ("0.8901.0-alpha.7", 8901, Alpha(name("0.8901.0-alpha.7"))),
            ("0.4521.0", 8901, Mismatched(name("0.4521.0"))),
            ("0.9.4", 958, Mismatched(name("0.9.4"))),
            ("stand-alone-e-plus-2", 1024, StandAlone),
            ("unknown", 8901, Unknown),
            ("0.8901", 8901, Unknown),
            ("", 8901, Unknown),
        ];

        for (recorded, schema, kind) in cases {
            let release = Release::of_version(Version::new(0, schema, 0)).unwrap();
            assert_eq!(ServiceVersion::new(&[recorded], release).kind, kind);
        }
    }

    #[test]
    fn an_older_instance_that_starts_last_does_not_hide_a_newer_release() {
        let release = Release::of_version(NEWEST_KNOWN).unwrap();
        let is_assumed =
            |recorded: &[&str]| ServiceVersion::new(recorded, release).has_assumed_rules();

        assert!(is_assumed(&["0.8901.0", "unknown", "1.0.0"]));
        assert!(!is_assumed(&["0.8901.0", "0.8000.0-alpha.1", "0.4521.0"]));
        assert!(is_assumed(&[]));
    }
}
