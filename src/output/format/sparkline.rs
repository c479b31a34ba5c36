//! A chart of one line.

const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// One bar for each count, relative to the largest. Only zero gets the lowest bar.
pub fn sparkline(counts: &[i64]) -> String {
    let largest = counts
        .iter()
        .copied()
        .max()
        .unwrap_or_default()
        .max(1)
        .unsigned_abs();
    let height = |count: &i64| (count.unsigned_abs() * (BARS.len() as u64 - 1)).div_ceil(largest);

    counts
        .iter()
        .filter_map(|count| BARS.get(usize::try_from(height(count)).ok()?))
        .collect()
}
