//! Finds the generation in which each error first appeared.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use sqlx::FromRow;

use crate::base::instant::Instant;
use crate::domain::dead_letter::is_build;
use crate::domain::signature::{ErrorSignature, SignatureCache, exception_type};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters;
use crate::store::service::fragments::FILTERED_DEAD_LETTERS;

queries! {
    FIRST_SEEN = [FILTERED_DEAD_LETTERS, include_str!("first_seen.sql")],
        needs: ["wh_dead_letters"];
    GENERATIONS = [include_str!("generations.sql")], needs: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct FirstSeenRow {
    #[sqlx(try_from = "LossyText")]
    text: Option<String>,
    generation: String,
    first_at: Instant,
}

#[derive(FromRow)]
struct GenerationNameRow {
    generation: String,
}

/// An error, and when it appeared.
#[derive(Clone, Copy)]
pub(super) struct ErrorSighting<'r> {
    pub text: Option<&'r str>,
    pub signature: Option<ErrorSignature>,
    pub generation: &'r str,
    pub at: Instant,
}

/// The first appearance of a signature, ignoring the filter.
struct FirstAppearance {
    first_at: Instant,
    new_in: String,
    /// A name that occurs in every text with this signature.
    exception_type: Option<String>,
}

/// The signatures of the error texts that were read, and where each first appeared.
#[derive(Default)]
pub(super) struct FirstAppearances {
    by_signature: HashMap<Option<ErrorSignature>, FirstAppearance>,
    /// When each generation's first dead letter was created.
    generations: BTreeMap<String, Instant>,
}

impl FirstAppearances {
    pub fn add(&mut self, error: ErrorSighting<'_>) {
        let first_at = self
            .generations
            .entry(error.generation.to_owned())
            .or_insert(error.at);
        *first_at = error.at.min(*first_at);

        let first = self
            .by_signature
            .entry(error.signature)
            .or_insert_with(|| FirstAppearance {
                first_at: error.at,
                new_in: error.generation.to_owned(),
                exception_type: error.text.and_then(exception_type).map(str::to_owned),
            });
        if error.at < first.first_at {
            first.first_at = error.at;
            error.generation.clone_into(&mut first.new_in);
        }
    }

    /// The time by which every signature had appeared.
    fn last_first_appearance(&self) -> Option<Instant> {
        let times = self.by_signature.values().map(|first| first.first_at);
        times.max()
    }

    pub fn newest_build(&self) -> Option<String> {
        self.generations
            .iter()
            .filter(|(generation, _)| is_build(generation))
            .max_by_key(|(_, first_at)| **first_at)
            .map(|(generation, _)| generation.clone())
    }

    /// The generation in which `signature` first appeared, if that is a build.
    pub fn first_build(&self, signature: Option<ErrorSignature>) -> Option<String> {
        self.by_signature
            .get(&signature)
            .filter(|first| is_build(&first.new_in))
            .map(|first| first.new_in.clone())
    }

    /// LIKE patterns that match all texts with these signatures. `None` if an error names no type.
    fn type_patterns(&self) -> Option<BTreeSet<String>> {
        self.by_signature
            .iter()
            .filter(|(signature, _)| signature.is_some())
            .map(|(_, first)| Some(format!("%{}%", first.exception_type.as_ref()?)))
            .collect()
    }
}

/// Adds the earlier dead letters outside the filter to `index`, because an error may have first
/// appeared among them. Returns the newest generation.
pub(super) async fn add_unfiltered_errors(
    tx: &mut ReadTx<'_>,
    index: &mut FirstAppearances,
) -> Result<Option<String>> {
    let query = filters::bind_empty_filter(FIRST_SEEN, tx)
        .param("patterns", index.type_patterns().map(Vec::from_iter))
        .param("before", index.last_first_appearance());

    let mut signatures = SignatureCache::default();
    tx.for_each_row("read the errors", query, |row: FirstSeenRow| {
        let text = row.text.as_deref();
        index.add(ErrorSighting {
            text,
            signature: signatures.get(text),
            generation: &row.generation,
            at: row.first_at,
        });
    })
    .await?;

    let newest: Option<GenerationNameRow> = tx
        .fetch_optional("read the generations", statement(GENERATIONS))
        .await?;
    Ok(newest.map(|row| row.generation))
}
