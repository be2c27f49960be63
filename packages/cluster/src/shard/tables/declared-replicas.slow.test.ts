/**
 * Applies random logs for a declared table to a replica that never restarts, and to one that restarts, purges
 * and serves reads. Both must give the same responses and reach the same state (TX-40, TX-41).
 */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { encodeQuery, encodeTableChange, FIRST, LAST, type TableChange } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import {
  Dictionary,
  Field,
  Int8,
  Int32,
  type RecordBatch,
  Schema,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { change, merge, put, restored, TableLog, writeOf } from "../../../test/table-log.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { LATEST_VERSION, NULLABILITY_VERSION, TABLES_VERSION } from "../feature-versions.ts";
import { ShardStateMachine } from "../state-machine.ts";
import { type KeyOperation, requiredVersion, type ShardTransaction } from "../transaction.ts";
import { runTableQuery } from "./table-queries.ts";

const CITY = new Dictionary(new Utf8(), new Int8(), 0);
const BY_SEAT = { name: "bySeat", on: ["seat"], unique: true };
const BY_CITY = { name: "byCity", on: ["city"], unique: false };

function redefine(table: TableChange): KeyOperation {
  return { kind: "merge", steps: [{ ...encodeTableChange(table), keyColumn: undefined }] };
}

function tickets(id: readonly number[], seat: readonly number[]): RecordBatch {
  return new Table({
    id: vectorFromArray([...id], new Int32()),
    seat: vectorFromArray([...seat], new Int32()),
  }).batches[0]!;
}

function declaredLog(schema: Schema): TableLog {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true });
  log.commit(redefine({ kind: "define", schema, key: ["id"], indexes: [BY_SEAT] }));
  return log;
}

test("TB-14: a strict definition needs the feature version that knows it", () => {
  const versions = [true, undefined].map((isStrict) => {
    const operation = redefine({
      kind: "define",
      schema: new Schema([]),
      key: ["id"],
      indexes: [],
      isStrict,
    });
    const request: Partial<ShardTransaction> = { supportsTables: true, writes: [writeOf(operation)] };
    return requiredVersion(request as ShardTransaction);
  });
  expect(versions).toEqual([NULLABILITY_VERSION, TABLES_VERSION]);
});

test("TX-41: the duplicate key that a refusal names does not depend on earlier refusals", () => {
  const log = declaredLog(tickets([1], [1]).schema);
  expect(log.commit(merge(tickets([1, 2, 3, 4], [1, 1, 3, 4])))).toBe("KHONSU_CONSTRAINT_VIOLATED");
  const restarted = restored(log.machine);
  log.commit(merge(tickets([4, 7, 7, 4], [1, 2, 3, 4])));
  restarted.apply(decodeCommand(log.entries.at(-1)!));
  expect(stateHash(restarted)).toBe(stateHash(log.machine));
});

test("TB-14: entries of earlier releases still skip a dropped unique index and keep nullability", () => {
  const schemaOf = (nullable: boolean) =>
    new Schema([new Field("id", new Int32()), new Field("seat", new Int32(), nullable)]);
  const log = declaredLog(schemaOf(true));
  log.commit(redefine({ kind: "alter", rename: [], drop: [], dropIndexes: ["bySeat"] }));
  const change = { kind: "define", schema: schemaOf(false), key: ["id"], indexes: [BY_SEAT] } as const;
  const isNullable = () =>
    restored(log.machine).versions.newest("table")!.value!.decode().schema.fields[1]!.nullable;
  expect([log.commit(redefine(change)), isNullable()]).toEqual(["committed", true]);
  expect(log.commit(redefine({ ...change, isStrict: true }))).toBe("KHONSU_SCHEMA_MISMATCH");
  expect(log.commit(redefine({ ...change, isStrict: true, reusesNames: true }))).toBe("committed");
  expect(isNullable()).toBe(false);
});

class RandomWrites {
  #state: number;
  readonly #keys: number;

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1);
    this.#keys = seed % 2 === 0 ? 12 : 400;
  }

  below(limit: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * limit);
  }

  /** Rows that may lack columns. Long notes lead to compactions, and many cities to wider indices. */
  rows(isWhole = false): RecordBatch {
    const length = 1 + this.below(this.#keys > 100 ? 40 : 4);
    const [first, migrationNumber] = [this.below(this.#keys), this.below(3)];
    const ids = Array.from({ length }, (_, i) => (this.#keys > 100 ? first + i : this.below(this.#keys)));
    const columns = {
      seat: vectorFromArray(
        ids.map((id) =>
          migrationNumber === 0
            ? null
            : id + 1000 * this.below(2) + (migrationNumber === 1 ? 0 : this.below(length) === 0 ? 1 : 0),
        ),
        new Int32(),
      ),
      city: vectorFromArray(
        ids.map(() => `city ${this.below(1000)}`),
        CITY,
      ),
      note: vectorFromArray(
        ids.map(() => "x".repeat(this.below(2000))),
        new Utf8(),
      ),
    };
    const some = Object.entries(columns).filter(() => isWhole || this.below(4) > 0);
    return new Table({ id: vectorFromArray(ids, new Int32()), ...Object.fromEntries(some) }).batches[0]!;
  }

  operation(): KeyOperation {
    const kind = this.below(60);
    if (kind === 0) return put(this.rows());
    if (kind === 1) return { kind: "ensure" };
    if (kind === 2) return redefine({ kind: "alter", rename: [], drop: ["city"], dropIndexes: ["byCity"] });
    if (kind === 3 || kind === 4) {
      const schema = new Schema([new Field("note", new Utf8(), kind === 3)]);
      return redefine({ kind: "define", schema, key: ["id"], indexes: [], isStrict: true });
    }
    if (kind < 7) {
      const schema = new Schema([new Field("city", CITY, true)]);
      return redefine({ kind: "define", schema, key: ["id"], indexes: [BY_CITY], reusesNames: true });
    }
    if (kind < 20) {
      const step = () => ({
        rows: encodeBatches([this.rows()]),
        keyColumn: this.below(2) ? "id" : undefined,
      });
      return { kind: "merge", steps: kind < 10 ? [step(), step()] : [step()] };
    }
    if (kind < 28) return change(undefined, [...this.rows().getChild("id")!]);
    const operation = change(this.rows()) as Extract<KeyOperation, { kind: "rows" }>;
    const resolution = { onConflict: kind < 36 ? "ignore" : "replace", baseline: "snapshot" } as const;
    return { ...operation, steps: [{ ...operation.steps[0]!, ...resolution }] };
  }

  query(): string {
    const low = { values: [this.below(this.#keys)], isAfter: false };
    const bounds =
      this.below(8) === 0
        ? { low: FIRST, high: LAST }
        : { low, high: { values: [low.values[0]! + 2], isAfter: true } };
    return encodeQuery({ index: this.below(2) ? "bySeat" : "", ...bounds, isReverse: false, limit: 10 });
  }
}

test.each(Array.from({ length: howMany(2, 60) }, (_, index) => index + 1))(
  "replicas agree on a declared table, with late decisions, restarts and reads, seed %i",
  (seed) => {
    const random = new RandomWrites(seed);
    const { fields } = random.rows(true).schema;
    const log = declaredLog(
      new Schema(fields.map((field) => field.clone({ nullable: field.name !== "id" }))),
    );
    const prepared: TransactionId[] = [];
    let other = new ShardStateMachine(0);
    let applied = 0;
    let committed = 0;
    for (let step = 0; step < 150; step++) {
      const { clock, versions } = log.machine;
      const read = { key: "table", keyColumn: "id", rows: [], query: random.query() };
      const more: Partial<ShardTransaction> = {
        snapshot: Math.max(versions.gcThreshold, clock - random.below(3)) as CommitTimestamp,
        rows: random.below(4) === 0 ? [read] : undefined,
      };
      const action = random.below(20);
      if (action === 0) log.apply({ kind: "floors", gcFloor: clock, idFloor: 0 });
      else if (action < 7 && prepared.length > 0)
        log.decide(prepared.splice(random.below(prepared.length), 1)[0]!);
      else if (action < 12) {
        const { id, verdict } = log.prepare(random.operation(), more);
        if (verdict === "prepared") prepared.push(id);
      } else if (log.commit(random.operation(), more) === "committed") committed++;
      for (const entry of log.entries.slice(applied)) other.apply(decodeCommand(entry));
      applied = log.entries.length;
      expect(stateHash(other), `step ${step}`).toBe(stateHash(log.machine));
      other.versions.purge(100);
      if (random.below(6) === 0) other = restored(other);
      const value = other.versions.newest("table")!.value!;
      if (random.below(3) === 0) runTableQuery(value, read);
      if (random.below(10) === 0) value.rows();
    }
    const rowsOf = (machine: ShardStateMachine) =>
      JSON.stringify(toBatch(machine.versions.newest("table")!.value!.decode()).toArray());
    expect(rowsOf(other)).toBe(rowsOf(log.machine));
    expect(committed).toBeGreaterThan(0);
  },
);
