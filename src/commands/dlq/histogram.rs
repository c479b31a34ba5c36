//! `whizbang dlq histogram`: counts dead letters, grouped by one field.

use std::collections::BTreeSet;

use clap::{Args, ValueEnum};

use super::totals;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::{
    HistogramBuilder, HistogramGroup, HistogramOrder, RowHistogram, age_bucket_name,
};
use crate::domain::signature::SignatureCache;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::FilterFlag;
use crate::output::format::{InService, ReportKind};
use crate::reporting::histogram::{
    self, GroupLimitArgs, GroupListCommand, HistogramBar, HistogramKey, HistogramSubject,
};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::counts::{self, DeadLetterCount, DeadLetterCountBy};
use crate::store::service::messages::tenants;

#[derive(Args, Clone, Debug)]
pub struct DlqHistogramArgs {
    /// Field to group by
    #[arg(long, value_enum, default_value_t, value_name = "WHAT")]
    by: DeadLetterGroupBy,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    groups: GroupLimitArgs,
}

/// What dead letters can be grouped by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
enum DeadLetterGroupBy {
    /// Failure reason
    #[default]
    Reason,
    /// Message type
    Type,
    /// Status
    Status,
    /// Generation of the service that dead-lettered the message
    Generation,
    /// Time since the message was dead-lettered
    Age,
    /// Group of errors
    #[value(name = "group", alias = "signature")]
    Signature,
    /// Stream
    Stream,
    /// Tenant, to see which customers are affected
    Tenant,
}

impl DeadLetterGroupBy {
    fn subject(self) -> HistogramSubject {
        HistogramSubject {
            nouns: ("dead letter", "dead letters"),
            flag_value: self.into(),
            key: match self {
                Self::Reason => HistogramKey::Titled("Failure reason"),
                Self::Type => HistogramKey::MessageType,
                Self::Status => HistogramKey::Status,
                Self::Generation => HistogramKey::Titled("Build"),
                Self::Age => HistogramKey::Titled("Age"),
                Self::Signature => HistogramKey::Signature,
                Self::Stream => HistogramKey::Stream,
                Self::Tenant => HistogramKey::Tenant,
            },
        }
    }

    /// Returns the column to group by, or `None` for tenants, which have no column.
    const fn column(self) -> Option<DeadLetterCountBy> {
        Some(match self {
            Self::Reason => DeadLetterCountBy::Reason,
            Self::Type => DeadLetterCountBy::Type,
            Self::Status => DeadLetterCountBy::Status,
            Self::Generation => DeadLetterCountBy::Generation,
            Self::Age => DeadLetterCountBy::Age,
            Self::Signature => DeadLetterCountBy::Error,
            Self::Stream => DeadLetterCountBy::Stream,
            Self::Tenant => return None,
        })
    }

    /// The flag that selects the rows of a group.
    const fn flag(self) -> Option<FilterFlag> {
        match self {
            Self::Reason => Some(FilterFlag::FailureReason),
            Self::Type => Some(FilterFlag::Type),
            Self::Status => Some(FilterFlag::Status),
            Self::Generation => Some(FilterFlag::Generation),
            Self::Signature => Some(FilterFlag::Group),
            Self::Stream => Some(FilterFlag::Stream),
            Self::Tenant => Some(FilterFlag::TenantPath),
            Self::Age => None,
        }
    }

    const fn order(self) -> HistogramOrder {
        match self {
            Self::Age => HistogramOrder::Descending,
            _ => HistogramOrder::LargestFirst,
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
                .map_or(key, |bucket| age_bucket_name(bucket).to_owned()),
            _ => key,
        }
    }
}

impl DlqHistogramArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let list_command = GroupListCommand {
            command: "dlq list",
            filter: self.filter.to_suggestion(),
            flag: self.by.flag(),
        };
        let requested = self.filter.into_filter(&context.settings)?;
        let filter = requested.clone().open_by_default();
        let limit = self.groups.limit(context.console.layout());

        let mut seen_schemas = BTreeSet::new();
        let histograms = context
            .store
            .read_each(async |tx| {
                let schema = tx.capabilities().dead_letter_schema().to_owned();
                // On 0.962.0, every service of the database reads the same table.
                if !seen_schemas.insert(schema.clone()) {
                    return Ok(None);
                }
                let histogram = read_histogram(tx, &filter, self.by, limit).await?;
                Ok(Some((schema, histogram)))
            })
            .await?;
        let histograms: Vec<_> = histograms.into_iter().flatten().collect();

        let status = histogram::print(
            context,
            &KIND,
            &self.by.subject(),
            &filter.messages,
            histograms,
            &list_command,
        )?;
        if requested.statuses.is_empty() {
            totals::mention_closed(context, &requested).await?;
        }
        Ok(status)
    }
}

async fn read_histogram(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    group_by: DeadLetterGroupBy,
    limit: u32,
) -> Result<RowHistogram> {
    // There can be as many streams as dead letters, so the database applies the limit.
    let query_limit = (group_by == DeadLetterGroupBy::Stream).then_some(i64::from(limit));

    let mut builder = HistogramBuilder::default();
    let mut signatures = SignatureCache::default();
    let mut group_count = 0;
    let mut total = 0;
    match group_by.column() {
        Some(column) => {
            let add = |counted: DeadLetterCount| {
                group_count = counted.groups;
                total = counted.total;
                builder.add(to_histogram_group(counted, group_by, &mut signatures));
            };
            counts::count(tx, filter, column, query_limit, add).await?;
        }
        None => tenants::count(tx, filter, |group| builder.add(group)).await?,
    }

    let mut histogram = builder.build(group_by.order(), limit as usize);
    if query_limit.is_some() {
        histogram.group_count = group_count;
        histogram.total = total;
    }
    for group in &mut histogram.groups {
        group.key = group.key.take().map(|key| group_by.label(key));
    }
    Ok(histogram)
}

fn to_histogram_group(
    counted: DeadLetterCount,
    group_by: DeadLetterGroupBy,
    signatures: &mut SignatureCache,
) -> HistogramGroup {
    let (key, example) = match group_by {
        DeadLetterGroupBy::Signature => {
            let key = signatures
                .get(counted.error.as_deref())
                .map(|signature| signature.to_string());
            (key, counted.error)
        }
        _ => (counted.key, None),
    };

    HistogramGroup {
        key,
        example,
        count: counted.count,
        needs_decision: Some(counted.needs_decision),
        oldest: counted.oldest,
        newest: counted.newest,
    }
}

pub static KIND: ReportKind<InService<HistogramBar>> = histogram::report_kind(
    "dead-letter-histogram",
    2,
    "Dead letters that share a value of the grouped field",
);
