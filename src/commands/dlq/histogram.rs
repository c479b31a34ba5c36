//! `whizbang dlq histogram`: dead letters, counted by what they have in common.

use std::collections::BTreeSet;

use clap::{Args, ValueEnum};

use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::{Group, Histogram, Order, Tally, age_name};
use crate::domain::signature::{normalized, signature};
use crate::domain::status::RecoveryStatus;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::output::format::{InService, Kind};
use crate::reporting::histogram::{self, Bar, GroupFlags, GroupListCommand};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::counts::{self, CountBy, Counted};
use crate::store::service::messages::tenants;

#[derive(Args, Clone, Debug)]
pub struct DlqHistogramArgs {
    /// Field to group by
    #[arg(long, value_enum, default_value_t, value_name = "WHAT")]
    by: GroupBy,
    #[command(flatten)]
    filter: DeadLetterFlags,
    #[command(flatten)]
    groups: GroupFlags,
}

/// What dead letters can be grouped by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
enum GroupBy {
    /// Failure reason
    #[default]
    Reason,
    /// Message type
    Type,
    /// Recovery status
    Status,
    /// Service build that dead-lettered the message
    Generation,
    /// Time since the message was dead-lettered
    Age,
    /// Error signature
    Signature,
    /// Stream
    Stream,
    /// Tenant, to see which customers are affected
    Tenant,
}

impl GroupBy {
    fn name(self) -> &'static str {
        self.into()
    }

    /// The column that the database groups by. `None` for tenants, which have no column.
    const fn column(self) -> Option<CountBy> {
        Some(match self {
            Self::Reason => CountBy::Reason,
            Self::Type => CountBy::Type,
            Self::Status => CountBy::Status,
            Self::Generation => CountBy::Generation,
            Self::Age => CountBy::Age,
            Self::Signature => CountBy::Error,
            Self::Stream => CountBy::Stream,
            Self::Tenant => return None,
        })
    }

    /// The flag that selects the rows of a group.
    const fn flag(self) -> Option<&'static str> {
        match self {
            Self::Reason => Some("--failure-reason"),
            Self::Type => Some("--type"),
            Self::Status => Some("--status"),
            Self::Generation => Some("--generation"),
            Self::Signature => Some("--signature"),
            Self::Stream => Some("--stream"),
            Self::Tenant => Some("--where scope.t="),
            Self::Age => None,
        }
    }

    const fn order(self) -> Order {
        match self {
            Self::Age => Order::Descending,
            _ => Order::MostFirst,
        }
    }

    /// Turns a key from the database into the label of its group.
    fn label(self, key: String) -> String {
        match self {
            Self::Reason => key
                .parse()
                .map_or(key, |number| FailureReason::from_i32(number).to_string()),
            Self::Status => key
                .parse()
                .map_or(key, |number| RecoveryStatus::from_i32(number).to_string()),
            Self::Age => key
                .parse()
                .map_or(key, |bucket| age_name(bucket).to_owned()),
            _ => key,
        }
    }
}

impl DlqHistogramArgs {
    /// Counts dead letters, including recovered ones unless the filter excludes them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let list = GroupListCommand {
            command: format!("dlq list{}", self.filter.typed(self.by.flag().as_slice())),
            flag: self.by.flag(),
        };
        let filter = self.filter.filter(&context.settings)?;

        let mut homes = BTreeSet::new();
        let histograms = context
            .store
            .read_each(async |tx| {
                let home = tx.capabilities().dead_letter_home().to_owned();
                // In era B, every service of the database reads the same table.
                if !homes.insert(home.clone()) {
                    return Ok(None);
                }
                let histogram = count(tx, &filter, self.by, self.groups.limit).await?;
                Ok(Some((home, histogram)))
            })
            .await?;
        let histograms = histograms.into_iter().flatten().collect();

        histogram::print(
            context,
            &KIND,
            self.by.name(),
            &filter.messages,
            histograms,
            &list,
        )
    }
}

async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    by: GroupBy,
    limit: u32,
) -> Result<Histogram> {
    // There can be as many streams as dead letters, so the database applies the limit.
    let query_limit = (by == GroupBy::Stream).then_some(i64::from(limit));

    let mut tally = Tally::default();
    let mut group_count = 0;
    let mut total = 0;
    match by.column() {
        Some(column) => {
            let add = |counted: Counted| {
                group_count = counted.groups;
                total = counted.total;
                tally.add(group(counted, by));
            };
            counts::count(tx, filter, column, query_limit, add).await?;
        }
        None => tenants::count(tx, filter, |group| tally.add(group)).await?,
    }

    let mut histogram = tally.histogram(by.order(), limit as usize);
    if query_limit.is_some() {
        histogram.group_count = group_count;
        histogram.total = total;
    }
    for group in &mut histogram.groups {
        group.key = group.key.take().map(|key| by.label(key));
    }
    Ok(histogram)
}

fn group(counted: Counted, by: GroupBy) -> Group {
    let (key, example) = match by {
        GroupBy::Signature => {
            let error = counted.error.as_deref();
            let key = error
                .and_then(signature)
                .map(|signature| signature.to_string());
            let example = error.map(normalized).filter(|text| !text.is_empty());
            (key, example)
        }
        _ => (counted.key, None),
    };

    Group {
        key,
        example,
        count: counted.count,
        needs_decision: Some(counted.needs_decision),
        oldest: counted.oldest,
        newest: counted.newest,
    }
}

pub static KIND: Kind<InService<Bar>> = histogram::kind(
    "dead-letter-histogram",
    "Dead letters that share a value of the grouped field",
);
