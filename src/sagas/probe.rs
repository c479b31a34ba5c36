//! Runs the configured probes against the participants of a saga.
//!
//! A probe that fails answers "unknown". Only a lost database connection is an error.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::process;
use crate::domain::redact::Redactor;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::call::{ProbeAnswer, SagaCallee, SagaProbe, expand_arguments};
use crate::domain::saga::repair::{ParticipantAnswer, ProbeDetail};
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::service::sagas;

/// A participant's answer to one probe.
#[derive(Clone, Debug)]
pub struct ProbeReply {
    pub answer: ProbeAnswer,
    /// Anything else that the participant returned.
    pub details: Option<Value>,
    pub duration: Duration,
}

impl ProbeReply {
    pub fn to_answer(&self, probe: &SagaProbe, redactor: &Redactor) -> ParticipantAnswer {
        // A repair records the details, and people without the probe's keys read them.
        let mut output = self.details.clone().unwrap_or_default();
        redactor.redact(&mut output);

        ParticipantAnswer {
            probe: probe.name.clone(),
            answer: self.answer.clone(),
            details: ProbeDetail::list(&output, &probe.ignored),
            reversibility: probe.reversibility,
        }
    }
}

/// What it means if a probe gives no answer about a saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Silence {
    SuggestsOutage,
    /// It says nothing about the participant's other sagas.
    ConcernsOnlyThisSaga,
}

/// Runs probes at a limited rate, and counts the answers.
#[derive(Clone, Copy, Debug)]
pub struct Prober {
    interval: Duration,
    last_started_at: Option<Instant>,
    pub probe_count: u64,
    /// How many of the answers were unknown.
    pub unknown_count: u64,
    /// For how many sagas [`probe_all`](Self::probe_all) got such an answer unexpectedly.
    pub silent_saga_count: u64,
    /// Whether it got every answer for some saga, which shows that no participant is down.
    pub has_full_answers: bool,
}

impl Prober {
    /// Creates a prober that runs at most `rate` probes per second.
    pub fn with_rate(rate: u32) -> Self {
        Self {
            interval: Duration::from_secs(1) / rate.max(1),
            last_started_at: None,
            probe_count: 0,
            unknown_count: 0,
            silent_saga_count: 0,
            has_full_answers: false,
        }
    }

    /// Asks one participant about one saga, as soon as the rate limit allows.
    pub async fn probe(
        &mut self,
        context: &mut Context<'_>,
        probe: &SagaProbe,
        saga_id: &str,
    ) -> Result<ProbeReply> {
        if let Some(last_started_at) = self.last_started_at {
            tokio::time::sleep(self.interval.saturating_sub(last_started_at.elapsed())).await;
        }

        self.last_started_at = Some(Instant::now());
        let reply = run_probe(context, probe, saga_id).await?;
        self.probe_count += 1;
        if reply.answer.unknown_reason().is_some() {
            self.unknown_count += 1;
        }
        Ok(reply)
    }

    /// Asks all participants about one saga.
    pub async fn probe_all(
        &mut self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        saga_id: &str,
        silence: Silence,
    ) -> Result<Vec<ParticipantAnswer>> {
        let unknown_before = self.unknown_count;
        let mut answers = Vec::with_capacity(definition.probes.len());
        for probe in &definition.probes {
            let reply = self.probe(context, probe, saga_id).await?;
            answers.push(reply.to_answer(probe, &context.settings.redactor()));
        }

        let is_silent = self.unknown_count > unknown_before;
        self.silent_saga_count += u64::from(is_silent && silence == Silence::SuggestsOutage);
        self.has_full_answers |= !is_silent;
        Ok(answers)
    }
}

async fn run_probe(
    context: &mut Context<'_>,
    probe: &SagaProbe,
    saga_id: &str,
) -> Result<ProbeReply> {
    let started_at = Instant::now();
    let (mut answer, mut details) = match &probe.call.callee {
        SagaCallee::Sql(sql) => {
            let timeout = probe.call.timeout;
            let result = context
                .store
                .read(async |tx| sagas::run_probe(tx, &probe.name, sql, saga_id, timeout).await)
                .await;
            match result {
                Ok(answer) => answer,
                Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
                Err(error) => (ProbeAnswer::Unknown(error.message_with_causes()), None),
            }
        }
        SagaCallee::Command(command) => match expand_arguments(command, saga_id, &[]) {
            Ok(command) => run_command(&command, probe.call.timeout, context).await,
            Err(error) => (ProbeAnswer::Unknown(error.to_string()), None),
        },
    };

    // An error may quote the probe's keys. It is recorded, and read by people who don't have them.
    let redactor = context.settings.redactor();
    if let ProbeAnswer::Unknown(why) = &mut answer {
        *why = redactor.redact_text(why);
    }
    if let Some(details) = &mut details
        && context.requester_role().is_some()
    {
        redactor.redact(details);
    }

    Ok(ProbeReply {
        answer,
        details,
        duration: started_at.elapsed(),
    })
}

async fn run_command(
    command: &[String],
    timeout: Duration,
    context: &Context<'_>,
) -> (ProbeAnswer, Option<Value>) {
    let result = process::run(command, timeout, &context.env).await;
    match (result.describe_failure(), result.output) {
        (None, Ok(output)) => ProbeAnswer::from_json(&output),
        (failure, _) => (ProbeAnswer::Unknown(failure.unwrap_or_default()), None),
    }
}
