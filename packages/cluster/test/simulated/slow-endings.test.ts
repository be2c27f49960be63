// Combines what a slow transaction reads with how it ends, beside writers that never pause for long. None may
// starve (TX-21, TX-50, TX-56).

import type { ClusterTransaction, ClusterTransactOptions } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { EVEN, inCluster, ODD, scanKeys } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const SLOW_MS = 1500;
const ATTEMPTS_MAX = 6;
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

const CASES = Object.keys(ENDINGS).flatMap((ending, i) => {
  const reads = Object.keys(READS);
  return Array.from({ length: howMany(1, reads.length) }, (_, j) => [reads[(i + j) % reads.length]!, ending]);
});

test.each(CASES)("a slow transaction that reads %s and %s", (read, ending) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const [steps, options] = ENDINGS[ending]!;
    const session = cluster.node(1).session();
    await runtime.settle(session.transact((tx) => [EVEN, ODD].map((key) => tx.defineTable(key, Seat))));
    let isOver = false;
    const writing = (async () => {
      const writer = cluster.node(2).session();
      for (let seat = 1; !isOver; seat++) {
        await writer.transact((tx) => {
          for (const key of [EVEN, ODD]) for (const id of [1, 1 + seat]) seats(tx, key).upsert({ id, seat });
        });
        await runtime.sleep(200);
      }
    })();
    await runtime.elapse(500);
    const body = async (tx: ClusterTransaction) => {
      await READS[read]!(tx);
      await runtime.sleep(SLOW_MS);
      await seats(tx, ODD).get(1);
      for (const step of steps) await step(tx);
    };
    const slow = session.transact(body, { ...options, maxRetries: ATTEMPTS_MAX - 1 });
    const error = await runtime.settle(slow, 60_000).catch((error: unknown) => error);
    isOver = true;
    await runtime.settle(writing, 60_000);
    expect(error).toBe(steps.includes(fail) ? OWN_ERROR : undefined);
  }),
);
