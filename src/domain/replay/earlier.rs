//! Checks whether a requeued message would overtake earlier messages of its stream that are still
//! dead letters.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::origin::Origin;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::command;

/// Identifies a lane: the messages that have to run in order (facts §4).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeadLetterLane {
    pub table: WorkTable,
    pub stream_id: Uuid,
    pub perspective: Option<String>,
}

/// A dead letter and the evidence for its position in the stream.
#[derive(Clone, Debug)]
pub struct StreamDeadLetter {
    pub dead_letter_id: Uuid,
    pub message_id: Uuid,
    pub queue: DeadLetterLane,
    pub message_type: String,
    /// The message has yet to run: it is not requeued, recovered or given up.
    pub is_open: bool,
    /// Its rank in the order of emission. `None` if it has neither a time nor a version.
    pub emission_rank: Option<i64>,
    pub emitted_at: Option<Instant>,
    /// The version of the message's event in the event store.
    pub version: Option<i32>,
    pub origin: Option<Origin>,
    /// When the message entered its queue, if whizbang promoted it.
    pub first_arrival: Option<Instant>,
    /// The position that orders it among the outbox messages that were stored at the same time.
    pub first_position: Option<i64>,
    /// Whether a received message is an event, if that is known.
    pub is_event: Option<bool>,
    /// The service has stored the message's event, which fixes its version.
    pub was_stored: bool,
    pub dead_lettered_at: Instant,
    /// The service will requeue the message at its next scan.
    pub is_being_recovered: bool,
    /// Someone has put it on hold. It is false for those that the change is about.
    pub is_on_hold: bool,
}

impl StreamDeadLetter {
    /// Commands in the inbox neither block nor wait, so they have no order.
    fn is_ordered(&self) -> bool {
        self.queue.table != WorkTable::Inbox || self.is_event == Some(true)
    }

    /// Whether this message has to run before `later` can be requeued.
    fn must_precede(&self, later: &Self, requeue: RequeueTime) -> bool {
        let will_be_recovered_first =
            self.is_being_recovered && requeue != RequeueTime::Now && self.failed_before(later);
        self.is_open && self.message_id != later.message_id && !will_be_recovered_first
    }

    /// Whether this message was dead-lettered strictly before `other`.
    ///
    /// The service recovers the oldest dead letter first. Those of one transaction have the same
    /// time, and no order.
    fn failed_before(&self, other: &Self) -> bool {
        self.dead_lettered_at < other.dead_lettered_at
    }
}

/// The time at which a change returns a message to its queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequeueTime {
    /// In the change's own transaction.
    Now,
    /// At a later scan of the service, together with the change's other messages.
    AtNextScan,
    /// At a random time that the service picks for each message.
    AtRandom,
    /// The message has no retries left, so the scan passes over it and takes the next one.
    Never,
}

/// The ids of the dead letters in a change, each with the time at which it is requeued.
pub type RequeueBatch = BTreeMap<Uuid, RequeueTime>;

/// The dead letters of some streams, in the order of their messages.
#[derive(Debug, Default)]
pub struct DeadLetterQueues {
    queues: Vec<Vec<StreamDeadLetter>>,
    /// The queue of each dead letter, and its index there.
    locations: BTreeMap<Uuid, (usize, usize)>,
    /// Those that newer messages have overtaken. They can't go in order, so none waits for them.
    pub overtaken: BTreeSet<Uuid>,
}

impl DeadLetterQueues {
    /// Groups and sorts the dead letters.
    pub fn new(letters: Vec<StreamDeadLetter>) -> Self {
        let mut by_queue: BTreeMap<DeadLetterLane, Vec<StreamDeadLetter>> = BTreeMap::new();
        for letter in letters.into_iter().filter(StreamDeadLetter::is_ordered) {
            by_queue
                .entry(letter.queue.clone())
                .or_default()
                .push(letter);
        }

        let mut sorted = Self::default();
        for mut letters in by_queue.into_values() {
            sort_queue(&mut letters);

            let queue_index = sorted.queues.len();
            for (index, letter) in letters.iter().enumerate() {
                sorted
                    .locations
                    .insert(letter.dead_letter_id, (queue_index, index));
            }
            sorted.queues.push(letters);
        }

        sorted
    }

    /// Whether the dead letter shares its queue with another.
    pub fn has_neighbours(&self, dead_letter_id: Uuid) -> bool {
        self.locations
            .get(&dead_letter_id)
            .is_some_and(|&(queue, _)| self.queues[queue].len() > 1)
    }

    /// The dead letter's place among those of its queue, if it has one.
    pub fn rank(&self, dead_letter_id: Uuid) -> Option<usize> {
        self.locations.get(&dead_letter_id).map(|&(_, index)| index)
    }

    /// Lists the open dead letters that precede one of `ids`, except those of projections. A
    /// projection rewinds for a late event, so that is never too late.
    pub fn list_ahead_of(&self, ids: &BTreeSet<Uuid>) -> Vec<Uuid> {
        let ahead = self.queues.iter().flat_map(|queue| {
            let last = queue
                .iter()
                .rposition(|it| ids.contains(&it.dead_letter_id));
            &queue[..last.unwrap_or(0)]
        });
        let open = ahead.filter(|it| it.is_open && it.queue.table != WorkTable::Perspective);
        open.map(|it| it.dead_letter_id).collect()
    }

    /// Objects if the message would overtake an earlier one.
    ///
    /// The objection no longer applies if the change also requeues the nearest earlier message,
    /// which is checked in the same way. It names the first earlier message that is missing from
    /// `batch`, or the first on hold, because the operator has to decide about that one.
    pub fn objection(&self, dead_letter_id: Uuid, batch: &RequeueBatch) -> Option<Objection> {
        let requeue = *batch.get(&dead_letter_id)?;
        let &(queue, index) = self.locations.get(&dead_letter_id)?;
        let letter = &self.queues[queue][index];
        let earlier = self.queues[queue][..index]
            .iter()
            .filter(|other| !self.overtaken.contains(&other.dead_letter_id))
            .filter(|other| other.must_precede(letter, requeue));
        let nearest = earlier.clone().next_back()?;

        let is_requeued_first = match batch.get(&nearest.dead_letter_id) {
            None | Some(RequeueTime::Now) => true,
            Some(RequeueTime::AtNextScan) => {
                requeue != RequeueTime::Now && nearest.failed_before(letter)
            }
            Some(RequeueTime::AtRandom) => false,
            Some(RequeueTime::Never) if requeue == RequeueTime::Never => true,
            Some(RequeueTime::Never) => {
                let replay = command!("replay {} {dead_letter_id}", nearest.dead_letter_id);
                let advice =
                    format!("The service has no retries left for that one, so use {replay}.");
                return Some(overtaking_objection(nearest, &advice).with_plural(
                    "The service won't requeue their earlier messages. Use `replay` instead.",
                ));
            }
        };
        if !is_requeued_first {
            let is_staggered = requeue == RequeueTime::AtRandom && nearest.failed_before(letter);
            let replay = command!("replay {} {dead_letter_id}", nearest.dead_letter_id);
            let remedy = if is_staggered {
                "Pass `--stagger 0s`.".to_owned()
            } else if letter.queue.table == WorkTable::Inbox {
                // A replay may have to leave received messages to the service too.
                format!(
                    "Wait until it has, and then use {}.",
                    command!("replay {dead_letter_id}")
                )
            } else {
                format!("Use {replay}.")
            };
            let advice =
                format!("The service can't be relied on to requeue that one first. {remedy}");
            let about_many = if is_staggered {
                "The service may requeue them before earlier messages. Pass `--stagger 0s`."
            } else if letter.queue.table == WorkTable::Inbox {
                "The service has to requeue earlier messages first. Replay these afterwards."
            } else {
                "The service may requeue them before earlier messages. Use `replay` instead."
            };
            return Some(overtaking_objection(nearest, &advice).with_plural(about_many));
        }

        let mut all_missing = earlier.filter(|other| !batch.contains_key(&other.dead_letter_id));
        let held = all_missing.clone().find(|other| other.is_on_hold);
        Some(match held.or_else(|| all_missing.next()) {
            Some(missing) => {
                let advice = if missing.is_being_recovered {
                    "Try again once the service has requeued that one."
                } else if missing.is_on_hold {
                    "That dead letter is on hold. Check the reason before you requeue it."
                } else if all_missing.next().is_some() {
                    "Requeue the earlier ones too, or give them up."
                } else {
                    "Requeue that one too, or give it up."
                };
                overtaking_objection(missing, advice).with_lapse_on(nearest.dead_letter_id)
            }
            None => follower_objection(nearest.dead_letter_id),
        })
    }
}

fn overtaking_objection(earlier: &StreamDeadLetter, advice: &str) -> Objection {
    let mut objection = earlier_letter_objection(earlier.dead_letter_id)
        .with_plural("Their streams have earlier dead letters that are on hold or not selected.");
    objection.about_one.extend(Sentences::split(advice).iter());
    objection
}

/// The objection to a message that only waits for another item of the same change.
pub fn follower_objection(earlier: Uuid) -> Objection {
    earlier_letter_objection(earlier)
        .with_plural("They must wait for earlier messages that are skipped.")
        .with_suggestion(None)
        .with_lapse_on(earlier)
}

/// Objects to sending an outbox row before these dead letters of its stream, if there are any.
pub fn unsent_letters_objection(letters: &[Uuid]) -> Option<Objection> {
    let mut objection = earlier_letter_objection(*letters.first()?)
        .with_plural("They would overtake dead letters of their streams. First replay those, which `dlq list --table outbox` shows.");
    let ids = Vec::from_iter(letters.iter().map(Uuid::to_string)).join(" ");
    let them = if letters.len() == 1 { "it" } else { "them" };
    objection.about_one.push(format!(
        "First run {}, or give {them} up.",
        command!("replay {ids}")
    ));
    Some(objection)
}

fn earlier_letter_objection(earlier: Uuid) -> Objection {
    let message = format!(
        "It could run before an earlier message of its stream, which is still dead letter \
         {earlier}."
    );
    Objection {
        overtaken: Some(earlier),
        ..Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
    }
}

/// Sorts a queue in the order of emission, unless all of its messages have better evidence. Drops
/// those whose place is unknown.
fn sort_queue(letters: &mut Vec<StreamDeadLetter>) {
    let are_all_stored = letters.iter().all(|letter| letter.version.is_some());
    let first_origin = letters[0].origin.as_ref();
    let have_one_sequence = letters.iter().all(|letter| {
        let origins = letter.origin.as_ref().zip(first_origin);
        origins.is_some_and(|(it, first)| it.has_same_sender(first) && it.sequence.is_some())
    });
    let are_all_ranked = letters.iter().all(|letter| letter.emission_rank.is_some());
    let were_all_promoted = letters.iter().all(|letter| letter.first_arrival.is_some());

    if have_one_sequence && !are_all_stored {
        letters.sort_by_key(|letter| {
            let sequence = letter.origin.as_ref().and_then(|origin| origin.sequence);
            (sequence, letter.emission_rank, letter.message_id)
        });
    } else if were_all_promoted && !are_all_ranked {
        letters.sort_by_key(|letter| {
            (
                letter.first_arrival,
                letter.first_position,
                letter.message_id,
            )
        });
    } else {
        letters.retain(|letter| letter.emission_rank.is_some());
        letters.sort_by_key(|letter| letter.emission_rank);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id_of(number: u128) -> Uuid {
        Uuid::from_u128(number)
    }

    /// An open outbox dead letter whose rank is `number`. The ids of the messages descend.
    fn letter(number: u128) -> StreamDeadLetter {
        StreamDeadLetter {
            dead_letter_id: id_of(number),
            message_id: id_of(100 - number),
            queue: DeadLetterLane {
                table: WorkTable::Outbox,
                stream_id: Uuid::max(),
                perspective: None,
            },
            message_type: "Shop.OrderPlaced".to_owned(),
            is_open: true,
            emission_rank: Some(number as i64),
            emitted_at: None,
            first_arrival: None,
            first_position: None,
            version: None,
            origin: None,
            is_event: None,
            was_stored: false,
            dead_lettered_at: Instant::Infinity,
            is_being_recovered: false,
            is_on_hold: false,
        }
    }

    fn received(number: u128, is_event: bool) -> StreamDeadLetter {
        let mut letter = letter(number);
        letter.queue.table = WorkTable::Inbox;
        letter.is_event = Some(is_event);
        letter
    }

    /// The dead letter that the one with this number has to wait for.
    fn waits_for<const N: usize>(
        letters: [StreamDeadLetter; N],
        number: u128,
        requeue: RequeueTime,
    ) -> Option<Uuid> {
        let queues = DeadLetterQueues::new(letters.to_vec());
        let batch = RequeueBatch::from([(id_of(number), requeue)]);
        queues.objection(id_of(number), &batch)?.lapses_with
    }

    #[test]
    fn a_message_waits_for_the_nearest_open_one_before_it() {
        let closed = StreamDeadLetter {
            is_open: false,
            ..letter(2)
        };
        let letters = [letter(4), letter(3), closed, letter(1)];

        assert_eq!(waits_for(letters.clone(), 1, RequeueTime::Now), None);
        assert_eq!(
            waits_for(letters.clone(), 3, RequeueTime::Now),
            Some(id_of(1))
        );
        assert_eq!(waits_for(letters, 4, RequeueTime::Now), Some(id_of(3)));
    }

    #[test]
    fn the_objection_names_the_first_dead_letter_that_was_not_selected() {
        let queues = DeadLetterQueues::new((1..=4).map(letter).collect());
        let batch = [1, 3, 4]
            .map(|number| (id_of(number), RequeueTime::Now))
            .into();

        let objection = queues.objection(id_of(4), &batch).unwrap();
        let message = objection.about_one.to_string();
        assert!(message.contains(&id_of(2).to_string()), "{message}");
    }

    #[test]
    fn the_sequence_of_one_sender_orders_events_until_all_are_stored() {
        let sent = |number, sequence| StreamDeadLetter {
            origin: Origin::new(Some("a"), None, Some(sequence)),
            ..received(number, true)
        };
        assert_eq!(
            waits_for([sent(1, 8), sent(2, 7)], 1, RequeueTime::Now),
            Some(id_of(2))
        );

        let stored = |number, sequence| StreamDeadLetter {
            version: Some(number as i32),
            ..sent(number, sequence)
        };
        assert_eq!(
            waits_for([stored(1, 8), stored(2, 7)], 2, RequeueTime::Now),
            Some(id_of(1))
        );
    }

    #[test]
    fn a_message_without_a_rank_has_no_place_unless_all_were_promoted() {
        let unranked = StreamDeadLetter {
            emission_rank: None,
            ..letter(1)
        };
        let letters = [unranked, letter(2)];
        assert_eq!(waits_for(letters.clone(), 2, RequeueTime::Now), None);

        let promoted = letters.map(|letter| StreamDeadLetter {
            first_arrival: Some(Instant::NegInfinity),
            first_position: letter.emission_rank.or(Some(1)),
            ..letter
        });
        assert_eq!(waits_for(promoted, 2, RequeueTime::Now), Some(id_of(1)));
    }

    #[test]
    fn received_commands_have_no_order() {
        assert_eq!(
            waits_for([received(1, false), received(2, true)], 2, RequeueTime::Now),
            None
        );
        assert_eq!(
            waits_for([received(1, true), received(2, false)], 2, RequeueTime::Now),
            None
        );
        assert_eq!(
            waits_for([received(1, true), received(2, true)], 2, RequeueTime::Now),
            Some(id_of(1))
        );
    }

    /// The first message of the stream, which was also dead-lettered first.
    fn oldest() -> StreamDeadLetter {
        StreamDeadLetter {
            dead_lettered_at: Instant::NegInfinity,
            ..letter(1)
        }
    }

    #[test]
    fn a_message_that_is_left_to_the_service_may_return_too_late() {
        let may_follow = |first: StreamDeadLetter, requeues: [RequeueTime; 2]| {
            let batch = [1, 2].map(id_of).into_iter().zip(requeues).collect();
            let objection =
                DeadLetterQueues::new(vec![first, letter(2)]).objection(id_of(2), &batch);
            objection.unwrap().lapses_with.is_some()
        };

        assert!(may_follow(oldest(), [RequeueTime::AtNextScan; 2]));
        assert!(
            !may_follow(letter(1), [RequeueTime::AtNextScan; 2]),
            "they were dead-lettered at the same time"
        );
        assert!(!may_follow(
            oldest(),
            [RequeueTime::AtNextScan, RequeueTime::Now]
        ));
        assert!(!may_follow(oldest(), [RequeueTime::AtRandom; 2]));
    }

    #[test]
    fn the_service_keeps_the_order_of_what_it_is_about_to_recover() {
        let letters = [
            StreamDeadLetter {
                is_being_recovered: true,
                ..oldest()
            },
            letter(2),
        ];

        assert_eq!(waits_for(letters.clone(), 2, RequeueTime::AtNextScan), None);
        assert_eq!(waits_for(letters, 2, RequeueTime::Now), Some(id_of(1)));
    }
}
