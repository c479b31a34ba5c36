//! The macros that declare the fields of a report, and the columns of a table for people.

/// Builds an array of [`Field`](super::Field)s, whose values are computed from a row.
///
/// ```text
/// columns: &fields!(|finding| {
///     /// number of checks that found it
///     occurrences,
///     /// invariant name
///     [no_truncate, with_label("Problem")] invariant: finding.invariant.name,
/// }),
/// ```
///
/// | Entry | Meaning |
/// |---|---|
/// | `key: value`, below a doc comment | A field. docs/reference/fields.md prints the comment. |
/// | `key`, below a doc comment | Short for `key: row.key` |
/// | `"Heading": value` | A column of a table for people |
/// | `COLUMN: value` | A [`Column`](super::Column) that several reports share |
/// | `FIELD` | A field that is declared elsewhere |
///
/// A value is anything that converts to a [`Cell`](super::Cell), and is cloned. The options in
/// brackets are methods of `Column`.
///
/// rustfmt doesn't format the entries, so move a value that needs several lines to a function.
macro_rules! fields {
    (|$row:tt| {$(
        $(#[doc = $doc:literal])*
        $([$($options:tt)+])?
        $($heading:literal)? $($($name:ident)::+)? $(: $value:expr)?,
    )+}) => {
        [$(
            $crate::output::format::field!(
                |$row| $(#[doc = $doc])*
                $([$($options)+])? $($heading)? $($($name)::+)? $(: $value)?
            )
        ),+]
    };
}
pub(crate) use fields;

/// Builds one entry of [`fields!`], as in `field!(|bar| "Count": bar.count)`.
macro_rules! field {
    (|$row:tt| $(#[doc = $doc:literal])+ $([$($options:tt)+])? $key:ident) => {
        $crate::output::format::field!(|$row| $(#[doc = $doc])+ $([$($options)+])? $key: $row.$key)
    };
    (|$row:tt| $(#[doc = $doc:literal])+ $([$($options:tt)+])? $key:ident: $value:expr) => {{
        // Each line of a doc comment begins with a space, which separates it from the previous one.
        let doc = concat!($($doc),+).trim_ascii_start();
        let column = $crate::output::format::Column::new(stringify!($key), doc);
        $crate::output::format::field!(|$row| $([$($options)+])? column: $value)
    }};
    (|$row:tt| $([$($options:tt)+])? $heading:literal: $value:expr) => {{
        let column = $crate::output::format::Column::titled($heading);
        $crate::output::format::field!(|$row| $([$($options)+])? column: $value)
    }};
    (
        |$row:tt| $([$($option:ident $(($argument:expr))?),+])?
        $($column:ident)::+: $value:expr
    ) => {
        $crate::output::format::Field {
            column: $($column)::+ $($(.$option($($argument)?))+)?,
            // A value may use only a part of a row that is a tuple.
            cell: |#[allow(unused_variables)] $row| $crate::output::format::Cell::of(&$value),
        }
    };
    (|$row:tt| $field:path) => {
        $field
    };
}
pub(crate) use field;

#[cfg(test)]
mod tests {
    use crate::output::format::json::to_plain_text;
    use crate::output::format::{Column, Field};

    struct Order {
        customer: String,
        prices: Vec<i64>,
    }

    const STATE: Column = Column::new("state", "its state");
    const FIRST: Field<Order> = field!(|order| "First": order.prices[0]);

    const FIELDS: &[Field<Order>] = &fields!(|order| {
        /// who ordered
        customer,
        /// the sum of the "prices",
        /// in cents
        [wide_only, with_label("Sum")] total: order.prices.iter().sum::<i64>(),
        [no_truncate] "Buyer": order.customer,
        [wide_only] STATE: "open",
        FIRST,
    });

    #[test]
    fn each_form_of_an_entry_declares_its_column() {
        let columns = Vec::from_iter(FIELDS.iter().map(|field| field.column));
        let described = columns.iter().map(|it| (it.key, it.doc, it.is_wide_only));
        assert_eq!(
            Vec::from_iter(described),
            [
                ("customer", "who ordered", false),
                ("total", "the sum of the \"prices\", in cents", true),
                ("", "", false),
                ("state", "its state", true),
                ("", "", false),
            ]
        );
        assert_eq!(
            Vec::from_iter(columns.iter().map(Column::label)),
            ["Customer", "Sum", "Buyer", "State", "First"]
        );
    }

    #[test]
    fn each_form_of_an_entry_computes_its_cell() {
        let order = Order {
            customer: "ana".to_owned(),
            prices: vec![3, 4],
        };
        let cells = FIELDS.iter().map(|field| (field.cell)(&order));
        assert_eq!(
            Vec::from_iter(cells.map(|cell| to_plain_text(&cell))),
            ["ana", "7", "ana", "open", "3"]
        );
    }
}
