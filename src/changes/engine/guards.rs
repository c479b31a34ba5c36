//! The guards that every change passes if it makes a message runnable.
//!
//! A verb only says [which message it makes runnable](crate::changes::Verb::makes_runnable). The
//! engine then checks the state of its stream, whether it was handled or superseded, and its sagas.
//! Whether it would run twice or out of order depends on how it returns, so verbs check that.

use crate::changes::{ItemBatch, Verb};
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::rerun::{self, MessageSource, RerunEvidence, RerunRoute};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::closed::{INCLUDE_CLOSED_SAGAS, MessageIdentity};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::settings::{FileSetting, Settings, Sourced};
use crate::store::ReadTx;
use crate::store::operator::closed_sagas::{self, SagaLookup};
use crate::store::service::messages::rerun::fetch_evidence;

/// A message that will run because of a change, at once or later, without any further change.
pub struct RunnableMessage<'f> {
    source: MessageSource<'f>,
    route: RerunRoute,
    /// The evidence on the message, if the verb has read it already.
    evidence: Option<&'f RerunEvidence>,
}

impl<'f> RunnableMessage<'f> {
    pub fn new(source: MessageSource<'f>, route: RerunRoute) -> Self {
        Self {
            source,
            route,
            evidence: None,
        }
    }

    #[must_use]
    pub fn with_evidence(self, evidence: &'f RerunEvidence) -> Self {
        Self {
            evidence: Some(evidence),
            ..self
        }
    }
}

/// Refuses the messages of sagas that have ended, or that were compensated.
#[derive(Clone, Debug)]
pub struct SagaGuard {
    definitions: FileSetting<Sourced<Vec<SagaDefinition>>>,
    include_library: bool,
}

impl SagaGuard {
    pub fn new(settings: &Settings) -> Self {
        Self {
            definitions: settings.sagas.clone(),
            include_library: settings.library_sagas.value,
        }
    }

    /// The configured sagas that have messages. An unreadable configuration is an error, unless
    /// closed sagas are included.
    pub fn definitions(&self, overrides: &[&str]) -> Result<Vec<&SagaDefinition>> {
        let definitions = if overrides.contains(&INCLUDE_CLOSED_SAGAS) {
            self.definitions.or_default()
        } else {
            self.definitions
                .require("which sagas have ended (their messages must not run again)")?
        };

        let definitions = definitions.value.iter();
        Ok(definitions.filter(|saga| saga.messages.is_some()).collect())
    }

    fn lookup(&self, overrides: &[&str]) -> Result<SagaLookup<'_>> {
        Ok(SagaLookup {
            configured: self.definitions(overrides)?,
            include_library: self.include_library,
            allow_unknown: overrides.contains(&INCLUDE_CLOSED_SAGAS),
        })
    }
}

/// Plans a batch, and objects to the messages that must not run.
///
/// Without `sagas`, these aren't checked. That is for a repair that releases what it has held, and
/// for a plan that is only made to learn something else.
pub async fn plan<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    batch: ItemBatch<'_, V::Prefetched>,
    sagas: Option<&SagaGuard>,
) -> Result<Vec<PlannedItem<V::Facts>>> {
    let mut planned = verb.plan(tx, batch).await?;
    check_evidence(tx, verb, &mut planned).await?;
    if let Some(sagas) = sagas {
        check_sagas(tx, verb, &mut planned, sagas).await?;
    }
    Ok(planned)
}

/// Applies the rules of [`rerun`].
async fn check_evidence<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
) -> Result<()> {
    let unread: Vec<MessageSource<'_>> = planned
        .iter()
        .filter_map(|item| verb.makes_runnable(item))
        .filter(|message| message.evidence.is_none())
        .map(|message| message.source)
        .collect();
    let fetched = fetch_evidence(tx, &unread).await?;

    for item in planned {
        if let Some(message) = verb.makes_runnable(item)
            && let Some(evidence) = message.evidence.or(fetched.get(&message.source.id()))
        {
            // An item is reported under the code of its first objection, and scripts read that.
            let position = match message.source {
                _ if evidence.stream.purge.is_some() => 0,
                MessageSource::WorkRow(..) => item.objections.len(),
                _ => item.objections.iter().take_while(is_about_state).count(),
            };
            let objections = rerun::objections(evidence, message.route);
            item.objections.splice(position..position, objections);
        }
    }
    Ok(())
}

/// Whether the dead letter's own state rules out the change, which explains a refusal best.
fn is_about_state(objection: &&Objection) -> bool {
    use ObjectionCode as Code;

    matches!(
        objection.code,
        Code::AlreadyHandedOver
            | Code::Duplicate
            | Code::GivenUp
            | Code::Held
            | Code::InQueue
            | Code::NeverRecovered
            | Code::NewerIncarnation
            | Code::NotHeld
            | Code::OlderIncarnations
            | Code::Recovered
            | Code::Recovering
            | Code::Swept
            | Code::Twice
            | Code::UnknownStatus
    )
}

async fn check_sagas<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
    guard: &SagaGuard,
) -> Result<()> {
    let messages: Vec<MessageIdentity<'_>> = planned
        .iter()
        .filter_map(|item| identify_saga_message(verb, item))
        .collect();
    if messages.is_empty() {
        return Ok(());
    }

    let sagas = closed_sagas::find(tx, &guard.lookup(&verb.overrides())?, &messages).await?;
    for item in planned {
        if let Some(message) = identify_saga_message(verb, item)
            && let Some(sagas) = sagas.get(&message.source.id())
        {
            sagas.add_to(item);
        }
    }
    Ok(())
}

/// Projections are exempt, because they only reflect past events and must catch up.
fn identify_saga_message<'i, V: Verb>(
    verb: &V,
    item: &'i PlannedItem<V::Facts>,
) -> Option<MessageIdentity<'i>> {
    let target = item.target.as_ref()?;
    if target.source_table == WorkTable::Perspective.name() {
        return None;
    }

    Some(MessageIdentity {
        source: verb.makes_runnable(item)?.source,
        message_id: target.message_id,
        stream_id: target.stream_id.filter(|stream| !stream.is_nil()),
    })
}
