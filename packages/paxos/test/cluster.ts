/**
 * A cluster in one thread, for tests of the whole package. Messages and writes wait in queues until the test
 * delivers them, so a test can produce every order. There is no clock: `tick` is an input like any other.
 */

import type { Checkpoint } from "../src/checkpoint/checkpoint.ts";
import type { Effect, PersistEffect } from "../src/effect.ts";
import type { Input } from "../src/input.ts";
import type { Recovered } from "../src/log/acceptor-storage.ts";
import { crc32c } from "../src/log/checksum.ts";
import type { DurableRecord } from "../src/log/durable-record.ts";
import type { DecidedEntry } from "../src/log/entry.ts";
import { EMPTY_DISK, recover } from "../src/log/recovery.ts";
import type { Slot } from "../src/log/slot.ts";
import type { Configuration } from "../src/membership/configuration.ts";
import type { Envelope } from "../src/message.ts";
import type { ReplicaOptions } from "../src/options.ts";
import { Replica } from "../src/replica.ts";
import { nodeOf, type ReplicaId } from "../src/replica-id.ts";

/** The disk of one replica: durable records, pending writes and checkpoints. */
export interface Disk {
  records: DurableRecord[];
  pending: PersistEffect[];
  checkpoints: Map<number, Uint8Array>;
  staged: Uint8Array;
}

/** What a replica has reported to its state machine and its clients. */
export interface Node {
  readonly id: ReplicaId;
  replica: Replica;
  disk: Disk;
  up: boolean;
  /** The state machine: the commands applied, in order, as text, with their slots. */
  applied: { slot: number; command: string }[];
  effects: Effect[];
  appliedThrough: number;
  readonly start: ReplicaOptions["start"];
}

export class Cluster {
  readonly nodes = new Map<ReplicaId, Node>();
  network: Envelope[] = [];
  /** Links that drop all messages, as `from>to`. */
  readonly cut = new Set<string>();
  /** Called for each message that reaches its receiver, before the receiver handles it. */
  onDeliver: (envelope: Envelope) => void = () => {};
  /** Nodes whose writes are never flushed by `settle`. */
  readonly stalled = new Set<ReplicaId>();
  /** Called for each effect, before it is executed. */
  onEffect: (node: Node, effect: Effect) => void = () => {};
  private readonly options: Partial<ReplicaOptions>;

  constructor(options: Partial<ReplicaOptions> = {}) {
    this.options = options;
  }

  add(id: ReplicaId, start: ReplicaOptions["start"], options: Partial<ReplicaOptions> = {}): Node {
    const disk: Disk = { records: [], pending: [], checkpoints: new Map(), staged: new Uint8Array() };
    const replica = new Replica(
      { self: id, seed: id % 1000, start, ...this.options, ...options },
      EMPTY_DISK,
    );
    const node: Node = { id, replica, disk, up: true, applied: [], effects: [], appliedThrough: 0, start };
    this.nodes.set(id, node);
    this.carryOut(node, replica.start());
    return node;
  }

  found(configuration: Configuration, options: Partial<ReplicaOptions> = {}): void {
    for (const id of configuration.voters) this.add(id, { kind: "found", configuration }, options);
  }

  node(id: ReplicaId): Node {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  step(id: ReplicaId, input: Input): readonly Effect[] {
    const node = this.node(id);
    if (!node.up) return [];
    const effects = node.replica.step(input);
    this.carryOut(node, effects);
    return effects;
  }

  private carryOut(node: Node, effects: readonly Effect[]): void {
    for (const effect of effects) {
      this.onEffect(node, effect);
      node.effects.push(effect);
      this.carryOutOne(node, effect);
    }
  }

  private carryOutOne(node: Node, effect: Effect): void {
    switch (effect.kind) {
      case "persist":
        node.disk.pending.push(effect);
        break;
      case "send":
        this.network.push(effect.envelope);
        break;
      case "decided":
        this.apply(node, effect.first, effect.entries);
        break;
      case "takeCheckpoint": {
        const checkpointData = concat(effect.preface, encodeState(node));
        node.disk.checkpoints.set(effect.slot, checkpointData);
        const input = {
          kind: "checkpointTaken",
          slot: effect.slot,
          size: checkpointData.length,
          checksum: crc32c(checkpointData),
        } as const;
        this.step(node.id, input);
        break;
      }
      case "readChunk": {
        const bytes = node.disk.checkpoints
          .get(effect.slot)
          ?.slice(effect.offset, effect.offset + effect.length);
        this.step(node.id, {
          kind: "chunkRead",
          to: effect.to,
          slot: effect.slot,
          offset: effect.offset,
          bytes,
        });
        break;
      }
      case "restore":
        this.restore(node, effect.checkpoint);
        break;
    }
  }

  private apply(node: Node, first: Slot, entries: readonly DecidedEntry[]): void {
    if (first !== node.appliedThrough + 1)
      throw new Error(`node ${node.id} skips from ${node.appliedThrough} to ${first}`);
    entries.forEach((entry, i) => {
      if (entry.kind === "command")
        node.applied.push({ slot: first + i, command: Buffer.from(entry.command).toString() });
    });
    node.appliedThrough = first + entries.length - 1;
  }

  private restore(node: Node, checkpoint: Checkpoint): void {
    const checkpointData = node.disk.checkpoints.get(checkpoint.slot);
    if (checkpointData === undefined)
      throw new Error(`node ${node.id} has no checkpoint at ${checkpoint.slot}`);
    decodeState(node, checkpointData.slice(checkpoint.prefaceSize), checkpoint.slot);
    const preface = checkpointData.slice(0, checkpoint.prefaceSize);
    this.step(node.id, { kind: "restored", slot: checkpoint.slot, preface });
  }

  /** Makes the oldest `count` pending writes of a node durable and sends the messages that they release. */
  flush(id: ReplicaId, count = Number.POSITIVE_INFINITY): void {
    const { disk } = this.node(id);
    for (let i = 0; i < count && disk.pending.length > 0; i++) {
      const effect = disk.pending.shift()!;
      for (const record of effect.records) this.store(disk, record);
      disk.records.push(...effect.records);
      this.network.push(...effect.release);
      this.step(id, { kind: "persisted", write: effect.write });
    }
  }

  private store(disk: Disk, record: DurableRecord): void {
    if (record.kind === "chunk") disk.staged = concat(disk.staged.slice(0, record.offset), record.bytes);
    if (record.kind === "checkpoint" && disk.staged.length === record.checkpoint.size) {
      if (crc32c(disk.staged) === record.checkpoint.checksum)
        disk.checkpoints.set(record.checkpoint.slot, disk.staged);
    }
  }

  /**
   * Delivers the message at `index` of the network, or drops it if its link is cut or its receiver is down.
   */
  deliver(index = 0): void {
    const [envelope] = this.network.splice(index, 1);
    if (envelope === undefined) return;
    const { from, to, message } = envelope;
    const receiver = [...this.nodes.values()].find((node) => nodeOf(node.id) === nodeOf(to));
    if (receiver === undefined || this.cut.has(`${nodeOf(from)}>${nodeOf(to)}`)) return;
    if (!receiver.up) return;
    this.onDeliver(envelope);
    this.step(receiver.id, { kind: "received", from, to, message });
  }

  /** Delivers and flushes until the cluster is quiescent. */
  settle(limit = 100_000): void {
    for (let steps = 0; steps < limit; steps++) {
      const writer = [...this.nodes.values()].find(
        (node) => node.up && node.disk.pending.length > 0 && !this.stalled.has(node.id),
      );
      if (writer !== undefined) this.flush(writer.id, 1);
      else if (this.network.length > 0) this.deliver();
      else return;
    }
    throw new Error("the cluster does not become quiescent");
  }

  /** One tick for every node that is up, then everything settles. */
  tick(times = 1): void {
    for (let i = 0; i < times; i++) {
      for (const id of [...this.nodes.keys()]) this.step(id, { kind: "tick" });
      this.settle();
    }
  }

  /** Ticks until `done`, at most `limit` times; returns how many it took. */
  tickUntil(done: () => boolean, limit = 200): number {
    for (let ticks = 0; ticks <= limit; ticks++) {
      if (done()) return ticks;
      this.tick();
    }
    throw new Error(`not within ${limit} ticks`);
  }

  get leaders(): Node[] {
    return [...this.nodes.values()].filter((node) => node.up && node.replica.status().role === "leader");
  }

  /** Simulates a power failure. The first `kept` records that were not durable reach the disk anyway. */
  crash(id: ReplicaId, kept = 0): void {
    const node = this.node(id);
    node.up = false;
    for (const record of node.disk.pending.flatMap(({ records }) => records).slice(0, kept)) {
      this.store(node.disk, record);
      node.disk.records.push(record);
    }
    node.disk.pending = [];
  }

  recovered(id: ReplicaId): Recovered {
    const { disk } = this.node(id);
    return recover(disk.records, (checkpoint) => {
      const checkpointData = disk.checkpoints.get(checkpoint.slot);
      if (checkpointData === undefined || crc32c(checkpointData) !== checkpoint.checksum) return undefined;
      return checkpointData.slice(0, checkpoint.prefaceSize);
    });
  }

  restart(
    id: ReplicaId,
    options: Partial<ReplicaOptions> = {},
    change?: (recovered: Recovered) => Recovered,
  ): void {
    const node = this.node(id);
    let recovered = this.recovered(id);
    if (change !== undefined) recovered = change(recovered);
    const { checkpoint, preface } = recovered;
    node.applied = [];
    node.appliedThrough = 0;
    const checkpointData = checkpoint === undefined ? undefined : node.disk.checkpoints.get(checkpoint.slot);
    if (checkpoint !== undefined && preface !== undefined && checkpointData !== undefined) {
      decodeState(node, checkpointData.slice(checkpoint.prefaceSize), checkpoint.slot);
    }
    const all = {
      self: id,
      seed: id % 1000,
      start: node.start,
      ...this.options,
      ...options,
    };
    node.replica = new Replica(all, recovered);
    node.up = true;
    this.carryOut(node, node.replica.start());
  }

  /** The commands that every running node has applied. Throws unless each list is a prefix of the longest. */
  agreed(): string[] {
    const histories = [...this.nodes.values()].map((node) =>
      node.applied.map(({ slot, command }) => `${slot}:${command}`),
    );
    const longest = histories.reduce((a, b) => (a.length >= b.length ? a : b), []);
    for (const history of histories) {
      history.forEach((item, i) => {
        if (item !== longest[i]) throw new Error(`histories differ: ${item} and ${longest[i]}`);
      });
    }
    return longest;
  }
}

export function propose(
  cluster: Cluster,
  id: ReplicaId,
  client: number,
  sequence: number,
  text: string,
): void {
  cluster.step(id, { kind: "proposed", proposals: [{ client, sequence, command: Buffer.from(text) }] });
}

function concat(a: Uint8Array, b: Uint8Array): Uint8Array {
  const joined = new Uint8Array(a.length + b.length);
  joined.set(a);
  joined.set(b, a.length);
  return joined;
}

function encodeState(node: Node): Uint8Array {
  return Buffer.from(JSON.stringify(node.applied));
}

function decodeState(node: Node, bytes: Uint8Array, slot: Slot): void {
  node.applied = JSON.parse(Buffer.from(bytes).toString());
  node.appliedThrough = slot;
}
