// Tests the key of an upsert that names none, and `ignore` beside an append, through sessions (TX-44, TX-45).

import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32, type RecordBatch, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const Login = rowType({ email: new Utf8(), id: new Int32() }, { key: "email" });

/** The ids by address. */
type Logins = Readonly<Record<string, number>>;
type Body = (tx: ClusterTransaction, key: string) => unknown;

const logins = (rows: Logins): RecordBatch =>
  Login.toBatch(Object.entries(rows).map(([email, id]) => ({ email, id })));

async function read(tx: ClusterTransaction, key: string): Promise<Logins> {
  const rows = Login.rows((await tx.read(key))!);
  const found = Object.fromEntries(rows.map(({ email, id }) => [email, id]));
  expect(Object.keys(found)).toHaveLength(rows.length);
  return found;
}

const upsert =
  (rows: Logins, keyColumn?: string): Body =>
  (tx, key) =>
    tx.upsert(key, logins(rows), keyColumn === undefined ? {} : { keyColumn });
const byRow =
  (email: string, id: number): Body =>
  (tx, key) =>
    tx.table(key, Login).upsert({ email, id });
const append =
  (rows: Logins): Body =>
  (tx, key) =>
    tx.append(key, logins(rows));

function withSession(run: (session: ClusterSession) => Promise<void>): Promise<void> {
  return inCluster({ nodes: 1, shards: 1 }, (cluster) =>
    cluster.runtime.settle(run(cluster.node(1).session())),
  );
}

const many = Object.fromEntries(Array.from({ length: 4097 }, (_, i) => [`n${i}`, i]));

/** The writes of one transaction to a table with the row `a: 7`, and the rows afterwards. */
const UPSERTS: readonly (readonly [string, readonly Body[], Logins])[] = [
  ["one", [upsert({ b: 7 })], { a: 7, b: 7 }],
  ["existing", [upsert({ a: 8 })], { a: 8 }],
  ["equal ids", [upsert({ b: 1, c: 1 })], { a: 7, b: 1, c: 1 }],
  ["several", [upsert({ b: 1 }), upsert({ c: 1 }), upsert({ b: 7 })], { a: 7, b: 7, c: 1 }],
  ["large", [upsert(many)], { a: 7, ...many }],
  ["after a row", [byRow("b", 1), upsert({ c: 1 })], { a: 7, b: 1, c: 1 }],
  ["before a row", [upsert({ b: 7 }), byRow("c", 7)], { a: 7, b: 7, c: 7 }],
  ["between appends", [append({ b: 1 }), upsert({ c: 7 }), append({ d: 2 })], { a: 7, b: 1, c: 7, d: 2 }],
  ["before a named key", [upsert({ b: 7 }), upsert({ b: 8 }, "email")], { a: 7, b: 8 }],
];

test("an upsert goes by the primary key", () =>
  withSession(async (session) => {
    for (const [name, writes, expected] of UPSERTS) {
      for (const manner of ["blind", "read back", "declared"]) {
        const key = `${name}, ${manner}`;
        if (manner === "declared") await session.transact((tx) => tx.defineTable(key, Login));
        await session.transact((tx) => byRow("a", 7)(tx, key));
        await session.transact(async (tx) => {
          for (const write of writes) write(tx, key);
          if (manner === "read back") expect(await read(tx, key), key).toEqual(expected);
        });
        expect(await session.transact((tx) => read(tx, key)), key).toEqual(expected);
      }
    }
  }));

test("in a table without a primary key a named key column applies, and otherwise the default", () =>
  withSession(async (session) => {
    const replace: Body = (tx, key) => tx.write(key, logins({ a: 7 }));
    const cases = [
      [upsert({ b: 7 }, "id"), append({ c: 1 })],
      [replace, upsert({ b: 7, c: 1 })],
    ];
    for (const [key, writes] of Object.entries(cases)) {
      await session.transact((tx) => upsert({ a: 7 }, "email")(tx, key));
      await session.transact((tx) => {
        for (const write of writes) write(tx, key);
      });
      expect(await session.transact((tx) => read(tx, key))).toEqual({ b: 7, c: 1 });
    }
  }));

test("blind upserts stay blind, and go by the key of a table that is created before their commit", () =>
  withSession(async (session) => {
    const tx = session.begin();
    upsert({ b: 7 })(tx, "t");
    upsert({ c: 8 })(tx, "t");
    await tx.nested(async () => {});
    await session.transact((other) => byRow("a", 7)(other, "t"));
    await tx.commit();
    expect(await session.transact((other) => read(other, "t"))).toEqual({ a: 7, b: 7, c: 8 });
  }));

test.each(["serializable", "repeatable-read"] as const)(
  "%s: ignore drops only the rows that an append has added",
  (isolation) =>
    withSession(async (session) => {
      const cases = [
        [byRow("b", 1), byRow("c", 1)],
        [upsert({ b: 1, c: 1 })],
        [byRow("b", 1), upsert({ c: 1 })],
        [upsert({ b: 1 }), byRow("c", 1)],
      ];
      for (const [key, writes] of Object.entries(cases)) {
        await session.transact((tx) => byRow("a", 7)(tx, key));
        const tx = session.begin({ isolation, onConflict: "ignore" });
        await tx.has("settings");
        for (const write of writes) write(tx, key);
        await session.transact((other) => append({ b: 2 })(other, key));
        await tx.commit();
        expect(tx.ignoredKeys).toEqual([key]);
        expect(await session.transact((other) => read(other, key)), key).toEqual({ a: 7, b: 2, c: 1 });
      }
    }),
);

test("a write that append resolves goes by the table's key", () =>
  withSession(async (session) => {
    for (const key of ["working", "declared"]) {
      if (key === "declared") await session.transact((tx) => tx.defineTable(key, Login));
      await session.transact((tx) => byRow("a", 2)(tx, key));
      const tx = session.begin({ onConflict: "append" });
      await tx.has("settings");
      tx.write(key, logins({ a: 1, c: 7 }));
      await session.transact((other) => byRow("b", 7)(other, key));
      await tx.commit();
      expect(await session.transact((other) => read(other, key)), key).toEqual({ a: 1, b: 7, c: 7 });
    }
  }));
