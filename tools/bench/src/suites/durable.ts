/**
 * Durable commits with 1, 16 and 256 callers: Khonsu on LevelStorage beside lmdb, SQLite and plain LevelDB. A
 * commit is on disk when it is acknowledged.
 *
 * The upper limit is one `fdatasync` of the bytes that Khonsu writes for one commit of every caller, appended
 * to a file. The same write over existing bytes, as in Khonsu's journal, is shown beside it. The speed of a
 * disk changes from minute to minute, so compare the ratios and not the rates.
 */
import { type CommitRecord, type CommitTimestamp, Khonsu } from "@khonsu/core";
import { type LevelDatabase, LevelStorage } from "@khonsu/storage-level";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import { concurrently } from "../concurrently.ts";
import { BATCH, BYTES } from "../one-row.ts";
import {
  fdatasyncOf,
  fdatasyncOverOf,
  levelDurable,
  lmdbDurable,
  onDisk,
  sqliteDurable,
} from "../peers/durable-peers.ts";
import type { MeasuredRow, SuiteResult } from "../report/row.ts";
import { pickKeys } from "../workload.ts";
import type { SuiteOptions } from "./suite.ts";

const KEYS = Array.from({ length: 10_000 }, (_, index) => `key/${index}`);
/**
 * The commits of each subject that are not measured. The first ones of a process run before V8 has compiled
 * the code.
 */
const WARM_UP = 4096;
/**
 * Callers, commits of a subject in a round, and rounds. Many short rounds even out the disk's changes of
 * speed.
 */
const SIZES = [
  { callers: 1, operations: 200, rounds: 35 },
  { callers: 16, operations: 800, rounds: 35 },
  { callers: 256, operations: 2048, rounds: 15 },
] as const;

function khonsu(callers: number): Subject {
  return onDisk("khonsu on LevelStorage", async (directory) => {
    const db = await Khonsu.open({ storage: await LevelStorage.open(directory), detectLeaks: false });
    const next = pickKeys(KEYS);
    const commit = () => db.transact((tx) => tx.write(next(), BATCH));
    return { run: concurrently(callers, commit), close: () => db.close() };
  });
}

/** The bytes of keys and values that LevelStorage writes for a group of `commits`. */
async function bytesOfGroup(commits: number): Promise<number> {
  let bytes = 0;
  const counting: LevelDatabase = {
    batch: async (operations) => {
      bytes = 0;
      for (const one of operations)
        bytes += one.key.byteLength + (one.type === "put" ? one.value.byteLength : 0);
    },
    getMany: async () => [],
    iterator: async function* () {},
    close: async () => {},
  };
  const storage = await LevelStorage.over(counting);
  const group = (from: number): CommitRecord[] =>
    KEYS.slice(0, commits).map((key, index) => ({
      timestamp: (from + index) as CommitTimestamp,
      mutations: [{ kind: "put", key, chunks: [BATCH] }],
    }));
  await storage.write(group(1));
  await storage.write(group(1 + commits));
  return bytes;
}

/** @param warmUp how many commits each subject does before the rounds */
export async function durableCase(callers: number, operations: number, warmUp = WARM_UP): Promise<BenchCase> {
  const data = { keys: KEYS, batch: BATCH, bytes: BYTES };
  const bytes = await bytesOfGroup(callers);
  return {
    name: `commit of one write, ${callers} ${callers === 1 ? "caller" : "callers"}`,
    operations,
    slice: operations,
    warmUp,
    subjects: [
      khonsu(callers),
      fdatasyncOf(bytes, callers),
      fdatasyncOverOf(bytes, callers),
      lmdbDurable(data, callers),
      // It commits one at a time for any number of callers, so a part of the commits is enough to measure its
      // rate.
      { ...sqliteDurable(data, callers), share: 1 / Math.sqrt(callers) },
      levelDurable(data, callers),
    ],
  };
}

export async function durable({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const rows: MeasuredRow[] = [];
  for (const { callers, operations, rounds } of SIZES) {
    const cases = [await durableCase(callers, operations)];
    const shown = quick ? Math.ceil(rounds / 5) : rounds;
    rows.push(...(await compare(cases, { suite: "durable", rounds: shown, progress })));
  }
  return { rows, details: [] };
}
