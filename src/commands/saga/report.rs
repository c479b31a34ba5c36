//! `whizbang saga report`: how sagas do, kind by kind and over time.

use std::collections::BTreeMap;

use clap::{Args, ValueEnum};

use super::sources::{self, SagaFlags};
use crate::commands::histogram::ratio;
use crate::flags::moment::bound;

use crate::context::Context;
use crate::domain::saga::report::{Money, Period, Tally};
use crate::domain::saga::{Saga, Standing};
use crate::domain::tools::instant::Instant;
use crate::error::{ExitStatus, Result};
use crate::view::{Cell, Column, Kind, Rows, Shape, Summary};

#[derive(Args, Clone, Debug)]
pub struct Report {
    #[command(flatten)]
    sagas: SagaFlags,
    /// Leave out sagas that ended before this time; sagas that have not ended are always counted
    #[arg(long, alias = "newer-than", value_name = "TIME")]
    since: Option<String>,
    /// Also report each hour, day or week, by the time at which the sagas began
    #[arg(long, value_enum, value_name = "PERIOD")]
    by: Option<By>,
}

/// A length of the periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum By {
    /// Hours
    Hour,
    /// Days, in UTC
    Day,
    /// Weeks, from Monday, in UTC
    Week,
}

impl By {
    const fn period(self) -> Period {
        match self {
            Self::Hour => Period::Hour,
            Self::Day => Period::Day,
            Self::Week => Period::Week,
        }
    }
}

#[derive(Default)]
struct Figures {
    all: Tally,
    periods: BTreeMap<Option<Instant>, Tally>,
}

impl Report {
    /// Reports on sagas.
    ///
    /// # Errors
    /// Usage for a kind of saga that is not known; configuration (78) where there is no kind of saga; what the queries
    /// run into.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.definitions(context)?;
        let mut figures: BTreeMap<String, Figures> = BTreeMap::new();
        let since = bound("--since", self.since)?;
        let status = sources::each(context, &definitions, |definition, saga, now| {
            let figures = figures.entry(definition.name.clone()).or_default();
            let since = since.as_ref().map(|since| since.fix(now));
            if !counts(&saga, definition.standing(&saga), since) {
                return;
            }
            if let Some(by) = self.by {
                let period = saga.started_at.and_then(|time| by.period().of(time));
                figures.periods.entry(period).or_default().add(definition, &saga, now);
            }
            figures.all.add(definition, &saga, now);
        })
        .await?;
        let by = self.by.is_some();
        let rows = figures.into_iter().map(|(name, figures)| cells(&name, figures, by)).collect();
        let shown = context.emit(&KIND, rows, &Summary::new())?;
        Ok(if status == ExitStatus::Ok { shown } else { status })
    }
}

/// What is at its end counts where it came to it since then, or where it is not known when; what is not, always: the
/// oldest of those matter most.
fn counts(saga: &Saga, standing: Standing, since: Option<Instant>) -> bool {
    let ended_before = since.zip(saga.updated_at).is_some_and(|(since, ended_at)| ended_at < since);
    standing.terminal() != Some(true) || !ended_before
}

fn cells(name: &str, mut figures: Figures, by: bool) -> Vec<Cell> {
    let mut cells: Vec<Cell> = vec![name.into()];
    cells.extend(of_tally(&mut figures.all));
    cells.push(Cell::Rows(Rows {
        columns: &AT_RISK,
        rows: figures
            .all
            .at_risk
            .iter()
            .map(|(currency, money)| money_cells(currency.clone(), money))
            .collect(),
    }));
    let periods = figures.periods.into_iter().map(|(from, mut tally)| {
        let mut cells: Vec<Cell> = vec![from.into()];
        cells.extend(of_tally(&mut tally));
        cells.push(
            tally
                .at_risk
                .iter()
                .map(|(currency, money)| sum(currency.as_deref(), money))
                .collect::<Vec<_>>()
                .into(),
        );
        cells
    });
    // Without --by nothing was asked of time, which is not the same as nothing in it.
    cells.push(if by { Cell::Rows(Rows { columns: &PERIODS, rows: periods.collect() }) } else { Cell::None });
    cells
}

/// The cells of [`FIGURES`].
fn of_tally(tally: &mut Tally) -> Vec<Cell> {
    let share = tally.success().map_or(Cell::None, |(good, all)| Cell::Share(ratio(good, all)));
    let ended: i64 = Standing::ALL
        .into_iter()
        .filter(|standing| standing.terminal() == Some(true))
        .map(|standing| tally.count(standing))
        .sum();
    vec![
        tally.total().into(),
        tally.count(Standing::Running).into(),
        tally.count(Standing::Compensating).into(),
        tally.count(Standing::CompensationFailed).into(),
        ended.into(),
        tally.count(Standing::Succeeded).into(),
        tally.count(Standing::Failed).into(),
        share,
        tally.percentile(50).into(),
        tally.percentile(95).into(),
        tally.late.into(),
        tally.late_unknown.into(),
        tally.untimed.into(),
        tally.count(Standing::Unknown).into(),
    ]
}

fn money_cells(currency: Option<String>, money: &Money) -> Vec<Cell> {
    let amount = money.amount.filter(|_| money.sagas > 0).map(|amount| amount.to_string());
    vec![currency.into(), amount.into(), money.sagas.into(), money.unknown.into()]
}

fn sum(currency: Option<&str>, money: &Money) -> String {
    let currency = currency.unwrap_or("of no currency");
    match money.amount {
        Some(amount) if money.sagas > 0 => format!("{amount} {currency}"),
        _ => format!("unknown {currency}"),
    }
}

macro_rules! figures {
    ($first:expr, $($last:expr),+ $(,)?) => {
        [
            $first,
            Column::new("sagas", "how many there are").right(),
            Column::new("running", "sagas that are running").right(),
            Column::new("compensating", "sagas that are being undone").right().spare(),
            Column::new("compensation_failed", "sagas whose undoing failed").right().spare_last(),
            Column::new("ended", "sagas that have ended").right().spare(),
            Column::new("succeeded", "of the ended ones: with success").right().spare_last(),
            Column::new("failed", "of the ended ones: without success").right().spare_last(),
            Column::new(
                "success_rate",
                "the share of ended sagas with success, between 0 and 1; null when none has ended, or when some are not known",
            )
            .right(),
            Column::new("median_time", "half of the ended sagas took this long or less, from start to end (updated_at)").right(),
            Column::new("p95_time", "the same for 95 of 100").right(),
            Column::new("past_sla", "sagas that are stuck past their deadline or SLA; a late one that still makes progress is not counted").right(),
            Column::new("past_sla_unknown", "sagas that have not ended, and of which it is not known whether they are late").right().spare(),
            Column::new("untimed", "ended sagas of which it is not known how long they took").right().spare(),
            Column::new("unknown", "sagas of which it is not known whether they have ended").right().spare(),
            $($last),+
        ]
    };
}

const AT_RISK: [Column; 4] = [
    Column::new("currency", "the currency; null where the row names none"),
    Column::new("amount", "the sum over the sagas of this currency, an exact decimal as text; null where none is known or it has more than 38 digits").right(),
    Column::new("sagas", "sagas whose amount is in the sum").right(),
    Column::new("unknown", "sagas whose amount is not known, and not in the sum").right(),
];

const PERIODS: [Column; 16] = figures!(
    Column::new("from", "the begin of the period in which the sagas began; null: not known"),
    Column::new("at_risk", "money of the sagas that have not ended, a sum for each currency"),
);

/// The report of `saga report`.
pub static KIND: Kind = Kind {
    name: "saga-report",
    version: 1,
    doc: "Figures about the sagas of one kind",
    columns: &figures!(
        Column::new("saga", "the kind of saga: NAME of [saga.NAME]"),
        Column::nested("at_risk", "money of the sagas that have not ended, by currency", &AT_RISK),
        Column::nested("periods", "the same over time, with --by", &PERIODS),
    ),
    id: "saga",
    shape: Shape::Record,
    summary: &[],
};
