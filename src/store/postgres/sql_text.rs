//! Finds the comments and named parameters in our own SQL, outside of quoted text.

/// Strips the comments from `sql`, because the database's encoding may lack their characters.
pub(in crate::store) fn strip_comments(sql: &str) -> String {
    replace_tokens(sql, |token| token.starts_with("--").then(String::new))
}

/// Replaces each `$name` for which `replacement` returns some SQL.
pub fn replace_parameters(
    sql: &str,
    mut replacement: impl FnMut(&str) -> Option<String>,
) -> String {
    replace_tokens(sql, |token| {
        let name = token.strip_prefix('$').filter(|name| !name.is_empty())?;
        replacement(name)
    })
}

/// Offers each comment, parameter and quoted text to `replacement`, and copies the rest.
fn replace_tokens(sql: &str, mut replacement: impl FnMut(&str) -> Option<String>) -> String {
    let mut text = String::with_capacity(sql.len());

    let mut rest = sql;
    while let Some(start) = find_token(rest) {
        let (before, from_token) = rest.split_at(start);
        let (token, after) = from_token.split_at(token_length(from_token));

        text.push_str(before);
        text.push_str(replacement(token).as_deref().unwrap_or(token));
        rest = after;
    }

    text + rest
}

/// Returns the offset of the first comment, parameter or quoted text. It matches bytes, which is
/// many times faster than `str::find` in a debug build.
fn find_token(sql: &str) -> Option<usize> {
    let mut rest = sql.as_bytes();
    loop {
        match rest {
            [b'\'' | b'"' | b'$', ..] | [b'-', b'-', ..] => return Some(sql.len() - rest.len()),
            [_, tail @ ..] => rest = tail,
            [] => return None,
        }
    }
}

/// Returns the length of the token with which `sql` starts.
fn token_length(sql: &str) -> usize {
    let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';

    match sql.split_at(1) {
        ("-", _) => sql.find('\n').unwrap_or(sql.len()),
        ("$", tail) => 1 + tail.bytes().take_while(is_in_name).count(),
        (quote, tail) => tail.find(quote).map_or(sql.len(), |end| end + 2),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SQL: &str = "-- $id isn't here\nSELECT $ids - $id, '$id -- it''s', \"$id\" -- $id\nDO $$";

    #[test]
    fn only_whole_names_in_code_are_replaced() {
        let text = replace_parameters(SQL, |name| (name == "id").then(|| "$ids".to_owned()));
        assert_eq!(text, SQL.replace("- $id,", "- $ids,"));
    }

    #[test]
    fn a_comment_in_quotes_stays() {
        assert_eq!(
            strip_comments(SQL),
            "\nSELECT $ids - $id, '$id -- it''s', \"$id\" \nDO $$"
        );
    }
}
