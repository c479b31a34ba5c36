//! Counts the streams that do not move, and those that need an operator.
//!
//! Output for people counts streams. Output for programs counts heads: a stream has one per table
//! and perspective.

use std::iter::Sum;

/// How many lanes are blocked or stalled; each has one head. A row without stream is a lane of its
/// own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LaneSurvey {
    pub lanes: i64,
    /// Lanes in which a row keeps its followers from being claimed.
    pub blocked: i64,
    /// Lanes that never move by themselves, whether or not they are blocked.
    pub stalled: i64,
    pub streams: SurveyedStreams,
    /// The search was incomplete, so there may be more.
    pub partial: bool,
}

/// Counts blocked or stalled streams, each once across all tables. A row without a stream counts as
/// one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SurveyedStreams {
    pub all: i64,
    /// Streams with at least one lane that needs an operator.
    pub stuck: i64,
    /// The counts are lower bounds: there were too many streams to compare across tables.
    pub more: bool,
}

impl SurveyedStreams {
    /// Streams that resume without help, when a schedule is due, a lease expires or a cursor is
    /// unlocked.
    pub fn resuming(&self) -> i64 {
        self.all - self.stuck
    }
}

/// Which streams were surveyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SurveyScope {
    All,
    /// Only streams that match a filter. Others may be blocked.
    Filtered,
}

impl LaneSurvey {
    /// Lanes that resume without help.
    pub fn resuming(&self) -> i64 {
        self.lanes - self.stalled
    }

    /// `1 stream is stuck and needs attention, 8 will resume automatically`. `standstill` says why
    /// nothing is claimed.
    pub fn sentence(&self, standstill: Option<&str>, scope: SurveyScope) -> String {
        let mut clauses = vec![self.describe_stuck(scope)];

        let resuming = self.streams.resuming();
        if resuming != 0 {
            clauses.push(match standstill {
                None => format!("{resuming} will resume automatically"),
                Some(why) => format!("{resuming} would resume automatically, but {why}"),
            });
        }
        if self.partial {
            clauses.push("not all streams could be checked".to_owned());
        }

        clauses.join(", ")
    }

    fn describe_stuck(&self, scope: SurveyScope) -> String {
        let is_filtered = scope == SurveyScope::Filtered;
        let at_least = if self.partial || self.streams.more {
            "at least "
        } else {
            ""
        };

        match self.streams.stuck {
            0 if self.partial => "no stuck streams were found".to_owned(),
            0 if self.lanes == 0 && is_filtered => "no stuck or waiting streams match".to_owned(),
            0 if self.lanes == 0 => "no streams are stuck or waiting".to_owned(),
            0 if is_filtered => "no matching streams are stuck".to_owned(),
            0 => "no streams are stuck".to_owned(),
            1 => format!("{at_least}1 stream is stuck and needs attention"),
            count => format!("{at_least}{count} streams are stuck and need attention"),
        }
    }
}

impl Sum for LaneSurvey {
    fn sum<I: Iterator<Item = Self>>(surveys: I) -> Self {
        surveys.fold(Self::default(), |sum, survey| Self {
            lanes: sum.lanes + survey.lanes,
            blocked: sum.blocked + survey.blocked,
            stalled: sum.stalled + survey.stalled,
            streams: SurveyedStreams {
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

    fn sentence(survey: LaneSurvey) -> String {
        survey.sentence(None, SurveyScope::All)
    }

    fn partial_survey(all: i64, stuck: i64) -> LaneSurvey {
        LaneSurvey {
            partial: true,
            ..survey(all, stuck)
        }
    }

    fn survey(all: i64, stuck: i64) -> LaneSurvey {
        // Each stream has a lane in two tables.
        let streams = SurveyedStreams {
            all,
            stuck,
            more: false,
        };

        LaneSurvey {
            lanes: all * 2,
            stalled: stuck * 2,
            streams,
            ..LaneSurvey::default()
        }
    }

    #[test]
    fn the_sentence_separates_stuck_streams_from_those_that_resume() {
        assert_eq!(
            sentence(survey(9, 1)),
            "1 stream is stuck and needs attention, 8 will resume automatically"
        );
        assert_eq!(
            sentence(survey(2, 2)),
            "2 streams are stuck and need attention"
        );
        assert_eq!(
            sentence(survey(1, 0)),
            "no streams are stuck, 1 will resume automatically"
        );
        assert_eq!(sentence(survey(0, 0)), "no streams are stuck or waiting");
    }

    #[test]
    fn a_filtered_survey_only_describes_matching_streams() {
        let sentence = LaneSurvey::default().sentence(None, SurveyScope::Filtered);
        let moving = survey(1, 0).sentence(None, SurveyScope::Filtered);
        assert_eq!(
            moving,
            "no matching streams are stuck, 1 will resume automatically"
        );
        assert_eq!(sentence, "no stuck or waiting streams match");
    }

    #[test]
    fn a_partial_search_or_a_standstill_qualifies_the_sentence() {
        assert_eq!(
            sentence(partial_survey(0, 0)),
            "no stuck streams were found, not all streams could be checked"
        );
        assert_eq!(
            sentence(partial_survey(3, 3)),
            "at least 3 streams are stuck and need attention, not all streams could be checked"
        );

        let idle = survey(3, 1).sentence(Some("no instance is running"), SurveyScope::All);
        assert_eq!(
            idle,
            "1 stream is stuck and needs attention, 2 would resume automatically, but no instance \
             is running"
        );
    }
}
