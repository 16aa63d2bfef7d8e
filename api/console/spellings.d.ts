// The gateway makes spellings.js from the tables of the spreadsheet importer (api/documents/formats/tabular).
export const SPELLINGS: {
  countries: Record<string, string>;
  country_codes: string[];
  not_available: string;
  units: Record<string, string>;
  unit_numbers: Record<string, string>;
  masses: { pattern: string; grams: number }[];
  currencies: Record<string, string>;
  translations: string;
  made_in: string;
};
