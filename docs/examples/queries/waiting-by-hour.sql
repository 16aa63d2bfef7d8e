-- Waiting time at the border, by the hour of arrival in UTC.
SELECT substr(CAST(at_border_at AS TEXT), 12, 2) AS hour_utc,
       count(*) AS trucks,
       round(avg(border_wait_s) / 60.0, 1) AS mean_min,
       round(max(border_wait_s) / 60.0, 1) AS longest_min
FROM movements
WHERE border_wait_s IS NOT NULL
GROUP BY 1
ORDER BY 1;
