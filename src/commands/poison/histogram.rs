//! `whizbang poison histogram`: failed rows of the work tables, counted by what they have in
//! common.

use clap::{Args, ValueEnum};

use crate::domain::failure_reason::FailureReason;
use crate::domain::histogram::{Group, Order, Tally, age_name};
use crate::domain::signature::{normalized, signature};
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::WorkFlags;
use crate::output::format::{InService, Kind};
use crate::reporting::histogram::{self, Bar, GroupFlags, GroupListCommand};
use crate::session::context::Context;
use crate::store::service::work_rows::poison::{self, CountBy, Counted};

#[derive(Args, Clone, Debug)]
pub struct Histogram {
    /// Field to group by
    #[arg(long, value_enum, default_value_t, value_name = "WHAT")]
    by: GroupBy,
    #[command(flatten)]
    filter: WorkFlags,
    #[command(flatten)]
    groups: GroupFlags,
}

/// What failed rows can be grouped by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
enum GroupBy {
    /// Latest failure reason
    #[default]
    Reason,
    /// Number of attempts, or of failures for projections that count them
    Attempts,
    /// Message type or perspective
    Type,
    /// Outbox destination
    Destination,
    /// Work table
    Table,
    /// Tenant, to see which customers are affected
    Tenant,
    /// Time since the row was stored
    Age,
    /// Error signature
    Signature,
}

impl GroupBy {
    fn name(self) -> &'static str {
        self.into()
    }

    const fn column(self) -> CountBy {
        match self {
            Self::Reason => CountBy::Reason,
            Self::Attempts => CountBy::Attempts,
            Self::Type => CountBy::Type,
            Self::Destination => CountBy::Destination,
            Self::Table => CountBy::Table,
            Self::Tenant => CountBy::Tenant,
            Self::Age => CountBy::Age,
            Self::Signature => CountBy::Error,
        }
    }

    /// The flag that selects the rows of a group.
    const fn flag(self) -> Option<&'static str> {
        match self {
            Self::Reason => Some("--failure-reason"),
            Self::Attempts => Some("--attempts"),
            Self::Type => Some("--type"),
            Self::Destination => Some("--destination"),
            Self::Table => Some("--table"),
            Self::Signature => Some("--signature"),
            Self::Tenant => Some("--where scope.t="),
            Self::Age => None,
        }
    }

    const fn order(self) -> Order {
        match self {
            Self::Attempts => Order::Ascending,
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
            Self::Age => key
                .parse()
                .map_or(key, |bucket| age_name(bucket).to_owned()),
            Self::Table => {
                WorkTable::from_wh_name(&key).map_or(key, |table| table.name().to_owned())
            }
            _ => key,
        }
    }
}

impl Histogram {
    /// Counts the unprocessed rows that have the Failed bit.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let by = self.by;
        let attempts = if by == GroupBy::Attempts {
            ""
        } else {
            " --min-attempts 0"
        };
        let flags = self.filter.typed(by.flag().as_slice());
        let list = GroupListCommand {
            command: format!("poison list{attempts} --failed-only{flags}"),
            flag: by.flag(),
        };

        let filter = self.filter.filter(&context.settings)?;
        let limit = self.groups.limit as usize;
        let histograms = context
            .store
            .read_each(async |tx| {
                let mut tally = Tally::default();
                let add = |counted| tally.add(group(counted, by));
                poison::count(tx, &filter, by.column(), add).await?;

                let mut histogram = tally.histogram(by.order(), limit);
                for group in &mut histogram.groups {
                    group.key = group.key.take().map(|key| by.label(key));
                }

                Ok((tx.capabilities().service.clone(), histogram))
            })
            .await?;

        histogram::print(
            context,
            &KIND,
            by.name(),
            &filter.messages,
            histograms,
            &list,
        )
    }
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
        needs_decision: None,
        oldest: Some(counted.oldest),
        newest: Some(counted.newest),
    }
}

pub static KIND: Kind<InService<Bar>> =
    histogram::kind("poison-histogram", "A group of failed work rows");
