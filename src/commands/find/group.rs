//! What was found, put together: rows of one place that have the text at the same place inside of them are one line, with one
//! command for all of them.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::commands::replay::Outlook;
use crate::domain::printed::{Command, command, quote};
use crate::domain::sought::{Found, Sought};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::service::find::{Hit, Place};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{Decoded, ReadTx};
use crate::view::Cell;

/// Ids that are written into one command.
const NAMED: usize = 3;

/// Rows that have the text at the same place.
pub struct Group {
    what: What,
    hits: Vec<Hit>,
    /// How many stand how.
    standings: BTreeMap<&'static str, usize>,
    /// Of its messages that fail, the one that was tried most often, after the number of its tries.
    worst: Option<(i32, Uuid)>,
    /// What a replay would do with each dead letter, where that was judged.
    replays: Vec<Outlook>,
    /// What is in the way of the messages, and what frees them.
    advice: Vec<String>,
    /// Whether others wait behind what is in the way.
    holds_up_others: bool,
}

enum What {
    Rows(Place, Inside),
    /// Something else that has this id, with what to run next.
    Other {
        id: Option<Uuid>,
        name: &'static str,
        next: Vec<String>,
    },
}

/// Where the text is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Inside {
    Id,
    Error,
    At(Found),
}

/// Puts the hits of a place together, in the order of the newest of each, and looks how they stand.
///
/// # Errors
/// What the database runs into.
pub async fn of_hits(tx: &mut ReadTx<'_>, place: Place, hits: Vec<Hit>) -> Result<Vec<Group>> {
    let standings = standings(tx, place, &hits).await?;
    let mut groups: Vec<(Inside, Group)> = Vec::new();
    for hit in hits {
        let inside = match &hit.inside {
            _ if hit.by_id => Inside::Id,
            Some(found) => Inside::At(found.clone()),
            None => Inside::Error,
        };
        let index = groups.iter().position(|(known, _)| *known == inside).unwrap_or_else(|| {
            groups.push((inside.clone(), Group::new(What::Rows(place, inside))));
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

/// How each stands and, of a message that fails, how often it was tried.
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
        let letters = named.into_values().flat_map(|named| named.found).map(|found| found.letter);
        return Ok(letters
            .map(|letter| (letter.dead_letter_id, (letter.next(recovery).shown(), None)))
            .collect());
    }
    let now = tx.now();
    let rows = work_rows::by_id(tx, &ids).await?.into_iter();
    let of_place = rows.filter(|(key, _)| place.table() == Some(key.table));
    Ok(of_place
        .filter_map(|(key, row)| match row {
            Decoded::Read(row) => {
                let fails = row.processed_at.is_none() && (row.status.is_failed() || row.tries() > 1);
                Some((key.message_id, (row.state(now).name(), fails.then(|| row.tries()))))
            }
            Decoded::Unreadable(_) => None,
        })
        .collect())
}

impl Group {
    fn new(what: What) -> Self {
        Self {
            what,
            hits: Vec::new(),
            standings: BTreeMap::new(),
            worst: None,
            replays: Vec::new(),
            advice: Vec::new(),
            holds_up_others: false,
        }
    }

    /// Something that is no row, by its id.
    pub fn of_other(id: Uuid, name: &'static str, next: Vec<String>) -> Self {
        Self::new(What::Other { id: Some(id), name, next })
    }

    /// A saga.
    pub fn of_saga(kind: &str, saga: &str) -> Self {
        let show = command!("saga show {} --saga {}", quote(saga), quote(kind));
        Self::new(What::Other { id: None, name: "saga", next: vec![show.line()] })
    }

    /// The work table that its rows are in.
    pub fn table(&self) -> Option<WorkTable> {
        match self.what {
            What::Rows(place, _) => place.table(),
            What::Other { .. } => None,
        }
    }

    /// The streams in which its messages wait.
    pub fn streams(&self) -> impl Iterator<Item = Uuid> {
        self.hits.iter().filter(|_| self.table().is_some()).filter_map(|hit| hit.stream_id)
    }

    /// Of its messages that fail, the one that was tried most often.
    pub fn failing(&self) -> Option<&Hit> {
        let (_, id) = self.worst?;
        self.hits.iter().find(|hit| hit.id == id)
    }

    /// Takes what is in the way of its messages, with the commands that free them; and whether others wait behind it.
    pub fn take_advice(&mut self, advice: Vec<String>, holds_up_others: bool) {
        self.holds_up_others |= holds_up_others && !advice.is_empty();
        self.advice.extend(advice);
    }

    /// Whether others wait behind what is in the way of its messages.
    pub fn holds_up_others(&self) -> bool {
        self.holds_up_others
    }

    /// Its dead letters, where there are no more than `most`.
    pub fn letters(&self, most: usize) -> Vec<Uuid> {
        match self.what {
            What::Rows(Place::DeadLetters, _) if self.hits.len() <= most => {
                self.hits.iter().map(|hit| hit.id).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Takes what a replay would do with its dead letters.
    pub fn judge(&mut self, outlooks: &BTreeMap<Uuid, Outlook>) {
        let letters = self.letters(usize::MAX);
        self.replays = letters.iter().filter_map(|letter| outlooks.get(letter)).cloned().collect();
    }

    /// Takes the rows of another group, where they are of the same table and have the text at the same place.
    pub fn join(&mut self, other: Self) -> Option<Self> {
        let same = match (&self.what, &other.what) {
            (What::Rows(place, inside), What::Rows(others, others_inside)) => {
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

    /// Its row of the report.
    pub fn cells(self, service: &str, sought: &Sought) -> Vec<Cell> {
        let next = self.next(service, sought);
        let (name, inside) = match &self.what {
            What::Rows(place, inside) => (place.name(), Some(inside)),
            What::Other { name, .. } => (*name, None),
        };
        let found_in = match inside {
            None | Some(Inside::Id) => "id",
            Some(Inside::Error) => "error",
            Some(Inside::At(found)) => &found.path,
        };
        let first = self.hits.first();
        let id = match self.what {
            What::Other { id, .. } => id,
            What::Rows(..) => first.map(|hit| hit.id),
        };
        let ids: Vec<String> = self.hits.iter().map(|hit| hit.id.to_string()).collect();
        vec![
            service.into(),
            i64::try_from(self.hits.len().max(1)).unwrap_or(i64::MAX).into(),
            name.into(),
            found_in.into(),
            self.hits.iter().map(|hit| hit.at).max().into(),
            self.standing().into(),
            id.into(),
            if ids.is_empty() { Cell::None } else { ids.into() },
            first.and_then(|hit| hit.message_type.clone()).into(),
            first.and_then(|hit| hit.stream_id).into(),
            next.into(),
        ]
    }

    /// `held`, or `held 3, given up 1`, those that are most first.
    fn standing(&self) -> Option<String> {
        let mut standings: Vec<(&str, usize)> =
            self.standings.iter().map(|(name, count)| (*name, *count)).collect();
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

    /// What a replay of all these dead letters would do.
    fn replay(&self) -> Option<String> {
        let back = self.replays.iter().filter(|replay| replay.goes_back).count();
        match &self.replays[..] {
            [] => None,
            [one] => Some(one.sentence()),
            all if back == all.len() => None,
            [first, ..] if back == 0 => {
                Some(format!("a replay puts none of them back; of the first it says: {}", first.why))
            }
            _ => Some(format!("a replay puts {back} of them back, and says why not the others")),
        }
    }

    /// What to run next, and what to know before.
    fn next(&self, service: &str, sought: &Sought) -> Vec<String> {
        let of = |command: Command| command.of(service).line();
        let (place, inside) = match &self.what {
            What::Other { next, .. } => return next.clone(),
            What::Rows(place, inside) => (*place, inside),
        };
        let Some(newest) = self.hits.first() else { return Vec::new() };
        let id = self.failing().unwrap_or(newest).id;
        if !self.advice.is_empty() {
            return self.advice.clone();
        }
        let filter = self.filter(inside, sought).filter(|_| self.hits.len() > 1);
        let mut next = Vec::new();
        match (place, filter) {
            (Place::DeadLetters, filter) => {
                let ids = || {
                    let ids: Vec<String> =
                        self.hits.iter().take(NAMED).map(|hit| hit.id.to_string()).collect();
                    ids.join(" ")
                };
                next.push(of(match &filter {
                    Some(filter) => command!("dlq list {filter}"),
                    None => command!("dlq show {}", ids()),
                }));
                next.extend(self.replay());
                if self.replays.iter().any(|replay| replay.goes_back) {
                    match filter {
                        Some(filter) => next.push(of(command!("replay {filter}"))),
                        None if self.hits.len() <= NAMED => next.push(of(command!("replay {}", ids()))),
                        None => {}
                    }
                }
            }
            (Place::Events, _) => {
                let stream = newest
                    .stream_id
                    .filter(|_| self.hits.iter().all(|hit| hit.stream_id == newest.stream_id));
                next.push(of(match stream.filter(|_| self.hits.len() > 1) {
                    Some(stream) => command!("stream show {stream}"),
                    None => command!("message show {id}"),
                }));
            }
            (_, filter) => {
                next.push(of(command!("stream blocked {id}")));
                next.extend(filter.map(|filter| of(command!("poison list --min-attempts 0 {filter}"))));
            }
        }
        next
    }

    /// The flags that select all of them.
    fn filter(&self, inside: &Inside, sought: &Sought) -> Option<String> {
        match inside {
            Inside::Id => None,
            Inside::At(Found { path, value }) => {
                Some(format!("--where {}", quote(&format!("{path}={}", value.as_ref()?))))
            }
            Inside::Error => {
                let as_typed =
                    |hit: &Hit| hit.error.as_deref().is_some_and(|error| error.contains(sought.text()));
                Some(match self.hits.iter().all(as_typed) {
                    true => format!("--error-contains {}", quote(sought.text())),
                    false => format!("--error-matches {}", quote(&format!("(?i){}", sought.pattern()))),
                })
            }
        }
    }
}
