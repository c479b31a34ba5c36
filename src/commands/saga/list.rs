//! `whizbang saga list`: sagas and their standing, newest first.

use clap::Args;
use clap::builder::PossibleValuesParser;
use serde_json::json;

use super::pages::{PageCollector, Place};
use super::sources::{self, SagaFlags};
use crate::base::text::counted;
use crate::domain::saga::{Definition, Saga, Standing};
use crate::error::{ExitStatus, Result};
use crate::flags::time::bound;
use crate::output::format::{Cell, Column, Field, Kind, Shape, Summary};
use crate::reporting::listing::PageFlags;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct List {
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
          value_parser = PossibleValuesParser::new(Standing::ALL.map(Standing::name)))]
    standings: Vec<String>,
    #[command(flatten)]
    page: PageFlags,
}

impl List {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.definitions_in_fleet(context, None).await?;
        let mut collector = PageCollector::new(context, &self.page, "newest")?;
        let since = bound("--since", self.since.clone())?;
        let until = bound("--until", self.until.clone())?;
        let has_time_filter = since.is_some() || until.is_some();

        let mut matched = 0_u64;
        let mut unreadable = 0_u64;
        let mut undated = 0_u64;
        let status = sources::each(context, &definitions, |definition, saga, now| {
            let standing = definition.standing(&saga);
            if !self.matches_state(&saga, standing) {
                return;
            }
            if has_time_filter {
                let Some(started_at) = saga.started_at else {
                    undated += 1;
                    return;
                };
                if since
                    .as_ref()
                    .is_some_and(|since| started_at <= since.fix(now))
                    || until
                        .as_ref()
                        .is_some_and(|until| started_at >= until.fix(now))
                {
                    return;
                }
            }

            matched += 1;
            if !saga.odd.is_empty() {
                unreadable += 1;
            }
            let key = sort_key(definition, &saga);
            let row = SagaRow {
                kind: definition.name.clone(),
                saga,
                standing,
                details: (),
            };
            collector.take(key, row);
        })
        .await?;

        let summary = Summary::from_iter([("matched".to_owned(), json!(matched))]);
        let count = collector.print(context, &KIND, &summary)?;
        sources::note_odd(context, unreadable);
        if undated > 0 {
            context.console.note(&format!(
                "excluded {} with an unknown start time",
                counted(undated, "saga", "sagas")
            ));
        }

        Ok(if status == ExitStatus::Ok {
            self.page.status(context, count)
        } else {
            status
        })
    }

    fn matches_state(&self, saga: &Saga, standing: Standing) -> bool {
        let state_matches = self.states.is_empty()
            || saga
                .state
                .as_ref()
                .is_some_and(|state| self.states.contains(state));
        let standing_matches =
            self.standings.is_empty() || self.standings.iter().any(|name| name == standing.name());
        state_matches && standing_matches
    }
}

/// Sorts newest first. Sagas without a start time come last.
fn sort_key(definition: &Definition, saga: &Saga) -> Place {
    Place {
        order: "newest".to_owned(),
        rank: saga
            .started_at
            .map_or(i64::MAX, |time| !time.to_pg_micros()),
        saga: definition.name.clone(),
        saga_id: saga.saga_id.clone(),
    }
}

/// A saga in a report. `details` holds what a command shows beyond the common [`columns`].
pub struct SagaRow<T> {
    pub kind: String,
    pub saga: Saga,
    pub standing: Standing,
    pub details: T,
}

pub(super) fn odd_cell(saga: &Saga) -> Cell {
    if saga.odd.is_empty() {
        Cell::None
    } else {
        saga.odd.clone().into()
    }
}

/// The columns that `saga list` and `saga show` share.
pub(super) const fn columns<T>() -> [Field<SagaRow<T>>; 12] {
    [
        Column::new(
            "saga",
            "saga name: NAME in [saga.NAME], or a library saga's SagaName",
        )
        .shows(|row| row.kind.clone().into()),
        Column::new("saga_id", "saga id")
            .whole()
            .shows(|row| row.saga.saga_id.clone().into()),
        Column::new("state", "its state, as named by the service")
            .shows(|row| row.saga.state.clone().into()),
        Column::new(
            "standing",
            "derived from the state by the configuration: running, compensating, \
             compensation-failed, succeeded, failed, ended (outcome unknown) or unknown",
        )
        .labelled("Status")
        .spare()
        .shows(|row| row.standing.name().into()),
        Column::new("progress", "its progress, as returned by the query")
            .spare()
            .shows(|row| row.saga.progress.clone().into()),
        Column::new("started_at", "when it started")
            .spare_last()
            .shows(|row| row.saga.started_at.into()),
        Column::new("updated_at", "when it last changed")
            .spare()
            .shows(|row| row.saga.updated_at.into()),
        Column::new("deadline", "when it must finish")
            .ahead()
            .spare()
            .shows(|row| row.saga.deadline.into()),
        Column::new(
            "amount",
            "money at risk until it ends, as an exact decimal string",
        )
        .right()
        .spare_last()
        .shows(|row| row.saga.amount.map(|amount| amount.to_string()).into()),
        Column::new("currency", "the currency of the amount")
            .spare()
            .shows(|row| row.saga.currency.clone().into()),
        Column::new("version", "the version that the next update must match")
            .wide()
            .shows(|row| row.saga.version.clone().into()),
        Column::new("odd", "values in its row that could not be read")
            .shows(|row| odd_cell(&row.saga)),
    ]
}

pub static KIND: Kind<SagaRow<()>> = Kind {
    name: "sagas",
    version: 1,
    doc: "One saga; fields that its query doesn't return are null",
    columns: &columns(),
    id: "saga_id",
    shape: Shape::List,
    summary: &[(
        "matched",
        "number of matching sagas, including those not shown",
    )],
};
