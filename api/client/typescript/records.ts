// The types of records and figures. `make generate` writes this file; do not edit it.

/** When, by which statement and by whom something was done. A deadline that passes has no statement. */
export interface Since {
  time_ms: number;
  statement: string | null;
  by: string;
}

/** The authority that has custody, and the party that is liable. */
export interface Custody {
  authority: string;
  liable: string;
  since_ms: number;
  since_statement: string;
}

export interface FormerTruck {
  truck: string;
  until_ms: number;
}

export interface CarriedDeclaration {
  ucr: string;
  version: number;
}

export interface Seal {
  id: string;
  class: string;
  container: string | null;
  device: string | null;
  state: string;
  by: string;
}

export interface Masses {
  loaded: number | null;
  offered: number | null;
  accepted: number | null;
}

export interface TimeLimits {
  limit_to_border_s: number;
  limit_to_destination_s: number;
  deadline_ms: number | null;
  remaining_s: number | null;
}

/** A statement, and when the ledger recorded it. */
export interface Recorded {
  time_ms: number;
  statement: string;
}

export interface AtBorder {
  truck_ms: number | null;
  gate_ms: number | null;
}

export interface SealState {
  id: string;
  state: string;
}

/** The seals and the mass that a terminal recorded at the border. */
export interface HandoverReading {
  seals: Array<SealState>;
  mass_g: number | null;
  by: string;
  time_ms: number;
  statement: string;
}

export interface Incident {
  code: string;
  consequence: string;
  seal: string | null;
  by: string;
  time_ms: number;
  statement: string;
  vehicle: string | null;
}

export interface Position {
  at_ms: number;
  latitude_udeg: number;
  longitude_udeg: number;
  speed_mm_s: number | null;
}

/** An event that a record waits for. `by` is an authority or a participant. */
export interface Pending {
  event: string;
  by: string;
  role: string;
}

export interface Guarantee {
  reference: string;
  amount: number;
  currency: string;
}

export interface StandIn {
  for: string;
  by: string;
  reason: string;
}

export interface Control {
  control: string;
  result: string;
  by: string;
  time_ms: number;
  statement: string;
}

export interface OnwardTransit {
  country: string;
  number: string;
}

export interface Posts {
  exit_post: string;
  entry_post: string;
}

/** A declaration whose goods were unloaded or taken off. */
export interface PartedDeclaration {
  ucr: string;
  version: number;
  how: string;
  time_ms: number;
}

export interface DeclarationFinding {
  ucr: string;
  hs: string | null;
  mass_g: number | null;
  missing: boolean;
}

export interface Correction {
  statement: string;
  by: string;
  reason: string;
  time_ms: number;
}

export interface Manifest {
  sha256: string;
  lines: number;
  mass_g: number;
}

/** The goods of one tariff code within a lot. */
export interface LotItem {
  ucr: string;
  hs: string | null;
  mass_g: number;
}

export interface Nominee {
  role: string;
  party: string;
}

/** An amount, as decimal text, in a unit other than mass. */
export interface CountedQuantity {
  unit: string;
  amount: string;
}

/** The goods of one declaration on this movement, and how that declaration counts them. */
export interface Lot {
  ucr: string;
  mass_g: number;
  place: string;
  counted: string;
  counted_g: number;
}

export interface CustodyPeriod {
  happened_ms: number;
  recorded_ms: number;
  authority: string;
  liable: string;
  statement: string;
}

/** What one transition did. It is `void` if it was undone, or replaced by a joint ruling. */
export interface Step {
  happened_ms: number;
  recorded_ms: number;
  event: string;
  what: string;
  state: string;
  by: string | null;
  statement: string | null;
  void: boolean;
}

/** What somebody saw. A part that was not read is null. */
export interface Reading {
  happened_ms: number;
  recorded_ms: number;
  event: string;
  mass_g: number | null;
  tare_g: number | null;
  goods_g: number | null;
  quantities: Array<CountedQuantity>;
  seals: Array<SealState> | null;
  containers: Array<string> | null;
  vehicle: string | null;
  trailer: string | null;
  remark: string | null;
  authority: string;
  by: string;
  statement: string;
}

/** A difference, and the officer's answer. `expected` and `seen` are grams for masses, and otherwise text. */
export interface Finding {
  happened_ms: number;
  recorded_ms: number;
  number: number;
  kind: string;
  subject: string | null;
  expected: number | string | null;
  seen: number | string | null;
  line: number | null;
  authority: string;
  by: string | null;
  statement: string | null;
  verdict: string | null;
  reason_code: string | null;
  reason: string | null;
  answered_by: string | null;
  answer_statement: string | null;
  answered_ms: number | null;
  open: boolean;
  awaits_second_source: boolean;
  witnesses: Array<string>;
}

export interface Change {
  field: string;
  old: any;
  new: any;
}

export interface MovementAmendment {
  happened_ms: number;
  recorded_ms: number;
  changes: Array<Change>;
  reason_code: string | null;
  reason: string | null;
  by: string;
  statement: string;
}

/** One side's signature under a joint ruling. */
export interface ProposedRuling {
  authority: string;
  event: string;
  terms: Record<string, any>;
  reason_code: string | null;
  reason: string | null;
  by: string;
  statement: string;
  recorded_ms: number;
}

export interface RulingSignature {
  authority: string;
  by: string;
  statement: string;
  reason_code: string;
  reason: string;
}

export interface Ruling {
  happened_ms: number;
  recorded_ms: number;
  result: string;
  goods_g: number | null;
  paper_sha256: string | null;
  signed_on: string | null;
  signatures: Array<RulingSignature>;
}

export interface Breach {
  happened_ms: number;
  recorded_ms: number;
  kind: string;
  subject: string | null;
  statement: string | null;
}

/** A result, a pending result or a reference that was added to a record. Its `role` is `ordinary`, `recall`, `recalled_crossing`, `lift`, `retraction` or `recall_reply`, which only acknowledges or closes a recall. */
export interface Note {
  role?: string;
  kind: string;
  result: string | null;
  pending: boolean;
  retracted: boolean;
  settles: string | null;
  sha256: string | null;
  record: string | null;
  ledger: string | null;
  line: number | null;
  note: string | null;
  authority: string;
  by: string;
  statement: string;
  recorded_ms: number;
}

/** What a lane could not read, or read nearly right. Unless it was `forgiven`, it stopped the truck. */
export interface PoorReading {
  part: string;
  expected: string | null;
  seen: string | null;
  step: string;
  by: string;
  statement: string;
  forgiven: boolean;
}

/** The permission for one lane to open its barrier once. */
export interface Clearance {
  step: string;
  lane: string;
  ticket: number;
}

/** An event that an officer signed in the place of a lane. */
export interface Assistance {
  event: string;
  lane: string | null;
  by: string;
  recorded_ms: number;
}

/** An officer has said yes in the place of a system that a lane requires. */
export interface SystemStandIn {
  lane: string;
  system: string;
  by: string;
  recorded_ms: number;
}

/** A container's own mass. Its source is `attested`, `recorded` on an earlier trip, or `stated` for this one. */
export interface ContainerTare {
  container: string;
  type: string;
  tare_g: number;
  source: string;
}

/** The part of one weighing that was put down to declared snow or slush. */
export interface WeatherGain {
  authority: string;
  mass_g: number;
  statement: string;
}

/** Goods of one declaration that share a container and a status. */
export interface AccountEntry {
  ucr: string;
  container: string | null;
  status: string;
  mass_g: number;
  crossed: boolean;
  breach: boolean;
  undeclared: string | null;
}

/** The first two masses add up to the other six. `basis` is `weighed`, `assumed_tare` or `not_weighed`. */
export interface Balance {
  loaded_g: number;
  gained_g: number;
  on_board_g: number;
  crossed_g: number;
  returned_g: number;
  destroyed_g: number;
  seized_g: number;
  lost_g: number;
  basis: string;
}

/** The goods of one declaration on a truck: their tariff codes, if they were named, and how much is where now. */
export interface CarriedGoods {
  ucr: string;
  codes: Array<string>;
  masses_g: Record<string, number>;
}

/** If it is the finding of an alarm, `alarm` is `open`, `confirmed` or `dismissed`. */
export interface AdverseFact {
  topic: string;
  value: string;
  severity: string;
  subject: string | null;
  alarm: string | null;
}

/** Who saw the `mass`, or a `vehicle`, `trailer`, `container` or `seal`. `witness` is `both`, `departure` or `destination` for customs, or else `trade`, `nobody` or `not_shown`. */
export interface WitnessedFact {
  part: string;
  subject: string | null;
  witness: string;
}

/** What became of a truck, by its own record. `vehicle` is the one that crossed, and the worst fact comes first. */
export interface MovementSummary {
  goods: Array<CarriedGoods>;
  loaded_g: number | null;
  masses_g: Record<string, number>;
  crossed_ms: number | null;
  vehicle: string;
  stopped_by: string | null;
  adverse: Array<AdverseFact>;
  witnessed: Array<WitnessedFact>;
}

/** One truck's trip across the border: its plan, its state, what was found, and where its goods are. */
export interface Movement {
  mrn: string;
  state: "planned" | "loaded" | "sealed" | "started" | "refused" | "at_border" | "offered" | "disputed" | "handed_over" | "arrived" | "unloaded" | "discrepancy" | "held" | "overdue" | "aborted" | "returned" | "recovery" | "discharged" | "sent_back";
  since: Since;
  custody: Custody;
  custody_passages: Array<Custody>;
  departure: string;
  destination: string;
  carrier: string;
  receiver: string;
  truck: string;
  former_trucks: Array<FormerTruck>;
  vehicle: string;
  vehicle_since_ms: number | null;
  declarations: Array<CarriedDeclaration>;
  containers: Array<string>;
  seals: Array<Seal>;
  masses_g: Masses;
  exit_post: string;
  entry_post: string;
  route: Array<string>;
  corridor_m: number;
  legs: TimeLimits;
  planned: Recorded;
  came_from: string | null;
  at_border: AtBorder;
  offer: HandoverReading | null;
  acceptance: HandoverReading | null;
  differences: Array<string>;
  decisions: Record<string, string | null>;
  incidents: Array<Incident>;
  incident_count: number;
  position: Position | null;
  position_count: number;
  batch_count: number;
  late_reports: number;
  journey_ended_ms: number | null;
  findings: Array<string>;
  reason: string | null;
  guarantee_free_ms: number | null;
  flagged: number;
  pending: Array<Pending>;
  empty: boolean;
  manned: boolean;
  burns_fuel: boolean;
  priority: string | null;
  guarantee: Guarantee | null;
  unsealed: string | null;
  not_weighed: number;
  tare_g: number | null;
  mass_reason: string | null;
  late_s: number;
  stood_in: Array<StandIn>;
  controls: Array<Control>;
  control_count: number;
  sightings: Array<Since>;
  gates: Array<string>;
  taken_back: HandoverReading | null;
  containers_left: Array<string>;
  onward: OnwardTransit | null;
  former_posts: Array<Posts>;
  parted: Array<PartedDeclaration>;
  findings_by_declaration: Array<DeclarationFinding>;
  corrections: Array<Correction>;
  can_be_undone: string | null;
  phase: string;
  milestone: string;
  flags: Array<string>;
  reason_code: string | null;
  trailer: string | null;
  request: string | null;
  manifest: Manifest | null;
  load_number: number;
  removals: number;
  items: Array<LotItem>;
  keeps_documents: boolean;
  awaiting_consent: Array<Nominee>;
  goods_g: number | null;
  quantities: Array<CountedQuantity>;
  lots: Array<Lot>;
  custody_periods: Array<CustodyPeriod>;
  steps: Array<Step>;
  readings: Array<Reading>;
  finding_details: Array<Finding>;
  amendments: Array<MovementAmendment>;
  proposed_rulings: Array<ProposedRuling>;
  lapsed_rulings: Array<ProposedRuling>;
  rulings: Array<Ruling>;
  breaches: Array<Breach>;
  notes: Array<Note>;
  seal_count: number | null;
  poor_readings: Array<PoorReading>;
  clearances: Array<Clearance>;
  assistance: Array<Assistance>;
  stand_ins: Array<SystemStandIn>;
  tare_basis: string | null;
  by_crane: boolean;
  container_tares: Array<ContainerTare>;
  tags: Array<string>;
  weather_gains: Array<WeatherGain>;
  account: Array<AccountEntry>;
  balance: Balance;
  summary: MovementSummary;
}

/** An amount in the currency's smallest unit. */
export interface Money {
  amount: number;
  currency: string;
}

export interface Danger {
  un: string;
  class: string | null;
  packing_group: string | null;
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
  kind?: string;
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

export interface InvoiceValue {
  /** in the smallest unit of the currency, such as tiyn or fen */
  amount: number;
  /** ISO 4217, three letters */
  currency: string;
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
  description: string | null;
  mass_g: number | null;
  packages: number | null;
  value: Money | null;
  dangerous: Danger | null;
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
  certificate: string;
  numbers: Array<string>;
}

/** The hash and the summary of a goods list that is kept beside the ledger. */
export interface GoodsList {
  sha256: string;
  items: number;
  mass_g: number | null;
  hs: Array<string>;
  dangerous: Array<Danger>;
  sealed: Array<string>;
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

export interface CitedDocument {
  kind: string;
  number: string;
  sha256: string | null;
  /** the country whose code `kind` is */
  code_list?: string;
  /** its title */
  name?: string;
  date?: string;
  valid_until?: string;
  /** counted from 1; all if left out */
  items?: Array<number>;
  /** marks a certificate or permit, which stays open */
  certificate?: string;
}

export interface Procedure {
  /** of the national declaration */
  kind: string;
  /** whose codes these are */
  country?: string;
  /** such as `10` in the EAEU, or `0110` in China */
  code?: string;
  previous_code?: string;
}

export interface Office {
  role: string;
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
  role: string;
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
  role: string;
  /** the AEO number */
  number: string;
  /** which granted the status */
  country?: string;
}

export interface Original {
  /** such as `eaeu-r055` or `cn-decmessage` */
  format: string;
  /** of the sealed file; list it in `attachments` too */
  sha256?: string;
  /** the national number that the file has */
  number?: string;
  /** the date that the file has */
  date?: string;
}

/** What is declared. A sealed field is null, and its hash is in `commitments`. */
export interface Content {
  consignor: string | null;
  consignee: string | null;
  origin: string;
  destination: string;
  gross_mass_g: number;
  goods: Array<GoodsItem>;
  goods_list: GoodsList | null;
  containers: Array<string>;
  documents: Array<CitedDocument>;
  value: Money | null;
  commitments: Record<string, string>;
  envelope_sha256: string | null;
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
  transport_mode?: string;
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
  attachments?: Array<string>;
}

export interface RequestedAmendment {
  reason: string;
  content: Content;
  statement: string | null;
}

export interface LegalBasis {
  agreement: string;
  article: string;
  effective: string;
}

/** When, by which statement and by whom it was decided; null until then. */
export interface Decided {
  time_ms: number | null;
  statement: string | null;
  by: string | null;
}

/** The partner authority's decision on a declaration. */
export interface Recognition {
  state: "none" | "recognised" | "refused" | "suspended" | "withdrawn";
  version: number | null;
  in_force: boolean;
  in_force_under_way: boolean;
  number: string | null;
  reason: string | null;
  reason_code: string | null;
  legal_basis: LegalBasis | null;
  since: Decided;
}

export interface ImportReceipt {
  code: string | null;
  time_ms: number | null;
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

export interface Commitment {
  name: string;
  /** of the deterministic CBOR `[salt, name, value]`; the salt has 16 bytes */
  sha256: string;
}

/** The figures of an import declaration, as they were signed. */
export interface ImportFigures {
  envelope_sha256?: string;
  /** items of one code may be merged */
  goods?: Array<ImportItem>;
  /** open, unless committed to */
  value?: InvoiceValue;
  /** to `value` and `goods/<i>/value`, in the order of their names */
  commitments?: Array<Commitment>;
}

/** What an import declaration asks for, if that is not a first release. Its `state` says whether it is approved. */
export interface ImportProcedure {
  kind: string;
  awaits_answer: boolean;
  refused_truck: string | null;
}

/** What the partner is asked about an import declaration. It answers with `assign_import`. */
export interface ImportQuestion {
  kind: string;
  only_truck: string | null;
  needs_repeat: boolean;
  releases: Array<string>;
}

/** A declaration of these goods in the partner's country. */
export interface Import {
  number: string;
  state: string;
  since: Since;
  control: string | null;
  receipt: ImportReceipt | null;
  figures: ImportFigures | null;
  figures_statement: string | null;
  movements?: Array<string>;
  procedure?: ImportProcedure;
  question?: ImportQuestion;
  may_have_refused_goods?: boolean;
}

/** A figure on which the export and its imports differ. */
export interface ImportDifference {
  field: string;
  kind: string;
  hs: string;
  unit: string | null;
  exported: string | null;
  imported: string | null;
}

export interface Truckload {
  mrn: string;
  mass_g: number;
}

/** How much of the goods has left, is under way, and remains. */
export interface Consignment {
  gone_g: number;
  under_way_g: number;
  to_come_g: number;
  breached_g?: number;
  under_way: Array<Truckload>;
}

/** A customs declaration, and its recognition by the other authority. */
export interface Declaration {
  ucr: string;
  status: "lodged" | "registered" | "accepted" | "under_control" | "released" | "cleared" | "rejected" | "refused" | "invalidated";
  version: number;
  home: string;
  partner: string;
  declarant: string;
  carrier: string | null;
  numbers: Record<string, string | null>;
  content: Content;
  content_statement: string | null;
  attachments: Array<string>;
  lodged: Recorded;
  since: Since;
  amendment: RequestedAmendment | null;
  invalidation_requested: string | null;
  control: string | null;
  control_result: string | null;
  reasons: Array<string>;
  reason_code: string | null;
  notes: Array<Note>;
  recognition: Recognition;
  imports: Array<Import>;
  earlier_imports?: Array<Import>;
  differences: Array<ImportDifference>;
  movements_open: number;
  exits: number;
  consignment: Consignment | null;
  exit_evidence: CitedDocument | null;
  flagged: number;
  pending: Array<Pending>;
  share_g?: number;
}

/** The partner authority's decision on a document. */
export interface DocumentRecognition {
  state: string;
  by: string | null;
  time_ms: number | null;
  statement: string | null;
  reason: string | null;
  reason_code: string | null;
  waived: boolean;
}

export interface WriteOff {
  mrn: string;
  amount: number;
  under_way: boolean;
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
  code: string;
  container?: string;
  /** the attachment that shows it */
  image?: string;
  note?: string;
}

export interface Inspection {
  method: string;
  result: string;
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

/** A certificate, permit or inspection result. Quantities are in grams or trips, as `unit` says. */
export interface OfficialDocument {
  id: string;
  kind: string;
  number: string;
  status: "awaiting_recognition" | "in_force" | "exhausted" | "suspended" | "recognition_suspended" | "recognition_refused" | "recognition_withdrawn" | "withdrawn" | "replaced" | "expired";
  state: string;
  version: number;
  authority: string;
  partner: string;
  issued: Since;
  since: Since;
  reason: string | null;
  reason_code: string | null;
  notes: Array<Note>;
  recognition: DocumentRecognition;
  valid_from: string;
  valid_until: string;
  valid_from_ms: number;
  valid_until_ms: number;
  applies_to: string;
  holders: Array<string>;
  ucr: string | null;
  mrn: string | null;
  unit: string;
  quantity: number | null;
  used: number;
  remaining: number | null;
  overdrawn: number;
  write_offs: Array<WriteOff>;
  attachments: Array<string>;
  replaces: string | null;
  replaced_by: string | null;
  flagged: number;
  pending: Array<Pending>;
  /** of the company or plant */
  name?: string;
  /** any if left out */
  goods?: Array<CoveredGoods>;
  /** for a kind that applies to a movement */
  inspection?: Inspection;
  /** anything else that it states */
  details?: Array<Detail>;
}

/** An enrolled key. `alg` is its COSE algorithm. */
export interface Key {
  kid: string;
  alg: number;
  cose_key: string;
  valid_from_ms: number;
  valid_until_ms: number | null;
  state: string;
  since_ms: number;
  by: string;
  statement: string | null;
}

/** A person, firm or device that may sign statements. */
export interface Participant {
  id: string;
  authority: string;
  country: string;
  roles: Array<string>;
  description: string | null;
  enrolled: Since;
  keys: Array<Key>;
  flagged: number;
  post: string | null;
  document_kinds?: Array<string>;
  steps?: Array<string>;
  notes?: Array<Note>;
}

/** A final statement. `version` and `state` are those in which it left its record; `statement` is base64. A proof covers only `index` and `statement`, with what is signed in it. `state`, `states`, `version`, `height` and `block_time_ms` are the gateway's word. */
export interface Event {
  index: number;
  id: string;
  height: number;
  block_time_ms: number;
  kind: string;
  iss: string;
  sub: string;
  iat_s: number;
  version: number | null;
  state: string | null;
  states: Record<string, string>;
  payload: Record<string, any>;
  statement: string;
}

/** An identifier, and the kind as which it was looked up. */
export interface LookedFor {
  kind: string;
  identifier: string;
}

/** A record whose statements mention an identifier, with all the identifiers that belong to it. */
export interface FoundRecord {
  key: string;
  contract: string;
  subject: string;
  state: string | null;
  found_by: LookedFor;
  began_ms: number | null;
  since_ms: number | null;
  first_entry: number;
  last_entry: number;
  vehicle?: string;
  title?: string;
  category?: string;
  identifiers: Record<string, any>;
}

/** What a list shows of a record. A text is empty if it does not apply. */
export interface RecordSummary {
  state: string;
  since_ms: number;
  began_ms: number | null;
  title: string;
  category: string;
  vehicle: string;
}

/** A step that a record waits for. `event` and `reason` are for people. */
export interface RecordTask {
  /** The events that complete it. The first goes forward. */
  events?: Array<string>;
  /** Why it is there, such as `recall_open`. Empty for an ordinary next step. */
  code?: string;
  /** The id of the document or recall that it concerns. */
  about?: string;
  /** A document's status, a recall's reason, or why a signature does not count. */
  detail?: string;
  event: string;
  /** An authority or a participant. */
  by: string;
  roles: Array<string>;
  reason: string;
  urgent: boolean;
  /** It waits for the caller. */
  mine: boolean;
}

/** Why a truck may not cross, so that its next step would be rejected, stop it or lead to a dispute. */
export interface StepObstacle {
  event: string;
  kind: string;
  subject: string | null;
  summary: string | null;
  /** The authority that has yet to decide on `version` of `subject`. */
  recognition_by: string | null;
  version: number | null;
}

/** Whether a lane has a hold. Only a `confirmed` one is known to stay shut for the truck. */
export interface HoldAtLane {
  terminal: string;
  lane: string;
  state: "confirmed" | "waiting" | "silent" | "lifted";
}

/** One hold. */
export interface PlacedHold {
  id: string;
  kind?: "officer" | "alarm" | "recall";
  /** The plates, containers and MRN that it stops. */
  names: Array<string>;
  by: string;
  since_ms: number;
  alarm: boolean;
  /** It may begin with a reason's code and a colon. Empty if none was given. */
  reason: string;
  /** The id of the recall that has placed it. */
  recall?: string;
  /** The participant whom that recall is about. */
  signer?: string;
  /** It was taken from the ledger again, and may have been lifted before. */
  restored?: boolean;
  /** In a trip's description: the events that would lift it now. */
  lifted_by?: Array<string>;
}

/** The hold of this gateway's authority on a truck. Only that authority learns who has placed it. */
export interface SideHold {
  authority: string;
  by: string | null;
  since_ms: number;
  /** For its officers: the lanes that report to this gateway. */
  lanes?: Array<HoldAtLane> | null;
  /** Whether only lanes have it, because it was placed at another gateway. */
  elsewhere?: boolean;
  /** For its officers: whether an alarm was closed with this truck. */
  alarm?: boolean;
  /** For its officers: the reasons that were given. */
  reasons?: Array<string>;
  /** For its officers: each hold. */
  holds?: Array<PlacedHold>;
}

/** A stop that was placed on a lane's machine, and can be lifted only there. */
export interface StopAtLane {
  lane: string;
  name: string;
  reason: string;
  since_ms: number;
}

/** Why the connector has not planned a request, and who can act. It is not on the ledger. */
export interface NotPlanned {
  /** A key of the message catalogue. Codes may change between releases. */
  code?: string;
  /** For each placeholder a text, another message, or `items` and the code of their `separator`. */
  params?: Record<string, any>;
  /** The message in English. */
  text: string;
  /** For customs and auditors: the connector's own wording. */
  detail: string;
}

/** A contract outcome that rejects a statement. `/v1/outcomes/{outcome_code}` explains it. */
export interface Refusal {
  outcome_code: number;
  outcome: string;
}

/** A kind of statement, and the values with which it says what a special case does. */
export interface GeneralStatement {
  kind: string;
  payload: Record<string, string>;
}

/** A kind of statement that ordinarily follows another at once. */
export interface FollowingEvent {
  kind: string;
  /** Path at this gateway: the JSON Schema of its payload. */
  schema: string;
}

/** A kind of statement that the caller may sign about a record now. */
export interface PossibleEvent {
  kind: string;
  /** Path at this gateway: the JSON Schema of its payload. */
  schema: string;
  /** The states to which it can lead. */
  to: Array<string>;
  /** Why the ledger would reject it now, with any content; null if it would not. */
  refused: Refusal | null;
  /** What to sign instead, if this kind is a special case of a more general one. */
  superseded_by?: Array<GeneralStatement>;
  /** The further steps of the same decision, which may be signed with it. */
  followed_by?: Array<FollowingEvent>;
}

/** A record that needs an action by the caller. */
export interface Work {
  key: string;
  contract: string;
  subject: string;
  since_ms: number;
  summary?: RecordSummary | null;
  tasks?: Array<RecordTask>;
  urgent?: boolean;
  /** Why it is served before others. */
  priority?: string | null;
  /** For customs, in the queue and in a view. */
  obstacles?: Array<StepObstacle>;
  hold?: SideHold | null;
  /** For the officers of this gateway's authority. */
  lane_stops?: Array<StopAtLane>;
  /** For an open request, in its list and its view. */
  not_planned?: NotPlanned | null;
  /** The findings of a held truck that your `resume` would confirm. */
  answer_first?: Array<number>;
  record: Record<string, any>;
  possible: Array<PossibleEvent>;
  /** What lacks it after an error: `lists`, `totals`, `search`, `dwell times` or this `page`. */
  set_aside_in?: Array<string>;
}

export interface TrafficFigure {
  day: string;
  departure: string;
  trucks: number;
  mass_g: number;
}

export interface PostTraffic {
  day: string;
  departure: string;
  trucks: number;
  mass_g: number;
  exit_post: string;
  entry_post: string;
}

export interface LaneCause {
  /** The participant that reported it; empty if there is none. */
  lane: string;
  cause: string;
  crossings: number;
  needed_person: number;
}

export interface LaneBlockage {
  lane: string;
  stops: number;
  median_s: number;
  worst_s: number;
}

export interface LaneScale {
  /** By how many millionths it reads higher than other scales. */
  offset_ppm: number | null;
  listed: boolean;
  /** Why there is no offset: `too_few_trips` or `too_few_carriers`. */
  reason: string;
  /** The trips behind a listing. */
  mrns: Array<string>;
}

export interface LaneFigures {
  lane: string;
  trucks: number;
  poorly_read: number;
  scale: LaneScale;
}

export interface TrafficDocument {
  figures: Array<TrafficFigure>;
  by_post: Array<PostTraffic>;
  trucks: number;
  mass_g: number;
  /** The crossings that needed no person. */
  unaided: number;
  causes: Array<LaneCause>;
  /** How long stopped trucks have blocked each lane. */
  blocked?: Array<LaneBlockage>;
  lanes?: Array<LaneFigures>;
  /** For averages: the days of the period from the first crossing ever until today. */
  days: number;
}

/** The trade totals of one Harmonized System heading, for one month and direction. */
export interface TradeFigure {
  /** Month of lodging (UTC). */
  month: string;
  /** `several` for goods lists with more than one: their items are not on the log. */
  heading: string;
  home: string;
  partner: string;
  /** Declarations that the home authority has accepted and not withdrawn. */
  declarations: number;
  declared_g: number;
  /** Those of them whose present version the partner recognises. */
  recognised: number;
  recognised_g: number;
}

/** Trade totals by month, heading and direction. Every gateway returns the same bytes for the same `size`. */
export interface TradeStatistics {
  origin: string;
  size: number;
  from: string;
  to: string;
  post?: string | null;
  transit?: boolean;
  figures: Array<TradeFigure>;
}

/** `undecided_g` waits for the partner. `contested_g` was refused, suspended or withdrawn by it. */
export interface MirrorFigure {
  /** Month of lodging (UTC). */
  month: string;
  /** `several` for goods lists with more than one: their items are not on the log. */
  heading: string;
  home: string;
  partner: string;
  /** Declarations that the home authority has accepted and not withdrawn. */
  declarations: number;
  declared_g: number;
  /** Those of them whose present version the partner recognises. */
  recognised: number;
  recognised_g: number;
  name?: string | null;
  undecided_g: number;
  contested_g: number;
  /** The part of `declared_g` for which importers have stated their masses. */
  compared_g: number;
  /** What those importers declared under this heading. */
  imported_g: number;
}

export interface MirrorDocument {
  size: number;
  figures: Array<MirrorFigure>;
}

/** The number of completed passages through one interval, and their durations. */
export interface DwellFigure {
  count: number;
  p50_ms: number;
  p95_ms: number;
  max_ms: number;
}

/** The dwell time figures of one interval on one day. */
export interface DwellDay {
  count: number;
  p50_ms: number;
  p95_ms: number;
  max_ms: number;
  day: string;
}

/** The dwell times of one interval at one side of a post, in total and by day. */
export interface DwellInterval {
  post: string;
  side: "departure" | "destination";
  interval: string;
  all: DwellFigure;
  days: Array<DwellDay>;
}

/** Dwell time statistics, computed from the first `size` entries of the log. */
export interface DwellTimes {
  origin: string;
  size: number;
  from: string;
  to: string;
  /** As requested; omitted if it is 0. */
  utc_offset_min?: number;
  post: string | null;
  figures: Array<DwellInterval>;
}

/** What one lane tells a truck now. It is no driving command, and nobody has signed it. */
export interface Instruction {
  terminal: string;
  lane: string;
  action: "go" | "wait" | "aside" | "back_out" | "return";
  /** Where to wait, with `aside`; otherwise empty. */
  place: string;
  /** How long ago the lane confirmed it. */
  age_ms: number;
}

/** The end of a trip: customs have closed its movement. Only its certificate says whether it is in order. Attributes: id: Where to resume: the entry that ended it, and the MRN. One joint ruling can end several trips. request: The reference under which the carrier asked for the trip. state: `discharged`, or `refused` if it was cancelled before its start. superseded: Whether this ending has been undone or replaced since. masses_g: How much of the load is where now, such as `crossed`, `returned` or `lost`. adverse: The topics of what stands against the movement now, worst first. */
export interface Ending {
  id: string;
  index: number;
  block_time_ms: number;
  mrn: string;
  vehicle: string;
  request: string | null;
  state: string;
  superseded: boolean;
  masses_g: Record<string, number>;
  adverse: Array<string>;
}

export interface WorstFact {
  topic: string;
  value: string;
  alarm?: string | null;
}

/** A remark, as `comity verify --json` prints it. An integer in `expected` or `seen` is a mass in grams. */
export interface VerdictReason {
  topic: string;
  value: string;
  severity: string;
  subject: string;
  resolved: boolean;
  expected: number | string | null;
  seen: number | string | null;
  answer: string;
  leg: number | null;
}

/** What the caller's own crossing certificate would say now. It is the gateway's word, and proves nothing. `reasons` are the worst remarks that keep it from `yes`. `needs_attention` is false for a trip that is in order, and for one that is under way with nothing against it. */
export interface TripVerdict {
  in_order: "yes" | "no" | "not_yet" | "not_shown";
  needs_attention: boolean;
  reasons: Array<VerdictReason>;
}

export interface TripPosition {
  at_ms: number;
  latitude_udeg: number;
  longitude_udeg: number;
}

/** A movement as a row of a board. `trouble` is an incident code, a finding or a state; null if nothing stops it. `adverse` is the worst that stands on its record, or else an answer that awaits a second source. `mass_g` was loaded, and `masses_g` says where that is now. A truck that would be stopped at the border has `obstacles`, and the kind of the first as its `trouble`. `held` says that this side holds it, whatever its state on the ledger. `alarm` says that an alarm awaits its answer. `verdict` also covers its declarations, imports and documents. Only `GET /v1/trips` gives it. */
export interface Trip {
  mrn: string;
  state: string;
  stage: string;
  milestone?: string;
  trouble?: string | null;
  held?: boolean;
  alarm?: boolean;
  adverse?: WorstFact | null;
  verdict?: TripVerdict | null;
  obstacles?: Array<Record<string, any>> | null;
  vehicle: string;
  /** Its tractors and trailers, including those that were exchanged. */
  plates?: Array<string>;
  truck: string;
  carrier: string;
  /** The carrier's own reference, for it and for customs. */
  request?: string | null;
  departure: string;
  destination: string;
  exit_post: string;
  entry_post: string;
  declarations: Array<string>;
  mass_g?: number | null;
  masses_g?: Record<string, number> | null;
  planned_ms: number;
  since_ms: number;
  deadline_ms?: number | null;
  position?: TripPosition | null;
}

/** The present verdict of a trip that has ended. It may repeat the last one, and only a certificate proves it. Attributes: id: Where to resume: the entry that may have changed the verdict, and the MRN. request: The reference under which the carrier asked for the trip. state: The movement's present state. It is `discharged` or `refused`, unless the ending has been undone. in_order: What your own certificate would say now: `yes`, `no`, `not_yet` or `not_shown`. */
export interface VerdictEvent {
  id: string;
  index: number;
  block_time_ms: number;
  mrn: string;
  vehicle: string;
  request: string | null;
  state: string;
  in_order: string;
}
