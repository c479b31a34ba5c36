//! Describes the errors behind a problem, each with the command that says what to do.
//!
//! That command is never a change. A post may be read hours later, when another step is the right
//! one, so it leads to the screen that advises on the state at that time.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::replay::preview_replays;
use crate::domain::advice::{Hazard, LetterSituation, advise};
use crate::domain::alert::{AlertCause, CauseSearch, QUIET_TIME};
use crate::domain::cause::{CountsByValue, FailedMessages, FailureCause};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::error_activity::RecentErrors;
use crate::domain::error_text::describe_earlier_loss;
use crate::domain::judgement::{ErrorCause, ErrorClass};
use crate::domain::redact::Redactor;
use crate::domain::signature::normalize_error;
use crate::error::Result;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::short_type;
use crate::session::context::Context;
use crate::store::service::causes::{self, CauseDetail};
use crate::store::service::recent_errors;
use crate::store::service::streams::{self, delays};

/// For how many dead letters of one error a replay is previewed.
const MAX_PREVIEWS: usize = 10;

/// Why the causes are read.
#[derive(Clone, Copy)]
pub(super) enum CausePurpose {
    /// To compare them with those that were posted.
    Compare,
    /// To post them, with their tenants and verdicts.
    Post,
}

/// Reads the causes of one problem, the most frequent first.
pub(super) async fn fetch(
    context: &mut Context<'_>,
    search: &CauseSearch,
    purpose: CausePurpose,
) -> Result<Vec<AlertCause>> {
    let redactor = context.settings.redactor();
    let detail = match purpose {
        CausePurpose::Compare => CauseDetail::Counts,
        CausePurpose::Post => CauseDetail::Full(context.settings.judge.or_default()),
    };

    let (causes, recent, now) = context
        .store
        .read_service(&search.service, async |tx| {
            let mut causes = causes::find(tx, search.messages, detail).await?;

            // Messages without an error may only be waiting for the broker.
            if matches!(search.messages, FailedMessages::PoisonCandidates { .. })
                && causes.iter().any(|cause| cause.example.is_none())
            {
                let mut circumstances = streams::fetch_circumstances(tx).await?;
                delays::look_for_outage(tx, &mut circumstances).await?;
                if circumstances.broker_outage.is_some() {
                    causes.retain(|cause| cause.example.is_some());
                }
            }

            let mut recent = None;
            if matches!(purpose, CausePurpose::Post) {
                recent = Some(recent_errors::fetch(tx).await?);
            }
            Ok((causes, recent, tx.now()))
        })
        .await?;

    let describer = CauseDescriber {
        search,
        redactor: &redactor,
        of_unknown_order: find_unknown_order(context, &search.service, &causes).await,
        recent,
        now,
    };
    Ok(causes
        .iter()
        .map(|cause| describer.describe(cause))
        .collect())
}

/// Finds the examples of transient errors that a job wouldn't replay, because newer messages of
/// their streams may have run.
async fn find_unknown_order(
    context: &mut Context<'_>,
    service: &str,
    causes: &[FailureCause],
) -> BTreeSet<Uuid> {
    let transient = causes
        .iter()
        .filter(|cause| main_class(cause).is_some_and(|it| it.cause == ErrorCause::Transient));
    let examples = transient.flat_map(|cause| cause.example_letters.iter().take(MAX_PREVIEWS));
    let examples = Vec::from_iter(examples.map(|id| (service.to_owned(), *id)));

    // The post is still of use without this.
    let previews = preview_replays(context, &examples).await;
    let previews = previews.unwrap_or_default().into_iter();
    previews
        .filter(|(_, preview)| preview.hazards.contains(&Hazard::OrderUnknown))
        .map(|(id, _)| id)
        .collect()
}

fn main_class(cause: &FailureCause) -> Option<ErrorClass> {
    Some(cause.classes.most_frequent_first().first()?.0)
}

struct CauseDescriber<'d> {
    search: &'d CauseSearch,
    redactor: &'d Redactor,
    of_unknown_order: BTreeSet<Uuid>,
    /// It is read only for a post.
    recent: Option<RecentErrors>,
    now: Instant,
}

impl CauseDescriber<'_> {
    fn describe(&self, cause: &FailureCause) -> AlertCause {
        let mut message_types = CountsByValue::default();
        for (name, count) in cause.message_types.most_frequent_first() {
            message_types.add(Some(short_type(&name)), count);
        }

        let screen = match self.search.messages {
            FailedMessages::DeadLetters { .. } => "dlq groups",
            FailedMessages::PoisonCandidates { .. } => "poison list",
        };
        let list = format!("{screen} {}", self.search.messages.filter_flags());
        let example = cause.example.as_deref().unwrap_or_default();
        AlertCause {
            key: cause.key,
            is_new: false,
            is_recent: cause.newest.saturating_add(QUIET_TIME) > self.now,
            count: cause.count,
            error: normalize_error(&self.redactor.redact_text(example)),
            class: main_class(cause),
            message_types: message_types.most_frequent_first(),
            tenants: cause.tenants.most_frequent_first(),
            advice: self.advise(cause),
            command: SuggestedCommand::new(format!("{} --group {}", list.trim_end(), cause.key))
                .for_service(self.search.service.as_str())
                .in_profile(self.search.profile.as_deref())
                .line(),
        }
    }

    fn advise(&self, cause: &FailureCause) -> String {
        let main_cause = main_class(cause).map_or(ErrorCause::Unknown, |class| class.cause);
        let error = cause.example.as_deref();

        let mut advice = Sentences::default();
        advice.extend(match self.search.messages {
            FailedMessages::DeadLetters { .. } => self.advise_on_letters(cause, main_cause),
            FailedMessages::PoisonCandidates(_) => Some(main_cause.advice(error)),
        });
        advice.extend(error.and_then(describe_earlier_loss));
        let classes = cause.classes.most_frequent_first();
        if classes.iter().any(|(class, _)| class.cause != main_cause) {
            advice.push("Some have another cause.");
        }
        format!("{advice} See what to do:")
    }

    fn advise_on_letters(&self, letters: &FailureCause, cause: ErrorCause) -> Option<&'static str> {
        let mut examples = letters.example_letters.iter();
        let is_order_unknown = examples.any(|id| self.of_unknown_order.contains(id));
        let hazard = letters.example.as_deref().and_then(Hazard::of_error);
        let activity = self.recent.as_ref().map(|it| it.activity(letters.key.0));

        let advice = advise(LetterSituation {
            status: DeadLetterStatus::NeedsDecision,
            cause,
            activity: activity.unwrap_or_default(),
            hazard: hazard.or(is_order_unknown.then_some(Hazard::OrderUnknown)),
        });
        Some(advice?.sentence)
    }
}
