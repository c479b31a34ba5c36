//! Draws sparklines, which are bar charts that fit on one line.

const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
const ASCII_BARS: [char; 8] = ['_', '.', ',', ':', '-', '=', '*', '#'];

/// Draws one bar for each count, scaled to the largest. Only zero gets the lowest bar.
pub fn sparkline(counts: &[i64]) -> String {
    draw(counts, BARS)
}

/// Like [`sparkline`], for a locale that isn't UTF-8.
pub fn ascii_sparkline(counts: &[i64]) -> String {
    draw(counts, ASCII_BARS)
}

fn draw(counts: &[i64], bars: [char; 8]) -> String {
    let largest = counts
        .iter()
        .copied()
        .max()
        .unwrap_or_default()
        .max(1)
        .unsigned_abs();
    let height = |count: &i64| (count.unsigned_abs() * (bars.len() as u64 - 1)).div_ceil(largest);

    counts
        .iter()
        .filter_map(|count| bars.get(usize::try_from(height(count)).ok()?))
        .collect()
}
