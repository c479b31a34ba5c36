-- The triggers of the event store (facts section 1.16).
--
-- A service uses them to keep digests for its integrity checks. The tables of those digests are in no catalog, so these
-- stand-ins have the real names and do nothing.

CREATE FUNCTION _wh_clear_origin_position_unknown()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE FUNCTION _wh_clear_unsequenced_digests()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE FUNCTION _wh_forget_origin_position_unknown()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE FUNCTION _wh_touch_sealed_epochs_on_insert()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE FUNCTION _wh_touch_sealed_epochs_on_update()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE FUNCTION _wh_track_unsequenced_digest()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_clears_position_unknown_trg
    AFTER TRUNCATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_clear_origin_position_unknown();

CREATE TRIGGER wh_event_store_clears_unsequenced_trg
    AFTER TRUNCATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_clear_unsequenced_digests();

CREATE TRIGGER wh_event_store_forgets_position_unknown_delete_trg
    AFTER DELETE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_forget_origin_position_unknown();

CREATE TRIGGER wh_event_store_forgets_position_unknown_update_trg
    AFTER UPDATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_forget_origin_position_unknown();

CREATE TRIGGER wh_event_store_touches_sealed_epochs_insert_trg
    AFTER INSERT ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_touch_sealed_epochs_on_insert();

CREATE TRIGGER wh_event_store_touches_sealed_epochs_update_trg
    AFTER UPDATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_touch_sealed_epochs_on_update();

CREATE TRIGGER wh_event_store_tracks_unsequenced_delete_trg
    AFTER DELETE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_track_unsequenced_digest();

CREATE TRIGGER wh_event_store_tracks_unsequenced_insert_trg
    AFTER INSERT ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_track_unsequenced_digest();

CREATE TRIGGER wh_event_store_tracks_unsequenced_update_trg
    AFTER UPDATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_track_unsequenced_digest();
