//! Collects the members of each error group, and sums them up.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use uuid::Uuid;

use super::{MAX_NEWEST_IDS, SignatureGroup};
use crate::base::instant::Instant;
use crate::domain::signature::ErrorSignature;
use crate::domain::tables::WorkTable;
use crate::store::service::filters::verdict_filter::{AdmittedRows, DeadLetterFailure};

const MAX_FINGERPRINTS: usize = 10;

/// The dead letters that were read. Whether one passes the filter is known only after all were.
#[derive(Default)]
pub(super) struct GroupMembers {
    by_signature: HashMap<Option<ErrorSignature>, Vec<Member>>,
    labels: Vec<MemberLabels>,
    label_indexes: HashMap<MemberLabels, usize>,
}

struct Member {
    id: Uuid,
    stream_id: Option<Uuid>,
    at: Instant,
    label_index: usize,
    needs_decision: bool,
    is_open: bool,
    is_of_projection: bool,
}

/// The texts of a member, which are stored once for all members that share them.
#[derive(Clone, PartialEq, Eq, Hash)]
struct MemberLabels {
    message_type: Option<String>,
    fingerprint: Option<String>,
}

impl GroupMembers {
    pub fn add(&mut self, letter: DeadLetterFailure, signature: Option<ErrorSignature>) {
        let labels = MemberLabels {
            message_type: letter.failure.message_type,
            fingerprint: letter.fingerprint,
        };
        let label_index = *self
            .label_indexes
            .entry(labels)
            .or_insert_with_key(|labels| {
                self.labels.push(labels.clone());
                self.labels.len() - 1
            });

        self.by_signature
            .entry(signature)
            .or_default()
            .push(Member {
                id: letter.failure.id,
                stream_id: letter.stream_id,
                at: letter.dead_lettered_at,
                label_index,
                needs_decision: letter.needs_decision,
                is_open: letter.is_open,
                is_of_projection: letter.failure.source_table.is(WorkTable::Perspective),
            });
    }

    /// Sums up the admitted members. The groups lack their errors, classes and first appearances.
    pub fn into_groups(self, admitted: &AdmittedRows) -> Vec<SignatureGroup> {
        let mut groups = Vec::new();
        for (signature, mut members) in self.by_signature {
            members.retain(|member| admitted.has_dead_letter(member.id));
            members.sort_unstable_by_key(|member| Reverse((member.at, member.id)));
            groups.extend(sum_up(signature, &members, &self.labels));
        }
        groups
    }
}

/// Describes a group whose members are sorted newest first. Returns `None` if there are none.
fn sum_up(
    signature: Option<ErrorSignature>,
    members: &[Member],
    labels: &[MemberLabels],
) -> Option<SignatureGroup> {
    let newest = members.first()?;
    let oldest = members.last()?;

    let streams: HashSet<Uuid> = members
        .iter()
        .filter_map(|member| member.stream_id)
        .collect();
    let undecided = members.iter().filter(|member| member.needs_decision);
    let label_indexes: BTreeSet<usize> = members.iter().map(|member| member.label_index).collect();
    let distinct = |label: fn(&MemberLabels) -> Option<String>| -> BTreeSet<String> {
        let indexes = label_indexes.iter();
        indexes.filter_map(|&index| label(&labels[index])).collect()
    };
    let fingerprints = distinct(|labels| labels.fingerprint.clone());

    Some(SignatureGroup {
        signature,
        count: members.len() as i64,
        needs_decision: undecided.count() as i64,
        streams: streams.len() as i64,
        oldest: oldest.at,
        newest: newest.at,
        new_in: None,
        is_new: false,
        sample_id: newest.id,
        error: None,
        fingerprints: fingerprints.into_iter().take(MAX_FINGERPRINTS).collect(),
        classes: BTreeMap::new(),
        is_open: members.iter().any(|member| member.is_open),
        is_of_projection: members.iter().all(|member| member.is_of_projection),
        message_types: Vec::from_iter(distinct(|labels| labels.message_type.clone())),
        newest_ids: members
            .iter()
            .take(MAX_NEWEST_IDS)
            .map(|member| member.id)
            .collect(),
    })
}
