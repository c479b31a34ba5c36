//! Recognizes secrets and personal data by their form, wherever they stand.

use std::ops::Range;

use super::command_line::end_of_user;

/// How the keys and tokens of common providers begin. `eyJ` is a JSON Web Token.
const TOKEN_PREFIXES: [&str; 14] = [
    "eyJ",
    "AKIA",
    "ASIA",
    "AIza",
    "ya29.",
    "sk_live_",
    "sk_test_",
    "rk_live_",
    "whsec_",
    "ghp_",
    "github_pat_",
    "glpat-",
    "xoxb-",
    "xoxp-",
];
const MIN_TOKEN: usize = 20;
/// The shortest credential after `Bearer` or `Basic`.
const MIN_CREDENTIAL: usize = 8;
/// The longest URL, and the longest part of an email address, that is looked at. It keeps long
/// texts fast.
const MAX_URL: usize = 2_048;
const MAX_EMAIL_PART: usize = 255;

/// If a URL's `://` is at `at`, returns the range of its password.
pub(super) fn url_password(text: &str, at: usize) -> Option<Range<usize>> {
    let start = at + "://".len();
    let url = run(text[at..].strip_prefix("://")?, MAX_URL, |c| {
        !c.is_whitespace()
    });
    let end = end_of_user(url)?;
    Some(start + url[..end].find(':')? + 1..start + end)
}

/// Returns the range of the secret that is announced by the text at `at`.
pub(super) fn secret(text: &str, at: usize) -> Option<Range<usize>> {
    let (before, rest) = text.split_at(at);
    if rest.starts_with('@') {
        return email(text, at);
    }
    if before.ends_with(|c: char| c.is_ascii_alphanumeric()) {
        return None;
    }

    let whole = || {
        token(rest)
            .or_else(|| private_key(rest))
            .or_else(|| iban(rest))
            .or_else(|| card(rest))
    };
    let found = credential(rest).or_else(|| whole().map(|length| 0..length))?;

    Some(at + found.start..at + found.end)
}

/// The beginning of a text, up to `limit` characters that pass the test.
fn run(text: &str, limit: usize, test: impl Fn(char) -> bool) -> &str {
    &text[..text
        .chars()
        .take(limit)
        .take_while(|c| test(*c))
        .map(char::len_utf8)
        .sum()]
}

fn token_run(text: &str) -> &str {
    run(text, usize::MAX, |c| {
        c.is_ascii_alphanumeric() || "-._~+/=%".contains(c)
    })
    .trim_end_matches('.')
}

fn email(text: &str, at: usize) -> Option<Range<usize>> {
    let in_name = |c: &char| c.is_alphanumeric() || "._%+-".contains(*c);
    let name: usize = text[..at]
        .chars()
        .rev()
        .take(MAX_EMAIL_PART)
        .take_while(in_name)
        .map(char::len_utf8)
        .sum();

    let domain = run(&text[at + 1..], MAX_EMAIL_PART, |c| {
        c.is_alphanumeric() || ".-".contains(c)
    });
    let domain = domain.trim_end_matches(['.', '-']);

    // `package@1.2.3` is a version.
    let (_, top_level) = domain.rsplit_once('.')?;
    (name > 0 && top_level.starts_with(char::is_alphabetic))
        .then(|| at - name..at + 1 + domain.len())
}

/// The credential in `Bearer ..` or `Basic ..`. An ordinary word, as in `Basic authentication`, is
/// not one.
fn credential(text: &str) -> Option<Range<usize>> {
    let begins = |scheme: &&str| {
        text.get(..scheme.len())
            .is_some_and(|word| word.eq_ignore_ascii_case(scheme))
    };
    let start = ["Bearer ", "Basic "].into_iter().find(begins)?.len();
    let value = token_run(&text[start..]);
    let is_word =
        value.len() < MIN_TOKEN && value.bytes().skip(1).all(|byte| byte.is_ascii_lowercase());

    (value.len() >= MIN_CREDENTIAL && !is_word).then(|| start..start + value.len())
}

fn token(text: &str) -> Option<usize> {
    TOKEN_PREFIXES
        .iter()
        .find(|prefix| text.starts_with(*prefix))?;
    Some(token_run(text).len()).filter(|length| *length >= MIN_TOKEN)
}

/// A private key in PEM format, which may have been cut off.
fn private_key(text: &str) -> Option<usize> {
    const END_OF_LABEL: &str = "PRIVATE KEY-----";

    let label = run(text.strip_prefix("-----BEGIN ")?, 40, |c| c != '-');
    let last = || {
        text.match_indices(END_OF_LABEL)
            .nth(1)
            .map_or(text.len(), |(at, end)| at + end.len())
    };
    label.ends_with("PRIVATE KEY").then(last)
}

/// An IBAN with valid check digits, written in one piece or in groups.
fn iban(text: &str) -> Option<usize> {
    let [a, b, c, d, ..] = text.as_bytes() else {
        return None;
    };

    if !(a.is_ascii_alphabetic()
        && b.is_ascii_alphabetic()
        && c.is_ascii_digit()
        && d.is_ascii_digit())
    {
        return None;
    }

    // One hexadecimal id in 97 would pass the check. They are in lower case, which IBANs rarely
    // are.
    let may_be_id = a.is_ascii_lowercase() && a.is_ascii_hexdigit() && b.is_ascii_hexdigit();
    let is_iban = |iban: &str| {
        let is_id = may_be_id && iban.bytes().skip(4).any(|byte| byte.is_ascii_alphabetic());
        let values = iban[4..]
            .chars()
            .chain(iban[..4].chars())
            .filter_map(|c| c.to_digit(36));
        let remainder = values.fold(0, |sum, value| {
            (sum * if value < 10 { 10 } else { 100 } + value) % 97
        });

        iban.len() >= 15 && remainder == 1 && !is_id
    };

    longest_grouped(text, 34, is_iban)
}

/// A payment card number with a valid Luhn digit, written in one piece or in groups.
fn card(text: &str) -> Option<usize> {
    // Other first digits and lengths are left alone, because they include Unix times and .NET
    // ticks.
    if !text.starts_with(['2', '3', '4', '5', '6']) {
        return None;
    }

    let is_card = |number: &str| {
        let weighted = |(place, c): (usize, char)| {
            let value = c.to_digit(10)? * if place % 2 == 1 { 2 } else { 1 };
            Some(value / 10 + value % 10)
        };
        let sum: Option<u32> = number.chars().rev().enumerate().map(weighted).sum();
        matches!(number.len(), 13..=16 | 19) && sum.is_some_and(|sum| sum % 10 == 0)
    };

    longest_grouped(text, 19, is_card)
}

/// The length of the longest beginning of a text whose letters and digits are `valid` and at most
/// `limit`.
///
/// They may be in groups, of which all but the last have four to six characters. That excludes
/// dates and UUIDs.
fn longest_grouped(text: &str, limit: usize, valid: impl Fn(&str) -> bool) -> Option<usize> {
    let mut joined = String::new();
    let mut at = 0;
    let mut longest = None;
    loop {
        let group = run(&text[at..], limit + 1, |c| c.is_ascii_alphanumeric());
        if group.is_empty() || joined.len() + group.len() > limit || (at > 0 && group.len() > 6) {
            return longest;
        }

        joined.push_str(group);
        at += group.len();
        if valid(&joined) {
            longest = Some(at);
        }
        if !(4..=6).contains(&group.len()) || !text[at..].starts_with([' ', '-']) {
            return longest;
        }
        at += 1;
    }
}
