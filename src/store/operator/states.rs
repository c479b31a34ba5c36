//! Decodes the states and names that are stored as text.

use sqlx::error::BoxDynError;
use sqlx::postgres::{PgTypeInfo, PgValueRef};
use sqlx::{Decode, Postgres, Type};

use crate::domain::operation::{ApprovalDecision, OperationState, OperationWait};
use crate::domain::recorded::{Recorded, StoredName};
use crate::domain::request::RequestState;

/// Lets a column of type `text` be read as an enum that implements `FromStr`.
macro_rules! decode_from_text {
    ($($type:ty),+) => {$(
        impl Type<Postgres> for $type {
            fn type_info() -> PgTypeInfo {
                <str as Type<Postgres>>::type_info()
            }
        }

        impl Decode<'_, Postgres> for $type {
            fn decode(value: PgValueRef<'_>) -> Result<Self, BoxDynError> {
                Ok(<&str as Decode<Postgres>>::decode(value)?.parse()?)
            }
        }
    )+};
}

decode_from_text!(
    ApprovalDecision,
    OperationState,
    OperationWait,
    RequestState
);

impl<T> Type<Postgres> for Recorded<T> {
    fn type_info() -> PgTypeInfo {
        <str as Type<Postgres>>::type_info()
    }

    fn compatible(column: &PgTypeInfo) -> bool {
        <str as Type<Postgres>>::compatible(column)
    }
}

impl<T: StoredName> Decode<'_, Postgres> for Recorded<T> {
    fn decode(value: PgValueRef<'_>) -> Result<Self, BoxDynError> {
        Ok(Self::decode(<&str as Decode<Postgres>>::decode(value)?))
    }
}
