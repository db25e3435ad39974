// The data of a report that the page reads. `ReportData` and `ReportPage` in `report/html` document the fields.

export type Time = number;

export type Span = [Time, Time];

/** A time that takes only as much room on the axis as one of the length `width`. */
export interface Fold {
  start: Time;
  end: Time;
  width: number;
}

export interface View {
  start: Time;
  end: Time;
  folds: Fold[];
}

/** A position in a drawing, in pixels. */
export type Point = [number, number];
export type Line = [Point, Point];
export type Box = Record<"left" | "right" | "top" | "bottom", number>;

export interface Report {
  info: {
    workload: string;
    is_simulated: boolean;
    reproduce: string | null;
    options: unknown;
    shrunk: Record<"left" | "original", { operations: number }> | null;
    whole_run: string | null;
    turning_point: { curve: [number, number][] } | null;
  };
  version: string;
  seed: string;
  verdict: "valid" | "invalid" | "unknown" | "running";
  explanations: string[];
  errors: string[];
  maelstrom_would: string[];
  warnings: string[];
  nodes: string[];
  concurrency: number;
  end: Time;
  evidence: number[];
  cycle: Cycle | null;
  linearization_failure: { suspects: { index: number; failed: boolean }[] } | null;
  totals: Record<"operations" | "messages", string> &
    Record<"bytes" | "propagation" | "stable_latencies", string | null>;
  faults: Fault[];
  charts: {
    bucket: Time;
    latency: { f: string; quantile: number; points: [number, Time][] }[];
    rate: { f: string; outcome: Outcome; per_s: number[] }[];
  };
  operations: Operation[];
  messages: MessageColumns;
  propagation: Propagation | null;
  turning_point: string;
  headline: string;
  story: Step[];
  logs: { time: Time; node: string; text: string }[];
  log_files: LogFile[];
  log_lead: Time;
  states: { texts: string[]; steps: [Time, number, number, number][] };
  table: { events: TableEvent[]; bands: Band[]; failure: Band | null };
  by_hand: Controls | null;
  left_out: string[];
  statuses: StatusChange[];
  legal_order: LegalOrder | null;
  labels: Labels;
  client_names: Record<number, string>;
  bytes: { total: number; "per-op": number | null; types: { type: string; messages: number; bytes: number }[] } | null;
  menu: Menu | null;
  file: { name: string; unit: string | null } | null;
}

/** Messages are given by their positions. */
export interface TableEvent {
  time: Time;
  node: string;
  step: number | null;
  texts: [number | null, number | null];
  message: number | null;
  timer: string;
  start: string | null;
  replies: number[];
  status: string | null;
  lateness: string | null;
  isFailing: boolean;
}

export interface Band {
  time: Time;
  until: Time | null;
  text: string;
  kind: "fault" | "phase" | "failure";
}

export interface Labels {
  faults: Partial<Record<string, { kind: "window" | "change" | "message" | "copy"; label: string }>>;
  errors: Partial<Record<number, string>>;
  same_as_headline: string[];
  does_not_repeat: boolean;
  is_of_other_run: boolean;
  failed_nodes: string[];
}

export interface LogFile {
  node: string;
  path: string;
  is_linked: boolean;
  bytes: number;
  end: string;
  is_cut: boolean;
}

export interface MenuEntry {
  subject: string;
  name: string;
  route: string | null;
  fields: string | null;
  actions: Anchor[];
}

export interface Anchor {
  label: string;
  title: string;
  address: string;
}

export interface StatusChange {
  time: Time;
  node: string;
  status: string;
}

export interface Cycle {
  transactions: { name: string; index: number }[];
  edges: Edge[];
}

export interface LegalOrder {
  object: string;
  earlier: number;
  first_state: string;
  placed: { interval: Interval; state: string }[];
  is_longest: boolean;
  misfit: Interval;
  unplaced: Interval[];
}

/** Its ends are indices of the history. */
export interface Interval {
  invoked: number;
  completed: number | null;
  process: string;
  label: string;
}

export interface Menu {
  /** The links along the failing run of the test. */
  follow: Anchor[];
  next: MenuEntry[];
  path: Anchor[];
  others: Anchor[];
  /** The steps of the timed run that the debugger continues. */
  earlier: { listed: [Time, string][]; unlisted: number };
  /** The headline of the failing run that was opened. */
  failure: string | null;
}

/** Pairs are texts with addresses. */
export interface Controls {
  at: string;
  text: [string, string | null] | null;
  further: [string, string][];
  first_step: number;
  requests: string[];
  test: string;
  problem: string;
}

export type Outcome = "ok" | "info" | "fail";

export interface Edge {
  from: number;
  to: number;
  kind: string;
  why: string;
}

export interface Fault {
  what: string;
  node: string | null;
  start: Time;
  end: Time | null;
  stops: { end: number; links: [string[], string[]][] } | null;
}

export interface Operation {
  index: number;
  process: number;
  node: number;
  f: string;
  invoked: Time;
  completed: Time | null;
  outcome: Outcome;
  value: string;
  result: string | null;
  error: string | null;
}

export interface MessageColumns {
  total: number;
  types: { kind: string; sent: number; by_timers: number; ends: number[]; copies: number; in_flight: number }[];
  pairs: [string, string, number][];
  words: string[];
  id: number[];
  sent: Time[];
  took: Time[];
  end: number[];
  src: number[];
  dest: number[];
  kind: number[];
  text: number[];
  cause: number[];
  handled: number[];
  answers: number[];
  operation: number[];
  bodies: [number, string][];
  /** Further outcomes of duplicated messages: the number, the outcome, and the time until then. */
  further_ends: [number, number, Time][];
}

export interface Propagation {
  participants: string[];
  values: { value: number; operation: number; added: Time; reached: [number, Time, number][]; carried: number[] }[];
  members: number[];
  half: [number, Time][];
  all: [number, Time][];
  trace: { value: number; stopped: [number, number][] } | null;
}

export interface Step {
  time: Time;
  text: string;
  target: { kind: "run" } | { kind: "operation" | "message"; id: number } | { kind: "node"; id: string };
}

/** What is selected. Times are in µs, and a `step` is the position of the state that is shown with it. */
export type Selected =
  | { kind: "message" | "operation" | "value"; id: number; time?: Time; step?: number }
  | { kind: "node"; id: string; time: Time; step?: number }
  | { kind: "time"; time: Time };
