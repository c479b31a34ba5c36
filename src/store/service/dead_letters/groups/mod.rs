//! Groups dead letters by error signature.
//!
//! The table is read once. Only whizbang can compute signatures, so it also sums up the groups. It
//! keeps about 70 bytes for each dead letter, and none of their error texts.

mod first_appearances;
mod members;

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

use sqlx::FromRow;
use uuid::Uuid;

use self::first_appearances::{ErrorSighting, FirstAppearances, add_unfiltered_errors};
use self::members::GroupMembers;
use crate::base::instant::Instant;
use crate::domain::cause::CountsByValue;
use crate::domain::dead_letter::is_default_generation;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::judgement::{ErrorCause, ErrorClass, Verdict};
use crate::domain::signature::ErrorSignature;
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters;
use crate::store::service::filters::verdict_filter::{self, VerdictCounting};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    ERRORS = ["
        SELECT d.dead_letter_id AS id, error_start(d.error_text) AS error
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters)"],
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
    /// Whether every member is an event that a projection gave up.
    pub is_of_projection: bool,
    /// The members' types or projections.
    pub message_types: Vec<String>,
    /// The newest members.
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

/// Selects the order of the groups, and which of their expensive fields to fill in.
#[derive(Clone, Copy, Debug, Default)]
pub struct GroupDetails {
    pub verdicts: VerdictCounting,
    /// `new_in` and `is_new`, for which dead letters outside the filter must be read too.
    pub first_appearance: bool,
    /// Whether the caller also finds out if the errors still occur.
    pub activity: bool,
    /// Whether to put the groups that need a decision first.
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
struct ErrorRow {
    id: Uuid,
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
}

impl SignatureGroups {
    /// Adds up all groups, and keeps the first `limit`.
    fn new(mut groups: Vec<SignatureGroup>, limit: i64, for_people: bool) -> Self {
        groups.sort_by_key(|group| {
            let urgency = for_people.then_some((group.needs_decision, group.is_open));
            (
                Reverse((urgency, group.count, group.newest)),
                group.signature,
            )
        });

        let to_decide = groups.iter().filter(|group| group.needs_decision > 0);
        let mut result = Self {
            group_count: groups.len() as i64,
            total: groups.iter().map(|group| group.count).sum(),
            groups_to_decide: to_decide.clone().count() as i64,
            total_to_decide: to_decide.map(|group| group.needs_decision).sum(),
            groups,
        };
        result
            .groups
            .truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        result
    }
}

/// Groups the matching dead letters by error signature and returns the `limit` largest groups.
pub async fn group_by_signature(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    limit: i64,
    details: GroupDetails,
) -> Result<SignatureGroups> {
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

    let mut appearances = FirstAppearances::default();
    let mut members = GroupMembers::default();
    let (admitted, mut verdicts) =
        verdict_filter::judge_dead_letters(tx, filter, details.verdicts, |letter, signature| {
            appearances.add(ErrorSighting {
                text: letter.failure.error.as_deref(),
                signature,
                generation: &letter.generation,
                at: letter.dead_lettered_at,
            });
            members.add(letter, signature);
        })
        .await?;

    let groups = members.into_groups(&admitted);
    let mut result = SignatureGroups::new(groups, limit, details.for_people);
    add_errors(tx, &mut result.groups).await?;
    for group in &mut result.groups {
        group.classes = verdicts.remove(&group.signature).unwrap_or_default();
        group
            .classes
            .retain(|&class, _| filter.messages.classes.admits(Some(class)));
    }

    if details.first_appearance && !is_too_large {
        let newest_generation = if filter.has_sql_conditions() {
            add_unfiltered_errors(tx, &mut appearances).await?
        } else {
            appearances.newest_build()
        };
        for group in &mut result.groups {
            group.new_in = appearances.first_build(group.signature);
            group.is_new = group.new_in.is_some() && group.new_in == newest_generation;
        }
    }
    Ok(result)
}

/// Reads the error of each group's sample.
async fn add_errors(tx: &mut ReadTx<'_>, groups: &mut [SignatureGroup]) -> Result<()> {
    let samples: Vec<Uuid> = groups.iter().map(|group| group.sample_id).collect();
    let query = statement(ERRORS).param("dead_letters", samples);
    let rows: Vec<ErrorRow> = tx.fetch_all("read the errors", query).await?;

    let mut errors: HashMap<_, _> = rows.into_iter().map(|row| (row.id, row.error)).collect();
    for group in groups {
        group.error = errors.remove(&group.sample_id).flatten();
    }
    Ok(())
}
