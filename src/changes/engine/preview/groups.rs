//! Groups the items of a preview into the rows of the `plan` report.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{ObjectionKey, Preview};
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::failure_reason::FailureReason;
use crate::domain::signature::ErrorGroupKey;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, GroupSpan, MemberKinds, MemberList};

/// How many example items the `plan` report shows.
const MAX_SAMPLES: usize = 5;

/// A group of items that share a property, such as their type. It is a row of the `plan` report.
#[derive(Clone, Debug)]
pub struct PlanGroup {
    /// The name of the shared property.
    pub property: &'static str,
    pub value: String,
    pub span: GroupSpan,
    pub is_lower_bound: bool,
}

impl PlanGroup {
    fn new(by: &'static str, value: impl Into<String>, count: u64) -> Self {
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Self {
            property: by,
            value: value.into(),
            span: GroupSpan {
                count,
                ..GroupSpan::default()
            },
            is_lower_bound: false,
        }
    }

    /// Marks the count as a lower bound if `at_least` is set.
    fn with_lower_bound(self, at_least: bool) -> Self {
        Self {
            is_lower_bound: at_least,
            ..self
        }
    }
}

impl Preview {
    /// Groups all members, whether or not they would be changed.
    pub(super) async fn group_members(
        &mut self,
        tx: &mut ReadTx<'_>,
        action: ChangeAction,
        members: &MemberList,
    ) -> Result<()> {
        let summary = bulk::summarize(tx, members).await?;

        let mut groups = group_by_kind(&summary.kinds, members.count());
        if self.canary_size > 0 {
            groups.push(PlanGroup::new("canary", "", self.canary_size as u64));
        }
        groups.push(PlanGroup::new("streams", "", members.stream_count));
        let signatures = summary
            .signatures
            .into_iter()
            .map(|(signature, count)| (ErrorGroupKey(signature).to_string(), count));
        groups.extend(signature_groups(signatures));
        self.member_groups = groups;

        if action == ChangeAction::Replay {
            self.status_counts = bulk::status_warnings(&summary.kinds);
        }
        Ok(())
    }

    /// The rows of the `plan` report.
    pub fn groups(&self) -> Vec<PlanGroup> {
        let at_least = self.checked_count < self.member_count;
        let mut groups = self.member_groups.clone();

        for (ObjectionKey { code, flag }, count) in &self.objections {
            let value = match flag {
                Some(flag) => format!("{code} ({flag} overrides)"),
                None => (*code).to_owned(),
            };
            let group = PlanGroup::new("objection", value, *count);
            groups.push(group.with_lower_bound(at_least));
        }
        for (reason, count) in &self.trial_failures {
            groups.push(PlanGroup::new("objection", reason, *count));
        }
        groups.extend(self.warning_groups());
        groups.push(
            PlanGroup::new("would be done", "", self.ready_count()).with_lower_bound(at_least),
        );

        let samples = self
            .items
            .iter()
            .filter(|item| item.result == ItemResult::Done)
            .take(MAX_SAMPLES);
        for item in samples {
            let text = format!("{}: {}", item.requested_id, item.message());
            groups.push(PlanGroup::new("sample", text, 1));
        }
        groups
    }

    fn warning_groups(&self) -> Vec<PlanGroup> {
        let at_least = self.checked_count < self.member_count;
        let mut groups = Vec::new();
        for ((code, flag), count) in &self.overridden {
            let text = format!("{code}, overridden by {flag}");
            groups.push(PlanGroup::new("warning", text, *count).with_lower_bound(at_least));
        }
        let common_warnings = self.frequent_arrivals.iter().chain(&self.old_instances);
        for (text, count) in self.status_counts.iter().chain(common_warnings) {
            groups.push(PlanGroup::new("warning", text, count.unsigned_abs()));
        }
        for (count, text) in self.summary.top_warnings() {
            groups.push(PlanGroup::new("warning", text, count).with_lower_bound(at_least));
        }
        groups
    }
}

/// Makes a group of each signature and its count, the most frequent first.
fn signature_groups(counts: impl Iterator<Item = (String, i64)>) -> Vec<PlanGroup> {
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(signature, count)| (Reverse(*count), signature.clone()));
    counts
        .into_iter()
        .map(|(signature, count)| PlanGroup::new("signature", signature, count.unsigned_abs()))
        .collect()
}

/// Groups the members: the total, then by table, reason and type. If `kinds` is empty, the only
/// group is the total, with `member_count` items.
fn group_by_kind(kinds: &MemberKinds, member_count: u64) -> Vec<PlanGroup> {
    const KEYS: [&str; 4] = ["all", "table", "reason", "type"];

    if kinds.is_empty() {
        return vec![PlanGroup::new("all", "", member_count)];
    }

    let mut spans: BTreeMap<(usize, String), GroupSpan> = BTreeMap::new();
    for (kind, span) in kinds {
        let reason = kind
            .failure_reason
            .map(|number| FailureReason::from_i32(number).to_string());
        let message_type = kind.message_type.clone().unwrap_or_default();
        let values = [
            String::new(),
            kind.source_table.short_name().to_owned(),
            reason.unwrap_or_default(),
            message_type,
        ];

        for key in values.into_iter().enumerate() {
            spans.entry(key).or_default().add(*span);
        }
    }

    let mut spans: Vec<((usize, String), GroupSpan)> = spans.into_iter().collect();
    spans.sort_by_key(|((key_index, _), span)| (*key_index, Reverse(span.count)));
    spans
        .into_iter()
        .map(|((key_index, value), span)| PlanGroup {
            span,
            ..PlanGroup::new(KEYS[key_index], value, 0)
        })
        .collect()
}
