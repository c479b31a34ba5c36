//! Declared SQL. The `queries!` macro makes each [`Query`] and registers it, so that the tests can
//! prepare all of them.

use std::borrow::Cow;

/// The text of a statement, and the schema objects that it requires.
#[derive(Clone, Copy, Debug)]
pub struct Query {
    /// The module and the constant, such as `whizbang::store::service::dead_letters::LIST`.
    pub name: &'static str,
    /// The text, in pieces that several queries can share.
    pub parts: &'static [&'static str],
    /// The objects that the query uses and that some schemas lack: `table`, `table.column`,
    /// `public.table` or `function name`.
    pub needs: &'static [&'static str],
    /// The tables that the `{table}` placeholder can stand for.
    pub tables: &'static [&'static str],
}

inventory::collect!(Query);

/// A stand-in for a query that the schema doesn't support. It is never sent, and returns no rows.
pub(in crate::store) const NOTHING: Query = Query {
    name: "NOTHING",
    parts: &[],
    needs: &[],
    tables: &[],
};

impl Query {
    /// Every declared query, sorted by name.
    pub fn all() -> Vec<Self> {
        let mut queries: Vec<Self> = inventory::iter::<Self>.into_iter().copied().collect();
        queries.sort_by_key(|query| query.name);
        queries
    }

    pub fn text(&self) -> Cow<'static, str> {
        match self.parts {
            [only_part] => Cow::Borrowed(only_part),
            parts => Cow::Owned(parts.join("\n")),
        }
    }
}
