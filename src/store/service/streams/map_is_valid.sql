-- needs: wh_settings, function wh_partition_map_is_valid
-- Whether the partition map allows claims. It only matters in map mode (facts §1.19).
SELECT CASE WHEN EXISTS (
           SELECT FROM wh_settings AS s WHERE s.setting_key = 'partition_ownership_mode' AND s.setting_value = 'map'
       ) THEN wh_partition_map_is_valid() ELSE true END AS valid
