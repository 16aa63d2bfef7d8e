-- What share of each day's crossings needed no person? The table `causes` says why the others did, and at which lane.
SELECT substr(CAST(m.handed_over_at AS TEXT), 1, 10) AS day_utc,
       count(*) AS crossings,
       count(*) - count(c.mrn) AS unaided,
       100 * (count(*) - count(c.mrn)) / count(*) AS percent
FROM movements AS m
LEFT JOIN (SELECT DISTINCT mrn FROM causes WHERE needed_person = 1) AS c ON c.mrn = m.mrn
WHERE m.handed_over_at IS NOT NULL
GROUP BY 1
ORDER BY 1;
