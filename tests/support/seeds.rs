//! The seeds of the model-based tests.
//!
//! They are fixed, so that a failure can be repeated. `WHIZBANG_MODEL_SEEDS=100..400` chooses
//! others for a longer run.

use std::ops::Range;

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

/// The seeds to run, which are the first `count` by default.
pub fn seeds(count: u64) -> Range<u64> {
    let Ok(range) = std::env::var("WHIZBANG_MODEL_SEEDS") else {
        return 0..count;
    };
    let (first, end) = range
        .split_once("..")
        .expect("WHIZBANG_MODEL_SEEDS is a range such as 100..400");
    first.parse().unwrap()..end.parse().unwrap()
}

/// Generates a value from `strategy`. The same seed always gives the same value.
pub fn generate<S: Strategy>(strategy: S, seed: u64) -> S::Value {
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4));
    strategy
        .new_tree(&mut TestRunner::new_with_rng(Config::default(), rng))
        .unwrap()
        .current()
}
