//! Finds valid settings that silently leave out a safeguard. `config check` and `doctor` warn about
//! them.

use super::file::Configuration;
use super::resolve::{Settings, active_invariants, active_sagas, is_production};
use crate::domain::invariant::Invariant;
use crate::domain::judgement::{ConfiguredRule, Judge, Verdict};
use crate::domain::saga::SagaDefinition;

pub struct ConfigRisk {
    pub message: String,
    /// What to change, as an imperative sentence.
    pub remedy: String,
}

/// Lists the risks of the active profile.
pub fn list_risks(settings: &Settings) -> Vec<ConfigRisk> {
    let environment = settings.environment.as_ref().map(|it| it.value.as_str());
    let profile = settings
        .profile
        .as_ref()
        .filter(|_| settings.production.is_none());
    let mut risks = Vec::from_iter(profile.and_then(|it| check_production(&it.value, environment)));

    let invariants = &settings.invariants.or_default().value;
    risks.extend(check_sagas(&settings.sagas.or_default().value, invariants));
    risks.extend(check_rules(settings.judge.or_default()));
    risks
}

/// Lists the risks of every profile. One that several share is repeated.
pub(super) fn list_risks_of_all(configuration: &Configuration) -> Vec<ConfigRisk> {
    let mut risks = Vec::new();
    for (name, profile) in &configuration.profiles {
        if profile.production.is_none() {
            risks.extend(check_production(name, profile.environment.as_deref()));
        }

        let sagas = active_sagas(configuration.sagas.clone(), Some(name));
        let invariants = active_invariants(configuration.invariants.clone(), Some(name));
        risks.extend(check_sagas(&sagas, &invariants));

        let judge = configuration.classification.clone().into_judge(Some(name));
        risks.extend(check_rules(&judge));
    }
    risks
}

fn check_sagas(sagas: &[SagaDefinition], invariants: &[Invariant]) -> Vec<ConfigRisk> {
    let mut risks = Vec::new();
    let sagas = sagas.iter();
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
        if saga.running.is_empty() && saga.names_states() {
            risks.push(ConfigRisk {
                message: format!(
                    "[saga.{}] has no `running` setting, so `reconcile --apply` takes a new or \
                     renamed state for running, and can refund a finished order",
                    saga.name
                ),
                remedy: "add `running`, with the states in which a job may repair a saga"
                    .to_owned(),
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

/// Warns about rules that refund for a whole error group. A signature masks quoted text, which is
/// where a provider gives its reason.
fn check_rules(judge: &Judge) -> Vec<ConfigRisk> {
    let is_too_wide = |rule: &&ConfiguredRule| {
        rule.verdict == Verdict::Compensate
            && !rule.signatures.is_empty()
            && rule.error_contains.is_empty()
            && rule.error_matches.is_empty()
    };
    let to_risk = |rule: &ConfiguredRule| ConfigRisk {
        message: format!(
            "the rule `{}` compensates by signature, which ignores quoted text, so a job can also \
             refund after a timeout that has the same form",
            rule.name
        ),
        remedy: "add `error_contains`, with the words that show that the rejection is final"
            .to_owned(),
    };
    judge
        .rules
        .iter()
        .filter(is_too_wide)
        .map(to_risk)
        .collect()
}

/// Warns about a profile that is named like production, but isn't treated as such.
fn check_production(profile: &str, environment: Option<&str>) -> Option<ConfigRisk> {
    let name = environment.unwrap_or(profile);
    if environment.is_some_and(is_production) || !suggests_production(name) {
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
