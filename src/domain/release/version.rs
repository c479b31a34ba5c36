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
    Alpha(String),
    /// The schema is that of another release, as after a rollback.
    Mismatched(String),
    /// No version is recorded, or the role can't read it.
    Unknown,
}

impl ServiceVersion {
    pub fn new(recorded: Option<&str>, release: Release) -> Self {
        let kind = recorded.and_then(|recorded| classify(recorded, release));
        Self {
            kind: kind.unwrap_or(VersionKind::Unknown),
            release,
        }
    }

    /// Whether the rules are only those of the nearest known release.
    pub fn has_assumed_rules(&self) -> bool {
        !matches!(self.kind, VersionKind::Known(_) | VersionKind::StandAlone)
    }

    /// Names the version, and the rules if they are assumed, as a clause.
    pub fn describe(&self) -> String {
        let rules = match self.release.first_version {
            Some(version) => format!("the rules of {version}"),
            None => "the rules of the alphas after 0.4521.0".to_owned(),
        };

        match &self.kind {
            VersionKind::Known(version) => format!("the service runs Whizbang {version}"),
            VersionKind::StandAlone => format!("the schema is stand-alone, with {rules}"),
            VersionKind::Newer(version) => {
                format!("Whizbang {version} is newer than this tool, which assumes {rules}")
            }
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
            assert_eq!(ServiceVersion::new(Some(recorded), release).kind, kind);
        }
    }
}
