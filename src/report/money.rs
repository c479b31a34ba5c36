//! Reads how much money is affected: from the bodies of dead letters, and from the configured
//! sagas.

use std::collections::BTreeSet;

use super::gather::IncidentReader;
use super::incident::{MoneySource, MoneySum, ReportPart};
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::report::SagaStatistics;
use crate::error::Result;
use crate::settings::Settings;
use crate::store::ReadTx;
use crate::store::service::health::incident;
use crate::store::service::sagas;

const NO_PATH_NOTE: &str = "Dead letter amounts are unknown. \
                            Specify the amount's path in the message body, for example \
                            `--amount payload.Total --currency payload.Currency`.";
const NO_SAGAS_NOTE: &str = "Saga amounts are unknown. Configure a `[saga.NAME]` whose query \
                             returns `amount` and `currency` columns.";

/// The path to a value in a message body, as JSON keys that start with `payload` or `body`.
#[derive(Clone, Debug)]
pub(super) struct BodyPath(Vec<String>);

impl BodyPath {
    /// Parses a path that is written as for `--where`.
    pub fn parse(text: &str) -> std::result::Result<Self, String> {
        let clause = format!("{text}=")
            .parse::<WhereClause>()
            .ok()
            .filter(|clause| clause.value.is_empty());
        let mut path = clause
            .ok_or("expected keys separated by dots, such as `payload.Total`")?
            .path;

        if !["payload", "body"].contains(&path[0].as_str()) {
            path.insert(0, "body".to_owned());
        }
        Ok(Self(path))
    }
}

/// Sums the amounts at the `amount` path in the window's dead letters.
pub(super) async fn sum_dead_letters(
    reader: &mut IncidentReader<'_>,
    amount: Option<&BodyPath>,
    currency: Option<&BodyPath>,
) -> Vec<MoneySum> {
    let Some(amount) = amount else {
        reader.note_omission(ReportPart::Money, NO_PATH_NOTE);
        return Vec::new();
    };

    let window = reader.window;
    let amount = amount.0.clone();
    let currency = currency.map(|path| path.0.clone());
    let sum =
        async move |tx: &mut ReadTx<'_>| incident::sum_amounts(tx, window, amount, currency).await;
    let rows = reader
        .read(ReportPart::Money, "the amounts in dead letters", sum)
        .await
        .unwrap_or_default();

    if !rows.is_empty() && rows.iter().all(|row| row.counted == 0) {
        reader.note_omission(
            ReportPart::Money,
            "No dead letter has a number at the `--amount` path.",
        );
    }

    let sums = rows.into_iter().map(|row| MoneySum {
        source: if row.not_recovered {
            MoneySource::NotRecovered
        } else {
            MoneySource::DeadLetters
        },
        saga: None,
        currency: row.currency,
        amount: row.amount,
        summed_count: row.counted,
        unknown_count: row.unknown,
    });

    sums.collect()
}

/// Identifies a saga across services. The id alone is not enough, because two services may both
/// count from 1.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SagaIdentity {
    kind: String,
    saga_id: String,
    started_at: Option<Instant>,
    amount: Option<String>,
}

/// The sagas that were already summed for earlier services. A query that names its schema returns
/// the same sagas for every service.
pub(super) type SummedSagas = BTreeSet<SagaIdentity>;

/// Sums the amounts in the open and the stuck sagas of each configured kind.
pub(super) async fn sum_sagas(
    reader: &mut IncidentReader<'_>,
    settings: &Settings,
    summed: &mut SummedSagas,
) -> Vec<MoneySum> {
    let definitions = match settings.sagas.require("which sagas there are") {
        Ok(sagas) => sagas.value.clone(),
        Err(error) => {
            reader.note_error(ReportPart::Money, "the sagas", &error);
            return Vec::new();
        }
    };
    if definitions.is_empty() {
        reader.note_omission(ReportPart::Money, NO_SAGAS_NOTE);
    }

    let until = reader.window.until;
    let mut sums = Vec::new();
    for mut definition in definitions {
        definition.timeout = definition
            .timeout
            .map(|timeout| timeout.min(reader.timeout()));
        let name = &definition.name;
        let subject = format!("the {name} sagas");
        let read = async |tx: &mut ReadTx<'_>| sum_open_sagas(tx, &definition, until, summed).await;
        let Some(totals) = reader.read(ReportPart::Money, &subject, read).await else {
            continue;
        };

        let SagaTotals {
            unknown_count,
            repeated_count,
            ..
        } = totals;
        if repeated_count > 0 {
            let why = format!(
                "An earlier service's totals already include {repeated_count} of {subject}."
            );
            reader.note_omission(ReportPart::Money, why);
        }
        if !totals.sums.is_empty() && totals.sums.iter().all(|sum| sum.summed_count == 0) {
            let why = format!("The `[saga.{name}]` query returns no `amount`.");
            reader.note_omission(ReportPart::Money, why);
        }
        if unknown_count > 0 {
            let why = format!(
                "Excluded {unknown_count} of {subject} because they may or may not have ended."
            );
            reader.note_omission(ReportPart::Money, why);
        }

        sums.extend(totals.sums);
    }

    sums
}

/// The money in one kind of saga.
#[derive(Default)]
struct SagaTotals {
    sums: Vec<MoneySum>,
    /// How many sagas may or may not have ended.
    unknown_count: i64,
    /// How many sagas were left out because they were summed for an earlier service.
    repeated_count: i64,
}

/// Sums the sagas that began before `until` and have not ended, and adds them to `summed`.
async fn sum_open_sagas(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    until: Instant,
    summed: &mut SummedSagas,
) -> Result<SagaTotals> {
    let now = tx.now();
    let mut totals = SagaTotals::default();
    let mut open = SagaStatistics::default();
    let mut stuck = SagaStatistics::default();
    let mut newly_summed = SummedSagas::new();

    sagas::for_each(tx, definition, |saga| {
        if saga
            .started_at
            .is_some_and(|started_at| started_at >= until)
        {
            return;
        }
        if definition.status(&saga).is_terminal().is_none() {
            totals.unknown_count += 1;
        }
        let Some(judgement) = definition.judge(&saga, now) else {
            return;
        };

        let identity = SagaIdentity {
            kind: definition.name.clone(),
            saga_id: saga.saga_id.clone(),
            started_at: saga.started_at,
            amount: saga.amount.map(|amount| amount.to_string()),
        };
        if summed.contains(&identity) {
            totals.repeated_count += 1;
            return;
        }

        newly_summed.insert(identity);
        open.add(definition, &saga, now);
        if !judgement.reasons.is_empty() {
            stuck.add(definition, &saga, now);
        }
    })
    .await?;
    summed.append(&mut newly_summed);

    totals.sums = sums_by_currency(MoneySource::OpenSagas, definition, open);
    totals
        .sums
        .extend(sums_by_currency(MoneySource::StuckSagas, definition, stuck));
    Ok(totals)
}

fn sums_by_currency(
    source: MoneySource,
    definition: &SagaDefinition,
    statistics: SagaStatistics,
) -> Vec<MoneySum> {
    let mut sums = Vec::new();
    for (currency, money) in statistics.at_risk {
        let amount = if money.saga_count > 0 {
            money.amount
        } else {
            None
        };
        sums.push(MoneySum {
            source,
            saga: Some(definition.name.clone()),
            currency,
            amount: amount.map(|amount| amount.to_string()),
            summed_count: money.saga_count,
            unknown_count: money.unknown_amount_count,
        });
    }
    sums
}
