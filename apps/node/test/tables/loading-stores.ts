/** Runs the tests of the commands that load files on each way into a store. */
import { Khonsu } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { sql } from "@khonsu/sql";
import { afterAll, beforeEach, describe } from "vitest";
import { file } from "../../../../packages/files/test/folder.ts";
import { connect } from "../../src/client/cluster-client.ts";
import { clientOf } from "../../src/client/embedded-store.ts";
import { parseScript } from "../../src/client/script/read-script.ts";
import { runScript } from "../../src/client/script/run-script.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import { type LoadHow, loadTable } from "../../src/client/tables/load-table.ts";
import { describeFailure } from "../../src/failure.ts";
import { createProgress } from "../../src/progress.ts";
import { LocalCluster } from "../node/local-cluster.ts";

export const QUIET = createProgress(true);

export class Loader {
  store!: StoreClient;

  load(key: string, paths: readonly string[], how: LoadHow = {}, store = this.store): Promise<unknown> {
    return loadTable(async () => ({ ...store, async [Symbol.asyncDispose]() {} }), key, paths, how, QUIET);
  }

  put(key: string, csv: string, how: LoadHow = {}): Promise<unknown> {
    return this.load(key, [file("in.csv", csv)], how);
  }

  async txn(text: string, cascade = false): Promise<void> {
    const options = { isolation: "serializable", onConflict: "fail", format: "json", cascade } as const;
    await runScript(this.store, await parseScript(text, "script", "/"), options);
  }

  async sql(...statements: string[]): Promise<void> {
    for (const statement of statements) await sql(this.store, statement);
  }

  /** The rows as sorted lines. */
  async rows(key: string, columns?: string[]): Promise<string[]> {
    const batch = (await this.store.transact((tx) => tx.read(key)))!;
    const names = columns ?? batch.schema.names;
    return batch
      .toArray()
      .map((row) => names.map((name) => row[name]).join())
      .sort();
  }
}

/** What the command would print, without the folders of files. */
export function refusalOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "accepted",
    (error: unknown) => describeFailure(error).replace(/\S*khonsu-folder-\w+\//g, ""),
  );
}

export function inEachStore(declare: (loader: Loader) => void): void {
  const cluster = LocalCluster.open(1);
  afterAll(async () => (await cluster).close());
  const connected = async () => connect({ address: (await cluster).addresses });
  async function uploading(): Promise<StoreClient> {
    const store = await connected();
    return {
      ...store,
      upload: (key, batches, options) => store.upload!(key, batches, { ...options, inlineBytes: 0 } as never),
    };
  }
  describe.each([
    ["an embedded store", async () => clientOf(await Khonsu.open())],
    ["a cluster", connected],
    ["a cluster, with uploads", uploading],
  ])("in %s", (_, open) => {
    const loader = new Loader();
    beforeEach(async () => {
      loader.store = await open();
      return async () => {
        await using store = loader.store;
        const tables = await store.transact((tx) => internalsOf(tx).listTables());
        // The tests give a child a name that sorts before that of its parent.
        for (const { key } of tables) await store.transact((tx) => tx.delete(key));
      };
    });
    declare(loader);
  });
}
