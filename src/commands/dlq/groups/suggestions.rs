//! Suggests next steps after `dlq groups`. A change is suggested only if it would affect at least
//! one dead letter.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::ids::IdSpace;
use crate::changes::verbs::replay::predict_replays;
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::Verdict;
use crate::domain::signature::ErrorGroupKey;
use crate::error::Result;
use crate::flags::filters::{DeadLetterFilterArgs, judge_for};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::NextStep;
use crate::reporting::verdicts::judge_dead_letters;
use crate::session::context::Context;
use crate::store::service::dead_letters;
use crate::store::service::dead_letters::groups::SignatureGroup;
use crate::store::{DecodedRow, ReadTx};

/// The number of groups whose newest dead letter is checked for whether it can be replayed.
const MAX_SAMPLES: usize = 20;

/// The ids of the sampled dead letters, classified.
#[derive(Default)]
struct JudgedSamples {
    /// Dead letters that a replay would accept.
    replayable: BTreeSet<Uuid>,
    /// Dead letters whose errors are transient.
    transient: BTreeSet<Uuid>,
}

/// Suggests replaying the transient failures, and what to do with the first group that needs a
/// decision, or else with the first group. Giving up comes last, so it appears only if no replay
/// is possible.
pub(super) async fn for_groups(
    context: &mut Context<'_>,
    service: &str,
    flags: &DeadLetterFilterArgs,
    groups: &[SignatureGroup],
) -> Vec<NextStep> {
    let Some(group) = groups
        .iter()
        .find(|group| group.needs_decision > 0)
        .or(groups.first())
    else {
        return Vec::new();
    };

    let sample_ids: Vec<Uuid> = groups
        .iter()
        .take(MAX_SAMPLES)
        .map(|group| group.sample_id)
        .collect();

    // Suggestions are optional, so on error just omit the replay suggestion.
    let JudgedSamples {
        replayable,
        transient,
    } = judge_samples(context, service, &sample_ids)
        .await
        .unwrap_or_default();

    context
        .console
        .abbreviate(IdSpace::DeadLetters, [group.sample_id]);
    let key = ErrorGroupKey(group.signature);
    let show = command!("dlq show {}", group.sample_id);
    let mut steps = vec![(show, format!("look at the newest in group {key}"))];

    if !replayable.is_disjoint(&transient) {
        let other_flags = flags.format_flags(&["--verdict"]);
        let replay = command!("replay --verdict retry{other_flags} --follow");
        steps.insert(0, (replay, "replay the transient failures".to_owned()));
    } else if replayable.contains(&group.sample_id) {
        let other_flags = flags.format_flags(&["--signature"]);
        let replay = command!("replay{other_flags} --signature {key}");
        steps.push((replay, "replay that group after a fix".to_owned()));
    }
    if group.needs_decision > 0 {
        steps.extend(decisions(group, flags));
    }

    steps
        .into_iter()
        .map(|(command, purpose)| NextStep::new(&command.for_service(service), purpose))
        .collect()
}

/// The commands that put a group on hold or give it up, each with its purpose.
fn decisions(
    group: &SignatureGroup,
    flags: &DeadLetterFilterArgs,
) -> Vec<(SuggestedCommand, String)> {
    // Giving up all of a mixed group could lose messages that a replay would deliver.
    let (verdict_flag, replaced_flags, target): (_, &[&str], _) = match lasting_verdict(group) {
        Some(verdict) => (
            format!(" --verdict {verdict}"),
            &["--signature", "--status", "--verdict"],
            "part of that group",
        ),
        None => (String::new(), &["--signature", "--status"], "that group"),
    };
    let selection = format!(
        "--status needs-decision{} --signature {}{verdict_flag}",
        flags.format_flags(replaced_flags),
        ErrorGroupKey(group.signature)
    );

    let hold = command!("dlq hold {selection}");
    let mut steps = vec![(hold, format!("put {target} on hold"))];

    let may_be_transient = matches!(group.verdicts[..], [] | [(Verdict::Retry, _)]);
    if !may_be_transient {
        let give_up = command!("dlq give-up {selection}");
        steps.push((give_up, format!("give up {target}")));
    }
    steps
}

/// The most frequent verdict other than `retry`, if the group has several verdicts.
fn lasting_verdict(group: &SignatureGroup) -> Option<Verdict> {
    if group.verdicts.len() < 2 {
        return None;
    }

    let mut verdicts = group.verdicts.iter().map(|(verdict, _)| *verdict);
    verdicts.find(|verdict| *verdict != Verdict::Retry)
}

async fn judge_samples(
    context: &mut Context<'_>,
    service: &str,
    ids: &[Uuid],
) -> Result<JudgedSamples> {
    let letters: Vec<_> = ids.iter().map(|id| (service.to_owned(), *id)).collect();
    let replayable = predict_replays(&mut context.store, &context.settings, &letters)
        .await?
        .into_iter()
        .filter(|(_, outlook)| outlook.is_replayable_in_bulk && !outlook.is_redundant)
        .map(|(id, _)| id)
        .collect();

    let filter = MessageFilter {
        judge: judge_for(&[], &context.settings)?,
        ..MessageFilter::default()
    };
    let transient = context
        .store
        .read_service(service, async |tx| {
            read_transient_ids(tx, ids, &filter).await
        })
        .await?;

    Ok(JudgedSamples {
        replayable,
        transient,
    })
}

async fn read_transient_ids(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    filter: &MessageFilter,
) -> Result<BTreeSet<Uuid>> {
    let (ids, letters): (Vec<_>, Vec<_>) = dead_letters::resolve_ids(tx, ids)
        .await?
        .into_values()
        .flat_map(|named| named.resolved)
        .map(|found| (found.letter.dead_letter_id, DecodedRow::Read(found.letter)))
        .unzip();
    let needs_verdicts = true;
    let judgements = judge_dead_letters(tx, filter, needs_verdicts, &letters).await?;

    let mut transient = BTreeSet::new();
    for (id, judgement) in ids.into_iter().zip(judgements) {
        if judgement.is_some_and(|judgement| judgement.verdict == Verdict::Retry) {
            transient.insert(id);
        }
    }
    Ok(transient)
}
