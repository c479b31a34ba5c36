//! Decides which service owns a dead letter. Replaying into the wrong service loses the message.
//!
//! A schema can hold another service's dead letters: era B keeps them all in `public`, and the
//! migration out of there copied each into every schema (facts §0).

/// The evidence of who owns a dead letter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// The service whose operation promoted it.
    pub promoted_in: Option<String>,
    /// The instance that moved it is registered, or was evicted, here.
    pub mover_here: bool,
    /// Another service where that instance is registered.
    pub mover_in: Option<String>,
    /// Traces of the message here, each as a phrase.
    pub traces_here: Vec<&'static str>,
    /// Other services that have traces of the message.
    pub traces_in: Vec<String>,
    /// Schemas that have the same dead letter, unrecovered.
    pub copies: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Owner {
    Own,
    Foreign,
    Unknown,
}

impl Owner {
    /// Its name in records.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Evidence {
    /// Returns the owner relative to `service`, and the reason.
    ///
    /// Whoever dead-lettered the message decides. Traces only count if a single service has them,
    /// because several services may know the same message.
    pub fn judge(&self, service: &str) -> (Owner, String) {
        if let Some(promoter) = &self.promoted_in {
            return if promoter == service {
                (
                    Owner::Own,
                    "promoted in this service by whizbang".to_owned(),
                )
            } else {
                (Owner::Foreign, format!("promoted in service '{promoter}'"))
            };
        }

        if self.mover_here {
            let reason = "moved by an instance of this service".to_owned();
            return (Owner::Own, reason);
        }
        if let Some(other) = &self.mover_in {
            let reason = format!("moved by an instance of service '{other}'");
            return (Owner::Foreign, reason);
        }

        self.judge_by_traces()
    }

    fn judge_by_traces(&self) -> (Owner, String) {
        let here = self.traces_here.join(", ");
        let there = self.traces_in.join(", ");
        match (self.traces_here.as_slice(), self.traces_in.as_slice()) {
            ([], []) => (
                Owner::Unknown,
                "no instance, operation or trace identifies its owner".to_owned(),
            ),
            (_, []) => (Owner::Own, here),
            ([], _) => (
                Owner::Foreign,
                format!("the message is known only to service {there}"),
            ),
            _ => (
                Owner::Unknown,
                format!("{here} here, but the message is also known to service {there}"),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn owner(evidence: &Evidence) -> Owner {
        evidence.judge("orders").0
    }

    #[test]
    fn the_service_that_dead_lettered_a_message_owns_it() {
        let promoted = |service: &str| Evidence {
            promoted_in: Some(service.to_owned()),
            ..Evidence::default()
        };
        assert_eq!(owner(&promoted("orders")), Owner::Own);
        assert_eq!(
            owner(&Evidence {
                mover_here: true,
                ..promoted("billing")
            }),
            Owner::Foreign
        );
        assert_eq!(
            owner(&Evidence {
                mover_here: true,
                ..Evidence::default()
            }),
            Owner::Own
        );

        let foreign = Evidence {
            mover_in: Some("billing".to_owned()),
            traces_here: vec!["deduplication row"],
            ..Evidence::default()
        };
        assert_eq!(owner(&foreign), Owner::Foreign);
    }

    #[test]
    fn traces_decide_only_where_one_service_has_them() {
        let here = Evidence {
            traces_here: vec!["event store"],
            ..Evidence::default()
        };
        assert_eq!(owner(&here), Owner::Own);
        assert_eq!(
            owner(&Evidence {
                traces_in: vec!["billing".to_owned()],
                ..here
            }),
            Owner::Unknown
        );

        let there = Evidence {
            traces_in: vec!["billing".to_owned()],
            ..Evidence::default()
        };
        assert_eq!(owner(&there), Owner::Foreign);
        assert_eq!(owner(&Evidence::default()), Owner::Unknown);
    }
}
