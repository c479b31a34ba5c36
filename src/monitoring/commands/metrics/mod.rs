//! `whizbang metrics`: exports the state of each service in Prometheus format.

mod families;
mod samples;

use std::path::{Path, PathBuf};

use clap::Args;

pub use self::families::names;

use self::families::FAMILIES;
use self::samples::OTHER_LABEL;
use crate::domain::cause::CountsByValue;
use crate::domain::filter::DeadLetterFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::input::limits::{MAX_MESSAGE_BYTES, read_file};
use crate::monitoring::health::CheckOptions;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::output::format::{Exposition, Format};
use crate::output::terminal::{AtomicFile, Console};
use crate::platform::FileAccess;
use crate::reporting::partial_reads;
use crate::session::context::Context;
use crate::session::fleet::{Fleet, FleetAnswer};
use crate::store::operator::activity::{self, OperationCount};
use crate::store::operator::findings::{self, LastCheck};
use crate::store::service::dead_letters::counts::{self, DeadLetterCountBy};
use crate::store::{ReadTx, Store};

#[derive(Args, Clone, Debug)]
pub struct MetricsArgs {
    /// Write to this file for the node exporter's textfile collector, replacing it atomically
    #[arg(long, value_name = "PATH")]
    textfile: Option<PathBuf>,
    /// Number of message types to report individually; the rest are grouped as "other"
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = at_least(0_i64))]
    types: i64,
    /// Number of attempts at which a message counts as repeatedly failing [default: the
    /// profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(0_i32))]
    min_attempts: Option<i32>,
}

struct ServiceMetrics {
    vitals: ServiceVitals,
    types: Option<TypeCounts>,
    operations: Option<Vec<OperationCount>>,
    /// The latest check of each invariant, where known.
    checks: Vec<LastCheck>,
}

/// Unrecovered dead letters by message type.
struct TypeCounts {
    /// The most frequent types, which get a label of their own.
    top: Vec<(String, i64)>,
    /// The count of all types.
    total: i64,
}

impl MetricsArgs {
    /// Prints or writes the metrics of each service in scope.
    ///
    /// Unreadable parts are omitted with a warning and determine the exit code.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let file = self.open_textfile(context.console)?;
        let (mut exposition, status) = match self.collect(context).await {
            Ok((exposition, status)) => (exposition, Ok(status)),
            Err(error) => (Exposition::new(FAMILIES), Err(error)),
        };

        let is_up = matches!(status, Ok(ExitStatus::Ok));
        let mut liveness = Exposition::new(FAMILIES);
        liveness.add_count("whizbang_up", &database_labels(context), is_up.into());
        exposition.append(&liveness);

        write_exposition(context.console, file, &exposition)?;
        status
    }

    /// Leaves only `whizbang_up 0` in the text file, after a failure that may have kept the command
    /// from writing it, such as a timeout or a broken configuration. The series keep their labels.
    pub fn mark_down(&self) -> Result<()> {
        let Some(path) = &self.textfile else {
            return Ok(());
        };
        let mut file = create_textfile(path)?;
        let old_text = read_file(path, MAX_MESSAGE_BYTES).unwrap_or_default();

        let mut text = String::new();
        for line in old_text.lines() {
            if line.starts_with('#') && line.contains(" whizbang_up ") {
                text += &format!("{line}\n");
            } else if let Some((series, _)) = line.rsplit_once(' ')
                && series.split('{').next() == Some("whizbang_up")
            {
                text += &format!("{series} 0\n");
            }
        }
        file.write(if text.is_empty() {
            "whizbang_up 0\n"
        } else {
            &text
        })?;
        file.finish()
    }

    /// Exports the metrics of a fleet. The file is written even if some databases fail, and
    /// `whizbang_up` shows which ones did.
    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<ExitStatus> {
        let file = self.open_textfile(fleet.console)?;
        let answers = fleet.run_on_all(async |context| {
            let is_human_readable = false;
            partial_reads::choose_depth(context, is_human_readable)?;
            let collected = self.collect(context).await;
            partial_reads::warn(context);
            collected
        });

        let mut combined = Exposition::new(FAMILIES);
        let mut status = ExitStatus::Ok;
        for FleetAnswer { profile, value, .. } in answers {
            let (exposition, profile_status) = value;
            let is_up = profile_status == ExitStatus::Ok;
            combined.append(&exposition);
            combined.add_count("whizbang_up", &[("profile", &profile)], is_up.into());
            if !is_up {
                status = ExitStatus::Partial;
            }
        }
        for (profile, _) in fleet.failures() {
            combined.add_count("whizbang_up", &[("profile", profile)], 0);
        }

        write_exposition(fleet.console, file, &combined)?;
        Ok(status)
    }

    /// Opens the `--textfile`, if any. This is done first, to fail before querying a database.
    fn open_textfile(&self, console: &mut Console) -> Result<Option<AtomicFile>> {
        if console.layout().format != Format::Table {
            return Err(
                Error::usage("metrics are always printed in Prometheus format")
                    .hint("remove `--output`"),
            );
        }

        let Some(path) = &self.textfile else {
            return Ok(None);
        };
        let file = create_textfile(path)?;
        if path.extension().is_none_or(|extension| extension != "prom") {
            console.warn("the textfile collector only reads files ending in .prom");
        }
        Ok(Some(file))
    }

    async fn collect(&self, context: &mut Context<'_>) -> Result<(Exposition, ExitStatus)> {
        let mut services = Vec::new();
        let options = CheckOptions {
            ends_acknowledgements: true,
            ..CheckOptions::new(context, self.min_attempts)
        };
        for vitals in ServiceVitals::fetch(&mut context.store, &options).await? {
            services.push(self.fetch_service_metrics(&mut context.store, vitals).await);
        }

        let mut exposition = Exposition::new(FAMILIES);
        for metrics in &services {
            // The label `service` has the same value, but a scraper may replace it with its own.
            let mut labels = database_labels(context);
            labels.push(("schema", &metrics.vitals.service));

            let mut of_service = Exposition::new(FAMILIES).with_labels(&labels);
            metrics.expose(&mut of_service, context.store.has_partial_view());
            exposition.append(&of_service);
        }
        exposition
            .comments
            .extend(partial_reads::format_warning(context));

        for error in services.iter().flat_map(|metrics| &metrics.vitals.errors) {
            context.console.warn(&format!(
                "some metrics were omitted: {}",
                error.message_with_causes()
            ));
        }

        let status = ServiceVitals::exit_status(services.iter().map(|metrics| &metrics.vitals));
        Ok((exposition, status))
    }

    /// Fetches the data that only `metrics` reports.
    async fn fetch_service_metrics(
        &self,
        store: &mut Store,
        mut vitals: ServiceVitals,
    ) -> ServiceMetrics {
        let types = if vitals.dead_letters.is_some() {
            vitals
                .try_read(store, async |tx| self.count_types(tx).await)
                .await
        } else {
            None
        };
        let operations = vitals
            .try_read(store, async |tx| activity::count_operations(tx).await)
            .await
            .flatten();
        let checks = vitals
            .try_read(store, async |tx| findings::fetch_last_checks(tx).await)
            .await
            .unwrap_or_default();

        ServiceMetrics {
            vitals,
            types,
            operations,
            checks,
        }
    }

    async fn count_types(&self, tx: &mut ReadTx<'_>) -> Result<TypeCounts> {
        let filter = DeadLetterFilter::default().open_by_default();

        let mut types = CountsByValue::default();
        let mut total = 0;
        counts::count(tx, &filter, DeadLetterCountBy::Type, None, |counted| {
            total = counted.total;

            // A type that is literally named "other" joins the catch-all label.
            let name = counted.key.filter(|name| name != OTHER_LABEL);
            types.add(name, counted.count);
        })
        .await?;

        let mut top = types.most_frequent_first();
        top.truncate(usize::try_from(self.types).unwrap_or(usize::MAX));
        Ok(TypeCounts { top, total })
    }
}

/// The labels that tell databases apart, and that let an alert name the profile for its command.
fn database_labels<'c>(context: &'c Context<'_>) -> Vec<(&'static str, &'c str)> {
    let profile = context.profile_name().map(|name| ("profile", name));
    let database = ("database", context.settings.target.database.value.as_str());
    profile.into_iter().chain([database]).collect()
}

fn create_textfile(path: &Path) -> Result<AtomicFile> {
    let overwrite = true;
    // The collector runs as another user.
    AtomicFile::create_with_access(path, overwrite, FileAccess::Public)
}

fn write_exposition(
    console: &mut Console,
    file: Option<AtomicFile>,
    exposition: &Exposition,
) -> Result<()> {
    let Some(mut file) = file else {
        return console.print(&exposition.render());
    };
    file.write(&exposition.render())?;
    file.finish()
}
