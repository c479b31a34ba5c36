-- Macros for sagas.

-- Whether the service has claimed to emit an event of this kind for one of the library's sagas (facts §1.15). The key of
-- a claim has the saga's name, so without one the claims have to be scanned for the id at its end.
has_saga_claim($saga, $prefix) :=
    CASE WHEN $saga.data ->> 'SagaName' <> ''
         THEN (SELECT true FROM emission_claims AS c
               WHERE c.claim_key = $prefix || ($saga.data ->> 'SagaName') || ':' || $saga.id) IS NOT NULL
         ELSE $saga.id::text IN (SELECT right(c.claim_key, 36) FROM emission_claims AS c WHERE starts_with(c.claim_key, $prefix))
    END;

-- The id of the saga that a message names at a path, which begins with "payload" or "metadata".
saga_id_at($path, $event_data, $metadata) :=
    coalesce(
        text_in_either_case(CASE ($path::text[])[1] WHEN 'payload' THEN payload_of($event_data) ELSE $metadata END, $path),
        $event_data #>> $path
    );

-- The text below the first key of a path. Whether keys begin with a capital letter depends on the serializer, and a job
-- would take a saga for quiet if the configuration guessed wrong.
text_in_either_case($document, $path) :=
    coalesce(
        $document #>> ($path::text[])[2:],
        $document #>> ARRAY(SELECT upper(left(key, 1)) || substr(key, 2) FROM unnest(($path::text[])[2:]) AS key),
        $document #>> ARRAY(SELECT lower(left(key, 1)) || substr(key, 2) FROM unnest(($path::text[])[2:]) AS key)
    );

saga_id_of_letter($path, $letter) :=
    coalesce(saga_id_at($path, $letter.envelope -> 'event_data', $letter.metadata), $letter.envelope #>> $path);
