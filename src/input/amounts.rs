//! Amounts as people and spreadsheets write them: with a decimal point or comma, and with marks between thousands.
//!
//! `1.228` is two amounts. Which of them is meant shows the rest of the column, or who asks says it.

use clap::ValueEnum;

use crate::domain::tools::amount::{Amount, InvalidAmount};

/// What parts the whole from its fraction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Mark {
    /// `1,228.98`
    Point,
    /// `1.228,98`
    Comma,
}

impl Mark {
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

    /// `decimal comma`
    pub const fn name(self) -> &'static str {
        match self {
            Self::Point => "decimal point",
            Self::Comma => "decimal comma",
        }
    }
}

/// Reads an amount that has this mark.
///
/// # Errors
/// What is wrong with it.
pub fn parse(text: &str, mark: Mark) -> Result<Amount, InvalidAmount> {
    let text = text.trim();
    let (sign, unsigned) = match text.strip_prefix(['-', '\u{2212}']) {
        Some(rest) => ("-", rest),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let (whole, part) = unsigned.split_once(mark.sign()).unwrap_or((unsigned, ""));
    let whole = without_groups(whole, mark.other().sign()).ok_or(InvalidAmount::NotDecimal)?;
    // What follows is one whole text of digits, so that no second sign gets in.
    if part.contains(|c: char| !c.is_ascii_digit()) {
        return Err(InvalidAmount::NotDecimal);
    }
    format!("{sign}{whole}.{part}").parse()
}

/// The digits of a whole number, which may stand in groups: of three, and in India of two before the last three.
fn without_groups(whole: &str, mark: char) -> Option<String> {
    let between =
        |c: &char| *c == mark || matches!(c, '\'' | '\u{2019}' | ' ' | '\u{a0}' | '\u{202f}' | '\u{2009}');
    let Some(mark) = whole.chars().find(between) else {
        return whole.bytes().all(|byte| byte.is_ascii_digit()).then(|| whole.to_owned());
    };
    let groups: Vec<&str> = whole.split(mark).collect();
    let (first, last) = (groups.first()?, groups.last()?);
    let inner = groups.iter().skip(1).all(|group| matches!(group.len(), 2 | 3));
    let digits = groups.iter().all(|group| group.bytes().all(|byte| byte.is_ascii_digit()));
    let good = digits && inner && last.len() == 3 && matches!(first.len(), 1..=3) && !first.starts_with('0');
    good.then(|| groups.concat())
}

/// A column of amounts, all with the same mark.
#[derive(Clone, Debug, Default)]
pub struct Column {
    /// The first lines that can be read with one of the marks only.
    only: [Option<u64>; 2],
    /// The first that is another amount with each mark.
    open: Option<(u64, String)>,
}

/// What a column shows of its mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The mark.
    pub mark: Mark,
    /// A text that has two readings by itself, and the line that shows which is right.
    pub decided: Option<(String, u64)>,
}

impl Column {
    /// Looks at the amount in a line.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn see(&mut self, line: u64, text: &str) -> Result<(), InvalidAmount> {
        match (parse(text, Mark::Point), parse(text, Mark::Comma)) {
            (Err(why), Err(_)) => return Err(why),
            (Ok(_), Err(_)) => _ = self.only[0].get_or_insert(line),
            (Err(_), Ok(_)) => _ = self.only[1].get_or_insert(line),
            (Ok(one), Ok(other)) if one.is_as_much_as(other) => {}
            (Ok(_), Ok(_)) => _ = self.open.get_or_insert_with(|| (line, text.to_owned())),
        }
        Ok(())
    }

    /// The mark of all that was seen. `given`: what somebody says about it.
    ///
    /// # Errors
    /// The line that does not let it be known, and why.
    pub fn mark(&self, given: Option<Mark>) -> Result<Shown, (u64, String)> {
        let lines = [(Mark::Point, self.only[0]), (Mark::Comma, self.only[1])];
        let shown = lines.into_iter().filter_map(|(mark, line)| Some((line?, mark))).collect::<Vec<_>>();
        match (given, &shown[..], &self.open) {
            (_, [one, other], _) => {
                let ((first, mark), (line, differs)) =
                    if one.0 < other.0 { (one, other) } else { (other, one) };
                Err((*line, format!("it has a {}, and line {first} a {}", differs.name(), mark.name())))
            }
            (Some(given), [(line, mark)], _) if given != *mark => {
                Err((*line, format!("it has a {}", mark.name())))
            }
            (Some(mark), ..) => Ok(Shown { mark, decided: None }),
            (None, [(line, mark)], open) => {
                Ok(Shown { mark: *mark, decided: open.as_ref().map(|(_, text)| (text.clone(), *line)) })
            }
            (None, _, Some((line, text))) => {
                let [point, comma] = [Mark::Point, Mark::Comma].map(|mark| parse(text, mark));
                let told =
                    |amount: Result<Amount, _>| amount.map(|amount| amount.to_string()).unwrap_or_default();
                Err((
                    *line,
                    format!(
                        "'{text}' is {} with a decimal point and {} with a decimal comma",
                        told(point),
                        told(comma)
                    ),
                ))
            }
            (None, ..) => Ok(Shown { mark: Mark::Point, decided: None }),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The amounts of a column, or why it has none.
    fn column(texts: &[&str], given: Option<Mark>) -> Result<Vec<String>, String> {
        let mut column = Column::default();
        for (line, text) in (1..).zip(texts) {
            column.see(line, text).map_err(|why| format!("{line}: {why}"))?;
        }
        let mark = column.mark(given).map_err(|(line, why)| format!("{line}: {why}"))?.mark;
        Ok(texts.iter().map(|text| parse(text, mark).unwrap().to_string()).collect())
    }

    #[test]
    fn an_amount_is_read_in_every_form_that_has_one_reading() {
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
            assert_eq!(column(&[text], None), Ok(vec![expected.to_owned()]), "{text}");
        }
    }

    #[test]
    fn what_is_no_amount_or_two_is_refused() {
        for text in
            ["", "-", "1e3", "5 EUR", "$5", "1.2.3", "1,2,3", "--5", "-+5", "1 2", "12.50.", "NaN", "٣"]
        {
            assert_eq!(column(&[text], None), Err("1: not a decimal number".to_owned()), "{text}");
        }
        assert_eq!(
            column(&["5", "1.228"], None),
            Err("2: '1.228' is 1.228 with a decimal point and 1228 with a decimal comma".to_owned())
        );
        assert_eq!(
            column(&["68,61", "5", "1.5"], None),
            Err("3: it has a decimal point, and line 1 a decimal comma".to_owned())
        );
        assert_eq!(column(&["68,61"], Some(Mark::Point)), Err("1: it has a decimal comma".to_owned()));
    }

    #[test]
    fn the_column_or_who_asks_decides_what_one_amount_does_not() {
        let amounts = |texts: [&str; 2]| Ok(texts.map(str::to_owned).to_vec());
        assert_eq!(column(&["1.228", "68,61"], None), amounts(["1228", "68.61"]));
        assert_eq!(column(&["1.228", "68.61"], None), amounts(["1.228", "68.61"]));
        assert_eq!(column(&["1,228", "5"], Some(Mark::Point)), amounts(["1228", "5"]));
        assert_eq!(column(&["1,228", "5"], Some(Mark::Comma)), amounts(["1.228", "5"]));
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
        fn any_text_is_an_amount_or_none(text in any::<String>(), digits in "[-+0-9., ']{0,12}") {
            let _ = (column(&[&text], None), column(&[&digits, &text], None), column(&[&digits], None));
        }
    }
}
