-- The twenty tariff headings with the most declared tonnes, without transit.
SELECT heading, home,
       sum(declarations) AS declarations,
       sum(declared_g - transit_g) / 1e6 AS net_t
FROM trade
WHERE flow = 'bilateral' AND declarations = 1
GROUP BY 1, 2
ORDER BY 4 DESC, 1, 2
LIMIT 20;
