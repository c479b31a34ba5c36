//! What a change has found out about its service's rules, so that its later transactions don't ask
//! again.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::domain::release::hold::HoldRule;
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

    /// Whether a change may promise that a stream is held, if `rule` is that of the service's release.
    ///
    /// An assumed rule that a fetch can show has to be confirmed. A requester can't try it, and
    /// never sees the warnings of its runner.
    pub fn is_hold_certain(&self, rule: HoldRule) -> bool {
        let findings = self.lock();
        let version = findings.version.as_ref();
        let needs_confirmation = rule == HoldRule::FailedAndFinite
            && version.is_some_and(ServiceVersion::has_assumed_rules);

        match findings.results.get(&TrialRule::StreamHold) {
            Some(TrialVerdict::Disproved(_)) => false,
            Some(TrialVerdict::NotTried) | None => !needs_confirmation,
            Some(TrialVerdict::Confirmed) => true,
        }
    }

    /// Returns the service's version once, if its rules are only assumed.
    pub fn take_assumption(&self) -> Option<ServiceVersion> {
        let mut findings = self.lock();
        let version = findings.version.clone()?;
        let was_told = std::mem::replace(&mut findings.was_told, true);
        (version.has_assumed_rules() && !was_told).then_some(version)
    }
}
