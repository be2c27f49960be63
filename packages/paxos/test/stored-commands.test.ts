/** Tests that a restart leaves decided commands on the disk until the application needs them (PX-25). */
import { expect, test } from "vitest";
import {
  type AcceptorStorage,
  Driver,
  type DurableRecord,
  type Entry,
  type Message,
  type PaxosError,
  replicaId,
  type StateMachine,
} from "../src/index.ts";
import { slot } from "../src/log/slot.ts";
import { MemoryDisk } from "../src/testing/index.ts";
import { ballotOf, checkpointDataAt, commandAt } from "../src/testing/record-stream.ts";

const [SELF, PEER] = [replicaId(1), replicaId(2)];
const GROUP = { voters: [SELF, PEER, replicaId(3)], learners: [], retired: [], quorums: "majority" } as const;
const COMMAND_BYTES = 2 ** 18;
const [DECIDED, ACCEPTED] = [40, 42];

const ENTRIES = Array.from({ length: ACCEPTED }, (_, i) =>
  commandAt(i + 1, `${i + 1}`.padEnd(COMMAND_BYTES)),
);
const numbers = (count: number) => Array.from({ length: count }, (_, i) => i + 1);

interface Faults {
  readonly read?: (entries: readonly Entry[], first: number) => readonly Entry[];
  readonly prepare?: StateMachine["prepare"];
}

/** Starts a replica on a disk that has `ENTRIES`. Its clock stands still, and its peers are silent. */
async function restart({ read = (entries) => entries, prepare = () => undefined }: Faults = {}) {
  const disk = new MemoryDisk();
  const records: DurableRecord[] = [
    { kind: "identity", replica: SELF, genesis: GROUP, run: 1 },
    { kind: "promised", ballot: ballotOf(2) },
    { kind: "accepted", ballot: ballotOf(2), first: slot(1), entries: ENTRIES },
    { kind: "decided", slot: slot(DECIDED), chain: 0 },
  ];
  await disk.write(records);
  const [applied, sent, fenced] = [[] as number[], [] as Message[], [] as PaxosError[]];
  /** The bytes of the commands that the storage has handed out and the application has not applied. */
  const held = { bytes: 0, peak: 0 };
  const hold = (entries: readonly (Entry | undefined)[]) => {
    for (const entry of entries) if (entry?.kind === "command") held.bytes += entry.command.length;
    held.peak = Math.max(held.peak, held.bytes);
  };
  const storage: AcceptorStorage = disk.open();
  const [recover, readEntries] = [storage.recover.bind(storage), storage.readEntries!.bind(storage)];
  storage.recover = async (options) => {
    const recovered = await recover(options);
    hold(recovered.entries.map(({ entry }) => entry));
    return recovered;
  };
  storage.readEntries = async (first, last) => {
    const entries = read(await readEntries(first, last), first);
    hold(entries);
    return entries;
  };
  const driver = await Driver.open({
    replica: { self: SELF, start: { kind: "restart" }, seed: 1 },
    storage,
    clock: { now: () => 0, after: () => () => {} },
    transport: { send: ({ message }) => sent.push(message) },
    stateMachine: {
      prepare,
      apply(_slot, command) {
        held.bytes -= command.length;
        applied.push(Number(Buffer.from(command).toString()));
      },
      save: () => [],
      restore: () => {},
    },
    onFenced: (error) => fenced.push(error),
  });
  /** Resolves with the messages that the replica sends in response. */
  async function ask(message: Message): Promise<Message[]> {
    sent.length = 0;
    driver.receive({ from: PEER, to: SELF, message });
    await new Promise((resolve) => setImmediate(resolve));
    return sent;
  }
  return { applied, ask, fenced, held };
}

/** Holds the application before its first command. */
function pause(): Faults & { end(): Promise<void> } {
  const { promise, resolve } = Promise.withResolvers<void>();
  const pauses = [promise];
  const end = () => {
    resolve();
    return new Promise<void>((ended) => setImmediate(ended));
  };
  return { prepare: () => pauses.pop(), end };
}

const BALLOT = { ...ballotOf(3), replica: PEER };
const PREPARE: Message = { kind: "prepare", ballot: BALLOT, from: slot(1), transfer: false };

test("a replay holds only a few commands at a time", async () => {
  const { applied, held } = await restart();
  expect(applied).toEqual(numbers(DECIDED));
  expect(held.peak).toBeLessThanOrEqual(10 * COMMAND_BYTES);
});

test("during a replay, promises and responses to a fetch have whole commands", async () => {
  const { applied, ask } = await restart(pause());
  const [promise] = await ask(PREPARE);
  const accepted = ENTRIES.slice(DECIDED).map(({ checksum }) => ({ entry: { checksum } }));
  expect(promise).toMatchObject({ kind: "promise", decided: DECIDED, doubtful: [], entries: accepted });
  const [learn] = await ask({ kind: "fetch", from: slot(DECIDED - 1), through: slot(DECIDED) });
  const entries = [
    ...(learn?.kind === "learn" ? learn.entries : []),
    ...(promise?.kind === "promise" ? promise.entries.map(({ entry }) => entry) : []),
  ];
  const sizes = entries.map((entry) => entry.kind === "command" && entry.command.length);
  expect([sizes, applied]).toEqual([Array(4).fill(COMMAND_BYTES), []]);
});

test.each<[string, Entry[]]>([
  ["nothing", []],
  ["an earlier vote", [commandAt(DECIDED + 1, "of round 1")]],
])("PX-14: a vote is doubtful if reading it again yields %s", async (_, found) => {
  const { ask } = await restart({ read: (entries, first) => (first === DECIDED + 1 ? found : entries) });
  expect(await ask(PREPARE)).toMatchObject([{ doubtful: [DECIDED + 1], entries: [{ slot: ACCEPTED }] }]);
});

test.each<[string, string, (first: number) => Entry[]]>([
  ["is missing", "KHONSU_STORAGE_CORRUPT", () => []],
  ["is another", "KHONSU_STORAGE_CORRUPT", (first) => [0, 1, 2, 3].map((i) => commandAt(first + i, "0"))],
  ["cannot be read", "KHONSU_STORAGE_FAILED", () => expect.unreachable()],
])("a decided command that %s fences the replica after the earlier ones", async (_, code, found) => {
  const { applied, fenced } = await restart({ read: (entries, at) => (at === 9 ? found(at) : entries) });
  expect([applied, fenced.map((error) => error.code)]).toEqual([numbers(8), [code]]);
});

test("a peer's checkpoint is fetched only after the replay, whose commands it would trim", async () => {
  const paused = pause();
  const { applied, ask } = await restart(paused);
  const { checkpoint } = checkpointDataAt(100, 1000);
  const offer: Message = { kind: "checkpointOffer", checkpoint, decided: slot(100) };
  const fetches = async () => (await ask(offer)).filter(({ kind }) => kind === "fetchChunk");
  expect(await fetches()).toHaveLength(0);
  await paused.end();
  expect(applied).toEqual(numbers(DECIDED));
  expect(await fetches()).toHaveLength(1);
});
