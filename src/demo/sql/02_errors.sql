-- The ways in which messages fail, each with the reason and the text that the service reports for a work row (facts
-- §15.2). In a text, %s stands for the order or the message that failed.

CREATE TEMP TABLE cause (name text PRIMARY KEY, reason integer NOT NULL, template text NOT NULL) ON COMMIT DROP;

-- Publishing reports one line.
INSERT INTO cause VALUES
('broker down', 2, 'ServiceBusException: The operation did not complete within the allotted timeout of 00:00:30. (ServiceTimeout)'),
('broker busy', 8, 'ServiceBusException: The namespace is being throttled. Wait 10 seconds and try again. (ServiceBusy)'),
('no topic', 2, 'ServiceBusException: The messaging entity ''shop.refunds'' could not be found. (MessagingEntityNotFound)'),
('slow publish', 2, 'Publish timed out after 60s'),
('too large', 12, 'Serialized envelope is 1104233 bytes, but the transport allows 262144');

-- A receptor's exception is reported whole, after the stage in which it ran.
INSERT INTO cause
SELECT name, 99, 'Lifecycle stage ' || stage || ' failed: ' || exception FROM (VALUES
('invoice number taken', 'PreOutbox', 'FluentValidation.ValidationException: Validation failed:
 -- Invoice.Number: The invoice number of %s is already in use. Severity: Error
   at FluentValidation.AbstractValidator`1.RaiseValidationException(ValidationContext`1 context, ValidationResult result)
   at Shop.Orders.Invoicing.InvoiceCheck.HandleAsync(InvoiceIssued message) in /src/Orders/Invoicing/InvoiceCheck.cs:line 112'),
('bad address', 'PostInbox', 'FluentValidation.ValidationException: Validation failed:
 -- Address.Street: 番地が正しくありません (%s) Severity: Error
 -- Address.Recipient: العنوان غير مكتمل Severity: Error
   at FluentValidation.AbstractValidator`1.RaiseValidationException(ValidationContext`1 context, ValidationResult result)
   at Shop.Orders.Shipping.AddressCheck.VerifyAsync(Order order) in /src/Orders/Shipping/AddressCheck.cs:line 64'),
('bank silent', 'PostOutbox', 'System.Threading.Tasks.TaskCanceledException: The request was canceled due to the configured HttpClient.Timeout of 30 seconds elapsing.
 ---> System.TimeoutException: The operation was canceled.
   --- End of inner exception stack trace ---
   at System.Net.Http.HttpClient.SendAsync(HttpRequestMessage request, CancellationToken token)
   at Shop.Payouts.BankClient.TransferAsync(Payout payout) in /src/Payouts/BankClient.cs:line 74'),
('provider busy', 'PostInbox', 'System.Net.Http.HttpRequestException: Response status code does not indicate success: 429 (Too Many Requests).
   at System.Net.Http.HttpResponseMessage.EnsureSuccessStatusCode()
   at Shop.Orders.Payments.ProviderClient.SendAsync(HttpRequestMessage request) in /src/Orders/Payments/ProviderClient.cs:line 133'),
('card declined', 'PostInbox', 'Shop.Orders.Payments.PaymentException: card declined for %s: insufficient funds
   at Shop.Orders.Payments.ProviderClient.ChargeAsync(Order order) in /src/Orders/Payments/ProviderClient.cs:line 58'),
('deadlock', 'PostInbox', 'Npgsql.PostgresException (0x80004005): 40P01: deadlock detected
   at Npgsql.Internal.NpgsqlConnector.ReadMessageLong(Boolean async, DataRowLoadingMode mode)
   at Shop.Orders.Stock.StockLedger.BookAsync(Order order) in /src/Orders/Stock/StockLedger.cs:line 40'),
('bug', 'PostInbox', 'System.NullReferenceException: Object reference not set to an instance of an object.
   at Shop.Orders.Shipping.LabelPrinter.Print(Parcel parcel) in /src/Orders/Shipping/LabelPrinter.cs:line 88
   at Shop.Orders.Shipping.ShipmentReceptor.HandleAsync(IEvent message) in /src/Orders/Shipping/ShipmentReceptor.cs:line 31'))
    AS thrown (name, stage, exception);

-- A projection reports only the message of its exception.
INSERT INTO cause VALUES
('projection bug', 99, 'Sequence contains no elements'),
('projection deadlock', 99, '40P01: deadlock detected');

INSERT INTO cause VALUES
('lease expired', 6, 'Attempt 10 ended without a reported outcome: its lease ran out'),
('version taken', 7, '23505: duplicate key value violates unique constraint "idx_event_store_stream"');

-- These can't succeed, so the service doesn't try ten times.
INSERT INTO cause VALUES
('unreadable', 3, 'The payload of inbox message %s is unreadable.
System.Text.Json.JsonException: The JSON value could not be converted to System.Decimal. Path: $.Total | LineNumber: 0 | BytePositionInLine: 412.
   at System.Text.Json.ThrowHelper.ThrowJsonException_DeserializeUnableToConvertValue(Type propertyType)
   at Shop.Orders.Serialization.MoneyConverter.Read(Utf8JsonReader& reader) in /src/Orders/Serialization/MoneyConverter.cs:line 29'),
('unknown key', 10, 'Shop.Orders.Security.ScopeException: The token of tenant ''nordwind'' is signed by an unknown key.
   at Shop.Orders.Security.ScopeFactory.Establish(MessageScope scope) in /src/Orders/Security/ScopeFactory.cs:line 55'),
('no stream', 11, 'The message names the empty stream 00000000-0000-0000-0000-000000000000'),
('too many events', 15, 'The composite event has 1204 inner events, and the limit is 1000'),
('redelivered', 18, 'The message was seen 9 times without an outcome');

CREATE FUNCTION pg_temp.error(cause_name text, subject text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format(template, subject) FROM cause WHERE name = cause_name
$$;

-- What an instance passes to the service's functions when a row has failed.
CREATE FUNCTION pg_temp.failure(id uuid, cause_name text, subject text) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_array(jsonb_build_object(
        'MessageId', id, 'CompletedStatus', 1, 'FailureReason', reason, 'Error', format(template, subject)))
    FROM cause WHERE name = cause_name
$$;

-- Moves a row to the dead letters as an instance would have done at `at`. A row that has used up its attempts dies with
-- reason 5, whatever its cause was.
CREATE FUNCTION pg_temp.die(
    letter uuid, at timestamptz, source text, id uuid, tries integer, cause_name text, subject text, worker uuid, generation text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    reason integer := CASE WHEN tries >= 10 THEN 5 ELSE (SELECT c.reason FROM cause AS c WHERE name = cause_name) END;
    passed text := pg_temp.error(cause_name, subject);
    -- The service's function appends the error of an inbox or projection row to the text that it is passed.
    last_error text := CASE WHEN tries >= 10 THEN passed END;
BEGIN
    CASE source
    WHEN 'wh_outbox' THEN
        UPDATE wh_outbox SET attempts = tries WHERE message_id = id;
    WHEN 'wh_inbox' THEN
        UPDATE wh_inbox_state SET attempts = tries, error = last_error WHERE message_id = id;
    ELSE
        UPDATE wh_perspective_events SET attempts = tries, error = last_error WHERE event_work_id = id;
        passed := format('PerspectiveWorker dead-lettered perspective event: failures=%s > max=10', tries);
    END CASE;

    IF move_to_dead_letters(letter, source, id, reason, passed, worker, generation) IS NULL THEN
        RAISE EXCEPTION 'message % is not in %', id, source;
    END IF;
    UPDATE wh_dead_letters SET dead_lettered_at = at WHERE dead_letter_id = letter;
END $$;
