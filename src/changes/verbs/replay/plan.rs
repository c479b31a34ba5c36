//! Plans a replay: reads the facts from the database and applies the rules of `domain::replay`.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::{Value, json};
use uuid::Uuid;

use super::options::Options;
use super::unknown::UnknownIds;
use crate::changes::verbs::disposition;
use crate::changes::verbs::handover::unknown_rival;
use crate::domain::change::{Planned, Target};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::recovery_policy::policy;
use crate::domain::replay::choice::{Choice, choose, replay_table, unrecovered};
use crate::domain::replay::facts::{Details, Facts, Habits};
use crate::domain::replay::objections::{Rules, objections, overtaken, warnings};
use crate::domain::replay::order::{LaterRan, ran};
use crate::domain::replay::placement::{FormerPlace, Place, Unplaced, place};
use crate::domain::replay::restore::{Restoration, restoration};
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::domain::tables::table_name;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, Result};
use crate::store::ReadTx;
use crate::store::record::closed_sagas::Sought;
use crate::store::service::capabilities::Capabilities;
use crate::store::service::dead_letters::UnreadableLetter;
use crate::store::service::replay_facts::{self, Surroundings};
use crate::store::service::{campaigns, instances, replay_owners, rerun, service_settings};

#[derive(Clone, Debug)]
pub struct Item {
    pub facts: Facts,
    /// Which columns are restored and which are lost.
    pub restoration: Restoration,
}

/// Each id with the dead letter that it means, if any.
type Choices = Vec<(Uuid, Option<Choice>)>;

async fn resolve(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: &Options,
) -> Result<(replay_owners::ReplayCandidates, Choices)> {
    tx.capabilities().require_work_columns()?;
    let found = replay_owners::find(tx, ids).await?;
    let choices = ids.iter().map(|&id| (id, choose(id, options.table, found.of(id)))).collect();
    Ok((found, choices))
}

/// Finds the same dead letters as [`plan`], only to lock them. The objections are incomplete.
pub(super) async fn locate(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: &Options,
) -> Result<Vec<Planned<Choice>>> {
    let (found, choices) = resolve(tx, ids, options).await?;
    let locate = |(named, choice): (Uuid, Option<Choice>)| {
        if let Some(odd) = unreadable(&found.unreadable, named) {
            return disposition::unreadable(named, odd);
        }
        let choice = choice.filter(|choice| choice.ambiguous.is_empty());
        Planned {
            named,
            target: choice.as_ref().map(|choice| target(&choice.chosen.letter)),
            objections: Vec::new(),
            warnings: Vec::new(),
            effect: String::new(),
            facts: choice,
        }
    };
    Ok(choices.into_iter().map(locate).collect())
}

fn unreadable(letters: &[UnreadableLetter], named: Uuid) -> Option<&UnreadableLetter> {
    letters.iter().find(|odd| odd.dead_letter_id == named || odd.source_id == named)
}

/// Resolves the ids, collects the objections, and places each message. `habits` caches the usual column values of each
/// message type, and gets the types that are new.
pub async fn plan(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: &Options,
    sagas: Sought<'_>,
    habits: &RefCell<BTreeMap<String, Habits>>,
) -> Result<Vec<Planned<Item>>> {
    let (found, choices) = resolve(tx, ids, options).await?;
    let letters = || {
        choices.iter().filter_map(|(_, choice)| choice.as_ref()).map(|choice| choice.chosen.letter.as_ref())
    };
    let chosen: BTreeSet<Uuid> = letters().map(|letter| letter.dead_letter_id).collect();
    let chosen: Vec<Uuid> = chosen.into_iter().collect();
    let unknown = UnknownIds::read(tx, &choices, options).await?;
    if chosen.is_empty() && found.unreadable.is_empty() {
        return Ok(choices.into_iter().map(|(id, _)| unknown.planned(id)).collect());
    }
    let (details, odd) = replay_facts::details(tx, &found, &chosen).await?;
    let surroundings = replay_facts::surroundings(tx, &found, &chosen).await?;
    let deaths = replay_facts::deaths(tx, &found, &chosen).await?;
    let evidence = rerun::of_dead_letters(tx, chosen.clone()).await?;
    let is_event_unknown =
        |known: &Details| known.before.is_none() && known.saved_is_event.is_none() && known.event.is_none();
    let types: BTreeSet<String> = letters()
        .filter(|letter| replay_table(letter) == Some(WorkTable::Inbox))
        .filter(|letter| details.get(&letter.dead_letter_id).is_some_and(is_event_unknown))
        .map(|letter| letter.message_type.clone())
        .collect();
    let unknown_types: BTreeSet<String> =
        types.iter().filter(|name| !habits.borrow().contains_key(*name)).cloned().collect();
    let mut learnt = replay_facts::habits(tx, &unknown_types).await?;
    habits.borrow_mut().extend(
        unknown_types
            .into_iter()
            .map(|name| (learnt.remove(&name).unwrap_or_default(), name))
            .map(|(known, name)| (name, known)),
    );
    let retention = service_settings::stuck_inbox_retention(tx).await?;
    let sagas = super::sagas::of(tx, sagas, letters()).await?;
    let by_service = tx.capabilities().recovery().follows_message
        && letters().any(|letter| replay_table(letter) == Some(WorkTable::Inbox));
    let service_takes_inbox = by_service && !instances::live(tx).await?.is_empty();
    let planner = Planner {
        service_takes_inbox,
        options,
        rules: Rules {
            several_services: tx.capabilities().services.len() > 1,
            max_incarnations: usize::try_from(options.max_incarnations).unwrap_or(usize::MAX),
            reset_observations: options.reset_observations,
            now: tx.now(),
            split_inbox: tx.capabilities().split_inbox(),
            follows_message: tx.capabilities().recovery().follows_message,
            skip_held: options.skip_held,
        },
        capabilities: tx.capabilities().clone(),
        now: tx.now(),
        keeps_time_after: tx.now().saturating_sub(retention / 2),
        details,
        surroundings,
        deaths,
        evidence,
        habits: habits.borrow().clone(),
    };
    let mut first: BTreeMap<(Option<WorkTable>, Uuid), Uuid> = BTreeMap::new();
    let mut planned = Vec::with_capacity(choices.len());
    for (named, choice) in choices {
        if let Some(odd) = unreadable(&found.unreadable, named) {
            planned.push(disposition::unreadable(named, odd));
            continue;
        }
        let Some(choice) = choice else {
            planned.push(unknown.planned(named));
            continue;
        };
        if !choice.ambiguous.is_empty() {
            planned.push(ambiguous(named, &choice.ambiguous));
            continue;
        }
        let letter = &choice.chosen.letter;
        if let Some(why) = odd.get(&letter.dead_letter_id) {
            let target = target(letter);
            planned.push(Planned::unreadable(named, target, why));
            continue;
        }
        let twice = *first.entry((replay_table(letter), letter.source_id)).or_insert(named);
        let rival = found.unreadable.iter().find(|odd| odd.source_id == letter.source_id).map(unknown_rival);
        let sagas = sagas.get(&letter.dead_letter_id);
        let mut item = planner.judge(named, choice, (twice != named).then_some(twice))?;
        item.objections.extend(rival);
        sagas.into_iter().for_each(|sagas| sagas.add_to(&mut item));
        planned.push(item);
    }
    planner.place(&mut planned);
    let campaigns = campaigns::of_dead_letters(tx, &chosen, false).await?;
    for item in &mut planned {
        let letter = item.target.as_ref().and_then(|target| target.dead_letter_id);
        let campaign = letter.and_then(|letter| campaigns.get(&letter));
        item.warnings.extend(campaign.and_then(|(cohort, probe)| cohort.warning(*probe)));
    }
    Ok(planned)
}

/// Finds out, with evidence, whether later messages of each dead letter's stream have run since it died.
pub async fn later_ran(tx: &mut ReadTx<'_>, letters: &[Uuid]) -> Result<BTreeMap<Uuid, (LaterRan, String)>> {
    let found = replay_owners::find(tx, letters).await?;
    let (details, _) = replay_facts::details(tx, &found, letters).await?;
    let surroundings = replay_facts::surroundings(tx, &found, letters).await?;
    let letters = found.candidates.iter().map(|candidate| candidate.letter.as_ref());
    Ok(letters
        .filter_map(|letter| {
            let id = letter.dead_letter_id;
            let table = replay_table(letter)?;
            let later = surroundings.later_of(id, details.get(&id)?);
            Some((id, ran(table, stream_of(letter).is_some(), &later)))
        })
        .collect())
}

/// Refuses a message id that has dead letters from several tables.
fn ambiguous(named: Uuid, letters: &[Rc<DeadLetter>]) -> Planned<Item> {
    let candidates: Vec<String> = letters
        .iter()
        .map(|letter| {
            format!(
                "{} ({}, {})",
                letter.dead_letter_id,
                table_name(&letter.source_table),
                letter.recovery_status
            )
        })
        .collect();
    let candidates = candidates.join(", ");
    let message = format!(
        "the message has open dead letters from several tables; use --table or specify one of: {candidates}"
    );
    Planned::ambiguous(named, message)
}

fn target(letter: &DeadLetter) -> Target {
    Target {
        source_table: table_name(&letter.source_table),
        message_id: letter.source_id,
        dead_letter_id: Some(letter.dead_letter_id),
        stream_id: stream_of(letter),
    }
}

/// Old producers write the all-zero id to mean "no stream" (facts §6.17).
pub(super) fn stream_of(letter: &DeadLetter) -> Option<Uuid> {
    letter.stream_id.filter(|stream| !stream.is_nil())
}

/// The facts that were read from the database for all items.
struct Planner<'a> {
    /// Whether only the service can put inbox messages back, and one of its instances is alive.
    service_takes_inbox: bool,
    options: &'a Options,
    rules: Rules,
    capabilities: Capabilities,
    now: Instant,
    /// An inbox row that was received after this time keeps its `received_at`.
    keeps_time_after: Instant,
    details: BTreeMap<Uuid, Details>,
    surroundings: Surroundings,
    deaths: BTreeMap<Uuid, usize>,
    evidence: rerun::EvidenceById,
    habits: BTreeMap<String, Habits>,
}

impl Planner<'_> {
    fn judge(&self, named: Uuid, choice: Choice, twice: Option<Uuid>) -> Result<Planned<Item>> {
        let letter = &choice.chosen.letter;
        let id = letter.dead_letter_id;
        let Some(details) = self.details.get(&id).cloned() else {
            return Err(Error::new(
                crate::error::ExitStatus::Conflict,
                format!("dead letter {id} disappeared while it was being checked"),
            )
            .hint("try again"));
        };
        let table = replay_table(letter);
        let stream_id = stream_of(letter);
        let later = self.surroundings.later_of(id, &details);
        let target = target(letter);
        let facts = Facts {
            table,
            // If its policy allows no attempts, the service would only hold the message again.
            handed_over: self.service_takes_inbox
                && table == Some(WorkTable::Inbox)
                && policy(letter.failure_reason).max_attempts > 0,
            stream_id,
            habits: self.habits.get(&letter.message_type).cloned().unwrap_or_default(),
            ran: match table {
                Some(table) => ran(table, stream_id.is_some(), &later),
                None => (LaterRan::Unknown, "its table is unknown".to_owned()),
            },
            place: Place::Alone(self.alone(table, &details)),
            position: None,
            deaths: self.deaths.get(&id).copied().unwrap_or_default(),
            twice,
            details,
            evidence: self.evidence.get(&id).cloned().unwrap_or_default(),
            choice,
        };
        let has_priority = table.is_some_and(|table| self.capabilities.column(table.wh_name(), "priority"));
        let restoration = restoration(&facts, has_priority);
        Ok(Planned {
            named,
            target: Some(target),
            objections: objections(&facts, &restoration, self.rules),
            warnings: Vec::new(),
            effect: String::new(),
            facts: Some(Item { facts, restoration }),
        })
    }

    /// Chooses the time of a row without neighbours.
    ///
    /// An inbox row keeps its original time only if that is too recent for maintenance to delete it soon (facts §6.11).
    fn alone(&self, table: Option<WorkTable>, details: &Details) -> Instant {
        let original = details.before.and_then(|before| before.created_at);
        match table {
            // The service's function always uses the current time.
            Some(WorkTable::Inbox) if self.rules.follows_message => self.now,
            Some(WorkTable::Inbox) => original
                .filter(|&original| original > self.keeps_time_after)
                .unwrap_or(self.now)
                .min(self.now),
            _ => original.unwrap_or(self.now).min(self.now),
        }
    }

    /// Places the accepted outbox rows of each stream in id order, then sets the effect and warnings of every item.
    fn place(&self, planned: &mut [Planned<Item>]) {
        let (overrides, again) = (self.options.overrides.given(), self.options.overrides.again);
        let mut streams: BTreeMap<Uuid, Vec<(Uuid, usize)>> = BTreeMap::new();
        for (index, item) in planned.iter().enumerate() {
            let goes_in = item.objections.iter().all(|objection| {
                objection.ask || objection.flag.is_some_and(|flag| overrides.contains(&flag))
            });
            if let (true, Some(known)) = (goes_in, &item.facts)
                && known.facts.table == Some(WorkTable::Outbox)
                && let Some(stream) = known.facts.stream_id
            {
                streams.entry(stream).or_default().push((known.facts.choice.chosen.letter.source_id, index));
            }
        }
        for mut members in streams.into_values() {
            members.sort_unstable();
            let indexes: Vec<usize> = members.into_iter().map(|(_, index)| index).collect();
            let unplaced: Vec<Unplaced> = indexes
                .iter()
                .filter_map(|&index| planned[index].facts.as_ref())
                .map(|item| self.unplaced(item))
                .collect();
            let places = place(&unplaced, self.now, self.options.at_tail);
            for (index, (place, position)) in indexes.into_iter().zip(places) {
                if let Some(item) = &mut planned[index].facts {
                    (item.facts.place, item.facts.position) = (place, position);
                }
            }
        }
        for item in planned {
            if let Some(known) = &item.facts {
                let letter = known.facts.choice.chosen.letter.dead_letter_id;
                if self.surroundings.later.get(&letter).is_some_and(|later| later.waits) {
                    item.objections.extend(overtaken(known.facts.place));
                }
                if item.objections.iter().all(|objection| objection.flag.is_some()) {
                    item.warnings.extend(warnings(&known.facts, &known.restoration, self.rules));
                    // Warn that a message may run twice even if `--again` allows it.
                    let ran = item
                        .objections
                        .iter()
                        .filter(|found| again && matches!(found.code, "ran-since" | "already-handled"));
                    item.warnings.extend(ran.map(|found| found.message.clone()));
                }
                item.effect = known.effect();
            }
        }
    }

    fn unplaced(&self, item: &Item) -> Unplaced {
        let letter = &item.facts.choice.chosen.letter;
        let details = &item.facts.details;
        let saved = details
            .before
            .and_then(|before| Some(FormerPlace { at: before.created_at?, position: before.position }));
        let made = crate::domain::tools::ids::uuid_v7_millis(letter.source_id)
            .map(|millis| Instant::from_unix_micros(millis.saturating_mul(1_000)));
        Unplaced {
            message_id: letter.source_id,
            saved,
            // Without a before-image, guess the time from the event or the id. The neighbours limit the guess.
            original: saved.map(|saved| saved.at).or(details.event.map(|event| event.created_at)).or(made),
            neighbours: self.surroundings.neighbours.get(&letter.dead_letter_id).copied().unwrap_or_default(),
        }
    }
}

impl Item {
    fn effect(&self) -> String {
        let facts = &self.facts;
        let mut effect = match facts.table {
            _ if facts.handed_over => "will be requeued automatically by the service".to_owned(),
            Some(WorkTable::Outbox) if facts.stream_id.is_some() => {
                format!("returns to the outbox, {}", facts.place.phrase())
            }
            Some(WorkTable::Outbox) => "returns to the outbox without a stream".to_owned(),
            Some(WorkTable::Inbox) => {
                format!("returns to the inbox with received_at {}", facts.place.at().rfc3339())
            }
            Some(WorkTable::Perspective) => "returns to its projection at its event's position".to_owned(),
            None => return String::new(),
        };
        let given_up = facts.choice.others.len();
        if given_up > 0 && unrecovered(&facts.choice.chosen.letter) {
            let what = if given_up == 1 {
                "dead letter for this message is"
            } else {
                "dead letters for this message are"
            };
            effect.push_str(&format!("; {given_up} other {what} given up"));
        }
        let lost: Vec<&str> = self.restoration.truly_lost().collect();
        if !lost.is_empty() {
            effect.push_str(&format!("; lost: {}", lost.join(", ")));
        }
        effect
    }

    /// Builds the `after` value for the audit. `superseded` holds the before-images of the message's other dead
    /// letters.
    pub fn after(&self, superseded: &BTreeMap<Uuid, Value>) -> Value {
        let facts = &self.facts;
        let others = facts.choice.others.iter().map(|other| other.letter.dead_letter_id);
        let superseded: Vec<&Value> = others.filter_map(|id| superseded.get(&id)).collect();
        json!({
            "handed_over": facts.handed_over,
            "status": RecoveryStatus::RECOVERED.to_string(),
            "table": facts.table.map(WorkTable::name),
            "message_id": facts.choice.chosen.letter.source_id,
            "placed": facts.place.name(),
            "placed_at": facts.place.at(),
            "restored_from": self.restoration.source,
            "inferred": self.restoration.inferred,
            "lost": self.restoration.lost,
            "owner": facts.choice.chosen.owner.name(),
            "owner_evidence": facts.choice.chosen.evidence,
            "later_ran": facts.ran.0.name(),
            "later_ran_evidence": facts.ran.1,
            "superseded": superseded,
        })
    }

    /// The columns inferred from live rows, by name.
    pub fn inferred(&self) -> Value {
        let mut columns = serde_json::Map::new();
        for &name in &self.restoration.inferred {
            let value = match name {
                "is_event" => json!(self.facts.habits.is_event),
                _ => continue,
            };
            columns.insert(name.to_owned(), value);
        }
        // A row image cannot distinguish a scope of JSON null from SQL NULL.
        let details = &self.facts.details;
        if details.before.is_none() && details.event.is_some_and(|event| event.scope_is_json_null) {
            columns.insert("json_nulls".to_owned(), json!(["scope"]));
        }
        Value::Object(columns)
    }
}
