//! Caches results for error texts that differ only in numbers and ids.
//!
//! In an outage most errors are similar but not equal. A text's *template* is the text with zeros
//! in place of the numbers and ids that no rule reads. Texts with one template have the same
//! signature and the same verdict under the built-in rules, so only the first has to be parsed. If
//! a new rule reads a number, [`to_template`] must preserve that number.

use std::collections::BTreeMap;

use super::identifiers::{CODE_PREFIXES, MAX_DIGITS_IN_NAME, introduces_code};
use super::{ErrorSignature, signature};
use crate::base::text::first_chars;
use crate::domain::error_text::{MAX_CHARS_READ, last_error};

/// How much of the text before a number is examined.
const LOOKBEHIND_BYTES: usize = 32;
const BLANK_UUID: &str = "00000000-0000-0000-0000-000000000000";
/// How much memory a cache may use.
const MAX_CACHE_BYTES: usize = 8 << 20;
/// The estimated size of an entry without its text.
const ENTRY_OVERHEAD_BYTES: usize = 200;

/// Caches a value for each template of an error text and each `Context`. The context is whatever
/// else the value depends on.
pub struct ErrorTemplateCache<Context, Value> {
    values: BTreeMap<(String, Context), Value>,
    used_bytes: usize,
}

impl<Context, Value> Default for ErrorTemplateCache<Context, Value> {
    fn default() -> Self {
        Self {
            values: BTreeMap::new(),
            used_bytes: 0,
        }
    }
}

impl<Context: Ord, Value: Copy> ErrorTemplateCache<Context, Value> {
    /// Returns the cached value, or computes and caches it. A full cache is cleared first.
    pub fn get_or_insert_with(
        &mut self,
        error: &str,
        context: Context,
        compute: impl FnOnce() -> Value,
    ) -> Value {
        if self.used_bytes > MAX_CACHE_BYTES {
            *self = Self::default();
        }

        *self
            .values
            .entry((to_template(error), context))
            .or_insert_with(|| {
                self.used_bytes += error.len() + ENTRY_OVERHEAD_BYTES;
                compute()
            })
    }
}

/// Computes signatures, but only once for each template.
#[derive(Default)]
pub struct SignatureCache(ErrorTemplateCache<(), Option<ErrorSignature>>);

impl SignatureCache {
    pub fn get(&mut self, error: Option<&str>) -> Option<ErrorSignature> {
        let error = error?;
        self.0.get_or_insert_with(error, (), || signature(error))
    }
}

/// Replaces the numbers and UUIDs that no rule reads with zeros. The length stays the same.
fn to_template(text: &str) -> String {
    // A reader that truncates the text may stop within an id.
    let cut = first_chars(text, MAX_CHARS_READ).len();

    // An inbox error has its values twice, and the second copy follows the frames of the first.
    let (before, last) = text.split_at(text.len() - last_error(text).len());
    let mut template = String::with_capacity(text.len());
    for part in [before, last] {
        let message = blank_message(part, cut.saturating_sub(template.len()));
        template.extend([&message, &part[message.len()..]]);
    }
    template
}

/// Returns the first lines of an error with zeros for their values.
///
/// It stops at the first line that may be a frame, because digits in the name of a method matter,
/// at the first line with JSON, which may contain an error code, and at the one that has the cut.
fn blank_message(error: &str, cut: usize) -> String {
    let mut message = String::new();
    for line in error.split_inclusive('\n') {
        let may_be_frame = line.starts_with(char::is_whitespace) && !line.starts_with(" ---> ");
        let interior = message.len() + 1..message.len() + line.len();
        if may_be_frame || line.contains('{') || interior.contains(&cut) {
            break;
        }

        for word in line.split_inclusive(' ') {
            push_blanked(word, &mut message);
        }
    }
    message
}

/// Appends a word, with zeros for its value if it is like `12`, `(12),`, `order='12'` or `SO-123`.
fn push_blanked(word: &str, template: &mut String) {
    let Some(last_digit) = word.as_bytes().iter().rposition(u8::is_ascii_digit) else {
        template.push_str(word);
        return;
    };

    let after_key = word[..last_digit]
        .rsplit_once('=')
        .map_or(word, |(key, _)| &word[key.len() + 1..]);
    let rest = skip_label(after_key.trim_start_matches(['(', '[', '\'', '"', '#']));
    let value = rest.trim_end_matches([')', ']', '\'', '"', '.', ',', ':', ';', ' ', '\r', '\n']);

    template.push_str(&word[..word.len() - rest.len()]);
    if value.bytes().all(|byte| byte.is_ascii_digit()) && !may_identify_cause(template, value) {
        template.extend(std::iter::repeat_n('0', value.len()));
    } else if is_uuid(value) {
        template.push_str(BLANK_UUID);
    } else {
        template.push_str(value);
    }
    template.push_str(&rest[value.len()..]);
}

/// Skips the letters before a value, as in `SO-4711` or `Reference:` followed by an id.
fn skip_label(word: &str) -> &str {
    let after_letters = word.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    let Some(value) = after_letters.strip_prefix(['-', ':']) else {
        return word;
    };

    let label = &word[..word.len() - value.len()];
    let digit_count = value.bytes().take_while(u8::is_ascii_digit).count();
    let is_value = digit_count > MAX_DIGITS_IN_NAME || starts_with_uuid(value);
    let is_code = CODE_PREFIXES.iter().any(|prefix| label.ends_with(prefix));

    // The first group of a UUID may consist only of letters.
    if is_value && label.len() > 1 && !is_code && !starts_with_uuid(word) {
        value
    } else {
        word
    }
}

fn is_uuid(text: &str) -> bool {
    text.len() == BLANK_UUID.len() && uuid::Uuid::try_parse(text).is_ok()
}

fn starts_with_uuid(text: &str) -> bool {
    text.get(..BLANK_UUID.len()).is_some_and(is_uuid)
}

/// Whether a number that follows the text `before` may be a status, a SQLSTATE or an error code.
fn may_identify_cause(before: &str, number: &str) -> bool {
    let may_be_status = number.len() == 3 && number.starts_with(['4', '5']);

    // The lines of a message are joined, so the words before the number may be on any earlier line.
    let line = before.rsplit('\n').next().unwrap_or_default();
    let words = line.trim_end_matches(|c: char| !c.is_alphabetic());
    let starts_line = !words.trim_start().contains(' ');
    let punctuation = line[words.len()..].trim_end();
    let may_be_sqlstate = number.len() == 5 && !matches!(punctuation, "" | "-");

    let recent = &words[words.floor_char_boundary(words.len().saturating_sub(LOOKBEHIND_BYTES))..];
    may_be_status || starts_line || may_be_sqlstate || introduces_code(&recent.to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::instant::Instant;
    use crate::domain::judgement::{FailureCase, Judge};
    use proptest::prelude::*;

    #[test]
    fn texts_that_differ_in_numbers_and_ids_are_computed_once() {
        let mut cache = ErrorTemplateCache::default();
        let mut compute_count = 0;
        for n in 1000..2000_u128 {
            let id = uuid::Uuid::from_u128(n << 90 | n);
            let text = format!(
                "A.BException: order {n} failed\n ---> A.CException: no id='{id}'.\n   at A.B()"
            );
            cache.get_or_insert_with(&text, (), || compute_count += 1);
        }
        assert_eq!(compute_count, 1);
    }

    #[test]
    fn inbox_errors_that_differ_in_labelled_values_share_a_template() {
        let template = |n: u128| {
            let id = uuid::Uuid::from_u128(n << 110 | n);
            let frames = "\n   at A.B()".repeat(400);
            let error = format!("A.BException: no order SO-{n}. Reference:{id}{frames}");
            to_template(&format!("{error}, last error: {error}"))
        };
        assert_eq!(template(12345), template(98765));
    }

    #[test]
    fn numbers_that_matter_are_kept() {
        for text in [
            "status 404",
            "HTTP/2 503",
            "Npgsql.PostgresException: 23505: x",
            "23505: x",
            "Error code: 50009",
            "the server said ORA-12541",
            "it violates the constraint 'fk-12'",
            "Gateway error code:\n1001",
            "Gateway error\ncode 1001",
            r#"refused: {"code": 4711}"#,
            "x\n   at Handler 12()",
        ] {
            assert_eq!(to_template(text), text);
        }
    }

    #[test]
    fn a_full_cache_starts_again() {
        let mut cache = ErrorTemplateCache::default();
        let text = " ".repeat(4_000);
        for context in 0..5_000 {
            assert_eq!(
                cache.get_or_insert_with(&text, context, || context),
                context
            );
        }
        assert!(cache.values.len() * text.len() < MAX_CACHE_BYTES);
    }

    /// The fragments that the rules look for, separated by `|`.
    const FRAGMENTS: &str = "Npgsql.PostgresException: |Npgsql.PostgresException (0x80004005): \
                             |A.TimeoutException: |System.Net.WebException: \
                             |System.Net.Http.HttpRequestException: |Shop.Error\
                             |status |statuscode=|http/|http |not found\
                             |net_http_message_not_success_statuscode, |timed out|, last error: \
                             |Lifecycle stage PostInbox failed: |BrokerDeadLetter: x — |PM|Dec \
                             | ---> |\n ---> |\n   at |\n   bei |\n|\r\n\
                             |(Inner Exception #|(内部例外 \
                             |error code|error\ncode|errno:\n|hresult - |Error Number:|{\"code\":|}|constraint \"|Path: $.|IDX\
                             |One or more errors occurred. (|for Erika Muster|Detail=\"\
                             |: |:|.|,|-|/|=|(|)|'|\"|„|“|キー|://|@|0x|db|ms\
                             | for SO-|ORA-| with Reference:|SqlState:|column 'a-|host:";

    fn error_text() -> impl Strategy<Value = String> {
        let number = prop_oneof![
            "[0-9]{1,6}",
            "[45][0-3][0-9]",
            "23505|22001|40001|53300|42501|08006",
            "[0-9]{15,33}",
            any::<u128>().prop_map(|id| uuid::Uuid::from_u128(id).to_string()),
        ];

        let fragment = prop::sample::select(FRAGMENTS.split('|').collect::<Vec<_>>());
        let part = (fragment, "[ ('=]?", number, "[ ).,:']? ?", 0..3);
        let joined = part.prop_map(|(fragment, before, number, after, form)| match form {
            0 => fragment.to_owned(),
            1 => format!("{fragment}{number}{after}"),
            _ => format!("{fragment}{before}{number}{after}"),
        });

        prop::collection::vec(joined, 1..7).prop_map(|parts| parts.concat())
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]

        /// If each text agrees with its template, then all texts with one template agree.
        #[test]
        fn a_text_and_its_template_have_the_same_signature_and_verdict(
            text in error_text(),
            attempts in 0..10,
            at_most_once: bool,
        ) {
            let judge_text = |text: &str| {
                let mut case = FailureCase::from_error(Some(text), Instant::Infinity);
                case.attempts = Some(attempts);
                case.is_at_most_once = at_most_once;

                let judge = Judge::default();
                let decision = judge
                    .judge(&case)
                    .map(|judgement| (judgement.verdict, judgement.rule));
                let exceptions = case.exception_types.join(" ");
                let repeats = judge.repeats_to_change_verdict(&case);
                (signature(text), case.status, exceptions, decision, repeats)
            };
            prop_assert_eq!(judge_text(&text), judge_text(&to_template(&text)));
        }
    }
}
