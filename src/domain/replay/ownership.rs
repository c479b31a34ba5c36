//! Decides which service owns a dead letter. Replaying into the wrong service loses the message.
//!
//! A schema can hold another service's dead letters: 0.962.0 keeps them all in `public`, and the
//! migration out of there copied each into every schema (facts §0).

/// The evidence of who owns a dead letter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnershipEvidence {
    /// The service in which whizbang promoted the message.
    pub promoted_in: Option<String>,
    /// The instance that dead-lettered the message is registered in this service, or was evicted
    /// from it.
    pub is_moved_by_own_instance: bool,
    /// Another service where that instance is registered.
    pub mover_service: Option<String>,
    /// Traces of the message in this service, each as a phrase.
    pub traces_here: Vec<&'static str>,
    /// Other services that have traces of the message.
    pub services_with_traces: Vec<String>,
    /// Services that share the table and may have received the same message, but that this role
    /// can't read.
    pub unreadable_services: Vec<String>,
    /// Schemas that have the same dead letter, unrecovered.
    pub schemas_with_copy: Vec<String>,
    /// No other service writes its table, and all other schemas are known to have no copy of it.
    pub is_only_here: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum DeadLetterOwner {
    Own,
    Foreign,
    Unknown,
}

impl DeadLetterOwner {
    /// The name used in the audit log.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl OwnershipEvidence {
    /// Returns the owner relative to `service`, and the reason.
    ///
    /// The service that dead-lettered the message owns it. Traces only count if a single service
    /// has them, because several services may know the same message.
    pub fn judge(&self, service: &str) -> (DeadLetterOwner, String) {
        if let Some(promoter) = &self.promoted_in {
            return if promoter == service {
                (
                    DeadLetterOwner::Own,
                    "promoted in this service by whizbang".to_owned(),
                )
            } else {
                (
                    DeadLetterOwner::Foreign,
                    format!("promoted in service '{promoter}'"),
                )
            };
        }

        if self.is_moved_by_own_instance {
            let reason = "moved by an instance of this service".to_owned();
            return (DeadLetterOwner::Own, reason);
        }
        if let Some(other) = &self.mover_service {
            let reason = format!("moved by an instance of service '{other}'");
            return (DeadLetterOwner::Foreign, reason);
        }

        self.judge_by_traces()
    }

    fn judge_by_traces(&self) -> (DeadLetterOwner, String) {
        let local_traces = self.traces_here.join(", ");
        let other_services = self.services_with_traces.join(", ");
        match (
            self.traces_here.as_slice(),
            self.services_with_traces.as_slice(),
        ) {
            // A copy that another service has recovered and deleted still leaves traces there.
            (here, elsewhere)
                if self.is_only_here && (!here.is_empty() || elsewhere.is_empty()) =>
            {
                (
                    DeadLetterOwner::Own,
                    "only this service's table has it".to_owned(),
                )
            }
            (_, []) if !self.unreadable_services.is_empty() => (
                DeadLetterOwner::Unknown,
                format!(
                    "this role can't read service {}, which shares the dead-letter table",
                    self.unreadable_services.join(", ")
                ),
            ),
            ([], []) => (
                DeadLetterOwner::Unknown,
                "no instance, operation or trace identifies its owner".to_owned(),
            ),
            (_, []) => (DeadLetterOwner::Own, local_traces),
            ([], _) => (
                DeadLetterOwner::Foreign,
                format!("the message is known only to service {other_services}"),
            ),
            _ => (
                DeadLetterOwner::Unknown,
                format!(
                    "{local_traces} here, but the message is also known to service {other_services}"
                ),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn owner(evidence: &OwnershipEvidence) -> DeadLetterOwner {
        evidence.judge("orders").0
    }

    #[test]
    fn the_service_that_dead_lettered_a_message_owns_it() {
        let promoted = |service: &str| OwnershipEvidence {
            promoted_in: Some(service.to_owned()),
            ..OwnershipEvidence::default()
        };
        assert_eq!(owner(&promoted("orders")), DeadLetterOwner::Own);
        assert_eq!(
            owner(&OwnershipEvidence {
                is_moved_by_own_instance: true,
                ..promoted("billing")
            }),
            DeadLetterOwner::Foreign
        );
        assert_eq!(
            owner(&OwnershipEvidence {
                is_moved_by_own_instance: true,
                ..OwnershipEvidence::default()
            }),
            DeadLetterOwner::Own
        );

        let foreign = OwnershipEvidence {
            mover_service: Some("billing".to_owned()),
            traces_here: vec!["deduplication row"],
            ..OwnershipEvidence::default()
        };
        assert_eq!(owner(&foreign), DeadLetterOwner::Foreign);
    }

    #[test]
    fn traces_prove_nothing_while_another_service_is_unreadable() {
        let evidence = OwnershipEvidence {
            traces_here: vec!["event store"],
            unreadable_services: vec!["billing".to_owned()],
            ..OwnershipEvidence::default()
        };
        assert_eq!(owner(&evidence), DeadLetterOwner::Unknown);

        let moved_here = OwnershipEvidence {
            is_moved_by_own_instance: true,
            ..evidence
        };
        assert_eq!(owner(&moved_here), DeadLetterOwner::Own);
    }

    #[test]
    fn traces_decide_only_where_one_service_has_them() {
        let local_traces = OwnershipEvidence {
            traces_here: vec!["event store"],
            ..OwnershipEvidence::default()
        };
        assert_eq!(owner(&local_traces), DeadLetterOwner::Own);
        assert_eq!(
            owner(&OwnershipEvidence {
                services_with_traces: vec!["billing".to_owned()],
                ..local_traces
            }),
            DeadLetterOwner::Unknown
        );

        let foreign = OwnershipEvidence {
            services_with_traces: vec!["billing".to_owned()],
            ..OwnershipEvidence::default()
        };
        assert_eq!(owner(&foreign), DeadLetterOwner::Foreign);
        assert_eq!(
            owner(&OwnershipEvidence::default()),
            DeadLetterOwner::Unknown
        );
    }
}
