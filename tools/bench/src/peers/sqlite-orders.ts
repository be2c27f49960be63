/**
 * The workloads' transactions on Node's SQLite in memory, with the same key and indexes. SQLite gets its
 * fastest form: prepared statements, no `await`, no BEGIN around a single statement, and dates as numbers.
 */
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { DataType } from "apache-arrow";
import type { Layout, Order } from "../tables/layouts.ts";
import { ORDER_PAGE, type Orders } from "../tables/orders.ts";

function sqlType(type: DataType): string {
  if (DataType.isInt(type) || DataType.isTimestamp(type)) return "INTEGER";
  return DataType.isFloat(type) ? "REAL" : "TEXT";
}

function createTable({ type: { schema, keyColumns, indexes } }: Layout): DatabaseSync {
  const db = new DatabaseSync(":memory:");
  const columns = schema.fields.map(({ name, type }) => `${name} ${sqlType(type)}`);
  const options = keyColumns[0] === "id" ? "" : "WITHOUT ROWID";
  db.exec(`CREATE TABLE orders (${columns}, PRIMARY KEY (${keyColumns})) ${options}`);
  for (const [name, index] of Object.entries(indexes))
    db.exec(
      `CREATE ${"unique" in index && index.unique ? "UNIQUE" : ""} INDEX ${name} ON orders (${index.on})`,
    );
  return db;
}

export function sqliteOrders(layout: Layout): Orders {
  const { type, keyOf } = layout;
  const db = createTable(layout);
  const columns = type.schema.fields.map(({ name }) => name);
  const byKey = `WHERE ${type.keyColumns.map((name) => `${name} = ?`).join(" AND ")}`;
  const order = [...(type.indexes.byCustomer?.on ?? ["customer"]), ...type.keyColumns];
  const begin = db.prepare("BEGIN");
  const commit = db.prepare("COMMIT");
  const add = db.prepare(`INSERT INTO orders VALUES (${columns.map(() => "?")})`);
  const select = db.prepare(`SELECT * FROM orders ${byKey}`);
  const remove = db.prepare(`DELETE FROM orders ${byKey}`);
  const byNumber = db.prepare("SELECT * FROM orders WHERE number = ?");
  const range = db.prepare(`SELECT * FROM orders WHERE customer >= ? ORDER BY ${order} LIMIT ?`);
  const setters: Record<string, StatementSync> = Object.fromEntries(
    columns.map((name) => [name, db.prepare(`UPDATE orders SET ${name} = ? ${byKey}`)]),
  );

  const keyValues = (id: number): SQLInputValue[] => {
    const key = keyOf(id);
    return Array.isArray(key) ? key : [key as SQLInputValue];
  };
  const page = (customer: number, limit: number) => range.all(customer, limit) as unknown as Order[];
  const insert = (row: Order) => {
    const values = Object.values(row).map((value) => (value instanceof Date ? value.getTime() : value));
    add.run(...values);
  };
  const transfer = (from: number, to: number) => {
    const sourceKey = keyValues(from);
    const targetKey = keyValues(to);
    begin.run();
    const source = select.get(...sourceKey) as unknown as Order;
    const target = select.get(...targetKey) as unknown as Order;
    setters.total!.run(source.total - 1, ...sourceKey);
    setters.total!.run(target.total + 1, ...targetKey);
    commit.run();
  };
  return {
    load: (rows) => {
      begin.run();
      for (const row of rows) insert(row);
      commit.run();
    },
    get: (id) => select.get(...keyValues(id)) as Order | undefined,
    getByNumber: (number) => byNumber.get(number) as Order | undefined,
    page,
    transfer,
    transferAwaiting: transfer,
    update: (id, changes: Record<string, SQLInputValue>) => {
      for (const column in changes) setters[column]!.run(changes[column]!, ...keyValues(id));
    },
    insert,
    insertAndDelete: (row, id) => {
      begin.run();
      insert(row);
      remove.run(...keyValues(id));
      commit.run();
    },
    placeOrder: (customer, row) => {
      begin.run();
      const { id, total } = page(customer, ORDER_PAGE)[0]!;
      insert(row);
      setters.total!.run(total + 1, ...keyValues(id));
      commit.run();
      return id;
    },
    all: () => db.prepare("SELECT * FROM orders").iterate() as Iterable<unknown> as Iterable<Order>,
  };
}
