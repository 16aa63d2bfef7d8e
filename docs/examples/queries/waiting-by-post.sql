-- The median time at the border of each post, both directions together (nearest rank).
WITH waits AS (
    SELECT exit_code AS post, border_wait_s FROM movements WHERE border_wait_s IS NOT NULL
    UNION ALL
    SELECT entry_code, border_wait_s FROM movements WHERE border_wait_s IS NOT NULL
), ranked AS (
    SELECT post, border_wait_s,
           row_number() OVER (PARTITION BY post ORDER BY border_wait_s) AS place,
           count(*) OVER (PARTITION BY post) AS trucks
    FROM waits
)
SELECT post, trucks, border_wait_s AS median_s
FROM ranked
WHERE place = (trucks + 1) / 2
ORDER BY 1;
