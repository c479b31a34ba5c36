-- Macros for the library's sagas (facts §1.15).

-- Whether the service has claimed to emit an event of this kind for a saga. The key of a claim has the saga's name, so
-- without one the claims have to be scanned for the id at its end.
has_saga_claim($saga, $prefix) :=
    CASE WHEN $saga.data ->> 'SagaName' <> ''
         THEN (SELECT true FROM emission_claims AS c
               WHERE c.claim_key = $prefix || ($saga.data ->> 'SagaName') || ':' || $saga.id) IS NOT NULL
         ELSE $saga.id::text IN (SELECT right(c.claim_key, 36) FROM emission_claims AS c WHERE starts_with(c.claim_key, $prefix))
    END;
