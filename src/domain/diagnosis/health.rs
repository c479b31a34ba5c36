//! Problems of the service itself, for which no message is at fault. `check`, `overview`,
//! `metrics`, `stream blocked` and `doctor` all use these descriptions.

use std::fmt;

use uuid::Uuid;

use super::circumstances::{IdleInstance, ServiceCircumstances};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;

pub(super) const RESUME_INSTANCE_ADVICE: &str =
    "Resume an instance or start a new one. If one is stuck in startup, check its log";
pub(super) const RESTORE_MAP_ADVICE: &str = "\
    Check the log of the instance with the partition-assigner role, or restart an instance to \
    elect a new one";
pub(super) const FINISH_REWIND_ADVICE: &str = "\
    Check the service's log for errors from this projection. Once they are fixed, `stream rebuild` \
    brings it up to date";

/// An aspect of the service's health. Each has its own check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthTopic {
    PartitionMap,
    Roles,
    Schedules,
    EventBodies,
    Rewinds,
    Maintenance,
}

/// The evidence in the database for a problem with one topic. Apart from `count` and `partial`, the
/// fields describe the oldest case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HealthSymptoms {
    pub count: i64,
    /// Whether only a part of a large table was searched.
    pub partial: bool,
    /// The schedule, projection or table, or all vacant roles separated by commas.
    pub name: Option<String>,
    pub since: Option<Instant>,
    pub stream_id: Option<Uuid>,
    pub message_id: Option<Uuid>,
    pub attempts: Option<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HealthProblem {
    /// The number of affected schedules, roles and so on.
    pub count: i64,
    /// A few words for the overview.
    pub summary: String,
    pub detail: String,
    /// The advice for the operator, without a final full stop.
    pub remedy: String,
    /// The command to start with, without the program name.
    pub command: String,
}

impl fmt::Display for HealthProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}. {}", self.description(), self.remedy)
    }
}

impl HealthProblem {
    pub fn description(&self) -> String {
        format!("{}: {}", self.summary, self.detail)
    }
}

impl HealthTopic {
    /// Most urgent first.
    pub const ALL: [Self; 6] = [
        Self::PartitionMap,
        Self::Roles,
        Self::Schedules,
        Self::EventBodies,
        Self::Rewinds,
        Self::Maintenance,
    ];

    /// The name of the check, which scripts may rely on.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PartitionMap => "partition-map",
            Self::Roles => "roles",
            Self::Schedules => "schedules",
            Self::EventBodies => "event-bodies",
            Self::Rewinds => "rewinds",
            Self::Maintenance => "maintenance",
        }
    }

    /// The message to show if there is no problem.
    pub const fn all_clear_message(self) -> &'static str {
        match self {
            Self::PartitionMap => "no live instance is waiting for a partition map",
            Self::Roles => "all required roles are filled, or no instance is running",
            Self::Schedules => "no schedule is overdue",
            Self::EventBodies => "no projection item is missing its event body",
            Self::Rewinds => "no rewind is overdue",
            Self::Maintenance => "maintenance is not overdue, or no instance is running",
        }
    }

    /// Describes the problem that the symptoms show, if there is one.
    pub fn diagnose(
        self,
        symptoms: &HealthSymptoms,
        circumstances: &ServiceCircumstances,
    ) -> Option<HealthProblem> {
        // A stopped service has no map, roles or maintenance. The `instances` check reports that.
        let needs_instance = matches!(self, Self::PartitionMap | Self::Roles | Self::Maintenance);
        if symptoms.count == 0 || (needs_instance && !circumstances.has_live_instance()) {
            return None;
        }

        Some(HealthProblem {
            count: symptoms.count,
            summary: self.summary(symptoms),
            detail: self.detail(symptoms, circumstances.now()),
            remedy: self.remedy().to_owned(),
            command: self.first_command(symptoms),
        })
    }

    fn summary(self, symptoms: &HealthSymptoms) -> String {
        match self {
            Self::PartitionMap => "there is no valid partition map".to_owned(),
            Self::Roles => {
                symptoms.format_count("required role is vacant", "required roles are vacant")
            }
            Self::Schedules => {
                symptoms.format_count("schedule is overdue", "schedules are overdue")
            }
            Self::EventBodies => symptoms.format_count(
                "projection item has no event body",
                "projection items have no event body",
            ),
            Self::Rewinds => symptoms.format_count("rewind is overdue", "rewinds are overdue"),
            Self::Maintenance => "maintenance has stopped or is behind".to_owned(),
        }
    }

    fn detail(self, symptoms: &HealthSymptoms, now: Instant) -> String {
        let name = symptoms.name.as_deref().unwrap_or_default();
        let age = match symptoms.since.and_then(|since| now.since(since)) {
            Some(age) => format_coarse(age),
            None => "an unknown time".to_owned(),
        };

        match self {
            Self::PartitionMap => {
                "partition_ownership_mode is 'map', so no instance claims any work".to_owned()
            }
            Self::Roles => {
                let vacancies: Vec<String> = name.split(',').map(describe_vacancy).collect();
                format!("{} (for {age})", vacancies.join("; "))
            }
            Self::Schedules => format!("'{name}' has been due for {age}"),
            Self::EventBodies => {
                let id = symptoms.message_id.unwrap_or_default();
                let claims = symptoms.attempts.unwrap_or_default();
                format!("{id} in {name} was claimed {claims} times and can never run")
            }
            Self::Rewinds => format!(
                "projection {name} has been out of date on stream {} for {age}",
                symptoms.stream_id.unwrap_or_default()
            ),
            Self::Maintenance => format!("cleanup of {name} is overdue by {age}"),
        }
    }

    fn remedy(self) -> &'static str {
        match self {
            Self::PartitionMap => RESTORE_MAP_ADVICE,
            Self::Roles => {
                "Check the service's log for election errors, or restart an instance to start a \
                 new election"
            }
            Self::Schedules => {
                "Check the service's log for scheduler errors. Up to Whizbang 0.4521.0, a \
                 schedule doesn't fire while no live instance owns its stream"
            }
            Self::EventBodies => {
                "A deleted body can't be restored, so give up on the item with `promote --give-up`"
            }
            Self::Rewinds => FINISH_REWIND_ADVICE,
            Self::Maintenance => {
                "Check that maintenance is enabled in the service, and check its log for failed \
                 maintenance tasks"
            }
        }
    }

    fn first_command(self, symptoms: &HealthSymptoms) -> String {
        match (self, symptoms.stream_id) {
            (Self::EventBodies, _) => {
                let id = symptoms.message_id.unwrap_or_default();
                format!("promote {id} --table projection --give-up")
            }
            (Self::Rewinds, Some(id)) => format!("stream blocked {id}"),
            _ => doctor_command(),
        }
    }
}

impl HealthSymptoms {
    fn format_count(&self, singular: &str, plural: &str) -> String {
        let at_least = if self.partial { "at least " } else { "" };
        let phrase = if self.count == 1 { singular } else { plural };
        format!("{at_least}{} {phrase}", self.count)
    }
}

fn doctor_command() -> String {
    "doctor".to_owned()
}

/// Describes the consequence of a vacant role (facts §1.19).
fn describe_vacancy(role: &str) -> String {
    let consequence = match role {
        "maintainer" => "maintenance doesn't run",
        "commit-stamper" => "projections don't see new events",
        _ => "the partition map isn't renewed",
    };
    format!("without a {role}, {consequence}")
}

impl ServiceCircumstances {
    /// Returns the reason why the service claims no messages at all, or `None` if it does.
    pub fn standstill_reason(&self) -> Option<&'static str> {
        if !self.has_live_instance() {
            Some("no instance is running")
        } else if self.claimer_count() == 0 {
            Some("no instance is allowed to claim work")
        } else if self.partition_map_valid == Some(false) {
            Some("there is no valid partition map")
        } else {
            None
        }
    }

    /// Reports that instances are alive but none may claim work (facts §1.7).
    pub fn diagnose_idle_instances(&self) -> Option<HealthProblem> {
        let idle: Vec<String> = self
            .live_instances()
            .filter_map(|instance| self.describe_idle(instance.instance_id))
            .collect();
        if idle.is_empty() || self.claimer_count() != 0 {
            return None;
        }

        Some(HealthProblem {
            count: i64::try_from(idle.len()).unwrap_or(i64::MAX),
            summary: "no live instance is allowed to claim work".to_owned(),
            detail: idle.join("; "),
            remedy: RESUME_INSTANCE_ADVICE.to_owned(),
            command: doctor_command(),
        })
    }

    /// Names the phase and stage of an instance that may not claim work.
    pub(super) fn describe_idle(&self, id: Uuid) -> Option<String> {
        let IdleInstance { phase, stage, .. } = self.idle_instance(id)?;

        let mut state = Vec::new();
        if let Some(phase) = phase {
            state.push(format!("phase {phase}"));
        }
        if let Some(stage) = stage {
            state.push(describe_stage(*stage));
        }

        Some(format!(
            "instance {id} at {} is in {}",
            self.instance(id)?.host_name,
            state.join(", ")
        ))
    }
}

fn describe_stage(stage: i32) -> String {
    let name = match stage {
        10 => "Preflight",
        20 => "Elect",
        30 => "Migrate",
        40 => "Converge",
        50 => "Coordinate",
        60 => "Accept commands",
        70 => "Running",
        80 => "Draining",
        90 => "Stopped",
        _ => "unknown",
    };

    format!("startup stage {stage} ({name})")
}
