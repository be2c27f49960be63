/**
 * Passes the objects of another copy to the entry points that the model test does not reach with them (AV-4).
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AppError, CallError, startApp } from "@khonsu/app";
import { ClusterError } from "@khonsu/cluster";
import { Khonsu, KhonsuError, type StoredEntry } from "@khonsu/core";
import { decodeBatches, encodeBatches } from "@khonsu/core/values";
import { FileError, readBatches, readFiles, writeBatches } from "@khonsu/files";
import { wholeInput } from "@khonsu/files/internal";
import { FlightError } from "@khonsu/flight";
import { buildData, describeRows, Random, randomModels, TYPE_CASES } from "@khonsu/testkit/internal";
import { ThreadsError } from "@khonsu/threads";
import { TransportError } from "@khonsu/transport-connect";
import { DataType, RecordBatch, Table, tableFromIPC } from "apache-arrow";
import { afterAll, describe, expect, test } from "vitest";
import { z } from "zod";
import { all, toTable } from "../../../../packages/flight/test/flight-data.ts";
import { MemoryFlights, serveFlight } from "../../../../packages/flight/test/serve-flight.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { otherCopy } from "./other-copy.ts";

const other = otherCopy();
const directory = new TemporaryDirectory("khonsu-copies-");
afterAll(() => directory[Symbol.dispose]());

/** Equal rows with a column of each of the types, in this copy and in the other. */
function batchesOf(cases: typeof TYPE_CASES): { ours: RecordBatch; theirs: RecordBatch } {
  const columns = cases.map(({ make }, i) => {
    const type = make();
    return [`c${i}`, buildData(type, randomModels(type, 5, new Random(i)), new Random(i))];
  });
  const ours = new RecordBatch(Object.fromEntries(columns));
  return { ours, theirs: other.arrow.tableFromIPC(encodeBatches([ours])).batches[0]! };
}

const { ours, theirs } = batchesOf(TYPE_CASES);

const isOwn = ({ schema, data }: RecordBatch) =>
  [...schema.fields, ...data.children].every(({ type }) => type instanceof DataType);

describe("files", () => {
  const outcomeOf = (path: string, batches: RecordBatch[]) =>
    writeBatches(path, batches).then(
      () => readFileSync(path, "base64"),
      (error) => String(error),
    );

  test.each(["arrow", "arrows", "parquet", "csv", "json"])("%s is written alike", async (format) => {
    const path = join(directory.path, `rows.${format}`);
    for (const each of TYPE_CASES) {
      const { ours, theirs } = batchesOf([each]);
      // Decoding changes the classes of types, such as Int32 to Int.
      const decoded = () => decodeBatches(encodeBatches([ours]))[0]!;
      const expected = await outcomeOf(path, [decoded(), decoded()]);
      expect(await outcomeOf(path, [theirs, ours]), each.name).toEqual(expected);
    }
  });

  test("rows are converted to its schema", async () => {
    const { Field, Int16, List, Schema } = other.arrow;
    const schema = new Schema([new Field("n", new List(new Field("item", new Int16(), true)), true)]);
    const [json, arrows] = [join(directory.path, "n.json"), join(directory.path, "n.arrows")];
    writeFileSync(json, '{"n": [1, 2]}');
    await writeBatches(arrows, readBatches(json));
    for (const path of [json, arrows]) {
      const batches = [
        ...(await all(readBatches(path, { schema }))),
        ...(await all(readFiles([path, path], { schema }))),
        await wholeInput(path)(schema),
      ];
      expect(batches.map((batch) => JSON.stringify(batch.toArray()))).toEqual(Array(4).fill('[{"n":[1,2]}]'));
      expect(batches.every(isOwn)).toBe(true);
    }
  });
});

test("Flight serves its tables, and the status of its errors", async () => {
  const source = new MemoryFlights();
  source.tables.set("t", new other.arrow.Table(theirs));
  source.find = () => Promise.reject(new other.flight.FlightError("KHONSU_OVERLOADED", "busy"));
  const { client, close } = await serveFlight({ source });
  try {
    const served = toTable(await all(client.doGet({ ticket: Buffer.from("t") })));
    expect(served.batches.flatMap(describeRows)).toEqual(describeRows(ours));
    await expect(client.getSchema({ type: 1, path: ["t"] })).rejects.toMatchObject({
      code: other.flight.Code.ResourceExhausted,
    });
  } finally {
    await close();
  }
});

test("a store converts what a storage loads", async () => {
  const entry = { key: "t", timestamp: 1, chunks: [theirs] } as unknown as StoredEntry;
  const load = (visit: (entry: StoredEntry) => void) => {
    visit(entry);
    return entry.timestamp;
  };
  await using db = await Khonsu.open({ storage: { write() {}, load } });
  const loaded = (await db.transact((tx) => tx.read("t")))!;
  expect(isOwn(loaded)).toBe(true);
  expect(describeRows(loaded)).toEqual(describeRows(ours));
});

describe("its app", async () => {
  const { Int32, Table: TheirTable, tableToIPC } = other.arrow;
  const Item = other.core.rowType({ id: new Int32(), tags: other.core.list(new Int32()) }, { key: "id" });
  const { mutation, query, define } = other.app.app({ tables: { items: Item } });
  const row = { id: 1, tags: [2, 3] };
  const definition = define({
    values: query({ run: () => [theirs, new TheirTable(theirs)] }),
    echo: query({ args: z.instanceof(TheirTable), run: (_, table) => tableToIPC(table) }),
    refuse: query({
      run() {
        throw new other.app.AppError("NO", "no", theirs);
      },
    }),
    withOwnArrow: mutation({
      async run({ tables, tx }) {
        await tables.items.upsert(row);
        const table = new TheirTable((await tx.read("items"))!);
        return { json: JSON.stringify(table.toArray()), bytes: tableToIPC(table) };
      },
    }),
    insertTwice: mutation({
      async run({ tables: { items } }) {
        try {
          for (const _ of [1, 2]) await items.insert({ id: 2, tags: [] });
          return undefined;
        } catch (error) {
          return error instanceof other.core.KhonsuError && error.code;
        }
      },
    }),
  });
  const db = await Khonsu.open();
  const running = await startApp(definition, db);
  const api = running.as({ id: "ann" });
  afterAll(() => running.close().finally(() => db.close()));

  test("takes and returns batches and tables, also in errors", async () => {
    const [batch, table] = await api.values();
    const refused = (await api.refuse().catch(({ data }) => data)) as RecordBatch;
    const numbers = batchesOf(TYPE_CASES.slice(2, 3));
    const echoed = tableFromIPC(await api.echo(new TheirTable(numbers.theirs) as never));
    for (const each of [batch as RecordBatch, (table as Table).batches[0]!, refused])
      expect(describeRows(each)).toEqual(describeRows(ours));
    expect(describeRows(echoed.batches[0]!)).toEqual(describeRows(numbers.ours));
  });

  test("AV-27: reads and writes the store's batches with its own apache-arrow", async () => {
    const { json, bytes } = await api.withOwnArrow();
    expect(JSON.parse(json)).toEqual([row]);
    expect(JSON.stringify(tableFromIPC(bytes).toArray())).toBe(json);
    expect(ours.schema.fields[2]!.type).not.toBeInstanceOf(other.arrow.Utf8);
    expect(new Table()).not.toBeInstanceOf(other.arrow.DataType);
  });

  test("recognizes the store's errors by their class", async () => {
    expect(await api.insertTwice()).toBe("KHONSU_CONSTRAINT_VIOLATED");
  });
});

test("its errors are instances of this copy's classes, and of no others", () => {
  const errors = [
    [KhonsuError, new other.core.KhonsuError("KHONSU_TIMEOUT", "")],
    [AppError, new other.app.AppError("NO")],
    [CallError, new other.app.CallError("KHONSU_TIMEOUT", "")],
    [ClusterError, new other.cluster.ClusterError("KHONSU_UNAVAILABLE", "")],
    [FileError, new other.files.FileError("KHONSU_FILE_FAILED", "")],
    [FlightError, new other.flight.FlightError("KHONSU_TIMEOUT", "")],
    [ThreadsError, new other.threads.ThreadsError("KHONSU_REPLICA_BEHIND", "")],
    [TransportError, new other.transport.TransportError("KHONSU_OVERLOADED", "")],
  ] as const;
  const classes = [...errors.map(([kind]) => kind), class extends AppError {}, class extends CallError {}];
  for (const [kind, error] of errors) {
    const expected = kind === KhonsuError || kind === AppError ? [kind] : [KhonsuError, kind];
    expect(classes.filter((each) => error instanceof each)).toEqual(expected);
  }
  const lookalike = Object.assign(new Error(), { name: "CallError", code: "KHONSU_TIMEOUT" });
  for (const value of [lookalike, null, "KHONSU_TIMEOUT"])
    expect(classes.filter((each) => (value as object) instanceof each)).toEqual([]);
});
