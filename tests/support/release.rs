//! The released versions. Their files in `tests/fixtures/released` never change.

use std::path::{Path, PathBuf};

/// A release, named after its commit because the first two both call themselves 0.1.0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Release(&'static str);

impl Release {
    pub const FIRST: Self = Self("130171d");
    pub const SECOND: Self = Self("1f0b279");
    pub const THIRD: Self = Self("c641d06");
    pub const FOURTH: Self = Self("bb15ff6");
    pub const FIFTH: Self = Self("0da195f");
    pub const SIXTH: Self = Self("0fe407a");
    pub const SEVENTH: Self = Self("647c236");
    pub const EIGHTH: Self = Self("8c4fc21");
    pub const NINTH: Self = Self("43388ce");
    pub const TENTH: Self = Self("dc6db82");
    pub const ELEVENTH: Self = Self("50dea2d");
    pub const TWELFTH: Self = Self("91c8b91");

    pub fn commit(self) -> &'static str {
        self.0
    }

    pub fn path(self, file: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("tests/fixtures/released")
            .join(self.0)
            .join(file)
    }

    pub fn read(self, file: &str) -> String {
        let path = self.path(file);
        std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }
}
