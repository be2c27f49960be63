/** A read or write by key in a partitioned table, beside the same in an ordinary one. */
import { connectApp } from "@khonsu/app/client";
import { Khonsu, type Row, type RowType, rowType, type Store, type TransactionContext } from "@khonsu/core";
import { connectCluster } from "@khonsu/transport-connect";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { startAppNode } from "../cluster/khonsu-cluster.ts";
import { type BenchCase, type CompareOptions, compare, type Prepared } from "../compare.ts";
import { concurrently } from "../concurrently.ts";
import type { MeasuredRow } from "../report/row.ts";
import type accountsApp from "./accounts-app.ts";
import { TABLES, type TableName } from "./accounts-app.ts";

const ROWS = 100_000;
const CALLERS = 64;
const NAMES: readonly TableName[] = ["partitioned", "ordinary"];

type Body = (table: TableName, id: number) => (tx: TransactionContext) => unknown;

const BODIES: Readonly<Record<string, Body>> = {
  get: (table, id) => (tx) => tx.table(table, TABLES[table]).get(id),
  update: (table, id) => (tx) => tx.table(table, TABLES[table]).update(id, { balance: id }),
  upsert: (table, id) => (tx) => tx.table(table, TABLES[table]).upsert({ id, owner: "someone", balance: id }),
};

const SHOPS = 1000;
const columns = { shop: new Int32(), id: new Int32(), owner: new Utf8(), balance: new Float64() };
/** The usual key of a partitioned table. The other tables have the key that suits an ordinary table best. */
const BY_SHOP = {
  partitioned: rowType(columns, { key: ["shop", "id"], partitionBy: ["shop"] }),
  ordinary: rowType(columns, { key: ["shop", "id"] }),
};

const BODIES_BY_SHOP: Readonly<Record<string, Body>> = {
  get: (table, id) => (tx) => tx.table(table, BY_SHOP[table]).get([id % SHOPS, id]),
  update: (table, id) => (tx) => tx.table(table, BY_SHOP[table]).update([id % SHOPS, id], { balance: id }),
  upsert: (table, id) => (tx) =>
    tx.table(table, BY_SHOP[table]).upsert({ shop: id % SHOPS, id, owner: "someone", balance: id }),
};

async function fill(
  store: Pick<Store, "transact">,
  types: Readonly<Record<TableName, unknown>>,
): Promise<void> {
  for (const name of NAMES) {
    const type = types[name] as RowType<Row>;
    const rows = Array.from({ length: ROWS }, (_, id) => {
      const row = { id, owner: `owner ${id}`, balance: 0 };
      return type.isKeyArray ? { shop: id % SHOPS, ...row } : row;
    });
    await store.transact((tx) => tx.defineTable(name, type));
    await store.transact((tx) => tx.append(name, type.toBatch(rows)));
  }
}

function caseOf(
  name: string,
  operations: number,
  callers: number,
  operation: (table: TableName, id: number) => Promise<unknown>,
): BenchCase {
  const prepare = (table: TableName): Prepared => {
    let id = 0;
    const next = () => {
      id = (id + 7919) % ROWS;
      return operation(table, id);
    };
    const oneByOne = async (count: number) => {
      for (let i = 0; i < count; i++) await next();
    };
    return { run: callers === 1 ? oneByOne : concurrently(callers, next) };
  };
  const subjects = NAMES.map((table) => ({ name: `khonsu, ${table}`, prepare: () => prepare(table) }));
  return { name, operations, subjects, warmUp: operations, slice: operations / (callers === 1 ? 100 : 1) };
}

export async function embeddedByKey(operations: number, options: CompareOptions): Promise<MeasuredRow[]> {
  const rows: MeasuredRow[] = [];
  for (const [key, types, bodies] of [
    ["consecutive integers", TABLES, BODIES],
    ["shop and id", BY_SHOP, BODIES_BY_SHOP],
  ] as const) {
    await using db = await Khonsu.open();
    await fill(db, types);
    const cases = Object.entries(bodies).map(([name, body]) =>
      caseOf(`${name}, embedded, by ${key}`, operations, 1, (table, id) => db.transact(body(table, id))),
    );
    rows.push(...(await compare(cases, options)));
  }
  return rows;
}

export async function nodeByKey(operations: number, options: CompareOptions): Promise<MeasuredRow[]> {
  await using resources = new AsyncDisposableStack();
  const node = await startAppNode(resources, new URL("./accounts-app.ts", import.meta.url));
  const client = resources.use(await connectCluster({ addresses: [...node.addresses] }));
  const api = resources.adopt(connectApp<typeof accountsApp>({ addresses: [...node.addresses] }), (each) =>
    each.close(),
  );
  await fill(client, TABLES);
  const functions = {
    get: { partitioned: api.getPartitioned, ordinary: api.getOrdinary },
    update: { partitioned: api.updatePartitioned, ordinary: api.updateOrdinary },
  };
  const cases = [1, CALLERS].flatMap((callers) => {
    const [count, who] = callers === 1 ? [operations / 10, "1 caller"] : [operations, `${callers} callers`];
    return [
      ...Object.entries(BODIES).map(([name, body]) =>
        caseOf(`${name}, client of a node, ${who}`, count, callers, (table, id) =>
          client.transact(body(table, id)),
        ),
      ),
      ...Object.entries(functions).map(([name, byTable]) =>
        caseOf(`${name}, function in a node, ${who}`, count, callers, (table, id) => byTable[table]({ id })),
      ),
    ];
  });
  return await compare(cases, options);
}
