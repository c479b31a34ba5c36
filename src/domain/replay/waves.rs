//! Sends an outbox stream in order although the service sorts what it claims by id (facts §19.2).
//!
//! A *wave* is a run of messages whose ids ascend. Only one wave of a stream is due at a time. The
//! later ones are [set aside](crate::domain::claim_window), so that they take no place in the claim's
//! window. Each has [its own time](schedule_stream), so that they go in order if the replay is killed.
//!
//! Their mark is a `lease_expiry` that is [`MARK_OFFSET`] before their schedule. So it is void as
//! soon as anyone gives the row another time, even with SQL.

use std::time::Duration;

use serde_json::Value;
use strum::VariantArray;
use uuid::Uuid;

/// The flag that sends everything at once.
pub const NO_WAVES: &str = "--no-waves";

/// How far ahead the next wave is scheduled.
const WAVE_WAIT: Duration = Duration::from_secs(120);
/// The time between two waves. An idle worker can take 20 seconds to notice one.
const WAVE_GAP: Duration = Duration::from_secs(25);
/// The gaps of a stream shrink to fit into this, because its new messages wait that long.
const MAX_SPAN: Duration = Duration::from_secs(3600);
/// Waves are released ahead of their times. The others are moved up once that has saved this much.
const MAX_SLACK: Duration = Duration::from_secs(600);
/// How far ahead the last wave can be.
pub const LONGEST_WAIT: Duration = WAVE_WAIT.saturating_add(MAX_SPAN).saturating_add(MAX_SLACK);
/// The number is arbitrary, but the lease must have expired.
pub const MARK_OFFSET: Duration = Duration::from_secs(1_000_000_000);
/// How often a process makes sure of the lock which shows that it sends the waves. That takes another
/// connection, which shorter waves do without.
pub const LOCK_INTERVAL: Duration = Duration::from_secs(5);
/// Waves without that lock count as abandoned after this.
pub const LOCK_GRACE: Duration = LOCK_INTERVAL.saturating_mul(2);
/// How long to wait for any message to leave.
pub const STALL_LIMIT: Duration = Duration::from_secs(30);
/// How long messages that the replay didn't requeue may wait behind its waves.
pub const FOLLOWER_LIMIT: Duration = Duration::from_secs(300);
/// How long those messages get waves after the replayed ones have gone, unless their number falls.
/// A busy stream would otherwise fall ever further behind.
pub const CATCH_UP_LIMIT: Duration = Duration::from_secs(5);
/// How long a command that was told to stop keeps sending those messages in waves.
pub const STOP_GRACE: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum LineState {
    Due,
    /// A worker has it.
    Running,
    /// It waits for an earlier wave.
    InWave,
    /// It waits for another reason, and blocks the messages behind it.
    Postponed,
}

/// A message that waits in an outbox stream.
#[derive(Clone, Copy, Debug)]
pub struct LineEntry {
    pub id: Uuid,
    pub state: LineState,
    pub has_failed: bool,
    /// Whether its type may arrive late, so that no other message waits for it.
    pub may_be_late: bool,
    /// Whether the replay that sends the waves has requeued it.
    pub is_replayed: bool,
    /// How long it has yet to wait, if it is in a later wave.
    pub due_in: Duration,
}

impl LineEntry {
    pub fn is_in_wave(&self) -> bool {
        self.state == LineState::InWave
    }

    pub fn can_wait(&self) -> bool {
        matches!(self.state, LineState::Due | LineState::InWave)
    }
}

/// What someone has done to the waves of a replay. A finished operation can't change, so this is
/// recorded as a step without items, whose selection has the variant's name as a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum WaveDecision {
    CancelsWaves,
    ResumesWaves,
}

impl WaveDecision {
    pub fn from_selection(selection: &Value) -> Option<Self> {
        let mut decisions = Self::VARIANTS.iter().copied();
        decisions.find(|&decision| selection.get(<&str>::from(decision)).is_some())
    }

    pub fn describe(self) -> &'static str {
        match self {
            Self::CancelsWaves => "cancelled a replay's waves",
            Self::ResumesWaves => "resumed a replay's waves",
        }
    }
}

/// Why a stream's waves ended before all were sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaveEnd {
    FailedAgain,
    /// The service or a person has dead-lettered one of its messages.
    DeadLettered,
    /// An earlier message is postponed.
    Blocked,
    /// Someone else has made one of its messages run, or undone the replay.
    Changed,
    Cancelled,
    FollowersWaited,
    Stalled,
    /// The command was interrupted, or has timed out.
    Stopped,
    /// They ended before this process took over.
    Earlier,
}

impl WaveEnd {
    /// A clause that is true of one message and of several.
    pub fn reason(self) -> &'static str {
        match self {
            Self::FailedAgain => "an earlier message of the stream has failed again",
            Self::DeadLettered => "another message of the stream has become a dead letter",
            Self::Blocked => "an earlier message of the stream is postponed",
            Self::Changed => "someone else has changed the stream or ended the replay",
            Self::Cancelled => "the replay was cancelled",
            Self::FollowersWaited => "newer messages of the stream have waited for five minutes",
            Self::Stalled => "nothing has left these streams for 30 seconds",
            Self::Stopped => "the replay was stopped",
            Self::Earlier => "the waves of the stream ended in an earlier run",
        }
    }

    pub fn advice(self) -> &'static str {
        match self {
            Self::FailedAgain | Self::Blocked => "Replay them once that one has left.",
            _ => "Repeat the replay to send them.",
        }
    }
}

/// What to do with the rows of a stream whose waves go on.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct WaveStep {
    /// The rows that join the later waves, or need a new time, each with how long it waits.
    pub hold: Vec<(Uuid, Duration)>,
    pub release: Vec<Uuid>,
    /// How many messages are then ahead of the later waves.
    pub ahead_count: usize,
    /// How many then wait in later waves.
    pub replayed_count: usize,
    pub follower_count: usize,
}

impl WaveStep {
    pub fn is_last(&self) -> bool {
        self.replayed_count + self.follower_count == 0
    }
}

/// The messages that have to wait. `line` is a whole stream, in its order.
pub fn later_waves(line: &[LineEntry]) -> &[LineEntry] {
    let mut highest_ahead = None;
    let mut is_earlier_wave_waiting = false;
    for (index, entry) in line.iter().enumerate() {
        let would_overtake = entry.can_wait() && highest_ahead > Some(entry.id);
        if would_overtake || (entry.is_in_wave() && is_earlier_wave_waiting) {
            return &line[index..];
        }
        if !entry.may_be_late {
            highest_ahead = highest_ahead.max(Some(entry.id));
            is_earlier_wave_waiting |= !entry.is_in_wave();
        }
    }
    &[]
}

/// Splits messages into runs whose ids ascend.
fn split_into_waves(messages: &[LineEntry]) -> Vec<Vec<&LineEntry>> {
    let mut waves: Vec<Vec<&LineEntry>> = Vec::new();
    let mut highest = None;
    for entry in messages.iter().filter(|it| it.can_wait()) {
        match waves.last_mut() {
            Some(wave) if highest <= Some(entry.id) => wave.push(entry),
            _ => {
                waves.push(vec![entry]);
                highest = None;
            }
        }
        if !entry.may_be_late {
            highest = Some(entry.id);
        }
    }
    waves
}

/// Gives the later waves of a stream times at which the service sends them one by one. Returns only
/// the rows that need a new time, because a stream's waves would otherwise be rewritten at each step.
fn schedule(later: &[LineEntry]) -> Vec<(Uuid, Duration)> {
    let waves = split_into_waves(later);
    let count = u32::try_from(waves.len()).unwrap_or(u32::MAX);
    let gap = WAVE_GAP.min(MAX_SPAN / count.max(1));
    let latest = WAVE_WAIT + gap * count + MAX_SLACK;

    let mut additions = Vec::new();
    let mut previous = None;
    for wave in &waves {
        let earliest = previous.map_or(WAVE_WAIT / 2, |time| time + gap * 7 / 8);
        let (waiting, new): (Vec<&LineEntry>, Vec<_>) = wave.iter().partition(|it| it.is_in_wave());
        let times = || waiting.iter().map(|it| it.due_in);
        let time = times()
            .max()
            .unwrap_or(previous.map_or(WAVE_WAIT, |time| time + gap));

        if time > latest || times().any(|time| time < earliest) {
            let numbered = (0..).zip(&waves);
            return numbered
                .flat_map(|(number, wave)| {
                    wave.iter().map(move |it| (it.id, WAVE_WAIT + gap * number))
                })
                .collect();
        }
        additions.extend(new.iter().map(|it| (it.id, time)));
        previous = Some(time);
    }
    additions
}

/// Schedules a whole stream to which a chunk has added messages. A wave whose turn has come counts
/// too, because the replay may be killed before it releases that one.
pub fn schedule_stream(line: &[LineEntry]) -> Vec<(Uuid, Duration)> {
    let ahead = &line[..line.len() - later_waves(line).len()];
    let first_waiting = ahead.iter().position(LineEntry::is_in_wave);
    schedule(&line[first_waiting.unwrap_or(ahead.len())..])
}

/// Decides how the waves of a stream go on, or why they can't.
pub fn next_step(line: &[LineEntry]) -> Result<WaveStep, WaveEnd> {
    let blocker = line.iter().position(|it| it.state == LineState::Postponed);
    let (free, blocked) = line.split_at(blocker.unwrap_or(line.len()));
    let later = later_waves(free);
    let ahead = &free[..free.len() - later.len()];

    let is_unsent = |it: &LineEntry| it.is_replayed && it.is_in_wave();
    let last_unsent = line.iter().rposition(is_unsent).unwrap_or(0);
    if line[..last_unsent]
        .iter()
        .any(|it| it.is_replayed && it.has_failed)
    {
        return Err(WaveEnd::FailedAgain);
    }
    // The waves ahead of a postponed message can still go. The others wait until those have left.
    let has_blocked_waves = blocked.iter().any(is_unsent);
    if has_blocked_waves && free.is_empty() {
        return Err(WaveEnd::Blocked);
    }
    if later.iter().any(|it| it.is_replayed && !it.can_wait()) {
        return Err(WaveEnd::Changed);
    }

    // Otherwise, those behind a postponed message wait for that one instead.
    let (kept, handed_over) = blocked.split_at(if has_blocked_waves { blocked.len() } else { 0 });
    let waiting = || {
        let kept = kept.iter().filter(|it| it.is_in_wave());
        later.iter().filter(|it| it.can_wait()).chain(kept)
    };
    let release = ahead.iter().chain(handed_over).filter(|it| it.is_in_wave());
    Ok(WaveStep {
        hold: schedule(&Vec::from_iter(waiting().copied())),
        release: release.map(|it| it.id).collect(),
        ahead_count: ahead.len(),
        replayed_count: waiting().filter(|it| it.is_replayed).count(),
        follower_count: waiting().filter(|it| !it.is_replayed).count(),
    })
}

/// The step for a stream whose replayed messages have returned. The others were made to wait together, so
/// they need waves of their own.
pub fn wind_down(line: &[LineEntry]) -> WaveStep {
    let others = line.iter().map(|&entry| LineEntry {
        is_replayed: false,
        ..entry
    });
    // Only a replayed message can end waves.
    next_step(&Vec::from_iter(others)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Reads a stream such as `3 1w 2wo`. After its id, a message has `w` in a later wave, `r` if it is
    /// running, `p` if it is postponed, `f` if it has failed, `l` if it may be late, `o` if the replay
    /// didn't requeue it, and `n` if it needs a renewal.
    fn line(text: &str) -> Vec<LineEntry> {
        let entry = |(place, word): (u32, &str)| LineEntry {
            id: Uuid::from_u128(word[..1].parse().unwrap()),
            state: match word {
                _ if word.contains('w') => LineState::InWave,
                _ if word.contains('r') => LineState::Running,
                _ if word.contains('p') => LineState::Postponed,
                _ => LineState::Due,
            },
            has_failed: word.contains('f'),
            may_be_late: word.contains('l'),
            is_replayed: !word.contains('o'),
            due_in: if word.contains('n') {
                Duration::ZERO
            } else {
                WAVE_WAIT + WAVE_GAP * place
            },
        };
        (0..).zip(text.split_whitespace()).map(entry).collect()
    }

    fn digits(ids: impl IntoIterator<Item = Uuid>) -> String {
        ids.into_iter().map(|id| id.as_u128().to_string()).collect()
    }

    #[test]
    fn everything_from_the_first_lower_id_waits() {
        for (stream, expected) in [
            ("", ""),
            ("1 2 3", ""),
            ("3 2 1", "21"),
            ("2 4 3 5", "35"),
            ("3r 1 4", "14"),
            ("3 1r 4", ""),
            ("3l 1 2", ""),
            ("3 1l 4", "14"),
            ("2 5l 3 1", "1"),
            ("1 2w 3", "23"),
            ("2w 3w 1w", "1"),
            ("5l 2w 1w", "1"),
        ] {
            let line = line(stream);
            let later = later_waves(&line).iter().map(|it| it.id);
            assert_eq!(digits(later), expected, "{stream}");
        }
    }

    #[test]
    fn a_wave_is_released_once_the_one_before_has_left() {
        for (stream, held, released) in [
            ("3r 1w 2w", "", ""),
            ("1w 2w", "", "12"),
            ("2w 1w 4o", "4", "2"),
            ("3 2wn 1w 4ro", "21", ""),
            ("3 2 1w", "2", ""),
            ("4 3w 2p 1w", "", ""),
            ("3 2po 1w", "", ""),
            ("2wo 1wo", "", "2"),
            ("3fo 2w", "", ""),
            ("3 2w 4po 5wo 6o", "", "5"),
            ("3pf 1wo", "", "1"),
            ("3w 2po 1wn", "1", "3"),
        ] {
            let step = next_step(&line(stream)).unwrap();
            assert_eq!(
                digits(step.hold.iter().map(|(id, _)| *id)),
                held,
                "{stream}"
            );
            assert_eq!(digits(step.release), released, "{stream}");
        }
    }

    #[test]
    fn new_waves_follow_one_that_is_yet_to_be_released() {
        for (stream, expected) in [
            ("3 2 1", [(2, 120), (1, 145)]),
            ("3w 2 1", [(2, 145), (1, 170)]),
            ("2w 3 1", [(3, 120), (1, 145)]),
        ] {
            let times = schedule_stream(&line(stream)).into_iter();
            let seconds = times.map(|(id, wait)| (id.as_u128(), wait.as_secs()));
            assert_eq!(Vec::from_iter(seconds), expected, "{stream}");
        }
    }

    #[test]
    fn the_waves_keep_their_distance_and_their_bound_while_the_stream_changes() {
        for length in [3_u32, 100, 2_000] {
            let entry = |number: u32| LineEntry {
                id: Uuid::from_u128(u128::from(u32::MAX - number)),
                ..line("1")[0]
            };
            let mut waiting = Vec::from_iter((0..length).map(entry));
            let mut write_count = 0;

            // In each round a second passes, and one wave is released. Sometimes a message arrives.
            for round in 0..length.min(400) {
                let times = BTreeMap::from_iter(schedule(&waiting));
                write_count += times.len();
                for it in &mut waiting {
                    it.state = LineState::InWave;
                    it.due_in = times.get(&it.id).copied().unwrap_or(it.due_in);
                }

                let gap = if length > 144 { 1 } else { 21 };
                let is_apart =
                    |a: &LineEntry, b: &LineEntry| a.due_in + Duration::from_secs(gap) <= b.due_in;
                assert!(waiting.is_sorted_by(is_apart), "{length} {round}");
                assert!(waiting[0].due_in >= WAVE_WAIT / 2);
                assert!(waiting.iter().all(|it| it.due_in <= LONGEST_WAIT));

                waiting.remove(0);
                for it in &mut waiting {
                    it.due_in -= Duration::from_secs(1);
                }
                if round % 3 == 0 {
                    waiting.push(entry(length + round));
                }
            }
            assert!(write_count < 5 * length as usize, "{length}: {write_count}");
        }
    }

    #[test]
    fn waves_end_instead_of_waiting_in_vain() {
        for (stream, expected) in [
            ("3f 2w", WaveEnd::FailedAgain),
            ("3pf 2w", WaveEnd::FailedAgain),
            ("4po 3 2w", WaveEnd::Blocked),
            ("2p 1w", WaveEnd::Blocked),
            ("3 2w 1r", WaveEnd::Changed),
        ] {
            assert_eq!(next_step(&line(stream)), Err(expected), "{stream}");
        }
    }
}
