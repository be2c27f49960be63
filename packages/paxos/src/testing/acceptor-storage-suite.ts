/**
 * The compliance suite for implementations of `AcceptorStorage`. It takes the test function as an option and
 * asserts with `node:assert`, so it works with any test runner.
 *
 * A storage passes if, after any crash, it recovers the state that `recover` derives from a prefix of the
 * written records. The prefix must contain every acknowledged record.
 */
import assert from "node:assert/strict";
import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import type { WriteId } from "../effect.ts";
import type { AcceptorStorage, Recovered } from "../log/acceptor-storage.ts";
import { crc32c, isIntact } from "../log/checksum.ts";
import type { DurableRecord } from "../log/durable-record.ts";
import { EMPTY_DISK, recover } from "../log/recovery.ts";
import type { Slot } from "../log/slot.ts";
import { replicaId } from "../replica-id.ts";
import {
  ballotOf,
  checkpointDataAt,
  chunksOf,
  commandAt,
  membershipAt,
  noOpAt,
  randomStream,
  type StreamStep,
  SUITE_CONFIGURATION,
} from "./record-stream.ts";

/** One disk under test. */
export interface AcceptorStorageHarness {
  /** Opens a storage on the disk. The previous one was closed or has crashed. */
  open(): Promise<AcceptorStorage>;
  /** Simulates a power failure. Any suffix of the unacknowledged records may be lost. */
  crash?(): Promise<void>;
  /** Damages the stored entry of `slot`. */
  corruptEntry?(slot: Slot): Promise<void>;
  /** Damages the stored checkpoint at `slot`. */
  corruptImage?(slot: Slot): Promise<void>;
  /** Makes the `count`-th write from now on fail. */
  failWrites?(count: number): Promise<void>;
  /** Releases all resources. */
  destroy(): Promise<void>;
}

export interface AcceptorStorageSuiteOptions {
  readonly test: (name: string, body: () => Promise<void>) => void;
  readonly factory: () => Promise<AcceptorStorageHarness>;
  /** The optional functions of the harness. Cases that need a missing one are skipped. */
  readonly supports: {
    readonly crash: boolean;
    readonly corruptEntry: boolean;
    readonly corruptImage: boolean;
    readonly failWrites: boolean;
  };
}

/** The seeds of the random streams. A failure names its seed. */
const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);

export function acceptorStorageSuite({ test, factory, supports }: AcceptorStorageSuiteOptions): void {
  const onDisk = (name: string, body: (disk: SuiteDisk) => Promise<void>): void => {
    test(name, async () => {
      const harness = await factory();
      try {
        await body(new SuiteDisk(harness));
      } finally {
        await harness.destroy();
      }
    });
  };
  basics(onDisk);
  checkpointData(onDisk);
  streams(onDisk);
  if (supports.crash) crashes(onDisk);
  if (supports.corruptEntry) onDisk("a damaged entry is reported, and no other", damagedEntry);
  if (supports.corruptImage) onDisk("a damaged checkpoint is reported", damagedCheckpoint);
  if (supports.failWrites) onDisk("after a failed write, every later write fails", failedWrite);
}

type OnDisk = (name: string, body: (disk: SuiteDisk) => Promise<void>) => void;

/** Numbers the writes of each run and remembers the acknowledged records. */
class SuiteDisk {
  readonly harness: AcceptorStorageHarness;
  readonly acknowledged: DurableRecord[] = [];
  private readonly saved = new Map<Slot, Uint8Array>();
  private storage: AcceptorStorage | undefined;
  private writes = 0;

  constructor(harness: AcceptorStorageHarness) {
    this.harness = harness;
  }

  async open(): Promise<Recovered> {
    this.storage = await this.harness.open();
    this.writes = 0;
    return this.storage.recover();
  }

  async reopen(): Promise<Recovered> {
    await this.current.close();
    return this.open();
  }

  get current(): AcceptorStorage {
    assert(this.storage !== undefined, "the disk is open");
    return this.storage;
  }

  async write(...records: DurableRecord[]): Promise<void> {
    const write = ++this.writes as WriteId;
    await this.current.write({ write, settled: (write - 1) as WriteId, records });
    this.acknowledged.push(...records);
  }

  async perform({ checkpointData, records }: StreamStep): Promise<void> {
    if (checkpointData !== undefined) await this.save(checkpointData.slot, checkpointData.bytes);
    await this.write(...records);
  }

  async save(slot: Slot, checkpointData: Uint8Array): Promise<void> {
    const { current } = this;
    if (current.saveImageFrom === undefined || slot % 2 === 0) await current.saveImage(slot, checkpointData);
    else await current.saveImageFrom(slot, inParts(checkpointData));
    this.saved.set(slot, checkpointData);
  }

  /** The state that must be recovered after `records`. */
  expected(records: readonly DurableRecord[] = this.acknowledged): Recovered {
    return recover(records, (checkpoint) =>
      this.checkpointDataOf(checkpoint, records)?.slice(0, checkpoint.prefaceSize),
    );
  }

  checkpointDataOf(checkpoint: Checkpoint, records: readonly DurableRecord[]): Uint8Array | undefined {
    const saved = this.saved.get(checkpoint.slot);
    if (saved !== undefined && crc32c(saved) === checkpoint.checksum) return saved;
    const pieces = records.filter(
      (record) => record.kind === "chunk" && record.checkpoint.slot === checkpoint.slot,
    );
    return Uint8Array.from(pieces.flatMap((record) => (record.kind === "chunk" ? [...record.bytes] : [])));
  }
}

/** Compares recovered states as data, so that byte arrays of different classes are equal. */
function assertRecovered(actual: Recovered, expected: Recovered, message?: string): void {
  const plain = (value: unknown): unknown =>
    JSON.parse(
      JSON.stringify(value, (_key, item: unknown) =>
        item instanceof Uint8Array ? { bytes: [...item] } : item,
      ),
      // A Buffer converts itself before the replacer sees it.
      (_key, item: { type?: unknown; data?: unknown }) =>
        item?.type === "Buffer" ? { bytes: item.data } : item,
    );
  assert.deepEqual(plain(actual), plain(expected), message);
}

const identity = { kind: "identity", replica: replicaId(1), genesis: SUITE_CONFIGURATION, run: 1 } as const;
const promised = (round: number): DurableRecord => ({ kind: "promised", ballot: ballotOf(round) });
const accepted = (round: number, first: number, count: number): DurableRecord => ({
  kind: "accepted",
  ballot: ballotOf(round),
  first: first as Slot,
  entries: Array.from({ length: count }, (_, i) => commandAt(first + i, `round ${round} slot ${first + i}`)),
});
const decided = (at: number): DurableRecord => ({ kind: "decided", slot: at as Slot, chain: at * 17 });

function basics(onDisk: OnDisk): void {
  onDisk("an empty disk recovers as empty", async (disk) => {
    assertRecovered(await disk.open(), EMPTY_DISK);
  });
  onDisk("readEntries, if there is one, returns the last entry of each slot up to a gap", async (disk) => {
    await disk.open();
    await disk.write(identity, promised(1), accepted(1, 1, 4));
    await disk.write(accepted(1, 5, 2), accepted(1, 8, 1));
    await disk.write(promised(2), accepted(2, 3, 3));
    await disk.write({ kind: "learned", first: 1 as Slot, entries: [noOpAt(1)] });
    const checksums = disk.expected().entries.map(({ entry }) => entry!.checksum);
    for (const isReopened of [false, true]) {
      if (isReopened) await disk.reopen();
      for (const [first, last, count] of [
        [1, 9, 6],
        [2, 3, 2],
        [6, 6, 1],
        [7, 8, 0],
      ] as const) {
        const read = await disk.current.readEntries?.(first as Slot, last as Slot);
        if (read === undefined) return;
        const found = read.map((entry, i) => isIntact(entry, (first + i) as Slot) && entry.checksum);
        assert.deepEqual(found, checksums.slice(first - 1, first - 1 + count));
      }
    }
  });
  onDisk("every kind of record and entry survives reopening", async (disk) => {
    await disk.open();
    await disk.write(identity, promised(1));
    const entries = [commandAt(1), noOpAt(2), membershipAt(3), commandAt(4, "")];
    await disk.write({ kind: "accepted", ballot: ballotOf(1), first: 1 as Slot, entries }, decided(2));
    await disk.write({ kind: "learned", first: 3 as Slot, entries: [membershipAt(3)] }, promised(2));
    assertRecovered(await disk.reopen(), disk.expected());
  });
  onDisk("a later ballot replaces the accepted entry of its slot and no other", async (disk) => {
    await disk.open();
    await disk.write(identity, promised(1), accepted(1, 1, 5));
    await disk.write(promised(3), accepted(3, 2, 2));
    await disk.write(accepted(3, 9, 1));
    const recovered = await disk.reopen();
    assertRecovered(recovered, disk.expected());
    assert.deepEqual(
      recovered.entries.map(({ slot, ballot }) => [slot, ballot.round]),
      [
        [1, 1],
        [2, 3],
        [3, 3],
        [4, 1],
        [5, 1],
        [9, 3],
      ],
    );
  });
  onDisk("concurrent writes resolve in order", async (disk) => {
    await disk.open();
    const order: number[] = [];
    const writes = [[identity, promised(1)], [accepted(1, 1, 3)], [], [decided(2)]] as DurableRecord[][];
    await Promise.all(writes.map((records, i) => disk.write(...records).then(() => order.push(i))));
    assert.deepEqual(order, [0, 1, 2, 3]);
    assertRecovered(await disk.reopen(), disk.expected());
  });
  onDisk("a second close is harmless", async (disk) => {
    await disk.open();
    await disk.current.close();
    await disk.current.close();
  });
}

function checkpointData(onDisk: OnDisk): void {
  onDisk(
    "a saved checkpoint becomes current with its record, and allows the log below it to be trimmed",
    async (disk) => {
      await disk.open();
      await disk.write(identity, promised(1), accepted(1, 1, 9), decided(8));
      const { checkpoint, checkpointData } = checkpointDataAt(6, 5000);
      await disk.save(checkpoint.slot, checkpointData);
      await disk.write({ kind: "checkpoint", checkpoint, trimmed: 4 as Slot });
      const recovered = await disk.reopen();
      assertRecovered(recovered, disk.expected());
      assert.deepEqual(
        recovered.entries.map(({ slot }) => slot),
        [5, 6, 7, 8, 9],
      );
      await assertCheckpointData(disk, checkpoint, checkpointData);
    },
  );
  onDisk("the previous checkpoint is deleted", async (disk) => {
    await disk.open();
    await disk.write(identity, promised(1), accepted(1, 1, 9), decided(9));
    for (const at of [3, 7]) {
      const { checkpoint, checkpointData } = checkpointDataAt(at, 100 + at);
      await disk.save(checkpoint.slot, checkpointData);
      await disk.write({ kind: "checkpoint", checkpoint, trimmed: at as Slot });
    }
    assert.equal(await disk.current.readImage(3 as Slot, 0, 10), undefined);
    await assertCheckpointData(
      disk,
      checkpointDataAt(7, 107).checkpoint,
      checkpointDataAt(7, 107).checkpointData,
    );
    assertRecovered(await disk.reopen(), disk.expected());
    assert.equal(await disk.current.readImage(3 as Slot, 0, 10), undefined);
  });
  onDisk("a checkpoint is received in chunks, also across a restart", async (disk) => {
    await disk.open();
    const { checkpoint, checkpointData } = checkpointDataAt(50, 1000);
    const pieces = chunksOf(checkpoint, checkpointData, 300);
    await disk.write(identity, promised(1), pieces[0]!);
    await disk.write(pieces[1]!);
    const staged = (await disk.reopen()).staged;
    assert.deepEqual([staged?.received, staged?.running], [600, crc32c(checkpointData.subarray(0, 600))]);
    await disk.write(pieces[2]!);
    await disk.write(pieces[3]!, { kind: "checkpoint", checkpoint, trimmed: 50 as Slot });
    const recovered = await disk.reopen();
    assertRecovered(recovered, disk.expected());
    assert.equal(recovered.staged, undefined);
    await assertCheckpointData(disk, checkpoint, checkpointData);
  });
  onDisk("the first chunk of another checkpoint discards the chunks of the previous one", async (disk) => {
    await disk.open();
    const [before, after] = [checkpointDataAt(50, 400), checkpointDataAt(60, 500)];
    await disk.write(
      identity,
      promised(1),
      ...chunksOf(before.checkpoint, before.checkpointData.subarray(0, 200), 100),
    );
    await disk.write(...chunksOf(after.checkpoint, after.checkpointData, 100));
    const staged = (await disk.reopen()).staged;
    assert.deepEqual([staged?.checkpoint.slot, staged?.received], [60, 500]);
    await disk.write({ kind: "checkpoint", checkpoint: after.checkpoint, trimmed: 60 as Slot });
    await assertCheckpointData(disk, after.checkpoint, after.checkpointData);
  });
}

async function assertCheckpointData(
  disk: SuiteDisk,
  { slot, size }: Checkpoint,
  checkpointData: Uint8Array,
): Promise<void> {
  const whole = await disk.current.readImage(slot, 0, size);
  assert(
    whole !== undefined && Buffer.compare(whole, checkpointData) === 0,
    "the checkpoint data equals what was stored",
  );
  const middle = await disk.current.readImage(slot, 10, 20);
  assert(
    middle !== undefined && Buffer.compare(middle, checkpointData.subarray(10, 30)) === 0,
    "a chunk is read by offset",
  );
  const tail = await disk.current.readImage(slot, size - 5, 100);
  assert.equal(tail?.length, 5, "a chunk ends at the end of the checkpoint");
}

function streams(onDisk: OnDisk): void {
  onDisk("random streams recover to the fold of their records when reopened at any point", async (disk) => {
    await disk.open();
    for (const step of randomStream(1, 60)) {
      await disk.perform(step);
      assertRecovered(await disk.reopen(), disk.expected());
    }
  });
  for (const seed of SEEDS) {
    onDisk(`a random stream, seed ${seed}`, async (disk) => {
      await disk.open();
      for (const step of randomStream(seed, 40)) await disk.perform(step);
      assertRecovered(await disk.reopen(), disk.expected(), `seed ${seed}`);
    });
  }
}

function crashes(onDisk: OnDisk): void {
  onDisk("a crash keeps all acknowledged records and a prefix of the rest", async (disk) => {
    await disk.open();
    const stream = randomStream(3, 30);
    for (const step of stream.slice(0, 20)) await disk.perform(step);
    const before = [...disk.acknowledged];
    const rest = stream.slice(20).filter(({ checkpointData }) => checkpointData === undefined);
    const attempts = rest.map((step) => disk.perform(step).catch(() => undefined));
    await disk.harness.crash?.();
    await Promise.all(attempts);
    const actual = await disk.open();
    const all = [...before, ...rest.flatMap(({ records }) => records)];
    const prefixes = all
      .slice(before.length)
      .map((_, i) => disk.expected(all.slice(0, before.length + i + 1)));
    const candidates = [disk.expected(before), ...prefixes];
    const matches = candidates.some((candidate) => {
      try {
        assertRecovered(actual, candidate);
        return true;
      } catch {
        return false;
      }
    });
    assert(matches, "the recovered state is a prefix that contains all acknowledged records");
  });
}

async function damagedEntry(disk: SuiteDisk): Promise<void> {
  await disk.open();
  await disk.write(identity, promised(1), accepted(1, 1, 3));
  await disk.write(accepted(1, 4, 3));
  await disk.current.close();
  await disk.harness.corruptEntry?.(2 as Slot);
  const recovered = await disk.open();
  const readable = recovered.entries.filter(
    ({ entry, slot }) => entry !== undefined && isIntact(entry, slot),
  );
  assert.deepEqual(
    recovered.entries.map(({ slot }) => slot),
    [1, 2, 3, 4, 5, 6],
    "the damaged slot is still reported",
  );
  assert.deepEqual(
    readable.map(({ slot }) => slot),
    [1, 3, 4, 5, 6],
    "only the damaged slot is reported as damaged",
  );
}

async function damagedCheckpoint(disk: SuiteDisk): Promise<void> {
  await disk.open();
  await disk.write(identity, promised(1), accepted(1, 1, 9), decided(8));
  const { checkpoint, checkpointData } = checkpointDataAt(6, 500);
  await disk.save(checkpoint.slot, checkpointData);
  await disk.write({ kind: "checkpoint", checkpoint, trimmed: 6 as Slot });
  await disk.current.close();
  await disk.harness.corruptImage?.(6 as Slot);
  const recovered = await disk.open();
  assert.equal(recovered.preface, undefined, "a checkpoint whose checksum does not match has no preface");
  assert.equal(recovered.checkpoint?.slot, 6);
}

async function failedWrite(disk: SuiteDisk): Promise<void> {
  await disk.open();
  await disk.write(identity, promised(1));
  await disk.write(accepted(1, 1, 2));
  await disk.harness.failWrites?.(1);
  await assert.rejects(disk.write(accepted(1, 3, 1)));
  await assert.rejects(disk.write(accepted(1, 4, 1)));
  const recovered = await disk.open();
  const slots = recovered.entries.map(({ slot }) => slot);
  assert(
    slots.length === 2 || (slots.length === 3 && slots[2] === 3),
    "all acknowledged records are present, in order",
  );
}

/** Parts of several sizes, as a state machine produces them. */
async function* inParts(checkpointData: Uint8Array): AsyncGenerator<Uint8Array, void> {
  for (let at = 0, size = 1; at < checkpointData.length; at += size, size = (size * 3) % 1000) {
    yield checkpointData.subarray(at, at + size);
  }
}
