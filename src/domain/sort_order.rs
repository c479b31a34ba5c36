//! The sort orders of lists, and positions in a list sorted by time.

use std::cmp::Reverse;

use clap::ValueEnum;
use uuid::Uuid;

use crate::base::cursor::CursorKey;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;

/// Which way a list goes through time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum TimeOrder {
    /// Newest first
    #[default]
    Newest,
    /// Oldest first
    Oldest,
}

/// The orders of poison candidates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum CandidateOrder {
    /// Most attempts first (failures, for projections), then oldest
    #[default]
    Attempts,
    /// Newest first
    Newest,
    /// Oldest first
    Oldest,
}

/// A position in a list sorted by time. All positions of one list use the same variant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimePosition<K> {
    Newest(Reverse<K>),
    Oldest(K),
}

impl<K> TimePosition<K> {
    pub fn new(order: TimeOrder, key: K) -> Self {
        match order {
            TimeOrder::Newest => Self::Newest(Reverse(key)),
            TimeOrder::Oldest => Self::Oldest(key),
        }
    }

    pub fn key(&self) -> &K {
        match self {
            Self::Newest(Reverse(key)) | Self::Oldest(key) => key,
        }
    }

    pub fn order(&self) -> TimeOrder {
        match self {
            Self::Newest(_) => TimeOrder::Newest,
            Self::Oldest(_) => TimeOrder::Oldest,
        }
    }
}

/// An oldest-first position is encoded with a marker before the parts of its key.
impl<K: CursorKey> CursorKey for TimePosition<K> {
    fn to_parts(&self) -> Vec<String> {
        let mut parts = self.key().to_parts();
        if self.order() == TimeOrder::Oldest {
            parts.insert(0, OLDEST_MARKER.to_owned());
        }
        parts
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        match parts {
            [OLDEST_MARKER, key @ ..] => Some(Self::Oldest(K::from_parts(key)?)),
            key => Some(Self::Newest(Reverse(K::from_parts(key)?))),
        }
    }
}

const OLDEST_MARKER: &str = "oldest";

impl CursorKey for Uuid {
    fn to_parts(&self) -> Vec<String> {
        vec![self.to_string()]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [id] = parts else { return None };
        parse_uuid(id).ok()
    }
}

/// The position of a dead letter in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeadLetterPosition {
    pub dead_lettered_at: Instant,
    pub id: Uuid,
}

impl CursorKey for DeadLetterPosition {
    fn to_parts(&self) -> Vec<String> {
        (self.dead_lettered_at, self.id).to_parts()
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let (dead_lettered_at, id) = CursorKey::from_parts(parts)?;
        Some(Self {
            dead_lettered_at,
            id,
        })
    }
}

impl CursorKey for (Instant, Uuid) {
    fn to_parts(&self) -> Vec<String> {
        let (time, id) = self;
        vec![time.to_pg_micros().to_string(), id.to_string()]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [time, id] = parts else { return None };
        Some((
            Instant::from_pg_micros(time.parse().ok()?),
            parse_uuid(id).ok()?,
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::cursor::PageCursor;

    #[test]
    fn a_position_keeps_its_order_in_a_cursor() {
        let key = (Instant::from_pg_micros(-5), Uuid::now_v7());
        for order in [TimeOrder::Newest, TimeOrder::Oldest] {
            let position = TimePosition::new(order, key);
            let cursor: PageCursor = PageCursor::encode(&position, "orders~svc")
                .to_string()
                .parse()
                .unwrap();
            assert_eq!(cursor.decode(), Ok((position, "orders~svc".to_owned())));
        }
    }

    #[test]
    fn the_first_row_of_either_order_has_the_smallest_position() {
        let early = Uuid::from_u128(1);
        let late = Uuid::from_u128(2);
        assert!(
            TimePosition::new(TimeOrder::Newest, late)
                < TimePosition::new(TimeOrder::Newest, early)
        );
        assert!(
            TimePosition::new(TimeOrder::Oldest, early)
                < TimePosition::new(TimeOrder::Oldest, late)
        );
    }
}
