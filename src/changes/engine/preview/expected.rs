//! The numbers that a preview shows. They are exact if every member was checked, and otherwise
//! scaled up from the sample.

use super::{ItemProspect, Preview, SkipReason};

/// How many members are expected to have each prospect. They add up to the number of members.
#[derive(Clone, Copy, Debug)]
pub struct ExpectedCounts {
    ready: u64,
    at_risk: u64,
    behind_risk: u64,
    skipped: u64,
}

impl ExpectedCounts {
    pub fn of(self, prospect: ItemProspect) -> u64 {
        match prospect {
            ItemProspect::Ready => self.ready,
            ItemProspect::AtRisk => self.at_risk,
            ItemProspect::BehindRisk => self.behind_risk,
            ItemProspect::Skipped => self.skipped,
        }
    }

    /// How many are changed if the operator confirms at the prompt.
    pub fn changed(self) -> u64 {
        self.ready + self.at_risk + self.behind_risk
    }
}

impl Preview {
    /// Whether only a sample of the members was checked.
    pub fn is_estimated(&self) -> bool {
        self.checked_count > 0 && !self.covers_all_members()
    }

    /// If no member was checked, all count as ready.
    pub fn expected_counts(&self) -> ExpectedCounts {
        let mut counts = [
            self.ready_count(),
            self.offer.count - self.offer.follower_count,
            self.offer.follower_count,
            self.skipped_count(),
        ];
        if self.checked_count == 0 {
            counts[0] = self.member_count;
        }
        scale_to_total(counts.iter_mut().collect(), self.member_count);

        let [ready, at_risk, behind_risk, skipped] = counts;
        ExpectedCounts {
            ready,
            at_risk,
            behind_risk,
            skipped,
        }
    }

    /// Lists why members are expected to be skipped, the most frequent reason first.
    pub fn expected_skip_reasons(&self) -> Vec<SkipReason> {
        if !self.is_estimated() {
            return self.skips.list();
        }

        let mut reasons = self.skips.list_for_sample();
        let counts = reasons.iter_mut().map(|reason| &mut reason.count);
        scale_to_total(counts.collect(), self.expected_counts().skipped);
        reasons
    }
}

/// Scales the counts in proportion, so that they add up to `total`. The largest takes the rounding
/// error, and a small one is not rounded down to nothing.
pub(super) fn scale_to_total(mut counts: Vec<&mut u64>, total: u64) {
    counts.retain(|count| **count > 0);
    counts.sort();
    let sum: u64 = counts.iter().map(|count| **count).sum();
    let Some((largest, others)) = counts.split_last_mut() else {
        return;
    };

    let mut remaining = total;
    for count in others {
        **count = ((**count * total + sum / 2) / sum).max(1).min(remaining);
        remaining -= **count;
    }
    **largest = remaining;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scaled<const N: usize>(mut counts: [u64; N], total: u64) -> [u64; N] {
        scale_to_total(counts.iter_mut().collect(), total);
        counts
    }

    #[test]
    fn scaled_counts_add_up_and_keep_what_is_rare() {
        assert_eq!(scaled([3, 0, 1], 4), [3, 0, 1]);
        assert_eq!(scaled([1, 1, 1], 100), [33, 33, 34]);
        assert_eq!(scaled([1000, 1], 100), [99, 1]);
        assert_eq!(scaled([5, 1], 0), [0, 0]);
    }
}
