//! The rules of `finding resolve`, which closes findings that an operator has dealt with.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::changes::{ItemBatch, Locks, OnLocked, RunnableMessage, Verb, done, moved};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::finding::InvariantFinding;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::tables::ItemTable;
use crate::error::Result;
use crate::store::operator::findings;
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct ResolveFindingVerb {
    pub evidence: String,
}

impl ResolveFindingVerb {
    /// Picks the finding with this id, or else the only open finding whose key or saga has this id.
    fn choose_finding(
        id: Uuid,
        known_findings: &[InvariantFinding],
    ) -> PlannedItem<InvariantFinding> {
        match Self::candidates(id, known_findings).as_slice() {
            [] => PlannedItem::not_found(id, "no finding matches this id"),
            [finding] => Self::plan_item(id, finding),
            several => {
                let candidates: Vec<String> = several
                    .iter()
                    .map(|finding| {
                        format!(
                            "{} ({}, {})",
                            finding.finding_id, finding.invariant, finding.state
                        )
                    })
                    .collect();
                let message = format!(
                    "Several findings match this id. Specify one of {}.",
                    candidates.join(", ")
                );
                PlannedItem::ambiguous(id, message)
            }
        }
    }

    /// Returns the finding with this id. Otherwise returns the findings whose key or saga has this
    /// id, limited to the open ones if there are any.
    fn candidates(id: Uuid, known_findings: &[InvariantFinding]) -> Vec<&InvariantFinding> {
        if let Some(finding) = known_findings
            .iter()
            .find(|finding| finding.finding_id == id)
        {
            return vec![finding];
        }

        let key = id.to_string();
        let mut related: Vec<&InvariantFinding> = known_findings
            .iter()
            .filter(|finding| finding.key == key || finding.saga_id.as_ref() == Some(&key))
            .collect();
        if related.iter().any(|finding| finding.is_open()) {
            related.retain(|finding| finding.is_open());
        }
        related
    }

    fn plan_item(id: Uuid, finding: &InvariantFinding) -> PlannedItem<InvariantFinding> {
        let mut objections = Vec::new();
        match finding.state.as_str() {
            "open" => {}
            "resolved" => objections.push(Objection::new(
                ObjectionCode::Resolved,
                "it is already resolved",
            )),
            _ => objections.push(Objection::new(
                ObjectionCode::Closed,
                "it is already closed because the latest check didn't find it",
            )),
        }

        let mut warnings = Vec::new();
        if finding.needs_approval {
            warnings.push(Warning::general(
                "This needs approval, because money is at risk.",
            ));
        }

        PlannedItem {
            requested_id: id,
            target: Some(ItemTarget {
                source_table: ItemTable::Finding.into(),
                message_id: finding.finding_id,
                dead_letter_id: None,
                stream_id: None,
            }),
            objections,
            warnings,
            effects: vec![Effect::new(
                format!(
                    "The finding of {} for {} reopens only if it changes.",
                    finding.invariant, finding.key
                ),
                "They reopen only if they change.",
            )],
            facts: Some(finding.clone()),
        }
    }
}

/// Reads the findings whose own id, key or saga id is in `ids`.
async fn read_findings(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<InvariantFinding>> {
    let service = tx.capabilities().service.clone();
    let keys: Vec<String> = ids.iter().map(Uuid::to_string).collect();
    findings::look_up(tx, &[service], ids, &keys).await
}

impl Verb for ResolveFindingVerb {
    type Facts = InvariantFinding;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Resolve
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!(self)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<InvariantFinding>>> {
        let known_findings = read_findings(tx, batch.ids).await?;

        let mut id_by_finding: BTreeMap<Uuid, Uuid> = BTreeMap::new();
        let mut planned = Vec::with_capacity(batch.ids.len());
        for &id in batch.ids {
            let mut item = Self::choose_finding(id, &known_findings);
            if let Some(finding) = &item.facts
                && let Some(earlier_id) = id_by_finding.insert(finding.finding_id, id)
            {
                let message = format!("The same finding was also specified as {earlier_id}.");
                item.objections
                    .push(Objection::new(ObjectionCode::Duplicate, message));
            }
            planned.push(item);
        }
        Ok(planned)
    }

    fn makes_runnable<'i>(
        &self,
        _: &'i PlannedItem<InvariantFinding>,
    ) -> Option<RunnableMessage<'i>> {
        None
    }

    fn rows_to_lock(&self, item: &PlannedItem<InvariantFinding>) -> Vec<Uuid> {
        item.facts
            .iter()
            .map(|finding| finding.finding_id)
            .collect()
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        _: OnLocked,
    ) -> Result<Locks> {
        let known_findings = read_findings(tx, batch.ids).await?;
        let planned: Vec<PlannedItem<InvariantFinding>> = batch
            .ids
            .iter()
            .map(|&id| Self::choose_finding(id, &known_findings))
            .collect();
        let rows: Vec<Uuid> = planned
            .iter()
            .flat_map(|item| self.rows_to_lock(item))
            .collect();
        Ok(Locks::new(findings::lock(tx, &rows).await?, planned))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<InvariantFinding>)],
    ) -> Result<Vec<ItemOutcome>> {
        let to_resolve: Vec<(i32, &InvariantFinding)> = items
            .iter()
            .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
            .collect();
        let resolved = findings::resolve(tx, &to_resolve, &self.evidence).await?;

        let outcomes = items.iter().map(|(_, item)| match &item.facts {
            Some(finding) if resolved.contains(&finding.finding_id) => {
                let after = json!({
                    "state": "resolved",
                    "digest": finding.digest,
                    "evidence": self.evidence,
                });
                done(item, after)
            }
            _ => moved(item),
        });
        Ok(outcomes.collect())
    }
}
