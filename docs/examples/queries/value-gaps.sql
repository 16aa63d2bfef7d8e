-- Each export whose imports have another value, or cannot be compared. The largest gap of each currency comes first.
-- Sealed values need an envelope key. Amounts are in the currency's smallest unit.
-- Freight and insurance explain some difference. Unlike the audit's annex, this needs total values and net masses,
-- and never compares a partial import.
WITH procedures AS (
    SELECT ucr, "procedure", sum(coalesce(net_mass_g, 0)) AS mass_g FROM imports WHERE state != 'cancelled' GROUP BY 1, 2
), stored AS (
    -- Goods in a warehouse are declared on entry and again on release. The larger total counts.
    -- If released goods have gone back into a warehouse, what leaves it never counts.
    SELECT ucr, CASE WHEN max(CASE "procedure" WHEN 'storage' THEN mass_g END)
                              >= coalesce(max(CASE "procedure" WHEN 'from_storage' THEN mass_g END), 0)
                          OR (count(CASE "procedure" WHEN 'back_to_storage' THEN 1 END) > 0
                              AND count(CASE WHEN "procedure" IN ('release', 'storage') THEN 1 END) > 0)
                     THEN 'storage' ELSE 'from_storage' END AS counted
    FROM procedures GROUP BY ucr
), imported AS (
    SELECT ucr, sum(value_minor) AS value_minor, count(*) - count(value_minor) AS unvalued,
           min(currency) AS currency, count(DISTINCT currency) AS currencies
    FROM imports LEFT JOIN stored USING (ucr)
    WHERE state != 'cancelled' AND coalesce("procedure", 'release') IN ('release', counted) GROUP BY ucr
), masses AS (
    SELECT ucr, sum(compared_g) AS exported_g, sum(imported_g) AS imported_g FROM trade GROUP BY ucr
), pairs AS (
    SELECT ucr, versions.currency, versions.value_minor AS exported, imported.value_minor AS imported,
           CASE WHEN versions.value_minor IS NULL OR unvalued > 0 THEN 'no value'
                WHEN currencies > 1 OR imported.currency != versions.currency THEN 'other currency'
                WHEN masses.exported_g = 0 THEN 'no net mass'
                WHEN 100 * imported_g < 97 * masses.exported_g THEN 'partial import'
                ELSE 'compared' END AS result
    FROM declarations JOIN versions USING (ucr, version) JOIN imported USING (ucr) JOIN masses USING (ucr)
)
SELECT ucr, result, currency, exported, CASE WHEN result = 'compared' THEN imported - exported END AS gap
FROM pairs
WHERE result != 'compared' OR imported != exported
ORDER BY result, coalesce(currency, ''), coalesce(abs(imported - exported), 0) DESC, ucr;
