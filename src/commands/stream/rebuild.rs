//! `whizbang stream rebuild`: has the service apply streams to a projection again.

use std::collections::BTreeSet;

use clap::{ArgGroup, Args};
use serde_json::json;
use uuid::Uuid;

use crate::base::glob::Glob;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::check_id_arguments;
use crate::changes::verbs::rebuild::RebuildVerb;
use crate::changes::{self, SelectedItems};
use crate::commands::operation::rebuilds::wait;
use crate::commands::operation::watch::{DEFAULT_INTERVAL, run_and_follow, wait_after_change};
use crate::domain::conclusion::Conclusion;
use crate::domain::rebuild::RebuildOutcome;
use crate::error::{Error, Result};
use crate::flags::ids::{IdArgs, parse_id_argument};
use crate::flags::reason::ChangeArgs;
use crate::flags::time::parse_bound;
use crate::invocation::suggest::command;
use crate::session::context::{ChangeRoute, Context};
use crate::store::ReadTx;
use crate::store::service::streams::rebuilds;

/// A stream that is disturbed more often has to wait for a quieter time.
const MAX_REPEATS: usize = 5;

#[derive(Args, Clone, Debug)]
#[command(
    group(ArgGroup::new("streams").args(["ids", "since"]).required(true)),
    after_long_help = "\
    If a projection's `Apply` throws, the service logs that and skips the event. Once the fix is \
    deployed, this command has the service build the read models of those streams again from all \
    their events. It refuses a stream whose history is incomplete.\n\n\
    This can't be undone. It needs Whizbang 0.2620.0 or later."
)]
pub struct StreamRebuildArgs {
    /// Ids of streams, events, dead letters or an unfinished rebuild (`-` reads them)
    #[arg(value_name = "ID", value_parser = parse_id_argument)]
    ids: Vec<String>,
    /// Projection to rebuild; supports * and ? wildcards [default: that of the dead letters]
    #[arg(long = "perspective", alias = "projection", value_name = "GLOB")]
    perspectives: Vec<Glob>,
    /// Rebuild the streams in which it has handled an event since this time
    #[arg(long, value_name = "TIME|DURATION")]
    since: Option<String>,
    /// With --since, leave out what it has handled only after this time
    #[arg(
        long,
        value_name = "TIME|DURATION",
        requires = "since",
        conflicts_with = "ids"
    )]
    until: Option<String>,
    /// Wait for the results, and repeat the rebuild of streams that get events meanwhile
    #[arg(long, conflicts_with_all = ["plan_only", "dry_run"])]
    follow: bool,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl StreamRebuildArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let since = parse_bound("--since", self.since.clone())?;
        let until = parse_bound("--until", self.until.clone())?;
        check_id_arguments(context, &self.ids)?;
        let mut ids = Vec::new();
        if since.is_none() {
            let arguments = self.ids.clone();
            ids = IdArgs { ids: arguments }.read(context.console)?;
        }

        let select = async |tx: &mut ReadTx<'_>| {
            rebuilds::require_support(tx)?;
            let Some(since) = &since else {
                return self.select_by_ids(tx, &ids).await;
            };

            let since = since.resolve(tx.now());
            let until = until.map_or(Instant::Infinity, |until| until.resolve(tx.now()));
            if since >= until.min(tx.now()) {
                return Err(Error::usage(
                    "`--since` must be in the past, and before `--until`",
                ));
            }
            let projections = self.choose_projections(tx).await?;
            let streams = rebuilds::find_applied_between(tx, &projections, since, until).await?;
            Ok((projections, BTreeSet::from_iter(streams)))
        };
        let (projections, streams) = context.store.read(select).await?;

        let mut items = SelectedItems::from_ids(Vec::from_iter(streams));
        for (flag, time) in [("since", &self.since), ("until", &self.until)] {
            if let Some(time) = time {
                items.selection[flag] = json!(time);
            }
        }

        let mut verb = RebuildVerb {
            projections,
            is_repetition: false,
        };
        run_and_follow(context, self.follow, async |context| {
            let conclusion = changes::run(context, &verb, &items, &self.change, &self.bulk).await?;
            if let Some(operation) = conclusion.operation_id
                && self.follow
                && matches!(context.route, ChangeRoute::Direct)
            {
                verb.is_repetition = true;
                self.repeat_disturbed(context, &verb, operation).await?;
            }
            Ok(conclusion)
        })
        .await
    }

    /// Each repetition is an operation of its own, which the first confirmation covers.
    async fn repeat_disturbed(
        &self,
        context: &mut Context<'_>,
        verb: &RebuildVerb,
        operation: Uuid,
    ) -> Result<()> {
        for _ in 0..MAX_REPEATS {
            let outcomes =
                async |context: &mut Context<'_>| wait(context, operation, DEFAULT_INTERVAL).await;
            let (first, mut streams) = wait_after_change(context, operation, outcomes).await?;
            streams.retain(|stream| stream.outcome() == RebuildOutcome::Disturbed);
            let mut ids = Vec::from_iter(streams.iter().map(|stream| stream.stream_id));
            ids.dedup();
            if ids.is_empty() {
                break;
            }

            let streams = counted(ids.len(), "stream has", "streams have");
            let news = format!("{streams} got events meanwhile, so the rebuild is repeated.");
            context.console.note(&news);
            // The latest of those events would disturb the next run too.
            tokio::time::sleep(DEFAULT_INTERVAL).await;

            let flags = ChangeArgs {
                reason: Some(first.reason),
                yes: true,
                expect: Some(ids.len() as u64),
                ..self.change.clone()
            };
            let items = SelectedItems::from_ids(ids);
            let bulk = BulkArgs::default();
            let repetition = changes::run(context, verb, &items, &flags, &bulk).await?;
            let Some(id) = repetition.operation_id else {
                break;
            };
            let watch = command!("operation watch {id}");
            context.console.withdraw_suggestion(&watch);
        }
        Ok(())
    }

    async fn select_by_ids(
        &self,
        tx: &mut ReadTx<'_>,
        ids: &[Uuid],
    ) -> Result<(Vec<String>, BTreeSet<Uuid>)> {
        let named = rebuilds::resolve_ids(tx, ids).await?;
        let of_letters: Option<BTreeSet<String>> =
            named.iter().map(|it| it.projection.clone()).collect();
        let projections = match of_letters {
            Some(names) if self.perspectives.is_empty() => Vec::from_iter(names),
            _ => self.choose_projections(tx).await?,
        };
        Ok((projections, named.iter().map(|it| it.stream_id).collect()))
    }

    /// Fails unless there is a pattern, and each one matches a projection.
    async fn choose_projections(&self, tx: &mut ReadTx<'_>) -> Result<Vec<String>> {
        let mut names = rebuilds::list_projections(tx).await?;
        let matches = |name: &str, pattern: &Glob| MessageType::new(name).matches(pattern);
        let is_unmatched = |pattern: &&Glob| !names.iter().any(|name| matches(name, pattern));

        let problem = match self.perspectives.iter().find(is_unmatched) {
            Some(pattern) => format!("no projection matches '{pattern}'"),
            None if self.perspectives.is_empty() => "`--perspective` is missing".to_owned(),
            None => {
                names.retain(|name| self.perspectives.iter().any(|it| matches(name, it)));
                return Ok(names);
            }
        };
        Err(Error::usage(problem).hint(match names[..] {
            [] => "the service has no projections".to_owned(),
            _ => format!("the service has {}", list_in_prose(&names)),
        }))
    }
}
