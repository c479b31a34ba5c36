//! Finds valid settings that silently leave out a safeguard. `config check` and `doctor` warn about
//! them.

use super::resolve::{Settings, is_production};

pub struct ConfigRisk {
    pub message: String,
    /// What to change, as an imperative sentence.
    pub remedy: String,
}

pub fn list_risks(settings: &Settings) -> Vec<ConfigRisk> {
    let mut risks = Vec::from_iter(check_production(settings));

    let invariants = &settings.invariants.or_default().value;
    let sagas = settings.sagas.or_default().value.iter();
    for saga in sagas.filter(|saga| saga.may_be_compensated_by_job(invariants)) {
        if saga.messages.is_none() {
            risks.push(ConfigRisk {
                message: format!(
                    "[saga.{}] has no `messages` setting, so `reconcile --apply` can't tell whether \
                     a saga is quiet, and compensates none",
                    saga.name
                ),
                remedy: "add `messages`, which says how to find the messages of a saga".to_owned(),
            });
        }
        if saga.quiet_period.is_none() {
            risks.push(ConfigRisk {
                message: format!(
                    "[saga.{}] has no quiet period, so `reconcile --apply` can refund an order whose \
                     message has just been published",
                    saga.name
                ),
                remedy: "add `quiet_period = \"1h\"`, or longer if your receivers can lag more"
                    .to_owned(),
            });
        }
    }
    risks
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
