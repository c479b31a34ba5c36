//! Finds the missing keys without which a job leaves sagas to a person. `config check` and `doctor`
//! name them.

use super::file::Configuration;
use super::resolve::{Settings, active_invariants, active_sagas};
use crate::domain::invariant::Invariant;
use crate::domain::judgement::{ConfiguredRule, Judge, RuleBasis, Verdict};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::call::{Reversibility, SagaCallee, SagaProbe};
use crate::domain::saga::repair::CAPTURED;

pub struct ConfigRisk {
    pub message: String,
    /// What to change, as an imperative sentence.
    pub remedy: String,
}

/// Lists the risks of the active profile.
pub fn list_risks(settings: &Settings) -> Vec<ConfigRisk> {
    let invariants = &settings.invariants.or_default().value;
    let mut risks = check_sagas(&settings.sagas.or_default().value, invariants);
    risks.extend(check_rules(settings.judge.or_default()));
    risks
}

/// Lists the risks of every profile. One that several share is repeated.
pub(super) fn list_risks_of_all(configuration: &Configuration) -> Vec<ConfigRisk> {
    let mut risks = Vec::new();
    for name in configuration.profiles.keys() {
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
        let name = &saga.name;
        if saga.messages.is_none() {
            risks.push(ConfigRisk {
                message: format!(
                    "[saga.{name}] has no `messages` setting, so `reconcile --apply` can't tell \
                     whether a saga is quiet, and compensates none"
                ),
                remedy: "add `messages`, which says how to find the messages of a saga".to_owned(),
            });
        }
        if saga.lacks_running_states() {
            risks.push(ConfigRisk {
                message: format!(
                    "[saga.{name}] has no `running` setting, so `reconcile --apply` repairs nothing"
                ),
                remedy: "add `running`, with the states in which a job may repair a saga"
                    .to_owned(),
            });
        }

        for probe in saga.probes.iter().filter(|it| may_need_irreversible(it)) {
            risks.push(ConfigRisk {
                message: format!(
                    "[saga.{name}.probes.{}] has no `irreversible` setting, so `reconcile --apply` \
                     compensates no saga in which this step took effect without a `captured` sum",
                    probe.name
                ),
                remedy: "add `irreversible = false` if the compensation undoes the step, and \
                         otherwise `irreversible = true`"
                    .to_owned(),
            });
        }
    }
    risks
}

fn may_need_irreversible(probe: &SagaProbe) -> bool {
    let reports_sum = matches!(&probe.call.callee, SagaCallee::Sql(sql) if sql.contains(CAPTURED));
    probe.reversibility == Reversibility::Unstated && !reports_sum
}

fn check_rules(judge: &Judge) -> Vec<ConfigRisk> {
    let confirms_nothing = |rule: &&ConfiguredRule| {
        rule.verdict == Verdict::Compensate && rule.basis() == RuleBasis::Signature
    };
    let to_risk = |rule: &ConfiguredRule| ConfigRisk {
        message: format!(
            "the rule `{}` has no `error_contains`, so no job refunds because of it. A signature \
             ignores quoted text, and can also match a timeout",
            rule.name
        ),
        remedy: "add `error_contains`, with the words that show that the rejection is final"
            .to_owned(),
    };
    let rules = judge.rules.iter();
    rules.filter(confirms_nothing).map(to_risk).collect()
}
