-- Findings that were dismissed as wrong readings or put down to the vehicle, and by whom. Masses are in grams.
SELECT f.mrn, m.vehicle, f.kind, f.expected, f.seen, f.answered_by, f.reason, f.verdict, f.second_source, m.in_order
FROM findings AS f
LEFT JOIN movements AS m ON m.mrn = f.mrn
WHERE f.verdict IN ('misread', 'vehicle')
ORDER BY f.mrn, f.entry, f.finding;
