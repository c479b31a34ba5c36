//! Reads a payment provider's report from a CSV file.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use clap::Args;

use crate::base::instant::Instant;
use crate::base::time_input::parse_time;
use crate::domain::saga::ledger::ProviderLedger;
use crate::error::{Error, Result};
use crate::input::amounts::{AmountColumn, DecimalMark, parse};
use crate::input::limits::MAX_LEDGER_ROW_BYTES;
use crate::input::pasted::PastedText;
use crate::input::records::{RecordReader, error_at, read_error};
use crate::input::table::TableHeader;
use crate::input::unicode::utf8_reader;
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

/// A line of the report. Its amount can be parsed only once the decimal mark is known.
struct LedgerLine {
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
    pub(super) fn read(&self, context: &mut Context<'_>) -> Result<Option<ProviderLedger>> {
        let (Some(path), Some(as_of)) = (&self.ledger, &self.as_of) else {
            return Ok(None);
        };
        let as_of = parse_as_of(as_of, context.now())?;

        let file_name = path.display().to_string();
        let mut amounts = AmountColumn::default();
        let lines = self.read_lines(path, &file_name, &mut amounts)?;
        if lines.is_empty() {
            return Err(Error::usage(format!(
                "{file_name} has a header row but no payments; findings were not updated"
            )));
        }

        let decimal = amounts
            .detect_mark(self.decimal)
            .map_err(|(line, problem)| {
                error_at(&file_name, line, Some(&self.amount), &problem)
                    .hint("specify `--decimal point` or `--decimal comma`")
            })?;
        if let Some((text, line)) = decimal.resolved_ambiguity {
            let mark = decimal.mark.name();
            context.console.note(&format!(
                "Reading '{text}' in {file_name} with a {mark}, because line {line} uses one."
            ));
        }

        let mut ledger = ProviderLedger::new(&file_name, as_of);
        for payment in lines {
            let money = parse(&payment.amount, decimal.mark).map_err(|problem| {
                let problem = format!("'{}' is {problem}", payment.amount);
                error_at(&file_name, payment.line, Some(&self.amount), &problem)
            })?;
            ledger.add(
                payment.line,
                &payment.key,
                money,
                payment.currency.as_deref(),
            );
        }
        Ok(Some(ledger))
    }

    /// Reads the lines of the report. `amounts` observes each amount, to detect the decimal mark.
    fn read_lines(
        &self,
        path: &Path,
        file_name: &str,
        amounts: &mut AmountColumn,
    ) -> Result<Vec<LedgerLine>> {
        let source = File::open(path)
            .map(utf8_reader)
            .map_err(|error| read_error(file_name, error))?;
        let source = BufReader::new(PastedText::new(source));
        let mut records = RecordReader::new(file_name, source, MAX_LEDGER_ROW_BYTES)?;

        let mut required = vec![self.key.as_str(), self.amount.as_str()];
        required.extend(self.currency.as_deref());
        let header =
            TableHeader::find(&mut records, &required).map_err(|error| match error.hints() {
                [] => error,
                _ => error.hint("choose different columns with --key, --amount and --currency"),
            })?;
        let key_index = header.index_of(&self.key);
        let amount_index = header.index_of(&self.amount);
        let currency_index = header.index_of(self.currency.as_deref().unwrap_or("currency"));

        let mut lines = Vec::new();
        while records.next_record()? {
            let row = records.text().and_then(|text| header.parse_row(text));
            let Some(row) = row.map_err(|problem| records.error(None, &problem))? else {
                continue;
            };
            let field = |index: Option<usize>| {
                let text = index.and_then(|index| row[index].as_deref());
                text.unwrap_or_default().trim().to_owned()
            };

            let line = records.line();
            let key = field(key_index);
            if key.is_empty() {
                return Err(records.error(
                    Some(&self.key),
                    "the saga id is missing; keep only captures and refunds, without fees, payouts \
                     or totals",
                ));
            }

            let amount = field(amount_index);
            if let Err(problem) = amounts.observe(line, &amount) {
                return Err(records.error(Some(&self.amount), &format!("'{amount}' is {problem}")));
            }

            let currency = Some(field(currency_index)).filter(|text| !text.is_empty());
            lines.push(LedgerLine {
                line,
                key,
                amount,
                currency,
            });
        }
        Ok(lines)
    }
}

fn parse_as_of(text: &str, now: Instant) -> Result<Instant> {
    let as_of =
        parse_time(text, now).map_err(|problem| Error::usage(format!("--as-of: {problem}")))?;
    if as_of > now {
        return Err(Error::usage("--as-of can't be in the future")
            .hint("pass the time when the report was generated"));
    }
    Ok(as_of)
}
