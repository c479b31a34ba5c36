//! Infers a service's partition count from streams whose partition is known.

/// The service's default partition count.
pub const DEFAULT_COUNT: i32 = 10_000;
/// The number of streams needed to infer any other count.
const MIN_STREAMS: usize = 5;

/// Finds a partition count that is consistent with all `(hash, partition)` pairs, preferring the
/// default.
pub fn infer_count(streams: &[(i32, i32)]) -> Option<i32> {
    let is_consistent = |count: i32| {
        streams
            .iter()
            .all(|(hash, partition)| hash % count == *partition)
    };
    if is_consistent(DEFAULT_COUNT) {
        return Some(DEFAULT_COUNT);
    }

    // Each `hash - partition` is a multiple of the count, so the count divides their GCD.
    let divisor = streams.iter().fold(0, |divisor, (hash, partition)| {
        gcd(divisor, hash - partition)
    });
    let largest_partition = streams.iter().map(|(_, partition)| *partition).max()?;
    (divisor > largest_partition && streams.len() >= MIN_STREAMS && is_consistent(divisor))
        .then_some(divisor)
}

fn gcd(a: i32, b: i32) -> i32 {
    if b == 0 {
        a.saturating_abs()
    } else {
        gcd(b, a % b)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitioned(count: i32) -> Vec<(i32, i32)> {
        let hashes = [
            812_345_671,
            1_998_877_123,
            5_551_234,
            774_411_009,
            1_230_000_457,
            99_887_766,
        ];

        hashes
            .into_iter()
            .map(|hash| (hash, hash % count))
            .collect()
    }

    #[test]
    fn the_count_is_inferred_from_streams() {
        assert_eq!(infer_count(&partitioned(10_000)), Some(10_000));
        assert_eq!(infer_count(&partitioned(64)), Some(64));
        assert_eq!(infer_count(&partitioned(2_048)), Some(2_048));
        assert_eq!(infer_count(&[]), Some(10_000));
    }

    #[test]
    fn inconsistent_partitions_give_no_count() {
        let mut streams = partitioned(64);
        streams[0].1 += 1;
        assert_eq!(infer_count(&streams), None);
    }
}
