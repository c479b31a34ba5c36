//! Recognizes secrets and personal data by their form, wherever they appear.

use std::ops::Range;

use super::command_line::find_userinfo_end;

/// The prefixes of common providers' keys and tokens. `eyJ` starts a JSON Web Token.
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
const MIN_TOKEN_LENGTH: usize = 20;
/// The shortest credential after `Bearer` or `Basic`.
const MIN_CREDENTIAL_LENGTH: usize = 8;
/// The longest URL that is examined. The limit keeps long texts fast.
const MAX_URL_LENGTH: usize = 2_048;
/// The longest part of an email address that is examined.
const MAX_EMAIL_PART_LENGTH: usize = 255;
const MIN_IBAN_LENGTH: usize = 15;
const MAX_IBAN_LENGTH: usize = 34;
const MAX_CARD_NUMBER_LENGTH: usize = 19;
const MAX_PEM_LABEL_LENGTH: usize = 40;

/// If a URL's `://` is at `at`, returns the range of its password.
pub(super) fn find_url_password(text: &str, at: usize) -> Option<Range<usize>> {
    let start = at + "://".len();
    let after_scheme = text[at..].strip_prefix("://")?;
    let url = prefix_while(after_scheme, MAX_URL_LENGTH, |c| !c.is_whitespace());
    let end = find_userinfo_end(url)?;
    let colon = url[..end].find(':')?;
    Some(start + colon + 1..start + end)
}

/// Returns the range of the secret that starts at `at`, or of the email address whose `@` is there.
pub(super) fn find_secret(text: &str, at: usize) -> Option<Range<usize>> {
    let (before, rest) = text.split_at(at);
    // A URL has it percent-encoded.
    if let Some(sign) = ["@", "%40"].into_iter().find(|sign| rest.starts_with(sign)) {
        return find_email(text, at..at + sign.len());
    }
    if before.ends_with(|c: char| c.is_ascii_alphanumeric()) {
        return None;
    }

    if let Some(range) = find_credential(rest) {
        return Some(at + range.start..at + range.end);
    }

    let length = token_length(rest)
        .or_else(|| private_key_length(rest))
        .or_else(|| iban_length(rest))
        .or_else(|| card_number_length(rest))?;
    Some(at..at + length)
}

/// Returns the longest prefix of at most `limit` characters that all satisfy `predicate`.
fn prefix_while(text: &str, limit: usize, predicate: impl Fn(char) -> bool) -> &str {
    let length = text
        .chars()
        .take(limit)
        .take_while(|c| predicate(*c))
        .map(char::len_utf8)
        .sum();
    &text[..length]
}

fn leading_token(text: &str) -> &str {
    let is_token_char = |c: char| c.is_ascii_alphanumeric() || "-._~+/=%".contains(c);
    prefix_while(text, usize::MAX, is_token_char).trim_end_matches('.')
}

fn find_email(text: &str, at_sign: Range<usize>) -> Option<Range<usize>> {
    let at = at_sign.start;
    let is_name_char = |c: &char| c.is_alphanumeric() || "._%+-'".contains(*c);
    let name_length: usize = text[..at]
        .chars()
        .rev()
        .take(MAX_EMAIL_PART_LENGTH)
        .take_while(is_name_char)
        .map(char::len_utf8)
        .sum();
    // A name can have an apostrophe, but a leading one is a quote.
    let name = text[at - name_length..at].trim_start_matches('\'');

    let domain = prefix_while(&text[at_sign.end..], MAX_EMAIL_PART_LENGTH, |c| {
        c.is_alphanumeric() || ".-".contains(c)
    });
    let domain = domain.trim_end_matches(['.', '-']);

    // `package@1.2.3` is a version, and `rabbit@host.example` a node of RabbitMQ.
    let (_, top_level) = domain.rsplit_once('.')?;
    (!matches!(name, "" | "rabbit") && top_level.starts_with(char::is_alphabetic))
        .then(|| at - name.len()..at_sign.end + domain.len())
}

/// Finds the credential in a leading `Bearer ..` or `Basic ..`. An ordinary word, as in
/// `Basic authentication`, is not a credential.
fn find_credential(text: &str) -> Option<Range<usize>> {
    let starts_with_scheme = |scheme: &&str| {
        text.get(..scheme.len())
            .is_some_and(|word| word.eq_ignore_ascii_case(scheme))
    };
    let start = ["Bearer ", "Basic "]
        .into_iter()
        .find(starts_with_scheme)?
        .len();
    let value = leading_token(&text[start..]);
    let is_word = value.len() < MIN_TOKEN_LENGTH
        && value.bytes().skip(1).all(|byte| byte.is_ascii_lowercase());

    (value.len() >= MIN_CREDENTIAL_LENGTH && !is_word).then(|| start..start + value.len())
}

fn token_length(text: &str) -> Option<usize> {
    if !TOKEN_PREFIXES.iter().any(|prefix| text.starts_with(prefix)) {
        return None;
    }

    let length = leading_token(text).len();
    (length >= MIN_TOKEN_LENGTH).then_some(length)
}

/// Measures the PEM private key at the start of `text`. The key may have been cut off.
fn private_key_length(text: &str) -> Option<usize> {
    const END_OF_LABEL: &str = "PRIVATE KEY-----";

    let label = prefix_while(
        text.strip_prefix("-----BEGIN ")?,
        MAX_PEM_LABEL_LENGTH,
        |c| c != '-',
    );
    if !label.ends_with("PRIVATE KEY") {
        return None;
    }

    let closing_label = text.match_indices(END_OF_LABEL).nth(1);
    Some(closing_label.map_or(text.len(), |(at, label)| at + label.len()))
}

/// Measures the IBAN at the start of `text`. It must have valid check digits, and may be grouped.
fn iban_length(text: &str) -> Option<usize> {
    let [a, b, c, d, ..] = text.as_bytes() else {
        return None;
    };
    let has_country = a.is_ascii_alphabetic() && b.is_ascii_alphabetic();
    let has_check_digits = c.is_ascii_digit() && d.is_ascii_digit();
    if !has_country || !has_check_digits {
        return None;
    }

    // One hexadecimal id in 97 would pass the checksum. Such ids are in lower case, which IBANs
    // rarely are.
    let may_be_id = a.is_ascii_lowercase() && a.is_ascii_hexdigit() && b.is_ascii_hexdigit();
    longest_grouped_prefix(text, MAX_IBAN_LENGTH, |iban| {
        let is_id = may_be_id && iban.bytes().skip(4).any(|byte| byte.is_ascii_alphabetic());
        iban.len() >= MIN_IBAN_LENGTH && has_valid_iban_checksum(iban) && !is_id
    })
}

fn has_valid_iban_checksum(iban: &str) -> bool {
    let (head, account) = iban.split_at(4);
    let mut remainder = 0;
    for value in account
        .chars()
        .chain(head.chars())
        .filter_map(|c| c.to_digit(36))
    {
        // A letter counts as two digits.
        let shift = if value < 10 { 10 } else { 100 };
        remainder = (remainder * shift + value) % 97;
    }
    remainder == 1
}

/// Measures the payment card number at the start of `text`. It must have a valid Luhn digit, and
/// may be grouped.
fn card_number_length(text: &str) -> Option<usize> {
    // Other first digits and lengths are left alone, because they include Unix times and .NET
    // ticks.
    if !text.starts_with(['2', '3', '4', '5', '6']) {
        return None;
    }

    longest_grouped_prefix(text, MAX_CARD_NUMBER_LENGTH, |number| {
        matches!(number.len(), 13..=16 | 19) && has_valid_luhn_checksum(number)
    })
}

fn has_valid_luhn_checksum(number: &str) -> bool {
    let mut sum = 0;
    for (index, c) in number.chars().rev().enumerate() {
        let Some(digit) = c.to_digit(10) else {
            return false;
        };
        let weighted = if index % 2 == 1 { 2 * digit } else { digit };
        sum += weighted / 10 + weighted % 10;
    }
    sum % 10 == 0
}

/// The length of the longest prefix of a text whose letters and digits pass `is_valid` and number
/// at most `limit`.
///
/// The characters may be split into groups, of which all but the last have four to six characters.
/// That excludes dates and UUIDs.
fn longest_grouped_prefix(
    text: &str,
    limit: usize,
    is_valid: impl Fn(&str) -> bool,
) -> Option<usize> {
    let mut joined = String::new();
    let mut at = 0;
    let mut longest = None;
    loop {
        let group = prefix_while(&text[at..], limit + 1, |c| c.is_ascii_alphanumeric());
        if group.is_empty() || joined.len() + group.len() > limit || (at > 0 && group.len() > 6) {
            return longest;
        }

        joined.push_str(group);
        at += group.len();
        if is_valid(&joined) {
            longest = Some(at);
        }
        if !(4..=6).contains(&group.len()) || !text[at..].starts_with([' ', '-']) {
            return longest;
        }
        at += 1;
    }
}
