-- Mirror statistics by month, without transit. Set compared_t beside imported_t: both cover only the declarations
-- for which both the exporter and the other side's importers have stated every net mass.
SELECT month, home, partner,
       count(DISTINCT ucr) AS declarations,
       count(DISTINCT CASE WHEN recognised = 1 THEN ucr END) AS recognised,
       sum(declared_g - transit_g) / 1e6 AS declared_t,
       sum(imported_g) / 1e6 AS imported_t,
       sum(CASE WHEN compared_g > 0 THEN compared_g - transit_g ELSE 0 END) / 1e6 AS compared_t
FROM trade
WHERE flow = 'bilateral'
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3;
