//! Redacts free text, such as errors and reasons.

use std::ops::Range;

use super::{REDACTED, Redactor, assignments, formats};

impl Redactor {
    /// Redacts passwords in URLs, the values of sensitive keys, and everything that
    /// [`redact_formats`] recognizes.
    pub fn redact_text(&self, text: &str) -> String {
        let text = redact_ranges(text, formats::find_url_password);
        let text = redact_ranges(&text, |text, at| {
            assignments::find_sensitive_value(text, at, self)
        });
        redact_formats(&text)
    }
}

/// Redacts values that are recognizable without a key: tokens, access keys, email addresses, IBANs
/// and card numbers.
pub fn redact_formats(text: &str) -> String {
    redact_ranges(text, formats::find_secret)
}

/// Calls `find` at each position, redacts the range that it returns, and continues after that.
fn redact_ranges(text: &str, find: impl Fn(&str, usize) -> Option<Range<usize>>) -> String {
    let mut result = String::with_capacity(text.len());
    let mut copied_until = 0;
    for (at, _) in text.char_indices() {
        if at >= copied_until
            && let Some(secret) = find(text, at).filter(|secret| !secret.is_empty())
        {
            result.push_str(&text[copied_until..secret.start.max(copied_until)]);
            result.push_str(REDACTED);
            copied_until = secret.end;
        }
    }
    result + &text[copied_until..]
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// In each text, exactly the parts between `⟦` and `⟧` must be redacted.
    fn assert_redacts(redactor: &Redactor, texts: &[&str]) {
        for marked in texts {
            let expected: String = marked
                .split(['⟦', '⟧'])
                .enumerate()
                .map(|(index, part)| if index % 2 == 1 { REDACTED } else { part })
                .collect();
            assert_eq!(
                redactor.redact_text(&marked.replace(['⟦', '⟧'], "")),
                expected
            );
        }
    }

    #[test]
    fn the_values_of_sensitive_keys_are_redacted_in_any_syntax() {
        assert_redacts(
            &Redactor::default(),
            &[
                "Host=db;Password=⟦correct horse⟧;Database=shop",
                "Server=db;PWD=⟦{a;b}⟧;Encrypt=yes",
                "Host=db;Password='⟦a;''b⟧';Port=5432",
                "AccountName=shop;AccountKey=⟦bWFkZSB1cA==⟧;EndpointSuffix=example",
                "Endpoint=sb://bus.example/;SharedAccessKey=⟦bWFkZSB1cA=⟧",
                "GET https://blob.example/a?sv=2024&sig=⟦bWFkZQ%3D⟧&se=1 failed",
                "https://s3.example/a?X-Amz-Signature=⟦0a1b⟧ expired",
                concat!(
                    r#"refused {"apiKey": "⟦a\"b⟧", "order": 7, "cvv": ⟦123⟧, "#,
                    r#""card": ⟦{"a": 1, "b": 2}⟧, "n": 1}"#
                ),
                r#"body "{\"pwd\":\"⟦made up⟧\",\"order\":7}""#,
                r#"cut off at {"password": "⟦made⟧"#,
                "Authorization: ⟦Digest abc⟧\nAccept: text/plain",
                "Login { Password = ⟦made up⟧, Tries = 3 }",
                "Key (phone)=⟦(555 0100) already exists.⟧",
                "<Login><Password>⟦made up⟧</Password></Login>",
                "A.OuterException: token=⟦abc⟧ ---> A.InnerException: late",
            ],
        );

        assert_redacts(
            &Redactor::new(["tax-id"]),
            &["no payer with TaxId=⟦12/345⟧; giving up"],
        );
    }

    #[test]
    fn secrets_are_recognized_by_their_form() {
        assert_redacts(
            &Redactor::default(),
            &[
                "amqp://app:⟦p@ss/w⟧@broker.example:5672/shop is down",
                "redis://:⟦made-up⟧@cache:6379",
                "sent bearer ⟦mF_9.B5f-4.1JqM⟧.",
                "sent Basic ⟦bWFkZTp1cA==⟧ twice",
                "JWT ⟦eyJhbGciOiJub25lIn0.eyJzdWIiOiJ4In0.c2ln⟧ expired",
                "key ⟦AKIAIOSFODNN7EXAMPLE⟧ is unknown",
                "read ⟦-----BEGIN EC PRIVATE KEY-----\nbWFkZQ==\n\
                 -----END EC PRIVATE KEY-----⟧ twice",
                "mail to <⟦jörg.b+shop@mail.example.com⟧>, ⟦a@example.org⟧.",
                "from ⟦DE89370400440532013000⟧ to ⟦GB82 WEST 1234 5698 7654 32⟧ now",
                "from ⟦de89370400440532013000⟧",
                "paid with ⟦4111111111111111⟧, ⟦5555-5555-5555-4444⟧ and \
                 ⟦3782 822463 10005⟧ 12 times",
                "カード⟦4111 1111 1111 1111⟧は無効です",
            ],
        );
    }

    #[test]
    fn diagnostic_text_is_not_redacted() {
        assert_redacts(
            &Redactor::default(),
            &[
                "A.SecurityTokenException: expired\n   at A.B.<GetToken>d__4.MoveNext() in \
                 /src/Password.cs:line 12",
                "28P01: password authentication failed for user \"app\"",
                "Basic authentication and Bearer tokens are off; Host=db;Port=5432",
                "order 4111111111111112 of DE88370400440532013000 at 2026-12-26 03:04:05, tick \
                 638712864000000008",
                "message 41111111-1111-1111-8111-111111111111 of left-pad@1.3.0 on ops@host",
                "https://shop.example:8443/orders?id=7 has status code=500",
            ],
        );
    }

    proptest! {
        #[test]
        fn a_password_never_survives_among_other_text(
            before in r#"(é|「|@|://|=|:|>|<|\\|'|"|\(|\]|4111 |DE89|Bearer |a\.b|; ){0,8}"#,
            after in r#"(é|「|@|://|=|:|>|<|\\|'|"|\(|\]|4111 |DE89|token|a\.b|; ){0,8}"#,
        ) {
            let text = format!("{before}\nHost=db;Password=HUNTER2;{after}");
            let redacted = Redactor::default().redact_text(&text);
            prop_assert!(!redacted.contains("HUNTER2"), "{}", redacted);
        }
    }
}
