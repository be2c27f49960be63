/**
 * Tests that replicas elect a leader and continue while large commands take longer than an election timeout
 * to reach them. Each link carries a limited number of bytes per tick. Small messages do not wait for large
 * ones.
 */
import { expect, test } from "vitest";
import type { Envelope, Message, MessageKind } from "../src/message.ts";
import { nodeOf, type ReplicaId, replicaId } from "../src/replica-id.ts";
import { Cluster } from "./cluster.ts";

const MIB = 2 ** 20;
const IDS = [1, 2, 3].map((node) => replicaId(node));

/** A network in which a message's latency depends on its size. */
class SlowLinks {
  readonly #cluster: Cluster;
  readonly #bytesPerTick: number;
  readonly #waiting = new Map<string, { readonly envelope: Envelope; left: number }[]>();

  lost: MessageKind | undefined;

  constructor(cluster: Cluster, bytesPerTick: number) {
    this.#cluster = cluster;
    this.#bytesPerTick = bytesPerTick;
  }

  tick(): void {
    const arrived = [...this.#waiting.values()].flatMap((queue) => this.#carry(queue));
    this.#cluster.network.push(...arrived);
    for (const id of IDS) this.#cluster.step(id, { kind: "tick" });
    do {
      for (const id of IDS) this.#cluster.flush(id);
      this.#cluster.network = this.#cluster.network.filter((envelope) => this.#passes(envelope, arrived));
      this.#cluster.deliver();
    } while (this.#cluster.network.length > 0);
  }

  #passes(envelope: Envelope, arrived: readonly Envelope[]): boolean {
    if (envelope.message.kind === this.lost) return false;
    const size = sizeOf(envelope.message);
    if (size < MIB / 8 || arrived.includes(envelope)) return true;
    const link = `${nodeOf(envelope.from)}>${nodeOf(envelope.to)}`;
    if (!this.#waiting.has(link)) this.#waiting.set(link, []);
    this.#waiting.get(link)!.push({ envelope, left: size });
    return false;
  }

  #carry(queue: { readonly envelope: Envelope; left: number }[]): Envelope[] {
    const arrived: Envelope[] = [];
    for (let room = this.#bytesPerTick; queue.length > 0;) {
      const taken = Math.min(room, queue[0]!.left);
      room -= taken;
      queue[0]!.left -= taken;
      if (queue[0]!.left > 0) break;
      arrived.push(queue.shift()!.envelope);
    }
    return arrived;
  }
}

function sizeOf(message: Message): number {
  if (message.kind === "forward")
    return message.proposals.reduce((sum, { command }) => sum + command.length, 0);
  if (message.kind !== "accept" && message.kind !== "learn" && message.kind !== "promise") return 0;
  const entries = message.entries.map((entry) => ("entry" in entry ? entry.entry : entry));
  return entries.reduce((sum, entry) => sum + (entry.kind === "command" ? entry.command.length : 0), 0);
}

test("large commands left by a failed leader do not prevent an election, and are proposed once", () => {
  const cluster = new Cluster({ batchBytesMax: 8 * MIB });
  cluster.found({ voters: IDS, learners: [], retired: [], quorums: "majority" });
  cluster.tickUntil(() => cluster.leaders.length === 1);
  const leader = cluster.leaders[0]!.id;
  const others = IDS.filter((id) => id !== leader);
  const links = new SlowLinks(cluster, MIB / 3);
  for (const client of IDS) {
    const command = new Uint8Array(4 * MIB).fill(0x30 + nodeOf(client));
    cluster.step(client, { kind: "proposed", proposals: [{ client, sequence: 1, command }] });
  }
  // The others accept the commands, but the leader never learns of it.
  links.lost = "accepted";
  while (others.some((id) => cluster.node(id).replica.status().last < 4)) links.tick();
  links.lost = undefined;
  cluster.crash(leader);
  const before = cluster.node(others[0]!).replica.status().promised.round;

  const isDone = (id: ReplicaId) => cluster.node(id).applied.length === 3;
  for (let ticks = 0; ticks < 300 && !others.every(isDone); ticks++) links.tick();
  for (const id of others) {
    const { last, promised } = cluster.node(id).replica.status();
    expect(
      cluster
        .node(id)
        .applied.map(({ command }) => command[0])
        .sort(),
    ).toEqual(["1", "2", "3"]);
    // The no-ops of both leaders are in the log as well.
    expect({ last, elections: promised.round - before }).toEqual({ last: 5, elections: 1 });
  }
});
