//! Groups dead letters by error signature.
//!
//! Signatures are computed here, once per shape of text. The database does the rest, so we never
//! hold all rows or all texts in memory.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use super::ERROR_TEXT;
use crate::base::instant::Instant;
use crate::domain::dead_letter::is_build;
use crate::domain::filter::{DeadLetterFilter, MessageFilter};
use crate::domain::judgement::Verdict;
use crate::domain::signature::{ErrorSignature, ShapeCache, exception_type, signature};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::verdict_filter::{self, Admitted};
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::{NEEDS_DECISION, PASSING};
use crate::store::service::partial_reads::{self, Part};

queries! {
    // Lists distinct error texts, so that whizbang can compute their signatures.
    // $20 length of the error text
    ERROR_TEXTS = [PASSING, "
        SELECT DISTINCT left(d.error_text, $20) AS text FROM passing AS d WHERE d.error_text IS NOT NULL"],
        needs: ["wh_dead_letters"];

    FIRSTS = [PASSING, include_str!("groups/firsts.sql")], needs: ["wh_dead_letters"];
    GENERATIONS = [include_str!("groups/generations.sql")], needs: ["wh_dead_letters"];
    GROUPS = [PASSING, NEEDS_DECISION, include_str!("groups/groups.sql")], needs: ["wh_dead_letters"];
}

/// Dead letters that failed with the same error.
#[derive(Clone, Debug)]
pub struct Group {
    /// `None` if the error text is uninformative.
    pub signature: Option<ErrorSignature>,
    pub count: i64,
    /// How many need a decision: they are undecided, and the service will not recover them.
    pub needs_decision: i64,
    pub streams: i64,
    pub oldest: Instant,
    pub newest: Instant,
    /// The generation in which the error first appeared, ignoring the filter. `None` if that was
    /// not looked for or is not a build.
    pub new_in: Option<String>,
    /// Whether `new_in` is the latest generation.
    pub is_new: bool,
    /// The newest dead letter in the group.
    pub sample_id: Uuid,
    /// The start of the sample's error text.
    pub error: Option<String>,
    /// Up to ten of the service's own error fingerprints.
    pub fingerprints: Vec<String>,
    /// Counts by verdict, most frequent first. Empty unless requested.
    pub verdicts: Vec<(Verdict, i64)>,
}

/// The fields of a [`Group`] that take extra work.
#[derive(Clone, Copy, Debug, Default)]
pub struct Details {
    pub verdicts: bool,
    /// `new_in` and `is_new`, for which dead letters outside the filter must be read too.
    pub first_appearance: bool,
}

/// The groups with the most dead letters.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    pub groups: Vec<Group>,
    /// The number of groups, including those beyond the limit.
    pub group_count: i64,
    /// The number of dead letters in all groups.
    pub total: i64,
}

#[derive(FromRow)]
struct TextRow {
    hash: Option<i64>,
    #[sqlx(try_from = "LossyText")]
    text: Option<String>,
    generation: String,
    first_at: Instant,
}

#[derive(FromRow)]
struct Text {
    #[sqlx(try_from = "LossyText")]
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
    needs_decision: i64,
    streams: i64,
    oldest: Instant,
    newest: Instant,
    sample_id: Uuid,
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    fingerprints: Option<Vec<String>>,
    groups: i64,
    total: i64,
}

/// The first appearance of a signature, ignoring the filter.
struct FirstAppearance {
    number: i32,
    first_at: Instant,
    new_in: String,
}

/// Returns LIKE patterns for the error types that pass the filter. `None` means that all texts must
/// be read, because the filter is empty or an error names no type.
async fn types_that_pass(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    admitted: &Admitted,
) -> Result<Option<Vec<String>>> {
    if !filter.narrows() {
        return Ok(None);
    }

    let texts = filters::dead_letters(ERROR_TEXTS, filter, admitted, FilterContext::by(tx));
    let mut types = BTreeSet::new();
    let mut all = true;
    tx.each(
        "read the errors",
        texts.bind(ERROR_TEXT),
        |row: Text| match exception_type(&row.text) {
            Some(of) => drop(types.insert(format!("%{of}%"))),
            None => all = false,
        },
    )
    .await?;

    Ok(all.then(|| types.into_iter().collect()))
}

/// Groups the matching dead letters by error signature and returns the `limit` largest groups.
pub async fn groups(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    limit: i64,
    details: Details,
) -> Result<Groups> {
    tx.capabilities().require_dead_letters()?;
    let is_cut = partial_reads::narrow_dead_letters(tx, filter).await?;

    // Finding where an error first appeared takes all dead letters, however few pass the filter.
    let too_many =
        is_cut || (filter.narrows() && partial_reads::bound(tx, Part::DeadLetters).is_some());
    if too_many && details.first_appearance {
        partial_reads::leave_out(tx, "which errors are new");
    }

    let only_passing = too_many || !details.first_appearance;
    let (admitted, mut verdicts) =
        verdict_filter::dead_letters(tx, filter, details.verdicts).await?;
    let mut known: HashMap<Option<ErrorSignature>, FirstAppearance> = HashMap::new();

    // A text is returned once for each generation it appeared in.
    let mut numbers: HashMap<i64, i32> = HashMap::new();
    // The filter may exclude an error's first appearance, so search all dead letters that could
    // have the error.
    let types = if only_passing {
        None
    } else {
        types_that_pass(tx, filter, &admitted).await?
    };
    let narrowed = types.is_some();
    let mut generations: BTreeMap<String, Instant> = BTreeMap::new();
    let sql = FIRSTS;
    let firsts = if only_passing {
        filters::dead_letters(sql, filter, &admitted, FilterContext::by(tx))
    } else {
        filters::unfiltered(sql, tx)
    };
    let mut signatures = ShapeCache::default();
    tx.each(
        "read the errors",
        firsts.bind(ERROR_TEXT).bind(types),
        |row: TextRow| {
            let first = generations
                .entry(row.generation.clone())
                .or_insert(row.first_at);
            *first = row.first_at.min(*first);

            let found = row
                .text
                .as_deref()
                .and_then(|text| signatures.get(text, (), || signature(text)));
            let number = i32::try_from(known.len()).unwrap_or(i32::MAX);
            let group = known.entry(found).or_insert_with(|| FirstAppearance {
                number,
                first_at: row.first_at,
                new_in: row.generation.clone(),
            });

            if row.first_at < group.first_at {
                group.first_at = row.first_at;
                group.new_in = row.generation;
            }

            if let (Some(_), Some(hash)) = (found, row.hash) {
                numbers.insert(hash, group.number);
            }
        },
    )
    .await?;

    let newest = if narrowed {
        let newest = statement(GENERATIONS);
        let newest: Option<Generation> = tx.optional("read the generations", newest).await?;
        newest.map(|row| row.generation)
    } else {
        generations.retain(|generation, _| is_build(generation));
        generations
            .into_iter()
            .max_by_key(|(_, first)| *first)
            .map(|(generation, _)| generation)
    };

    let by_number: HashMap<i32, ErrorSignature> = known
        .iter()
        .filter_map(|(found, group)| Some((group.number, (*found)?)))
        .collect();

    let (hashes, numbers): (Vec<i64>, Vec<i32>) = numbers.into_iter().unzip();
    let sql = GROUPS;
    let groups = filters::dead_letters(sql, filter, &admitted, FilterContext::by(tx))
        .bind(hashes)
        .bind(numbers)
        .bind(ERROR_TEXT)
        .bind(limit);
    let mut found = Groups::default();

    for row in tx
        .rows::<GroupRow>("group the dead letters", groups)
        .await?
    {
        found.group_count = row.groups;
        found.total = row.total;
        let signature = row
            .number
            .and_then(|number| by_number.get(&number).copied());
        let new_in = known
            .get(&signature)
            .filter(|group| !only_passing && is_build(&group.new_in))
            .map(|group| group.new_in.clone());

        found.groups.push(Group {
            signature,
            count: row.count,
            needs_decision: row.needs_decision,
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

/// Returns the verdicts that pass the filter, most frequent first.
fn admitted_verdicts(
    filter: &MessageFilter,
    counts: Option<BTreeMap<Verdict, i64>>,
) -> Vec<(Verdict, i64)> {
    let counts = counts.unwrap_or_default().into_iter();
    let mut counts: Vec<(Verdict, i64)> = counts
        .filter(|(verdict, count)| *count > 0 && filter.admits_verdict(Some(*verdict)))
        .collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts
}
