/**
 * Records in lmdb without syncing, in its synchronous transactions. lmdb stores the objects itself, as
 * MessagePack.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { open } from "lmdb";
import type { RecordOf, RecordType } from "../workloads/record-type.ts";
import type { Columns, RecordStore, Records } from "../workloads/records.ts";
import { OneAtATime } from "./one-at-a-time.ts";

export async function lmdbRecords<S extends Columns>(
  _type: RecordType<S>,
): Promise<RecordStore<S> & AsyncDisposable> {
  const directory = await mkdtemp(join(tmpdir(), "bench-lmdb-"));
  const db = open<RecordOf<S>, string>({ path: directory, noSync: true });
  const put = (key: string, record: RecordOf<S>) => void db.putSync(key, record);
  const records: Records<S> = {
    get: (key) => db.get(key),
    put,
    add: put,
    scan: (from, limit) => db.getRange({ start: from, limit }).map(({ value }) => value),
  };
  const queue = new OneAtATime();
  return {
    // Given a promise, lmdb commits once it is fulfilled and aborts if it is rejected.
    transact: (body) => queue.run(async () => db.transactionSync(() => body(records))),
    [Symbol.asyncDispose]: async () => {
      await db.close();
      await rm(directory, { recursive: true });
    },
  };
}
