/** Writes and reads the contents of a replica, for a member that joins or was evicted. */
import type { CommitTimestamp } from "@khonsu/core";
import { Table } from "@khonsu/core/internal";
import { changedAt, type KeyVersion, type Manager } from "@khonsu/core/replication";
import type { Payload } from "../log/mailbox.ts";
import { type Reader, Writer } from "./bytes.ts";
import { readIndexes, writeIndexes } from "./indexes.ts";
import { readValue, writeValue } from "./values.ts";

export interface Contents {
  readonly lastCommit: CommitTimestamp;
  readonly versions: readonly KeyVersion[];
}

export function writeCheckpoint({ store, lastCommit }: Manager): Payload {
  const writer = new Writer();
  writer.float(lastCommit);
  const cursor = store.ascend("");
  for (let chain = cursor.next(); chain !== undefined; chain = cursor.next()) {
    const { key, value } = chain.newest;
    if (value === undefined) continue;
    writer.byte(1);
    writer.text(key);
    writer.float(changedAt(chain.newest));
    writeValue(writer, value);
    if (value instanceof Table) writeIndexes(writer, value);
  }
  writer.byte(0);
  return writer.payload;
}

export function readCheckpoint(reader: Reader): Contents {
  const lastCommit = reader.float() as CommitTimestamp;
  const versions: KeyVersion[] = [];
  while (reader.byte() === 1) {
    const key = reader.text();
    const timestamp = reader.float() as CommitTimestamp;
    const value = readValue(reader, key);
    if (value instanceof Table) readIndexes(reader, value);
    versions.push({ key, timestamp, value });
  }
  return { lastCommit, versions };
}
