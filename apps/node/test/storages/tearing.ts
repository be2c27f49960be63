/**
 * A faulty storage that writes some commits partially: occasionally one of the two swapped flights is not
 * moved.
 */
import type { RowsCommitRecord, Storage } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";

const TORN_EVERY = 10;

export async function open(location: string): Promise<Storage> {
  const inner = await LevelStorage.open(location);
  let commits = 0;
  const tear = (record: RowsCommitRecord): RowsCommitRecord => {
    if (commits++ % TORN_EVERY !== 0) return record;
    const { mutations } = record;
    const lost = mutations.find(({ kind, key }) => kind === "rows" && key.startsWith("flights/"));
    return { ...record, mutations: mutations.filter((mutation) => mutation !== lost) };
  };
  return {
    takesRows: true,
    write: (group) => inner.write(group.map(tear)),
    load: (visit, options) => inner.load(visit, options),
    close: () => inner.close(),
  };
}
