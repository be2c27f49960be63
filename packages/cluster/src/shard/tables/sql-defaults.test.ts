/** TB-30: a replica fills the defaults of SQL only for a transaction that the leader has marked. */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { rowType } from "@khonsu/core";
import { encodeTableChange, SQL_DEFAULT } from "@khonsu/core/tables";
import { Field, Int32, Schema } from "apache-arrow";
import { expect, test } from "vitest";
import { change, restored, TableLog } from "../../../test/table-log.ts";
import { decodeCheckpoint } from "../../wire/checkpoint-codec.ts";
import { DEFAULTS_VERSION } from "../feature-versions.ts";
import { ShardStateMachine } from "../state-machine.ts";

const Narrow = rowType({ id: new Int32() }, { key: "id" });
const add = (id: number) => change(Narrow.toBatch([{ id }]));
const MARKED = { takesDefaults: true };

/** A table whose seats are unique, and 7 by default. */
function tickets(version: number): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  const seat = new Field("seat", new Int32(), true, new Map([[SQL_DEFAULT, "7"]]));
  const schema = new Schema([...Narrow.schema.fields, seat]);
  const indexes = [{ name: "bySeat", on: ["seat"], unique: true }];
  const step = encodeTableChange({ kind: "define", schema, key: ["id"], indexes });
  expect(log.commit({ kind: "merge", steps: [{ ...step, keyColumn: undefined }] })).toBe("committed");
  return log;
}

const seatsIn = ({ rows }: TableLog) => [...rows.getChild("seat")!];

test.each([false, true])("a transaction keeps its rows when the version rises (restart: %s)", (restarts) => {
  const log = tickets(DEFAULTS_VERSION - 1);
  const prepared = [log.prepare(add(1)), log.prepare(add(2))];
  log.apply({ kind: "featureVersion", version: DEFAULTS_VERSION });
  if (restarts) log.machine = restored(log.machine);
  expect(log.commit(add(3), MARKED)).toBe("committed");
  expect(prepared.map(({ id }) => log.decide(id))).toEqual(["committed", "committed"]);
  expect(seatsIn(log).toSorted()).toEqual([7, null, null]);
});

test("a prepared transaction locks the default in a unique index, also in a stored checkpoint", () => {
  const log = tickets(DEFAULTS_VERSION);
  const { id } = log.prepare(add(1), MARKED);
  const file = new URL("../../../test/checkpoint-9.br", import.meta.url);
  expect(log.commit(add(2), MARKED)).toBe("busy");
  log.machine = new ShardStateMachine(0, decodeCheckpoint([brotliDecompressSync(readFileSync(file))]));
  expect([log.commit(add(2), MARKED), log.decide(id), log.commit(add(2), MARKED)]).toEqual([
    "busy",
    "committed",
    "KHONSU_CONSTRAINT_VIOLATED",
  ]);
  expect(seatsIn(log)).toEqual([7]);
});
