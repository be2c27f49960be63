/** TX-58: entries whose rows have different columns. */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { optional, rowType } from "@khonsu/core";
import { encodeTableChange } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { Int32, type RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import { change, restored, TableLog, writeOf } from "../../../test/table-log.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCheckpoint } from "../../wire/checkpoint-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { MIXED_ROWS_VERSION } from "../feature-versions.ts";
import type { RowsOperation } from "../row-conflicts.ts";
import { ShardStateMachine } from "../state-machine.ts";
import { type MergeStep, requiredVersion } from "../transaction.ts";

const COLUMNS = { id: new Int32(), code: new Int32() };
const Item = rowType(COLUMNS, { key: "id" });
const Priced = rowType({ ...COLUMNS, price: optional(new Int32()) }, { key: "id" });
const SWAPPED = [Item.toBatch([{ id: 1, code: 2 }]), Priced.toBatch([{ id: 2, code: 1, price: 8 }])] as const;

const creation: RowsOperation = {
  kind: "rows",
  keyColumn: "id",
  steps: SWAPPED.map((rows) => ({ ...(change(rows) as RowsOperation).steps[0]!, isPartial: true })),
  columns: encodeBatches([Priced.toBatch([])]),
};
const step = (rows: RecordBatch) => ({ rows: encodeBatches([rows]), keyColumn: "id", isPartial: true });
const indexes = [{ name: "byCode", on: ["code"], unique: true }];
const swap: { kind: "merge"; steps: MergeStep[] } = {
  kind: "merge",
  steps: [
    {
      ...encodeTableChange({ kind: "define", schema: Priced.schema, key: ["id"], indexes }),
      keyColumn: undefined,
    },
    step(Priced.toBatch([1, 2].map((id) => ({ id, code: id, price: 7 })))),
    step(SWAPPED[0]),
    { ...step(SWAPPED[1]), isContinued: true },
  ],
};
const writes = [writeOf(creation, "a"), writeOf(swap, "b")];

const newLog = () => new TableLog(MIXED_ROWS_VERSION, { supportsTables: true });
const shown = ({ versions }: ShardStateMachine) =>
  ["a", "b"].map((key) =>
    Priced.rows(toBatch(versions.newest(key)!.value!.decode()))
      .map(Object.values)
      .join(" "),
  );

test("replicas agree on them, also if restored from a stored checkpoint of format 7", () => {
  const [log, other] = [newLog(), newLog()];
  const { id } = log.prepare(creation, { writes });
  const stored = readFileSync(new URL("../../../test/checkpoint-7.br", import.meta.url));
  other.machine = new ShardStateMachine(0, decodeCheckpoint([brotliDecompressSync(stored)]));
  expect([log.decide(id), other.decide(id)]).toEqual(["committed", "committed"]);
  for (const machine of [log.machine, other.machine, restored(log.machine)]) {
    expect(shown(machine)).toEqual(["1,2, 2,1,8", "1,2,7 2,1,8"]);
    expect(stateHash(machine)).toEqual(stateHash(log.machine));
  }
});

test.each(writes)("they need feature version 7: $operation.kind", (write) => {
  expect(requiredVersion({ writes: [write] } as never)).toBe(7);
});

test.each([0, 40])("%i bytes of nonsense are refused, and stop no replica", (length) => {
  const bytes = new Uint8Array(length).fill(7);
  const steps = swap.steps.with(3, { ...swap.steps[3]!, rows: bytes });
  expect(newLog().commit({ ...creation, columns: bytes })).toBe("KHONSU_STORAGE_CORRUPT");
  expect(newLog().commit({ ...swap, steps })).toBe("KHONSU_STORAGE_CORRUPT");
});
