//! Recognizes the URLs of incoming webhooks. Anyone who knows such a URL can post to it.

use std::ops::Range;

/// The domains that serve webhooks, including their subdomains, each with the part of the path that
/// tells a webhook from the domain's other URLs.
const WEBHOOK_LOCATIONS: [(&str, &str); 12] = [
    ("hooks.slack.com", "/"),
    ("hooks.slack-gov.com", "/"),
    // Teams
    ("webhook.office.com", "/"),
    ("webhook.office365.us", "/"),
    ("outlook.office.com", "/webhook"),
    ("outlook.office365.com", "/webhook"),
    // Power Automate and Logic Apps
    ("api.powerplatform.com", "/workflows/"),
    ("logic.azure.com", "/workflows/"),
    ("logic.azure.us", "/workflows/"),
    ("discord.com", "/webhooks/"),
    ("discordapp.com", "/webhooks/"),
    ("hooks.zapier.com", "/"),
];
/// How far into a path that part is looked for. The limit keeps long texts fast.
const MAX_MARKER_OFFSET: usize = 128;

/// If the path of a webhook's URL starts at `at`, returns the range of the path and the query. The
/// host is left out, because it shows which service failed.
pub(super) fn find_webhook_path(text: &str, at: usize) -> Option<Range<usize>> {
    let (before, rest) = text.split_at(at);
    if !rest.starts_with('/') {
        return None;
    }

    let host = trailing_host(before).to_ascii_lowercase();
    let (_, marker) = WEBHOOK_LOCATIONS
        .iter()
        .find(|(domain, _)| is_in_domain(&host, domain))?;

    let start_of_path = leading_path(&rest[..rest.floor_char_boundary(MAX_MARKER_OFFSET)]);
    let is_webhook = start_of_path.to_ascii_lowercase().contains(marker);
    is_webhook.then(|| at + 1..at + leading_path(rest).len())
}

/// Returns the host name at the end of `text`, without its port.
fn trailing_host(text: &str) -> &str {
    let text = text
        .trim_end_matches(|c: char| c.is_ascii_digit())
        .strip_suffix(':')
        .unwrap_or(text);

    let is_host_char = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-');
    &text[text.trim_end_matches(is_host_char).len()..]
}

fn is_in_domain(host: &str, domain: &str) -> bool {
    host.strip_suffix(domain)
        .is_some_and(|subdomain| subdomain.is_empty() || subdomain.ends_with('.'))
}

/// Returns the path and query at the start of `text`, without the punctuation of the sentence.
fn leading_path(text: &str) -> &str {
    let end = text.find(|c: char| c.is_whitespace() || "\"'`<>[]{}\\".contains(c));
    text[..end.unwrap_or(text.len())].trim_end_matches(['.', ',', ';', ':', ')'])
}
