// The transactions that clients run against a cluster. They have a few shapes, use the keys of a seeded
// workload, and are executed in different modes.

import type { Key, MicroOp } from "../../history/index.ts";
import type { Workload } from "../../workloads/index.ts";
import type { Prng } from "../prng.ts";

/** A step of a transaction. A history shows `insert` and `page` as reads and writes. */
export type ClusterStep =
  | MicroOp
  /** Writes a key that must be absent. */
  | readonly ["insert", key: string, value: number]
  /** Reads up to `limit` keys from one end of the key range. */
  | readonly ["page", limit: number, isReverse: boolean];

/** How a client executes a transaction. */
export interface Manner {
  /** The pauses before each step and before the commit, in milliseconds. */
  readonly pausesMs: readonly number[];
  readonly consistency: "strict" | "snapshot" | "available";
  /**
   * How conflicts of its writes are resolved. With several writes, `ignore` does not apply to the first,
   * which determines the home shard.
   */
  readonly onConflict: "fail" | "replace" | "ignore";
  /**
   * The token that its session starts with: none, that of the client's last transaction, or the latest of all
   * clients.
   */
  readonly token: "none" | "own" | "latest";
  /** Where and when the commit is sent again under the same id. */
  readonly again: { readonly node: number; readonly afterMs: number } | undefined;
}

/** The probability of each execution mode of a transaction. */
export interface MannerOdds {
  /** The client pauses before some steps and before the commit, for `pauseMs` on average. */
  readonly slow: number;
  readonly pauseMs: number;
  /** A reader uses a snapshot of any replica. */
  readonly snapshot: number;
  /** A reader does a stale read from its node. Default 0. */
  readonly available?: number;
  /**
   * The session starts with the token of the client's last transaction, or with the latest of all clients.
   */
  readonly token: number;
  /** Conflicts of the writes are resolved instead of aborting the transaction. */
  readonly resolved: number;
  /** The commit is sent again under the same id through another node, `twiceMs` later on average. */
  readonly twice: number;
  readonly twiceMs: number;
}

type Shape = (workload: Workload, prng: Prng) => readonly ClusterStep[];

const SHAPES = {
  mixed: (workload) => workload.next().ops,
  one: (workload) => [workload.step("write")],
  pair: (workload) => {
    const first = workload.step("write");
    return [first, other(workload, "write", first[1] as Key)];
  },
  look: (workload) => {
    const first = workload.step("read");
    return [first, other(workload, "read", first[1] as Key)];
  },
  glance: (workload) => [workload.step("read")],
  aside: (workload) => {
    const write = workload.step("write");
    return [other(workload, "read", write[1] as Key), write];
  },
  "aside pair": (workload) => {
    const first = workload.step("write");
    const key = first[1] as Key;
    return [other(workload, "read", key), first, other(workload, "write", key)];
  },
  weigh: (workload) => {
    const write = workload.step("write");
    const key = write[1] as Key;
    return [other(workload, "read", key), other(workload, "read", key), write];
  },
  // If writers read what they overwrite, the history shows the order of all versions.
  skew: (workload) => {
    const write = workload.step("write");
    const key = write[1] as Key;
    return [other(workload, "read", key), ["r", key], write];
  },
  scan: (workload) => [workload.step("scan")],
  "scan and write": (workload) => [workload.step("scan"), workload.step("write")],
  "page and write": (workload, prng) => [
    ["page", prng.integer(1, 3), prng.chance(0.5)],
    workload.step("write"),
  ],
  insert: (workload, prng) => {
    const [, key, value] = workload.step("write");
    const insert = ["insert", String(key), Number(value)] as const;
    return prng.chance(0.5) ? [other(workload, "read", key as Key), insert] : [insert];
  },
  delete: (workload, prng) => {
    const removal = workload.step("delete");
    return prng.chance(0.5) ? [other(workload, "read", removal[1] as Key), removal] : [removal];
  },
  "read back": (workload) => {
    const write = workload.step("write");
    return [other(workload, "read", write[1] as Key), write, ["r", write[1] as Key]];
  },
} as const satisfies Record<string, Shape>;

export type ShapeName = keyof typeof SHAPES;

export function drawSteps(shape: ShapeName, workload: Workload, prng: Prng): readonly ClusterStep[] {
  const make: Shape = SHAPES[shape];
  return make(workload, prng);
}

/** Whether the steps contain no write. */
export function isReading(steps: readonly ClusterStep[]): boolean {
  return steps.every(([kind]) => kind === "r" || kind === "scan" || kind === "page");
}

export function drawManner(
  odds: MannerOdds,
  steps: readonly ClusterStep[],
  nodes: number,
  prng: Prng,
): Manner {
  const isSlow = prng.chance(odds.slow);
  const pause = () => (isSlow && prng.chance(0.5) ? Math.round(prng.exponential(odds.pauseMs)) : 0);
  const isStaleRead = odds.available !== undefined && isReading(steps) && prng.chance(odds.available);
  const isSnapshot = !isStaleRead && isReading(steps) && prng.chance(odds.snapshot);
  const isTwice = prng.chance(odds.twice);
  const writes = steps.filter(([kind]) => kind === "w" || kind === "delete").length;
  return {
    pausesMs: [...steps.map(pause), pause()],
    consistency: isStaleRead ? "available" : isSnapshot ? "snapshot" : "strict",
    onConflict: writes > 0 && prng.chance(odds.resolved) ? resolution(prng) : "fail",
    token: isSnapshot || prng.chance(odds.token) ? prng.pick(["own", "latest", "latest"] as const) : "none",
    again: isTwice
      ? { node: prng.integer(1, nodes), afterMs: Math.round(prng.exponential(odds.twiceMs)) }
      : undefined,
  };
}

function resolution(prng: Prng): "replace" | "ignore" {
  return prng.chance(0.7) ? "ignore" : "replace";
}

/** A step at another key, if a few random draws find one. */
function other(workload: Workload, kind: "read" | "write", key: Key): MicroOp {
  let step = workload.step(kind);
  for (let tries = 0; tries < 4 && step[1] === key; tries += 1) step = workload.step(kind);
  return step;
}
