/**
 * Tests how a driver writes checkpoints: it captures the state immediately and consumes one chunk per turn.
 */
import { expect, test } from "vitest";
import { takeCheckpoint } from "../src/driver/checkpoint-data.ts";
import {
  type AcceptorStorage,
  Driver,
  type DriverClock,
  replicaId,
  type Slot,
  type StateMachine,
} from "../src/index.ts";
import { crc32c } from "../src/internal.ts";
import { MemoryDisk } from "../src/testing/index.ts";

test("a checkpoint is consumed one chunk per turn, and equals the concatenated chunks", async () => {
  const order: string[] = [];
  const stateMachine = {
    apply: () => undefined,
    *save() {
      for (const piece of ["one", "two", "three"]) {
        order.push(piece);
        yield Buffer.from(piece);
      }
    },
    restore: () => {},
  };
  const clock = {
    now: () => 0,
    after: (_milliseconds: number, callback: () => void) => {
      order.push("turn");
      const immediate = setImmediate(callback);
      return () => clearImmediate(immediate);
    },
  };
  const storage = new MemoryDisk().open();
  await storage.recover();
  const saved: Uint8Array[] = [];
  const spied = {
    ...storage,
    saveImage: async (_slot: Slot, checkpointData: Uint8Array) => void saved.push(checkpointData),
  } as typeof storage;
  const effect = { kind: "takeCheckpoint", slot: 7 as Slot, preface: Buffer.from("zero") } as const;
  const taken = await takeCheckpoint({ clock, stateMachine, storage: spied }, effect);
  expect(order).toEqual(["one", "turn", "two", "turn", "three", "turn"]);
  expect(saved.map(String)).toEqual([String(new Uint8Array(Buffer.from("zeroonetwothree")))]);
  expect(taken).toEqual({ kind: "checkpointTaken", slot: 7, size: 15, checksum: crc32c(saved[0]!) });
});

const SELF = replicaId(1);
const LIMITS = { checkpointEntries: 10, retainEntries: 0 };

/** A driver for a single-member group, whose log is the commands it has applied. */
function openAlone(storage: AcceptorStorage, clock: DriverClock, machine: Partial<StateMachine> = {}) {
  const log: string[] = [];
  const configuration = { voters: [SELF], learners: [], retired: [], quorums: "majority" } as const;
  return Driver.open({
    replica: { self: SELF, seed: 1, start: { kind: "found", configuration }, ...LIMITS },
    storage,
    clock,
    transport: { send: () => {} },
    stateMachine: {
      apply: (_slot, command) => log.push(String(command)),
      save: () => [Buffer.from(JSON.stringify(log))],
      restore: () => {},
      ...machine,
    },
    onFenced: (error) => {
      throw error;
    },
  });
}

/** A clock that advances with event loop turns. */
function clockOfTurns(): DriverClock {
  let turns = 0;
  const after = (milliseconds: number, callback: () => void): (() => void) => {
    const at = turns + milliseconds;
    let immediate = setImmediate(function turn() {
      turns++;
      if (turns > at) callback();
      else immediate = setImmediate(turn);
    });
    return () => clearImmediate(immediate);
  };
  return { now: () => turns, after };
}

test("a checkpoint becomes current even if the next one became due while it was being written", async () => {
  const storage = new MemoryDisk().open();
  const saving: (() => void)[] = [];
  const save = storage.saveImage.bind(storage);
  storage.saveImage = async (slot, checkpointData) => {
    await new Promise<void>((resolve) => saving.push(resolve));
    await save(slot, checkpointData);
  };
  const clock = clockOfTurns();
  // With a small checkpoint, the entry limit alone decides when the next one is due.
  const driver = await openAlone(storage, clock, { save: () => [Buffer.from("small")] });
  const checkpoints: number[] = [];
  for (let sequence = 1; sequence <= 100; sequence++) {
    await driver.propose({ client: 1, sequence, command: Buffer.alloc(80, "x") });
    await new Promise<void>((resolve) => clock.after(1, resolve));
    expect(saving.length).toBeLessThanOrEqual(1);
    if (sequence % 25 === 0) saving.shift()!();
    checkpoints.push(driver.status().checkpoint);
  }
  await driver.close();
  expect(checkpoints.at(-1)).toBeGreaterThan(50);
  expect(new Set(checkpoints).size).toBeGreaterThan(2);
});

test.each([
  [2 ** 20, 0],
  [2 ** 23, 1],
])("after commands that rebuild %i bytes, a closing driver writes %i checkpoints", async (rebuilt, count) => {
  const disk = new MemoryDisk();
  let [bytes, saved, replayed] = [0, 0, 0];
  const machine = { savedBytes: () => 2 ** 25, rebuiltBytes: () => bytes };
  const save = () => [Buffer.from(String(++saved))];
  const driver = await openAlone(disk.open(), clockOfTurns(), { ...machine, save });
  await driver.propose({ client: 1, sequence: 1, command: Buffer.from("x") });
  bytes = rebuilt;
  await driver.checkpointBeforeClose();
  await driver.close();
  const again = await openAlone(disk.open(), clockOfTurns(), { apply: () => replayed++ });
  await again.readBarrier().catch(() => again.propose({ client: 1, sequence: 1, command: Buffer.from("x") }));
  await again.close();
  expect([saved, replayed]).toEqual([count, 1 - count]);
});

test("a checkpoint as large as the log is postponed until the state shrinks, even without a new entry", async () => {
  const clock = clockOfTurns();
  const command = new Uint8Array(2 ** 18);
  let bytes = 0;
  const driver = await openAlone(new MemoryDisk().open(), clock, {
    apply: () => (bytes += command.length),
    savedBytes: () => bytes,
  });
  const settled = () => new Promise<void>((resolve) => clock.after(1000, resolve));
  for (let sequence = 1; sequence <= 25; sequence++) await driver.propose({ client: 1, sequence, command });
  await settled();
  expect(driver.status().checkpoint).toBe(0);
  bytes /= 4;
  await settled();
  const { applied, checkpoint, trimmed } = driver.status();
  await driver.close();
  expect([checkpoint, trimmed]).toEqual([applied, applied]);
});

test("short commands that rebuild much of the state lead to one checkpoint", async () => {
  const clock = clockOfTurns();
  let rebuilt = 0;
  const driver = await openAlone(new MemoryDisk().open(), clock, {
    apply: () => (rebuilt += 2 ** 24),
    savedBytes: () => 2 ** 24,
    rebuiltBytes: () => rebuilt,
  });
  const unsaved: number[] = [];
  for (let sequence = 1; sequence <= 4; sequence++) {
    await driver.propose({ client: 1, sequence, command: Uint8Array.of(1) });
    await new Promise<void>((resolve) => clock.after(1000, resolve));
    const { applied, checkpoint } = driver.status();
    unsaved.push(applied - checkpoint);
  }
  await driver.close();
  expect(unsaved.slice(1)).toEqual([unsaved[0]! + 1, 0, 1]);
});
