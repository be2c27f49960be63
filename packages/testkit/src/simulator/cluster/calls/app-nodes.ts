// Runs an app in each process of a simulated cluster, and carries calls to it from clients and other nodes.
// The processes run different versions. A call or its reply may be lost, and a copy may arrive much later.

import { type CallRequest, type RunningApp, startApp } from "@khonsu/app";
import {
  ClientOrder,
  type ForwardedCall,
  Forwarder,
  OUT_OF_ORDER,
  routeFor,
  serveForwarded,
  UNAVAILABLE,
} from "@khonsu/app/internal";
import { isKhonsuError } from "@khonsu/core";
import { ensure } from "../../failure.ts";
import type { Prng } from "../../prng.ts";
import type { NodeProcess } from "../node-machine.ts";
import type { ShopTables } from "../shop-tables.ts";
import type { TestCluster } from "../test-cluster.ts";
import { listApp, routesOf } from "./list-app.ts";

const EPOCH_MS = 1_700_000_000_000;
/** A sender gives up after this many milliseconds. */
const SILENCE_MS = 1500;
/** Shorter than some calls are resent or delayed, in simulated milliseconds. */
export const RETENTION_MS = 1200;

interface Served {
  readonly running: RunningApp;
  readonly forwarder: Forwarder;
}

/** The node's end of a connection. It stays silent if the process that has accepted it is gone. */
export interface SocketEnd {
  call(request: CallRequest, respond: (reply: string) => void): void;
  resume(respond: () => void): void;
}

export class AppNodes {
  /** The share of the calls and of the replies that are lost, and of the calls that arrive twice. */
  faultRate: number;
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #lists: ShopTables;
  /** How much faster the apps' wall clocks run. Only then do periods of routes end within a run. */
  readonly #speed: number;
  /** Undefined while the app starts. */
  readonly #served = new WeakMap<NodeProcess, Served | undefined>();

  constructor(cluster: TestCluster, prng: Prng, lists: ShopTables) {
    this.#cluster = cluster;
    this.#lists = lists;
    this.#prng = prng;
    this.#speed = prng.pick([1, 500]);
    this.faultRate = prng.pick([0.02, 0.1, 0.2]);
  }

  /** Without a node, the time of a client. */
  wallClock(node?: number): number {
    const { nowUs } = this.#cluster.runtime.scheduler;
    const errorUs = node === undefined ? 0 : this.#cluster.machine(node).wall.nowUs - nowUs;
    return EPOCH_MS + (this.#speed * nowUs + errorUs) / 1000;
  }

  /** Starts the app if the node has none yet. */
  serves(node: number): boolean {
    return this.#servedOn(node) !== undefined;
  }

  /** Rejects if no reply arrives. */
  call(node: number, request: CallRequest): Promise<string> {
    return this.#exchange(undefined, node, (served) => respond(served, request), UNAVAILABLE);
  }

  accept(node: number): SocketEnd {
    const { process } = this.#cluster.machine(node);
    if (process === undefined) return { call() {}, resume() {} };
    const order = new ClientOrder(process, { isResent: true });
    const serve = async (request: CallRequest): Promise<string> => {
      const served = this.#cluster.machine(node).process === process ? this.#servedOn(node) : undefined;
      if (served === undefined) {
        order.noteReply(UNAVAILABLE);
        return UNAVAILABLE;
      }
      const definition = served.running.findFunction(request.name)!;
      if (definition.kind === "query") return respond(served, request);
      if (order.isSuspended) return OUT_OF_ORDER;
      const route = routeFor(definition.route, request.args);
      const position = order.add(route);
      const reply = await served.forwarder.respond(request, definition, served.running, position);
      order.end(route, position, reply);
      return reply;
    };
    return {
      call: (request, onReply) => process.run(() => void serve(request).then(onReply)),
      resume: (onResumed) => process.run(() => order.resume(onResumed)),
    };
  }

  confirm(node: number, request: CallRequest & { readonly id: string }): void {
    this.#servedOn(node)?.running.confirm(request);
  }

  /** @param declined the response of a node whose app does not serve */
  #exchange<T>(from: number | undefined, to: number, serve: (served: Served) => Promise<T>, declined: T) {
    const { network, runtime } = this.#cluster;
    const prng = this.#prng;
    const arrives = (source: number | undefined, target: number | undefined) =>
      !prng.chance(this.faultRate) &&
      (source === undefined || target === undefined || network.isOpen(source, target));
    return new Promise<T>((resolve, reject) => {
      runtime.schedule(SILENCE_MS * prng.pick([0.1, 1]), () => reject(new Error(`Node ${to} is silent`)));
      const deliver = () =>
        this.#cluster.machine(to).process?.run(() => {
          const served = this.#servedOn(to);
          void Promise.resolve(served === undefined ? declined : serve(served)).then((response) => {
            if (arrives(to, from)) runtime.schedule(prng.exponential(1), () => resolve(response));
          });
        });
      if (!arrives(from, to)) return;
      // The sender of a copy that is late has seen only silence.
      const delayMs = prng.chance(this.faultRate) ? prng.exponential(RETENTION_MS) : prng.pick([0.5, 2]);
      runtime.schedule(delayMs, deliver);
    });
  }

  #servedOn(node: number): Served | undefined {
    const { process } = this.#cluster.machine(node);
    if (process === undefined || !this.#cluster.isServing(node)) return undefined;
    if (!this.#served.has(process)) {
      this.#served.set(process, undefined);
      this.#start(node, process).catch((error) => {
        if (!isKhonsuError(error)) throw error;
        this.#served.delete(process);
      });
    }
    return this.#served.get(process);
  }

  async #start(self: number, runtime: NodeProcess): Promise<void> {
    const cluster = this.#cluster;
    const node = cluster.node(self);
    const route = this.#prng.pick(routesOf(this.#lists));
    const app = listApp(this.#lists, route, (ms) => new Promise((end) => runtime.schedule(ms, end)));
    const running = await startApp(app, cluster.appSession(self, runtime), {
      runtime,
      wallClock: () => this.wallClock(self),
      limits: { timeoutMs: 1000, retentionMs: RETENTION_MS * this.#speed },
      onEvent(event) {
        const isBug = event.kind === "failed" && !isKhonsuError(event.error);
        cluster.observe(() => ensure(!isBug, "AP-9", () => String("error" in event && event.error)));
      },
    });
    const forwarder = new Forwarder({
      self,
      runtime,
      nodeOf: (key) => node.replicaOf(node.router.placement.shardOf(key))?.consensus.status().leader,
      send: (to, body) =>
        new Promise((resolve, reject) => {
          const serve = ({ forwarder, running }: Served) =>
            serveForwarded(body, (call) =>
              forwarder.respondToPeer(call, running.findFunction(call.name)!, running),
            );
          this.#exchange(self, to, serve, "").then(
            (response) => runtime.run(() => resolve(response)),
            (error) => runtime.run(() => reject(error)),
          );
        }),
    });
    this.#served.set(runtime, { running, forwarder });
  }
}

function respond({ forwarder, running }: Served, call: ForwardedCall): Promise<string> {
  return forwarder.respond(call, running.findFunction(call.name), running);
}
