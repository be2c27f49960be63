/**
 * The cost of Khonsu's operations on Arrow batches, by number of rows: encode and decode (sealed by a
 * checksum), append a row to a value, merge a row by its key, and combine chunks. The peer is apache-arrow if
 * it has the operation. Otherwise the case shows the lower limit, a copy of the same buffers. A profile then
 * shows what part of a commit is spent outside of Arrow.
 */
import { concatBatches, Khonsu } from "@khonsu/core";
import { appendRows, decodeBatches, encodeBatches, type StoredValue } from "@khonsu/core/values";
import { type LevelDatabase, LevelStorage } from "@khonsu/storage-level";
import { type Data, type RecordBatch, Table, tableFromIPC, tableToIPC, vectorFromArray } from "apache-arrow";
import { accounts } from "../arrow-batches.ts";
import { type BenchCase, compare, type Subject } from "../compare.ts";
import { cpuShares } from "../cpu-shares.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const SIZES = [1, 100, 10_000, 1_000_000] as const;
const CHUNKS = 64;
/** The rows that a round processes. This bounds the time of operations that copy all rows. */
const ROWS_A_ROUND = 20_000_000;

export async function arrow({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const scale = quick ? 0.05 : 1;
  const rounds = quick ? 3 : 7;
  const rows = await compare(arrowCases(SIZES, scale), { suite: "arrow", rounds, progress });
  const details: Detail[] = [];
  for (const size of SIZES) details.push(await commitShares(size, operationsFor(size, scale)));
  return { rows, details };
}

export function arrowCases(sizes: readonly number[], scale: number): BenchCase[] {
  return sizes.flatMap((rows): BenchCase[] => {
    const batch = accounts(0, rows);
    const copying = operationsFor(rows, scale);
    const constant = Math.ceil(20_000 * scale);
    const name = (operation: string) =>
      `${operation}, ${rows.toLocaleString("en-US")} ${rows === 1 ? "row" : "rows"}`;
    return [
      { name: name("encode"), operations: copying, subjects: encoding(batch) },
      { name: name("decode"), operations: constant, subjects: decoding(batch) },
      { name: name("append one row to"), operations: constant, subjects: appending(batch) },
      {
        name: name("merge one row by key into"),
        operations: constant,
        subjects: merging(batch, copying / constant),
      },
      ...(rows >= CHUNKS
        ? [{ name: name(`combine ${CHUNKS} chunks to`), operations: copying, subjects: combining(rows) }]
        : []),
    ];
  });
}

/** How many times a round repeats an operation that touches all rows. */
function operationsFor(rows: number, scale: number): number {
  return Math.ceil(Math.min(20_000, Math.max(20, ROWS_A_ROUND / rows)) * scale);
}

/**
 * A subject that repeats a synchronous operation. It keeps the results, so that the compiler cannot remove
 * the operation.
 */
function repeated(name: string, operation: () => unknown, share = 1): Subject {
  let last: unknown;
  return {
    name,
    share,
    prepare: () => ({
      run: (operations) => {
        for (let i = 0; i < operations; i++) last = operation();
      },
      close: () => {
        if (last === undefined) throw new Error(`${name} gave nothing`);
      },
    }),
  };
}

function encoding(batch: RecordBatch): Subject[] {
  const buffers = buffersOf(batch.data);
  return [
    repeated("khonsu, with its checksum", () => encodeBatches([batch])),
    repeated("apache-arrow tableToIPC", () => tableToIPC(new Table([batch]), "stream")),
    repeated("copy of the buffers", () => buffers.map((buffer) => buffer.slice())),
  ];
}

function decoding(batch: RecordBatch): Subject[] {
  const sealed = encodeBatches([batch]);
  const stream = tableToIPC(new Table([batch]), "stream");
  // The checksum covers all bytes.
  const share = Math.min(1, 20_000 / Math.max(1, batch.numRows));
  return [
    repeated("khonsu, with its checksum and bounds checked", () => decodeBatches(sealed), share),
    repeated("apache-arrow tableFromIPC, unchecked", () => tableFromIPC(stream)),
  ];
}

/**
 * Both subjects restart from the whole value at intervals. With apache-arrow, the value grows by one chunk
 * per append.
 */
function appending(batch: RecordBatch): Subject[] {
  const one = accounts(batch.numRows, 1);
  const table = new Table([one]);
  let value: StoredValue = batch;
  let grown = new Table([batch]);
  return [
    repeated("khonsu", () => {
      value = appendRows(value, one, undefined, "key");
      return value;
    }),
    repeated("apache-arrow Table.concat, at most 100 chunks", () => {
      grown = grown.batches.length >= 100 ? new Table([batch]) : grown.concat(table);
      return grown;
    }),
  ];
}

function merging(batch: RecordBatch, share: number): Subject[] {
  const buffers = buffersOf(batch.data);
  const changes = Array.from({ length: 64 }, (_, index) => accounts((index * 7919) % batch.numRows, 1));
  let value: StoredValue = batch;
  let next = 0;
  return [
    repeated("khonsu, by its index of keys", () => {
      value = appendRows(value, changes[next++ % changes.length]!, "id", "key");
      return value;
    }),
    repeated("copy of the buffers", () => buffers.map((buffer) => buffer.slice()), Math.min(1, share)),
  ];
}

function combining(rows: number): Subject[] {
  const size = Math.floor(rows / CHUNKS);
  const chunks = Array.from({ length: CHUNKS }, (_, index) => accounts(index * size, size));
  const table = new Table(chunks);
  const rebuild = () =>
    new Table({
      id: vectorFromArray(table.getChild("id")!.toArray()),
      amount: vectorFromArray(table.getChild("amount")!.toArray()),
      label: vectorFromArray([...table.getChild("label")!]),
    });
  return [
    repeated("khonsu concatBatches", () => concatBatches(chunks)),
    repeated("apache-arrow, vectors built again", rebuild, 0.05),
  ];
}

/** The buffers with a batch's data, as views. */
function buffersOf({ buffers, children }: Data): Uint8Array[] {
  const own = Object.values(buffers).filter((buffer) => ArrayBuffer.isView(buffer));
  const views = own.map(
    ({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength),
  );
  return [...views, ...children.flatMap(buffersOf)];
}

/** Discards all writes, so that a profile shows CPU work and not disk work. */
const NO_DISK: LevelDatabase = {
  batch: async () => {},
  getMany: async () => [],
  iterator: async function* () {},
  close: async () => {},
};

/** Where CPU time goes in commits that write one batch of `rows` rows and encode it for LevelDB. */
async function commitShares(rows: number, operations: number): Promise<Detail> {
  const db = await Khonsu.open({ storage: await LevelStorage.over(NO_DISK), detectLeaks: false });
  const batches = Array.from({ length: 8 }, (_, index) => accounts(index, rows));
  const commits = async () => {
    for (let i = 0; i < operations; i++)
      await db.transact((tx) => tx.write(`key/${i % 1000}`, batches[i % 8]!));
  };
  await commits();
  const started = performance.now();
  await commits();
  const microseconds = ((performance.now() - started) * 1000) / operations;
  const shares = await cpuShares(commits, partOfCommit);
  await db.close();
  const inArrow = shares.get("Arrow") ?? 0;
  return {
    "a commit that writes a batch, no disk": `${rows.toLocaleString("en-US")} ${rows === 1 ? "row" : "rows"}`,
    "µs a commit": Math.round(microseconds * 10) / 10,
    "Arrow %": percent(inArrow),
    "outside Arrow %": percent(1 - inArrow),
    "transaction %": percent(shares.get("transaction") ?? 0),
    "copy and checksum %": percent(shares.get("copy and checksum") ?? 0),
    "storage, the rest %": percent(shares.get("storage") ?? 0),
    "garbage collector %": percent(shares.get("garbage collector") ?? 0),
  };
}

function percent(share: number): number {
  return Math.round(share * 1000) / 10;
}

/** Encoding, checking and checksumming batches count as Arrow's part, in whichever package the code is. */
function partOfCommit(url: string): string | undefined {
  if (/apache-arrow|flatbuffers|core\/src\/table|arrow-messages|flat-batch/.test(url)) return "Arrow";
  if (url.includes("core/src")) return "transaction";
  if (/storage-level\/src\/(record|checksum)\.ts/.test(url)) return "copy and checksum";
  if (url.includes("storage-level/src")) return "storage";
  return undefined;
}
