-- Movements on which goods were lost, gained, destroyed or seized, in tonnes.
SELECT b.mrn, m.carrier,
       b.lost_g / 1e6 AS lost_t,
       b.gained_g / 1e6 AS gained_t,
       b.destroyed_g / 1e6 AS destroyed_t,
       b.seized_g / 1e6 AS seized_t
FROM balances AS b
JOIN movements AS m ON m.mrn = b.mrn
WHERE b.lost_g + b.gained_g + b.destroyed_g + b.seized_g > 0
ORDER BY 3 DESC, 1;
