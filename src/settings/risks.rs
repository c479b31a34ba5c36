//! Finds valid settings that silently leave out a safeguard. `config check` and `doctor` warn about
//! them.

use super::resolve::{Settings, is_production};

pub struct ConfigRisk {
    pub message: String,
    /// What to change, as an imperative sentence.
    pub remedy: String,
}

pub fn list_risks(settings: &Settings) -> Vec<ConfigRisk> {
    Vec::from_iter(check_production(settings))
}

/// Warns about a profile that is named like production, but isn't treated as such.
fn check_production(settings: &Settings) -> Option<ConfigRisk> {
    let profile = &settings.profile.as_ref()?.value;
    let environment = settings.environment.as_ref();
    let name = environment.map_or(profile, |environment| &environment.value);
    if settings.production.is_some() || settings.is_production() || !suggests_production(name) {
        return None;
    }

    Some(ConfigRisk {
        message: format!(
            "`{name}` looks like production, but profile {profile} has none of its safeguards"
        ),
        remedy: "add `production = true` or `production = false` to the profile. With `true`, the \
                 approval rules for `production` replace those for its own environment"
            .to_owned(),
    })
}

fn suggests_production(name: &str) -> bool {
    let name = name.to_lowercase();
    let words = Vec::from_iter(name.split(|c: char| !c.is_alphabetic()));
    let is_denied = words.iter().any(|word| ["non", "pre"].contains(word));
    words.into_iter().any(is_production) && !is_denied
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_suggests_production_if_one_of_its_words_does() {
        for name in ["prod-eu", "EU_Production", "orders.live", "prd2"] {
            assert!(suggests_production(name), "{name}");
        }
        for name in ["staging", "products", "delivery", "pre-prod", "nonprod"] {
            assert!(!suggests_production(name), "{name}");
        }
    }
}
