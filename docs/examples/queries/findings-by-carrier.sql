-- Carriers by the number of their trips that had a finding, not counting those answered as misread.
SELECT m.carrier,
       count(DISTINCT m.mrn) AS trips,
       count(DISTINCT f.mrn) AS with_findings
FROM movements AS m
LEFT JOIN findings AS f ON f.mrn = m.mrn AND coalesce(f.verdict, '') <> 'misread'
GROUP BY 1
ORDER BY 3 DESC, 1;
