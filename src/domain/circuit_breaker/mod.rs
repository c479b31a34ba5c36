//! Decides which messages a circuit breaker pauses, and describes a pause.
//!
//! A new message is tried before the breaker sees it. Once it has failed twice, it joins a renewed
//! pause of its type. One run parks no more than the policy allows without approval, so releasing
//! the messages of several runs may need one. An undo releases the messages that one run has
//! parked, even after renewals.
//!
//! A parked message holds up the later messages of its stream, so the job also sets those aside. It
//! does that for projections only once they have stopped, because it costs them their order.

pub mod renewal;

use std::collections::{BTreeMap, BTreeSet};

use super::backoff::REPEATED_FAILURE;
use super::cause::CountsByValue;
use super::tables::WorkTable;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The share of a type's failures, in percent, above which they are one tenant's problem. A few
/// messages of the other tenants always fail.
const ONE_TENANT_PERCENT: i64 = 80;
/// How many failures a message counts as if it fails after a pause. A type that was just above the
/// threshold must be paused again even if someone has taken out a few of its messages.
pub const RELAPSE_WEIGHT: u32 = 2;

pub const PAUSE_EXPLANATION: &str =
    "A circuit breaker has paused its type, because many of those messages failed.";

/// The command that ends the pause of a type or a projection.
pub fn end_pause(name: &str) -> SuggestedCommand {
    let name = MessageType::new(name).short();
    command!("unpark --paused --type {}", quote_argument(&name))
}

pub fn describe_way_to_end(name: &str, service: Option<&str>) -> String {
    let unpark = end_pause(name).for_service(service);
    format!("To end the pause sooner, run {unpark}.")
}

#[derive(Clone, Copy, Debug)]
pub struct BreakerLimits {
    /// How many messages of a type must have just failed.
    pub min_failures: u32,
    /// How many messages one run may pause.
    pub max_rows: Option<u32>,
}

/// A message type, without its version, in one queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueuedType {
    pub table: WorkTable,
    pub name: String,
}

/// Whose messages of a type are paused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PauseScope {
    AllTenants,
    /// `None` stands for the messages without a tenant.
    Tenant(Option<String>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PauseStage {
    First,
    /// Its messages have failed again after a pause.
    Renewed,
}

impl PauseStage {
    /// Whether a message of the paused type that has just failed is parked even if it is the only
    /// one. If any stray failure were, a pause would hold up healthy tenants, and might never end.
    pub fn takes_failure(self, was_paused: bool, attempts: i32) -> bool {
        was_paused || self == Self::Renewed && attempts >= REPEATED_FAILURE
    }
}

/// Chooses what to pause, given the type, tenant and weight of each message that has just failed.
pub fn choose_pauses(
    failures: impl IntoIterator<Item = (QueuedType, Option<String>, u32)>,
    min_failures: u32,
) -> Vec<(QueuedType, PauseScope)> {
    let mut by_type: BTreeMap<QueuedType, CountsByValue<Option<String>>> = BTreeMap::new();
    for (queued_type, tenant, weight) in failures {
        let by_tenant = by_type.entry(queued_type).or_default();
        by_tenant.add(Some(tenant), weight.into());
    }

    let choose_scope = |by_tenant: CountsByValue<Option<String>>| {
        let counts = by_tenant.most_frequent_first();
        let total: i64 = counts.iter().map(|(_, count)| count).sum();
        let (tenant, count) = counts.into_iter().next()?;

        if total < i64::from(min_failures) {
            None
        } else if count * 100 > total * ONE_TENANT_PERCENT {
            Some(PauseScope::Tenant(tenant))
        } else {
            Some(PauseScope::AllTenants)
        }
    };
    by_type
        .into_iter()
        .filter_map(|(queued_type, by_tenant)| Some((queued_type, choose_scope(by_tenant)?)))
        .collect()
}

/// A type whose messages a circuit breaker has parked.
#[derive(Clone, Debug)]
pub struct PausedType {
    /// The type without its version, or the name of a projection.
    pub name: String,
    /// The tenants of its messages. `None` stands for the messages without one.
    pub tenants: BTreeSet<Option<String>>,
    pub parked_count: i64,
    /// When the last of the messages runs again.
    pub until: Instant,
    pub max_attempts: i32,
    pub is_in_inbox: bool,
    /// The most frequent error, and how many of the messages have it.
    pub error: Option<(String, i64)>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_tenant_is_paused_alone_even_if_another_has_a_stray_failure() {
        let scope = |tenants: &[(Option<&str>, usize)]| {
            let queued_type = QueuedType {
                table: WorkTable::Outbox,
                name: "ShipParcel".to_owned(),
            };
            let failures = tenants.iter().flat_map(|&(tenant, count)| {
                vec![(queued_type.clone(), tenant.map(str::to_owned), 1); count]
            });
            choose_pauses(failures, 10).pop().map(|(_, scope)| scope)
        };
        let only_a = Some(PauseScope::Tenant(Some("a".to_owned())));

        assert_eq!(scope(&[(Some("a"), 9)]), None);
        assert_eq!(scope(&[(Some("a"), 10)]), only_a);
        assert_eq!(scope(&[(Some("a"), 10), (Some("b"), 1)]), only_a);
        assert_eq!(scope(&[(None, 10)]), Some(PauseScope::Tenant(None)));
        assert_eq!(
            scope(&[(Some("a"), 7), (Some("b"), 3)]),
            Some(PauseScope::AllTenants)
        );
    }
}
