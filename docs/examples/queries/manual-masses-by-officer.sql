-- The masses that each officer typed, omitted or dismissed in place of a scale. The table has one row for each.
SELECT officer, what, count(*) AS masses, count(DISTINCT mrn) AS movements,
       min(entry) AS first_entry, max(entry) AS last_entry
FROM manual_masses
GROUP BY 1, 2
ORDER BY 1, 2;
