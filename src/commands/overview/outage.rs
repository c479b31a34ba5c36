//! Suggests a replay after an outage.
//!
//! The totals know only failure reasons, not error texts, so a count is given only if every dead letter was judged.

use uuid::Uuid;

use crate::changes::verbs::replay::outlooks;
use crate::commands::judgements::judged_letters;
use crate::commands::vitals::Vitals;
use crate::context::Context;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::judgement::Verdict;
use crate::domain::order::TimeOrder;
use crate::domain::printed::{Command, command};
use crate::domain::status::RecoveryStatus;
use crate::flags::filters::judge_for;
use crate::store::ReadTx;
use crate::store::service::dead_letter_totals::{DeadLetterTotals, is_undecided};
use crate::store::service::dead_letters;

/// A table with more dead letters is not read a second time.
const SMALL: i64 = 5_000;
/// The most dead letters to judge individually.
const JUDGED: i64 = 200;

/// The undecided dead letters whose error is transient.
pub struct TransientLetters {
    count: usize,
    /// The ones that a replay would skip.
    skipped: Vec<Uuid>,
}

/// Whether any undecided dead letter has a failure reason typical of an outage, or used up its attempts.
fn is_possible(totals: &DeadLetterTotals) -> bool {
    let mut reasons = FailureReason::OF_OUTAGES.into_iter().chain([FailureReason::MAX_ATTEMPTS_EXCEEDED]);
    reasons.any(|reason| totals.undecided_of(reason) > 0)
}

/// Judges the dead letters that remain after some were replayed. Returns `None` if that would be slow, or fails.
pub(super) async fn remaining_transient(
    context: &mut Context<'_>,
    service: &Vitals,
) -> Option<TransientLetters> {
    let totals = service.dead_letters.as_ref().filter(|totals| is_possible(totals))?;
    let counts = totals.by_status();
    let back = [RecoveryStatus::RECOVERING, RecoveryStatus::RECOVERED];
    let few = totals.undecided() <= JUDGED && counts.iter().map(|of| of.count).sum::<i64>() <= SMALL;
    if !few || !counts.iter().any(|of| back.contains(&of.status)) {
        return None;
    }
    let statuses = counts.iter().map(|of| of.status).filter(|status| *status != RecoveryStatus::RECOVERED);
    let mut filter = DeadLetterFilter { statuses: statuses.collect(), ..DeadLetterFilter::default() };
    filter.messages.judge = judge_for(&[Verdict::Retry], &context.settings).ok()?;
    let read = async |tx: &mut ReadTx<'_>| {
        let rules = tx.capabilities().recovery();
        let mut letters = dead_letters::list(tx, &filter, TimeOrder::Newest, None, SMALL).await?;
        letters.retain(|letter| letter.as_read().is_some_and(|letter| is_undecided(letter.next(rules))));
        let judgements = judged_letters(tx, &filter.messages, true, &letters).await?;
        let transient = letters.iter().zip(judgements).filter_map(|(letter, judgement)| {
            let id = letter.as_read()?.dead_letter_id;
            (judgement?.verdict == Verdict::Retry).then(|| (service.service.clone(), id))
        });
        Ok(transient.collect::<Vec<_>>())
    };
    let letters = context.store.read_of(&service.service, read).await.ok()?;
    let outlooks = outlooks(&mut context.store, &context.settings, &letters).await.ok()?;
    let skipped = outlooks.into_iter().filter(|(_, outlook)| !outlook.goes_back).map(|(id, _)| id);
    Some(TransientLetters { count: letters.len(), skipped: skipped.collect() })
}

/// Describes the dead letters that are worth retrying, and suggests a command.
pub(super) fn offer(service: &Vitals) -> Option<(String, Command)> {
    let replay = command!("replay --verdict retry --status undecided --follow");
    let Some(TransientLetters { count, skipped }) = &service.transient else {
        let text = "after an outage, put back the dead letters whose error is transient";
        return is_possible(service.dead_letters.as_ref()?).then(|| (text.to_owned(), replay));
    };
    let (letters, them) = match count {
        0 => return None,
        1 => ("1 dead letter has a transient error".to_owned(), "it"),
        _ => (format!("{count} dead letters have a transient error"), "them"),
    };
    Some(match &skipped[..] {
        [] => (format!("{letters}: put {them} back after the outage"), replay),
        [first, ..] if skipped.len() == *count => {
            (format!("{letters}, but a replay skips {them}: see why"), command!("dlq show {first}"))
        }
        some => (format!("{letters}; a replay skips {} of them", some.len()), replay),
    })
}
