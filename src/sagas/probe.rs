//! Runs the configured probes against the participants of a saga.
//!
//! A probe that fails answers "unknown". Only a lost database connection is an error.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::process;
use crate::domain::saga::Definition;
use crate::domain::saga::call::{Answer, Callee, Probe, arguments};
use crate::domain::saga::repair::ParticipantAnswer;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::service::sagas;

#[derive(Clone, Debug)]
pub struct Reply {
    pub answer: Answer,
    /// Anything else that the participant returned.
    pub details: Option<Value>,
    pub took: Duration,
}

/// Runs probes at a limited rate per second, and counts the answers.
#[derive(Clone, Copy, Debug)]
pub struct Questions {
    pause: Duration,
    last: Option<Instant>,
    pub asked: u64,
    /// How many of the answers were unknown.
    pub unknown: u64,
}

impl Questions {
    pub fn at(rate: u32) -> Self {
        Self {
            pause: Duration::from_secs(1) / rate.max(1),
            last: None,
            asked: 0,
            unknown: 0,
        }
    }

    /// Asks one participant about one saga, as soon as the rate limit allows.
    pub async fn ask(
        &mut self,
        context: &mut Context<'_>,
        probe: &Probe,
        saga_id: &str,
    ) -> Result<Reply> {
        if let Some(last) = self.last {
            tokio::time::sleep(self.pause.saturating_sub(last.elapsed())).await;
        }

        self.last = Some(Instant::now());
        let reply = run_probe(context, probe, saga_id).await?;
        self.asked += 1;
        if reply.answer.why().is_some() {
            self.unknown += 1;
        }
        Ok(reply)
    }

    /// Asks all participants about one saga.
    pub async fn ask_all(
        &mut self,
        context: &mut Context<'_>,
        definition: &Definition,
        saga_id: &str,
    ) -> Result<Vec<ParticipantAnswer>> {
        let mut replies = Vec::with_capacity(definition.probes.len());
        for probe in &definition.probes {
            let answer = self.ask(context, probe, saga_id).await?.answer;
            replies.push(ParticipantAnswer {
                probe: probe.name.clone(),
                answer,
            });
        }
        Ok(replies)
    }
}

async fn run_probe(context: &mut Context<'_>, probe: &Probe, saga_id: &str) -> Result<Reply> {
    let started_at = Instant::now();
    let (answer, details) = match &probe.call.what {
        Callee::Sql(sql) => {
            let timeout = probe.call.timeout;
            let result = context
                .store
                .read(async |tx| sagas::ask(tx, &probe.name, sql, saga_id, timeout).await)
                .await;
            match result {
                Ok(answer) => answer,
                Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
                Err(error) => (Answer::Unknown(error.with_causes()), None),
            }
        }
        Callee::Command(command) => match arguments(command, saga_id, &[]) {
            Ok(command) => run_command(&command, probe.call.timeout, context).await,
            Err(error) => (Answer::Unknown(error.to_string()), None),
        },
    };

    Ok(Reply {
        answer,
        details,
        took: started_at.elapsed(),
    })
}

async fn run_command(
    command: &[String],
    timeout: Duration,
    context: &Context<'_>,
) -> (Answer, Option<Value>) {
    let result = process::run(command, timeout, &context.env).await;
    match (result.why(), result.output) {
        (None, Ok(output)) => Answer::of_json(&output),
        (why, _) => (Answer::Unknown(why.unwrap_or_default()), None),
    }
}
