//! What a change has found out about its service's rules, so that its later transactions don't ask
//! again.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::domain::release::trial::{TrialResults, TrialRule, TrialVerdict};
use crate::domain::release::version::ServiceVersion;

/// Shared by all connections of a command.
#[derive(Clone, Debug, Default)]
pub(in crate::store) struct TrialMemory(Arc<Mutex<TrialFindings>>);

#[derive(Debug, Default)]
pub(in crate::store) struct TrialFindings {
    /// Whether the first probe has shown that no trial is needed, which saves a transaction.
    pub is_known_release: bool,
    /// `None` until a change has read it.
    pub version: Option<ServiceVersion>,
    pub results: TrialResults,
    /// Whether the rules are assumed, and this session may not try them. A requester's preview is
    /// such a case, and its runner doesn't repeat the warnings.
    pub is_unverified: bool,
    /// Whether changes are allowed although a rule is disproved.
    pub is_overridden: bool,
    /// Whether the operator has been told that the rules are only assumed.
    was_told: bool,
}

impl TrialMemory {
    pub fn lock(&self) -> MutexGuard<'_, TrialFindings> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn has_verdict(&self, rule: TrialRule) -> bool {
        self.lock().results.contains_key(&rule)
    }

    /// Whether a change must not promise what follows from this rule.
    pub fn doubts(&self, rule: TrialRule) -> bool {
        let findings = self.lock();
        let verdict = findings.results.get(&rule);
        findings.is_unverified || matches!(verdict, Some(TrialVerdict::Disproved(_)))
    }

    /// Returns the service's version once, if its rules are only assumed.
    pub fn take_assumption(&self) -> Option<ServiceVersion> {
        let mut findings = self.lock();
        let version = findings.version.clone()?;
        let was_told = std::mem::replace(&mut findings.was_told, true);
        (version.has_assumed_rules() && !was_told).then_some(version)
    }
}
