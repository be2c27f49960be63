// Clients that call the functions of an app, and send each call again until it has a final reply. Their
// history must be strictly serializable. A call that was acknowledged is applied exactly once, one in doubt
// at most once, and any other never (AP-2, AP-7, AP-10). Most clients keep a connection, and their
// mutations must be applied in order (AP-23). The others send each attempt alone, as over HTTP.

import { type Attempt, type Connection, errorCodeOf, overHttp, Resender } from "@khonsu/app/internal";
import type { MicroOp, Operation } from "../../../history/index.ts";
import { ensure, SimulationFailure } from "../../failure.ts";
import { Prng } from "../../prng.ts";
import { checkModel } from "../histories.ts";
import { ShopTables } from "../shop-tables.ts";
import type { TestCluster } from "../test-cluster.ts";
import { AppNodes } from "./app-nodes.ts";
import { type Arguments, type Result, SHOPS, STYLES } from "./list-app.ts";
import { SimulatedSocket } from "./simulated-socket.ts";

const NODES = [1, 2, 3];
const CLIENTS = 6;
const KEYS = SHOPS.flatMap((shop) => [`${shop}/a`, `${shop}/b`]);
const caller = { kind: "anonymous" } as const;

export class CallClients {
  readonly counts = { "calls ok": 0, "calls fail": 0, "calls unknown": 0, "calls resent": 0 };
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #nodes: AppNodes;
  readonly #lists: ShopTables;
  readonly #history: Operation[] = [];
  /** The calls of each client with an order, by shop. One shop has the same route in every version. */
  readonly #sequences: Promise<Operation>[][] = [];
  /** By the arguments of a call, which are unique. */
  readonly #lastAttempts = new Map<string, Attempt>();
  /** Increases with every invocation and completion, and makes each element and process unique. */
  #stamp = 0;

  constructor(cluster: TestCluster, seed: number, isPartitioned: boolean) {
    this.#lists = new ShopTables("lists", isPartitioned);
    this.#cluster = cluster;
    this.#prng = new Prng(seed).split("calls");
    this.#nodes = new AppNodes(cluster, this.#prng.split("nodes"), this.#lists);
  }

  /** Called before the faults begin. */
  async load(): Promise<void> {
    while (!NODES.map((node) => this.#nodes.serves(node)).every(Boolean))
      await this.#cluster.runtime.sleep(20);
  }

  async run(milliseconds: number): Promise<void> {
    const { runtime } = this.#cluster;
    const end = runtime.now() + milliseconds;
    const client = async () => {
      // A client that gives up early reports what it knows of its last attempts.
      const isOrdered = this.#prng.chance(0.7);
      const resender = this.#resender(this.#prng.pick([300, 5000]), isOrdered);
      const sequences = new Map<string, Promise<Operation>[]>(SHOPS.map((shop) => [shop, []]));
      if (isOrdered) this.#sequences.push(...sequences.values());
      while (runtime.now() < end) {
        // Calls that begin together share a batch, and a chunk of outcomes.
        const calls = Array.from({ length: this.#prng.integer(1, 4) }, () => {
          const args = this.#draw();
          const call = this.#call(resender, args);
          sequences.get(args.shop)!.push(call);
          return call;
        });
        await Promise.race([Promise.all(calls), runtime.sleep(300)]);
        open.push(...calls);
        await runtime.sleep(this.#prng.exponential(60));
      }
    };
    const open: Promise<unknown>[] = [];
    const converting = this.#lists.keepConverting(this.#cluster, this.#prng.split("conversions"), end);
    await Promise.all([converting, ...Array.from({ length: CLIENTS }, client)]);
    await Promise.all(open);
  }

  /** Called after the faults are healed. */
  async check(): Promise<void> {
    this.#nodes.faultRate = 0;
    const steps = KEYS.map((key): MicroOp => ["r", key]);
    const reading = this.#call(this.#resender(30_000, false), { shop: SHOPS[0], steps, style: "plain" });
    const last = await this.#cluster.runtime.settle(reading);
    if (last.outcome !== "ok") throw new SimulationFailure("liveness", "final-read", "no query is served");
    const applied = last.ops.flatMap((op) => op[2] as number[]);
    for (const { ops, outcome } of this.#history) {
      for (const [kind, , element] of ops) {
        const count = applied.filter((each) => each === element).length;
        const isRight = outcome === "unknown" ? count <= 1 : count === Number(outcome === "ok");
        const problem = () =>
          `the call that appends ${element} is "${outcome}", and was applied ${count} times`;
        ensure(kind !== "append" || isRight, "exactly-once", problem);
      }
    }
    for (const sequence of this.#sequences) checkOrder(await Promise.all(sequence), last.ops);
    checkModel(this.#history, "strict-serializable");
  }

  #resender(timeoutMs: number, isOrdered: boolean): Resender {
    const addresses = this.#prng.shuffled(NODES).map(String);
    const wallClock = () => this.#nodes.wallClock();
    const send = async (attempt: Attempt) => {
      return { status: 200, text: await this.#nodes.call(Number(attempt.address), this.#sent(attempt)) };
    };
    const options = { addresses, timeoutMs, runtime: this.#cluster.runtime, wallClock };
    return new Resender(options, isOrdered ? this.#overSockets() : overHttp(send));
  }

  #overSockets(): (address: string) => Connection {
    const sockets = new Map<string, SimulatedSocket>();
    const requestOf = (attempt: Attempt) => this.#sent(attempt);
    const options = { nodes: this.#nodes, runtime: this.#cluster.runtime, prng: this.#prng, requestOf };
    return (address) => {
      if (sockets.get(address)?.isBroken !== false)
        sockets.set(address, new SimulatedSocket(Number(address), options));
      return sockets.get(address)!;
    };
  }

  #sent(attempt: Attempt): ReturnType<typeof requestOf> {
    if (this.#lastAttempts.has(attempt.args!)) this.counts["calls resent"]++;
    this.#lastAttempts.set(attempt.args!, attempt);
    return requestOf(attempt);
  }

  #draw(): Arguments {
    const prng = this.#prng;
    const shop = prng.pick(SHOPS);
    const steps = Array.from({ length: prng.integer(1, 3) }, (): MicroOp => {
      const key = prng.pick(prng.chance(0.8) ? KEYS.filter((each) => each.startsWith(shop)) : KEYS);
      return prng.chance(0.6) ? ["append", key, ++this.#stamp] : ["r", key];
    });
    return { shop, steps, style: prng.chance(0.6) ? "plain" : prng.pick(STYLES) };
  }

  async #call(resender: Resender, args: Arguments): Promise<Operation> {
    const { runtime, trace } = this.#cluster;
    const name = args.steps.some(([kind]) => kind === "append") ? "change" : "read";
    const invoke = ++this.#stamp;
    const text = JSON.stringify({ ...args, invoke });
    const reply = await resender.call(name, text).reply.catch((error) => {
      if (error.code !== "KHONSU_IN_DOUBT") throw error;
    });
    const outcome = reply === undefined ? "unknown" : errorCodeOf(reply) === undefined ? "ok" : "fail";
    const attempt = this.#lastAttempts.get(text)!;
    if (outcome === "ok") this.#nodes.confirm(Number(attempt.address), requestOf(attempt));
    const ops = outcome === "ok" ? (JSON.parse(reply!).result as Result).ops : args.steps;
    const done: Operation = { process: invoke, invoke, complete: ++this.#stamp, outcome, ops };
    this.#history.push(done);
    this.counts[`calls ${outcome}`]++;
    trace.add(
      runtime.scheduler.nowUs,
      undefined,
      () => `call ${JSON.stringify(args)}: ${reply?.slice(0, 300)}`,
    );
    return done;
  }
}

/** The random part of an id does not come from the seed, so the number of the call replaces it. */
function requestOf({ args, id, name }: Attempt) {
  const number = String(JSON.parse(args!).invoke).padStart(16, "0");
  return { name, args, caller, id: `${id.split("-")[0]}-${number}` };
}

/** Elements increase in the order of the calls. One that has ended in doubt has given up its position. */
function checkOrder(calls: readonly Operation[], lists: readonly MicroOp[]): void {
  const steps = calls.flatMap(({ ops, outcome }) => (outcome === "ok" ? ops : []));
  const appended = new Set(steps.flatMap(([kind, , element]) => (kind === "append" ? element : [])));
  for (const [, key, list] of lists) {
    const own = (list as number[]).filter((element) => appended.has(element));
    const isSorted = own.every((element, i) => i === 0 || own[i - 1]! < element);
    ensure(isSorted, "AP-23", () => `the mutations of one client were applied to ${key} as ${own}`);
  }
}
