//! `whizbang saga report`: statistics about sagas, by kind and over time.

mod screen;

use std::collections::BTreeMap;
use std::time::Duration;

use clap::{Args, ValueEnum};

use super::sources::{self, SagaFlags};
use crate::base::instant::Instant;
use crate::domain::saga::report::{MoneyAtRisk, ReportPeriod, SagaStatistics};
use crate::domain::saga::{Saga, SagaStatus};
use crate::error::{ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::invocation::suggest::command;
use crate::output::format::{Cell, Field, NestedRows, ReportKind, ReportShape, Summary, fields};
use crate::reporting::histogram::ratio;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct SagaReportArgs {
    #[command(flatten)]
    sagas: SagaFlags,
    /// Exclude sagas that ended before this time; unfinished sagas are always counted
    #[arg(long, alias = "newer-than", value_name = "TIME")]
    since: Option<String>,
    /// Also group sagas by start time: hour, day or week
    #[arg(long, value_enum, value_name = "PERIOD")]
    by: Option<PeriodLength>,
}

/// A length of the periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum PeriodLength {
    /// Hours
    Hour,
    /// Days, in UTC
    Day,
    /// Weeks starting on Monday, in UTC
    Week,
}

impl PeriodLength {
    const fn period(self) -> ReportPeriod {
        match self {
            Self::Hour => ReportPeriod::Hour,
            Self::Day => ReportPeriod::Day,
            Self::Week => ReportPeriod::Week,
        }
    }
}

/// The statistics of one kind of saga, in total and by the start of each period.
#[derive(Default)]
struct KindStatistics {
    total: SagaStatistics,
    periods: BTreeMap<Option<Instant>, SagaStatistics>,
}

impl SagaReportArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.load_definitions(context, None).await?;
        let since = parse_bound("--since", self.since.clone())?;

        let mut by_kind: BTreeMap<String, KindStatistics> = BTreeMap::new();
        let query_status =
            sources::for_each_saga(context, &definitions, |definition, saga, now| {
                let kind_statistics = by_kind.entry(definition.name.clone()).or_default();
                let since = since.as_ref().map(|since| since.resolve(now));
                if !is_counted(&saga, definition.status(&saga), since) {
                    return;
                }

                if let Some(by) = self.by {
                    let period = saga.started_at.and_then(|time| by.period().start_of(time));
                    let statistics = kind_statistics.periods.entry(period).or_default();
                    statistics.add(definition, &saga, now);
                }
                kind_statistics.total.add(definition, &saga, now);
            })
            .await?;

        let rows: Vec<KindRow> = by_kind
            .into_iter()
            .map(|(kind, kind_statistics)| self.build_row(kind, kind_statistics))
            .collect();
        let emit_status =
            context.show_or_emit(&KIND, &rows, &Summary::new(), |_| screen::draw(&rows))?;
        if rows.iter().any(|row| row.figures.has_stuck_sagas()) {
            context.suggest(&command!("saga stuck"), "list the stuck sagas");
        }

        Ok(if query_status == ExitStatus::Ok {
            emit_status
        } else {
            query_status
        })
    }

    fn build_row(&self, kind: String, kind_statistics: KindStatistics) -> KindRow {
        let periods = kind_statistics
            .periods
            .into_iter()
            .map(|(from, statistics)| PeriodRow {
                from,
                figures: statistics.into(),
            });
        KindRow {
            kind,
            figures: kind_statistics.total.into(),
            periods: self.by.is_some().then(|| periods.collect()),
        }
    }
}

/// Whether a saga is in the report. Only sagas that are known to have ended before `since` are not.
///
/// Unfinished sagas always count, because the oldest of them matter most.
fn is_counted(saga: &Saga, status: SagaStatus, since: Option<Instant>) -> bool {
    let ended_before = since
        .zip(saga.updated_at)
        .is_some_and(|(since, ended_at)| ended_at < since);
    status.is_terminal() != Some(true) || !ended_before
}

pub struct KindRow {
    kind: String,
    figures: SagaFigures,
    /// The rows for `--by`, or `None` without that flag.
    periods: Option<Vec<PeriodRow>>,
}

impl KindRow {
    fn at_risk_rows(&self) -> NestedRows {
        NestedRows::new(AT_RISK_COLUMNS, self.figures.statistics.at_risk.clone())
    }

    fn period_rows(&self) -> Option<NestedRows> {
        Some(NestedRows::new(PERIOD_COLUMNS, self.periods.as_ref()?))
    }
}

struct PeriodRow {
    from: Option<Instant>,
    figures: SagaFigures,
}

/// Final statistics, with their percentiles.
struct SagaFigures {
    statistics: SagaStatistics,
    median: Option<Duration>,
    p95: Option<Duration>,
}

impl From<SagaStatistics> for SagaFigures {
    fn from(mut statistics: SagaStatistics) -> Self {
        Self {
            median: statistics.percentile(50),
            p95: statistics.percentile(95),
            statistics,
        }
    }
}

impl SagaFigures {
    fn ended_count(&self) -> i64 {
        SagaStatus::ALL
            .into_iter()
            .filter(|status| status.is_terminal() == Some(true))
            .map(|status| self.statistics.count(status))
            .sum()
    }

    fn unfinished_count(&self) -> i64 {
        self.statistics.total() - self.ended_count() - self.statistics.count(SagaStatus::Unknown)
    }

    fn has_stuck_sagas(&self) -> bool {
        self.statistics.late_count > 0 || self.statistics.count(SagaStatus::CompensationFailed) > 0
    }

    fn success_rate(&self) -> Option<f64> {
        self.statistics
            .success_ratio()
            .map(|(succeeded, total)| ratio(succeeded, total))
    }

    fn sums_at_risk(&self) -> Vec<String> {
        self.statistics
            .at_risk
            .iter()
            .map(|(currency, money)| describe_sum(currency.as_deref(), money))
            .collect()
    }
}

/// The total, if the amount of any saga is known.
fn known_amount(money: &MoneyAtRisk) -> Option<String> {
    if money.saga_count <= 0 {
        return None;
    }
    money.amount.map(|amount| amount.to_string())
}

fn describe_sum(currency: Option<&str>, money: &MoneyAtRisk) -> String {
    let amount = known_amount(money).unwrap_or_else(|| "unknown".to_owned());
    format!("{amount} {}", currency.unwrap_or("of no currency"))
}

/// Builds the columns that kinds and periods share, between the given first and last columns.
macro_rules! figure_columns {
    (|$row:ident| { first { $($first:tt)+ } last { $($last:tt)+ } }) => {
        fields!(|$row| {
            $($first)+
            /// number of sagas
            sagas: $row.figures.statistics.total(),
            /// sagas that are running
            running: $row.figures.statistics.count(SagaStatus::Running),
            /// sagas being compensated
            [low_priority] compensating: $row.figures.statistics.count(SagaStatus::Compensating),
            /// sagas whose compensation failed
            [medium_priority]
            compensation_failed: $row.figures.statistics.count(SagaStatus::CompensationFailed),
            /// sagas that have ended
            [low_priority] ended: $row.figures.ended_count(),
            /// sagas that ended successfully
            [medium_priority] succeeded: $row.figures.statistics.count(SagaStatus::Succeeded),
            /// sagas that ended unsuccessfully
            [medium_priority] failed: $row.figures.statistics.count(SagaStatus::Failed),
            /// fraction of ended sagas that succeeded, from 0 to 1; null if none has ended or some
            /// outcomes are unknown
            success_rate: $row.figures.success_rate().map(Cell::Share),
            /// median duration of ended sagas, from start to updated_at
            [align_right] median_time: $row.figures.median,
            /// 95th percentile duration of ended sagas
            [align_right] p95_time: $row.figures.p95,
            /// sagas stuck past their deadline or SLA; excludes late sagas that are still making
            /// progress
            past_sla: $row.figures.statistics.late_count,
            /// unfinished sagas that could not be checked for delays
            [low_priority] past_sla_unknown: $row.figures.statistics.maybe_late_count,
            /// ended sagas with an unknown duration
            [low_priority] untimed: $row.figures.statistics.untimed_count,
            /// sagas that may or may not have ended
            [low_priority] unknown: $row.figures.statistics.count(SagaStatus::Unknown),
            $($last)+
        })
    };
}

const AT_RISK_COLUMNS: &[Field<(Option<String>, MoneyAtRisk)>] = &fields!(|(currency, money)| {
    /// the currency; null if the row has none
    currency: *currency,
    /// total for this currency, as an exact decimal string; null if no amount is known or the total
    /// exceeds 28 digits
    [align_right] amount: known_amount(money),
    /// sagas whose amount is in the sum
    sagas: money.saga_count,
    /// sagas excluded from the total because their amount is unknown
    unknown: money.unknown_amount_count,
});

const PERIOD_COLUMNS: &[Field<PeriodRow>] = &figure_columns!(|row| {
    first {
        /// start of the period in which the sagas started; null if unknown
        from,
    }
    last {
        /// total amount in unfinished sagas, by currency
        at_risk: row.figures.sums_at_risk(),
    }
});

pub static KIND: ReportKind<KindRow> = ReportKind {
    name: "saga-report",
    version: 1,
    doc: "Statistics for one kind of saga",
    columns: &figure_columns!(|row| {
        first {
            /// the kind of saga: NAME of [saga.NAME]
            saga: row.kind,
        }
        last {
            /// total amount in unfinished sagas, by currency
            [rows_of(&AT_RISK_COLUMNS)] at_risk: row.at_risk_rows(),
            /// the same statistics per period, with --by
            [rows_of(&PERIOD_COLUMNS)] periods: row.period_rows(),
        }
    }),
    id: "saga",
    shape: ReportShape::Record,
    summary: &[],
};
