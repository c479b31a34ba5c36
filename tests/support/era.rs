//! The eras of the administered schema, and tests that run on each of them.

use whizbang::testing::whizbang_schema::Shape;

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
    pub fn shape(self) -> Shape {
        match self {
            Self::A | Self::B | Self::C => Shape::C,
            Self::D => Shape::D,
            Self::E => Shape::E,
            Self::EPlus => Shape::Complete,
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

/// Turns each `async fn name(db: TestDatabase)` into tests for eras B, C, D and E+. See
/// [`on_eras!`].
///
/// Era E is left out, because it is E+ without positions. See [`on_every_era_and_e!`].
#[macro_export]
macro_rules! on_every_era {
    ($($tests:tt)+) => { $crate::on_eras!([era_b B, era_c C, era_d D, era_e_plus EPlus] $($tests)+); };
}

/// Like [`on_every_era!`], plus era E. Use it for tests that depend on how a message comes back, or
/// on its place in the stream.
#[macro_export]
macro_rules! on_every_era_and_e {
    ($($tests:tt)+) => { $crate::on_eras!([era_b B, era_c C, era_d D, era_e E, era_e_plus EPlus] $($tests)+); };
}

/// Like [`on_every_era!`], but without era B.
#[macro_export]
macro_rules! on_newer_eras {
    ($($tests:tt)+) => { $crate::on_eras!([era_c C, era_d D, era_e_plus EPlus] $($tests)+); };
}

/// Like [`on_every_era!`], but only for eras E and E+.
#[macro_export]
macro_rules! on_era_e {
    ($($tests:tt)+) => { $crate::on_eras!([era_e E, era_e_plus EPlus] $($tests)+); };
}

/// Turns each `async fn name(db: TestDatabase)` into a test for each listed era, named like
/// `name::era_d`.
///
/// - `on_eras!([era_d D, era_e E] one, two)`: `cargo test` runs each function on one era. The first
///   gets the newest era, the next one the era before it, and so on in a circle.
///   `cargo test -- --ignored` runs the other eras.
/// - `on_eras!([era_d D, era_e E] always: one, two)`: `cargo test` runs all eras. Use it for quick
///   tests whose assertions differ between eras.
/// - `on_eras!([era_d D, era_e E] slow: one, two)`: only `cargo test -- --ignored` runs them.
///
/// List the eras oldest first. The functions stay outside the macro, so that rustfmt and editors
/// see them.
#[macro_export]
macro_rules! on_eras {
    ([$($test:ident $era:ident),+] always: $($name:ident),+ $(,)?) => {
        $crate::on_eras!(@each [$($test $era)+] [] $($name)+);
    };
    ([$($test:ident $era:ident),+] slow: $($name:ident),+ $(,)?) => {
        $crate::on_eras!(@each [] [$($test $era)+] $($name)+);
    };
    ([$($test:ident $era:ident),+] $($name:ident),+ $(,)?) => {
        $crate::on_eras!(@reverse [$($test $era)+] [] $($name)+);
    };

    (@reverse [$test:ident $era:ident $($newer:ident)*] [$($older:ident)*] $($name:ident)+) => {
        $crate::on_eras!(@reverse [$($newer)*] [$test $era $($older)*] $($name)+);
    };
    (@reverse [] $eras:tt $($name:ident)+) => { $crate::on_eras!(@rotate $eras $($name)+); };

    (@rotate [$test:ident $era:ident $($others:ident)*] $name:ident $($rest:ident)*) => {
        $crate::on_eras!(@one [$test $era] [$($others)*] $name);
        $crate::on_eras!(@rotate [$($others)* $test $era] $($rest)*);
    };
    (@rotate $eras:tt) => {};

    (@each $default:tt $ignored:tt $($name:ident)+) => { $($crate::on_eras!(@one $default $ignored $name);)+ };

    (@one [$($test:ident $era:ident)*] [$($ignored_test:ident $ignored_era:ident)*] $name:ident) => {
        mod $name {
            use $crate::support::database::TestDatabase;
            use $crate::support::era::Era;

            $(#[tokio::test]
            async fn $test() {
                super::$name(TestDatabase::new(Era::$era).await).await;
            })*

            $(#[tokio::test]
            #[ignore = "full suite"]
            async fn $ignored_test() {
                super::$name(TestDatabase::new(Era::$ignored_era).await).await;
            })*
        }
    };
}
