//! Groups the hits of a search.
//!
//! Rows of one table that contain the text in the same field become one line, with one command for
//! all of them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::changes::verbs::replay::ReplayOutlook;
use crate::domain::dead_letter::NextRecovery;
use crate::domain::tables::WorkTable;
use crate::domain::text_search::{ContentSearch, TextMatch};
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::output::format::short_type;
use crate::store::service::messages::search::{SearchHit, SearchPlace};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{DecodedRow, ReadTx};

/// The maximum number of ids that one suggested command names.
const MAX_NAMED_IDS: usize = 3;

/// Rows that contain the text in the same field.
pub struct HitGroup {
    kind: GroupKind,
    hits: Vec<SearchHit>,
    /// The number of rows in each state.
    statuses: BTreeMap<&'static str, usize>,
    /// The failing message with the most attempts.
    most_failed: Option<FailingMessage>,
    /// The predicted result of replaying each dead letter. Empty if this was not evaluated.
    replays: Vec<ReplayOutlook>,
    /// What blocks the messages, and how to unblock them.
    advice: Vec<String>,
    /// Whether other messages wait behind the blocker.
    blocks_others: bool,
}

/// Ordered by attempts, so that the maximum is the message that failed most often.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FailingMessage {
    attempts: i32,
    id: Uuid,
}

enum GroupKind {
    Rows(SearchPlace, MatchedField),
    /// An object other than a row, such as an operation or a saga.
    Other {
        id: Option<Uuid>,
        name: &'static str,
        next_steps: Vec<String>,
    },
}

/// Where in a row the text was found.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MatchedField {
    Id,
    Error,
    At(TextMatch),
}

impl MatchedField {
    fn for_hit(hit: &SearchHit) -> Self {
        if hit.by_id {
            return Self::Id;
        }
        match &hit.inside {
            Some(text_match) => Self::At(text_match.clone()),
            None => Self::Error,
        }
    }
}

#[derive(Clone, Copy)]
struct HitStatus {
    name: &'static str,
    /// The number of attempts, if the message is failing.
    failing_attempts: Option<i32>,
}

impl HitStatus {
    const STORED: Self = Self {
        name: "stored",
        failing_attempts: None,
    };
}

/// Groups the hits of one place and looks up their states. Groups are ordered by their newest hit.
pub async fn group_hits(
    tx: &mut ReadTx<'_>,
    place: SearchPlace,
    hits: Vec<SearchHit>,
) -> Result<Vec<HitGroup>> {
    let ids: Vec<Uuid> = hits.iter().map(|hit| hit.id).collect();
    let statuses = match place {
        _ if ids.is_empty() => BTreeMap::new(),
        SearchPlace::Events => BTreeMap::new(),
        SearchPlace::DeadLetters => read_dead_letter_statuses(tx, &ids).await?,
        _ => read_work_row_statuses(tx, place, &ids).await?,
    };

    let mut groups: Vec<HitGroup> = Vec::new();
    for hit in hits {
        let field = MatchedField::for_hit(&hit);
        let status = statuses.get(&hit.id).copied().unwrap_or(HitStatus::STORED);
        match groups
            .iter_mut()
            .find(|group| group.field() == Some(&field))
        {
            Some(group) => group.add_hit(hit, status),
            None => {
                let mut group = HitGroup::new(GroupKind::Rows(place, field));
                group.add_hit(hit, status);
                groups.push(group);
            }
        }
    }
    Ok(groups)
}

async fn read_dead_letter_statuses(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, HitStatus>> {
    let recovery = tx.capabilities().recovery_rules();
    let letters: Vec<_> = dead_letters::resolve_ids(tx, ids)
        .await?
        .into_values()
        .flat_map(|named| named.resolved)
        .map(|found| found.letter)
        .collect();
    let never_ran = dead_letters::find_never_ran(tx, &letters).await?;

    let mut statuses = BTreeMap::new();
    for letter in &letters {
        let name = if never_ran.contains(&letter.dead_letter_id) {
            "never ran"
        } else {
            letter.next_recovery(recovery).label()
        };
        statuses.insert(
            letter.dead_letter_id,
            HitStatus {
                name,
                failing_attempts: None,
            },
        );
    }
    Ok(statuses)
}

async fn read_work_row_statuses(
    tx: &mut ReadTx<'_>,
    place: SearchPlace,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, HitStatus>> {
    let now = tx.now();
    let mut statuses = BTreeMap::new();
    for (key, row) in work_rows::fetch_by_id(tx, ids).await? {
        if place.table() == Some(key.table)
            && let DecodedRow::Read(row) = row
        {
            let is_failing =
                row.processed_at.is_none() && (row.status.is_failed() || row.tries() > 1);
            let status = HitStatus {
                name: row.state(now).name(),
                failing_attempts: is_failing.then(|| row.tries()),
            };
            statuses.insert(key.message_id, status);
        }
    }
    Ok(statuses)
}

impl HitGroup {
    fn new(kind: GroupKind) -> Self {
        Self {
            kind,
            hits: Vec::new(),
            statuses: BTreeMap::new(),
            most_failed: None,
            replays: Vec::new(),
            advice: Vec::new(),
            blocks_others: false,
        }
    }

    /// Creates a group for an id that belongs to something other than a row.
    pub fn for_other_id(id: Uuid, name: &'static str, next_steps: Vec<String>) -> Self {
        Self::new(GroupKind::Other {
            id: Some(id),
            name,
            next_steps,
        })
    }

    pub fn for_saga(kind: &str, saga: &str) -> Self {
        let show = command!("saga show {} --saga {}", quote(saga), quote(kind));
        Self::new(GroupKind::Other {
            id: None,
            name: "saga",
            next_steps: vec![show.line()],
        })
    }

    fn add_hit(&mut self, hit: SearchHit, status: HitStatus) {
        if let Some(attempts) = status.failing_attempts {
            self.most_failed = self.most_failed.max(Some(FailingMessage {
                attempts,
                id: hit.id,
            }));
        }
        *self.statuses.entry(status.name).or_default() += 1;
        self.hits.push(hit);
    }

    fn field(&self) -> Option<&MatchedField> {
        match &self.kind {
            GroupKind::Rows(_, field) => Some(field),
            GroupKind::Other { .. } => None,
        }
    }

    pub fn table(&self) -> Option<WorkTable> {
        match self.kind {
            GroupKind::Rows(place, _) => place.table(),
            GroupKind::Other { .. } => None,
        }
    }

    /// Returns the streams of the group's work rows. Other kinds of group have none.
    pub fn streams(&self) -> impl Iterator<Item = Uuid> {
        let waiting = match self.table() {
            Some(_) => self.hits.as_slice(),
            None => &[],
        };
        waiting.iter().filter_map(|hit| hit.stream_id)
    }

    /// Returns the failing message with the most attempts.
    pub fn most_failed_hit(&self) -> Option<&SearchHit> {
        let id = self.most_failed?.id;
        self.hits.iter().find(|hit| hit.id == id)
    }

    /// Adds an explanation of what blocks the messages, with the commands that free them.
    pub fn add_advice(&mut self, advice: Vec<String>, blocks_others: bool) {
        self.blocks_others |= blocks_others && !advice.is_empty();
        self.advice.extend(advice);
    }

    pub fn blocks_others(&self) -> bool {
        self.blocks_others
    }

    /// Returns the ids of the group's dead letters, or nothing if there are more than `max`.
    pub fn dead_letter_ids(&self, max: usize) -> Vec<Uuid> {
        match self.kind {
            GroupKind::Rows(SearchPlace::DeadLetters, _) if self.hits.len() <= max => {
                self.hits.iter().map(|hit| hit.id).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Stores what a replay would do with the group's dead letters.
    pub fn set_replay_outlooks(&mut self, outlooks: &BTreeMap<Uuid, ReplayOutlook>) {
        self.replays = self
            .dead_letter_ids(usize::MAX)
            .iter()
            .filter_map(|id| outlooks.get(id))
            .cloned()
            .collect();
    }

    /// Merges `other` into this group if they have the same table and field. Otherwise returns it.
    pub fn merge(&mut self, other: Self) -> Option<Self> {
        let can_merge = match (&self.kind, &other.kind) {
            (GroupKind::Rows(place, field), GroupKind::Rows(other_place, other_field)) => {
                place.name() == other_place.name() && field == other_field
            }
            _ => false,
        };
        if !can_merge {
            return Some(other);
        }

        self.most_failed = self.most_failed.max(other.most_failed);
        self.hits.extend(other.hits);
        for (status, count) in other.statuses {
            *self.statuses.entry(status).or_default() += count;
        }

        None
    }

    pub fn hits(&self) -> &[SearchHit] {
        &self.hits
    }

    /// The number of rows, or 1 for something that is not a row.
    pub fn count(&self) -> i64 {
        i64::try_from(self.hits.len().max(1)).unwrap_or(i64::MAX)
    }

    pub fn place_name(&self) -> &'static str {
        match self.kind {
            GroupKind::Rows(place, _) => place.name(),
            GroupKind::Other { name, .. } => name,
        }
    }

    pub fn found_in(&self) -> &str {
        match &self.kind {
            GroupKind::Other { .. } | GroupKind::Rows(_, MatchedField::Id) => "id",
            GroupKind::Rows(_, MatchedField::Error) => "error",
            GroupKind::Rows(_, MatchedField::At(text_match)) => &text_match.path,
        }
    }

    pub fn first_message_type(&self) -> Option<&str> {
        self.hits.first()?.message_type.as_deref()
    }

    pub fn first_stream_id(&self) -> Option<Uuid> {
        self.hits.first()?.stream_id
    }

    pub fn first_id(&self) -> Option<Uuid> {
        match self.kind {
            GroupKind::Other { id, .. } => id,
            GroupKind::Rows(..) => self.hits.first().map(|hit| hit.id),
        }
    }

    pub fn ids(&self) -> Option<Vec<String>> {
        (!self.hits.is_empty()).then(|| self.hits.iter().map(|hit| hit.id.to_string()).collect())
    }

    /// Formats the states, most frequent first, as in `held` or `held 3, given up 1`.
    pub fn status(&self) -> Option<String> {
        let mut statuses: Vec<_> = self.statuses.iter().collect();
        statuses.sort_by_key(|&(_, count)| Reverse(count));

        match statuses.as_slice() {
            [] => None,
            [(name, _)] => Some(name.to_string()),
            several => {
                let parts: Vec<String> = several
                    .iter()
                    .map(|(name, count)| format!("{name} {count}"))
                    .collect();
                Some(parts.join(", "))
            }
        }
    }

    pub fn tenants(&self) -> Vec<String> {
        self.hits
            .iter()
            .filter_map(|hit| hit.tenant.clone())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect()
    }

    /// Summarizes the group, as in `OrderPlaced, tenant acme: held (matched payload.orderNumber)`.
    pub fn summary(&self) -> Option<String> {
        let types: BTreeSet<&str> = self
            .hits
            .iter()
            .filter_map(|hit| hit.message_type.as_deref())
            .map(short_type)
            .collect();

        let types = match Vec::from_iter(types).as_slice() {
            [] => "unknown type".to_owned(),
            few @ ([_] | [_, _]) => few.join(" and "),
            many => format!("{} message types", many.len()),
        };
        let tenants = match self.tenants().as_slice() {
            [] => String::new(),
            [tenant] => format!(", tenant {tenant}"),
            many => format!(", {} tenants", many.len()),
        };
        let status = self
            .status()?
            .replace(NextRecovery::Service(None).label(), "to be retried");

        Some(format!(
            "{types}{tenants}: {status} (matched {})",
            self.found_in()
        ))
    }

    /// Describes what a replay of the group would do. Omitted if it would requeue several dead
    /// letters and skip none.
    fn describe_replay(&self) -> Option<String> {
        let replayable_count = self
            .replays
            .iter()
            .filter(|replay| replay.is_replayable)
            .count();

        match &self.replays[..] {
            [] => None,
            [only] => Some(only.describe()),
            all if replayable_count == all.len() => None,
            [first, ..] if replayable_count == 0 => Some(format!(
                "a replay would skip all of them; reason for the first: {}{}",
                first.explanation,
                first.format_remedy()
            )),
            _ => Some(format!(
                "a replay would requeue {replayable_count} of them and explain why it skips the \
                 rest"
            )),
        }
    }

    /// Returns the commands to run next, along with any caveats.
    pub fn next_steps(&self, service: &str, search: &ContentSearch) -> Vec<String> {
        let (place, field) = match &self.kind {
            GroupKind::Other { next_steps, .. } => return next_steps.clone(),
            GroupKind::Rows(place, field) => (*place, field),
        };
        let Some(newest) = self.hits.first() else {
            return Vec::new();
        };
        if !self.advice.is_empty() {
            return self.advice.clone();
        }

        let id = self.most_failed_hit().unwrap_or(newest).id;
        let filter = if self.hits.len() > 1 {
            self.filter_flags(field, search)
        } else {
            None
        };

        let commands = match (place, filter) {
            (SearchPlace::DeadLetters, filter) => {
                return self.dead_letter_steps(service, filter.as_deref());
            }
            (SearchPlace::Events, _) => match self.common_stream() {
                Some(stream) => vec![command!("stream show {stream}")],
                None => vec![command!("message show {id}")],
            },
            (_, Some(filter)) => vec![
                command!("stream blocked {id}"),
                command!("poison list --min-attempts 0 {filter}"),
            ],
            (_, None) => vec![command!("stream blocked {id}")],
        };
        commands
            .into_iter()
            .map(|command| command.for_service(service).line())
            .collect()
    }

    fn dead_letter_steps(&self, service: &str, filter: Option<&str>) -> Vec<String> {
        let ids: Vec<String> = self
            .hits
            .iter()
            .take(MAX_NAMED_IDS)
            .map(|hit| hit.id.to_string())
            .collect();
        let ids = ids.join(" ");

        let inspect = match filter {
            Some(filter) => command!("dlq list {filter}"),
            None => command!("dlq show {ids}"),
        };
        let mut steps = vec![inspect.for_service(service).line()];
        steps.extend(self.describe_replay());

        let can_replay = self
            .replays
            .iter()
            .any(|replay| replay.is_replayable_in_bulk);
        let can_select_all = filter.is_some() || self.hits.len() <= MAX_NAMED_IDS;
        if can_replay && can_select_all {
            let selection = filter.unwrap_or(&ids);
            steps.push(command!("replay {selection}").for_service(service).line());
        }
        steps
    }

    /// Returns the stream that all hits share, if there are several hits.
    fn common_stream(&self) -> Option<Uuid> {
        let stream_id = self.first_stream_id()?;
        let is_common =
            self.hits.len() > 1 && self.hits.iter().all(|hit| hit.stream_id == Some(stream_id));
        is_common.then_some(stream_id)
    }

    /// Builds the flags that select exactly this group's rows, if that is possible.
    fn filter_flags(&self, field: &MatchedField, search: &ContentSearch) -> Option<String> {
        if self.hits.iter().any(|hit| hit.is_scattered) {
            return None;
        }

        let text = search.phrase.text();
        let contains_text = |hit: &SearchHit| {
            hit.error
                .as_deref()
                .is_some_and(|error| error.contains(text))
        };
        let condition = match field {
            MatchedField::Id => return None,
            MatchedField::At(TextMatch { path, value }) => {
                format!("--where {}", quote(&format!("{path}={}", value.as_ref()?)))
            }
            MatchedField::Error if self.hits.iter().all(contains_text) => {
                format!("--error-contains {}", quote(text))
            }
            MatchedField::Error => {
                let pattern = format!("(?i){}", search.phrase.pattern());
                format!("--error-matches {}", quote(&pattern))
            }
        };

        Some(condition + &tenant_flag(search))
    }
}

/// Formats the search's `--tenant` flag with a leading space, or returns an empty string.
pub fn tenant_flag(search: &ContentSearch) -> String {
    search
        .tenant
        .as_ref()
        .map(|tenant| format!(" --tenant {}", quote(tenant)))
        .unwrap_or_default()
}
