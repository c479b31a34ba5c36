//! Groups the hits of a search.
//!
//! Rows of one table that contain the text in the same field become one line, with one command for
//! all of them.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::changes::verbs::replay::Outlook;
use crate::domain::dead_letter::Next;
use crate::domain::tables::WorkTable;
use crate::domain::text_search::{Search, TextMatch};
use crate::error::Result;
use crate::invocation::suggest::{Command, command, quote};
use crate::output::format::short_type;
use crate::store::service::messages::search::{Hit, Place};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{Decoded, ReadTx};

/// The most ids that one suggested command names.
const MAX_NAMED_IDS: usize = 3;

/// Rows that contain the text in the same field.
pub struct Group {
    kind: GroupKind,
    hits: Vec<Hit>,
    /// The number of rows in each state.
    standings: BTreeMap<&'static str, usize>,
    /// The tries and the id of the failing message that was tried most often.
    worst: Option<(i32, Uuid)>,
    /// What a replay would do with each dead letter, where that was judged.
    replays: Vec<Outlook>,
    /// What is in the way of the messages, and what frees them.
    advice: Vec<String>,
    /// Whether other messages wait behind the blocker.
    holds_up_others: bool,
}

enum GroupKind {
    Rows(Place, MatchedField),
    /// Something else that has this id, with what to run next.
    Other {
        id: Option<Uuid>,
        name: &'static str,
        next: Vec<String>,
    },
}

/// Where in a row the text was found.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MatchedField {
    Id,
    Error,
    At(TextMatch),
}

/// Groups the hits of one place and looks up their states. Groups are ordered by their newest hit.
pub async fn of_hits(tx: &mut ReadTx<'_>, place: Place, hits: Vec<Hit>) -> Result<Vec<Group>> {
    let standings = standings(tx, place, &hits).await?;
    let mut groups: Vec<(MatchedField, Group)> = Vec::new();
    for hit in hits {
        let inside = match &hit.inside {
            _ if hit.by_id => MatchedField::Id,
            Some(found) => MatchedField::At(found.clone()),
            None => MatchedField::Error,
        };
        let index = groups
            .iter()
            .position(|(known, _)| *known == inside)
            .unwrap_or_else(|| {
                groups.push((inside.clone(), Group::new(GroupKind::Rows(place, inside))));
                groups.len() - 1
            });
        let group = &mut groups[index].1;
        let (standing, tries) = standings.get(&hit.id).copied().unwrap_or(("stored", None));
        group.worst = group.worst.max(tries.map(|tries| (tries, hit.id)));
        *group.standings.entry(standing).or_default() += 1;
        group.hits.push(hit);
    }

    Ok(groups.into_iter().map(|(_, group)| group).collect())
}

/// The state of each hit and, for a failing message, its number of tries.
async fn standings(
    tx: &mut ReadTx<'_>,
    place: Place,
    hits: &[Hit],
) -> Result<BTreeMap<Uuid, (&'static str, Option<i32>)>> {
    let ids: Vec<Uuid> = hits.iter().map(|hit| hit.id).collect();
    if ids.is_empty() || place == Place::Events {
        return Ok(BTreeMap::new());
    }

    if place == Place::DeadLetters {
        let recovery = tx.capabilities().recovery();
        let named = dead_letters::named(tx, &ids).await?;
        let letters: Vec<_> = named
            .into_values()
            .flat_map(|named| named.found)
            .map(|found| found.letter)
            .collect();
        let never_ran = dead_letters::never_ran(tx, &letters).await?;
        let standings = letters.iter().map(|letter| {
            let id = letter.dead_letter_id;
            (
                id,
                (
                    if never_ran.contains(&id) {
                        "never ran"
                    } else {
                        letter.next(recovery).shown()
                    },
                    None,
                ),
            )
        });

        return Ok(standings.collect());
    }

    let now = tx.now();
    let rows = work_rows::by_id(tx, &ids).await?.into_iter();
    let of_place = rows.filter(|(key, _)| place.table() == Some(key.table));
    Ok(of_place
        .filter_map(|(key, row)| match row {
            Decoded::Read(row) => {
                let fails =
                    row.processed_at.is_none() && (row.status.is_failed() || row.tries() > 1);
                Some((
                    key.message_id,
                    (row.state(now).name(), fails.then(|| row.tries())),
                ))
            }
            Decoded::Unreadable(_) => None,
        })
        .collect())
}

impl Group {
    fn new(kind: GroupKind) -> Self {
        Self {
            kind,
            hits: Vec::new(),
            standings: BTreeMap::new(),
            worst: None,
            replays: Vec::new(),
            advice: Vec::new(),
            holds_up_others: false,
        }
    }

    /// A group for an id that names something other than a row.
    pub fn of_other(id: Uuid, name: &'static str, next: Vec<String>) -> Self {
        Self::new(GroupKind::Other {
            id: Some(id),
            name,
            next,
        })
    }

    pub fn of_saga(kind: &str, saga: &str) -> Self {
        let show = command!("saga show {} --saga {}", quote(saga), quote(kind));
        Self::new(GroupKind::Other {
            id: None,
            name: "saga",
            next: vec![show.line()],
        })
    }

    pub fn table(&self) -> Option<WorkTable> {
        match self.kind {
            GroupKind::Rows(place, _) => place.table(),
            GroupKind::Other { .. } => None,
        }
    }

    /// The streams in which its messages wait.
    pub fn streams(&self) -> impl Iterator<Item = Uuid> {
        self.hits
            .iter()
            .filter(|_| self.table().is_some())
            .filter_map(|hit| hit.stream_id)
    }

    /// The failing message that was tried most often.
    pub fn failing(&self) -> Option<&Hit> {
        let (_, id) = self.worst?;
        self.hits.iter().find(|hit| hit.id == id)
    }

    /// Adds an explanation of what blocks the messages, with the commands that free them.
    pub fn add_advice(&mut self, advice: Vec<String>, holds_up_others: bool) {
        self.holds_up_others |= holds_up_others && !advice.is_empty();
        self.advice.extend(advice);
    }

    pub fn holds_up_others(&self) -> bool {
        self.holds_up_others
    }

    /// The group's dead letters, or none if there are more than `most`.
    pub fn letters(&self, most: usize) -> Vec<Uuid> {
        match self.kind {
            GroupKind::Rows(Place::DeadLetters, _) if self.hits.len() <= most => {
                self.hits.iter().map(|hit| hit.id).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Stores what a replay would do with the group's dead letters.
    pub fn judge(&mut self, outlooks: &BTreeMap<Uuid, Outlook>) {
        let letters = self.letters(usize::MAX);
        self.replays = letters
            .iter()
            .filter_map(|letter| outlooks.get(letter))
            .cloned()
            .collect();
    }

    /// Merges `other` into this group if table and field are the same. Otherwise hands it back.
    pub fn join(&mut self, other: Self) -> Option<Self> {
        let same = match (&self.kind, &other.kind) {
            (GroupKind::Rows(place, inside), GroupKind::Rows(others, others_inside)) => {
                place.name() == others.name() && inside == others_inside
            }
            _ => false,
        };
        if !same {
            return Some(other);
        }

        self.worst = self.worst.max(other.worst);
        self.hits.extend(other.hits);
        for (standing, count) in other.standings {
            *self.standings.entry(standing).or_default() += count;
        }

        None
    }

    pub fn hits(&self) -> &[Hit] {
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
            GroupKind::Rows(_, MatchedField::At(found)) => &found.path,
        }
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

    /// `held`, or `held 3, given up 1` with the most frequent state first.
    pub fn standing(&self) -> Option<String> {
        let mut standings: Vec<(&str, usize)> = self
            .standings
            .iter()
            .map(|(name, count)| (*name, *count))
            .collect();
        standings.sort_by_key(|(_, count)| std::cmp::Reverse(*count));

        match standings[..] {
            [] => None,
            [(standing, _)] => Some(standing.to_owned()),
            _ => Some(
                standings
                    .iter()
                    .map(|(name, count)| format!("{name} {count}"))
                    .collect::<Vec<_>>()
                    .join(", "),
            ),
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

    /// `OrderPlaced, tenant acme: held (matched payload.orderNumber)`.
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
            .standing()?
            .replace(Next::Service(None).shown(), "to be retried");

        Some(format!(
            "{types}{tenants}: {status} (matched {})",
            self.found_in()
        ))
    }

    /// What a replay of all these dead letters would do.
    fn replay(&self) -> Option<String> {
        let back = self
            .replays
            .iter()
            .filter(|replay| replay.replayable)
            .count();

        match &self.replays[..] {
            [] => None,
            [one] => Some(one.sentence()),
            all if back == all.len() => None,
            [first, ..] if back == 0 => Some(format!(
                "a replay would skip all of them; reason for the first: {}{}",
                first.why,
                first.remedy()
            )),
            _ => Some(format!(
                "a replay would requeue {back} of them and explain why it skips the rest"
            )),
        }
    }

    /// The commands to run next, and what to know before running them.
    pub fn next(&self, service: &str, sought: &Search) -> Vec<String> {
        let of = |command: Command| command.of(service).line();
        let (place, inside) = match &self.kind {
            GroupKind::Other { next, .. } => return next.clone(),
            GroupKind::Rows(place, inside) => (*place, inside),
        };

        let Some(newest) = self.hits.first() else {
            return Vec::new();
        };

        let id = self.failing().unwrap_or(newest).id;
        if !self.advice.is_empty() {
            return self.advice.clone();
        }

        let filter = self.filter(inside, sought).filter(|_| self.hits.len() > 1);
        let mut next = Vec::new();
        match (place, filter) {
            (Place::DeadLetters, filter) => {
                let ids = || {
                    let ids: Vec<String> = self
                        .hits
                        .iter()
                        .take(MAX_NAMED_IDS)
                        .map(|hit| hit.id.to_string())
                        .collect();
                    ids.join(" ")
                };

                next.push(of(match &filter {
                    Some(filter) => command!("dlq list {filter}"),
                    None => command!("dlq show {}", ids()),
                }));
                next.extend(self.replay());

                if self.replays.iter().any(|replay| replay.replayable_in_bulk) {
                    match filter {
                        Some(filter) => next.push(of(command!("replay {filter}"))),
                        None if self.hits.len() <= MAX_NAMED_IDS => {
                            next.push(of(command!("replay {}", ids())))
                        }
                        None => {}
                    }
                }
            }
            (Place::Events, _) => {
                let stream = newest.stream_id.filter(|_| {
                    self.hits
                        .iter()
                        .all(|hit| hit.stream_id == newest.stream_id)
                });

                next.push(of(match stream.filter(|_| self.hits.len() > 1) {
                    Some(stream) => command!("stream show {stream}"),
                    None => command!("message show {id}"),
                }));
            }
            (_, filter) => {
                next.push(of(command!("stream blocked {id}")));
                next.extend(
                    filter.map(|filter| of(command!("poison list --min-attempts 0 {filter}"))),
                );
            }
        }

        next
    }

    /// The flags that select exactly the rows of the group, if there are any.
    fn filter(&self, inside: &MatchedField, sought: &Search) -> Option<String> {
        let text = sought.phrase.text();
        let as_typed = |hit: &Hit| {
            hit.error
                .as_deref()
                .is_some_and(|error| error.contains(text))
        };
        let condition = match inside {
            _ if self.hits.iter().any(|hit| hit.scattered) => return None,
            MatchedField::Id => return None,
            MatchedField::At(TextMatch { path, value }) => {
                format!("--where {}", quote(&format!("{path}={}", value.as_ref()?)))
            }
            MatchedField::Error if self.hits.iter().all(as_typed) => {
                format!("--error-contains {}", quote(text))
            }
            MatchedField::Error => {
                format!(
                    "--error-matches {}",
                    quote(&format!("(?i){}", sought.phrase.pattern()))
                )
            }
        };

        Some(condition + &tenant_flag(sought))
    }
}

/// The `--tenant` flag of a search, with a leading space.
pub fn tenant_flag(search: &Search) -> String {
    search
        .tenant
        .as_ref()
        .map(|tenant| format!(" --tenant {}", quote(tenant)))
        .unwrap_or_default()
}
