//! The service's failure reasons (facts §2). See `recovery_policy` for how it reacts to each.

use super::named_codes::{CodeNames, numbered};

/// The value of a `failure_reason` column. Numbers without a name (9, and whatever a newer service
/// adds) are preserved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FailureReason(i32);

impl<'de> serde::Deserialize<'de> for FailureReason {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?
            .parse()
            .map_err(serde::de::Error::custom)
    }
}

static NAMES: CodeNames = CodeNames {
    noun: "failure reason",
    prefix: "reason",
    entries: &[
        (0, "none"),
        (1, "transport-not-ready"),
        (2, "transport-exception"),
        (3, "serialization-error"),
        (4, "validation-error"),
        (5, "max-attempts-exceeded"),
        (6, "lease-expired"),
        (7, "event-storage-failure"),
        (8, "throttled"),
        (10, "security-context-establishment-failure"),
        (11, "empty-stream-id"),
        (12, "message-body-too-large"),
        (13, "body-claim-provider-unknown"),
        (14, "body-claim-integrity-failure"),
        (15, "composite-inner-event-limit-exceeded"),
        (16, "composite-expansion-failure"),
        (17, "broker-dead-letter"),
        (18, "poison-redelivery-loop"),
        (19, "body-claim-cipher-unknown"),
        (20, "message-payload-too-large"),
        (21, "body-claim-unsealed"),
        (22, "mixed-stream-refused"),
        (23, "outbox-store-failed"),
        (24, "inbox-store-failed"),
        (25, "stream-sealed"),
        (26, "stream-archived"),
        (27, "awaiting-restore"),
        (28, "receptor-denied"),
        (29, "receptor-quarantined"),
        (30, "awaiting-stream-head"),
        (31, "event-body-missing"),
        (32, "awaiting-predecessor"),
        (33, "stream-version-conflict"),
        (34, "derived-id-collision"),
        (35, "security-context-required"),
        (36, "serializer-registration-missing"),
        (99, "unknown"),
    ],
};

numbered!(FailureReason, NAMES);

impl FailureReason {
    /// Reasons for which the inbox refuses a message before it calls a receptor (facts §18.10).
    pub const BEFORE_DISPATCH: [Self; 8] = [
        Self::SECURITY_CONTEXT_REQUIRED,
        Self::SERIALIZER_REGISTRATION_MISSING,
        Self::SECURITY_CONTEXT_FAILURE,
        Self::MIXED_STREAM_REFUSED,
        Self::STREAM_SEALED,
        Self::STREAM_ARCHIVED,
        Self::AWAITING_RESTORE,
        Self::RECEPTOR_DENIED,
    ];
    /// 0: a failure that was reported without a reason.
    pub const NONE: Self = Self(0);
    pub const TRANSPORT_NOT_READY: Self = Self(1);
    pub const TRANSPORT_EXCEPTION: Self = Self(2);
    /// 3: the message could not be serialized or read.
    pub const SERIALIZATION_ERROR: Self = Self(3);
    pub const VALIDATION_ERROR: Self = Self(4);
    pub const MAX_ATTEMPTS_EXCEEDED: Self = Self(5);
    /// 6: a lease expired without a reported outcome.
    pub const LEASE_EXPIRED: Self = Self(6);
    /// 7: the event store refused the event.
    pub const EVENT_STORAGE_FAILURE: Self = Self(7);
    /// 8: the receiver asked to slow down.
    pub const THROTTLED: Self = Self(8);
    /// 10: the security context could not be established.
    pub const SECURITY_CONTEXT_FAILURE: Self = Self(10);
    /// 11: the stream id is all zeros.
    pub const EMPTY_STREAM_ID: Self = Self(11);
    /// 12: the body is larger than the transport accepts.
    pub const MESSAGE_BODY_TOO_LARGE: Self = Self(12);
    /// 14: the body that was fetched is not the one that was stored.
    pub const BODY_CLAIM_INTEGRITY_FAILURE: Self = Self(14);
    /// 15: a composite holds more events than are allowed.
    pub const COMPOSITE_INNER_EVENT_LIMIT_EXCEEDED: Self = Self(15);
    /// 16: a composite could not be expanded into its events.
    pub const COMPOSITE_EXPANSION_FAILURE: Self = Self(16);
    /// 17: imported from the broker's dead-letter queue.
    pub const BROKER_DEAD_LETTER: Self = Self(17);
    /// 18: the broker kept redelivering the message.
    pub const POISON_REDELIVERY_LOOP: Self = Self(18);
    /// 20: the payload is larger than the service accepts.
    pub const MESSAGE_PAYLOAD_TOO_LARGE: Self = Self(20);
    /// 22: an event and a command of one stream were stored together.
    pub const MIXED_STREAM_REFUSED: Self = Self(22);
    /// 23: the message could not be stored in the outbox.
    pub const OUTBOX_STORE_FAILED: Self = Self(23);
    /// 24: the message could not be stored in the inbox.
    pub const INBOX_STORE_FAILED: Self = Self(24);
    /// 25: the message's stream accepts no more events.
    pub const STREAM_SEALED: Self = Self(25);
    /// 26: the message's stream is archived.
    pub const STREAM_ARCHIVED: Self = Self(26);
    /// 27: the message's stream has to be restored from the archive first.
    pub const AWAITING_RESTORE: Self = Self(27);
    /// 28: a permission check denied this message.
    pub const RECEPTOR_DENIED: Self = Self(28);
    /// 29: a permission check set this message aside for review. The receptor keeps handling
    /// others.
    pub const RECEPTOR_QUARANTINED: Self = Self(29);
    /// 30: no failure. The event waits for an earlier one of its stream to be stored.
    pub const AWAITING_STREAM_HEAD: Self = Self(30);
    /// 31: the event of a projection item has lost its body.
    pub const EVENT_BODY_MISSING: Self = Self(31);
    /// 32: no failure. The event waits for the one that its sender published before it.
    pub const AWAITING_PREDECESSOR: Self = Self(32);
    /// 33: another writer appended to the stream first.
    pub const STREAM_VERSION_CONFLICT: Self = Self(33);
    /// 34: a different message already has this derived id.
    pub const DERIVED_ID_COLLISION: Self = Self(34);
    /// 35: the message has no security context, and the service requires one.
    pub const SECURITY_CONTEXT_REQUIRED: Self = Self(35);
    /// 36: the service's build doesn't know the message's type.
    pub const SERIALIZER_REGISTRATION_MISSING: Self = Self(36);
    /// 99: the column's default, which usually means that the message never failed.
    pub const UNKNOWN: Self = Self(99);
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn names_are_read_in_kebab_pascal_and_any_case() {
        for text in [
            "max-attempts-exceeded",
            "MaxAttemptsExceeded",
            "MAX_ATTEMPTS_EXCEEDED",
            "5",
            "reason-5",
        ] {
            assert_eq!(
                text.parse(),
                Ok(FailureReason::MAX_ATTEMPTS_EXCEEDED),
                "{text}"
            );
        }
    }

    #[test]
    fn numbers_without_a_name_are_kept() {
        for number in [9, 42, -1, i32::MAX, i32::MIN] {
            let reason = FailureReason::from_i32(number);
            assert_eq!(reason.to_string(), format!("reason-{number}"));
            assert_eq!(reason.to_string().parse(), Ok(reason));
        }
    }

    #[test]
    fn every_name_reads_as_its_number() {
        for (number, kebab) in NAMES.entries {
            assert_eq!(kebab.parse(), Ok(FailureReason::from_i32(*number)));
        }
        assert_eq!(NAMES.entries.len(), 37);
    }

    #[test]
    fn the_names_are_those_of_the_documented_facts() {
        let facts = include_str!("../../docs/development/facts.md").to_lowercase();
        for (number, name) in NAMES.entries {
            assert!(
                facts.contains(&format!(" {number} {}", name.replace('-', ""))),
                "{number} {name}"
            );
        }
    }

    #[test]
    fn an_unknown_word_lists_the_allowed_ones() {
        let error = "poison".parse::<FailureReason>().unwrap_err().to_string();
        assert!(
            error.starts_with("not a failure reason; allowed: none, transport-not-ready, "),
            "{error}"
        );
        assert!(error.ends_with(", unknown, or a number"), "{error}");
    }

    #[test]
    fn json_is_the_kebab_name() {
        assert_eq!(
            serde_json::to_string(&FailureReason::LEASE_EXPIRED).unwrap(),
            "\"lease-expired\""
        );
    }

    proptest! {
        #[test]
        fn any_text_is_read_or_refused(text in any::<String>()) {
            let _ = text.parse::<FailureReason>();
        }

        #[test]
        fn display_and_parse_round_trip(number: i32) {
            let reason = FailureReason::from_i32(number);
            prop_assert_eq!(reason.to_string().parse(), Ok(reason));
        }
    }
}
