// Combines what a slow transaction reads with how it ends, beside writers that never pause for long. None may
// starve (TX-21, TX-50, TX-56).

import type { ClusterTransaction, ClusterTransactOptions } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import {
  batch,
  EVEN,
  inCluster,
  numberIn,
  ODD,
  scanKeys,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const SLOW_MS = 1500;
const COLUMNS = { id: new Int32(), seat: new Int32() };
const Seat = rowType(COLUMNS, { key: "id", indexes: { bySeat: { on: ["seat"] } } });
const Indexed = rowType(COLUMNS, {
  key: "id",
  indexes: { bySeat: { on: ["seat"] }, byBoth: { on: ["seat", "id"] } },
});
const ONE_ROW = Seat.toBatch([{ id: 1, seat: 1 }]);
const OWN_ERROR = new Error("sold out");

type Step = (tx: ClusterTransaction) => unknown;

const seats = (tx: ClusterTransaction, key = EVEN) => tx.table(key, Seat);

const READS: Record<string, Step> = {
  "a row": (tx) => seats(tx).get(1),
  "an index": (tx) => seats(tx).by("bySeat").page({ reverse: true, limit: 1 }),
  "a count": (tx) => seats(tx).count(),
  "a table": (tx) => tx.read(EVEN),
  "a version": (tx) => tx.version(EVEN),
  "all keys": (tx) => scanKeys(tx),
};

const write: Step = (tx) => seats(tx).upsert({ id: 1, seat: 0 });
/** The refusal rests on a definition that was fetched outside the snapshot (RW-21). */
const writeDuplicates: Step = (tx) =>
  tx.upsert("other", Seat.toBatch([1, 2].map((seat) => ({ id: 1, seat }))));
const validate: Step = (tx) => tx.validate();
const fail: Step = () => Promise.reject(OWN_ERROR);

const ENDINGS: Record<string, [steps: Step[], options?: ClusterTransactOptions]> = {
  returns: [[]],
  "returns with readOnly": [[], { readOnly: true }],
  validates: [[validate]],
  "validates with readOnly": [[validate], { readOnly: true }],
  "validates and writes": [[validate, write]],
  "writes and validates": [[write, validate]],
  throws: [[fail]],
  "writes and throws": [[write, fail]],
  "writes in a block that fails": [
    [(tx) => tx.nested(async (inner) => [await write(inner), await fail(inner)]).catch(() => {})],
  ],
  "writes rows that are refused": [[writeDuplicates]],
  writes: [[write]],
  "writes under repeatable read": [[write], { isolation: "repeatable-read" }],
  "writes under read committed": [[write], { isolation: "read-committed" }],
  "writes another key": [[(tx) => tx.write("report", ONE_ROW)]],
  "replaces the table": [[(tx) => tx.write(EVEN, ONE_ROW)]],
  "replaces the table under read committed": [
    [(tx) => tx.write(EVEN, ONE_ROW)],
    { isolation: "read-committed" },
  ],
  "resolves by a function": [[(tx) => tx.write(EVEN, ONE_ROW, { onConflict: ({ mine }) => mine! })]],
  "deletes a range": [[(tx) => seats(tx).deleteRange({ from: [0] })]],
  "adds an index": [[(tx) => tx.defineTable(EVEN, Indexed)]],
  "ensures the table": [[(tx) => tx.ensure(EVEN)]],
};

/** Runs the body beside one client for each writer, and resolves with its error, if any. */
async function besideWriters(
  cluster: TestCluster,
  writers: readonly ((tx: ClusterTransaction, count: number) => unknown)[],
  body: Step,
  options: ClusterTransactOptions,
): Promise<unknown> {
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const create = (tx: ClusterTransaction) => {
    for (const key of [EVEN, ODD, "other"]) tx.defineTable(key, Seat);
    tx.write("head", batch(0));
  };
  await runtime.settle(session.transact(create));
  let isOver = false;
  const writing = writers.map(async (step) => {
    const writer = cluster.node(2).session();
    for (let count = 1; !isOver; count++) {
      await writer.transact((tx) => step(tx, count));
      await runtime.sleep(200);
    }
  });
  await runtime.elapse(500);
  const slow = session.transact(async (tx) => void (await body(tx)), options);
  const error = await runtime.settle(slow, 60_000).catch((error: unknown) => error);
  isOver = true;
  await runtime.settle(Promise.all(writing), 60_000);
  return error;
}

function writeRows(tx: ClusterTransaction, seat: number): void {
  for (const key of [EVEN, ODD]) for (const id of [1, 1 + seat]) seats(tx, key).upsert({ id, seat });
}

const CASES = Object.keys(READS)
  .slice(0, howMany(1, Object.keys(READS).length))
  .flatMap((read) => Object.keys(ENDINGS).map((ending) => [read, ending]));

test.each(CASES)("a slow transaction that reads %s and %s", (read, ending) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const [steps, options] = ENDINGS[ending]!;
    const body = async (tx: ClusterTransaction) => {
      await READS[read]!(tx);
      await cluster.runtime.sleep(SLOW_MS);
      await seats(tx, ODD).get(1);
      for (const step of steps) await step(tx);
    };
    const error = await besideWriters(cluster, [writeRows], body, { ...options, maxRetries: 5 });
    if (steps.includes(writeDuplicates)) expect(error).toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
    else expect(error).toBe(steps.includes(fail) ? OWN_ERROR : undefined);
  }),
);

test("a writer that validates early gets a claim for its whole duration", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const body = async (tx: ClusterTransaction) => {
      await seats(tx).get(1);
      for (const milliseconds of [400, 1500, 2500]) {
        await tx.validate();
        await cluster.runtime.sleep(milliseconds);
      }
      tx.write("report", ONE_ROW);
    };
    expect(await besideWriters(cluster, [writeRows], body, { maxRetries: 8 })).toBeUndefined();
  }));

test.for([
  ["reader", 2],
  ["writer", 7],
  ["blind writer", 7],
] as const)("a slow %s ends although each attempt uses another busy key", ([kind, maxRetries]) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const bucket = async (tx: ClusterTransaction) => `bucket/${numberIn(await tx.read("head"))}`;
    let [lastAt, longestMs] = [0, 0];
    const writers = [
      (tx: ClusterTransaction, count: number) => tx.write("head", batch(count)),
      async (tx: ClusterTransaction, count: number) => tx.write(await bucket(tx), batch(count)),
      (tx: ClusterTransaction) => {
        const now = cluster.runtime.now();
        longestMs = Math.max(longestMs, now - (lastAt || now));
        lastAt = now;
        tx.write("unrelated", ONE_ROW);
      },
    ];
    const body = async (tx: ClusterTransaction) => {
      const key = await bucket(tx);
      if (kind === "blind writer") tx.write(key, ONE_ROW);
      else await tx.read(key);
      await cluster.runtime.sleep(SLOW_MS);
      if (kind === "writer") tx.write("report", ONE_ROW);
    };
    expect(await besideWriters(cluster, writers, body, { maxRetries })).toBeUndefined();
    expect(longestMs).toBeLessThan(SLOW_MS / 3);
  }),
);
