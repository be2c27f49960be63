// The isolation levels, each defined by the anomalies that it forbids (docs/internals/spec/anomalies.md,
// AN-20).
//
// Sources: Adya 1999 for PL-1, PL-2, PL-CS, PL-SI and PL-3; Cerone & Gotsman 2018 for snapshot isolation as
// "no cycle without two adjacent antidependencies"; Kingsbury & Alvaro 2020 for the session and real-time
// variants.
import { type AnomalyKind, CYCLE_KINDS, type CycleKind, type DirectKind } from "./anomaly.ts";

export const MODELS = [
  "read-uncommitted",
  "read-committed",
  "cursor-stability",
  "snapshot-isolation",
  "serializable",
  "strong-session-snapshot-isolation",
  "strong-session-serializable",
  "strong-snapshot-isolation",
  "strict-serializable",
] as const;

/**
 * An isolation level. `repeatable-read` is accepted for `snapshot-isolation`, because Khonsu uses that name.
 */
export type Model = (typeof MODELS)[number];

/** Which orders count as dependencies besides the data. */
export type OrderLevel = "data" | "process" | "realtime";

const ALWAYS: readonly DirectKind[] = ["internal", "duplicate-elements", "phantom-value"];
const COMMITTED: readonly DirectKind[] = [...ALWAYS, "G1a", "G1b", "incompatible-order"];
const SNAPSHOT: readonly DirectKind[] = [
  ...COMMITTED,
  "non-repeatable-read",
  "lost-update",
  "concurrent-update",
];
const SNAPSHOT_CYCLES: readonly CycleKind[] = ["G0", "G1c", "G-single", "G-nonadjacent"];

interface Definition {
  readonly direct: readonly DirectKind[];
  readonly cycles: readonly CycleKind[];
  readonly level: OrderLevel;
}

const DEFINITIONS: Record<Model, Definition> = {
  "read-uncommitted": { direct: ALWAYS, cycles: ["G0"], level: "data" },
  "read-committed": { direct: COMMITTED, cycles: ["G0", "G1c"], level: "data" },
  "cursor-stability": { direct: [...COMMITTED, "lost-update"], cycles: ["G0", "G1c"], level: "data" },
  "snapshot-isolation": { direct: SNAPSHOT, cycles: SNAPSHOT_CYCLES, level: "data" },
  serializable: { direct: SNAPSHOT, cycles: CYCLE_KINDS, level: "data" },
  "strong-session-snapshot-isolation": { direct: SNAPSHOT, cycles: SNAPSHOT_CYCLES, level: "process" },
  "strong-session-serializable": { direct: SNAPSHOT, cycles: CYCLE_KINDS, level: "process" },
  "strong-snapshot-isolation": { direct: SNAPSHOT, cycles: SNAPSHOT_CYCLES, level: "realtime" },
  "strict-serializable": { direct: SNAPSHOT, cycles: CYCLE_KINDS, level: "realtime" },
};

/** The model with that name. @throws {RangeError} for an unknown name */
export function modelNamed(name: string): Model {
  if (name === "repeatable-read") return "snapshot-isolation";
  const found = MODELS.find((model) => model === name);
  if (found === undefined) throw new RangeError(`Unknown model ${name}; the models are ${MODELS.join(", ")}`);
  return found;
}

/** The orders that are needed to check a model. */
export function levelOf(model: Model): OrderLevel {
  return DEFINITIONS[model].level;
}

/** All anomalies that the model forbids. */
export function proscribedBy(model: Model): ReadonlySet<AnomalyKind> {
  const { direct, cycles, level } = DEFINITIONS[model];
  const process = level === "data" ? [] : cycles.map((kind): AnomalyKind => `${kind}-process`);
  const realtime = level === "realtime" ? cycles.map((kind): AnomalyKind => `${kind}-realtime`) : [];
  return new Set<AnomalyKind>([...direct, ...cycles, ...process, ...realtime]);
}

/**
 * The models that none of the found anomalies rules out, weakest first. Models that need orders other than
 * those of `level` are left out.
 */
export function modelsNotRuledOut(found: Iterable<AnomalyKind>, level: OrderLevel): Model[] {
  const kinds = [...found];
  const levels: readonly OrderLevel[] = ["data", "process", "realtime"];
  return MODELS.filter((model) => {
    if (levels.indexOf(levelOf(model)) > levels.indexOf(level)) return false;
    const proscribed = proscribedBy(model);
    return !kinds.some((kind) => proscribed.has(kind));
  });
}
