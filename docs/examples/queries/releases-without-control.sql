-- Who released the most declarations for which no control was on record before the release.
SELECT d.authority, d.signer,
       count(*) AS releases,
       count(CASE WHEN c.first_entry IS NULL OR c.first_entry > d.entry THEN 1 END) AS without_control
FROM decisions AS d
LEFT JOIN (
    SELECT ucr, min(entry) AS first_entry FROM controls WHERE event <> 'declaration.control_import' GROUP BY ucr
) AS c ON c.ucr = d.subject
WHERE d.contract = 'declaration' AND d.event = 'release'
GROUP BY 1, 2
ORDER BY 4 DESC, 1, 2;
