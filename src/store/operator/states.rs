//! Decodes the states that our schema stores as text.

use sqlx::error::BoxDynError;
use sqlx::postgres::{PgTypeInfo, PgValueRef};
use sqlx::{Decode, Postgres, Type};

use crate::domain::operation::{ApprovalDecision, OperationState, OperationWait};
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
