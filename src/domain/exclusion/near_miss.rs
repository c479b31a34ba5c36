//! Recognizes an exclusion that matches nothing because it is misspelled.
//!
//! Such an exclusion would let a change reach the very messages that it should protect. But one that
//! merely has no matches today must still work, because a job runs it every night.

use std::collections::BTreeSet;

use super::Exclusion;
use crate::base::glob::Glob;
use crate::base::message_type::MessageType;

/// Names that are shorter than this may differ by only one letter, or they would all be alike.
const LONG_NAME_LENGTH: usize = 6;

/// What an exclusion was probably meant to be.
#[derive(Debug, PartialEq, Eq)]
pub enum NearMiss {
    /// It would match if it were split at commas, read without case or read as a wildcard.
    Misread(Vec<String>),
    /// It resembles selected types. That is a mistake unless the service has a type of its name.
    Similar(Vec<String>),
}

impl Exclusion {
    /// Compares an exclusion that matches nothing with the types or tenants that are `selected`.
    pub fn find_near_miss(&self, selected: &[String]) -> Option<NearMiss> {
        let value = self.to_string();
        match self {
            Self::Type(_) => {
                let types = |part: &str| find_matching_types(part, selected);
                let similar = |part: &str| find_similar_types(part, selected);
                let parts = split_types(&value, selected);

                respell(&parts, types)
                    .map(NearMiss::Misread)
                    .or_else(|| respell(&parts, similar).map(NearMiss::Similar))
            }
            Self::Tenant(_) => {
                let tenants = |part: &str| find_matching_tenants(part, selected);
                respell(&split_list(&value), tenants).map(NearMiss::Misread)
            }
            Self::Group(_) => None,
        }
    }
}

/// Replaces each part with the names that `find` gives for it. Returns `None` if it gives none.
fn respell(parts: &[&str], find: impl Fn(&str) -> BTreeSet<String>) -> Option<Vec<String>> {
    let mut spellings = Vec::new();
    let mut found_any = false;
    for part in parts {
        let names = find(part);
        if names.is_empty() {
            spellings.push((*part).to_owned());
        }
        found_any |= !names.is_empty();
        spellings.extend(names);
    }
    found_any.then_some(spellings)
}

fn split_list(value: &str) -> Vec<&str> {
    let parts = value.split([',', ';', '|']).map(str::trim);
    parts.filter(|part| !part.is_empty()).collect()
}

/// Splits a list of types. The commas of a generic or assembly-qualified name don't make it one.
fn split_types<'v>(value: &'v str, selected: &[String]) -> Vec<&'v str> {
    let is_type =
        |name: &str| name.contains('.') && !find_matching_types(name, selected).is_empty();
    let has_assembly = value.split_once(", ").is_some_and(|(name, assembly)| {
        name.contains('.') && !assembly.contains(',') && !is_type(assembly)
    });

    if has_assembly || value.contains(['=', '[', '<']) {
        vec![value.trim()]
    } else {
        split_list(value)
    }
}

/// Reads a value as a pattern for lowercase names, which also takes SQL's wildcard.
fn lenient_pattern(value: &str) -> Option<Glob> {
    value.to_lowercase().replace('%', "*").parse().ok()
}

fn find_matching_tenants(value: &str, selected: &[String]) -> BTreeSet<String> {
    let pattern = lenient_pattern(value);
    let matches = |tenant: &&String| {
        let tenant = tenant.to_lowercase();
        pattern.iter().any(|pattern| pattern.matches(&tenant))
    };
    selected.iter().filter(matches).cloned().collect()
}

fn find_matching_types(value: &str, selected: &[String]) -> BTreeSet<String> {
    let patterns = lenient_pattern(value).map_or_else(Vec::new, |it| it.with_qualified_variants());
    let matches = |name: &&String| {
        let name = name.to_lowercase();
        let name = MessageType::new(&name);
        patterns.iter().any(|pattern| name.matches(pattern))
    };
    let names = selected.iter().filter(matches);
    names.map(|name| MessageType::new(name).short()).collect()
}

/// Finds the types whose short name is at most two letters away. That includes the same name in
/// another namespace or assembly.
fn find_similar_types(value: &str, selected: &[String]) -> BTreeSet<String> {
    if value.contains(['*', '?']) {
        return BTreeSet::new();
    }

    let typed = MessageType::new(value).short().to_lowercase();
    let max_distance = if typed.len() < LONG_NAME_LENGTH { 1 } else { 2 };
    let names = selected.iter().map(|name| MessageType::new(name).short());
    names
        .filter(|name| strsim::osa_distance(&typed, &name.to_lowercase()) <= max_distance)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn a_type_is_compared_with_the_selected_ones() {
        let selected = names(&[
            "Shop.ChargeCard, Shop",
            "Shop.Pay.RefundPayment, Shop",
            "Orders",
        ]);
        let misread = |spellings: &[&str]| Some(NearMiss::Misread(names(spellings)));
        let similar = |spellings: &[&str]| Some(NearMiss::Similar(names(spellings)));

        for (value, expected) in [
            ("chargecard", misread(&["ChargeCard"])),
            ("ChargeCard ", misread(&["ChargeCard"])),
            ("Charge%", misread(&["ChargeCard"])),
            ("*payment*", misread(&["RefundPayment"])),
            ("ChargeCard,Payout", misread(&["ChargeCard", "Payout"])),
            ("Payout, ChargeCard", misread(&["Payout", "ChargeCard"])),
            (
                "Shop.Payout, Shop.ChargeCard",
                misread(&["Shop.Payout", "ChargeCard"]),
            ),
            ("ChrageCards", similar(&["ChargeCard"])),
            ("Billing.ChargeCard", similar(&["ChargeCard"])),
            ("Shop.ChargeCard, Billing", similar(&["ChargeCard"])),
            ("Payout", None),
            ("Payout,Invoice", None),
            ("*ChargeCards*", None),
            ("Shop.Payout, Orders", None),
            ("Shop.Payout, Orders, Version=1.0.0.0", None),
            ("Batch<Payout,Orders>", None),
        ] {
            let exclusion = Exclusion::Type(value.parse().unwrap());
            assert_eq!(exclusion.find_near_miss(&selected), expected, "{value}");
        }
    }

    #[test]
    fn tenants_with_similar_names_are_different_tenants() {
        let selected = names(&["nordwind", "acme"]);

        for (value, expected) in [
            ("Nordwind", &["nordwind"][..]),
            ("nord*", &["nordwind"]),
            ("acme,globex", &["acme", "globex"]),
            ("nordwind2", &[]),
        ] {
            let near_miss = Exclusion::Tenant(value.to_owned()).find_near_miss(&selected);
            let expected = (!expected.is_empty()).then(|| NearMiss::Misread(names(expected)));
            assert_eq!(near_miss, expected, "{value}");
        }
    }
}
