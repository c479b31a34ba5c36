//! `whizbang poison histogram`: counts failed work rows, grouped by one field.

use clap::{Args, ValueEnum};

use crate::domain::failure_reason::FailureReason;
use crate::domain::histogram::{HistogramBuilder, HistogramGroup, HistogramOrder, age_bucket_name};
use crate::domain::signature::SignatureCache;
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::WorkFilterArgs;
use crate::flags::suggested_filter::FilterFlag;
use crate::invocation::suggest::command;
use crate::output::format::{InService, ReportKind};
use crate::reporting::histogram::{
    self, GroupLimitArgs, GroupListCommand, HistogramBar, HistogramKey, HistogramSubject,
};
use crate::session::context::Context;
use crate::store::service::work_rows::poison::{self, FailedRowCount, FailedRowCountBy};

#[derive(Args, Clone, Debug)]
pub struct PoisonHistogramArgs {
    /// Field to group by
    #[arg(long, value_enum, default_value_t, value_name = "WHAT")]
    by: PoisonGroupBy,
    #[command(flatten)]
    filter: WorkFilterArgs,
    #[command(flatten)]
    groups: GroupLimitArgs,
}

/// What failed rows can be grouped by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
enum PoisonGroupBy {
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
    /// Group of errors
    #[value(name = "group", alias = "signature")]
    Signature,
}

impl PoisonGroupBy {
    fn subject(self) -> HistogramSubject {
        HistogramSubject {
            nouns: ("failed message", "failed messages"),
            flag_value: self.into(),
            key: match self {
                Self::Reason => HistogramKey::Titled("Failure reason"),
                Self::Attempts => HistogramKey::Titled("Attempts"),
                Self::Type => HistogramKey::MessageType,
                Self::Destination => HistogramKey::Titled("Destination"),
                Self::Table => HistogramKey::Queue,
                Self::Tenant => HistogramKey::Tenant,
                Self::Age => HistogramKey::Titled("Age"),
                Self::Signature => HistogramKey::Signature,
            },
        }
    }

    const fn column(self) -> FailedRowCountBy {
        match self {
            Self::Reason => FailedRowCountBy::Reason,
            Self::Attempts => FailedRowCountBy::Attempts,
            Self::Type => FailedRowCountBy::Type,
            Self::Destination => FailedRowCountBy::Destination,
            Self::Table => FailedRowCountBy::Table,
            Self::Tenant => FailedRowCountBy::Tenant,
            Self::Age => FailedRowCountBy::Age,
            Self::Signature => FailedRowCountBy::Error,
        }
    }

    /// The flag that selects the rows of a group.
    const fn flag(self) -> Option<FilterFlag> {
        match self {
            Self::Reason => Some(FilterFlag::FailureReason),
            Self::Attempts => Some(FilterFlag::Attempts),
            Self::Type => Some(FilterFlag::Type),
            Self::Destination => Some(FilterFlag::Destination),
            Self::Table => Some(FilterFlag::Table),
            Self::Signature => Some(FilterFlag::Group),
            Self::Tenant => Some(FilterFlag::TenantPath),
            Self::Age => None,
        }
    }

    const fn order(self) -> HistogramOrder {
        match self {
            Self::Attempts => HistogramOrder::Ascending,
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
            Self::Table => {
                WorkTable::from_wh_name(&key).map_or(key, |table| table.name().to_owned())
            }
            _ => key,
        }
    }
}

impl PoisonHistogramArgs {
    /// Counts the unprocessed rows that have the Failed bit.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let group_by = self.by;
        let list_command = GroupListCommand {
            command: "poison list --has-failed",
            filter: self.filter.to_suggestion(),
            flag: group_by.flag(),
        };
        let filter = self.filter.into_filter(&context.settings)?;
        let limit = self.groups.limit(context.console.layout()) as usize;
        let histograms = context
            .store
            .read_each(async |tx| {
                let mut builder = HistogramBuilder::default();
                let mut signatures = SignatureCache::default();
                let add =
                    |counted| builder.add(to_histogram_group(counted, group_by, &mut signatures));
                poison::count(tx, &filter, group_by.column(), add).await?;

                let mut histogram = builder.build(group_by.order(), limit);
                for group in &mut histogram.groups {
                    group.key = group.key.take().map(|key| group_by.label(key));
                }

                Ok((tx.capabilities().service.clone(), histogram))
            })
            .await?;

        let status = histogram::print(
            context,
            &KIND,
            &group_by.subject(),
            &filter.messages,
            histograms,
            &list_command,
        )?;
        if context.console.layout().shows_screen() && context.fleet_member().is_none() {
            context.console.note(
                "A message that crashes its worker reports no failure, and isn't counted here.",
            );
            let list = command!("poison list{}", list_command.filter);
            context.suggest(&list, "list those with many attempts");
        }
        Ok(status)
    }
}

fn to_histogram_group(
    counted: FailedRowCount,
    group_by: PoisonGroupBy,
    signatures: &mut SignatureCache,
) -> HistogramGroup {
    let (key, example) = match group_by {
        PoisonGroupBy::Signature => {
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
        needs_decision: None,
        oldest: Some(counted.oldest),
        newest: Some(counted.newest),
    }
}

pub static KIND: ReportKind<InService<HistogramBar>> =
    histogram::report_kind("poison-histogram", 1, "A group of failed work rows");
