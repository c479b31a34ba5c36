//! Checks for bulk commands and rebuilds that have failed in some streams, or that don't finish.
//!
//! `check` and `metrics` leave this out by default, because an operator can repeat only a
//! `stream rebuild`, and so usually couldn't resolve the alert.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::domain::check::MeasuredValue;
use crate::domain::error_text::headline;
use crate::domain::redact::Redactor;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::bulk_runs::{self, TroubledRun};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::BulkCommands,
    measures: &[
        MeasureDefinition::count(
            "bulk-commands",
            "0",
            "",
            "Streams in which a bulk command or a rebuild has failed permanently, or that need \
             another `stream rebuild`, until the service deletes its run after a week. It can't see a blue-green rebuild of a whole \
             projection, which is the default kind. `check` runs it only if you name it.",
        ),
        MeasureDefinition::count(
            "bulk-commands-unfinished",
            "0",
            "",
            "Bulk commands and rebuilds that haven't finished within a day.",
        ),
    ],
    prefetch: |tx, options| {
        let is_quick = options.is_human_readable && !options.requested_by_name;
        if is_quick && bulk_runs::are_supported(tx) && bulk_runs::are_readable(tx) {
            vec![bulk_runs::quick_query()]
        } else {
            Vec::new()
        }
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "check bulk-commands";
const REBUILD_TYPE: &str = "RebuildPerspectiveStreamsCommand";
const MAX_DESCRIBED_RUNS: usize = 5;

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let options = &cache.options;
    let runs = if !options.requested_by_name && !options.is_human_readable {
        return Ok(CheckReading::omitted());
    } else if !bulk_runs::are_supported(tx) {
        Vec::new()
    } else if !bulk_runs::are_readable(tx) {
        let message = "not checked, because the role lacks grants";
        return Ok(unknown(message, "doctor"));
    } else if options.requested_by_name {
        bulk_runs::list_troubled(tx).await?
    } else {
        match bulk_runs::list_troubled_if_quick(tx).await? {
            Some(runs) => runs,
            None => {
                return Ok(unknown(
                    "there are too many streams for a quick search",
                    COMMAND,
                ));
            }
        }
    };

    let failed_count: i64 = runs.iter().map(|run| run.failed_count).sum();
    let overdue_count: i64 = runs.iter().map(|run| i64::from(run.is_overdue)).sum();
    let values = [failed_count, overdue_count].map(MeasuredValue::from_count);
    let Some(first) = runs.first() else {
        let message = if bulk_runs::are_supported(tx) {
            "no bulk command or in-place rebuild has failed. Blue-green rebuilds (the default) \
             aren't checked, so see the service's log for those"
        } else {
            "nothing was checked, because this service doesn't record bulk commands or rebuilds"
        };
        return Ok(CheckReading {
            is_omitted: !options.requested_by_name,
            ..CheckReading::new(values, message.to_owned(), COMMAND)
        });
    };

    let described = runs.iter().take(MAX_DESCRIBED_RUNS);
    let mut sentences: Vec<String> = described
        .map(|run| describe(run, &options.redactor, tx.now()))
        .collect();
    if runs.len() > MAX_DESCRIBED_RUNS {
        let others = counted(
            runs.len() - MAX_DESCRIBED_RUNS,
            "more run is",
            "more runs are",
        );
        sentences.push(format!("{others} not listed."));
    }
    if runs
        .iter()
        .any(|run| run.failed_count > 0 && run.operation_id.is_none())
    {
        sentences.push(
            "Failed streams leave no dead letter, so the application has to run them again."
                .to_owned(),
        );
    }

    let summary = match runs.len() - 1 {
        0 => summarize(first),
        others => format!(
            "{} (and {})",
            summarize(first),
            counted(others, "more run", "more runs")
        ),
    };
    let message = sentences.join(" ").trim_end_matches('.').to_owned();
    let (command, first_step) = match (first.operation_id, first.stream_id) {
        (Some(operation), _) => (format!("stream rebuild {operation} --follow"), None),
        (None, Some(stream)) => (format!("stream show {stream}"), Some(COMMAND)),
        (None, None) => ("doctor".to_owned(), Some(COMMAND)),
    };
    Ok(CheckReading::new(values, message, command).with_advice(summary, first_step))
}

fn unknown(message: &str, command: &str) -> CheckReading {
    CheckReading::new(
        [const { MeasuredValue::Unknown }; 2],
        message.to_owned(),
        command,
    )
}

fn summarize(run: &TroubledRun) -> String {
    let name = match MessageType::new(&run.command_type).short() {
        name if name == REBUILD_TYPE => "A rebuild".to_owned(),
        name => format!("Bulk command {name}"),
    };
    match run.failed_count {
        0 => format!("{name} hasn't finished"),
        count if run.operation_id.is_some() => {
            let streams = counted(count, "stream needs", "streams need");
            format!("{streams} another rebuild")
        }
        count => format!("{name} failed in {}", counted(count, "stream", "streams")),
    }
}

fn describe(run: &TroubledRun, redactor: &Redactor, now: Instant) -> String {
    let began = run.created_at.ago(now);
    let mut text = format!("{}. Its run {} began {began}", summarize(run), run.run_id);
    text += if run.is_overdue && run.failed_count > 0 {
        ", and is unfinished."
    } else {
        "."
    };

    if let Some(stream) = run.stream_id
        && let Some(error) = &run.error
    {
        let error = headline(&redactor.redact_text(error));
        text += &format!(
            " Stream {stream} has the error \"{}\".",
            error.trim_end_matches('.')
        );
    }
    text
}
