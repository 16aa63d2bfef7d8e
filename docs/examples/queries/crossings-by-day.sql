-- Trucks admitted and the gross mass of their goods, by UTC day and pair of posts.
SELECT substr(CAST(handed_over_at AS TEXT), 1, 10) AS day_utc, exit_code, entry_code,
       count(*) AS trucks,
       sum(crossed_g) / 1e6 AS gross_t
FROM movements
WHERE handed_over_at IS NOT NULL
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3;
