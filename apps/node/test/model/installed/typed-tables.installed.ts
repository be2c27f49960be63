/** Calls an app with tables of every type on the installed command, and compares the results with maps. */
import { Random, TYPE_CASES } from "@khonsu/testkit/internal";
import { expect, test } from "vitest";
import { VIOLATED } from "../sqlite-model.ts";
import { InstalledNode } from "./installed-node.ts";
import type { makeApp, Operation } from "./typed-app.ts";

type Kind = Operation["kind"];

const BLIND: readonly Kind[] = ["insert", "upsert", "delete"];
const READING: readonly Kind[] = ["update", "get", "count", "page"];
/** Fewer than the open calls of one address. */
const TABLES_AT_ONCE = 32;

/** Applies the operation to the rows of its table, and returns its result. */
function apply(rows: Map<number, number>, { kind, id, value }: Operation): unknown {
  switch (kind) {
    case "insert":
    case "upsert":
      return kind === "insert" && rows.has(id) ? VIOLATED : void rows.set(id, value);
    case "update":
      return rows.has(id) && Boolean(rows.set(id, value));
    case "delete":
      return void rows.delete(id);
    case "get":
      return rows.has(id) ? [id, rows.get(id)] : undefined;
    case "count":
      return [...rows.values()].filter((each) => each === value).length;
    case "page":
      return [...rows].sort(([a], [b]) => a - b);
  }
}

test("an app writes and reads tables of every type and key, also after a reload and a restart", async () => {
  const node = await InstalledNode.start<ReturnType<typeof makeApp>>("typed-app.ts");
  const random = new Random(Number(process.env.KHONSU_SEED ?? 1));
  const tables = (await node.api.tables()).map((table) => ({ ...table, rows: new Map<number, number>() }));
  expect(tables.filter(({ name, valueCount }) => valueCount < 2 && !name.includes("/Null"))).toEqual([]);
  expect(tables.length).toBeGreaterThan(4 * TYPE_CASES.length);

  async function perform({ name, valueCount, rows }: (typeof tables)[number], kinds: Kind[]): Promise<void> {
    const operations = kinds.map((kind): Operation => {
      return {
        table: name,
        kind,
        id: random.below(valueCount || 1),
        value: random.below(valueCount + 1) - 1,
      };
    });
    for (const operation of operations) {
      const result = await node.api.run(operation).catch(async (error) => {
        const cause = (await node.causeOf(error)) as { code?: string };
        return cause.code === VIOLATED ? VIOLATED : String(cause);
      });
      expect(result, JSON.stringify(operation)).toEqual(apply(rows, operation));
    }
  }

  for (const next of [() => node.reload(), () => node.restart(), async () => {}]) {
    for (let at = 0; at < tables.length; at += TABLES_AT_ONCE) {
      const kinds = (): Kind[] => [...random.shuffle(BLIND), "upsert", ...random.shuffle(READING)];
      await Promise.all(tables.slice(at, at + TABLES_AT_ONCE).map((table) => perform(table, kinds())));
    }
    await next();
  }
});
