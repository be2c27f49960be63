/** Tests the key column that a shard chooses for an upsert that names none (TX-44). */

import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { encodeBatches } from "@khonsu/core/values";
import { expect, test } from "vitest";
import { inferredKey } from "../../../../core/src/row-codec/composite-key.ts";
import { byRow, type Logins, logins, loginsIn } from "../../../test/logins.ts";
import { change, cities, put, restored, TableLog, writeOf } from "../../../test/table-log.ts";
import { decodeCheckpoint } from "../../wire/checkpoint-codec.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import {
  DECLARED_KEYS_VERSION,
  LATEST_VERSION,
  OWN_KEY_VERSION,
  TABLES_VERSION,
} from "../feature-versions.ts";
import { ShardStateMachine } from "../state-machine.ts";
import { type KeyOperation, requiredVersion, type ShardTransaction } from "../transaction.ts";

const byDefault = (rows: Logins): KeyOperation => ({ ...byRow(rows, "fail", "id"), isDefaultKey: true });
const mergedByDefault = (rows: Logins): KeyOperation => ({
  kind: "merge",
  steps: [{ rows: encodeBatches([logins(rows)]), keyColumn: "id", isDefaultKey: true }],
});

function logAfter(first: KeyOperation, version = OWN_KEY_VERSION): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(first);
  return log;
}

test.each([byDefault, mergedByDefault])("the working key applies instead of the default: %#", (upsert) => {
  const log = logAfter(byRow({ a: 7, b: 8 }));
  expect(log.commit(upsert({ b: 7, c: 7 }))).toBe("committed");
  expect([loginsIn(log), log.value.keyColumn]).toEqual([{ a: 7, b: 7, c: 7 }, "email"]);
});

test.each([
  ["no key", put(logins({ a: 7 }))],
  ["an inferred key", byRow({ a: 7 }, "fail", inferredKey("email"))],
])("the default applies to a table with %s", (_, first) => {
  for (const upsert of [byDefault, mergedByDefault]) {
    const log = logAfter(first);
    log.commit(upsert({ b: 7 }));
    expect(loginsIn(log)).toEqual({ b: 7 });
  }
});

test.each([
  ["a put", put(logins({ b: 1 }))],
  ["a change of rows by another key", byRow({ b: 1 }, "fail", "id")],
  ["an upsert without a key column", byDefault({ b: 1 })],
  ["a merge", mergedByDefault({ b: 1 })],
])("TB-34: %s of a table with a working key is refused only if it is marked", (_, operation) => {
  const log = logAfter(byRow({ a: 7 }), LATEST_VERSION);
  expect(log.commit(operation, { declaresKeys: true })).toBe("KHONSU_STORAGE_FORMAT");
  expect(log.commit(operation)).toBe("committed");
  expect(log.value.definition).toBeUndefined();
});

test("TB-34: a marked write leaves an inferred key, but no working key", () => {
  const log = logAfter(put(logins({ a: 7 })), LATEST_VERSION);
  const marked = { declaresKeys: true };
  expect(log.commit(byRow({ b: 1 }), marked)).toBe("KHONSU_STORAGE_FORMAT");
  expect(log.commit(byRow({ b: 1 }, "fail", inferredKey("email")), marked)).toBe("committed");
});

test("TB-34: a marked transaction stays prepared in a stored checkpoint of format 10", () => {
  const log = logAfter(put(logins({ a: 7 })), DECLARED_KEYS_VERSION);
  const { id } = log.prepare(byRow({ b: 1 }, "fail", inferredKey("email")), { declaresKeys: true });
  const file = new URL("../../../test/checkpoint-10.br", import.meta.url);
  log.machine = new ShardStateMachine(0, decodeCheckpoint([brotliDecompressSync(readFileSync(file))]));
  expect([log.decide(id), loginsIn(log)]).toEqual(["committed", { a: 7, b: 1 }]);
});

test("conflicts and locks name the rows by the working key, also after a restore", () => {
  const log = logAfter(byRow({ a: 7 }));
  const snapshot = log.machine.clock;
  log.commit(byRow({ b: 7 }));
  expect(log.commit(byDefault({ b: 1 }), { snapshot })).toBe("conflict");
  const { id, verdict } = log.prepare(byDefault({ c: 7 }), { snapshot });
  expect(verdict).toBe("prepared");
  const hash = stateHash(log.machine);
  log.machine = restored(log.machine);
  expect(stateHash(log.machine)).toBe(hash);
  expect([log.commit(byRow({ c: 1 })), log.commit(byRow({ d: 7 }))]).toEqual(["busy", "committed"]);
  log.decide(id);
  expect(loginsIn(log)).toEqual({ a: 7, b: 7, c: 7, d: 7 });
});

test("an entry of an earlier client keeps its key, even if the shard switches while it is prepared", () => {
  const log = logAfter(byRow({ a: 7 }), TABLES_VERSION);
  const mergeBy = { keyColumn: "id", isRequired: false };
  const operation = byRow({ b: 7 }, "fail", "id");
  const { id } = log.prepare(operation, { writes: [{ ...writeOf(operation), mergeBy }] });
  log.apply({ kind: "featureVersion", version: OWN_KEY_VERSION });
  log.decide(id);
  expect(loginsIn(log)).toEqual({ b: 7 });
});

test("an entry that leaves the key to the shard needs the feature version that defines it", () => {
  const versions = [byDefault, mergedByDefault, byRow].map((upsert) => {
    const request: Partial<ShardTransaction> = { supportsTables: true, writes: [writeOf(upsert({ a: 7 }))] };
    return requiredVersion(request as ShardTransaction);
  });
  expect(versions).toEqual([OWN_KEY_VERSION, OWN_KEY_VERSION, TABLES_VERSION]);
});

test.each([
  [true, { a: 7, b: 7 }],
  [undefined, { b: 7 }],
])("a put that append resolves uses the working key only if it is marked: %s", (isDefaultKey, expected) => {
  const log = logAfter(byRow({ a: 1 }));
  const snapshot = log.machine.clock;
  log.commit(byRow({ a: 7 }));
  const operation = put(logins({ b: 7 }));
  const mergeBy = { keyColumn: "id", isRequired: false, isDefaultKey };
  const writes = [{ ...writeOf(operation), onConflict: "append", baseline: "snapshot", mergeBy } as const];
  const { id } = log.prepare(operation, { snapshot, writes });
  log.machine = restored(log.machine);
  log.decide(id);
  expect(loginsIn(log)).toEqual(expected);
  const request: Partial<ShardTransaction> = { supportsTables: true, writes };
  expect(requiredVersion(request as ShardTransaction)).toBe(isDefaultKey ? OWN_KEY_VERSION : TABLES_VERSION);
});

test("a prepared upsert keeps its inferred key if a program names the column meanwhile, also in a restore", () => {
  const upsert = (id: number) => ({
    ...change(cities([id])),
    keyColumn: inferredKey("id"),
    isDefaultKey: true,
  });
  const log = logAfter(upsert(1), LATEST_VERSION);
  log.commit(upsert(2));
  const { id } = log.prepare(upsert(3));
  expect(log.commit(change(cities([4])))).toBe("committed");
  const other = restored(log.machine);
  log.decide(id);
  other.apply(decodeCommand(log.entries.at(-1)!));
  expect(stateHash(other)).toBe(stateHash(log.machine));
});
