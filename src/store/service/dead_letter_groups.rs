//! Dead letters by the signature of their error.
//!
//! Signatures are made here, once a text; all else is the database's work, so that neither rows nor texts are ever in
//! memory together.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use super::dead_letters::ERROR_TEXT;
use super::filters::{self, Seen, on_dead_letters};
use super::judged::{self, Admitted};
use crate::domain::filter::{DeadLetterFilter, MessageFilter};
use crate::domain::judgement::Verdict;
use crate::domain::recovery_policy::recoveries;
use crate::domain::signature::{ErrorSignature, exception_type, signature};
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, statement};

/// Dead letters that died of the same error.
#[derive(Clone, Debug)]
pub struct Group {
    /// The signature of their error; `None` where the error says nothing.
    pub signature: Option<ErrorSignature>,
    /// How many pass the filter.
    pub count: i64,
    /// How many of them wait for a person: nobody has decided, and the service does not put them back by itself.
    pub needs_you: i64,
    /// Of how many streams they are.
    pub streams: i64,
    /// When the first of them died.
    pub oldest: Instant,
    /// When the last of them died.
    pub newest: Instant,
    /// The generation under which the error first came up, in any dead letter.
    pub new_in: Option<String>,
    /// Whether no other generation came up later than that one.
    pub is_new: bool,
    /// The last of them.
    pub sample_id: Uuid,
    /// Its error, the first characters.
    pub error: Option<String>,
    /// The service's own fingerprints of their errors, ten at the most.
    pub fingerprints: Vec<String>,
    /// How many of them have which verdict, the most frequent first; none where that was not asked for.
    pub verdicts: Vec<(Verdict, i64)>,
}

/// The groups with the most dead letters.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    /// They.
    pub groups: Vec<Group>,
    /// How many groups there are.
    pub group_count: i64,
    /// How many dead letters there are in all of them.
    pub total: i64,
}

#[derive(FromRow)]
struct TextRow {
    hash: Option<i64>,
    text: Option<String>,
    generation: String,
    first_at: Instant,
}

#[derive(FromRow)]
struct Text {
    text: String,
}

#[derive(FromRow)]
struct Generation {
    generation: String,
}

#[derive(FromRow)]
struct GroupRow {
    number: Option<i32>,
    count: i64,
    needs_you: i64,
    streams: i64,
    oldest: Instant,
    newest: Instant,
    sample_id: Uuid,
    error: Option<String>,
    fingerprints: Option<Vec<String>>,
    groups: i64,
    total: i64,
}

/// What is known of a signature from all dead letters, whether or not they pass the filter.
struct Known {
    number: i32,
    first_at: Instant,
    new_in: String,
}

/// What the errors that pass the filter have in their texts: their types, to be searched with LIKE. `None`: all texts
/// have to be read, for the filter narrows nothing, or an error says no type.
async fn types_that_pass(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    admitted: &Admitted,
) -> Result<Option<Vec<String>>> {
    if !filter.narrows() {
        return Ok(None);
    }
    let texts = filters::dead_letters(
        on_dead_letters!("service/dead_letters/error_texts.sql"),
        filter,
        admitted,
        Seen::by(tx),
    );
    let (mut types, mut all) = (BTreeSet::new(), true);
    tx.each("look at the errors", texts.bind(ERROR_TEXT), |row: Text| match exception_type(&row.text) {
        Some(of) => drop(types.insert(format!("%{of}%"))),
        None => all = false,
    })
    .await?;
    Ok(all.then(|| types.into_iter().collect()))
}

/// The dead letters that pass the filter by the signature of their error, the `limit` greatest groups. `with_verdicts`:
/// with how many of each have which verdict.
///
/// # Errors
/// Schema (7) where there are none; what the database runs into.
pub async fn groups(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    limit: i64,
    with_verdicts: bool,
) -> Result<Groups> {
    tx.capabilities().require_dead_letters()?;
    let (admitted, mut verdicts) = judged::dead_letters(tx, filter, with_verdicts).await?;
    let mut known: HashMap<Option<ErrorSignature>, Known> = HashMap::new();
    // A text comes once for each generation that it came up in.
    let mut numbers: BTreeMap<i64, i32> = BTreeMap::new();
    // A filter may leave out where an error first came up, so this looks at all dead letters that may have it.
    let types = types_that_pass(tx, filter, &admitted).await?;
    let narrowed = types.is_some();
    let mut generations: BTreeMap<String, Instant> = BTreeMap::new();
    let firsts = statement(sql!("service/dead_letters/firsts.sql")).bind(ERROR_TEXT).bind(types);
    tx.each("look at the errors", firsts, |row: TextRow| {
        let first = generations.entry(row.generation.clone()).or_insert(row.first_at);
        *first = row.first_at.min(*first);
        let found = row.text.as_deref().and_then(signature);
        let number = i32::try_from(known.len()).unwrap_or(i32::MAX);
        let group = known.entry(found).or_insert_with(|| Known {
            number,
            first_at: row.first_at,
            new_in: row.generation.clone(),
        });
        if row.first_at < group.first_at {
            (group.first_at, group.new_in) = (row.first_at, row.generation);
        }
        if let (Some(_), Some(hash)) = (found, row.hash) {
            numbers.insert(hash, group.number);
        }
    })
    .await?;
    let newest = if narrowed {
        let newest = statement(sql!("service/dead_letters/generations.sql"));
        let newest: Option<Generation> = tx.optional("look at the generations", newest).await?;
        newest.map(|row| row.generation)
    } else {
        generations.into_iter().max_by_key(|(_, first)| *first).map(|(generation, _)| generation)
    };
    let by_number: HashMap<i32, ErrorSignature> =
        known.iter().filter_map(|(found, group)| Some((group.number, (*found)?))).collect();

    let (hashes, numbers): (Vec<i64>, Vec<i32>) = numbers.into_iter().unzip();
    let sql = on_dead_letters!("service/dead_letters/needs_you.sql", "service/dead_letters/groups.sql");
    let groups = filters::dead_letters(sql, filter, &admitted, Seen::by(tx))
        .bind(tx.capabilities().recovery().follows_message)
        .bind(recoveries())
        .bind(hashes)
        .bind(numbers)
        .bind(ERROR_TEXT)
        .bind(limit);
    let mut found = Groups::default();
    for row in tx.rows::<GroupRow>("group the dead letters", groups).await? {
        (found.group_count, found.total) = (row.groups, row.total);
        let signature = row.number.and_then(|number| by_number.get(&number).copied());
        let new_in = known.get(&signature).map(|group| group.new_in.clone());
        found.groups.push(Group {
            signature,
            count: row.count,
            needs_you: row.needs_you,
            streams: row.streams,
            oldest: row.oldest,
            newest: row.newest,
            is_new: new_in.is_some() && new_in == newest,
            new_in,
            sample_id: row.sample_id,
            error: row.error,
            fingerprints: row.fingerprints.unwrap_or_default(),
            verdicts: admitted_verdicts(&filter.messages, verdicts.remove(&signature)),
        });
    }
    Ok(found)
}

/// Those that pass, the most frequent first.
fn admitted_verdicts(filter: &MessageFilter, counts: Option<BTreeMap<Verdict, i64>>) -> Vec<(Verdict, i64)> {
    let counts = counts.unwrap_or_default().into_iter();
    let mut counts: Vec<(Verdict, i64)> =
        counts.filter(|(verdict, count)| *count > 0 && filter.admits_verdict(Some(*verdict))).collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts
}
