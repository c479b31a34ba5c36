//! Parses amounts with a decimal point or comma and optional thousands separators.
//!
//! `1.228` is ambiguous, so other amounts in the column or the user must determine the decimal
//! mark.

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
    const fn symbol(self) -> char {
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

/// Parses an amount whose decimal separator is `mark`.
pub fn parse(text: &str, mark: DecimalMark) -> Result<Amount, InvalidAmount> {
    let text = text.trim();
    let (sign, unsigned) = match text.strip_prefix(['-', '\u{2212}']) {
        Some(rest) => ("-", rest),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let (whole, fraction) = unsigned.split_once(mark.symbol()).unwrap_or((unsigned, ""));
    let whole = strip_group_separators(whole, mark.other().symbol()).ok_or(InvalidAmount)?;

    // Allow only digits in the fraction, so that a second sign cannot slip in.
    if !is_all_digits(fraction) {
        return Err(InvalidAmount);
    }

    format!("{sign}{whole}.{fraction}").parse()
}

fn is_all_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Removes group separators. Groups have three digits; in Indian notation, all but the last have
/// two.
fn strip_group_separators(whole: &str, group_mark: char) -> Option<String> {
    const APOSTROPHES_AND_SPACES: [char; 6] =
        ['\'', '\u{2019}', ' ', '\u{a0}', '\u{202f}', '\u{2009}'];

    let is_separator = |c: &char| *c == group_mark || APOSTROPHES_AND_SPACES.contains(c);
    let Some(separator) = whole.chars().find(is_separator) else {
        return is_all_digits(whole).then(|| whole.to_owned());
    };

    let groups: Vec<&str> = whole.split(separator).collect();
    let [first, middle @ .., last] = &groups[..] else {
        return None;
    };
    let is_valid = groups.iter().all(|group| is_all_digits(group))
        && matches!(first.len(), 1..=3)
        && !first.starts_with('0')
        && middle.iter().all(|group| matches!(group.len(), 2 | 3))
        && last.len() == 3;
    is_valid.then(|| groups.concat())
}

/// A column of amounts, which must all use the same decimal mark.
#[derive(Clone, Debug, Default)]
pub struct AmountColumn {
    /// The first line that parses only with a decimal point.
    first_point_line: Option<u64>,
    /// The first line that parses only with a decimal comma.
    first_comma_line: Option<u64>,
    /// The line and text of the first ambiguous amount.
    first_ambiguous: Option<(u64, String)>,
}

/// The decimal mark of a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DetectedMark {
    pub mark: DecimalMark,
    /// An ambiguous amount, and the number of the line that determined how to read it.
    pub resolved_ambiguity: Option<(String, u64)>,
}

impl AmountColumn {
    /// Records which decimal marks this amount can be parsed with.
    pub fn observe(&mut self, line: u64, text: &str) -> Result<(), InvalidAmount> {
        let with_point = parse(text, DecimalMark::Point);
        let with_comma = parse(text, DecimalMark::Comma);
        match (with_point, with_comma) {
            (Err(error), Err(_)) => return Err(error),
            (Ok(_), Err(_)) => {
                self.first_point_line.get_or_insert(line);
            }
            (Err(_), Ok(_)) => {
                self.first_comma_line.get_or_insert(line);
            }
            (Ok(with_point), Ok(with_comma)) => {
                if with_point != with_comma {
                    self.first_ambiguous
                        .get_or_insert_with(|| (line, text.to_owned()));
                }
            }
        }
        Ok(())
    }

    /// Determines the column's decimal mark. `chosen` is the user's choice, if any. An error has
    /// the number of the offending line and a message.
    pub fn detect_mark(&self, chosen: Option<DecimalMark>) -> Result<DetectedMark, (u64, String)> {
        let mut resolved_ambiguity = None;
        let mark = match (chosen, self.find_deciding_line()?) {
            (Some(chosen), Some((line, mark))) if chosen != mark => {
                return Err((line, format!("this amount uses a {}", mark.name())));
            }
            (Some(chosen), _) => chosen,
            (None, Some((line, mark))) => {
                if let Some((_, text)) = &self.first_ambiguous {
                    resolved_ambiguity = Some((text.clone(), line));
                }
                mark
            }
            (None, None) => {
                if let Some((line, text)) = &self.first_ambiguous {
                    return Err((*line, describe_ambiguity(text)));
                }
                DecimalMark::Point
            }
        };
        Ok(DetectedMark {
            mark,
            resolved_ambiguity,
        })
    }

    /// The first line that shows which mark the column uses. Fails if the column uses both.
    fn find_deciding_line(&self) -> Result<Option<(u64, DecimalMark)>, (u64, String)> {
        let describe_conflict = |first_line: u64, first_mark: DecimalMark| {
            format!(
                "this amount uses a {}, but line {first_line} uses a {}",
                first_mark.other().name(),
                first_mark.name()
            )
        };

        match (self.first_point_line, self.first_comma_line) {
            (Some(point), Some(comma)) if point < comma => {
                Err((comma, describe_conflict(point, DecimalMark::Point)))
            }
            (Some(point), Some(comma)) => {
                Err((point, describe_conflict(comma, DecimalMark::Comma)))
            }
            (Some(line), None) => Ok(Some((line, DecimalMark::Point))),
            (None, Some(line)) => Ok(Some((line, DecimalMark::Comma))),
            (None, None) => Ok(None),
        }
    }
}

fn describe_ambiguity(text: &str) -> String {
    let value_with = |mark| {
        parse(text, mark)
            .map(|amount| amount.to_string())
            .unwrap_or_default()
    };
    format!(
        "'{text}' is {} with a decimal point and {} with a decimal comma",
        value_with(DecimalMark::Point),
        value_with(DecimalMark::Comma)
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse_column(texts: &[&str], chosen: Option<DecimalMark>) -> Result<Vec<String>, String> {
        let mut column = AmountColumn::default();
        for (line, text) in (1..).zip(texts) {
            column
                .observe(line, text)
                .map_err(|reason| format!("{line}: {reason}"))?;
        }

        let mark = column
            .detect_mark(chosen)
            .map_err(|(line, reason)| format!("{line}: {reason}"))?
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
                parse_column(&[text], None),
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
                parse_column(&[text], None),
                Err("1: not a decimal number of at most 28 digits".to_owned()),
                "{text}"
            );
        }

        assert_eq!(
            parse_column(&["5", "1.228"], None),
            Err(
                "2: '1.228' is 1.228 with a decimal point and 1228 with a decimal comma".to_owned()
            )
        );
        assert_eq!(
            parse_column(&["68,61", "5", "1.5"], None),
            Err("3: this amount uses a decimal point, but line 1 uses a decimal comma".to_owned())
        );
        assert_eq!(
            parse_column(&["68,61"], Some(DecimalMark::Point)),
            Err("1: this amount uses a decimal comma".to_owned())
        );
    }

    #[test]
    fn the_column_or_the_user_settles_an_ambiguous_amount() {
        let amounts = |texts: [&str; 2]| Ok(texts.map(str::to_owned).to_vec());
        assert_eq!(
            parse_column(&["1.228", "68,61"], None),
            amounts(["1228", "68.61"])
        );
        assert_eq!(
            parse_column(&["1.228", "68.61"], None),
            amounts(["1.228", "68.61"])
        );
        assert_eq!(
            parse_column(&["1,228", "5"], Some(DecimalMark::Point)),
            amounts(["1228", "5"])
        );
        assert_eq!(
            parse_column(&["1,228", "5"], Some(DecimalMark::Comma)),
            amounts(["1.228", "5"])
        );
    }

    /// Writes cents with two decimal places.
    fn format_cents(cents: i32, mark: DecimalMark, grouped: bool) -> String {
        let mut whole = (cents.unsigned_abs() / 100).to_string();
        let mut index = whole.len();
        while grouped && index > 3 {
            index -= 3;
            whole.insert(index, mark.other().symbol());
        }

        let sign = if cents < 0 { "-" } else { "" };
        let fraction = cents.unsigned_abs() % 100;
        format!("{sign}{whole}{}{fraction:02}", mark.symbol())
    }

    proptest! {
        #[test]
        fn a_column_round_trips_with_either_mark(
            cents in prop::collection::vec(any::<i32>(), 1..6),
            comma: bool,
            grouped: bool,
        ) {
            let mark = if comma { DecimalMark::Comma } else { DecimalMark::Point };
            let texts: Vec<String> =
                cents.iter().map(|cents| format_cents(*cents, mark, grouped)).collect();
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();

            for (parsed, cents) in parse_column(&texts, None).unwrap().iter().zip(&cents) {
                let cents = cents.unsigned_abs();
                let exact: Amount = format!("{}.{:02}", cents / 100, cents % 100).parse().unwrap();
                let unsigned: Amount = parsed.trim_start_matches('-').parse().unwrap();
                prop_assert_eq!(unsigned, exact, "{} {}", parsed, cents);
            }
        }

        #[test]
        fn parsing_an_amount_never_panics(text in any::<String>(), digits in "[-+0-9., ']{0,12}") {
            let _ = parse_column(&[&text], None);
            let _ = parse_column(&[&digits, &text], None);
            let _ = parse_column(&[&digits], None);
        }
    }
}
