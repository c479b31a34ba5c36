//! `whizbang saga list`: lists sagas and their status, newest first.

use std::collections::BTreeMap;

use clap::Args;
use clap::builder::PossibleValuesParser;
use serde_json::json;

use super::columns::{AMOUNT, ID, id_cell, status_tone, unreadable_values_cell};
use super::pages::{PageCollector, SagaSortKey};
use super::short_ids::SagaIdCollector;
use super::sources::{self, SagaFlags};
use crate::base::text::counted;
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::{ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Cell, Field, ReportKind, ReportShape, Summary, Tone, fields};
use crate::reporting::listing::PageArgs;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct SagaListArgs {
    #[command(flatten)]
    sagas: SagaFlags,
    /// Only sagas started after this time, such as `12h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
    /// Only sagas started before this time
    #[arg(long, alias = "older-than", value_name = "TIME|DURATION")]
    until: Option<String>,
    /// Only sagas in this state, as named by the service, such as `PAYING`
    #[arg(long = "state", value_name = "NAME")]
    states: Vec<String>,
    /// Only sagas with this standing, which the configuration derives from the state
    #[arg(long = "standing", value_name = "STANDING",
          value_parser = PossibleValuesParser::new(SagaStatus::ALL.map(SagaStatus::name)))]
    standings: Vec<String>,
    #[command(flatten)]
    page: PageArgs,
}

impl SagaListArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.load_definitions_in_fleet(context, None).await?;
        let mut collector = PageCollector::new(context, &self.page, "newest")?;
        let since = parse_bound("--since", self.since.clone())?;
        let until = parse_bound("--until", self.until.clone())?;
        let has_time_filter = since.is_some() || until.is_some();

        let mut ids = SagaIdCollector::start(context.console, self.sagas.selects_every_kind());
        let mut matched: BTreeMap<SagaStatus, u64> = BTreeMap::new();
        let mut unreadable_count = 0_u64;
        let mut undated_count = 0_u64;
        let query_status =
            sources::for_each_saga(context, &definitions, |definition, saga, now| {
                ids.add(&saga);

                // A bound keeps its first value, so resolve both before any saga is skipped.
                let since = since.as_ref().map(|bound| bound.resolve(now));
                let until = until.as_ref().map(|bound| bound.resolve(now));

                let status = definition.status(&saga);
                if !self.matches_state(&saga, status) {
                    return;
                }
                if has_time_filter {
                    let Some(started_at) = saga.started_at else {
                        undated_count += 1;
                        return;
                    };
                    if since.is_some_and(|since| started_at <= since)
                        || until.is_some_and(|until| started_at >= until)
                    {
                        return;
                    }
                }

                *matched.entry(status).or_default() += 1;
                if !saga.problems.is_empty() {
                    unreadable_count += 1;
                }
                let key = sort_key(definition, &saga);
                let row = SagaRow {
                    kind: definition.name.clone(),
                    saga,
                    status,
                    details: (),
                };
                collector.add(key, row);
            })
            .await?;

        ids.finish(context.console, query_status);

        let matched_count: u64 = matched.values().sum();
        let headline = (query_status == ExitStatus::Ok).then(|| describe_totals(&matched));
        let summary = Summary::from_iter([("matched".to_owned(), json!(matched_count))]);
        let page = collector.page_mut();
        let show = page
            .first()
            .map(|row| command!("saga show {}", quote(&row.saga.saga_id)));
        let shown_count = collector.print(context, &KIND, &summary, headline)?;
        if let Some(show) = show {
            context.suggest(&show, "look at the first one");
        }
        sources::note_unreadable(context, unreadable_count);
        if undated_count > 0 {
            context.console.note(&format!(
                "{} left out because the start time is unknown.",
                counted(undated_count, "saga is", "sagas are")
            ));
        }

        Ok(if query_status == ExitStatus::Ok {
            self.page.exit_status(context, shown_count)
        } else {
            query_status
        })
    }

    fn matches_state(&self, saga: &Saga, status: SagaStatus) -> bool {
        let state_matches = self.states.is_empty()
            || saga
                .state
                .as_ref()
                .is_some_and(|state| self.states.contains(state));
        let status_matches =
            self.standings.is_empty() || self.standings.iter().any(|name| name == status.name());
        state_matches && status_matches
    }
}

/// Sorts newest first. Sagas without a start time come last.
fn sort_key(definition: &SagaDefinition, saga: &Saga) -> SagaSortKey {
    SagaSortKey {
        order: "newest".to_owned(),
        tier: 0,
        // The bitwise complement reverses the order, and can't overflow as negation could.
        rank: saga
            .started_at
            .map_or(i64::MAX, |time| !time.to_pg_micros()),
        kind: definition.name.clone(),
        saga_id: saga.saga_id.clone(),
    }
}

/// A saga in a report. `details` holds what a command shows beyond the common [`common_columns`].
pub struct SagaRow<T> {
    pub kind: String,
    pub saga: Saga,
    pub status: SagaStatus,
    pub details: T,
}

/// Counts the sagas by status: `12 sagas: 2 running, 10 succeeded.`
fn describe_totals(counts: &BTreeMap<SagaStatus, u64>) -> String {
    let parts: Vec<String> = counts
        .iter()
        .map(|(status, count)| format!("{count} {}", status.label()))
        .collect();
    let total = counted(counts.values().sum::<u64>(), "saga", "sagas");
    format!("{total}: {}.", parts.join(", "))
}

const TABLE: &[Field<SagaRow<()>>] = &fields!(|row| {
    ID: id_cell(&row.saga),
    [medium_priority] "Age": row.saga.started_at.map(Cell::Age),
    [medium_priority] "Saga": row.kind,
    "State": state_cell(row),
    AMOUNT: row.saga.money(),
    [low_priority] "Updated": Cell::from(row.saga.updated_at).toned(Tone::Muted),
    [future_time, low_priority] "Deadline": row.saga.deadline,
    [low_priority] "Progress": row.saga.progress,
});

fn state_cell(row: &SagaRow<()>) -> Cell {
    let state = row.saga.state.as_deref().unwrap_or(row.status.label());
    Cell::text(state).toned(status_tone(row.status))
}

/// The columns that `saga list` and `saga show` share.
pub(super) const fn common_columns<T>() -> [Field<SagaRow<T>>; 12] {
    fields!(|row| {
        /// saga name: NAME in [saga.NAME], or a library saga's SagaName
        saga: row.kind,
        /// saga id
        [no_truncate] saga_id: row.saga.saga_id,
        /// its state, as named by the service
        state: row.saga.state,
        /// derived from the state by the configuration: running, compensating, compensation-failed,
        /// succeeded, failed, ended (outcome unknown) or unknown
        [with_label("Status")] standing: row.status.name(),
        /// its progress, as returned by the query
        progress: row.saga.progress,
        /// when it started
        started_at: row.saga.started_at,
        /// when it last changed
        updated_at: row.saga.updated_at,
        /// when it must finish
        [future_time] deadline: row.saga.deadline,
        /// money at risk until it ends, as an exact decimal string
        [align_right] amount: row.saga.amount.map(|amount| amount.to_string()),
        /// the currency of the amount
        currency: row.saga.currency,
        /// the version that the next update must match
        [wide_only] version: row.saga.version,
        /// values in its row that could not be read
        odd: unreadable_values_cell(&row.saga),
    })
}

pub static KIND: ReportKind<SagaRow<()>> = ReportKind {
    name: "sagas",
    version: 1,
    doc: "One saga; fields that its query doesn't return are null",
    columns: &common_columns(),
    id: "saga_id",
    shape: ReportShape::Table(TABLE),
    summary: &[(
        "matched",
        "number of matching sagas, including those not shown",
    )],
};
