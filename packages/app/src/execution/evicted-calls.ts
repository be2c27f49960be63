/**
 * The calls that have left the batches of a queue. One that has met a lock waits and returns (AP-4). One that
 * needs another shard goes to the crossing batches for that shard (AP-60), and any other runs alone.
 */
import { OUT_OF_ORDER } from "../reply.ts";
import { valuesOfCall } from "../route.ts";
import type { AloneRunner } from "./alone.ts";
import type { BatchedCall } from "./batch.ts";
import { type AppStore, UNAVAILABLE } from "./call.ts";
import { type CallOwner, CrossingQueue } from "./crossing-queue.ts";
import type { OutcomeLogs } from "./outcome-logs.ts";

export interface QueuedCall extends BatchedCall {
  /** In the order of arrival. */
  readonly number: number;
  /** By the runtime's clock, less the time that stuck calls have taken. */
  readonly expiresAt: number;
  readonly resolve: (reply: string) => void;
  /** Its partition, with the values that have named it. Undefined until a hold needs it. */
  tenant: string | undefined;
}

type Queue = Omit<CallOwner<QueuedCall>, "runAlone">;

export class EvictedCalls {
  readonly #store: AppStore;
  readonly #logs: OutcomeLogs;
  readonly #alone: AloneRunner;
  readonly #queue: Queue;
  /** By the other shard. */
  readonly #crossing = new Map<number, CrossingQueue<QueuedCall>>();
  /** Each ends the wait of a call. */
  readonly #waits = new Set<() => void>();
  #isClosed = false;

  constructor(store: AppStore, logs: OutcomeLogs, alone: AloneRunner, queue: Queue) {
    this.#store = store;
    this.#logs = logs;
    this.#alone = alone;
    this.#queue = queue;
  }

  /** Called when the batch that reserves the call's outcome has run. */
  expect(call: QueuedCall): void {
    if (call.remote !== undefined) this.#crossingTo(call.remote.shard).expect(call);
  }

  /** Called when that batch has committed. Its replies end the call's predecessor a little later (AP-23). */
  run(call: QueuedCall): void {
    const previous = call.position?.previous;
    if (previous?.isLost) this.#queue.reply(call, OUT_OF_ORDER);
    else if (previous !== undefined) void previous.changed().then(() => this.run(call));
    else if (call.remote === undefined || this.#isClosed) this.#runAlone(call);
    else this.#crossingTo(call.remote.shard).add(call);
  }

  /** Puts the call back after its wait, or once it has expired. */
  wait(call: QueuedCall): void {
    const wait = call.wait!;
    const end = (): void => {
      if (!this.#waits.delete(end)) return;
      cancel();
      this.#queue.putBack([call]);
    };
    const cancel = this.#logs.environment.runtime.schedule(this.#timeLeftFor(call), end);
    call.wait = undefined;
    call.waitCount++;
    this.#waits.add(end);
    if (this.#isClosed) end();
    else void wait().then(end);
  }

  /** Called when a call has its reply, or returns to the queue. Returns whether it had a hold. */
  release(call: QueuedCall): boolean {
    return call.remote !== undefined && this.#crossing.get(call.remote.shard)?.holders.delete(call) === true;
  }

  /**
   * AP-61: tells the calls that have to wait for a crossing batch. Only later ones do, so a call and its
   * predecessor never wait for each other. Undefined if there is no hold.
   */
  holds(): ((call: QueuedCall) => boolean) | undefined {
    const firstHolders = new Map<string, number>();
    const routes = new Set<string>();
    for (const { holders } of this.#crossing.values()) {
      for (const holder of holders) {
        const tenant = tenantOf(holder);
        firstHolders.set(tenant, Math.min(holder.number, firstHolders.get(tenant) ?? holder.number));
        routes.add(holder.route);
      }
    }
    if (routes.size === 0) return undefined;
    return (call) =>
      !call.isEvicted &&
      routes.has(call.route) &&
      call.number > (firstHolders.get(tenantOf(call)) ?? call.number);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const end of this.#waits) end();
    await Promise.all(Array.from(this.#crossing.values(), (crossing) => crossing.close()));
  }

  #runAlone(call: QueuedCall): void {
    const hasExpired = call.remote !== undefined && this.#timeLeftFor(call) === 0;
    if (this.release(call)) this.#queue.wake();
    if (hasExpired) this.#queue.reply(call, UNAVAILABLE);
    else void this.#alone.run(call).then((reply) => this.#queue.reply(call, reply));
  }

  #timeLeftFor({ expiresAt }: QueuedCall): number {
    const { runtime, stuck } = this.#logs.environment;
    return Math.max(0, expiresAt + stuck.lostMs - runtime.now());
  }

  #crossingTo(shard: number): CrossingQueue<QueuedCall> {
    let crossing = this.#crossing.get(shard);
    if (crossing === undefined) {
      const owner = { ...this.#queue, runAlone: (call: QueuedCall) => this.#runAlone(call) };
      crossing = new CrossingQueue(shard, this.#store, this.#logs, owner);
      this.#crossing.set(shard, crossing);
    }
    return crossing;
  }
}

function tenantOf(call: QueuedCall): string {
  call.tenant ??= JSON.stringify([call.route, ...valuesOfCall(call.definition.route, call.args)]);
  return call.tenant;
}
