//! One path for every change, of one message or of forty thousand: select, assess, approve, apply, report.
//!
//! A change that fits into one transaction gets one audit record. A larger one, or one that needs a plan because of a
//! flag or a second person, is stored as an operation and applied in chunks. No lock is held during a prompt.
//!
//! [`plan`](super::Verb::plan) sees an item at most twice, each time to answer a different question:
//!
//! 1. What does the operator approve (`assessment.rs`)? `--yes` skips this step, unless `--max-drift` needs a baseline.
//!    A stored plan then plans only its first member, to resolve the options that are recorded.
//! 2. What is true under the locks that [`Verb::lock`] took (`items.rs`)? The first answer is stale by now, because a
//!    prompt can stay open for any time. Only this plan is applied, so this step is never skipped.
//!
//! A transaction that is rolled back and tried again repeats step 2. A dry run does step 2 as a trial, and then step 1.

mod preview;

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::assessment::{self, Assessment, JudgeOptions};
use super::bulk::pace::Pace;
use super::bulk::{self as chunks, BulkFlags, CHUNK};
use super::locked::OnLocked;
use super::outcome::{malformed, status};
use super::report;
use super::requirements::MAX_UNATTENDED_ITEMS;
use super::trial::Trial;
use super::{Chosen, agree, reason, second_person};
use crate::changes::any_verb::{AnyVerb, Terms};
use crate::context::Context;
use crate::domain::change::{Action, ItemResult, Outcome, Tally};
use crate::domain::printed::command;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::store::record::approvals;
use crate::store::record::bulk::{Claim, Members, Plan, choose, choose_canary, keep_judgement, take_all};
use crate::store::{AuditedTx, Begun, Mode, Next, ReadTx, Request, Settled, Unfinished};
use crate::ui::Progress;

enum Strategy {
    /// Apply in one transaction, if the change fits into one.
    AtOnce,
    /// Show the change and ask before applying it.
    AskFirst,
    /// The operator agreed. With a filter, only these members may change, because only they were shown. With ids, the
    /// set is empty.
    Agreed(BTreeSet<Member>),
    /// Store a plan and apply it in chunks.
    Planned,
}

/// An id with its work table, if known, because an id can be in two tables.
type Member = (Option<WorkTable>, Uuid);

/// What the operator is asked to approve.
struct Proposal {
    service: String,
    assessment: Option<Assessment>,
    /// The members, if they fit into one transaction.
    members: BTreeSet<Member>,
}

struct Change<'a> {
    verb: &'a dyn AnyVerb,
    chosen: &'a Chosen,
    flags: &'a ChangeFlags,
    bulk: &'a BulkFlags,
    request: Request,
    pace: Pace,
    /// The ids, if the change was given by ids and fits into one transaction.
    named: Option<&'a [Uuid]>,
    production: bool,
    /// False for `--dry-run` and `--plan-only`.
    applies_now: bool,
    /// Whether a large change may run without `--expect` or `--max-items`.
    count_is_optional: bool,
    /// The override flags that were given, or granted by a yes at the prompt.
    given: Vec<&'static str>,
    /// The items that were shown as refused. They stay so if the change is made in one transaction.
    left_out: Vec<Outcome>,
    /// Whether the required approval of a second person is skipped.
    glass_broken: bool,
}

/// Runs a change from selection to exit code.
///
/// Fails if approval is missing (5) or the number of items is unexpected (6). An output error (74) says whether the
/// change was made.
pub async fn run(
    context: &mut Context<'_>,
    verb: &dyn AnyVerb,
    chosen: &Chosen,
    flags: &ChangeFlags,
    bulk: &BulkFlags,
) -> Result<ExitStatus> {
    let mut change = Change::new(context, verb, chosen, flags, bulk)?;
    let (action, named) = (verb.action(), change.named);
    report::check(context.console.layout(), named.is_some(), !change.applies_now)?;
    if let Some([]) = named
        && chosen.malformed.is_empty()
    {
        return change.report_empty(context);
    }
    if let Some(ids) = named {
        // `--expect` is checked later, against the number of ids that name a row.
        let count = ids.len() as u64;
        expect(count, flags.expect.map(|_| count), bulk, change.count_is_optional)?;
        if change.production && change.applies_now {
            bulk.pace.require_canary_choice(action, &change.pace, count)?;
        }
    }
    if !change.applies_now {
        return change.preview(context).await;
    }
    // Usage errors are normally reported before a missing approval. But assessing the matches of a filter is slow, so a
    // run that cannot be approved fails first.
    if !flags.yes && named.is_none() && !context.console.interactive() {
        return Err(agree::missing(action));
    }
    let needs_plan = named.is_none() && (bulk.reserve || change.pace != Pace::default());
    let mut strategy = match (needs_plan, flags.yes) {
        (true, _) => Strategy::Planned,
        (false, true) => Strategy::AtOnce,
        (false, false) => Strategy::AskFirst,
    };
    let (mut agreed, mut asked) = (false, false);
    let (planned, proposal) = loop {
        if matches!(strategy, Strategy::AtOnce) && !agreed {
            // Even with `--yes`, warn if a production database is about to change.
            let service = match change.production {
                true => context.store.read(async |tx| Ok(tx.capabilities().service.clone())).await?,
                false => String::new(),
            };
            agree(context, action, &service, flags.yes, (1, 1), |_| {})?;
            agreed = true;
        }
        if let (Strategy::AskFirst, Some(ids)) = (&strategy, named) {
            let proposal = change.assess_ids(context, ids, &Trial::default()).await?;
            asked = change.ask(context, &proposal)?;
            agreed = true;
            strategy = Strategy::Agreed(BTreeSet::new());
        }
        let progress = change.progress(context);
        let begin =
            async |tx: &mut AuditedTx<'_>| change.begin(tx, &strategy, (&Trial::default(), &progress)).await;
        let begun = context.store.operate(&change.request, Mode::Apply, begin).await;
        drop(progress);
        strategy = match begun {
            Ok(Begun::Planned(plan, proposal)) => break (plan, proposal),
            Ok(Begun::Done(settled)) => return change.conclude(context, &settled, asked),
            Ok(Begun::Left(Some(proposal))) => {
                context.adopt_server_clock();
                asked = change.ask(context, &proposal)?;
                agreed = true;
                Strategy::Agreed(proposal.members)
            }
            // Other sessions have locked some of the rows.
            Ok(Begun::Left(None)) => Strategy::Planned,
            // Triggers in our schema decide whether a second person is needed, once they see the size of the change.
            Err(refusal)
                if refusal.status() == ExitStatus::Declined && !matches!(strategy, Strategy::Planned) =>
            {
                if flags.break_glass && !change.glass_broken {
                    change.glass_broken = true;
                    strategy
                } else if action.can_be_planned() {
                    Strategy::Planned
                } else {
                    return Err(second_person::cannot_wait(action.name()));
                }
            }
            Err(error) => return Err(error),
        };
    };
    let Some(proposal) = proposal else { return Err(Error::bug("a plan was not looked at")) };
    context.adopt_server_clock();
    change.apply_plan(context, &planned, &proposal, agreed).await
}

impl<'a> Change<'a> {
    fn new(
        context: &Context<'_>,
        verb: &'a dyn AnyVerb,
        chosen: &'a Chosen,
        flags: &'a ChangeFlags,
        bulk: &'a BulkFlags,
    ) -> Result<Self> {
        let why = reason(context, flags)?;
        let applies_now = !flags.dry_run && !bulk.plan_only;
        let named = chosen
            .few(bulk.chunk.unwrap_or(CHUNK))
            .filter(|ids| !bulk.plan_only && !bulk.pace.holds_back(ids.len()));
        let ids = named.iter().copied().flatten().map(Uuid::to_string);
        let request = Request {
            operation_id: Uuid::now_v7(),
            action: verb.action(),
            actor: context.actor()?,
            reason: why.reason,
            ticket: why.ticket,
            selection: chosen.selection.clone(),
            parameters: if named.is_some() { verb.parameters() } else { json!({}) },
            argv: context.argv.clone(),
            named: ids.chain(chosen.malformed.iter().cloned()).collect(),
        };
        Ok(Self {
            pace: match named {
                Some(_) => Pace::default(),
                None => bulk.pace.pace(verb.action(), &Value::Null)?,
            },
            production: context.settings.is_production(),
            count_is_optional: context.console.interactive()
                || !applies_now
                || has_implied_count(verb.action()),
            given: verb.given(),
            left_out: Vec::new(),
            glass_broken: false,
            verb,
            chosen,
            flags,
            bulk,
            request,
            named,
            applies_now,
        })
    }

    fn progress(&self, context: &mut Context<'_>) -> Progress {
        context.console.progress(&format!("{}: looking at the items", self.verb.action().name()), None)
    }

    /// Runs the first transaction of the operation: applies the whole change if the strategy and the size allow, or
    /// else assesses it.
    ///
    /// Returns no proposal if other sessions have locked some of the rows.
    async fn begin(
        &self,
        tx: &mut AuditedTx<'_>,
        strategy: &Strategy,
        (trial, progress): (&Trial, &Progress),
    ) -> Result<Next<Option<Proposal>>> {
        let Self { verb, flags, bulk, pace, chosen, .. } = self;
        if let (Some(ids), Strategy::AtOnce | Strategy::Agreed(_)) = (self.named, strategy) {
            return self.at_once(tx, vec![Claim::named(ids)], OnLocked::Wait).await;
        }
        if let Some(word) = chosen.malformed.first() {
            return Err(Error::usage(format!("'{word}' is not an id"))
                .hint("what is planned as one operation needs every id to be one"));
        }
        if self.applies_now && verb.action().changes_the_service() {
            // Fail before a plan is stored that could not be applied.
            tx.require_usable_schema().await?;
        }
        let count = choose(tx, &chosen.members, verb.action()).await?;
        if let Strategy::Agreed(shown) = strategy {
            let mut claims = take_all(tx).await?;
            for claim in &mut claims {
                let table = claim.table;
                claim.retain(|id| shown.contains(&(table, id)));
            }
            return self.at_once(tx, claims, OnLocked::Refuse).await;
        }
        if self.named.is_none() {
            expect(count, flags.expect, bulk, self.count_is_optional)?;
        }
        if count == 0 && matches!(chosen.members, Members::Tails(..)) {
            return Err(Error::conflict("none of the ids names a row that waits"));
        }
        if self.applies_now && count == 0 {
            return Ok(Next::Done(Vec::new(), Vec::new()));
        }
        let fits = count <= u64::from(bulk.chunk.unwrap_or(CHUNK).min(CHUNK));
        if matches!(strategy, Strategy::AtOnce) && fits {
            let claims = take_all(tx).await?;
            return self.at_once(tx, claims, OnLocked::Defer).await;
        }
        if self.production && self.applies_now {
            bulk.pace.require_canary_choice(verb.action(), pace, count)?;
        }
        let canary = match pace.canary {
            Some(count) => choose_canary(tx, count).await?,
            None => 0,
        };
        // With `--yes` nothing is shown, so the items are judged only as a baseline for `--max-drift`.
        let assessment = if !self.applies_now || pace.measures_drift() || !flags.yes {
            let options = JudgeOptions {
                given: &self.given,
                trial,
                asked: matches!(strategy, Strategy::AskFirst) && count == 1,
            };
            let assessment =
                Assessment::of_members(tx, *verb, (&chosen.members, canary), &options, progress).await?;
            let count = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
            keep_judgement(tx, count(assessment.judged), count(assessment.ready())).await?;
            Some(assessment)
        } else {
            assessment::resolve(tx, *verb).await?;
            None
        };
        tx.resolve_parameters(self.recorded());
        let service = tx.capabilities().service.clone();
        if matches!(strategy, Strategy::AskFirst) && fits {
            let claims = take_all(tx).await?;
            let members =
                claims.iter().flat_map(|claim| claim.ids.iter().map(|id| (claim.table, *id))).collect();
            return Ok(Next::Leave(Some(Proposal { service, assessment, members })));
        }
        Ok(Next::Keep(Some(Proposal { service, assessment, members: BTreeSet::new() })))
    }

    /// Applies all claims in this transaction, or none if a locked row has to be deferred.
    async fn at_once(
        &self,
        tx: &mut AuditedTx<'_>,
        claims: Vec<Claim>,
        on_locked: OnLocked,
    ) -> Result<Next<Option<Proposal>>> {
        if self.glass_broken {
            approvals::break_glass(tx).await?;
        }
        let expected = self.flags.expect.filter(|_| self.named.is_some());
        let terms = Terms { given: &self.given, expected, left_out: &self.left_out };
        let (mut places, mut outcomes): (Vec<i32>, Vec<Outcome>) = (Vec::new(), Vec::new());
        for claim in claims {
            outcomes.extend(self.verb.change(tx, &claim, terms, on_locked).await?);
            places.extend(claim.ordinals);
        }
        if outcomes.iter().any(|outcome| outcome.result == ItemResult::Pending) {
            return Ok(Next::Leave(None));
        }
        outcomes.extend(self.chosen.malformed.iter().map(|word| malformed(word)));
        places.extend((0..).skip(places.len()).take(outcomes.len() - places.len()));
        Ok(Next::Done(places, outcomes))
    }

    /// The options to record, from which the verb can be rebuilt.
    fn recorded(&self) -> Value {
        let mut parameters = self.verb.parameters();
        if let Some(fields) = parameters.as_object_mut() {
            if self.bulk.reserve {
                fields.insert("reserve".to_owned(), json!(true));
            }
            fields.insert("overrides".to_owned(), json!(self.given));
            fields.insert("pace".to_owned(), self.pace.parameters());
        }
        parameters
    }

    /// Assesses the given ids in a read-only transaction.
    async fn assess_ids(&self, context: &mut Context<'_>, ids: &[Uuid], trial: &Trial) -> Result<Proposal> {
        let options = JudgeOptions { given: &self.given, trial, asked: self.applies_now && ids.len() == 1 };
        let look = async |tx: &mut ReadTx<'_>| {
            let assessment =
                Assessment::of_named(tx, self.verb, (ids, self.chosen), &options, self.flags.expect).await?;
            let service = tx.capabilities().service.clone();
            Ok(Proposal { service, assessment: Some(assessment), members: BTreeSet::new() })
        };
        let proposal = context.store.read(look).await?;
        context.adopt_server_clock();
        Ok(proposal)
    }

    /// Gets the operator's approval, and notes what a yes grants and what it leaves out. Returns whether there was a
    /// prompt.
    fn ask(&mut self, context: &mut Context<'_>, proposal: &Proposal) -> Result<bool> {
        let count = |count: u64| usize::try_from(count).unwrap_or(usize::MAX);
        let of = proposal
            .assessment
            .as_ref()
            .map_or((1, 1), |assessment| (count(assessment.with_a_yes()), count(assessment.members)));
        let (action, yes) = (self.verb.action(), self.flags.yes);
        let asked = agree(context, action, &proposal.service, yes, of, |console| {
            proposal.assessment.iter().for_each(|assessment| report::before(console, action, assessment));
        })?;
        if asked {
            self.given.extend(proposal.assessment.iter().flat_map(|assessment| &assessment.by_a_yes));
        }
        let shown = proposal.assessment.iter().flat_map(|assessment| &assessment.items);
        self.left_out = shown.filter(|item| item.result != ItemResult::Done).cloned().collect();
        Ok(asked)
    }

    /// Applies a stored plan once it has the approvals that it needs.
    async fn apply_plan(
        &mut self,
        context: &mut Context<'_>,
        planned: &Plan,
        proposal: &Proposal,
        agreed: bool,
    ) -> Result<ExitStatus> {
        let request = self.request.clone();
        let (operation, action, count) =
            (request.operation_id, request.action, planned.members.unsigned_abs());
        if planned.awaits && !self.flags.break_glass {
            if self.bulk.reserve {
                context.console.note(RESERVED_LATER);
            }
            match self.named {
                Some(ids) => report::waiting(context, &request, ids, &self.given)?,
                None => {
                    let tally = Tally { pending: count, ..Tally::default() };
                    report::report_recorded(context, operation, action.name(), tally).await?;
                }
            }
            return Err(second_person::missing(operation, action.name()));
        }
        context.store.progress().under_way(Some(Unfinished::Items(operation)));
        let by = chunks::by(&request);
        if !agreed && let Err(declined) = self.ask(context, proposal) {
            context.store.cancel_operation(&request, &by).await?;
            return Err(declined);
        }
        if planned.awaits {
            context.store.break_glass(&request, &by).await?;
        }
        if self.bulk.reserve {
            chunks::reserve(context, &request).await?;
        }
        chunks::apply(context, self.verb, &request, &by, (self.bulk.chunk, self.pace)).await
    }

    fn conclude(&self, context: &mut Context<'_>, settled: &Settled, warned: bool) -> Result<ExitStatus> {
        context.adopt_server_clock();
        let (action, tally) = (self.verb.action(), settled.tally());
        report::conclude(context, action, settled, (self.named.is_some(), warned), &self.given)?;
        Ok(if tally.matched() > 0 { status(tally) } else { context.status_of_list(0) })
    }

    /// Reports an empty list of ids. That is normal in a pipe, so it is no error and leaves no record.
    fn report_empty(&self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let nothing = Settled { operation_id: self.request.operation_id, outcomes: Vec::new() };
        let kind = if self.flags.dry_run { &report::PREVIEW } else { &report::KIND };
        report::report(context, kind, self.verb.action(), &nothing, &self.given, false)?;
        Ok(context.status_of_list(0))
    }
}

const RESERVED_LATER: &str = "its dead letters are held once it is approved and applied";

/// Whether the input already fixes the number of items: one operation, one file, or findings that somebody reviewed.
fn has_implied_count(action: Action) -> bool {
    matches!(action, Action::Undo | Action::Restore | Action::Import | Action::Resolve | Action::Edit)
}

/// Refuses a number of items that contradicts `--expect` or `--max-items`.
///
/// A large change needs one of these flags, unless `count_is_optional` is set.
fn expect(count: u64, expected: Option<u64>, bulk: &BulkFlags, count_is_optional: bool) -> Result<()> {
    let conflict = |message: String| {
        Err(Error::new(ExitStatus::Conflict, message).hint("look at the selection with `--dry-run`"))
    };
    match (expected, bulk.max_items) {
        (Some(expected), _) if expected != count => {
            conflict(format!("{count} items match, not the {expected} of --expect; nothing was changed"))
        }
        (_, Some(most)) if count > most => {
            conflict(format!("{count} items match, more than the {most} of --max-items; nothing was changed"))
        }
        (None, None) if count > MAX_UNATTENDED_ITEMS && !count_is_optional => Err(Error::usage(format!(
            "{count} items match; where nobody watches, a change of more than {MAX_UNATTENDED_ITEMS} has to say how many it expects"
        ))
        .hint(format!("give `--expect N` or `--max-items N`, or plan it with `--plan-only` and run {}", command!("operation apply OPERATION_ID")))),
        _ => Ok(()),
    }
}
