//! The rows of the items pane, and the lists that they come from.

use std::rc::Rc;
use std::time::Duration;

use uuid::Uuid;

use super::change::ChangeSummary;
use super::job::JobId;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::commands::dlq::groups::table::cause;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::error_activity::ErrorActivity;
use crate::domain::finding::InvariantFinding;
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::{SagaDefinition, SagaStatus};
use crate::domain::signature::{ErrorGroupKey, ErrorSignature, normalize_error};
use crate::domain::status_filter::StatusFilter;
use crate::domain::work_row::WorkRow;
use crate::output::format::Cell;
use crate::sagas::commands::saga::columns::canonical_uuid;
use crate::sagas::commands::saga::stuck::StuckSaga;
use crate::store::operator::activity::OpenOperation;
use crate::store::service::dead_letters::groups::SignatureGroup;
use crate::store::service::work_rows::RowKey;

/// A list that is read from the database. An item that is in several belongs to the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ListSource {
    FailedCompensations,
    StuckSagas,
    LibrarySagas,
    StuckStreams,
    FailingMessages,
    /// The heads of the streams that are blocked, but will resume.
    WaitingStreams,
    /// Those heads, and the dead letters that the service will retry.
    AutomaticRetries,
    ErrorGroups(StatusFilter),
    Findings,
    /// The dead letters of an error group.
    GroupMembers(GroupId),
    /// The messages and dead letters in the stream of this message.
    Stream(Uuid),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupId {
    pub letters: StatusFilter,
    pub signature: Option<ErrorSignature>,
}

#[derive(Default)]
pub struct ItemList {
    pub items: Vec<Rc<Item>>,
    /// Whether there are more items than these.
    pub is_incomplete: bool,
}

#[allow(clippy::large_enum_variant, reason = "items are always behind an `Rc`")]
pub enum Item {
    Message(QueuedMessage),
    DeadLetter(ListedLetter),
    Group(ListedGroup),
    Saga(ListedSaga),
    Finding(InvariantFinding),
    Operation(OpenOperation),
    Change(ChangeSummary),
}

/// Identifies an item across refreshes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemKey {
    Message(RowKey),
    DeadLetter(Uuid),
    Group(GroupId),
    Saga { kind: String, id: String },
    Finding(Uuid),
    Operation(Uuid),
    Change(JobId),
}

/// What a reason for changing an item is probably about.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemTopic {
    /// The messages of one type that have the same error.
    Failure {
        name: String,
        error: String,
    },
    Only(ItemKey),
}

pub struct QueuedMessage {
    pub row: WorkRow,
    /// Why it doesn't run, in the words of the list that it came from.
    pub status: Cell,
    /// How many messages wait behind it, if it is the head of a stream and they were counted.
    pub followers: Option<i64>,
    /// The time until the service dead-letters it, if that is known.
    pub dead_lettered_in: Option<Duration>,
    /// Whether it has had several attempts without reporting an error.
    pub fails_silently: bool,
    /// Whether a filter would leave it out, because someone else has postponed it.
    pub is_spared: bool,
}

impl QueuedMessage {
    pub fn new(row: WorkRow, status: Cell) -> Self {
        Self {
            row,
            status,
            followers: None,
            dead_lettered_in: None,
            fails_silently: false,
            is_spared: false,
        }
    }

    /// The name of its projection, or else its type.
    pub fn name(&self) -> &str {
        let row = &self.row;
        let name = row.perspective_name.as_ref().or(row.message_type.as_ref());
        name.map_or("", String::as_str)
    }
}

#[derive(Clone)]
pub struct ListedLetter {
    pub letter: DeadLetter,
    pub tenant: Option<String>,
    /// Whether a filter would leave it out, because someone else has postponed it.
    pub is_spared: bool,
}

impl ListedLetter {
    fn search_texts(&self) -> Vec<String> {
        let letter = &self.letter;
        let ids = [letter.dead_letter_id, letter.source_id].into_iter();
        let ids = ids.chain(letter.stream()).map(|id| id.to_string());
        let names = [&letter.error_text, &letter.destination, &self.tenant];

        ids.chain(names.into_iter().flatten().cloned())
            .chain([letter.subject_name().to_owned()])
            .collect()
    }
}

pub struct ListedGroup {
    pub letters: StatusFilter,
    pub group: SignatureGroup,
    /// Its newest dead letters, which may be fewer than it has.
    pub members: Vec<ListedLetter>,
    /// Whether its error still occurs.
    pub activity: ErrorActivity,
    /// When it was counted. Later dead letters were not shown, so they don't belong to it.
    pub counted_at: Instant,
    /// Whether only a part of a very large table was counted.
    pub is_count_partial: bool,
    /// If a filter has narrowed the group to `members`, the number that the whole group has.
    pub unfiltered_count: Option<i64>,
    /// How many of those the filter could not search, because they had not been read.
    pub unsearched_count: u64,
}

impl ListedGroup {
    pub fn id(&self) -> GroupId {
        GroupId {
            letters: self.letters,
            signature: self.group.signature,
        }
    }

    pub fn key(&self) -> ErrorGroupKey {
        ErrorGroupKey(self.group.signature)
    }

    /// How many of its dead letters are not among `members`.
    pub fn unread_count(&self) -> u64 {
        let count = self.group.count.unsigned_abs();
        count.saturating_sub(self.members.len() as u64)
    }

    /// The part of the group whose members match a filter in lower case.
    fn matching_part(&self, filter: &str) -> Option<Self> {
        let members = self.members.iter();
        let members = members.filter(|member| any_contains(member.search_texts(), filter));
        let members: Vec<ListedLetter> = members.cloned().collect();

        let count = i64::try_from(members.len()).unwrap_or(i64::MAX);
        let mut group = SignatureGroup {
            count,
            newest: members.first()?.letter.dead_lettered_at,
            oldest: members.last()?.letter.dead_lettered_at,
            error: members.first()?.letter.error_text.clone(),
            ..self.group.clone()
        };
        if group.classes.len() == 1 {
            for only in group.classes.values_mut() {
                *only = count;
            }
        }

        Some(Self {
            unfiltered_count: Some(self.group.count).filter(|whole| *whole != count),
            unsearched_count: self.unread_count(),
            group,
            members,
            ..*self
        })
    }
}

pub struct ListedSaga {
    pub definition: Rc<SagaDefinition>,
    pub stuck: StuckSaga,
}

impl ListedSaga {
    /// Whether a message could still finish the saga, so that a compensation isn't advised.
    pub fn waits_for_message(&self) -> bool {
        let need = self.stuck.need.as_ref();
        need.is_some_and(|need| need.message.is_some() || need.kind == NeedKind::Time)
    }

    /// Whether `saga complete` applies, if the participants confirm every step.
    pub fn can_be_completed(&self) -> bool {
        self.definition.complete.is_some() && self.stuck.status == SagaStatus::Running
    }
}

impl Item {
    pub fn is_spared(&self) -> bool {
        match self {
            Self::Message(message) => message.is_spared,
            Self::DeadLetter(listed) => listed.is_spared,
            _ => false,
        }
    }

    pub fn key(&self) -> ItemKey {
        match self {
            Self::Message(message) => ItemKey::Message(RowKey {
                table: message.row.table,
                message_id: message.row.message_id,
            }),
            Self::DeadLetter(listed) => ItemKey::DeadLetter(listed.letter.dead_letter_id),
            Self::Group(group) => ItemKey::Group(group.id()),
            Self::Saga(saga) => ItemKey::Saga {
                kind: saga.stuck.kind.clone(),
                id: saga.stuck.saga.saga_id.clone(),
            },
            Self::Finding(finding) => ItemKey::Finding(finding.finding_id),
            Self::Operation(operation) => ItemKey::Operation(operation.operation_id),
            Self::Change(change) => ItemKey::Change(change.job),
        }
    }

    /// How much the item adds to the number of its problem.
    pub fn count(&self) -> u64 {
        match self {
            Self::Group(group) => group.group.count.unsigned_abs(),
            _ => 1,
        }
    }

    /// The id that commands take for this item.
    pub fn id(&self) -> Option<String> {
        match self {
            Self::Group(group) => Some(group.key().to_string()),
            Self::Saga(saga) => Some(saga.stuck.saga.saga_id.clone()),
            _ => self.uuid().map(|(_, id)| id.to_string()),
        }
    }

    /// The item's id if it is a UUID, and where a search finds it.
    pub fn uuid(&self) -> Option<(IdSpace, Uuid)> {
        Some(match self {
            Self::Message(message) => (IdSpace::Messages, message.row.message_id),
            Self::DeadLetter(listed) => (IdSpace::DeadLetters, listed.letter.dead_letter_id),
            Self::Group(_) => return None,
            Self::Saga(saga) => (IdSpace::Sagas, canonical_uuid(&saga.stuck.saga)?),
            Self::Finding(finding) => (IdSpace::Findings, finding.finding_id),
            Self::Operation(operation) => (IdSpace::Operations, operation.operation_id),
            Self::Change(change) => (IdSpace::Operations, change.operation?),
        })
    }

    /// The message type, or the name of the projection, of a message or a dead letter.
    pub fn message_name(&self) -> Option<&str> {
        match self {
            Self::Message(message) => Some(message.name()),
            Self::DeadLetter(listed) => Some(listed.letter.subject_name()),
            _ => None,
        }
    }

    pub fn error(&self) -> Option<&str> {
        match self {
            Self::Message(message) => message.row.error.as_deref(),
            Self::DeadLetter(listed) => listed.letter.error_text.as_deref(),
            Self::Group(group) => group.group.error.as_deref(),
            _ => None,
        }
    }

    pub fn topic(&self) -> ItemTopic {
        match (self.message_name(), self.error()) {
            (Some(name), Some(error)) => ItemTopic::Failure {
                name: name.to_owned(),
                error: normalize_error(error),
            },
            _ => ItemTopic::Only(self.key()),
        }
    }

    /// Whether one command can act on both items.
    pub fn combines_with(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Message(_), Self::Message(_))
            | (Self::DeadLetter(_), Self::DeadLetter(_))
            | (Self::Group(_), Self::Group(_)) => true,
            (Self::Saga(saga), Self::Saga(other)) => saga.stuck.kind == other.stuck.kind,
            _ => false,
        }
    }

    /// The item if anything about it contains `filter`, which must be in lower case. If only some
    /// members of a group do, it is a group of those, so that no key acts on the others.
    pub fn narrow(self: &Rc<Self>, filter: &str) -> Option<Rc<Self>> {
        if filter.is_empty()
            || any_contains(self.search_texts().into_iter().chain(self.id()), filter)
        {
            return Some(Rc::clone(self));
        }
        let part = self.as_group()?.matching_part(filter)?;
        Some(Rc::new(Self::Group(part)))
    }

    fn search_texts(&self) -> Vec<String> {
        match self {
            Self::Message(message) => {
                let row = &message.row;
                let optional = [&row.error, &row.destination, &row.handler_name];
                let mut texts: Vec<String> = optional.into_iter().flatten().cloned().collect();
                texts.extend([message.name(), row.table.name()].map(str::to_owned));
                texts.extend(row.stream_id.map(|id| id.to_string()));
                texts.push(message.status.to_search_text());
                texts
            }
            Self::DeadLetter(listed) => listed.search_texts(),
            Self::Group(ListedGroup { group, .. }) => {
                // The text of the error belongs to the members, because its values differ.
                let pattern = group.error.as_deref().map(normalize_error);
                pattern
                    .into_iter()
                    .chain(cause(group).map(str::to_owned))
                    .collect()
            }
            Self::Saga(ListedSaga { stuck, .. }) => {
                let reasons = stuck.judgement.reasons.iter();
                reasons
                    .map(|reason| reason.why.clone())
                    .chain(stuck.need.iter().map(SagaNeed::summary))
                    .chain([stuck.kind.clone()])
                    .chain(stuck.saga.state.clone())
                    .chain(stuck.saga.money())
                    .collect()
            }
            Self::Finding(finding) => [&finding.invariant, &finding.key, &finding.severity]
                .map(String::clone)
                .into(),
            Self::Operation(operation) => {
                vec![operation.action.to_string(), operation.actor.clone()]
            }
            Self::Change(change) => vec![change.sentence.clone()],
        }
    }

    pub fn as_message(&self) -> Option<&QueuedMessage> {
        match self {
            Self::Message(message) => Some(message),
            _ => None,
        }
    }

    pub fn as_dead_letter(&self) -> Option<&ListedLetter> {
        match self {
            Self::DeadLetter(listed) => Some(listed),
            _ => None,
        }
    }

    pub fn as_group(&self) -> Option<&ListedGroup> {
        match self {
            Self::Group(group) => Some(group),
            _ => None,
        }
    }

    pub fn as_saga(&self) -> Option<&ListedSaga> {
        match self {
            Self::Saga(saga) => Some(saga),
            _ => None,
        }
    }

    pub fn as_finding(&self) -> Option<&InvariantFinding> {
        match self {
            Self::Finding(finding) => Some(finding),
            _ => None,
        }
    }

    pub fn as_operation(&self) -> Option<&OpenOperation> {
        match self {
            Self::Operation(operation) => Some(operation),
            _ => None,
        }
    }

    pub fn as_change(&self) -> Option<&ChangeSummary> {
        match self {
            Self::Change(change) => Some(change),
            _ => None,
        }
    }
}

fn any_contains(texts: impl IntoIterator<Item = String>, filter: &str) -> bool {
    let mut texts = texts.into_iter();
    texts.any(|text| text.to_lowercase().contains(filter))
}
