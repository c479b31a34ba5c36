//! A received event's place at the service that sent it.

use std::cmp::Ordering;

#[derive(Clone, Debug)]
pub struct Origin {
    sender: String,
    /// The event's version in the sender's stream. Whizbang sends it from 0.8901.0 on.
    version: Option<i64>,
    /// The sender's commit sequence. An event that left before its stamp has none.
    pub sequence: Option<i64>,
}

impl Origin {
    /// Returns `None` unless the message has a sender and a place there.
    pub fn new(sender: Option<&str>, version: Option<i64>, sequence: Option<i64>) -> Option<Self> {
        let origin = Self {
            sender: sender?.to_ascii_lowercase(),
            version,
            sequence,
        };
        version.or(sequence).and(Some(origin))
    }

    pub fn has_same_sender(&self, other: &Self) -> bool {
        self.sender == other.sender
    }

    /// Whether this event was sent after another of its stream, if their sender's numbers tell.
    pub fn follows(&self, other: &Self) -> Option<bool> {
        if !self.has_same_sender(other) {
            return None;
        }
        let numbers = [
            (self.version, other.version),
            (self.sequence, other.sequence),
        ];
        let mut orders = numbers.into_iter().filter_map(|(a, b)| Some(a?.cmp(&b?)));
        orders.find(|it| it.is_ne()).map(Ordering::is_gt)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_outranks_the_sequence_of_one_sender() {
        let sent = |sender, version, sequence| Origin::new(Some(sender), version, sequence);
        let second = sent("a", Some(2), Some(70)).unwrap();

        for (other, is_earlier) in [
            (sent("A", Some(1), None), Some(true)),
            (sent("a", Some(3), Some(60)), Some(false)),
            (sent("a", None, Some(60)), Some(true)),
            (sent("a", Some(2), None), None),
            (sent("b", Some(1), Some(1)), None),
        ] {
            assert_eq!(second.follows(&other.unwrap()), is_earlier);
        }
        assert!(sent("a", None, None).is_none());
    }
}
