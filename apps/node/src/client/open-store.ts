/**
 * Opens the store that a command's flags name: a cluster, an embedded store, or the folder of a stopped node.
 */
import { readdirSync } from "node:fs";
import type { SalvageOptions } from "@khonsu/storage-level";
import { CommandError } from "../failure.ts";
import type { ConnectionFlags } from "../flags/options.ts";
import { openStrayStore } from "./migrations/stray-store.ts";
import type { StoreClient } from "./store-client.ts";

export interface OpenOptions {
  /** Whether an embedded store is created if there is none. */
  readonly create?: boolean;
  /** Whether the command only reads, so that the folder of a stopped node is sufficient. */
  readonly readOnly?: boolean;
  readonly salvage?: SalvageOptions | undefined;
}

/** @throws KhonsuError; CommandError if the directory has no store and `create` is false */
export async function openStore(
  flags: ConnectionFlags & { readonly quiet?: true },
  options: OpenOptions = {},
): Promise<StoreClient> {
  const { dir } = flags;
  if (dir === undefined) return (await import("./cluster-client.ts")).connect(flags);
  const { openEmbedded, storeAbsent } = await import("./embedded-store.ts");
  const { create = false, readOnly = false, salvage } = options;
  const names = namesIn(dir);
  const hasStore = names.some((name) => LEVEL_FILE.test(name));
  if (!names.includes("node.json") || !names.includes("consensus")) {
    // Opening would create an empty store among other files, and report that it has no keys.
    if (!create && !hasStore && names.length > 0) throw storeAbsent(dir);
    return openEmbedded(dir, create, salvage, flags.quiet);
  }
  const stray = hasStore ? await openStrayStore(dir, salvage) : undefined;
  if (stray !== undefined) return stray;
  if (readOnly) return (await import("./recovery/node-store.ts")).openNodeFolder(dir);
  const message = `${dir} is the folder of a node. get, scan, export and backup can read it while the node is stopped; for other commands start the node and use --address`;
  throw new CommandError(message, { code: "KHONSU_INVALID_OPTION" });
}

/**
 * Sets up the process for a command that streams files into a store, before it reads them. Full collections
 * would otherwise take a third of its CPU time. The store's modules are loaded first, while V8 still accepts
 * their cached code.
 *
 * @returns a function that opens or creates the store
 */
export async function prepareLoad(flags: ConnectionFlags): Promise<() => Promise<StoreClient>> {
  if (flags.dir === undefined) {
    await Promise.all([import("./cluster-client.ts"), import("@khonsu/transport-connect")]);
    // Connect needs it, and Node loads its large module at the first access.
    void globalThis.Headers;
  } else await import("./embedded-store.ts");
  (await import("../node/v8-flags.ts")).setV8Flags();
  return () => openStore(flags, { create: true });
}

/** Whether opening would create the store. */
export function lacksStore({ dir }: Pick<ConnectionFlags, "dir">): boolean {
  return dir !== undefined && !namesIn(dir).some((name) => LEVEL_FILE.test(name));
}

/** The files of LevelDB. If any of them exists, the storage reports the problem. */
const LEVEL_FILE = /^(CURRENT|LOCK|MANIFEST-\d+|\d+\.(ldb|log|sst))$/;

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
