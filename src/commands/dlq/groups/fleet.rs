//! `whizbang dlq groups --fleet`: merges the error groups of all services in a fleet.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;

use super::suggestions::{GroupAdvisor, TableExtent};
use super::table::{
    CAUSE, COUNT, GROUP, NOW, QUEUED, TableStyle, activity_cell, describe_failing_groups,
    error_summary_cell, format_causes,
};
use super::{DlqGroupsArgs, ErrorLine, choose_details, fetch_groups, judge_new_errors, kind};
use crate::base::instant::Instant;
use crate::commands::dlq::totals::DecisionCounts;
use crate::domain::judgement::ErrorCause;
use crate::error::{ExitStatus, Result};
use crate::flags::suggested_filter::FilterFlag;
use crate::invocation::suggest::command;
use crate::output::format::{
    Field, InService, NestedRows, NextStep, ReportKind, ReportShape, Summary, Tone, fields,
};
use crate::reporting::columns::{ERROR, TO_DECIDE, decision_count_cell};
use crate::reporting::error_cells::{ACTIVITY, group_error_cell};
use crate::reporting::partial_reads;
use crate::session::fleet::{self, Fleet, FleetAnswer};
use crate::store::service::dead_letters::groups::SignatureGroup;

/// The occurrences of one error across all services.
pub struct FleetGroup {
    /// Never empty, and sorted with the largest count first.
    shares: Vec<ServiceShare>,
}

/// The occurrences of one error in one service.
struct ServiceShare {
    profile: String,
    service: String,
    line: ErrorLine,
}

/// The groups of one database, and what `dlq groups` would suggest there.
struct ProfileGroups {
    rows: Vec<InService<ErrorLine>>,
    steps: Vec<NextStep>,
    /// The command that shows this database's groups, with those suggestions.
    own_screen: NextStep,
}

impl DlqGroupsArgs {
    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<ExitStatus> {
        let layout = fleet.console.layout().clone();
        let details = choose_details(&layout, &KIND)?;
        let style = TableStyle::for_width(&layout);

        let mut answers = fleet.run_on_all(async |context| {
            partial_reads::choose_depth(context, layout.is_human_readable())?;
            let filter = self.with_default_status(self.to_filter(context)?);

            // An error that is rare in each service may be the most frequent of the fleet, so
            // `--limit` is applied after merging.
            let groups_by_schema = fetch_groups(context, &self, &filter, i64::MAX, details).await?;
            let mut rows = Vec::new();
            for (schema, groups) in groups_by_schema {
                let lines = groups.into_lines().lines.into_iter();
                let lines = lines.map(|line| ErrorLine { style, ..line });
                rows.extend(lines.map(|line| InService::new(&schema, line)));
            }

            let mut steps = Vec::new();
            if layout.is_human_readable() {
                let advisor = GroupAdvisor::new(&rows, &self.filter, TableExtent::default());
                steps = advisor.suggest(context).await;
            }
            for note in filter.messages.local_time_notes() {
                context.console.note(&note);
            }
            partial_reads::warn(context);
            let own_screen = command!("dlq groups{}", self.filter.to_suggestion());
            Ok(ProfileGroups {
                rows,
                steps,
                own_screen: NextStep::new(&own_screen, "see what to do in this service"),
            })
        });

        drop_shared_groups(&mut answers);
        let limit = self.groups.limit(&layout) as usize;
        let mut steps = choose_steps(&answers, limit);
        let mut groups = merge_by_signature(answers);
        let group_count = groups.len();
        let total = groups.iter().map(FleetGroup::count).sum::<i64>();
        let needs_decision = groups.iter().map(FleetGroup::needs_decision).sum();
        groups.truncate(limit);

        let summary = Summary::from_iter([
            ("groups".to_owned(), json!(group_count)),
            ("total".to_owned(), json!(total)),
        ]);
        if self.fail_if_new_since.is_some() {
            return report_new_errors(fleet, &groups, group_count, summary);
        }

        fleet.emit(&KIND, &groups, summary)?;

        if total > 0 && layout.shows_screen() {
            let counts = DecisionCounts {
                total,
                needs_decision,
            };
            fleet.console.note(&counts.describe());
        }
        fleet
            .console
            .note_omitted_groups(groups.len(), group_count as u64);

        let undecided = groups
            .iter()
            .filter(|group| group.needs_decision() > 0 || style.is_compact());
        if layout.is_human_readable()
            && let Some(warning) = describe_failing_groups(undecided.map(FleetGroup::worst_line))
        {
            fleet.console.warn(&warning);
        }

        if let Some(signature) = groups
            .first()
            .and_then(|group| group.largest_line().signature)
        {
            let filter = self
                .filter
                .to_suggestion()
                .with(FilterFlag::Group, [signature]);
            let list = command!("dlq list{filter}");
            steps.push(NextStep::new(&list, "list the first group"));
        }
        fleet.console.suggest(steps);

        Ok(fleet.list_exit_status(group_count))
    }
}

/// `group_count` includes the groups beyond the limit.
fn report_new_errors(
    fleet: &mut Fleet<'_>,
    groups: &[FleetGroup],
    group_count: usize,
    summary: Summary,
) -> Result<ExitStatus> {
    if group_count > 0 || !fleet.console.layout().shows_screen() {
        fleet.emit(&KIND, groups, summary)?;
    }

    let (verdict, status) = judge_new_errors(group_count);
    // A service that didn't answer may have a new error.
    if group_count > 0 || fleet.is_complete() {
        fleet.console.note(&verdict);
    }
    Ok(status)
}

/// Keeps the groups of a table only for the first profile that reads it. Older services of one
/// database share their dead letters.
fn drop_shared_groups(answers: &mut [FleetAnswer<ProfileGroups>]) {
    let mut seen = BTreeSet::new();
    for answer in answers {
        answer.value.rows.retain(|line| {
            let table = (answer.database.clone(), line.service.clone());
            let newest = line.dead_letters.as_ref().map(|group| group.sample_id);
            newest.is_none_or(|id| seen.insert((table, id)))
        });
    }
}

/// Takes the suggestions of the database with the most decisions to make. It skips a database if
/// one of its errors looks quiet there but still occurs elsewhere.
///
/// If `limit` cuts the table, they could change groups that aren't shown, so it only points to that
/// database's own screen.
fn choose_steps(answers: &[FleetAnswer<ProfileGroups>], limit: usize) -> Vec<NextStep> {
    let all_lines = answers.iter().flat_map(|answer| &answer.value.rows);
    let is_cut = BTreeSet::from_iter(all_lines.clone().map(|line| line.signature)).len() > limit;
    let failing = all_lines.filter(|line| line.activity().calls_for_waiting());
    let failing = BTreeSet::from_iter(failing.map(|line| line.signature));
    let is_informed = |line: &InService<ErrorLine>| {
        line.activity().calls_for_waiting() || !failing.contains(&line.signature)
    };

    let profiles = answers.iter().map(|answer| &answer.value);
    profiles
        .filter(|profile| profile.rows.iter().all(is_informed))
        .max_by_key(|profile| {
            profile
                .rows
                .iter()
                .map(|line| line.needs_decision())
                .sum::<i64>()
        })
        .map_or_else(Vec::new, |profile| {
            if is_cut {
                vec![profile.own_screen.clone()]
            } else {
                profile.steps.clone()
            }
        })
}

/// Merges the groups of all services by signature, largest first.
fn merge_by_signature(answers: Vec<FleetAnswer<ProfileGroups>>) -> Vec<FleetGroup> {
    let mut by_signature: BTreeMap<_, Vec<ServiceShare>> = BTreeMap::new();
    for answer in answers {
        for InService { service, row } in answer.value.rows {
            let shares = by_signature.entry(row.signature).or_default();
            shares.push(ServiceShare {
                profile: answer.profile.clone(),
                service,
                line: row,
            });
        }
    }

    let mut groups: Vec<FleetGroup> = by_signature.into_values().map(FleetGroup::new).collect();
    groups.sort_by_key(|group| Reverse(group.count()));
    groups
}

impl FleetGroup {
    fn new(mut shares: Vec<ServiceShare>) -> Self {
        shares.sort_by_key(|share| Reverse(share.count()));
        Self { shares }
    }

    fn largest_line(&self) -> &ErrorLine {
        &self.shares[0].line
    }

    /// The line of the service that gives the least reason to think that the error is over.
    fn worst_line(&self) -> &ErrorLine {
        let rank = |line: &&ErrorLine| {
            let activity = line.activity();
            (
                !activity.calls_for_waiting(),
                activity.has_passed(),
                line.newest_age,
            )
        };
        let lines = self.shares.iter().map(|share| &share.line);
        lines.min_by_key(rank).unwrap_or(self.largest_line())
    }

    /// Formats the cause that all services have, unless they differ.
    fn format_cause(&self, format: fn(ErrorCause) -> &'static str) -> Option<&'static str> {
        let causes = self.dead_letters().flat_map(SignatureGroup::causes);
        format_causes(causes.map(|(cause, _)| cause), format)
    }

    fn dead_letters(&self) -> impl Iterator<Item = &SignatureGroup> {
        self.shares
            .iter()
            .filter_map(|share| share.line.dead_letters.as_ref())
    }

    fn count(&self) -> i64 {
        self.shares.iter().map(ServiceShare::count).sum()
    }

    fn needs_decision(&self) -> i64 {
        self.dead_letters()
            .map(|dead_letters| dead_letters.needs_decision)
            .sum()
    }

    fn newest(&self) -> Option<Instant> {
        self.dead_letters().map(|group| group.newest).max()
    }

    fn work_rows(&self) -> Option<i64> {
        self.shares.iter().map(|share| share.line.work_rows).sum()
    }

    /// Formats the count per service, as in `orders 12, payments 3`. The schema is included if the
    /// profile alone is ambiguous.
    fn format_service_counts(&self) -> String {
        let mut parts = Vec::new();
        for share in &self.shares {
            let in_profile = self
                .shares
                .iter()
                .filter(|other| other.profile == share.profile);
            let name = match in_profile.count() {
                1 => share.profile.clone(),
                _ => format!("{}/{}", share.profile, share.service),
            };
            parts.push(match share.count() {
                // Only queued messages have the error there.
                0 => name,
                count => format!("{name} {count}"),
            });
        }
        parts.join(", ")
    }
}

impl ServiceShare {
    fn count(&self) -> i64 {
        self.line.count()
    }
}

const TABLE: &[Field<FleetGroup>] = &fields!(|group| {
    GROUP: group.largest_line().signature_cell().toned(Tone::Muted),
    COUNT: group.count(),
    [low_priority] TO_DECIDE: decision_count_cell(group.needs_decision()),
    QUEUED: group.work_rows(),
    CAUSE: group.format_cause(ErrorCause::label),
    NOW: activity_cell(group.worst_line()),
    "Where": group.format_service_counts(),
    ERROR: error_summary_cell(group.worst_line()),
});

const SHARE_COLUMNS: &[Field<ServiceShare>] = &fields!(|share| {
    /// database profile
    profile,
    /// service schema
    service,
    /// number of dead letters with this error in the service
    count: share.count(),
    /// ID of the newest dead letter
    sample_id: share.line.dead_letters_cell(|group| group.sample_id),
});

pub static KIND: ReportKind<FleetGroup> = ReportKind {
    name: "fleet-groups",
    version: 2,
    doc: "Dead letters that share one error, across all services in a fleet",
    columns: &fields!(|group| {
        /// error signature, for use with `--group`; null if there is no usable error text
        signature: group.largest_line().signature_cell(),
        /// number of dead letters that match the filter
        count: group.count(),
        /// number of dead letters with the status needs-decision
        needs_you: group.needs_decision(),
        /// number of failed work rows with this error (requires --work)
        work_rows: group.work_rows(),
        /// when the first one was dead-lettered
        first_seen: group.dead_letters().map(|dead_letters| dead_letters.oldest).min(),
        /// when the last one was dead-lettered
        last_seen: group.newest(),
        /// affected services with their counts
        [table_only, no_truncate] where: group.format_service_counts(),
        /// error type and message, with everything masked that doesn't identify the cause
        [no_truncate] error: group_error_cell(group.largest_line().error.as_deref()),
        /// affected services, highest count first
        [rows_of(&SHARE_COLUMNS)] services: NestedRows::new(SHARE_COLUMNS, &group.shares),
        kind::CAUSE: group.format_cause(ErrorCause::name),
        ACTIVITY: group.worst_line().activity().name(),
    }),
    id: "signature",
    shape: ReportShape::Table(TABLE),
    summary: &[
        (
            "groups",
            "total number of groups, including those not shown",
        ),
        ("total", "total number of dead letters in all groups"),
        fleet::SUMMARY_FIELD,
    ],
};
