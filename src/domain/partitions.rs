//! Infers a service's partition count from streams whose partition is known.

/// The service's default.
const DEFAULT_COUNT: i32 = 10_000;

/// Finds a partition count that fits all `(hash, partition)` pairs. The default wins if it fits.
/// Any other count needs at least five pairs.
pub fn infer_count(streams: &[(i32, i32)]) -> Option<i32> {
    let fits = |count: i32| {
        streams
            .iter()
            .all(|(hash, partition)| hash % count == *partition)
    };
    if fits(DEFAULT_COUNT) {
        return Some(DEFAULT_COUNT);
    }

    // Each `hash - partition` is a multiple of the count, so the count divides their GCD.
    let divisor = streams.iter().fold(0, |divisor, (hash, partition)| {
        gcd(divisor, hash - partition)
    });
    let largest = streams.iter().map(|(_, partition)| *partition).max()?;
    (divisor > largest && streams.len() > 4 && fits(divisor)).then_some(divisor)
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
        let mut odd = partitioned(64);
        odd[0].1 += 1;
        assert_eq!(infer_count(&odd), None);
    }
}
