/** What one feature of a table adds to the CPU time of an operation, on a node and in an embedded store. */
import { Child } from "../child.ts";
import { startAppNode } from "../cluster/khonsu-cluster.ts";
import { compare, type Subject } from "../compare.ts";
import type { Progress } from "../progress.ts";
import { count } from "../report/count.ts";
import type { MeasuredRow, SuiteResult } from "../report/row.ts";
import { type Column, figuresOf, inMemoryFiguresOf } from "../shapes/figures.ts";
import { CALLERS, type ShapeOperation } from "../shapes/shape-driver.ts";
import type { FromShapes, StoreSpec, ToShapes } from "../shapes/shape-process.ts";
import { SHAPE_NAMES, type ShapeName } from "../shapes/shapes.ts";
import { temporaryDirectory } from "../temporary-directory.ts";
import { measureGroups } from "./groups.ts";
import type { SuiteOptions } from "./suite.ts";

export interface ShapesPlan {
  readonly rows: number;
  readonly rounds: number;
  /** Of one function on one shape in a round. */
  readonly calls: number;
  readonly progress: Progress;
}

const FULL = { rows: 10_000, rounds: 5, calls: 2000 };
const QUICK = { rows: 2000, rounds: 3, calls: 300 };

/** With their counts in proportion to the plan's calls. Inserts come last, since the tables then grow. */
const OPERATIONS = [
  ["query", 1],
  ["update", 1],
  ["rerun", 1],
  ["transaction", 0.25],
  ["insert", 1],
] as const;
const IN_MEMORY_FACTOR = 100;
const IN_MEMORY: readonly ShapeName[] = [
  "plain",
  "checkOnAssigned",
  "checkOnUnassigned",
  "compositeKey",
  "partitions",
  "checkAndPartitions",
];

const GROUPS = { "node-and-embedded": nodeAndEmbedded, "in-memory": inMemory };

/** The values of `--only`. */
export const SHAPE_GROUPS: readonly string[] = Object.keys(GROUPS);

export function shapes({ quick, only, rows, progress }: SuiteOptions): Promise<SuiteResult> {
  const plan = quick ? QUICK : FULL;
  return measureShapes({ ...plan, rows: rows ?? plan.rows, progress }, only);
}

export async function measureShapes(plan: ShapesPlan, only?: string): Promise<SuiteResult> {
  return {
    ...(await measureGroups(GROUPS, only, plan)),
    notes: [
      `All times and rates are of CPU time. Each table starts with ${count(plan.rows)} rows.`,
      `The node and the embedded store beside it are durable, and have ${CALLERS} callers.`,
      "The time on a node includes that of the client only for an interactive transaction.",
    ],
  };
}

async function nodeAndEmbedded(plan: ShapesPlan): Promise<SuiteResult> {
  await using resources = new AsyncDisposableStack();
  const { addresses } = await startAppNode(resources, new URL("../shapes/shapes-app.ts", import.meta.url));
  const directory = await temporaryDirectory(resources, "shapes");
  const node = await load(resources, { kind: "node", addresses }, SHAPE_NAMES, plan);
  const embedded = await load(resources, { kind: "embedded", directory }, SHAPE_NAMES, plan);
  const rows: MeasuredRow[] = [];
  const columns: Column[] = [];
  for (const [operation, factor] of OPERATIONS) {
    const column = { operation, node: new Map(), embedded: new Map() };
    const subjects = SHAPE_NAMES.flatMap((shape) => [
      subjectOf("on a node", node, operation, shape, column.node),
      subjectOf("embedded", embedded, operation, shape, column.embedded),
    ]);
    rows.push(...(await measure(operation, subjects, factor, plan)));
    columns.push(column);
  }
  for (const store of [node, embedded]) await store.call({ kind: "audit" });
  return { rows, details: figuresOf(columns) };
}

async function inMemory(plan: ShapesPlan): Promise<SuiteResult> {
  await using resources = new AsyncDisposableStack();
  const store = await load(resources, { kind: "embedded" }, IN_MEMORY, plan);
  const costs = new Map<ShapeName, number[]>();
  const subjects = IN_MEMORY.map((shape) => subjectOf("in memory", store, "update by key", shape, costs));
  const rows = await measure("update by key", subjects, IN_MEMORY_FACTOR, plan);
  await store.call({ kind: "audit" });
  return { rows, details: inMemoryFiguresOf(costs) };
}

type ShapeProcess = Child<ToShapes, FromShapes>;

async function load(
  resources: AsyncDisposableStack,
  spec: StoreSpec,
  shapes: readonly ShapeName[],
  { rows, progress }: ShapesPlan,
): Promise<ShapeProcess> {
  const store: ShapeProcess = new Child("shapes/shape-process.ts");
  resources.defer(() => store.end({ kind: "close" }));
  progress.plan(1);
  progress.step(`loading the tables: ${spec.kind}`);
  await store.call({ kind: "load", spec, shapes, rows });
  return store;
}

function measure(
  name: string,
  subjects: Subject[],
  factor: number,
  plan: ShapesPlan,
): Promise<MeasuredRow[]> {
  const operations = Math.ceil(plan.calls * factor);
  const each = { name, subjects, operations, slice: operations, warmUp: operations };
  return compare([each], { suite: "shapes", ...plan });
}

/** @param costs receives the measured rounds, without the one that warms the subject up */
function subjectOf(
  where: string,
  store: ShapeProcess,
  operation: ShapeOperation,
  shape: ShapeName,
  costs: Map<ShapeName, number[]>,
): Subject {
  const rounds: number[] = [];
  let nowMs = 0;
  const run = async (count: number) => {
    const { microseconds } = await store.call({ kind: "measure", operation, shape, count });
    nowMs += (microseconds! * count) / 1000;
    rounds.push(microseconds!);
  };
  const close = () => void costs.set(shape, rounds.slice(1));
  return { name: `khonsu ${where}, ${shape}`, prepare: () => ({ run, now: () => nowMs, close }) };
}
