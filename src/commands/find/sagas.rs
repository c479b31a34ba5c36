//! Finds the sagas that a search is about. A lost event leaves no failed message, so only its saga
//! shows that an order is stuck.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::group::HitGroup;
use super::timeline::MAX_STREAMS;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Layout, NextStep};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::sagas::{self, library};

#[derive(Default)]
pub(super) struct FoundSagas {
    /// Those whose id is the search text.
    pub named: Vec<HitGroup>,
    pub stuck: Option<StuckSagaHit>,
}

pub(super) struct StuckSagaHit {
    kind: String,
    since: Option<Instant>,
    pub step: NextStep,
}

impl StuckSagaHit {
    pub fn describe(&self, subject: &str, layout: &Layout) -> String {
        let kind = &self.kind;
        match self.since.map(|time| layout.format_age(time)) {
            Some(age) => format!("The {kind} saga of {subject} has been stuck for {age}."),
            None => format!("The {kind} saga of {subject} is stuck."),
        }
    }
}

/// Looks up the text and the streams of its messages as saga ids. Query errors are ignored here,
/// because the saga commands report them.
pub(super) async fn find(
    context: &mut Context<'_>,
    text: &str,
    streams: BTreeSet<Uuid>,
) -> FoundSagas {
    let mut ids = vec![text.to_owned()];
    if streams.len() <= MAX_STREAMS && context.console.layout().shows_screen() {
        let others = streams
            .iter()
            .filter(|it| parse_uuid(text).ok() != Some(**it));
        ids.extend(others.map(Uuid::to_string));
    }

    let mut definitions = context.settings.sagas.or_default().value.clone();
    // The ids of the library's sagas are UUIDs, so other searches needn't look for their tables.
    if context.settings.library_sagas.value && ids.iter().any(|id| parse_uuid(id).is_ok()) {
        let discover = async |tx: &mut ReadTx<'_>| {
            library::discover_definitions(tx, &definitions, Some(library::QUICK_TIMEOUT)).await?
        };
        let library = context.store.read(discover).await;
        definitions.extend(library.unwrap_or_default().definitions);
    }

    let mut found = FoundSagas::default();
    for definition in definitions {
        let kind = &definition.name;
        let read = async |tx: &mut ReadTx<'_>| sagas::find(tx, &definition, &ids).await;
        for saga in context.store.read(read).await.unwrap_or_default() {
            let show = command!("saga show {} --saga {}", quote(&saga.saga_id), quote(kind));
            let step = NextStep::new(&show, "look at the saga");
            if !ids[1..].contains(&saga.saga_id) {
                found.named.push(HitGroup::for_saga(step.clone()));
            }

            let judgement = definition.judge(&saga, context.now()).unwrap_or_default();
            if !judgement.reasons.is_empty() && found.stuck.is_none() {
                let since = judgement.stuck_since();
                found.stuck = Some(StuckSagaHit {
                    kind: kind.clone(),
                    since,
                    step,
                });
            }
        }
    }
    found
}
