//! The eras of the administered schema, and tests that run on each of them.

use std::thread;

use whizbang::testing::whizbang_schema::SchemaShape;

use super::database::TestDatabase;

/// A version of the service's schema, defined by its capabilities (facts §0). A later era compares
/// as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Era {
    /// No dead letters.
    A,
    /// Dead letters in `public`.
    B,
    /// Event bodies have their own table, and the dead letters are in the service's schema.
    C,
    /// Inbox split in two.
    D,
    /// Recovery through the service's store functions.
    E,
    /// E with stored positions.
    EPlus,
}

impl Era {
    pub const ALL: [Self; 6] = [Self::A, Self::B, Self::C, Self::D, Self::E, Self::EPlus];

    /// The recovery_status of a dead letter whose message was requeued. From era E on, it is not
    /// marked as recovered until the message is processed.
    pub fn status_once_back(self) -> i32 {
        if self >= Self::E { 1 } else { 3 }
    }

    /// The name in lower case, as in file names.
    pub fn letter(self) -> &'static str {
        match self {
            Self::A => "a",
            Self::B => "b",
            Self::C => "c",
            Self::D => "d",
            Self::E => "e",
            Self::EPlus => "e_plus",
        }
    }

    /// How far the files of `migrations/whizbang` are applied. Eras A and B are made by changing
    /// era C.
    pub fn shape(self) -> SchemaShape {
        match self {
            Self::A | Self::B | Self::C => SchemaShape::C,
            Self::D => SchemaShape::D,
            Self::E => SchemaShape::E,
            Self::EPlus => SchemaShape::Complete,
        }
    }

    /// The schema that holds wh_dead_letters.
    pub fn dead_letter_schema(self) -> &'static str {
        if self == Self::B {
            "public"
        } else {
            super::database::SCHEMA
        }
    }
}

/// The era on which `cargo test` runs a test function.
///
/// It depends only on the function's name, so adding or moving a test doesn't change the era of any
/// other.
pub fn default_era(function: &str, eras: &[Era]) -> Era {
    let checksum: usize = function.bytes().map(usize::from).sum();
    eras[checksum % eras.len()]
}

/// The eras on which only the full suite runs a test function.
pub fn other_eras(function: &str, eras: &[Era]) -> Vec<Era> {
    let default = default_era(function, eras);
    eras.iter().copied().filter(|era| *era != default).collect()
}

/// Runs a test function on each era in turn, and fails if it failed on any.
///
/// Each run gets a thread that is named like a test, such as `park::a_rule::era_d`. A panic
/// therefore names its era, and each run has its own time limit.
pub fn run_on(eras: &[Era], module_path: &str, test: impl AsyncFn(TestDatabase) + Sync) {
    let (_, test_name) = module_path.split_once("::").unwrap();

    let mut failed = Vec::new();
    for &era in eras {
        let thread = thread::Builder::new().name(format!("{test_name}::era_{}", era.letter()));
        let run = || {
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .unwrap();
            runtime.block_on(async { test(TestDatabase::new(era).await).await });
        };

        let result = thread::scope(|scope| thread.spawn_scoped(scope, run).unwrap().join());
        if result.is_err() {
            failed.push(era);
        }
    }

    assert!(failed.is_empty(), "the test failed on eras {failed:?}");
}

/// Turns each `async fn name(db: TestDatabase)` into tests for eras B, C, D and E+. See
/// [`on_eras!`].
///
/// Era E is left out, because it is E+ without positions. See [`on_every_era_and_e!`].
#[macro_export]
macro_rules! on_every_era {
    ($($tests:tt)+) => {
        $crate::on_eras!([era_b B, era_c C, era_d D, era_e_plus EPlus] $($tests)+);
    };
}

/// Like [`on_every_era!`], plus era E. Use it for tests that depend on how a message comes back, or
/// on its place in the stream.
#[macro_export]
macro_rules! on_every_era_and_e {
    ($($tests:tt)+) => {
        $crate::on_eras!([era_b B, era_c C, era_d D, era_e E, era_e_plus EPlus] $($tests)+);
    };
}

/// Like [`on_every_era!`], but without era B.
#[macro_export]
macro_rules! on_newer_eras {
    ($($tests:tt)+) => {
        $crate::on_eras!([era_c C, era_d D, era_e_plus EPlus] $($tests)+);
    };
}

/// Like [`on_every_era!`], but only for eras E and E+.
#[macro_export]
macro_rules! on_era_e {
    ($($tests:tt)+) => {
        $crate::on_eras!([era_e E, era_e_plus EPlus] $($tests)+);
    };
}

/// Turns each `async fn name(db: TestDatabase)` into tests on the listed eras.
///
/// - `on_eras!([era_d D, era_e E] one, two)` makes `one::default_era`, which `cargo test` runs, and
///   `one::other_eras`, which `cargo test -- --ignored` runs. See [`default_era`].
/// - `on_eras!([era_d D, era_e E] always: one, two)` makes `one::era_d` and `one::era_e`, and
///   `cargo test` runs both. Use it for quick tests whose assertions differ between eras.
/// - `on_eras!([era_d D, era_e E] slow: one, two)` makes the same tests, but only
///   `cargo test -- --ignored` runs them.
///
/// List the eras oldest first. The functions stay outside the macro, so that rustfmt and editors
/// see them.
#[macro_export]
macro_rules! on_eras {
    ($eras:tt always: $($name:ident),+ $(,)?) => {
        $($crate::on_eras!(@test_per_era $eras $name is_slow: false);)+
    };
    ($eras:tt slow: $($name:ident),+ $(,)?) => {
        $($crate::on_eras!(@test_per_era $eras $name is_slow: true);)+
    };
    ([$test:ident $era:ident] $($name:ident),+ $(,)?) => {
        $crate::on_eras!([$test $era] always: $($name),+);
    };
    ($eras:tt $($name:ident),+ $(,)?) => {
        $($crate::on_eras!(@default_and_others $eras $name);)+
    };

    (@test_per_era [$($test:ident $era:ident),+] $name:ident is_slow: $is_slow:tt) => {
        mod $name {
            use $crate::support::database::TestDatabase;
            use $crate::support::era::Era;

            $(
                #[tokio::test]
                #[cfg_attr($is_slow, ignore = "full suite")]
                async fn $test() {
                    super::$name(TestDatabase::new(Era::$era).await).await;
                }
            )+
        }
    };
    (@default_and_others [$($test:ident $era:ident),+] $name:ident) => {
        mod $name {
            use $crate::support::era::{self, Era};

            const ERAS: &[Era] = &[$(Era::$era),+];

            #[test]
            fn default_era() {
                let default = era::default_era(stringify!($name), ERAS);
                era::run_on(&[default], module_path!(), super::$name);
            }

            #[test]
            #[ignore = "full suite"]
            fn other_eras() {
                let others = era::other_eras(stringify!($name), ERAS);
                era::run_on(&others, module_path!(), super::$name);
            }
        }
    };
}

#[test]
fn a_test_runs_on_each_of_its_eras_exactly_once() {
    let eras = [Era::B, Era::C, Era::D, Era::EPlus];
    let functions = ["rule_a", "rule_b", "rule_c", "rule_d"];

    for function in functions {
        let mut covered = other_eras(function, &eras);
        covered.push(default_era(function, &eras));
        covered.sort();
        assert_eq!(covered, eras);
    }

    let mut defaults = functions.map(|function| default_era(function, &eras));
    defaults.sort();
    assert_eq!(defaults, eras, "the defaults are spread over all eras");
}
