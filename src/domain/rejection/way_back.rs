//! The steps that send the parked messages after the broker has been fixed.
//!
//! No row shows that it has been. A deleted exchange also loses its bindings, and without those the
//! broker drops messages silently. So a trial goes first. RabbitMQ's error lands on the next message,
//! whatever its exchange, so the trial has to cover every destination that waits (facts §18.9).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{PARK_PURPOSE, park_rejected};
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::error_text::LASTING_REJECTION;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The most ids that a step lists. The trial has no limit, because it must be complete.
const MAX_LISTED_IDS: usize = 40;

/// A parked outbox row whose error shows a rejection.
#[derive(Clone, Debug)]
pub struct ParkedRejection {
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// The operation that has parked it with [`park_rejected`], if it has no other park. Any other
    /// may have a reason that outlasts the fix.
    pub protected_by: Option<Uuid>,
}

impl ParkedRejection {
    /// The stream, or the message if it has none.
    fn lane_id(&self) -> Uuid {
        self.stream_id.unwrap_or(self.message_id)
    }
}

/// A stream that has such a row.
#[derive(Clone, Debug)]
pub struct ParkedLane {
    /// The stream, or the message if it has none.
    pub id: Uuid,
    /// The number of waiting messages, whether or not they have failed.
    pub length: i64,
    pub destinations: Vec<String>,
    /// Whether any of them waits for something other than [`park_rejected`].
    pub has_other_park: bool,
    /// The open outbox dead letters of the stream.
    pub dead_letter_ids: Vec<Uuid>,
    pub dead_letter_destinations: Vec<String>,
    /// One of those that someone has held or promoted for a reason of their own.
    pub withheld_letter_id: Option<Uuid>,
}

impl ParkedLane {
    fn awaits_only_fix(&self) -> bool {
        !self.has_other_park && self.withheld_letter_id.is_none()
    }
}

/// The outbox rows whose errors show a rejection.
#[derive(Debug, Default)]
pub struct RejectedMessages {
    /// The newest error of those that aren't parked.
    pub unparked_error: Option<String>,
    /// The parked ones, oldest first.
    pub parked: Vec<ParkedRejection>,
    pub lanes: BTreeMap<Uuid, ParkedLane>,
}

/// A command and its purpose.
type Step = (SuggestedCommand, String);

impl RejectedMessages {
    /// The park that protects the rows which have none yet.
    pub fn park_step(&self) -> Option<Step> {
        self.unparked_error.as_ref()?;
        Some((command!("{}", park_rejected()), PARK_PURPOSE.to_owned()))
    }

    /// The steps for the time after the fix. `shown` is the message that the screen is about. It
    /// gets steps of its own if it waits for more than the fix.
    ///
    /// The steps name ids where a filter could match what someone has parked or held on purpose.
    pub fn way_back(&self, shown: Option<Uuid>) -> Vec<Step> {
        let shown = self.parked.iter().find(|row| Some(row.message_id) == shown);
        if let Some(row) = shown
            && let Some(lane) = self.lanes.get(&row.lane_id())
            && !self.awaits_only_fix(row)
        {
            return send_after_asking(row, lane);
        }

        let rows = Vec::from_iter(self.parked.iter().filter(|row| self.awaits_only_fix(row)));
        if rows.is_empty() {
            return Vec::new();
        }
        let mut seen = BTreeSet::new();
        let lanes = rows.iter().filter(|row| seen.insert(row.lane_id()));
        let lanes = Vec::from_iter(lanes.filter_map(|row| self.lanes.get(&row.lane_id())));

        let trial_lanes = choose_trial(lanes.clone());
        let (trial, rest): (Vec<_>, Vec<_>) = rows
            .iter()
            .partition(|row| trial_lanes.iter().any(|lane| lane.id == row.lane_id()));
        let mut steps = vec![(unpark(&trial), describe_trial(&trial_lanes))];
        steps.extend(self.send_rest(&rest));
        after_dead_letters(&lanes, steps)
    }

    /// Counts the streams that [`Self::way_back`] doesn't send, if there are any.
    pub fn describe_left_out(&self) -> Option<String> {
        let rows = self.parked.iter().filter(|row| !self.awaits_only_fix(row));
        let count = BTreeSet::from_iter(rows.map(ParkedRejection::lane_id)).len();
        let streams = counted(count, "stream", "streams");
        (count > 0).then(|| {
            format!(
                "The steps leave out {streams} with another park, hold or schedule. \
                 `stream blocked ID` says how to send one."
            )
        })
    }

    fn awaits_only_fix(&self, row: &ParkedRejection) -> bool {
        let lane = self.lanes.get(&row.lane_id());
        row.protected_by.is_some() && lane.is_some_and(ParkedLane::awaits_only_fix)
    }

    fn send_rest(&self, rest: &[&ParkedRejection]) -> Option<Step> {
        let park = rest.first()?.protected_by?;
        let mut others = self.parked.iter().filter(|row| !self.awaits_only_fix(row));
        // The filter would also match what is parked later, which the trial doesn't cover.
        let is_filter_exact = others.clone().next().is_none() && self.unparked_error.is_none();
        let is_whole_park = rest.iter().all(|row| row.protected_by == Some(park))
            && others.all(|row| row.protected_by != Some(park));

        let (command, purpose) = if is_filter_exact {
            let filter = command!(
                "unpark --table outbox --error-matches '{LASTING_REJECTION}' --allow-lossy"
            );
            (filter, "send the rest")
        } else if rest.len() <= MAX_LISTED_IDS {
            (unpark(rest), "send the rest")
        } else if is_whole_park {
            let undo = command!("undo {park} --allow-lossy");
            (undo, "send the rest (this skips what has been sent)")
        } else {
            let first = unpark(&rest[..MAX_LISTED_IDS]);
            (first, "send these, and come back here for the next ones")
        };
        Some((
            command,
            format!("if the whole trial has arrived, {purpose}"),
        ))
    }
}

/// Chooses the shortest stream of each destination, because a trial that fails is lost.
fn choose_trial(mut lanes: Vec<&ParkedLane>) -> Vec<&ParkedLane> {
    lanes.sort_by_key(|lane| lane.length);
    let mut shortest = BTreeMap::new();
    for &lane in &lanes {
        for destination in &lane.destinations {
            shortest.entry(destination).or_insert(lane);
        }
    }

    // A long stream that can't be avoided may cover other destinations too.
    let mut shortest = Vec::from_iter(shortest);
    shortest.sort_by_key(|(_, lane)| Reverse(lane.length));
    let mut trial: Vec<&ParkedLane> = Vec::new();
    for (destination, lane) in shortest {
        if !trial.iter().any(|it| it.destinations.contains(destination)) {
            trial.push(lane);
        }
    }

    if trial.is_empty() {
        trial.extend(lanes.first());
    }
    trial
}

/// The steps for a row that someone may want to keep waiting after the fix.
fn send_after_asking(row: &ParkedRejection, lane: &ParkedLane) -> Vec<Step> {
    let receivers = name_receivers(lane.destinations.iter());
    let length = counted(lane.length, "message", "messages");
    let send = |condition: &str| {
        let purpose = format!(
            "after the fix, send up to {length}{condition}, and check that all arrive at {receivers}"
        );
        (unpark(&[row]), purpose)
    };
    let Some(letter) = lane.withheld_letter_id else {
        let step = send(match row.protected_by {
            Some(_) => "",
            None => " if whoever parked the first agrees",
        });
        return after_dead_letters(&[lane], vec![step]);
    };

    let purpose = "see who is holding back a dead letter of this stream";
    vec![
        (command!("dlq show {letter}"), purpose.to_owned()),
        send(" without it if they agree"),
    ]
}

/// Puts the replay of the streams' dead letters before the steps that would overtake them. If one
/// step can't name them all, it is the only one.
fn after_dead_letters(lanes: &[&ParkedLane], mut steps: Vec<Step>) -> Vec<Step> {
    let letters = Vec::from_iter(lanes.iter().flat_map(|lane| &lane.dead_letter_ids).copied());
    if letters.is_empty() {
        return steps;
    }

    let ids = join_ids(letters.iter().copied().take(MAX_LISTED_IDS));
    let replay = command!("replay {ids} --table outbox --allow-lossy");
    if letters.len() > MAX_LISTED_IDS {
        let purpose = "after the fix, replay these, check that they arrive, and come back here";
        return vec![(replay, purpose.to_owned())];
    }

    let receivers = name_receivers(lanes.iter().flat_map(|lane| &lane.dead_letter_destinations));
    let purpose = format!(
        "after the fix, replay these first, and go on only when all have arrived at {receivers}"
    );
    steps.insert(0, (replay, purpose));
    steps
}

fn describe_trial(lanes: &[&ParkedLane]) -> String {
    let length: i64 = lanes.iter().map(|lane| lane.length).sum();
    format!(
        "after the fix, send a trial of {}, and check that it arrives at {}",
        counted(length, "message", "messages"),
        name_receivers(lanes.iter().flat_map(|lane| &lane.destinations))
    )
}

fn name_receivers<'d>(destinations: impl Iterator<Item = &'d String>) -> String {
    let destinations = BTreeSet::from_iter(destinations.map(String::as_str));
    if destinations.is_empty() {
        return "the receivers".to_owned();
    }
    list_in_prose(&Vec::from_iter(destinations))
}

fn unpark(rows: &[&ParkedRejection]) -> SuggestedCommand {
    let ids = join_ids(rows.iter().map(|row| row.message_id));
    command!("unpark {ids} --table outbox --allow-lossy")
}

fn join_ids(ids: impl Iterator<Item = Uuid>) -> String {
    Vec::from_iter(ids.map(|id| id.to_string())).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parks the head of each stream. A stream is given as the destinations of its messages, with a
    /// letter for each, and its head has its index as its id.
    fn parked(streams: &[&str]) -> RejectedMessages {
        let mut messages = RejectedMessages::default();
        for (number, stream) in (0..).zip(streams) {
            let id = Uuid::from_u128(number + 1000);
            messages.parked.push(ParkedRejection {
                message_id: Uuid::from_u128(number),
                stream_id: Some(id),
                protected_by: Some(Uuid::max()),
            });

            let letters = stream.chars().filter(char::is_ascii_alphabetic);
            let lane = ParkedLane {
                id,
                length: stream.len().try_into().unwrap(),
                destinations: letters.map(String::from).collect(),
                has_other_park: false,
                dead_letter_ids: Vec::new(),
                dead_letter_destinations: Vec::new(),
                withheld_letter_id: None,
            };
            messages.lanes.insert(id, lane);
        }
        messages
    }

    fn lane(messages: &mut RejectedMessages, index: usize) -> &mut ParkedLane {
        messages.lanes.values_mut().nth(index).unwrap()
    }

    fn named_heads((command, _): &Step) -> Vec<u128> {
        let line = command.line();
        let ids = line.split(' ').filter_map(|word| word.parse::<Uuid>().ok());
        ids.map(|id| id.as_u128()).collect()
    }

    fn trial(streams: &[&str]) -> Vec<u128> {
        named_heads(&parked(streams).way_back(None)[0])
    }

    fn last_step(messages: &RejectedMessages) -> Step {
        messages.way_back(None).pop().unwrap()
    }

    #[test]
    fn the_trial_has_the_shortest_stream_of_each_destination() {
        assert_eq!(trial(&["aaa", "aa", "aa"]), [1]);
        assert_eq!(trial(&["a", "bbbb", "bb", "b"]), [0, 3]);
        assert_eq!(trial(&["a", "ab", "abbbb"]), [1]);
        assert_eq!(trial(&["abc", "a", "b"]), [0]);

        let steps = parked(&["c", "ab"]).way_back(None);
        assert!(steps[0].1.ends_with("arrives at a, b and c"), "{steps:?}");
    }

    #[test]
    fn a_message_without_a_destination_proves_nothing() {
        assert_eq!(trial(&["-", "aa"]), [1]);
        assert_eq!(trial(&["--", "-"]), [1]);
    }

    #[test]
    fn a_trial_is_never_cut_short() {
        let letters = Vec::from_iter(('a'..='z').chain('A'..='Z').map(String::from));
        let streams = Vec::from_iter(letters.iter().map(String::as_str));

        assert_eq!(trial(&streams).len(), streams.len());
    }

    #[test]
    fn a_park_with_another_reason_gets_a_step_only_on_its_own_screen() {
        let mut messages = parked(&["a"]);
        messages.parked[0].protected_by = None;

        assert!(messages.way_back(None).is_empty());
        let (_, purpose) = &messages.way_back(Some(Uuid::nil()))[0];
        assert!(purpose.contains("up to 1 message if whoever parked"));
        assert!(messages.describe_left_out().unwrap().contains("1 stream"));
        assert_eq!(parked(&["a"]).describe_left_out(), None);
    }

    #[test]
    fn the_rest_never_includes_what_someone_has_withheld() {
        let mut messages = parked(&["a"; 100]);
        assert!(last_step(&messages).0.line().contains("--error-matches"));

        messages.parked[1].protected_by = None;
        assert!(last_step(&messages).0.line().contains("undo"));

        lane(&mut messages, 2).withheld_letter_id = Some(Uuid::nil());
        lane(&mut messages, 3).has_other_park = true;
        assert_eq!(named_heads(&last_step(&messages))[..2], [4, 5]);
    }

    #[test]
    fn the_rest_never_includes_what_is_parked_after_the_trial_was_chosen() {
        let mut messages = parked(&["a", "a"]);
        messages.unparked_error = Some(String::new());

        assert_eq!(named_heads(&last_step(&messages)), [1]);
    }

    #[test]
    fn the_replay_names_the_destinations_that_the_trial_may_lack() {
        let mut messages = parked(&["a"]);
        lane(&mut messages, 0).dead_letter_ids = vec![Uuid::nil()];
        lane(&mut messages, 0).dead_letter_destinations = vec!["b".to_owned()];

        assert!(messages.way_back(None)[0].1.ends_with("arrived at b"));
    }

    #[test]
    fn nothing_is_unparked_before_all_dead_letters_were_named() {
        let mut messages = parked(&["a", "a"]);
        lane(&mut messages, 1).dead_letter_ids = (0..100).map(Uuid::from_u128).collect();

        assert!(last_step(&messages).0.line().contains("replay"));
    }
}
