//! Reports what the service has made of a `stream rebuild`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::json;
use strum::VariantArray;
use uuid::Uuid;

use super::outcomes::MAX_LISTED_FAILURES;
use super::show::fetch_operation;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::changes::engine::declined::MAX_SUGGESTED_IDS;
use crate::domain::outcome::THROWN_ONLY_IN_LOG;
use crate::domain::rebuild::RebuildOutcome;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{
    Entry, Mark, NextStep, ReportKind, ReportShape, Screen, Summary, Text, fields,
};
use crate::reporting::error_cells::{error_cell, short_headline};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::OperationProgress;
use crate::store::service::streams::delays::may_any_instance_claim;
use crate::store::service::streams::rebuilds::{self, StreamRebuild};

/// Waits for the outcomes, and reports them.
pub(super) async fn watch(
    context: &mut Context<'_>,
    id: Uuid,
    interval: Duration,
) -> Result<ExitStatus> {
    context.console.layout().select_columns(&KIND)?;
    let (operation, streams) = wait(context, id, interval).await?;
    print(context, id, &operation, &streams).await
}

/// Polls until the operation has ended and no stream waits.
pub async fn wait(
    context: &mut Context<'_>,
    id: Uuid,
    interval: Duration,
) -> Result<(OperationProgress, Vec<StreamRebuild>)> {
    let mut last_progress = String::new();
    loop {
        let operation = fetch_operation(context, id).await?;
        let read = async |tx: &mut ReadTx<'_>| {
            let streams = rebuilds::fetch_outcomes(tx, id).await?;
            Ok((streams, may_any_instance_claim(tx).await?))
        };
        let (streams, is_working) = context.store.read_service(&operation.service, read).await?;

        let mut outcomes = streams.iter().map(StreamRebuild::outcome);
        let is_waiting = outcomes.any(|it| it == RebuildOutcome::Waiting);
        if !is_waiting && !operation.is_open() {
            return Ok((operation, streams));
        }

        let mut progress = summarize(&streams);
        if operation.is_open() {
            let left = counted(operation.pending, "stream", "streams");
            progress += &format!(" The operation has {left} left to queue.");
        }
        if !is_working {
            progress += " No instance of the service is claiming work.";
        }
        if progress != last_progress {
            context.console.note(&progress);
            last_progress = progress;
        }
        tokio::time::sleep(interval).await;
    }
}

/// Reports the outcomes as they are now.
pub(super) async fn report(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<()> {
    let read = async |tx: &mut ReadTx<'_>| rebuilds::fetch_outcomes(tx, id).await;
    let streams = context.store.read_service(&operation.service, read).await?;
    print(context, id, operation, &streams).await.map(drop)
}

async fn print(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    streams: &[StreamRebuild],
) -> Result<ExitStatus> {
    let with_outcome = |outcome| streams.iter().filter(move |it| it.outcome() == outcome);
    if context.console.layout().shows_screen() {
        context.console.show(&draw(streams))?;
    } else {
        let mut summary = Summary::from_iter([
            ("operation_id".to_owned(), json!(id)),
            ("skipped".to_owned(), json!(operation.tally().skipped)),
        ]);
        for &outcome in RebuildOutcome::VARIANTS {
            let count = with_outcome(outcome).count();
            summary.insert(outcome.name().replace('-', "_"), json!(count));
        }
        context.console.emit(&KIND, streams, None, &summary)?;
        context.console.note(&summarize(streams));
    }

    if with_outcome(RebuildOutcome::Rebuilt).next().is_some() {
        let caveat = format!("{THROWN_ONLY_IN_LOG} Check it, and the read models.");
        context.console.note(&caveat);
    }

    let service = operation.service.as_str();
    let is_unfinished = streams.iter().any(needs_another_rebuild);
    let again = command!("stream rebuild {id} --follow").for_service(service);
    let again = is_unfinished.then(|| NextStep::new(&again, "rebuild those again"));
    context.console.suggest(again);
    let close = close_covered_letters(context, streams, service).await?;
    context.console.suggest(close);

    Ok(if is_unfinished {
        ExitStatus::Partial
    } else {
        ExitStatus::Ok
    })
}

fn needs_another_rebuild(stream: &StreamRebuild) -> bool {
    use RebuildOutcome::{Disturbed, Failed};
    matches!(stream.outcome(), Failed | Disturbed)
}

/// Counts each stream once, under the worst outcome of its projections.
fn summarize(streams: &[StreamRebuild]) -> String {
    let mut counts = BTreeMap::<RebuildOutcome, usize>::new();
    for of_stream in streams.chunk_by(|a, b| a.stream_id == b.stream_id) {
        if let Some(worst) = of_stream.iter().map(StreamRebuild::outcome).min() {
            *counts.entry(worst).or_default() += 1;
        }
    }

    let mut clauses = Vec::new();
    for (outcome, count) in counts.into_iter().rev() {
        let subject = match clauses[..] {
            [] => counted(count, "stream", "streams"),
            _ => count.to_string(),
        };
        clauses.push(format!("{subject} {}", outcome.predicate(count)));
    }
    match clauses[..] {
        [] => "No stream has been queued.".to_owned(),
        _ => format!("{}.", list_in_prose(&clauses)),
    }
}

fn draw(streams: &[StreamRebuild]) -> Screen {
    let to_entry = |stream: &StreamRebuild| {
        let reason = match &stream.error {
            Some(error) => Text::data(short_headline(error)),
            None => "It got an event meanwhile, which may have been applied twice.".into(),
        };
        let name = format!("{} in {}", stream.stream_id, stream.projection);
        Entry::marked(Mark::Failed, Text::data(name)).details([reason])
    };
    let unfinished = streams.iter().filter(|it| needs_another_rebuild(it));

    let mut screen = Screen::with_headline(summarize(streams));
    screen.indented(|list| {
        list.entries(unfinished.clone().take(MAX_LISTED_FAILURES).map(to_entry));
        if unfinished.count() > MAX_LISTED_FAILURES {
            list.line(Text::muted("Use `-o csv` to list all streams."));
        }
    });
    screen
}

/// The service leaves the dead letters of a rebuilt stream open.
async fn close_covered_letters(
    context: &mut Context<'_>,
    streams: &[StreamRebuild],
    service: &str,
) -> Result<Option<NextStep>> {
    let with_letters = streams.iter().filter(|it| !it.covered_letters.is_empty());
    let ids = Vec::from_iter(with_letters.clone().flat_map(|it| &it.covered_letters));
    let projections = BTreeSet::from_iter(with_letters.map(|it| it.projection.clone()));
    let projections = Vec::from_iter(projections);
    if ids.is_empty() {
        return Ok(None);
    }

    let count = async |tx: &mut ReadTx<'_>| rebuilds::count_open_letters(tx, &projections).await;
    let can_use_filter = ids.len() > MAX_SUGGESTED_IDS
        && context.store.read_service(service, count).await? == ids.len() as i64;
    let (selection, selected_count) = if can_use_filter {
        let flags = projections.iter();
        let flags = String::from_iter(flags.map(|it| format!("--perspective {} ", quote(it))));
        (format!("{flags}--max-items {}", ids.len()), ids.len())
    } else {
        let named = Vec::from_iter(ids.iter().take(MAX_SUGGESTED_IDS).map(ToString::to_string));
        (named.join(" "), named.len())
    };

    let mut letters = counted(ids.len(), "dead letter", "dead letters");
    if selected_count < ids.len() {
        letters = format!("{selected_count} of the {letters}");
    }
    Ok(Some(NextStep::new(
        &command!("dlq give-up {selection}").for_service(service),
        format!("close {letters} that the rebuild has covered"),
    )))
}

/// The report of `operation watch` and `operation show --outcomes` for a rebuild.
pub static KIND: ReportKind<StreamRebuild> = ReportKind {
    name: "rebuild-outcomes",
    version: 1,
    doc: "The rebuild of one stream for one projection",
    columns: &fields!(|stream| {
        /// the stream
        stream_id,
        /// the projection
        perspective_name: stream.projection,
        /// failed, disturbed (rebuilt, but a new event may have been applied twice), waiting,
        /// unknown (the service has deleted its run), or rebuilt
        outcome: stream.outcome().name(),
        /// the latest error, truncated to 4,000 characters
        error: error_cell(stream.error.as_deref()),
        /// the service's run in wh_multi_stream_runs
        [wide_only] run_id,
    }),
    id: "stream_id",
    shape: ReportShape::List,
    summary: &[
        ("operation_id", "the operation"),
        (
            "skipped",
            "streams that the operation left out, which have no row",
        ),
        ("failed", "rows that the service could not rebuild"),
        ("disturbed", "rows that need another rebuild"),
        ("waiting", "rows that the service has yet to rebuild"),
        ("unknown", "rows whose runs the service has deleted"),
        ("rebuilt", "rows whose events were applied again"),
    ],
};
