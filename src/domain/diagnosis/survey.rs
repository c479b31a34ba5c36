//! Counts the streams that are not being processed, and those that need an operator.
//!
//! A lane is *stalled* if it won't resume without an operator, and a stream is *stuck* if any of
//! its lanes is stalled. Human-readable output counts streams, and machine-readable output counts
//! lanes.

use std::iter::Sum;

use crate::base::sentences::as_sentence;
use crate::base::text::counted;

/// Counts the lanes that are blocked or stalled. A row without a stream is a lane of its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LaneSurvey {
    /// Lanes that are blocked, stalled or both.
    pub total: i64,
    /// Lanes in which a row keeps its followers from being claimed.
    pub blocked: i64,
    /// Lanes that won't resume without an operator, whether or not they are blocked.
    pub stalled: i64,
    pub streams: SurveyedStreams,
    /// Whether the search was cut short, so that there may be more lanes.
    pub is_incomplete: bool,
}

/// Counts blocked or stalled streams, each once across all tables. A row without a stream counts as
/// one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SurveyedStreams {
    pub total: i64,
    /// Streams with at least one stalled lane.
    pub stuck: i64,
    /// Whether the counts are lower bounds, because there were too many streams to compare across
    /// tables.
    pub is_lower_bound: bool,
}

impl SurveyedStreams {
    /// Counts the streams that resume automatically, when a schedule is due, a lease expires or a
    /// cursor is unlocked.
    pub fn resuming_count(&self) -> i64 {
        self.total - self.stuck
    }
}

/// The set of streams that a survey covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SurveyScope {
    All,
    /// Only streams that match a filter. Others may be blocked.
    Filtered,
}

impl LaneSurvey {
    /// Whether the counts of streams are exact, rather than lower bounds.
    pub fn is_exact(&self) -> bool {
        !self.is_incomplete && !self.streams.is_lower_bound
    }

    /// Counts the lanes that resume automatically.
    pub fn resuming_count(&self) -> i64 {
        self.total - self.stalled
    }

    /// Summarizes the survey: `1 stream is stuck and needs attention, 8 will resume automatically`.
    ///
    /// `standstill` is the reason why the service claims nothing, if that is the case.
    pub fn summary(&self, standstill: Option<&str>, scope: SurveyScope) -> String {
        let mut clauses = vec![self.describe_stuck(scope)];

        let resuming_count = self.streams.resuming_count();
        if resuming_count != 0 {
            clauses.push(match standstill {
                None => format!("{resuming_count} will resume automatically"),
                Some(reason) => {
                    format!("{resuming_count} would resume automatically, but {reason}")
                }
            });
        }
        if self.is_incomplete {
            clauses.push("not all streams could be checked".to_owned());
        }

        clauses.join(", ")
    }

    /// Like [`summary`](Self::summary), in whole sentences for the end of a list.
    pub fn describe(&self, standstill: Option<&str>, scope: SurveyScope) -> String {
        let resuming_count = self.streams.resuming_count();
        let mut sentences = Vec::new();
        // "No streams are stuck" would reassure, although none of them can move.
        if self.streams.stuck != 0 || resuming_count == 0 || standstill.is_none() {
            sentences.push(as_sentence(&self.describe_stuck(scope)));
        }

        if resuming_count != 0 {
            let streams = if self.streams.stuck == 0 {
                counted(resuming_count, "stream", "streams")
            } else {
                format!("{resuming_count} more")
            };
            sentences.push(match standstill {
                None => format!("{streams} will resume automatically."),
                Some(reason) => format!("{streams} can't resume, because {reason}."),
            });
        }
        if self.is_incomplete {
            sentences.push("Not all streams could be checked.".to_owned());
        }

        sentences.join(" ")
    }

    fn describe_stuck(&self, scope: SurveyScope) -> String {
        let is_filtered = scope == SurveyScope::Filtered;
        let at_least = if self.is_exact() { "" } else { "at least " };

        match self.streams.stuck {
            0 if self.is_incomplete => "no stuck streams were found".to_owned(),
            0 if self.total == 0 && is_filtered => "no stuck or waiting streams match".to_owned(),
            0 if self.total == 0 => "no streams are stuck or waiting".to_owned(),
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
            total: sum.total + survey.total,
            blocked: sum.blocked + survey.blocked,
            stalled: sum.stalled + survey.stalled,
            streams: SurveyedStreams {
                total: sum.streams.total + survey.streams.total,
                stuck: sum.streams.stuck + survey.streams.stuck,
                is_lower_bound: sum.streams.is_lower_bound || survey.streams.is_lower_bound,
            },
            is_incomplete: sum.is_incomplete || survey.is_incomplete,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sentence(survey: LaneSurvey) -> String {
        survey.summary(None, SurveyScope::All)
    }

    fn partial_survey(all: i64, stuck: i64) -> LaneSurvey {
        LaneSurvey {
            is_incomplete: true,
            ..survey(all, stuck)
        }
    }

    fn survey(all: i64, stuck: i64) -> LaneSurvey {
        // Each stream has a lane in two tables.
        let streams = SurveyedStreams {
            total: all,
            stuck,
            is_lower_bound: false,
        };

        LaneSurvey {
            total: all * 2,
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
        let sentence = LaneSurvey::default().summary(None, SurveyScope::Filtered);
        let resuming = survey(1, 0).summary(None, SurveyScope::Filtered);
        assert_eq!(
            resuming,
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

        let idle = survey(3, 1).summary(Some("no instance is running"), SurveyScope::All);
        assert_eq!(
            idle,
            "1 stream is stuck and needs attention, 2 would resume automatically, but no instance \
             is running"
        );
    }
}
