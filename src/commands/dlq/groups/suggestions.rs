//! The commands that `dlq groups` suggests. A change is suggested only if it would affect at least
//! one dead letter.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::changes::verbs::replay::outlooks;
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::Verdict;
use crate::domain::signature::ErrorGroupKey;
use crate::error::Result;
use crate::flags::filters::{DeadLetterFlags, judge_for};
use crate::invocation::suggest::command;
use crate::reporting::next_steps::Step;
use crate::reporting::verdicts::judged_letters;
use crate::session::context::Context;
use crate::store::service::dead_letters;
use crate::store::service::dead_letters::groups::Group;
use crate::store::{Decoded, ReadTx};

/// How many groups are checked for a replay, each by its newest dead letter.
const SAMPLED: usize = 20;

/// Suggests what to do with the first group that needs a decision, or else with the first group.
pub(super) async fn of(
    context: &mut Context<'_>,
    service: &str,
    flags: &DeadLetterFlags,
    groups: &[Group],
) -> Vec<Step> {
    let Some(group) = groups
        .iter()
        .find(|group| group.needs_decision > 0)
        .or(groups.first())
    else {
        return Vec::new();
    };

    let samples: Vec<Uuid> = groups
        .iter()
        .take(SAMPLED)
        .map(|group| group.sample_id)
        .collect();

    // The groups matter more than the suggestions, so an error here only leaves out the replay.
    let (replayable, transient) = judge(context, service, &samples).await.unwrap_or_default();
    let signature = format!("--signature {}", ErrorGroupKey(group.signature));
    let same = flags.typed(&["--signature"]);
    let mut steps = vec![("inspect", command!("dlq show {}", group.sample_id))];
    if !replayable.is_disjoint(&transient) {
        let replay = command!(
            "replay --verdict retry{} --follow",
            flags.typed(&["--verdict"])
        );
        steps.push(("replay transient failures", replay));
    } else if replayable.contains(&group.sample_id) {
        steps.push(("replay after a fix", command!("replay{same} {signature}")));
    }

    if group.needs_decision > 0 {
        let open = format!(
            "--status needs-decision{} {signature}",
            flags.typed(&["--signature", "--status"])
        );

        steps.extend([
            ("hold", command!("dlq hold {open}")),
            ("give up", command!("dlq give-up {open}")),
        ]);
    }

    steps
        .into_iter()
        .map(|(label, command)| (label, command.of(service)))
        .collect()
}

/// The dead letters that a replay would accept, and those whose errors are transient.
async fn judge(
    context: &mut Context<'_>,
    service: &str,
    ids: &[Uuid],
) -> Result<(BTreeSet<Uuid>, BTreeSet<Uuid>)> {
    let letters: Vec<_> = ids.iter().map(|id| (service.to_owned(), *id)).collect();
    let outlooks = outlooks(&mut context.store, &context.settings, &letters).await?;
    let replayable = outlooks
        .into_iter()
        .filter(|(_, outlook)| outlook.replayable_in_bulk)
        .map(|(id, _)| id);
    let filter = MessageFilter {
        judge: judge_for(&[], &context.settings)?,
        ..MessageFilter::default()
    };
    let transient = async |tx: &mut ReadTx<'_>| {
        let found = dead_letters::named(tx, ids)
            .await?
            .into_values()
            .flat_map(|named| named.found);
        let (ids, letters): (Vec<_>, Vec<_>) = found
            .map(|found| (found.letter.dead_letter_id, Decoded::Read(found.letter)))
            .unzip();
        let judged = ids
            .into_iter()
            .zip(judged_letters(tx, &filter, true, &letters).await?);
        let transient = judged.filter(|(_, found)| {
            found
                .as_ref()
                .is_some_and(|found| found.verdict == Verdict::Retry)
        });

        Ok(transient.map(|(id, _)| id).collect())
    };

    Ok((
        replayable.collect(),
        context.store.read_of(service, transient).await?,
    ))
}
