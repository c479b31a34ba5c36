//! Reads dead letters from one service, with everything that `dlq show` says about them.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::campaign::HeldCohort;
use crate::domain::correlation::Correlation;
use crate::domain::error_activity::RecentErrors;
use crate::domain::filter::MessageFilter;
use crate::domain::incarnation::Incarnation;
use crate::domain::judgement::ErrorCause;
use crate::domain::release::Rules;
use crate::error::Result;
use crate::reporting::verdicts::judge_dead_letters;
use crate::store::service::dead_letters::incarnations::{self, OtherSchemaCopies};
use crate::store::service::dead_letters::successors::{self, SuccessorFate};
use crate::store::service::dead_letters::{campaigns, damage};
use crate::store::service::messages::bodies::StoredBody;
use crate::store::service::messages::{journey, tenants};
use crate::store::{DecodedRow, ReadTx};

/// The requested dead letters and related data, as read from one service.
pub(super) struct ServiceDeadLetters {
    pub service: String,
    /// The schema that holds the dead-letter table, which several services may share.
    pub home: String,
    pub rules: Rules,
    pub incarnations: Vec<DecodedRow<Incarnation>>,
    pub missing_successors: BTreeMap<Uuid, SuccessorFate>,
    /// Those whose messages the service's own retry has damaged.
    pub damaged: BTreeSet<Uuid>,
    pub stacks: BTreeMap<String, Vec<String>>,
    pub envelopes: BTreeMap<Uuid, StoredBody>,
    pub other_schemas: OtherSchemaCopies,
    /// For each dead letter, the campaign for its error and whether it is one of the probes.
    pub campaigns: BTreeMap<Uuid, (HeldCohort, bool)>,
    /// Read only for the screen, like `causes`.
    pub tenants: BTreeMap<Uuid, String>,
    pub causes: BTreeMap<Uuid, ErrorCause>,
    pub trace_urls: BTreeMap<Uuid, String>,
    pub recent: Option<RecentErrors>,
}

impl ServiceDeadLetters {
    /// `rules` is `None` if the configured rules for verdicts are unknown.
    pub async fn read_tenants_and_causes(
        &mut self,
        tx: &mut ReadTx<'_>,
        rules: Option<&MessageFilter>,
    ) -> Result<()> {
        let readable = self.incarnations.iter().filter_map(DecodedRow::as_read);
        let (ids, letters): (Vec<_>, Vec<_>) = readable
            .map(|row| {
                (
                    row.letter.dead_letter_id,
                    DecodedRow::Read(row.letter.clone()),
                )
            })
            .unzip();
        self.tenants = tenants::fetch_by_dead_letter(tx, &ids).await?;

        if let Some(rules) = rules {
            let needs_verdicts = !letters.is_empty();
            let judgements = judge_dead_letters(tx, rules, needs_verdicts, &letters).await?;
            self.causes = ids
                .into_iter()
                .zip(judgements)
                .filter_map(|(id, judgement)| Some((id, judgement?.cause)))
                .collect();
        }
        Ok(())
    }

    pub async fn read_trace_urls(&mut self, tx: &mut ReadTx<'_>, template: &str) -> Result<()> {
        for row in self.incarnations.iter().filter_map(DecodedRow::as_read) {
            let correlations = journey::fetch_dead_letter_correlations(tx, row).await?;
            if let Some(url) = Correlation::format_url(template, &correlations) {
                self.trace_urls.insert(row.letter.dead_letter_id, url);
            }
        }
        Ok(())
    }
}

pub(super) async fn read_dead_letters(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    with_bodies: bool,
) -> Result<ServiceDeadLetters> {
    let with_full_errors = true;
    let incarnations = incarnations::fetch_for_messages(tx, ids, with_full_errors).await?;
    let dead_letter_ids: Vec<Uuid> = incarnations
        .iter()
        .map(|row| match row {
            DecodedRow::Read(row) => row.letter.dead_letter_id,
            DecodedRow::Unreadable(unreadable) => unreadable.id,
        })
        .collect();

    let mut stacks = BTreeMap::new();
    for row in incarnations.iter().filter_map(DecodedRow::as_read) {
        if let Some(id) = &row.stack_id
            && !stacks.contains_key(id)
        {
            stacks.insert(id.clone(), incarnations::fetch_stack(tx, id).await?);
        }
    }

    let letters = incarnations.iter().filter_map(DecodedRow::as_read);
    let missing_successors = successors::find_missing(tx, letters.map(|row| &row.letter)).await?;

    let count_whole_cohort = true;
    Ok(ServiceDeadLetters {
        service: tx.capabilities().service.clone(),
        home: tx.capabilities().dead_letter_schema().to_owned(),
        rules: tx.rules(),
        campaigns: campaigns::fetch_by_dead_letter(tx, &dead_letter_ids, count_whole_cohort)
            .await?,
        tenants: BTreeMap::new(),
        causes: BTreeMap::new(),
        trace_urls: BTreeMap::new(),
        recent: None,
        incarnations,
        stacks,
        missing_successors,
        damaged: damage::find_retried_by_service(tx, &dead_letter_ids).await?,
        envelopes: if with_bodies {
            incarnations::fetch_envelopes(tx, &dead_letter_ids).await?
        } else {
            BTreeMap::new()
        },
        other_schemas: if dead_letter_ids.is_empty() {
            OtherSchemaCopies::default()
        } else {
            incarnations::find_in_other_schemas(tx, &dead_letter_ids).await?
        },
    })
}
