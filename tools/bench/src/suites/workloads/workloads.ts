/**
 * SmallBank and YCSB A to F, on the embedded store and on three processes with synced writes.
 *
 * The suites measure the commits per second of callers that begin a transaction when their last one is
 * acknowledged. After each run the store is checked against the workload's conditions. The same workload runs
 * on both kinds of store, each time in a process of its own.
 */
import type { MeasuredRow, SuiteResult } from "../../report/row.ts";
import type { SmallBankOptions } from "../../workloads/smallbank.ts";
import type { YcsbLetter } from "../../workloads/ycsb.ts";
import type { Measure, SuiteOptions } from "../suite.ts";
import type { WorkloadCase } from "./workload-case.ts";
import { onCluster } from "./workload-on-cluster.ts";
import { onEmbedded } from "./workload-on-embedded.ts";

const NOTES = [
  "Embedded is one process in memory, with 16 callers whose transactions interleave at each await. SQLite in memory and lmdb without syncing run the same bodies one transaction at a time.",
  "Three nodes are three processes on loopback, where a majority syncs each write before it is acknowledged. Another process drives them, with a session for each transaction in flight.",
  "etcd runs the same bodies: one call compares the revisions of the keys read and applies the writes. The scans of YCSB E have no counterpart there.",
  "A transaction counts once it has committed, however often it was retried.",
];

export const smallBank: Measure = (options) => {
  const { quick } = options;
  const of = (name: string, own: SmallBankOptions) => ({
    name: `SmallBank, ${name}`,
    spec: { kind: "smallbank", options: own } as const,
    embedded: quick ? 10_000 : 30_000,
  });
  return runWorkloads("smallbank", options, [
    {
      ...of("10,000 customers", {}),
      cluster: quick ? { 1: 300, 16: 1500, 64: 3000 } : { 1: 600, 16: 4000, 64: 8000 },
      warm: 4000,
    },
    {
      ...of("100 customers, all hot", { customers: 100, hot: 10, hotShare: 0.9 }),
      cluster: quick ? { 1: 200, 16: 200, 64: 300 } : { 1: 500, 16: 500, 64: 1000 },
      warm: 500,
    },
  ]);
};

const LETTERS: readonly YcsbLetter[] = ["A", "B", "C", "D", "E", "F"];

/**
 * The number of transactions relative to YCSB B. A transaction of E returns some 200 records in place of 4,
 * and those of A and F contend for the same few records.
 */
const PARTS: Readonly<Record<YcsbLetter, number>> = { A: 0.25, B: 1, C: 1, D: 1, E: 0.05, F: 0.25 };

export const ycsb: Measure = (options) => {
  const { quick } = options;
  const cases = LETTERS.map((letter): WorkloadCase => {
    const most = (count: number) => Math.ceil(count * PARTS[letter]);
    const alone = (count: number) => Math.ceil(count * Math.sqrt(PARTS[letter]));
    return {
      name: `YCSB ${letter}, 10,000 records, 4 operations a transaction`,
      spec: { kind: "ycsb", letter, records: 10_000 },
      embedded: alone(quick ? 4000 : 20_000),
      cluster: quick
        ? { 1: alone(200), 16: most(800), 64: most(1500) }
        : { 1: alone(400), 16: most(2000), 64: most(4000) },
      warm: most(2000),
    };
  });
  return runWorkloads("ycsb", options, cases);
};

export async function runWorkloads(
  suite: string,
  { quick, progress }: SuiteOptions,
  cases: readonly WorkloadCase[],
): Promise<SuiteResult> {
  const rows: MeasuredRow[] = [];
  const options = { suite, rounds: quick ? 3 : 5, progress };
  for (const run of [onEmbedded, onCluster]) {
    for (const each of cases) rows.push(...(await run(each, options)));
  }
  return { rows, notes: NOTES, details: [] };
}
