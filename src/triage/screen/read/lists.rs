//! Reads the items of a problem.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use uuid::Uuid;

use crate::commands::{dlq, poison, stream};
use crate::domain::attempt_limit::PoisonThreshold;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::filter::{DeadLetterFilter, MessageFilter};
use crate::domain::postponement::ChangeEffect;
use crate::domain::saga::SagaStatus;
use crate::domain::signature::{ErrorGroupKey, GroupSelector, signature};
use crate::domain::status_filter::StatusFilter;
use crate::error::{ExitStatus, Result};
use crate::reporting::listing::FirstLines;
use crate::sagas::commands::finding;
use crate::sagas::commands::saga::sources::{self, SagaFlags, SagaSource};
use crate::sagas::commands::saga::stuck::{StuckSaga, add_needs};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, SparedPostponements};
use crate::store::operator::repairs;
use crate::store::service::dead_letters::groups::{self, GroupDetails};
use crate::store::service::filters::verdict_filter::VerdictCounting;
use crate::store::service::messages::tenants;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::recent_errors;
use crate::store::service::streams::{BlockedFilter, EntryContent};
use crate::triage::screen::model::item::{
    GroupId, Item, ItemList, ListSource, ListedGroup, ListedLetter, ListedSaga, QueuedMessage,
};

/// The maximum number of items in a list. Longer lists are better handled on the command line.
const MAX_ITEMS: usize = 200;
/// How many of the newest dead letters are read with their groups, for the filter and the details.
const MAX_MEMBERS: usize = 500;

pub async fn fetch(
    context: &mut Context<'_>,
    source: ListSource,
    threshold: PoisonThreshold,
) -> Result<ItemList> {
    match source {
        ListSource::FailedCompensations | ListSource::StuckSagas | ListSource::LibrarySagas => {
            sagas(context, source).await
        }
        ListSource::StuckStreams => stream_heads(context, StreamKind::Stuck).await,
        ListSource::WaitingStreams => stream_heads(context, StreamKind::Resuming).await,
        ListSource::FailingMessages => failing_messages(context, threshold).await,
        ListSource::AutomaticRetries => automatic_retries(context).await,
        ListSource::ErrorGroups(letters) => error_groups(context, letters).await,
        ListSource::Findings => {
            let mut findings = finding::list::fetch_open(context, MAX_ITEMS).await?;
            findings.lines.retain(|finding| !finding.is_past_deadline());
            findings.lines.sort_by_key(|finding| !finding.is_critical());
            Ok(to_list(findings, |finding| Some(Item::Finding(finding))))
        }
        ListSource::GroupMembers(group) => {
            let members = group_members(context, group).await?;
            Ok(to_list(members, |member| Some(Item::DeadLetter(member))))
        }
        ListSource::Stream(message) => stream_entries(context, message).await,
    }
}

fn to_list<T>(first: FirstLines<T>, to_item: impl FnMut(T) -> Option<Item>) -> ItemList {
    let items = first.lines.into_iter().filter_map(to_item);
    ItemList {
        items: items.map(Rc::new).collect(),
        is_incomplete: first.is_incomplete,
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum StreamKind {
    Stuck,
    Resuming,
}

async fn stream_heads(context: &mut Context<'_>, kind: StreamKind) -> Result<ItemList> {
    let wants_stuck = kind == StreamKind::Stuck;
    let filter = BlockedFilter {
        stalled_only: wants_stuck,
        ..BlockedFilter::default()
    };
    let heads = stream::blocked::fetch_heads(&mut context.store, filter, MAX_ITEMS).await?;

    let ids = heads.lines.iter().map(|head| head.facts.row.message_id);
    let spared = find_spared(context, ids).await?;

    Ok(to_list(heads, |head| {
        let status = head.wait_cell();
        let message = QueuedMessage {
            is_spared: spared.contains(&head.facts.row.message_id),
            followers: head.followers,
            ..QueuedMessage::new(head.facts.row, status)
        };
        (head.cause.is_stalled() == wants_stuck).then_some(Item::Message(message))
    }))
}

async fn failing_messages(
    context: &mut Context<'_>,
    threshold: PoisonThreshold,
) -> Result<ItemList> {
    let store = &mut context.store;
    let candidates = poison::list::fetch_candidates(store, threshold, MAX_ITEMS).await?;

    let ids = candidates.lines.iter().map(|it| it.work.message_id);
    let spared = find_spared(context, ids).await?;

    Ok(to_list(candidates, |candidate| {
        let status = candidate.status_cell();
        Some(Item::Message(QueuedMessage {
            dead_lettered_in: candidate.dies_in(),
            fails_silently: candidate.work.fails_silently(),
            is_spared: spared.contains(&candidate.work.message_id),
            ..QueuedMessage::new(candidate.work, status)
        }))
    }))
}

/// Finds the messages and dead letters among `ids` that a change by filter would leave out.
async fn find_spared(
    context: &mut Context<'_>,
    ids: impl Iterator<Item = Uuid>,
) -> Result<BTreeSet<Uuid>> {
    let ids = Vec::from_iter(ids);
    let spared = SparedPostponements {
        effect: Some(ChangeEffect::Override),
        operator: context.operator()?,
        spares_own: true,
    };
    let find = async |tx: &mut ReadTx<'_>| bulk::find_spared(tx, &ids, &spared).await;
    Ok(context.store.read(find).await?.into_keys().collect())
}

async fn automatic_retries(context: &mut Context<'_>) -> Result<ItemList> {
    let mut list = stream_heads(context, StreamKind::Resuming).await?;

    let filter = letter_filter(context, StatusFilter::WILL_BE_RETRIED);
    let letters = newest_letters(context, filter, MAX_ITEMS).await?;
    let ids = letters.lines.iter().map(|it| it.letter.dead_letter_id);
    let spared = find_spared(context, ids).await?;
    let retried = to_list(letters, |mut listed| {
        listed.is_spared = spared.contains(&listed.letter.dead_letter_id);
        Some(Item::DeadLetter(listed))
    });

    list.items.extend(retried.items);
    list.is_incomplete |= retried.is_incomplete;
    Ok(list)
}

async fn stream_entries(context: &mut Context<'_>, message: Uuid) -> Result<ItemList> {
    let entries = stream::show::fetch_entries(&mut context.store, message, MAX_ITEMS).await?;

    Ok(to_list(entries, |entry| {
        Some(match entry.content()? {
            EntryContent::Row(facts) => {
                Item::Message(QueuedMessage::new(facts.row.clone(), entry.progress_cell()))
            }
            EntryContent::DeadLetter(letter) => Item::DeadLetter(ListedLetter {
                letter: DeadLetter::clone(letter),
                tenant: None,
                is_spared: false,
            }),
        })
    }))
}

fn letter_filter(context: &Context<'_>, status: StatusFilter) -> DeadLetterFilter {
    DeadLetterFilter {
        messages: MessageFilter {
            judge: Arc::clone(context.settings.judge.or_default()),
            ..MessageFilter::default()
        },
        statuses: vec![status],
        ..DeadLetterFilter::default()
    }
}

async fn newest_letters(
    context: &mut Context<'_>,
    filter: DeadLetterFilter,
    limit: usize,
) -> Result<FirstLines<ListedLetter>> {
    let newest = dlq::list::fetch_newest(&mut context.store, filter, limit).await?;

    let rows = newest.lines.iter();
    let ids: Vec<Uuid> = rows.map(|row| row.letter.dead_letter_id).collect();
    let read_tenants = async |tx: &mut ReadTx<'_>| tenants::fetch_by_dead_letter(tx, &ids).await;
    let mut tenants = context.store.read(read_tenants).await?;

    let letters = newest.lines.into_iter().map(|row| ListedLetter {
        tenant: tenants.remove(&row.letter.dead_letter_id),
        letter: row.letter,
        is_spared: false,
    });
    Ok(FirstLines {
        lines: letters.collect(),
        is_incomplete: newest.is_incomplete,
    })
}

pub async fn group_members(
    context: &mut Context<'_>,
    group: GroupId,
) -> Result<FirstLines<ListedLetter>> {
    let mut filter = letter_filter(context, group.letters);
    filter.messages.groups = vec![GroupSelector::Whole(ErrorGroupKey(group.signature))];
    newest_letters(context, filter, MAX_ITEMS).await
}

async fn error_groups(context: &mut Context<'_>, letters: StatusFilter) -> Result<ItemList> {
    let filter = letter_filter(context, letters);
    let details = GroupDetails {
        activity: false,
        verdicts: VerdictCounting::Exact,
        first_appearance: letters.means_undecided(),
        for_people: false,
    };
    let read_groups = async |tx: &mut ReadTx<'_>| {
        let groups = groups::group_by_signature(tx, &filter, MAX_ITEMS as i64, details).await?;
        let is_partial = partial_reads::row_limit(tx, TablePart::DeadLetters).is_some();
        let recent = recent_errors::fetch(tx).await?;
        Ok((groups, recent, tx.now(), is_partial))
    };
    let (found, recent, counted_at, is_count_partial) = context.store.read(read_groups).await?;

    let mut members: BTreeMap<_, Vec<ListedLetter>> = BTreeMap::new();
    for listed in newest_letters(context, filter, MAX_MEMBERS).await?.lines {
        let signature = listed.letter.error_text.as_deref().and_then(signature);
        if listed.letter.dead_lettered_at <= counted_at {
            members.entry(signature).or_default().push(listed);
        }
    }

    let groups = FirstLines {
        is_incomplete: found.group_count > MAX_ITEMS as i64,
        lines: found.groups,
    };
    Ok(to_list(groups, |group| {
        let evidence = recent.summarize([group.signature]);
        Some(Item::Group(ListedGroup {
            letters,
            activity: evidence.map(|it| it.activity).unwrap_or_default(),
            members: members.remove(&group.signature).unwrap_or_default(),
            group,
            counted_at,
            is_count_partial,
            unfiltered_count: None,
            unsearched_count: 0,
        }))
    }))
}

/// Lists the sagas that have been stuck the longest.
async fn sagas(context: &mut Context<'_>, source: ListSource) -> Result<ItemList> {
    let origin = match source {
        ListSource::LibrarySagas => SagaSource::Library,
        _ => SagaSource::Configured,
    };
    let definitions = SagaFlags::default()
        .load_definitions(context, Some(origin))
        .await?;

    let mut found = FirstLines {
        lines: Vec::new(),
        is_incomplete: false,
    };
    let definitions = Vec::from_iter(definitions.into_iter().map(Rc::new));
    for definition in &definitions {
        let find_failed = async |tx: &mut ReadTx<'_>| {
            repairs::find_failed_compensations(tx, &definition.name).await
        };
        let failed_repairs = context.store.read(find_failed).await?;
        let definitions = std::slice::from_ref(&**definition);

        let status = sources::for_each_saga(context, definitions, |_, saga, now| {
            let judgement = definition.judge(&saga, now).unwrap_or_default();
            let mut stuck = StuckSaga::new(definition, saga, judgement);
            if failed_repairs.contains(&stuck.saga.saga_id) {
                stuck.status = SagaStatus::CompensationFailed;
            }

            let is_wanted = match source {
                ListSource::FailedCompensations => stuck.status == SagaStatus::CompensationFailed,
                _ => !stuck.judgement.reasons.is_empty(),
            };
            if is_wanted {
                let definition = Rc::clone(definition);
                found.lines.push(ListedSaga { definition, stuck });
            }
            if found.lines.len() > 2 * MAX_ITEMS {
                keep_longest_stuck(&mut found);
            }
        })
        .await?;
        found.is_incomplete |= status != ExitStatus::Ok;
    }

    keep_longest_stuck(&mut found);
    for definition in &definitions {
        let rows = found.lines.iter_mut().map(|listed| &mut listed.stuck);
        let of_kind = rows.filter(|row| row.kind == definition.name).collect();
        add_needs(context, definition, of_kind).await?;
    }
    Ok(to_list(found, |saga| Some(Item::Saga(saga))))
}

fn keep_longest_stuck(sagas: &mut FirstLines<ListedSaga>) {
    sagas.lines.sort_by_cached_key(|saga| {
        let since = saga.stuck.judgement.stuck_since();
        (since.is_none(), since, saga.stuck.saga.saga_id.clone())
    });
    sagas.is_incomplete |= sagas.lines.len() > MAX_ITEMS;
    sagas.lines.truncate(MAX_ITEMS);
}
