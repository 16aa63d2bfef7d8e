-- Who decided what, with the first and last entry as a place to start checking.
SELECT authority, signer, contract, event,
       count(*) AS decisions, min(entry) AS first_entry, max(entry) AS last_entry
FROM decisions
GROUP BY 1, 2, 3, 4
ORDER BY 1, 2, 3, 4;
