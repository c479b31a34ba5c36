//! Counts the streams that do not move, and those that need an operator.
//!
//! Output for people counts streams. Output for programs counts heads: a stream has one per table
//! and perspective.

use std::iter::Sum;

/// How many lanes are blocked or stalled; each has one head. A row without stream is a lane of its
/// own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Survey {
    pub lanes: i64,
    /// Lanes in which a row keeps its followers from being claimed.
    pub blocked: i64,
    /// Lanes that never move by themselves, whether or not they are blocked.
    pub stalled: i64,
    pub streams: Streams,
    /// The search was incomplete, so there may be more.
    pub partial: bool,
}

/// Counts blocked or stalled streams, each once across all tables. A row without a stream counts as
/// one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Streams {
    pub all: i64,
    /// Streams with at least one lane that needs an operator.
    pub stuck: i64,
    /// The counts are lower bounds: there were too many streams to compare across tables.
    pub more: bool,
}

impl Streams {
    /// Streams that resume without help, when a schedule is due, a lease expires or a cursor is
    /// unlocked.
    pub fn by_themselves(&self) -> i64 {
        self.all - self.stuck
    }
}

/// Which streams were surveyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SurveyScope {
    All,
    /// Only streams that match a filter. Others may be blocked.
    Some,
}

impl Survey {
    /// Lanes that resume without help.
    pub fn by_themselves(&self) -> i64 {
        self.lanes - self.stalled
    }

    /// `1 stream is stuck and needs attention, 8 will resume automatically`. `standstill` says why
    /// nothing is claimed.
    pub fn sentence(&self, standstill: Option<&str>, asked: SurveyScope) -> String {
        let by_themselves = match (self.streams.by_themselves(), standstill) {
            (0, _) => None,
            (1, None) => Some("1 will resume automatically".to_owned()),
            (count, None) => Some(format!("{count} will resume automatically")),
            (1, Some(why)) => Some(format!("1 would resume automatically, but {why}")),
            (count, Some(why)) => Some(format!("{count} would resume automatically, but {why}")),
        };

        let stuck = match (self.streams.stuck, self.partial || self.streams.more) {
            (0, _) if self.partial => "no stuck streams were found".to_owned(),
            (0, _) if self.lanes == 0 && asked == SurveyScope::Some => {
                "no stuck or waiting streams match".to_owned()
            }
            (0, _) if self.lanes == 0 => "no streams are stuck or waiting".to_owned(),
            (0, _) if asked == SurveyScope::Some => "no matching streams are stuck".to_owned(),
            (0, _) => "no streams are stuck".to_owned(),
            (1, false) => "1 stream is stuck and needs attention".to_owned(),
            (1, true) => "at least 1 stream is stuck and needs attention".to_owned(),
            (count, false) => format!("{count} streams are stuck and need attention"),
            (count, true) => format!("at least {count} streams are stuck and need attention"),
        };

        let partial = self
            .partial
            .then(|| "not all streams could be checked".to_owned());
        [Some(stuck), by_themselves, partial]
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
            .join(", ")
    }
}

impl Sum for Survey {
    fn sum<I: Iterator<Item = Self>>(surveys: I) -> Self {
        surveys.fold(Self::default(), |sum, survey| Self {
            lanes: sum.lanes + survey.lanes,
            blocked: sum.blocked + survey.blocked,
            stalled: sum.stalled + survey.stalled,
            streams: Streams {
                all: sum.streams.all + survey.streams.all,
                stuck: sum.streams.stuck + survey.streams.stuck,
                more: sum.streams.more || survey.streams.more,
            },
            partial: sum.partial || survey.partial,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(streams: i64, stuck: i64, partial: bool, any_instance_alive: bool) -> String {
        let survey = of(streams, stuck);
        Survey { partial, ..survey }.sentence(
            (!any_instance_alive).then_some("no instance is running"),
            SurveyScope::All,
        )
    }

    fn of(all: i64, stuck: i64) -> Survey {
        // Each stream has a lane in two tables.
        let streams = Streams {
            all,
            stuck,
            more: false,
        };

        Survey {
            lanes: all * 2,
            stalled: stuck * 2,
            streams,
            ..Survey::default()
        }
    }

    #[test]
    fn the_sentence_tells_who_has_to_act() {
        assert_eq!(
            said(9, 1, false, true),
            "1 stream is stuck and needs attention, 8 will resume automatically"
        );
        assert_eq!(
            said(2, 2, false, true),
            "2 streams are stuck and need attention"
        );
        assert_eq!(
            said(1, 0, false, true),
            "no streams are stuck, 1 will resume automatically"
        );
        assert_eq!(said(0, 0, false, true), "no streams are stuck or waiting");
    }

    #[test]
    fn under_a_filter_nothing_is_said_of_the_other_streams() {
        let sentence = Survey::default().sentence(None, SurveyScope::Some);
        let moving = of(1, 0).sentence(None, SurveyScope::Some);
        assert_eq!(
            moving,
            "no matching streams are stuck, 1 will resume automatically"
        );
        assert_eq!(sentence, "no stuck or waiting streams match");
    }

    #[test]
    fn what_is_not_known_is_not_promised() {
        assert_eq!(
            said(0, 0, true, true),
            "no stuck streams were found, not all streams could be checked"
        );
        assert_eq!(
            said(3, 3, true, true),
            "at least 3 streams are stuck and need attention, not all streams could be checked"
        );

        let idle = said(3, 1, false, false);
        assert_eq!(
            idle,
            "1 stream is stuck and needs attention, 2 would resume automatically, but no instance \
             is running"
        );
    }
}
