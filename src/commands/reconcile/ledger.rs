//! Reads a payment provider's report from a CSV file.

use std::fs::File;
use std::path::PathBuf;

use clap::Args;

use crate::base::time_input::parse_time;
use crate::domain::saga::ledger::Ledger;
use crate::error::{Error, Result};
use crate::input::amounts::{Column, DecimalMark, parse};
use crate::input::limits::LEDGER_ROW_BYTES;
use crate::input::records::{Records, refuse, unreadable};
use crate::input::table::Heading;
use crate::input::unicode::utf8;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Ledger")]
pub(super) struct LedgerFlags {
    /// Compare sagas with a payment provider's report (a CSV file with a header row)
    #[arg(long, value_name = "FILE", requires = "as_of")]
    ledger: Option<PathBuf>,
    /// Report column that contains the saga id
    #[arg(
        long,
        value_name = "COLUMN",
        default_value = "saga_id",
        requires = "ledger"
    )]
    key: String,
    /// Report column that contains the amount; refunds are negative
    #[arg(
        long,
        value_name = "COLUMN",
        default_value = "amount",
        requires = "ledger"
    )]
    amount: String,
    /// Report column that contains the currency [default: currency, or the saga's currency if there
    /// is no such column]
    #[arg(long, value_name = "COLUMN", requires = "ledger")]
    currency: Option<String>,
    /// Decimal separator, for reports with ambiguous amounts such as `1.228`
    #[arg(long, value_name = "MARK", value_enum, requires = "ledger")]
    decimal: Option<DecimalMark>,
    /// When the report was generated; it must include all payments up to this time
    #[arg(long, value_name = "TIME", requires = "ledger")]
    as_of: Option<String>,
}

/// A line of the report.
struct Entry {
    line: u64,
    key: String,
    amount: String,
    currency: Option<String>,
}

impl LedgerFlags {
    /// Reads the report, if one was given.
    ///
    /// Any unreadable or ambiguous line is a usage error, because a skipped payment would be
    /// reported as missing.
    pub(super) fn read(&self, context: &mut Context<'_>) -> Result<Option<Ledger>> {
        let (Some(path), Some(as_of)) = (&self.ledger, &self.as_of) else {
            return Ok(None);
        };

        let now = context.now();
        let as_of =
            parse_time(as_of, now).map_err(|why| Error::usage(format!("--as-of: {why}")))?;
        if as_of > now {
            return Err(Error::usage("--as-of can't be in the future")
                .hint("pass the time when the report was generated"));
        }

        let name = path.display().to_string();
        let source = File::open(path)
            .and_then(utf8)
            .map_err(|error| unreadable(&name, error))?;
        let mut records = Records::new(&name, source, LEDGER_ROW_BYTES)?;
        let named: Vec<&str> = [Some(&self.key), Some(&self.amount), self.currency.as_ref()]
            .into_iter()
            .flatten()
            .map(String::as_str)
            .collect();
        let heading = Heading::find(&mut records, &named).map_err(|error| match error.hints() {
            [] => error,
            _ => error.hint("choose different columns with --key, --amount and --currency"),
        })?;
        let [key_at, amount_at, currency_at] = [
            &self.key,
            &self.amount,
            self.currency.as_deref().unwrap_or("currency"),
        ]
        .map(|name| heading.place(name));

        let mut entries = Vec::new();
        let mut amounts = Column::default();
        while records.next_record()? {
            let row = records.text().and_then(|text| heading.fields(text));
            let Some(row) = row.map_err(|why| records.refuse(None, &why))? else {
                continue;
            };

            let field = |at: Option<usize>| {
                at.and_then(|at| row[at].as_deref())
                    .unwrap_or_default()
                    .trim()
                    .to_owned()
            };

            let line = records.line();
            let key = field(key_at);
            let amount = field(amount_at);

            if key.is_empty() {
                return Err(records.refuse(
                    Some(&self.key),
                    "the saga id is missing; remove the line if it is a total",
                ));
            }

            let seen = amounts.see(line, &amount);
            seen.map_err(|why| {
                records.refuse(Some(&self.amount), &format!("'{amount}' is {why}"))
            })?;

            entries.push(Entry {
                line,
                key,
                amount,
                currency: Some(field(currency_at)).filter(|text| !text.is_empty()),
            });
        }

        if entries.is_empty() {
            return Err(Error::usage(format!(
                "{name} has a header row but no payments; findings were not updated"
            )));
        }

        let shown = amounts.mark(self.decimal).map_err(|(line, why)| {
            refuse(&name, line, Some(&self.amount), &why)
                .hint("specify `--decimal point` or `--decimal comma`")
        })?;

        if let Some((text, line)) = shown.decided {
            let mark = shown.mark.name();
            context.console.note(&format!(
                "{name}: reading '{text}' with a {mark} because line {line} uses one"
            ));
        }

        let mut ledger = Ledger::new(&name, as_of);
        for Entry {
            line,
            key,
            amount,
            currency,
        } in entries
        {
            let money = parse(&amount, shown.mark);
            let money = money.map_err(|why| {
                refuse(
                    &name,
                    line,
                    Some(&self.amount),
                    &format!("'{amount}' is {why}"),
                )
            })?;

            ledger.add(line, &key, money, currency.as_deref());
        }

        Ok(Some(ledger))
    }
}
