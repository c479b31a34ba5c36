//! `whizbang finding resolve`: settles findings that a person dealt with outside.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::changes::bulk::BulkFlags;
use crate::changes::selection::check_quotes;
use crate::changes::{self, Chosen, Verb, done, moved};
use crate::context::Context;
use crate::domain::change::{Action, Objection, Outcome, Planned, Target};
use crate::domain::finding::Finding;
use crate::domain::tools::text::contains_control;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::IdArgs;
use crate::flags::reason::ChangeFlags;
use crate::store::record::findings;
use crate::store::{AuditedTx, ReadTx};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help("The findings, or the messages or sagas that they are about; `-` reads ids from standard input")))]
pub struct Resolve {
    #[command(flatten)]
    ids: IdArgs,
    /// The proof that it is settled, such as `refund 4711 booked`
    #[arg(long, value_name = "TEXT")]
    evidence: String,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Resolve {
    /// Settles the findings.
    ///
    /// # Errors
    /// Usage for empty evidence or one with control characters; schema (7) where our own schema keeps no findings; what
    /// every change may run into.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let evidence = self.evidence.trim().to_owned();
        if evidence.is_empty() {
            return Err(Error::usage("the evidence is empty")
                .hint("say what proves that it is settled: `--evidence 'refund 4711 booked'`"));
        }
        if contains_control(&evidence) {
            return Err(Error::usage("the evidence has control characters")
                .hint("write the evidence as one line of plain text"));
        }
        check_quotes(context, &self.ids.ids)?;
        let named = self.ids.read(context.console)?;
        // They are settled together, however many they are.
        let bulk = BulkFlags { chunk: Some(u32::MAX), ..BulkFlags::default() };
        changes::run(context, &Resolving { evidence }, &Chosen::named(named), &self.change, &bulk).await
    }
}

/// The verb that was planned with these parameters.
pub fn resolving(parameters: &Value) -> impl Verb + use<> {
    Resolving { evidence: parameters["evidence"].as_str().unwrap_or_default().to_owned() }
}

struct Resolving {
    evidence: String,
}

impl Resolving {
    /// The finding that an id names: its own, or the one open finding that is about it.
    fn choose(id: Uuid, found: &[Finding]) -> Planned<Finding> {
        let named: Vec<&Finding> = match found.iter().find(|finding| finding.finding_id == id) {
            Some(finding) => vec![finding],
            None => {
                let about = |finding: &&Finding| {
                    let id = id.to_string();
                    finding.key == id || finding.saga_id.as_ref() == Some(&id)
                };
                let about: Vec<&Finding> = found.iter().filter(about).collect();
                let open: Vec<&Finding> = about.iter().copied().filter(|finding| finding.is_open()).collect();
                if open.is_empty() { about } else { open }
            }
        };
        match named.as_slice() {
            [] => Planned::unknown(id, "no finding is about this id"),
            [finding] => Self::judge(id, finding),
            several => {
                let candidates: Vec<String> = several
                    .iter()
                    .map(|finding| {
                        format!("{} ({}, {})", finding.finding_id, finding.invariant, finding.state)
                    })
                    .collect();
                let message = format!(
                    "several findings are about this id; give the id of one: {}",
                    candidates.join(", ")
                );
                Planned::ambiguous(id, message)
            }
        }
    }

    fn judge(id: Uuid, finding: &Finding) -> Planned<Finding> {
        let mut objections = Vec::new();
        match finding.state.as_str() {
            "open" => {}
            "resolved" => objections.push(Objection::new("resolved", "it is settled already")),
            _ => objections
                .push(Objection::new("closed", "it is closed already: the last check did not find it again")),
        }
        let mut warnings = Vec::new();
        if finding.needs_approval {
            warnings.push("money is at risk, so a second person has to approve this".to_owned());
        }
        Planned {
            named: id,
            target: Some(Target {
                source_table: "finding".to_owned(),
                message_id: finding.finding_id,
                dead_letter_id: None,
                stream_id: None,
            }),
            objections,
            warnings,
            effect: format!(
                "settled: {} of {} opens again only if it changes",
                finding.key, finding.invariant
            ),
            facts: Some(finding.clone()),
        }
    }
}

impl Verb for Resolving {
    type Facts = Finding;

    fn action(&self) -> Action {
        Action::Resolve
    }

    fn given(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!({"evidence": self.evidence})
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Finding>>> {
        let service = tx.capabilities().service.clone();
        let keys: Vec<String> = ids.iter().map(Uuid::to_string).collect();
        let found = findings::named(tx, &[service], ids, &keys).await?;
        let mut seen: BTreeMap<Uuid, Uuid> = BTreeMap::new();
        let choose = |id: &Uuid| {
            let mut item = Self::choose(*id, &found);
            if let Some(finding) = &item.facts
                && let Some(first) = seen.insert(finding.finding_id, *id)
            {
                item.objections
                    .push(Objection::new("duplicate", format!("{first} is about the same finding")));
            }
            item
        };
        Ok(ids.iter().map(choose).collect())
    }

    fn rows(&self, item: &Planned<Finding>) -> Vec<Uuid> {
        item.facts.iter().map(|finding| finding.finding_id).collect()
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, planned: &[Planned<Finding>]) -> Result<BTreeSet<Uuid>> {
        let ids: Vec<Uuid> = planned.iter().flat_map(|item| self.rows(item)).collect();
        findings::lock(tx, &ids).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<Finding>)],
    ) -> Result<Vec<Outcome>> {
        let known: Vec<(i32, &Finding)> =
            items.iter().filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?))).collect();
        let resolved = findings::resolve(tx, &known, &self.evidence).await?;
        let outcome = |item: &Planned<Finding>| {
            let finding = item.facts.as_ref().filter(|finding| resolved.contains(&finding.finding_id));
            match finding {
                Some(finding) => {
                    let after =
                        json!({"state": "resolved", "digest": finding.digest, "evidence": self.evidence});
                    done(item, item.effect.clone(), after)
                }
                None => moved(item),
            }
        };
        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}
