//! Places a replayed outbox row between its waiting neighbours.
//!
//! Claims are ordered by `created_at` (facts §4). The time of emission is earlier, because a
//! message is made before its row is stored, so using it could overtake a waiting predecessor
//! (facts §6.23). The order of emission only decides which neighbours come before and after.

use uuid::Uuid;

use crate::base::instant::Instant;

/// The place of a message in its stream, and the rows that wait before and after it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WaitingNeighbours {
    pub emitted_at: Option<Instant>,
    /// The message's rank among those of its stream, in the order of emission.
    pub emission_rank: i64,
    /// Latest time among earlier rows.
    pub latest_before: Option<Instant>,
    /// Earliest time among later rows.
    pub earliest_after: Option<Instant>,
    /// Latest time among all waiting rows, or `None` if there are none.
    pub latest: Option<Instant>,
    /// The message or a waiting row has neither a time of emission nor a version.
    pub has_unknown_place: bool,
    /// An earlier row has a greater id than the message, or a later row has a smaller one.
    pub has_id_out_of_order: bool,
    /// Greatest stored position among earlier rows, where the schema stores positions.
    pub position_before: Option<i64>,
    /// The same among those that have come back from a dead letter, edited or not.
    pub requeued_position_before: Option<i64>,
    /// Least stored position among later rows.
    pub position_after: Option<i64>,
    /// The number of other dead letters between the message and the next waiting row.
    pub dead_letters_after: i64,
    /// The number of later rows that no worker has claimed.
    pub unclaimed_after: i64,
    /// Rows with equal times are claimed in a fixed order, by position or id (facts §4).
    pub breaks_ties: bool,
}

impl WaitingNeighbours {
    fn has_positions(&self) -> bool {
        self.position_before.is_some() || self.position_after.is_some()
    }
}

/// A message that needs a place in its stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnplacedMessage {
    pub message_id: Uuid,
    /// The message's place when it was promoted, if recorded.
    pub former_place: Option<FormerPlace>,
    /// The best estimate of when the message was first stored.
    pub first_stored_at: Option<Instant>,
    pub neighbours: WaitingNeighbours,
}

/// A row's former place, which is free again. It outranks the order of emission, because rows are
/// not always stored in that order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FormerPlace {
    pub at: Instant,
    /// The row's position, if the schema stored positions.
    pub position: Option<i64>,
}

impl FormerPlace {
    /// Whether this position is ahead of an earlier message that was requeued with a new one.
    pub fn overtakes(self, neighbours: &WaitingNeighbours) -> bool {
        self.position.is_some()
            && !neighbours.has_unknown_place
            && neighbours.requeued_position_before > self.position
    }

    /// Whether this place is behind that of a message which the same change has placed. Without a
    /// position, that one goes behind all rows that have positions.
    fn is_behind(
        self,
        (placement, position): PlacedMessage,
        neighbours: &WaitingNeighbours,
    ) -> bool {
        let is_behind_position = position.is_some() && self.position > position;
        self.at > placement.created_at() && (is_behind_position || !neighbours.has_positions())
    }
}

/// The reason why a row goes to the tail of its stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TailReason {
    /// `--at-tail`.
    Requested,
    /// The message or a waiting row has neither a time of emission nor a version.
    NoOrder,
    /// The neighbours leave no microsecond between them.
    NoGap,
    /// Maintenance would soon delete an inbox row that is older than its followers.
    TooOld,
}

/// Where a replayed row goes in its stream, with the `created_at` that puts it there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StreamPlacement {
    /// No other row of the stream is waiting.
    Alone(Instant),
    /// Between the waiting rows, in its original order.
    Between(Instant),
    /// Among rows with the same time, which the service claims in any order.
    Among(Instant),
    /// Behind all waiting rows.
    Tail(Instant, TailReason),
}

impl StreamPlacement {
    pub const fn created_at(self) -> Instant {
        match self {
            Self::Alone(at) | Self::Between(at) | Self::Among(at) | Self::Tail(at, _) => at,
        }
    }

    /// The name used in the audit log.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Alone(_) => "alone",
            Self::Between(_) | Self::Among(_) => "between",
            Self::Tail(..) => "tail",
        }
    }

    /// Describes the placement, as the rest of a sentence that begins with `it will be placed`.
    pub const fn description(self) -> &'static str {
        match self {
            Self::Alone(_) => "with nothing else waiting in its stream",
            Self::Between(_) => "at its original position among the waiting rows in its stream",
            Self::Among(_) => {
                "among the rows stored with it, which the service processes in any order"
            }
            Self::Tail(_, TailReason::Requested) => "at the end of its stream, as requested",
            Self::Tail(_, TailReason::NoOrder) => {
                "at the end of its stream, because the order of its messages is unknown"
            }
            Self::Tail(_, TailReason::NoGap) => {
                "at the end of its stream, because there is no gap between its neighbours"
            }
            Self::Tail(_, TailReason::TooOld) => {
                "at the end of its stream, because an earlier arrival time would expose it to \
                 deletion"
            }
        }
    }
}

/// A placement and the position to store. The position is `None` if the schema has none or the
/// service's default is right.
pub type PlacedMessage = (StreamPlacement, Option<i64>);

/// Places the messages of one stream, which must be in their order. Each one leaves room for the
/// later ones, and then counts as their waiting neighbour.
pub fn place_messages(
    items: &[UnplacedMessage],
    now: Instant,
    at_tail: bool,
) -> Vec<PlacedMessage> {
    let mut placements: Vec<PlacedMessage> = Vec::with_capacity(items.len());
    // The last message that didn't get a former place back.
    let mut last_moved = None;
    for (index, &(mut item)) in items.iter().enumerate() {
        let neighbours = &item.neighbours;
        let is_usable = |former: &FormerPlace| {
            let follows_moved = last_moved.is_none_or(|moved| former.is_behind(moved, neighbours));
            neighbours.has_unknown_place || follows_moved && !former.overtakes(neighbours)
        };
        item.former_place = item.former_place.filter(is_usable);

        let follower_count = items[index + 1..]
            .iter()
            .filter(|later| later.neighbours.earliest_after == item.neighbours.earliest_after)
            .count();
        let placed = place_after(&item, &placements, follower_count, now, at_tail);
        if item.former_place.is_none() {
            last_moved = Some(placed);
        }
        placements.push(placed);
    }
    placements
}

/// Whether a worker that sorts by id would reorder these messages of one stream, or the rows that
/// wait there. The messages must be in their order.
pub fn do_ids_contradict_order(items: &[UnplacedMessage]) -> bool {
    let ordered = || items.iter().filter(|it| !it.neighbours.has_unknown_place);
    ordered().any(|item| item.neighbours.has_id_out_of_order)
        || !ordered().is_sorted_by_key(|item| item.message_id)
}

/// Places one message after the `earlier` ones of the same change, leaving room for
/// `follower_count` more in the same gap.
fn place_after(
    item: &UnplacedMessage,
    earlier: &[PlacedMessage],
    follower_count: usize,
    now: Instant,
    at_tail: bool,
) -> PlacedMessage {
    let neighbours = &item.neighbours;
    let latest_placed = earlier.iter().map(|(place, _)| place.created_at()).max();
    let preferred_time = item
        .first_stored_at
        .map_or(now, |original| original.min(now));
    // If the order is unknown, only the saved position can restore it.
    let fixed_position = if neighbours.has_unknown_place && !at_tail {
        item.former_place.and_then(|saved| saved.position)
    } else {
        None
    };

    let Some(last) = neighbours.latest.max(latest_placed) else {
        return (StreamPlacement::Alone(preferred_time), fixed_position);
    };
    if fixed_position.is_some() {
        return (StreamPlacement::Between(preferred_time), fixed_position);
    }

    let tail = |reason| {
        (
            StreamPlacement::Tail(now.max(one_micro_later(last)), reason),
            None,
        )
    };
    if at_tail {
        return tail(TailReason::Requested);
    }

    let gap = TimeGap {
        after: neighbours.latest_before.max(latest_placed),
        before: neighbours.earliest_after,
        follower_count,
        breaks_ties: neighbours.breaks_ties,
    };
    let has_positions = neighbours.has_positions();
    if let Some(saved) = item.former_place
        && (saved.position.is_some() || !has_positions)
    {
        let position = if has_positions { saved.position } else { None };
        return (gap.at_former_time(saved.at), position);
    }

    if neighbours.has_unknown_place {
        return tail(TailReason::NoOrder);
    }

    // A later chunk or another replay may need room for the dead letters in between.
    let reserved_micros = usize::try_from(neighbours.dead_letters_after).unwrap_or_default();
    let preferred_time = match gap.before {
        Some(before) if reserved_micros > 0 => {
            preferred_time.min(micros_earlier(before, 1 + reserved_micros))
        }
        _ => preferred_time,
    };

    let last_taken = earlier.iter().filter_map(|(_, position)| *position).max();
    match (
        gap.nearest(preferred_time),
        free_position(neighbours, last_taken),
    ) {
        (Some(place), Ok(position)) => (place, position),
        _ => tail(TailReason::NoGap),
    }
}

/// Finds a free position before the next waiting row, leaving room for the dead letters in between.
///
/// `last_taken` is the highest position given to an earlier message.
fn free_position(
    neighbours: &WaitingNeighbours,
    last_taken: Option<i64>,
) -> Result<Option<i64>, TailReason> {
    let Some(next) = neighbours.position_after else {
        return Ok(None);
    };

    let preferred = next
        .saturating_sub(1)
        .saturating_sub(neighbours.dead_letters_after);
    let position = neighbours
        .position_before
        .max(last_taken)
        .map_or(preferred, |before| preferred.max(before.saturating_add(1)));

    if position < next {
        Ok(Some(position))
    } else {
        Err(TailReason::NoGap)
    }
}

/// The time between two neighbours.
#[derive(Clone, Copy, Debug)]
struct TimeGap {
    after: Option<Instant>,
    before: Option<Instant>,
    /// How many more messages have to fit into the gap after this one.
    follower_count: usize,
    /// A row may share a neighbour's time, because the service breaks ties.
    breaks_ties: bool,
}

impl TimeGap {
    /// Puts the message back at its former time.
    fn at_former_time(self, at: Instant) -> StreamPlacement {
        let shares_a_time = Some(at) == self.after || Some(at) == self.before;
        if shares_a_time && !self.breaks_ties {
            StreamPlacement::Among(at)
        } else {
            StreamPlacement::Between(at)
        }
    }

    /// Finds the microsecond in the gap that is nearest to `preferred_time`.
    ///
    /// Rows with equal times do not wait for each other (facts §4), and a claim may begin with the
    /// one that has the lowest id. So a neighbour's time is only used if nothing else is left.
    fn nearest(self, preferred_time: Instant) -> Option<StreamPlacement> {
        // Nothing is later than infinity, and nothing earlier than minus infinity.
        if self.after == Some(Instant::Infinity) || self.before == Some(Instant::NegInfinity) {
            return None;
        }

        let first = self.after.map_or(Instant::NegInfinity, one_micro_later);
        let last = self.before.map_or(Instant::Infinity, |end| {
            micros_earlier(end, 1 + self.follower_count)
        });
        if first <= last {
            return Some(StreamPlacement::Between(preferred_time.clamp(first, last)));
        }

        if self.breaks_ties {
            let after = self.after.unwrap_or(Instant::NegInfinity);
            let before = self.before.unwrap_or(Instant::Infinity);
            return (after <= before)
                .then(|| StreamPlacement::Between(preferred_time.clamp(after, before)));
        }

        // Rows stored by one call share a time, and this message was one of them.
        match (self.after, self.before) {
            (Some(after), Some(before)) if after == before => Some(StreamPlacement::Among(after)),
            _ => None,
        }
    }
}

/// Adds a microsecond. Infinity stays as it is.
fn one_micro_later(time: Instant) -> Instant {
    match time {
        Instant::Infinity => Instant::Infinity,
        // The earliest finite time.
        Instant::NegInfinity => Instant::from_pg_micros(i64::MIN + 1),
        time => Instant::from_pg_micros(time.to_pg_micros().saturating_add(1)),
    }
}

/// Subtracts microseconds. Minus infinity stays as it is.
fn micros_earlier(time: Instant, micros: usize) -> Instant {
    match time {
        Instant::NegInfinity => Instant::NegInfinity,
        Instant::Infinity if micros > 0 => Instant::from_pg_micros(i64::MAX - 1),
        time => {
            let micros = i64::try_from(micros).unwrap_or(i64::MAX);
            Instant::from_pg_micros(time.to_pg_micros().saturating_sub(micros))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn id(millis: u64) -> Uuid {
        Uuid::from_u128(u128::from(millis) << 80 | 7 << 76 | 2 << 62)
    }

    fn at(micros: i64) -> Instant {
        Instant::from_pg_micros(micros)
    }

    /// Waiting rows as (id, time), seen from `message`. The ids stand for the order of emission.
    fn neighbours(message: Uuid, waiting: &[(Uuid, Instant)]) -> WaitingNeighbours {
        let times = |keep: &dyn Fn(Uuid) -> bool| -> Vec<Instant> {
            waiting
                .iter()
                .filter(|(id, _)| keep(*id))
                .map(|(_, time)| *time)
                .collect()
        };

        WaitingNeighbours {
            latest_before: times(&|id| id < message).into_iter().max(),
            earliest_after: times(&|id| id > message).into_iter().min(),
            latest: times(&|_| true).into_iter().max(),
            has_unknown_place: waiting.iter().any(|(id, _)| id.get_version_num() != 7)
                || message.get_version_num() != 7,
            ..WaitingNeighbours::default()
        }
    }

    fn unplaced(
        message: Uuid,
        original: Option<i64>,
        waiting: &[(Uuid, Instant)],
    ) -> UnplacedMessage {
        UnplacedMessage {
            message_id: message,
            former_place: None,
            first_stored_at: original.map(at),
            neighbours: neighbours(message, waiting),
        }
    }

    fn place_one(
        message: Uuid,
        original: Option<i64>,
        waiting: &[(Uuid, Instant)],
    ) -> StreamPlacement {
        let (place, _) = place_messages(
            &[unplaced(message, original, waiting)],
            at(1_000_000),
            false,
        )[0];
        place
    }

    #[test]
    fn the_original_time_is_kept_where_it_fits() {
        let waiting = [(id(1), at(10)), (id(9), at(90))];
        assert_eq!(
            place_one(id(5), Some(50), &waiting),
            StreamPlacement::Between(at(50))
        );
        assert_eq!(
            place_one(id(5), Some(50), &[]),
            StreamPlacement::Alone(at(50))
        );
    }

    #[test]
    fn a_waiting_predecessor_is_never_jumped() {
        // The neighbour was stored after the message, although its id is smaller.
        assert_eq!(
            place_one(id(5), Some(5), &[(id(1), at(10))]),
            StreamPlacement::Between(at(11))
        );
        assert_eq!(
            place_one(id(5), Some(95), &[(id(9), at(90))]),
            StreamPlacement::Between(at(89))
        );
    }

    #[test]
    fn without_a_gap_or_an_order_it_goes_to_the_tail() {
        let tight = [(id(1), at(10)), (id(9), at(11))];
        assert_eq!(
            place_one(id(5), Some(10), &tight),
            StreamPlacement::Tail(at(1_000_000), TailReason::NoGap)
        );

        let crossed = [(id(1), at(2_000_000)), (id(9), at(11))];
        assert_eq!(
            place_one(id(5), Some(10), &crossed),
            StreamPlacement::Tail(at(2_000_001), TailReason::NoGap)
        );

        let random = Uuid::from_u128(0x1234_5678_1234_4321_8123_1234_5678_9abc);
        assert_eq!(
            place_one(random, Some(5), &[(id(1), at(10))]),
            StreamPlacement::Tail(at(1_000_000), TailReason::NoOrder)
        );
        assert_eq!(
            place_one(id(5), Some(5), &[(random, at(10))]),
            StreamPlacement::Tail(at(1_000_000), TailReason::NoOrder)
        );
    }

    #[test]
    fn neighbours_with_infinite_times_are_handled() {
        assert!(matches!(
            place_one(id(5), Some(5), &[(id(1), Instant::Infinity)]),
            StreamPlacement::Tail(_, TailReason::NoGap)
        ));
        assert!(matches!(
            place_one(id(5), Some(5), &[(id(9), Instant::NegInfinity)]),
            StreamPlacement::Tail(_, TailReason::NoGap)
        ));
        assert_eq!(
            place_one(id(5), Some(5), &[(id(1), Instant::NegInfinity)]),
            StreamPlacement::Between(at(5))
        );
    }

    #[test]
    fn a_message_joins_neighbours_that_share_a_time() {
        let batch = [(id(1), at(10)), (id(9), at(10))];
        assert_eq!(
            place_one(id(5), Some(10), &batch),
            StreamPlacement::Among(at(10))
        );

        let mut item = unplaced(id(5), Some(10), &batch);
        item.neighbours.breaks_ties = true;
        assert_eq!(
            place_messages(&[item], at(1_000_000), false),
            [(StreamPlacement::Between(at(10)), None)]
        );
    }

    #[test]
    fn a_stored_position_is_free_before_that_of_the_next_row() {
        let placed = |before: Option<i64>, after: Option<i64>, messages: &[u64]| {
            let items: Vec<UnplacedMessage> = messages
                .iter()
                .zip((0..messages.len() as i64).rev())
                .map(|(key, dead_after)| UnplacedMessage {
                    message_id: id(*key),
                    former_place: None,
                    first_stored_at: Some(at(50)),
                    neighbours: WaitingNeighbours {
                        position_before: before,
                        position_after: after,
                        dead_letters_after: dead_after,
                        breaks_ties: true,
                        ..neighbours(id(*key), &[(id(1), at(10)), (id(9), at(90))])
                    },
                })
                .collect();

            place_messages(&items, at(1_000_000), false)
        };

        let between = |time, position| (StreamPlacement::Between(at(time)), Some(position));
        assert_eq!(placed(Some(3), Some(7), &[5]), [between(50, 6)]);
        assert_eq!(
            placed(Some(3), Some(7), &[4, 5]),
            [between(50, 5), between(51, 6)]
        );
        assert_eq!(
            placed(None, None, &[5]),
            [(StreamPlacement::Between(at(50)), None)]
        );

        let tail = (
            StreamPlacement::Tail(at(1_000_000), TailReason::NoGap),
            None,
        );
        assert_eq!(
            placed(Some(6), Some(7), &[5]),
            [tail],
            "there is no free position between 6 and 7"
        );
    }

    #[test]
    fn a_recorded_place_wins_over_the_order_of_emission() {
        let row = |time, position| {
            Some(FormerPlace {
                at: at(time),
                position,
            })
        };

        let placed = |saved, neighbours| {
            let item = UnplacedMessage {
                message_id: id(5),
                former_place: saved,
                first_stored_at: None,
                neighbours,
            };
            place_messages(&[item], at(1_000_000), false)[0]
        };

        let waiting = neighbours(id(5), &[(id(1), at(10)), (id(9), at(90))]);
        assert_eq!(
            placed(row(5, None), waiting),
            (StreamPlacement::Between(at(5)), None)
        );
        assert_eq!(
            placed(row(10, None), waiting),
            (StreamPlacement::Among(at(10)), None)
        );

        let numbered = WaitingNeighbours {
            position_before: Some(3),
            position_after: Some(7),
            ..waiting
        };
        assert_eq!(
            placed(row(5, Some(2)), numbered),
            (StreamPlacement::Between(at(5)), Some(2))
        );

        // Its predecessor has been requeued with a new position since.
        let requeued = WaitingNeighbours {
            requeued_position_before: Some(3),
            ..numbered
        };
        assert_eq!(placed(row(5, Some(2)), requeued).1, Some(6));

        // Recorded before the schema stored positions.
        assert_eq!(placed(row(5, None), numbered).1, Some(6));
    }

    #[test]
    fn a_former_place_is_not_used_behind_a_message_that_got_a_new_one() {
        let waiting = WaitingNeighbours {
            position_after: Some(40),
            breaks_ties: true,
            ..neighbours(id(5), &[(id(9), at(50))])
        };
        let mut first = unplaced(id(4), Some(50), &[]);
        first.neighbours = WaitingNeighbours {
            dead_letters_after: 1,
            ..waiting
        };
        let promoted = UnplacedMessage {
            former_place: Some(FormerPlace {
                at: at(50),
                position: Some(30),
            }),
            neighbours: waiting,
            ..unplaced(id(5), Some(50), &[])
        };

        assert_eq!(
            place_messages(&[first, promoted], at(1_000), false),
            [
                (StreamPlacement::Between(at(48)), Some(38)),
                (StreamPlacement::Between(at(49)), Some(39))
            ]
        );
    }

    #[test]
    fn a_former_place_in_a_later_gap_is_kept() {
        // The second was stored before a waiting row that had been emitted earlier.
        let waiting = [(id(2), at(20)), (id(3), at(40)), (id(5), at(41))];
        let promoted = UnplacedMessage {
            former_place: Some(FormerPlace {
                at: at(30),
                position: None,
            }),
            ..unplaced(id(4), Some(30), &waiting)
        };

        let items = [unplaced(id(1), Some(10), &waiting), promoted];
        let (placement, _) = place_messages(&items, at(1_000), false)[1];
        assert_eq!(placement, StreamPlacement::Between(at(30)));
    }

    #[test]
    fn ids_contradict_the_order_only_if_it_is_known() {
        let item = |key| unplaced(id(key), None, &[]);
        assert!(!do_ids_contradict_order(&[item(1), item(2)]));
        assert!(do_ids_contradict_order(&[item(2), item(1)]));

        let mut beside_waiting = item(1);
        beside_waiting.neighbours.has_id_out_of_order = true;
        assert!(do_ids_contradict_order(&[beside_waiting]));

        beside_waiting.neighbours.has_unknown_place = true;
        assert!(!do_ids_contradict_order(&[beside_waiting]));
    }

    proptest! {
        /// Each message comes after every waiting row and message with a smaller id, and, unless it
        /// is at the tail, before every waiting row with a greater one.
        #[test]
        fn a_place_is_inside_its_gap(
            waiting in prop::collection::vec((0_u64..40, 0_i64..60), 0..8),
            messages in prop::collection::btree_map(0_u64..40, prop::option::of(0_i64..60), 1..6),
            breaks_ties in prop::bool::ANY,
        ) {
            let rows: Vec<_> = waiting
                .into_iter()
                .map(|(key, time)| (id(key * 2), at(time)))
                .collect();
            let mut items = Vec::new();
            for (key, original) in messages {
                let mut item = unplaced(id(key * 2 + 1), original, &rows);
                item.neighbours.breaks_ties = breaks_ties;
                items.push(item);
            }
            let placements: Vec<StreamPlacement> = place_messages(&items, at(30), false)
                .into_iter()
                .map(|(place, _)| place)
                .collect();

            // The order of claims, in which the id may break a tie.
            let order = |time: Instant, id: Uuid| (time, breaks_ties.then_some(id));
            for (index, (item, place)) in items.iter().zip(&placements).enumerate() {
                let sort_key = order(place.created_at(), item.message_id);
                for &(other, time) in &rows {
                    if *place == StreamPlacement::Among(time) {
                        continue;
                    }
                    let other_key = order(time, other);
                    if other < item.message_id {
                        prop_assert!(other_key < sort_key, "{place:?} jumps over {time:?}");
                    } else if !matches!(place, StreamPlacement::Tail(..)) {
                        prop_assert!(sort_key < other_key, "{place:?} is behind {time:?}");
                    }
                }

                for (earlier, other) in placements[..index].iter().zip(&items) {
                    let is_among = *place == StreamPlacement::Among(earlier.created_at());
                    let is_behind = order(earlier.created_at(), other.message_id) < sort_key;
                    prop_assert!(is_among || is_behind, "{placements:?}");
                }
            }
        }

        /// All messages fit in a gap that is wide enough.
        #[test]
        fn messages_of_one_gap_share_it(
            count in 1_usize..20,
            wanted in prop::collection::vec(-50_i64..80, 20),
        ) {
            let rows = [(id(1), at(0)), (id(1_000), at(21))];
            let items: Vec<_> = (0..count)
                .map(|index| unplaced(id(10 + index as u64), Some(wanted[index]), &rows))
                .collect();

            for (place, _) in place_messages(&items, at(1_000), false) {
                prop_assert!(matches!(place, StreamPlacement::Between(_)), "{place:?}");
            }
        }
    }
}
