-- What `--notify` has posted, so that a cron job without a disk doesn't post the same problem on every run. This is
-- not part of the audit log. Deleting a row only causes one more post.
CREATE TABLE notifications (
    -- Each role has its own rows, so that one can't silence the alerts of another.
    role       name        NOT NULL,
    job        bytea       NOT NULL,
    posted     jsonb       NOT NULL DEFAULT '{}' CHECK (pg_column_size(posted) <= 65536),
    updated_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (role, job)
);

-- Returns what a job has posted, after replacing that with p_posted unless it is null. It always writes, so the
-- caller learns before posting whether the result can be stored. It runs with its owner's rights for read-only roles.
CREATE FUNCTION notification_state(p_job text, p_posted jsonb) RETURNS jsonb LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_posted jsonb;
BEGIN
    INSERT INTO notifications AS n (role, job, posted)
    VALUES (session_user, sha256(convert_to(p_job, 'UTF8')), coalesce(p_posted, '{}'))
    ON CONFLICT (role, job) DO UPDATE SET posted = coalesce(p_posted, n.posted), updated_at = clock_timestamp()
    RETURNING n.posted INTO v_posted;
    -- Limit the space that one role can use.
    DELETE FROM notifications AS n
    WHERE n.role = session_user AND n.job IN (
        SELECT o.job FROM notifications AS o WHERE o.role = session_user ORDER BY o.updated_at DESC OFFSET 1000);
    RETURN v_posted;
END $$;
