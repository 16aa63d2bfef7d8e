// The statements of the newest contract versions. `make generate` writes this file; do not edit it.

export interface Guarantee {
  /** the guarantor's reference number */
  reference: string;
  /** in the smallest unit of the currency, such as tiyn or fen */
  amount: number;
  /** ISO 4217, three letters */
  currency: string;
}

export interface Manifest {
  sha256: Uint8Array;
  lines: number;
  mass_g: number;
}

export interface ContainerTare {
  container: string;
  type: string;
  /** as on its plate */
  tare_g: number;
}

export interface CountedQuantity {
  amount: string;
  /** UN/ECE Recommendation 20, such as `KGM`, `TNE`, `H87`, `PR` */
  unit: string;
}

export interface Share {
  ucr: string;
  mass_g: number;
  container?: string;
  /** which of the declaration's goods these are */
  hs?: string;
}

export interface Passage {
  /** the step after which this lane opens its barrier */
  step: "weigh_in" | "load" | "seal" | "reach_border" | "offer" | "accept" | "arrive" | "weigh_out";
  /** a number that the lane changes each time that it opens */
  ticket: number;
  /** how poor readings are treated at this lane */
  strictness?: "strict" | "normal" | "lenient";
  /** what it could not read */
  unread?: Array<"vehicle" | "trailer" | "mass">;
  /** container numbers that are not valid */
  garbled?: Array<string>;
  /** 1 by default; the plan's `seal_count` comes first */
  seals_per_container?: number;
  /** true: the scale has already subtracted the vehicle */
  net?: boolean;
  /** from an offline lane: whether its barrier has opened on the crossing pass */
  opened?: boolean;
  /** from an offline entry lane: the id of the offer on which it has opened */
  offer?: Uint8Array;
  /** true, in `read`: the lane signed for this visit, and never opened */
  kept_back?: boolean;
  /** the vehicles' radio tags that it has read */
  tags?: Array<string>;
  /** the required systems that have said yes */
  approved_by?: Array<string>;
  /** in `read`: why the lane has called a person */
  called?: string;
  /** in `read`: how long the stopped truck blocked the lane. The `ticket` is then the time at which that began */
  blocked_s?: number;
}

export interface NewSeal {
  id: string;
  /** ISO 17712: indicative, security, high security */
  class: "I" | "S" | "H";
  /** the sealed container; omit for the vehicle's own load compartment */
  container?: string;
  /** participant id of an electronic seal */
  device?: string;
}

export interface Fix {
  /** the device's clock */
  at_ms: number;
  latitude_udeg: number;
  longitude_udeg: number;
  speed_mm_s?: number;
}

export interface Batch {
  /** hash of the telemetry, which is stored off the ledger */
  sha256: Uint8Array;
  fixes: number;
  from_ms: number;
  until_ms: number;
}

export interface SealReading {
  id: string;
  state: "intact" | "broken" | "missing";
}

export interface LineFinding {
  line: number;
  found: string;
}

export interface Finding {
  ucr: string;
  hs?: string;
  /** the difference in mass */
  mass_g?: number;
  /** true: all goods of this declaration are missing, so they do not count as exited */
  missing?: boolean;
}

export interface RemovedGoods {
  ucr: string;
  mass_g: number;
  container?: string;
  fate: "delivered" | "destroyed" | "seized" | "returned";
  /** which goods; required if `shares` name several */
  hs?: string;
}

export interface OnwardTransit {
  /** the country to which it continues */
  country: string;
  /** number of the onward transit declaration */
  number: string;
}

export interface Referral {
  step: "plan" | "start" | "unload";
  cause: "officers_share" | "not_routine";
}

export interface CrossedGoods {
  ucr: string;
  mass_g: number;
}

export interface RuledGoods {
  ucr: string;
  mass_g: number;
  status: "under_way" | "crossed" | "returned" | "destroyed" | "seized" | "lost";
  /** their tariff code; one that the declaration does not have makes them undeclared */
  hs?: string;
  /** where they were destroyed, seized or lost; by default, where the truck is */
  abroad?: boolean;
}

export interface RuledMovement {
  mrn: string;
  /** when the result really came about */
  happened_ms: number;
  /** the mass of the goods, if both sides state it */
  goods_g?: number;
  started_ms?: number;
  truck_at_border_ms?: number;
  gate_at_border_ms?: number;
  offered_ms?: number;
  handed_over_ms?: number;
  arrived_ms?: number;
  /** statements on record that contradict the time of the crossing, and that both sides hold to be wrong */
  denies?: Array<Uint8Array>;
  /** how much of each declaration crossed, in place of `goods_g`; one that is left out was not on the vehicle */
  shares?: Array<CrossedGoods>;
  /** where all the goods are; a declaration that is left out was not on the vehicle */
  account?: Array<RuledGoods>;
  /** the sum of `account`, if that is not what the record has as loaded and gained */
  loaded_g?: number;
}

export interface RuledRemoval {
  ucr: string;
  mass_g: number;
  container?: string;
  fate: "delivered" | "destroyed";
  /** true: they had crossed */
  abroad: boolean;
}

export interface InvoiceValue {
  /** in the smallest unit of the currency, such as tiyn or fen */
  amount: number;
  /** ISO 4217, three letters */
  currency: string;
}

export interface DangerousGoods {
  /** four digits, such as 1203 for petrol */
  un: string;
  /** class and division, such as 2.1; the UN number implies it */
  class?: string;
  /** where the goods have one */
  packing_group?: "I" | "II" | "III";
}

export interface TariffCode {
  /** whose tariff it is */
  country: string;
  /** with all its digits; the first six are those of the item's `hs` */
  code: string;
  /** such as China's CIQ code */
  extension?: string;
}

export interface Quantity {
  amount: string;
  /** UN/ECE Recommendation 20, such as `KGM`, `TNE`, `H87`, `PR` */
  unit: string;
  /** the unit of the sale, or the tariff's first or second unit */
  kind?: "commercial" | "statutory" | "supplementary";
}

export interface Producer {
  /** its number in the importing country's register of producers */
  registration?: string;
  name?: string;
  country?: string;
}

export interface Charge {
  /** the total, in the smallest unit of the currency */
  amount?: number;
  /** a price per unit, in whole units of the currency */
  per_unit?: string;
  /** a rate of the goods' value */
  percent?: string;
  /** ISO 4217 */
  currency?: string;
  /** the unit that `per_unit` refers to */
  unit?: string;
}

export interface Valuation {
  unit_price?: Charge;
  freight?: Charge;
  insurance?: Charge;
  other_charges?: Charge;
  customs_value?: InvoiceValue;
  statistical_value?: InvoiceValue;
}

export interface NationalField {
  /** country and element, such as `CN:CutMode` */
  name: string;
  text: string;
}

export interface GoodsItem {
  hs: string;
  /** required: open, or as a commitment */
  description?: string;
  /** net mass */
  mass_g?: number;
  /** 0 or left out where the goods are in bulk */
  packages?: number;
  /** open, unless committed to */
  value?: InvoiceValue;
  /** for dangerous goods; always open */
  dangerous?: DangerousGoods;
  gross_mass_g?: number;
  /** model, brand, composition */
  specification?: string;
  /** at most one for each country */
  tariff_codes?: Array<TariffCode>;
  quantities?: Array<Quantity>;
  /** where the goods were produced */
  origin?: string;
  producer?: Producer;
  /** UN/ECE Recommendation 21, such as `BG` */
  package_kind?: string;
  /** among those of the content */
  containers?: Array<string>;
  /** public for ever unless replaced by a commitment */
  valuation?: Valuation;
  /** for one country only; public for ever unless replaced by a commitment */
  national_fields?: Array<NationalField>;
}

export interface ListedTariffCodes {
  country: string;
  /** each once, in order; an additional code follows a dot */
  codes: Array<string>;
}

export interface ListedQuantities {
  /** masses are in `KGM` */
  unit: string;
  /** such as `100199 24500`; by four or two digits if six would not fit the statement */
  totals: Array<string>;
}

export interface ListedCertificates {
  certificate: "phytosanitary" | "veterinary" | "origin" | "health" | "conformity" | "permit";
  numbers: Array<string>;
}

export interface GoodsList {
  /** of the goods list, which is sent before the statement */
  sha256: Uint8Array;
  /** number of items */
  items: number;
  /** the net masses that items have, together */
  mass_g?: number;
  /** the codes that no code of `tariff_codes` begins with */
  hs?: Array<string>;
  /** all dangerous goods among them, each once */
  dangerous?: Array<DangerousGoods>;
  /** fields of items that the list commits to */
  sealed?: Array<"description" | "value" | "specification" | "valuation" | "national_fields">;
  /** their gross masses together */
  gross_mass_g?: number;
  tariff_codes?: Array<ListedTariffCodes>;
  quantities?: Array<ListedQuantities>;
  origins?: Array<string>;
  /** their registrations */
  producers?: Array<string>;
  /** how many the list holds, if they are too many for a statement */
  documents?: number;
  /** among them */
  certificates?: Array<ListedCertificates>;
}

export interface Document {
  /** `invoice`, `cmr`, or a national code such as `04021` */
  kind: string;
  number: string;
  /** of the file, if there is one */
  sha256?: Uint8Array;
  /** the country whose code `kind` is */
  code_list?: string;
  /** its title */
  name?: string;
  date?: string;
  valid_until?: string;
  /** counted from 1; all if left out */
  items?: Array<number>;
  /** marks a certificate or permit, which stays open */
  certificate?: "phytosanitary" | "veterinary" | "origin" | "health" | "conformity" | "permit";
}

export interface Commitment {
  name: string;
  /** of the deterministic CBOR `[salt, name, value]`; the salt has 16 bytes */
  sha256: Uint8Array;
}

export interface Procedure {
  /** of the national declaration */
  kind: "export" | "import" | "transit";
  /** whose codes these are */
  country?: string;
  /** such as `10` in the EAEU, or `0110` in China */
  code?: string;
  previous_code?: string;
}

export interface Office {
  role: "declaration" | "exit" | "entry" | "destination";
  country: string;
  code: string;
}

export interface DeliveryTerms {
  /** the Incoterm, such as `DAP` */
  code: string;
  place?: string;
}

export interface DeclaredVehicle {
  /** number plate, wagon number or name, as declared */
  id: string;
  /** of registration */
  country?: string;
}

export interface Address {
  country?: string;
  region?: string;
  city?: string;
  /** street and building, or the whole address as one text */
  street?: string;
  postcode?: string;
}

export interface Party {
  role: "consignor" | "consignee" | "declarant" | "agent" | "buyer" | "seller" | "owner" | "payer" | "carrier";
  /** the names of consignor and consignee are in the content itself */
  name?: string;
  /** in another language or script */
  other_name?: string;
  /** such as a BIN or a unified social credit code */
  business_number?: string;
  /** its registration with customs */
  customs_number?: string;
  address?: Address;
  /** person, telephone or e-mail */
  contact?: string;
}

export interface TrustedTrader {
  role: "consignor" | "consignee" | "declarant" | "agent" | "buyer" | "seller" | "owner" | "payer" | "carrier";
  /** the AEO number */
  number: string;
  /** which granted the status */
  country?: string;
}

export interface Original {
  /** such as `eaeu-r055` or `cn-decmessage` */
  format: string;
  /** of the sealed file; list it in `attachments` too */
  sha256?: Uint8Array;
  /** the national number that the file has */
  number?: string;
  /** the date that the file has */
  date?: string;
}

export interface Content {
  /** required: open, or as a commitment */
  consignor?: string;
  /** required: open, or as a commitment */
  consignee?: string;
  /** the country of dispatch */
  origin: string;
  destination: string;
  gross_mass_g: number;
  goods?: Array<GoodsItem>;
  /** instead of `goods`: the summary of a separate file */
  goods_list?: GoodsList;
  containers: Array<string>;
  /** those that are open */
  documents?: Array<Document>;
  /** open, unless committed to */
  value?: InvoiceValue;
  /** the private fields, sorted by name, without duplicates */
  commitments?: Array<Commitment>;
  /** of the envelope that contains the openings; required exactly when there are commitments */
  envelope_sha256?: Uint8Array;
  /** of the whole */
  net_mass_g?: number;
  /** of the whole */
  packages?: number;
  /** UN/ECE Recommendation 21, such as `BG` */
  package_kind?: string;
  /** where the other party to the sale is established */
  trade_country?: string;
  procedure?: Procedure;
  offices?: Array<Office>;
  delivery_terms?: DeliveryTerms;
  transport_mode?: "sea" | "rail" | "road" | "air" | "post" | "pipeline" | "waterway" | "other";
  /** public for ever unless replaced by a commitment */
  vehicles?: Array<DeclaredVehicle>;
  /** public for ever unless replaced by a commitment */
  parties?: Array<Party>;
  trusted_traders?: Array<TrustedTrader>;
  /** public for ever unless replaced by a commitment */
  valuation?: Valuation;
  /** for one country only; public for ever unless replaced by a commitment */
  national_fields?: Array<NationalField>;
  /** the national file that it was made from */
  original?: Original;
  /** the hashes of sealed files */
  attachments?: Array<Uint8Array>;
}

export interface Evidence {
  /** `invoice`, `cmr`, `phytosanitary certificate` */
  kind: string;
  number: string;
  sha256: Uint8Array;
}

export interface LegalBasis {
  agreement: string;
  article: string;
  effective: string;
}

export interface ImportItem {
  /** the importing country's code, with all its digits */
  hs: string;
  /** such as China's CIQ code */
  extension?: string;
  /** net mass */
  mass_g?: number;
  quantities?: Array<Quantity>;
  /** open, unless committed to */
  value?: InvoiceValue;
}

export interface ImportFigures {
  /** items of one code may be merged */
  goods: Array<ImportItem>;
  /** open, unless committed to */
  value?: InvoiceValue;
  /** to `value` and `goods/<i>/value`, in the order of their names */
  commitments?: Array<Commitment>;
  /** of the envelope that contains the openings; required exactly when there are commitments */
  envelope_sha256?: Uint8Array;
}

export interface Receipt {
  /** such as `P` in China */
  code?: string;
  /** when the national system decided */
  time_ms?: number;
}

export interface CoveredGoods {
  /** the document covers any goods only if no line has one */
  hs?: string;
  description?: string;
  /** such as `Triticum aestivum` */
  scientific_name?: string;
  /** the net mass of these goods that it covers */
  mass_g?: number;
}

export interface InspectionFinding {
  code: "undeclared_goods" | "goods_differ" | "mass_differs" | "concealment" | "seal_damaged" | "pests" | "temperature" | "image_unclear" | "other";
  container?: string;
  /** the attachment that shows it */
  image?: Uint8Array;
  note?: string;
}

export interface Inspection {
  method: "scan" | "weighing" | "physical";
  result: "conforms" | "differs" | "inconclusive";
  /** of the goods, without the vehicle; it is compared with the movement's */
  mass_g?: number;
  /** the scanner or weighbridge */
  equipment?: string;
  findings?: Array<InspectionFinding>;
  /** the movement's `load_number` when it was inspected */
  load?: number;
}

export interface Detail {
  name: string;
  text: string;
}

export interface ParameterChange {
  name: string;
  /** the value in force, which this one replaces */
  from: number | string;
  to: number | string;
}

export interface ContractChange {
  name: string;
  /** the version in force; 0 if there is none */
  from: number;
  to: number;
  /** the first release of the program that can execute it */
  release: string;
}

export interface RegistrarKeyChange {
  /** name of the authority concerned */
  authority: string;
  /** thumbprint of the registrar's key that is replaced */
  from: Uint8Array;
  /** the registrar's new public key, a canonical COSE_Key */
  key: Uint8Array;
  /** how long the old one stays valid after the change; 0 if left out */
  overlap_s?: number;
}

export interface LogKeyChange {
  /** name of the authority concerned */
  authority: string;
  /** the Ed25519 key in force that signs checkpoints */
  from: Uint8Array;
  to: Uint8Array;
  /** how long the old one stays valid after the change; 0 if left out */
  overlap_s?: number;
}

export interface CaChange {
  /** name of the authority concerned */
  authority: string;
  /** of the current CA certificate, in DER */
  from: Uint8Array;
  to: Uint8Array;
  /** how long the old one stays valid after the change; 0 if left out */
  overlap_s?: number;
}

export interface LegalBasisChange {
  /** in canonical form: full-width characters, trailing spaces and invisible characters are rejected */
  agreement: string;
  /** in canonical form: full-width characters, trailing spaces and invisible characters are rejected */
  article: string;
  /** the effective date in the register; left out if it is not there */
  from?: string;
  /** the date from which recognitions may cite it; leave out to remove it from the register */
  to?: string;
}

export interface MembershipDecision {
  /** text of the membership change, as `comity membership propose` writes it */
  change: string;
}

export interface FurtherCosignersChange {
  /** of the text in force; left out if nothing is agreed */
  from?: Uint8Array;
  /** `witness`, `group` and `quorum` lines of a C2SP policy: the extra cosignatures that a checkpoint needs; leave out to require none */
  to?: string;
}

export interface DocumentKindChange {
  name: string;
  /** the revision in force; 0 for a new kind */
  from: number;
  title: string;
  /** cannot be changed later */
  applies_to: "goods" | "producer" | "declarant" | "carrier" | "movement";
  /** what each truck writes off; cannot be changed later */
  unit: "none" | "mass" | "trips";
  /** `nobody` retires the kind */
  issued_by: "agency" | "customs" | "either" | "nobody";
  /** the longest validity */
  valid_days: number;
  /** the `certificate` or `kind` by which a declaration cites it */
  cited_as?: string;
  /** true if its holders are trusted traders */
  priority?: boolean;
  title_ru?: string;
  title_kk?: string;
  title_zh?: string;
}

export interface DocumentRequirementChange {
  kind: string;
  /** the authority that the goods leave */
  exporting: string;
  /** the authority that they enter */
  importing: string;
  /** the rule in force; left out if the kind is not required */
  from?: string;
  /** the goods that need it; leave out to require it no longer */
  to?: string;
}

export interface Change {
  parameter?: ParameterChange;
  contract?: ContractChange;
  registrar_key?: RegistrarKeyChange;
  log_key?: LogKeyChange;
  ca?: CaChange;
  legal_basis?: LegalBasisChange;
  membership?: MembershipDecision;
  further_cosigners?: FurtherCosignersChange;
  document_kind?: DocumentKindChange;
  document_requirement?: DocumentRequirementChange;
}

export interface Abortable {
  signal?: AbortSignal;
}

/** Customs of departure plans a movement: its goods, or that it is empty; vehicle, posts, route and time limits. */
export interface MovementPlanPayload {
  /** none for an empty vehicle */
  declarations: Array<string>;
  /** participant id of the vehicle's computer */
  truck?: string;
  vehicle: string;
  /** liable up to the handover */
  carrier: string;
  /** liable after the handover; for an empty vehicle, the carrier by default */
  receiver?: string;
  containers: Array<string>;
  exit_post: string;
  entry_post: string;
  route: Array<string>;
  corridor_m: number;
  limit_to_border_s: number;
  /** omit if an empty vehicle's journey ends at the border */
  limit_to_destination_s?: number;
  /** true: a vehicle or containers without goods */
  empty?: boolean;
  /** the destination authority of an empty vehicle */
  partner?: string;
  /** mass of the vehicle without goods; it includes the containers, unless it is `empty` */
  tare_g?: number;
  /** whether somebody is on board; required without `truck` */
  manned?: boolean;
  /** the kind of urgent goods */
  priority?: "live_animals" | "perishable" | "aid";
  /** released when the movement is discharged */
  guarantee?: Guarantee;
  /** the trailer's plate */
  trailer?: string;
  /** the list of parcels, one to a line, which is stored off the ledger */
  manifest?: Manifest;
  /** the reference of the carrier's `trip.request` that it answers */
  request?: string;
  /** true: it has already happened, and a joint ruling will say how */
  on_paper?: boolean;
  /** how many seals a terminal must apply */
  seal_count?: number;
  /** whether the vehicle's mass changes on the road; by default, if manned */
  burns_fuel?: boolean;
  /** for containers that have not started from this side before */
  container_tares?: Array<ContainerTare>;
  /** true: the chassis weighs in without its containers */
  by_crane?: boolean;
}

/** The departure side has loaded, and has weighed or says why not. Before the start, a second report replaces the first. */
export interface MovementLoadPayload {
  containers: Array<string>;
  mass_g?: number;
  /** why there is no mass */
  not_weighed?: string;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** as marked on each container, in the same order; their tare does not count as goods */
  container_types?: Array<string>;
  /** from documents or volume, if not weighed; by default the whole remaining mass counts */
  estimate_g?: number;
  /** why the loading is reported again after the start */
  mass_reason?: string;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  /** how the load divides between its declarations and containers, by the documents */
  shares?: Array<Share>;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
}

/** Customs or the terminal of departure has closed the load with these seals, or says why there are none. A second report before the start replaces the seals. */
export interface MovementSealPayload {
  /** new seals */
  seals?: Array<NewSeal>;
  /** why no seal is applied */
  unsealed?: string;
  photo_sha256?: Uint8Array;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** Customs of departure starts the movement; the time limit to the border begins. */
export interface MovementStartPayload {
  note?: string;
}

/** Customs of departure cancels the plan; its containers are free again. Under the newest contract version, use `escort.end` with `result` `cancelled`. */
export interface MovementRefuseStartPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The truck reports where it is, or the hash of a batch of fixes. */
export interface MovementPositionPayload {
  fix?: Fix;
  batch?: Batch;
}

/** The truck or the departure gate reports arrival at the border. The state changes when both have reported. */
export interface MovementReachBorderPayload {
  fix?: Fix;
  photo_sha256?: Uint8Array;
  /** the device for which an officer reports */
  in_place_of?: "truck" | "gate";
  /** why the device cannot report */
  reason?: string;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** The departure side reads the seals, weighs, and offers the goods. A difference holds them. */
export interface MovementOfferPayload {
  /** every seal in force */
  seals: Array<SealReading>;
  mass_g?: number;
  photo_sha256?: Uint8Array;
  /** why there is no mass */
  not_weighed?: string;
  /** why the mass differs from the loaded mass, such as rain on coal */
  mass_reason?: string;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** The destination side reads the seals, weighs, and reports any other difference. If nothing differs and nothing is open, custody and liability pass. */
export interface MovementAcceptPayload {
  /** every seal in force */
  seals: Array<SealReading>;
  mass_g?: number;
  photo_sha256?: Uint8Array;
  /** why there is no mass */
  not_weighed?: string;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  note?: string;
  /** other differences, such as goods on an empty truck */
  found?: Array<string>;
  /** differences in single lines of the manifest */
  by_line?: Array<LineFinding>;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** The destination terminal finds differences from the offer; the authorities decide. Under the newest contract version, use `escort.accept`. */
export interface MovementAcceptWithDifferencesPayload {
  /** every seal in force */
  seals: Array<SealReading>;
  mass_g?: number;
  photo_sha256?: Uint8Array;
  note?: string;
  /** why there is no mass */
  not_weighed?: string;
  /** other differences, such as goods on an empty truck */
  found?: Array<string>;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  /** differences in single lines of the manifest */
  by_line?: Array<LineFinding>;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** The destination side does not accept the goods; the departure side may offer them again. */
export interface MovementRefuseHandoverPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** An officer of each authority says how the dispute should end. It ends when both say the same. If seals were not intact, the goods need new ones before the handover. Under the newest contract version, use `escort.rule`. */
export interface MovementResolvePayload {
  decision: "handed_over" | "returned";
  /** in words; required without `reason_code` */
  reason?: string;
  /** new seals */
  seals?: Array<NewSeal>;
  /** why no seal is applied */
  unsealed?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** An officer of the departure side takes a truck back from the border, with its goods. Under the newest contract version, use `escort.end` with `result` `returned`. */
export interface MovementTurnBackPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The destination terminal reports the arrival. */
export interface MovementArrivePayload {
  fix?: Fix;
  photo_sha256?: Uint8Array;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** Customs of destination records the unloading. If the goods are as declared, this discharges the movement. */
export interface MovementUnloadPayload {
  as_declared: boolean;
  /** every seal in force; required if there are any */
  seals?: Array<SealReading>;
  mass_g?: number;
  note?: string;
  /** why there is no mass */
  not_weighed?: string;
  /** the declarations unloaded here, if the others continue to another place */
  declarations?: Array<string>;
  /** for the goods that continue */
  new_seals?: Array<NewSeal>;
  /** why no seal is applied */
  unsealed?: string;
  /** differences in the goods unloaded here */
  findings?: Array<string>;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  /** differences in single lines of the manifest */
  by_line?: Array<LineFinding>;
}

/** Customs of destination records the differences from the declarations. Under the newest contract version, use `escort.read`. */
export interface MovementDiscrepancyPayload {
  findings: Array<string>;
  /** the differences for each declaration */
  by_declaration?: Array<Finding>;
  /** differences in single lines of the manifest */
  by_line?: Array<LineFinding>;
}

/** Customs of the side that has custody begins to recover what is owed. Under the newest contract version, use `escort.note` with `kind` `recovery`. */
export interface MovementRecoverPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Customs of the side that has custody discharges the movement and releases the guarantee. */
export interface MovementDischargePayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** A participant at the movement's location reports an incident. Its code determines the consequence. */
export interface MovementIncidentPayload {
  code: "01" | "02" | "03" | "04" | "05" | "06" | "07" | "deviation" | "seal_broken" | "goods_transferred" | "imminent_danger" | "accident" | "vehicle_changed" | "goods_destroyed" | "customs_opened" | "customs_hold";
  /** the seal that the incident is about */
  seal?: string;
  /** the vehicle that the goods are on now */
  vehicle?: string;
  fix?: Fix;
  photo_sha256?: Uint8Array;
  note?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** An officer lifts their side's stop, and confirms all its open findings. A missing mass is then booked as lost, which cannot be undone, so `answer` a wrong reading first. */
export interface MovementResumePayload {
  /** new seals */
  seals?: Array<NewSeal>;
  /** still accepted, but use `escort.amend` */
  vehicle?: string;
  /** still accepted, but use `escort.amend` */
  truck?: string;
  /** still accepted, but use `escort.amend` */
  mass_g?: number;
  /** still accepted, but use `escort.amend` */
  containers?: Array<string>;
  photo_sha256?: Uint8Array;
  note?: string;
  /** why no seal is applied */
  unsealed?: string;
  /** still accepted, but use `escort.amend` */
  tare_g?: number;
  /** still accepted, but use `escort.amend` */
  taken_off?: Array<string>;
  /** still accepted, but use `escort.amend` */
  limit_s?: number;
  /** still accepted, but use `escort.amend` */
  quantities?: Array<CountedQuantity>;
  /** still accepted, but use `escort.amend` */
  trailer?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** still accepted, but use `escort.amend` */
  manned?: boolean;
  /** still accepted, but use `escort.amend` */
  removed?: Array<RemovedGoods>;
  /** still accepted, but use `escort.amend` */
  removals_before?: number;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** An officer of the side that has custody ends a held movement. Under the newest contract version, use `escort.end` with `result` `aborted`. */
export interface MovementAbortPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** An officer of the side that has custody gives a late movement a new limit, or ends it. Under the newest contract version, use `escort.amend` or `escort.end` with `result` `aborted`. */
export interface MovementResolveOverduePayload {
  decision: "continue" | "abort" | "recover";
  /** the new limit from now, if it continues */
  limit_s?: number;
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Customs of destination sends the closed goods on to a third country. This ends the movement. */
export interface MovementForwardPayload {
  /** every seal in force */
  seals: Array<SealReading>;
  mass_g?: number;
  /** why there is no mass */
  not_weighed?: string;
  onward: OnwardTransit;
  note?: string;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
}

/** Customs of destination sends the goods back. It has custody until the departure side takes them back. */
export interface MovementSendBackPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** new seals */
  seals?: Array<NewSeal>;
  /** why no seal is applied */
  unsealed?: string;
  /** still accepted, but use `escort.amend` */
  vehicle?: string;
  /** still accepted, but use `escort.amend` */
  truck?: string;
  note?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** still accepted, but use `escort.amend` */
  containers?: Array<string>;
  /** still accepted, but use `escort.amend` */
  mass_g?: number;
  /** still accepted, but use `escort.amend` */
  tare_g?: number;
  /** still accepted, but use `escort.amend` */
  manned?: boolean;
  /** still accepted, but use `escort.amend` */
  removed?: Array<RemovedGoods>;
  /** still accepted, but use `escort.amend` */
  removals_before?: number;
}

/** The departure side has the goods back, and custody with them. They do not count as an exit. */
export interface MovementTakeBackPayload {
  /** every seal in force */
  seals: Array<SealReading>;
  mass_g?: number;
  /** why there is no mass */
  not_weighed?: string;
  photo_sha256?: Uint8Array;
  note?: string;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** Customs of departure reroutes a movement through other posts, for example if one is closed. Under the newest contract version, use `escort.amend`. */
export interface MovementReroutePayload {
  exit_post: string;
  entry_post: string;
  route?: Array<string>;
  /** time limit from now to the new post; required after the start */
  limit_s?: number;
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Customs or a scanner reports a control. One that found something opens a finding. Under the newest contract version, use `escort.read` or `document.issue` with `kind` `inspection`. */
export interface MovementControlPayload {
  control: "documentary" | "physical" | "scan";
  result?: "satisfactory" | "findings";
  /** why it could not be done */
  not_done?: string;
  /** hash of the picture or report, which is stored off the ledger */
  sha256?: Uint8Array;
  note?: string;
}

/** A gate or an officer of either side reports what it saw, in any phase. What the side with custody sees leaving after the handover is free for the next movement. Under the newest contract version, use `escort.read`. */
export interface MovementSeenPayload {
  /** containers seen leaving on another journey */
  containers?: Array<string>;
  fix?: Fix;
  photo_sha256?: Uint8Array;
  note?: string;
  /** true: the vehicle has left on another journey */
  vehicle_left?: boolean;
  /** true: it is on the sender's side of the line, as an officer implies */
  here?: boolean;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** The side that made the last decision undoes it, if nothing has followed from it. */
export interface MovementUndoPayload {
  /** the decision to undo */
  statement: Uint8Array;
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** An officer of either side ends a movement about which nothing was decided for a long time. Under the newest contract version, use `escort.end` with `result` `abandoned`. */
export interface MovementGiveUpPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Either side records what it saw, in any phase. Differences become findings. What the side with custody sees leaving after the handover is free for the next movement. */
export interface MovementReadPayload {
  /** all seals that were seen */
  seals?: Array<SealReading>;
  mass_g?: number;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
  /** other differences */
  found?: Array<string>;
  /** differences in single lines of the manifest */
  by_line?: Array<LineFinding>;
  photo_sha256?: Uint8Array;
  note?: string;
  fix?: Fix;
  /** true: the vehicle has left on another journey */
  vehicle_left?: boolean;
  /** true: it is on the sender's side of the line, as an officer implies */
  here?: boolean;
  /** containers seen leaving on another journey */
  containers_left?: Array<string>;
  /** the differences for each declaration */
  by_declaration?: Array<Finding>;
  /** from a lane that asks to open its barrier */
  passage?: Passage;
  /** from an officer: the terminal at whose barrier the truck stands */
  lane?: string;
  /** true: seals that it does not name were not looked for */
  some_seals?: boolean;
  /** from an officer, with `lane`: the silent systems for which to say yes */
  stands_in_for?: Array<string>;
  /** a routine step that an officer has taken */
  left_to_officer?: Referral;
  /** a JPEG file to upload, instead of `photo_sha256` */
  photo?: Uint8Array;
}

/** An officer answers open findings, or gives the second answer to those that await one. */
export interface MovementAnswerPayload {
  /** their numbers */
  findings: Array<number>;
  /** `confirmed`: the record follows what was seen; `misread`: it stays; `vehicle`: the vehicle's mass differs */
  verdict: "confirmed" | "misread" | "vehicle";
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** in words; required without `reason_code` */
  reason?: string;
}

/** Customs of the side with custody restates parts of the movement. What is left out stays. */
export interface MovementAmendPayload {
  vehicle?: string;
  /** participant id of that vehicle's computer, if it has changed */
  truck?: string;
  /** the trailer's plate */
  trailer?: string;
  /** all containers */
  containers?: Array<string>;
  /** all seals in force */
  seals?: Array<NewSeal>;
  /** why no seal is applied */
  unsealed?: string;
  /** all declarations */
  declarations?: Array<string>;
  /** how the load divides between its declarations and containers, by the documents */
  shares?: Array<Share>;
  /** the list of parcels, one to a line, which is stored off the ledger */
  manifest?: Manifest;
  exit_post?: string;
  entry_post?: string;
  route?: Array<string>;
  /** the new limit from now */
  limit_s?: number;
  /** takes effect when it consents */
  carrier?: string;
  /** takes effect when it consents */
  receiver?: string;
  /** the current mass */
  mass_g?: number;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** in words; required without `reason_code` */
  reason?: string;
  /** whether somebody is on board; by default, if another vehicle has no `truck` */
  manned?: boolean;
  /** beside those in force */
  add_seals?: Array<NewSeal>;
  /** goods that have left the vehicle while the rest goes on */
  removed?: Array<RemovedGoods>;
  /** the movement's `removals`, against a repetition */
  removals_before?: number;
  /** whether the vehicle's mass changes on the road; by default, if manned */
  burns_fuel?: boolean;
}

/** The party that an amendment names as carrier or receiver accepts the liability. */
export interface MovementConsentPayload {
  note?: string;
}

/** An officer signs what really happened. It takes effect, in any phase, when an officer of the other side signs the same. */
export interface MovementRulePayload {
  /** where the goods really are */
  result: "departing" | "handed_over" | "delivered" | "returned" | "lost";
  /** when the result really came about */
  happened_ms: number;
  /** still accepted, but use `account` */
  goods_g?: number;
  started_ms?: number;
  truck_at_border_ms?: number;
  gate_at_border_ms?: number;
  offered_ms?: number;
  handed_over_ms?: number;
  arrived_ms?: number;
  /** on the open findings; `confirmed` by default */
  verdict?: "confirmed" | "misread";
  /** a breach that the record cannot show */
  breach?: "uncontrolled" | "unrecognised";
  /** hash of the paper record */
  paper_sha256?: Uint8Array;
  /** further movements with the same result */
  also?: Array<RuledMovement>;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** in words; required without `reason_code` */
  reason?: string;
  /** statements on record that contradict the time of the crossing, and that both sides hold to be wrong */
  denies?: Array<Uint8Array>;
  /** still accepted, but use `account` */
  shares?: Array<CrossedGoods>;
  /** still accepted, but use `account` */
  removed?: Array<RuledRemoval>;
  /** true: drop the breaches on record, and judge the crossing again */
  lift_breaches?: boolean;
  /** where all the goods are; a declaration that is left out was not on the vehicle */
  account?: Array<RuledGoods>;
  /** the sum of `account`, if that is not what the record has as loaded and gained */
  loaded_g?: number;
}

/** Adds a result, a pending result or a reference, in any phase. Only the kind `recovery` changes the state: it says that customs has begun to recover what is owed. */
export interface MovementNotePayload {
  kind: "laboratory" | "inspection" | "reference" | "certificate" | "legal" | "remark" | "recovery";
  result?: "satisfactory" | "findings";
  /** true: a result is still to come */
  pending?: boolean;
  /** the statement of the pending note that this one answers */
  settles?: Uint8Array;
  /** hash of the report or certificate, which is stored off the ledger */
  sha256?: Uint8Array;
  /** the record referred to, as `<contract>/<subject>` */
  record?: string;
  /** the origin of the ledger that has that record, if it is another one */
  ledger?: string;
  /** the line of the manifest or goods list that it is about */
  line?: number;
  note?: string;
}

/** An officer frees the documents of goods that came back for reasons of health. */
export interface MovementFreeDocumentsPayload {
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second officer of that side signs too. */
export interface MovementRetractNotePayload {
  /** the statement of the note with findings */
  retracts: Uint8Array;
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Customs of destination releases the goods on the truck, which drives on loaded. If nothing differs and nothing is open, this discharges the movement. */
export interface MovementReleaseLoadedPayload {
  /** every seal in force */
  seals: Array<SealReading>;
  mass_g?: number;
  /** why there is no mass */
  not_weighed?: string;
  note?: string;
  /** mass of the vehicle without goods, if `mass_g` includes the vehicle */
  tare_g?: number;
  /** other than mass, such as `LTR` litres, `HEA` head or `XPK` packages */
  quantities?: Array<CountedQuantity>;
  /** all containers that were seen */
  containers?: Array<string>;
  /** the vehicle that was seen */
  vehicle?: string;
  /** the trailer's plate */
  trailer?: string;
}

/** One side ends the movement early. */
export interface MovementEndPayload {
  /** `cancelled` before the start; `returned` from the border, with the goods; `aborted` after a stop or a delay; `abandoned` after a long silence */
  result: "cancelled" | "returned" | "aborted" | "abandoned";
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

export interface MovementStatements<R> {
  /** Customs of departure plans a movement: its goods, or that it is empty; vehicle, posts, route and time limits. */
  plan(payload: MovementPlanPayload, options?: Abortable): Promise<R>;
  /** The departure side has loaded, and has weighed or says why not. Before the start, a second report replaces the first. */
  load(payload: MovementLoadPayload, options?: Abortable): Promise<R>;
  /** Customs or the terminal of departure has closed the load with these seals, or says why there are none. A second report before the start replaces the seals. */
  seal(payload?: MovementSealPayload, options?: Abortable): Promise<R>;
  /** Customs of departure starts the movement; the time limit to the border begins. */
  start(payload?: MovementStartPayload, options?: Abortable): Promise<R>;
  /** Customs of departure cancels the plan; its containers are free again. Under the newest contract version, use `escort.end` with `result` `cancelled`. */
  refuseStart(payload?: MovementRefuseStartPayload, options?: Abortable): Promise<R>;
  /** The truck reports where it is, or the hash of a batch of fixes. */
  position(payload?: MovementPositionPayload, options?: Abortable): Promise<R>;
  /** The truck or the departure gate reports arrival at the border. The state changes when both have reported. */
  reachBorder(payload?: MovementReachBorderPayload, options?: Abortable): Promise<R>;
  /** The departure side reads the seals, weighs, and offers the goods. A difference holds them. */
  offer(payload: MovementOfferPayload, options?: Abortable): Promise<R>;
  /** The destination side reads the seals, weighs, and reports any other difference. If nothing differs and nothing is open, custody and liability pass. */
  accept(payload: MovementAcceptPayload, options?: Abortable): Promise<R>;
  /** The destination terminal finds differences from the offer; the authorities decide. Under the newest contract version, use `escort.accept`. */
  acceptWithDifferences(payload: MovementAcceptWithDifferencesPayload, options?: Abortable): Promise<R>;
  /** The destination side does not accept the goods; the departure side may offer them again. */
  refuseHandover(payload?: MovementRefuseHandoverPayload, options?: Abortable): Promise<R>;
  /** An officer of each authority says how the dispute should end. It ends when both say the same. If seals were not intact, the goods need new ones before the handover. Under the newest contract version, use `escort.rule`. */
  resolve(payload: MovementResolvePayload, options?: Abortable): Promise<R>;
  /** An officer of the departure side takes a truck back from the border, with its goods. Under the newest contract version, use `escort.end` with `result` `returned`. */
  turnBack(payload?: MovementTurnBackPayload, options?: Abortable): Promise<R>;
  /** The destination terminal reports the arrival. */
  arrive(payload?: MovementArrivePayload, options?: Abortable): Promise<R>;
  /** Customs of destination records the unloading. If the goods are as declared, this discharges the movement. */
  unload(payload: MovementUnloadPayload, options?: Abortable): Promise<R>;
  /** Customs of destination records the differences from the declarations. Under the newest contract version, use `escort.read`. */
  discrepancy(payload: MovementDiscrepancyPayload, options?: Abortable): Promise<R>;
  /** Customs of the side that has custody begins to recover what is owed. Under the newest contract version, use `escort.note` with `kind` `recovery`. */
  recover(payload?: MovementRecoverPayload, options?: Abortable): Promise<R>;
  /** Customs of the side that has custody discharges the movement and releases the guarantee. */
  discharge(payload?: MovementDischargePayload, options?: Abortable): Promise<R>;
  /** A participant at the movement's location reports an incident. Its code determines the consequence. */
  incident(payload: MovementIncidentPayload, options?: Abortable): Promise<R>;
  /** An officer lifts their side's stop, and confirms all its open findings. A missing mass is then booked as lost, which cannot be undone, so `answer` a wrong reading first. */
  resume(payload?: MovementResumePayload, options?: Abortable): Promise<R>;
  /** An officer of the side that has custody ends a held movement. Under the newest contract version, use `escort.end` with `result` `aborted`. */
  abort(payload?: MovementAbortPayload, options?: Abortable): Promise<R>;
  /** An officer of the side that has custody gives a late movement a new limit, or ends it. Under the newest contract version, use `escort.amend` or `escort.end` with `result` `aborted`. */
  resolveOverdue(payload: MovementResolveOverduePayload, options?: Abortable): Promise<R>;
  /** Customs of destination sends the closed goods on to a third country. This ends the movement. */
  forward(payload: MovementForwardPayload, options?: Abortable): Promise<R>;
  /** Customs of destination sends the goods back. It has custody until the departure side takes them back. */
  sendBack(payload?: MovementSendBackPayload, options?: Abortable): Promise<R>;
  /** The departure side has the goods back, and custody with them. They do not count as an exit. */
  takeBack(payload: MovementTakeBackPayload, options?: Abortable): Promise<R>;
  /** Customs of departure reroutes a movement through other posts, for example if one is closed. Under the newest contract version, use `escort.amend`. */
  reroute(payload: MovementReroutePayload, options?: Abortable): Promise<R>;
  /** Customs or a scanner reports a control. One that found something opens a finding. Under the newest contract version, use `escort.read` or `document.issue` with `kind` `inspection`. */
  control(payload: MovementControlPayload, options?: Abortable): Promise<R>;
  /** A gate or an officer of either side reports what it saw, in any phase. What the side with custody sees leaving after the handover is free for the next movement. Under the newest contract version, use `escort.read`. */
  seen(payload?: MovementSeenPayload, options?: Abortable): Promise<R>;
  /** The side that made the last decision undoes it, if nothing has followed from it. */
  undo(payload: MovementUndoPayload, options?: Abortable): Promise<R>;
  /** An officer of either side ends a movement about which nothing was decided for a long time. Under the newest contract version, use `escort.end` with `result` `abandoned`. */
  giveUp(payload?: MovementGiveUpPayload, options?: Abortable): Promise<R>;
  /** Either side records what it saw, in any phase. Differences become findings. What the side with custody sees leaving after the handover is free for the next movement. */
  read(payload?: MovementReadPayload, options?: Abortable): Promise<R>;
  /** An officer answers open findings, or gives the second answer to those that await one. */
  answer(payload: MovementAnswerPayload, options?: Abortable): Promise<R>;
  /** Customs of the side with custody restates parts of the movement. What is left out stays. */
  amend(payload?: MovementAmendPayload, options?: Abortable): Promise<R>;
  /** The party that an amendment names as carrier or receiver accepts the liability. */
  consent(payload?: MovementConsentPayload, options?: Abortable): Promise<R>;
  /** An officer signs what really happened. It takes effect, in any phase, when an officer of the other side signs the same. */
  rule(payload: MovementRulePayload, options?: Abortable): Promise<R>;
  /** Adds a result, a pending result or a reference, in any phase. Only the kind `recovery` changes the state: it says that customs has begun to recover what is owed. */
  note(payload: MovementNotePayload, options?: Abortable): Promise<R>;
  /** An officer frees the documents of goods that came back for reasons of health. */
  freeDocuments(payload?: MovementFreeDocumentsPayload, options?: Abortable): Promise<R>;
  /** An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second officer of that side signs too. */
  retractNote(payload: MovementRetractNotePayload, options?: Abortable): Promise<R>;
  /** Customs of destination releases the goods on the truck, which drives on loaded. If nothing differs and nothing is open, this discharges the movement. */
  releaseLoaded(payload: MovementReleaseLoadedPayload, options?: Abortable): Promise<R>;
  /** One side ends the movement early. */
  end(payload: MovementEndPayload, options?: Abortable): Promise<R>;
}

/** A declarant lodges a declaration with its authority, and names the partner that is asked to recognise it. */
export interface DeclarationLodgePayload {
  /** name of the authority that receives the declaration */
  home: string;
  /** name of the authority asked to recognise it */
  partner: string;
  /** participant id of the carrier, who may then read it */
  carrier?: string;
  content: Content;
  /** the trader on whose behalf the home authority's system signs */
  declarant?: string;
  /** true: publish readable parties and prices for ever; this argument is not signed */
  in_the_open?: boolean;
}

/** The home authority enters the declaration in its register. */
export interface DeclarationRegisterPayload {
  note?: string;
}

/** The home authority does not register the declaration, for the reasons given. */
export interface DeclarationRejectPayload {
  reasons?: Array<string>;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The home authority accepts the declaration under its own number. */
export interface DeclarationAcceptPayload {
  number: string;
  note?: string;
}

/** The home authority orders a control of the documents or the goods. */
export interface DeclarationControlPayload {
  control: "documentary" | "physical" | "scan";
  note?: string;
  /** the version that the decision is about */
  version?: number;
}

/** The home authority records what the control found; a corrected content is a new version. */
export interface DeclarationControlResultPayload {
  result: "satisfactory" | "corrected";
  /** the whole corrected content, if corrected */
  content?: Content;
  note?: string;
  /** the version that the decision is about */
  version?: number;
  /** true: publish readable parties and prices for ever; this argument is not signed */
  in_the_open?: boolean;
}

/** The home authority refuses release, for the reasons given. */
export interface DeclarationRefusePayload {
  reasons?: Array<string>;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** the version that the decision is about */
  version?: number;
}

/** The declarant asks to change the content. */
export interface DeclarationRequestAmendmentPayload {
  content: Content;
  reason: string;
  /** the trader on whose behalf the home authority's system signs */
  declarant?: string;
  /** the sealed groups that this content may publish for ever; only if the declarant itself signs */
  reveals?: Array<"prices" | "parties" | "vehicles" | "national_fields" | "documents" | "description" | "specification">;
  /** true: publish readable parties and prices for ever; this argument is not signed */
  in_the_open?: boolean;
}

/** The home authority accepts the amendment. The partner must recognise this new version again. */
export interface DeclarationAcceptAmendmentPayload {
  /** if none was given yet */
  number?: string;
  note?: string;
  /** the version that the decision is about */
  version?: number;
  /** the id of the statement that requested the amendment */
  amendment?: Uint8Array;
}

/** The home authority leaves the content as it is. */
export interface DeclarationRefuseAmendmentPayload {
  reason?: string;
  /** if none was given yet */
  number?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** the version that the decision is about */
  version?: number;
  /** the id of the statement that requested the amendment */
  amendment?: Uint8Array;
}

/** The home authority releases the goods for the procedure. */
export interface DeclarationReleasePayload {
  note?: string;
  /** the version that the decision is about */
  version?: number;
}

/** The home authority confirms the exit and ends the procedure. */
export interface DeclarationClearPayload {
  /** proof of exit, if no movement provides it */
  evidence?: Evidence;
  note?: string;
  /** why the remaining goods will not leave; required unless all have left */
  rest?: string;
  /** the version that the decision is about */
  version?: number;
}

/** The declarant asks for the declaration to be invalidated. */
export interface DeclarationRequestInvalidationPayload {
  reason: string;
  /** the trader on whose behalf the home authority's system signs */
  declarant?: string;
}

/** The home authority refuses the request: the declaration stays valid. */
export interface DeclarationRefuseInvalidationPayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The home authority makes the declaration invalid: at the declarant's request, or after release by its own decision. */
export interface DeclarationInvalidatePayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner recognises the present version under a legal basis, with or without a number of its own. */
export interface DeclarationRecognisePayload {
  /** the version of the declaration that was reviewed */
  version: number;
  reason?: string;
  legal_basis: LegalBasis;
  /** the partner's own number */
  number?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner does not recognise the present version. */
export interface DeclarationRefuseRecognitionPayload {
  /** the version of the declaration that was reviewed */
  version: number;
  reason?: string;
  legal_basis: LegalBasis;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner stops relying on a declaration that it recognised. */
export interface DeclarationSuspendRecognitionPayload {
  /** the version of the declaration that was reviewed */
  version: number;
  reason?: string;
  legal_basis: LegalBasis;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner relies again on a declaration whose recognition it had suspended. */
export interface DeclarationResumeRecognitionPayload {
  /** the version of the declaration that was reviewed */
  version: number;
  reason?: string;
  legal_basis: LegalBasis;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner withdraws its recognition of this version. */
export interface DeclarationWithdrawRecognitionPayload {
  /** the version of the declaration that was reviewed */
  version: number;
  reason?: string;
  legal_basis: LegalBasis;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The home authority corrects a declaration after release. This creates a new version and keeps the status. */
export interface DeclarationCorrectPayload {
  content: Content;
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** the version that the decision is about */
  version?: number;
  /** true: publish readable parties and prices for ever; this argument is not signed */
  in_the_open?: boolean;
}

/** An authority corrects a number that it gave. */
export interface DeclarationCorrectNumberPayload {
  /** the number that was given wrongly, which becomes free */
  wrong: string;
  /** the right one; left out where the declaration needs none any more */
  number?: string;
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** true if the import also covers other exports, which may have its number */
  shared?: boolean;
}

/** The declaration gets another carrier, or none. The earlier carrier can no longer read it. */
export interface DeclarationNameCarrierPayload {
  /** participant id of the carrier, who may then read it; none if left out */
  carrier?: string;
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** An officer reopens a closed declaration or reverts its release, if nothing has happened since. */
export interface DeclarationReopenPayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The declarant or either authority adds sealed files. The version and its recognition stay. */
export interface DeclarationAttachPayload {
  /** the hashes of sealed files */
  attachments: Array<Uint8Array>;
}

/** The partner records one of its own import declarations for these goods. Without a `procedure` it asks for a release. If it covers several exports, send it for each with `shared` and only that export's figures, and send every later decision for each too. */
export interface DeclarationDeclareImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  /** of the export declaration; refused if it has another */
  version?: number;
  /** as the importer declared them */
  figures?: ImportFigures;
  /** the national system's message that is recorded */
  receipt?: Receipt;
  note?: string;
  /** what is asked for the goods: `release`; `storage` in a customs warehouse or free zone; release `from_storage`; `back_to_storage` after a release; `refusal` (destruction, abandonment or return); `late_refusal` (the same, of released goods); `other`; or `unknown`, which an officer then settles. All but `release` need `figures` */
  procedure?: "release" | "storage" | "from_storage" | "back_to_storage" | "refusal" | "late_refusal" | "other" | "unknown";
  /** true if the import also covers other exports, which may have its number */
  shared?: boolean;
  /** true: publish readable parties and prices for ever; this argument is not signed */
  in_the_open?: boolean;
}

/** The partner adds or replaces all figures of an import declaration. Unless the import asks for a release, state its `procedure` again. */
export interface DeclarationAmendImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  /** as the importer declared them */
  figures: ImportFigures;
  note?: string;
  /** what is asked for the goods: `release`; `storage` in a customs warehouse or free zone; release `from_storage`; `back_to_storage` after a release; `refusal` (destruction, abandonment or return); `late_refusal` (the same, of released goods); `other`; or `unknown`, which an officer then settles. All but `release` need `figures` */
  procedure?: "release" | "storage" | "from_storage" | "back_to_storage" | "refusal" | "late_refusal" | "other" | "unknown";
  /** true: publish readable parties and prices for ever; this argument is not signed */
  in_the_open?: boolean;
}

/** The partner orders a control of the documents or goods of an import declaration. */
export interface DeclarationControlImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  control?: "documentary" | "physical" | "scan";
  /** the national system's message that is recorded */
  receipt?: Receipt;
  note?: string;
}

/** The partner approves the `procedure` of an import declaration, whether that is a release, storage or a destruction. If an approved refusal concerns a whole load, end it with `cancel_import` and `refused` true. */
export interface DeclarationReleaseImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  /** true if released against a guarantee */
  guarantee?: boolean;
  /** the national system's message that is recorded */
  receipt?: Receipt;
  note?: string;
}

/** The partner closes an import declaration. */
export interface DeclarationClearImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  /** the national system's message that is recorded */
  receipt?: Receipt;
  note?: string;
}

/** The partner cancels an import declaration, and says with `refused` whether it refuses the goods. If the export has several trucks, name the refused ones with `assign_import`. */
export interface DeclarationCancelImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  reason?: string;
  /** the national system's message that is recorded */
  receipt?: Receipt;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  /** true if the goods are refused, false if only the declaration is withdrawn. If it is left out, the reason codes `health` and `goods_differ` mean true, and otherwise an officer may be asked. A system cannot say false of an approved refusal */
  refused?: boolean;
}

/** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
export interface DeclarationNotePayload {
  kind: "laboratory" | "inspection" | "reference" | "certificate" | "legal" | "remark";
  result?: "satisfactory" | "findings";
  /** true: a result is still to come */
  pending?: boolean;
  /** the statement of the pending note that this one answers */
  settles?: Uint8Array;
  /** hash of the report or certificate, which is stored off the ledger */
  sha256?: Uint8Array;
  /** the record referred to, as `<contract>/<subject>` */
  record?: string;
  /** the origin of the ledger that has that record, if it is another one */
  ledger?: string;
  /** the line of the manifest or goods list that it is about */
  line?: number;
  note?: string;
}

/** The partner says which trucks an import declaration concerns. This replaces any earlier list. */
export interface DeclarationAssignImportPayload {
  /** the partner's number of the import declaration */
  number: string;
  /** all the trucks with its goods; empty if it is cancelled and no goods stay refused */
  movements: Array<string>;
  /** the statement that cancelled it, if its number was used again */
  cancellation?: Uint8Array;
  note?: string;
  /** the refused trucks that `movements` leaves out on purpose; a system frees no truck without it */
  frees?: Array<string>;
  /** true: you mean the latest import with this number, if there are several; this is not signed */
  latest?: boolean;
}

/** An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second officer of that side signs too. */
export interface DeclarationRetractNotePayload {
  /** the statement of the note with findings */
  retracts: Uint8Array;
  /** in words; required without `reason_code` */
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner frees the trucks that were handed over after an objection to the goods, up to this one. Refused trucks stay refused. */
export interface DeclarationFreeTrucksPayload {
  /** how many objections to the goods the signer saw */
  objections: number;
  /** the last truck whose handover the signer saw */
  handover?: string;
  /** true if later trucks cannot have those goods either */
  close?: boolean;
  note?: string;
}

export interface DeclarationStatements<R> {
  /** A declarant lodges a declaration with its authority, and names the partner that is asked to recognise it. */
  lodge(payload: DeclarationLodgePayload, options?: Abortable): Promise<R>;
  /** The home authority enters the declaration in its register. */
  register(payload?: DeclarationRegisterPayload, options?: Abortable): Promise<R>;
  /** The home authority does not register the declaration, for the reasons given. */
  reject(payload?: DeclarationRejectPayload, options?: Abortable): Promise<R>;
  /** The home authority accepts the declaration under its own number. */
  accept(payload: DeclarationAcceptPayload, options?: Abortable): Promise<R>;
  /** The home authority orders a control of the documents or the goods. */
  control(payload: DeclarationControlPayload, options?: Abortable): Promise<R>;
  /** The home authority records what the control found; a corrected content is a new version. */
  controlResult(payload: DeclarationControlResultPayload, options?: Abortable): Promise<R>;
  /** The home authority refuses release, for the reasons given. */
  refuse(payload?: DeclarationRefusePayload, options?: Abortable): Promise<R>;
  /** The declarant asks to change the content. */
  requestAmendment(payload: DeclarationRequestAmendmentPayload, options?: Abortable): Promise<R>;
  /** The home authority accepts the amendment. The partner must recognise this new version again. */
  acceptAmendment(payload?: DeclarationAcceptAmendmentPayload, options?: Abortable): Promise<R>;
  /** The home authority leaves the content as it is. */
  refuseAmendment(payload?: DeclarationRefuseAmendmentPayload, options?: Abortable): Promise<R>;
  /** The home authority releases the goods for the procedure. */
  release(payload?: DeclarationReleasePayload, options?: Abortable): Promise<R>;
  /** The home authority confirms the exit and ends the procedure. */
  clear(payload?: DeclarationClearPayload, options?: Abortable): Promise<R>;
  /** The declarant asks for the declaration to be invalidated. */
  requestInvalidation(payload: DeclarationRequestInvalidationPayload, options?: Abortable): Promise<R>;
  /** The home authority refuses the request: the declaration stays valid. */
  refuseInvalidation(payload?: DeclarationRefuseInvalidationPayload, options?: Abortable): Promise<R>;
  /** The home authority makes the declaration invalid: at the declarant's request, or after release by its own decision. */
  invalidate(payload?: DeclarationInvalidatePayload, options?: Abortable): Promise<R>;
  /** The partner recognises the present version under a legal basis, with or without a number of its own. */
  recognise(payload: DeclarationRecognisePayload, options?: Abortable): Promise<R>;
  /** The partner does not recognise the present version. */
  refuseRecognition(payload: DeclarationRefuseRecognitionPayload, options?: Abortable): Promise<R>;
  /** The partner stops relying on a declaration that it recognised. */
  suspendRecognition(payload: DeclarationSuspendRecognitionPayload, options?: Abortable): Promise<R>;
  /** The partner relies again on a declaration whose recognition it had suspended. */
  resumeRecognition(payload: DeclarationResumeRecognitionPayload, options?: Abortable): Promise<R>;
  /** The partner withdraws its recognition of this version. */
  withdrawRecognition(payload: DeclarationWithdrawRecognitionPayload, options?: Abortable): Promise<R>;
  /** The home authority corrects a declaration after release. This creates a new version and keeps the status. */
  correct(payload: DeclarationCorrectPayload, options?: Abortable): Promise<R>;
  /** An authority corrects a number that it gave. */
  correctNumber(payload: DeclarationCorrectNumberPayload, options?: Abortable): Promise<R>;
  /** The declaration gets another carrier, or none. The earlier carrier can no longer read it. */
  nameCarrier(payload?: DeclarationNameCarrierPayload, options?: Abortable): Promise<R>;
  /** An officer reopens a closed declaration or reverts its release, if nothing has happened since. */
  reopen(payload?: DeclarationReopenPayload, options?: Abortable): Promise<R>;
  /** The declarant or either authority adds sealed files. The version and its recognition stay. */
  attach(payload: DeclarationAttachPayload, options?: Abortable): Promise<R>;
  /** The partner records one of its own import declarations for these goods. Without a `procedure` it asks for a release. If it covers several exports, send it for each with `shared` and only that export's figures, and send every later decision for each too. */
  declareImport(payload: DeclarationDeclareImportPayload, options?: Abortable): Promise<R>;
  /** The partner adds or replaces all figures of an import declaration. Unless the import asks for a release, state its `procedure` again. */
  amendImport(payload: DeclarationAmendImportPayload, options?: Abortable): Promise<R>;
  /** The partner orders a control of the documents or goods of an import declaration. */
  controlImport(payload: DeclarationControlImportPayload, options?: Abortable): Promise<R>;
  /** The partner approves the `procedure` of an import declaration, whether that is a release, storage or a destruction. If an approved refusal concerns a whole load, end it with `cancel_import` and `refused` true. */
  releaseImport(payload: DeclarationReleaseImportPayload, options?: Abortable): Promise<R>;
  /** The partner closes an import declaration. */
  clearImport(payload: DeclarationClearImportPayload, options?: Abortable): Promise<R>;
  /** The partner cancels an import declaration, and says with `refused` whether it refuses the goods. If the export has several trucks, name the refused ones with `assign_import`. */
  cancelImport(payload: DeclarationCancelImportPayload, options?: Abortable): Promise<R>;
  /** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
  note(payload: DeclarationNotePayload, options?: Abortable): Promise<R>;
  /** The partner says which trucks an import declaration concerns. This replaces any earlier list. */
  assignImport(payload: DeclarationAssignImportPayload, options?: Abortable): Promise<R>;
  /** An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second officer of that side signs too. */
  retractNote(payload: DeclarationRetractNotePayload, options?: Abortable): Promise<R>;
  /** The partner frees the trucks that were handed over after an objection to the goods, up to this one. Refused trucks stay refused. */
  freeTrucks(payload: DeclarationFreeTrucksPayload, options?: Abortable): Promise<R>;
}

/** A competent body issues a document, or replaces one. */
export interface DocumentIssuePayload {
  /** as printed; the subject has its normalised form */
  number: string;
  /** the authority that is to recognise it */
  partner: string;
  /** of the company or plant */
  name?: string;
  /** the first day, in the issuing country; today if left out */
  valid_from?: string;
  /** the last day; as late as the kind allows if left out */
  valid_until?: string;
  /** the declarants or carriers who may use it */
  holders?: Array<string>;
  /** the only declaration that may use it */
  ucr?: string;
  /** the movement that was inspected, or the only one that may use it */
  mrn?: string;
  /** any if left out */
  goods?: Array<CoveredGoods>;
  /** the net mass to write off, for a kind with the unit `mass` */
  mass_g?: number;
  /** the trips to write off, for a kind with the unit `trips` */
  trips?: number;
  /** for a kind that applies to a movement */
  inspection?: Inspection;
  /** anything else that it states */
  details?: Array<Detail>;
  /** hashes of sealed files: the original first, images */
  attachments?: Array<Uint8Array>;
  /** its write-offs count against the new one */
  replaces?: string;
}

/** The issuing side extends a document. The earlier recognition lasts until the earlier last day. */
export interface DocumentRenewPayload {
  /** the new last day */
  valid_until: string;
  /** hashes of sealed files: the original first, images */
  attachments?: Array<Uint8Array>;
}

/** The issuing side suspends a document. */
export interface DocumentSuspendPayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The issuing side makes a suspended document valid again. */
export interface DocumentResumePayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The issuing side withdraws a document permanently. */
export interface DocumentWithdrawPayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Its holder or customs adds a document to a declaration or movement, without an amendment. */
export interface DocumentPresentPayload {
  ucr?: string;
  mrn?: string;
}

/** An officer has seen that trucks have used a document that is overdrawn or no longer in force. */
export interface DocumentAcknowledgePayload {
  note?: string;
}

/** The partner recognises a document. */
export interface DocumentRecognisePayload {
  /** of the document that was examined; 1 if left out */
  version?: number;
  note?: string;
}

/** The partner relies on an inspection result, and waives its own inspection of that movement. */
export interface DocumentWaivePayload {
  mrn: string;
  /** of the inspection that is not repeated */
  method: "scan" | "weighing" | "physical";
  note?: string;
}

/** The partner does not recognise a document. */
export interface DocumentRefusePayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner stops relying on a document for a time. */
export interface DocumentSuspendRecognitionPayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner relies on the document again. */
export interface DocumentResumeRecognitionPayload {
  /** of the document that was examined; 1 if left out */
  version?: number;
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** The partner withdraws its recognition. */
export interface DocumentWithdrawRecognitionPayload {
  reason?: string;
  /** the reason, which each side reads in its language */
  reason_code?: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
}

/** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
export interface DocumentNotePayload {
  kind: "laboratory" | "inspection" | "reference" | "certificate" | "legal" | "remark";
  result?: "satisfactory" | "findings";
  /** true: a result is still to come */
  pending?: boolean;
  /** the statement of the pending note that this one answers */
  settles?: Uint8Array;
  /** hash of the report or certificate, which is stored off the ledger */
  sha256?: Uint8Array;
  /** the record referred to, as `<contract>/<subject>` */
  record?: string;
  /** the origin of the ledger that has that record, if it is another one */
  ledger?: string;
  /** the line of the manifest or goods list that it is about */
  line?: number;
  note?: string;
}

export interface DocumentStatements<R> {
  /** A competent body issues a document, or replaces one. */
  issue(payload: DocumentIssuePayload, options?: Abortable): Promise<R>;
  /** The issuing side extends a document. The earlier recognition lasts until the earlier last day. */
  renew(payload: DocumentRenewPayload, options?: Abortable): Promise<R>;
  /** The issuing side suspends a document. */
  suspend(payload?: DocumentSuspendPayload, options?: Abortable): Promise<R>;
  /** The issuing side makes a suspended document valid again. */
  resume(payload?: DocumentResumePayload, options?: Abortable): Promise<R>;
  /** The issuing side withdraws a document permanently. */
  withdraw(payload?: DocumentWithdrawPayload, options?: Abortable): Promise<R>;
  /** Its holder or customs adds a document to a declaration or movement, without an amendment. */
  present(payload?: DocumentPresentPayload, options?: Abortable): Promise<R>;
  /** An officer has seen that trucks have used a document that is overdrawn or no longer in force. */
  acknowledge(payload?: DocumentAcknowledgePayload, options?: Abortable): Promise<R>;
  /** The partner recognises a document. */
  recognise(payload?: DocumentRecognisePayload, options?: Abortable): Promise<R>;
  /** The partner relies on an inspection result, and waives its own inspection of that movement. */
  waive(payload: DocumentWaivePayload, options?: Abortable): Promise<R>;
  /** The partner does not recognise a document. */
  refuse(payload?: DocumentRefusePayload, options?: Abortable): Promise<R>;
  /** The partner stops relying on a document for a time. */
  suspendRecognition(payload?: DocumentSuspendRecognitionPayload, options?: Abortable): Promise<R>;
  /** The partner relies on the document again. */
  resumeRecognition(payload?: DocumentResumeRecognitionPayload, options?: Abortable): Promise<R>;
  /** The partner withdraws its recognition. */
  withdrawRecognition(payload?: DocumentWithdrawRecognitionPayload, options?: Abortable): Promise<R>;
  /** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
  note(payload: DocumentNotePayload, options?: Abortable): Promise<R>;
}

/** A registrar enrols a participant of its own authority, with a first key. */
export interface ParticipantEnrolPayload {
  /** the public key, a canonical COSE_Key */
  key: Uint8Array;
  roles: Array<"customs.registrar" | "customs.officer" | "customs.system" | "declarant" | "carrier" | "terminal" | "truck" | "eseal" | "auditor" | "agency">;
  /** block time from which the key is valid; at once if left out */
  valid_from_ms?: number;
  /** block time at which the key expires; never if left out */
  valid_until_ms?: number;
  /** description of the participant */
  description?: string;
  /** for a terminal: it may report only on movements through this post */
  post?: string;
  /** for an agency: the kinds that it issues and recognises; none if left out */
  document_kinds?: Array<string>;
  /** the steps that a terminal may sign */
  steps?: Array<"weigh_in" | "load" | "seal" | "reach_border" | "offer" | "accept" | "arrive" | "weigh_out" | "control">;
}

/** A registrar adds a key to a participant, optionally replacing an old one. */
export interface ParticipantRotatePayload {
  /** the public key, a canonical COSE_Key */
  key: Uint8Array;
  /** block time from which the key is valid; at once if left out */
  valid_from_ms?: number;
  /** block time at which the key expires; never if left out */
  valid_until_ms?: number;
  /** thumbprint of the key that it replaces */
  replaces?: Uint8Array;
  /** for how long the replaced key stays valid; 0 if left out */
  overlap_s?: number;
}

/** A registrar replaces the roles of a participant. */
export interface ParticipantChangeRolesPayload {
  roles: Array<"customs.registrar" | "customs.officer" | "customs.system" | "declarant" | "carrier" | "terminal" | "truck" | "eseal" | "auditor" | "agency">;
  reason: string;
}

/** A registrar suspends every key of a participant. */
export interface ParticipantSuspendAllPayload {
  reason: string;
}

/** A registrar permanently revokes every key of a participant. */
export interface ParticipantRevokeAllPayload {
  reason: string;
}

/** A registrar suspends a key. */
export interface ParticipantSuspendPayload {
  /** thumbprint of the key */
  kid: Uint8Array;
  reason: string;
}

/** A registrar makes a suspended key valid again. */
export interface ParticipantResumePayload {
  /** thumbprint of the key */
  kid: Uint8Array;
  reason: string;
}

/** A registrar permanently revokes a key. */
export interface ParticipantRevokePayload {
  /** thumbprint of the key */
  kid: Uint8Array;
  reason: string;
}

/** A registrar publishes a new envelope key of its authority. */
export interface ParticipantPublishEnvelopeKeyPayload {
  /** name of the authority that owns the key */
  authority: string;
  /** the public key, X25519 */
  key: Uint8Array;
}

/** A registrar changes the description of a participant, for example when a company is renamed. */
export interface ParticipantDescribePayload {
  /** description of the participant */
  description: string;
  reason: string;
}

/** A registrar names a successor, who acts for a participant on its declarations from now on. */
export interface ParticipantSucceedPayload {
  /** id of the declarant who acts for the participant; leave out to end a succession */
  successor?: string;
  reason: string;
}

/** A registrar moves a terminal to another post. */
export interface ParticipantAssignPostPayload {
  /** its new post; if left out, it may report for every post of its side */
  post?: string;
  reason: string;
}

/** A registrar or an officer registers a declarant or carrier that has no key. `rotate` can add one. */
export interface ParticipantRegisterPayload {
  roles: Array<"declarant" | "carrier">;
  description: string;
}

/** An authority declares that a legal basis is void for it. No recognition can cite it, and no new movement can rest on one that did. The subject is the authority's registrar. */
export interface ParticipantStrikeBasisPayload {
  agreement: string;
  article: string;
  /** true: this authority relies on the article again */
  restore?: boolean;
  reason: string;
}

/** A registrar sets the kinds of document that an agency handles. */
export interface ParticipantAssignKindsPayload {
  /** for an agency: the kinds that it issues and recognises; none if left out */
  document_kinds?: Array<string>;
  reason: string;
}

/** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
export interface ParticipantNotePayload {
  kind: "laboratory" | "inspection" | "reference" | "certificate" | "legal" | "remark";
  result?: "satisfactory" | "findings";
  /** true: a result is still to come */
  pending?: boolean;
  /** the statement of the pending note that this one answers */
  settles?: Uint8Array;
  /** hash of the report or certificate, which is stored off the ledger */
  sha256?: Uint8Array;
  /** the record referred to, as `<contract>/<subject>` */
  record?: string;
  /** the origin of the ledger that has that record, if it is another one */
  ledger?: string;
  /** the line of the manifest or goods list that it is about */
  line?: number;
  note?: string;
}

/** A registrar sets the steps that a terminal may sign. */
export interface ParticipantAssignStepsPayload {
  /** the steps that a terminal may sign */
  steps: Array<"weigh_in" | "load" | "seal" | "reach_border" | "offer" | "accept" | "arrive" | "weigh_out" | "control">;
  reason: string;
}

/** An authority forbids every step to its terminals that are enrolled for none. The subject is the authority's registrar. */
export interface ParticipantRequireStepsPayload {
  /** true: such terminals may sign every step again */
  lift?: boolean;
  reason: string;
}

export interface ParticipantStatements<R> {
  /** A registrar enrols a participant of its own authority, with a first key. */
  enrol(payload: ParticipantEnrolPayload, options?: Abortable): Promise<R>;
  /** A registrar adds a key to a participant, optionally replacing an old one. */
  rotate(payload: ParticipantRotatePayload, options?: Abortable): Promise<R>;
  /** A registrar replaces the roles of a participant. */
  changeRoles(payload: ParticipantChangeRolesPayload, options?: Abortable): Promise<R>;
  /** A registrar suspends every key of a participant. */
  suspendAll(payload: ParticipantSuspendAllPayload, options?: Abortable): Promise<R>;
  /** A registrar permanently revokes every key of a participant. */
  revokeAll(payload: ParticipantRevokeAllPayload, options?: Abortable): Promise<R>;
  /** A registrar suspends a key. */
  suspend(payload: ParticipantSuspendPayload, options?: Abortable): Promise<R>;
  /** A registrar makes a suspended key valid again. */
  resume(payload: ParticipantResumePayload, options?: Abortable): Promise<R>;
  /** A registrar permanently revokes a key. */
  revoke(payload: ParticipantRevokePayload, options?: Abortable): Promise<R>;
  /** A registrar publishes a new envelope key of its authority. */
  publishEnvelopeKey(payload: ParticipantPublishEnvelopeKeyPayload, options?: Abortable): Promise<R>;
  /** A registrar changes the description of a participant, for example when a company is renamed. */
  describe(payload: ParticipantDescribePayload, options?: Abortable): Promise<R>;
  /** A registrar names a successor, who acts for a participant on its declarations from now on. */
  succeed(payload: ParticipantSucceedPayload, options?: Abortable): Promise<R>;
  /** A registrar moves a terminal to another post. */
  assignPost(payload: ParticipantAssignPostPayload, options?: Abortable): Promise<R>;
  /** A registrar or an officer registers a declarant or carrier that has no key. `rotate` can add one. */
  register(payload: ParticipantRegisterPayload, options?: Abortable): Promise<R>;
  /** An authority declares that a legal basis is void for it. No recognition can cite it, and no new movement can rest on one that did. The subject is the authority's registrar. */
  strikeBasis(payload: ParticipantStrikeBasisPayload, options?: Abortable): Promise<R>;
  /** A registrar sets the kinds of document that an agency handles. */
  assignKinds(payload: ParticipantAssignKindsPayload, options?: Abortable): Promise<R>;
  /** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
  note(payload: ParticipantNotePayload, options?: Abortable): Promise<R>;
  /** A registrar sets the steps that a terminal may sign. */
  assignSteps(payload: ParticipantAssignStepsPayload, options?: Abortable): Promise<R>;
  /** An authority forbids every step to its terminals that are enrolled for none. The subject is the authority's registrar. */
  requireSteps(payload: ParticipantRequireStepsPayload, options?: Abortable): Promise<R>;
}

/** A carrier asks customs of departure to plan a movement. */
export interface TripRequestPayload {
  /** the authority that is to plan it */
  departure: string;
  vehicle: string;
  /** none for an empty vehicle */
  declarations?: Array<string>;
  /** true: a vehicle or containers without goods */
  empty?: boolean;
  /** participant id of the vehicle's computer */
  truck?: string;
  /** true: somebody is on board; the vehicle may then have no computer */
  manned?: boolean;
  /** the trailer's plate */
  trailer?: string;
  containers?: Array<string>;
  /** liable after the handover; for an empty vehicle, the carrier by default */
  receiver?: string;
  exit_post?: string;
  entry_post?: string;
  /** the kind of urgent goods */
  priority?: "live_animals" | "perishable" | "aid";
  /** when the vehicle is ready */
  wanted_ms?: number;
  note?: string;
  /** for containers that have not started from this side before */
  container_tares?: Array<ContainerTare>;
  /** true: the chassis weighs in without its containers */
  by_crane?: boolean;
  /** where it loads and unloads, such as KZ/ELEVATOR-7; needed if its firms have several yards in one country */
  yards?: Array<string>;
}

/** The carrier withdraws its request. */
export interface TripWithdrawPayload {
  reason?: string;
}

/** Customs of departure will not plan the trip. */
export interface TripDeclinePayload {
  /** the reason, which each side reads in its language */
  reason_code: "checked" | "inspection" | "seal_damaged" | "quantity_differs" | "goods_differ" | "natural_change" | "document_missing" | "data_error" | "equipment_fault" | "vehicle_fault" | "outage" | "quota" | "health" | "trader_request" | "legal_order" | "other";
  reason?: string;
}

/** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
export interface TripNotePayload {
  kind: "laboratory" | "inspection" | "reference" | "certificate" | "legal" | "remark";
  result?: "satisfactory" | "findings";
  /** true: a result is still to come */
  pending?: boolean;
  /** the statement of the pending note that this one answers */
  settles?: Uint8Array;
  /** hash of the report or certificate, which is stored off the ledger */
  sha256?: Uint8Array;
  /** the record referred to, as `<contract>/<subject>` */
  record?: string;
  /** the origin of the ledger that has that record, if it is another one */
  ledger?: string;
  /** the line of the manifest or goods list that it is about */
  line?: number;
  note?: string;
}

export interface TripStatements<R> {
  /** A carrier asks customs of departure to plan a movement. */
  request(payload: TripRequestPayload, options?: Abortable): Promise<R>;
  /** The carrier withdraws its request. */
  withdraw(payload?: TripWithdrawPayload, options?: Abortable): Promise<R>;
  /** Customs of departure will not plan the trip. */
  decline(payload: TripDeclinePayload, options?: Abortable): Promise<R>;
  /** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
  note(payload: TripNotePayload, options?: Abortable): Promise<R>;
}

/** A registrar proposes changes, and so approves them for its authority. */
export interface ProposalProposePayload {
  /** the purpose, in one line */
  title: string;
  /** applied together or not at all */
  changes: Array<Change>;
  /** earliest height at which it takes effect; as soon as allowed if left out */
  height?: number;
  /** signature of the membership change's text by this statement's key; only if there is such a change */
  membership_signature?: Uint8Array;
}

/** A registrar approves a proposal for its authority. */
export interface ProposalApprovePayload {
  /** id of the proposing statement, so that the decision refers to exactly that text */
  proposal: Uint8Array;
  /** signature of the membership change's text by this statement's key; only if there is such a change */
  membership_signature?: Uint8Array;
}

/** A registrar rejects a proposal for its authority, which closes it. */
export interface ProposalRejectPayload {
  /** id of the proposing statement, so that the decision refers to exactly that text */
  proposal: Uint8Array;
  reason: string;
}

/** The proposing side withdraws an open proposal. An approved one can be withdrawn before its height, if every authority does so. */
export interface ProposalWithdrawPayload {
  /** id of the proposing statement, so that the decision refers to exactly that text */
  proposal: Uint8Array;
  reason: string;
}

/** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
export interface ProposalNotePayload {
  kind: "laboratory" | "inspection" | "reference" | "certificate" | "legal" | "remark";
  result?: "satisfactory" | "findings";
  /** true: a result is still to come */
  pending?: boolean;
  /** the statement of the pending note that this one answers */
  settles?: Uint8Array;
  /** hash of the report or certificate, which is stored off the ledger */
  sha256?: Uint8Array;
  /** the record referred to, as `<contract>/<subject>` */
  record?: string;
  /** the origin of the ledger that has that record, if it is another one */
  ledger?: string;
  /** the line of the manifest or goods list that it is about */
  line?: number;
  note?: string;
}

export interface ProposalStatements<R> {
  /** A registrar proposes changes, and so approves them for its authority. */
  propose(payload: ProposalProposePayload, options?: Abortable): Promise<R>;
  /** A registrar approves a proposal for its authority. */
  approve(payload: ProposalApprovePayload, options?: Abortable): Promise<R>;
  /** A registrar rejects a proposal for its authority, which closes it. */
  reject(payload: ProposalRejectPayload, options?: Abortable): Promise<R>;
  /** The proposing side withdraws an open proposal. An approved one can be withdrawn before its height, if every authority does so. */
  withdraw(payload: ProposalWithdrawPayload, options?: Abortable): Promise<R>;
  /** Adds a result, a pending result or a reference to the record, in any state. The state does not change. */
  note(payload: ProposalNotePayload, options?: Abortable): Promise<R>;
}

/** The kind of statement that each method signs. */
export const KINDS = {
  "escort": {
    "plan": "escort.plan",
    "load": "escort.load",
    "seal": "escort.seal",
    "start": "escort.start",
    "refuseStart": "escort.refuse_start",
    "position": "escort.position",
    "reachBorder": "escort.reach_border",
    "offer": "escort.offer",
    "accept": "escort.accept",
    "acceptWithDifferences": "escort.accept_with_differences",
    "refuseHandover": "escort.refuse_handover",
    "resolve": "escort.resolve",
    "turnBack": "escort.turn_back",
    "arrive": "escort.arrive",
    "unload": "escort.unload",
    "discrepancy": "escort.discrepancy",
    "recover": "escort.recover",
    "discharge": "escort.discharge",
    "incident": "escort.incident",
    "resume": "escort.resume",
    "abort": "escort.abort",
    "resolveOverdue": "escort.resolve_overdue",
    "forward": "escort.forward",
    "sendBack": "escort.send_back",
    "takeBack": "escort.take_back",
    "reroute": "escort.reroute",
    "control": "escort.control",
    "seen": "escort.seen",
    "undo": "escort.undo",
    "giveUp": "escort.give_up",
    "read": "escort.read",
    "answer": "escort.answer",
    "amend": "escort.amend",
    "consent": "escort.consent",
    "rule": "escort.rule",
    "note": "escort.note",
    "freeDocuments": "escort.free_documents",
    "retractNote": "escort.retract_note",
    "releaseLoaded": "escort.release_loaded",
    "end": "escort.end"
  },
  "declaration": {
    "lodge": "declaration.lodge",
    "register": "declaration.register",
    "reject": "declaration.reject",
    "accept": "declaration.accept",
    "control": "declaration.control",
    "controlResult": "declaration.control_result",
    "refuse": "declaration.refuse",
    "requestAmendment": "declaration.request_amendment",
    "acceptAmendment": "declaration.accept_amendment",
    "refuseAmendment": "declaration.refuse_amendment",
    "release": "declaration.release",
    "clear": "declaration.clear",
    "requestInvalidation": "declaration.request_invalidation",
    "refuseInvalidation": "declaration.refuse_invalidation",
    "invalidate": "declaration.invalidate",
    "recognise": "declaration.recognise",
    "refuseRecognition": "declaration.refuse_recognition",
    "suspendRecognition": "declaration.suspend_recognition",
    "resumeRecognition": "declaration.resume_recognition",
    "withdrawRecognition": "declaration.withdraw_recognition",
    "correct": "declaration.correct",
    "correctNumber": "declaration.correct_number",
    "nameCarrier": "declaration.name_carrier",
    "reopen": "declaration.reopen",
    "attach": "declaration.attach",
    "declareImport": "declaration.declare_import",
    "amendImport": "declaration.amend_import",
    "controlImport": "declaration.control_import",
    "releaseImport": "declaration.release_import",
    "clearImport": "declaration.clear_import",
    "cancelImport": "declaration.cancel_import",
    "note": "declaration.note",
    "assignImport": "declaration.assign_import",
    "retractNote": "declaration.retract_note",
    "freeTrucks": "declaration.free_trucks"
  },
  "document": {
    "issue": "document.issue",
    "renew": "document.renew",
    "suspend": "document.suspend",
    "resume": "document.resume",
    "withdraw": "document.withdraw",
    "present": "document.present",
    "acknowledge": "document.acknowledge",
    "recognise": "document.recognise",
    "waive": "document.waive",
    "refuse": "document.refuse",
    "suspendRecognition": "document.suspend_recognition",
    "resumeRecognition": "document.resume_recognition",
    "withdrawRecognition": "document.withdraw_recognition",
    "note": "document.note"
  },
  "registry": {
    "enrol": "registry.enrol",
    "rotate": "registry.rotate",
    "changeRoles": "registry.change_roles",
    "suspendAll": "registry.suspend_all",
    "revokeAll": "registry.revoke_all",
    "suspend": "registry.suspend",
    "resume": "registry.resume",
    "revoke": "registry.revoke",
    "publishEnvelopeKey": "registry.publish_envelope_key",
    "describe": "registry.describe",
    "succeed": "registry.succeed",
    "assignPost": "registry.assign_post",
    "register": "registry.register",
    "strikeBasis": "registry.strike_basis",
    "assignKinds": "registry.assign_kinds",
    "note": "registry.note",
    "assignSteps": "registry.assign_steps",
    "requireSteps": "registry.require_steps"
  },
  "trip": {
    "request": "trip.request",
    "withdraw": "trip.withdraw",
    "decline": "trip.decline",
    "note": "trip.note"
  },
  "governance": {
    "propose": "governance.propose",
    "approve": "governance.approve",
    "reject": "governance.reject",
    "withdraw": "governance.withdraw",
    "note": "governance.note"
  }
};

/** The fields of a declaration, or of its goods items, that are sealed by default. */
export const SEALED = ["consignee", "consignor", "national_fields", "parties", "valuation", "value", "vehicles"];

/** The type of each field that has a plate, a post or a number, by kind of statement. */
export const IDENTIFIERS: Record<string, Record<string, string>> = {
  "declaration.accept": {"number": "number"},
  "declaration.accept_amendment": {"number": "number"},
  "declaration.amend_import": {"number": "number"},
  "declaration.assign_import": {"number": "number"},
  "declaration.cancel_import": {"number": "number"},
  "declaration.clear_import": {"number": "number"},
  "declaration.control_import": {"number": "number"},
  "declaration.control_result": {"content.goods.containers": "container", "content.containers": "container"},
  "declaration.correct": {"content.goods.containers": "container", "content.containers": "container"},
  "declaration.correct_number": {"wrong": "number", "number": "number"},
  "declaration.declare_import": {"number": "number"},
  "declaration.lodge": {"content.goods.containers": "container", "content.containers": "container"},
  "declaration.recognise": {"number": "number"},
  "declaration.refuse_amendment": {"number": "number"},
  "declaration.release_import": {"number": "number"},
  "declaration.request_amendment": {"content.goods.containers": "container", "content.containers": "container"},
  "document.issue": {"inspection.findings.container": "container"},
  "escort.accept": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "escort.accept_with_differences": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "escort.amend": {"vehicle": "vehicle", "trailer": "vehicle", "containers": "container", "seals.id": "seal", "seals.container": "container", "shares.container": "container", "exit_post": "place", "entry_post": "place", "route": "place", "add_seals.id": "seal", "add_seals.container": "container", "removed.container": "container"},
  "escort.forward": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "escort.incident": {"seal": "seal", "vehicle": "vehicle"},
  "escort.load": {"containers": "container", "vehicle": "vehicle", "trailer": "vehicle", "shares.container": "container"},
  "escort.offer": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "escort.plan": {"vehicle": "vehicle", "containers": "container", "exit_post": "place", "entry_post": "place", "route": "place", "trailer": "vehicle", "container_tares.container": "container"},
  "escort.read": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle", "containers_left": "container"},
  "escort.release_loaded": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "escort.reroute": {"exit_post": "place", "entry_post": "place", "route": "place"},
  "escort.resolve": {"seals.id": "seal", "seals.container": "container"},
  "escort.resume": {"seals.id": "seal", "seals.container": "container", "vehicle": "vehicle", "containers": "container", "trailer": "vehicle", "removed.container": "container"},
  "escort.rule": {"removed.container": "container"},
  "escort.seal": {"seals.id": "seal", "seals.container": "container"},
  "escort.seen": {"containers": "container"},
  "escort.send_back": {"seals.id": "seal", "seals.container": "container", "vehicle": "vehicle", "containers": "container", "removed.container": "container"},
  "escort.take_back": {"seals.id": "seal", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "escort.unload": {"seals.id": "seal", "new_seals.id": "seal", "new_seals.container": "container", "containers": "container", "vehicle": "vehicle", "trailer": "vehicle"},
  "registry.assign_post": {"post": "place"},
  "registry.enrol": {"post": "place"},
  "trip.request": {"vehicle": "vehicle", "trailer": "vehicle", "containers": "container", "exit_post": "place", "entry_post": "place", "container_tares.container": "container"},
};

/** The outcomes with which any statement is too early. */
export const ALWAYS_EARLY = [130, 200, 216, 222, 223, 300, 304, 307, 308, 400, 500, 520, 550, 560, 570, 580];
