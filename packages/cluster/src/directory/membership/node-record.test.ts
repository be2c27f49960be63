/**
 * Tests that a node's record is saved atomically and in order, and that a damaged or foreign record is
 * rejected.
 */
import { expect, test, vi } from "vitest";
import { bootstrapped } from "../../../test/directory-arbitraries.ts";
import {
  decodeRecord,
  encodeRecord,
  type NodeRecord,
  NodeRecordKeeper,
  type RecordStore,
} from "./node-record.ts";

const record: NodeRecord = {
  node: 2,
  nonce: "abc",
  cluster: { clusterId: "cluster", incarnation: 1 },
  founding: bootstrapped(3, 4),
  replicas: [{ group: 1, incarnation: 1, isFounder: true, isOpened: false }],
  version: 7,
  addresses: { 1: "host-1:50051" },
};

/** A store whose saves complete when the test allows it. */
class SlowStore implements RecordStore {
  text: string | undefined;
  readonly waiting: (() => void)[] = [];

  async load(): Promise<string | undefined> {
    return this.text;
  }

  save(text: string): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(() => {
        this.text = text;
        resolve();
      });
    });
  }
}

test("a record round-trips", () => {
  expect(decodeRecord(encodeRecord(record))).toEqual(record);
  const fresh = { ...record, cluster: undefined, founding: undefined, replicas: [] };
  expect(decodeRecord(encodeRecord(fresh))).toEqual(fresh);
});

test("a modified or truncated record is rejected", () => {
  const text = encodeRecord(record);
  for (const damaged of [
    text.slice(0, -20),
    text.replace('"version": 7', '"version": 8'),
    "",
    "null",
    "{}",
    '{"format":2}',
  ]) {
    expect(() => decodeRecord(damaged)).toThrow(expect.objectContaining({ code: "KHONSU_IDENTITY_CORRUPT" }));
  }
});

test("changes are saved atomically and in order, and later changes are not lost", async () => {
  const store = new SlowStore();
  store.text = encodeRecord(record);
  const keeper = await NodeRecordKeeper.open(store, 2, () => "unused");
  const first = keeper.change((current) => ({ ...current, version: 8 }));
  const second = keeper.change((current) => ({ ...current, addresses: {} }));
  await Promise.resolve().then(() => {});
  // A change that is not durable yet must not be visible to other nodes.
  expect(keeper.current.version).toBe(8);
  expect(keeper.durable.version).toBe(7);
  store.waiting.shift()!();
  await first;
  expect(keeper.durable.version).toBe(8);
  expect(decodeRecord(store.text)).toMatchObject({ version: 8, addresses: record.addresses });
  await Promise.resolve().then(() => {});
  store.waiting.shift()!();
  await second;
  expect(decodeRecord(store.text)).toMatchObject({ version: 8, addresses: {} });
});

test("a record settles once no save is in progress, even if the disk has failed", async () => {
  const store = new SlowStore();
  store.text = encodeRecord(record);
  const keeper = await NodeRecordKeeper.open(store, 2, () => "unused");
  await keeper.settled();
  const failing = keeper.remember(1, { incarnation: 1, count: 1, mark: 5 });
  const settled = vi.fn();
  const settling = keeper.settled().then(settled);
  await vi.waitFor(() => expect(store.waiting).toHaveLength(1));
  expect(settled).not.toHaveBeenCalled();
  store.save = () => Promise.reject(new Error("the disk is full"));
  const second = keeper.change((current) => current);
  store.waiting.shift()!();
  await Promise.all([failing, settling]);
  await expect(second).rejects.toThrow("the disk is full");
  await keeper.settled();
});

test("the disk of another node is rejected", async () => {
  const store = new SlowStore();
  store.text = encodeRecord(record);
  await expect(NodeRecordKeeper.open(store, 3, () => "unused")).rejects.toMatchObject({
    code: "KHONSU_IDENTITY_MISMATCH",
  });
});
