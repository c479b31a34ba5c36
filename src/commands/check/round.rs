//! One round of checks: each service is looked at with each check, in one transaction unless something goes wrong, and in few
//! messages. What
//! `check`, `overview`, `watch` and `metrics` say of a service comes from here.

use std::collections::VecDeque;

use super::judge::{Finding, Given};
use super::looks::{LOOKS, Look};
use super::sight::{How, Sight};
use crate::domain::check::State;
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::record::checks;
use crate::store::{ReadTx, Store};

/// The checks of one service.
pub(in crate::commands) struct Round {
    /// The service.
    pub service: String,
    /// The server's clock as they began.
    pub now: Instant,
    /// What was seen.
    pub sight: Sight,
    /// How each check stands.
    pub findings: Vec<Finding>,
    left: VecDeque<&'static Look>,
    over: bool,
}

/// Looks at each service of the scope with every check, each held against the ranges that it has by default.
///
/// # Errors
/// As [`checked`].
pub(in crate::commands) async fn everything(store: &mut Store, how: &How) -> Result<Vec<Round>> {
    let looks: Vec<&'static Look> = LOOKS.iter().collect();
    checked(store, how, &looks, &Given::default()).await
}

/// Looks at each service of the scope with these checks. What one of them cannot find out is its finding.
///
/// # Errors
/// Whatever keeps it from looking at all.
pub(super) async fn checked(
    store: &mut Store,
    how: &How,
    looks: &[&'static Look],
    given: &Given,
) -> Result<Vec<Round>> {
    let begun = store.read_each(async |tx| {
        let mut round = Round {
            service: tx.capabilities().service.clone(),
            now: tx.now(),
            sight: Sight::new(how.clone()),
            findings: Vec::new(),
            left: looks.iter().copied().collect(),
            over: false,
        };
        round.ask_ahead(tx).await;
        round.go_on(tx, given).await;
        Ok(round)
    });
    let mut rounds = begun.await?;
    for round in &mut rounds {
        let service = round.service.clone();
        // What a check ran into may have taken its transaction with it; the others have nothing to do with that.
        while !round.over {
            let gone_on = store.read_of(&service, async |tx| {
                round.go_on(tx, given).await;
                Ok(())
            });
            gone_on.await?;
        }
    }
    Ok(rounds)
}

impl Round {
    /// Asks all that the checks will ask as far as it does not depend on an answer, in one message.
    async fn ask_ahead(&self, tx: &mut ReadTx<'_>) {
        let mut questions = vec![checks::ask_acknowledged(tx)];
        questions.extend(self.left.iter().flat_map(|look| (look.ahead)(tx, &self.sight.how)));
        tx.foresee(questions).await;
    }

    /// Looks with what is left, to the end or until the transaction ends with what a check runs into. Then what was
    /// acknowledged is noted.
    async fn go_on(&mut self, tx: &mut ReadTx<'_>, given: &Given) {
        while let Some(look) = self.left.pop_front() {
            let seen = (look.look)(tx, &mut self.sight).await;
            if seen.as_ref().is_ok_and(|seen| seen.values.is_empty()) {
                continue;
            }
            self.findings.push(Finding::new(&self.service, look, given, seen));
            if tx.is_broken() {
                return;
            }
        }
        self.over = true;
        if self.findings.iter().any(|finding| finding.state != State::Ok) {
            // What cannot be read silences nothing.
            if let Ok(known) = checks::acknowledged(tx).await {
                self.findings.iter_mut().for_each(|finding| finding.note(&known, tx.now()));
            }
        }
    }
}
