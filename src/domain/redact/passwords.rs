//! Finds the passwords of connection strings, including those with a typo. The callers decide
//! whether to mask them or to refuse the text.

use std::ops::Range;

use super::command_line::find_userinfo_end;

/// The parts of a password's key that survive the usual typos, and don't occur in ordinary words
/// such as "compass".
pub(super) const KEY_PARTS: [&str; 6] = ["passw", "passo", "pasw", "ssword", "pwd", "psw"];

/// Finds the passwords in URLs and after keys, in order. A password may contain any separator, so
/// the range after a key extends to the end of its line.
pub fn find_passwords(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::from_iter(find_in_urls(text).chain(find_after_keys(text)));
    found.retain(|range| !range.is_empty());
    found.sort_by_key(|range| range.start);

    found.dedup_by(|next, previous| {
        let overlaps = next.start <= previous.end;
        if overlaps {
            previous.end = previous.end.max(next.end);
        }
        overlaps
    });
    found
}

/// Whether a value runs on into a password, as in `ann;password=..` or `ann,Pasword:..`.
pub fn has_password_key(value: &str) -> bool {
    find_after_keys(value).next().is_some()
}

/// Finds the password of each `user:password@host`.
fn find_in_urls(text: &str) -> impl Iterator<Item = Range<usize>> {
    let after_schemes = text.match_indices(":/").map(|(index, _)| {
        let rest = text[index + 1..].trim_start_matches('/');
        text.len() - rest.len()
    });
    // Without a scheme, a text with spaces is more likely a sentence.
    let is_bare_address = !text.contains(":/") && !text.contains(' ');

    let starts = after_schemes.chain(is_bare_address.then_some(0));
    starts.filter_map(|start| {
        let rest = text[start..].lines().next()?;
        let end = find_userinfo_end(rest)?;
        let colon = rest[..end].find(':')?;
        Some(start + colon + 1..start + end)
    })
}

fn find_after_keys(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices(['=', ':'])
        .filter_map(|(index, separator)| {
            let before = &text[..index];
            let value = &text[index + 1..];

            // As in `wrong password: try again`.
            let is_prose =
                separator == ":" && value.starts_with(' ') && !before.contains([';', ',', '=']);
            if is_prose || !ends_with_key(before) {
                return None;
            }

            let length = value.lines().next().map_or(0, str::len);
            Some(index + 1..index + 1 + length)
        })
}

fn ends_with_key(text: &str) -> bool {
    let is_key = |word: &str| KEY_PARTS.iter().any(|part| word.contains(part));

    let mut phrases = text.rsplit(|c: char| !c.is_alphabetic() && c != ' ');
    let phrase = phrases.next().unwrap_or_default().to_lowercase();
    let mut words = phrase.split_whitespace().rev();
    let last = words.next().unwrap_or_default();
    let previous = words.next().unwrap_or_default();

    // Npgsql ignores a space in a key.
    let is_split_key = is_key(&format!("{previous}{last}")) && previous != "password";
    is_key(last) || is_split_key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_marked_parts_are_passwords() {
        for marked in [
            "postgres://ann:⟦secret⟧@db/shop",
            "postgres:/ann:⟦secret⟧@db/shop",
            "postgres://ann:⟦s3@c/r et⟧@db",
            "ann:⟦p@ss⟧@db:5432/shop",
            "postgres://db/shop?password=⟦secret⟧",
            "Host=db;Password=⟦'a;b';Port=5432⟧",
            "Host=db;PSW=⟦secret⟧",
            "Host=db;pwd =⟦ secret⟧",
            "Host=db;Pass word=⟦secret⟧",
            "ann,Pasword:⟦secret⟧",
            "Host=db;Password:⟦ secret⟧",
            "PGPASSWORD=⟦pwd=x⟧\nexit 1",
            "postgres://ann@db:5432/shop",
            "postgres://db:5432/shop?user=ann@tenant",
            "Host=compass;Username=ann",
            "wrong password for host=db",
            "wrong password: try again",
            "note: ask ann@example.com",
        ] {
            let mut text = marked.replace(['⟦', '⟧'], "");
            for range in find_passwords(&text).into_iter().rev() {
                text.insert(range.end, '⟧');
                text.insert(range.start, '⟦');
            }
            assert_eq!(text, marked);
        }
    }
}
