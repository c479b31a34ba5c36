//! Whether earlier messages of the stream are still dead letters, which a message would overtake if it ran now.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::domain::change::Objection;
use crate::domain::rerun::{ALLOW_OUT_OF_ORDER, Route};
use crate::domain::tables::WorkTable;
use crate::domain::tools::instant::Instant;

/// The messages that have an order among themselves (facts §4).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LetterQueue {
    pub table: WorkTable,
    pub stream_id: Uuid,
    pub perspective: Option<String>,
}

/// A dead letter, with what tells the place of its message in the stream.
#[derive(Clone, Debug)]
pub struct StreamLetter {
    pub dead_letter_id: Uuid,
    pub message_id: Uuid,
    pub queue: LetterQueue,
    pub message_type: String,
    /// Its message has yet to run: it is not requeued, recovered or given up.
    pub is_open: bool,
    /// The id of the message, or of a projection item's event.
    pub ordering_id: Uuid,
    /// The version of its event in the event store.
    pub version: Option<i32>,
    /// The service that sent a received message, and its commit sequence there.
    pub origin: Option<(String, i64)>,
    /// Whether a received message is an event, if that is known.
    pub is_event: Option<bool>,
    /// The service has stored its event, which fixes its version.
    pub was_stored: bool,
    pub dead_lettered_at: Instant,
    /// The service will requeue it at its next scan.
    pub is_being_recovered: bool,
}

impl StreamLetter {
    /// Commands in the inbox neither block nor wait.
    fn has_a_place(&self) -> bool {
        self.queue.table != WorkTable::Inbox || self.is_event == Some(true)
    }

    /// Whether this message has to run before `later` can be requeued by `route`.
    fn holds_back(&self, later: &Self, route: Route) -> bool {
        let is_on_its_way = self.is_being_recovered && self.is_recovered_before(later, route);
        self.is_open && self.message_id != later.message_id && !is_on_its_way
    }

    /// Whether the service would requeue this message before `later` returns by `route`. It recovers the oldest dead
    /// letter first.
    fn is_recovered_before(&self, later: &Self, route: Route) -> bool {
        route == Route::Recovery && self.dead_lettered_at <= later.dead_lettered_at
    }
}

/// The dead letters that a change requeues, and how.
pub type Routes = BTreeMap<Uuid, Route>;

/// The dead letters of some streams, in the order of their messages.
#[derive(Debug, Default)]
pub struct DeadLetterQueues {
    queues: Vec<Vec<StreamLetter>>,
    /// The queue of each dead letter, and its index there.
    places: BTreeMap<Uuid, (usize, usize)>,
}

impl DeadLetterQueues {
    /// `items_by_version` says that projections follow event versions rather than ids (facts §1.5).
    pub fn new(letters: Vec<StreamLetter>, items_by_version: bool) -> Self {
        let mut by_queue: BTreeMap<LetterQueue, Vec<StreamLetter>> = BTreeMap::new();
        for letter in letters.into_iter().filter(StreamLetter::has_a_place) {
            by_queue.entry(letter.queue.clone()).or_default().push(letter);
        }

        let mut sorted = Self::default();
        for (queue, mut letters) in by_queue {
            let follows_versions = queue.table != WorkTable::Perspective || items_by_version;
            sort(&mut letters, follows_versions);
            for (index, letter) in letters.iter().enumerate() {
                sorted.places.insert(letter.dead_letter_id, (sorted.queues.len(), index));
            }
            sorted.queues.push(letters);
        }
        sorted
    }

    /// Whether the dead letter is one of several received events in its stream, not all of which have a version yet.
    pub fn is_contested(&self, dead_letter: Uuid) -> bool {
        let Some(&(queue, _)) = self.places.get(&dead_letter) else { return false };
        let queue = &self.queues[queue];
        let is_unstored =
            |letter: &StreamLetter| letter.queue.table == WorkTable::Inbox && !letter.was_stored;
        queue.len() > 1 && queue.iter().any(is_unstored)
    }

    /// Objects if the message would overtake an earlier one.
    ///
    /// The objection lapses if the change also requeues the nearest earlier message, which is judged in the same way.
    /// It names the first one that is missing from `batch`, because the operator has to decide about that one.
    pub fn objection(&self, dead_letter: Uuid, batch: &Routes) -> Option<Objection> {
        let route = *batch.get(&dead_letter)?;
        let &(queue, index) = self.places.get(&dead_letter)?;
        let letter = &self.queues[queue][index];
        let mut earlier = self.queues[queue][..index].iter().filter(|other| other.holds_back(letter, route));
        let nearest = earlier.clone().next_back()?;

        let objection = |earlier: &StreamLetter, advice: &str| {
            let message = format!(
                "it would run before an earlier message of its stream, which is still dead letter {}; {advice}",
                earlier.dead_letter_id
            );
            Objection::unless(ALLOW_OUT_OF_ORDER, "out-of-order", message)
        };

        let is_left_to_service = batch.get(&nearest.dead_letter_id) == Some(&Route::Recovery);
        if is_left_to_service && !nearest.is_recovered_before(letter, route) {
            return Some(objection(nearest, "try again once the service has requeued that one"));
        }

        let named = earlier.find(|other| !batch.contains_key(&other.dead_letter_id)).unwrap_or(nearest);
        Some(objection(named, "requeue that one too, or give it up").lapsing_with(nearest.dead_letter_id))
    }
}

/// Sorts a queue by the best evidence that all of its messages have, and drops those whose place is unknown.
fn sort(letters: &mut Vec<StreamLetter>, follows_versions: bool) {
    let sender = |letter: &StreamLetter| letter.origin.as_ref().map(|(service, _)| service.clone());
    let has_one_origin =
        letters.iter().all(|letter| letter.origin.is_some() && sender(letter) == sender(&letters[0]));

    if follows_versions && letters.iter().all(|letter| letter.version.is_some()) {
        letters.sort_by_key(|letter| letter.version);
    } else if has_one_origin {
        letters.sort_by_key(|letter| {
            (letter.origin.as_ref().map(|&(_, sequence)| sequence), letter.ordering_id)
        });
    } else {
        // Projections follow any id. Elsewhere an id stands for the time, which only a UUIDv7 has.
        letters.retain(|letter| {
            letter.queue.table == WorkTable::Perspective || letter.ordering_id.get_version_num() == 7
        });
        letters.sort_by_key(|letter| letter.ordering_id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn letter_id(number: u128) -> Uuid {
        Uuid::from_u128(number)
    }

    /// An open outbox dead letter whose UUIDv7 sorts by `number`.
    fn letter(number: u128) -> StreamLetter {
        let message_id = Uuid::from_u128(0x0190_a000_0000_7000_8000_0000_0000_0000 + number);
        StreamLetter {
            dead_letter_id: letter_id(number),
            message_id,
            queue: LetterQueue { table: WorkTable::Outbox, stream_id: Uuid::max(), perspective: None },
            message_type: "Shop.OrderPlaced".to_owned(),
            is_open: true,
            ordering_id: message_id,
            version: None,
            origin: None,
            is_event: None,
            was_stored: false,
            dead_lettered_at: Instant::NegInfinity,
            is_being_recovered: false,
        }
    }

    fn received(number: u128, is_event: bool) -> StreamLetter {
        let mut letter = letter(number);
        letter.queue.table = WorkTable::Inbox;
        letter.is_event = Some(is_event);
        letter
    }

    /// The dead letter that the one with this number has to wait for.
    fn waits_for<const N: usize>(letters: [StreamLetter; N], number: u128, route: Route) -> Option<Uuid> {
        let queues = DeadLetterQueues::new(letters.to_vec(), true);
        queues.objection(letter_id(number), &Routes::from([(letter_id(number), route)]))?.lapses_with
    }

    #[test]
    fn a_message_waits_for_the_nearest_open_one_before_it() {
        let closed = StreamLetter { is_open: false, ..letter(2) };
        let letters = [letter(4), letter(3), closed, letter(1)];

        assert_eq!(waits_for(letters.clone(), 1, Route::Replay), None);
        assert_eq!(waits_for(letters.clone(), 3, Route::Replay), Some(letter_id(1)));
        assert_eq!(waits_for(letters, 4, Route::Replay), Some(letter_id(3)));
    }

    #[test]
    fn the_objection_names_the_first_dead_letter_that_was_not_selected() {
        let queues = DeadLetterQueues::new((1..=4).map(letter).collect(), true);
        let batch = [1, 3, 4].map(|number| (letter_id(number), Route::Replay)).into();

        let objection = queues.objection(letter_id(4), &batch).unwrap();
        assert!(objection.message.contains(&letter_id(2).to_string()), "{}", objection.message);
    }

    #[test]
    fn versions_and_commit_sequences_outrank_ids() {
        let stored = |number, version| StreamLetter { version: Some(version), ..letter(number) };
        assert_eq!(waits_for([stored(1, 8), stored(2, 7)], 1, Route::Replay), Some(letter_id(2)));

        let sent = |number, sequence| StreamLetter {
            origin: Some(("a".to_owned(), sequence)),
            ..received(number, true)
        };
        assert_eq!(waits_for([sent(1, 8), sent(2, 7)], 1, Route::Replay), Some(letter_id(2)));
    }

    #[test]
    fn a_random_id_is_no_evidence() {
        let random = StreamLetter { ordering_id: Uuid::from_u128(1), ..letter(1) };
        assert_eq!(waits_for([random, letter(2)], 2, Route::Replay), None);
    }

    #[test]
    fn received_commands_have_no_order() {
        assert_eq!(waits_for([received(1, false), received(2, true)], 2, Route::Replay), None);
        assert_eq!(waits_for([received(1, true), received(2, false)], 2, Route::Replay), None);
        assert_eq!(waits_for([received(1, true), received(2, true)], 2, Route::Replay), Some(letter_id(1)));
    }

    #[test]
    fn a_message_that_is_left_to_the_service_may_return_too_late() {
        let may_follow = |first: StreamLetter, route| {
            let batch = Routes::from([(letter_id(1), Route::Recovery), (letter_id(2), route)]);
            let objection =
                DeadLetterQueues::new(vec![first, letter(2)], true).objection(letter_id(2), &batch);
            objection.unwrap().lapses_with.is_some()
        };
        let died_last = StreamLetter { dead_lettered_at: Instant::Infinity, ..letter(1) };

        assert!(may_follow(letter(1), Route::Recovery));
        assert!(!may_follow(letter(1), Route::Replay));
        assert!(!may_follow(died_last, Route::Recovery));
    }

    #[test]
    fn the_service_keeps_the_order_of_what_it_is_about_to_recover() {
        let letters = [StreamLetter { is_being_recovered: true, ..letter(1) }, letter(2)];

        assert_eq!(waits_for(letters.clone(), 2, Route::Recovery), None);
        assert_eq!(waits_for(letters, 2, Route::Replay), Some(letter_id(1)));
    }
}
