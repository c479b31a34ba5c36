-- needs: wh_settings
-- Returns a row if the service assigns work by its partition map.
SELECT true FROM wh_settings AS s WHERE s.setting_key = 'partition_ownership_mode' AND s.setting_value = 'map'
