-- Carriers by their net loss, however small on each trip, with the trips whose findings stand or were dismissed.
-- Fresh produce dries out, so compare only like goods, as the audit's report does.
SELECT m.carrier,
       count(*) AS trips,
       count(f.standing) AS with_findings,
       count(f.dismissed) AS with_dismissed_findings,
       count(w.loss_g) AS fully_weighed,
       CAST(coalesce(sum(w.loss_g), 0) AS BIGINT) / 1000 AS loss_kg
FROM movements AS m
LEFT JOIN weighings AS w ON w.mrn = m.mrn
LEFT JOIN (
    SELECT mrn,
           max(CASE WHEN coalesce(verdict, '') NOT IN ('misread', 'vehicle') THEN 1 END) AS standing,
           max(CASE WHEN verdict IN ('misread', 'vehicle') THEN 1 END) AS dismissed
    FROM findings
    GROUP BY mrn
) AS f ON f.mrn = m.mrn
GROUP BY 1
ORDER BY 6 DESC, 3 DESC, 1;
