/**
 * The cost of live queries for a writer, the cost of a durable change in a browser, and the size of bundles.
 */
import { setTimeout } from "node:timers/promises";
import { Khonsu, rowType } from "@khonsu/core";
import { Float64, Int32 } from "apache-arrow";
import { bundleSizes } from "../browser/bundle-size.ts";
import { inBrowser } from "../browser/row-change.ts";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import type { SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const Account = rowType({ id: new Int32(), balance: new Float64() }, { key: "id" });

export const SUBJECTS = {
  none: "no live queries",
  commits: "a live query on each row, the commits alone",
  all: "a live query on each row, with their reruns",
  khonsu: "khonsu on IndexedDB",
  dexie: "dexie, strict durability",
} as const;

export interface Counts {
  commits: number;
  reruns: number;
}

export async function live({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const counts = { commits: 0, reruns: 0 };
  const inChromium: BenchCase = {
    name: "change a row of 100,000 in Chromium",
    operations: quick ? 200 : 1000,
    slice: 100,
    subjects: [inBrowser(SUBJECTS.khonsu, "khonsu", 100_000), inBrowser(SUBJECTS.dexie, "dexie", 100_000)],
  };
  const cases = [commitCase(10_000, quick ? 20_000 : 50_000, counts), inChromium];
  const rows = await compare(cases, { suite: "live", rounds: quick ? 5 : 9, progress });
  return { rows, details: [{ ...counts }, ...(await bundleSizes())] };
}

/** Each commit of a slice changes another row, so each one wakes a query. */
export function commitCase(rows: number, operations: number, counts: Counts): BenchCase {
  return {
    name: `commit of one row of ${rows.toLocaleString("en")}, in memory`,
    operations,
    slice: rows / 10,
    subjects: (["none", "commits", "all"] as const).map((kind) => writer(kind, rows, counts)),
  };
}

function writer(kind: "none" | "commits" | "all", rows: number, counts: Counts): Subject {
  return {
    name: SUBJECTS[kind],
    prepare: async () => {
      const db = await Khonsu.open();
      await db.transact((tx) => {
        tx.defineTable("accounts", Account);
        for (let id = 0; id < rows; id++) tx.table("accounts", Account).upsert({ id, balance: 0 });
      });
      const queries = kind === "none" ? 0 : rows;
      for (let id = 0; id < queries; id++) void follow(db, id, counts);
      const settle = async () => {
        do await setTimeout(1);
        while (db.stats().parkedTransactions < queries);
      };
      await settle();
      let done = 0;
      return {
        run: async (operations) => {
          for (let i = 0; i < operations; i++) {
            const id = (++done * 7919) % rows;
            await db.transact((tx) => tx.table("accounts", Account).update(id, { balance: done }));
          }
          if (queries > 0) counts.commits += operations;
          if (kind === "all") await settle();
        },
        settle,
        close: () => db.close(),
      };
    },
  };
}

async function follow(db: Khonsu, id: number, counts: Counts): Promise<void> {
  const query = db.live((tx) => tx.table("accounts", Account).get(id));
  await query.next();
  for await (const _ of query) counts.reruns++;
}
