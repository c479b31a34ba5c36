//! Describes the errors behind a problem, each with the command that deals with it.

use crate::domain::alert::{AlertCause, CauseSearch};
use crate::domain::cause::{CountsByValue, FailedMessages, FailureCause};
use crate::domain::judgement::ErrorCause;
use crate::domain::redact::Redactor;
use crate::domain::signature::normalize_error;
use crate::error::Result;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::short_type;
use crate::session::context::Context;
use crate::store::service::causes::{self, CauseDetail};
use crate::store::service::streams::{self, delays};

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

    context
        .store
        .read_service(&search.service, async |tx| {
            let describer = CauseDescriber {
                search,
                redactor: &redactor,
                has_dead_letters: tx.capabilities().has_dead_letters(),
            };
            let mut causes = causes::find(tx, search.messages, detail).await?;

            // Messages without an error may only be waiting for the broker. The command for their
            // group would promote them.
            if matches!(search.messages, FailedMessages::PoisonCandidates { .. })
                && causes.iter().any(|cause| cause.example.is_none())
            {
                let mut circumstances = streams::fetch_circumstances(tx).await?;
                delays::look_for_outage(tx, &mut circumstances).await?;
                if circumstances.broker_outage.is_some() {
                    causes.retain(|cause| cause.example.is_some());
                }
            }
            Ok(causes
                .iter()
                .map(|cause| describer.describe(cause))
                .collect())
        })
        .await
}

struct CauseDescriber<'d> {
    search: &'d CauseSearch,
    redactor: &'d Redactor,
    /// Whether the service keeps dead letters.
    has_dead_letters: bool,
}

impl CauseDescriber<'_> {
    fn describe(&self, cause: &FailureCause) -> AlertCause {
        let classes = cause.classes.most_frequent_first();
        let main_class = classes.first().map(|(class, _)| *class);
        let main_cause = main_class.map(|class| class.cause);
        let (advice, verb) = self.choose_remedy(main_cause);

        let mut advice = advice.to_owned();
        let mut selection = format!(
            "{} --group {}",
            self.search.messages.filter_flags(),
            cause.key
        );
        let (alike, others): (Vec<_>, Vec<_>) = classes
            .into_iter()
            .partition(|(class, _)| Some(class.cause) == main_cause);
        if let Some(main_cause) = main_cause
            && !others.is_empty()
        {
            let count: i64 = alike.iter().map(|(_, count)| count).sum();
            let total = cause.count;
            advice = format!("The causes are mixed, so this is for {count} of {total}. {advice}");
            selection += &format!(" --cause {main_cause}");
        }

        let mut message_types = CountsByValue::default();
        for (name, count) in cause.message_types.most_frequent_first() {
            message_types.add(Some(short_type(&name)), count);
        }

        let example = cause.example.as_deref().unwrap_or_default();
        AlertCause {
            key: cause.key,
            is_new: false,
            count: cause.count,
            error: normalize_error(&self.redactor.redact_text(example)),
            verdict: main_class.map(|class| class.verdict),
            message_types: message_types.most_frequent_first(),
            tenants: cause.tenants.most_frequent_first(),
            advice,
            command: SuggestedCommand::new(format!("{verb} {selection}"))
                .for_service(self.search.service.as_str())
                .in_profile(self.search.profile.as_deref())
                .line(),
        }
    }

    /// Returns what to do about a cause, and the command that does it.
    fn choose_remedy(&self, cause: Option<ErrorCause>) -> (&'static str, &'static str) {
        match (self.search.messages, cause) {
            (FailedMessages::DeadLetters { .. }, cause) => remedy_for_dead_letters(cause),
            (FailedMessages::PoisonCandidates { .. }, _) if self.has_dead_letters => (
                "Moving them to the dead letters unblocks their streams. They wait there until you \
                 replay them:",
                "promote",
            ),
            (FailedMessages::PoisonCandidates { .. }, Some(ErrorCause::Transient)) => (
                "The error is transient. Once it has passed, retry them:",
                "retry",
            ),
            (FailedMessages::PoisonCandidates { .. }, _) => (
                "To stop their retries until the cause is fixed, park them:",
                "park",
            ),
        }
    }
}

fn remedy_for_dead_letters(cause: Option<ErrorCause>) -> (&'static str, &'static str) {
    let advice = match cause {
        Some(ErrorCause::Transient) => "The error is transient. Once it has passed, replay them:",
        Some(ErrorCause::NeedsAFix) => "The code or the data needs a fix. After that, replay them:",
        Some(ErrorCause::CheckFirst) => "They may have taken effect. If they haven't, replay them:",
        Some(ErrorCause::Unknown) | None => {
            let advice = "The cause is unknown. Read the error, and then try a few first:";
            return (advice, "replay --canary 5");
        }
        Some(ErrorCause::Rejected) => {
            let advice = "The other side rejected them. If that is final, give them up:";
            return (advice, "dlq give-up");
        }
    };
    (advice, "replay")
}
