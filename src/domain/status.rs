//! The service's state columns: a work row's status bits, and a dead letter's recovery status and
//! disposition (facts §2).

use std::fmt;

use serde::{Serialize, Serializer};

use super::named_codes::{CodeNames, numbered};

/// The `status` bit field of a work row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageStatus(i32);

const BIT_NAMES: [(i32, &str); 4] = [
    (1, "stored"),
    (2, "event-stored"),
    (4, "published"),
    (32_768, "failed"),
];

impl MessageStatus {
    /// A failure was reported. This bit alone does not stop a claim.
    pub const FAILED: Self = Self(32_768);

    /// Wraps any bits, whether or not they have names.
    pub const fn from_bits(bits: i32) -> Self {
        Self(bits)
    }

    pub const fn bits(self) -> i32 {
        self.0
    }

    /// Whether all bits of `other` are set.
    pub const fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    pub const fn is_failed(self) -> bool {
        self.contains(Self::FAILED)
    }

    #[must_use]
    pub const fn with_failed_bit(self, is_set: bool) -> Self {
        if is_set {
            Self(self.0 | Self::FAILED.0)
        } else {
            Self(self.0 & !Self::FAILED.0)
        }
    }

    /// Names of the set bits in ascending order; bits unknown here come last, as `bits-0x..`.
    pub fn names(self) -> Vec<String> {
        let mut names = Vec::new();
        let mut unknown_bits = self.0;
        for (bit, name) in BIT_NAMES {
            if self.0 & bit != 0 {
                names.push(name.to_owned());
                unknown_bits &= !bit;
            }
        }

        if unknown_bits != 0 {
            names.push(format!("bits-{unknown_bits:#x}"));
        }
        names
    }
}

impl fmt::Display for MessageStatus {
    /// Writes a list such as `stored, failed`, or `none` if no bit is set.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 0 {
            f.pad("none")
        } else {
            f.pad(&self.names().join(", "))
        }
    }
}

impl Serialize for MessageStatus {
    /// Serializes the bits as a list of names.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.names().serialize(serializer)
    }
}

/// The `recovery_status` of a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecoveryStatus(i32);

static RECOVERY_STATUS_NAMES: CodeNames = CodeNames {
    noun: "recovery status",
    prefix: "status",
    entries: &[
        (0, "pending"),
        (1, "recovering"),
        (2, "held"),
        (3, "recovered"),
        (4, "given-up"),
    ],
};

numbered!(RecoveryStatus, RECOVERY_STATUS_NAMES);

impl RecoveryStatus {
    /// 0: waits for the service's recovery.
    pub const PENDING: Self = Self(0);
    /// 1: before 0.2624.0, a recovery began and did not end. From 0.2624.0 on, this is also the
    /// normal state while the message waits in its queue (facts §6.31).
    pub const RECOVERING: Self = Self(1);
    /// 2: held for review.
    pub const HELD: Self = Self(2);
    /// 3: requeued into a work table or, from 0.2624.0 on, handled there.
    pub const RECOVERED: Self = Self(3);
    /// 4: given up permanently.
    pub const GIVEN_UP: Self = Self(4);
}

/// The `operator_disposition` of a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Disposition(i32);

static DISPOSITION_NAMES: CodeNames = CodeNames {
    noun: "disposition",
    prefix: "disposition",
    entries: &[
        (0, "none"),
        (1, "retry-now"),
        (2, "hold-indefinitely"),
        (3, "mark-permanently-failed"),
    ],
};

numbered!(Disposition, DISPOSITION_NAMES);

impl Disposition {
    /// 0: no operator decision.
    pub const NONE: Self = Self(0);
    /// 1: the service never reads this value.
    pub const RETRY_NOW: Self = Self(1);
    /// 2: held, even across deploys.
    pub const HOLD_INDEFINITELY: Self = Self(2);
    /// 3: not fetched for recovery any more.
    pub const MARK_PERMANENTLY_FAILED: Self = Self(3);
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn status_bits_read_as_a_list() {
        assert_eq!(
            MessageStatus::from_bits(32_769).to_string(),
            "stored, failed"
        );
        assert_eq!(MessageStatus::from_bits(0).to_string(), "none");
        assert_eq!(
            MessageStatus::from_bits(7 | 64).to_string(),
            "stored, event-stored, published, bits-0x40"
        );
        assert_eq!(
            serde_json::to_string(&MessageStatus::from_bits(32_769)).unwrap(),
            r#"["stored","failed"]"#
        );
    }

    #[test]
    fn only_the_failed_bit_means_failed() {
        assert!(MessageStatus::from_bits(32_769).is_failed());
        assert!(!MessageStatus::from_bits(1).is_failed());
    }

    #[test]
    fn a_recovery_status_is_parsed_from_its_name_or_its_number() {
        assert_eq!("given-up".parse(), Ok(RecoveryStatus::GIVEN_UP));
        assert_eq!("HELD".parse(), Ok(RecoveryStatus::HELD));
        assert_eq!("2".parse(), Ok(RecoveryStatus::HELD));
        assert_eq!(RecoveryStatus::from_i32(9).to_string(), "status-9");

        let error = "open".parse::<RecoveryStatus>().unwrap_err().to_string();
        assert!(
            error.contains("pending, recovering, held, recovered, given-up"),
            "{error}"
        );
    }

    #[test]
    fn disposition_keeps_unknown_numbers() {
        assert_eq!(Disposition::from_i32(7).to_string(), "disposition-7");
        assert_eq!(
            "hold-indefinitely".parse(),
            Ok(Disposition::HOLD_INDEFINITELY)
        );
    }

    proptest! {
        #[test]
        fn all_bits_render(bits: i32) {
            prop_assert_eq!(MessageStatus::from_bits(bits).names().is_empty(), bits == 0);
        }

        #[test]
        fn display_and_parse_round_trip(number: i32) {
            let status = RecoveryStatus::from_i32(number);
            prop_assert_eq!(status.to_string().parse(), Ok(status));
            let disposition = Disposition::from_i32(number);
            prop_assert_eq!(disposition.to_string().parse(), Ok(disposition));
        }
    }
}
