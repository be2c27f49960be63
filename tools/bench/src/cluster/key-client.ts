/**
 * The operations that the suites run on a cluster, with Khonsu's client or etcd's. Both write the same bytes:
 * an Arrow batch as a stream of 424 bytes.
 */

import { rowType } from "@khonsu/core";
import { connectCluster } from "@khonsu/transport-connect";
import { Int32, type RecordBatch, Utf8 } from "apache-arrow";
import type { Etcd3 } from "etcd3";
import { etcdClient } from "./etcd-cluster.ts";
import type { ClusterKind } from "./test-cluster.ts";

const Count = rowType(
  { name: new Utf8(), count: new Int32() },
  { key: "name", indexes: { byCount: { on: ["count"] } } },
);

export interface KeyClient {
  write(key: string): Promise<unknown>;
  /** Writes both keys or neither. */
  writeBoth(a: string, b: string): Promise<unknown>;
  /** Reads both keys, then writes both if neither has changed. Retries if one has. */
  updateBoth(a: string, b: string): Promise<unknown>;
  /** The same with two small rows of one table, in an indexed column. etcd has a key for each. */
  updateRows(a: string, b: string): Promise<unknown>;
  /** Reads the newest value. */
  read(key: string): Promise<unknown>;
  close(): Promise<void>;
}

export interface KeyClientOptions {
  readonly kind: ClusterKind;
  readonly addresses: readonly string[];
  readonly batch: RecordBatch;
  readonly bytes: Uint8Array;
}

export async function openKeyClient(options: KeyClientOptions): Promise<KeyClient> {
  return options.kind === "khonsu" ? khonsuClient(options) : etcdKeyClient(options);
}

async function khonsuClient({ addresses, batch }: KeyClientOptions): Promise<KeyClient> {
  const client = await connectCluster({ addresses });
  const options = { maxRetries: 1000 };
  await client.transact((tx) => tx.defineTable("counts", Count), options);
  return {
    write: (key) => client.transact((tx) => tx.write(key, batch), options),
    writeBoth: (a, b) =>
      client.transact((tx) => {
        tx.write(a, batch);
        tx.write(b, batch);
      }, options),
    updateBoth: (a, b) =>
      client.transact(async (tx) => {
        await Promise.all([tx.read(a), tx.read(b)]);
        tx.write(a, batch);
        tx.write(b, batch);
      }, options),
    updateRows: (a, b) =>
      client.transact(async (tx) => {
        const counts = tx.table("counts", Count);
        const [one, other] = await Promise.all([counts.get(a), counts.get(b)]);
        counts.upsert({ name: a, count: (one?.count ?? 0) + 1 });
        counts.upsert({ name: b, count: (other?.count ?? 0) + 1 });
      }, options),
    read: (key) => client.transact((tx) => tx.read(key), { readOnly: true }),
    close: () => client.close(),
  };
}

function etcdKeyClient({ addresses, bytes }: KeyClientOptions): KeyClient {
  const client = etcdClient(addresses);
  const value = Buffer.from(bytes);
  return {
    write: (key) => client.put(key).value(value).exec(),
    writeBoth: (a, b) => {
      const [first, second] = [client.put(a).value(value), client.put(b).value(value)];
      return client.if(a, "Version", ">", -1).then(first, second).commit();
    },
    updateBoth: (a, b) => updateBoth(client, a, b, value),
    updateRows: (a, b) => updateBoth(client, `counts/${a}`, `counts/${b}`, value.subarray(0, 4)),
    read: (key) => client.get(key).buffer(),
    close: async () => client.close(),
  };
}

async function updateBoth(client: Etcd3, a: string, b: string, value: Buffer): Promise<void> {
  for (;;) {
    const [before, also] = await Promise.all([client.get(a).exec(), client.get(b).exec()]);
    const revision = (response: typeof before) => response.kvs[0]?.mod_revision ?? "0";
    const { succeeded } = await client
      .if(a, "Mod", "==", Number(revision(before)))
      .and(b, "Mod", "==", Number(revision(also)))
      .then(client.put(a).value(value), client.put(b).value(value))
      .commit();
    if (succeeded) return;
  }
}
