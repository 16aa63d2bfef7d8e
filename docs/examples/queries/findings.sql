-- Findings that an officer has confirmed, or that are still open. Masses are in grams.
SELECT f.mrn, f.kind, coalesce(f.verdict, 'open') AS verdict, f.expected, f.seen, f.reason
FROM findings AS f
WHERE coalesce(f.verdict, '') NOT IN ('misread', 'vehicle')
ORDER BY f.mrn, f.entry, f.finding;
