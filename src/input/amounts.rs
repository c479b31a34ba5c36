//! Parses amounts with a decimal point or comma and optional thousands separators.
//!
//! `1.228` is ambiguous. Either the rest of the column or the user has to settle it.

use clap::ValueEnum;

use crate::base::amount::{Amount, InvalidAmount};

/// The decimal separator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DecimalMark {
    /// `1,228.98`
    Point,
    /// `1.228,98`
    Comma,
}

impl DecimalMark {
    const fn sign(self) -> char {
        match self {
            Self::Point => '.',
            Self::Comma => ',',
        }
    }

    const fn other(self) -> Self {
        match self {
            Self::Point => Self::Comma,
            Self::Comma => Self::Point,
        }
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Point => "decimal point",
            Self::Comma => "decimal comma",
        }
    }
}

pub fn parse(text: &str, mark: DecimalMark) -> Result<Amount, InvalidAmount> {
    let text = text.trim();
    let (sign, unsigned) = match text.strip_prefix(['-', '\u{2212}']) {
        Some(rest) => ("-", rest),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let (whole, part) = unsigned.split_once(mark.sign()).unwrap_or((unsigned, ""));
    let whole = without_groups(whole, mark.other().sign()).ok_or(InvalidAmount::NotDecimal)?;

    // Allow only digits in the fraction, so that a second sign cannot slip in.
    if part.contains(|c: char| !c.is_ascii_digit()) {
        return Err(InvalidAmount::NotDecimal);
    }

    format!("{sign}{whole}.{part}").parse()
}

/// Removes group separators. Groups have three digits; in Indian notation, all but the last have
/// two.
fn without_groups(whole: &str, mark: char) -> Option<String> {
    let between = |c: &char| {
        *c == mark
            || matches!(
                c,
                '\'' | '\u{2019}' | ' ' | '\u{a0}' | '\u{202f}' | '\u{2009}'
            )
    };
    let Some(mark) = whole.chars().find(between) else {
        return whole
            .bytes()
            .all(|byte| byte.is_ascii_digit())
            .then(|| whole.to_owned());
    };

    let groups: Vec<&str> = whole.split(mark).collect();
    let first = groups.first()?;
    let last = groups.last()?;
    let inner = groups
        .iter()
        .skip(1)
        .all(|group| matches!(group.len(), 2 | 3));
    let digits = groups
        .iter()
        .all(|group| group.bytes().all(|byte| byte.is_ascii_digit()));
    let good = digits
        && inner
        && last.len() == 3
        && matches!(first.len(), 1..=3)
        && !first.starts_with('0');

    good.then(|| groups.concat())
}

/// A column of amounts, which must all use the same decimal mark.
#[derive(Clone, Debug, Default)]
pub struct Column {
    /// For each decimal mark, the first line that parses only with that mark.
    only: [Option<u64>; 2],
    /// The first ambiguous amount and its line.
    open: Option<(u64, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DetectedMark {
    pub mark: DecimalMark,
    /// An ambiguous amount, and the line that settled how to read it.
    pub decided: Option<(String, u64)>,
}

impl Column {
    /// Notes which decimal marks fit this amount.
    pub fn see(&mut self, line: u64, text: &str) -> Result<(), InvalidAmount> {
        match (
            parse(text, DecimalMark::Point),
            parse(text, DecimalMark::Comma),
        ) {
            (Err(why), Err(_)) => return Err(why),
            (Ok(_), Err(_)) => _ = self.only[0].get_or_insert(line),
            (Err(_), Ok(_)) => _ = self.only[1].get_or_insert(line),
            (Ok(one), Ok(other)) if one.is_as_much_as(other) => {}
            (Ok(_), Ok(_)) => _ = self.open.get_or_insert_with(|| (line, text.to_owned())),
        }
        Ok(())
    }

    /// Decides the column's decimal mark. `given` is the user's choice. An error names the
    /// offending line.
    pub fn mark(&self, given: Option<DecimalMark>) -> Result<DetectedMark, (u64, String)> {
        let lines = [
            (DecimalMark::Point, self.only[0]),
            (DecimalMark::Comma, self.only[1]),
        ];
        let shown = lines
            .into_iter()
            .filter_map(|(mark, line)| Some((line?, mark)))
            .collect::<Vec<_>>();

        match (given, &shown[..], &self.open) {
            (_, [one, other], _) => {
                let ((first, mark), (line, differs)) = if one.0 < other.0 {
                    (one, other)
                } else {
                    (other, one)
                };

                Err((
                    *line,
                    format!(
                        "this amount uses a {}, but line {first} uses a {}",
                        differs.name(),
                        mark.name()
                    ),
                ))
            }
            (Some(given), [(line, mark)], _) if given != *mark => {
                Err((*line, format!("this amount uses a {}", mark.name())))
            }
            (Some(mark), ..) => Ok(DetectedMark {
                mark,
                decided: None,
            }),
            (None, [(line, mark)], open) => Ok(DetectedMark {
                mark: *mark,
                decided: open.as_ref().map(|(_, text)| (text.clone(), *line)),
            }),
            (None, _, Some((line, text))) => {
                let [point, comma] =
                    [DecimalMark::Point, DecimalMark::Comma].map(|mark| parse(text, mark));
                let as_text = |amount: Result<Amount, _>| {
                    amount.map(|amount| amount.to_string()).unwrap_or_default()
                };

                Err((
                    *line,
                    format!(
                        "'{text}' is {} with a decimal point and {} with a decimal comma",
                        as_text(point),
                        as_text(comma)
                    ),
                ))
            }
            (None, ..) => Ok(DetectedMark {
                mark: DecimalMark::Point,
                decided: None,
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn column(texts: &[&str], given: Option<DecimalMark>) -> Result<Vec<String>, String> {
        let mut column = Column::default();
        for (line, text) in (1..).zip(texts) {
            column
                .see(line, text)
                .map_err(|why| format!("{line}: {why}"))?;
        }

        let mark = column
            .mark(given)
            .map_err(|(line, why)| format!("{line}: {why}"))?
            .mark;

        Ok(texts
            .iter()
            .map(|text| parse(text, mark).unwrap().to_string())
            .collect())
    }

    #[test]
    fn every_unambiguous_amount_format_is_read() {
        for (text, expected) in [
            ("1228.98", "1228.98"),
            ("1228,98", "1228.98"),
            ("1,228.98", "1228.98"),
            ("1.228,98", "1228.98"),
            ("1'228.98", "1228.98"),
            ("1\u{a0}228,98", "1228.98"),
            ("12,34,567.5", "1234567.5"),
            ("1.228.000", "1228000"),
            ("0.500", "0.500"),
            ("1234.567", "1234.567"),
            ("-12,5", "-12.5"),
            ("\u{2212}12.5", "-12.5"),
            ("+5", "5"),
            (".5", "0.5"),
            ("7.", "7"),
        ] {
            assert_eq!(
                column(&[text], None),
                Ok(vec![expected.to_owned()]),
                "{text}"
            );
        }
    }

    #[test]
    fn invalid_and_ambiguous_amounts_are_refused() {
        for text in [
            "", "-", "1e3", "5 EUR", "$5", "1.2.3", "1,2,3", "--5", "-+5", "1 2", "12.50.", "NaN",
            "٣",
        ] {
            assert_eq!(
                column(&[text], None),
                Err("1: not a decimal number".to_owned()),
                "{text}"
            );
        }

        assert_eq!(
            column(&["5", "1.228"], None),
            Err(
                "2: '1.228' is 1.228 with a decimal point and 1228 with a decimal comma".to_owned()
            )
        );
        assert_eq!(
            column(&["68,61", "5", "1.5"], None),
            Err("3: this amount uses a decimal point, but line 1 uses a decimal comma".to_owned())
        );
        assert_eq!(
            column(&["68,61"], Some(DecimalMark::Point)),
            Err("1: this amount uses a decimal comma".to_owned())
        );
    }

    #[test]
    fn the_column_or_the_user_settles_an_ambiguous_amount() {
        let amounts = |texts: [&str; 2]| Ok(texts.map(str::to_owned).to_vec());
        assert_eq!(
            column(&["1.228", "68,61"], None),
            amounts(["1228", "68.61"])
        );
        assert_eq!(
            column(&["1.228", "68.61"], None),
            amounts(["1.228", "68.61"])
        );
        assert_eq!(
            column(&["1,228", "5"], Some(DecimalMark::Point)),
            amounts(["1228", "5"])
        );
        assert_eq!(
            column(&["1,228", "5"], Some(DecimalMark::Comma)),
            amounts(["1.228", "5"])
        );
    }

    proptest! {
        #[test]
        fn a_column_reads_back_whichever_mark_it_was_written_with(cents in prop::collection::vec(any::<i32>(), 1..6), comma: bool, grouped: bool) {
            let (mark, group) = if comma { (',', '.') } else { ('.', ',') };
            let written = |cents: &i32| {
                let mut whole = (cents.unsigned_abs() / 100).to_string();
                let mut at = whole.len();
                while grouped && at > 3 {
                    at -= 3;
                    whole.insert(at, group);
                }
                format!("{}{whole}{mark}{:02}", if *cents < 0 { "-" } else { "" }, cents.unsigned_abs() % 100)
            };
            let texts: Vec<String> = cents.iter().map(written).collect();
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            for (read, cents) in column(&texts, None).unwrap().iter().zip(&cents) {
                let exact: Amount = format!("{}.{:02}", cents.unsigned_abs() / 100, cents.unsigned_abs() % 100).parse().unwrap();
                let unsigned: Amount = read.trim_start_matches('-').parse().unwrap();
                prop_assert!(unsigned.is_as_much_as(exact), "{} {}", read, cents);
            }
        }

        #[test]
        fn parsing_an_amount_never_panics(text in any::<String>(), digits in "[-+0-9., ']{0,12}") {
            let _ = (column(&[&text], None), column(&[&digits, &text], None), column(&[&digits], None));
        }
    }
}
