//! Redacts free text, such as errors and reasons.

use std::ops::Range;

use super::command_line::has_credentials;
use super::passwords::KEY_PARTS;
use super::{REDACTED, Redactor, assignments, formats, webhooks};
use crate::base::json_escape::escape_layers;

impl Redactor {
    /// Redacts passwords in URLs, the values of sensitive keys, and everything that
    /// [`redact_formats`] recognizes.
    pub fn redact_text(&self, text: &str) -> String {
        // This comes first, because the `@` in a Teams URL looks like the end of a password.
        let text = redact_ranges(text, webhooks::find_webhook_path);
        let text = redact_ranges(&text, formats::find_url_password);
        let text = redact_ranges(&text, assignments::find_failing_row);
        let text = redact_ranges(&text, assignments::find_quoted_password);
        let text = redact_ranges(&text, |text, at| {
            assignments::find_sensitive_value(text, at, self)
        });
        redact_ranges(&text, formats::find_secret)
    }
}

/// Redacts values that are recognizable without a key: webhook URLs, tokens, access keys, email
/// addresses, IBANs and card numbers.
pub fn redact_formats(text: &str) -> String {
    let text = redact_ranges(text, webhooks::find_webhook_path);
    redact_ranges(&text, formats::find_secret)
}

/// Redacts the password of a connection string in a text for the audit log, from which nothing can
/// be removed. Any other text is recorded as it was written.
pub fn redact_credentials(text: &str) -> String {
    if !has_credentials(text) {
        return text.to_owned();
    }

    let passwords = Redactor::new(KEY_PARTS);
    let text = redact_ranges(text, formats::find_url_password);
    redact_ranges(&text, |text, at| {
        assignments::find_sensitive_value(text, at, &passwords)
    })
}

/// Redacts what `find` recognizes in the text, or under any layer of JSON escapes. The rest of the
/// text keeps its spelling.
///
/// The innermost layer alone isn't enough, because there a quote within a password would end it.
fn redact_ranges(text: &str, find: impl Fn(&str, usize) -> Option<Range<usize>>) -> String {
    let mut secrets = Vec::new();
    for layer in escape_layers(text) {
        let found = find_ranges(layer.text(), &find);
        secrets.extend(found.into_iter().map(|range| layer.original_range(range)));
    }
    secrets.sort_by_key(|secret| secret.start);

    let mut result = String::with_capacity(text.len());
    let mut copied_until = 0;
    for secret in secrets {
        // A range that overlaps the previous one only extends it.
        if secret.start >= copied_until {
            result.push_str(&text[copied_until..secret.start]);
            result.push_str(REDACTED);
        }
        copied_until = copied_until.max(secret.end);
    }
    result + &text[copied_until..]
}

/// Calls `find` at each position, and continues after each range that it returns.
fn find_ranges(
    text: &str,
    find: impl Fn(&str, usize) -> Option<Range<usize>>,
) -> Vec<Range<usize>> {
    let mut ranges: Vec<Range<usize>> = Vec::new();
    for (at, _) in text.char_indices() {
        if ranges.last().is_none_or(|last| at >= last.end) {
            ranges.extend(find(text, at).filter(|range| !range.is_empty()));
        }
    }
    ranges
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
                "<Login><Password>⟦made up⟧</Password></Login>",
                r#"<wsse:Password Type="Text">⟦made up⟧</wsse:Password><a:Token /><b>7</b>"#,
                "cut off at <Login><Password>⟦made⟧",
                "A.OuterException: token=⟦abc⟧ ---> A.InnerException: late",
            ],
        );

        assert_redacts(
            &Redactor::new(["tax-id"]),
            &["no payer with TaxId=⟦12/345⟧; giving up"],
        );
    }

    #[test]
    fn a_sensitive_word_that_ends_a_clause_does_not_hide_its_explanation() {
        assert_redacts(
            &Redactor::default(),
            &[
                "Could not send email: Connection refused (smtp.example:587)",
                "Could not send email: mailbox full",
                "Could not charge card: insufficient funds",
                "Failed to acquire token: the identity service answered 503",
                "Could not read the secret: Vault.SealedException: try later",
                "Could not send email: no mailbox for ⟦erika@example.org⟧",
                "Could not refresh token: invalid grant; token=⟦abc⟧",
                "Nothing listens at that address: Connection refused (os error 111)",
                "Validation failed:\n -- Address.Street: 番地が正しくありません (SO-17)\n \
                 -- Email: 'Email' can't be ⟦erika@example.org⟧.\n -- Password: ⟦not hunter2⟧",
                "Unexpected token: StartObject. Path: $.Total",
                "(Could not send email: Connection refused) (Could not charge card: declined)",
                "failed to send email: 550 Mailbox ⟦erika@example.org⟧ unavailable",
                "Cannot assign requested address: 10.0.0.4:5672",
                "home node 'rabbit@mq-0.mq.svc.cluster.local' of durable queue 'orders' is down",
                "Failed to apply PasswordResetRequested: Sequence contains no elements",
                "Error handling ChangeShippingAddress: System.IO.IOException: disk full",
                "Could not send email: Mailbox unavailable",
                "Could not refresh token: Key Vault returned 403",
                "Failed to apply PasswordResetRequested: 23505: duplicate key value",
                "Could not refresh token: invalid_grant",
                "Could not refresh token: ⟦invalid_a1b2⟧",
                "Invalid last name: ⟦Van Der Berg⟧",
                "Invalid phone number: ⟦555 0100⟧",
                "Invalid API key: ⟦a1b2⟧",
                "Invalid API key: The key has expired",
                "Unknown queue name: orders; routing key: order.placed; status code: 404",
                "Could not process NewPassword: ⟦hunter2⟧",
                "Could not process password: ⟦Correct horse battery⟧",
                "Could not geocode address: ⟦Rue de la paix⟧",
                "Could not verify token: ⟦Bearer a1b2⟧",
                "The login with password '⟦hunter 2⟧' was rejected",
                "The column \"password\" 'x' and the token '<' are unexpected",
                "Invalid password: ⟦the correct horse⟧",
                "Could not charge card: ⟦declined for Erika van Dijk⟧",
                "Bad token: ⟦FormatException: 'a1b2' is not valid⟧",
                "Could not reach phone: ⟦no answer from +49 170 555 0100⟧",
                "Rejected token: ⟦invalid value k9f8a7s6d5f4 provided⟧",
                "Invalid address: ⟦Unknown Street 5⟧",
                "Invalid address: ⟦No. 5 Baker Street⟧",
                "password: ⟦hunter2⟧",
                "password: ⟦the correct horse⟧",
                "Invalid password: ⟦hunter2⟧",
                "Invalid password: ⟦correct horse battery⟧",
                "Could not verify token: ⟦a1b2c3 has expired⟧",
                "Could not charge card: ⟦Erika Muster⟧",
                "Could not find address: ⟦Lindenweg 4 is unknown⟧",
            ],
        );
    }

    #[test]
    fn json_keeps_its_other_keys_unless_it_is_broken() {
        assert_redacts(
            &Redactor::default(),
            &[
                r#"{"errors":{"Email":⟦["a]b","c"]⟧,"Quantity":["At most 99."]}}"#,
                r#"{"cvv":⟦123⟧,"address":⟦{"city":"x"}⟧} was refused"#,
                r#"body "{\"Email\":⟦[\"a\"]⟧,\"n\":7}""#,
                r#"{"Email":⟦["a","b⟧"#,
                r#"body "{\"Email\":⟦[\"a\",\"b⟧"#,
                r#"{"phone":⟦555 0100,"n":7}⟧"#,
            ],
        );
    }

    #[test]
    fn a_key_of_postgresql_is_redacted_if_any_column_is_sensitive() {
        assert_redacts(
            &Redactor::default(),
            &[
                "DETAIL: Key (phone)=(⟦(555) 0100; 2⟧) already exists.",
                "Key (last_name, shop_id)=(⟦Roe, 7⟧) already exists.",
                "Key (lower(email::text))=(⟦roe⟧) is not present in table \"users\".",
                "Key (phone, at)=(⟦1, 2⟧) conflicts with existing key (phone, at)=(⟦1, 3).⟧\n   at A",
                "Key (last_name, shop_id)=(⟦Roe, ⟧",
                "Key (order_id, line)=(4711, 2) already exists.",
            ],
        );
    }

    #[test]
    fn the_values_of_a_failing_row_are_redacted() {
        assert_redacts(
            &Redactor::default(),
            &[
                "DETAIL: Failing row contains (⟦7, Erika (a).,\nLindenweg 4⟧).\n   at A.B(c).",
                "DETAIL: Failing row contains (⟦7, Erika (a)., Lindenw⟧",
                "The duplicate key value is (⟦078-05-1120⟧).",
            ],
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
                "GET https://crm.example/contacts/⟦jane.roe%40mail.example⟧ returned 404",
                "GET /npm/%40scope.js/left-pad%401.3.0",
                "mail to '⟦jane.o'brien@example.org⟧' failed",
                "from ⟦de89370400440532013000⟧",
                "paid with ⟦4111111111111111⟧, ⟦5555-5555-5555-4444⟧ and \
                 ⟦3782 822463 10005⟧ 12 times",
                "カード⟦4111 1111 1111 1111⟧は無効です",
            ],
        );
    }

    #[test]
    fn json_escapes_hide_no_secret() {
        assert_redacts(
            &Redactor::default(),
            &[
                r#"{"a":"B\u00F6hm","b":"{\u0022password\u0022:\u0022⟦made up⟧\u0022}"}"#,
                r"{\\u0022pwd\\u0022:\\u0022⟦made up⟧\\u0022,\\u0022n\\u0022:7}",
                r"{\u0022pwd\u0022:\u0022⟦a\\u0022b⟧\u0022,\u0022n\u0022:7}",
                r#"{"pwd":"⟦a\u0022b⟧","n":7}"#,
                r"Password=⟦\u0027a;b⟧\u0027;Port=5432",
                r"https://blob.example/a?sv=2024\u0026sig=⟦bWFkZQ⟧ failed",
                r"sent Bearer ⟦bWFkZSB1\u002BcA\u002bxy⟧ twice",
                r"mail to \u003C⟦j\u00f6rg\u002Bshop\u0040example.com⟧\u003E \uD83D\uDE00",
                r"\u003Ccvv\u003E⟦123⟧\u003C/cvv\u003E",
                r"paid with \u0022⟦4111111111111111⟧\u0022",
            ],
        );

        assert_redacts(
            &Redactor::new(["contraseña"]),
            &[r#"{"contrase\u00F1a":"⟦made up⟧"}"#],
        );
    }

    #[test]
    fn cookies_and_subscription_keys_are_redacted() {
        assert_redacts(
            &Redactor::default(),
            &[
                "Cookie: ⟦theme=dark; session=made-up⟧\nAccept: text/plain",
                "Set-Cookie: ⟦a=1; Expires=Wed, 21 Oct 2026 07:28:00 GMT, b=2⟧ ---> A.Exception",
                r#"{"Cookie":"⟦a=1; b=2⟧","order":7}"#,
                r#"{"Set-Cookie": ⟦["a=1; Path=/", "b=2"]⟧, "order": 7}"#,
                "Ocp-Apim-Subscription-Key: ⟦0a1b⟧; x-functions-key: ⟦2c3d⟧; Accept: */*",
                "GET https://api.example/a?subscription-key=⟦0a1b⟧&id=7",
            ],
        );
    }

    #[test]
    fn webhook_urls_are_redacted_except_for_their_host() {
        assert_redacts(
            &Redactor::default(),
            &[
                "POST https://hooks.slack.com/⟦services/T0/B0/madeUp⟧: 404",
                "(HOOKS.SLACK.COM/⟦triggers/T0/1/madeUp⟧).",
                r#""https:\/\/hooks.slack.com\/⟦services\/T0\/B0\/madeUp⟧""#,
                "https://shop.webhook.office.com:443/⟦webhookb2/a@b/IncomingWebhook/c/d⟧ failed",
                "https://outlook.office.com/⟦webhook/a@b/IncomingWebhook/c/d⟧",
                r"https://prod-1.logic.azure.com/⟦workflows/a/invoke?sv=1\u0026sig=b⟧ is off",
                "https://a.environment.api.powerplatform.com/⟦powerautomate/workflows/b?sig=c⟧",
                "'https://discord.com/⟦api/v10/webhooks/1/made-up⟧'",
                "WebhookUrl=⟦https://chat.example/hooks/madeUp⟧; Tries=3",
                "https://discord.com/channels/1 and https://myhooks.slack.com/services",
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
