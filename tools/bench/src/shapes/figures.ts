/** The tables of the suite `shapes`. A ratio is taken within each round, and its median is shown. */
import { median } from "../compare.ts";
import type { Detail } from "../report/row.ts";
import type { ShapeName } from "./shapes.ts";

/** For each shape, the CPU microseconds of one operation in each round. */
export type Costs = ReadonlyMap<ShapeName, readonly number[]>;

export interface Column {
  readonly operation: string;
  readonly node: Costs;
  readonly embedded: Costs;
}

/** A table for each operation, and one that sums them up. */
export function figuresOf(columns: readonly Column[]): Detail[] {
  return [...columns.flatMap(tableOf), ...columns.map(summaryOf)];
}

/** A partitioned table has a composite key, so the last column shows the cost of its partitions alone. */
export function inMemoryFiguresOf(costs: Costs): Detail[] {
  return [...costs].map(([shape, rounds]) => ({
    "update by key in memory": shape,
    µs: shown(median(rounds)),
    "× plain": shown(timesPlain(costs, shape)),
    "× compositeKey": shown(ratioOf(rounds, costs.get("compositeKey")!)),
  }));
}

function tableOf({ operation, node, embedded }: Column): Detail[] {
  return [...node].map(([shape, rounds]) => ({
    [operation]: shape,
    "node µs": shown(median(rounds)),
    "node × plain": shown(timesPlain(node, shape)),
    "embedded µs": shown(median(embedded.get(shape)!)),
    "embedded × plain": shown(timesPlain(embedded, shape)),
    "node × embedded": shown(ratioOf(rounds, embedded.get(shape)!)),
  }));
}

function summaryOf({ operation, node, embedded }: Column): Detail {
  const shapes = [...node.keys()];
  const worst = shapes.reduce((a, b) => (timesPlain(node, b) > timesPlain(node, a) ? b : a));
  const meanOf = (ratio: (shape: ShapeName) => number) =>
    shown(Math.exp(shapes.reduce((sum, shape) => sum + Math.log(ratio(shape)), 0) / shapes.length));
  return {
    operation,
    "worst shape on the node": worst,
    "worst × plain": shown(timesPlain(node, worst)),
    "geometric mean × plain": meanOf((shape) => timesPlain(node, shape)),
    "geometric mean × embedded": meanOf((shape) => ratioOf(node.get(shape)!, embedded.get(shape)!)),
  };
}

function timesPlain(costs: Costs, shape: ShapeName): number {
  return ratioOf(costs.get(shape)!, costs.get("plain")!);
}

function ratioOf(rounds: readonly number[], others: readonly number[]): number {
  return median(rounds.map((cost, round) => cost / others[round]!));
}

function shown(value: number): number {
  return Number(value.toPrecision(3));
}
