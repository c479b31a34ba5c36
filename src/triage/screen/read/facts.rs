//! Reads what the details show about a selection. It writes nothing, reads no payload and runs no
//! probe.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::{lists, previews};
use crate::base::ids::IdSpace;
use crate::commands::operation;
use crate::commands::operation::show::fetch_operation;
use crate::commands::stream::blocked::explain;
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::ErrorCause;
use crate::domain::signature::signature;
use crate::error::Result;
use crate::reporting::lanes::fetch_lane_of;
use crate::reporting::verdicts::{judge_dead_letters, judge_rows};
use crate::sagas::commands::saga::sources::SagaWithDefinition;
use crate::sagas::commands::{finding, saga};
use crate::session::context::Context;
use crate::store::service::dead_letters;
use crate::store::service::recent_errors;
use crate::store::{DecodedRow, ReadTx};
use crate::triage::screen::model::facts::{KeyPreview, SelectionBackground, SelectionFacts};
use crate::triage::screen::model::item::{
    Item, ListedGroup, ListedLetter, ListedSaga, QueuedMessage,
};
use crate::triage::screen::model::problem::ProblemId;
use crate::triage::screen::model::selection::Selection;

/// Reads as many facts as it can. An error ends the reading, and is reported with them.
pub async fn fetch(context: &mut Context<'_>, selection: &Selection) -> SelectionFacts {
    let mut facts = SelectionFacts::default();
    let read = async {
        add_facts(context, selection, &mut facts).await?;
        preview_without_spared(context, selection, &mut facts).await
    };
    if let Err(error) = read.await {
        facts.error = Some(error.message_with_causes());
    }

    facts.ids = context.console.layout().ids.declared().collect();
    facts
}

/// Previews the keys that leave out what is postponed again, with only the other items.
async fn preview_without_spared(
    context: &mut Context<'_>,
    selection: &Selection,
    facts: &mut SelectionFacts,
) -> Result<()> {
    let rest = selection.without_spared();
    let left_out = selection.count() - rest.count();
    if left_out == 0 {
        return Ok(());
    }

    facts.previews.retain(|key, _| !key.spares_postponed());
    let mut of_rest = SelectionFacts::default();
    add_facts(context, &rest, &mut of_rest).await?;

    let note = format!("This leaves out {left_out} that someone has postponed.");
    for (key, preview) in of_rest.previews {
        let preview = match preview {
            KeyPreview::Works(_) => KeyPreview::WorksOnSome(rest.count(), note.clone()),
            KeyPreview::WorksOnSome(count, _) => KeyPreview::WorksOnSome(count, note.clone()),
            refusal => refusal,
        };
        if key.spares_postponed() {
            facts.previews.insert(key, preview);
        }
    }
    Ok(())
}

async fn add_facts(
    context: &mut Context<'_>,
    selection: &Selection,
    facts: &mut SelectionFacts,
) -> Result<()> {
    if let Some(messages) = selection.all(Item::as_message) {
        return add_message_facts(context, &messages, facts).await;
    }
    if let Some(letters) = selection.all(Item::as_dead_letter) {
        return add_dead_letter_facts(context, &letters, facts).await;
    }
    if let Some(groups) = selection.all(Item::as_group) {
        return add_group_facts(context, &groups, facts).await;
    }

    match selection.single() {
        Some(Item::Saga(saga)) => add_saga_facts(context, saga, facts).await?,
        Some(Item::Finding(finding)) => {
            context
                .console
                .abbreviate(IdSpace::Findings, [finding.finding_id]);
            let (screen, remedy) = finding::show::explain(context, finding.finding_id).await?;
            facts.background = SelectionBackground::Screen(screen);
            facts
                .previews
                .extend(previews::for_finding(remedy.as_ref()));
        }
        Some(Item::Operation(open)) => {
            let progress = fetch_operation(context, open.operation_id).await?;
            let screen = operation::screen::draw_operation(&progress, context.console.layout());
            facts.background = SelectionBackground::Screen(screen);
            facts.previews = previews::for_operation(context, &progress).await?;
        }
        _ if selection.problem.id == ProblemId::QUEUE_DELAY => {
            let screen = explain::draw_oldest(context).await?;
            facts.background = SelectionBackground::Screen(screen.unwrap_or_default());
        }
        _ => {
            let sagas = selection.all(Item::as_saga);
            facts
                .previews
                .extend(sagas.map(|sagas| previews::for_sagas(&sagas)));
        }
    }
    Ok(())
}

fn verdict_rules(context: &Context<'_>) -> MessageFilter {
    MessageFilter {
        judge: Arc::clone(context.settings.judge.or_default()),
        ..MessageFilter::default()
    }
}

/// Adds up counts by cause, the most frequent first.
fn tally(causes: impl Iterator<Item = (ErrorCause, i64)>) -> Vec<(ErrorCause, i64)> {
    let mut counts = BTreeMap::new();
    for (cause, count) in causes {
        *counts.entry(cause).or_default() += count;
    }

    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    counts
}

async fn add_message_facts(
    context: &mut Context<'_>,
    messages: &[&QueuedMessage],
    facts: &mut SelectionFacts,
) -> Result<()> {
    let rules = verdict_rules(context);
    let rows = Vec::from_iter(messages.iter().map(|message| &message.row));
    let reader = context.reader();

    let read = async |tx: &mut ReadTx<'_>| {
        let needs_verdicts = true;
        let judged = judge_rows(tx, &rules, needs_verdicts, &rows).await?;
        let [row] = rows[..] else {
            return Ok((judged, None));
        };

        Ok((judged, fetch_lane_of(tx, row, &rules, &reader).await?))
    };
    let (judged, lane) = context.store.read(read).await?;

    let causes = judged.into_iter().filter_map(|row| row.judgement);
    facts.causes = tally(causes.map(|judgement| (judgement.cause, 1)));
    if let Some(lane) = lane {
        let followers = lane.first_followers.iter().map(|(row, _)| row);
        let rows = lane.subject_row().into_iter().chain(followers);
        context
            .console
            .abbreviate(IdSpace::Messages, rows.map(|row| row.message_id));
        facts.background = SelectionBackground::Lane(Box::new(lane));
    }
    if let [message] = messages {
        context
            .console
            .abbreviate(IdSpace::Messages, message.row.stream_id);
    }

    previews::add_for_messages(context, messages, facts).await
}

async fn add_dead_letter_facts(
    context: &mut Context<'_>,
    letters: &[&ListedLetter],
    facts: &mut SelectionFacts,
) -> Result<()> {
    let rules = verdict_rules(context);
    let rows: Vec<_> = letters
        .iter()
        .map(|listed| DecodedRow::Read(listed.letter.clone()))
        .collect();
    let needs_verdicts = true;
    let judge =
        async |tx: &mut ReadTx<'_>| judge_dead_letters(tx, &rules, needs_verdicts, &rows).await;

    let causes = context.store.read(judge).await?.into_iter().flatten();
    facts.causes = tally(causes.map(|judgement| (judgement.cause, 1)));
    let errors = letters.iter().map(|it| it.letter.error_text.as_deref());
    let recent = context.store.read(recent_errors::fetch).await?;
    facts.evidence = recent.summarize(errors.map(|error| signature(error?)));
    if let [only] = letters {
        facts.hold_note = fetch_hold_note(context, only).await?;
    }
    previews::add_for_dead_letters(context, letters, letters.len() as u64, facts).await
}

async fn fetch_hold_note(
    context: &mut Context<'_>,
    listed: &ListedLetter,
) -> Result<Option<String>> {
    if !listed.letter.status.is_postponed() {
        return Ok(None);
    }

    let id = listed.letter.dead_letter_id;
    let read = async |tx: &mut ReadTx<'_>| dead_letters::fetch_postponements(tx, &[id]).await;
    let hold = context.store.read(read).await?.remove(&id);

    let warning = hold.and_then(|hold| hold.to_warning(Some(context.now())));
    Ok(warning.map(|warning| warning.about_one.to_string()))
}

async fn add_group_facts(
    context: &mut Context<'_>,
    groups: &[&ListedGroup],
    facts: &mut SelectionFacts,
) -> Result<()> {
    facts.causes = tally(groups.iter().flat_map(|group| group.group.causes()));
    let recent = context.store.read(recent_errors::fetch).await?;
    facts.evidence = recent.summarize(groups.iter().map(|group| group.group.signature));

    let total: i64 = groups.iter().map(|group| group.group.count).sum();
    let mut members: Vec<ListedLetter> = groups
        .iter()
        .flat_map(|group| group.members.clone())
        .collect();

    // An old group may have none among the newest dead letters that were read with the list.
    if let [group] = groups
        && members.len() < previews::MAX_PREVIEWED.min(total.unsigned_abs() as usize)
    {
        members = lists::group_members(context, group.id()).await?.lines;
        members.retain(|member| member.letter.dead_lettered_at <= group.counted_at);
    }

    if let [only] = &members[..]
        && total == 1
    {
        facts.hold_note = fetch_hold_note(context, only).await?;
    }

    let letters = Vec::from_iter(&members);
    let result =
        previews::add_for_dead_letters(context, &letters, total.unsigned_abs(), facts).await;
    facts.background = SelectionBackground::Members(members);
    result
}

async fn add_saga_facts(
    context: &mut Context<'_>,
    listed: &ListedSaga,
    facts: &mut SelectionFacts,
) -> Result<()> {
    let saga = SagaWithDefinition {
        definition: (*listed.definition).clone(),
        saga: listed.stuck.saga.clone(),
    };
    let details = saga::show::fetch_details(context, saga).await?;
    facts.background = SelectionBackground::Saga(Box::new(details));

    if !listed.definition.is_library_saga() {
        facts
            .previews
            .extend([previews::for_saga(context, listed).await?]);
    }
    Ok(())
}
