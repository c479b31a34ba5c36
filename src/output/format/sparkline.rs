//! Draws sparklines, which are bar charts that fit on one line.

const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// Draws one bar for each count, scaled to the largest. Only zero gets the lowest bar.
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
