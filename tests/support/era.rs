//! The eras of the administered schema, and tests that run on each of them.

use whizbang::testing::whizbang_schema::Shape;

/// A version of the service's schema, defined by its capabilities (facts §0). A later era compares as greater.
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
    /// The recovery_status of a dead letter whose message was put back. From era E on, it is not marked as recovered
    /// until the message is processed.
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

    /// How far the files of `migrations/whizbang` are applied. Eras A and B are made by changing era C.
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
        if self == Self::B { "public" } else { super::database::SCHEMA }
    }
}

/// Turns each `async fn name(db: TestDatabase)` into tests for eras B, C, D and E+, named like `name::era_b`.
///
/// Era E is left out, because it is E+ without positions. See [`on_every_era_and_e!`].
///
/// The functions stay outside the macro, so that rustfmt and editors see them.
#[macro_export]
macro_rules! on_every_era {
    ($($name:ident),+ $(,)?) => { $crate::on_eras!([era_b B, era_c C, era_d D, era_e_plus EPlus] $($name),+); };
}

/// Like [`on_every_era!`], plus era E. Use it for tests that depend on how a message comes back, or on its place in the
/// stream.
#[macro_export]
macro_rules! on_every_era_and_e {
    ($($name:ident),+ $(,)?) => {
        $crate::on_eras!([era_b B, era_c C, era_d D, era_e E, era_e_plus EPlus] $($name),+);
    };
}

/// Like [`on_every_era!`], but without era B. Use it for slow tests.
#[macro_export]
macro_rules! on_newer_eras {
    ($($name:ident),+ $(,)?) => { $crate::on_eras!([era_c C, era_d D, era_e_plus EPlus] $($name),+); };
}

/// Like [`on_every_era!`], but only for eras E and E+.
#[macro_export]
macro_rules! on_era_e {
    ($($name:ident),+ $(,)?) => { $crate::on_eras!([era_e E, era_e_plus EPlus] $($name),+); };
}

/// Makes a test on each of the named eras: `on_eras!([era_d D, era_e E] name)`.
#[macro_export]
macro_rules! on_eras {
    ($eras:tt $($name:ident),+ $(,)?) => { $($crate::on_eras!(@one $eras $name);)+ };
    (@one [$($test:ident $era:ident),+] $name:ident) => {
        mod $name {
            use $crate::support::database::TestDatabase;
            use $crate::support::era::Era;

            $(#[tokio::test]
            async fn $test() {
                super::$name(TestDatabase::new(Era::$era).await).await;
            })+
        }
    };
}
