/**
 * The record of a node's identity: its number, its cluster and its replicas. The nonce identifies the disk. A
 * node whose disk was wiped has lost the promises of its replicas, and must not be mistaken for the former
 * node (PL-9). The record is written before a replica is opened, and after the data of a replica was deleted.
 */
import { messageOf } from "@khonsu/core/errors";
import { xxHash32 } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import type { DirectoryState } from "../state.ts";
import { type BootstrapJson, fromBootstrapJson, toBootstrapJson } from "./bootstrap-json.ts";
import { type SeenStart, type Starts, startedAgain } from "./starts.ts";

/** Stores one short string. */
export interface RecordStore {
  /** Undefined if nothing was ever saved. */
  load(): Promise<string | undefined>;
  /**
   * Replaces the text. Resolves once the new text would survive a power failure. After a crash, the store has
   * the old or the new one.
   */
  save(text: string): Promise<void>;
}

/** @internal */
export interface OpenedReplica {
  readonly group: number;
  readonly incarnation: number;
  /** Whether the replica was one of the initial voters of its group. */
  readonly isFounder: boolean;
  /** Whether the replica was opened before, so that its data must exist. */
  readonly isOpened: boolean;
}

/** @internal */
export interface NodeRecord {
  readonly node: number;
  /** 1 to 64 characters, generated randomly when the record is created. */
  readonly nonce: string;
  /** Undefined if the node belongs to no cluster yet. */
  readonly cluster: { readonly clusterId: string; readonly incarnation: number } | undefined;
  /** The cluster's bootstrap state, on a bootstrap member. */
  readonly founding: DirectoryState | undefined;
  readonly replicas: readonly OpenedReplica[];
  /** The version of the directory that `replicas` reflects. Older versions are ignored. */
  readonly version: number;
  /** The last known addresses of other nodes. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The starts of this node. Undefined if they are not counted, or an earlier version wrote the record. */
  readonly starts?: Starts | undefined;
  /** The last start that this node has seen for each other node. */
  readonly seen?: Readonly<Record<string, SeenStart>> | undefined;
}

/** The record as text. The checksum covers everything before it. */
type Written = Omit<NodeRecord, "founding"> & {
  readonly format: number;
  readonly founding?: BootstrapJson;
  readonly checksum: number;
};

const FORMAT = 1;

function checksumOf(contents: object): number {
  return xxHash32(new TextEncoder().encode(JSON.stringify(contents)), 0) >>> 0;
}

export function encodeRecord({ founding, ...record }: NodeRecord): string {
  const contents = { format: FORMAT, ...record, founding: founding && toBootstrapJson(founding) };
  return `${JSON.stringify({ ...contents, checksum: checksumOf(contents) }, undefined, 2)}\n`;
}

/** @throws ClusterError `KHONSU_IDENTITY_CORRUPT` */
export function decodeRecord(text: string): NodeRecord {
  try {
    const { checksum, ...contents } = JSON.parse(text) as Written;
    if (checksum !== checksumOf(contents)) throw new Error("its checksum does not match");
    if (contents.format !== FORMAT) throw new Error(`its format is ${contents.format}`);
    const { founding, node, nonce, cluster, replicas, version, addresses, starts, seen } = contents;
    return {
      node,
      nonce,
      cluster,
      founding: founding === undefined ? undefined : fromBootstrapJson(founding),
      replicas,
      version,
      addresses,
      starts,
      seen,
    };
  } catch (cause) {
    const why = messageOf(cause);
    throw new ClusterError("KHONSU_IDENTITY_CORRUPT", `Cannot read this node's identity: ${why}`, { cause });
  }
}

/** The record of a running node. Changes are saved one after another, in order. @internal */
export class NodeRecordKeeper {
  readonly #store: RecordStore;
  #record: NodeRecord;
  #durable: NodeRecord;
  #saving: Promise<void> = Promise.resolve();

  private constructor(store: RecordStore, record: NodeRecord) {
    this.#store = store;
    this.#record = record;
    this.#durable = record;
  }

  /**
   * Reads the record, or creates a new one on an empty disk.
   *
   * @param drawNonce generates a unique string of 1 to 64 characters
   * @throws ClusterError `KHONSU_IDENTITY_CORRUPT`; `KHONSU_IDENTITY_MISMATCH` if the disk belongs to another
   *   node
   */
  static async open(store: RecordStore, node: number, drawNonce: () => string): Promise<NodeRecordKeeper> {
    const text = await store.load();
    if (text !== undefined) {
      const record = decodeRecord(text);
      if (record.node === node) return new NodeRecordKeeper(store, record);
      throw new ClusterError(
        "KHONSU_IDENTITY_MISMATCH",
        `Cannot start node ${node}: the disk belongs to node ${record.node}`,
      );
    }
    const fresh = {
      node,
      nonce: drawNonce(),
      cluster: undefined,
      founding: undefined,
      replicas: [],
      version: 0,
      addresses: {},
    };
    const keeper = new NodeRecordKeeper(store, fresh);
    await keeper.change((record) => record);
    return keeper;
  }

  get current(): NodeRecord {
    return this.#record;
  }

  /** The record as a crash would leave it. It may be shared with other nodes. */
  get durable(): NodeRecord {
    return this.#durable;
  }

  /**
   * Counts a start of this node, before it links with others.
   *
   * @param mark a random integer of 32 bits
   * @param wallClock in milliseconds
   */
  countStart(mark: number, wallClock: number): Promise<void> {
    return this.change((record) => ({ ...record, starts: startedAgain(record.starts, mark, wallClock) }));
  }

  /** Records the start that was seen for another node. */
  remember(node: number, start: SeenStart): Promise<void> {
    return this.change((record) => ({ ...record, seen: { ...record.seen, [node]: start } }));
  }

  /** Changes the record. Resolves once the change is durable. */
  change(change: (record: NodeRecord) => NodeRecord): Promise<void> {
    const record = change(this.#record);
    this.#record = record;
    this.#saving = this.#saving.catch(() => {}).then(() => this.#save(record));
    return this.#saving;
  }

  /** Resolves once no change is being saved, whether or not the last saves succeeded. */
  async settled(): Promise<void> {
    await this.#saving.catch(() => {});
  }

  async #save(record: NodeRecord): Promise<void> {
    await this.#store.save(encodeRecord(record));
    this.#durable = record;
  }
}
