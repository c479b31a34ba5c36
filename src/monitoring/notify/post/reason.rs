//! Extracts the reason for a failure from a webhook's response, without the request's secrets.
//!
//! A response may repeat the URL or a header in part, or in another encoding. So secrets are
//! compared by their runs of letters and digits, and a word that shares one is redacted whole.

use serde_json::Value;

use crate::base::json_escape::escape_layers;
use crate::base::text::{escape_terminal, truncate_width};
use crate::domain::redact::{REDACTED, redact_formats};
use crate::settings::Secret;

const MAX_REASON_WIDTH: usize = 200;
/// Where JSON responses have their reason, from the most specific to the least.
const REASON_POINTERS: [&str; 6] = [
    "/error/message",
    "/error_description",
    "/message",
    "/detail",
    "/error",
    "/title",
];
/// A shorter run only counts if it stands alone, because it also occurs in ordinary words.
const MIN_EMBEDDED_LENGTH: usize = 4;
/// This many consecutive characters of a longer run count as the run.
const MIN_EXCERPT_LENGTH: usize = 8;
/// Words that the vendors use in every URL or header, and also in reasons such as `invalid_token`.
const PUBLIC_WORDS: [&str; 15] = [
    "api",
    "bearer",
    "hooks",
    "invoke",
    "key",
    "manual",
    "run",
    "services",
    "slack",
    "token",
    "triggers",
    "version",
    "webhook",
    "webhooks",
    "workflows",
];

/// Returns the reason as one short line that is safe to print, or `None` if the body has none.
pub(super) fn extract_reason(body: &str, secrets: &[Secret]) -> Option<String> {
    let json: Value = serde_json::from_str(body).unwrap_or_default();
    let reason = REASON_POINTERS
        .iter()
        .find_map(|pointer| json.pointer(pointer)?.as_str())
        .unwrap_or(body)
        .trim();

    // An HTML page says no more than its status does.
    if reason.is_empty() || reason.starts_with('<') {
        return None;
    }

    let secret_runs: Vec<String> = secrets
        .iter()
        .flat_map(|secret| alphanumeric_runs(secret.reveal()))
        .filter(|run| !PUBLIC_WORDS.contains(&run.as_str()))
        .collect();
    let reason = redact_formats(reason);
    let words: Vec<&str> = reason
        .split_whitespace()
        .take(MAX_REASON_WIDTH)
        .map(|word| {
            if reveals_any(word, &secret_runs) {
                REDACTED
            } else {
                word
            }
        })
        .collect();

    let line = words.join(" ");
    Some(truncate_width(&escape_terminal(&line), MAX_REASON_WIDTH).into_owned())
}

fn reveals_any(word: &str, secret_runs: &[String]) -> bool {
    escape_layers(word)
        .flat_map(|layer| alphanumeric_runs(layer.text()))
        .any(|run| secret_runs.iter().any(|secret| reveals(&run, secret)))
}

fn reveals(run: &str, secret: &str) -> bool {
    if secret.len() < MIN_EMBEDDED_LENGTH {
        return run == secret;
    }

    // Runs are ASCII, so they can be cut anywhere.
    let length = secret.len().min(MIN_EXCERPT_LENGTH);
    (0..=secret.len() - length).any(|start| run.contains(&secret[start..start + length]))
}

/// Splits text into runs of ASCII letters and digits, in lower case. `%2F` separates as `/` does.
fn alphanumeric_runs(text: &str) -> Vec<String> {
    text.split('%')
        .enumerate()
        .map(|(index, part)| match part.split_at_checked(2) {
            Some((code, rest)) if index > 0 && u8::from_str_radix(code, 16).is_ok() => rest,
            _ => part,
        })
        .flat_map(|part| part.split(|c: char| !c.is_ascii_alphanumeric()))
        .filter(|run| !run.is_empty())
        .map(str::to_ascii_lowercase)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reason(body: &str) -> Option<String> {
        let secrets = [
            "https://hooks.example/services/T0AB/madeUpPathSecret?token=x%2Bz",
            "Bearer madeUp+Header==",
        ];
        extract_reason(body, &secrets.map(Secret::new))
    }

    #[test]
    fn the_reason_is_taken_from_text_or_json() {
        for (body, expected) in [
            ("no_service\n", Some("no_service")),
            ("invalid_token", Some("invalid_token")),
            (r#"{"ok":false,"error":"no_text"}"#, Some("no_text")),
            (r#"{"error":{"message":"It is\noff."}}"#, Some("It is off.")),
            ("\u{1b}[31mred", Some(r"\u{1b}[31mred")),
            ("<html><body>Bad Gateway</body></html>", None),
            (" ", None),
        ] {
            assert_eq!(reason(body).as_deref(), expected);
        }

        let long = reason(&"word ".repeat(1000)).unwrap();
        assert_eq!(long.chars().count(), MAX_REASON_WIDTH);
    }

    #[test]
    fn a_repeated_secret_is_redacted_in_any_spelling() {
        for echo in [
            "https://hooks.example/services/T0AB/madeUpPathSecret",
            "%2Fservices%2FT0AB",
            "MADEUPPATHSECRET",
            "UpPathSe...",
            "x+z",
            r"\u0022x\u002Bz\u0022",
            "madeUp&#43;Header==",
        ] {
            assert_eq!(
                reason(&format!("rejected {echo} today")).unwrap(),
                "rejected [redacted] today"
            );
        }
    }
}
