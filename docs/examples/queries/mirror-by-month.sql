-- Mirror statistics: the net mass that one side declared, and that the other side's importers declared, by month.
SELECT substr(CAST(d.lodged_at AS TEXT), 1, 7) AS month, d.home, d.partner,
       count(*) AS declarations,
       sum(CASE WHEN d.recognition = 'recognised' THEN 1 ELSE 0 END) AS recognised,
       sum(exported.net_mass_g) / 1e6 AS declared_t,
       sum(imported.net_mass_g) / 1e6 AS imported_t
FROM declarations AS d
LEFT JOIN (SELECT ucr, version, sum(net_mass_g) AS net_mass_g FROM goods GROUP BY ucr, version) AS exported
       ON exported.ucr = d.ucr AND exported.version = d.version
LEFT JOIN (SELECT ucr, sum(net_mass_g) AS net_mass_g FROM imports WHERE state <> 'cancelled' GROUP BY ucr) AS imported
       ON imported.ucr = d.ucr
WHERE d.status IN ('accepted', 'under_control', 'released', 'cleared')
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3;
