//! The `[retention]` section: how long records are kept.

use std::time::Duration;

use serde::{Deserialize, Deserializer};

/// Saved rows younger than a day may still be needed to undo a recent change.
pub const MIN_RETENTION: Duration = Duration::from_secs(24 * 60 * 60);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RetentionFile {
    /// How long `audit prune` keeps saved rows, such as `"180d"`. The minimum is a day.
    #[serde(default, deserialize_with = "deserialize_retention_period")]
    pub items: Option<Duration>,
}

fn deserialize_retention_period<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Duration>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let period = humantime::parse_duration(&text).map_err(|cause| {
        serde::de::Error::custom(format!(
            "invalid duration ({cause}); use a value such as 180d"
        ))
    })?;

    if period < MIN_RETENTION {
        return Err(serde::de::Error::custom(
            "must be at least a day, the minimum retention for saved rows",
        ));
    }
    Ok(Some(period))
}
