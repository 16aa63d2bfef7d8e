-- Every joint ruling, newest first: what it decided, how late it came, and whether the movement now has a breach.
SELECT r.entry, r.mrn, m.carrier, r.result, r.goods_g / 1e6 AS goods_t,
       substr(CAST(r.happened_at AS TEXT), 1, 19) AS happened_utc,
       substr(CAST(r.recorded_at AS TEXT), 1, 19) AS ruled_utc,
       r.signers, r.reason,
       CASE WHEN m.flags LIKE '%breach%' THEN 'yes' ELSE 'no' END AS in_breach
FROM rulings AS r
JOIN movements AS m ON m.mrn = r.mrn
ORDER BY 1 DESC, 2;
