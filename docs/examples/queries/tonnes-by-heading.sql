-- The twenty tariff headings with the most declared tonnes, counting only each declaration's present version.
SELECT substr(g.hs, 1, 4) AS heading, d.home,
       count(DISTINCT d.ucr) AS declarations,
       coalesce(sum(g.net_mass_g), 0) / 1e6 AS net_t
FROM goods AS g
JOIN declarations AS d ON d.ucr = g.ucr AND d.version = g.version
WHERE d.status IN ('accepted', 'under_control', 'released', 'cleared')
GROUP BY 1, 2
ORDER BY 4 DESC, 1, 2
LIMIT 20;
