/**
 * Tests that a checkpoint has the state of the moment when it began, even if the log applies more commands
 * while its chunks are consumed.
 */
import { expect, test } from "vitest";
import { ShardDriver } from "../../test/shard-driver.ts";
import { stateHash } from "../internal.ts";
import { encodeCheckpoint } from "../wire/checkpoint-codec.ts";
import { encodeCommand } from "../wire/command-codec.ts";
import { ShardLog } from "./shard-log.ts";

test("commands applied while a checkpoint is being written do not appear in it", () => {
  const driver = new ShardDriver(0);
  const log = new ShardLog(0, () => {});
  let index = 0;
  const commit = (puts: Readonly<Record<string, string>>, deletes: readonly string[] = []) => {
    driver.machine = log.machine;
    const id = { birth: ++index, random: 0, home: 0 };
    const request = driver.requestOf({ puts, deletes });
    log.apply(index, encodeCommand({ kind: "commit", id, participants: [0], request, votes: undefined }));
  };
  for (let i = 0; i < 5; i++) commit({ [`key/${i}`]: "x".repeat(100_000), common: `${i}` });
  const then = stateHash(log.machine);
  const pieces: Uint8Array[] = [];
  for (const piece of log.save()) {
    pieces.push(piece);
    commit({ common: "later", [`new/${pieces.length}`]: "1" }, [`key/${5 - pieces.length}`]);
    log.apply(++index, encodeCommand({ kind: "floors", gcFloor: log.machine.clock, idFloor: index }));
    log.machine.versions.purge(1000);
  }
  expect(pieces.length).toBeGreaterThan(1);
  const restored = new ShardLog(0, () => {});
  restored.restore(Buffer.concat(pieces));
  expect(stateHash(restored.machine)).toBe(then);
  expect(stateHash(log.machine)).not.toBe(then);
});

test("a streamed restore replaces the state after the last chunk, and not at all if the checkpoint is corrupt", async () => {
  const driver = new ShardDriver(0);
  for (let i = 0; i < 50; i++) driver.commit({ puts: { [`key/${i}`]: "x".repeat(100 * i) } });
  const source = new ShardLog(0, () => {});
  source.restore(Buffer.concat([...encodeCheckpoint(driver.machine.checkpoint(), 1000)]));
  const checkpointData = Buffer.concat([...source.save()]);
  const log = new ShardLog(0, () => {});
  const before = log.machine;
  const pieces = async function* (damage?: Error) {
    for (let at = 0; at < checkpointData.length; at += 999) {
      yield checkpointData.subarray(at, at + 999);
      expect(log.machine).toBe(before);
    }
    if (damage !== undefined) throw damage;
  };
  await expect(log.restoreFrom(pieces(new Error("damaged")))).rejects.toThrow("damaged");
  expect(log.machine).toBe(before);
  await log.restoreFrom(pieces());
  expect(stateHash(log.machine)).toBe(stateHash(driver.machine));
});

test("purging pauses while a checkpoint is being written, and resumes once its iterator ends or is closed", () => {
  const driver = new ShardDriver(0);
  const log = new ShardLog(0, () => {});
  driver.machine = log.machine;
  const { versions } = log.machine;
  for (let i = 0; i < 5; i++) driver.commit({ puts: { [`key/${i}`]: "x".repeat(100_000) } });
  const overwrite = () => {
    driver.commit({ puts: { a: "1" } });
    driver.commit({ puts: { a: "2" } });
    driver.floors(log.machine.clock);
    versions.purge(10);
    return versions.hasSuperseded;
  };
  expect(overwrite()).toBe(false);
  for (const isClosed of [false, true]) {
    const checkpointData = log.save()[Symbol.iterator]();
    checkpointData.next();
    if (isClosed) {
      expect(overwrite()).toBe(true);
      checkpointData.return?.();
    } else {
      while (!checkpointData.next().done);
    }
    expect(overwrite()).toBe(false);
  }
});
