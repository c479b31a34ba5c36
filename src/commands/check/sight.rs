//! What several checks look at, looked at once.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::commands::invariant;
use crate::context::Context;
use crate::domain::diagnosis::Circumstances;
use crate::domain::invariant::Invariant;
use crate::domain::saga::repair::State;
use crate::domain::saga::{Definition, Standing};
use crate::error::{Error, ExitStatus, Result};
use crate::store::ReadTx;
use crate::store::record::repairs;
use crate::store::service::dead_letter_totals::{self, DeadLetterTotals};
use crate::store::service::overview::{self, States};
use crate::store::service::sagas;
use crate::store::service::streams::{self, BlockedFilter, Surveyed};

/// How to look at a service.
#[derive(Clone, Debug)]
pub(in crate::commands) struct How {
    /// Attempts that make a message one that fails again and again.
    pub min_attempts: i32,
    /// Of dead letters only those that died so recently.
    pub new_within: Option<Duration>,
    /// Whether the checks were asked for by name.
    pub named: bool,
    /// How many of the streams that wait are wanted one by one.
    pub streams: i64,
    /// Whether the messages behind these are to be counted even where no index finds them.
    pub followers: bool,
    /// Whether the dead letters are wanted by the hour.
    pub deaths_by_hour: bool,
    /// The kinds of saga, or why they are not known.
    pub definitions: Once<Vec<Definition>>,
    /// What must hold, or why that is not known.
    pub invariants: Once<Vec<Invariant>>,
}

impl How {
    /// At everything, as the settings say.
    pub fn of(context: &Context<'_>, min_attempts: i32) -> Self {
        let sagas = context.settings.sagas.known("which sagas there are").map(|sagas| sagas.value.clone());
        let invariants = Once::from(invariant::all(context));
        let definitions = Once::from(sagas);
        Self {
            min_attempts,
            new_within: None,
            named: false,
            streams: 1,
            followers: false,
            deaths_by_hour: false,
            definitions,
            invariants,
        }
    }
}

/// What was seen of one service.
#[derive(Debug)]
pub(in crate::commands) struct Sight {
    /// How it is looked at.
    pub how: How,
    sagas: Once<Sagas>,
    /// The work rows by state.
    pub states: Once<States>,
    /// The instances and what else surrounds all rows.
    pub around: Once<Circumstances>,
    /// The streams that wait or are stuck.
    pub streams: Once<Surveyed>,
    /// The dead letters in numbers.
    pub dead_letters: Once<DeadLetterTotals>,
}

impl Sight {
    /// Nothing seen yet.
    pub fn new(how: How) -> Self {
        let (sagas, states, around) = (Once::Never, Once::Never, Once::Never);
        Self { how, sagas, states, around, streams: Once::Never, dead_letters: Once::Never }
    }

    /// The sagas, all kinds of them.
    ///
    /// # Errors
    /// Configuration (78) where it is not known which there are; what the database ran into.
    pub(super) async fn sagas(&mut self, tx: &mut ReadTx<'_>) -> Result<&Sagas> {
        if let Once::Never = self.sagas {
            self.sagas = Once::from(match self.how.definitions.get() {
                Ok(definitions) => Sagas::look(tx, definitions).await,
                Err(why) => Err(why),
            });
        }
        self.sagas.get()
    }

    /// What must hold.
    ///
    /// # Errors
    /// Configuration (78) where that is not known.
    pub fn invariants(&self) -> Result<&[Invariant]> {
        self.how.invariants.get().map(Vec::as_slice)
    }

    /// The work rows by state.
    ///
    /// # Errors
    /// What the database ran into, each time.
    pub async fn states(&mut self, tx: &mut ReadTx<'_>) -> Result<&States> {
        if let Once::Never = self.states {
            self.states = Once::from(overview::states(tx, self.how.min_attempts).await);
        }
        self.states.get()
    }

    /// The instances and what else surrounds all rows.
    ///
    /// # Errors
    /// What the database ran into, each time.
    pub async fn around(&mut self, tx: &mut ReadTx<'_>) -> Result<&Circumstances> {
        if let Once::Never = self.around {
            self.around = Once::from(streams::circumstances(tx).await);
        }
        self.around.get()
    }

    /// The streams that wait or are stuck.
    ///
    /// # Errors
    /// What the database ran into, each time.
    pub async fn streams(&mut self, tx: &mut ReadTx<'_>) -> Result<&Surveyed> {
        if let Once::Never = self.streams {
            self.streams = Once::from(self.survey(tx).await);
        }
        self.streams.get()
    }

    async fn survey(&mut self, tx: &mut ReadTx<'_>) -> Result<Surveyed> {
        let hidden = self.states(tx).await?.iter().filter(|(_, counts)| counts.hidden > 0);
        let hidden_in = Some(hidden.map(|(table, _)| *table).collect());
        let (limit, count_followers) = (self.how.streams, self.how.followers);
        let filter = BlockedFilter { hidden_in, count_followers, ..BlockedFilter::default() };
        let around = self.around(tx).await?;
        streams::blocked(tx, &filter, None, around, limit).await
    }

    /// The dead letters in numbers.
    ///
    /// # Errors
    /// Schema (7) where there are none; what the database ran into, each time.
    pub async fn dead_letters(&mut self, tx: &mut ReadTx<'_>) -> Result<&DeadLetterTotals> {
        if let Once::Never = self.dead_letters {
            self.dead_letters =
                Once::from(dead_letter_totals::count(tx, self.how.new_within, self.how.deaths_by_hour).await);
        }
        self.dead_letters.get()
    }
}

/// The sagas of a service, counted.
#[derive(Debug, Default)]
pub(super) struct Sagas {
    /// How many kinds there are.
    pub kinds: usize,
    /// Those whose compensation failed, by kind and id.
    pub failed: BTreeSet<(String, String)>,
    /// How many of these `saga list` shows as such. Of the others only the record of their repair says it.
    pub listed: usize,
    /// How many a test calls stuck.
    pub stuck: i64,
    /// Why a kind could not be read.
    pub unread: Vec<String>,
}

impl Sagas {
    async fn look(tx: &mut ReadTx<'_>, definitions: &[Definition]) -> Result<Self> {
        let mut seen = Self { kinds: definitions.len(), ..Self::default() };
        let now = tx.now();
        for definition in definitions {
            let name = &definition.name;
            let (failed, listed, stuck) = (&mut seen.failed, &mut seen.listed, &mut seen.stuck);
            let read = sagas::each_apart(tx, definition, |saga| {
                if definition.standing(&saga) == Standing::CompensationFailed {
                    *listed += usize::from(failed.insert((name.clone(), saga.saga_id.clone())));
                }
                let judgement = definition.judge(&saga, now);
                *stuck += i64::from(judgement.is_some_and(|judgement| !judgement.reasons.is_empty()));
            });
            if let Err(error) = read.await? {
                seen.unread.push(error.with_causes());
            }
            let open = repairs::of_sagas(tx, name, None).await?;
            let failed = open.into_iter().filter(|repair| repair.state == State::CompensationFailed);
            seen.failed.extend(failed.map(|repair| (name.clone(), repair.saga_id)));
        }
        Ok(seen)
    }
}

/// Something that is looked at once: what ran out of time is not tried again for the next check.
#[derive(Clone, Debug)]
pub(in crate::commands) enum Once<T> {
    Never,
    Seen(T),
    Failed(ExitStatus, String, Vec<String>),
}

impl<T> From<Result<T>> for Once<T> {
    fn from(result: Result<T>) -> Self {
        match result {
            Ok(seen) => Self::Seen(seen),
            Err(error) => Self::Failed(error.status(), error.with_causes(), error.hints().to_vec()),
        }
    }
}

impl<T> Once<T> {
    /// What was seen.
    ///
    /// # Errors
    /// What kept it from being seen, each time.
    pub fn get(&self) -> Result<&T> {
        match self {
            Self::Seen(seen) => Ok(seen),
            Self::Never => Err(Error::bug("what was to be looked at was not")),
            Self::Failed(status, message, hints) => {
                Err(hints.iter().fold(Error::new(*status, message), |error, hint| error.hint(hint)))
            }
        }
    }
}
