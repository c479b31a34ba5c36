//! The audit chain: each record holds the hash of the record before it, so that a changed or
//! missing record can be detected.
//!
//! hash = sha256(previous hash, sequence in decimal, newline, body).

use sha2::{Digest, Sha256};

/// The hash of this text is the previous hash of the first record.
const GENESIS: &[u8] = b"whizbang operator audit";

/// The fields of an audit record that take part in the chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditLink<'a> {
    /// The record's number, starting at 1.
    pub sequence: i64,
    /// The exact text that was hashed.
    pub body: &'a str,
    pub previous_hash: &'a [u8],
    pub hash: &'a [u8],
}

/// The way in which a record breaks the chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuditChainBreak {
    #[error("the record is missing")]
    Missing,
    #[error("it doesn't link to the previous record")]
    PreviousHash,
    #[error("its hash doesn't match its body, so one of them was changed")]
    Hash,
    #[error("its body is not JSON")]
    Body,
    #[error(
        "the chain head doesn't match the last record, so records were removed, added or replaced"
    )]
    Head,
}

impl AuditChainBreak {
    /// A stable kebab-case code for scripts.
    pub fn code(self) -> &'static str {
        match self {
            Self::Missing => "record-missing",
            Self::PreviousHash => "previous-hash",
            Self::Hash => "hash",
            Self::Body => "body",
            Self::Head => "head",
        }
    }
}

/// The verified part of a chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditChain {
    sequence: i64,
    hash: Vec<u8>,
}

impl Default for AuditChain {
    fn default() -> Self {
        Self {
            sequence: 0,
            hash: Sha256::digest(GENESIS).to_vec(),
        }
    }
}

impl AuditChain {
    /// Resumes verification after record `sequence`, which has this hash.
    pub fn resume_after(sequence: i64, hash: &[u8]) -> Self {
        Self {
            sequence,
            hash: hash.to_vec(),
        }
    }

    /// The sequence number of the last verified record, or 0 before the first.
    pub fn sequence(&self) -> i64 {
        self.sequence
    }

    /// Verifies the next record. The error has the number of the first broken record.
    pub fn verify_next(&mut self, link: &AuditLink<'_>) -> Result<(), (i64, AuditChainBreak)> {
        if link.sequence != self.sequence + 1 {
            return Err((self.sequence + 1, AuditChainBreak::Missing));
        }
        if link.previous_hash != self.hash {
            return Err((link.sequence, AuditChainBreak::PreviousHash));
        }

        let mut hasher = Sha256::new();
        hasher.update(link.previous_hash);
        hasher.update(link.sequence.to_string());
        hasher.update(b"\n");
        hasher.update(link.body);
        if hasher.finalize()[..] != *link.hash {
            return Err((link.sequence, AuditChainBreak::Hash));
        }
        if serde_json::from_str::<serde::de::IgnoredAny>(link.body).is_err() {
            return Err((link.sequence, AuditChainBreak::Body));
        }

        self.sequence = link.sequence;
        self.hash = link.hash.to_vec();
        Ok(())
    }

    /// Compares the last record with the chain's head. The error names the first missing or extra
    /// record.
    pub fn verify_head(
        &self,
        head_sequence: i64,
        head_hash: &[u8],
    ) -> Result<(), (i64, AuditChainBreak)> {
        match head_sequence {
            head if head > self.sequence => Err((self.sequence + 1, AuditChainBreak::Missing)),
            head if head < self.sequence => Err((head + 1, AuditChainBreak::Head)),
            _ if head_hash != self.hash => Err((self.sequence, AuditChainBreak::Head)),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[derive(Clone)]
    struct ChainedRecord {
        sequence: i64,
        body: String,
        previous_hash: Vec<u8>,
        hash: Vec<u8>,
    }

    fn build_chain(bodies: &[String]) -> Vec<ChainedRecord> {
        let mut previous_hash = Sha256::digest(GENESIS).to_vec();
        let mut records = Vec::new();
        for (sequence, body) in (1..).zip(bodies) {
            let text = [
                previous_hash.as_slice(),
                format!("{sequence}\n{body}").as_bytes(),
            ]
            .concat();
            let hash = Sha256::digest(text).to_vec();
            records.push(ChainedRecord {
                sequence,
                body: body.clone(),
                previous_hash,
                hash: hash.clone(),
            });
            previous_hash = hash;
        }
        records
    }

    fn verify(
        records: &[ChainedRecord],
        head_sequence: i64,
        head_hash: &[u8],
    ) -> Result<(), (i64, AuditChainBreak)> {
        let mut chain = AuditChain::default();
        for record in records {
            chain.verify_next(&AuditLink {
                sequence: record.sequence,
                body: &record.body,
                previous_hash: &record.previous_hash,
                hash: &record.hash,
            })?;
        }

        chain.verify_head(head_sequence, head_hash)
    }

    fn bodies() -> impl Strategy<Value = Vec<String>> {
        prop::collection::vec("[a-z]{0,8}", 1..12).prop_map(|words| {
            words
                .into_iter()
                .map(|word| format!("{{\"a\":\"{word}\"}}"))
                .collect()
        })
    }

    #[test]
    fn an_empty_chain_is_valid() {
        assert_eq!(verify(&[], 0, &Sha256::digest(GENESIS)), Ok(()));
        assert_eq!(verify(&[], 3, &[0]), Err((1, AuditChainBreak::Missing)));
    }

    proptest! {
        #[test]
        fn an_untouched_chain_is_valid(bodies in bodies()) {
            let records = build_chain(&bodies);
            let head = records.last().unwrap();
            prop_assert_eq!(verify(&records, head.sequence, &head.hash), Ok(()));
        }

        #[test]
        fn a_changed_body_is_reported_at_its_record(
            bodies in bodies(),
            pick: prop::sample::Index,
        ) {
            let mut records = build_chain(&bodies);
            let head = records.last().unwrap().clone();
            let index = pick.index(records.len());
            records[index].body.push(' ');

            prop_assert_eq!(
                verify(&records, head.sequence, &head.hash),
                Err((records[index].sequence, AuditChainBreak::Hash))
            );
        }

        #[test]
        fn a_missing_record_is_named(bodies in bodies(), pick: prop::sample::Index) {
            let mut records = build_chain(&bodies);
            let head = records.last().unwrap().clone();
            let removed = records.remove(pick.index(records.len()));

            prop_assert_eq!(
                verify(&records, head.sequence, &head.hash),
                Err((removed.sequence, AuditChainBreak::Missing))
            );
        }

        #[test]
        fn a_rehashed_record_breaks_the_next_or_the_head(
            bodies in bodies(),
            pick: prop::sample::Index,
        ) {
            let mut records = build_chain(&bodies);
            let head = records.last().unwrap().clone();
            let index = pick.index(records.len());
            let mut forged = bodies.clone();
            forged[index] = "{}  ".to_owned();
            records[index] = build_chain(&forged)[index].clone();

            let expected = match records.get(index + 1) {
                Some(next) => (next.sequence, AuditChainBreak::PreviousHash),
                None => (head.sequence, AuditChainBreak::Head),
            };
            prop_assert_eq!(verify(&records, head.sequence, &head.hash), Err(expected));
        }
    }
}
