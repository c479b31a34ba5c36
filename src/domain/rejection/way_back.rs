//! The steps that send the parked messages after the broker has been fixed.
//!
//! No row shows that it has been. A deleted exchange also loses its bindings, and without those the
//! broker drops messages silently. So a trial goes first. RabbitMQ's error lands on the next message,
//! whatever its exchange, so the trial has to cover every destination that waits (facts §18.9).
//!
//! A trial takes only the first messages of streams. If those lack a destination, another trial
//! follows with the next ones.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{PARK_PURPOSE, park_rejected};
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::error_text::LASTING_REJECTION;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The most ids that a step lists. Sending a trial again has no limit, because it must be complete.
const MAX_LISTED_IDS: usize = 40;
/// No row shows the order of a command, and waiting would only make it later.
const REPLAY_FLAGS: &str = "--table outbox --assume-broker-fixed --allow-unknown-order";

/// A parked outbox row whose error shows a rejection, or that a trial has parked behind itself.
#[derive(Clone, Debug)]
pub struct ParkedRejection {
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    pub destination: Option<String>,
    /// The trial or [`park_rejected`] that has parked it, if it has no other park. Any other may have a
    /// reason that outlasts the fix.
    pub protected_by: Option<Uuid>,
    /// Whether that park is the reader's.
    pub is_own: bool,
    /// Whether it has no such error.
    pub is_behind_trial: bool,
}

/// A message that was sent to test the broker: a trial, or a dead letter of a parked stream.
#[derive(Clone, Debug)]
pub struct TrialMessage {
    pub operation_id: Uuid,
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    pub destination: Option<String>,
    /// Whether it is a trial, and no more rejected messages have been parked since.
    pub is_current: bool,
    /// Whether it is still in the outbox.
    pub is_queued: bool,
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
    /// The trials since those were parked, oldest first.
    pub tried: Vec<TrialMessage>,
}

/// A command and its purpose.
type Step = (SuggestedCommand, String);

type Head<'m> = (&'m ParkedRejection, &'m ParkedLane);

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
        let mut queued = self.tried.iter().filter(|it| it.is_queued);
        if let Some(trial) = queued.find(|it| !self.is_parked(it.message_id)) {
            let purpose =
                "the trial is still in the outbox, so see why, or wait and come back here";
            return vec![(
                command!("message show {}", trial.message_id),
                purpose.to_owned(),
            )];
        }

        let shown = self.parked.iter().find(|row| Some(row.message_id) == shown);
        if let Some(row) = shown
            && let Some(lane) = self.lanes.get(&row.lane_id())
            && !self.awaits_only_fix(row)
        {
            return self.send_after_asking(row, lane);
        }

        let heads = self.heads();
        let trial = self.choose_among(&heads);
        let mut steps = Vec::from_iter(self.send_trial_again());
        if !trial.is_empty() {
            let when = if self.has_current_trial() {
                "if it has arrived, send another trial"
            } else {
                "after the fix, send a trial"
            };
            let messages = counted(trial.len(), "message", "messages");
            steps.push((
                command!("unpark --trial{}", flag_for_others(&trial)),
                format!("{when} of {messages}"),
            ));
        }
        if self.has_current_trial() {
            let untried = self.find_untried(&heads);
            let condition = if untried.is_empty() {
                "if it has arrived everywhere".to_owned()
            } else {
                format!(
                    "without a trial for {}",
                    name_receivers(untried.into_iter())
                )
            };
            let rest = self.send_rest().into_iter();
            steps.extend(rest.map(|(step, purpose)| (step, format!("{condition}, {purpose}"))));
        }
        after_dead_letters(&Vec::from_iter(heads.iter().map(|(_, lane)| *lane)), steps)
    }

    /// The messages that `unpark --trial` sends. None of them overtakes a dead letter.
    pub fn choose_trial(&self) -> Vec<&ParkedRejection> {
        let mut heads = self.heads();
        heads.retain(|(_, lane)| lane.dead_letter_ids.is_empty());
        self.choose_among(&heads)
    }

    /// Says why [`Self::choose_trial`] has found nothing.
    pub fn explain_lack_of_trial(&self) -> &'static str {
        let heads = self.heads();
        if !self.choose_among(&heads).is_empty() {
            "a trial would overtake the dead letters of its stream"
        } else if heads.is_empty() {
            "no stream is parked only because of a rejected publish; to send another message as a trial, name it"
        } else {
            "every destination has had its trial"
        }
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

    fn is_parked(&self, message: Uuid) -> bool {
        self.parked.iter().any(|row| row.message_id == message)
    }

    fn has_current_trial(&self) -> bool {
        self.tried.iter().any(|it| it.is_current)
    }

    /// The first parked row of each stream that waits only for the fix.
    fn heads(&self) -> Vec<Head<'_>> {
        let mut seen = BTreeSet::new();
        let rows = self.parked.iter().filter(|row| self.awaits_only_fix(row));
        rows.filter(|row| seen.insert(row.lane_id()))
            .filter_map(|row| Some((row, self.lanes.get(&row.lane_id())?)))
            .collect()
    }

    /// The destinations in these streams that no current trial has gone to.
    fn find_untried<'m>(&self, heads: &[Head<'m>]) -> BTreeSet<&'m String> {
        let mut untried =
            BTreeSet::from_iter(heads.iter().flat_map(|(_, lane)| &lane.destinations));
        let current = self.tried.iter().filter(|it| it.is_current);
        for destination in current.filter_map(|it| it.destination.as_ref()) {
            untried.remove(destination);
        }
        untried
    }

    /// Chooses a head for each untried destination, or else one that such a message waits behind.
    fn choose_among<'m>(&self, heads: &[Head<'m>]) -> Vec<&'m ParkedRejection> {
        let mut heads = heads.to_vec();
        // Without a second message to park, a new one could overtake a trial that has to be repeated.
        heads.sort_by_key(|(_, lane)| (lane.length < 2, lane.length));

        let mut untried = self.find_untried(&heads);
        let mut trial = heads.clone();
        trial.retain(|(row, _)| {
            row.destination
                .as_ref()
                .is_some_and(|it| untried.remove(it))
        });
        for destination in untried {
            let has_it = |(_, lane): &&Head<'_>| lane.destinations.contains(destination);
            if !trial.iter().any(|head| has_it(&head)) {
                trial.extend(heads.iter().find(has_it));
            }
        }

        if trial.is_empty() && !self.has_current_trial() {
            trial.extend(heads.first());
        }
        trial.into_iter().map(|(row, _)| row).collect()
    }

    /// Resends the last trial of each stream. Nobody goes on from one that hasn't arrived.
    fn send_trial_again(&self) -> Option<Step> {
        let lane = |it: &TrialMessage| it.stream_id.unwrap_or(it.message_id);
        let newest = BTreeMap::from_iter(self.tried.iter().map(|it| (lane(it), it.operation_id)));
        let last = self
            .tried
            .iter()
            .filter(|it| newest[&lane(it)] == it.operation_id && !it.is_queued);
        let last = BTreeMap::from_iter(last.map(|it| (it.message_id, it.destination.as_ref())));
        if last.is_empty() {
            return None;
        }

        let ids = join_ids(last.keys().copied());
        let receivers = name_receivers(last.into_values().flatten());
        Some((
            command!("replay {ids} --resend {REPLAY_FLAGS}"),
            format!("if the trial hasn't arrived at {receivers}, fix the broker and send it again"),
        ))
    }

    fn send_rest(&self) -> Vec<(SuggestedCommand, &'static str)> {
        let (rest, others): (Vec<_>, Vec<_>) = self
            .parked
            .iter()
            .partition(|row| self.awaits_only_fix(row));
        if rest.is_empty() {
            return Vec::new();
        }
        if rest.len() <= MAX_LISTED_IDS {
            return vec![(unpark(&rest), "send the rest")];
        }

        let (behind_trial, rejected): (Vec<&ParkedRejection>, Vec<_>) =
            rest.iter().partition(|row| row.is_behind_trial);
        let parks = BTreeSet::from_iter(rejected.iter().filter_map(|row| row.protected_by));
        let whole_park = parks.first().filter(|&&park| {
            parks.len() == 1 && others.iter().all(|row| row.protected_by != Some(park))
        });

        let others_flag = flag_for_others(&rejected);
        // The filter would also match what is parked later, which the trial doesn't cover.
        let mut steps = if others.is_empty() && self.unparked_error.is_none() {
            let filter = command!(
                "unpark --table outbox --error-matches '{LASTING_REJECTION}' --assume-broker-fixed{others_flag}"
            );
            vec![(filter, "send the rest")]
        } else if let Some(park) = whole_park {
            let undo = command!("undo {park} --assume-broker-fixed{others_flag}");
            vec![(undo, "send the rest (this skips what has been sent)")]
        } else {
            let first = unpark(&rest[..MAX_LISTED_IDS]);
            return vec![(first, "send these, and come back here for the next ones")];
        };
        if !behind_trial.is_empty() {
            steps.push((
                unpark(&behind_trial),
                "send the rest of the trial's streams",
            ));
        }
        steps
    }

    /// The steps for a row that someone may want to keep waiting after the fix.
    fn send_after_asking(&self, row: &ParkedRejection, lane: &ParkedLane) -> Vec<Step> {
        let overtakes = match lane.withheld_letter_id {
            Some(_) => " --allow-out-of-order",
            None => "",
        };
        let send = |condition: &str| {
            let mut steps = Vec::from_iter(self.send_trial_again());
            steps.push(
                if self.has_current_trial() && self.find_untried(&[(row, lane)]).is_empty() {
                    let length = counted(lane.length, "message", "messages");
                    (
                        unpark_with(&[row], overtakes),
                        format!("if it has arrived, send up to {length}{condition}"),
                    )
                } else {
                    let trial = command!("unpark {} --trial{overtakes}", row.message_id);
                    (trial, format!("after the fix, send a trial{condition}"))
                },
            );
            steps
        };
        let Some(letter) = lane.withheld_letter_id else {
            let steps = send(match row.protected_by {
                Some(_) => "",
                None => " if whoever parked the first agrees",
            });
            return after_dead_letters(&[lane], steps);
        };

        let purpose = "see who is holding back a dead letter of this stream";
        let mut steps = vec![(command!("dlq show {letter}"), purpose.to_owned())];
        steps.extend(send(" without it if they agree"));
        steps
    }
}

/// Puts the replay of the streams' dead letters before the steps that would overtake them. If one
/// step can't name them all, it is the only one.
fn after_dead_letters(lanes: &[&ParkedLane], mut steps: Vec<Step>) -> Vec<Step> {
    let letters = Vec::from_iter(lanes.iter().flat_map(|lane| &lane.dead_letter_ids).copied());
    if letters.is_empty() {
        return steps;
    }

    let ids = join_ids(letters.iter().copied().take(MAX_LISTED_IDS));
    let replay = command!("replay {ids} {REPLAY_FLAGS}");
    if letters.len() > MAX_LISTED_IDS {
        let purpose = "after the fix, replay these even if their order is unknown, check that they \
                       arrive, and come back here";
        return vec![(replay, purpose.to_owned())];
    }

    let receivers = name_receivers(lanes.iter().flat_map(|lane| &lane.dead_letter_destinations));
    let purpose = format!(
        "after the fix, replay these first even if their order is unknown, and go on only when all \
         have arrived at {receivers}"
    );
    steps.insert(0, (replay, purpose));
    steps
}

fn name_receivers<'d>(destinations: impl Iterator<Item = &'d String>) -> String {
    let destinations = BTreeSet::from_iter(destinations.map(String::as_str));
    if destinations.is_empty() {
        return "the receivers".to_owned();
    }
    list_in_prose(&Vec::from_iter(destinations))
}

fn unpark(rows: &[&ParkedRejection]) -> SuggestedCommand {
    unpark_with(rows, "")
}

fn unpark_with(rows: &[&ParkedRejection], flags: &str) -> SuggestedCommand {
    let ids = join_ids(rows.iter().map(|row| row.message_id));
    command!(
        "unpark {ids} --table outbox --assume-broker-fixed{flags}{}",
        flag_for_others(rows)
    )
}

/// A park that only waits for the fix may be ended by the next shift. Any other needs a decision.
fn flag_for_others(rows: &[&ParkedRejection]) -> &'static str {
    if rows
        .iter()
        .any(|row| row.protected_by.is_some() && !row.is_own)
    {
        " --include-postponed"
    } else {
        ""
    }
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
                destination: stream.get(..1).filter(|it| *it != "-").map(String::from),
                protected_by: Some(Uuid::max()),
                is_own: true,
                is_behind_trial: false,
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

    fn chosen(messages: &RejectedMessages) -> Vec<u128> {
        let trial = messages.choose_trial().into_iter();
        Vec::from_iter(BTreeSet::from_iter(
            trial.map(|row| row.message_id.as_u128()),
        ))
    }

    fn trial(streams: &[&str]) -> Vec<u128> {
        chosen(&parked(streams))
    }

    /// Like [`parked`], after a trial to the destination `a`.
    fn tried(streams: &[&str]) -> RejectedMessages {
        let trial = TrialMessage {
            message_id: Uuid::from_u128(999),
            stream_id: None,
            destination: Some("a".to_owned()),
            is_current: true,
            is_queued: false,
            operation_id: Uuid::max(),
        };
        RejectedMessages {
            tried: vec![trial],
            ..parked(streams)
        }
    }

    fn last_step(messages: &RejectedMessages) -> Step {
        messages.way_back(None).pop().unwrap()
    }

    #[test]
    fn the_trial_has_a_head_for_each_destination_and_prefers_one_with_a_follower() {
        assert_eq!(trial(&["aaa", "a", "aa", "aa"]), [2]);
        assert_eq!(trial(&["a", "bbbb", "bb", "b"]), [0, 2]);
        assert_eq!(trial(&["abc", "a", "b"]), [0, 2]);
        assert_eq!(trial(&["aa", "aab", "aaab"]), [0, 1]);
    }

    #[test]
    fn a_message_without_a_destination_proves_nothing() {
        assert_eq!(trial(&["--", "aaa"]), [1]);
        assert_eq!(trial(&["--", "-"]), [0]);
    }

    #[test]
    fn a_destination_gets_one_trial_until_more_is_rejected() {
        assert!(chosen(&tried(&["aa", "a"])).is_empty());

        let mut messages = tried(&["aa", "ab"]);
        assert_eq!(chosen(&messages), [1]);
        assert!(last_step(&messages).1.starts_with("without a trial for b"));

        messages.tried[0].is_current = false;
        assert_eq!(chosen(&messages), [0, 1]);
        let steps = messages.way_back(None);
        assert_eq!((named_heads(&steps[0]), steps.len()), (vec![999], 2));
    }

    #[test]
    fn a_park_with_another_reason_gets_a_step_only_on_its_own_screen() {
        let mut messages = parked(&["a"]);
        messages.parked[0].protected_by = None;

        assert!(messages.way_back(None).is_empty());
        let (_, purpose) = &messages.way_back(Some(Uuid::nil()))[0];
        assert!(purpose.contains("a trial if whoever parked"));
        assert!(messages.describe_left_out().unwrap().contains("1 stream"));
        assert_eq!(parked(&["a"]).describe_left_out(), None);
    }

    #[test]
    fn the_rest_never_includes_what_someone_has_withheld() {
        let mut messages = tried(&["a"; 100]);
        assert!(last_step(&messages).0.line().contains("--error-matches"));

        messages.parked[1].protected_by = None;
        assert!(last_step(&messages).0.line().contains("undo"));

        lane(&mut messages, 2).withheld_letter_id = Some(Uuid::nil());
        lane(&mut messages, 3).has_other_park = true;
        assert_eq!(named_heads(&last_step(&messages))[..2], [0, 4]);
    }

    #[test]
    fn the_rest_includes_what_a_trial_has_parked() {
        let mut messages = tried(&["a"; 100]);
        messages.parked[7].is_behind_trial = true;

        assert_eq!(named_heads(&last_step(&messages)), [7]);
    }

    #[test]
    fn the_rest_never_includes_what_is_parked_after_the_trial_was_chosen() {
        let mut messages = tried(&["a"; 100]);
        messages.unparked_error = Some(String::new());

        assert!(last_step(&messages).0.line().contains("undo"));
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
