//! `whizbang saga probe`: asks a saga's participants whether its steps took effect.

mod screen;

use clap::Args;
use serde_json::json;

use super::sources::{self, SagaFlags, SagaIds, SagaWithDefinition};
use crate::changes::request;
use crate::domain::saga::call::ProbeAnswer;
use crate::domain::saga::repair::holds_money;
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::lookup_status;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{ReportKind, ReportShape, Summary, fields};
use crate::sagas::activity;
use crate::sagas::probe::{ProbeReply, Prober};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::repairs;

#[derive(Args, Clone, Debug)]
pub struct SagaProbeArgs {
    #[command(flatten)]
    ids: SagaIds,
    #[command(flatten)]
    sagas: SagaFlags,
    /// Run only this probe
    #[arg(long = "probe", value_name = "NAME")]
    probes: Vec<String>,
    /// Run at most N probes per second
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = at_least(1_u32))]
    rate: u32,
}

impl SagaProbeArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self
            .sagas
            .load_definitions(context, Some(sources::SagaSource::Configured))
            .await?;
        self.validate_probe_names(&definitions)?;

        let ids = self.ids.read(context)?;
        if context.is_requester()
            && !ids.is_empty()
            && definitions.iter().any(SagaDefinition::has_probe_commands)
            && let Some(conclusion) = request::run_probes(context, ids.clone()).await?
        {
            return Ok(conclusion.status);
        }

        let matches = sources::find_ids(context, &definitions, ids).await?;
        let mut prober = Prober::with_rate(self.rate);
        let mut rows = Vec::new();
        for SagaWithDefinition { definition, saga } in &matches.sagas {
            let mut answers = Vec::new();
            for probe in &definition.probes {
                if !self.probes.is_empty() && !self.probes.contains(&probe.name) {
                    continue;
                }
                let reply = prober.probe(context, probe, &saga.saga_id).await?;
                answers.push(reply.to_answer(probe, &context.settings.redactor()));
                rows.push(ProbeRow {
                    kind: definition.name.clone(),
                    saga_id: saga.saga_id.clone(),
                    probe: probe.name.clone(),
                    reply,
                });
            }

            if holds_money(&answers) == Some(true) {
                suggest_refund(context, definition, saga).await?;
            }
        }

        let emit_status =
            context.show_or_emit(&KIND, &rows, &summary(&rows), |_| screen::draw(&rows))?;
        sources::warn_unknown_ids(context, &matches.unknown_ids);

        if matches.status != ExitStatus::Ok {
            return Ok(matches.status);
        }
        let any_found = !matches.sagas.is_empty();
        let any_unknown = !matches.unknown_ids.is_empty();
        Ok(lookup_status(emit_status, any_found, any_unknown))
    }

    /// Fails if `--probe` names a probe that isn't configured, or if none is configured.
    fn validate_probe_names(&self, definitions: &[SagaDefinition]) -> Result<()> {
        let configured: Vec<&String> = definitions
            .iter()
            .flat_map(|definition| &definition.probes)
            .map(|probe| &probe.name)
            .collect();

        if let Some(name) = self.probes.iter().find(|name| !configured.contains(name)) {
            return Err(Error::usage(format!(
                "probe '{name}' is not configured for this saga"
            )));
        }
        if configured.is_empty() {
            return Err(Error::config("no probes are configured for this saga")
                .hint("add a [saga.NAME.probes.PROBE] section; see docs/tasks/define-sagas.md"));
        }
        Ok(())
    }
}

/// Offers to compensate a paid saga if the service's own compensation has failed. If whizbang has
/// made a repair, `saga show` says what to do about that one.
async fn suggest_refund(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
) -> Result<()> {
    if definition.status(saga) != SagaStatus::CompensationFailed
        || definition.compensate.is_none()
        || !context.console.layout().is_human_readable()
    {
        return Ok(());
    }

    let is_unrepaired = async |tx: &mut ReadTx<'_>| {
        if tx.capabilities().is_audit_log_hidden() {
            return Ok(false);
        }
        let ids = std::slice::from_ref(&saga.saga_id);
        let repairs = repairs::fetch_for_sagas(tx, &definition.name, Some(ids)).await?;
        Ok(repairs.is_empty())
    };
    if !context.store.read(is_unrepaired).await? {
        return Ok(());
    }

    // The provider can't show a refund that it hasn't received yet.
    let activity = activity::fetch_one(context, definition, saga).await?;
    let compensate = command!("saga compensate {}", quote(&saga.saga_id));
    match activity.describe_under_way(definition, context.now()) {
        Some(reason) => context.console.note(&format!(
            "The service may still refund it, because {reason}. Probe it again later, before you \
             use `saga compensate`."
        )),
        None => context.suggest(
            &compensate,
            "refund it, but first check the provider for a pending refund",
        ),
    }
    Ok(())
}

fn summary(rows: &[ProbeRow]) -> Summary {
    let mut summary = Summary::new();
    for key in ["durable", "not_durable", "repeated", "unknown"] {
        let count = rows
            .iter()
            .filter(|row| summary_key(&row.reply.answer) == key)
            .count();
        summary.insert(key.to_owned(), json!(count));
    }
    summary
}

fn summary_key(answer: &ProbeAnswer) -> &'static str {
    match answer {
        ProbeAnswer::Durable { .. } => "durable",
        ProbeAnswer::NotDurable => "not_durable",
        ProbeAnswer::Repeated => "repeated",
        ProbeAnswer::Unknown(_) => "unknown",
    }
}

pub struct ProbeRow {
    kind: String,
    saga_id: String,
    probe: String,
    reply: ProbeReply,
}

pub static KIND: ReportKind<ProbeRow> = ReportKind {
    name: "saga-probes",
    version: 1,
    doc: "One participant's answer about one saga",
    columns: &fields!(|row| {
        /// the kind of saga: NAME of [saga.NAME]
        saga: row.kind,
        /// its id
        [no_truncate] saga_id,
        /// the probe that was run
        probe,
        /// durable (the effect exists), not-durable (it doesn't), repeated (it exists more than
        /// once) or unknown
        answer: row.reply.answer.name(),
        /// how long the probe took
        [align_right] took: row.reply.duration,
        /// additional data from the participant, as JSON
        [wide_only] details: row.reply.details,
        /// why the answer is unknown
        [no_truncate] why: row.reply.answer.unknown_reason(),
    }),
    id: "saga_id",
    shape: ReportShape::List,
    summary: &[
        ("durable", "probes that found the effect"),
        ("not_durable", "probes that did not find the effect"),
        ("repeated", "probes that found the effect more than once"),
        ("unknown", "probes with no conclusive answer"),
    ],
};
