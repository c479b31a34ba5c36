//! Describes the errors behind a problem, each with the command that deals with it.

use crate::domain::alert::{AlertCause, CauseSearch};
use crate::domain::cause::{CountsByValue, FailedMessages, FailureCause};
use crate::domain::judgement::Verdict;
use crate::domain::redact::Redactor;
use crate::domain::signature::normalize_error;
use crate::error::Result;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::short_type;
use crate::session::context::Context;
use crate::store::service::causes::{self, CauseDetail};

/// Why the causes are read.
#[derive(Clone, Copy)]
pub(super) enum CausePurpose {
    /// To compare them with those of the previous run.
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
            let causes = causes::find(tx, search.messages, detail).await?;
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
        let verdicts = cause.verdicts.most_frequent_first();
        let verdict = verdicts.first().map(|(verdict, _)| *verdict);
        let (advice, verb) = self.choose_remedy(verdict);

        let mut advice = advice.to_owned();
        let mut selection = format!(
            "{} --signature {}",
            self.search.messages.filter_flags(),
            cause.key
        );
        if let [(verdict, count), _, ..] = verdicts[..] {
            let total = cause.count;
            advice = format!("Verdicts are mixed, so this is for {count} of {total}. {advice}");
            selection += &format!(" --verdict {verdict}");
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
            verdict,
            message_types: message_types.most_frequent_first(),
            tenants: cause.tenants.most_frequent_first(),
            advice,
            command: SuggestedCommand::new(format!("{verb} {selection}"))
                .for_service(self.search.service.as_str())
                .in_profile(self.search.profile.as_deref())
                .line(),
        }
    }

    /// Returns what to do about a verdict, and the command that does it.
    fn choose_remedy(&self, verdict: Option<Verdict>) -> (&'static str, &'static str) {
        match (self.search.messages, verdict) {
            (FailedMessages::DeadLetters { .. }, verdict) => remedy_for_dead_letters(verdict),
            (FailedMessages::PoisonCandidates { .. }, _) if self.has_dead_letters => (
                "Moving them to the dead letters unblocks their streams. They stay on hold until \
                 you replay them:",
                "promote",
            ),
            (FailedMessages::PoisonCandidates { .. }, Some(Verdict::Retry)) => (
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

fn remedy_for_dead_letters(verdict: Option<Verdict>) -> (&'static str, &'static str) {
    let advice = match verdict {
        Some(Verdict::Retry) => "The error is transient. Once it has passed, replay them:",
        Some(Verdict::Quarantine) => "The code or the data needs a fix. After that, replay them:",
        Some(Verdict::Probe) => "They may have taken effect. If they haven't, replay them:",
        Some(Verdict::Page) | None => "Find and fix the cause. After that, replay them:",
        Some(Verdict::Compensate) => {
            let advice = "The other side rejected them. If that is final, give them up:";
            return (advice, "dlq give-up");
        }
    };
    (advice, "replay")
}
