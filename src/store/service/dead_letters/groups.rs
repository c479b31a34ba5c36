//! Groups dead letters by error signature.
//!
//! Signatures are computed here, and cached for texts that differ only in their values. The
//! database does the rest, so we never hold all rows or all texts in memory.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::cause::CountsByValue;
use crate::domain::dead_letter::{is_build, is_default_generation};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::judgement::{ErrorCause, ErrorClass, Verdict};
use crate::domain::signature::{ErrorSignature, SignatureCache, exception_type};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::verdict_filter::{self, ErrorSighting, VerdictCounting};
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, NEEDS_DECISION};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    FIRST_SEEN = [FILTERED_DEAD_LETTERS, include_str!("groups/first_seen.sql")],
        needs: ["wh_dead_letters"];
    GENERATIONS = [include_str!("groups/generations.sql")], needs: ["wh_dead_letters"];
    GROUPS = [FILTERED_DEAD_LETTERS, NEEDS_DECISION, include_str!("groups/groups.sql")],
        needs: ["wh_dead_letters"];
}

/// Dead letters that failed with the same error.
#[derive(Clone, Debug)]
pub struct SignatureGroup {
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
    /// How many members have each class of error, if that was requested.
    pub classes: BTreeMap<ErrorClass, i64>,
    /// Whether any member has yet to be requeued or given up.
    pub is_open: bool,
    /// The members' types or projections, if they were requested for people.
    pub message_types: Vec<String>,
    /// The newest members, if they were requested for people.
    pub newest_ids: Vec<Uuid>,
}

impl SignatureGroup {
    /// The application's build in which the error first appeared. The default generation names
    /// none, and may be many deploys old.
    pub fn first_application_build(&self) -> Option<&str> {
        self.new_in
            .as_deref()
            .filter(|generation| !is_default_generation(generation))
    }

    pub fn came_with_deploy(&self) -> bool {
        self.is_new && self.is_open && self.first_application_build().is_some()
    }

    /// Counts the members by cause, the most frequent first.
    pub fn causes(&self) -> Vec<(ErrorCause, i64)> {
        self.count_by(|class| class.cause)
    }

    /// Counts the members by verdict, the most frequent first.
    pub fn verdicts(&self) -> Vec<(Verdict, i64)> {
        self.count_by(|class| class.verdict)
    }

    fn count_by<T: Ord + Clone>(&self, key: impl Fn(ErrorClass) -> T) -> Vec<(T, i64)> {
        let mut counts = CountsByValue::default();
        for (&class, &count) in &self.classes {
            counts.add(Some(key(class)), count);
        }
        counts.most_frequent_first()
    }
}

/// How many ids a group lists in [`SignatureGroup::newest_ids`].
pub const MAX_NEWEST_IDS: usize = 500;

/// Selects which of the expensive fields of a [`SignatureGroup`] to fill in.
#[derive(Clone, Copy, Debug, Default)]
pub struct GroupDetails {
    pub verdicts: VerdictCounting,
    /// `new_in` and `is_new`, for which dead letters outside the filter must be read too.
    pub first_appearance: bool,
    /// `message_types` and `newest_ids`. This also puts the groups that need a decision first.
    pub for_people: bool,
}

/// The groups with the most dead letters.
#[derive(Clone, Debug, Default)]
pub struct SignatureGroups {
    pub groups: Vec<SignatureGroup>,
    /// The number of groups, including those beyond the limit.
    pub group_count: i64,
    /// The number of dead letters in all groups.
    pub total: i64,
    /// The same two numbers, for the dead letters that need a decision.
    pub groups_to_decide: i64,
    pub total_to_decide: i64,
}

#[derive(FromRow)]
struct FirstSeenRow {
    #[sqlx(try_from = "LossyText")]
    text: Option<String>,
    #[sqlx(flatten)]
    sighting: ErrorSighting,
}

#[derive(FromRow)]
struct GenerationNameRow {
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
    is_open: bool,
    message_types: Option<Vec<String>>,
    newest_ids: Option<Vec<Uuid>>,
    groups: i64,
    total: i64,
    groups_to_decide: i64,
    total_to_decide: i64,
}

/// The first appearance of a signature, ignoring the filter.
struct FirstAppearance {
    /// The number that stands for the signature in SQL.
    number: i32,
    first_at: Instant,
    new_in: String,
    /// A name that occurs in every text with this signature.
    exception_type: Option<String>,
}

/// The signatures of the error texts that were read, and where each first appeared.
#[derive(Default)]
struct SignatureIndex {
    first_appearances: HashMap<Option<ErrorSignature>, FirstAppearance>,
    /// The number of each text's signature, by the hash of the text.
    numbers: HashMap<i64, i32>,
    /// When each generation's first dead letter was created.
    generations: BTreeMap<String, Instant>,
}

impl SignatureIndex {
    fn add(&mut self, text: Option<&str>, signature: Option<ErrorSignature>, row: ErrorSighting) {
        let first_at = self
            .generations
            .entry(row.generation.clone())
            .or_insert(row.first_at);
        *first_at = row.first_at.min(*first_at);

        let number = i32::try_from(self.first_appearances.len()).unwrap_or(i32::MAX);
        let first = self
            .first_appearances
            .entry(signature)
            .or_insert_with(|| FirstAppearance {
                number,
                first_at: row.first_at,
                new_in: row.generation.clone(),
                exception_type: text.and_then(exception_type).map(str::to_owned),
            });
        if row.first_at < first.first_at {
            first.first_at = row.first_at;
            first.new_in = row.generation;
        }

        if signature.is_some()
            && let Some(hash) = row.hash
        {
            self.numbers.insert(hash, first.number);
        }
    }

    fn newest_build(&self) -> Option<String> {
        self.generations
            .iter()
            .filter(|(generation, _)| is_build(generation))
            .max_by_key(|(_, first_at)| **first_at)
            .map(|(generation, _)| generation.clone())
    }

    /// The generation in which `signature` first appeared, if that is a build.
    fn first_build(&self, signature: Option<ErrorSignature>) -> Option<String> {
        self.first_appearances
            .get(&signature)
            .filter(|first| is_build(&first.new_in))
            .map(|first| first.new_in.clone())
    }

    fn signatures_by_number(&self) -> HashMap<i32, ErrorSignature> {
        self.first_appearances
            .iter()
            .filter_map(|(signature, first)| Some((first.number, (*signature)?)))
            .collect()
    }

    /// LIKE patterns that match all texts with these signatures. `None` if an error names no type.
    fn type_patterns(&self) -> Option<BTreeSet<String>> {
        self.first_appearances
            .iter()
            .filter(|(signature, _)| signature.is_some())
            .map(|(_, first)| Some(format!("%{}%", first.exception_type.as_ref()?)))
            .collect()
    }
}

/// Adds the dead letters outside the filter to `index`, because an error may have first appeared
/// among them. Returns the newest generation.
async fn add_unfiltered_errors(
    tx: &mut ReadTx<'_>,
    index: &mut SignatureIndex,
) -> Result<Option<String>> {
    let patterns = index.type_patterns().map(Vec::from_iter);
    let reads_all = patterns.is_none();
    let query = filters::bind_empty_filter(FIRST_SEEN, tx).bind(patterns);

    let mut signatures = SignatureCache::default();
    tx.for_each_row("read the errors", query, |row: FirstSeenRow| {
        let text = row.text.as_deref();
        index.add(text, signatures.get(text), row.sighting);
    })
    .await?;

    if reads_all {
        return Ok(index.newest_build());
    }

    let newest: Option<GenerationNameRow> = tx
        .fetch_optional("read the generations", statement(GENERATIONS))
        .await?;
    Ok(newest.map(|row| row.generation))
}

/// Groups the matching dead letters by error signature and returns the `limit` largest groups.
pub async fn group_by_signature(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    limit: i64,
    details: GroupDetails,
) -> Result<SignatureGroups> {
    tx.capabilities().require_dead_letters()?;
    filters::require_evaluable(tx, filter)?;
    let is_partial = partial_reads::narrow_dead_letters(tx, filter).await?;

    // Finding where an error first appeared requires reading all dead letters, however few pass the
    // filter.
    let is_too_large = is_partial
        || (filter.has_sql_conditions()
            && partial_reads::row_limit(tx, TablePart::DeadLetters).is_some());
    if is_too_large && details.first_appearance {
        partial_reads::note_omission(tx, "which errors are new");
    }

    let only_matching = is_too_large || !details.first_appearance;
    let mut index = SignatureIndex::default();
    let (admitted, mut verdicts) =
        verdict_filter::judge_dead_letters(tx, filter, details.verdicts, |text, signature, row| {
            index.add(text, signature, row);
        })
        .await?;
    let (hashes, numbers): (Vec<i64>, Vec<i32>) = index.numbers.iter().unzip();

    let newest_generation = if filter.has_sql_conditions() && !only_matching {
        add_unfiltered_errors(tx, &mut index).await?
    } else {
        index.newest_build()
    };

    let query =
        filters::bind_dead_letter_filter(GROUPS, filter, &admitted, FilterContext::from_tx(tx))
            .bind(hashes)
            .bind(numbers)
            .bind(limit)
            .bind(details.for_people)
            .bind(MAX_NEWEST_IDS as i64);
    let rows: Vec<GroupRow> = tx.fetch_all("group the dead letters", query).await?;

    let signatures = index.signatures_by_number();
    let mut result = SignatureGroups::default();
    for row in rows {
        result.group_count = row.groups;
        result.total = row.total;
        result.groups_to_decide = row.groups_to_decide;
        result.total_to_decide = row.total_to_decide;

        let signature = row
            .number
            .and_then(|number| signatures.get(&number).copied());
        let new_in = if only_matching {
            None
        } else {
            index.first_build(signature)
        };

        let mut classes = verdicts.remove(&signature).unwrap_or_default();
        classes.retain(|&class, count| *count > 0 && filter.messages.classes.admits(Some(class)));

        result.groups.push(SignatureGroup {
            signature,
            count: row.count,
            needs_decision: row.needs_decision,
            streams: row.streams,
            oldest: row.oldest,
            newest: row.newest,
            is_new: new_in.is_some() && new_in == newest_generation,
            new_in,
            sample_id: row.sample_id,
            error: row.error,
            fingerprints: row.fingerprints.unwrap_or_default(),
            classes,
            is_open: row.is_open,
            message_types: row.message_types.unwrap_or_default(),
            newest_ids: row.newest_ids.unwrap_or_default(),
        });
    }

    Ok(result)
}
